//! Backups of the ledger in buckets.

use std::{collections::BTreeSet, process::Command};

use custos_tests::{DevCluster, number, program, run_custosd, short_or_long, text, tool_dir};

use crate::{
    cluster::Setup,
    installation::Make,
    server::{Protection, RETAINED_UNTIL, Server, environment, name},
};

const LOCATION: &str = "s3://footage/ledger";
const BACKUP: [&str; 6] = ["cluster", "backup", "--to", LOCATION, "--keep", "1"];
const VERIFY: [&str; 5] = ["cluster", "backup", "verify", "--from", LOCATION];

#[test]
fn a_backup_needs_no_local_directory_and_can_be_restored() {
    for server in Server::each(Protection::None) {
        let cluster = DevCluster::start(&server.scratch);
        let mut variables = environment(server.address);
        variables.push(("TMPDIR", "/nonexistent".to_owned()));
        let cli = cluster.cli().with_environment(variables.clone());
        let first = cli.run_json(&BACKUP);
        assert_eq!(cli.run_json(&BACKUP)["pruned"][0], first["name"]);
        assert_eq!(cli.run_json(&VERIFY)["intact"], true);
        let data = format!("--data={}/restored", server.scratch.path().display());
        let key = format!("--key={}/backup-key", cluster.options.data_dir.display());
        run_custosd(["restore", "--from", LOCATION, &data, &key], &variables).expect_exit(0);
        if server.make == Make::Minio && short_or_long(false, true) {
            back_up_from_the_image(&server);
        }
    }
}

/// Runs the command of the Kubernetes CronJob, as its user and with a read-only root.
fn back_up_from_the_image(server: &Server) {
    // `cargo xtask test` installs podman together with Kubernetes.
    let Some(_) = tool_dir("CUSTOS_KUBERNETES_DIR") else { return };
    let cluster = Setup::new(server.address).start(&server.scratch);
    // The mounts hide the containers of the machine.
    let script = r#"
        "$1/custos-xtask" image --binaries "$1" --name localhost/custos:test --output image.tar
        for dir in /run /var/lib /dev/shm; do mount -t tmpfs tmpfs $dir; done
        chown 10001 "$2"/developer*
        podman="podman --runtime runc --cgroup-manager cgroupfs --events-backend none"
        $podman load --input image.tar
        $podman run --rm --pull never --read-only --read-only-tmpfs=false --cap-drop all \
            --network host --log-driver k8s-file --ulimit nofile=8192 --ulimit nproc=4096 \
            --env 'AWS_*' --volume "$2:$2:ro" --entrypoint custos localhost/custos:test \
            --config "$2/developer.toml" cluster backup --to s3://footage/image --keep 60"#;
    let mut shell = Command::new("unshare");
    shell.args(["--mount-proc", "--pid", "--kill-child", "sh", "-ec", script, "sh"]);
    shell.arg(program("custos").with_file_name("")).arg(&cluster.dir);
    shell.current_dir(server.scratch.path()).envs(environment(server.address));
    assert!(shell.status().expect("unshare starts").success());
    let cli = cluster.cli.with_environment(environment(server.address));
    let verified = cli.run_json(&["cluster", "backup", "verify", "--from", "s3://footage/image"]);
    assert_eq!(verified["intact"], true);
}

#[test]
fn pruning_deletes_every_version_or_names_the_lock() {
    for server in Server::each(Protection::ObjectLock) {
        let cluster = DevCluster::start(&server.scratch);
        let cli = cluster.cli().with_environment(environment(server.address));
        // An earlier release has pruned this backup, which only hid it.
        cli.run_json(&BACKUP);
        server.versions("ledger/").iter().for_each(|it| server.hide(name(it)));
        cli.run_json(&BACKUP[..4]);
        let kept = cli.run_json(&BACKUP);
        let manifests = server.versions("ledger/backups/");
        assert_eq!(manifests.len(), 1, "pruned backups are left as versions");
        let files = server.versions("ledger/files/");
        let files: BTreeSet<_> = files.iter().map(name).collect();
        assert_eq!(files.len() as u64, number(&kept, "files"));

        server.retain(&manifests[0], "COMPLIANCE");
        let unlocked = cli.run_json(&BACKUP[..4]);
        let run = cli.run(BACKUP);
        println!("{}", run.stderr);
        run.expect_exit(3).expect_message(&[text(&kept, "name"), "COMPLIANCE", RETAINED_UNTIL.0]);
        assert_eq!(server.versions(text(&unlocked, "name")), []);
        assert_eq!(cli.run_json_lines(&VERIFY).len(), 2, "the locked and the new backup are whole");
    }
}
