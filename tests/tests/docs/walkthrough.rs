//! The commands of `docs/start/walkthrough.md` run as printed. They show R1, R3, R7, R10, R11, R13, R15 to
//! R18, R25 to R30, R33, I3 and I8. The commands of the tutorial and the guides run too, and print
//! what their pages show.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use custos_tests::{Scratch, code_blocks, free_address, program, tool_dir};

#[test]
fn the_commands_of_the_walkthrough_run_as_printed() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/start/walkthrough.md");
    let script = code_blocks(&fs::read_to_string(page).expect("the page exists"), "sh");
    assert!(script.contains("custos dispose certificate"), "the end of the page is missing");
    let scratch = Scratch::new("walkthrough");
    let bin = program("custos").parent().expect("a directory").to_path_buf();
    let path = env::var("PATH").unwrap_or_default();
    let run = Command::new("sh")
        .args(["-eu".as_ref(), scratch.text_file("walkthrough.sh", &script).as_os_str()])
        .current_dir(scratch.path())
        .env("PATH", format!("{}:{path}", bin.display()))
        .env("LISTEN", free_address().to_string())
        .env("HOME", scratch.path())
        .env_remove("CUSTOS_CONFIG")
        .stdin(Stdio::null())
        .output()
        .expect("sh starts");
    let (out, err) = (String::from_utf8_lossy(&run.stdout), String::from_utf8_lossy(&run.stderr));
    let log = fs::read_to_string(scratch.path().join("server.log")).unwrap_or_default();
    assert!(run.status.success(), "{}\n{out}\n{err}\nserver:\n{log}", run.status);
}

#[test]
fn the_tutorial_shows_what_its_commands_print() {
    follow(&["start/tutorial.md"], None);
}

#[test]
fn the_guide_for_custodians_shows_what_its_commands_print() {
    follow(&["guides/command-line.md"], None);
}

#[test]
fn the_guide_for_stations_shows_what_its_commands_print() {
    follow(&["guides/station.md"], None);
}

#[test]
fn the_guides_for_administrators_and_integrators_show_what_their_commands_print() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else {
        return follow(&["guides/server-by-hand.md"], None);
    };
    follow(&["guides/server-by-hand.md", "guides/integrator.md"], Some(python));
}

#[test]
fn output_can_differ_from_a_page_only_in_values_and_omitted_lines() {
    let printed = "started\nrule R10:  until 2031-01-01\nexit code 3\n";
    assert_eq!(missing_line("…\nrule R10: until 2027-12-28\nexit code 3", printed), None);
    for shown in ["rule R11: until 2031-01-01", "exit code 5", "stopped", "exit code 3\nstarted"] {
        assert!(missing_line(shown, printed).is_some(), "{shown}");
    }
}

/// Runs the `sh` blocks of the pages in one shell. A `text` block shows the output of the `sh` block
/// before it.
fn follow(pages: &[&str], tools: Option<PathBuf>) {
    const SEPARATOR: &str = "=== next block ===";
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let read = |page| fs::read_to_string(root.join("docs").join(page)).expect("the page exists");
    let text: String = pages.iter().map(read).collect();
    let blocks = text.split("```sh\n").skip(1);
    let (commands, shown): (Vec<_>, Vec<_>) = blocks
        .map(|block| block.split_once("```\n").expect("the block ends"))
        .map(|(commands, rest)| (commands, code_blocks(rest, "text")))
        .unzip();
    assert!(shown.iter().any(|it| !it.is_empty()), "{pages:?} show no output");

    let custos = program("custos");
    let script = commands
        .join(&format!("echo '{SEPARATOR}'\n"))
        .replace(":7400", &format!(":{}", free_address().port()))
        .replace(":7480", &format!(":{}", free_address().port()))
        .replace("$PWD/target/debug", &custos.parent().expect("a directory").to_string_lossy());
    let on_exit = "[ $? = 0 ] || cat server.log || :; kill $(jobs -p) 2>/dev/null || :; wait";
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths(tools.into_iter().chain(env::split_paths(&path)));
    let scratch = Scratch::new("guide");
    let run = Command::new("bash")
        .args(["-euo", "pipefail", "-c", &format!("exec 2>&1; trap '{on_exit}' EXIT\n{script}")])
        .current_dir(&root)
        .env("PATH", path.expect("no path has a colon"))
        .env("HOME", scratch.path())
        .env("TMPDIR", scratch.path())
        .env_remove("CUSTOS_CONFIG")
        .stdin(Stdio::null())
        .output()
        .expect("bash starts");
    let output = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success(), "{}\n{output}", run.status);

    let printed: Vec<_> = output.split(SEPARATOR).collect();
    assert_eq!(printed.len(), shown.len(), "{output}");
    for ((commands, shown), printed) in commands.iter().zip(&shown).zip(printed) {
        assert_eq!(missing_line(shown, printed), None, "\n{commands}printed:{printed}");
    }
}

/// Returns the first line of `shown` that `printed` lacks, or has in another order.
fn missing_line<'a>(shown: &'a str, printed: &str) -> Option<&'a str> {
    let mut printed = printed.lines().map(stable_words);
    let mut shown = shown.lines().filter(|line| *line != "…");
    shown.find(|line| !printed.any(|it| it == stable_words(line)))
}

/// Masks IDs, times and counters. Exit codes and names such as `R10` or `G1` stay.
fn stable_words(line: &str) -> Vec<&str> {
    let varies = |word: &str| {
        let is_name = word.trim_start_matches('(').starts_with(char::is_uppercase);
        let is_value = word.contains(|it: char| it.is_ascii_digit() || it == '/');
        is_value && !is_name && !line.starts_with("exit code")
    };
    line.split_whitespace().map(|word| if varies(word) { "#" } else { word }).collect()
}
