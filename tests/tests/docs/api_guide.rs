//! The examples of `docs/reference/api.md` run as printed: the shell blocks, then the Python blocks as one
//! program, with a client that is generated from `proto/` alone. `api_errors.py` then checks how
//! invalid requests are rejected. `api_watch.py` continues the program, and kills its consumer.

use std::{
    env, fs,
    path::Path,
    process::{Command, Stdio},
};

use custos_tests::{Scratch, code_blocks, free_address, program, tool_dir};

/// Directories with `python` (and its packages) and `buf`; set by `cargo xtask`.
const TOOLS: [&str; 2] = ["CUSTOS_PYTHON_DIR", "CUSTOS_BUF_DIR"];

#[test]
fn the_examples_of_the_api_guide_run_as_printed() {
    let [Some(python), Some(buf)] = TOOLS.map(tool_dir) else { return };
    let tools = [python, buf];
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("exists");
    let page = fs::read_to_string(root.join("docs/reference/api.md")).expect("the page exists");
    let address = free_address().to_string();
    let port = address.rsplit(':').next().expect("an address has a port");
    // The page names the default port, which may be in use here.
    let on_port = |code: String| code.replace("7400", port);
    let python = code_blocks(&page, "python") + include_str!("../api_watch.py");
    assert!(python.contains("LEGAL_HOLD_ACTIVE"), "the page has lost its end");

    let scratch = Scratch::new("api-guide");
    let folder = scratch.path();
    let script = format!(
        "trap 'kill %1' EXIT\n{}\npython \"$GUIDE\"\npython \"$ERRORS\"\n",
        on_port(code_blocks(&page, "sh")),
    );
    fs::write(folder.join("guide.sh"), script).expect("written");
    fs::write(folder.join("guide.py"), on_port(python)).expect("written");
    let errors = fs::read_to_string(root.join("tests/tests/api_errors.py")).expect("exists");
    fs::write(folder.join("errors.py"), on_port(errors)).expect("written");
    let bin = program("custos").parent().expect("a directory").to_path_buf();
    let path = env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect::<Vec<_>>();
    let path = tools.into_iter().chain([bin]).chain(path);
    let run = Command::new("bash")
        .args(["-eu", "guide.sh"])
        .current_dir(folder)
        .env("PATH", env::join_paths(path).expect("no path has a colon"))
        .env("PROTO", root.join("proto"))
        .env("GUIDE", folder.join("guide.py"))
        .env("ERRORS", folder.join("errors.py"))
        .env("HOME", folder)
        .env("PYTHONPATH", format!(".:{}", root.join("docs/examples").display()))
        .env_remove("CUSTOS_CONFIG")
        .stdin(Stdio::null())
        .output()
        .expect("bash starts");
    let (out, err) = (String::from_utf8_lossy(&run.stdout), String::from_utf8_lossy(&run.stderr));
    println!("{out}");
    assert!(run.status.success(), "{}\n{err}", run.status);
}
