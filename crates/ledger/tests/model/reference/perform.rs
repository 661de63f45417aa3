//! Effects of accepted requests.

use custos_core::{
    Actor, CustodyAction, EvidenceId, EvidenceRecord, LogIndex,
    records::{AnyCommand, DispositionState, ExcludedEvidence, GrantScope, Record},
};

use super::Model;
use crate::request::Request;

/// Values that only the ledger determines. They are read from its result and checked elsewhere.
pub(crate) struct Seen<'a> {
    /// Record of the sealed evidence.
    pub(crate) sealed: Option<&'a EvidenceRecord>,
    /// Entries that order a destruction, by evidence.
    pub(crate) orders: &'a [(EvidenceId, LogIndex)],
    /// Record that the command returned.
    pub(crate) record: Option<&'a Record>,
}

impl Seen<'_> {
    pub(super) fn sealed(&self, id: EvidenceId) -> EvidenceRecord {
        let record = self.sealed.expect("sealing returns the record");
        assert_eq!(record.evidence_id, id);
        record.clone()
    }

    pub(super) fn order_of(&self, id: EvidenceId) -> Option<LogIndex> {
        self.orders.iter().find(|(ordered, _)| *ordered == id).map(|(_, index)| *index)
    }

    pub(super) fn authorized_at(&self) -> Option<LogIndex> {
        match self.record {
            Some(Record::Disposition(it)) => it.authorized_at,
            _ => None,
        }
    }

    pub(super) fn excluded(&self, id: EvidenceId) -> ExcludedEvidence {
        let excluded = match self.record {
            Some(Record::Disposition(it)) => {
                it.excluded.iter().find(|excluded| excluded.evidence == id)
            }
            _ => None,
        };
        // The ledger never returns an item without a reason.
        let nothing = || ExcludedEvidence { evidence: id, holds: Vec::new(), retain_until: None };
        excluded.cloned().unwrap_or_else(nothing)
    }
}

/// Expected record and custody entry of a command.
#[derive(Debug)]
pub(crate) struct Expected {
    /// Created or changed record.
    pub(crate) record: Option<Record>,
    pub(crate) action: CustodyAction,
    /// Evidence of the entry.
    pub(crate) evidence: Option<EvidenceId>,
    /// Whether there can be one entry for each of several items.
    pub(crate) is_many: bool,
}

impl Expected {
    fn entry(action: CustodyAction, evidence: Option<EvidenceId>) -> Self {
        Self { record: None, action, evidence, is_many: false }
    }
}

impl Model {
    /// Applies an accepted request.
    pub(crate) fn perform(
        &mut self,
        actor: &Actor,
        request: &Request,
        seen: &Seen<'_>,
    ) -> Expected {
        match request {
            Request::Put(put) => {
                self.do_put(actor, put);
                Expected::entry(CustodyAction::UploadOpened, Some(put.evidence))
            }
            Request::Seal(id) => {
                self.do_seal(*id, seen);
                Expected::entry(CustodyAction::Sealed, Some(*id))
            }
            Request::Abort(id) => {
                self.do_abort(*id);
                Expected::entry(CustodyAction::UploadAborted, Some(*id))
            }
            Request::View(view) => {
                self.do_view(view);
                let action = match view.scope {
                    GrantScope::View => CustodyAction::Viewed,
                    GrantScope::Copy => CustodyAction::Copied,
                    GrantScope::Original => CustodyAction::TakenOut,
                };
                Expected::entry(action, Some(view.evidence))
            }
            Request::Records(command) => self.perform_records(actor, command, seen),
            Request::Restore(_) => {
                self.do_restore(actor);
                Expected::entry(CustodyAction::ClusterChanged, None)
            }
        }
    }

