//! A copy of a node or of a disk is recognized and rejected, and the original works on.

use std::time::Duration;

use custos_tests::{
    ClusterStatus, Content, DiskStatus, Member, NodeCluster, NodeStatus, Scratch, SeededRandom,
    SourceFile, copy_dir, swap_dirs, text, wait_until,
};

/// For a process to find another one with its identity. It reads the cluster map every few seconds.
const NOTICE_LIMIT: Duration = Duration::from_secs(60);

struct Copies {
    scratch: Scratch,
    cluster: NodeCluster,
    random: SeededRandom,
    /// Evidence that was uploaded before the first copy.
    sealed: Vec<(SourceFile, String)>,
}

#[test]
fn copies_of_nodes_and_disks_are_rejected_and_the_originals_work_on() {
    let scratch = Scratch::new("copies");
    let cluster = NodeCluster::start(&scratch);
    let random = SeededRandom::draw();
    let mut copies = Copies { scratch, cluster, random, sealed: Vec::new() };
    copies.sealed = copies.put_some();
    copies.expect_node_rejected();
    copies.expect_swapped_data_rejected();
    copies.expect_old_disk_rejected();
    copies.expect_disk_rejected_until_release();
}

impl Copies {
    /// Starts a copy of a running node.
    fn expect_node_rejected(&mut self) {
        let (node, name) = (Member::Storage(2), "s2");
        self.cluster.daemon(node).terminate();
        let copy = self.cluster.copy_of(node, "copied-node");
        self.cluster.daemon(node).restart();
        let before = self.cluster.wait_until_whole();
        let listen = self.cluster.daemon(node).listen().to_string();
        let copy_listen = copy.listen.to_string();
        let rejected = copy.prepare().spawn().wait_until_ready().expect_err("the node is a copy");
        let message = ["two nodes have one identity", &listen, &copy_listen, "node directories"];
        rejected.expect(3, &message);

        assert!(!self.cluster.daemon(node).has_ended(), "the original has ended");
        let after = self.cluster.wait_until_whole();
        let [before, after] = [&before, &after].map(|status| status.node(name));
        assert_eq!((&after.endpoint, disk_ids(after)), (&before.endpoint, disk_ids(before)));
        self.expect_same(&self.sealed);
        let meanwhile = self.put_some();

        self.cluster.daemon(node).kill9();
        self.cluster.daemon(node).restart();
        let after = self.cluster.wait_until_whole();
        assert!(after.node(name).endpoint.contains(&listen), "the original is used");
        self.expect_same(&self.sealed);
        self.expect_same(&meanwhile);
    }

    /// Starts a node with the data directory of another one.
    fn expect_swapped_data_rejected(&mut self) {
        let nodes = [Member::Storage(3), Member::Storage(4)];
        let [own, other] = nodes.map(|node| {
            self.cluster.daemon(node).terminate();
            self.cluster.config(node).data_dir()
        });
        swap_dirs(&own, &other);
        let started = self.cluster.config(nodes[0]).prepare().spawn().wait_until_ready();
        started.expect_err("the data is foreign").expect(3, &["s3/data", "mount the right volume"]);
        swap_dirs(&own, &other);
        for node in nodes {
            self.cluster.daemon(node).restart();
        }
        self.cluster.wait_until_whole();
    }

    /// Copies a disk, restarts the original, and adds the copy to another node.
    fn expect_old_disk_rejected(&mut self) {
        let (owner, other) = (Member::Storage(0), Member::Storage(1));
        let copy = self.scratch.path().join("old-copy");
        self.cluster.daemon(owner).terminate();
        copy_dir(&self.cluster.config(owner).disks()[0], &copy);
        self.cluster.daemon(owner).restart();
        let before = self.cluster.wait_until_whole();

        self.cluster.restart_with(other, |disks, _| disks.push(copy.clone()));
        self.wait_for_message(other, &[copy.to_str().expect("UTF-8"), "copy"]);
        // The status can show the copy with the same ID as the original.
        self.cluster.wait_for_status(0, "all disks in their nodes", |after| {
            before.nodes.iter().all(|node| {
                let works = |id: &str| {
                    let disks = &after.node(&node.name).disks;
                    disks.iter().any(|disk| disk.disk_id == id && disk.works())
                };
                disk_ids(node).into_iter().all(works)
            })
        });
        self.expect_same(&self.sealed);
        self.put_some();

        self.cluster.restart_with(other, |disks, _| disks.truncate(2));
        self.cluster.wait_until_whole();
        self.expect_same(&self.sealed);
    }

