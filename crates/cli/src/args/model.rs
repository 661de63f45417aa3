use std::path::PathBuf;

use clap::{Args, Subcommand, builder::PossibleValuesParser};
use custos_models::{CATALOGUE, DEFAULT_FOLDER, DEFAULT_MODELS, FOLDER_VARIABLE};

const HELP: &str = "\
Examples:
  custos model fetch
  custos model fetch whisper-base --dir /media/stick/models
  custos model import /media/stick/models
  custos model import yunet_n_dynamic.onnx

Run these on each machine of a media worker. They need no server. A model replaces the one with
the same purpose, and the worker uses it from its next job on.

JSON, one line per model: dir, name, format, source_sha256, files.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct ModelArgs {
    /// Folder of the installed models, as in the worker's `media.models_dir`
    #[arg(long, global = true, env = FOLDER_VARIABLE, hide_env_values = true, default_value = DEFAULT_FOLDER)]
    pub(crate) dir: PathBuf,
    #[command(subcommand)]
    pub(crate) command: ModelCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ModelCommand {
    /// Download models, verify their checksums, and install them; an interrupted download continues
    Fetch {
        /// Names of the models
        #[arg(value_name = "NAME", default_values = DEFAULT_MODELS)]
        #[arg(value_parser = PossibleValuesParser::new(CATALOGUE.iter().map(|it| it.name)))]
        names: Vec<String>,
        /// The Hugging Face Hub, or a mirror of it
        #[arg(long, value_name = "URL", env = "HF_ENDPOINT", hide_env_values = true)]
        #[arg(default_value = custos_models::HUB)]
        hub: String,
    },
    /// Install models from a folder or file, on a machine without internet
    Import {
        /// A folder that `fetch` has filled, one with the files of Whisper or Silero VAD, or the ONNX file
        /// of the face detector YuNet or CenterFace
        folder: PathBuf,
    },
    /// List the installed models, and verify their checksums
    Ls,
}
