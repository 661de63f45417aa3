//! The models that `custos model fetch` installs by name. `docs/operating/transcripts.md` has their results.

use std::path::Path;

use crate::{Purpose, Result, manifest::check_sha256};

/// A model on the Hugging Face Hub.
#[derive(Debug)]
pub struct KnownModel {
    /// Its name in commands and in the custody log.
    pub name: &'static str,
    /// What it is used for.
    pub purpose: Purpose,
    repository: &'static str,
    commit: &'static str,
    /// What an import needs.
    pub files: &'static [KnownFile],
}

/// A file of a [`KnownModel`].
#[derive(Debug)]
pub struct KnownFile {
    /// Its name in the repository.
    pub name: &'static str,
    /// Its size.
    pub bytes: u64,
    pub(crate) sha256: &'static str,
}

impl KnownModel {
    /// Returns the address of a file at the hub or at a mirror of it.
    #[must_use]
    pub fn url(&self, hub: &str, file: &KnownFile) -> String {
        let Self { repository, commit, .. } = self;
        format!("{}/{repository}/resolve/{commit}/{}", hub.trim_end_matches('/'), file.name)
    }
}

impl KnownFile {
    /// Compares a download with the checksum.
    ///
    /// # Errors
    /// It differs or cannot be read.
    pub fn check(&self, path: &Path) -> Result<()> {
        check_sha256(path, self.sha256)
    }
}

/// Where the models are published.
pub const HUB: &str = "https://huggingface.co";

/// What is fetched if no model is named: at most one for each purpose.
pub const DEFAULT_MODELS: &[&str] = &["whisper-small"];

/// All known models.
pub const CATALOGUE: &[KnownModel] = &[
    KnownModel {
        name: "whisper-tiny",
        purpose: Purpose::Speech,
        repository: "openai/whisper-tiny",
        commit: "169d4a4341b33bc18d8881c4b69c2e104e1cc0af",
        files: &[
            KnownFile {
                name: "config.json",
                bytes: 1_983,
                sha256: "ffdccec4f3211f4c63310f2b7098f309fe70f3952cedc5e4d11e43f5b2379b98",
            },
            KnownFile {
                name: "generation_config.json",
                bytes: 3_747,
                sha256: "a5d5325911f16e74001a72fa13d6e208eee51548f994646de1f4b4cc8b35b512",
            },
            KnownFile {
                name: "vocab.json",
                bytes: 835_550,
                sha256: "8f680bba319e01a653d2e8a5dbc17a9157179e0576e6ce74ce0c06356c6e24f9",
            },
            KnownFile {
                name: "model.safetensors",
                bytes: 151_061_672,
                sha256: "7ebd0e69e78190ffe1438491fa05cc1f5c1aa3a4c4db3bc1723adbb551ea2395",
            },
        ],
    },
    KnownModel {
        name: "whisper-base",
        purpose: Purpose::Speech,
        repository: "openai/whisper-base",
        commit: "e37978b90ca9030d5170a5c07aadb050351a65bb",
        files: &[
            KnownFile {
                name: "config.json",
                bytes: 1_983,
                sha256: "a153c53883a6799b6f056b4a8d1a515c9926d03994682ba88a7616618d7da0c1",
            },
            KnownFile {
                name: "generation_config.json",
                bytes: 3_807,
                sha256: "444b3f636d2fff89dd9ecf549e2a085b61f7ff0fa0246d4628bac6a3b8cc9ba4",
            },
            KnownFile {
                name: "vocab.json",
                bytes: 835_550,
                sha256: "8f680bba319e01a653d2e8a5dbc17a9157179e0576e6ce74ce0c06356c6e24f9",
            },
            KnownFile {
                name: "model.safetensors",
                bytes: 290_403_936,
                sha256: "07cadb9f25677c8d50df603e66a98fbd842cce45047139baeb16e6219a1e807b",
            },
        ],
    },
    KnownModel {
        name: "whisper-small",
        purpose: Purpose::Speech,
        repository: "openai/whisper-small",
        commit: "973afd24965f72e36ca33b3055d56a652f456b4d",
        files: &[
            KnownFile {
                name: "config.json",
                bytes: 1_967,
                sha256: "e6a2b489da1b5aed65a8eb8d1e7466fa867ad5643a8bc138ba708bd56b2875c4",
            },
            KnownFile {
                name: "generation_config.json",
                bytes: 3_868,
                sha256: "71565b8ef50d0bf7a1193ed4bbed195b94e70c18894d81bba2f1233dcec3ab53",
            },
            KnownFile {
                name: "vocab.json",
                bytes: 835_550,
                sha256: "8f680bba319e01a653d2e8a5dbc17a9157179e0576e6ce74ce0c06356c6e24f9",
            },
            KnownFile {
                name: "model.safetensors",
                bytes: 966_995_080,
                sha256: "1d7734884874f1a1513ed9aa760a4f8e97aaa02fd6d93a3a85d27b2ae9ca596b",
            },
        ],
    },
];
