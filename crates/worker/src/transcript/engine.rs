//! Runs the two programs of sherpa-onnx in the sandbox. Their input and output stay in memory.

use std::{
    ops::Range,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
    time::Duration,
};

use custos_decoder::{Control, DecodeError, Limits, Program, Reason, Sandbox};
use custos_models::{Model, ModelFolder, Purpose, sha256};

use super::{
    utterances::{SECOND, Utterance},
    words::Recognized,
};
use crate::{Tools, tools::not_installed};

const DETECTOR: &str = "sherpa-onnx-vad";
const RECOGNIZER: &str = "sherpa-onnx-offline";
const DETECTOR_MODEL: &str = "silero_vad.onnx";
const LANGUAGES: [&str; 2] = ["zh", "en"];
/// Both programs print only at their end, and get no processor while the machine has other work.
const LIMITS: Limits = Limits {
    memory_bytes: 8 << 30,
    processor_time: Duration::from_secs(3600),
    stall: Duration::from_secs(4 * 3600),
};

pub(super) struct Engine {
    sandbox: Sandbox,
    dir: PathBuf,
    sha256: String,
    /// Without one, the model chooses for each utterance.
    language: Option<String>,
    folder: ModelFolder,
    verified: Mutex<Option<Models>>,
}

/// The models that are installed at one time.
#[derive(Clone, PartialEq)]
pub(super) struct Models {
    pub(super) speech: Model,
    detector: PathBuf,
    detector_sha256: String,
}

impl Engine {
    /// The error names all that is missing, and what to do about it.
    pub(super) fn find(tools: &Tools) -> Result<Self, String> {
        let language = tools.language.clone().filter(|it| it != "auto");
        if let Some(other) = language.as_deref().filter(|it| !LANGUAGES.contains(it)) {
            return Err(format!("media.language is {other:?}; must be zh, en or auto"));
        }
        let dir = tools.engines_dir.clone();
        let folder = ModelFolder::new(tools.models_dir.clone());
        if let Some(name) = [RECOGNIZER, DETECTOR].iter().find(|it| !dir.join(it).is_file()) {
            let also = speech_model(&folder).err().map(|it| format!("; {it}")).unwrap_or_default();
            return Err(format!("{}{also}", not_installed("speech engine", &dir.join(name))));
        }
        speech_model(&folder)?;
        let sha256 = sha256(&dir.join(RECOGNIZER)).map_err(|it| it.to_string())?;
        let (sandbox, verified) = (tools.sandbox.clone(), Mutex::default());
        let engine = Self { sandbox, dir, sha256, language, folder, verified };
        engine.models()?;
        Ok(engine)
    }

    /// Returns the current models. New ones are first compared with their checksums, and tried.
    pub(super) fn models(&self) -> Result<Models, String> {
        let speech = speech_model(&self.folder)?;
        let imported = self.folder.model(Purpose::SpeechDetector).map_err(|it| it.to_string())?;
        let detector = imported.as_ref().map_or(&self.dir, |it| &it.dir).join(DETECTOR_MODEL);
        let detector_sha256 =
            sha256(&detector).map_err(|_| not_installed("speech detector", &detector))?;
        let models = Models { speech, detector, detector_sha256 };
        let mut verified = self.verified.lock().unwrap_or_else(PoisonError::into_inner);
        if verified.as_ref() != Some(&models) {
            models.speech.verify().map_err(|it| it.to_string())?;
            self.try_out(&models)?;
            *verified = Some(models.clone());
        }
        Ok(models)
    }

    /// An engine or model that cannot run here must not fail the jobs of all recordings.
    fn try_out(&self, models: &Models) -> Result<(), String> {
        let failed =
            |name, error| format!("{} does not run: {error}", self.dir.join(name).display());
        let silence = Utterance { speech: 0..0, start: 0, samples: Vec::new() };
        self.detect(models, &[], &Control::interactive()).map_err(|it| failed(DETECTOR, it))?;
        let heard = self.recognize(models, &[silence], &Control::interactive());
        heard.map(drop).map_err(|it| failed(RECOGNIZER, it))
    }

