//! Uploads and evidence.

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, Role, Stage, Timestamp,
    records::{
        AssignEvidence, CaseState, Classification, ClassifyEvidence, CreateMediaCopy, CreateNote,
        CreateRelation, ExtendRetention, RelationKind, UpdateEvidence,
    },
};

use super::{Generator, Sent};
use crate::{
    reference::{DAY_MS, Model, Permission},
    request::{Put, Request},
    world::{LOCATIONS, actor, blake3_of},
};

/// Maximum age of new evidence.
const AGE_MS_MAX: i64 = 10 * DAY_MS;

impl Generator {
    fn stage_of(&mut self, model: &Model, case: &str) -> Stage {
        let stages = model.cases.get(case).map(|case| model.stages_of(case.case_type));
        match stages {
            Some(stages) if self.rng.chance(93) => self.rng.one(&stages),
            _ => self.rng.one(Stage::ALL),
        }
    }

    fn descriptor(&mut self, model: &Model) -> Descriptor {
        let kind = self.rng.one(EvidenceKind::ALL);
        let mut descriptor = Descriptor::of_kind(kind);
        let age_ms = self.rng.within(0, AGE_MS_MAX);
        let captured_at = Timestamp::from_millis(model.now.as_millis() - age_ms);
        descriptor.captured_at = self.rng.chance(80).then_some(captured_at);
        if self.rng.chance(80) {
            let case = self.case_in(model, &[CaseState::Open, CaseState::Closed]);
            let case = case.map_or_else(|| "C-claimed".to_owned(), |case| case.id.clone());
            descriptor.stage = self.rng.chance(95).then(|| self.stage_of(model, &case));
            descriptor.case = Some(case);
        } else if self.rng.chance(30) {
            // Perhaps the next case.
            descriptor.case = Some(format!("C〔2026〕-{}", model.cases.len() + 1));
            descriptor.stage = Some(self.rng.one(Stage::ALL));
        }
        let recorders = ["BWC-1", "BWC-2", "BWC-3", "BWC-unknown"];
        descriptor.recorder = self.rng.chance(70).then(|| self.rng.one(&recorders).to_owned());
        descriptor.location = self.rng.chance(70).then(|| self.rng.one(&LOCATIONS).to_owned());
        let count = self.rng.below(3);
        descriptor.officers = self.officers(model, "traffic", count);
        if self.rng.chance(40) {
            descriptor.recording = Some(format!("rec-{}", self.rng.below(3)));
            descriptor.sequence = self.rng.chance(80).then(|| self.rng.any() % 5);
        }
        if self.rng.chance(15) {
            descriptor.classification = Some(self.classification());
        }
        descriptor.source = self.rng.chance(80).then(|| "mail".to_owned());
        descriptor
    }

    pub(super) fn put(&mut self, model: &Model) -> Option<Sent> {
        let descriptor = self.descriptor(model);
        let case = descriptor.case.as_ref().and_then(|case| model.cases.get(case));
        let station = match case.map(|case| model.agency_of(&case.org_unit)) {
            Some("city") => "st.traffic",
            Some("port") => "st.port",
            _ => "st.free",
        };
        let actor = match self.rng.below(10) {
            0..4 => actor(station, Role::Station),
            4..9 => self.able(model, Permission::Put, case.map(|case| case.org_unit.as_str())),
            _ => self.anyone(model),
        };
        self.keys += 1;
        let number = u128::try_from(model.evidence.len()).expect("few") + 1;
        let mut evidence = EvidenceId::from_bytes((number | (1 << 120)).to_be_bytes());
        if self.rng.chance(1) {
            evidence = self.any_evidence(model);
        }
        Some((actor, Request::Put(Box::new(Put { key: self.keys, evidence, descriptor }))))
    }

    pub(super) fn seal(&mut self, model: &Model) -> Option<Sent> {
        let is_any = self.rng.chance(8);
        let open: Vec<_> = model.evidence.values().filter(|it| is_any || it.is_open()).collect();
        let evidence = self.rng.pick(&open)?;
        let actor = match self.rng.chance(95) {
            true => evidence.uploaded_by.clone(),
            false => self.anyone(model),
        };
        Some((actor, Request::Seal(evidence.id)))
    }

    pub(super) fn abort(&mut self, model: &Model) -> Option<Sent> {
        let all: Vec<_> = model.evidence.values().collect();
        let evidence = self.rng.pick(&all)?;
        Some((evidence.uploaded_by.clone(), Request::Abort(evidence.id)))
    }

