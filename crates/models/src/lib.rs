//! The models of the media worker: which ones are known, how they are converted, and the folder in
//! which they are installed (ADR 56).
//!
//! Must not know networks, or how a model is run. Start at [`ModelFolder`].

mod catalogue;
mod faces;
mod flatbuffer;
mod folder;
mod manifest;
mod onnx;
mod persons;
mod safetensors;
mod whisper;

use std::{
    fmt::Display,
    io,
    path::{Path, PathBuf},
};

pub use catalogue::{CATALOGUE, DEFAULT_MODELS, HUB, KnownFile, KnownModel};
pub use faces::{FACE_DETECTOR_FILE, FaceModel};
pub use folder::{DEFAULT_FOLDER, FOLDER_VARIABLE, ModelFolder};
pub use manifest::{Format, Manifest, Model, Purpose, sha256};
pub use persons::{PERSON_DETECTOR_FILE, PersonModel};

/// Why a model cannot be installed or used.
#[derive(Debug, thiserror::Error)]
pub enum ModelError {
    /// A file is missing, or is no model that Custos can run.
    #[error("{0}: {1}")]
    Invalid(PathBuf, String),
    /// A file differs from its checksum.
    #[error("{0}: does not have its SHA-256 checksum {1}; fetch or copy the model again")]
    Damaged(PathBuf, String),
    /// The folder of models cannot be changed.
    #[error("cannot write to {0}: {1}")]
    Write(PathBuf, io::Error),
}

type Result<T, E = ModelError> = std::result::Result<T, E>;

fn invalid(path: &Path, reason: impl Display) -> ModelError {
    ModelError::Invalid(path.to_owned(), reason.to_string())
}

fn unwritable(path: &Path) -> impl Fn(io::Error) -> ModelError {
    |error| ModelError::Write(path.to_owned(), error)
}

fn read_json<T: serde::de::DeserializeOwned>(path: &Path) -> Result<T> {
    let file = std::fs::File::open(path).map_err(|it| invalid(path, it))?;
    serde_json::from_reader(io::BufReader::new(file)).map_err(|it| invalid(path, it))
}
