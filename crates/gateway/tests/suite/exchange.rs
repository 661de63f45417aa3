//! Packages and imports run in a task of a gateway: without a client, a certificate or a disk.

use std::{
    collections::BTreeMap,
    io::{self, Read},
    sync::{
        Arc,
        atomic::{AtomicU8, Ordering},
    },
};

use async_trait::async_trait;
use custos_core::{
    Actor, CustodyEntry, ErasureProfile, ErrorKind, EvidenceId, EvidenceSummary, LogIndex,
    records::{
        ApproveGrant, Clip, CreateExport, CreateGrant, CreateNote, DoubtfulTimes, GrantScope,
        IncludeNotes, ListPage, RecordKind, RecordList, RecordsCommand, Revision,
    },
};
use custos_exchange::{
    import::{self, ImportKind, Importer, Mode, Outcome, Records},
    package::{self, CaseStatus, ClipDownload, Download, PackageError, Request, Sink, Source},
};
use custos_gateway::GatewayError;
use custos_ledger::preview::{Preview, PreviewImport};
use custos_ledger::{
    Command, Envelope, ListEntries, ListEvidence, ProveInclusion, ViewRequest,
    proofs::{EndorsementProof, GetEndorsements, GetHistory, GetRelease, Publication, Release},
};
use custos_ports::Ledger;
use custos_verify::{
    Invalid,
    bag::Files,
    key_set::KeySet,
    note::{Checkpoint, KeyType, SigningKey},
    package::{Trusted, verify},
};
use custos_wire::CommandParts;
use futures::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream},
};

use crate::rig::{CHUNK, Rig, footage, officer};

type Result<T, E = GatewayError> = std::result::Result<T, E>;

const ORIGIN: &str = "custos.test/00000000";
pub(crate) const MEMBER: &str = "custos.test/00000000/ledger";

/// A gateway that acts for a person. Lists have one page here.
struct Local {
    rig: Rig,
    actor: Actor,
    requests: AtomicU8,
    /// Each frame of a copy loses its first byte.
    is_damaging: bool,
}

pub(crate) fn member_key() -> SigningKey {
    SigningKey::new(&[7; 32])
}

pub(crate) fn key_set() -> KeySet {
    let (origin, keys) =
        (ORIGIN.to_owned(), vec![member_key().verifier_key(MEMBER, KeyType::Note)]);
    KeySet { origin, number: 1, previous: None, restored: None, recovery: None, keys }
}

impl Local {
    fn new() -> Self {
        let rig = Rig::new("2+1".parse::<ErasureProfile>().expect("a profile"));
        Self { rig, actor: officer(), requests: AtomicU8::new(100), is_damaging: false }
    }

    fn request_id(&self) -> [u8; 16] {
        [self.requests.fetch_add(1, Ordering::Relaxed); 16]
    }

    /// Signs a note, as a member of the ledger does.
    async fn publish(&self, kind: fn(String) -> Publication, text: String) {
        let command =
            Command::Publish(kind(format!("{text}\n{}", member_key().sign(MEMBER, &text))));
        let (request_id, actor) = (self.request_id(), Actor::system());
        let envelope =
            Envelope { signature: None, request_id, actor, entry_salt: [0; 16], command };
        self.rig.ledger.submit(envelope).await.expect("published");
    }

    /// Writes a package in a task, and verifies it as its recipient does.
    async fn export(
        self,
        request: Request,
        mut files: Memory,
    ) -> Result<Memory, PackageError<GatewayError>> {
        let task = tokio::spawn(async move {
            self.publish(Publication::KeySet, key_set().to_string()).await;
            let written = package::write(&self, &request, &mut files, |_| {}).await?;
            let trusted = Trusted { keys: key_set(), witnesses: Vec::new(), authorities: None };
            let report = verify(&files, &trusted, &mut |_| {}, &mut |_, _| {}).expect("verifies");
            assert_eq!(written.package, report.package);
            Ok(files)
        });
        task.await.expect("no panic")
    }
}

