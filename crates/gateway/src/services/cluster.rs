use custos_core::{
    Actor, ChunkIndex, DamagedShard, DiskId, FailureDomain, LedgerMemberId, PlacementGroupId,
    Rejection, RejectionCode, Role, Rule, ShardKey, ShardSlot, records::ClockQuery,
};
use custos_ledger::{
    DamagePage, DamageRecord, ListDamage,
    repair::{DrainDisks, RepairCommand},
};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError,
    v1::{
        AddDiskRequest, AddDiskResponse, BackupLedgerRequest, BackupLedgerResponse,
        ConfirmClockRequest, ConfirmClockResponse, CreatePlacementGroupsRequest,
        CreatePlacementGroupsResponse, DecommissionDiskRequest, DecommissionDiskResponse,
        DetachDiskRequest, DetachDiskResponse, DrainDiskRequest, DrainDiskResponse,
        DrainNodeRequest, DrainNodeResponse, GetClockRequest, GetClockResponse,
        GetClusterStatusRequest, GetClusterStatusResponse, GetRepairStatusRequest,
        GetRepairStatusResponse, ListDamagedShardsRequest, ListDamagedShardsResponse,
        ListLedgerMembersRequest, ListLedgerMembersResponse, ListLostEvidenceRequest,
        ListLostEvidenceResponse, ListQuarantinedItemsRequest, ListQuarantinedItemsResponse,
        LostEvidence, RecoverEvidenceRequest, RecoverEvidenceResponse, ReleaseDiskRequest,
        ReleaseDiskResponse, RemoveLedgerMemberRequest, RemoveLedgerMemberResponse,
        RemoveNodeRequest, RemoveNodeResponse, RevokeNodeRequest, RevokeNodeResponse,
        SetNodeMaintenanceRequest, SetNodeMaintenanceResponse, SharedFileSystem,
        TransferLeadershipRequest, TransferLeadershipResponse, UpdateRepairSettingsRequest,
        UpdateRepairSettingsResponse, UpdateScrubSettingsRequest, UpdateScrubSettingsResponse,
        cluster_service_server::ClusterService,
    },
};
use futures::{StreamExt, TryStreamExt, stream::BoxStream};
use tonic::{Request, Response, Status};

use super::{Api, Reply, page_items, page_position, page_token, parse};
use crate::{GatewayError, operation::Location};

/// Returns the actor if it may change the cluster (rule R23).
fn operator_of<T>(request: &Request<T>) -> Result<Actor, WireError> {
    actor_of(request).and_then(check_operator)
}

fn check_operator(actor: Actor) -> Result<Actor, WireError> {
    match actor.role {
        role if role.operates_cluster() => Ok(actor),
        role => {
            let reason = format!("{role} may view the cluster but not change it");
            Err(Rejection::new(RejectionCode::PermissionDenied, Rule::R23, "role", reason).into())
        }
    }
}

#[tonic::async_trait]
impl ClusterService for Api {
    async fn get_cluster_status(
        &self,
        request: Request<GetClusterStatusRequest>,
    ) -> Reply<GetClusterStatusResponse> {
        actor_of(&request)?;
        let (status, shared) = self.gateway.cluster_status_with_shared_disks().await?;
        let shared_file_systems =
            shared.into_iter().map(|disks| SharedFileSystem { disks }).collect();
        let alarms = self.gateway.alarms().await?.to_proto();
        let recommended = self.gateway.recommended_settings().await?;
        let recommended_settings = recommended.iter().map(ToString::to_string).collect();
        Ok(Response::new(GetClusterStatusResponse {
            shared_file_systems,
            alarms,
            recommended_settings,
            ..status.to_proto()
        }))
    }

    async fn create_placement_groups(
        &self,
        request: Request<CreatePlacementGroupsRequest>,
    ) -> Reply<CreatePlacementGroupsResponse> {
        let actor = operator_of(&request)?;
        let CreatePlacementGroupsRequest { erasure_profile, failure_domain, count } =
            request.into_inner();
        let profile = parse("erasure_profile", erasure_profile)?;
        let level: Option<FailureDomain> =
            parse("failure_domain", Some(failure_domain).filter(|domain| *domain != 0))?;
        let count = Some(count).filter(|count| *count > 0);
        let created = self.gateway.create_placement_groups(&actor, profile, level, count).await?;
        Ok(Response::new(CreatePlacementGroupsResponse {
            created: created.count,
            failure_domain: created.level.to_proto(),
            epoch: created.epoch.0,
            skipped_disks: created.left_out,
        }))
    }

