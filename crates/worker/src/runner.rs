//! Claims jobs while there is room for them, and keeps their leases.

use std::{collections::HashMap, sync::Arc, time::Duration};

use custos_core::derived::{JobKind, JobState};
use custos_decoder::Control;
use custos_wire::{ProtoField, WireError, internal_v1::ClaimJobRequest};
use tokio::{
    task::{JoinSet, spawn_blocking},
    time::{Instant, sleep},
};
use tracing::{info, warn};

use crate::{Failure, Gateways, Job, Maker, Options, connection::Client, tools::Abilities};

/// Pause after a claim without a job. Somebody who asks for a viewing copy can wait this long.
const POLL_INTERVAL: Duration = Duration::from_millis(400);
/// Pause after a claim that has failed, and the time for which a claim is repeated before that.
const FAILURE_PAUSE: Duration = Duration::from_secs(3);
/// Missing programs and models are looked for this often.
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// Trying a broken model takes seconds, so the pause after a search is at least this many times as
/// long as the search.
const SEARCH_PAUSE_FACTOR: u32 = 5;
/// Longest time between two reports of a job's progress.
const RENEW_INTERVAL_MAX: Duration = Duration::from_secs(3);
/// Viewing copies that are made, or wait with a preview. Each other kind has room for one requested job.
const VIEWING_COPIES_MAX: usize = 16;

/// Runs a worker. Never returns. When it is dropped, its decoders are killed.
pub async fn run(options: Options, gateways: Gateways) {
    let (mut abilities, mut search_at) = (Abilities::default(), Instant::now());
    let (mut tasks, mut running, mut logged) = (JoinSet::new(), HashMap::new(), None);
    let mut search = None;
    loop {
        if search.is_none() && search_at <= Instant::now() {
            let (known, options) = (abilities.clone(), options.clone());
            search = Some((Instant::now(), spawn_blocking(move || known.complete(&options))));
        }
        // Checking a large model takes a while, and other jobs go on meanwhile.
        let has_nothing = abilities.makers.is_empty();
        if let Some((started, found)) = search.take_if(|it| has_nothing || it.1.is_finished()) {
            abilities = found.await.unwrap_or_default();
            if !abilities.is_unfinished {
                let pause = SEARCH_INTERVAL.max(SEARCH_PAUSE_FACTOR * started.elapsed());
                search_at = Instant::now() + pause;
            }
        }
        let slots: Vec<_> = running.values().copied().collect();
        let claimed = claim(&options, &gateways, &abilities, &slots).await;
        let error = claimed.as_ref().err().map(WireError::to_string);
        if error.is_some() && error != logged {
            warn!(error, "the media worker gets no jobs");
        }
        logged = error;
        let pause = match claimed {
            Ok(Some((job, maker))) => {
                let slot = (job.kind, job.is_requested);
                running.insert(tasks.spawn(supervise(job, maker)).id(), slot);
                Duration::ZERO
            }
            Ok(None) => POLL_INTERVAL,
            Err(_) => FAILURE_PAUSE,
        };
        tokio::select! {
            biased;
            Some(ended) = tasks.join_next_with_id() => {
                let (id, lacks_tool) = ended.unwrap_or_else(|error| (error.id(), false));
                running.remove(&id);
                // Otherwise each item in the queue would use up its attempts.
                if lacks_tool {
                    (abilities, search, search_at) = (Abilities::default(), None, Instant::now());
                }
            }
            () = sleep(pause) => {}
        }
    }
}

/// `running` has the kind of each current job, and whether somebody waits for it.
async fn claim(
    options: &Options,
    gateways: &Gateways,
    abilities: &Abilities,
    running: &[(JobKind, bool)],
) -> Result<Option<(Job, Arc<dyn Maker>)>, WireError> {
    let mut request = ClaimJobRequest {
        host: options.host.clone(),
        problems: abilities.problems.clone(),
        lease_seconds: options.lease_seconds,
        ..ClaimJobRequest::default()
    };
    for &kind in abilities.makers.keys() {
        let [background, requested] =
            [false, true].map(|waited| running.iter().filter(|it| **it == (kind, waited)).count());
        let requested_max = if kind == JobKind::ViewingCopy { VIEWING_COPIES_MAX } else { 1 };
        request.kinds.push(kind.to_proto());
        request.requested.extend((requested < requested_max).then(|| kind.to_proto()));
        request.background.extend((background + requested < options.jobs).then(|| kind.to_proto()));
    }
    // Its jobs count as waiting, and not as lacking a worker.
    request.kinds.extend(abilities.is_unfinished.then(|| JobKind::Transcript.to_proto()));
    let call = |mut client: Client, request| async move { client.claim_job(request).await };
    let Some(assigned) = gateways.clone().retry(FAILURE_PAUSE, request, call).await?.job else {
        return Ok(None);
    };
    let job =
        Job::new(assigned, gateways.clone(), Duration::from_secs(options.lease_seconds.into()))?;
    Ok(abilities.makers.get(&job.kind).map(|maker| (job, maker.clone())))
}

struct CancelOnDrop(Control);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// Runs a job to its end, and reports that. Stops it when its assignment ends. Returns whether it has
/// failed for lack of a program or model.
async fn supervise(job: Job, maker: Arc<dyn Maker>) -> bool {
    let (kind, evidence, _cancel) = (job.kind, job.original(), CancelOnDrop(job.control().clone()));
    let mut work = spawn_blocking({
        let job = job.clone();
        move || maker.make(&job)
    });
    let result = tokio::select! {
        made = &mut work => made.unwrap_or_else(|_| Err(Failure::transient("system", "the worker has a fault"))),
        error = keep_lease(&job) => {
            job.control().cancel();
            // Its room is free only when its decoder has ended.
            let _ = work.await;
            Err(error.into())
        }
    };
    let state = match &result {
        Ok(()) => JobState::Done,
        Err(failure) if failure.is_permanent => JobState::Failed,
        Err(_) => JobState::Queued,
    };
    info!(%evidence, %kind, %state, reason = result.as_ref().err().map(|it| &it.detail), "job ended");
    let lacks_tool = result.as_ref().is_err_and(Failure::lacks_tool);
    if let Err(error) = job.report(state, result.err()).await {
        warn!(%evidence, %kind, %error, "cannot report the end of a job");
    }
    lacks_tool
}

/// Returns why the lease cannot be renewed any more.
async fn keep_lease(job: &Job) -> WireError {
    loop {
        sleep(RENEW_INTERVAL_MAX.min(job.lease / 4)).await;
        if let Err(error) = job.report(JobState::Running, None).await {
            return error;
        }
    }
}
