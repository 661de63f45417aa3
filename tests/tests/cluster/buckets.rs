//! Storage nodes keep shards in buckets of an S3 server. Evidence survives altered objects and the
//! loss of the server, and the status reports buckets that cannot be used.

use std::{collections::BTreeMap, time::Duration};

use custos_tests::{
    BucketUsage, CliChild, ClusterStatus, Content, DiskStatus, Member, NodeBucket, NodeCluster,
    S3Server, Scratch, SeededRandom, SourceFile, expect_damage_found_and_repaired,
    expect_round_trip, flip_bit_after, put_args, short_or_long,
};

/// Size of the header of an object (`docs/formats/objectstore.md`).
const HEADER_BYTES: usize = 8192;
/// For uploads that lose the S3 server.
const PUT_LIMIT: Duration = Duration::from_secs(240);

#[test]
fn i2_evidence_in_buckets_is_downloaded_unchanged_and_altered_objects_are_repaired() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("buckets");
    let server = S3Server::start(&scratch);
    let mut cluster = NodeCluster::start_with_bucket(&scratch, server.bucket_like_a_directory());
    let cli = cluster.cli(0);
    expect_round_trip(&cli, &cluster.cli(1), &scratch, &mut random);
    let sealed: Vec<_> = (0..12)
        .map(|number| put_random(&cluster, &scratch, &format!("{number}"), 1 << 20, &mut random))
        .collect();
    let status = cluster.wait_for_status(0, "the right shard counts of all buckets", |status| {
        let objects = objects_by_node(&cluster, &server);
        objects.iter().all(|(node, count)| bucket_of(status, node).shards() == *count)
    });

    let objects = objects_by_node(&cluster, &server);
    let (name, count) = objects.iter().max_by_key(|(_, count)| **count).expect("six nodes");
    for object in server.objects(name) {
        flip_bit_after(&object, HEADER_BYTES, &mut random);
    }
    let disk_id = &bucket_of(&status, name).disk_id;
    let damaged = expect_damage_found_and_repaired(&cluster, disk_id, &sealed);
    assert_eq!(damaged, *count, "the scrub finds all altered objects");

    for node in cluster.storage_nodes() {
        cluster.daemon(node).kill9();
        cluster.daemon(node).restart();
    }
    let again = cluster.wait_until_whole();
    for node in &status.nodes {
        let (before, after) = (bucket_of(&status, &node.name), bucket_of(&again, &node.name));
        assert_eq!(before.disk_id, after.disk_id, "the bucket of {}", node.name);
        assert!(after.generation > before.generation, "the bucket of {}", node.name);
    }
    expect_same(&cluster, &sealed);
}

#[test]
fn i1_uploads_continue_when_the_s3_server_is_killed() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("buckets-lost");
    let mut server = S3Server::start(&scratch);
    let cluster = NodeCluster::start_with_bucket(&scratch, server.bucket_like_a_directory());
    let mut sealed: Vec<_> = (0..4)
        .map(|number| put_random(&cluster, &scratch, &format!("{number}"), 10 << 20, &mut random))
        .collect();

    let shards = cluster.status(0).expect("a status").shards();
    let (last, size) = short_or_long((1, 48 << 20), (5, 64 << 20));
    let mut puts: Vec<(SourceFile, CliChild)> = (0..=last)
        .map(|number| {
            let content = Content { seed: random.next_u64(), size };
            let file = scratch.source_file(&format!("put-{number}.bin"), content);
            let cli = cluster.cli(number % 2).within(PUT_LIMIT);
            let child = cli.spawn(put_args(&file.path, &["--retry-for=3m"]));
            // The status can show shards late, so one upload waits for the fault.
            (file, if number == last { child.pause_after(16 << 20) } else { child })
        })
        .collect();
    cluster.wait_for_status(1, "durable shards", |status| status.shards() >= shards + 12);
    server.kill9();
    let running = puts.iter_mut().map(|(_, put)| usize::from(!put.process.has_ended()));
    let running: usize = running.sum();
    println!("the S3 server was killed during {running} of {} uploads", puts.len());
    assert!(running > 0, "all uploads were complete before the fault");
    puts[last].1.resume();
    let during: Vec<_> = puts
        .into_iter()
        .map(|(file, child)| {
            let run = child.wait();
            println!("{} took {:?}", run.command_line, run.elapsed);
            let id = run.expect_receipt_of(&file).evidence_id;
            (file, id)
        })
        .collect();

    // This evidence has no shards in buckets, so it can be downloaded now.
    let without_buckets = patient_put(&cluster, &scratch, 20 << 20, &mut random);
    expect_same(&cluster, std::slice::from_ref(&without_buckets));
    sealed.extend(during);
    for (file, id) in &sealed {
        cluster.cli(1).expect_same_or_error(file.content, id);
    }
    let status = cluster.status(0).expect("a status");
    assert!(!status.healthy, "the loss is not reported: {status:#?}");

    server.restart();
    cluster.wait_until_whole();
    sealed.push(without_buckets);
    expect_same(&cluster, &sealed);
    assert_eq!(cluster.cli(0).list_ids().len(), sealed.len(), "each upload is listed once");
}