    async fn add_disk(&self, request: Request<AddDiskRequest>) -> Reply<AddDiskResponse> {
        let actor = operator_of(&request)?;
        let AddDiskRequest { node, path, create } = request.into_inner();
        let disk = self.gateway.add_disk(&actor, &node, path, create).await?;
        Ok(Response::new(AddDiskResponse { disk: disk.to_proto() }))
    }

    async fn detach_disk(&self, request: Request<DetachDiskRequest>) -> Reply<DetachDiskResponse> {
        let actor = operator_of(&request)?;
        let disk = parse("disk", request.into_inner().disk)?;
        self.gateway.detach_disk(&actor, disk).await?;
        Ok(Response::new(DetachDiskResponse {}))
    }

    async fn decommission_disk(
        &self,
        request: Request<DecommissionDiskRequest>,
    ) -> Reply<DecommissionDiskResponse> {
        let actor = operator_of(&request)?;
        let DecommissionDiskRequest { disk, reason } = request.into_inner();
        let disk = parse("disk", disk)?;
        self.gateway.decommission_disk(&actor, disk, reason).await?;
        Ok(Response::new(DecommissionDiskResponse {}))
    }

    async fn release_disk(
        &self,
        request: Request<ReleaseDiskRequest>,
    ) -> Reply<ReleaseDiskResponse> {
        let actor = operator_of(&request)?;
        let ReleaseDiskRequest { disk, reason } = request.into_inner();
        let disk = parse("disk", disk)?;
        self.gateway.release_disk(&actor, disk, reason).await?;
        Ok(Response::new(ReleaseDiskResponse {}))
    }

    async fn revoke_node(&self, request: Request<RevokeNodeRequest>) -> Reply<RevokeNodeResponse> {
        let actor = operator_of(&request)?;
        let RevokeNodeRequest { node, reason } = request.into_inner();
        let unconfirmed_nodes =
            self.gateway.revoke_node(&actor, parse("node", node)?, reason).await?;
        Ok(Response::new(RevokeNodeResponse { unconfirmed_nodes }))
    }

    async fn drain_node(&self, request: Request<DrainNodeRequest>) -> Reply<DrainNodeResponse> {
        let actor = operator_of(&request)?;
        let DrainNodeRequest { node, cancel } = request.into_inner();
        let disks = self.gateway.drain_node(&actor, &node, cancel).await?;
        Ok(Response::new(DrainNodeResponse { disks: disks.to_proto() }))
    }

    async fn drain_disk(&self, request: Request<DrainDiskRequest>) -> Reply<DrainDiskResponse> {
        let actor = operator_of(&request)?;
        let DrainDiskRequest { disk, cancel } = request.into_inner();
        let drain = DrainDisks { disks: vec![parse("disk", disk)?], cancel };
        self.gateway.change_repair(&actor, RepairCommand::DrainDisks(drain)).await?;
        Ok(Response::new(DrainDiskResponse {}))
    }

    async fn remove_node(&self, request: Request<RemoveNodeRequest>) -> Reply<RemoveNodeResponse> {
        let actor = operator_of(&request)?;
        let RemoveNodeRequest { node, reason } = request.into_inner();
        self.gateway.remove_node(&actor, &node, reason).await?;
        Ok(Response::new(RemoveNodeResponse {}))
    }

    async fn set_node_maintenance(
        &self,
        request: Request<SetNodeMaintenanceRequest>,
    ) -> Reply<SetNodeMaintenanceResponse> {
        let actor = operator_of(&request)?;
        let SetNodeMaintenanceRequest { node, duration_seconds } = request.into_inner();
        let until = self.gateway.set_maintenance(&actor, &node, duration_seconds).await?;
        Ok(Response::new(SetNodeMaintenanceResponse { until: until.to_proto() }))
    }

    async fn get_repair_status(
        &self,
        request: Request<GetRepairStatusRequest>,
    ) -> Reply<GetRepairStatusResponse> {
        actor_of(&request)?;
        let status = self.gateway.repair_status().await?;
        Ok(Response::new(GetRepairStatusResponse { status: Some(status.to_proto()) }))
    }

    async fn update_repair_settings(
        &self,
        request: Request<UpdateRepairSettingsRequest>,
    ) -> Reply<UpdateRepairSettingsResponse> {
        let actor = operator_of(&request)?;
        let change = ProtoField::from_proto(request.into_inner()).map_err(WireError::from)?;
        let map = self.gateway.change_repair(&actor, RepairCommand::UpdateSettings(change)).await?;
        let settings = Some(map.repair.settings.to_proto());
        Ok(Response::new(UpdateRepairSettingsResponse { settings }))
    }