#[async_trait]
impl Source for Local {
    type Error = GatewayError;

    async fn create_export(&self, command: CreateExport) -> Result<Option<CustodyEntry>> {
        let (from, _) = self.execute(command.into(), None).await?;
        let query = ListEntries { from, limit: 1, evidence_id: None, record: None };
        Ok(self.rig.gateway.read_as(&self.actor, query).await?.items.pop())
    }

    async fn case_status(&self, _: &str) -> CaseStatus {
        CaseStatus::default()
    }

    async fn evidence_of_case(&self, case: &str) -> Result<Vec<EvidenceId>> {
        let query =
            ListEvidence { after: None, limit: 9, case: Some(case.into()), recording: None };
        let page = self.rig.gateway.read_as(&self.actor, query).await?;
        Ok(page.items.iter().map(|it| it.evidence_id).collect())
    }

    async fn evidence(&self, id: EvidenceId) -> Result<EvidenceSummary> {
        self.rig.gateway.evidence(&self.actor, id).await
    }

    async fn grant(&self, id: &str) -> Result<Revision> {
        self.get(RecordKind::Grant, id).await
    }

    async fn copy<'a>(
        &'a self,
        evidence_id: EvidenceId,
        grant: Option<&str>,
        purpose: Option<&str>,
    ) -> Result<Download<'a, GatewayError>> {
        let (grant, purpose, scope) =
            (grant.map(Into::into), purpose.map(Into::into), GrantScope::Copy);
        let request = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant };
        let view = self.rig.gateway.open_view(&self.actor, request).await?;
        let (log_index, size) = (view.log_index(), view.range().end);
        let messages = stream::try_unfold(view, |mut view| async move {
            view.next_frames().await.map(|frames| Some((frames?, view)))
        });
        let lost = usize::from(self.is_damaging);
        let bytes = messages
            .map_ok(move |frames| stream::iter(frames).map(move |it| Ok(it.data.slice(lost..))));
        Ok(Download { log_index, size, bytes: bytes.try_flatten().boxed() })
    }

    async fn copy_clip<'a>(
        &'a self,
        _: EvidenceId,
        grant: &str,
        purpose: Option<&str>,
    ) -> Result<ClipDownload<'a, GatewayError>> {
        let (grant, purpose) = (grant.to_owned(), purpose.map(Into::into));
        let clip =
            self.rig.gateway.copy_clip(&self.actor, self.request_id(), grant, purpose).await?;
        let (layout, proof) = clip.package_proof().await?;
        let bytes = stream::iter([clip.read(0..clip.size()).await]).boxed();
        let file = Download { log_index: clip.log_index(), size: clip.size(), bytes };
        Ok(ClipDownload { file, extension: "mp4".to_owned(), layout, proof })
    }

    async fn signed_checkpoint(&self) -> Result<(String, String)> {
        // The ledger in memory has no member that signs.
        let query = ProveInclusion { index: LogIndex(0), size: None };
        let log = self
            .rig
            .gateway
            .read_as(&self.actor, query)
            .await?
            .expect("the first entry")
            .checkpoint;
        let checkpoint = Checkpoint { origin: log.origin, size: log.size, root: log.root };
        self.publish(Publication::Checkpoint, checkpoint.to_string()).await;
        self.rig.gateway.signed_checkpoint(u64::MAX).await.map(|it| (it.note, it.key_sets))
    }

    fn history(&self, copy: LogIndex, size: u64) -> BoxStream<'_, Result<String>> {
        let query = GetHistory { copy, size, from: LogIndex(0) };
        stream::once(self.rig.gateway.read_as(&self.actor, query)).map_ok(|it| it.text).boxed()
    }

    async fn release(&self, query: GetRelease) -> Result<Option<Release>> {
        self.rig.gateway.release_proof(&self.actor, query).await
    }

    async fn doubtful_times(&self) -> Result<DoubtfulTimes> {
        self.rig.gateway.doubtful_times().await
    }

    async fn notes(&self, id: EvidenceId) -> Result<Vec<Revision>> {
        let (list, kind, prefix) =
            (RecordList::All, Some(RecordKind::Note), Some(format!("{id}/")));
        let query = ListPage { list, kind, org_unit: None, prefix, after: None, limit: 9 };
        Ok(self.rig.gateway.read_as(&self.actor, query).await?.items)
    }

    async fn endorsements(&self, entry: LogIndex, size: u64) -> Result<Vec<EndorsementProof>> {
        let query = GetEndorsements { entry, size };
        Ok(self.rig.gateway.read_as(&self.actor, query).await?.endorsements)
    }
}

