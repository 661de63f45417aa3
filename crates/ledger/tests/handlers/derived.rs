//! Derived files and the queue of the media workers.

use custos_core::{
    Actor, ChunkSize, CustodyEvent, Descriptor, ErasureProfile, EvidenceId, EvidenceKind, LogIndex,
    PlacementGroupId, RejectionCode as Code, RemovalReason, Role, UploadSession,
    derived::{Derivation, Derivatives, DerivedKind, JobCounts, JobKind, JobState},
    media::{FileProperties, Format},
    records::{ByteRange, Classification, CreateGrant, GrantScope, HoldReason, Setting},
};
use custos_ledger::{
    Command, GetShardPolicy, LedgerQuery, ListEntries, ListEvidence, Outcome, Query, QueryResponse,
    ReadAs, check_successor,
    derived::*,
    feed::{self, Event},
    holdings::Written,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    tokens::{CreateLink, GetToken, LinkTarget, id_of},
};

use crate::{
    agency::*,
    settings::{self, set},
    tokens::run,
    world::{
        WRAPPED_KEY, World, ask, complete, has_wrapped_key, id, numbered_id, parts, policy, station,
    },
};

const LEASE_SECONDS: u32 = 30;

pub(crate) fn worker() -> Actor {
    Actor { name: "media/a".to_owned(), role: Role::Playback, fingerprint: [4; 32] }
}

/// Returns an agency and a video of its case `C-1`.
pub(crate) fn scene() -> (Agency, EvidenceId) {
    let mut agency = settings::agency();
    agency.create_case("C-1");
    let video = agency.sealed_in_case("C-1").evidence_id;
    (agency, video)
}

impl Agency {
    /// Asks as a gateway in another process does. The response can have keys.
    pub(crate) fn query<Q: LedgerQuery>(&self, query: Q) -> Result<Q::Response, Code> {
        let query = Query::decode(&query.into_query().encode()).expect("decodes");
        let response = custos_ledger::query(&self.kv, &query).map_err(|it| it.code)?;
        Ok(Q::from_response(QueryResponse::decode(&response.encode()).expect("decodes"))
            .expect("its response"))
    }

    pub(crate) fn released(
        &mut self,
        actor: &Actor,
        command: impl Into<Command>,
    ) -> DerivedOutcome {
        let sent = self.execute(actor, command.into()).expect("accepted").encode();
        *Box::try_from(Outcome::decode(&sent).expect("decodes")).expect("its outcome")
    }

    fn new_claim(&self, kinds: &[JobKind]) -> ClaimJob {
        ClaimJob {
            nonce: (self.history.len() as u128).to_be_bytes(),
            host: "host".to_owned(),
            kinds: JobKind::ALL.to_vec(),
            problems: Vec::new(),
            requested: kinds.to_vec(),
            background: kinds.to_vec(),
            lease_seconds: LEASE_SECONDS,
        }
    }

    pub(crate) fn claim(&mut self, kind: JobKind) -> Option<AssignmentId> {
        self.released(&worker(), self.new_claim(&[kind])).assignment.map(|it| it.id)
    }

    fn request(&mut self, original: EvidenceId, kind: JobKind, retry: bool) {
        run(self, &head(), RequestJob { original, kind, grant: None, retry }).expect("accepted");
    }

    pub(crate) fn report(
        &mut self,
        assignment: AssignmentId,
        state: JobState,
        code: &str,
    ) -> Result<(), Code> {
        let (code, detail) = (code.to_owned(), String::new());
        run(self, &worker(), UpdateJob { assignment, state, percent: 50, code, detail })
    }

    pub(crate) fn assignment(
        &self,
        reader: Actor,
        id: AssignmentId,
    ) -> Result<Option<Assignment>, Code> {
        self.query(ReadAs { reader, query: GetAssignment { id, now: self.now } })
    }

    fn derivatives(&self, reader: Actor, id: EvidenceId) -> Option<Derivatives> {
        let query = GetDerivatives { evidence: vec![id], grant: None, now: self.now };
        ask(&self.kv, ReadAs { reader, query }).pop()
    }

