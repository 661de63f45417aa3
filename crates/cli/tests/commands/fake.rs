//! A server with a few records and canned responses. It executes commands without checking them.

use std::{
    collections::HashMap,
    fmt::Debug,
    fs,
    path::Path,
    process::Stdio,
    sync::{Arc, Mutex, MutexGuard},
};

use axum::{Router, extract, routing::post};
use custos_core::{
    ClusterStatus, DamagedShard, Epoch, ErrorKind, LogIndex, Quarantined, Rejection, Stage,
    Timestamp,
    records::{
        Case, CaseState, ClockState, CreateCase, Record, RecordKind, RecordList, RecordsCommand,
        RecordsPolicy, Revision, UpdateCase,
    },
};
use custos_wire::{
    CommandRequest, GetRequest, ListRequest, ProtoField, Resource, Rpc, WireError, v1,
};
use serde_json::Value;
use tokio::{net::TcpListener, process::Command, task::JoinHandle};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{
    Request, Response, Status,
    codegen::BoxFuture,
    server::{Grpc, UnaryService},
    transport::{Identity, Server, ServerTlsConfig},
};
use tonic_prost::ProstCodec;

/// A running server, and a directory with the configuration of its client.
pub(crate) struct Fake {
    state: Arc<Mutex<State>>,
    folder: tempfile::TempDir,
    serving: JoinHandle<()>,
}

/// Result of running the program.
pub(crate) struct Run {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Run {
    /// Parses the JSON objects that the program printed.
    pub(crate) fn objects(&self) -> Vec<Value> {
        let parse = |line| serde_json::from_str(line).expect("one object per line");
        self.stdout.lines().map(parse).collect()
    }

    /// Returns the error of a program that ran with `--json`.
    pub(crate) fn error(&self) -> Value {
        let error: Value = serde_json::from_str(&self.stderr).expect("a JSON object");
        error["error"].clone()
    }
}

/// What the server returns, and which requests it received.
pub(crate) struct State {
    pub(crate) status: ClusterStatus,
    pub(crate) clock: Option<ClockState>,
    pub(crate) damaged: Vec<DamagedShard>,
    pub(crate) quarantined: Vec<Quarantined>,
    /// Disks that apply a change of the scrub settings.
    pub(crate) scrub_disks: u32,
    pub(crate) records: Vec<Revision>,
    /// By the ID of the record, disk or member that a request changes.
    pub(crate) rejections: HashMap<String, Rejection>,
    /// Requests that changed something.
    pub(crate) changes: Vec<String>,
    /// The revision that each command expected.
    pub(crate) expected_revisions: Vec<Option<u32>>,
}

/// Returns how [`State::changes`] shows a request or command.
pub(crate) fn change(request: &impl Debug) -> String {
    format!("{request:?}")
}

/// Returns the first revision of a record.
pub(crate) fn revision(record: Record) -> Revision {
    Revision {
        version: 1,
        changed_at: Timestamp::from_millis(1_000),
        changed_by: "li.na (custodian)".to_owned(),
        log_index: LogIndex(0),
        record,
    }
}

/// Returns a clock without anything to confirm.
pub(crate) fn confirmed_clock() -> ClockState {
    let time = Timestamp::from_millis(1_000);
    ClockState {
        time,
        compliance_time: time,
        unconfirmed_ms: 0,
        proposed_time: None,
        restored: None,
        confirmed_by: None,
    }
}

impl Fake {
    /// Starts the fake of an empty cluster.
    pub(crate) async fn start() -> Self {
        let status = ClusterStatus {
            keys: Default::default(),
            quotas: Vec::new(),
            protocol: 1,
            repair: Default::default(),
            origin: "custos.test/1".to_owned(),
            epoch: Epoch(7),
            clock: confirmed_clock(),
            nodes: Vec::new(),
            placement_groups: Vec::new(),
            damaged_shards: 0,
            ledger_members: Vec::new(),
            ledger_unreachable: None,
        };
        let state = State {
            status,
            clock: None,
            damaged: Vec::new(),
            quarantined: Vec::new(),
            scrub_disks: 0,
            records: vec![revision(Record::Policy(RecordsPolicy::standard()))],
            rejections: HashMap::new(),
            changes: Vec::new(),
            expected_revisions: Vec::new(),
        };
        let state = Arc::new(Mutex::new(state));
        // One certificate is authority, server and client: the fake checks no permissions.
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("made");
        let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("bound");
        let tls = ServerTlsConfig::new().identity(Identity::from_pem(&certificate, &key));
        let mut server = Server::builder().tls_config(tls).expect("TLS");
        let services: tonic::service::Routes = routes(&state).into();
        let serving = tokio::spawn(async move {
            let incoming = TcpListenerStream::new(listener);
            server.add_routes(services).serve_with_incoming(incoming).await.expect("serves");
        });
        let folder = tempfile::tempdir().expect("temporary directory");
        let config = format!(
            "endpoint = \"https://{address}\"\nca = \"me.pem\"\ncertificate = \"me.pem\"\n\
             key = \"me.key.pem\"\n"
        );
        for (name, text) in [("me.pem", certificate), ("me.key.pem", key), ("client.toml", config)]
        {
            fs::write(folder.path().join(name), text).expect("written");
        }
        Self { state, folder, serving }
    }

