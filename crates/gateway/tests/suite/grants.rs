//! Streams under a grant, certificates, and the continuity of recordings.

use custos_codec::RangeVerifier;
use custos_core::{
    Actor, Descriptor, ErasureProfile, ErrorKind, EvidenceId, EvidenceKind, LogIndex, Role, Rule,
    UploadKey,
    records::{
        ApproveGrant, Classification, Clip, CreateGrant, GrantScope, OrgUnit, Person, Record,
        RecordsCommand, RevokeGrant, Station, UpdateOrgUnit, UpdatePerson, UpdateStation,
    },
};
use custos_gateway::{
    GatewayError,
    playback::{StreamRequest, View},
    upload::{OpenUpload, Opened},
};
use custos_ledger::{Command, Envelope, ViewRequest};
use custos_ports::Ledger;
use custos_wire::{CommandParts, WireError};

use crate::rig::{CHUNK, Rig, footage, hash, officer, push_from};

/// An actor with the same permissions as [`officer`].
fn approver() -> Actor {
    Actor { name: "approver".to_owned(), ..officer() }
}

fn parts(request: u8, command: impl Into<RecordsCommand>) -> CommandParts {
    let command = command.into();
    CommandParts { request_id: [request; 16], expected_revision: None, command }
}

async fn execute(
    rig: &Rig,
    actor: &Actor,
    request: u8,
    command: impl Into<RecordsCommand>,
) -> Record {
    let done = rig.gateway.execute(actor, parts(request, command)).await.expect("executed");
    done.1.expect("a record").record
}

fn org_unit() -> UpdateOrgUnit {
    let (id, title) = ("u".to_owned(), "U".to_owned());
    UpdateOrgUnit { org_unit: OrgUnit { id, title, parent: None, active: true } }
}

/// Creates and approves a grant for one view. Returns its ID.
async fn grant(rig: &Rig, holder: &Actor, evidence: EvidenceId) -> String {
    let create = CreateGrant {
        clip: None,
        requested_until: None,
        external_party: None,
        scope: GrantScope::View,
        evidence: vec![evidence],
        case: None,
        range: None,
        purpose: "appeal".to_owned(),
    };
    let Record::Grant(grant) = execute(rig, holder, 1, create).await else { panic!("no grant") };
    let approve = ApproveGrant {
        grant: grant.id.clone(),
        reason: "party to the case".to_owned(),
        valid_until: None,
        max_uses: 1,
    };
    execute(rig, &approver(), 2, approve).await;
    grant.id
}

async fn view(
    rig: &Rig,
    actor: &Actor,
    evidence_id: EvidenceId,
    grant: &str,
) -> Result<View, GatewayError> {
    rig.gateway.open_view(actor, under(evidence_id, grant)).await
}

fn under(evidence_id: EvidenceId, grant: &str) -> ViewRequest {
    let (scope, grant) = (GrantScope::View, Some(grant.to_owned()));
    ViewRequest { evidence_id, start: 0, end: None, purpose: None, scope, grant }
}

/// Continues a view from an offset on. Returns the number of streamed bytes.
async fn resume(
    rig: &Rig,
    evidence_id: EvidenceId,
    grant: &str,
    offset: u64,
) -> Result<(LogIndex, usize), GatewayError> {
    let view = under(evidence_id, grant);
    let request = StreamRequest { view, request_id: Some([77; 16]), resume_offset: Some(offset) };
    let mut view = rig.gateway.open_view(&officer(), request).await?;
    assert_eq!(view.range().start, offset);
    let mut len = 0;
    while let Some(frames) = view.next_frames().await? {
        len += frames.iter().map(|frame| frame.data.len()).sum::<usize>();
    }
    Ok((view.log_index(), len))
}

#[track_caller]
fn check_rejected(error: GatewayError, rule: Rule, field: &str) {
    let error = WireError::from(error);
    assert_eq!((error.kind.is_rejection(), error.rule), (true, Some(rule)), "{error}");
    assert_eq!(error.field.as_deref(), Some(field), "{error}");
}

