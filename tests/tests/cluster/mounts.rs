//! Missing mounts, swapped paths, read-only disks and passing shortages lose no evidence, and the
//! disks return without a command.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    ClusterStatus, Content, DevCluster, DevOptions, DiskStatus, NodeCluster, Scratch, SmallDisk,
    copy_dir, put_args, remove_disk, swap_dirs, wait_until, wipe,
};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

const LIMIT: Duration = Duration::from_secs(120);

/// A single server, and everything for which it has issued a receipt.
struct Server {
    cluster: DevCluster,
    /// What is mounted at the directory of each disk.
    binds: Vec<Option<Bind>>,
    /// The file system of each disk.
    devices: Vec<SmallDisk>,
    sealed: Vec<(Content, String)>,
    scratch: Scratch,
}

/// A bind mount that ends on drop.
struct Bind(PathBuf);

impl Drop for Bind {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

impl Server {
    /// Starts a server with all disks on one file system, and stores an item.
    fn start(name: &str, profile: &'static str) -> Self {
        let scratch = Scratch::new(name);
        let cluster = DevCluster::start_with(DevOptions { profile, ..DevOptions::new(&scratch) });
        let (binds, devices, sealed) = Default::default();
        let mut server = Self { cluster, binds, devices, sealed, scratch };
        server.put();
        server
    }

    /// Like `start`, but each disk is a bind mount of its own file system, as in a container.
    fn start_on_devices(name: &str, profile: &'static str) -> Option<Self> {
        let mut server = Self::start(name, profile);
        let disks = server.status().disks().count();
        server.cluster.daemon.terminate();
        for number in 0..disks {
            let device = server.device(&format!("device-{number}"))?;
            copy_dir(&server.cluster.disk_dir(number), device.path());
            wipe(&server.cluster.disk_dir(number));
            server.devices.push(device);
            server.binds.push(None);
            server.mount(number, "rw");
        }
        server.cluster.daemon.restart();
        Some(server)
    }

    fn device(&self, name: &str) -> Option<SmallDisk> {
        SmallDisk::mount(&self.scratch.folder(name), 200)
    }

    fn mount(&mut self, number: usize, access: &str) {
        let source = self.devices[number].path().to_owned();
        self.bind(number, &source, access);
    }

    fn bind(&mut self, number: usize, source: &Path, access: &str) {
        self.binds[number] = None;
        let target = self.cluster.disk_dir(number);
        let status =
            Command::new("mount").args(["--bind", "-o", access]).args([source, &target]).status();
        assert!(status.expect("mount starts").success());
        self.binds[number] = Some(Bind(target));
    }

    /// Puts an empty directory in the place of a disk until that is decommissioned. Returns its path.
    fn replace_first_disk(&mut self) -> PathBuf {
        let aside = self.scratch.folder("aside");
        self.cluster.daemon.terminate();
        swap_dirs(&self.cluster.disk_dir(0), &aside);
        self.cluster.daemon.restart();
        self.wait_for("the decommissioning", |it| it.disks().any(|it| it.state == "removed"));
        aside
    }

    /// Uploads another item. Returns the message if the server rejects it.
    fn try_put(&mut self) -> Result<(), String> {
        let content = Content { seed: self.sealed.len() as u64, size: 100_000 };
        let file = self.scratch.source_file(&format!("{}.bin", content.seed), content);
        let run = self.cluster.cli().run(put_args(&file.path, &["--retry-for=0s"]));
        if run.exit_code != Some(0) {
            return Err(run.stderr);
        }
        self.sealed.push((content, run.expect_receipt_of(&file).evidence_id));
        Ok(())
    }

    fn put(&mut self) {
        wait_until("an upload", LIMIT, || self.try_put().is_ok());
    }

    fn status(&self) -> ClusterStatus {
        serde_json::from_value(self.cluster.cli().run_json(&["cluster", "status"]))
            .expect("a status")
    }

    #[track_caller]
    fn wait_for(&self, what: &str, condition: impl Fn(&ClusterStatus) -> bool) {
        wait_until(what, LIMIT, || condition(&self.status()));
    }

    fn expect_evidence(&self) {
        self.sealed
            .iter()
            .for_each(|(content, id)| self.cluster.cli().expect_content(*content, id));
    }

    /// Waits until these disks work, and checks that the server takes and serves evidence.
    #[track_caller]
    fn expect_return(&mut self, disks: &[String]) {
        self.wait_for("the disks to return", |it| disks.iter().all(|id| it.disk(id).works()));
        self.put();
        self.expect_evidence();
    }

