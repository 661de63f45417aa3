//! The folder of models. It has one subfolder for each [`Purpose`].

use std::{
    collections::BTreeMap,
    env,
    fs::{self, File, Permissions},
    io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use custos_fsutil::DirectoryLock;

use crate::{
    CATALOGUE, FACE_DETECTOR_FILE, FaceModel, Format, Manifest, Model, Purpose, Result, invalid,
    manifest::{MANIFEST, NAME_CHARS_MAX, sha256},
    onnx, unwritable, whisper,
};

/// Where models are, unless something else is configured.
pub const DEFAULT_FOLDER: &str = "/var/lib/custos-models";
/// The variable of the environment that replaces [`DEFAULT_FOLDER`].
pub const FOLDER_VARIABLE: &str = "CUSTOS_MODELS_DIR";

/// The installed models of a machine.
#[derive(Debug, Clone)]
pub struct ModelFolder(PathBuf);

impl ModelFolder {
    /// Without a path, it is that of the environment or the default.
    #[must_use]
    pub fn new(path: Option<PathBuf>) -> Self {
        let path = path.or_else(|| env::var_os(FOLDER_VARIABLE).map(PathBuf::from));
        let path = path.unwrap_or_else(|| DEFAULT_FOLDER.into());
        Self(std::path::absolute(&path).unwrap_or(path))
    }

    /// Returns its absolute path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the model for a purpose, without verifying its files.
    ///
    /// # Errors
    /// Its description cannot be read.
    pub fn model(&self, purpose: Purpose) -> Result<Option<Model>> {
        let model = Model::open(&self.0.join(purpose.name()))?;
        Ok(model.filter(|it| it.manifest.format.purpose() == purpose))
    }

    /// Creates the folder, and keeps other installations out until the result is dropped.
    ///
    /// # Errors
    /// The folder cannot be written, or is locked.
    pub fn lock(&self) -> Result<DirectoryLock> {
        let lock = || {
            create_public_dir(&self.0)?;
            DirectoryLock::try_acquire(&self.0)?
                .ok_or_else(|| io::Error::other("another command is installing a model there"))
        };
        lock().map_err(unwritable(&self.0))
    }

    /// Installs the models of a folder in place of those with the same purposes. The folder has the
    /// files of a model's maker, or is a copy of the models of another machine. A face detector can also
    /// be a single file.
    ///
    /// # Errors
    /// It has no valid model, or one cannot be written. The earlier model then stays.
    pub fn import(&self, source: &Path, _: &DirectoryLock) -> Result<Vec<Model>> {
        if source.is_file() {
            return Ok(vec![self.install_face_detector(source)?]);
        }
        fs::read_dir(source).map_err(|it| invalid(source, it))?;
        let mut installed = Vec::new();
        for dir in Purpose::ALL.iter().map(|it| source.join(it.name())).chain([source.to_owned()]) {
            if let Some(model) = Model::open(&dir)? {
                model.verify()?;
                let format = model.manifest.format;
                installed.push(self.install(model.manifest, |to| copy(format, &dir, to))?);
            }
        }
        if !installed.is_empty() {
            return Ok(installed);
        }
        let faces = face_detector_in(source)?;
        let weights = source.join(whisper::WEIGHTS);
        if weights.exists() {
            let manifest = describe(Format::Whisper, &weights)?;
            installed.push(self.install(manifest, |to| whisper::convert(source, to))?);
        }
        let detector = source.join(Format::Silero.files()[0]);
        if detector.exists() {
            onnx::check(&detector)?;
            let manifest = describe(Format::Silero, &detector)?;
            installed.push(self.install(manifest, |to| copy(Format::Silero, source, to))?);
        }
        // If it is all that the folder has, the error says what is wrong with it.
        if let Some(file) = faces.filter(|it| installed.is_empty() || FaceModel::read(it).is_ok()) {
            installed.push(self.install_face_detector(&file)?);
        }
        if installed.is_empty() {
            let reason = "has no model; expected the folder that `custos model fetch` has filled, \
                a Whisper model with model.safetensors, silero_vad.onnx, or YuNet or CenterFace as ONNX";
            return Err(invalid(source, reason));
        }
        Ok(installed)
    }

    fn install_face_detector(&self, file: &Path) -> Result<Model> {
        let manifest = describe(FaceModel::read(file)?.format, file)?;
        self.install(manifest, |to| {
            fs::copy(file, to.join(FACE_DETECTOR_FILE)).map(drop).map_err(unwritable(to))
        })
    }

    /// A worker never sees a part of a model, because its folder is renamed when it is complete.
    fn install(
        &self,
        mut manifest: Manifest,
        write: impl FnOnce(&Path) -> Result<()>,
    ) -> Result<Model> {
        let dir = self.0.join(manifest.format.purpose().name());
        let (new, old) = (self.0.join(".new"), self.0.join(".old"));
        let remove_leftovers = || [&new, &old].map(|it| fs::remove_dir_all(it).ok());
        remove_leftovers();
        create_public_dir(&new).map_err(unwritable(&self.0))?;
        let written = write(&new).and_then(|()| {
            for name in manifest.format.files() {
                manifest.files.insert((*name).to_owned(), sha256(&new.join(name))?);
            }
            publish(&manifest, &new, &dir, &old).map_err(unwritable(&dir))
        });
        remove_leftovers();
        written.map(|()| Model { dir, manifest })
    }
}

/// Returns the face detector of a folder, or else any of its ONNX files.
fn face_detector_in(dir: &Path) -> Result<Option<PathBuf>> {
    let files = fs::read_dir(dir).map_err(|it| invalid(dir, it))?.flatten().map(|it| it.path());
    let (mut detectors, others): (Vec<_>, Vec<_>) = files
        .filter(|it| it.extension().is_some_and(|it| it.eq_ignore_ascii_case("onnx")))
        .partition(|it| FaceModel::read(it).is_ok());
    if detectors.len() > 1 {
        return Err(invalid(dir, "has several face detectors; import the file of one"));
    }
    Ok(detectors.pop().or(others.into_iter().min()))
}

fn publish(manifest: &Manifest, new: &Path, dir: &Path, old: &Path) -> io::Result<()> {
    fs::write(new.join(MANIFEST), serde_json::to_vec_pretty(manifest)?)?;
    for entry in fs::read_dir(new)? {
        let file = File::open(entry?.path())?;
        file.set_permissions(Permissions::from_mode(0o644))?;
        file.sync_all()?;
    }
    custos_fsutil::sync_directory(new)?;
    // A folder of this name without a model is not ours to replace, and lets the next step fail.
    if dir.join(MANIFEST).exists() {
        fs::rename(dir, old)?;
    }
    fs::rename(new, dir)?;
    custos_fsutil::sync_parent(dir)
}

/// The worker runs as another user than the administrator who installs a model.
fn create_public_dir(dir: &Path) -> io::Result<()> {
    if dir.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(dir)?;
    fs::set_permissions(dir, Permissions::from_mode(0o755))
}

fn copy(format: Format, from: &Path, to: &Path) -> Result<()> {
    let copy = |name: &&str| fs::copy(from.join(name), to.join(name)).map(drop);
    format.files().iter().try_for_each(copy).map_err(unwritable(to))
}

fn describe(format: Format, weights: &Path) -> Result<Manifest> {
    let source_sha256 = sha256(weights)?;
    let known = CATALOGUE.iter().find(|it| it.files.iter().any(|it| it.sha256 == source_sha256));
    let name = known.map(|it| it.name.to_owned()).unwrap_or_else(|| {
        let folder = weights.parent().and_then(|it| it.canonicalize().ok()).unwrap_or_default();
        let is_single_file = format.purpose() == Purpose::FaceDetector;
        let name = if is_single_file { weights.file_stem() } else { folder.file_name() };
        // Other weights must not pass for a known model because of the name of their folder.
        let name = format!("imported/{}", name.unwrap_or_default().display());
        name.chars().filter(|it| !it.is_control()).take(NAME_CHARS_MAX).collect()
    });
    Ok(Manifest { name, format, source_sha256, files: BTreeMap::new() })
}
