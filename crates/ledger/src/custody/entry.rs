use custos_core::{
    Actor, Blake3Hash, CustodyEntry, CustodyEvent, Descriptor, EvidenceId, ParameterKey,
    Parameters, Sha256Hash, Timestamp,
    records::{RecordKind, RecordName},
};
use custos_verify::entry::{Content, private_commitment};
use custos_wire::{FieldError, ProtoField};
use prost::Message;
use sha2::{Digest, Sha256};

use super::record_path;
use crate::{
    ACTOR_NAME_BYTES_MAX, DecodeError, Envelope,
    convert::{field, parse, required},
    proto,
};

/// Longest parameter value: 1 KiB. No command writes one that long.
const VALUE_BYTES_MAX: usize = 1024;

/// An entry to append.
pub(crate) struct NewEntry<'a> {
    /// The command. Its actor and salt go into the private part.
    pub(crate) envelope: &'a Envelope,
    /// Cluster time.
    pub(crate) time: Timestamp,
    pub(crate) event: CustodyEvent,
    /// The evidence item that the entry is about.
    pub(crate) evidence_id: Option<EvidenceId>,
    /// The record that the entry is about.
    pub(crate) record: Option<RecordName>,
    pub(crate) parameters: Parameters,
    /// The descriptor that the entry commits to.
    pub(crate) descriptor: Option<&'a Descriptor>,
    /// The text of the note that the entry commits to.
    pub(crate) note: Option<&'a str>,
}

impl<'a> NewEntry<'a> {
    /// An entry that is about neither evidence nor a record.
    pub(crate) fn new(
        envelope: &'a Envelope,
        time: Timestamp,
        event: CustodyEvent,
        parameters: Parameters,
    ) -> Self {
        let (evidence_id, record, descriptor, note) = (None, None, None, None);
        Self { envelope, time, event, evidence_id, record, parameters, descriptor, note }
    }
}

/// Private part of an entry, as it is stored and committed to.
pub(crate) struct PrivatePart(proto::CustodyPrivate);

impl PrivatePart {
    /// `last` follows the parameters of the entry.
    pub(super) fn of(entry: &NewEntry<'_>, last: Parameters) -> Self {
        let mut actor: proto::Actor = entry.envelope.actor.to_proto();
        actor.name = one_line(&actor.name, ACTOR_NAME_BYTES_MAX);
        let has_command = matches!(entry.parameters.0[..], [(ParameterKey::Command, _), ..]);
        debug_assert!(
            !has_command || entry.event.command().is_none(),
            "the event adds its command"
        );
        let first = Parameters::default().with_all(ParameterKey::Command, entry.event.command());
        let all = first.0.iter().chain(&entry.parameters.0).chain(&last.0);
        let mut parameters: Vec<proto::Parameter> = all.map(ProtoField::to_proto).collect();
        for parameter in &mut parameters {
            parameter.value = one_line(&parameter.value, VALUE_BYTES_MAX);
        }
        // Packages disclose this part, so it must not have the request ID, which can resume a view.
        let body = proto::CustodyPrivateBody {
            actor: Some(actor),
            record: entry.record.as_ref().filter(|it| it.kind == RecordKind::Case).map(record_path),
            parameters,
            descriptor: entry.descriptor.map(|it| it.to_proto().encode_to_vec()),
            note_sha256: entry.note.map(|text| Sha256::digest(text).to_vec()),
            // That of a rejected command can be invalid.
            signature: entry
                .envelope
                .signature
                .clone()
                .filter(|_| entry.event != CustodyEvent::Rejected),
        };
        // Nor the salt of the envelope, from which those of its other entries follow.
        let salt = Sha256::new().chain_update([9]).chain_update(entry.envelope.entry_salt);
        let salt = salt.finalize()[..16].to_vec();
        Self(proto::CustodyPrivate { salt, body: body.encode_to_vec() })
    }

    pub(super) fn decode(stored: &[u8]) -> Result<Self, DecodeError> {
        parse("CustodyPrivate", stored).map(Self)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        self.0.encode_to_vec()
    }

    /// Returns the salt followed by the body.
    pub(crate) fn disclosed(&self) -> Vec<u8> {
        [&self.0.salt[..], &self.0.body].concat()
    }

    pub(super) fn commitment(&self) -> [u8; 32] {
        private_commitment(&self.disclosed())
    }

    /// Returns the hashes of the content that this entry seals. Their salt reveals nothing else
    /// but a corrected time.
    pub(crate) fn content(&self, blake3: Blake3Hash, sha256: Sha256Hash) -> Content {
        let salt = Sha256::new().chain_update([4]).chain_update(&self.0.salt).finalize().into();
        let content = Content { salt, blake3: blake3.0, sha256: sha256.0 };
        self.corrected_time().map_or(content, |it| content.with_corrected_time(it.as_millis()))
    }

    /// Returns the descriptor of an upload.
    pub(super) fn descriptor(&self) -> Option<custos_wire::v1::Descriptor> {
        let body = proto::CustodyPrivateBody::decode(&self.0.body[..]).ok()?;
        custos_wire::v1::Descriptor::decode(&body.descriptor?[..]).ok()
    }

    /// Returns whether the actor has signed the command.
    pub(crate) fn is_signed(&self) -> bool {
        proto::CustodyPrivateBody::decode(&self.0.body[..]).is_ok_and(|it| it.signature.is_some())
    }

    fn corrected_time(&self) -> Option<Timestamp> {
        let body = proto::CustodyPrivateBody::decode(&self.0.body[..]).ok()?;
        let mut times = body.parameters.iter().filter(|it| it.key() == proto::ParameterKey::Time);
        times.find_map(|it| it.value.strip_prefix(CustodyEntry::CORRECTED)?.parse().ok())
    }

    /// Returns the name of the actor, the parameters, and the path of the case.
    pub(super) fn open(&self) -> Result<(String, Parameters, Option<String>), DecodeError> {
        const M: &str = "CustodyPrivateBody";
        let body: proto::CustodyPrivateBody = parse(M, &self.0.body)?;
        let open = || -> Result<_, FieldError> {
            let actor: Actor = required("actor", body.actor)?;
            Ok((actor_name(&actor), Parameters(field("parameters", body.parameters)?), body.record))
        };
        open().map_err(|error| DecodeError::Field { message: M, error })
    }
}

/// How entries and error messages name an actor.
pub(crate) fn actor_name(actor: &Actor) -> String {
    format!("{} ({})", actor.name, actor.role)
}

/// Truncates `text` to `bytes_max` at a character boundary and replaces control characters.
/// Rejected commands are entered too, and their text is not validated.
fn one_line(text: &str, bytes_max: usize) -> String {
    let mut line = text.replace(char::is_control, "\u{fffd}");
    line.truncate(line.floor_char_boundary(bytes_max));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_one_line_truncated_at_a_character_boundary() {
        assert_eq!(one_line("a\nb\u{7}", 100), "a\u{fffd}b\u{fffd}");
        assert_eq!(one_line("ab执法", 4), "ab");
        assert_eq!(one_line("ab执法", 5), "ab执");
    }
}
