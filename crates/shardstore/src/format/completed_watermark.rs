use std::{collections::BTreeSet, io};

use crc_fast::crc32_iscsi as crc32c;

use crate::{
    DiskId,
    disk::Disk,
    format::record::{u16_at, u32_at, u64_at},
};

const FILE: &str = "completed_watermark";
const MAGIC: &[u8; 8] = b"CUSTSETL";
const VERSION: u16 = 1;
const CRC_AT: usize = 12;
const FIXED_BYTES: usize = 48;
/// Most unconfirmed records that are stored. Above the limit the oldest ones are dropped, and are
/// reported as corrupt if the index is rebuilt.
const UNCONFIRMED_MAX: usize = 4096;

/// The records of a disk that are known to have been written completely, even if they are damaged
/// later.
///
/// Each record confirms the earlier records of its run. Nothing follows the last ones, so this file
/// confirms them from the next close or open on.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct CompletedWatermark {
    /// All records on the disk up to this sequence number are complete,
    up_to: u64,
    /// except these, which were torn or unreadable.
    unconfirmed: BTreeSet<u64>,
}

impl CompletedWatermark {
    /// Loads the file from the disk. If it is missing or damaged, no record is confirmed by it.
    pub(crate) fn load(disk: &dyn Disk, id: DiskId) -> Self {
        let bytes_max = FIXED_BYTES + UNCONFIRMED_MAX * 8;
        let problem = match disk.read_small(FILE, bytes_max) {
            Ok(bytes) => match Self::decode(&bytes, id) {
                Some(watermark) => return watermark,
                None => "damaged or written for another disk".to_owned(),
            },
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Self::default(),
            Err(error) => error.to_string(),
        };
        tracing::warn!(file = %disk.locate(FILE).display(), problem, "file ignored");
        Self::default()
    }

    /// Replaces the file atomically and durably.
    pub(crate) fn store(&self, disk: &dyn Disk, id: DiskId) -> io::Result<()> {
        disk.replace_small(FILE, &self.encode(id))
    }

    pub(crate) fn up_to(&self) -> u64 {
        self.up_to
    }

    pub(crate) fn confirms(&self, sequence: u64) -> bool {
        sequence <= self.up_to && !self.unconfirmed.contains(&sequence)
    }

    /// Confirms all further records up to `up_to`.
    pub(crate) fn extend(&mut self, up_to: u64) {
        self.up_to = up_to.max(self.up_to);
    }

    /// Records that this record may be incomplete.
    pub(crate) fn add_unconfirmed(&mut self, sequence: u64) {
        self.unconfirmed.insert(sequence);
        if self.unconfirmed.len() > UNCONFIRMED_MAX {
            self.unconfirmed.pop_first();
        }
    }

    fn encode(&self, id: DiskId) -> Vec<u8> {
        let count = u32::try_from(self.unconfirmed.len()).expect("at most 4096");
        let mut out = vec![0; FIXED_BYTES];
        out[..8].copy_from_slice(MAGIC);
        out[8..10].copy_from_slice(&VERSION.to_le_bytes());
        out[16..32].copy_from_slice(id.as_bytes());
        out[32..40].copy_from_slice(&self.up_to.to_le_bytes());
        out[40..44].copy_from_slice(&count.to_le_bytes());
        self.unconfirmed.iter().for_each(|sequence| out.extend_from_slice(&sequence.to_le_bytes()));
        let crc = crc32c(&out);
        out[CRC_AT..CRC_AT + 4].copy_from_slice(&crc.to_le_bytes());
        out
    }

    fn decode(bytes: &[u8], id: DiskId) -> Option<Self> {
        let (fixed, rest) = bytes.split_at_checked(FIXED_BYTES)?;
        let mut zeroed = bytes.to_vec();
        zeroed[CRC_AT..CRC_AT + 4].fill(0);
        let is_ours = &fixed[..8] == MAGIC
            && u16_at(fixed, 8) == VERSION
            && u32_at(fixed, CRC_AT) == crc32c(&zeroed)
            && fixed[16..32] == id.as_bytes()[..]
            && u32_at(fixed, 40) as usize == rest.len() / 8
            && rest.len().is_multiple_of(8);
        is_ours.then(|| Self {
            up_to: u64_at(fixed, 32),
            unconfirmed: rest.chunks_exact(8).map(|bytes| u64_at(bytes, 0)).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: DiskId = DiskId::from_bytes([7; 16]);

    #[test]
    fn the_file_round_trips_and_flipped_bits_are_detected() {
        let mut watermark = CompletedWatermark::default();
        watermark.extend(90);
        watermark.add_unconfirmed(17);
        watermark.add_unconfirmed(23);
        let bytes = watermark.encode(ID);
        assert_eq!(CompletedWatermark::decode(&bytes, ID), Some(watermark));
        assert_eq!(CompletedWatermark::decode(&bytes, DiskId::from_bytes([8; 16])), None);
        for at in 0..bytes.len() {
            assert_eq!(CompletedWatermark::decode(&bytes[..at], ID), None);
            let mut flipped = bytes.clone();
            flipped[at] ^= 4;
            assert_eq!(CompletedWatermark::decode(&flipped, ID), None, "byte {at}");
        }
    }

    #[test]
    fn all_records_up_to_the_watermark_are_confirmed_except_the_unconfirmed_ones() {
        let mut watermark = CompletedWatermark::default();
        assert!(!watermark.confirms(1));
        watermark.extend(9);
        watermark.add_unconfirmed(4);
        assert_eq!(
            [3, 4, 9, 10].map(|number| watermark.confirms(number)),
            [true, false, true, false]
        );
        (100..100 + UNCONFIRMED_MAX as u64).for_each(|number| watermark.add_unconfirmed(number));
        assert_eq!(watermark.unconfirmed.len(), UNCONFIRMED_MAX);
    }
}
