//! Conversions between Raft's types and their protobuf messages, for the disk and the network.

use std::collections::{BTreeMap, BTreeSet};

use custos_wire::{FieldError, ProtoField};
use openraft::{CommittedLeaderId, EntryPayload, LeaderId};
use prost::Message;

use crate::{
    error::StoreError,
    proto::{self, raft_entry::Payload},
    raft_types::{EncodedBatch, Entry, GroupNode, LogId, Membership, StoredMembership, Vote},
};

pub(crate) fn encode<M: Message, T: ProtoField<M>>(value: &T) -> Vec<u8> {
    value.to_proto().encode_to_vec()
}

pub(crate) fn decode<M: Message + Default, T: ProtoField<M>>(
    what: &'static str,
    bytes: &[u8],
) -> Result<T, StoreError> {
    let message = M::decode(bytes).map_err(|error| StoreError::damaged(what, error.to_string()))?;
    T::from_proto(message).map_err(|error| StoreError::damaged(what, error.to_string()))
}

pub(crate) fn decode_entry(index: u64, bytes: &[u8]) -> Result<Entry, StoreError> {
    let entry: Entry = decode("log entry", bytes)?;
    if entry.log_id.index != index {
        let reason = format!("the entry at index {index} has ID {}", entry.log_id);
        return Err(StoreError::damaged("log entry", reason));
    }
    Ok(entry)
}

impl ProtoField<proto::RaftLogId> for LogId {
    fn to_proto(&self) -> proto::RaftLogId {
        let CommittedLeaderId { term, node_id: node } = self.leader_id;
        proto::RaftLogId { term, node, index: self.index }
    }

    fn from_proto(message: proto::RaftLogId) -> Result<Self, FieldError> {
        Ok(Self::new(CommittedLeaderId::new(message.term, message.node), message.index))
    }
}

impl ProtoField<proto::RaftVote> for Vote {
    fn to_proto(&self) -> proto::RaftVote {
        let LeaderId { term, node_id } = self.leader_id;
        proto::RaftVote { term, node: Some(node_id), committed: self.committed }
    }

    fn from_proto(message: proto::RaftVote) -> Result<Self, FieldError> {
        let node = message.node.ok_or_else(|| FieldError::required().in_field("node"))?;
        Ok(Self { leader_id: LeaderId::new(message.term, node), committed: message.committed })
    }
}

impl ProtoField<proto::RaftEntry> for Entry {
    fn to_proto(&self) -> proto::RaftEntry {
        let payload = match &self.payload {
            EntryPayload::Blank => Payload::Blank(proto::RaftBlank {}),
            EntryPayload::Normal(batch) => Payload::Commands(batch.bytes.clone()),
            EntryPayload::Membership(membership) => Payload::Membership(membership.to_proto()),
        };
        proto::RaftEntry { id: Some(self.log_id.to_proto()), payload: Some(payload) }
    }

    fn from_proto(message: proto::RaftEntry) -> Result<Self, FieldError> {
        let id = message.id.ok_or_else(|| FieldError::required().in_field("id"))?;
        let payload = match message.payload {
            Some(Payload::Blank(_)) => EntryPayload::Blank,
            Some(Payload::Commands(bytes)) => EntryPayload::Normal(EncodedBatch::new(bytes)),
            Some(Payload::Membership(membership)) => {
                EntryPayload::Membership(ProtoField::from_proto(membership)?)
            }
            None => return Err(FieldError::required().in_field("payload")),
        };
        Ok(Self { log_id: LogId::from_proto(id)?, payload })
    }
}

impl ProtoField<proto::RaftMembership> for Membership {
    fn to_proto(&self) -> proto::RaftMembership {
        let configs = self.get_joint_config().iter();
        let configs = configs.map(|ids| proto::RaftVoters { nodes: ids.iter().copied().collect() });
        let nodes = self.nodes();
        let nodes = nodes.map(|(id, node)| {
            let GroupNode { name, endpoint } = node.clone();
            proto::RaftNode { node: *id, endpoint, name }
        });
        proto::RaftMembership { configs: configs.collect(), nodes: nodes.collect() }
    }

    fn from_proto(message: proto::RaftMembership) -> Result<Self, FieldError> {
        let configs = message.configs.into_iter();
        let configs = configs.map(|voters| voters.nodes.into_iter().collect::<BTreeSet<u64>>());
        let nodes = message.nodes.into_iter();
        let nodes = nodes
            .map(|proto::RaftNode { node, endpoint, name }| (node, GroupNode { name, endpoint }));
        Ok(Self::new(configs.collect(), nodes.collect::<BTreeMap<u64, GroupNode>>()))
    }
}

