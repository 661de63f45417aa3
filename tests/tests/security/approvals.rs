//! A cluster outside development mode. The scripts play all parties, with a gRPC client and a signer
//! that share no code with Custos.

use std::{path::Path, process::Command};

use custos_tests::{FakeClock, Scratch, SingleServer, free_address, program, tool_dir};

fn play(name: &str) {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new(name);
    let status = Command::new(python.join("python"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/{name}.py")))
        .args([program("custosd"), program("custos"), drivers])
        .args([(); 6].map(|()| free_address().port().to_string()))
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("GRPC_ENABLE_FORK_SUPPORT", "0")
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn i8_neither_a_gateway_nor_one_person_nor_a_stolen_key_weakens_protection() {
    play("approvals");
}

#[test]
fn i8_footage_is_attributed_and_only_signed_lists_file_it() {
    play("filing");
}

#[test]
fn keys_rotate_under_load_and_quotas_and_single_sign_on_work() {
    play("keys");
}

#[test]
fn outside_services_work_as_documented_and_through_a_proxy() {
    play("providers");
}

#[test]
fn i8_people_approve_in_the_console_and_on_the_approval_page() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("approval-page");
    let Some(clock) = FakeClock::new(&scratch, "clock", "+0") else { return };
    let mut server = SingleServer::start(&scratch);
    // The script starts and stops it.
    server.daemon.terminate();
    let status = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("console/approvals.mjs"))
        .args([program("custosd"), program("custos"), drivers])
        .env("CUSTOS_LINK", &server.link)
        .env("KEEP", server.keep())
        .env("ENDPOINT", server.endpoint())
        .env("CLOCK", serde_json::json!(clock.environment()).to_string())
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("node starts").success());
}