    /// Copies a disk while its node runs, so that the copy has the same state as the original. Then
    /// moves the disk to the other node with `custos disk release`.
    fn expect_disk_rejected_until_release(&mut self) {
        let (owner, other) = (Member::Storage(0), Member::Storage(1));
        let before = self.cluster.wait_until_whole();
        let copy = self.scratch.path().join("live-copy");
        copy_dir(&self.cluster.config(owner).disks()[0], &copy);
        let path = copy.to_str().expect("UTF-8").to_owned();
        self.cluster.restart_with(other, |disks, _| disks.push(copy));
        let message = [path.as_str(), "is in service in node", "s0", "custos disk release"];
        self.wait_for_message(other, &message);
        let rejected = self.cluster.wait_for_status(0, "the rejected copy", |now| {
            let all_work = now.disks().all(DiskStatus::works) && now.disks().count() == 12;
            all_work && now.has_health_issue("s1", &message)
        });
        for node in &before.nodes {
            assert_eq!(disk_ids(rejected.node(&node.name)), disk_ids(node), "{}", node.name);
        }
        self.expect_same(&self.sealed);
        let meanwhile = self.put_some();

        let cli = self.cluster.cli(0);
        cli.run(["disk", "release", "s0/disk 0"]).expect_exit(2);
        let released = cli.run_json(&["disk", "release", "s0/disk 0", "--reason", "moves"]);
        let moved = text(&released, "id");
        self.cluster.wait_for_status(1, "the disk to be released", |now| {
            let is_released = now.disk(moved).state == "released";
            is_released && now.has_health_issue("s0", &["is released"])
        });
        self.expect_same(&self.sealed);
        cli.run(["disk", "add", "--node", "s1", &path]).expect_exit(0);
        let has_moved = |now: &ClusterStatus| {
            let mut disks = now.node("s1").disks.iter();
            disks.any(|disk| disk.disk_id == moved && disk.works() && disk.shards() > 0)
        };
        self.cluster.wait_for_status(1, "the disk in its new node", has_moved);

        // Now the original directory is the copy.
        self.cluster.daemon(owner).restart();
        self.cluster.wait_for_status(0, "the original directory to be rejected", |now| {
            has_moved(now) && now.has_health_issue("s0", &["copy"])
        });
        self.expect_same(&meanwhile);
        // With two nodes lost, downloads need the moved disk.
        for lost in [Member::Storage(2), Member::Storage(3)] {
            self.cluster.daemon(lost).terminate();
        }
        self.expect_same(&self.sealed);
    }

    /// Waits until one line of the log contains all of these texts.
    fn wait_for_message(&mut self, member: Member, texts: &[&str]) {
        wait_until("a message about the copy", NOTICE_LIMIT, || {
            let log = self.cluster.daemon(member).log();
            log.lines().any(|line| texts.iter().all(|text| line.contains(text)))
        });
    }

    fn put_some(&mut self) -> Vec<(SourceFile, String)> {
        let put = |_| {
            let (seed, size) = (self.random.next_u64(), 1 + self.random.below(12 << 20));
            let file = self.scratch.source_file(&format!("{seed:x}.bin"), Content { seed, size });
            let id = self.cluster.cli(0).put(&file).evidence_id;
            (file, id)
        };
        (0..4).map(put).collect()
    }

    fn expect_same(&self, sealed: &[(SourceFile, String)]) {
        for (file, id) in sealed {
            self.cluster.cli(1).expect_same(&file.path, id);
        }
    }
}

fn disk_ids(node: &NodeStatus) -> Vec<&str> {
    node.disks.iter().map(|disk| disk.disk_id.as_str()).collect()
}
