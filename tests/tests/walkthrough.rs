//! The commands of `docs/walkthrough.md` run as printed. They show R1, R3, R7, R10, R11, R13, R15 to
//! R18, R25 to R30, R33, I3 and I8.

use std::{
    env, fs,
    path::Path,
    process::{Command, Stdio},
};

use custos_tests::{Scratch, code_blocks, free_address, program};

#[test]
fn the_commands_of_the_walkthrough_run_as_printed() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/walkthrough.md");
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