/// Checks that a stream ends whether or not the client reads on.
async fn check_ended(mut view: View) {
    let watch = view.watch().expect("a view under a grant");
    check_rejected(view.next_frames().await.expect_err("ended"), Rule::R18, "grant");
    check_rejected(watch.ended().await, Rule::R18, "grant");
}

#[tokio::test]
async fn r18_a_stream_ends_when_its_grant_is_revoked() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let bytes = footage(3 * CHUNK);
    let evidence = rig.put(1, &bytes).await.expect("uploaded").evidence_id;
    let grant = grant(&rig, &officer(), evidence).await;
    let mut view = view(&rig, &officer(), evidence, &grant).await.expect("allowed");
    let mut verifier = RangeVerifier::new(hash(&bytes), bytes.len() as u64, view.range());
    for frame in view.next_frames().await.expect("allowed").expect("a chunk") {
        verifier.push(&frame.parents, frame.data).expect("a valid proof");
    }
    let reason = "withdrawn".to_owned();
    execute(&rig, &approver(), 3, RevokeGrant { grant, reason }).await;
    check_ended(view).await;
}

#[tokio::test]
async fn r18_a_stream_ends_when_the_holder_of_its_grant_is_deactivated() {
    check_ended_by(|it| Person { active: false, ..it }).await;
}

#[tokio::test]
async fn r18_a_stream_ends_when_its_grant_is_suspended() {
    check_ended_by(|it| Person { org_unit: "v".to_owned(), ..it }).await;
}

/// Changes the holder of a grant during a stream.
async fn check_ended_by(change: fn(Person) -> Person) {
    let rig = Rig::new(ErasureProfile::P2_1);
    let evidence = rig.put(1, &footage(3 * CHUNK)).await.expect("uploaded").evidence_id;
    execute(&rig, &officer(), 4, org_unit()).await;
    let below = OrgUnit { id: "v".to_owned(), parent: Some("u".to_owned()), ..org_unit().org_unit };
    execute(&rig, &officer(), 7, UpdateOrgUnit { org_unit: below }).await;
    let holder = Actor { name: "rao.yi".to_owned(), role: Role::Reviewer, fingerprint: [3; 32] };
    let person = Person {
        id: holder.name.clone(),
        title: None,
        role: holder.role,
        org_unit: "u".to_owned(),
        certificate_no: None,
        clearance: Classification::StateSecret,
        active: true,
    };
    execute(&rig, &officer(), 5, UpdatePerson { person: person.clone() }).await;
    let grant = grant(&rig, &holder, evidence).await;
    // The playback service streams on behalf of the holder.
    let playback = Actor { name: "player".to_owned(), role: Role::Playback, fingerprint: [4; 32] };
    let mut view = view(&rig, &playback, evidence, &grant).await.expect("allowed");
    view.next_frames().await.expect("allowed").expect("a chunk");
    execute(&rig, &officer(), 6, UpdatePerson { person: change(person) }).await;
    check_ended(view).await;
}

#[tokio::test]
async fn i8_a_stream_ends_when_the_ledger_is_restored() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let evidence = rig.put(1, &footage(3 * CHUNK)).await.expect("uploaded").evidence_id;
    let grant = grant(&rig, &officer(), evidence).await;
    let mut view = view(&rig, &officer(), evidence, &grant).await.expect("allowed");
    view.next_frames().await.expect("allowed").expect("a chunk");
    let restore = Envelope {
        signature: None,
        request_id: [9; 16],
        actor: Actor::system(),
        entry_salt: [9; 16],
        command: Command::RestoreLedger { token: [9; 16], source: "backup 7".to_owned() },
    };
    rig.ledger.submit(restore).await.expect("restored");
    let watch = view.watch().expect("a view under a grant");
    check_rejected(view.next_frames().await.expect_err("ended"), Rule::I8, "ledger");
    check_rejected(watch.ended().await, Rule::I8, "ledger");
}