    /// Checks that an empty directory stays empty, and that the status names the way out.
    #[track_caller]
    fn expect_untouched(&self, number: usize, why: &str) {
        let dir = self.cluster.disk_dir(number);
        let way_out = format!("custos disk add --node dev {} --create", dir.display());
        self.wait_for("the reason", |status| {
            assert!(is_empty(&dir), "{} was written", dir.display());
            status.has_health_issue("dev", &[why, &way_out])
        });
    }
}

fn is_empty(dir: &Path) -> bool {
    fs::read_dir(dir).expect("a directory").next().is_none()
}

fn disk_ids(status: &ClusterStatus) -> Vec<String> {
    status.disks().filter(|it| it.is_in_service()).map(|it| it.disk_id.clone()).collect()
}

fn shared_file_systems(status: &ClusterStatus) -> Vec<&str> {
    let messages = status.health_issues.iter().map(|it| it.message.as_str());
    messages.filter(|it| it.contains("share one file system")).collect()
}

#[test]
fn i1_nothing_is_written_where_the_host_has_not_mounted_a_disk_but_a_new_device_is_filled() {
    let Some(mut server) = Server::start_on_devices("host-mounts", "2+1") else { return };
    let Some((_host, new)) = server.device("host").zip(server.device("new")) else { return };
    let status = server.status();
    assert_eq!(shared_file_systems(&status), [""; 0]);
    for missing in [1, 3] {
        server.cluster.daemon.terminate();
        for number in 0..missing {
            server.bind(number, &server.scratch.folder(&format!("host/mnt/{number}")), "rw");
        }
        server.cluster.daemon.restart();
        (0..missing).for_each(|number| server.expect_untouched(number, "is not mounted"));
        match missing {
            1 => server.expect_evidence(),
            _ => assert!(server.try_put().is_err(), "an upload was sealed without disks"),
        }
        (0..missing).for_each(|number| server.mount(number, "rw"));
        server.expect_return(&disk_ids(&status));
    }
    assert_eq!(server.status().disks().count(), 3);

    server.bind(0, new.path(), "rw");
    server.wait_for("the new device", |it| it.disks().count() == 4 && it.fully_redundant);
    server.binds[1] = None;
    server.expect_evidence();
}

#[test]
fn i1_more_empty_disks_than_the_profile_survives_wait_for_a_confirmation() {
    let mut server = Server::start("empty-disks", "2+1");
    let status = server.status();
    assert!(status.healthy, "{:?}", status.health_issues);
    let dirs =
        [0, 1].map(|it| (server.cluster.disk_dir(it), server.scratch.folder(&it.to_string())));
    server.cluster.daemon.terminate();
    dirs.iter().for_each(|(disk, aside)| swap_dirs(disk, aside));
    server.cluster.daemon.restart();
    (0..2).for_each(|number| server.expect_untouched(number, "than the erasure profile survives"));
    assert!(shared_file_systems(&status)[0].contains("dev/disk 0, dev/disk 1, dev/disk 2"));

    let path = dirs[0].0.to_str().expect("UTF-8");
    server.cluster.cli().run_json(&["disk", "add", "--node", "dev", path, "--create"]);
    assert!(!is_empty(&dirs[0].0) && is_empty(&dirs[1].0));

    // The confirmation was a mistake.
    dirs.iter().for_each(|(disk, aside)| swap_dirs(disk, aside));
    server.expect_return(&disk_ids(&status));
}

#[test]
#[ignore = "only with --long, because it starts nine processes"]
fn i1_nodes_that_boot_together_with_empty_disks_write_nothing() {
    let scratch = Scratch::new("empty-nodes");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let before = cluster.wait_until_whole();
    let nodes = &cluster.storage_nodes()[..3];
    let dirs = nodes
        .iter()
        .map(|it| (cluster.config(*it).disks()[0].clone(), scratch.folder(&it.to_string())));
    let dirs: Vec<_> = dirs.collect();
    nodes.iter().for_each(|node| cluster.daemon(*node).kill9());
    dirs.iter().for_each(|(disk, aside)| swap_dirs(disk, aside));
    wipe(&cluster.config(nodes[0]).data_dir());
    for node in nodes {
        cluster.daemon(*node).restart();
    }
    cluster.wait_for_status(0, "the reasons", |status| {
        assert!(dirs.iter().all(|(disk, _)| is_empty(disk)), "an empty directory was written");
        nodes.iter().all(|it| status.has_health_issue(&it.to_string(), &["profile survives"]))
    });
    dirs.iter().for_each(|(disk, aside)| swap_dirs(disk, aside));
    cluster.wait_for_status(0, "the disks", |it| {
        disk_ids(&before).iter().all(|id| it.disk(id).works())
    });
    assert!(shared_file_systems(&before)[0].contains("s0/disk 0, s1/disk 0"));
}

#[test]
fn i9_a_decommissioned_disk_serves_again_when_it_returns_in_the_place_of_its_successor() {
    let mut server = Server::start("disk-returns", "2+1");
    let disks = disk_ids(&server.status());
    let aside = server.replace_first_disk();
    server.put();

    swap_dirs(&server.cluster.disk_dir(0), &aside);
    server.expect_return(&disks);
    server.wait_for("full redundancy", |it| {
        it.healthy && it.fully_redundant && disk_ids(it) == disks
    });
}

#[test]
#[ignore = "only with --long, because it waits for a whole replacement"]
fn i1_a_decommissioned_disk_serves_its_shards_when_too_few_other_disks_are_left() {
    let mut server = Server::start("disk-needed", "2+1");
    let aside = server.replace_first_disk();
    let add = ["disk", "add", "--node", "dev", aside.to_str().expect("UTF-8")];
    let cli = server.cluster.cli();
    cli.run(add).expect_exit(3).expect_message(&["decommissioned", "full redundancy"]);

    (0..2).for_each(|number| remove_disk(&server.cluster.disk_dir(number)));
    wait_until("the disk to be needed", LIMIT, || cli.run(add).exit_code == Some(0));
    server.expect_evidence();
}

#[test]
fn i9_disks_stay_in_service_while_the_server_lacks_file_descriptors() {
    let mut server = Server::start("descriptors", "4+2");
    let generations = |it: &ClusterStatus| it.disks().map(|it| it.generation).collect::<Vec<_>>();
    let mut before = server.status();
    // The upload succeeds if the server happens to close enough other files meanwhile.
    wait_until("an upload that lacks descriptors", LIMIT, || {
        // After a restart, each disk must open a file for its next shard.
        server.cluster.daemon.restart();
        before = server.status();
        let id = server.cluster.daemon.process.id();
        let pid = Pid::from_raw(id.try_into().expect("a process ID"));
        let is_free = |it: &u64| fs::read_link(format!("/proc/{id}/fd/{it}")).is_err();
        let short = Rlimit { current: (0..).filter(is_free).nth(2), ..getrlimit(Resource::Nofile) };
        let usual = prlimit(pid, Resource::Nofile, short).expect("lowered");
        let upload = server.try_put();
        prlimit(pid, Resource::Nofile, usual).expect("raised");
        upload.is_err_and(|message| message.contains("Too many open files"))
    });
    let after = server.status();
    assert!(after.disks().all(DiskStatus::works), "{:?}", after.health_issues);
    server.expect_return(&disk_ids(&before));
    assert_eq!(generations(&server.status()), generations(&before), "no disk was opened again");
}

#[test]
fn i9_a_disk_that_was_unmounted_under_the_running_server_returns_by_itself() {
    let Some(mut server) = Server::start_on_devices("unmounted", "4+2") else { return };
    let disks = disk_ids(&server.status());
    server.binds[2] = None;
    server.put();
    server.mount(2, "rw");
    server.expect_return(&disks);
    server.wait_for("full redundancy", |it| it.healthy && it.fully_redundant);

    server.binds[2] = None;
    server.expect_untouched(2, "shares the file system of the system");
}

#[test]
fn i9_a_node_finds_its_disks_at_each_other_s_paths() {
    let mut server = Server::start("swapped", "2+1");
    let disks = disk_ids(&server.status());
    let dirs = [0, 1, 2].map(|number| server.cluster.disk_dir(number));
    server.cluster.daemon.terminate();
    swap_dirs(&dirs[0], &dirs[1]);
    server.cluster.daemon.restart();
    server.expect_evidence();

    swap_dirs(&dirs[1], &dirs[2]);
    server.expect_return(&disks);
    assert_eq!(server.status().disks().count(), 3);
}

#[test]
fn i9_read_only_disks_serve_reads_and_repair_and_take_writes_when_they_are_writable_again() {
    let Some(mut server) = Server::start_on_devices("read-only", "2+1") else { return };
    server.put();
    let read_only = |status: &ClusterStatus| {
        status.health_issues.iter().filter(|it| it.message.contains("it is read-only")).count()
    };
    // The extents were not closed, and one index is lost.
    server.cluster.daemon.kill9();
    fs::remove_dir_all(server.devices[1].path().join("index")).expect("removed");
    (0..3).for_each(|number| server.mount(number, "ro"));
    server.cluster.daemon.restart();
    server.expect_evidence();
    server.wait_for("three read-only disks", |it| read_only(it) == 3);
    let rejected = server.try_put().expect_err("no disk takes writes");
    assert!(
        rejected.contains("read-only") && rejected.contains("and 3 writable disks"),
        "{rejected}"
    );
    server.expect_evidence();

    wipe(server.devices[2].path());
    server.mount(2, "rw");
    server.wait_for("a repair from read-only disks", |status| {
        status.fully_redundant && status.disks().any(|it| it.works() && it.shards() == 2)
    });
    (0..2).for_each(|number| server.mount(number, "rw"));
    server.wait_for("writable disks", |it| it.healthy);
    server.put();

    (0..2).for_each(|number| server.mount(number, "ro"));
    server.wait_for("two read-only disks", |it| read_only(it) == 2);
    server.expect_evidence();
}
