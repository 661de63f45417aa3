use custos_core::{Fullness, WritePurpose};

use crate::Options;
use crate::disk::DiskSpace;

/// Inodes that shards never use, because the index needs some.
pub(crate) const INODES_RESERVED: u64 = 32;

/// Space that one disk uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Holdings {
    /// Bytes of all records, live or not.
    pub(crate) held_bytes: u64,
    /// Bytes that are preallocated and not written yet.
    pub(crate) ahead_bytes: u64,
    /// Bytes of recycled extents.
    pub(crate) recycled_bytes: u64,
    /// Number of extents.
    pub(crate) files: u64,
}

impl Options {
    /// Explains why a disk is full although it may have many free bytes.
    pub(crate) fn lack_of_inodes(&self, space: &DiskSpace, holdings: &Holdings) -> Option<String> {
        let DiskSpace { free_inodes: free, total_inodes: total, .. } = *space;
        let level = self.level(holdings.files, free.saturating_sub(INODES_RESERVED));
        (total > 0 && level == Fullness::Full).then(|| {
            format!("only {free} of its {total} inodes are free; delete other files, or enlarge it")
        })
    }

    /// The fullness by bytes or by inodes, whichever is higher: the share of the data of this disk
    /// in its capacity. The size of the file system is not used, because other disks and other data
    /// can share it.
    pub(crate) fn fullness(&self, space: &DiskSpace, holdings: &Holdings) -> Fullness {
        let ours_bytes = holdings.ahead_bytes.saturating_add(holdings.recycled_bytes);
        let free_bytes = space.free_bytes.saturating_add(ours_bytes);
        let usable_bytes = free_bytes.saturating_sub(self.reserved_bytes);
        let by_bytes = self.level(holdings.held_bytes, usable_bytes);
        // File systems without inode limits report 0 inodes in total.
        if space.total_inodes == 0 {
            return by_bytes;
        }
        let usable_inodes = space.free_inodes.saturating_sub(INODES_RESERVED);
        by_bytes.max(self.level(holdings.files, usable_inodes))
    }

    fn level(&self, held: u64, usable: u64) -> Fullness {
        if usable == 0 {
            return Fullness::Full;
        }
        let all = u128::from(held) + u128::from(usable);
        let reaches = |permille: u16| u128::from(held) * 1000 >= all * u128::from(permille);
        if reaches(self.full_permille) {
            Fullness::Full
        } else if reaches(self.backfill_full_permille) {
            Fullness::BackfillFull
        } else if reaches(self.near_full_permille) {
            Fullness::NearFull
        } else {
            Fullness::Normal
        }
    }
}

/// Whether a disk with this fullness accepts a shard for this purpose.
pub(crate) fn admits(fullness: Fullness, purpose: WritePurpose) -> bool {
    match purpose {
        WritePurpose::Ingest => fullness < Fullness::Full,
        WritePurpose::Backfill => fullness < Fullness::BackfillFull,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::OpenMode;

    const MIB: u64 = 1 << 20;

    fn options() -> Options {
        Options { reserved_bytes: 4 * MIB, ..Options::new("", "disk 0", OpenMode::Existing) }
    }

    #[test]
    fn fullness_is_the_share_of_own_data_in_the_usable_space() {
        use Fullness::{BackfillFull, Full, NearFull, Normal};
        // Space in MiB: own data, preallocated, free.
        for (held, ahead, free, expected) in [
            (0, 0, 104, Normal),
            (84, 0, 20, Normal),
            (85, 0, 19, NearFull),
            (89, 0, 15, NearFull),
            (90, 0, 14, BackfillFull),
            (94, 0, 10, BackfillFull),
            (95, 0, 9, Full),
            (60, 0, 0, Full),
            // An empty disk is full if only the reserved space is free.
            (0, 0, 5, Normal),
            (0, 0, 4, Full),
            (10, 16, 4, Normal),
        ] {
            let space = DiskSpace { free_bytes: free * MIB, ..DiskSpace::default() };
            let holdings = Holdings { held_bytes: held * MIB, files: 1, ..Holdings::default() };
            for holdings in [
                Holdings { ahead_bytes: ahead * MIB, ..holdings },
                Holdings { recycled_bytes: ahead * MIB, ..holdings },
            ] {
                let fullness = options().fullness(&space, &holdings);
                assert_eq!(fullness, expected, "{held} {ahead} {free}");
            }
        }
    }

    #[test]
    fn a_lack_of_inodes_makes_a_disk_full() {
        let with_inodes = |free_inodes| {
            let space = DiskSpace {
                total_bytes: 1000 * MIB,
                free_bytes: 1000 * MIB,
                total_inodes: 1000,
                free_inodes,
            };
            options().fullness(&space, &Holdings { files: 90, ..Holdings::default() })
        };
        assert_eq!(with_inodes(900), Fullness::Normal);
        assert_eq!(with_inodes(INODES_RESERVED + 10), Fullness::BackfillFull);
        assert_eq!(with_inodes(INODES_RESERVED), Fullness::Full);
    }

    #[test]
    fn a_nearly_full_disk_accepts_repair() {
        assert!(admits(Fullness::NearFull, WritePurpose::Backfill));
    }
}
