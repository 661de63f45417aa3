//! Proposes masks for the faces and persons of a video or photo (ADR 59).

use std::sync::Arc;

use custos_core::derived::{Derivation, DerivedKind};
use custos_models::{
    FACE_DETECTOR_FILE, FaceModel, ModelError, ModelFolder, PERSON_DETECTOR_FILE, PersonModel,
    Purpose, sha256,
};
use custos_redactor::{FaceDetector, Work};

use crate::{
    Failure, Job, Maker, Tools,
    failure::MISSING_MODEL,
    tools::{custos_and, not_installed},
};

struct Proposer(Tools);

pub(crate) fn maker(tools: &Tools) -> Result<Arc<dyn Maker>, String> {
    detector(tools)?;
    Ok(Arc::new(Proposer(tools.clone())))
}

/// Returns the imported detector or else that of the engines, and what the custody log says about it.
fn detector(tools: &Tools) -> Result<(FaceDetector, String), String> {
    let text = |error: ModelError| format!("the face detector cannot be used: {error}");
    let folder = ModelFolder::new(tools.models_dir.clone());
    let imported = folder.model(Purpose::FaceDetector).map_err(text)?;
    imported.iter().try_for_each(|it| it.verify()).map_err(text)?;
    let file = imported.as_ref().map_or(&tools.engines_dir, |it| &it.dir).join(FACE_DETECTOR_FILE);
    let runtime = tools.engines_dir.join(FaceDetector::RUNTIME);
    for (what, path) in [("face detector", &file), ("face detector's runtime", &runtime)] {
        if !path.is_file() {
            return Err(not_installed(what, path));
        }
    }
    let model = FaceModel::read(&file).map_err(text)?;
    let name = format!("{:?}", model.format).to_lowercase();
    let settings = format!("detector {name} sha256:{}", sha256(&file).map_err(text)?);
    let detector = FaceDetector::new(tools.sandbox.clone(), &tools.engines_dir, model)
        .map_err(|error| format!("the face detector {} does not run: {error}", file.display()))?;
    // The engines of an earlier release have no detector of persons.
    let file = tools.engines_dir.join(PERSON_DETECTOR_FILE);
    if !file.is_file() {
        return Ok((detector, settings));
    }
    let persons = PersonModel::read(&file)
        .map_err(|error| format!("the detector of persons cannot be used: {error}"))?;
    Ok((
        detector.with_persons(persons),
        format!("{settings}, persons sha256:{}", PersonModel::SHA256),
    ))
}

impl Maker for Proposer {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        let (kind, ffmpeg) = (DerivedKind::Proposals, &self.0.ffmpeg);
        let (detector, settings) =
            detector(&self.0).map_err(|it| Failure::transient(MISSING_MODEL, it))?;
        let (plan, original) = (&job.plan()?, &job.open(ffmpeg)?);
        let (control, progress) = (job.control(), &|it| job.set_percent(it));
        let proposals = detector.propose(Work { ffmpeg, original, plan, control, progress })?;
        let json = serde_json::to_vec(&proposals).expect("proposals have no map");
        job.store(Derivation::new(kind, "application/json", custos_and(ffmpeg), settings), &json)
    }
}
