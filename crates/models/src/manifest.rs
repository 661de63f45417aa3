//! An installed model, and the file that describes it.

use std::{
    collections::BTreeMap,
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

use aws_lc_rs::digest::{Context, SHA256};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::{FACE_DETECTOR_FILE, ModelError, Result, invalid, read_json};

pub(crate) const MANIFEST: &str = "model.json";
pub(crate) const NAME_CHARS_MAX: usize = 64;

/// What the worker uses a model for. One model is installed for each purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Purpose {
    /// Turns speech into text.
    Speech,
    /// Finds the parts of a recording in which somebody speaks.
    SpeechDetector,
    /// Finds where faces are in a picture.
    FaceDetector,
}

impl Purpose {
    /// All purposes.
    pub const ALL: &[Self] = &[Self::Speech, Self::SpeechDetector, Self::FaceDetector];

    /// Returns its name in commands, which is also that of its folder.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Speech => "speech",
            Self::SpeechDetector => "speech-detector",
            Self::FaceDetector => "face-detector",
        }
    }
}

/// The architecture of a model, which determines its files and how it is run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Format {
    /// Whisper, as this crate converts it.
    Whisper,
    /// Silero VAD.
    Silero,
    /// CenterFace.
    Centerface,
    /// YuNet, from its version of 2023 on.
    Yunet,
}

impl Format {
    /// Returns what such a model is used for.
    #[must_use]
    pub fn purpose(self) -> Purpose {
        match self {
            Self::Whisper => Purpose::Speech,
            Self::Silero => Purpose::SpeechDetector,
            Self::Centerface | Self::Yunet => Purpose::FaceDetector,
        }
    }

    pub(crate) fn files(self) -> &'static [&'static str] {
        match self {
            Self::Whisper => &["encoder.onnx", "decoder.onnx", "tokens.txt"],
            Self::Silero => &["silero_vad.onnx"],
            Self::Centerface | Self::Yunet => &[FACE_DETECTOR_FILE],
        }
    }
}

/// The content of `model.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// That of the catalogue, or else that of the imported folder or file.
    pub name: String,
    /// Its architecture.
    pub format: Format,
    /// SHA-256 of the weights as their maker has published them.
    pub source_sha256: String,
    /// SHA-256 of each installed file.
    pub files: BTreeMap<String, String>,
}

/// An installed model.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Model {
    /// Where its files are.
    pub dir: PathBuf,
    /// What it is.
    #[serde(flatten)]
    pub manifest: Manifest,
}

impl Model {
    pub(crate) fn open(dir: &Path) -> Result<Option<Self>> {
        let path = dir.join(MANIFEST);
        if !path.try_exists().map_err(|it| invalid(&path, it))? {
            return Ok(None);
        }
        let manifest: Manifest = read_json(&path)?;
        // Both go into the custody log.
        if manifest.name.chars().count() > NAME_CHARS_MAX || manifest.source_sha256.len() != 64 {
            return Err(invalid(&path, "has an invalid name or checksum"));
        }
        Ok(Some(Self { dir: dir.to_owned(), manifest }))
    }

    /// Compares all files with their checksums.
    ///
    /// # Errors
    /// A file is missing or damaged.
    pub fn verify(&self) -> Result<()> {
        self.manifest.format.files().iter().try_for_each(|name| {
            let expected = self.manifest.files.get(*name).map_or("", String::as_str);
            check_sha256(&self.dir.join(name), expected)
        })
    }
}

pub(crate) fn check_sha256(path: &Path, expected: &str) -> Result<()> {
    match sha256(path)? == expected {
        true => Ok(()),
        false => Err(ModelError::Damaged(path.to_owned(), expected.to_owned())),
    }
}

/// Returns the checksum of a file, as `sha256sum` prints it.
///
/// # Errors
/// The file cannot be read.
pub fn sha256(path: &Path) -> Result<String> {
    let mut file = File::open(path).map_err(|it| invalid(path, it))?;
    let (mut hash, mut buffer) = (Context::new(&SHA256), vec![0; 1 << 20]);
    loop {
        match file.read(&mut buffer).map_err(|it| invalid(path, it))? {
            0 => return Ok(HEXLOWER.encode(hash.finish().as_ref())),
            length => hash.update(&buffer[..length]),
        }
    }
}
