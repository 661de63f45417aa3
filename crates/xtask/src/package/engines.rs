//! The optional package `custos-engines`: the speech engine, three detectors and a Chinese font.

use std::env::consts::ARCH;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::formats::Release;
use super::{VERSION, write_file};
use crate::tools::GLIBC;
use crate::workspace::Workspace;
use crate::{process, setup, speech};

const NAME: &str = "custos-engines";
const SUMMARY: &str = "Speech recognition and face detection for Custos";
const DESCRIPTION: &str = "The speech engine, the detectors of speech, faces and persons, and a Chinese font for the role media.";
/// The default of `media.engines_dir`, below `/usr`.
const FOLDER: &str = "lib/custos/engines";
const FONT_FILES: [(&str, &str); 2] = [
    ("/usr/share/fonts/opentype/noto/NotoSansCJK-Regular.ttc", "NotoSansCJK-Regular.ttc"),
    ("/usr/share/doc/fonts-noto-cjk/copyright", "NotoSansCJK.LICENSE"),
];
const NOTICE: &str = "\
sherpa-onnx-*            sherpa-onnx, by the k2-fsa project; Apache-2.0 (sherpa-onnx.LICENSE)
libonnxruntime.so        ONNX Runtime, Copyright (c) Microsoft Corporation; MIT, whose terms are in silero_vad.LICENSE
silero_vad.onnx          Silero VAD; MIT (silero_vad.LICENSE)
face_detector.onnx       CenterFace, by Star-Clouds, as the project deface distributes it; MIT (face_detector.LICENSE)
person_detector.tflite   the object detector of MediaPipe Objectron, by Google; Apache-2.0, whose terms are in sherpa-onnx.LICENSE
NotoSansCJK-Regular.ttc  Noto Sans CJK; OFL-1.1 (NotoSansCJK.LICENSE)
";

/// Writes the files below `prefix`, which stands for `/usr`. Returns their folder.
pub(crate) fn write(workspace: &Workspace, prefix: &Path) -> Result<PathBuf> {
    setup::require("fonts-noto-cjk")?;
    let engines = speech::engines(workspace)?.context("the speech engine cannot be downloaded")?;
    let folder = prefix.join(FOLDER);
    write_file(&folder.join("NOTICE"), NOTICE)?;
    fs::copy(workspace.root.join("LICENSE"), folder.join("sherpa-onnx.LICENSE"))?;
    for (from, name) in FONT_FILES {
        fs::copy(from, folder.join(name)).with_context(|| format!("cannot copy {from}"))?;
    }
    process::run(Command::new("cp").arg("-RT").arg(engines).arg(&folder))?;
    Ok(folder)
}

/// Writes the packages into the staging directory, and returns their names.
pub(super) fn pack(workspace: &Workspace, release: &Release) -> Result<[String; 3]> {
    write(workspace, &release.prefix())?;
    release.set_modes()?;
    let control = format!(
        "Depends: libc6 (>= {GLIBC}), libstdc++6
Enhances: custos
Description: {SUMMARY}
 {DESCRIPTION}
"
    );
    let spec = format!(
        "Summary: {SUMMARY}
License: Apache-2.0 AND MIT AND OFL-1.1
Requires: glibc >= {GLIBC}, libstdc++.so.6()(64bit)
%description
{DESCRIPTION}
%files
/usr/lib/custos
"
    );
    let (deb, rpm) = (release.build_deb(NAME, &control)?, release.build_rpm(NAME, &spec)?);
    let folder = format!("{NAME}-{VERSION}-{}-{ARCH}-linux", release.revision);
    fs::rename(release.prefix(), release.staging.join(&folder))?;
    Ok([deb, rpm, release.build_archive(&folder)?])
}
