//! Effects of accepted requests.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, EvidenceRecord, LogIndex,
    records::{DispositionState, ExcludedEvidence, GrantScope, Record, RecordsCommand},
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
    pub(crate) action: CustodyEvent,
    /// Evidence of the entry.
    pub(crate) evidence: Option<EvidenceId>,
    /// Whether there can be one entry for each of several items.
    pub(crate) is_many: bool,
}

impl Expected {
    fn entry(action: CustodyEvent, evidence: Option<EvidenceId>) -> Self {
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
                Expected::entry(CustodyEvent::UploadOpened, Some(put.evidence))
            }
            Request::Seal(id) => {
                self.do_seal(*id, seen);
                Expected::entry(CustodyEvent::Sealed, Some(*id))
            }
            Request::Abort(id) => {
                self.do_abort(*id);
                Expected::entry(CustodyEvent::UploadAborted, Some(*id))
            }
            Request::View(view) => {
                self.do_view(view);
                let action = match view.scope {
                    GrantScope::View => CustodyEvent::Viewed,
                    GrantScope::Copy => CustodyEvent::Copied,
                    GrantScope::Original => CustodyEvent::TakenOut,
                };
                Expected::entry(action, Some(view.evidence))
            }
            Request::Records(command) => self.perform_records(actor, command, seen),
            Request::Restore(_) => {
                self.do_restore(actor);
                Expected::entry(CustodyEvent::ClusterChanged, None)
            }
        }
    }

    fn perform_records(
        &mut self,
        actor: &Actor,
        command: &RecordsCommand,
        seen: &Seen<'_>,
    ) -> Expected {
        let (record, action) = match command {
            RecordsCommand::UpdateOrgUnit(it) => {
                self.units.insert(it.org_unit.id.clone(), it.org_unit.clone());
                (Record::OrgUnit(it.org_unit.clone()), CustodyEvent::DirectoryChanged)
            }
            RecordsCommand::UpdatePerson(it) => {
                self.persons.insert(it.person.id.clone(), it.person.clone());
                (Record::Person(it.person.clone()), CustodyEvent::DirectoryChanged)
            }
            RecordsCommand::UpdateRecorder(it) => {
                self.recorders.insert(it.recorder.id.clone(), it.recorder.clone());
                (Record::Recorder(it.recorder.clone()), CustodyEvent::DirectoryChanged)
            }
            RecordsCommand::UpdateStation(it) => {
                self.stations.insert(it.station.id.clone(), it.station.clone());
                (Record::Station(it.station.clone()), CustodyEvent::DirectoryChanged)
            }
            RecordsCommand::UpdatePolicy(it) => {
                self.policies.push(it.policy.clone());
                (Record::Policy(it.policy.clone()), CustodyEvent::PolicySet)
            }
            RecordsCommand::ConfirmClock(it) => {
                match self.confirmed_by.take() {
                    Some(_) => {
                        self.now = self.latest_time();
                        (self.proposed_time, self.restored) = (None, None);
                        self.unconfirmed_ms = 0;
                    }
                    None => self.confirmed_by = Some(self.attribution(actor, &it.reason)),
                }
                return Expected::entry(CustodyEvent::ClockConfirmed, None);
            }
            RecordsCommand::ReportInvalidPolicy(_) => {
                return Expected::entry(CustodyEvent::Rejected, None);
            }
            RecordsCommand::CreateCase(it) => {
                (Record::Case(self.do_create_case(it)), CustodyEvent::CaseOpened)
            }
            RecordsCommand::UpdateCase(it) => {
                (Record::Case(self.do_update_case(it)), CustodyEvent::CaseChanged)
            }
            RecordsCommand::ChangeCaseStage(it) => {
                (Record::Case(self.do_change_case_stage(it)), CustodyEvent::CaseChanged)
            }
            RecordsCommand::CloseCase(it) => {
                (Record::Case(self.do_close_case(it)), CustodyEvent::CaseClosed)
            }
            RecordsCommand::ArchiveCase(it) => {
                (Record::Case(self.do_archive_case(it)), CustodyEvent::CaseArchived)
            }
            RecordsCommand::ReopenCase(it) => {
                (Record::Case(self.do_reopen_case(it)), CustodyEvent::CaseReopened)
            }
            RecordsCommand::ClassifyCase(it) => {
                (Record::Case(self.do_classify_case(actor, it)), CustodyEvent::Classified)
            }
            RecordsCommand::AssignEvidence(it) => {
                (Record::Evidence(self.do_assign_evidence(it)), CustodyEvent::Assigned)
            }
            RecordsCommand::CreateNote(it) => {
                (Record::Note(self.do_create_note(actor, it)), CustodyEvent::Noted)
            }
            RecordsCommand::UpdateEvidence(it) => {
                (Record::Evidence(self.do_update_evidence(it)), CustodyEvent::EvidenceUpdated)
            }
            RecordsCommand::CreateRelation(it) => {
                (Record::Relation(self.do_create_relation(it)), CustodyEvent::Related)
            }
            RecordsCommand::ClassifyEvidence(it) => {
                (Record::Evidence(self.do_classify_evidence(actor, it)), CustodyEvent::Classified)
            }
            RecordsCommand::ExtendRetention(it) => {
                (Record::Evidence(self.do_extend_retention(it)), CustodyEvent::RetentionExtended)
            }
            RecordsCommand::CreateMediaCopy(it) => {
                let copy = self.do_create_media_copy(actor, it);
                (Record::MediaCopy(copy), CustodyEvent::CopyRegistered)
            }
            RecordsCommand::CreateHold(it) => {
                (Record::Hold(self.do_create_hold(actor, it)), CustodyEvent::HoldPlaced)
            }
            RecordsCommand::ReleaseHold(it) => {
                let hold = self.do_release_hold(actor, it);
                let action = match hold.released.is_some() {
                    true => CustodyEvent::HoldReleased,
                    false => CustodyEvent::HoldReleaseRequested,
                };
                (Record::Hold(hold), action)
            }
            RecordsCommand::CreateGrant(it) => {
                (Record::Grant(self.do_create_grant(actor, it)), CustodyEvent::GrantRequested)
            }
            RecordsCommand::ApproveGrant(it) => {
                (Record::Grant(self.do_approve_grant(actor, it)), CustodyEvent::GrantApproved)
            }
            RecordsCommand::DenyGrant(it) => {
                (Record::Grant(self.do_deny_grant(actor, it)), CustodyEvent::GrantDenied)
            }
            RecordsCommand::RevokeGrant(it) => {
                (Record::Grant(self.do_revoke_grant(actor, it)), CustodyEvent::GrantRevoked)
            }
            RecordsCommand::CreateDisposition(it) => {
                let disposition = self.do_create_disposition(actor, it);
                (Record::Disposition(disposition), CustodyEvent::DispositionProposed)
            }
            RecordsCommand::ApproveDisposition(it) => {
                let disposition = self.do_approve_disposition(actor, it);
                (Record::Disposition(disposition), CustodyEvent::DispositionApproved)
            }
            RecordsCommand::CancelDisposition(it) => {
                let disposition = self.do_cancel_disposition(actor, it);
                (Record::Disposition(disposition), CustodyEvent::DispositionCancelled)
            }
            RecordsCommand::ExecuteDisposition(it) => {
                let disposition = self.do_execute_disposition(it, seen);
                (Record::Disposition(disposition), CustodyEvent::DispositionExecuted)
            }
            RecordsCommand::CompleteDestruction(it) => {
                (Record::Disposition(self.do_complete_destruction(it)), CustodyEvent::Destroyed)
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
