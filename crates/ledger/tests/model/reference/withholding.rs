//! What the response to a command shows of a hold or disposition (rule R19).

use custos_core::{
    Actor, EvidenceId,
    records::{EvidenceFilter, Record},
};

use super::{EvidenceLifecycle, Model};

impl Model {
    pub(crate) fn shown_to(&self, actor: &Actor, mut record: Record) -> Record {
        let Some(clearance) = self.person(actor).map(|it| it.clearance) else { return record };
        let is_secret = |id: &EvidenceId| match &self.evidence[id].lifecycle {
            EvidenceLifecycle::Sealed(it) => self.classification_of(it) > clearance,
            EvidenceLifecycle::Destroyed(it) => it.classification > clearance,
            EvidenceLifecycle::Open | EvidenceLifecycle::Aborted => false,
        };
        let names_secret = |EvidenceFilter { evidence, recording, case, .. }: &EvidenceFilter| {
            let segments = self.evidence.values().filter(|it| {
                recording.is_some()
                    && it.put.recording == *recording
                    && self.sealed(it.id).is_some()
            });
            segments.map(|it| &it.id).chain(evidence).any(is_secret)
                || case.as_ref().is_some_and(|it| self.cases[it].classification > clearance)
        };
        let mut steps = Vec::new();
        match &mut record {
            Record::Hold(it) if it.release_requested.is_none() && it.released.is_none() => {}
            Record::Hold(it) if names_secret(&it.target) => {
                it.target = EvidenceFilter::default();
                (it.text, it.reference) = (Some("(classified)".to_owned()), None);
                steps.extend(it.release_requested.iter_mut().chain(&mut it.released));
            }
            // A disposition that can still be cancelled has destroyed and excluded nothing.
            Record::Disposition(it) if it.evidence.iter().any(is_secret) => {
                it.evidence.retain(|id| !is_secret(id));
                steps.push(&mut it.proposed);
                steps.extend(it.approvals.iter_mut().chain(&mut it.cancelled));
            }
            _ => {}
        }
        for step in steps {
            step.reason = "(classified)".to_owned();
        }
        record
    }
}
