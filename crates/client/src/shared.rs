//! Everything that the SDK shares with the inner crates, except for `custos-verify`. These items are
//! public API where they are declared: they keep their names and signatures, and those that are
//! exhaustive get no field or variant. To change one, first give this crate its own copy.

pub(crate) use custos_codec::ProofError;

pub(crate) mod client {
    pub use custos_gateway_client::{CONFIG_ENV, ContentReader, key_id, random_upload_key};
}

pub(crate) mod audit {
    pub use custos_gateway_client::audit::{Check, Destruction};
}

pub(crate) mod core {
    pub use custos_core::{
        Blake3Hash, Calendar, CalendarUnit, ChunkIndex, ChunkSize, DiskGeneration, DiskId, Epoch,
        ErasureProfile, ErrorKind, EvidenceId, LedgerMemberId, LogIndex, NodeId, Pace, ParseError,
        Period, PlacementGroupId, RunId, Salt, Sha256Hash, ShardSlot, Timestamp, TokenId,
        UnknownName, UploadKey, is_node_name, with_causes,
    };

    /// The sizes of chunks and frames.
    pub mod units {
        pub use custos_core::units::{ChunkSize, FRAME_BYTES, frame_count};
    }

    /// Parses times as people type them.
    pub mod when {
        pub use custos_core::when::{Direction, doubt, minute_of_day, parse};
    }
}

pub(crate) mod limits {
    pub use custos_core::limits::{
        ARRIVAL_DAYS_MAX, CASE_BYTES_MAX, CASE_OFFICERS_MAX, CASE_PARTIES_MAX, CLIP_RANGES_MAX,
        COMMAND_BATCH_ITEMS_MAX, COMMAND_BYTES_MAX, COMMAND_QUEUE_ITEMS_MAX,
        DESCRIPTOR_NAME_BYTES_MAX, DESCRIPTOR_NOTE_BYTES_MAX, DESCRIPTOR_OFFICERS_MAX,
        DISK_QUEUE_ITEMS_MAX, EVIDENCE_BYTES_MAX, EVIDENCE_CHUNKS_MAX, GRPC_MESSAGE_BYTES_MAX,
        ID_BYTES_MAX, LISTING_MESSAGE_BYTES_MAX, OPEN_UPLOADS_PER_ACTOR_MAX, PAGE_ITEMS_DEFAULT,
        PAGE_ITEMS_MAX, POLICY_COMMAND_BYTES_MAX, PUSH_DATA_BYTES_MAX, REASON_BYTES_MAX,
        SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX, TITLE_BYTES_MAX,
        UPLOADS_WITHOUT_RESERVATION_MAX, VIEW_PURPOSE_BYTES_MAX,
    };
}

pub(crate) mod reference {
    pub use custos_core::reference::{
        INVISIBLE, REFERENCES_MAX, SIMILAR_MAX, fold, fold_name, is_alike, suggestion, variants,
    };
}

pub(crate) mod text {
    pub use custos_core::text::{
        NotAParty, NotText, TwoReadings, count, decode, decode_gb18030, exact_size, grouped,
        narrow, quoted, seconds, size, split_list, tidy,
    };

    /// Escapes the characters that disturb a terminal.
    pub mod printable {
        pub use custos_core::text::printable::{is_disturbing, json, line, lines, message, quoted};
    }
}
