//! Uploads survive the loss of two of six storage nodes. With three lost, they wait for one of
//! them.

use std::time::Duration;

use custos_tests::{
    CliChild, Content, Member, NodeCluster, Scratch, SeededRandom, SourceFile, put_args,
    short_or_long,
};

const PUT_BYTES: u64 = 48 << 20;
/// For uploads that lose nodes.
const PUT_LIMIT: Duration = Duration::from_secs(240);

/// A running upload.
struct Put {
    file: SourceFile,
    gateway: usize,
    child: CliChild,
}

struct Sealed {
    file: SourceFile,
    id: String,
    /// The gateway of the upload.
    gateway: usize,
}

#[test]
fn i1_uploads_survive_two_killed_nodes_and_then_a_paused_one() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("two-nodes-killed");
    let mut cluster = NodeCluster::start(&scratch);
    let puts = start_puts(&cluster, &scratch, &mut random);
    let killed = storage_nodes(&mut random, 2);
    for &node in &killed {
        cluster.daemon(node).kill9();
    }
    let mut sealed = expect_sealed(puts, &format!("{killed:?} were killed"));
    expect_same(&cluster, &sealed);
    for &node in &killed {
        println!("{node} was ready again after {:?}", cluster.daemon(node).restart());
    }
    cluster.wait_until_whole();
    expect_same(&cluster, &sealed);

    let puts = start_puts(&cluster, &scratch, &mut random);
    let paused = storage_nodes(&mut random, 1)[0];
    cluster.daemon(paused).pause();
    let during_pause = expect_sealed(puts, &format!("{paused} was paused"));
    expect_same(&cluster, &during_pause);
    cluster.daemon(paused).resume();
    cluster.wait_until_whole();
    sealed.extend(during_pause);
    expect_same(&cluster, &sealed);
    expect_listed(&cluster, &sealed);
}

#[test]
fn i1_with_three_killed_nodes_uploads_are_rejected_or_wait_until_one_returns() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("three-nodes-killed");
    let mut cluster = NodeCluster::start(&scratch);
    let before = source(&scratch, "before.bin", 20 << 20, &mut random);
    let before_id = cluster.cli(0).put(&before).evidence_id;

    let running = source(&scratch, "running.bin", 256 << 20, &mut random);
    let shards = cluster.status(0).expect("a status").shards();
    let child = cluster.cli(0).within(PUT_LIMIT).spawn(patient_put(&running));
    let mut child = child.pause_after(128 << 20);
    wait_for_shards(&cluster, shards + 12);
    let killed = storage_nodes(&mut random, 3);
    for &node in &killed {
        cluster.daemon(node).kill9();
    }
    println!("{killed:?} were killed");
    assert!(!child.process.has_ended(), "the upload was complete before the fault");
    child.resume();

    let rejected = source(&scratch, "rejected.bin", 5 << 20, &mut random);
    for gateway in [0, 1] {
        let run = cluster.cli(gateway).run(put_args(&rejected.path, &["--retry-for=5s"]));
        run.expect_exit(6).expect_message(&["3 of 6", "at least 4"]);
        assert!(run.stdout.is_empty(), "a receipt was printed");
        cluster.cli(gateway).expect_same_or_error(before.content, &before_id);
    }
    assert!(!child.process.has_ended(), "the upload does not wait for a node");
    assert_eq!(cluster.cli(1).list_ids(), [before_id.as_str()]);

    cluster.daemon(killed[0]).restart();
    let running_id = child.wait().expect_receipt_of(&running).evidence_id;
    let run = cluster.cli(1).within(PUT_LIMIT).run(patient_put(&rejected));
    let rejected_id = run.expect_receipt_of(&rejected).evidence_id;
    let sealed = [
        Sealed { file: before, id: before_id, gateway: 0 },
        Sealed { file: running, id: running_id, gateway: 0 },
        Sealed { file: rejected, id: rejected_id, gateway: 1 },
    ];
    expect_same(&cluster, &sealed);
    for &node in &killed[1..] {
        cluster.daemon(node).restart();
    }
    cluster.wait_until_whole();
    expect_same(&cluster, &sealed);
    expect_listed(&cluster, &sealed);
}

/// Starts uploads over both gateways, and waits until some of their shards are durable. The status
/// can show that late, so the last upload is paused until the fault.
fn start_puts(cluster: &NodeCluster, scratch: &Scratch, random: &mut SeededRandom) -> Vec<Put> {
    let shards = cluster.status(0).expect("a status").shards();
    let count = short_or_long(3, 8);
    let files = (0..count).map(|_| {
        let name = format!("{:016x}.bin", random.next_u64());
        source(scratch, &name, PUT_BYTES, random)
    });
    let files: Vec<_> = files.collect();
    let puts = files.into_iter().enumerate().map(|(number, file)| {
        let gateway = number % 2;
        let child = cluster.cli(gateway).within(PUT_LIMIT).spawn(patient_put(&file));
        let child = if number + 1 == count { child.pause_after(PUT_BYTES / 4) } else { child };
        Put { file, gateway, child }
    });
    let puts = puts.collect();
    // On average one chunk of each upload.
    wait_for_shards(cluster, shards + 6 * count as u64);
    puts
}

/// Waits until all uploads are sealed. `fault` describes what has just happened to the cluster.
fn expect_sealed(mut puts: Vec<Put>, fault: &str) -> Vec<Sealed> {
    let running = puts.iter_mut().map(|put| usize::from(!put.child.process.has_ended()));
    let running: usize = running.sum();
    println!("{fault} during {running} of {} uploads", puts.len());
    assert!(running > 0, "all uploads were complete before the fault");
    puts.last_mut().expect("an upload").child.resume();
    let sealed = puts.into_iter().map(|Put { file, gateway, child }| {
        let run = child.wait();
        println!("{} took {:?}", run.command_line, run.elapsed);
        let id = run.expect_receipt_of(&file).evidence_id;
        Sealed { file, id, gateway }
    });
    sealed.collect()
}

/// Downloads evidence over the other gateway.
fn expect_same(cluster: &NodeCluster, sealed: &[Sealed]) {
    for Sealed { file, id, gateway } in sealed {
        cluster.cli(1 - gateway).expect_same(&file.path, id);
    }
}

fn expect_listed(cluster: &NodeCluster, sealed: &[Sealed]) {
    let mut listed = cluster.cli(0).list_ids();
    let mut expected: Vec<_> = sealed.iter().map(|evidence| evidence.id.as_str()).collect();
    listed.sort();
    expected.sort_unstable();
    assert_eq!(listed, expected, "each upload is listed once");
}

fn wait_for_shards(cluster: &NodeCluster, shards: u64) {
    cluster.wait_for_status(1, "durable shards", |status| status.shards() >= shards);
}

fn storage_nodes(random: &mut SeededRandom, count: usize) -> Vec<Member> {
    random.distinct(count, 6).into_iter().map(Member::Storage).collect()
}

fn source(scratch: &Scratch, name: &str, size: u64, random: &mut SeededRandom) -> SourceFile {
    scratch.source_file(name, Content { seed: random.next_u64(), size })
}

fn patient_put(file: &SourceFile) -> Vec<std::ffi::OsString> {
    put_args(&file.path, &["--retry-for=3m"])
}
