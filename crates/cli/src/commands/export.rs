//! Writes the bulk export (rule R25) to a new directory.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use custos_core::{Calendar, records::ExportRecords, statistics::StatisticsFilter};
use custos_exchange::bulk_export::{self, ExportError};

use super::Session;
use crate::{
    error::{CliError, Result},
    output_file::{OutputError, is_archive_name},
    printable,
    remote::Remote,
};

/// A directory that is removed unless it has been renamed.
struct Staging(PathBuf);

impl Drop for Staging {
    fn drop(&mut self) {
        let _renamed = fs::remove_dir_all(&self.0);
    }
}

pub(super) async fn run(
    session: &Session<'_>,
    (filter, calendar): (StatisticsFilter, Calendar),
    purpose: String,
    output: &Path,
) -> Result<()> {
    let failed = |source| CliError::from(OutputError::Io { path: output.to_owned(), source });
    let Some(name) = output.file_name().filter(|_| !output.exists()) else {
        let reason = format!("{} already exists; name a new directory", output.display());
        return Err(CliError::Argument { argument: "--output", reason });
    };
    if is_archive_name(output) {
        let reason = format!("{} names an archive; name a new directory", output.display());
        return Err(CliError::Argument { argument: "--output", reason });
    }
    let staging = output.with_file_name(format!(".{}.{}", name.display(), std::process::id()));
    fs::create_dir(&staging).map_err(failed)?;
    let staging = Staging(staging);
    let export = ExportRecords { filter, purpose };
    let (remote, mut files, mut bar) = (Remote(&session.client), Vec::new(), None);
    let create = |name: &str| {
        let file = File::create(staging.0.join(name))?;
        files.push(file.try_clone()?);
        Ok(file)
    };
    let progress = move |expected| {
        bar.get_or_insert_with(|| session.console.progress().count("records", expected)).advance()
    };
    let manifest = match bulk_export::write(&remote, &export, calendar, create, progress).await {
        Ok(manifest) => manifest,
        Err(ExportError::Source(error)) => return Err(error.into()),
        Err(ExportError::Parquet(error)) => return Err(failed(io::Error::other(error))),
        Err(ExportError::Io(error)) => return Err(failed(error)),
    };
    files.iter().try_for_each(File::sync_all).map_err(failed)?;
    fs::rename(&staging.0, output).map_err(failed)?;
    if manifest.was_in_use() {
        session.note(
            "the store was in use meanwhile; rows and statistics can differ by what has changed",
        );
    }
    let done = format!("{}: exported; custody entry {}", output.display(), manifest.log_index);
    let files = manifest.rows.iter().map(|(name, rows)| format!("  {name}.parquet: {rows} rows"));
    session.console.print(&manifest, [printable::line(&done)].into_iter().chain(files))
}
