//! Redactions, from the application to its answer.

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceId, EvidenceKind, ParameterKey, RejectionCode as Code,
    Sha256Hash,
    derived::{DerivedKind, JobCounts, JobKind, JobState},
    records::{Classification, CreateGrant, ExternalParty, GrantScope, Setting},
    redaction::{RedactionState as State, RedactionStep as Step, *},
    tasks::WorkList,
};
use custos_ledger::{
    Envelope, Kv, KvRead, ReadAs, check_successor,
    derived::*,
    maintenance::PROTOCOL_3,
    standing::Obstacle,
    tasks::ListTasks,
    tokens::{CreateLink, GetToken, LinkTarget, OpenLink, id_of},
};
use sha2::{Digest, Sha256};

use crate::{
    agency::*,
    derived::{scene, worker},
    references::upgrade_to,
    settings::set,
    tokens::run,
    world::station,
};

const RENDER: Step = Step::Render { revision: None };
const SUBMIT: Step = Step::Submit { grant: None, revision: None };
/// The custody log has the hash of these bytes, so they must never change.
const PLAN: &str = concat!(
    r#"{"start_ms":0,"end_ms":null,"label":"魏\"明","masks":[{"kind":"face","reason":"minor","#,
    r#""start_ms":5,"end_ms":900,"picture":{"width":64,"height":48},"#,
    r#""key_frames":[{"at_ms":5,"x":1,"y":-2,"width":30,"height":20}]}]}"#,
    "\n"
);

/// Returns one mask at `x`, and one that is switched off.
pub(crate) fn draft(x: i32) -> Draft {
    let face = Mask {
        start_ms: 5,
        end_ms: Some(900),
        picture: Some(PictureSize { width: 64, height: 48 }),
        key_frames: vec![KeyFrame { at_ms: 5, x, y: -2, width: 30, height: 20 }],
        doubtful_ms: vec![400],
        ..Mask::new("neighbour", MaskKind::Face, MaskReason::Minor)
    };
    let applicant = Mask { id: "applicant".to_owned(), off: true, ..face.clone() };
    Draft { label: Some("魏\"明".to_owned()), masks: vec![face, applicant] }
}

fn save(x: i32) -> Step {
    Step::Save { draft: draft(x), revision: None }
}

fn start(original: EvidenceId, grant: Option<&str>) -> StartRedaction {
    StartRedaction { original, start_ms: 0, end_ms: None, grant: grant.map(str::to_owned) }
}

/// Returns a video with the application `G1` and its redaction `RD1`, which has masks.
fn started() -> (Agency, EvidenceId) {
    let (mut agency, video) = scene();
    let party =
        ExternalParty { name: "魏明".into(), contact: None, relationship: "party".into() };
    let (external_party, scope) = (Some(party), GrantScope::Original);
    agency.done(&custodian(), CreateGrant { external_party, scope, ..application(video) });
    agency.released(&custodian(), start(video, Some("G1")));
    agency.step(save(1)).expect("saved");
    (agency, video)
}

impl Agency {
    fn step_as(&mut self, actor: &Actor, id: &str, step: Step) -> Result<(), Code> {
        run(self, actor, AdvanceRedaction { redaction: id.to_owned(), step })
    }

    fn step(&mut self, step: Step) -> Result<(), Code> {
        self.step_as(&custodian(), "RD1", step)
    }

    fn redaction_as(&self, reader: Actor, id: &str) -> Result<RedactionDetails, Code> {
        let query = GetRedaction { id: id.to_owned(), now: self.now };
        self.query(ReadAs { reader, query }).map(|it| it.expect("found"))
    }

    fn redaction(&self, id: &str) -> Redaction {
        self.redaction_as(head(), id).expect("readable").redaction
    }

    fn work(&mut self, kind: DerivedKind) -> EvidenceId {
        let held = self.claim(kind.job().expect("a job")).expect("assigned");
        let seal = self.open_file(&worker(), held.original, kind, Some(held)).expect("opened");
        run(self, &worker(), seal.clone()).expect("sealed");
        self.report(held, JobState::Done, "").expect("done");
        seal.id
    }

