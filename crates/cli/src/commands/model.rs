//! Installs the models of the media worker on this machine.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use custos_fsutil::DirectoryLock;
use custos_models::{CATALOGUE, KnownFile, KnownModel, Model, ModelError, ModelFolder, Purpose};
use custos_transport::{WebClient, WebError};

use crate::{
    args::{ModelArgs, ModelCommand},
    error::{CliError, Result},
    output::Console,
    table::left,
};

/// Attempts in a row that may fail without a new byte.
const ATTEMPTS_MAX: u32 = 3;

pub(super) async fn run(ModelArgs { dir, command }: ModelArgs, console: &Console) -> Result<()> {
    let (folder, mut models) = (ModelFolder::new(Some(dir)), Vec::new());
    let lock = || {
        folder.lock().map(Arc::new).map_err(|error| CliError::WithAdvice {
            source: Box::new(error.into()),
            advice: "only one command at a time can install models, as root or with another --dir",
        })
    };
    match command {
        ModelCommand::Fetch { names, hub } => {
            let wanted =
                Vec::from_iter(CATALOGUE.iter().filter(|it| names.contains(&it.name.into())));
            if let Some([a, b]) = wanted.windows(2).find(|it| it[0].purpose == it[1].purpose) {
                let reason = format!("{} would replace {}; name only one of them", b.name, a.name);
                return Err(CliError::Argument { argument: "NAME", reason });
            }
            if !hub.starts_with("https://") && !hub.starts_with("http://") {
                let reason = "must start with https:// or http://".to_owned();
                return Err(CliError::Argument { argument: "--hub", reason });
            }
            console.set_consequence("run the command again to continue");
            for known in wanted {
                models.extend(fetch(known, &hub, &folder, lock()?, console).await?);
            }
        }
        ModelCommand::Import { folder: source } => {
            models = import(source, &folder, lock()?).await?
        }
        ModelCommand::Ls => {
            for purpose in Purpose::ALL {
                models.extend(folder.model(*purpose)?);
            }
            models.iter().try_for_each(Model::verify)?;
        }
    }
    let row = |Model { dir, manifest }: &Model| {
        let purpose = manifest.format.purpose().name();
        vec![left("PURPOSE", purpose), left("MODEL", &manifest.name), left("FOLDER", dir.display())]
    };
    let none = format!("no model is in {}; run `custos model fetch`", folder.path().display());
    console.list(&models, models.iter().map(row).collect(), &none)
}

async fn fetch(
    known: &KnownModel,
    hub: &str,
    folder: &ModelFolder,
    lock: Arc<DirectoryLock>,
    console: &Console,
) -> Result<Vec<Model>> {
    if let Ok(Some(model)) = folder.model(known.purpose)
        && model.manifest.name == known.name
        && model.verify().is_ok()
    {
        console.progress().note(&format!("{} is already installed", known.name));
        return Ok(vec![model]);
    }
    let downloads = folder.path().join(".downloads");
    let dir = downloads.join(known.name);
    fs::create_dir_all(&dir).map_err(unwritable(&dir))?;
    let client = WebClient::new(0);
    for file in known.files {
        let path = dir.join(file.name);
        download(&client, &known.url(hub, file), file, &path, console).await?;
        if let Err(error) = file.check(&path) {
            fs::remove_file(&path).map_err(unwritable(&path))?;
            return Err(error.into());
        }
    }
    console.progress().note(&format!("converting {}", known.name));
    let models = import(dir, folder, lock.clone()).await?;
    fs::remove_dir_all(&downloads).map_err(unwritable(&downloads))?;
    Ok(models)
}

/// Appends to a file what it still lacks.
async fn download(
    client: &WebClient,
    url: &str,
    known: &KnownFile,
    path: &Path,
    console: &Console,
) -> Result<()> {
    let mut file =
        File::options().create(true).append(true).open(path).map_err(unwritable(path))?;
    let mut length = file.metadata().map_err(unwritable(path))?.len();
    let transfer = console.progress().begin(known.name, known.bytes);
    let (mut longest, mut failures) = (length, 0);
    while length < known.bytes {
        let attempt = async {
            let mut download = client.download(url, length).await?;
            length = download.start;
            file.set_len(length).map_err(unwritable(path))?;
            while length < known.bytes {
                let reason = "the file is shorter than expected";
                let short = || WebError { url: url.to_owned(), reason: reason.to_owned() };
                let piece = download.next().await?.ok_or_else(short)?;
                file.write_all(&piece).map_err(unwritable(path))?;
                length += piece.len() as u64;
                transfer.advance_to(length);
            }
            Ok(())
        };
        let result: Result<()> = attempt.await;
        failures = if length > longest { 0 } else { failures + 1 };
        longest = longest.max(length);
        match result {
            Err(CliError::Download(_)) if failures < ATTEMPTS_MAX => {
                tokio::time::sleep(Duration::from_millis(500) * failures).await;
            }
            other => other?,
        }
    }
    transfer.finish();
    Ok(())
}

/// Runs on another thread, so that a signal ends the command at once.
async fn import(
    source: PathBuf,
    folder: &ModelFolder,
    lock: Arc<DirectoryLock>,
) -> Result<Vec<Model>> {
    let folder = folder.clone();
    let imported = tokio::task::spawn_blocking(move || folder.import(&source, &lock)).await;
    Ok(imported.map_err(|it| CliError::Internal { reason: it.to_string() })??)
}

fn unwritable(path: &Path) -> impl Fn(io::Error) -> ModelError {
    |error| ModelError::Write(path.to_owned(), error)
}
