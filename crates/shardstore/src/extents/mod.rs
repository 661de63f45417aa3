//! The extent files: their names, which are open or recycled, and the room for more.

pub(crate) mod fullness;
pub(crate) mod open_extents;
pub(crate) mod recycled_extents;

use std::io;

use crate::{
    disk::{Disk, DiskFile, aligned::AlignedBuffer},
    format::{extent_header::ExtentHeader, record::BLOCK_BYTES},
};

/// Directory of the extents on a disk.
pub(crate) const EXTENTS_DIR: &str = "extents";

/// Name prefix of extents.
const EXTENT: &str = "EXT-";
/// Name prefix of recycled extents.
const RECYCLED: &str = "SPARE-";

/// Files in the directory of the extents, sorted.
#[derive(Debug, Default)]
pub(crate) struct ExtentListing {
    pub(crate) numbers: Vec<u64>,
    pub(crate) recycled: Vec<u64>,
    /// Files with other names. They are quarantined.
    pub(crate) foreign: Vec<String>,
}

pub(crate) fn list_extents(disk: &dyn Disk) -> io::Result<ExtentListing> {
    let mut listing = ExtentListing::default();
    for name in disk.list(EXTENTS_DIR)? {
        match (number_of(EXTENT, &name), number_of(RECYCLED, &name)) {
            (Some(number), _) => listing.numbers.push(number),
            (None, Some(number)) => listing.recycled.push(number),
            (None, None) => listing.foreign.push(name),
        }
    }
    listing.numbers.sort_unstable();
    listing.recycled.sort_unstable();
    listing.foreign.sort_unstable();
    Ok(listing)
}

/// Writes the header of a new extent durably.
pub(crate) fn write_header(file: &dyn DiskFile, header: &ExtentHeader) -> io::Result<()> {
    let mut block = AlignedBuffer::new(BLOCK_BYTES);
    block.copy_from_slice(&header.encode());
    file.write_all_at(&block, 0)?;
    file.sync_data()
}

pub(crate) fn extent_name(number: u64) -> String {
    format!("{EXTENTS_DIR}/{EXTENT}{number:08}.ext")
}

/// The name of a recycled extent, which keeps its number until it is reused.
pub(crate) fn recycled_name(number: u64) -> String {
    format!("{EXTENTS_DIR}/{RECYCLED}{number:08}.ext")
}

fn number_of(prefix: &str, name: &str) -> Option<u64> {
    let digits = name.strip_prefix(prefix)?.strip_suffix(".ext")?;
    let number = digits.parse().ok()?;
    // Only one spelling is valid, so that no two files have the same number.
    (format!("{number:08}") == digits).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::{EXTENT, RECYCLED, number_of};

    #[test]
    fn an_extent_number_has_only_one_valid_file_name() {
        assert_eq!(number_of(EXTENT, "EXT-00000012.ext"), Some(12));
        assert_eq!(number_of(EXTENT, "EXT-123456789.ext"), Some(123_456_789));
        assert_eq!(number_of(RECYCLED, "SPARE-00000012.ext"), Some(12));
        assert_eq!(number_of(EXTENT, "SPARE-00000012.ext"), None);
        for bad in ["EXT-12.ext", "EXT-+0000012.ext", "EXT-.ext", "ext-00000012.ext", "x"] {
            assert_eq!(number_of(EXTENT, bad), None, "{bad}");
        }
    }
}
