//! The commands that create and change key files.

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use custos_codec::kek::fingerprint;
use custos_core::{ErrorKind, keys::KEKS_MAX};
use custos_ports::Entropy;

use crate::{
    ServerError,
    adapters::entropy::SystemEntropy,
    cli::{KeyCommand, KeyKind},
    durable_file,
    keys::{
        KekId, KeyFile,
        backup_key::{self, BackupKeyFile},
    },
};

/// Returns the output of the command.
pub(crate) fn run(command: KeyCommand) -> Result<String, ServerError> {
    let entropy: &dyn Entropy = &SystemEntropy;
    let created = |file: &Path, id: KekId, loss| {
        let file = file.display();
        format!("created {file} with key {id}; keep a copy at another site: without it, {loss}\n")
    };
    match command {
        KeyCommand::New { file, kind: KeyKind::Gateway, service } => {
            let keys = KeyFile { service, ..KeyFile::new(KekId(entropy.array()), entropy) };
            keys.write(&new_path(&file)?)?;
            Ok(created(&file, keys.id(), "no evidence can be read"))
        }
        KeyCommand::New { file, kind: KeyKind::Backup, service: None } => {
            let id = backup_key::resolve(&new_path(&file)?, None, entropy)?;
            Ok(created(&file, id, "no backup can be restored"))
        }
        KeyCommand::New { .. } => Err(invalid("--service is only for --kind gateway".to_owned())),
        KeyCommand::Add { file } => {
            let path = file.canonicalize().map_err(ServerError::file("read", &file))?;
            // The file is replaced, so the lock is on its directory.
            let dir = File::open(path.parent().unwrap_or(&path));
            let locked = dir.and_then(|dir| dir.lock().map(|()| dir));
            let _lock = locked.map_err(ServerError::file("lock the directory of", &file))?;
            if let Some(mut keys) = load_backup_keys(&file)? {
                check_room(&file, keys.ids().len())?;
                keys.add(entropy);
                keys.install(&path)?;
                return Ok(format!(
                    "added backup key {} to {}; copy the file to the other site, then to all \
                     ledger members, and take a backup\n",
                    keys.newest(),
                    file.display()
                ));
            }
            let mut keys = load(&file)?;
            check_room(&file, keys.keks.len())?;
            keys.add(KekId(entropy.array()), entropy);
            keys.write(&path)?;
            let new = keys.public(keys.keks.len() - 1).expect("was just added");
            Ok(format!(
                "added key {} to {}; copy the file to all gateways and to the other site, then run\n  \
                 custos kek rotate {} --reason TEXT\n",
                new.name(),
                file.display(),
                fingerprint(&new)
            ))
        }
        KeyCommand::Show { file } => {
            if let Some(keys) = load_backup_keys(&file)? {
                let state = |id| if id == keys.newest() { "current" } else { "replaced" };
                return Ok(keys
                    .ids()
                    .map(|id| format!("{id}  {} backup key\n", state(id)))
                    .collect());
            }
            let keys = load(&file)?;
            let all = (0..).map_while(|position| keys.public(position));
            let lines = all.map(|it| format!("{}  {}\n", it.name(), fingerprint(&it)));
            Ok(lines
                .chain(keys.service.iter().map(|it| format!("encrypted with {it}\n")))
                .collect())
        }
        KeyCommand::Copy { from, to, service } => {
            let form = service
                .as_ref()
                .map_or("in plain text".into(), |it| format!("encrypted with {it}"));
            KeyFile { service, ..load(&from)? }.write(&new_path(&to)?)?;
            Ok(format!("created {}, {form}\n", to.display()))
        }
    }
}

/// Returns `None` if the file has other keys.
fn load_backup_keys(file: &Path) -> Result<Option<BackupKeyFile>, ServerError> {
    if BackupKeyFile::is_at(file)? { BackupKeyFile::load(file) } else { Ok(None) }
}

fn check_room(file: &Path, keys: usize) -> Result<(), ServerError> {
    if keys < KEKS_MAX {
        return Ok(());
    }
    Err(invalid(format!("{} has {KEKS_MAX} keys, which is the maximum", file.display())))
}

fn load(file: &Path) -> Result<KeyFile, ServerError> {
    KeyFile::load(file)?.ok_or_else(|| invalid(format!("{} does not exist", file.display())))
}

/// Creates the directory of a file that must not exist.
fn new_path(file: &Path) -> Result<PathBuf, ServerError> {
    if file == Path::new("-") {
        return Err(invalid(
            "FILE is \"-\"; must be a file, because keys are never printed".to_owned(),
        ));
    }
    check_absent(file)?;
    let path = std::path::absolute(file).map_err(ServerError::file("resolve", file))?;
    path.parent().map(durable_file::create_dir).transpose()?;
    Ok(path)
}

fn check_absent(path: &Path) -> Result<(), ServerError> {
    match path.symlink_metadata() {
        Ok(_) => Err(invalid(format!(
            "{} already exists, and may be the only copy; it is never replaced",
            path.display()
        ))),
        Err(_) => Ok(()),
    }
}

fn invalid(message: String) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message)
}