    /// The program does not tell its version.
    pub(super) fn version(&self) -> String {
        format!("sherpa-onnx sha256:{:.16}", self.sha256)
    }

    pub(super) fn settings(&self, models: &Models) -> String {
        format!(
            "model {} sha256:{}, detector sha256:{}, language {}",
            models.speech.manifest.name,
            models.speech.manifest.source_sha256,
            models.detector_sha256,
            self.language.as_deref().unwrap_or("auto"),
        )
    }

    /// Returns the spans of speech.
    pub(super) fn detect(
        &self,
        models: &Models,
        samples: &[i16],
        control: &Control,
    ) -> Result<Vec<Range<usize>>, DecodeError> {
        let program = reading(self.program(DETECTOR), "silero-vad-model", &models.detector)
            .input("sound.wav", wav(samples, SECOND))
            .output("speech.wav")
            .args(["sound.wav", "speech.wav"].map(Program::path));
        let position = |text: &str| Some((text.parse::<f64>().ok()? * SECOND as f64) as usize);
        let span = |line: &str| {
            let (start, end) = line.split_once(" -- ")?;
            Some(position(start)?..position(end)?)
        };
        Ok(self.sandbox.run(program, control)?.stderr.lines().filter_map(span).collect())
    }

    /// Returns one result for each utterance.
    pub(super) fn recognize(
        &self,
        models: &Models,
        utterances: &[Utterance],
        control: &Control,
    ) -> Result<Vec<Recognized>, DecodeError> {
        let mut program = self
            .program(RECOGNIZER)
            .args([
                "--num-threads=1",
                "--model-type=whisper",
                "--whisper-enable-token-timestamps=true",
            ])
            .args(self.language.iter().map(|it| format!("--whisper-language={it}")));
        for (option, file) in [
            ("whisper-encoder", "encoder.onnx"),
            ("whisper-decoder", "decoder.onnx"),
            ("tokens", "tokens.txt"),
        ] {
            program = reading(program, option, &models.speech.dir.join(file));
        }
        for (number, Utterance { samples, .. }) in utterances.iter().enumerate() {
            // The engine stops after six tokens for each second, which is too few for fast Mandarin.
            let (name, silence) = (format!("{number}.wav"), SECOND.max(samples.len() / 2));
            program = program.input(&name, wav(samples, silence)).arg(Program::path(&name));
        }
        let results = Recognized::parse_all(&self.sandbox.run(program, control)?.stdout);
        results.filter(|it| it.len() == utterances.len()).ok_or_else(|| {
            DecodeError::new(Reason::Crashed, "the speech engine has given no complete result")
        })
    }

    fn program(&self, name: &str) -> Program {
        Program::new(self.dir.join(name)).limits(LIMITS).with_valid_input()
    }
}

fn speech_model(folder: &ModelFolder) -> Result<Model, String> {
    folder.model(Purpose::Speech).map_err(|it| it.to_string())?.ok_or_else(|| {
        let dir = folder.path().display();
        format!("no speech model is in {dir}: run `custos model fetch` or `custos model import`")
    })
}

fn reading(program: Program, option: &str, file: &Path) -> Program {
    program.readable(file).arg(format!("--{option}={}", file.display()))
}

/// Returns a WAV file of one channel with 16 bits, with further samples of silence at its end.
fn wav(samples: &[i16], silence: usize) -> Vec<u8> {
    const HEADER_BYTES: usize = 44;
    let number = |it: usize| (it as u32).to_le_bytes();
    let bytes = 2 * (samples.len() + silence);
    let riff = [*b"RIFF", number(HEADER_BYTES - 8 + bytes), *b"WAVE"];
    let format =
        [*b"fmt ", number(16), [1, 0, 1, 0], number(SECOND), number(2 * SECOND), [2, 0, 16, 0]];
    let mut file = [&riff[..], &format, &[*b"data", number(bytes)]].concat().into_flattened();
    samples.iter().for_each(|it| file.extend_from_slice(&it.to_le_bytes()));
    file.resize(HEADER_BYTES + bytes, 0);
    file
}
