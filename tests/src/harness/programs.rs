use std::{env, path::PathBuf, process::Command};

/// Returns the directory of the build profile of this test, such as `target/debug`.
fn profile_dir() -> PathBuf {
    let test = env::current_exe().expect("the path of the test is known");
    test.ancestors().nth(2).expect("the test is in PROFILE/deps").to_path_buf()
}

/// Returns a directory for temporary files. It is on the disk of the build, because direct I/O and
/// fsync behave differently on tmpfs.
pub(crate) fn scratch_root() -> PathBuf {
    profile_dir().with_file_name("tmp")
}

/// Returns the command for a program under test, in a network namespace if one is given.
pub(crate) fn command(name: &str, namespace: Option<&str>) -> Command {
    let program = program(name);
    let mut command = match namespace {
        None => Command::new(program),
        // `ip` replaces itself with the program, so the process ID is that of the program.
        Some(namespace) => {
            let mut command = Command::new("ip");
            command.args(["netns", "exec", namespace]).arg(program);
            command
        }
    };
    // A media worker adds entries and shards. A test that needs one turns it on.
    command.env("CUSTOS_MEDIA", "off");
    command
}

/// Returns the path of a program under test. Panics if the program has not been built.
pub fn program(name: &str) -> PathBuf {
    let dir = env::var_os("CUSTOS_BIN_DIR").map_or_else(profile_dir, PathBuf::from);
    let path = dir.join(name);
    assert!(
        path.is_file(),
        "{} does not exist: run `cargo build --workspace --bins` first, or set CUSTOS_BIN_DIR",
        path.display()
    );
    path
}

/// Returns the directory of a tool that `cargo xtask test` installs and names in `variable`. Without
/// it, the test is skipped, except in CI.
pub fn tool_dir(variable: &str) -> Option<PathBuf> {
    let dir = env::var_os(variable);
    if dir.is_none() {
        crate::skip(&format!(
            "{variable} is not set; `cargo xtask test` as root installs the tool"
        ));
    }
    dir.map(Into::into)
}
