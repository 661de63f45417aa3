//! Nodes, disks, placement groups, damaged shards and ledger members.

use custos_core::{
    ClusterMap, DiskRecord, DiskState, ErasureProfile, Labels, LedgerMember, NodeRecord,
    PlacementGroupRecord, RevokedNode, ShardDamage, ShardKey,
};
use custos_wire::{FieldError, ProtoField, proto_message};

use super::{field, required};
use crate::{
    DamageRecord, DiskClaim, NewPlacementGroup,
    proto::{self, internal},
};

proto_message!(Labels => proto::Labels { zone, rack, host });
proto_message!(NodeRecord => proto::NodeRecord {
    node_id, name, endpoint, run, signing_key,
} required { labels } renamed { registered_at as registered_at_ms });
proto_message!(DiskClaim => proto::DiskClaim { disk_id, name, weight, generation, opening });
proto_message!(LedgerMember => proto::LedgerMember {
    name, endpoint, token, state,
} renamed { id as member_id, admitted_at as admitted_at_ms });
proto_message!(ShardKey => proto::ShardKey { placement_group, evidence_id, chunk, slot, salt });
proto_message!(RevokedNode => proto::RevokedNode { identity }
    renamed { revoked_at as revoked_at_ms });
proto_message!(ClusterMap => internal::ClusterMap {
    epoch, nodes, disks, placement_groups, revoked_nodes,
} required { repair });

/// Numbers of data and parity shards, as they are stored.
pub(super) fn shard_counts(profile: ErasureProfile) -> (u32, u32) {
    let count = |shards: usize| u32::try_from(shards).expect("a profile has at most 14 shards");
    (count(profile.data()), count(profile.parity()))
}

/// Returns the supported profile with these numbers of shards.
pub(super) fn profile_of(
    data_shards: u32,
    parity_shards: u32,
) -> Result<ErasureProfile, FieldError> {
    let counts = u8::try_from(data_shards).ok().zip(u8::try_from(parity_shards).ok());
    counts.and_then(|(data, parity)| ErasureProfile::new(data, parity)).ok_or_else(|| {
        let reason = format!("{data_shards}+{parity_shards} is not a supported erasure profile");
        FieldError::new(reason).in_field("data_shards")
    })
}

// The stored numbers differ from those of the public API.
stored_enum!(DiskState => { InService, Released, Removed });

impl ProtoField<proto::DiskRecord> for DiskRecord {
    fn to_proto(&self) -> proto::DiskRecord {
        proto::DiskRecord {
            disk_id: self.disk_id.to_proto(),
            node_id: self.node_id.to_proto(),
            name: self.name.clone(),
            weight: self.weight,
            generation: self.generation.0,
            opening: self.opening.to_proto(),
            state: proto::DiskState::from(self.state).into(),
        }
    }

    fn from_proto(stored: proto::DiskRecord) -> Result<Self, FieldError> {
        let state: Result<DiskState, FieldError> = stored.state().try_into();
        Ok(Self {
            disk_id: field("disk_id", stored.disk_id)?,
            node_id: field("node_id", stored.node_id)?,
            name: stored.name,
            weight: stored.weight,
            generation: field("generation", stored.generation)?,
            opening: field("opening", stored.opening)?,
            state: state.map_err(|error| error.in_field("state"))?,
        })
    }
}

impl ProtoField<proto::PlacementGroupRecord> for PlacementGroupRecord {
    fn to_proto(&self) -> proto::PlacementGroupRecord {
        let (data_shards, parity_shards) = shard_counts(self.profile);
        proto::PlacementGroupRecord {
            placement_group: self.placement_group_id.0,
            data_shards,
            parity_shards,
            level: self.level.to_proto(),
            slots: self.slots.to_proto(),
            epoch: self.epoch.0,
            moves: self.moves.to_proto(),
        }
    }

    fn from_proto(stored: proto::PlacementGroupRecord) -> Result<Self, FieldError> {
        Ok(Self {
            placement_group_id: field("placement_group", stored.placement_group)?,
            profile: profile_of(stored.data_shards, stored.parity_shards)?,
            level: field("level", stored.level)?,
            slots: field("slots", stored.slots)?,
            epoch: field("epoch", stored.epoch)?,
            moves: field("moves", stored.moves)?,
        })
    }
}

impl ProtoField<proto::NewPlacementGroup> for NewPlacementGroup {
    fn to_proto(&self) -> proto::NewPlacementGroup {
        let (data_shards, parity_shards) = shard_counts(self.profile);
        let (level, slots) = (self.level.to_proto(), self.slots.to_proto());
        proto::NewPlacementGroup { data_shards, parity_shards, level, slots }
    }

    fn from_proto(stored: proto::NewPlacementGroup) -> Result<Self, FieldError> {
        Ok(Self {
            profile: profile_of(stored.data_shards, stored.parity_shards)?,
            level: field("level", stored.level)?,
            slots: field("slots", stored.slots)?,
        })
    }
}

impl ProtoField<proto::DamageRecord> for DamageRecord {
    fn to_proto(&self) -> proto::DamageRecord {
        proto::DamageRecord {
            disk_id: self.disk_id.to_proto(),
            key: Some(self.damage.key.to_proto()),
            what: self.damage.what.clone(),
            reported_at_ms: self.reported_at.to_proto(),
            log_index: self.log_index.0,
        }
    }

    fn from_proto(stored: proto::DamageRecord) -> Result<Self, FieldError> {
        Ok(Self {
            disk_id: field("disk_id", stored.disk_id)?,
            damage: ShardDamage { key: required("key", stored.key)?, what: stored.what },
            reported_at: field("reported_at_ms", stored.reported_at_ms)?,
            log_index: field("log_index", stored.log_index)?,
        })
    }
}