    /// Returns a call of `custos` with this server.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_custos"));
        command.arg("--config").arg(self.folder.path().join("client.toml")).args(arguments);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.kill_on_drop(true);
        command
    }

    /// Runs `custos` with these arguments.
    pub(crate) async fn custos(&self, arguments: &[&str]) -> Run {
        let output = self.command(arguments).output().await.expect("custos runs");
        Run {
            code: output.status.code().expect("not killed"),
            stdout: String::from_utf8(output.stdout).expect("text"),
            stderr: String::from_utf8(output.stderr).expect("text"),
        }
    }

    /// Runs `custos` with these arguments and `--json`. Returns the printed objects.
    pub(crate) async fn json(&self, arguments: &[&str]) -> Vec<Value> {
        let run = self.custos(&[arguments, &["--json"]].concat()).await;
        assert_eq!(run.code, 0, "{arguments:?}: {}", run.stderr);
        run.objects()
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn stop(&self) {
        self.serving.abort();
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("not poisoned")
    }
}

impl Drop for Fake {
    fn drop(&mut self) {
        self.stop();
    }
}

impl State {
    pub(crate) fn find(&self, kind: RecordKind, id: &str) -> Result<&Revision, WireError> {
        let found = self.records.iter().find(|it| it.record.kind() == kind && it.record.id() == id);
        found.ok_or_else(|| WireError::new(ErrorKind::NotFound, format!("no {kind} {id}")))
    }

    fn change(&mut self, id: &str, request: &impl Debug) -> Result<LogIndex, WireError> {
        if let Some(rejection) = self.rejections.get(id) {
            return Err(rejection.clone().into());
        }
        self.changes.push(change(request));
        Ok(LogIndex(self.changes.len() as u64))
    }

    fn execute(
        &mut self,
        command: RecordsCommand,
    ) -> Result<(LogIndex, Option<Revision>), WireError> {
        let record = match command.clone() {
            RecordsCommand::UpdateOrgUnit(it) => Record::OrgUnit(it.org_unit),
            RecordsCommand::UpdatePerson(it) => Record::Person(it.person),
            RecordsCommand::UpdateRecorder(it) => Record::Recorder(it.recorder),
            RecordsCommand::UpdateStation(it) => Record::Station(it.station),
            RecordsCommand::UpdatePolicy(it) => Record::Policy(it.policy),
            RecordsCommand::CreateCase(it) => Record::Case(created(it)),
            RecordsCommand::UpdateCase(it) => Record::Case(self.updated(it)?),
            RecordsCommand::ReleaseHold(it) => {
                self.find(RecordKind::Hold, &it.hold)?.record.clone()
            }
            _ => return Ok((self.change("", &command)?, None)),
        };
        let (kind, id) = (record.kind(), record.id().to_owned());
        let log_index = self.change(&id, &command)?;
        let version = self.find(kind, &id).map_or(1, |before| before.version + 1);
        self.records.retain(|it| (it.record.kind(), it.record.id()) != (kind, id.as_str()));
        let revision = Revision { version, log_index, ..revision(record) };
        self.records.push(revision.clone());
        Ok((log_index, Some(revision)))
    }