#[test]
fn old_shards_move_from_directories_to_the_bucket() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("buckets-cold");
    let mut server = S3Server::start(&scratch);
    let bucket = server.bucket(BucketUsage::Cold { after_days: 0 });
    let mut cluster = NodeCluster::start_with_bucket(&scratch, bucket);
    let status = cluster.status(0).expect("a status");
    assert_eq!(status.disks().map(kind).collect::<Vec<_>>(), ["tiered"; 6]);
    let mut sealed: Vec<_> = (0..3)
        .map(|number| put_random(&cluster, &scratch, &format!("{number}"), 10 << 20, &mut random))
        .collect();
    wait_until_all_is_cold(&cluster, &server);
    expect_same(&cluster, &sealed);

    // The directories have no copies, but accept new shards.
    server.kill9();
    for (_, id) in &sealed {
        cluster.cli(0).run(["get", id]).expect_exit(6).expect_message(&[id]);
    }
    sealed.push(patient_put(&cluster, &scratch, 10 << 20, &mut random));
    server.restart();
    cluster.wait_until_whole();
    expect_same(&cluster, &sealed);

    for node in cluster.storage_nodes() {
        cluster.daemon(node).terminate();
    }
    for node in cluster.storage_nodes() {
        cluster.daemon(node).restart();
    }
    cluster.wait_until_whole();
    sealed.push(put_random(&cluster, &scratch, "after", 10 << 20, &mut random));
    wait_until_all_is_cold(&cluster, &server);
    expect_same(&cluster, &sealed);
}

