//! Evidence survives a crash of the server at any time during an upload.

use std::thread;

use custos_tests::{
    Cli, Content, DevCluster, Scratch, SeededRandom, SourceFile, put_args, short_or_long,
};

/// Most rounds, including those in which the upload was complete before the kill.
const ROUNDS_MAX: usize = 80;
/// Evidence that is downloaded after each round. The last round is followed by all evidence.
const LATEST_CHECKED: usize = 2;
const SIZE_MIN: u64 = 64 << 20;
const SIZE_SPREAD: u64 = 32 << 20;

#[test]
fn i1_kill_9_at_any_time_during_an_upload_loses_no_acknowledged_bytes() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("kill-during-put");
    let mut cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let first = random_file(&scratch, &mut random);
    let run = cli.run(put_args(&first.path, &[]));
    let put_time = run.elapsed;
    let mut sealed = vec![(first.content, run.expect_receipt_of(&first).evidence_id)];

    let (mut rounds, mut killed) = (0, 0);
    while killed < short_or_long(4, 20) {
        rounds += 1;
        assert!(rounds <= ROUNDS_MAX, "only {killed} uploads were interrupted");
        let file = random_file(&scratch, &mut random);
        let delay = put_time.mul_f64(random.fraction());
        let mut child = cli.spawn(put_args(&file.path, &[]));
        thread::sleep(delay);
        let was_complete = child.process.has_ended();
        cluster.daemon.kill9();
        let ready_after = cluster.daemon.restart();
        let run = child.wait();
        println!(
            "round {rounds}: killed after {delay:?} (complete: {was_complete}), ready after \
             {ready_after:?}, upload took {:?}",
            run.elapsed
        );
        killed += usize::from(!was_complete);
        sealed.push((file.content, run.expect_receipt_of(&file).evidence_id));
        expect_content(&cli, &sealed[sealed.len() - LATEST_CHECKED..]);
    }
    expect_content(&cli, &sealed);
    let mut listed = cli.list_ids();
    let mut expected: Vec<String> = sealed.into_iter().map(|(_, id)| id).collect();
    listed.sort();
    expected.sort();
    assert_eq!(listed, expected, "each upload is listed once");
}

fn random_file(scratch: &Scratch, random: &mut SeededRandom) -> SourceFile {
    let content = Content { seed: random.next_u64(), size: SIZE_MIN + random.below(SIZE_SPREAD) };
    scratch.source_file("source.bin", content)
}

fn expect_content(cli: &Cli, sealed: &[(Content, String)]) {
    for (content, id) in sealed {
        cli.expect_content(*content, id);
    }
}
