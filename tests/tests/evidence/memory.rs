//! The memory of the server does not depend on the size of uploads.

use std::{collections::BTreeSet, time::Duration};

use custos_tests::{Content, DevCluster, Scratch, put_args, short_or_long};

const CLIENTS: usize = 8;
const MEMORY_MAX_BYTES: u64 = 512 << 20;

#[test]
fn i10_with_eight_large_uploads_the_server_needs_less_than_512_mib() {
    // Even the short uploads together have twice the size of the limit.
    let size: u64 = short_or_long(128 << 20, 1 << 30);
    // Eight uploads with profile 4+2, the source, a copy and a reserve.
    let needed = 16 * size;
    let scratch = Scratch::new("memory");
    let stat = rustix::fs::statvfs(scratch.path()).expect("the directory exists");
    let free = stat.f_bavail * stat.f_frsize;
    assert!(free >= needed, "{free} bytes are free; must be {needed}");

    let cluster = DevCluster::start(&scratch);
    let server = &cluster.daemon.process;
    let idle = server.memory_peak_bytes();
    let cli = cluster.cli().within(Duration::from_secs(480));
    let file = scratch.source_file("source.bin", Content { seed: 8, size });
    let clients = (0..CLIENTS)
        .map(|number| cli.spawn(put_args(&file.path, &[&format!("--note=client {number}")])));
    let clients: Vec<_> = clients.collect();
    let ids: BTreeSet<String> = clients
        .into_iter()
        .map(|client| client.wait().expect_receipt_of(&file).evidence_id)
        .collect();
    assert_eq!(ids.len(), CLIENTS, "each client has its own evidence");
    let id = ids.first().expect("eight IDs");
    cli.expect_same(&file.path, id);
    let (first, last) = (size / 2 - 1000, size / 2 + 70_000);
    let range = cli.get_range(id, first, last);
    assert!(range == file.content.bytes(first..last + 1), "a range in the middle differs");

    let peak = server.memory_peak_bytes();
    println!("memory: {} MiB idle, {} MiB at most", idle >> 20, peak >> 20);
    assert!(peak < MEMORY_MAX_BYTES, "custosd needs {} MiB", peak >> 20);
}