    /// Returns state, attempts and code.
    fn job(&self, id: EvidenceId, kind: JobKind) -> String {
        let job = self.derivatives(head(), id).expect("readable").job(kind).expect("a job").clone();
        format!("{} {} {}", job.state, job.attempts, job.code).trim().to_owned()
    }

    pub(crate) fn counts(&self) -> JobCounts {
        ask(&self.kv, GetMediaStatus { now: self.now }).jobs
    }

    /// Opens a file, and returns the command that seals it.
    pub(crate) fn open_file(
        &mut self,
        actor: &Actor,
        original: EvidenceId,
        kind: DerivedKind,
        assignment: Option<AssignmentId>,
    ) -> Result<SealDerived, Code> {
        let id = numbered_id(self.history.len());
        let session = Box::new(UploadSession {
            evidence_id: id,
            actor: actor.clone(),
            descriptor: Descriptor::of_kind(EvidenceKind::Video),
            opened_at: self.now,
            profile: ErasureProfile::P4_2,
            chunk_size: ChunkSize::DEFAULT,
            placement_group: PlacementGroupId(3),
            retain_until: self.now.plus_days(9999),
        });
        run(
            self,
            actor,
            OpenDerived { original, kind, assignment, session, wrapped_key: WRAPPED_KEY.to_vec() },
        )?;
        let origin = Origin {
            original,
            derivation: Derivation::new(kind, "a/b", "tool 1", "-q 2").with_timeline(),
        };
        Ok(SealDerived { id, origin, parts: Box::new(parts(500)), holdings: Vec::new() })
    }

    /// Starts a job, and opens its file.
    fn begin(&mut self, original: EvidenceId, kind: DerivedKind) -> (AssignmentId, SealDerived) {
        let job = kind.job().expect("a worker makes it");
        self.request(original, job, false);
        let assignment = self.claim(job).expect("assigned");
        (assignment, self.open_file(&worker(), original, kind, Some(assignment)).expect("opened"))
    }

    pub(crate) fn make(&mut self, original: EvidenceId, kind: DerivedKind) -> EvidenceId {
        let (assignment, seal) = self.begin(original, kind);
        run(self, &worker(), seal.clone()).expect("sealed");
        self.report(assignment, JobState::Done, "").expect("done");
        seal.id
    }

    fn deletion(&self, id: EvidenceId) -> Option<RemovalReason> {
        ask(&self.kv, GetShardPolicy(id)).deletion.map(|it| it.reason)
    }

    pub(crate) fn view_under(
        &mut self,
        actor: &Actor,
        id: EvidenceId,
        grant: Option<&str>,
    ) -> Result<(), Code> {
        run(self, actor, read(id, GrantScope::View, grant))
    }

    pub(crate) fn files_for(
        &mut self,
        actor: &Actor,
        originals: &[EvidenceId],
        kind: DerivedKind,
    ) -> usize {
        let command = ReadDerived { originals: originals.to_vec(), kinds: vec![kind], grant: None };
        self.released(actor, command).files.len()
    }

    pub(crate) fn pass_lease(&mut self) {
        self.now = self.now.plus_seconds(LEASE_SECONDS.into());
    }
}

#[test]
fn stored_evidence_is_assigned_once_with_requests_first_and_then_the_newest() {
    let (mut agency, oldest) = scene();
    let [requested, newest] = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    let document = agency.put(&station(), Descriptor::of_kind(EvidenceKind::Document)).evidence_id;
    assert_eq!(agency.job(oldest, JobKind::Pictures), "queued 0 no-worker");
    assert_eq!(agency.derivatives(head(), document).expect("readable").jobs, []);
    agency.request(requested, JobKind::Pictures, false);
    for expected in [requested, newest, oldest] {
        let claim = agency.new_claim(&[JobKind::Pictures]);
        let (first, entry) = (agency.released(&worker(), claim.clone()), agency.last_entry());
        assert_eq!(first.assignment.as_ref().map(|it| it.id.original), Some(expected));
        assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::Viewed, Some(expected)));
        assert_eq!(
            (agency.released(&worker(), claim), agency.last_entry()),
            (first, entry),
            "a retry"
        );
    }
    assert_eq!([JobKind::Pictures, JobKind::ViewingCopy].map(|it| agency.claim(it)), [None; 2]);
    assert_eq!(agency.counts(), JobCounts { running: 3, queued: 3, ..JobCounts::default() });
    for (kind, is_due) in [(JobKind::Pictures, false), (JobKind::Transcript, true)] {
        let query = IsClaimDue { claim: agency.new_claim(&[kind]), now: agency.now };
        assert_eq!(agency.query(ReadAs { reader: worker(), query }), Ok(is_due));
    }
}