#[async_trait]
impl Records for Local {
    type Error = GatewayError;

    fn kind(error: &GatewayError) -> ErrorKind {
        error.kind()
    }

    async fn get(&self, kind: RecordKind, id: &str) -> Result<Revision> {
        self.rig.gateway.record(&self.actor, kind, id).await
    }

    async fn execute(
        &self,
        command: RecordsCommand,
        base: Option<&Revision>,
    ) -> Result<(LogIndex, Option<Revision>)> {
        let expected_revision = base.map(|it| it.version);
        let parts = CommandParts { request_id: self.request_id(), expected_revision, command };
        self.rig.gateway.execute(&self.actor, parts).await
    }

    async fn preview(&self, query: PreviewImport) -> Result<Preview> {
        self.rig.gateway.preview_import(&self.actor, query).await
    }
}

/// A package in memory. It accepts only what an archive that is sent at once could.
#[derive(Clone, Default)]
struct Memory {
    files: BTreeMap<String, Vec<u8>>,
    open: Option<(String, Vec<u8>)>,
    /// This file loses its last byte.
    damaged: String,
}

#[async_trait]
impl Sink for Memory {
    async fn begin(&mut self, path: &str) -> io::Result<()> {
        assert!(self.open.is_none() && !self.files.contains_key(path), "{path}");
        self.open = Some((path.to_owned(), Vec::new()));
        Ok(())
    }

    async fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.open.as_mut().expect("begun").1.extend_from_slice(bytes);
        Ok(())
    }

    async fn end(&mut self) -> io::Result<()> {
        let (path, mut bytes) = self.open.take().expect("begun");
        bytes.pop_if(|_| path == self.damaged);
        self.files.insert(path, bytes);
        Ok(())
    }

    fn read_back(&self) -> Box<dyn Files + Send> {
        Box::new(self.clone())
    }
}

impl Files for Memory {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        Ok(self.files.keys().cloned().collect())
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(&self.files.get(path).ok_or(io::ErrorKind::NotFound)?[..]))
    }
}

/// Seals evidence, and returns the request of its package under an approved grant.
async fn sealed(content: &[u8], clip: Option<Clip>) -> (Local, EvidenceId, Request) {
    let mut local = Local::new();
    let id = local.rig.put(1, content).await.expect("sealed").evidence_id;
    let apply = CreateGrant {
        clip,
        requested_until: None,
        external_party: None,
        scope: GrantScope::Copy,
        evidence: vec![id],
        case: None,
        range: None,
        purpose: "court".to_owned(),
    };
    let (_, grant) = local.execute(apply.into(), None).await.expect("applied");
    let grant = grant.expect("a record").record.id().to_string();
    let request = Request { evidence: vec![id], grant: Some(grant.clone()), ..Request::default() };
    local.actor.name = "approver".to_owned();
    let approve = ApproveGrant { grant, reason: "due".to_owned(), valid_until: None, max_uses: 1 };
    local.execute(approve.into(), None).await.expect("approved");
    (Local { actor: officer(), ..local }, id, request)
}

