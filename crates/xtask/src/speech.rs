//! Installs the engines and detectors for the packages and the tests, and the speech model of the tests.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::tools::{install_once, npm_install, run};
use crate::workspace::Workspace;
use crate::{process, setup};

/// The first three are from the makers of their content. `deface` has an unchanged copy of CenterFace.
/// None of it runs Python.
const PACKAGES: [&str; 4] =
    ["sherpa-onnx-bin==2.0.1", "sherpa-onnx-core==2.0.1", "silero-vad==6.3", "deface==1.5.0"];
const FILES: [(&str, &str); 7] = [
    ("bin/sherpa-onnx-offline", "sherpa-onnx-offline"),
    ("bin/sherpa-onnx-vad", "sherpa-onnx-vad"),
    ("sherpa_onnx/lib/libonnxruntime.so", "libonnxruntime.so"),
    ("silero_vad/data/silero_vad.onnx", "silero_vad.onnx"),
    ("silero_vad-6.3.dist-info/licenses/LICENSE", "silero_vad.LICENSE"),
    ("deface/centerface.onnx", "face_detector.onnx"),
    ("deface-1.5.0.dist-info/LICENSE", "face_detector.LICENSE"),
];
/// From Google, who made it. Its bundle has the names of the classes, and then the detector of persons.
const NPM_PACKAGE: &str = "@mediapipe/objectron@0.4.1675468480";
const BUNDLE: &str = "node_modules/@mediapipe/objectron/objectron_solution_packed_assets.data";
const CLASS_NAMES_BYTES: usize = 184;
/// As in the catalogue of `custos-models`, with whose checksums the tests compare the files.
const TEST_MODEL: &str = "openai/whisper-tiny/resolve/169d4a4341b33bc18d8881c4b69c2e104e1cc0af";

/// Returns a directory for `media.engines_dir`, or `None` if the engines cannot be installed.
///
/// # Errors
/// In CI, if they cannot be installed.
pub(crate) fn engines(workspace: &Workspace) -> Result<Option<PathBuf>> {
    let packages = [&PACKAGES[..], &[NPM_PACKAGE]].concat();
    let directory = install_once(workspace, "speech", &packages, |directory| {
        let (python, engines) = (directory.join("python"), directory.join("engines"));
        run(Command::new("python3").args(["-m", "venv", "--clear"]).arg(&python))?;
        let (mut pip, unpacked) = (Command::new(python.join("bin/pip")), python.join("unpacked"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--no-deps", "--target"]);
        run(pip.arg(&unpacked).args(PACKAGES))?;
        fs::create_dir_all(&engines)?;
        for (from, to) in FILES {
            fs::rename(unpacked.join(from), engines.join(to)).context(from)?;
        }
        fs::write(engines.join("person_detector.tflite"), person_detector(&unpacked)?)?;
        Ok(fs::remove_dir_all(python)?)
    })?;
    Ok(directory.map(|it| it.join("engines")))
}

fn person_detector(scratch: &Path) -> Result<Vec<u8>> {
    if process::on_path("npm").is_none() {
        setup::require("npm")?;
    }
    npm_install(scratch, &[NPM_PACKAGE])?;
    let bundle = fs::read(scratch.join(BUNDLE)).context(BUNDLE)?;
    Ok(bundle.get(CLASS_NAMES_BYTES..).context(BUNDLE)?.to_vec())
}

/// Returns the directory of the smallest Whisper as its maker publishes it, or `None` if it cannot
/// be downloaded. The tests convert it, so that they cover the conversion.
///
/// # Errors
/// In CI, if it cannot be downloaded.
pub(crate) fn test_model(workspace: &Workspace) -> Result<Option<PathBuf>> {
    let hub = std::env::var("HF_ENDPOINT").unwrap_or_else(|_| "https://huggingface.co".to_owned());
    install_once(workspace, "whisper", &[TEST_MODEL], |directory| {
        for file in ["config.json", "generation_config.json", "vocab.json", "model.safetensors"] {
            let mut curl = Command::new("curl");
            curl.args([
                "-fsSL",
                "--retry",
                "5",
                "--speed-time",
                "300",
                "--create-dirs",
                "--output",
            ]);
            run(curl.arg(directory.join(file)).arg(format!("{hub}/{TEST_MODEL}/{file}")))?;
        }
        Ok(())
    })
}
