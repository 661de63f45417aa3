use custos_core::{
    Rejection, RejectionCode, Role, Rule, Timestamp,
    limits::{COMMAND_BYTES_MAX, command_bytes_max},
    redaction::DRAFT_COMMAND_BYTES_MAX,
};
use custos_wire::ProtoField;
use prost::{
    Message,
    encoding::{WireType, encode_key, encode_varint},
};

use crate::{
    Command, DecodeError, Envelope, Stamp,
    access::permissions::Permission,
    convert::{envelope_of, parse, stored_envelope, version},
    derived::DerivedCommand,
    proto,
};

/// Version of the `CommandBatch` message that this software writes.
const BATCH_VERSION: u32 = 1;
/// Number of its field `envelopes`.
const BATCH_ENVELOPES: u32 = 3;

impl Envelope {
    /// Encodes the envelope as `custos.store.v1.Envelope`.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        stored_envelope(self).encode_to_vec()
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are not an envelope, have another version or unknown fields. Bytes that decode can
    /// therefore be logged as they are: every replica reads the same command.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        const M: &str = "Envelope";
        let stored: proto::Envelope = parse(M, bytes)?;
        // The protobuf decoder drops unknown fields.
        if stored.encoded_len() != bytes.len() {
            return Err(DecodeError::NotCanonical { message: M });
        }
        envelope_of(stored)
    }

    /// Encodes an envelope that is not logged yet, and checks its size.
    ///
    /// # Errors
    /// A rejection if it has more than [`COMMAND_BYTES_MAX`] bytes, unless it is a larger policy of
    /// an administrator, or the masks of an editor.
    pub fn encode_checked(&self) -> Result<Vec<u8>, Rejection> {
        let bytes = self.encode();
        Self::check_size(&bytes)?;
        Ok(bytes)
    }

    /// Checks the size of an encoded envelope.
    ///
    /// # Errors
    /// See [`encode_checked`](Self::encode_checked).
    pub fn check_size(bytes: &[u8]) -> Result<(), Rejection> {
        let len = bytes.len();
        if len <= COMMAND_BYTES_MAX {
            return Ok(());
        }
        // Rejected commands are replicated too, so not everybody may send large ones.
        let bytes_max = match Self::decode(bytes).map(|it| (it.actor.role, it.command)) {
            Ok((Role::Administrator | Role::Developer, Command::Records { command, .. })) => {
                command_bytes_max(&command)
            }
            Ok((role, Command::Derived(command)))
                if Permission::Redact.is_held_by(role)
                    && matches!(*command, DerivedCommand::AdvanceRedaction(_)) =>
            {
                DRAFT_COMMAND_BYTES_MAX
            }
            _ => COMMAND_BYTES_MAX,
        };
        if len <= bytes_max {
            return Ok(());
        }
        let reason = format!("is {len} bytes; must be at most {bytes_max}");
        Err(Rejection::new(RejectionCode::FieldTooLong, Rule::I10, "command", reason))
    }
}

/// One Raft entry: commands that are applied in order with the same time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandBatch {
    /// The time of the leader that created the batch.
    pub stamped: Stamp,
    /// The commands, at most [`COMMAND_BATCH_ITEMS_MAX`](custos_core::limits) of them.
    pub envelopes: Vec<Envelope>,
}

impl CommandBatch {
    /// Encodes the batch as `custos.store.v1.CommandBatch`.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let stored = proto::CommandBatch {
            version: BATCH_VERSION,
            stamped_ms: self.stamped.time.as_millis(),
            reading: self.stamped.reading.to_proto(),
            envelopes: self.envelopes.iter().map(stored_envelope).collect(),
        };
        stored.encode_to_vec()
    }

    /// Encodes a batch of [encoded](Envelope::encode) envelopes.
    #[must_use]
    pub fn encode_of<E: AsRef<[u8]>>(stamped: Stamp, envelopes: &[E]) -> Vec<u8> {
        let mut bytes = Self { stamped: stamped.time.into(), envelopes: Vec::new() }.encode();
        for envelope in envelopes {
            let envelope = envelope.as_ref();
            encode_key(BATCH_ENVELOPES, WireType::LengthDelimited, &mut bytes);
            encode_varint(envelope.len() as u64, &mut bytes);
            bytes.extend_from_slice(envelope);
        }
        let last =
            proto::CommandBatch { reading: stamped.reading.to_proto(), ..Default::default() };
        bytes.extend(last.encode_to_vec());
        bytes
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are not a batch, or have another version.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let stored: proto::CommandBatch = parse("CommandBatch", bytes)?;
        version("CommandBatch", stored.version, BATCH_VERSION)?;
        let envelopes = stored.envelopes.into_iter().map(envelope_of).collect::<Result<_, _>>()?;
        let reading = ProtoField::from_proto(stored.reading)
            .map_err(|error| DecodeError::Field { message: "CommandBatch", error })?;
        let time = Timestamp::from_millis(stored.stamped_ms);
        Ok(Self { stamped: Stamp { time, reading }, envelopes })
    }
}