    async fn update_scrub_settings(
        &self,
        request: Request<UpdateScrubSettingsRequest>,
    ) -> Reply<UpdateScrubSettingsResponse> {
        let actor = operator_of(&request)?;
        let mut request = request.into_inner();
        let disk = Some(std::mem::take(&mut request.disk)).filter(|disk| !disk.is_empty());
        let disk = parse("disk", disk)?;
        let change = ProtoField::from_proto(request).map_err(WireError::from)?;
        let disks = self.gateway.update_scrub(&actor, disk, change).await?;
        Ok(Response::new(UpdateScrubSettingsResponse { disks }))
    }

    async fn list_damaged_shards(
        &self,
        request: Request<ListDamagedShardsRequest>,
    ) -> Reply<ListDamagedShardsResponse> {
        actor_of(&request)?;
        let ListDamagedShardsRequest { page_size, page_token: token } = request.into_inner();
        let position = page_position::<String>(&"damaged shards", &token)?;
        let after = parse_damage_token(&position.unwrap_or_default())?;
        let query = ListDamage { after, limit: page_items(page_size) };
        let page = self.gateway.read(query).await?;
        let DamagePage { items, total, more } = page;
        let next = items.last().filter(|_| more).map(damage_token);
        let next_page_token = page_token(&"damaged shards", next);
        let shards = items.into_iter().map(|item| damaged_shard(item).to_proto()).collect();
        Ok(Response::new(ListDamagedShardsResponse { shards, next_page_token, total_size: total }))
    }

    async fn list_quarantined_items(
        &self,
        request: Request<ListQuarantinedItemsRequest>,
    ) -> Reply<ListQuarantinedItemsResponse> {
        actor_of(&request)?;
        let ListQuarantinedItemsRequest { disk, page_size } = request.into_inner();
        let disk = parse("disk", disk)?;
        let items = self.gateway.quarantine(disk, page_items(page_size)).await?;
        Ok(Response::new(ListQuarantinedItemsResponse { items: items.to_proto() }))
    }

    async fn list_ledger_members(
        &self,
        request: Request<ListLedgerMembersRequest>,
    ) -> Reply<ListLedgerMembersResponse> {
        actor_of(&request)?;
        let members = self.gateway.ledger_members().await?;
        Ok(Response::new(ListLedgerMembersResponse { members: members.to_proto() }))
    }

    async fn remove_ledger_member(
        &self,
        request: Request<RemoveLedgerMemberRequest>,
    ) -> Reply<RemoveLedgerMemberResponse> {
        let actor = operator_of(&request)?;
        let RemoveLedgerMemberRequest { member, reason } = request.into_inner();
        let unconfirmed_nodes =
            self.gateway.remove_ledger_member(&actor, LedgerMemberId(member), reason).await?;
        Ok(Response::new(RemoveLedgerMemberResponse { unconfirmed_nodes }))
    }

    async fn transfer_leadership(
        &self,
        request: Request<TransferLeadershipRequest>,
    ) -> Reply<TransferLeadershipResponse> {
        let actor = operator_of(&request)?;
        let member = LedgerMemberId(request.into_inner().member);
        self.gateway.transfer_leadership(&actor, member).await?;
        Ok(Response::new(TransferLeadershipResponse {}))
    }

    type BackupLedgerStream = BoxStream<'static, Result<BackupLedgerResponse, Status>>;

    async fn backup_ledger(
        &self,
        request: Request<BackupLedgerRequest>,
    ) -> Reply<Self::BackupLedgerStream> {
        let actor = actor_of(&request)?;
        let actor = if actor.role == Role::Backup { actor } else { check_operator(actor)? };
        let parts = self.gateway.begin_backup(&actor, request.into_inner().known_files).await?;
        let parts = parts.map_err(|error| GatewayError::from(error).into());
        Ok(Response::new(parts.boxed()))
    }

    async fn list_lost_evidence(
        &self,
        request: Request<ListLostEvidenceRequest>,
    ) -> Reply<ListLostEvidenceResponse> {
        operator_of(&request)?;
        let after = page_position(&"lost", &request.get_ref().page_token)?;
        let page = self.gateway.lost_evidence(after).await?;
        let items = page.items.into_iter().map(|(id, location, public_key)| LostEvidence {
            evidence: id.to_string(),
            location: location.to_string(),
            public_key: public_key.to_vec(),
        });
        Ok(Response::new(ListLostEvidenceResponse {
            items: items.collect(),
            failures: page.failures,
            next_page_token: page_token(&"lost", page.next),
        }))
    }