    fn submitted(&mut self) -> EvidenceId {
        self.step(RENDER).expect("queued");
        let copy = self.work(DerivedKind::RedactedCopy);
        self.step(SUBMIT).expect("submitted");
        copy
    }

    fn release_as_head(&mut self, grant: &str) -> Result<(), (Code, String)> {
        self.execute(&head(), records(approval(grant))).map(drop).map_err(|it| (it.code, it.field))
    }

    fn released_copy(&mut self) -> EvidenceId {
        let copy = self.submitted();
        self.view_under(&head(), copy, None).expect("watched");
        self.release_as_head("G1").expect("released");
        copy
    }

    fn next_steps(&self) -> Vec<String> {
        let query = ListTasks::new(WorkList::Redactions, self.now);
        let tasks = self.query(ReadAs { reader: custodian(), query }).expect("listed").tasks;
        assert!(tasks.iter().all(|it| it.time == Some(self.grant("G1").response_due)));
        tasks.into_iter().flat_map(|it| it.causes).collect()
    }
}

#[test]
fn r27_i8_a_second_person_releases_only_the_copy_that_they_have_watched() {
    let (mut agency, video) = started();
    let [waits, unwatched] = ["grant", "copy"].map(|it| Err((Code::InvalidState, it.to_owned())));
    assert_eq!(agency.next_steps(), ["to-redact"]);
    assert_eq!(agency.release_as_head("G1"), waits, "that would disclose the original");
    assert_eq!(agency.step(SUBMIT), Err(Code::InvalidState));
    let first = agency.submitted();
    assert_eq!(agency.next_steps(), ["to-release"]);
    assert_eq!(agency.step(save(2)), Err(Code::InvalidState));
    agency.view_under(&head(), video, None).expect("watched");
    assert_eq!(agency.release_as_head("G1"), unwatched);
    agency.view_under(&head(), first, None).expect("watched");
    agency.step_as(&head(), "G1", Step::Return { reason: "a plate".into() }).expect("returned");
    assert_eq!(agency.release_as_head("G1"), waits);

    let returned = agency.kv.clone();
    for (editor, expected) in
        [(head(), Err((Code::SelfApproval, "actor".to_owned()))), (custodian(), Ok(()))]
    {
        agency.kv = returned.clone();
        agency.step_as(&editor, "RD1", save(2)).expect("saved");
        assert_eq!(agency.step(SUBMIT), Err(Code::InvalidState), "the copy has the old masks");
        let second = agency.submitted();
        assert_eq!(agency.release_as_head("G1"), expected.clone().and(unwatched.clone()));
        agency.view_under(&head(), second, None).expect("watched");
        assert_eq!(agency.release_as_head("G1"), expected);
    }
    assert_eq!(agency.next_steps(), ["to-deliver"]);
    agency.done(&custodian(), application(first));
    assert_eq!(agency.release_as_head("G2"), waits, "nobody has released the first copy");
}

#[test]
fn r19_the_grant_and_its_link_open_nothing_but_the_copy() {
    let (mut agency, video) = started();
    let kinds = [DerivedKind::ViewingCopy, DerivedKind::Poster, DerivedKind::Transcript];
    let mut others = kinds.map(|it| agency.make(video, it)).to_vec();
    others.extend([video, agency.work(DerivedKind::Proposals)]);
    let copy = agency.released_copy();
    assert_eq!(
        (agency.grant("G1").evidence, agency.grant("G1").scope),
        (vec![copy], GrantScope::Copy)
    );
    let link = |evidence_id| {
        let (grant, code) = (Some("G1".to_owned()), Some(id_of("code")));
        let purpose = "answer".to_owned();
        let target = LinkTarget { evidence_id, range: None, purpose, grant, session: None, code };
        CreateLink { id: id_of("s"), target, valid_seconds: 0 }
    };
    for id in others {
        assert_eq!(run(&mut agency, &custodian(), link(id)), Err(Code::GrantScopeExceeded));
        assert_eq!(agency.view_under(&playback(), id, Some("G1")), Err(Code::GrantScopeExceeded));
    }
    let read = |kinds: &[DerivedKind], grant| ReadDerived {
        originals: vec![video, copy],
        kinds: kinds.to_vec(),
        grant,
    };
    assert_eq!(agency.released(&custodian(), read(&kinds[1..], Some("G1".into()))).files, []);
    for kind in [DerivedKind::RedactedCopy, DerivedKind::Proposals] {
        assert_eq!(run(&mut agency, &head(), read(&[kind], None)), Err(Code::InvalidValue));
    }
    run(&mut agency, &custodian(), link(copy)).expect("created");
    assert_eq!((agency.redaction("RD1").state, agency.next_steps()), (State::Answered, vec![]));
    run(
        &mut agency,
        &custodian(),
        OpenLink { link: id_of("s"), code: id_of("code"), visitor: None },
    )
    .expect("opened");
    let access = agency.query(GetToken { secret: "s".to_owned(), now: agency.now }).expect("valid");
    assert_eq!(access.view.expect("entered").record.evidence_id, copy);
    assert_eq!((access.derivatives, access.derived), (None, vec![]));
}