#[test]
fn i8_only_the_holder_of_an_assignment_reads_and_stores() {
    let (mut agency, video) = scene();
    let claim = agency.new_claim(JobKind::ALL);
    for actor in [head(), playback(), Actor::system()] {
        assert_eq!(run(&mut agency, &actor, claim.clone()), Err(Code::PermissionDenied));
    }
    assert_eq!(run(&mut Agency::new(), &worker(), claim), Err(Code::InvalidState), "protocol 1");
    let (held, seal) = agency.begin(video, DerivedKind::Poster);
    let other = agency.sealed_in_case("C-1").evidence_id;
    let stranger = Actor { name: "media/b".to_owned(), ..worker() };
    assert!(agency.assignment(worker(), held).is_ok());
    assert_eq!(agency.assignment(stranger.clone(), held), Err(Code::InvalidState));
    assert_eq!(
        agency.assignment(worker(), AssignmentId { original: other, ..held }),
        Err(Code::InvalidState)
    );
    assert_eq!(agency.view_under(&worker(), video, None), Err(Code::PermissionDenied));
    for (actor, original, kind, held) in [
        (worker(), other, DerivedKind::Poster, Some(held)),
        (worker(), video, DerivedKind::Transcript, Some(held)),
        (head(), video, DerivedKind::Poster, None),
    ] {
        assert_eq!(agency.open_file(&actor, original, kind, held), Err(Code::PermissionDenied));
    }
    assert_eq!(run(&mut agency, &stranger, seal.clone()), Err(Code::NotOwner));
    let as_evidence =
        Command::Seal { evidence_id: seal.id, parts: parts(500), written: Written::default() };
    assert_eq!(run(&mut agency, &worker(), as_evidence), Err(Code::InvalidState));
}

#[test]
fn a_job_outlives_its_worker_and_fails_after_three_attempts() {
    let (mut agency, video) = scene();
    let (lost, poster) = agency.begin(video, DerivedKind::Poster);
    run(&mut agency, &worker(), poster).expect("sealed");
    let sprite =
        agency.open_file(&worker(), video, DerivedKind::Sprite, Some(lost)).expect("opened");
    agency.pass_lease();
    assert_eq!(agency.job(video, JobKind::Pictures), "queued 1 worker-lost");
    let second = agency.claim(JobKind::Pictures).expect("assigned again");
    assert_eq!(agency.deletion(sprite.id), Some(RemovalReason::AbortedUpload));
    assert_eq!(run(&mut agency, &worker(), sprite), Err(Code::InvalidState));
    assert_eq!(agency.report(lost, JobState::Done, ""), Err(Code::InvalidState));
    let stored = agency.assignment(worker(), second).expect("held").expect("held").stored;
    assert_eq!(stored, [DerivedKind::Poster]);
    assert_eq!(
        agency.open_file(&worker(), video, stored[0], Some(second)),
        Err(Code::LimitExceeded)
    );

    agency.report(second, JobState::Queued, "store").expect("accepted");
    assert_eq!(agency.claim(JobKind::Pictures), None, "a pause follows a failure");
    assert_eq!(agency.job(video, JobKind::Pictures), "queued 2 store");
    for is_assigned in [true, false, false] {
        agency.pass_lease();
        agency.request(video, JobKind::Pictures, false);
        assert_eq!(agency.claim(JobKind::Pictures).is_some(), is_assigned);
    }
    assert_eq!(agency.job(video, JobKind::Pictures), "failed 3 worker-lost");

    agency.request(video, JobKind::Pictures, true);
    let held = agency.claim(JobKind::Pictures).expect("a person has asked");
    agency.report(held, JobState::Failed, "damaged").expect("accepted");
    assert_eq!(agency.job(video, JobKind::Pictures), "failed 1 damaged");
}

