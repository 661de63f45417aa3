//! No certificate of destruction is issued while a version of a shard exists.

use std::fs;

use custos_objectstore::S3Store;
use custos_ports::{
    DeletionAuthorization, RemovalReason, ShardKey, ShardStore,
    fakes::conformance::{AUTHORIZATION, key, shard},
    remains_key,
};
use custos_tests::{Agency, Content, put_args, short_or_long, text, wait_until};

use crate::{
    LIMIT,
    cluster::{Cluster, DISKS, Setup},
    installation::Make,
    relay::{Behaviour, Relay},
    server::{Protection, RETAINED_UNTIL, Server, name, options},
};

/// Three items whose retention has ended.
struct Expired<'a> {
    server: &'a Server,
    cluster: Cluster,
    agency: Agency,
    ids: [String; 3],
}

impl<'a> Expired<'a> {
    fn new(server: &'a Server, setup: Setup) -> Self {
        let mut cluster = Setup { days_ago: 4000, ..setup }.start(&server.scratch);
        let agency = cluster.agency();
        agency.create_case("C-1");
        let ids = [1, 2, 3].map(|seed| {
            let file = server.scratch.source_file("photo.bin", Content { seed, size: 300_000 });
            let options = ["--kind", "photo", "--case", "C-1", "--stage", "investigation"];
            let id = agency.officer.run(put_args(&file.path, &options)).receipt().evidence_id;
            wait_until("shards in the bucket", LIMIT, || server.versions(&id).len() == DISKS);
            id
        });
        cluster.set_ledger_clock(10);
        agency.confirm_clock();
        Self { server, cluster, agency, ids }
    }

    /// Approves a disposition and ends its grace period.
    fn dispose(&mut self) -> String {
        let id = self.agency.approved_disposition(&self.ids.each_ref().map(String::as_str));
        self.cluster.set_ledger_clock(0);
        self.agency.confirm_clock();
        id
    }

    /// Returns why there is no certificate. If there is one, checks that it is true.
    fn obstacle(&self, id: &str) -> Option<String> {
        let run = self.agency.custodian.run(["dispose", "certificate", id]);
        if run.exit_code != Some(0) {
            return Some(run.stderr);
        }
        assert_eq!(self.server.versions(id).len(), 0, "versions are left after the certificate");
        None
    }

    fn expect_certificate(&self, id: &str) {
        wait_until("the certificate", LIMIT, || self.obstacle(id).is_none());
    }

    fn expect_obstacle(&self, id: &str, text: &str) {
        wait_until(text, LIMIT, || self.obstacle(id).expect("no certificate").contains(text));
    }
}

#[test]
fn i3_a_destruction_deletes_current_hidden_and_damaged_versions() {
    let all = [Protection::Versioning, Protection::None];
    for server in short_or_long(&all[..1], &all[..]).iter().copied().flat_map(Server::each) {
        let mut expired =
            Expired::new(&server, Setup { is_tiered: true, ..Setup::new(server.address) });
        server.hide(name(&server.versions(&expired.ids[1])[0]));
        assert!(server.overwrite(name(&server.versions(&expired.ids[2])[0])));
        expired.dispose();
        expired.ids.iter().for_each(|id| expired.expect_certificate(id));
    }
}

#[test]
fn i3_object_lock_delays_a_destruction_and_is_named() {
    for server in Server::each(Protection::ObjectLock) {
        let mut expired = Expired::new(&server, Setup::new(server.address));
        let ids = expired.ids.clone();
        let [compliance, governance, held] = ids.each_ref().map(|id| server.versions(id).remove(0));
        server.retain(&compliance, "COMPLIANCE");
        server.retain(&governance, "GOVERNANCE");
        server.hide(name(&governance));
        server.set_legal_hold(&held, "ON");
        let disposition = expired.dispose();
        expired.expect_obstacle(&ids[0], &format!("COMPLIANCE mode until {}", RETAINED_UNTIL.0));
        expired.expect_obstacle(&ids[1], &format!("GOVERNANCE mode until {}", RETAINED_UNTIL.0));
        expired.expect_obstacle(&ids[2], "a legal hold");
        assert_eq!(ids.each_ref().map(|id| server.versions(id).len()), [1, 1, 1]);

        server.set_legal_hold(&held, "OFF");
        expired.expect_certificate(&ids[2]);
        let shown = expired.agency.custodian.run(["dispose", "show", &disposition]);
        println!("{}", shown.expect_exit(0).stderr);
        assert!(String::from_utf8_lossy(&shown.stdout).contains("executing"));
        assert!(shown.stderr.contains(RETAINED_UNTIL.0));
        // A lock is not a fault of the disk.
        expired.cluster.wait_for("all disks to work", |it| it.disks().all(|disk| disk.works()));
    }
}