#[test]
fn i3_i4_a_release_is_bound_in_the_log_and_stays_until_the_original_is_destroyed() {
    let (mut agency, video) = started();
    let unreleased = agency.kv.clone();
    let copy = agency.released_copy();
    let details = agency.redaction_as(head(), &copy.to_string()).expect("readable");
    assert_eq!(details.plan().to_json(), PLAN);
    let entry = agency.entry(details.redaction.release_index.expect("released"));
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::Related, Some(video)));
    assert!(entry.actor.expect("disclosed").starts_with(&head().name));
    let file = details.redaction.copy.expect("rendered");
    for bound in [
        (ParameterKey::Tag, format!("masks:{}", Sha256Hash(Sha256::digest(PLAN).into()))),
        (ParameterKey::Tag, format!("blake3:{}", file.blake3)),
        (ParameterKey::Source, format!("blake3:{}", file.original_blake3)),
        (ParameterKey::Name, "tool 1".to_owned()),
        (ParameterKey::Person, custodian().name),
        (ParameterKey::Reason, "minor".to_owned()),
    ] {
        assert!(entry.parameters.0.contains(&bound), "{bound:?}");
    }
    let reason = || "changed my mind".to_owned();
    for step in
        [save(2), RENDER, Step::Return { reason: reason() }, Step::Cancel { reason: reason() }]
    {
        assert_eq!(agency.step(step), Err(Code::InvalidState));
    }
    let released = agency.kv.clone();
    assert_eq!(check_successor(&unreleased, &released), Ok(()));
    let stored = released.scan(&[0xc7], &[0xc8], 9);
    assert_eq!(stored.len(), 5);
    for (key, _) in stored {
        let mut later = released.clone();
        later.delete(&key);
        check_successor(&released, &later).expect_err("a snapshot has lost a part");
    }
    agency.pass_days(731);
    agency.destroyed(&[video]);
    assert_eq!(agency.view_under(&head(), copy, None), Err(Code::EvidenceDestroyed));
    assert_eq!(agency.kv.scan(&[0xc7, 1], &[0xc8], 9), []);
    assert_eq!(check_successor(&released, &agency.kv), Ok(()));
}

#[test]
fn a_copy_of_earlier_masks_cannot_be_sealed() {
    let (mut agency, video) = started();
    agency.step(RENDER).expect("queued");
    let id = agency.claim(JobKind::Redaction).expect("assigned");
    let plan = |reader| agency.query(ReadAs { reader, query: GetPlan { id, now: agency.now } });
    assert_eq!([plan(worker()), plan(head())], [Ok(PLAN.to_owned()), Err(Code::InvalidState)]);
    let seal =
        agency.open_file(&worker(), video, DerivedKind::RedactedCopy, Some(id)).expect("opened");
    agency.step(save(2)).and_then(|()| agency.step(RENDER)).expect("queued again");
    assert_eq!(run(&mut agency, &worker(), seal), Err(Code::InvalidState));
    assert_eq!(agency.report(id, JobState::Running, ""), Err(Code::InvalidState));
    agency.report(id, JobState::Failed, "cancelled").expect("ended");
    agency.pass_lease();
    let copy = agency.work(DerivedKind::RedactedCopy);
    assert_eq!(agency.redaction("RD1").copy.map(|it| it.id), Some(copy));
}