    fn updated(&self, update: UpdateCase) -> Result<Case, WireError> {
        let Record::Case(mut case) = self.find(RecordKind::Case, &update.case)?.record.clone()
        else {
            panic!("a case")
        };
        case.title = update.title.or(case.title);
        case.location = update.location.or(case.location);
        case.custodian = update.custodian.unwrap_or(case.custodian);
        case.officers.retain(|officer| !update.remove_officers.contains(officer));
        case.officers.extend(update.add_officers);
        case.parties.extend(update.add_parties);
        case.reason = Some(update.reason);
        Ok(case)
    }
}

fn created(command: CreateCase) -> Case {
    Case {
        id: command.case,
        case_type: command.case_type,
        org_unit: command.org_unit,
        title: command.title,
        location: command.location,
        officers: command.officers,
        parties: command.parties,
        custodian: command.custodian,
        classification: command.classification,
        requested_classification: None,
        classification_request: None,
        stage: Stage::Initiation,
        state: CaseState::Open,
        opened_at: Timestamp::from_millis(0),
        closed_at: None,
        archive_due: None,
        archived_at: None,
        major: None,
        legal_review: None,
        archived_without: Vec::new(),
        reason: None,
    }
}

/// The methods that the tests call.
fn routes(state: &Arc<Mutex<State>>) -> Router {
    let mut routes = Routes { router: Router::new(), state: Arc::clone(state) };
    routes.get::<v1::GetOrgUnitRequest>();
    routes.get::<v1::GetPersonRequest>();
    routes.get::<v1::GetRecorderRequest>();
    routes.get::<v1::GetStationRequest>();
    routes.get::<v1::GetCaseRequest>();
    routes.list::<v1::ListHoldsRequest>();
    routes.command::<v1::UpdateOrgUnitRequest>();
    routes.command::<v1::UpdatePersonRequest>();
    routes.command::<v1::UpdateRecorderRequest>();
    routes.command::<v1::UpdateStationRequest>();
    routes.command::<v1::UpdatePolicyRequest>();
    routes.command::<v1::ReportInvalidPolicyRequest>();
    routes.command::<v1::CreateCaseRequest>();
    routes.command::<v1::UpdateCaseRequest>();
    routes.command::<v1::ReleaseHoldRequest>();
    routes.command::<v1::ConfirmClockRequest>();
    routes.add(|state, _: v1::GetPolicyRequest| {
        let policy = state.find(RecordKind::Policy, RecordsPolicy::ID)?;
        Ok(v1::GetPolicyResponse {
            policy: v1::RecordsPolicy::from_revision(policy),
            settings: Vec::new(),
        })
    });
    routes.add(|_, request: v1::CheckRecordingRequest| {
        let report = v1::RecordingReport {
            recording: request.recording,
            segments: 2,
            captured_from: Some(Timestamp::from_millis(1_000).to_proto()),
            ..v1::RecordingReport::default()
        };
        Ok(v1::CheckRecordingResponse { report: Some(report) })
    });
    routes.add(|state, _: v1::GetClockRequest| {
        Ok(v1::GetClockResponse { clock: state.clock.to_proto(), ..Default::default() })
    });
    routes.add(|state, request: v1::IssueCertificateRequest| {
        state.change("certificate", &request)?;
        Ok(v1::IssueCertificateResponse::default())
    });
    routes.add(|_, request: v1::PreviewImportRequest| {
        Ok(v1::PreviewImportResponse { verdicts: vec![Default::default(); request.commands.len()] })
    });
    cluster_methods(&mut routes);
    routes.router
}

fn cluster_methods(routes: &mut Routes) {
    routes.add(|state, _: v1::GetClusterStatusRequest| Ok(state.status.to_proto()));
    routes.add(|state, _: v1::ListLedgerMembersRequest| {
        Ok(v1::ListLedgerMembersResponse { members: state.status.ledger_members.to_proto() })
    });
    routes.add(|state, request: v1::CreatePlacementGroupsRequest| {
        state.change(&request.erasure_profile, &request)?;
        Ok(v1::CreatePlacementGroupsResponse {
            created: 3,
            failure_domain: request.failure_domain,
            epoch: 18,
            skipped_disks: vec!["disk store-1/disk 1 (0a1b), which is full".to_owned()],
        })
    });
    routes.add(|state, request: v1::AddDiskRequest| {
        state.change(&request.path, &request)?;
        Ok(v1::AddDiskResponse { disk: "0b".repeat(16) })
    });
    routes.add(|state, request: v1::DetachDiskRequest| {
        state.change(&request.disk, &request)?;
        Ok(v1::DetachDiskResponse {})
    });
    routes.add(|state, request: v1::DecommissionDiskRequest| {
        state.change(&request.disk, &request)?;
        Ok(v1::DecommissionDiskResponse {})
    });
    routes.add(|state, request: v1::ReleaseDiskRequest| {
        state.change(&request.disk, &request)?;
        Ok(v1::ReleaseDiskResponse {})
    });
    routes.add(|state, request: v1::RevokeNodeRequest| {
        state.change(&request.node, &request)?;
        Ok(v1::RevokeNodeResponse::default())
    });
    routes.add(|state, request: v1::UpdateScrubSettingsRequest| {
        state.change(&request.disk, &request)?;
        Ok(v1::UpdateScrubSettingsResponse { disks: state.scrub_disks })
    });
    routes.add(|state, request: v1::ListDamagedShardsRequest| {
        let (shards, next_page_token) = one_per_page(&state.damaged, &request.page_token);
        let total_size = state.damaged.len() as u64;
        Ok(v1::ListDamagedShardsResponse { shards: shards.to_proto(), next_page_token, total_size })
    });
    routes.add(|state, request: v1::ListQuarantinedItemsRequest| {
        let limit = usize::try_from(request.page_size).expect("fits");
        let items = state.quarantined.iter().take(limit).map(ProtoField::to_proto).collect();
        Ok(v1::ListQuarantinedItemsResponse { items })
    });
    routes.add(|state, request: v1::RemoveLedgerMemberRequest| {
        state.change(&request.member.to_string(), &request)?;
        Ok(v1::RemoveLedgerMemberResponse::default())
    });
    routes.add(|_, _: v1::GetSigningContextRequest| {
        let (time, mode) = (Some(Default::default()), v1::ClusterMode::Development.into());
        Ok(v1::GetSigningContextResponse { audience: "fake".to_owned(), time, mode })
    });
    routes.add(|state, request: v1::TransferLeadershipRequest| {
        state.change(&request.member.to_string(), &request)?;
        Ok(v1::TransferLeadershipResponse {})
    });
}

/// Returns one item and the token of the next page, so that tests with two items have two pages.
fn one_per_page<T: Clone>(items: &[T], token: &str) -> (Vec<T>, String) {
    let at = if token.is_empty() { 0 } else { token.parse().expect("a position") };
    let next = (at + 1 < items.len()).then(|| (at + 1).to_string());
    (items.get(at).cloned().into_iter().collect(), next.unwrap_or_default())
}

struct Routes {
    router: Router,
    state: Arc<Mutex<State>>,
}

impl Routes {
    fn add<R: Rpc>(&mut self, respond: fn(&mut State, R) -> Result<R::Response, WireError>) {
        let method = Method { state: Arc::clone(&self.state), respond };
        let handler = move |request: extract::Request| async move {
            let codec = ProstCodec::<R::Response, R>::default();
            Grpc::new(codec).unary(method, request).await
        };
        self.router = std::mem::take(&mut self.router).route(R::PATH, post(handler));
    }

