//! Downloads return the uploaded bytes, and receipts contain the digests that public tools print.

use custos_tests::{DevCluster, Scratch, SeededRandom, expect_round_trip};

#[test]
fn files_and_ranges_of_all_critical_sizes_are_downloaded_unchanged() {
    let scratch = Scratch::new("round-trip");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    expect_round_trip(&cli, &cli, &scratch, &mut SeededRandom::draw());
}