#[test]
fn r19_a_worker_reads_only_what_the_policy_allows_at_that_moment() {
    let (mut agency, video) = scene();
    let (held, seal) = agency.begin(video, DerivedKind::Transcript);
    agency.done(&head(), classify_case("C-1", Classification::Privacy));
    assert_eq!(agency.assignment(worker(), held), Err(Code::InvalidState));
    assert_eq!(run(&mut agency, &worker(), seal), Err(Code::InvalidState));
    assert_eq!(agency.report(held, JobState::Running, ""), Err(Code::InvalidState));
    agency.report(held, JobState::Failed, "source-failed").expect("accepted");
    for kind in [JobKind::Pictures, JobKind::Transcript] {
        assert_eq!(agency.claim(kind), None);
        assert_eq!(agency.job(video, kind), "excluded 0 classification");
    }
    agency.done(&administrator(), set(Setting::Transcribe, false));
    agency.done(&administrator(), set(Setting::MediaReadsPrivacy, true));
    assert!(
        agency.claim(JobKind::Pictures).is_some() && agency.claim(JobKind::Transcript).is_none()
    );
    assert_eq!(agency.job(video, JobKind::Transcript), "excluded 0 turned-off");
}

#[test]
fn r18_r19_a_derived_file_is_in_no_list_and_follows_the_rules_of_its_original() {
    let (mut agency, video) = scene();
    let before = agency.checkpoint().size;
    let copy = agency.make(video, DerivedKind::ViewingCopy);
    let (entry, source) = (agency.last_entry(), parts(1000).blake3);
    assert_eq!(entry.evidence_id, Some(video));
    assert!(
        entry.parameters.to_string().ends_with(&format!(
            "source blake3:{source}, name tool 1, profile -q 2, tag timeline:2"
        ))
    );
    assert!(feed::events(&agency.kv, before, 100).all(|it| it == Event::Other));
    let all = ListEvidence { after: None, limit: 0, case: None, recording: None };
    assert_eq!(ask(&agency.kv, all).items.len(), 1);
    for command in actions(copy, video).into_iter().chain([proposal(&[copy]).into()]) {
        assert_eq!(run(&mut agency, &custodian(), records(command)), Err(Code::InvalidState));
    }

    let outsider = traffic_officer();
    for (actor, expected) in [(officer(), Ok(())), (outsider.clone(), Err(Code::OutsideScope))] {
        assert_eq!(agency.view_under(&actor, copy, None), expected);
        assert_eq!(agency.last_entry().evidence_id, Some(video));
    }
    let (exceeded, part) = (Err(Code::GrantScopeExceeded), Some(ByteRange::from(0..600)));
    for (granted, range, expected) in
        [(video, None, [Ok(()); 2]), (video, part, [exceeded; 2]), (copy, None, [exceeded, Ok(())])]
    {
        let grant =
            grant_of(agency.done(&outsider, CreateGrant { range, ..application(granted) })).id;
        agency.done(&head(), approval(&grant));
        assert_eq!(agency.last_entry().evidence_id, Some(video));
        assert_eq!(
            [video, copy].map(|it| agency.view_under(&outsider, it, Some(&grant))),
            expected
        );
    }
    agency.done(&head(), classify(video, Classification::StateSecret));
    assert_eq!(agency.view_under(&officer(), copy, None), Err(Code::ClearanceTooLow));
    assert_eq!(agency.derivatives(officer(), copy), None);
}