    fn perform_records(
        &mut self,
        actor: &Actor,
        command: &AnyCommand,
        seen: &Seen<'_>,
    ) -> Expected {
        let (record, action) = match command {
            AnyCommand::UpdateOrgUnit(it) => {
                self.units.insert(it.org_unit.id.clone(), it.org_unit.clone());
                (Record::OrgUnit(it.org_unit.clone()), CustodyAction::DirectoryChanged)
            }
            AnyCommand::UpdatePerson(it) => {
                self.persons.insert(it.person.id.clone(), it.person.clone());
                (Record::Person(it.person.clone()), CustodyAction::DirectoryChanged)
            }
            AnyCommand::UpdateRecorder(it) => {
                self.recorders.insert(it.recorder.id.clone(), it.recorder.clone());
                (Record::Recorder(it.recorder.clone()), CustodyAction::DirectoryChanged)
            }
            AnyCommand::UpdateStation(it) => {
                self.stations.insert(it.station.id.clone(), it.station.clone());
                (Record::Station(it.station.clone()), CustodyAction::DirectoryChanged)
            }
            AnyCommand::UpdatePolicy(it) => {
                self.policies.push(it.policy.clone());
                (Record::Policy(it.policy.clone()), CustodyAction::PolicySet)
            }
            AnyCommand::ConfirmClock(it) => {
                match self.confirmed_by.take() {
                    Some(_) => {
                        self.now = self.latest_time();
                        (self.proposed_time, self.restored) = (None, None);
                        self.unconfirmed_ms = 0;
                    }
                    None => self.confirmed_by = Some(self.attribution(actor, &it.reason)),
                }
                return Expected::entry(CustodyAction::ClockConfirmed, None);
            }
            AnyCommand::ReportInvalidPolicy(_) => {
                return Expected::entry(CustodyAction::Rejected, None);
            }
            AnyCommand::CreateCase(it) => {
                (Record::Case(self.do_create_case(it)), CustodyAction::CaseOpened)
            }
            AnyCommand::UpdateCase(it) => {
                (Record::Case(self.do_update_case(it)), CustodyAction::CaseChanged)
            }
            AnyCommand::ChangeCaseStage(it) => {
                (Record::Case(self.do_change_case_stage(it)), CustodyAction::CaseChanged)
            }
            AnyCommand::CloseCase(it) => {
                (Record::Case(self.do_close_case(it)), CustodyAction::CaseClosed)
            }
            AnyCommand::ArchiveCase(it) => {
                (Record::Case(self.do_archive_case(it)), CustodyAction::CaseArchived)
            }
            AnyCommand::ReopenCase(it) => {
                (Record::Case(self.do_reopen_case(it)), CustodyAction::CaseReopened)
            }
            AnyCommand::ClassifyCase(it) => {
                (Record::Case(self.do_classify_case(actor, it)), CustodyAction::Classified)
            }
            AnyCommand::AssignEvidence(it) => {
                (Record::Evidence(self.do_assign_evidence(it)), CustodyAction::Assigned)
            }
            AnyCommand::CreateNote(it) => {
                (Record::Note(self.do_create_note(actor, it)), CustodyAction::Noted)
            }
            AnyCommand::UpdateEvidence(it) => {
                (Record::Evidence(self.do_update_evidence(it)), CustodyAction::EvidenceUpdated)
            }
            AnyCommand::CreateRelation(it) => {
                (Record::Relation(self.do_create_relation(it)), CustodyAction::Related)
            }
            AnyCommand::ClassifyEvidence(it) => {
                (Record::Evidence(self.do_classify_evidence(actor, it)), CustodyAction::Classified)
            }
            AnyCommand::ExtendRetention(it) => {
                (Record::Evidence(self.do_extend_retention(it)), CustodyAction::RetentionExtended)
            }
            AnyCommand::CreateMediaCopy(it) => {
                let copy = self.do_create_media_copy(actor, it);
                (Record::MediaCopy(copy), CustodyAction::CopyRegistered)
            }
            AnyCommand::CreateHold(it) => {
                (Record::Hold(self.do_create_hold(actor, it)), CustodyAction::HoldPlaced)
            }
            AnyCommand::ReleaseHold(it) => {
                let hold = self.do_release_hold(actor, it);
                let action = match hold.released.is_some() {
                    true => CustodyAction::HoldReleased,
                    false => CustodyAction::HoldReleaseRequested,
                };
                (Record::Hold(hold), action)
            }
            AnyCommand::CreateGrant(it) => {
                (Record::Grant(self.do_create_grant(actor, it)), CustodyAction::GrantRequested)
            }
            AnyCommand::ApproveGrant(it) => {
                (Record::Grant(self.do_approve_grant(actor, it)), CustodyAction::GrantApproved)
            }
            AnyCommand::DenyGrant(it) => {
                (Record::Grant(self.do_deny_grant(actor, it)), CustodyAction::GrantDenied)
            }
            AnyCommand::RevokeGrant(it) => {
                (Record::Grant(self.do_revoke_grant(actor, it)), CustodyAction::GrantRevoked)
            }
            AnyCommand::CreateDisposition(it) => {
                let disposition = self.do_create_disposition(actor, it);
                (Record::Disposition(disposition), CustodyAction::DispositionProposed)
            }
            AnyCommand::ApproveDisposition(it) => {
                let disposition = self.do_approve_disposition(actor, it);
                (Record::Disposition(disposition), CustodyAction::DispositionApproved)
            }
            AnyCommand::CancelDisposition(it) => {
                let disposition = self.do_cancel_disposition(actor, it);
                (Record::Disposition(disposition), CustodyAction::DispositionCancelled)
            }
            AnyCommand::ExecuteDisposition(it) => {
                let disposition = self.do_execute_disposition(it, seen);
                (Record::Disposition(disposition), CustodyAction::DispositionExecuted)
            }
            AnyCommand::CompleteDestruction(it) => {
                (Record::Disposition(self.do_complete_destruction(it)), CustodyAction::Destroyed)
            }
            _ => crate::request::not_modelled(),
        };
        let evidence = match &record {
            Record::Evidence(it) => it.id.parse().ok(),
            Record::Note(it) => Some(it.evidence),
            Record::MediaCopy(it) => Some(it.evidence),
            Record::Relation(it) => Some(it.evidence),
            Record::Hold(it) => it.target.evidence,
            _ => None,
        };
        // These records can be about several items.
        let is_many = matches!(record, Record::Grant(_) | Record::Disposition(_));
        Expected { record: Some(record), action, evidence, is_many }
    }

    pub(crate) fn dispositions_in(
        &self,
        state: DispositionState,
    ) -> impl Iterator<Item = &custos_core::records::Disposition> {
        self.dispositions.iter().filter(move |it| it.state == state)
    }
}