#[test]
fn i3_a_drained_disk_with_a_locked_version_stays_and_delays_the_destruction() {
    let Some(server) = Server::start(Make::Minio, Protection::ObjectLock) else { return };
    let mut expired =
        Expired::new(&server, Setup { disks: DISKS + 1, ..Setup::new(server.address) });
    let (id, cli) = (expired.ids[0].clone(), expired.cluster.cli.within(LIMIT));
    let held = server.versions(&id).remove(0);
    server.set_legal_hold(&held, "ON");
    let number: usize = name(&held)[1..2].parse().expect("the prefix has the number of the disk");
    let drained = cli.run_json(&["disk", "drain", &format!("storage/disk {number}"), "--wait"]);
    let disk = drained["disks"][0].as_str().expect("an ID");
    let decommission = || cli.run(["disk", "decommission", disk, "--reason=retired"]);
    decommission().expect_exit(3).expect_message(&["a legal hold", name(&held)]);

    // The next disk takes over its name, as a replacement would.
    let all = expired.cluster.configure_disks(|disks| drop(disks.remove(number)));
    expired.cluster.wait_for("the missing bucket", |it| {
        it.has_health_issue("storage", &["no longer configured"])
    });
    expired.dispose();
    expired.expect_obstacle(&id, " yet: ");
    cli.run_json(&["disk", "release", disk, "--reason=moved"]);
    expired.expect_obstacle(&id, "is released");

    expired.cluster.configure_disks(|disks| *disks = all);
    expired.expect_obstacle(&id, "a legal hold");
    expired.cluster.wait_for("the notice", |it| it.has_health_issue("storage", &["quarantine"]));
    let kept = cli.run_json_lines(&["disk", "quarantine", disk]);
    assert!(kept.iter().any(|it| text(it, "reason").contains("a destruction waits")), "{kept:?}");
    server.set_legal_hold(&held, "OFF");
    expired.expect_certificate(&id);
    expired.cluster.wait_for("no notice", |it| !it.has_health_issue("storage", &["quarantine"]));
    decommission().expect_exit(0);
}

#[test]
fn i3_a_tiered_disk_does_not_serve_without_its_bucket() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let mut expired =
        Expired::new(&server, Setup { is_tiered: true, ..Setup::new(server.address) });
    // The first disk is as release 0.1.0 has left it, and the node does not know the path of the second.
    let [old, original, moved] = ["d0", "d1", "moved"].map(|name| expired.cluster.dir.join(name));
    expired.cluster.node.terminate();
    let removed = fs::remove_file(old.join("cold_location"));
    fs::rename(&original, &moved).expect("moved");
    let paths = [&old, &moved].map(|path| path.to_str().expect("UTF-8"));
    let tiered = expired
        .cluster
        .configure_disks(|disks| disks[..2].clone_from_slice(&paths.map(Into::into)));
    expired.dispose();
    expired.expect_obstacle(&expired.ids[0], " yet: ");
    removed.expect("the directory had a record of its bucket");
    for (path, bucket) in paths.into_iter().zip(["s3://footage/d0", "s3://footage/d1"]) {
        let texts = [bucket, "none is configured", "drain and decommission"];
        expired.cluster.wait_for("the way out", |it| it.has_health_issue("storage", &texts));
        let added = expired.cluster.cli.run(["disk", "add", "--node", "storage", path]);
        assert_ne!(added.expect_message(&texts).exit_code, Some(0));
    }

    fs::rename(&moved, &original).expect("moved back");
    expired.cluster.configure_disks(|disks| *disks = tiered);
    expired.ids.iter().for_each(|id| expired.expect_certificate(id));
}

#[test]
fn credentials_that_cannot_see_versions_destroy_only_without_versioning() {
    use RemovalReason::{Disposition, Moved};
    for server in Server::each(Protection::None).filter(|it| it.make != Make::Garage) {
        let (relay, runtime) = (Relay::before(&server), &server.runtime);
        let store =
            runtime.block_on(S3Store::open(options(relay.address, "disk"))).expect("created");
        let remove = |key: ShardKey, reason| {
            let authorization = DeletionAuthorization { reason, ..AUTHORIZATION };
            runtime.block_on(store.remove(&[key], authorization)).map_err(|it| it.to_string())
        };
        let write = |number| runtime.block_on(store.write(shard(number, 100))).expect("written");
        let left = || {
            let versions = server.versions(&key(1).evidence_id.to_string());
            versions.iter().filter(|it| !name(it).ends_with("custos-probe")).count()
        };
        let remains = remains_key(key(1).placement_group, key(1).evidence_id);
        let denials = [Behaviour::Deny("versions"), Behaviour::Deny("versionId")];
        for denial in denials {
            *relay.behaviour.lock() = denial;
            write(1);
            let error = remove(remains, Disposition).expect_err("nobody has checked its retention");
            assert!(error.contains("still has a shard"), "{error}");
            remove(key(1), Disposition).and(remove(remains, Disposition)).expect("destroyed");
            assert_eq!(left(), 0);
        }

        write(1);
        server.set_versioning("Enabled");
        for denial in denials {
            *relay.behaviour.lock() = denial;
            write(1);
            remove(key(1), Disposition).expect_err("a version would stay");
            remove(key(1), Moved).expect("hidden");
            let error = remove(remains, Disposition).expect_err("a version is left");
            assert!(error.contains("s3:DeleteObjectVersion"), "{error}");
        }
        assert_eq!(left(), 2);
        server.set_versioning("Suspended");
        *relay.behaviour.lock() = Behaviour::Unchanged;
        remove(remains, Disposition).expect("destroyed");
        assert_eq!(server.versions(&key(1).evidence_id.to_string()), [], "not even a probe");
    }
}

#[test]
#[ignore = "only with --long, because it waits for the next attempt of a destruction"]
fn i3_a_store_without_its_volume_confirms_no_destruction() {
    for is_tiered in [false, true] {
        let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
        let empty = Server::start(Make::Minio, Protection::None).expect("installed");
        let relay = Relay::before(&server);
        let mut expired = Expired::new(&server, Setup { is_tiered, ..Setup::new(relay.address) });
        *relay.behaviour.lock() = Behaviour::Replaced(empty.address);
        expired.dispose();
        expired.expect_obstacle(&expired.ids[0], "custos-disk.json");
        *relay.behaviour.lock() = Behaviour::Unchanged;
        expired.ids.iter().for_each(|id| expired.expect_certificate(id));
    }
}
