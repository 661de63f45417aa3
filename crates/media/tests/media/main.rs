//! Tests with real, constructed and mutated files.

mod cameras;
mod constructed;
mod durations;
mod ffprobe;
mod fuzz;
mod kinds;
mod playback;
mod real;
mod tracks;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::process::{self, Command};
use std::sync::Once;

use custos_core::media::{Area, FileProperties};
use custos_media::{BLOCK_BYTES, Scanner, inspect};

const ROUTE: Area = Area {
    south_e7: 485_000_000,
    west_e7: -22_500_000,
    north_e7: 487_500_000,
    east_e7: -20_000_000,
};

thread_local!(static PANICKED: Cell<bool> = const { Cell::new(false) });

fn fixture(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/tests/files/{name}", env!("CARGO_MANIFEST_DIR"))).expect(name)
}

/// Encodes an endless test picture and tone with each of the options. Returns `None` without ffmpeg.
fn encode(outputs: &[String]) -> Option<Vec<Vec<u8>>> {
    if Command::new("ffmpeg").arg("-version").output().is_err() {
        custos_testkit::skip("ffmpeg is not installed");
        return None;
    }
    let thread = std::thread::current().id();
    let folder = format!("{}/encoded-{}-{thread:?}", env!("CARGO_TARGET_TMPDIR"), process::id());
    std::fs::create_dir_all(&folder).expect("created");
    let inputs = "-v error -y -f lavfi -i testsrc=s=96x64,format=yuv420p -f lavfi -i sine";
    let mut command = Command::new("ffmpeg");
    command.current_dir(&folder).args(inputs.split(' '));
    for (number, options) in outputs.iter().enumerate() {
        command.args(options.split(' ')).args(["-threads", "1", &number.to_string()]);
    }
    let output = command.output().expect("ffmpeg");
    assert!(output.status.success(), "{output:?}");
    let read = |number| std::fs::read(format!("{folder}/{number}")).expect("written");
    let files = (0..outputs.len()).map(read).collect();
    std::fs::remove_dir_all(&folder).expect("removed");
    Some(files)
}

/// Probes a virtual file, asserts the promises that hold for any input, and counts the blocks read.
fn check_virtual(size: u64, fill: impl Fn(u64, &mut [u8])) -> (Option<FileProperties>, usize) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICKED.set(true);
            report(panic);
        }));
    });
    let (mut info, mut blocks) = (None, BTreeSet::new());
    let memory = allocation_counter::measure(|| {
        info = inspect(size, &Scanner::default(), &mut |index| {
            let start = index * BLOCK_BYTES as u64;
            assert!(start < size && blocks.insert(index), "needless read of block {index}");
            let mut block = vec![0; BLOCK_BYTES.min((size - start) as usize)];
            fill(start, &mut block);
            Some(block)
        });
    });
    assert!(!PANICKED.get(), "a parser panicked");
    assert!(blocks.len() <= 256);
    assert!(memory.bytes_max < 32 << 20, "{memory:?}");
    assert!(info.as_ref().is_none_or(FileProperties::is_valid), "{info:?}");
    (info, blocks.len())
}

/// Checks a file of zeros with `parts` at the given offsets.
fn check_sparse(size: u64, parts: &[(u64, &[u8])]) -> (Option<FileProperties>, usize) {
    check_virtual(size, |start, block| {
        for (at, part) in parts {
            let from = part.get(start.saturating_sub(*at) as usize..).unwrap_or_default();
            let to = block.get_mut(at.saturating_sub(start) as usize..).unwrap_or_default();
            let length = from.len().min(to.len());
            to[..length].copy_from_slice(&from[..length]);
        }
    })
}

fn check(bytes: &[u8]) -> Option<FileProperties> {
    properties(bytes)?.summary()
}

fn properties(bytes: &[u8]) -> Option<FileProperties> {
    check_sparse(bytes.len() as u64, &[(0, bytes)]).0
}

/// Returns a reader of the blocks of a file.
fn blocks(bytes: &[u8]) -> impl FnMut(u64) -> Option<Vec<u8>> {
    |index| bytes.chunks(BLOCK_BYTES).nth(index as usize).map(<[u8]>::to_vec)
}
