//! A package that is being written: its files, their manifests, and the check before its cover.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Read},
};

use async_trait::async_trait;
use custos_core::{EvidenceId, LogIndex, records::DoubtfulTimes};
use custos_kernels::Sha256;
use custos_verify::{
    Invalid,
    bag::{self, Files, Hashes},
    key_set::KeySet,
    merkle::Hash,
    package::{self, Trusted},
    report::Verified,
};
use futures::{Stream, TryStreamExt, stream};
use tokio::{sync::watch, task::spawn_blocking};

use super::{
    CaseStatus, PackageError, Progress,
    cover::{self, Histories},
};

/// Where a package goes. It gets each file once, from start to end, and one file at a time.
#[async_trait]
pub trait Sink: Send {
    /// Says where the next file comes from, if it can be large.
    fn announce(&mut self, _origin: Origin) {}

    /// Starts a file. Its path is relative, and separated by `/`.
    async fn begin(&mut self, path: &str) -> io::Result<()>;

    /// Continues the file.
    async fn append(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Completes the file.
    async fn end(&mut self) -> io::Result<()>;

    /// Returns the files so far. The verifier reads them on a thread that may block.
    fn read_back(&self) -> Box<dyn Files + Send>;
}

/// The call of a [`Source`](super::Source) that gives a file, for a sink that cannot keep it.
#[derive(Debug, Clone)]
#[allow(missing_docs, reason = "the fields are the arguments of the call, and the size in bytes")]
pub enum Origin {
    Content { size: u64 },
    Clip { size: u64, evidence: EvidenceId, grant: String, purpose: Option<String> },
    History { copy: LogIndex, log_size: u64 },
}

/// SHA-256 and size of files, by path.
type Listing = BTreeMap<String, (Hash, u64)>;

pub(super) struct Draft<'a> {
    sink: &'a mut dyn Sink,
    /// The files below `data/`.
    payload: Listing,
    /// The others.
    tags: Listing,
}

impl<'a> Draft<'a> {
    pub(super) fn new(sink: &'a mut dyn Sink) -> Self {
        Self { sink, payload: Listing::new(), tags: Listing::new() }
    }

    pub(super) fn announce(&mut self, origin: Origin) {
        self.sink.announce(origin);
    }

    pub(super) async fn write<E>(
        &mut self,
        path: &str,
        bytes: &[u8],
    ) -> Result<(), PackageError<E>> {
        self.stream(path, stream::iter([Ok(bytes)]), |_, _| Ok(())).await
    }

    /// Writes a file in parts. `inspect` sees each part, and the length of the file so far.
    pub(super) async fn stream<T: AsRef<[u8]>, E>(
        &mut self,
        path: &str,
        mut parts: impl Stream<Item = Result<T, E>> + Unpin,
        mut inspect: impl FnMut(&T, u64) -> Result<(), Invalid>,
    ) -> Result<(), PackageError<E>> {
        let failed = |source| PackageError::Sink { path: path.to_owned(), source };
        let (mut hash, mut size) = (Sha256::default(), 0);
        self.sink.begin(path).await.map_err(failed)?;
        while let Some(part) = parts.try_next().await.map_err(PackageError::Source)? {
            hash.update(part.as_ref());
            size += part.as_ref().len() as u64;
            inspect(&part, size)?;
            self.sink.append(part.as_ref()).await.map_err(failed)?;
        }
        self.sink.end().await.map_err(failed)?;
        let listing = if path.starts_with("data/") { &mut self.payload } else { &mut self.tags };
        listing.insert(path.to_owned(), (hash.finalize(), size));
        Ok(())
    }

    /// Adds the manifests, and the files for people, which are made of what the verifier reads back.
    pub(super) async fn finish<E>(
        mut self,
        keys: KeySet,
        doubtful: DoubtfulTimes,
        status: &CaseStatus,
        progress: &mut impl FnMut(Progress),
    ) -> Result<Verified, PackageError<E>> {
        self.write(bag::DECLARATION.0, bag::DECLARATION.1.as_bytes()).await?;
        self.write(bag::MANIFEST, manifest(&self.payload).as_bytes()).await?;

        let files = WithBlankCover::new(self.sink.read_back(), self.tags.clone());
        let size = bytes(&self.payload) + bytes(&self.tags) + files.tag_manifest.len() as u64;
        progress(Progress::Verifying { size });
        let (mut report, histories) =
            check(files, keys, Histories::new(doubtful), progress).await?;
        progress(Progress::Done);

        let payload = (bytes(&self.payload), self.payload.len() as u64);
        for (name, text) in cover::files(&report, &histories, status, payload) {
            self.write(name, text.as_bytes()).await?;
        }
        self.write(bag::TAG_MANIFEST, manifest(&self.tags).as_bytes()).await?;
        report.report.package = Some(self.tags[bag::TAG_MANIFEST].0);
        Ok(report)
    }
}

fn manifest(files: &Listing) -> String {
    bag::format_manifest(files.iter().map(|(path, (hash, _))| (path.as_str(), hash)))
}

fn bytes(files: &Listing) -> u64 {
    files.values().map(|(_, size)| size).sum()
}

async fn check<E>(
    files: WithBlankCover,
    keys: KeySet,
    mut histories: Histories,
    progress: &mut impl FnMut(Progress),
) -> Result<(Verified, Histories), PackageError<E>> {
    let (sender, mut hashed) = watch::channel(0);
    let verifying = spawn_blocking(move || {
        let trusted = Trusted { keys, witnesses: Vec::new(), authorities: None };
        let mut advance = |bytes| sender.send_modify(|hashed| *hashed += bytes);
        let report =
            package::inspect(&files, &trusted, &mut advance, &mut |id, it| histories.add(id, it))?;
        histories.read_notes(&files);
        Ok((report, histories))
    });
    while hashed.changed().await.is_ok() {
        let offset = *hashed.borrow_and_update();
        progress(Progress::At(offset));
    }
    verifying.await?.map_err(PackageError::NotVerified)
}

/// Shows a draft to the verifier as a complete package, whose files for people are empty.
struct WithBlankCover {
    written: Box<dyn Files + Send>,
    tag_manifest: String,
}

impl WithBlankCover {
    fn new(written: Box<dyn Files + Send>, mut tags: Listing) -> Self {
        tags.extend(
            bag::FOR_PEOPLE.map(|name| (name.to_owned(), (Sha256::default().finalize(), 0))),
        );
        Self { written, tag_manifest: manifest(&tags) }
    }
}

impl Files for WithBlankCover {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        let mut paths = self.written.list()?;
        paths.extend(bag::FOR_PEOPLE.map(str::to_owned));
        paths.push(bag::TAG_MANIFEST.to_owned());
        // The sink has checked the limit without the added files. It includes directories.
        let parents = paths.iter().flat_map(|it| it.match_indices('/').map(|(at, _)| &it[..at]));
        bag::check_listed(bag::TAG_MANIFEST, paths.len() + BTreeSet::from_iter(parents).len())?;
        Ok(paths)
    }

    fn known_hashes(&self, path: &str) -> Option<Hashes> {
        self.written.known_hashes(path)
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        match path {
            bag::TAG_MANIFEST => Ok(Box::new(self.tag_manifest.as_bytes())),
            _ if bag::FOR_PEOPLE.contains(&path) => Ok(Box::new(io::empty())),
            _ => self.written.open(path),
        }
    }
}