#[test]
fn the_redactions_of_an_item_take_turns_and_fail_separately() {
    let (mut agency, video) = started();
    for _ in 0..2 {
        let second = agency.released(&custodian(), start(video, None)).redaction;
        assert_eq!(second.expect("started").id, "RD2");
    }
    for _ in 0..ATTEMPTS_MAX {
        agency.claim(JobKind::Detection).expect("assigned");
        agency.pass_lease();
    }
    let file = agency.work(DerivedKind::Proposals);
    let failed = agency.redaction("RD1").detection.expect("a job");
    assert_eq!((failed.state, &*failed.code), (JobState::Failed, "worker-lost"));
    assert!(failed.detail.contains("stopped"), "{failed:?}");
    assert_eq!(agency.redaction("RD2").proposals, Some(file));
    assert_eq!(agency.claim(JobKind::Detection), None);

    let idle = agency.counts();
    agency.step(RENDER).expect("queued");
    let held = agency.claim(JobKind::Redaction).expect("assigned");
    agency.report(held, JobState::Failed, "crashed").expect("ended");
    assert_eq!(agency.redaction("RD1").state, State::Draft);
    agency.step(Step::Detect).and_then(|()| agency.step(RENDER)).expect("queued again");
    assert_eq!(agency.counts(), JobCounts { queued: idle.queued + 2, ..idle });
    agency.done(&head(), denial("G1"));
    assert_eq!((agency.redaction("RD1").state, agency.counts()), (State::Cancelled, idle));
}

#[test]
fn r19_steps_need_the_role_the_clearance_the_revision_and_an_allowed_reason() {
    let (mut agency, video) = started();
    agency.work(DerivedKind::Proposals);
    let proposals = || ReadProposals { redaction: "RD1".to_owned() };
    for actor in [officer(), auditor(), administrator(), worker()] {
        let denied = Err(Code::PermissionDenied);
        assert_eq!(run(&mut agency, &actor, start(video, None)), denied);
        assert_eq!(agency.step_as(&actor, "RD1", save(2)), denied);
        assert_eq!(run(&mut agency, &actor, proposals()), denied);
        assert_eq!(agency.last_entry().action, CustodyEvent::Rejected);
    }
    assert_eq!(agency.redaction_as(administrator(), "RD1").expect("read").draft, Draft::default());
    let document = agency.put(&station(), Descriptor::of_kind(EvidenceKind::Document)).evidence_id;
    let other = agency.sealed_in_case("C-1").evidence_id;
    for (command, code) in [
        (start(document, None), Code::InvalidValue),
        (start(other, Some("G1")), Code::InvalidReference),
        (StartRedaction { start_ms: 1, ..start(video, Some("G1")) }, Code::InvalidReference),
        (StartRedaction { end_ms: Some(0), ..start(video, None) }, Code::OutOfRange),
    ] {
        assert_eq!(run(&mut agency, &custodian(), command), Err(code));
    }
    let stale = |x| Step::Save { draft: draft(x), revision: Some(0) };
    assert_eq!(
        [stale(1), stale(2)].map(|it| agency.step(it)),
        [Ok(()), Err(Code::RevisionMismatch)]
    );
    assert_eq!(agency.step(save(i32::MIN)), Err(Code::InvalidValue));
    agency.done(&administrator(), set(Setting::RedactForMinor, false));
    assert_eq!(agency.step(RENDER), Err(Code::PolicyNotAllowed));
    agency.done(&head(), classify(video, Classification::StateSecret));
    assert_eq!(run(&mut agency, &custodian(), proposals()), Err(Code::ClearanceTooLow));
    assert_eq!(agency.redaction_as(custodian(), "RD1"), Err(Code::ClearanceTooLow));
}