#[test]
fn buckets_with_wrong_credentials_or_without_a_bucket_are_out_of_service() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("buckets-rejected");
    let server = S3Server::start(&scratch);
    let mut cluster = NodeCluster::start(&scratch);
    let valid = server.bucket_like_a_directory();
    let wrong_secret = valid.clone().with_wrong_secret();
    let missing = NodeBucket { bucket: "nowhere".to_owned(), ..valid.clone() };
    let (s0, s1) = (Member::Storage(0), Member::Storage(1));
    cluster.restart_with(s0, |_, bucket| *bucket = Some(wrong_secret.clone()));
    cluster.restart_with(s1, |_, bucket| *bucket = Some(missing));
    let rejection = ["s3://footage/s0", "out of service", "check the access key"];
    let absence = ["s3://nowhere/s1", "out of service", "bucket nowhere", "create it"];
    cluster.wait_for_status(0, "messages about both buckets", |status| {
        status.has_health_issue("s0", &rejection) && status.has_health_issue("s1", &absence)
    });
    for node in [s0, s1] {
        assert!(!cluster.daemon(node).log().contains("not-the-secret"), "a secret is in the log");
    }
    let mut sealed = vec![put_random(&cluster, &scratch, "dirs-only", 10 << 20, &mut random)];

    // A new bucket is found while the node runs. New credentials need a restart.
    server.create_bucket("nowhere");
    cluster.restart_with(s0, |_, bucket| *bucket = Some(valid.clone()));
    let status = cluster.wait_for_status(1, "both buckets to work", |status| {
        let buckets = status.disks().filter(|disk| disk.works() && kind(disk) == "s3");
        buckets.count() == 2 && status.is_whole() && status.healthy
    });

    // The cluster knows the ID of a bucket that has worked before.
    let bucket_id = &bucket_of(&status, "s0").disk_id;
    cluster.restart_with(s0, |_, bucket| *bucket = Some(wrong_secret));
    let status = cluster.wait_for_status(1, "the bucket to be out of service", |status| {
        !status.disk(bucket_id).works() && status.has_health_issue("s0", &rejection[1..])
    });
    let report = status.disk(bucket_id).report.as_ref().expect("a report of the node");
    let reason = report.offline.as_deref().expect("the bucket is out of service");
    assert!(reason.contains("rejects the credentials"), "{reason}");
    sealed.push(put_random(&cluster, &scratch, "without", 10 << 20, &mut random));
    expect_same(&cluster, &sealed);
    cluster.restart_with(s0, |_, bucket| *bucket = Some(valid));
    cluster.wait_for_status(0, "the bucket to work again", |status| {
        status.disk(bucket_id).works() && status.is_whole()
    });
}

/// Waits until each shard is an object. A shard that is also in a directory counts twice.
fn wait_until_all_is_cold(cluster: &NodeCluster, server: &S3Server) {
    cluster.wait_for_status(0, "all shards to be in the bucket only", |status| {
        let objects: u64 = objects_by_node(cluster, server).values().sum();
        objects > 0 && status.shards() == objects
    });
}

fn objects_by_node(cluster: &NodeCluster, server: &S3Server) -> BTreeMap<String, u64> {
    let nodes = cluster.storage_nodes().map(|node| node.to_string());
    nodes.map(|node| (node.clone(), server.objects(&node).len() as u64)).into()
}

/// Returns the bucket of a node.
#[track_caller]
fn bucket_of<'a>(status: &'a ClusterStatus, node: &str) -> &'a DiskStatus {
    let disks = &status.node(node).disks;
    let found = disks.iter().find(|disk| kind(disk) == "s3");
    found.unwrap_or_else(|| panic!("{node} has no bucket: {disks:?}"))
}

fn kind(disk: &DiskStatus) -> &str {
    disk.report.as_ref().and_then(|report| report.kind.as_deref()).unwrap_or_default()
}

fn put_random(
    cluster: &NodeCluster,
    scratch: &Scratch,
    name: &str,
    size_max: u64,
    random: &mut SeededRandom,
) -> (SourceFile, String) {
    let content = Content { seed: random.next_u64(), size: 1 + random.below(size_max) };
    let file = scratch.source_file(&format!("random-{name}.bin"), content);
    let id = cluster.cli(0).put(&file).evidence_id;
    (file, id)
}

/// Uploads a file while the S3 server does not run.
fn patient_put(
    cluster: &NodeCluster,
    scratch: &Scratch,
    size: u64,
    random: &mut SeededRandom,
) -> (SourceFile, String) {
    let content = Content { seed: random.next_u64(), size };
    let file = scratch.source_file("without-server.bin", content);
    let run = cluster.cli(0).within(PUT_LIMIT).run(put_args(&file.path, &["--retry-for=3m"]));
    println!("{} took {:?}", run.command_line, run.elapsed);
    let id = run.expect_receipt_of(&file).evidence_id;
    (file, id)
}

fn expect_same(cluster: &NodeCluster, sealed: &[(SourceFile, String)]) {
    for (file, id) in sealed {
        cluster.cli(1).expect_same(&file.path, id);
    }
}