    /// Evidence and its unit.
    fn item(&mut self, model: &Model) -> Option<(EvidenceId, Option<String>)> {
        if model.evidence.is_empty() {
            return None;
        }
        let id = self.any_evidence(model);
        let org_unit = model.sealed(id).and_then(|it| it.metadata.org_unit.clone());
        Some((id, org_unit))
    }

    pub(super) fn assign_evidence(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Describe, org_unit.as_deref());
        let case = self.case_in(model, &[CaseState::Open, CaseState::Closed]);
        let case = case.map_or_else(|| "C-none".to_owned(), |case| case.id.clone());
        let stage = self.stage_of(model, &case);
        let reason = self.reason_if(75);
        Some((actor, AssignEvidence { evidence, case, stage, reason }.into()))
    }

    pub(super) fn create_note(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Note, org_unit.as_deref());
        let notes = model.notes_of(evidence);
        let supersedes = match self.rng.below(10) {
            0..6 => None,
            6..9 if notes > 0 => {
                Some(1 + u32::try_from(self.rng.below(notes as usize)).expect("few"))
            }
            _ => Some(self.rng.one(&[0, notes + 1])),
        };
        let text = "seen on the square\n\tby both officers".to_owned();
        Some((actor, CreateNote { evidence, text, supersedes, position_ms: None }.into()))
    }

    pub(super) fn update_evidence(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Describe, org_unit.as_deref());
        let current = model.evidence.get(&evidence)?;
        let current = model.sealed(evidence).map_or(&current.put, |it| it.descriptor());
        let mut descriptor = current.clone();
        match self.rng.below(6) {
            0 => descriptor.location = Some(self.rng.one(&LOCATIONS).to_owned()),
            1 => descriptor.recorder = Some(self.rng.one(&["BWC-1", "BWC-9"]).to_owned()),
            2 => {
                descriptor.officers = self.officers(model, org_unit.as_deref().unwrap_or("city"), 2)
            }
            3 => {
                let age_ms = self.rng.within(0, AGE_MS_MAX);
                descriptor.captured_at =
                    Some(Timestamp::from_millis(model.now.as_millis() - age_ms));
            }
            4 => descriptor.note = Some("what it shows".to_owned()),
            _ => descriptor.file_name = Some("clip.mp4".to_owned()),
        }
        let command = UpdateEvidence { evidence, descriptor, reason: self.reason() };
        Some((actor, command.into()))
    }

    pub(super) fn create_relation(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Describe, org_unit.as_deref());
        let to = self.any_evidence(model);
        let mut relation = CreateRelation {
            evidence,
            kind: self.rng.one(RelationKind::ALL),
            related_evidence: to,
        };
        if self.rng.chance(5)
            && let Some(known) = self.rng.pick(&model.relations)
        {
            relation = CreateRelation {
                evidence: known.evidence,
                kind: known.kind,
                related_evidence: known.related_evidence,
            };
        }
        Some((actor, relation.into()))
    }

    pub(super) fn classify_evidence(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let permission = if self.rng.chance(50) { Permission::Classify } else { Permission::Agree };
        let actor = self.able(model, permission, org_unit.as_deref());
        let requested_classification =
            model.sealed(evidence).and_then(|it| it.metadata.requested_classification);
        let to = match requested_classification {
            Some(lower) if self.rng.chance(70) => lower,
            // Evidence with grants becomes secret.
            _ if self.is_about_access() && self.rng.chance(50) => Classification::StateSecret,
            _ => self.classification(),
        };
        Some((
            actor,
            ClassifyEvidence { evidence, classification: to, reason: self.reason() }.into(),
        ))
    }

    pub(super) fn extend_retention(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Extend, org_unit.as_deref());
        let current = model.sealed(evidence).map_or(model.now, |it| model.keep_until(it));
        let current = current.as_millis();
        let until = match self.rng.below(5) {
            0 => current + self.rng.within(-1, 2),
            1 => current + self.rng.within(1, 400) * DAY_MS,
            2 => model.now.as_millis() + 36_000 * DAY_MS,
            _ => current + self.rng.within(1, 20 * DAY_MS),
        };
        let until = Timestamp::from_millis(until);
        Some((actor, ExtendRetention { evidence, until, reason: self.reason() }.into()))
    }

    pub(super) fn create_media_copy(&mut self, model: &Model) -> Option<Sent> {
        let (evidence, org_unit) = self.item(model)?;
        let actor = self.able(model, Permission::Copy, org_unit.as_deref());
        let command = CreateMediaCopy {
            package: None,
            evidence,
            blake3: blake3_of(evidence),
            medium: "disc 2026-014".to_owned(),
            location: "safe 2".to_owned(),
            reason: self.reason(),
        };
        Some((actor, command.into()))
    }
}
