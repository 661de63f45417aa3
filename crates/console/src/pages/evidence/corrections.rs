//! The forms that assign, classify and correct one item.

use axum::response::Response;
use custos_core::{
    Descriptor, EvidenceKind, Timestamp,
    media::Position,
    records::{AssignEvidence, Attribution, ClassifyEvidence, Record, RecordKind, UpdateEvidence},
};
use custos_ledger::tokens::Permission;
use custos_texts::text;
use serde_json::json;

use super::item::Item;
use crate::{
    failure::Failure,
    form::Form,
    page::Page,
    pages::{Permissions, Visit, submission::Submission},
    signing, uploads,
};

/// Without a stage, evidence goes to the one that its case has reached.
pub(crate) async fn assignment(submission: &Submission) -> Result<AssignEvidence, Failure> {
    let form = &submission.form;
    let found = submission.existing(RecordKind::Case, &form.text("case")).await;
    let Some(Some(Record::Case(case))) = Failure::unless_rejected(found)? else {
        return Err(Failure::said("case", "correction-choose-case"));
    };
    Ok(AssignEvidence {
        evidence: form.required("evidence")?,
        case: case.id,
        stage: form.parse("stage")?.unwrap_or(case.stage),
        reason: form.optional("reason"),
    })
}

pub(crate) async fn assign(submission: Submission) -> Result<Response, Failure> {
    let (page, command) = (&submission.visit.page, assignment(&submission).await?);
    let place = format!("{} · {}", command.case, page.name(command.stage));
    let message = text!(page.language, "correction-assigned", place);
    submission.send(vec![(command.into(), None)], |_| json!({ "message": message })).await
}

pub(crate) fn classification(form: &Form) -> Result<ClassifyEvidence, Failure> {
    Ok(ClassifyEvidence {
        evidence: form.required("evidence")?,
        classification: form.required("classification")?,
        reason: form.text("reason"),
    })
}

pub(crate) async fn classify(submission: Submission) -> Result<Response, Failure> {
    let (page, command) = (&submission.visit.page, classification(&submission.form)?);
    let respond = |records: &[Record]| match records {
        [Record::Evidence(it)] if it.requested_classification.is_some() => {
            json!({ "message": lowering_waits(page) })
        }
        _ => json!({ "message": signing::confirmation(page, records) }),
    };
    submission.send(vec![(command.into(), None)], respond).await
}

pub(crate) fn lowering_waits(page: &Page) -> &'static str {
    page.t("correction-lowering-waits")
}

impl Permissions {
    /// Whether the viewer can be the second person who lowers a classification.
    pub(crate) fn may_confirm(&self, page: &Page, request: &Attribution) -> bool {
        self.has(Permission::Declassify)
            && page.viewer.iter().all(|it| it.actor.name != request.actor)
    }
}

/// Returns the texts of a descriptor that the form has, with their fields.
fn texts_of(it: &mut Descriptor) -> Vec<(&'static str, &mut Option<String>)> {
    let mut texts = vec![
        ("location", &mut it.location),
        ("note", &mut it.note),
        ("recorder", &mut it.recorder),
        ("landmark", &mut it.landmark),
    ];
    if !it.kind.is_audio_visual() {
        texts.extend([("document", &mut it.document), ("signed_by", &mut it.signed_by)]);
    }
    if it.kind == EvidenceKind::Electronic {
        texts.extend([
            ("source", &mut it.source),
            ("recipient", &mut it.recipient),
            ("consent", &mut it.consent),
        ]);
    }
    texts
}

impl Item {
    /// Returns the values with which the form for a correction starts.
    pub(crate) fn correctable(&self) -> Vec<(&'static str, String)> {
        let mut it = self.descriptor.clone();
        let others = [
            ("revision", self.evidence.metadata.as_ref().map(|it| it.version.to_string())),
            ("officers", Some(it.officers.join(","))),
            ("captured_at", it.captured_at.map(|it| it.to_string())),
            ("notice_at_ms", it.notice_at_ms.map(|it| Position(it).to_string())),
            ("screenshot", it.screenshot.map(|it| it.to_string())),
        ];
        let texts = texts_of(&mut it).into_iter().map(|(field, text)| (field, text.take()));
        texts.chain(others).filter_map(|(field, value)| Some((field, value?))).collect()
    }
}

/// What was not edited stays exactly as it is, although a form trims texts and has no seconds.
pub(crate) async fn correct(submission: Submission) -> Result<Response, Failure> {
    let Submission { visit: Visit { console, actor, .. }, form } = &submission;
    let evidence = form.required("evidence")?;
    let mut it = console.gateway.evidence(actor, evidence).await?.current_descriptor().clone();
    for (field, text) in texts_of(&mut it) {
        if text.as_deref().unwrap_or_default().trim() != form.text(field) {
            *text = form.optional(field);
        }
    }
    if form.text("officers") != it.officers.join(",") {
        it.officers = uploads::officers(console, actor, &form.text("officers")).await?;
    }
    move_capture(&mut it, form.parse("captured_at")?);
    if it.kind.is_audio_visual() {
        it.notice_at_ms = form.parse::<Position>("notice_at_ms")?.map(|it| it.0);
    }
    if it.kind == EvidenceKind::Electronic {
        it.screenshot = form.parse("screenshot")?;
    }
    submission.save(UpdateEvidence { evidence, descriptor: it, reason: form.text("reason") }).await
}

/// The capture keeps its length.
fn move_capture(descriptor: &mut Descriptor, start: Option<Timestamp>) {
    let [old, new] = [descriptor.captured_at, start].map(|it| it.map(Timestamp::as_millis));
    if old.map(|it| it.div_euclid(60_000)) != new.map(|it| it.div_euclid(60_000)) {
        let moved = |end: Timestamp| Some(Timestamp::from_millis(end.as_millis() + new? - old?));
        descriptor.captured_until = descriptor.captured_until.and_then(moved);
        descriptor.captured_at = start;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_capture_keeps_its_seconds_unless_it_is_moved_and_always_its_length() {
        let at = |seconds: i64| Some(Timestamp::from_millis(seconds * 1000));
        let mut it = Descriptor::of_kind(EvidenceKind::Video);
        (it.captured_at, it.captured_until) = (at(75), at(100));
        for (start, expected) in
            [(at(60), (at(75), at(100))), (at(600), (at(600), at(625))), (None, (None, None))]
        {
            move_capture(&mut it, start);
            assert_eq!((it.captured_at, it.captured_until), expected);
        }
    }
}
