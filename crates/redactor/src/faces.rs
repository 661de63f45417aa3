//! Proposes a mask for each face.
//!
//! The [`network`] costs too much to see every frame. So it [`search`]es whole frames three times a
//! second, and the [`tracker`] follows each face through the other frames in a small [`view`]. Faces are
//! linked by their places alone, never by their looks. [`masks`] turns the tracks into key frames.

mod area;
mod masks;
mod network;
mod search;
mod track;
mod tracker;
mod view;

use std::path::{Path, PathBuf};

use custos_core::redaction::{FaceTrack, Proposals};
use custos_decoder::{Control, DecodeError, Reason, Sandbox};
use custos_models::FaceModel;
use data_encoding::BASE64;

use self::{network::Network, track::PORTRAIT_PIXELS, tracker::Tracker};
use crate::{
    Result, Work,
    footage::Footage,
    picture::{Colours, Picture},
};

/// A model that has been seen to run on this machine.
pub struct FaceDetector {
    sandbox: Sandbox,
    engines: PathBuf,
    model: FaceModel,
}

impl FaceDetector {
    /// The library that the folder of the engines must have.
    pub const RUNTIME: &str = "libonnxruntime.so";

    /// Tries a model on an empty picture.
    pub fn new(sandbox: Sandbox, engines: &Path, model: FaceModel) -> Result<Self> {
        let detector = Self { sandbox, engines: engines.to_owned(), model };
        let empty = Picture::grey([96, 64], Colours::Rgb, &[0; 96 * 64]);
        Network::start(&detector, &Control::interactive())?.detect(&empty)?;
        Ok(detector)
    }

    /// Finds the faces in the time range of the plan.
    pub fn propose(&self, work: Work) -> Result<Proposals> {
        work.check_span()?;
        let mut footage = Footage::open(work.original, work.span(), work.control)?;
        let (mut tracker, mut last_ms) = (Tracker::new(Network::start(self, work.control)?), 0);
        while let Some(shot) = footage.read()? {
            work.advance(shot.time);
            last_ms = shot.shown_ms[1];
            tracker.add(shot)?;
        }
        let tracks = tracker.finish()?;
        let span = work.plan.start_ms..=last_ms.min(work.plan.end_ms.unwrap_or(last_ms));
        let masks = masks::of_tracks(&tracks, footage.shape.size(), &span)?;
        let portraits = Vec::from_iter(tracks.iter().map(track::Track::portrait));
        let jpegs = work.ffmpeg.jpegs([PORTRAIT_PIXELS; 2], &portraits, work.control)?;
        let track =
            |(mask, jpeg): (_, Vec<u8>)| FaceTrack { mask, jpeg_base64: BASE64.encode(&jpeg) };
        Ok(Proposals { tracks: masks.into_iter().zip(jpegs).map(track).collect() })
    }
}

fn too_many() -> DecodeError {
    let detail = "there are more faces than one redaction can hold; redact a shorter part";
    DecodeError::new(Reason::TooManyFaces, detail)
}
