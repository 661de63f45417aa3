//! Field lists of evidence, recordings and the custody log.

use custos_core::{
    Checkpoint, CustodyEntry, EvidenceSummary, ParameterKey, Parameters, Receipt, SignatureCheck,
    continuity::Report,
    details::{CaseRecording, Ends, Position},
    media::Area,
};

use crate::{FieldError, ProtoField, proto_enum, proto_message, v1};

proto_message!(EvidenceSummary => v1::Evidence {
    uploaded_by, size, blake3, sha256, chunk_size, missing_fields, missing_shards,
    log_index, metadata, media, recorder_signature,
} required { descriptor, opened_at, sealed_at, retain_until } renamed { evidence_id as id, profile as erasure_profile });

proto_enum!(SignatureCheck => v1::SignatureCheck { Valid, Invalid, Missing, NoKey });
proto_message!(Area => v1::Area { south_e7, west_e7, north_e7, east_e7 });
proto_message!(Receipt => v1::UploadReceipt {
    size, blake3, sha256, log_index, missing_fields, already_sealed, recorder_signature,
} required { sealed_at } renamed { evidence_id as evidence } header { signed_receipt });

proto_message!(Report => v1::RecordingReport {
    segments, captured_from, captured_until, findings,
} header { recording, truncated, ends, notice_marked_later });
proto_message!(Ends => v1::RecordingEnds { start_known, end_known });
proto_message!(Position => v1::Position { latitude_e7, longitude_e7 });

proto_message!(CaseRecording => v1::CaseRecording {
    stage, recording, segments, unconfirmed, outside_case,
} required { ends });

proto_message!(Checkpoint => v1::Checkpoint { origin, size, root });
proto_message!(CustodyEntry => v1::CustodyEntry {
    index, action, record, actor, parameters, leaf,
} required { time } renamed { evidence_id as evidence });

impl ProtoField<Vec<v1::CustodyParameter>> for Parameters {
    fn to_proto(&self) -> Vec<v1::CustodyParameter> {
        let parameters = self.0.iter().map(|(key, value)| v1::CustodyParameter {
            name: key.name().to_owned(),
            value: value.clone(),
        });
        parameters.collect()
    }

    fn from_proto(message: Vec<v1::CustodyParameter>) -> Result<Self, FieldError> {
        let parameters = message.into_iter().map(|it| {
            let key = it.name.parse::<ParameterKey>().map_err(FieldError::new)?;
            Ok((key, it.value))
        });
        parameters.collect::<Result<_, _>>().map(Self)
    }
}
