//! Makes a copy that every browser plays, and offers previews until it is sealed. The copy of an
//! original that is being redacted is always transcoded, because the editor plays it (ADR 60).

use std::{io::Write, sync::Arc, thread, time::Duration};

use custos_core::derived::{Derivation, DerivedKind};
use custos_decoder::{DecodeError, Ffmpeg, Method, Piece, Reason, Recording};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::{Failure, Job, Maker, Tools, preview::Previews};

/// Most slow copies that are made at a time, and most quick ones. Those that wait have previews.
const COPIES_MAX: usize = 2;
/// A transcoded copy of a longer recording is slow.
const QUICK_DURATION_MAX: Duration = Duration::from_secs(120);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

struct ViewingCopies {
    ffmpeg: Ffmpeg,
    previews: Previews,
    slow: Semaphore,
    quick: Semaphore,
}

pub(crate) fn maker(tools: &Tools) -> Result<Arc<dyn Maker>, String> {
    Ok(Arc::new(ViewingCopies {
        ffmpeg: tools.ffmpeg.clone(),
        previews: Previews::new(),
        slow: Semaphore::new(COPIES_MAX),
        quick: Semaphore::new(COPIES_MAX),
    }))
}

fn method(job: &Job, recording: &Recording) -> Method {
    if job.has_plan() { Method::Transcode } else { recording.method() }
}

fn is_slow(job: &Job, recording: &Recording) -> bool {
    method(job, recording) == Method::Transcode && recording.probe().duration > QUICK_DURATION_MAX
}

impl Maker for ViewingCopies {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        if job.has(DerivedKind::ViewingCopy) {
            return Ok(());
        }
        let recording = job.open(&self.ffmpeg)?;
        if recording.probe().is_photo() {
            let (jpeg, settings) = recording.photo_copy(job.control())?;
            let (kind, tool) = (DerivedKind::ViewingCopy, self.ffmpeg.version());
            return job
                .store(Derivation::new(kind, "image/jpeg", tool, settings).for_editor(&[]), &jpeg);
        }
        let _offer = recording.can_transcode().then(|| self.previews.offer(job, &recording));
        let _turn = self.wait_for_turn(job, &recording)?;
        let examined = job.has_plan().then(|| recording.examine(job.control())).transpose()?;
        let copy = |method| {
            let mut output = job.create(DerivedKind::ViewingCopy);
            self.write(job, &recording, method, &mut output).map(|it| (output, it))
        };
        let method = method(job, &recording);
        let (output, derivation) = match (method, copy(method)) {
            // A decoder gets past faults that a container cannot hold.
            (Method::Repackage, Err(DecodeError { reason: Reason::Damaged, .. })) => {
                copy(Method::Transcode)?
            }
            (_, copied) => copied?,
        };
        let Some(examined) = examined else { return output.seal(derivation) };
        output.seal(
            derivation
                .for_editor(&Vec::from_iter(examined.irregularities.iter().map(|it| it.code()))),
        )
    }
}

impl ViewingCopies {
    fn wait_for_turn(
        &self,
        job: &Job,
        recording: &Recording,
    ) -> Result<SemaphorePermit<'_>, DecodeError> {
        let turns = if is_slow(job, recording) { &self.slow } else { &self.quick };
        while !job.control().is_cancelled() {
            match turns.try_acquire() {
                Ok(turn) => return Ok(turn),
                Err(_) => thread::sleep(CHECK_INTERVAL),
            }
        }
        Err(DecodeError::new(Reason::Cancelled, "the assignment has ended"))
    }

    fn write(
        &self,
        job: &Job,
        recording: &Recording,
        method: Method,
        output: &mut impl Write,
    ) -> Result<Derivation, DecodeError> {
        let probe = recording.probe();
        let settings = recording.copy(method, job.control(), &mut |piece| {
            if let Piece::Fragment { start, .. } = &piece {
                let percent = 100 * start.as_millis() / probe.duration.as_millis().max(1);
                job.set_percent(percent.min(99) as u32);
            }
            if matches!(method, Method::Transcode) {
                self.previews.give_way(job.control());
            }
            output.write_all(piece.bytes())
        })?;
        let media_type = if probe.video.is_some() { "video/mp4" } else { "audio/mp4" };
        let method = match method {
            Method::Repackage => "repackaged",
            Method::Transcode => "transcoded",
        };
        let (kind, tool) = (DerivedKind::ViewingCopy, self.ffmpeg.version());
        Ok(Derivation::new(kind, media_type, tool, settings.as_str())
            .with_fact("method", method)
            .with_fact("times", if probe.is_reconstructed { "reconstructed" } else { "original" }))
    }
}
