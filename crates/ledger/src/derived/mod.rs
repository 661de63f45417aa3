//! Derived files, and the jobs of the media workers that make them (ADR 54). All of it needs
//! protocol 2.
//!
//! This file has the commands and queries. `queue.rs` finds and assigns jobs, `jobs.rs` follows one
//! to its end, `files.rs` seals and destroys the results, and `reading.rs` decides who gets them.

#![allow(missing_docs, reason = "fields whose names are sufficient have no comment")]

pub(crate) mod files;
pub(crate) mod jobs;
pub(crate) mod queue;
pub(crate) mod reading;
pub(crate) mod renewal;

use custos_core::{
    EvidenceId, LogIndex, PlacementGroupId, Rejection, RejectionCode, Rule, SealedParts, Timestamp,
    UploadSession, ViewSession,
    derived::{
        Derivation, Derivatives, DerivedFile, DerivedKind, JobKind, JobState, MediaStatus,
        ORIGINALS_MAX, TranscriptChange,
    },
    records::ClockState,
    redaction::{Redaction, RedactionDetails, RedactionPage, RedactionStep},
};

use crate::{
    Command, Kv, KvRead, LedgerQuery, Outcome, Query, QueryResponse,
    access::reading::Reader,
    apply::{Attempt, checks::reject, context::CommandContext},
    holdings::Holding,
    maintenance::PROTOCOL_2,
    redaction,
    stored::{cluster, derived as stored, retention::clock},
};

/// A job fails after this many attempts.
pub const ATTEMPTS_MAX: u32 = 3;
/// Longest lease: 10 minutes.
pub const LEASE_SECONDS_MAX: u32 = 600;

/// Names one attempt of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AssignmentId {
    pub original: EvidenceId,
    /// That of the [`ClaimJob`].
    pub nonce: [u8; 16],
}

/// What a worker may read now. The custody log has a view of each item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assignment {
    pub id: AssignmentId,
    pub kind: JobKind,
    /// Somebody waits for it.
    pub is_requested: bool,
    /// The files that exist already, and are not outdated.
    pub stored: Vec<DerivedKind>,
    pub original: ViewSession,
    pub siblings: Vec<ViewSession>,
}

/// From what a file was made, and how.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    pub original: EvidenceId,
    pub derivation: Derivation,
}

/// A derived file with its data key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReleasedFile {
    pub file: DerivedFile,
    pub view: ViewSession,
}

/// Where a derived file or its upload has shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shards {
    pub id: EvidenceId,
    pub placement_group: PlacementGroupId,
}

/// The keys that a command releases, or the redaction that it has changed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DerivedOutcome {
    pub assignment: Option<Assignment>,
    pub files: Vec<ReleasedFile>,
    pub redaction: Option<Redaction>,
}

impl From<Option<Assignment>> for Outcome {
    fn from(assignment: Option<Assignment>) -> Self {
        Self::Derived(Box::new(DerivedOutcome { assignment, ..DerivedOutcome::default() }))
    }
}

macro_rules! commands {
    ($($(#[$doc:meta])* $name:ident => $handler:path { $($fields:tt)+ })+) => {
        /// A command on derived files or their jobs.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum DerivedCommand { $($name($name)),+ }

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq)]
            pub struct $name { $($fields)+ }

            impl From<$name> for Command {
                fn from(command: $name) -> Self {
                    Self::Derived(Box::new(DerivedCommand::$name(command)))
                }
            }
        )+

        pub(crate) fn execute(
            kv: &mut impl Kv,
            context: &CommandContext<'_>,
            command: &DerivedCommand,
        ) -> Result<Outcome, Rejection> {
            check_protocol(kv)?;
            match command { $(DerivedCommand::$name(it) => $handler(kv, context, it)),+ }
        }
    };
}