#[test]
fn i10_the_largest_draft_fits_into_a_command_of_an_editor() {
    let (late, width, height) = (TIME_MS_MAX - 99, PIXELS_MAX, PIXELS_MAX);
    let mask = |number: usize| Mask {
        off: true,
        start_ms: late,
        end_ms: Some(late),
        picture: Some(PictureSize { width, height }),
        key_frames: (late..)
            .map(|at_ms| KeyFrame { at_ms, x: -65_535, y: -65_535, width, height })
            .take((KEY_FRAMES_MAX + number) / MASKS_MAX)
            .collect(),
        ..Mask::new(format!("{number:MASK_ID_BYTES_MAX$}"), MaskKind::Area, MaskReason::StateSecret)
    };
    let draft = Draft { label: None, masks: (0..MASKS_MAX).map(mask).collect() };
    assert_eq!(draft.check(), Ok(()));
    let command =
        AdvanceRedaction { redaction: "RD1".into(), step: Step::Save { draft, revision: None } };
    for (actor, fits) in [(custodian(), true), (officer(), false)] {
        let (request_id, entry_salt, command) = ([1; 16], [2; 16], command.clone().into());
        let envelope = Envelope { request_id, actor, entry_salt, signature: None, command };
        assert_eq!(envelope.encode_checked().is_ok(), fits);
    }
}

#[test]
fn a_longer_id_of_a_mask_is_not_sent_to_members_that_would_reject_it() {
    let protocols = [8, 9].map(|characters| {
        let masks = vec![Mask::new("名".repeat(characters), MaskKind::Mute, MaskReason::Minor)];
        let step = Step::Save { draft: Draft { label: None, masks }, revision: None };
        custos_ledger::Command::from(AdvanceRedaction { redaction: "RD1".into(), step }).protocol()
    });
    assert_eq!(protocols, [2, PROTOCOL_3]);
}

/// Returns a video under protocol 2 whose application `G1` has lost the redaction of a part.
fn given_up() -> (Agency, EvidenceId) {
    let (mut agency, video) = scene();
    agency.done(&custodian(), crate::standing::share(video));
    let part = StartRedaction { start_ms: 2000, end_ms: Some(4000), ..start(video, Some("G1")) };
    agency.released(&custodian(), part);
    agency.step(Step::Cancel { reason: "too many people".to_owned() }).expect("given up");
    (agency, video)
}

#[test]
fn r19_an_application_keeps_its_part_and_its_need_for_a_redaction() {
    let (mut agency, video) = given_up();
    upgrade_to(&mut agency, PROTOCOL_3);
    for id in ["RD2", "RD3"] {
        assert_eq!(agency.release_as_head("G1"), Err((Code::InvalidState, "grant".to_owned())));
        let shown = agency.standing("G1").given_up.expect("shown");
        assert_eq!(shown.reason.as_deref(), Some("too many people"));
        agency.released(&custodian(), start(video, Some("G1")));
        let again = agency.redaction(id);
        assert_eq!((again.start_ms, again.end_ms), (2000, Some(4000)));
        assert_eq!(agency.standing("G1").obstacle, None);
        let cancel = Step::Cancel { reason: "too many people".to_owned() };
        agency.step_as(&custodian(), id, cancel).expect("given up");
    }
    agency.done(&head(), denial("G1"));
}

#[test]
fn r19_the_upgrade_voids_a_grant_that_was_approved_without_its_redaction() {
    let (mut agency, video) = given_up();
    agency.release_as_head("G1").expect("protocol 2 accepts it");
    agency.view_under(&custodian(), video, Some("G1")).expect("and delivers the original");
    upgrade_to(&mut agency, PROTOCOL_3);
    assert_eq!(agency.view_under(&custodian(), video, Some("G1")), Err(Code::GrantInactive));
    assert_eq!(agency.standing("G1").obstacle, Some(Obstacle::RedactionGivenUp));
    agency.release_as_head("G1").expect_err("no approval helps");
}

#[test]
fn r19_a_released_copy_is_suspended_with_its_original_and_keeps_its_release() {
    let (mut agency, video) = started();
    upgrade_to(&mut agency, PROTOCOL_3);
    let copy = agency.released_copy();
    let released = agency.redaction("RD1").release_index;
    agency.done(&head(), classify(video, Classification::Privacy));
    assert_eq!(agency.view_under(&custodian(), copy, Some("G1")), Err(Code::GrantInactive));
    agency.release_as_head("G1").expect("approved again");
    agency.view_under(&custodian(), copy, Some("G1")).expect("works");
    assert_eq!(agency.view_under(&custodian(), video, Some("G1")), Err(Code::GrantScopeExceeded));
    assert_eq!(agency.redaction("RD1").release_index, released);
}
