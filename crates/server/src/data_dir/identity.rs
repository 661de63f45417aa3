use std::{path::Path, sync::Arc};

use custos_core::ErrorKind;
use custos_ports::Entropy;

use super::{DataDir, LEDGER_DIR, Manifest};
use crate::{
    ServerError,
    config::{GatewayConfig, LedgerConfig, ServerConfig},
    durable_file,
    keys::{
        KekId, KeyFile,
        backup_key::{self, BackupKeyFile},
    },
};

/// What the data directory says about this process.
#[derive(Debug)]
pub(crate) struct Identity {
    /// `None` for a process that has not joined its cluster yet.
    pub(crate) manifest: Option<Manifest>,
    /// `None` without the role `gateway`, and for a gateway without a key file: the ledger decides
    /// whether it may create a key.
    pub(crate) kek: Option<KeyFile>,
    pub(crate) stage: Stage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The first start is not complete: missing files are created.
    FirstStart,
    /// Missing files are an error.
    Initialized,
}

impl Identity {
    /// Reads the identity of a process. If it starts a new cluster, chooses the identity and
    /// creates the key.
    pub(crate) fn establish(
        data_dir: &DataDir,
        config: &ServerConfig,
        entropy: &Arc<dyn Entropy>,
    ) -> Result<Self, ServerError> {
        let dir = data_dir.path();
        let gateway = config.gateway.as_ref();
        let load_key = || match gateway {
            Some(gateway) => KeyFile::load(&gateway.key_file),
            None => Ok(None),
        };
        if let Some(manifest) = Manifest::load(dir)? {
            Manifest::remove_draft(dir)?;
            check_profile(&manifest, dir, config)?;
            let kek = match (gateway, manifest.key_id) {
                (Some(gateway), Some(id)) => Some(known_key(gateway, id, load_key()?)?),
                _ => load_key()?,
            };
            return Ok(Self { manifest: Some(manifest), kek, stage: Stage::Initialized });
        }
        // A damaged file must stop the start before a draft is written or a member is replaced.
        if let Some(ledger) = &config.ledger {
            BackupKeyFile::load(&backup_key::path(dir, Some(ledger)))?;
        }
        let stage = Stage::FirstStart;
        // With other members, `raft_start` decides whether this process founds the cluster.
        let draft = Manifest::load_draft(dir)?;
        let starts_cluster = |ledger: &&LedgerConfig| {
            draft.is_some()
                || ledger.raft.as_ref().is_none_or(|raft| raft.other_members().count() == 0)
        };
        let Some(ledger) = config.ledger.as_ref().filter(starts_cluster) else {
            return Ok(Self { manifest: None, kek: load_key()?, stage });
        };
        let manifest = match draft {
            Some(draft) => {
                tracing::info!(dir = %dir.display(), "continuing an interrupted first start");
                check_profile(&draft, dir, config)?;
                draft
            }
            None if dir.join(LEDGER_DIR).exists() => {
                let message = format!(
                    "{} has a ledger but no custosd.json; restore that file from a copy",
                    dir.display()
                );
                return Err(ServerError::new(ErrorKind::Integrity, message));
            }
            None => {
                let key_id = match load_key()? {
                    Some(kek) => Some(kek.id()),
                    None => gateway.map(|_| KekId(entropy.array())),
                };
                let profile = config.own_placement_group_profile();
                let new = Manifest::of_new_cluster(&ledger.cluster_name, &**entropy);
                let manifest = Manifest { profile, key_id, ..new };
                manifest.save_draft(dir)?;
                manifest
            }
        };
        let kek = match (gateway, manifest.key_id, load_key()?) {
            (Some(gateway), Some(id), None) => Some(create_key(&gateway.key_file, id, entropy)?),
            (Some(gateway), Some(id), kek) => Some(known_key(gateway, id, kek)?),
            _ => None,
        };
        Ok(Self { manifest: Some(manifest), kek, stage })
    }
}

/// Checks that the configuration has the erasure profile with which the cluster was created.
fn check_profile(
    manifest: &Manifest,
    dir: &Path,
    config: &ServerConfig,
) -> Result<(), ServerError> {
    match (manifest.profile, config.own_placement_group_profile()) {
        (Some(stored), Some(configured)) if stored != configured => {
            let message = format!(
                "{} was created with profile {stored}, not {configured}; use {stored} or another \
                 data directory",
                dir.display()
            );
            Err(ServerError::new(ErrorKind::Invalid, message))
        }
        _ => Ok(()),
    }
}

/// Checks the key of a gateway that has used a key before.
fn known_key(
    gateway: &GatewayConfig,
    expected: KekId,
    kek: Option<KeyFile>,
) -> Result<KeyFile, ServerError> {
    let path = gateway.key_file.display();
    match kek {
        Some(kek) if kek.id() == expected => Ok(kek),
        Some(kek) => {
            let found = kek.id();
            let message = format!(
                "key file {path} has key {found}, but this gateway encrypts with key {expected}: \
                 move the file aside (it may be the only copy), and restore the right one"
            );
            Err(ServerError::new(ErrorKind::Integrity, message))
        }
        None => {
            let message = format!(
                "key file {path} does not exist; restore it from a copy or mount its volume, \
                 because all evidence is unreadable without it"
            );
            Err(ServerError::new(ErrorKind::Unavailable, message))
        }
    }
}

