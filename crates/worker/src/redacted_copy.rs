//! Renders the plan of a redaction (ADR 59).

use std::{path::PathBuf, sync::Arc};

use custos_core::derived::{Derivation, DerivedKind};
use custos_decoder::Ffmpeg;
use custos_redactor::{Rendered, Work, find_font, render};

use crate::{Failure, Job, Maker, Tools, tools::custos_and};

struct RedactedCopies {
    ffmpeg: Ffmpeg,
    engines_dir: PathBuf,
}

pub(crate) fn maker(tools: &Tools) -> Result<Arc<dyn Maker>, String> {
    let Tools { ffmpeg, engines_dir, .. } = tools.clone();
    Ok(Arc::new(RedactedCopies { ffmpeg, engines_dir }))
}

impl Maker for RedactedCopies {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        let (kind, ffmpeg) = (DerivedKind::RedactedCopy, &self.ffmpeg);
        let (plan, original) = (&job.plan()?, &job.open(ffmpeg)?);
        let (control, progress) = (job.control(), &|it| job.set_percent(it));
        let work = Work { ffmpeg, original, plan, control, progress };
        let (font, mut output) = (find_font(&self.engines_dir), job.create(kind));
        let Rendered { media_type, settings } = render(work, font.as_deref(), &mut output)?;
        let times = if original.probe().is_reconstructed { "reconstructed" } else { "original" };
        let derivation = Derivation::new(kind, media_type, custos_and(ffmpeg), settings);
        output.seal(derivation.with_fact("times", times))
    }
}
