//! Proposes a mask for each face, and one for each whole person.
//!
//! A [`network`] costs too much to see every frame. So it [`search`]es whole frames three times a
//! second, and a [`tracker`] [`follow`]s each face or person through the other frames. The [`reel`] ends
//! all tracks where the [`camera`] finds a cut. People are linked by their places and their [`motion`],
//! and never recognized by their looks. [`masks`] turns the tracks into key frames.

mod area;
mod camera;
mod detection;
mod follow;
mod masks;
mod motion;
mod network;
mod portraits;
mod reel;
mod search;
mod track;
mod tracker;
mod view;

use std::path::{Path, PathBuf};

use custos_core::redaction::{FaceTrack, Proposals};
use custos_decoder::{Control, DecodeError, Reason, Sandbox};
use custos_models::{FaceModel, PersonModel};

use self::{network::Network, reel::Reel, tracker::Tracker};
use crate::{
    Result, Work,
    footage::Footage,
    picture::{Colours, Picture},
};

/// A model for faces that has been seen to run on this machine, and maybe one for persons.
pub struct FaceDetector {
    sandbox: Sandbox,
    engines: PathBuf,
    faces: FaceModel,
    persons: Option<PersonModel>,
}

impl FaceDetector {
    /// The library that the folder of the engines must have.
    pub const RUNTIME: &str = "libonnxruntime.so";

    /// Tries the face detector on an empty picture.
    pub fn new(sandbox: Sandbox, engines: &Path, faces: FaceModel) -> Result<Self> {
        let detector = Self { sandbox, engines: engines.to_owned(), faces, persons: None };
        let empty = Picture::grey([96, 64], Colours::Rgb, &[0; 96 * 64]);
        Network::for_faces(&detector, &Control::interactive())?.detect(&empty)?;
        Ok(detector)
    }

    /// Also proposes a mask for each whole person, which is switched off.
    #[must_use]
    pub fn with_persons(self, model: PersonModel) -> Self {
        Self { persons: Some(model), ..self }
    }

    /// Finds the faces and persons in the time range of the plan.
    pub fn propose(&self, work: Work) -> Result<Proposals> {
        work.check_span()?;
        let mut footage = Footage::open(work.original, work.span(), work.control)?;
        let faces = Tracker::new(Network::for_faces(self, work.control)?);
        let persons = Network::for_persons(self, work.control)?.map(Tracker::new);
        let (mut reel, mut last_ms) = (Reel::new(faces, persons), 0);
        while let Some(shot) = footage.read()? {
            work.advance(shot.time);
            last_ms = shot.shown_ms[1];
            reel.add(shot)?;
        }
        let findings = reel.finish()?;
        let span = work.plan.start_ms..=last_ms.min(work.plan.end_ms.unwrap_or(last_ms));
        let masks = masks::of_findings(&findings, footage.shape.size(), &span)?;
        let tracks = findings.faces.iter().chain(&findings.persons).take(masks.len());
        let jpegs = portraits::jpegs(&Vec::from_iter(tracks.map(|it| &it.portraits)), work)?;
        let track = |(mask, jpeg_base64)| FaceTrack { mask, jpeg_base64 };
        Ok(Proposals { tracks: masks.into_iter().zip(jpegs).map(track).collect() })
    }
}

fn too_many() -> DecodeError {
    let detail = "there are more faces than one redaction can hold; redact a shorter part";
    DecodeError::new(Reason::TooManyFaces, detail)
}
