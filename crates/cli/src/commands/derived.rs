//! `custos derived`, and what `custos cluster status` says about the media workers.

use std::time::{Duration, Instant};

use custos_core::{
    ErrorKind, EvidenceId,
    derived::{Derivatives, DerivedFile, Job, JobCounts, JobState, MediaStatus},
    text,
};
use custos_gateway_client::ClientError;
use custos_wire::{
    ProtoField, WireError,
    v1::{self, GetMediaStatusRequest, ListDerivedFilesRequest, RequestJobRequest},
};
use tokio::time::sleep;

use super::Session;
use crate::{
    args::DerivedCommand,
    error::Result,
    table::{self, Row, joined, left, right},
};

pub(super) const NEEDS_RETRY: &str = "has failed, and only --retry starts it again";
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// A worker that has just started, or whose model has just been installed, reports within this time.
const WORKER_WAIT_MAX: Duration = Duration::from_secs(15);

pub(super) async fn run(session: &Session<'_>, command: DerivedCommand) -> Result<()> {
    match command {
        DerivedCommand::Ls { evidence_id, grant } => {
            print(session, &list(session, evidence_id, grant).await?)
        }
        DerivedCommand::Make { evidence_id, kind, grant, retry, wait } => {
            let evidence = evidence_id.to_string();
            let request =
                RequestJobRequest { evidence, kind: kind.to_proto(), grant: grant.clone(), retry };
            let mut found = parse(session.client.call(request).await?.derivatives)?;
            session
                .console
                .set_consequence("the job continues; `custos derived ls` shows its state");
            let started = Instant::now();
            while let Some(job) = found.job(kind).filter(|it| it.state != JobState::Done) {
                check(job, started.elapsed(), NEEDS_RETRY)?;
                if !wait {
                    break;
                }
                sleep(POLL_INTERVAL).await;
                found = list(session, evidence_id, grant.clone()).await?;
            }
            print(session, &found)
        }
    }
}

async fn list(session: &Session<'_>, id: EvidenceId, grant: Option<String>) -> Result<Derivatives> {
    let request = ListDerivedFilesRequest { evidence: id.to_string(), grant };
    parse(session.client.call(request).await?.derivatives)
}

fn parse(sent: Option<v1::Derivatives>) -> Result<Derivatives> {
    Ok(Derivatives::from_proto(sent.unwrap_or_default()).map_err(ClientError::from)?)
}

/// Fails if waiting does not help.
pub(super) fn check(
    Job { kind, state, code, detail, .. }: &Job,
    waited: Duration,
    if_failed: &str,
) -> Result<(), ClientError> {
    let (error, outcome) = match state {
        JobState::Failed => (ErrorKind::FailedPrecondition, if_failed),
        JobState::Excluded => (ErrorKind::FailedPrecondition, "is excluded"),
        _ if code == "no-worker" && waited > WORKER_WAIT_MAX => {
            (ErrorKind::Unavailable, "stays queued")
        }
        _ => return Ok(()),
    };
    Err(ClientError::Server(WireError::new(
        error,
        format!("the job {kind} {outcome}: {detail} ({code})"),
    )))
}

fn print(session: &Session<'_>, found: &Derivatives) -> Result<()> {
    let mut lines = match &found.files[..] {
        [] => vec![format!("{} has no derived files", found.original)],
        files => table::lines(files.iter().map(file_row).collect()),
    };
    if !found.jobs.is_empty() {
        lines.push(String::new());
        lines.extend(table::lines(found.jobs.iter().map(job_row).collect()));
    }
    session.console.print(found, lines)
}

fn file_row(file: &DerivedFile) -> Row {
    vec![
        left("DERIVED FILE", file.id),
        left("KIND", file.derivation.kind),
        right("SIZE", text::size(file.size)),
        right("ENTRY", file.log_index),
        left("MADE BY", &file.made_by),
        left("TOOL", &file.derivation.tool),
    ]
}

pub(super) fn state_of(job: &Job) -> String {
    match job.state {
        JobState::Running => format!("running, {} %", job.percent),
        state => state.to_string(),
    }
}

fn job_row(job: &Job) -> Row {
    vec![
        left("JOB", job.kind),
        left("STATE", state_of(job)),
        right("ATTEMPTS", job.attempts),
        left("REASON", &job.detail),
    ]
}

/// Returns `None` if the cluster has no such status, as one of version 0.1.0.
pub(super) async fn status(session: &Session<'_>) -> Option<MediaStatus> {
    MediaStatus::from_proto(session.client.call(GetMediaStatusRequest {}).await.ok()?.status?).ok()
}

/// Returns what the workers lack. A cluster without workers lacks nothing until a job waits.
pub(super) fn problems(
    MediaStatus { workers, classifications, jobs }: &MediaStatus,
) -> Vec<String> {
    let mut problems = Vec::new();
    for worker in workers {
        problems.extend(worker.problems.iter().map(|it| format!("worker {}: {it}", worker.name)));
    }
    if workers.is_empty() && jobs.queued + jobs.running > 0 {
        problems.push("jobs are waiting, but no process with the role media is running".to_owned());
    }
    if !workers.is_empty() && classifications.is_empty() {
        let message =
            "media workers may read nothing; run `custos policy enable media_reads_ordinary`";
        problems.push(message.to_owned());
    }
    problems
}

pub(super) fn summary(MediaStatus { workers, classifications, jobs }: &MediaStatus) -> String {
    let JobCounts { queued, running, done, failed, excluded } = jobs;
    if workers.is_empty() {
        return "none; viewing copies, pictures and transcripts need the role media".to_owned();
    }
    format!(
        "{}\nclassifications: {}\njobs: {queued} queued, {running} running, {done} done, {failed} failed, {excluded} excluded",
        joined(workers.iter().map(|it| &it.name), ", "),
        joined(classifications, ", "),
    )
}
