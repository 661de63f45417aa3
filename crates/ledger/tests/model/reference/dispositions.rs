//! Dispositions.

use std::collections::BTreeSet;

use custos_core::{
    Actor, EvidenceId, Role,
    Rule::{I3, I8, R6, R10, R11, R19, R23, R26},
    records::{
        ApproveDisposition, CancelDisposition, CompleteDestruction, CreateDisposition, Disposition,
        DispositionState, ExecuteDisposition,
    },
};

use super::{Check, Destroyed, EvidenceLifecycle, Model, Permission, perform::Seen};
use crate::request::BACKUP;

const ITEMS_MAX: usize = 256;

impl Check<'_> {
    pub(super) fn check_create_disposition(&self, it: &CreateDisposition) {
        self.text("reason", &it.reason, 512);
        self.check_role(Permission::Propose);
        let once: BTreeSet<&EvidenceId> = it.evidence.iter().collect();
        let is_count = (1..=ITEMS_MAX).contains(&it.evidence.len());
        self.when(!is_count || once.len() != it.evidence.len(), I8, "evidence");
        let mut units = BTreeSet::new();
        for id in &it.evidence {
            let Some(sealed) = self.check_sealed("evidence", *id) else { continue };
            let org_unit = sealed.metadata.org_unit.as_deref();
            self.check_permission(Permission::Propose, org_unit);
            units.insert(org_unit);
            self.check_clearance(self.classification_of(sealed), "clearance");
            self.when(self.is_in_disposition(*id), I3, "evidence");
            self.when(!self.is_over(sealed), R10, "evidence");
            self.when(self.holds_on(*id).next().is_some(), R11, "evidence");
        }
        self.when(units.len() > 1, R26, "evidence");
    }

    fn check_disposition(&self, permission: Permission, id: &str) -> Option<&Disposition> {
        let found = self.disposition(id);
        match found {
            Some(found) => self.check_permission(permission, found.org_unit.as_deref()),
            None => {
                self.check_role(permission);
                self.unknown("disposition");
            }
        }
        found
    }

    pub(super) fn check_approve_disposition(&self, it: &ApproveDisposition) {
        self.text("reason", &it.reason, 512);
        let id = &it.disposition;
        let Some(found) = self.check_disposition(Permission::Approve, id) else { return };
        self.when(found.state != DispositionState::Proposed, I3, "disposition");
        let is_party = found.proposed.actor == self.actor.name;
        let is_again = found
            .approvals
            .iter()
            .any(|approval| approval.actor == self.actor.name || approval.role == self.actor.role);
        self.when(is_party || is_again, I8, "actor");
        let mut items = found.evidence.iter().filter_map(|id| self.sealed(*id));
        let is_high = items.any(|it| self.classification_of(it) > self.clearance(self.actor));
        self.when(is_high, R19, "clearance");
    }

    pub(super) fn check_cancel_disposition(&self, it: &CancelDisposition) {
        self.text("reason", &it.reason, 512);
        let id = &it.disposition;
        let Some(found) = self.check_disposition(Permission::Stop, id) else { return };
        self.when(!can_be_cancelled(found), I3, "disposition");
    }

    pub(super) fn check_execute_disposition(&self, it: &ExecuteDisposition) {
        let found = match self.actor.role {
            Role::System => {
                let found = self.disposition(&it.disposition);
                if found.is_none() {
                    self.unknown("disposition");
                }
                found
            }
            _ => self.check_disposition(Permission::Approve, &it.disposition),
        };
        let Some(found) = found else { return };
        let is_approved = found.state == DispositionState::Approved;
        let is_over = found.grace_until.is_some_and(|until| self.compliance_time() >= until);
        self.when(is_approved && !is_over, I8, "disposition");
        self.when(!is_approved, I3, "disposition");
        let mut items = found.evidence.iter().filter_map(|id| self.sealed(*id));
        let is_high = items.any(|it| self.classification_of(it) > self.clearance(self.actor));
        self.when(is_high && self.actor.role != Role::System, R19, "clearance");
    }

    pub(super) fn check_complete_destruction(&self, it: &CompleteDestruction) {
        self.when(self.actor.role != Role::System, R23, "role");
        if !self.evidence.contains_key(&it.evidence) {
            self.unknown("evidence");
        }
        if self.sealed(it.evidence).is_none() {
            self.absent(R6, "evidence");
        }
        let Some(found) = self.disposition(&it.disposition) else {
            return self.unknown("disposition");
        };
        let is_ordered = found.state == DispositionState::Executing
            && found.evidence.contains(&it.evidence)
            && !found.destroyed.contains(&it.evidence)
            && !found.excluded.iter().any(|excluded| excluded.evidence == it.evidence);
        self.when(!is_ordered, I3, "evidence");
        self.when(found.state != DispositionState::Executing, I3, "disposition");
    }
}

pub(crate) fn can_be_cancelled(it: &Disposition) -> bool {
    matches!(it.state, DispositionState::Proposed | DispositionState::Approved)
}

