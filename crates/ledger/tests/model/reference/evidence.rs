//! Commands on sealed evidence.

use custos_core::{
    Actor, EvidenceId,
    Rule::{I3, I10, R1, R6, R10, R13, R20, R23, R26},
    records::{
        AssignEvidence, CaseState, ClassifyEvidence, CreateMediaCopy, CreateNote, CreateRelation,
        EvidenceMetadata, ExtendRetention, MediaCopy, Note, Relation, UpdateEvidence,
    },
};

use super::{
    Check, DAY_MS, EvidenceLifecycle, Model, Permission, Sealed, cases::classify,
    permissions::PermissionScope,
};

impl Check<'_> {
    /// Returns the evidence if it is sealed and not destroyed.
    pub(super) fn check_evidence(&self, permission: Permission, id: EvidenceId) -> Option<&Sealed> {
        let sealed = self.check_sealed("evidence", id);
        match sealed {
            Some(sealed) => {
                self.check_permission(permission, sealed.metadata.org_unit.as_deref());
                let is_ordered = sealed.metadata.disposition.is_some();
                self.when(is_ordered, I3, "evidence");
                self.check_clearance(self.classification_of(sealed), "clearance");
            }
            None => drop(self.check_role(permission)),
        }
        sealed
    }

    /// Returns the evidence if it is sealed and not destroyed.
    pub(super) fn check_sealed(&self, field: &'static str, id: EvidenceId) -> Option<&Sealed> {
        let Some(found) = self.evidence.get(&id) else {
            self.unknown(field);
            return None;
        };
        match &found.lifecycle {
            EvidenceLifecycle::Sealed(sealed) => return Some(sealed),
            EvidenceLifecycle::Open | EvidenceLifecycle::Aborted => self.absent(R6, field),
            EvidenceLifecycle::Destroyed(_) => self.absent(I3, field),
        }
        None
    }

    pub(super) fn check_assign_evidence(&self, it: &AssignEvidence) {
        self.text_if("reason", it.reason.as_deref(), 512);
        let case = self.cases.get(&it.case);
        match case {
            None => self.unknown("case"),
            Some(case) => {
                self.when(case.state == CaseState::Archived, R13, "case");
                self.when(!self.is_stage_of(case.case_type, it.stage), R1, "stage");
                if let Some(own) = self.unit_of(self.actor)
                    && self.agency_of(own) != self.agency_of(&case.org_unit)
                {
                    self.rule(R23, "case");
                    self.rule(R23, "org_unit");
                }
                let is_out = self.is_out_of(PermissionScope::Unit, Some(&case.org_unit));
                self.when(is_out, R23, "org_unit");
                self.check_clearance(case.classification, "clearance");
            }
        }
        let Some(sealed) = self.check_evidence(Permission::Describe, it.evidence) else { return };
        let metadata = &sealed.metadata;
        if let Some(current) = &metadata.case {
            let is_archived = self.cases[current].state == CaseState::Archived;
            self.when(is_archived, R13, "evidence");
            let is_same = *current == it.case && metadata.stage == Some(it.stage);
            self.when(is_same, R26, "case");
            self.when(it.reason.is_none(), R26, "reason");
        }
    }

    pub(super) fn check_create_note(&self, it: &CreateNote) {
        self.when(it.text.is_empty(), R26, "text");
        self.when(it.text.len() > 4096, I10, "text");
        let is_bad = |c: char| c.is_control() && c != '\n' && c != '\t';
        self.when(it.text.chars().any(is_bad), R26, "text");
        self.check_evidence(Permission::Note, it.evidence);
        if let Some(number) = it.supersedes {
            let is_there = number >= 1 && number <= self.notes_of(it.evidence);
            self.when(!is_there, R6, "supersedes");
        }
    }

    pub(super) fn check_update_evidence(&self, it: &UpdateEvidence) {
        self.text("reason", &it.reason, 512);
        if let Err(rejection) = it.descriptor.check() {
            for field in DESCRIPTOR_FIELDS.iter().filter(|field| **field == rejection.field) {
                self.rule(rejection.rule, field);
            }
        }
        let Some(sealed) = self.check_evidence(Permission::Describe, it.evidence) else { return };
        let (is, new) = (sealed.descriptor(), &it.descriptor);
        self.when(is.kind != new.kind, R6, "kind");
        self.when(is.case != new.case, R6, "case");
        self.when(is.stage != new.stage, R6, "stage");
        self.when(is.recording != new.recording, R6, "recording");
        self.when(is.sequence != new.sequence, R6, "sequence");
        self.when(is.classification != new.classification, R6, "classification");
        self.when(is == new, R6, "descriptor");
    }

    pub(super) fn check_create_relation(&self, it: &CreateRelation) {
        self.check_evidence(Permission::Describe, it.evidence);
        if let Some(to) = self.check_sealed("related_evidence", it.related_evidence) {
            let own = self.unit_of(self.actor).map(|org_unit| self.agency_of(org_unit));
            let other = to.metadata.org_unit.as_ref().map(|org_unit| self.agency_of(org_unit));
            self.when(own.is_some() && other.is_some() && own != other, R23, "related_evidence");
            self.check_clearance(self.classification_of(to), "related_evidence");
        }
        self.when(it.evidence == it.related_evidence, R6, "related_evidence");
        let id = relation_id(it);
        self.when(self.relations.iter().any(|there| there.id == id), R6, "kind");
    }

    pub(super) fn check_classify_evidence(&self, it: &ClassifyEvidence) {
        self.text("reason", &it.reason, 512);
        let Some(sealed) = self.check_evidence(Permission::Classify, it.evidence) else { return };
        let metadata = &sealed.metadata;
        let request = (metadata.requested_classification, metadata.classification_request.as_ref());
        let org_unit = metadata.org_unit.as_deref();
        self.check_classify(org_unit, metadata.classification, request, it.classification);
    }

    pub(super) fn check_extend_retention(&self, it: &ExtendRetention) {
        self.text("reason", &it.reason, 512);
        let years_ms = 100 * 366 * DAY_MS;
        self.when(it.until.as_millis() > self.now.as_millis() + years_ms, I10, "until");
        let Some(sealed) = self.check_evidence(Permission::Extend, it.evidence) else { return };
        self.when(it.until <= self.keep_until(sealed), R10, "until");
    }

    pub(super) fn check_create_media_copy(&self, it: &CreateMediaCopy) {
        self.text("reason", &it.reason, 512);
        self.text("medium", &it.medium, 256);
        self.text("location", &it.location, 256);
        let Some(sealed) = self.check_evidence(Permission::Copy, it.evidence) else { return };
        self.when(it.blake3 != sealed.record.parts.blake3, R20, "blake3");
    }
}

