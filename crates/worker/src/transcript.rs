//! Makes transcripts (ADR 56). The sound is read in windows, the detector finds the utterances of
//! each, and only those reach the speech model, which would invent text for silence and noise.

mod engine;
mod utterances;
mod words;

use std::{io, sync::Arc};

use custos_core::derived::{Derivation, DerivedKind};
use custos_decoder::Ffmpeg;
use custos_transcript::{Line, Transcript};

use self::{
    engine::{Engine, Models},
    utterances::{SAMPLES_PER_MS, Utterance, Window},
};
use crate::{Failure, Job, Maker, Tools, failure::MISSING_MODEL};

/// Utterances for one run of the speech model, which takes seconds to load.
const BATCH_UTTERANCES: usize = 32;

struct Transcriber {
    ffmpeg: Ffmpeg,
    engine: Engine,
}

pub(crate) fn maker(tools: &Tools) -> Result<Arc<dyn Maker>, String> {
    Ok(Arc::new(Transcriber { ffmpeg: tools.ffmpeg.clone(), engine: Engine::find(tools)? }))
}

impl Maker for Transcriber {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        if job.has(DerivedKind::Transcript) {
            return Ok(());
        }
        let engine = &self.engine;
        let installed = || engine.models().map_err(|it| Failure::transient(MISSING_MODEL, it));
        let (models, recording) = (installed()?, job.open(&self.ffmpeg)?);
        let mut listener = Listener {
            engine,
            models: &models,
            job,
            duration_ms: recording.probe().duration.as_millis() as u64,
            window: Window::default(),
            waiting: Vec::new(),
            lines: Vec::new(),
        };
        let mut heard = Ok(());
        let decoded = recording.sound(job.control(), &mut |samples| {
            heard = listener.hear(samples);
            if heard.is_ok() { Ok(()) } else { Err(io::Error::other("the engine has failed")) }
        });
        let lines = heard.and_then(|()| Ok(decoded?)).and_then(|()| listener.finish());
        // The custody log must name the model of every line.
        if installed()? != models {
            return Err(Failure::transient(MISSING_MODEL, "the model was replaced meanwhile"));
        }
        let transcript = Transcript::new(models.speech.manifest.name.clone(), lines?);
        let tool = format!("{}, {}", engine.version(), self.ffmpeg.version());
        let settings = engine.settings(&models);
        let derivation =
            Derivation::new(DerivedKind::Transcript, Transcript::MEDIA_TYPE, tool, settings);
        job.store(derivation, &transcript.encode())
    }
}

/// The state of one job. It holds one window and one batch of sound, however long the recording is.
struct Listener<'a> {
    engine: &'a Engine,
    models: &'a Models,
    job: &'a Job,
    duration_ms: u64,
    window: Window,
    waiting: Vec<Utterance>,
    lines: Vec<Line>,
}

impl Listener<'_> {
    fn hear(&mut self, samples: &[i16]) -> Result<(), Failure> {
        self.window.samples.extend(samples);
        if self.window.is_full() { self.detect() } else { Ok(()) }
    }

    fn finish(mut self) -> Result<Vec<Line>, Failure> {
        self.detect()?;
        if !self.waiting.is_empty() {
            self.recognize()?;
        }
        Ok(self.lines)
    }

    fn detect(&mut self) -> Result<(), Failure> {
        let speech = self.engine.detect(self.models, &self.window.samples, self.job.control())?;
        for utterance in self.window.take(speech) {
            self.waiting.push(utterance);
            if self.waiting.len() == BATCH_UTTERANCES {
                self.recognize()?;
            }
        }
        Ok(())
    }

    fn recognize(&mut self) -> Result<(), Failure> {
        let batch = std::mem::take(&mut self.waiting);
        let results = self.engine.recognize(self.models, &batch, self.job.control())?;
        self.lines.extend(batch.iter().zip(results).map(|(it, result)| result.line(it)));
        let done_ms = batch.last().map_or(0, |it| it.speech.end / SAMPLES_PER_MS) as u64;
        self.job.set_percent((done_ms * 100 / self.duration_ms.max(1)).min(99) as u32);
        Ok(())
    }
}