#[test]
fn r18_the_policy_can_limit_views_to_viewing_copies() {
    let (mut agency, video) = scene();
    let copy = agency.make(video, DerivedKind::ViewingCopy);
    agency.done(&administrator(), set(Setting::ViewCopiesOnly, true));
    assert_eq!(
        [video, copy].map(|it| agency.view_under(&officer(), it, None)),
        [Err(Code::GrantRequired), Ok(())]
    );
    assert_eq!(agency.view_under(&station(), video, None), Ok(()));
    for (scope, expected) in
        [(GrantScope::View, Err(Code::GrantRequired)), (GrantScope::Copy, Ok(()))]
    {
        let grant = agency.granted(&officer(), video, scope).id;
        assert_eq!(agency.view_under(&officer(), video, Some(&grant)), expected);
    }
    for (range, expected) in [(Some((0..9).into()), Err(Code::GrantRequired)), (None, Ok(()))] {
        let target = LinkTarget {
            evidence_id: video,
            range,
            purpose: "review".into(),
            grant: None,
            session: None,
            code: None,
        };
        assert_eq!(
            run(&mut agency, &officer(), CreateLink { id: id_of("s"), target, valid_seconds: 0 }),
            expected
        );
    }
    let access = agency.query(GetToken { secret: "s".to_owned(), now: agency.now }).expect("valid");
    assert!(access.view.expect("entered").wrapped_key.is_empty());
    assert_eq!(Vec::from_iter(access.derived.iter().map(|it| it.record.evidence_id)), [copy]);
}

#[test]
fn r19_a_page_of_posters_is_one_entry_and_has_only_what_the_reader_may_watch() {
    let (mut agency, video) = scene();
    let page = [video, agency.sealed_in_case("C-1").evidence_id];
    for original in page {
        agency.make(original, DerivedKind::Poster);
    }
    let before = agency.checkpoint().size;
    let actors = [head(), traffic_officer(), administrator(), worker(), Actor::system()];
    assert_eq!(actors.map(|it| agency.files_for(&it, &page, DerivedKind::Poster)), [2, 0, 0, 0, 0]);
    let entry = agency.last_entry();
    assert_eq!((entry.index.0, entry.action), (before, CustodyEvent::RecordsExported));
    agency.done(&head(), classify(video, Classification::TradeSecret));
    for (setting, value, expected) in [
        (Setting::ShowPosters, true, [1, 1]),
        (Setting::ShowClassifiedPosters, true, [2, 1]),
        (Setting::PostersOnlyOwn, true, [0, 1]),
        (Setting::ShowPosters, false, [0, 0]),
    ] {
        agency.done(&administrator(), set(setting, value));
        assert_eq!(
            [head(), officer()].map(|it| agency.files_for(&it, &page, DerivedKind::Poster)),
            expected,
            "{setting}"
        );
    }
}

#[test]
fn i4_the_log_of_each_item_has_the_search_that_has_read_its_transcript() {
    for (protocol, expected) in [(PROTOCOL_2, &[][..]), (PROTOCOL_3, &[CustodyEvent::Viewed])] {
        let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
        agency.create_case("C-1");
        let page = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
        for original in page {
            agency.make(original, DerivedKind::Transcript);
        }
        let from = LogIndex(agency.checkpoint().size);
        for reader in [head(), Actor::system()] {
            assert_eq!(agency.files_for(&reader, &page, DerivedKind::Transcript), 2);
        }
        for id in page {
            let log = ask(
                &agency.kv,
                ListEntries { from, limit: 9, evidence_id: Some(id), record: None },
            );
            assert_eq!(Vec::from_iter(log.items.iter().map(|it| it.action)), expected);
        }
    }
}

#[test]
fn i6_of_two_corrections_of_one_version_only_the_first_is_sealed() {
    let (mut agency, video) = scene();
    let transcript = agency.make(video, DerivedKind::Transcript);
    for expected in [Ok(()), Err(Code::RevisionMismatch)] {
        let mut seal =
            agency.open_file(&head(), video, DerivedKind::Correction, None).expect("opened");
        seal.origin.derivation = seal.origin.derivation.with_fact("replaces", transcript);
        assert_eq!(run(&mut agency, &head(), seal), expected);
    }
}

