//! Recognizes the file system of a card, and the ID that it got when it was formatted.

use std::{fs::File, io::Read, ops::Range, os::unix::fs::FileTypeExt, path::Path};

const HEAD_BYTES: usize = 2048;

/// The name for `mount`, the offset and the bytes of the signature, and the place of the ID.
const FORMATS: [(&str, usize, &[u8], Range<usize>); 5] = [
    ("exfat", 3, b"EXFAT   ", 100..104),
    ("ntfs", 3, b"NTFS    ", 72..80),
    ("vfat", 82, b"FAT32   ", 67..71),
    ("vfat", 54, b"FAT1", 39..43),
    ("ext4", 1080, b"\x53\xef", 1128..1144),
];

/// What stays the same while a card is mounted and wiped. Both are empty for an unknown format.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Volume {
    pub(super) file_system: Option<&'static str>,
    id: Vec<u8>,
}

impl Volume {
    /// Returns `None` unless the path has a readable card or image. Blocks.
    pub(super) fn read(path: &Path) -> Option<Self> {
        path.metadata().ok().filter(|it| it.is_file() || it.file_type().is_block_device())?;
        let mut head = [0; HEAD_BYTES];
        File::open(path).ok()?.read_exact(&mut head).ok()?;
        let format = FORMATS.into_iter().find(|(_, at, mark, _)| head[*at..].starts_with(mark));
        let known =
            format.map(|(name, _, _, id)| Self { file_system: Some(name), id: head[id].to_vec() });
        Some(known.unwrap_or_default())
    }
}
