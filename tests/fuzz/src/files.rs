//! Files that users provide.

use std::{
    fs,
    io::{self, Read, Seek, Write},
};

use custos_exchange::{
    import::{self, ImportKind},
    package::archive::{self, Archive},
    policy_file,
};
use custos_verify::bag::Files;

use crate::{hostile, path, read, select, selecting};

/// The first byte selects the start of a clip, or a huge size, with which huge offsets are plausible.
pub(crate) fn container(input: &[u8]) -> bool {
    let Some((&first, file)) = input.split_first() else { return false };
    let size = if first < 0xe0 { file.len() as u64 } else { u64::MAX >> (first - 0xe0) };
    let mut blocks = crate::media::blocks(file, size);
    let Some(info) = custos_media::probe(size, &mut blocks) else { return false };
    assert!(info.is_valid(), "{info:?}");
    if first < 0xe0 {
        let start_ms = u64::from(first) * 10;
        if let Ok(it) = custos_media::clip(size, &(start_ms..start_ms + 500), &mut blocks) {
            assert!(
                it.media.iter().chain(&it.index).all(|it| it.start <= it.end && it.end <= size)
            );
        }
        if let Some(it) = custos_media::playlist(info.container, size, &mut blocks) {
            assert!(it.boundaries.is_sorted_by(|a, b| a.0 < b.0 && a.1 < b.1 && b.0 <= size));
        }
        custos_media::gps_track(size, &mut blocks);
    }
    true
}

pub(crate) fn container_seeds() -> Vec<Vec<u8>> {
    let files = fs::read_dir(path("crates/media/tests/files")).expect("exists");
    let paths = files.map(|it| it.expect("listed").path());
    let media = paths.filter(|it| !it.ends_with("generate.sh"));
    media.map(|it| selecting(130, &fs::read(it).expect("readable"))).collect()
}

pub(crate) fn policy(input: &[u8]) -> bool {
    let parsed = policy_file::parse(&String::from_utf8_lossy(input));
    parsed.map_err(|error| error.to_string()).is_ok()
}

pub(crate) fn policy_seeds() -> Vec<Vec<u8>> {
    let example = String::from_utf8(read("docs/examples/policy.toml")).expect("text");
    let lines = example.split_inclusive('\n').filter(|it| !it.starts_with('#'));
    vec![lines.collect::<String>().into()]
}

pub(crate) fn import(input: &[u8]) -> bool {
    let (kind, text) = select(ImportKind::ALL, input);
    import::plan(*kind, text, None).is_ok_and(|plan| plan.faults.is_empty())
}

pub(crate) fn import_seeds() -> Vec<Vec<u8>> {
    let seed = |(at, kind)| selecting(at, &read(&format!("docs/examples/import/{kind}.csv")));
    let persons = ["gbk.csv", "utf16-tab.txt", "xlsx.xlsx"]
        .map(|name| selecting(1, &read(&format!("tests/office/persons-{name}"))));
    ImportKind::ALL.iter().enumerate().map(seed).chain(persons).collect()
}

pub(crate) fn archive(input: &[u8]) -> bool {
    let mut input = input.to_vec();
    // With a wrong checksum, no header gets far.
    if let Some(header) = input.first_chunk_mut::<512>() {
        let mut repaired = tar::Header::from_byte_slice(header).clone();
        repaired.set_cksum();
        *header = *repaired.as_bytes();
    }
    let mut file = tempfile::tempfile().expect("created");
    file.write_all(&input).expect("written");
    let Ok(archive) = Archive::open(file) else { return false };
    for path in archive.list().expect("is in memory") {
        assert!(!path.starts_with('/') && path.split('/').all(|it| it != ".."), "{path}");
        io::copy(&mut archive.open(&path).expect("is listed"), &mut io::sink()).expect("readable");
    }
    true
}

pub(crate) fn archive_seeds() -> Vec<Vec<u8>> {
    let (mut file, mut bytes) = (tempfile::tempfile().expect("created"), Vec::new());
    let paths = ["bagit.txt", "data/checkpoint.txt"].map(str::to_owned);
    let root = path("crates/verify/tests/golden/package");
    archive::write(&root, &paths, "package", file.try_clone().expect("cloned")).expect("written");
    file.rewind().and_then(|()| file.read_to_end(&mut bytes)).expect("readable");
    vec![bytes]
}

/// Receipts and packages, with their notes, key sets, time-stamps and entries.
pub(crate) fn package(input: &[u8]) -> bool {
    hostile::verify(input)
}
