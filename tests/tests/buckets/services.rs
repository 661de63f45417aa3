//! Each server stores shards and footage.

use std::{env, fs, sync::Arc};

use custos_core::RunId;
use custos_objectstore::{BucketFolder, OpenError, OpenMode, S3Options, S3Store};
use custos_ports::fakes::conformance;
use custos_tests::{put_args, short_or_long};

use crate::{
    cluster::{DISKS, Setup},
    server::{Protection, Server, options},
};

#[test]
fn each_server_conforms() {
    let all = [Protection::Versioning, Protection::None];
    for server in short_or_long(&all[..1], &all[..]).iter().copied().flat_map(Server::each) {
        server.runtime.block_on(async {
            let options = options(server.address, "disk");
            let store = S3Store::open(options.clone()).await.expect("created");
            let second = S3Store::open(S3Options { mode: OpenMode::Existing, ..options }).await;
            store.begin_opening(RunId([1; 16])).await.expect("claimed");
            let claim = second.expect("opened").begin_opening(RunId([2; 16])).await;
            assert!(matches!(claim, Err(OpenError::Taken { .. })), "{claim:?}");
            store.finish_opening().await.expect("in service");
            conformance::check(Arc::new(store)).await;
            check_files(&server).await;
        });
    }
}

/// Files of one and of several parts exist only when they are finished.
async fn check_files(server: &Server) {
    let folder = BucketFolder::connect(&options(server.address, "files")).await.expect("valid");
    for len in [0, short_or_long(1, 8 << 20), (8 << 20) + 1] {
        let bytes = conformance::bytes(1, len);
        let mut writer = folder.create("file", len as u64);
        for piece in bytes.chunks(3_000_000) {
            writer.write(piece).await.expect("written");
        }
        assert_eq!(folder.list_with_hidden("").await.expect("listed"), []);
        writer.finish().await.expect("finished");
        assert!(folder.read("file", 0, 9 << 20).await.expect("read") == Some(bytes), "{len}");
        folder.remove("file").await.expect("removed");
    }
}

#[test]
fn i2_real_footage_comes_back_verified_from_each_server() {
    for server in Server::each(Protection::None) {
        let mut cluster = Setup::new(server.address).start(&server.scratch);
        let footage = env::var_os("CUSTOS_FOOTAGE_DIR").expect("`cargo xtask test` sets it");
        let mut sealed = Vec::new();
        for entry in fs::read_dir(footage).expect("the directory of clips").flatten() {
            let clip = server.scratch.path().join(entry.file_name());
            let is_wanted =
                entry.metadata().expect("a file").len() < short_or_long(2 << 20, u64::MAX);
            if is_wanted && clip.extension().is_some_and(|it| it == "mp4" || it == "avi") {
                fs::copy(entry.path(), &clip).expect("copied");
                sealed.push((cluster.cli.run(put_args(&clip, &[])).receipt().evidence_id, clip));
            }
        }
        assert!(!sealed.is_empty(), "no clip");
        cluster.node.kill9();
        cluster.node.restart();
        assert_eq!(cluster.scrub(), 0);
        for (id, clip) in &sealed {
            assert!(server.versions(id).len() >= DISKS);
            cluster.cli.expect_same(clip, id);
            let bytes = fs::read(clip).expect("read");
            let (first, last) = (bytes.len() / 3, bytes.len() / 2);
            assert!(cluster.cli.get_range(id, first as u64, last as u64) == bytes[first..=last]);
        }
        println!("{} clips verified", sealed.len());
    }
}
