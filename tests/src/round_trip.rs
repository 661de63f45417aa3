use std::fs;

use crate::{Cli, Content, Scratch, SeededRandom, put_args, short_or_long, text};

const FRAME: u64 = 64 << 10;
const CHUNK: u64 = 8 << 20;

/// Uploads files with `writer` and checks that `reader` downloads the same bytes: files with sizes
/// around the limits of frames and chunks, ranges, and several files in one command.
pub fn expect_round_trip(writer: &Cli, reader: &Cli, scratch: &Scratch, random: &mut SeededRandom) {
    let listed_before = reader.list_ids().len();
    let sizes = [
        0,
        1,
        FRAME - 1,
        FRAME,
        FRAME + 1,
        CHUNK - 1,
        CHUNK,
        CHUNK + 1,
        3 * CHUNK,
        3 * CHUNK + 5 * FRAME + 7,
    ];
    for size in sizes {
        let content = Content { seed: random.next_u64(), size };
        let file = scratch.source_file(&format!("{size}.bin"), content);
        let receipt = writer.put(&file);
        assert_eq!(receipt.empty, size == 0, "`empty` in the receipt of {size} bytes");
        reader.expect_same(&file.path, &receipt.evidence_id);
    }
    assert_eq!(reader.list_ids().len(), listed_before + sizes.len(), "each upload is listed once");
    expect_ranges(writer, reader, scratch, random);

    let files: Vec<_> = (1..=4)
        .map(|number| {
            let content = Content { seed: random.next_u64(), size: number * 1_000_003 };
            scratch.source_file(&format!("clip-{number}.bin"), content)
        })
        .collect();
    let args = put_args(&files[0].path, &[]).into_iter();
    let run = writer.run(args.chain(files[1..].iter().map(|file| file.path.clone().into())));
    let receipts = run.expect_exit(0).json_lines();
    assert_eq!(receipts.len(), files.len(), "{receipts:?}");
    for file in &files {
        let has_receipt = receipts.iter().any(|it| text(it, "blake3") == file.digests.blake3);
        assert!(has_receipt, "no receipt of {}: {receipts:?}", file.path.display());
    }
}

fn expect_ranges(writer: &Cli, reader: &Cli, scratch: &Scratch, random: &mut SeededRandom) {
    let size = 2 * CHUNK + 3 * FRAME + 11;
    let content = Content { seed: random.next_u64(), size };
    let id = writer.put(&scratch.source_file("ranges.bin", content)).evidence_id;
    let edges = [0, 1, FRAME - 1, FRAME, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK, size - 1];
    let mut ranges: Vec<(u64, u64)> = edges.iter().map(|&offset| (offset, offset)).collect();
    ranges.extend([(0, size - 1), (CHUNK - 1, CHUNK), (FRAME, 2 * FRAME - 1), (CHUNK, size - 1)]);
    for _ in 0..short_or_long(4, 24) {
        let first = random.below(size);
        ranges.push((first, first + random.below((size - first).min(CHUNK + FRAME))));
    }
    for (first, last) in ranges {
        let bytes = reader.get_range(&id, first, last);
        assert!(bytes == content.bytes(first..last + 1), "bytes {first}-{last} differ");
    }

    let first = random.below(size);
    let open_end = reader.run(["get", &id, "--bytes", &format!("{first}-")]);
    open_end.expect_exit(0);
    assert!(open_end.stdout == content.bytes(first..size), "bytes {first}- differ");
    let whole = reader.run(["get", &id]);
    whole.expect_exit(0);
    assert!(whole.stdout == content.bytes(0..size), "standard output differs");
    let copy = scratch.path().join("part.bin");
    let output = copy.to_str().expect("UTF-8");
    reader.run(["get", &id, "-o", output, "--bytes", "100-150000"]).expect_exit(0);
    assert!(fs::read(&copy).expect("written") == content.bytes(100..150_001));
}