impl Model {
    pub(super) fn do_assign_evidence(&mut self, it: &AssignEvidence) -> EvidenceMetadata {
        let org_unit = self.cases[&it.case].org_unit.clone();
        let counted = self.classification_of(self.sealed(it.evidence).expect("checked before"));
        let sealed = self.sealed_mut(it.evidence);
        // Evidence keeps the classification of its former case.
        if counted != sealed.metadata.classification {
            sealed.metadata.classification = counted;
            sealed.metadata.requested_classification = None;
            sealed.metadata.classification_request = None;
            sealed.classes.insert(counted);
        }
        sealed.metadata.org_unit = Some(org_unit);
        sealed.metadata.case = Some(it.case.clone());
        sealed.metadata.stage = Some(it.stage);
        sealed.metadata.reason.clone_from(&it.reason);
        sealed.remember();
        sealed.metadata.clone()
    }

    pub(crate) fn notes_of(&self, id: EvidenceId) -> u32 {
        let notes = self.notes.iter().filter(|note| note.evidence == id).count();
        u32::try_from(notes).expect("few")
    }

    pub(super) fn do_create_note(&mut self, actor: &Actor, it: &CreateNote) -> Note {
        let note = Note {
            position_ms: it.position_ms,
            id: format!("{}/{:04}", it.evidence, self.notes_of(it.evidence) + 1),
            evidence: it.evidence,
            author: actor.name.clone(),
            text: it.text.clone(),
            supersedes: it.supersedes,
        };
        self.notes.push(note.clone());
        note
    }

    pub(super) fn do_update_evidence(&mut self, it: &UpdateEvidence) -> EvidenceMetadata {
        let sealed = self.sealed_mut(it.evidence);
        sealed.metadata.descriptor = Some(it.descriptor.clone());
        sealed.metadata.reason = Some(it.reason.clone());
        sealed.remember();
        sealed.metadata.clone()
    }

    pub(super) fn do_create_relation(&mut self, it: &CreateRelation) -> Relation {
        let relation = Relation {
            id: relation_id(it),
            evidence: it.evidence,
            kind: it.kind,
            related_evidence: it.related_evidence,
        };
        self.relations.push(relation.clone());
        relation
    }

    pub(super) fn do_classify_evidence(
        &mut self,
        actor: &Actor,
        it: &ClassifyEvidence,
    ) -> EvidenceMetadata {
        let attribution = self.attribution(actor, &it.reason);
        let metadata = &mut self.sealed_mut(it.evidence).metadata;
        classify(
            &mut metadata.classification,
            &mut metadata.requested_classification,
            &mut metadata.classification_request,
            it.classification,
            attribution,
        );
        metadata.reason = Some(it.reason.clone());
        let sealed = self.sealed_mut(it.evidence);
        sealed.classes.insert(sealed.metadata.classification);
        sealed.metadata.clone()
    }

    pub(super) fn do_extend_retention(&mut self, it: &ExtendRetention) -> EvidenceMetadata {
        let sealed = self.sealed_mut(it.evidence);
        sealed.extended = Some(it.until);
        sealed.metadata.retain_until = it.until;
        sealed.metadata.reason = Some(it.reason.clone());
        sealed.metadata.clone()
    }

    pub(super) fn do_create_media_copy(
        &mut self,
        actor: &Actor,
        it: &CreateMediaCopy,
    ) -> MediaCopy {
        let copy = MediaCopy {
            package: it.package,
            id: format!("X{}", self.copies.len() + 1),
            evidence: it.evidence,
            blake3: it.blake3,
            medium: it.medium.clone(),
            location: it.location.clone(),
            created: self.attribution(actor, &it.reason),
        };
        self.copies.push(copy.clone());
        copy
    }
}

const DESCRIPTOR_FIELDS: [&str; 4] = ["location", "sequence", "captured_until", "officers"];

fn relation_id(it: &CreateRelation) -> String {
    format!("{}/{}/{}", it.evidence, it.kind, it.related_evidence)
}
