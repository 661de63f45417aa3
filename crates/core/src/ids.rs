use std::{fmt, str::FromStr};

use data_encoding::HEXLOWER_PERMISSIVE;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    Timestamp,
    named::{ParseError, serde_as_text},
};

macro_rules! number_types {
    ($($(#[$doc:meta])* $name:ident($inner:ty),)+) => {$(
        $(#[$doc])*
        #[derive(
            Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Serialize, Deserialize,
        )]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    )+};
}

number_types!(
    /// A placement group: n slots, each on a disk in a different failure domain.
    PlacementGroupId(u32),
    /// Position of a shard in its erasure-coded chunk: `0..k` are data, `k..k+m` parity.
    ShardSlot(u8),
    /// Position of an entry in the custody log, from 0.
    LogIndex(u64),
    /// Revision of the cluster map. Every change of nodes, disks or placement groups increments it.
    Epoch(u64),
    /// Counts how often a disk was taken into service, which distinguishes a disk from its copies.
    DiskGeneration(u64),
    /// A ledger node in its Raft group, from 1; never reused.
    LedgerMemberId(u64),
);

/// Position of a chunk in its evidence, from 0, or [`ChunkIndex::MANIFEST`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ChunkIndex(pub u32);

impl ChunkIndex {
    /// The list of all chunks, itself stored as a chunk. Evidence of one chunk has none.
    pub const MANIFEST: Self = Self(u32::MAX);
}

impl fmt::Display for ChunkIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::MANIFEST { f.write_str("manifest") } else { self.0.fmt(f) }
    }
}

impl fmt::Debug for ChunkIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ChunkIndex({self})")
    }
}

macro_rules! bytes_type {
    ($(#[$doc:meta])* $name:ident[$len:literal]) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub struct $name(pub [u8; $len]);

        impl $name {
            #[must_use]
            pub fn as_bytes(&self) -> &[u8; $len] {
                &self.0
            }

            #[must_use]
            pub const fn from_bytes(bytes: [u8; $len]) -> Self {
                Self(bytes)
            }

            /// Returns `None` if the slice has another length.
            #[must_use]
            pub fn from_slice(bytes: &[u8]) -> Option<Self> {
                bytes.try_into().ok().map(Self)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!(stringify!($name), "({})"), self)
            }
        }

        serde_as_text!($name);
    };
}

macro_rules! hex_types {
    ($($(#[$doc:meta])* $name:ident[$len:literal], $expected:literal;)+) => {$(
        bytes_type!($(#[$doc])* $name[$len]);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&HEXLOWER_PERMISSIVE.encode(&self.0))
            }
        }

        impl FromStr for $name {
            type Err = ParseError;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok();
                bytes
                    .and_then(|bytes| Self::from_slice(&bytes))
                    .ok_or_else(|| ParseError::new($expected, text))
            }
        }
    )+};
}

hex_types!(
    /// BLAKE3 hash of a file, as `b3sum` prints it.
    Blake3Hash[32], "a hash of 64 hexadecimal digits";
    /// SHA-256 hash (FIPS 180-4) of a file, as `sha256sum` prints it.
    Sha256Hash[32], "a hash of 64 hexadecimal digits";
    /// Random ID of one attempt to write one chunk. The chunk's subkey is derived from it, so a
    /// retry never reuses a nonce, and shards of two attempts are never combined.
    Salt[16], "a salt of 32 hexadecimal digits";
    /// Random ID of a storage node, assigned when its directory is initialized.
    NodeId[16], "a node ID of 32 hexadecimal digits";
    /// Random ID of a disk or bucket, assigned when it is initialized. The disk's identity file,
    /// extents, records and index contain it, so files of another disk are detected.
    DiskId[16], "a disk ID of 32 hexadecimal digits";
    /// Random ID of one process run. It distinguishes two processes that claim to be the same node,
    /// and two openings of what claims to be the same disk.
    RunId[16], "a run ID of 32 hexadecimal digits";
    /// ID of an upload that the client chooses. Opening an upload with the same key again resumes
    /// it, or returns the receipt if it is sealed.
    UploadKey[32], "an upload key of 64 hexadecimal digits";
    /// Hash of the secret of a session or link.
    TokenId[16], "a link ID of 32 hexadecimal digits";
);

bytes_type!(
    /// A version 7 UUID (RFC 9562), so IDs sort by the time of opening.
    EvidenceId[16]
);

impl EvidenceId {
    #[must_use]
    pub fn from_parts(time: Timestamp, random: [u8; 10]) -> Self {
        let millis = u64::try_from(time.as_millis()).unwrap_or(0);
        Self(*uuid::Builder::from_unix_timestamp_millis(millis, &random).as_uuid().as_bytes())
    }
}

impl fmt::Display for EvidenceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Uuid::from_bytes(self.0).hyphenated().fmt(f)
    }
}

impl FromStr for EvidenceId {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Uuid::try_parse(text)
            .map(|uuid| Self(*uuid.as_bytes()))
            .map_err(|_| ParseError::new("an evidence ID (a UUID)", text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn evidence_ids_sort_by_time_and_round_trip() {
        let early = EvidenceId::from_parts(Timestamp::from_millis(1_000), [0xff; 10]);
        let late = EvidenceId::from_parts(Timestamp::from_millis(2_000), [0; 10]);
        assert!(early < late);
        assert_eq!(late.to_string().parse::<EvidenceId>(), Ok(late));
        assert!("nonsense".parse::<EvidenceId>().is_err());
    }

    #[test]
    fn hashes_round_trip_and_parse_errors_quote_the_text() {
        let hash = Blake3Hash([0xab; 32]);
        assert_eq!(hash.to_string().parse::<Blake3Hash>(), Ok(hash));
        assert!("xyz".parse::<Sha256Hash>().unwrap_err().to_string().contains("xyz"));
        assert!("ab".parse::<Sha256Hash>().is_err());
    }
}
