//! Invitations, passkeys and passwords in a real browser, outside development mode.

use std::{path::Path, process::Command};

use custos_tests::{Scratch, SingleServer, program, tool_dir};

#[test]
fn i8_an_officer_is_invited_and_signs_in_with_a_passkey_and_with_a_password() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("accounts");
    let server = SingleServer::start(&scratch);
    let setup = server.setup();
    setup.run_json(&["unit", "add", "market", "--title", "Market"]);
    setup.run_json(&["person", "add", "liu.yang", "--role", "administrator", "--unit", "market"]);
    server.certify("liu.yang", "administrator");
    let status = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("console/sign_in.mjs"))
        .args([program("custosd"), program("custos"), drivers])
        .env("CUSTOS_LINK", &server.link)
        .env("CUSTOS_INVITER", server.keep().join("liu.yang"))
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("node starts").success());
}
