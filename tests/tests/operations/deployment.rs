//! The commands of `docs/operating/operations.md`, `docs/operating/` and `deploy/README.md` run as printed: on
//! machines with systemd, on a real Kubernetes, and with podman. `tests/deployment` has the
//! scenarios. A short run installs and uses a cluster; only a long run also changes, backs up and
//! restores it.

use std::{
    env,
    process::{Command, Stdio},
};

use custos_tests::{Scratch, program, short_or_long, skip, tool_dir};

/// Exit code of the environments if this machine cannot provide them.
const UNSUPPORTED: i32 = 77;
const IMAGE: &str = r#"custos-xtask image --binaries "$BINARIES" --output target/custos-image.tar"#;

fn run(script: &str) {
    let tools = ["CUSTOS_PYTHON_DIR", "CUSTOS_KUBERNETES_DIR"].map(tool_dir);
    let [Some(python), Some(kubernetes)] = tools else { return };
    let (scratch, binaries) = (Scratch::new("deployment"), program("custos").with_file_name(""));
    let inherited = env::var_os("PATH").unwrap_or_default();
    let path =
        [binaries.clone(), python, kubernetes].into_iter().chain(env::split_paths(&inherited));
    let status = Command::new("sh")
        .args(["-ec", script])
        .current_dir(scratch.path())
        .env("PATH", env::join_paths(path).expect("no path has a colon"))
        .env("BINARIES", binaries)
        .env("SCRIPTS", concat!(env!("CARGO_MANIFEST_DIR"), "/deployment"))
        .env("HOME", scratch.path())
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .stdin(Stdio::null())
        .status()
        .expect("sh starts");
    if status.code() == Some(UNSUPPORTED) {
        return skip("the deployment tests need root, namespaces, loop devices and their packages");
    }
    assert!(status.success(), "{status}");
}

fn on_kubernetes(scenario: &str, nodes: usize) {
    let seconds = short_or_long(0, 30);
    // Only a long run upgrades the pods, and starts media workers.
    let next = short_or_long("", "--image next.tar --image media.tar");
    run(&format!(
        r#"{IMAGE}
        [ -z "{next}" ] || {IMAGE} --name localhost/custos:0.3.1 --output next.tar
        [ -z "{next}" ] || {IMAGE} --kind media --output media.tar
        exec python "$SCRIPTS/kubernetes/cluster.py" cluster --nodes {nodes} {next} \
            --image target/custos-image.tar --dns-cache {seconds} \
            -- python "$SCRIPTS/on_kubernetes.py" {scenario}"#
    ));
}

#[test]
fn the_manifests_are_valid_and_the_image_runs_with_podman() {
    run(&format!(
        r#"unshare --mount-proc --net --pid --kill-child true || exit {UNSUPPORTED}
        {IMAGE}
        exec unshare --mount-proc --net --pid --kill-child python "$SCRIPTS/artifacts.py""#
    ));
}

#[test]
fn the_operations_guide_runs_as_printed_on_machines() {
    run(
        r#"exec python "$SCRIPTS/machines.py" machines custos-1 custos-2 custos-3 store-4 backup-1 \
        -- python "$SCRIPTS/on_machines.py""#,
    );
}

#[test]
fn the_operations_guide_runs_as_printed_on_kubernetes() {
    on_kubernetes("trial", 3);
}

#[test]
#[ignore = "only with --long, like the procedures that change or restore a deployed cluster"]
fn the_production_overlay_and_twenty_first_starts_work_on_kubernetes() {
    on_kubernetes("production", 7);
    on_kubernetes("first_starts", 3);
}
