//! What a maker sees of its job: the original, and a place for the results. Its methods block.

use std::{
    io::{self, Write},
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use custos_core::{
    EvidenceId,
    derived::{Derivation, DerivedKind, JobKind, JobState},
    redaction::Plan,
};
use custos_decoder::{Control, Ffmpeg, Reason, Recording, Source};
use custos_wire::{
    ProtoField, WireError,
    internal_v1::{
        AddSiblingRequest, AssignedJob, AssignedSource, ReadSourceRequest, UpdateJobRequest,
    },
    parse_field,
};
use tokio::{runtime::Handle, sync::oneshot};

use crate::{
    Connection, Failure, Gateways,
    connection::{Client, unavailable},
    output::Output,
};

/// One attempt of a job. Clones share their state.
#[derive(Clone)]
pub(crate) struct Job {
    pub(crate) kind: JobKind,
    /// Somebody waits for it.
    pub(crate) is_requested: bool,
    pub(crate) lease: Duration,
    assignment: Vec<u8>,
    original: EvidenceId,
    source: AssignedSource,
    stored: Vec<String>,
    plan: Arc<[u8]>,
    percent: Arc<AtomicU32>,
    control: Control,
    gateways: Gateways,
    runtime: Handle,
}

/// The result of a call that runs on the runtime, for a thread outside of it.
pub(crate) struct Pending<T>(oneshot::Receiver<Result<T, WireError>>);

impl<T: Send + 'static> Pending<T> {
    pub(crate) fn spawn(
        job: &Job,
        call: impl Future<Output = Result<T, WireError>> + Send + 'static,
    ) -> Self {
        let (result, pending) = oneshot::channel();
        job.runtime.spawn(async move { drop(result.send(call.await)) });
        Self(pending)
    }

    pub(crate) fn wait(self) -> Result<T, WireError> {
        self.0.blocking_recv().unwrap_or_else(|_| Err(unavailable("the worker is stopping")))
    }
}

impl Job {
    pub(crate) fn new(
        job: AssignedJob,
        gateways: Gateways,
        lease: Duration,
    ) -> Result<Self, WireError> {
        let AssignedJob { assignment, kind, original, is_requested, stored, plan } = job;
        let source = original.unwrap_or_default();
        Ok(Self {
            kind: parse_field("kind", Some(kind))?,
            original: parse_field("original", Some(source.evidence.clone()))?,
            control: if is_requested { Control::interactive() } else { Control::background() },
            plan: plan.into(),
            percent: Arc::default(),
            runtime: Handle::current(),
            is_requested,
            lease,
            assignment,
            source,
            stored,
            gateways,
        })
    }

    pub(crate) fn original(&self) -> EvidenceId {
        self.original
    }

    /// It is cancelled when the assignment ends.
    pub(crate) fn control(&self) -> &Control {
        &self.control
    }

    pub(crate) fn assignment(&self) -> &[u8] {
        &self.assignment
    }

    pub(crate) fn runtime(&self) -> &Handle {
        &self.runtime
    }

    pub(crate) fn gateways(&self) -> Vec<Connection> {
        self.gateways.all()
    }

    /// Returns whether an earlier attempt has stored such a file.
    pub(crate) fn has(&self, kind: DerivedKind) -> bool {
        self.stored.iter().any(|it| it == kind.name())
    }

    /// Whether the original is being redacted.
    pub(crate) fn has_plan(&self) -> bool {
        !self.plan.is_empty()
    }

    /// Returns the time range and the masks of a redaction.
    pub(crate) fn plan(&self) -> Result<Plan, Failure> {
        Plan::from_json(&self.plan).map_err(|it| Failure::permanent(Reason::System.code(), it))
    }

    pub(crate) fn set_percent(&self, percent: u32) {
        self.percent.store(percent, Ordering::Relaxed);
    }

    /// Opens the original. One without an index is recovered with a healthy file of its recorder.
    pub(crate) fn open(&self, ffmpeg: &Ffmpeg) -> Result<Recording, Failure> {
        let source = |item| -> Arc<dyn Source> { Arc::new(Assigned { job: self.clone(), item }) };
        let original = source(self.source.clone());
        let mut opened = ffmpeg.open(original.clone(), &self.control);
        // The ledger limits the number of siblings.
        while opened
            .as_ref()
            .is_err_and(|it| matches!(it.reason, Reason::NoIndex | Reason::Unrecoverable))
            && let Some(sibling) = self.add_sibling()?
        {
            opened = ffmpeg.recover(original.clone(), source(sibling), &self.control);
        }
        Ok(opened?)
    }

    fn add_sibling(&self) -> Result<Option<AssignedSource>, WireError> {
        let request = AddSiblingRequest { assignment: self.assignment.clone() };
        let call = |mut client: Client, request| async move { client.add_sibling(request).await };
        Ok(Pending::spawn(self, self.gateways.clone().retry(self.lease, request, call))
            .wait()?
            .sibling)
    }

    pub(crate) fn create(&self, kind: DerivedKind) -> Output {
        Output::open(self, self.gateways.clone(), kind)
    }

    pub(crate) fn store(&self, derivation: Derivation, content: &[u8]) -> Result<(), Failure> {
        let mut output = self.create(derivation.kind);
        output.write_all(content)?;
        output.seal(derivation)
    }

    /// Renews the lease, or ends the attempt.
    pub(crate) async fn report(
        &self,
        state: JobState,
        failure: Option<Failure>,
    ) -> Result<(), WireError> {
        let (code, detail) = failure.map(|it| (it.code, it.detail)).unwrap_or_default();
        let (assignment, percent) = (self.assignment.clone(), self.percent.load(Ordering::Relaxed));
        let request =
            UpdateJobRequest { assignment, state: state.to_proto(), percent, code, detail };
        let call = |mut client: Client, request| async move { client.update_job(request).await };
        self.gateways.clone().retry(self.lease, request, call).await.map(drop)
    }
}

/// An item that a job may read.
struct Assigned {
    job: Job,
    item: AssignedSource,
}

impl Source for Assigned {
    fn size(&self) -> u64 {
        self.item.size
    }

    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let Self { job, item } = self;
        let (assignment, evidence) = (job.assignment.clone(), item.evidence.clone());
        let length = length.try_into().map_err(io::Error::other)?;
        let request = ReadSourceRequest { assignment, evidence, offset, length };
        let call = |mut client: Client, request| async move { client.read_source(request).await };
        let read = Pending::spawn(job, job.gateways.clone().retry(job.lease, request, call)).wait();
        read.map(|it| it.data).map_err(io::Error::other)
    }
}
