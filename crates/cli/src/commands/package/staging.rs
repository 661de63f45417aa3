//! A package on the local disk, until it is complete.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
};

use async_trait::async_trait;
use custos_exchange::package::{Sink, archive};
use custos_verify::{
    Invalid,
    bag::{Directory, Files},
};

use crate::{
    error::{CliError, Result},
    output_file::{OutputError, OutputFile},
};

/// A package in a temporary directory beside the output. It is deleted unless it is published.
pub(super) struct Staging {
    pub(super) root: PathBuf,
    files: BTreeSet<String>,
    /// The file that is being written.
    open: Option<(PathBuf, File)>,
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> CliError {
    move |source| OutputError::Io { path: path.to_owned(), source }.into()
}

impl Staging {
    pub(super) fn beside(output: &Path) -> Result<Self> {
        let name = output.file_name().filter(|_| fs::symlink_metadata(output).is_err());
        let Some(name) = name else {
            let reason = format!("{} exists; a package needs a new name", output.display());
            return Err(CliError::Argument { argument: "--output", reason });
        };
        let root =
            output.with_file_name(format!(".{}.{}.draft", name.display(), std::process::id()));
        fs::create_dir(&root).map_err(failed(output))?;
        Ok(Self { root, files: BTreeSet::new(), open: None })
    }

    pub(super) fn publish(self, output: &Path) -> Result<()> {
        let renamed = fs::rename(&self.root, output);
        renamed.and_then(|()| custos_fsutil::sync_parent(output)).map_err(failed(output))
    }

    pub(super) async fn publish_archive(self, output: OutputFile, path: &Path) -> Result<()> {
        // The name must fit into a plain tar header.
        let top = path.file_stem().and_then(|it| it.to_str());
        let top = top
            .filter(|it| it.len() <= 100 && !it.starts_with('.'))
            .unwrap_or("package")
            .to_owned();
        let (root, file) = (self.root.clone(), output.writer()?);
        let names: Vec<_> = self.files.iter().cloned().collect();
        let written =
            tokio::task::spawn_blocking(move || archive::write(&root, &names, &top, file));
        written
            .await
            .map_err(|it| CliError::Internal { reason: it.to_string() })?
            .map_err(|it| output.error(it))?;
        Ok(output.publish()?)
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // It does not exist any more if it was published.
        let _ = fs::remove_dir_all(&self.root);
    }
}

#[async_trait]
impl Sink for Staging {
    async fn begin(&mut self, name: &str) -> io::Result<()> {
        let path = self.root.join(name);
        custos_fsutil::create_directory(path.parent().expect("the path is below the root"))?;
        let file = File::create(&path)?;
        self.open = Some((path, file));
        self.files.insert(name.to_owned());
        Ok(())
    }

    async fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.open.as_mut().expect("a file has begun").1.write_all(bytes)
    }

    async fn end(&mut self) -> io::Result<()> {
        let (path, file) = self.open.take().expect("a file has begun");
        file.sync_all().and_then(|()| custos_fsutil::sync_parent(&path))
    }

    fn read_back(&self) -> Box<dyn Files + Send> {
        Box::new(OwnedDirectory(self.root.clone()))
    }
}

/// A [`Directory`] that can move to another thread.
struct OwnedDirectory(PathBuf);

impl Files for OwnedDirectory {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        Directory(&self.0).list()
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(File::open(self.0.join(path))?))
    }
}