#[tokio::test]
async fn i7_a_gateway_writes_a_package_with_its_cover_sheet() {
    let content = footage(CHUNK + 5);
    let (mut local, evidence, request) = sealed(&content, None).await;
    let note =
        CreateNote { evidence, text: "南门".to_owned(), supersedes: None, position_ms: None };
    let (index, _) = local.execute(note.into(), None).await.expect("noted");
    let include = IncludeNotes { grant: request.grant.clone().expect("set"), notes: vec![index] };
    local.actor.name = "approver".to_owned();
    local.execute(include.into(), None).await.expect("included");
    local.actor = officer();
    let files = local.export(request, Memory::default()).await.expect("written").files;
    assert!(files[&format!("data/{evidence}/content.bin")] == content);
    assert!(String::from_utf8_lossy(&files["cover.html"]).contains("<td>南门</td>"));
}

#[tokio::test]
async fn i7_a_gateway_writes_a_package_of_a_clip() {
    let (video, clip) = (
        include_bytes!("../../../media/tests/files/clip.mp4"),
        Clip { end_ms: 500, ..Clip::default() },
    );
    let (local, id, request) = sealed(video, Some(clip)).await;
    let files = local.export(request, Memory::default()).await.expect("written").files;
    assert!(files.contains_key(&format!("data/{id}/clip.mp4")));
}

#[tokio::test]
async fn i7_a_package_fails_if_its_sink_has_damaged_it() {
    let (local, id, request) = sealed(b"content", None).await;
    let sink = Memory { damaged: format!("data/{id}/content.bin"), ..Memory::default() };
    let error = local.export(request, sink).await.err().expect("damaged");
    assert!(
        matches!(&error, PackageError::NotVerified(it) if it.0.contains("content.bin")),
        "{error}"
    );
}

#[tokio::test]
async fn a_gateway_previews_and_executes_an_import() {
    let (local, kind) = (Local::new(), ImportKind::Units);
    let lines = import::plan(kind, b"id,title,parent,active\nb,B,a,\na,A,,\nc,C,x,\n", None)
        .expect("a table")
        .commands;
    let task = tokio::spawn(async move {
        use Outcome::{Added, Rejected, Same, WouldBeRejected};
        let mut runs = [Mode::Preview, Mode::Execute, Mode::Execute].map(|it| (it, Vec::new()));
        for (mode, outcomes) in &mut runs {
            let mut importer = Importer::new(&local, kind, &lines, "", *mode);
            while let Some((_, outcome)) = importer.next_line().await {
                outcomes.push(outcome.expect("the ledger responds"));
            }
        }
        let [preview, first, second] = runs.map(|it| it.1);
        assert!(
            matches!(preview[..], [Added(None), Added(None), WouldBeRejected(_)]),
            "{preview:?}"
        );
        assert!(matches!(first[..], [Added(Some(_)), Added(Some(_)), Rejected(_)]), "{first:?}");
        assert!(matches!(second[..], [Same, Same, Rejected(_)]), "{second:?}");
    });
    task.await.expect("no panic");
}

#[tokio::test]
async fn i7_a_zip_file_gets_its_directory_only_if_what_was_sent_verifies() {
    for is_damaging in [false, true] {
        let (local, _, request) = sealed(b"content", None).await;
        local.publish(Publication::KeySet, key_set().to_string()).await;
        let (folder, agency, time) = ("证据包".to_owned(), String::new(), local.rig.gateway.now());
        let language = "zh".parse().expect("a language");
        let delivery = package::Delivery { folder, agency, language, time };
        let (sender, mut receiver) = tokio::sync::mpsc::channel(1);
        let (written, parts) = tokio::join!(
            package::write_zip(
                Arc::new(Local { is_damaging, ..local }),
                &request,
                &delivery,
                sender
            ),
            stream::poll_fn(|context| receiver.poll_recv(context)).collect::<Vec<_>>(),
        );
        let sent = parts.concat();
        let has_directory = sent[sent.len() - 22..].starts_with(b"PK\x05\x06");
        let is_rejected = matches!(written, Err(PackageError::NotVerified(_)));
        assert_eq!((has_directory, is_rejected), (!is_damaging, is_damaging));
    }
}