impl Model {
    /// Whether an open disposition has the evidence.
    pub(crate) fn is_in_disposition(&self, id: EvidenceId) -> bool {
        self.dispositions.iter().any(|it| {
            let is_going =
                !matches!(it.state, DispositionState::Done | DispositionState::Cancelled);
            is_going && it.evidence.contains(&id) && !it.excluded.iter().any(|it| it.evidence == id)
        })
    }

    pub(super) fn do_create_disposition(
        &mut self,
        actor: &Actor,
        it: &CreateDisposition,
    ) -> Disposition {
        let first = self.sealed(it.evidence[0]).expect("checked before");
        let disposition = Disposition {
            id: format!("D{}", self.dispositions.len() + 1),
            org_unit: first.metadata.org_unit.clone(),
            evidence: it.evidence.clone(),
            proposed: self.attribution(actor, &it.reason),
            approvals: Vec::new(),
            state: DispositionState::Proposed,
            grace_until: None,
            cancelled: None,
            authorized_at: None,
            destroyed: Vec::new(),
            excluded: Vec::new(),
        };
        self.dispositions.push(disposition.clone());
        disposition
    }

    pub(super) fn do_approve_disposition(
        &mut self,
        actor: &Actor,
        it: &ApproveDisposition,
    ) -> Disposition {
        let attribution = self.attribution(actor, &it.reason);
        let grace_until = self.latest_time().plus_days(self.policy().grace_days);
        let disposition = self.disposition_mut(&it.disposition);
        disposition.approvals.push(attribution);
        if disposition.approvals.len() == 2 {
            disposition.state = DispositionState::Approved;
            disposition.grace_until = Some(grace_until);
        }
        disposition.clone()
    }

    fn disposition_mut(&mut self, id: &str) -> &mut Disposition {
        let position = Self::numbered('D', id).expect("checked before");
        &mut self.dispositions[position]
    }

    pub(super) fn do_cancel_disposition(
        &mut self,
        actor: &Actor,
        it: &CancelDisposition,
    ) -> Disposition {
        let attribution = self.attribution(actor, &it.reason);
        let disposition = self.disposition_mut(&it.disposition);
        disposition.state = DispositionState::Cancelled;
        disposition.cancelled = Some(attribution);
        disposition.clone()
    }

    /// Cancels what the restored state could wrongly destroy.
    pub(super) fn do_restore(&mut self, actor: &Actor) {
        let by = self.attribution(actor, BACKUP);
        for it in self.dispositions.iter_mut().filter(|it| can_be_cancelled(it)) {
            it.state = DispositionState::Cancelled;
            it.cancelled = Some(by.clone());
        }
        (self.restored, self.confirmed_by) = (Some(by), None);
    }

    /// Whether neither retention nor a hold keeps the evidence.
    pub(crate) fn can_be_destroyed(&self, id: EvidenceId) -> bool {
        let is_over = self.sealed(id).is_some_and(|sealed| self.is_over(sealed));
        is_over && self.holds_on(id).next().is_none()
    }

    pub(super) fn do_execute_disposition(
        &mut self,
        it: &ExecuteDisposition,
        seen: &Seen<'_>,
    ) -> Disposition {
        let items = self.disposition(&it.disposition).expect("checked before").evidence.clone();
        let (end, stay): (Vec<_>, Vec<_>) =
            items.into_iter().partition(|id| self.can_be_destroyed(*id));
        for id in &end {
            let over = self.keep_until(self.sealed(*id).expect("checked before"));
            let sealed = self.sealed_mut(*id);
            sealed.ordered_over = Some(over);
            sealed.metadata.disposition = Some(it.disposition.clone());
            sealed.metadata.authorized_at = seen.order_of(*id);
        }
        let excluded = stay.into_iter().map(|id| seen.excluded(id));
        let disposition = self.disposition_mut(&it.disposition);
        disposition.excluded = excluded.collect();
        disposition.authorized_at = seen.authorized_at();
        disposition.state = match end.is_empty() {
            true => DispositionState::Done,
            false => DispositionState::Executing,
        };
        disposition.clone()
    }

    pub(super) fn do_complete_destruction(&mut self, it: &CompleteDestruction) -> Disposition {
        let sealed = self.sealed(it.evidence).expect("checked before");
        let destroyed = Destroyed {
            classification: self.classification_of(sealed),
            record: sealed.record.clone(),
            disposition: it.disposition.clone(),
            authorized_at: sealed.metadata.authorized_at,
            kept_until: sealed.ordered_over.expect("ordered"),
        };
        let evidence = self.evidence.get_mut(&it.evidence).expect("checked before");
        evidence.lifecycle = EvidenceLifecycle::Destroyed(Box::new(destroyed));
        let disposition = self.disposition_mut(&it.disposition);
        disposition.destroyed.push(it.evidence);
        if disposition.destroyed.len() + disposition.excluded.len() == disposition.evidence.len() {
            disposition.state = DispositionState::Done;
        }
        disposition.clone()
    }
}
