//! Encodes and decodes messages (`proto/custos/internal/v1/raft.proto`). Decoders validate all
//! input, because it comes from the network.

use bytes::Bytes;
use crc_fast::crc32_iscsi as crc32c;
use custos_core::{LedgerMemberId, Rejection, RejectionDetail};
use custos_ledger::Outcome;
use custos_ports::{LedgerError, RaftPeer};
use custos_wire::{FieldError, ProtoField, proto_message, proto_oneof};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest, VoteResponse};
use prost::Message;

use super::{MemberChange, MemberList, PreVote, Request, Response};
use crate::{
    proto::group::{
        self, append_response::Result as AppendResult, ledger_failure::Failure, member_change,
        raft_request::Request as WireRequest, raft_response::Response as WireResponse,
    },
    raft_types::TypeConfig,
};

/// Version of the messages.
const VERSION: u32 = 1;

/// Why a message could not be decoded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PeerMessageError {
    #[error("invalid protobuf message: {0}")]
    Protobuf(#[from] prost::DecodeError),
    #[error("version is {0}, expected {VERSION}: the sender runs another release")]
    Version(u32),
    #[error("{0}")]
    Field(#[from] FieldError),
    #[error("{0}")]
    Ledger(#[from] custos_ledger::DecodeError),
    #[error("checksum mismatch in a snapshot")]
    Checksum,
}

/// A request with its addresses.
#[derive(Debug)]
pub(crate) struct Opened {
    pub(crate) origin: String,
    pub(crate) from: LedgerMemberId,
    pub(crate) to: LedgerMemberId,
    pub(crate) request: Request,
}

proto_message!(AppendEntriesRequest<TypeConfig> => group::AppendRequest { entries }
    required { vote }
    renamed { prev_log_id as previous, leader_commit as committed });

proto_message!(VoteRequest<u64> => group::VoteRequest {}
    required { vote }
    renamed { last_log_id as last });

proto_message!(VoteResponse<u64> => group::VoteResponse {}
    required { vote }
    renamed { vote_granted as granted, last_log_id as last });

proto_message!(PreVote => group::PreVote { hears_leader, knows_sender }
    renamed { last_log as last });

proto_message!(RaftPeer => group::RaftPeer { id, name, endpoint });
proto_message!(MemberList => group::RaftPeers { index, peers });
proto_oneof!(MemberChange => member_change::Change { AddLearner, Promote, Remove, Lead });

impl ProtoField<group::LedgerRejection> for Rejection {
    fn to_proto(&self) -> group::LedgerRejection {
        let Self { code, rule, field, reason, detail } = self.clone();
        let (code, rule) = (code.to_proto(), rule.to_proto());
        let metadata = RejectionDetail::to_metadata(detail.as_deref());
        group::LedgerRejection { code, rule, field, reason, metadata }
    }

    fn from_proto(message: group::LedgerRejection) -> Result<Self, FieldError> {
        let group::LedgerRejection { code, rule, field, reason, metadata } = message;
        let (code, rule) = (required("code", Some(code))?, required("rule", Some(rule))?);
        let detail = RejectionDetail::from_metadata(&metadata);
        Ok(Self { code, rule, field, reason, detail }.with_recovered_detail())
    }
}

fn required<M, T: ProtoField<M>>(field: &str, message: Option<M>) -> Result<T, FieldError> {
    let value = message.ok_or_else(FieldError::required).and_then(T::from_proto);
    value.map_err(|error| error.in_field(field))
}

pub(crate) fn encode_request(
    origin: &str,
    from: LedgerMemberId,
    to: LedgerMemberId,
    request: &Request,
) -> Bytes {
    let request = match request {
        Request::Append(append) => WireRequest::Append(append.to_proto()),
        Request::Vote(vote) => WireRequest::Vote(vote.to_proto()),
        Request::SnapshotOffer { vote, manifest } => {
            let (vote, manifest) = (Some(vote.to_proto()), manifest.clone());
            WireRequest::SnapshotOffer(group::SnapshotOffer { vote, manifest })
        }
        Request::SnapshotPiece { snapshot_id, file, offset, data } => {
            WireRequest::SnapshotPiece(group::SnapshotPiece {
                snapshot_id: snapshot_id.clone(),
                file: *file,
                offset: *offset,
                crc32c: crc32c(data),
                data: data.clone(),
            })
        }
        Request::SnapshotInstall { vote, snapshot_id } => {
            let (vote, snapshot_id) = (Some(vote.to_proto()), snapshot_id.clone());
            WireRequest::SnapshotInstall(group::SnapshotInstall { vote, snapshot_id })
        }
        Request::Submit(envelope) => WireRequest::Submit(envelope.clone()),
        Request::ReadIndex => WireRequest::ReadIndex(group::Empty {}),
        Request::Status => WireRequest::Status(group::Empty {}),
        Request::Peers => WireRequest::Peers(group::Empty {}),
        Request::PreVote => WireRequest::PreVote(group::Empty {}),
        Request::Elect => WireRequest::Elect(group::Empty {}),
        Request::Change(change) => {
            WireRequest::Change(group::MemberChange { change: Some(change.to_proto()) })
        }
    };
    let message = group::RaftRequest {
        version: VERSION,
        origin: origin.to_owned(),
        from: from.0,
        to: to.0,
        request: Some(request),
    };
    message.encode_to_vec().into()
}

pub(crate) fn decode_request(message: Bytes) -> Result<Opened, PeerMessageError> {
    let message = group::RaftRequest::decode(message)?;
    if message.version != VERSION {
        return Err(PeerMessageError::Version(message.version));
    }
    let request = message.request.ok_or_else(|| FieldError::required().in_field("request"))?;
    let request = match request {
        WireRequest::Append(append) => Request::Append(ProtoField::from_proto(append)?),
        WireRequest::Vote(vote) => Request::Vote(ProtoField::from_proto(vote)?),
        WireRequest::SnapshotOffer(group::SnapshotOffer { vote, manifest }) => {
            Request::SnapshotOffer { vote: required("vote", vote)?, manifest }
        }
        WireRequest::SnapshotPiece(piece) => {
            let group::SnapshotPiece { snapshot_id, file, offset, data, crc32c: sum } = piece;
            if crc32c(&data) != sum {
                return Err(PeerMessageError::Checksum);
            }
            Request::SnapshotPiece { snapshot_id, file, offset, data }
        }
        WireRequest::SnapshotInstall(group::SnapshotInstall { vote, snapshot_id }) => {
            Request::SnapshotInstall { vote: required("vote", vote)?, snapshot_id }
        }
        WireRequest::Submit(envelope) => Request::Submit(envelope),
        WireRequest::ReadIndex(_) => Request::ReadIndex,
        WireRequest::Status(_) => Request::Status,
        WireRequest::Peers(_) => Request::Peers,
        WireRequest::PreVote(_) => Request::PreVote,
        WireRequest::Elect(_) => Request::Elect,
        WireRequest::Change(message) => Request::Change(required("change", message.change)?),
    };
    let (from, to) = (LedgerMemberId(message.from), LedgerMemberId(message.to));
    Ok(Opened { origin: message.origin, from, to, request })
}

pub(crate) fn encode_response(response: &Response) -> Bytes {
    let response = match response {
        Response::Append(append) => {
            let result = match append {
                AppendEntriesResponse::Success => AppendResult::Success(group::Empty {}),
                AppendEntriesResponse::PartialSuccess(matching) => {
                    let matching = matching.to_proto();
                    AppendResult::PartialSuccess(group::PartialSuccess { matching })
                }
                AppendEntriesResponse::Conflict => AppendResult::Conflict(group::Empty {}),
                AppendEntriesResponse::HigherVote(vote) => {
                    AppendResult::HigherVote(vote.to_proto())
                }
            };
            WireResponse::Append(group::AppendResponse { result: Some(result) })
        }
        Response::Vote(vote) => WireResponse::Vote(vote.to_proto()),
        Response::SnapshotOffer(have) => {
            WireResponse::SnapshotOffer(group::SnapshotProgress { have: have.clone() })
        }
        Response::SnapshotInstall(vote) => WireResponse::SnapshotInstall(vote.to_proto()),
        Response::Submit(outcome) => WireResponse::Submit(outcome.encode().into()),
        Response::ReadIndex(index) => WireResponse::ReadIndex(*index),
        Response::Status(status) => WireResponse::Status(status.to_proto()),
        Response::Peers(members) => WireResponse::Peers(members.to_proto()),
        Response::PreVote(pre_vote) => WireResponse::PreVote(pre_vote.to_proto()),
        Response::Done => WireResponse::Done(group::Empty {}),
        Response::Failure(error) => {
            let failure = match error {
                LedgerError::Rejected(rejection) => Failure::Rejected(rejection.to_proto()),
                LedgerError::QueueFull { limit } => Failure::QueueFull(limit.to_proto()),
                LedgerError::Unavailable { reason } => Failure::Unavailable(reason.clone()),
                LedgerError::Unknown { reason } => Failure::Unknown(reason.clone()),
                LedgerError::Fault { reason } => Failure::Fault(reason.clone()),
            };
            WireResponse::Failure(group::LedgerFailure { failure: Some(failure) })
        }
    };
    group::RaftResponse { response: Some(response) }.encode_to_vec().into()
}

pub(super) fn decode_response(message: &Bytes) -> Result<Response, PeerMessageError> {
    let message = group::RaftResponse::decode(message.clone())?;
    let missing = |field| FieldError::required().in_field(field);
    Ok(match message.response.ok_or_else(|| missing("response"))? {
        WireResponse::Append(append) => {
            Response::Append(match append.result.ok_or_else(|| missing("result"))? {
                AppendResult::Success(_) => AppendEntriesResponse::Success,
                AppendResult::PartialSuccess(partial) => {
                    AppendEntriesResponse::PartialSuccess(ProtoField::from_proto(partial.matching)?)
                }
                AppendResult::Conflict(_) => AppendEntriesResponse::Conflict,
                AppendResult::HigherVote(vote) => {
                    AppendEntriesResponse::HigherVote(ProtoField::from_proto(vote)?)
                }
            })
        }
        WireResponse::Vote(vote) => Response::Vote(ProtoField::from_proto(vote)?),
        WireResponse::SnapshotOffer(progress) => Response::SnapshotOffer(progress.have),
        WireResponse::SnapshotInstall(vote) => {
            Response::SnapshotInstall(ProtoField::from_proto(vote)?)
        }
        WireResponse::Submit(outcome) => Response::Submit(Box::new(Outcome::decode(&outcome)?)),
        WireResponse::ReadIndex(index) => Response::ReadIndex(index),
        WireResponse::Status(status) => Response::Status(ProtoField::from_proto(status)?),
        WireResponse::Peers(peers) => Response::Peers(ProtoField::from_proto(peers)?),
        WireResponse::PreVote(pre_vote) => Response::PreVote(ProtoField::from_proto(pre_vote)?),
        WireResponse::Done(_) => Response::Done,
        WireResponse::Failure(message) => {
            Response::Failure(match message.failure.ok_or_else(|| missing("failure"))? {
                Failure::Rejected(rejection) => {
                    LedgerError::Rejected(ProtoField::from_proto(rejection)?)
                }
                Failure::QueueFull(limit) => {
                    LedgerError::QueueFull { limit: ProtoField::from_proto(limit)? }
                }
                Failure::Unavailable(reason) => LedgerError::Unavailable { reason },
                Failure::Unknown(reason) => LedgerError::Unknown { reason },
                Failure::Fault(reason) => LedgerError::Fault { reason },
            })
        }
    })
}

#[cfg(test)]
mod tests {
    use custos_core::{RejectionCode, Rule};
    use proptest::{collection::vec, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn decoding_arbitrary_bytes_does_not_panic(
            bytes in vec(any::<u8>(), 0..200),
        ) {
            let bytes = Bytes::from(bytes);
            let _ = decode_request(bytes.clone());
            let _ = decode_response(&bytes);
        }

        #[test]
        fn flipped_bytes_of_a_snapshot_are_detected(at in 0_usize..64) {
            let piece = Request::SnapshotPiece {
                snapshot_id: "s".to_owned(),
                file: 0,
                offset: 0,
                data: Bytes::from(vec![0x5a; 64]),
            };
            let sent = encode_request("o", LedgerMemberId(1), LedgerMemberId(2), &piece);
            let begin = sent.windows(64).position(|w| w.iter().all(|b| *b == 0x5a)).expect("there");
            let mut flipped = sent.to_vec();
            flipped[begin + at] ^= 1;
            prop_assert!(matches!(decode_request(flipped.into()), Err(PeerMessageError::Checksum)));
        }
    }

    #[test]
    fn another_version_is_rejected() {
        let message = group::RaftRequest { version: 2, ..group::RaftRequest::default() };
        let rejected = decode_request(message.encode_to_vec().into());
        assert!(matches!(rejected, Err(PeerMessageError::Version(2))));
    }

    #[test]
    fn errors_of_the_ledger_round_trip() {
        let failures = [
            LedgerError::Rejected(Rejection::new(
                RejectionCode::InvalidState,
                Rule::R14,
                "field",
                "reason",
            )),
            LedgerError::QueueFull { limit: 7 },
            LedgerError::Unavailable { reason: "a".to_owned() },
            LedgerError::Unknown { reason: "b".to_owned() },
            LedgerError::Fault { reason: "c".to_owned() },
        ];
        for failure in failures {
            let sent = encode_response(&Response::Failure(failure.clone()));
            let Response::Failure(arrived) = decode_response(&sent).expect("decodes") else {
                panic!("unexpected response");
            };
            assert_eq!(format!("{arrived:?}"), format!("{failure:?}"));
        }
    }
}
