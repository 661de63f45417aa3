//! Transcodes the seconds that a viewer waits for, while the viewing copy is being made (ADR 57).

use std::{
    io,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use custos_decoder::{Control, PIECE_DURATION, Piece, Recording};
use custos_wire::internal_v1::{
    PreviewEnd, PreviewHead, SendPreviewRequest, TakePreviewRequest, TakePreviewResponse,
    preview_service_client::PreviewServiceClient,
};
use tokio::{
    sync::{Semaphore, mpsc},
    task::{JoinSet, spawn_blocking},
    time::{sleep, timeout},
};

use crate::{Connection, Job};

/// A shorter preview spends more on its start, and a longer one on what nobody watches.
const PREVIEW_DURATION: Duration = Duration::from_secs(30);
/// Most previews that a worker transcodes at a time. Others wait.
const RUNNING_MAX: usize = 8;
/// The processors that one run of ffmpeg can use.
const PROCESSORS_OF_RUN: usize = 4;
const MESSAGE_BYTES_MAX: usize = 256 << 10;
/// A preview that the viewer has left stops within this time.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A copy advances by one piece after this long, however many previews run.
const PAUSE_MAX: Duration = Duration::from_secs(20);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Gateways come and go during a long copy. After this time, the worker asks those that it knows then.
const ROUND: Duration = Duration::from_secs(10);
/// A gateway answers each call within ten seconds.
const CALL_MAX: Duration = Duration::from_secs(30);

type Client = PreviewServiceClient<Connection>;

/// The previews of all jobs of a worker.
pub(crate) struct Previews {
    slots: Arc<Semaphore>,
    processors: usize,
}

impl Previews {
    pub(crate) fn new() -> Self {
        let processors = thread::available_parallelism().map_or(1, usize::from);
        Self { slots: Arc::new(Semaphore::new(RUNNING_MAX)), processors }
    }

    /// Serves the viewers at all gateways until the result is dropped.
    pub(crate) fn offer(&self, job: &Job, recording: &Recording) -> JoinSet<()> {
        let offer =
            Offer { job: job.clone(), recording: recording.clone(), slots: self.slots.clone() };
        let mut tasks = JoinSet::new();
        tasks.spawn_on(offer.serve_all(), job.runtime());
        tasks
    }

    /// Blocks while previews need all processors.
    pub(crate) fn give_way(&self, control: &Control) {
        let started = Instant::now();
        while (RUNNING_MAX - self.slots.available_permits()) * PROCESSORS_OF_RUN >= self.processors
            && started.elapsed() < PAUSE_MAX
            && !control.is_cancelled()
        {
            thread::sleep(CHECK_INTERVAL);
        }
    }
}

#[derive(Clone)]
struct Offer {
    job: Job,
    recording: Recording,
    slots: Arc<Semaphore>,
}

/// Ends ffmpeg when nobody waits for it.
struct Running(Control);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

impl Offer {
    async fn serve_all(self) {
        let mut rounds = JoinSet::new();
        loop {
            for gateway in self.job.gateways() {
                rounds.spawn(self.clone().serve(Client::new(gateway)));
            }
            sleep(ROUND).await;
            while rounds.try_join_next().is_some() {}
        }
    }

    async fn serve(self, mut client: Client) {
        let (started, mut previews) = (Instant::now(), JoinSet::new());
        while started.elapsed() < ROUND {
            let request = TakePreviewRequest { assignment: self.job.assignment().to_vec() };
            match timeout(CALL_MAX, client.take_preview(request)).await {
                Ok(Ok(wanted)) if wanted.get_ref().ticket.is_empty() => {}
                Ok(Ok(wanted)) => {
                    previews.spawn(self.clone().send(client.clone(), wanted.into_inner()));
                }
                failure => {
                    tracing::debug!(?failure, "a gateway takes no previews");
                    sleep(RETRY_INTERVAL).await;
                }
            }
        }
        while previews.join_next().await.is_some() {}
    }

    async fn send(self, mut client: Client, wanted: TakePreviewResponse) {
        let (sender, mut messages) = mpsc::channel(4);
        let running = Running(Control::interactive());
        let (control, from_ms) = (running.0.clone(), wanted.from_ms);
        let mut transcoding = JoinSet::new();
        transcoding.spawn(async move {
            let _slot = self.slots.acquire().await;
            spawn_blocking(move || transcode(&self.recording, from_ms, &control, &sender)).await
        });
        loop {
            let message = match timeout(CHECK_INTERVAL, messages.recv()).await {
                Ok(Some(message)) => message,
                Ok(None) => return,
                Err(_) => SendPreviewRequest::default(),
            };
            let message = SendPreviewRequest { ticket: wanted.ticket.clone(), ..message };
            let sent = timeout(CALL_MAX, client.send_preview(message)).await;
            if !matches!(sent, Ok(Ok(it)) if it.get_ref().is_wanted) {
                return;
            }
        }
    }
}

fn transcode(
    recording: &Recording,
    from_ms: u64,
    control: &Control,
    sender: &mpsc::Sender<SendPreviewRequest>,
) {
    let millis = |it: Duration| it.as_millis() as u64;
    let send = |it| sender.blocking_send(it).map_err(|_| io::Error::other("the viewer has gone"));
    let probe = recording.probe();
    // The sound can last longer than the picture, so the last moments alone may have no frame.
    let from_ms = from_ms.min(millis(probe.duration.saturating_sub(PIECE_DURATION)));
    let from = Duration::from_millis(from_ms - from_ms % millis(PIECE_DURATION));
    let is_last = from + PREVIEW_DURATION + PIECE_DURATION >= probe.duration;
    let until = if is_last { probe.duration } else { from + PREVIEW_DURATION };
    let mut is_complete = false;
    let result = recording.transcode(from, control, &mut |piece| {
        match &piece {
            Piece::Header { mime, .. } => {
                let head = Some(PreviewHead {
                    media_type: mime.clone(),
                    duration_ms: millis(probe.duration),
                    is_reconstructed: probe.is_reconstructed,
                    until_ms: millis(until),
                });
                send(SendPreviewRequest { head, ..SendPreviewRequest::default() })?;
            }
            Piece::Fragment { start, duration, .. } => {
                is_complete = !is_last && *start + *duration + PIECE_DURATION / 4 >= until;
            }
        }
        for data in piece.bytes().chunks(MESSAGE_BYTES_MAX) {
            send(SendPreviewRequest { data: data.to_vec(), ..SendPreviewRequest::default() })?;
        }
        if is_complete { Err(io::Error::other("the preview is complete")) } else { Ok(()) }
    });
    let failure = result.err().filter(|_| !is_complete).map(|it| it.detail);
    let end = Some(PreviewEnd { failure });
    let _ = send(SendPreviewRequest { end, ..SendPreviewRequest::default() });
}