    async fn recover_evidence(
        &self,
        request: Request<RecoverEvidenceRequest>,
    ) -> Reply<RecoverEvidenceResponse> {
        let actor = operator_of(&request)?;
        let RecoverEvidenceRequest { location, shared_secret, signature } = request.into_inner();
        let invalid = |()| WireError::invalid("location", "is not one of ListLostEvidence");
        let location: Location = location.parse().map_err(invalid)?;
        let secret: [u8; 32] = parse("shared_secret", shared_secret)?;
        let mut item = self.gateway.open_recovery_record(location, &secret).await?;
        let mut response = RecoverEvidenceResponse { log_index: 0, digest: item.digest().into() };
        if !signature.is_empty() {
            item.signature = signature;
            response.log_index = self.gateway.recover_evidence(&actor, item).await?.0;
        }
        Ok(Response::new(response))
    }

    async fn get_clock(&self, request: Request<GetClockRequest>) -> Reply<GetClockResponse> {
        let reader = actor_of(&request)?;
        let clock = self.gateway.read_as(&reader, ClockQuery { limit: 0 }).await?;
        let doubtful_entries = self.gateway.doubtful_times().await?.0.to_proto();
        Ok(Response::new(GetClockResponse { clock: Some(clock.to_proto()), doubtful_entries }))
    }

    async fn confirm_clock(
        &self,
        request: Request<ConfirmClockRequest>,
    ) -> Reply<ConfirmClockResponse> {
        self.execute(request).await
    }
}

fn damaged_shard(record: DamageRecord) -> DamagedShard {
    let ShardKey { placement_group, evidence_id, chunk, slot, salt } = record.damage.key;
    DamagedShard {
        disk: record.disk_id,
        placement_group: placement_group.0,
        evidence: evidence_id,
        chunk: chunk.to_string(),
        slot: slot.0.into(),
        salt: salt.to_string(),
        damage: record.damage.what,
        reported_at: record.reported_at,
        log_index: record.log_index,
    }
}

/// Returns the page token for the page after a damaged shard.
fn damage_token(last: &DamageRecord) -> String {
    let ShardKey { placement_group, evidence_id, chunk, slot, salt } = last.damage.key;
    format!("{}.{placement_group}.{evidence_id}.{}.{slot}.{salt}", last.disk_id, chunk.0)
}

fn parse_damage_token(token: &str) -> Result<Option<(DiskId, ShardKey)>, WireError> {
    if token.is_empty() {
        return Ok(None);
    }
    let parts = || {
        let parts: [&str; 6] = token.split('.').collect::<Vec<_>>().try_into().ok()?;
        let [disk, placement_group, evidence_id, chunk, slot, salt] = parts;
        let key = ShardKey {
            placement_group: PlacementGroupId(placement_group.parse().ok()?),
            evidence_id: evidence_id.parse().ok()?,
            chunk: ChunkIndex(chunk.parse().ok()?),
            slot: ShardSlot(slot.parse().ok()?),
            salt: salt.parse().ok()?,
        };
        Some((disk.parse().ok()?, key))
    };
    let invalid = || WireError::invalid("page_token", "is not a value that the server returned");
    parts().map(Some).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use custos_core::{EvidenceId, LogIndex, Salt, ShardDamage, Timestamp};

    use super::*;

    #[test]
    fn r23_only_operators_may_change_the_cluster() {
        let check = |role| check_operator(Actor { role, ..Actor::system() });
        for role in [Role::Developer, Role::Administrator] {
            check(role).expect("an operator");
        }
        for role in [Role::Station, Role::Playback, Role::Officer] {
            let error = check(role).expect_err("not an operator");
            assert_eq!(error.rule, Some(Rule::R23));
            assert_eq!(error.field.as_deref(), Some("role"));
        }
    }

    #[test]
    fn page_tokens_of_damaged_shards_round_trip() {
        let key = ShardKey {
            placement_group: PlacementGroupId(7),
            evidence_id: EvidenceId::from_bytes([3; 16]),
            chunk: ChunkIndex::MANIFEST,
            slot: ShardSlot(5),
            salt: Salt([9; 16]),
        };
        let record = DamageRecord {
            disk_id: DiskId([1; 16]),
            damage: ShardDamage { key, what: "checksum".to_owned() },
            reported_at: Timestamp::from_millis(0),
            log_index: LogIndex(4),
        };
        let token = damage_token(&record);
        assert_eq!(parse_damage_token(&token), Ok(Some((record.disk_id, key))));
        assert_eq!(parse_damage_token(""), Ok(None));
        for len in 1..token.len() {
            let error = parse_damage_token(&token[..len]).expect_err("cut short");
            assert_eq!(error.field.as_deref(), Some("page_token"));
        }
        parse_damage_token(&format!("{token}.0")).expect_err("too long");
    }
}
