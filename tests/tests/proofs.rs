//! Receipts and packages verify without the cluster, with our verifiers and with those of others.
//! `proofs.py` takes over the processes of a cluster and plays all parties.

use std::{path::Path, process::Command};

use custos_tests::{Agency, LedgerGroup, Scratch, free_address, program, tool_dir};
use serde_json::json;

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the directory of the workspace")
}

#[test]
fn i7_r21_r22_outsiders_verify_receipts_packages_and_the_log_also_after_a_restore() {
    let (Some(python), Some(go)) = (tool_dir("CUSTOS_PYTHON_DIR"), tool_dir("CUSTOS_GO_DIR"))
    else {
        return;
    };
    let scratch = Scratch::new("proofs");
    let mut group = LedgerGroup::start(&scratch, 3);
    let agency = Agency::register_in_group(&group);
    agency.create_case("C-1");
    agency.create_case("C-2");
    let gateways = [group.gateway.listen(), group.prepare_gateway("second")];
    group.gateway.terminate();
    let members = group.members.iter_mut().map(|member| {
        member.daemon.kill9();
        member.config.dir.clone()
    });
    let cluster = json!({
        "members": members.collect::<Vec<_>>(),
        "dir": scratch.path().join("group"),
        "gateways": gateways,
        "ports": ([(); 3].map(|()| free_address().port())),
        "custos": program("custos"),
        "custosd": program("custosd"),
    });
    let status = Command::new(python.join("python"))
        .arg(repository().join("tests/tests/proofs.py"))
        .arg(cluster.to_string())
        .env("GOPATH", go)
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .current_dir(scratch.folder("outside"))
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn i7_the_python_verifier_detects_every_changed_byte() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let scratch = Scratch::new("proofs-python");
    let status = Command::new(python.join("python"))
        .arg(repository().join("tests/tests/proofs_changes.py"))
        .arg(custos_tests::short_or_long("1000", "10000"))
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn i7_the_page_verifies_a_package_and_a_receipt_without_a_server() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let (scratch, golden) =
        (Scratch::new("proofs-page"), repository().join("crates/verify/tests/golden"));
    let changed = scratch.path().join("changed");
    custos_tests::copy_dir(&golden.join("package"), &changed);
    std::fs::write(changed.join("cover.html"), "another cover").expect("written");
    for (path, exit_code) in ["package", "receipt", "clip"]
        .map(|it| (golden.join(it), 0))
        .into_iter()
        .chain([(changed, 1)])
    {
        let mut node = Command::new("node");
        node.arg(repository().join("tests/console/verifier.mjs")).arg(golden.join("keys"));
        let status = node.arg(&path).arg(&drivers).status().expect("node starts");
        assert_eq!(status.code(), Some(exit_code), "{}", path.display());
    }
}
