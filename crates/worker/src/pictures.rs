//! Makes the poster of a video or photo, and the sprite that the timeline of a video shows.

use std::sync::Arc;

use custos_core::derived::{Derivation, DerivedKind};
use custos_decoder::Ffmpeg;

use crate::{Failure, Job, Maker, Tools};

struct Pictures(Ffmpeg);

pub(crate) fn maker(tools: &Tools) -> Result<Arc<dyn Maker>, String> {
    Ok(Arc::new(Pictures(tools.ffmpeg.clone())))
}

impl Maker for Pictures {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        let recording = job.open(&self.0)?;
        let jpeg =
            |kind, settings: &str| Derivation::new(kind, "image/jpeg", self.0.version(), settings);
        if !job.has(DerivedKind::Poster) {
            let poster = recording.poster(job.control())?;
            job.store(jpeg(DerivedKind::Poster, &poster.settings), &poster.jpeg)?;
        }
        if job.has(DerivedKind::Sprite) || recording.probe().duration.is_zero() {
            return Ok(());
        }
        let sprite = recording.sprite(job.control())?;
        let derivation = jpeg(DerivedKind::Sprite, &sprite.settings)
            .with_fact("interval_ms", sprite.interval.as_millis())
            .with_fact("tiles", sprite.tiles)
            .with_fact("columns", sprite.columns)
            .with_fact("tile_width", sprite.tile_width)
            .with_fact("tile_height", sprite.tile_height);
        job.store(derivation, &sprite.jpeg)
    }
}