#[tokio::test]
async fn r18_the_last_use_of_a_grant_streams_all_bytes() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let bytes = footage(2 * CHUNK);
    let evidence = rig.put(1, &bytes).await.expect("uploaded").evidence_id;
    let grant = grant(&rig, &officer(), evidence).await;
    let mut only = view(&rig, &officer(), evidence, &grant).await.expect("allowed");
    let mut len = 0;
    while let Some(frames) = only.next_frames().await.expect("allowed") {
        len += frames.iter().map(|frame| frame.data.len()).sum::<usize>();
    }
    assert_eq!(len, bytes.len());
    let second = view(&rig, &officer(), evidence, &grant).await.err().expect("no uses left");
    check_rejected(second, Rule::R18, "grant");
}

#[tokio::test]
async fn r18_a_view_continues_at_an_offset_as_the_same_use_of_its_grant() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let evidence = rig.put(1, &footage(3 * CHUNK)).await.expect("uploaded").evidence_id;
    let grant = grant(&rig, &officer(), evidence).await;
    let all = resume(&rig, evidence, &grant, 0).await.expect("the only use");
    assert_eq!(all.1, 3 * CHUNK);
    let last_chunk = 2 * CHUNK as u64;
    let rest = resume(&rig, evidence, &grant, last_chunk).await.expect("the same use");
    assert_eq!(rest, (all.0, CHUNK));
    let end = resume(&rig, evidence, &grant, 3 * CHUNK as u64).await.expect("the same use");
    assert_eq!(end, (all.0, 0));
    let error = resume(&rig, evidence, &grant, 3 * CHUNK as u64 + 1).await.expect_err("too far");
    assert_eq!(WireError::from(error).field.as_deref(), Some("resume_offset"));
    let reason = "withdrawn".to_owned();
    execute(&rig, &approver(), 3, RevokeGrant { grant: grant.clone(), reason }).await;
    let error = resume(&rig, evidence, &grant, last_chunk).await.expect_err("revoked");
    check_rejected(error, Rule::R18, "grant");
}

#[tokio::test]
async fn i6_a_repeated_request_id_returns_the_first_result() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let command = parts(9, org_unit());
    let first = rig.gateway.execute(&officer(), command.clone()).await.expect("executed");
    let second = rig.gateway.execute(&officer(), command).await.expect("repeated");
    assert_eq!(first, second);
}

#[tokio::test]
async fn r26_certificates_are_issued_for_active_directory_entries_only() {
    let rig = Rig::new(ErasureProfile::P2_1);
    execute(&rig, &officer(), 1, org_unit()).await;
    let station = |active| Station { id: "dock-1".to_owned(), org_unit: "u".to_owned(), active };
    execute(&rig, &officer(), 2, UpdateStation { station: station(true) }).await;
    let issue = async |role, name: &str| {
        let actor = Actor { role, ..officer() };
        rig.gateway.issue_certificate(&actor, name, "").await.expect_err("no authority")
    };
    let developer = officer().role;
    let error = issue(developer, "dock-1").await;
    assert!(error.to_string().contains("CN dock-1 and OU station"), "{error}");
    check_rejected(error, Rule::R26, "certificate");
    assert_eq!(issue(developer, "dock-2").await.kind(), ErrorKind::NotFound);
    check_rejected(issue(Role::Station, "dock-1").await, Rule::R23, "role");
    // The actor must be in the directory too.
    check_rejected(issue(Role::Administrator, "dock-1").await, Rule::R26, "actor");
    execute(&rig, &officer(), 3, UpdateStation { station: station(false) }).await;
    check_rejected(issue(developer, "dock-1").await, Rule::R26, "name");
}

