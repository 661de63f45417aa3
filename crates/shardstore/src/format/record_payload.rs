use std::{fmt, ops::Range};

use crc_fast::crc32_iscsi as crc32c;

use crate::format::record::{CHECK_BYTES, Location};

/// Damage of a record, and its location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Damage {
    /// The extent does not exist.
    Missing { location: Location },
    /// The extent ends before the record does.
    Cut { location: Location },
    /// The head is corrupt or belongs to another record.
    Head { location: Location, reason: String },
    /// A payload block does not match its checksum.
    Block { location: Location, block: usize, expected: u32, found: u32 },
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Missing { location }
        | Self::Cut { location }
        | Self::Head { location, .. }
        | Self::Block { location, .. }) = self;
        let (extent, offset) = (location.extent, location.offset());
        match self {
            Self::Missing { .. } => write!(f, "extent {extent} is missing"),
            Self::Cut { .. } => {
                write!(f, "extent {extent} ends within the record at offset {offset}")
            }
            Self::Head { reason, .. } => {
                write!(f, "record head in extent {extent} at offset {offset}: {reason}")
            }
            Self::Block { block, expected, found, .. } => {
                let start = block * CHECK_BYTES;
                write!(
                    f,
                    "payload block {block} (from payload byte {start}) of the record in extent \
                     {extent} at offset {offset}: CRC-32C is {found:#010x}, the head says \
                     {expected:#010x}"
                )
            }
        }
    }
}

/// The payload bytes to read, so that `range` can be verified: whole 64 KiB blocks.
pub(crate) fn verified_range(range: &Range<usize>, payload_len: usize) -> Range<usize> {
    let start = range.start / CHECK_BYTES * CHECK_BYTES;
    let end = range.end.next_multiple_of(CHECK_BYTES).min(payload_len);
    start..end.max(start)
}

/// Verifies payload bytes that start with the 64 KiB block `first_block`.
pub(crate) fn verify_payload(
    location: Location,
    checksums: &[u32],
    first_block: usize,
    bytes: &[u8],
) -> Result<(), Damage> {
    for (index, bytes) in bytes.chunks(CHECK_BYTES).enumerate() {
        let block = first_block + index;
        let expected = checksums[block];
        let found = crc32c(bytes);
        if found != expected && !injected!(IgnoreChecksums) {
            return Err(Damage::Block { location, block, expected, found });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_blocks_of_the_range_are_read() {
        let len = 200_000;
        assert_eq!(verified_range(&(0..len), len), 0..len);
        assert_eq!(verified_range(&(0..1), len), 0..65_536);
        assert_eq!(verified_range(&(65_535..65_537), len), 0..131_072);
        assert_eq!(verified_range(&(65_536..131_072), len), 65_536..131_072);
        assert_eq!(verified_range(&(199_999..200_000), len), 196_608..len);
        assert_eq!(verified_range(&(70_000..70_000), len), 65_536..131_072);
        assert!(verified_range(&(0..0), len).is_empty());
        assert!(verified_range(&(131_072..131_072), 131_072).is_empty());
    }
}