    fn get<R: GetRequest>(&mut self) {
        self.add(|state, request: R| {
            let found = state.find(R::Item::KIND, &request.into_id())?;
            Ok(R::response(R::Item::from_revision(found).expect("of this kind")))
        });
    }

    fn list<R: ListRequest>(&mut self) {
        self.add(|state, request: R| {
            let query = request.into_query()?;
            let is_selected = |it: &&Revision| match &it.record {
                Record::Hold(hold) if query.list == RecordList::HoldsToReview => {
                    hold.released.is_none()
                }
                _ => true,
            };
            let of_kind = |it: &&Revision| it.record.kind() == R::Item::KIND;
            let found = state.records.iter().filter(of_kind).filter(is_selected);
            let found: Vec<_> = found.cloned().collect();
            let (page, next) = one_per_page(&found, &query.after.unwrap_or_default());
            Ok(R::response(page.iter().filter_map(R::Item::from_revision).collect(), next))
        });
    }

    fn command<R: CommandRequest>(&mut self) {
        self.add(|state, request: R| {
            let parts = request.into_parts()?;
            state.expected_revisions.push(parts.expected_revision);
            let (log_index, revision) = state.execute(parts.command)?;
            Ok(R::response(log_index, revision.as_ref()))
        });
    }
}

struct Method<R: Rpc> {
    state: Arc<Mutex<State>>,
    respond: fn(&mut State, R) -> Result<R::Response, WireError>,
}

impl<R: Rpc> Clone for Method<R> {
    fn clone(&self) -> Self {
        Self { state: Arc::clone(&self.state), respond: self.respond }
    }
}

impl<R: Rpc> UnaryService<R> for Method<R> {
    type Response = R::Response;
    type Future = BoxFuture<Response<R::Response>, Status>;

    fn call(&mut self, request: Request<R>) -> Self::Future {
        let mut state = self.state.lock().expect("not poisoned");
        let response = (self.respond)(&mut state, request.into_inner());
        Box::pin(std::future::ready(response.map(Response::new).map_err(Status::from)))
    }
}