commands! {
    /// Moves a job to the front of the queue, for somebody who may watch the original.
    RequestJob => queue::request {
        pub original: EvidenceId,
        pub kind: JobKind,
        pub grant: Option<String>,
        /// Starts a failed job again, or one whose files are outdated.
        pub retry: bool,
    }

    /// Reports a worker, brings the queue up to date, and assigns at most one job to the worker.
    ClaimJob => queue::claim {
        /// Random. A retry with the same one gets the same job.
        pub nonce: [u8; 16],
        /// Tells apart the workers that share a certificate.
        pub host: String,
        /// The jobs that it can do.
        pub kinds: Vec<JobKind>,
        pub problems: Vec<String>,
        /// The kinds of which it has room for a job that somebody waits for.
        pub requested: Vec<JobKind>,
        /// The kinds of which it has room for another job.
        pub background: Vec<JobKind>,
        pub lease_seconds: u32,
    }

    /// Renews the lease of an assignment, or ends it.
    UpdateJob => jobs::update {
        pub assignment: AssignmentId,
        /// `Queued` asks for another attempt.
        pub state: JobState,
        pub percent: u32,
        pub code: String,
        pub detail: String,
    }

    /// Lets a worker read the first candidate that is a healthy file from the recorder of its
    /// damaged original.
    AddSibling => jobs::add_sibling {
        pub assignment: AssignmentId,
        pub candidates: Vec<EvidenceId>,
    }

    /// Opens the upload of a derived file.
    OpenDerived => files::open {
        pub original: EvidenceId,
        pub kind: DerivedKind,
        /// `None` for a file that a person makes.
        pub assignment: Option<AssignmentId>,
        /// The ledger sets its actor and its times.
        pub session: Box<UploadSession>,
        pub wrapped_key: Vec<u8>,
    }

    /// Seals a derived file, and binds it to its original in the custody log.
    SealDerived => files::seal {
        pub id: EvidenceId,
        pub origin: Origin,
        pub parts: Box<SealedParts>,
        pub holdings: Vec<Holding>,
    }

    /// Aborts the actor's upload of a derived file.
    AbortDerived => files::abort {
        pub id: EvidenceId,
    }

    /// Releases the newest pictures or transcripts of the originals that the actor may watch, with
    /// one entry in the custody log.
    ReadDerived => reading::read {
        pub originals: Vec<EvidenceId>,
        pub kinds: Vec<DerivedKind>,
        pub grant: Option<String>,
    }

    /// Starts a redaction, unless the actor can still edit one with the same fields.
    StartRedaction => redaction::editing::start {
        pub original: EvidenceId,
        pub start_ms: u64,
        pub end_ms: Option<u64>,
        /// The application that it answers.
        pub grant: Option<String>,
    }

    AdvanceRedaction => redaction::editing::advance {
        pub redaction: String,
        pub step: RedactionStep,
    }

    /// Releases the file with the face tracks of a redaction.
    ReadProposals => redaction::reading::proposals {
        pub redaction: String,
    }

    /// Records that somebody has checked the masks of an older redaction. Needs protocol 3.
    ConfirmRedaction => redaction::older::confirm {
        pub redaction: String,
        pub reason: String,
    }
}

fn check_protocol(kv: &impl KvRead) -> Result<(), Rejection> {
    if cluster::protocol(kv) >= PROTOCOL_2 {
        return Ok(());
    }
    let reason = "has derived files only when all its servers are upgraded";
    reject(RejectionCode::InvalidState, Rule::I6, "cluster", reason)
}

/// Returns the attempt to enter in the custody log if a command is rejected.
pub(crate) fn attempted(command: &DerivedCommand) -> Option<Attempt> {
    match command {
        DerivedCommand::RequestJob(it) => Some(("request_job", Some(it.original), None)),
        DerivedCommand::OpenDerived(it) => Some(("open_derived_file", Some(it.original), None)),
        DerivedCommand::StartRedaction(it) => Some(("start_redaction", Some(it.original), None)),
        DerivedCommand::AdvanceRedaction(_) => Some(("advance_redaction", None, None)),
        DerivedCommand::ReadProposals(_) => Some(("read_proposals", None, None)),
        DerivedCommand::ConfirmRedaction(_) => Some(("confirm_redaction", None, None)),
        _ => None,
    }
}