/// Creates a key and its file.
pub(crate) fn create_key(
    path: &Path,
    key_id: KekId,
    entropy: &Arc<dyn Entropy>,
) -> Result<KeyFile, ServerError> {
    if let Some(dir) = path.parent().filter(|it| !it.as_os_str().is_empty()) {
        durable_file::create_dir(dir)?;
    }
    let kek = KeyFile::create(path, key_id, &**entropy)?;
    tracing::info!(
        file = %path.display(), key = %kek.id(),
        "created a key-encryption key; keep a copy of the file on another machine"
    );
    Ok(kek)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use clap::Parser;
    use custos_core::ErasureProfile;

    use super::*;
    use crate::{
        adapters::entropy::SystemEntropy,
        cli::{Cli, Command},
        data_dir::ForeignFiles,
        dev,
    };

    struct Case {
        _tempdir: tempfile::TempDir,
        data_dir: DataDir,
        config: ServerConfig,
    }

    impl Case {
        fn new() -> Self {
            let tempdir = tempfile::tempdir().expect("tempdir");
            let data_dir = DataDir::lock(tempdir.path(), ForeignFiles::Reject).expect("free");
            let line = ["custosd", "dev", "--data", "unused", "--profile", "2+1"];
            let Command::Dev(args) = Cli::parse_from(line).command else { panic!("{line:?}") };
            let config = dev::configuration(data_dir.path(), &args);
            Self { _tempdir: tempdir, data_dir, config }
        }

        fn key_file(&self) -> &Path {
            &self.config.gateway.as_ref().expect("has all roles").key_file
        }

        fn establish(&self) -> Result<Identity, ServerError> {
            let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
            Identity::establish(&self.data_dir, &self.config, &entropy)
        }

        fn initialize(&self) {
            let manifest = self.establish().expect("starts").manifest.expect("a new cluster");
            manifest.save(self.data_dir.path()).expect("saved");
        }

        #[track_caller]
        fn check_rejected(&self, kind: ErrorKind, text: &str) {
            let error = self.establish().expect_err(text);
            assert_eq!(error.kind(), kind);
            assert!(error.to_string().contains(text), "{error}");
        }
    }

    #[test]
    fn an_interrupted_first_start_continues_with_the_same_identity() {
        let case = Case::new();
        let first = case.establish().expect("starts");
        assert_eq!(first.stage, Stage::FirstStart);
        // Interrupted between draft and key.
        fs::remove_file(case.key_file()).expect("removed");
        let second = case.establish().expect("continues");
        assert_eq!((second.stage, &second.manifest), (Stage::FirstStart, &first.manifest));
        let manifest = first.manifest.expect("a new cluster");
        assert_eq!(second.kek.map(|kek| kek.id()), manifest.key_id);
        manifest.save(case.data_dir.path()).expect("saved");
        assert_eq!(case.establish().expect("starts").stage, Stage::Initialized);
    }

    #[test]
    fn a_draft_that_a_crash_has_left_beside_the_manifest_is_removed() {
        let case = Case::new();
        case.initialize();
        let dir = case.data_dir.path();
        Manifest::load(dir).expect("readable").expect("exists").save_draft(dir).expect("saved");
        assert_eq!(case.establish().expect("starts").stage, Stage::Initialized);
        assert_eq!(Manifest::load_draft(dir).expect("readable"), None);
    }

    #[test]
    fn an_initialized_process_never_gets_a_new_key() {
        let case = Case::new();
        case.initialize();
        fs::remove_file(case.key_file()).expect("removed");
        case.check_rejected(ErrorKind::Unavailable, "does not exist; restore it");
        assert!(!case.key_file().exists());
        KeyFile::create(case.key_file(), KekId([1; 8]), &SystemEntropy).expect("created");
        case.check_rejected(ErrorKind::Integrity, "has key 0101010101010101");
    }

    #[test]
    fn a_ledger_without_a_manifest_is_rejected() {
        let case = Case::new();
        fs::create_dir(case.data_dir.path().join(LEDGER_DIR)).expect("created");
        case.check_rejected(ErrorKind::Integrity, "no custosd.json");
        assert!(!case.key_file().exists());
    }

    #[test]
    fn another_profile_is_rejected() {
        let mut case = Case::new();
        case.initialize();
        case.config.ledger.as_mut().expect("has all roles").profile = ErasureProfile::P4_2;
        case.check_rejected(ErrorKind::Invalid, "2+1, not 4+2");
    }

    #[test]
    fn a_process_without_the_ledger_creates_no_identity_and_no_key() {
        let mut case = Case::new();
        case.config.ledger = None;
        let identity = case.establish().expect("starts");
        assert!(identity.manifest.is_none() && identity.kek.is_none());
        assert!(!case.key_file().exists());
        fs::create_dir_all(case.key_file().parent().expect("a directory")).expect("created");
        KeyFile::create(case.key_file(), KekId([1; 8]), &SystemEntropy).expect("created");
        let identity = case.establish().expect("starts");
        assert_eq!(identity.kek.map(|kek| kek.id()), Some(KekId([1; 8])));
    }
}
