//! Uploads.

use custos_core::{
    Actor, Descriptor, EvidenceId, Role,
    Rule::{I3, R1, R4, R13, R23, R26},
    Stage,
    records::{CaseState, Classification, EvidenceMetadata, IncompleteDescriptor},
};

use super::{
    Check, Evidence, EvidenceLifecycle, Model, Permission, Sealed, perform::Seen,
    permissions::PermissionScope,
};
use crate::request::Put;

impl Check<'_> {
    pub(super) fn check_put(&self, put: &Put) {
        let is_station = self.actor.role == Role::Station;
        match self.actor.role {
            Role::Station => {}
            _ => drop(self.check_role(Permission::Put)),
        }
        let descriptor = &put.descriptor;
        if self.policy().incomplete_descriptor == IncompleteDescriptor::Reject {
            for field in descriptor.missing_fields() {
                self.rule(R4, field);
            }
        }
        self.when(self.evidence.contains_key(&put.evidence), I3, "evidence");
        let Some(case) = descriptor.case.as_ref().and_then(|case| self.cases.get(case)) else {
            return;
        };
        self.when(case.state == CaseState::Archived, R13, "case");
        if let Some(stage) = descriptor.stage {
            self.when(!self.is_stage_of(case.case_type, stage), R1, "stage");
        }
        if let Some(own) = self.unit_of(self.actor) {
            let is_other = self.agency_of(own) != self.agency_of(&case.org_unit);
            self.when(is_other, R23, "case");
            // The scope limits persons; a station can upload for its whole agency.
            let is_out = !is_station && self.is_out_of(PermissionScope::Unit, Some(&case.org_unit));
            self.when(is_out, R23, "org_unit");
        }
    }

    /// Checks that the upload exists and belongs to the actor.
    fn check_upload(&self, id: EvidenceId) -> Option<&Evidence> {
        let found = self.evidence.get(&id);
        match found {
            None => self.unknown("evidence"),
            Some(found) => {
                let is_other = found.uploaded_by.name != self.actor.name
                    || found.uploaded_by.role != self.actor.role;
                self.when(is_other, R26, "actor");
            }
        }
        found
    }

    pub(super) fn check_seal(&self, id: EvidenceId) {
        let Some(found) = self.check_upload(id) else { return };
        // The sequences always seal the same parts, so a repeated seal changes nothing.
        let is_over =
            matches!(found.lifecycle, EvidenceLifecycle::Aborted | EvidenceLifecycle::Destroyed(_));
        self.when(is_over, I3, "evidence");
    }

    pub(super) fn check_abort(&self, id: EvidenceId) {
        let Some(found) = self.check_upload(id) else { return };
        let is_sealed = matches!(
            found.lifecycle,
            EvidenceLifecycle::Sealed(_) | EvidenceLifecycle::Destroyed(_)
        );
        self.when(is_sealed, I3, "evidence");
    }
}

impl Model {
    pub(super) fn do_put(&mut self, actor: &Actor, put: &Put) {
        let evidence = Evidence {
            id: put.evidence,
            uploaded_by: actor.clone(),
            opened_at: self.now,
            put: put.descriptor.clone(),
            lifecycle: EvidenceLifecycle::Open,
        };
        self.evidence.insert(put.evidence, evidence);
    }

    pub(super) fn do_abort(&mut self, id: EvidenceId) {
        self.evidence.get_mut(&id).expect("checked before").lifecycle = EvidenceLifecycle::Aborted;
    }

    pub(super) fn do_seal(&mut self, id: EvidenceId, seen: &Seen<'_>) {
        let evidence = &self.evidence[&id];
        if !matches!(evidence.lifecycle, EvidenceLifecycle::Open) {
            return;
        }
        let descriptor = &evidence.put;
        let record = seen.sealed(id);
        assert_eq!(record.sealed_at, self.latest_time());
        let (case, stage) = match self.place_of(&evidence.uploaded_by, descriptor) {
            Some((case, stage)) => (Some(case), Some(stage)),
            None => (None, None),
        };
        let org_unit = match &case {
            Some(case) => Some(self.cases[case].org_unit.clone()),
            None => self.origin_of(&evidence.uploaded_by, descriptor),
        };
        let metadata = EvidenceMetadata {
            volume: None,
            id: id.to_string(),
            org_unit,
            case,
            stage,
            classification: descriptor.classification.unwrap_or(Classification::Ordinary),
            requested_classification: None,
            classification_request: None,
            retain_until: record.retain_until,
            descriptor: None,
            disposition: None,
            authorized_at: None,
            reason: None,
        };
        let since_policy = self.policies.len() - 1;
        let mut sealed = Sealed {
            record,
            classes: [metadata.classification].into(),
            metadata,
            since_policy,
            past: Vec::new(),
            extended: None,
            ordered_over: None,
        };
        sealed.remember();
        self.evidence.get_mut(&id).expect("opened before").lifecycle =
            EvidenceLifecycle::Sealed(Box::new(sealed));
    }

    /// Returns the case and stage of the descriptor if sealing assigns the evidence to them.
    fn place_of(&self, uploaded_by: &Actor, descriptor: &Descriptor) -> Option<(String, Stage)> {
        let case = self.cases.get(descriptor.case.as_ref()?)?;
        let stage = descriptor.stage?;
        let can = case.state != CaseState::Archived && self.is_stage_of(case.case_type, stage);
        let agency = self.unit_of(uploaded_by).map(|org_unit| self.agency_of(org_unit));
        let is_own = agency.is_none_or(|agency| agency == self.agency_of(&case.org_unit));
        (can && is_own).then(|| (case.id.clone(), stage))
    }

    /// Unit of the uploader or of the recorder.
    fn origin_of(&self, uploaded_by: &Actor, descriptor: &Descriptor) -> Option<String> {
        let recorder = || self.recorders.get(descriptor.recorder.as_ref()?).map(|it| &*it.org_unit);
        self.unit_of(uploaded_by).or_else(recorder).map(str::to_owned)
    }
}
