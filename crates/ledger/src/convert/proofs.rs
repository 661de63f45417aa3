//! Signed checkpoints, and the queries for proofs.

use custos_wire::{proto_message, proto_oneof, v1};

use crate::{
    ProveConsistency, ProveInclusion,
    proofs::{
        ConfirmReadBack, DiscloseEntries, DisclosedEntries, DisposedItem, DisposedItems,
        Endorsement, EndorsementProof, Endorsements, FoundRelease, GetDisposedItems,
        GetEndorsements, GetHistory, GetReceipt, GetRelease, GetSignedCheckpoint, HistoryLines,
        ListTileItems, PackageInventory, PackageNote, PackagePreview, PreviewPackage, ProofQuery,
        ProofResponse, Release, SignedCheckpoint, SignedReceipt, TileItems,
    },
    proto::{self, internal},
};

proto_message!(Endorsement => proto::Endorsement { note, time_stamp });
proto_message!(ConfirmReadBack => proto::ConfirmReadBack { evidence_id, gateway, log_size, chunks });
proto_message!(ProveInclusion => internal::ProveInclusion { index, size });
proto_message!(ProveConsistency => internal::ProveConsistency { old, size });

proto_oneof!(ProofQuery => internal::proof_query::Query {
    GetSignedCheckpoint, GetReceipt, GetHistory, GetEndorsements, ListTileItems, DiscloseEntries,
    GetDisposedItems, GetRelease, PreviewPackage,
});
proto_message!(GetSignedCheckpoint => internal::GetSignedCheckpoint { min_size });
proto_message!(GetReceipt => internal::GetReceipt { evidence_id });
proto_message!(GetHistory => internal::GetHistory { copy, size, from });
proto_message!(GetEndorsements => internal::GetEndorsements { entry, size });
proto_message!(ListTileItems => internal::ListTileItems { level, from, count });

proto_oneof!(ProofResponse => internal::proof_response::Response {
    SignedCheckpoint, SignedReceipt, HistoryLines, Endorsements, TileItems, DisclosedEntries,
    DisposedItems, FoundRelease, PackagePreview,
});
proto_message!(SignedCheckpoint => internal::SignedCheckpoint { note, key_sets });
proto_message!(SignedReceipt => internal::SignedReceipt { seal_index, text, writers, read_back });
proto_message!(HistoryLines => internal::HistoryLines { text, next });
proto_message!(Endorsements => v1::GetEndorsementsResponse { endorsements });
proto_message!(EndorsementProof => v1::Endorsement { signed_note, time_stamp, path });
proto_message!(TileItems => internal::TileItems { count, data });
proto_message!(DiscloseEntries => v1::DiscloseEntriesRequest { indexes, log_size });
proto_message!(DisclosedEntries => v1::DiscloseEntriesResponse { text });
proto_message!(GetDisposedItems => internal::GetDisposedItems { disposition });
proto_message!(DisposedItems => internal::DisposedItems { items, withheld });
proto_message!(DisposedItem => internal::DisposedItem { evidence, file_name, case, size, destruction }
    renamed { sealed_at as sealed_at_ms, retained_until as retained_until_ms });
proto_message!(GetRelease => v1::GetReleaseRequest { evidence, log_index, log_size });
proto_message!(FoundRelease => v1::GetReleaseResponse { release });
proto_message!(Release => v1::ReleaseProof { extension, text, masks });
proto_message!(PreviewPackage => v1::PreviewPackageRequest { grant });
proto_message!(PackagePreview => v1::PreviewPackageResponse { notes, has_more_notes, inventory });
proto_message!(PackageNote => v1::PackageNote { log_index, evidence, file_name, author, text, included });
proto_message!(PackageInventory => v1::PackageInventory { included, withheld });