#[tokio::test]
async fn r5_the_check_of_a_recording_reports_missing_segments() {
    let rig = Rig::new(ErasureProfile::P2_1);
    for number in [1, 2, 4] {
        let mut descriptor = Descriptor::of_kind(EvidenceKind::Video);
        descriptor.recording = Some("R-1".to_owned());
        descriptor.sequence = Some(number);
        let upload_key = UploadKey([u8::try_from(number).expect("small"); 32]);
        let open = OpenUpload { upload_key, descriptor, profile: None };
        let opened = rig.gateway.open_upload(&officer(), open).await.expect("opened");
        let Opened::Upload(mut upload) = opened else { panic!("sealed already") };
        let bytes = footage(10);
        push_from(&mut upload, &bytes, 0).await.expect("uploaded");
        upload.finish(10, hash(&bytes)).await.expect("sealed");
    }
    let check =
        async |actor: Actor, recording| rig.gateway.check_recording(&actor, recording).await;
    let checked = check(officer(), "R-1").await.expect("readable");
    assert_eq!((checked.report.segments, checked.truncated), (3, false));
    let missing = checked.report.findings.iter().filter_map(|found| found.first_number);
    assert_eq!(missing.collect::<Vec<_>>(), [3]);
    let error = check(officer(), "R-2").await.expect_err("no segments");
    assert_eq!(error.kind(), ErrorKind::NotFound);
    // A hidden segment must not look like a gap.
    let station = Actor { name: "dock-9".to_owned(), role: Role::Station, fingerprint: [1; 32] };
    let error = check(station, "R-1").await.expect_err("not permitted");
    check_rejected(error, Rule::R23, "role");
}

/// Stores the application for a clip as another version has completed it, and copies the clip.
async fn copy_clip(content: &[u8], clip: Clip) -> Result<std::ops::Range<u64>, GatewayError> {
    let rig = Rig::new("2+1".parse().expect("a profile"));
    let create = CreateGrant {
        clip: Some(clip),
        requested_until: None,
        external_party: None,
        scope: GrantScope::Copy,
        evidence: vec![rig.put(1, content).await?.evidence_id],
        case: None,
        range: None,
        purpose: "appeal".to_owned(),
    };
    let command = Command::Records { command: Box::new(create.into()), expected_revision: None };
    let (request_id, entry_salt) = ([91; 16], [0; 16]);
    let envelope = Envelope { signature: None, request_id, actor: officer(), entry_salt, command };
    rig.ledger.submit(envelope).await.expect("applied");
    let (grant, reason) = ("G1".to_owned(), "party to the case".to_owned());
    let approve = ApproveGrant { grant: grant.clone(), reason, valid_until: None, max_uses: 1 };
    execute(&rig, &approver(), 92, approve).await;
    Ok(rig.gateway.copy_clip(&officer(), [93; 16], grant, None).await?.layout().covered_ms.clone())
}

#[tokio::test]
async fn r18_a_grant_of_the_first_release_gives_the_clip_whose_hash_it_has() {
    for line in include_str!("clips-0.1.0.txt").lines().skip(1) {
        let fields: Vec<_> = line.split(' ').collect();
        let range = |text: &str| {
            let (start, end) = text.split_once('-').expect("a range");
            start.parse::<u64>().expect("a number")..end.parse().expect("a number")
        };
        let (marked, covered) = (range(fields[2]), range(fields[3]));
        let mut clip = Clip {
            start_ms: marked.start,
            end_ms: marked.end,
            covered_start_ms: covered.start,
            covered_end_ms: covered.end,
            ranges: fields[4..].iter().map(|it| range(it).into()).collect(),
            layout_sha256: Some(fields[1].parse().expect("a hash")),
        };
        let path = format!("{}/../media/tests/{}", env!("CARGO_MANIFEST_DIR"), fields[0]);
        let content = std::fs::read(path).expect(line);
        assert_eq!(copy_clip(&content, clip.clone()).await.expect(line), covered, "{line}");
        clip.layout_sha256.as_mut().expect("a hash").0[0] ^= 1;
        check_rejected(copy_clip(&content, clip).await.expect_err(line), Rule::R18, "grant");
    }
}
