use std::{
    fs::{self, File},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use super::{
    scratch::{create_dir, unwrap_io},
    seed::SeededRandom,
};

/// Block size of the shard store. Records begin at multiples of it.
const BLOCK_BYTES: usize = 4 << 10;

/// Removes the directory of a disk, as if the disk was pulled out.
pub fn remove_disk(dir: &Path) {
    // The server can create files meanwhile, so the directory gets another name first.
    let removed = dir.with_extension("removed");
    unwrap_io(dir, fs::rename(dir, &removed));
    unwrap_io(&removed, fs::remove_dir_all(&removed));
}

/// Exchanges two directories, as if their volumes were mounted in each other's place.
pub fn swap_dirs(one: &Path, other: &Path) {
    use rustix::fs::{CWD, RenameFlags, renameat_with};
    renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE).expect("swapped");
}

/// Deletes everything in a directory, as if a new volume was mounted there.
pub fn wipe(dir: &Path) {
    // A running server can create and delete files meanwhile.
    while let Some(Ok(entry)) = unwrap_io(dir, fs::read_dir(dir)).next() {
        let _ = fs::remove_dir_all(entry.path()).or_else(|_| fs::remove_file(entry.path()));
    }
}

/// Flips one random bit in each block of all extents of a disk, which damages the header of every
/// record.
pub fn flip_bits(dir: &Path, random: &mut SeededRandom) {
    flip(dir, 0, random, |_| true);
}

/// Flips one random bit in the payload of shards for every `step` bytes. Record headers stay
/// intact.
pub fn flip_payload_bits(dir: &Path, step: usize, random: &mut SeededRandom) {
    // Payload is encrypted, so one byte in 256 is zero. Headers and free space are mostly zeros.
    let is_payload =
        |block: &[u8]| block.iter().filter(|byte| **byte == 0).count() < block.len() / 16;
    flip(dir, step, random, is_payload);
}

fn flip(dir: &Path, step: usize, random: &mut SeededRandom, selected: impl Fn(&[u8]) -> bool) {
    let mut flipped = 0;
    for path in extents(dir) {
        let bytes = unwrap_io(&path, fs::read(&path));
        let file = unwrap_io(&path, File::options().write(true).open(&path));
        let mut next = 0;
        for (number, block) in bytes.chunks(BLOCK_BYTES).enumerate() {
            let start = number * BLOCK_BYTES;
            if start >= next && selected(block) {
                flip_bit(&path, &file, start, block, random);
                next = start + step;
                flipped += 1;
            }
        }
        unwrap_io(&path, file.sync_all());
    }
    assert!(flipped > 0, "{} has no data to damage", dir.display());
    println!("{flipped} bits flipped in {}", dir.display());
}

/// Flips one random bit of `bytes`, which are at `offset` of the file.
fn flip_bit(path: &Path, file: &File, offset: usize, bytes: &[u8], random: &mut SeededRandom) {
    let index = usize::try_from(random.below(bytes.len() as u64)).expect("below the length");
    let byte = bytes[index] ^ (1 << random.below(8));
    unwrap_io(path, file.write_all_at(&[byte], (offset + index) as u64));
}

/// Flips one random bit of a file behind the first `header_bytes`.
pub fn flip_bit_after(path: &Path, header_bytes: usize, random: &mut SeededRandom) {
    let bytes = unwrap_io(path, fs::read(path));
    let file = unwrap_io(path, File::options().write(true).open(path));
    flip_bit(path, &file, header_bytes, &bytes[header_bytes..], random);
}

/// Copies a directory recursively.
pub fn copy_dir(from: &Path, to: &Path) {
    create_dir(to);
    for entry in unwrap_io(from, fs::read_dir(from)) {
        let path = unwrap_io(from, entry).path();
        let target = to.join(path.file_name().expect("an entry has a name"));
        if path.is_dir() {
            copy_dir(&path, &target);
        } else {
            unwrap_io(&path, fs::copy(&path, &target));
        }
    }
}

fn extents(dir: &Path) -> Vec<PathBuf> {
    let dir = dir.join("extents");
    let entries = unwrap_io(&dir, fs::read_dir(&dir));
    let paths = entries.map(|entry| unwrap_io(&dir, entry).path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "ext")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Scratch;

    #[test]
    fn bits_are_flipped_in_every_block_or_in_payload_only() {
        let scratch = Scratch::new("faults");
        let path = scratch.folder("disk/extents").join("EXT-1.ext");
        let mut before = vec![0; 200 << 10];
        before[60 << 10..164 << 10].fill(0x11);
        let (disk, mut random) = (scratch.path().join("disk"), SeededRandom::new(1));
        let damaged_blocks = |flip: &mut dyn FnMut()| {
            fs::write(&path, &before).expect("written");
            flip();
            let after = fs::read(&path).expect("read");
            let differs = (0..before.len()).filter(|&at| before[at] != after[at]);
            differs.map(|at| at / BLOCK_BYTES).collect::<Vec<_>>()
        };
        let every = damaged_blocks(&mut || flip_bits(&disk, &mut random));
        assert_eq!(every, (0..50).collect::<Vec<_>>());
        let payload = damaged_blocks(&mut || flip_payload_bits(&disk, 64 << 10, &mut random));
        assert_eq!(payload, [15, 31]);
    }
}