macro_rules! queries {
    ($($(#[$doc:meta])* $name:ident { $($fields:tt)+ } -> $field:ident: $response:ty;)+) => {
        /// A query about derived files or their jobs. `now` is the caller's estimate of cluster time.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum DerivedQuery { $($name($name)),+ }

        /// Only the field for the query is set.
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub struct DerivedResponse { $(pub $field: $response),+ }

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq)]
            pub struct $name { $($fields)+ }

            impl LedgerQuery for $name {
                type Response = $response;

                fn into_query(self) -> Query {
                    Query::Derived(DerivedQuery::$name(self))
                }

                fn from_response(response: QueryResponse) -> Option<Self::Response> {
                    let QueryResponse::Derived(it) = response else { return None };
                    Some(it.$field)
                }
            }
        )+
    };
}

queries! {
    /// Leaves out the items that the reader may not read.
    GetDerivatives { pub evidence: Vec<EvidenceId>, pub grant: Option<String>, pub now: Timestamp }
        -> derivatives: Vec<Derivatives>;
    /// It is rejected unless the reader holds the assignment, and may still read its original.
    GetAssignment { pub id: AssignmentId, pub now: Timestamp } -> assignment: Option<Assignment>;
    /// Asks whether a claim of the reader would change anything, so that idle workers write nothing.
    IsClaimDue { pub claim: ClaimJob, pub now: Timestamp } -> is_due: bool;
    GetMediaStatus { pub now: Timestamp } -> status: MediaStatus;
    ListTranscriptChanges { pub from: LogIndex } -> changes: Vec<TranscriptChange>;
    /// Requests what must be deleted with an original.
    ListDerivedShards { pub original: EvidenceId } -> shards: Vec<Shards>;
    /// Finds a redaction by its ID, by that of its grant, or by that of its current copy.
    GetRedaction { pub id: String, pub now: Timestamp } -> redaction: Option<RedactionDetails>;
    ListRedactions { pub original: Option<EvidenceId>, pub after: Option<String> }
        -> redactions: RedactionPage;
    /// Requests the plan of a redaction as JSON, for the worker that holds its job.
    GetPlan { pub id: AssignmentId, pub now: Timestamp } -> plan: String;
}

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: Result<&Reader<'_>, Rejection>,
    query: &DerivedQuery,
) -> Result<DerivedResponse, Rejection> {
    let mut response = DerivedResponse::default();
    let Some(clock) = clock::load(kv).map(ClockState::from) else { return Ok(response) };
    match query {
        DerivedQuery::GetDerivatives(it) => {
            response.derivatives = reading::list(kv, reader?, clock.estimate(it.now), it)?;
        }
        DerivedQuery::GetAssignment(it) => {
            clock.check_restore_confirmed()?;
            let held = jobs::Held::check(kv, reader?.actor(), it.id, clock.estimate(it.now))?;
            response.assignment = Some(held.release(kv));
        }
        DerivedQuery::IsClaimDue(it) => {
            clock.check_restore_confirmed()?;
            response.is_due = queue::is_due(kv, reader?.actor(), &it.claim, clock.estimate(it.now));
        }
        DerivedQuery::GetMediaStatus(it) => {
            response.status = queue::status(kv, clock.estimate(it.now))
        }
        DerivedQuery::ListTranscriptChanges(it) => {
            response.changes = stored::transcript_changes(kv, it.from, ORIGINALS_MAX);
        }
        DerivedQuery::ListDerivedShards(it) => response.shards = files::shards(kv, it.original),
        DerivedQuery::GetRedaction(it) => {
            let now = clock.estimate(it.now);
            response.redaction = Some(redaction::reading::details(kv, reader?, now, &it.id)?);
        }
        DerivedQuery::ListRedactions(it) => {
            response.redactions = redaction::reading::list(kv, reader?, it)?;
        }
        DerivedQuery::GetPlan(it) => {
            let held = jobs::Held::check(kv, reader?.actor(), it.id, clock.estimate(it.now))?;
            let plan = redaction::jobs::plan(kv, it.id.original, held.job.job.kind);
            response.plan = plan.map(|it| it.to_json()).unwrap_or_default();
        }
    }
    Ok(response)
}