impl ProtoField<proto::RaftStoredMembership> for StoredMembership {
    fn to_proto(&self) -> proto::RaftStoredMembership {
        proto::RaftStoredMembership {
            id: self.log_id().to_proto(),
            membership: Some(self.membership().to_proto()),
        }
    }

    fn from_proto(message: proto::RaftStoredMembership) -> Result<Self, FieldError> {
        let membership: Option<Membership> = ProtoField::from_proto(message.membership)?;
        Ok(Self::new(ProtoField::from_proto(message.id)?, membership.unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::{collection::vec, prelude::*};

    use super::*;

    fn log_ids() -> impl Strategy<Value = LogId> {
        (any::<u64>(), any::<u64>(), any::<u64>())
            .prop_map(|(term, node, index)| LogId::new(CommittedLeaderId::new(term, node), index))
    }

    fn votes() -> impl Strategy<Value = Vote> {
        (any::<u64>(), any::<u64>(), any::<bool>()).prop_map(|(term, node, committed)| Vote {
            leader_id: LeaderId::new(term, node),
            committed,
        })
    }

    fn memberships() -> impl Strategy<Value = Membership> {
        let voters = proptest::collection::btree_set(0_u64..9, 1..5);
        let nodes = proptest::collection::btree_map(0_u64..9, "[a-z:0-9]{0,20}", 0..5);
        (vec(voters, 1..3), nodes).prop_map(|(configs, nodes)| {
            let nodes: BTreeMap<u64, GroupNode> = nodes
                .into_iter()
                .map(|(id, name)| (id, GroupNode { endpoint: name.clone(), name }))
                .collect();
            Membership::new(configs, nodes)
        })
    }

    fn entries() -> impl Strategy<Value = Entry> {
        let payload = prop_oneof![
            Just(EntryPayload::Blank),
            vec(any::<u8>(), 0..200)
                .prop_map(|bytes| EntryPayload::Normal(EncodedBatch::new(Bytes::from(bytes)))),
            memberships().prop_map(EntryPayload::Membership),
        ];
        (log_ids(), payload).prop_map(|(log_id, payload)| Entry { log_id, payload })
    }

    proptest! {
        #[test]
        fn entries_round_trip(entry in entries()) {
            let read = decode_entry(entry.log_id.index, &encode(&entry)).expect("decodes");
            prop_assert_eq!(read, entry);
        }

        #[test]
        fn marks_round_trip(id in log_ids(), membership in memberships(), vote in votes()) {
            prop_assert_eq!(decode::<_, LogId>("log ID", &encode(&id)).expect("decodes"), id);
            let stored = StoredMembership::new(Some(id), membership);
            let read: StoredMembership = decode("membership", &encode(&stored)).expect("decodes");
            prop_assert_eq!(read, stored);
            prop_assert_eq!(decode::<_, Vote>("vote", &encode(&vote)).expect("decodes"), vote);
        }

        #[test]
        fn decoding_arbitrary_bytes_does_not_panic(
            bytes in vec(any::<u8>(), 0..100),
        ) {
            let _ = decode_entry(0, &bytes);
            let _ = decode::<_, LogId>("log ID", &bytes);
            let _ = decode::<_, StoredMembership>("membership", &bytes);
            let _ = decode::<_, Vote>("vote", &bytes);
        }
    }

    #[test]
    fn an_entry_with_the_wrong_index_is_rejected() {
        let entry = Entry {
            log_id: LogId::new(CommittedLeaderId::new(1, 1), 7),
            payload: EntryPayload::Blank,
        };
        decode_entry(8, &encode(&entry)).expect_err("index 7 at 8");
    }

    /// Format 1.
    #[test]
    fn records_have_the_documented_format() {
        let log_id = LogId::new(CommittedLeaderId::new(2, 1), 300);
        let payload = EntryPayload::Normal(EncodedBatch::new(Bytes::from_static(b"abc")));
        let id = [0x08, 2, 0x10, 1, 0x18, 0xac, 0x02];
        assert_eq!(encode(&log_id), id);
        let entry = [&[0x0a, 7][..], &id, &[0x1a, 3], b"abc"].concat();
        assert_eq!(encode(&Entry { log_id, payload }), entry);
        let vote = Vote { leader_id: LeaderId::new(2, 0), committed: true };
        assert_eq!(encode(&vote), [0x08, 2, 0x10, 0, 0x18, 1]);
        let nodes =
            BTreeMap::from([(1, GroupNode { name: "b".to_owned(), endpoint: "a".to_owned() })]);
        let membership = Membership::new(vec![BTreeSet::from([1])], nodes);
        let stored = StoredMembership::new(None, membership);
        let bytes = [0x12, 15, 0x0a, 3, 0x0a, 1, 1, 0x12, 8, 0x08, 1, 0x12, 1, b'a', 0x1a, 1, b'b'];
        assert_eq!(encode(&stored), bytes);
    }
}