#[test]
fn r19_a_damaged_file_opens_only_three_healthy_files_of_its_recorder() {
    let mut agency = settings::agency();
    let mut put = |descriptor, incomplete| {
        let (number, open) = agency.next_upload(descriptor);
        let mut file = FileProperties::of_format(Format::Mp4);
        (file.incomplete, file.width) = (incomplete, Some(640));
        let written = Written { properties: Some(file), ..Written::default() };
        for command in [open, Command::Seal { evidence_id: id(number), parts: parts(9), written }] {
            agency.execute(&station(), command).expect("accepted");
        }
        id(number)
    };
    let foreign = put(Descriptor { recorder: Some("other".into()), ..complete() }, false);
    let secret =
        put(Descriptor { classification: Some(Classification::Privacy), ..complete() }, false);
    let (healthy, damaged) = ([(); 4].map(|()| put(complete(), false)), put(complete(), true));
    let candidates = [&[foreign, secret, damaged][..], &healthy].concat();
    for expected in [&healthy[..3], &[]] {
        let assignment = agency.claim(JobKind::Pictures).expect("the newest");
        let command = AddSibling { assignment, candidates: candidates.clone() };
        let added = std::iter::from_fn(|| {
            agency
                .released(&worker(), command.clone())
                .assignment
                .and(agency.last_entry().evidence_id)
        });
        assert_eq!(Vec::from_iter(added), expected);
    }
}

#[test]
fn r11_i3_derived_files_are_held_and_destroyed_with_their_original() {
    let (mut agency, video) = scene();
    let file = agency.make(video, DerivedKind::Transcript);
    let [own, original] = [file, video].map(|it| ask(&agency.kv, GetShardPolicy(it)).retain_until);
    assert_eq!(own, original);
    agency.pass_days(731);
    let disposition = agency.approved(&[video]).id;
    agency.pass_days(8);
    let (held, unfinished) = agency.begin(video, DerivedKind::ViewingCopy);
    let before = agency.kv.clone();
    agency.create_hold(&head(), HoldReason::Litigation, of_case("C-1"));
    agency.done(&Actor::system(), execute(&disposition));
    assert_eq!(agency.deletion(file), Some(RemovalReason::SupersededAttempt));
    for prefix in [0x10, 0x13, 0xc1, 0xc2] {
        let (mut later, lost) = (agency.kv.clone(), if prefix == 0xc1 { video } else { file });
        later.retain(|key, _| !(key[0] == prefix && key.ends_with(lost.as_bytes())));
        check_successor(&before, &later).expect_err("a snapshot has lost a derived file");
    }

    agency.kv = before.clone();
    agency.done(&Actor::system(), execute(&disposition));
    assert_eq!(agency.job(video, JobKind::ViewingCopy), "excluded 1 destroyed");
    assert_eq!(agency.assignment(worker(), held), Err(Code::InvalidState));
    assert_eq!(run(&mut agency, &worker(), unfinished), Err(Code::DestructionPending));
    assert_eq!(agency.files_for(&Actor::system(), &[video], DerivedKind::Transcript), 0);
    let shards = ask(&agency.kv, ListDerivedShards { original: video });
    assert_eq!(
        Vec::from_iter(shards.iter().filter_map(|it| agency.deletion(it.id))),
        [RemovalReason::Disposition, RemovalReason::AbortedUpload]
    );

    agency.done(&Actor::system(), disposal(&disposition, video));
    assert!(!agency.kv.values().any(|it| has_wrapped_key(it)));
    assert_eq!(agency.view_under(&head(), file, None), Err(Code::EvidenceDestroyed));
    assert_eq!((agency.claim(JobKind::Pictures), agency.counts()), Default::default());
    assert_eq!(ask(&agency.kv, ListTranscriptChanges { from: LogIndex(0) }).len(), 2);
    assert_eq!(check_successor(&before, &agency.kv), Ok(()));
}
