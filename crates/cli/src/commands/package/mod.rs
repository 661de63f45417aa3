//! Writes a package (`docs/formats/proof.md`).

mod archive;
mod cover;
pub(super) mod register;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use custos_client::{Client, ClientError, StreamOptions};
use custos_core::{
    EvidenceId, LogIndex,
    records::{GrantScope, Record},
};
use custos_verify::{
    bag, clip,
    entry::{Entry, action},
    merkle::Hash,
    note::{Checkpoint, Note},
    package::{self, ITEMS_MAX, Trusted},
    text,
};
use custos_wire::{ProtoField, v1};
use futures::TryStreamExt;
use sha2::{Digest, Sha256};

pub(super) use self::archive::Archive;
use super::{Session, verify};
use crate::{
    args::ExportArgs,
    error::{CliError, Result},
    output_file::{Existing, OutputError, OutputFile},
};

pub(super) async fn export(session: &Session<'_>, args: &ExportArgs) -> Result<()> {
    session
        .console
        .set_consequence("no package was written; the custody log has the copies so far");
    let is_archive = args.output.extension().is_some_and(|it| it == "tar");
    // Before the first copy, which the custody log records and which uses the grant.
    let archive =
        is_archive.then(|| OutputFile::begin(&args.output, Existing::Keep)).transpose()?;
    let mut draft = Draft::begin(&args.output)?;
    let (mut copies, clip) = (Vec::new(), granted_clip(session, args).await);
    for id in select(session, args).await? {
        let copied = match &clip {
            Some((grant, evidence)) if *evidence == id => {
                copy_clip(session, args, grant, id, &mut draft).await
            }
            _ => copy(session, args, id, &mut draft).await,
        };
        copies.push((id, copied.map_err(|error| error.about_evidence(id))?));
    }
    let signed = session.client.signed_checkpoint().await?;
    draft.write(package::CHECKPOINT, signed.note.as_bytes())?;
    draft.write(package::KEY_SETS, signed.key_sets.as_bytes())?;
    for (id, copy) in copies {
        let added = add_history(session, id, copy, &signed.checkpoint, &mut draft).await;
        added.map_err(|error| error.about_evidence(id))?;
    }

    // The files for people are made of what the verifier has read back.
    draft.write_manifests(bag::FOR_PEOPLE.map(|name| (name, String::new())))?;
    let trusted = Trusted { keys: signed.keys, witnesses: Vec::new(), authorities: None };
    let mut histories = cover::Histories::default();
    let report = verify::check(&draft.root, trusted, session.console, |id, entry| {
        histories.add(id, entry, &draft.root);
        Ok(())
    });
    let report = report.await?;
    draft.write_manifests(cover::files(&report, &histories, draft.payload()))?;
    match archive {
        Some(output) => draft.publish_archive(output, &args.output).await?,
        None => draft.publish(&args.output)?,
    }
    verify::print(session.console, &args.output, &report)?;
    session.note("checked with the keys in the package; the recipient needs `custos log keys`");
    Ok(())
}

async fn select(session: &Session<'_>, args: &ExportArgs) -> Result<BTreeSet<EvidenceId>> {
    let mut ids: BTreeSet<_> = args.evidence.iter().copied().collect();
    if let Some(case) = &args.case {
        let request = v1::ListEvidenceRequest { case: Some(case.clone()), ..Default::default() };
        let listed = session.client.list_evidence(request).try_concat().await?;
        if listed.is_empty() {
            let reason = format!("case {case} has no evidence that you may read");
            return Err(CliError::Argument { argument: "--case", reason });
        }
        ids.extend(listed.iter().map(|it| it.evidence_id));
    }
    if ids.len() > ITEMS_MAX {
        let reason = format!("{} items are selected; a package has at most {ITEMS_MAX}", ids.len());
        return Err(CliError::Argument { argument: "ID", reason });
    }
    Ok(ids)
}

/// Returns the grant and its evidence if it is for a clip. If the grant cannot be read, the copy
/// reports why, and the custody log records the attempt.
async fn granted_clip(session: &Session<'_>, args: &ExportArgs) -> Option<(String, EvidenceId)> {
    let found = session.client.get::<v1::GetGrantRequest>(args.grant.as_ref()?).await.ok()?;
    let Record::Grant(grant) = found.record else { return None };
    grant.clip.and(Some((grant.id, *grant.evidence.first()?)))
}

/// Downloads a clip, and returns the entry that records the copy. The check of the package verifies it.
async fn copy_clip(
    session: &Session<'_>,
    args: &ExportArgs,
    grant: &str,
    id: EvidenceId,
    draft: &mut Draft,
) -> Result<LogIndex> {
    let request = Client::clip_request(grant.to_owned(), args.purpose.clone());
    let statement =
        custos_wire::statement::view(id, GrantScope::Copy, Some(grant), args.purpose.as_deref());
    let first = session.client.call_signed(request.clone(), &statement).await?;
    draft.write(&format!("data/{id}/{}", clip::LAYOUT), first.layout.as_bytes())?;
    draft.write(&format!("data/{id}/{}", clip::PROOF), &first.proof)?;
    let extension = Some(first.extension.as_str()).filter(|it| package::is_extension(it));
    let mut file = draft.create(&format!("data/{id}/clip.{}", extension.unwrap_or("bin")))?;
    let transfer = session.console.progress().begin(&id.to_string(), first.size);
    let mut data = first.data;
    while !data.is_empty() {
        file.write(&data)?;
        transfer.advance_to(file.size);
        if file.size >= first.size {
            break;
        }
        let request = v1::CopyClipRequest { offset: file.size, ..request.clone() };
        data = session.client.call(request).await?.data;
    }
    draft.finish(file)?;
    transfer.finish();
    Ok(LogIndex(first.log_index))
}

/// Downloads evidence, and returns the entry that records the copy.
async fn copy(
    session: &Session<'_>,
    args: &ExportArgs,
    id: EvidenceId,
    draft: &mut Draft,
) -> Result<LogIndex> {
    // The holder of a grant may be unable to read the record.
    let name = session.client.evidence(id).await.ok().and_then(|it| it.descriptor.file_name);
    let extension = name.and_then(|it| Some(it.rsplit_once('.')?.1.to_ascii_lowercase()));
    let extension = extension.filter(|it| package::is_extension(it));
    let path = format!("data/{id}/content.{}", extension.as_deref().unwrap_or("bin"));
    let (grant, purpose) = (args.grant.clone(), args.purpose.clone());
    let options =
        StreamOptions { scope: GrantScope::Copy, grant, purpose, ..StreamOptions::whole(id) };
    let mut stream = session.client.open_stream(options).await?;
    let transfer = session.console.progress().begin(&id.to_string(), stream.size());
    let mut file = draft.create(&path)?;
    while let Some(bytes) = stream.next().await? {
        file.write(&bytes)?;
        transfer.advance_to(file.size);
    }
    draft.finish(file)?;
    transfer.finish();
    Ok(stream.log_index())
}

async fn add_history(
    session: &Session<'_>,
    id: EvidenceId,
    copy: LogIndex,
    checkpoint: &Checkpoint,
    draft: &mut Draft,
) -> Result<()> {
    let (log_size, mut page_token) = (checkpoint.size, String::new());
    let (mut seal, mut notes) = (0, BTreeSet::new());
    let mut file = draft.create(&format!("data/{id}/history.txt"))?;
    loop {
        let request = v1::GetHistoryRequest { log_index: copy.0, log_size, page_token };
        let page = session.client.call(request).await?;
        for line in page.text.lines().filter(|line| line.starts_with("entry ")) {
            let Entry { leaf, private } = Entry::verify(line, checkpoint)?;
            match leaf.action {
                action::SEALED => seal = leaf.index,
                action::NOTED if private.is_some() => drop(notes.insert(leaf.index)),
                _ => {}
            }
        }
        file.write(page.text.as_bytes())?;
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    draft.finish(file)?;

    if !notes.is_empty() {
        let request = v1::ListNotesRequest { evidence: id.to_string(), ..Default::default() };
        for revision in session.client.list(request).try_concat().await? {
            if let (Record::Note(note), true) =
                (revision.record, notes.contains(&revision.log_index.0))
            {
                let path = format!("data/{id}/notes/{}.txt", revision.log_index);
                draft.write(&path, note.text.as_bytes())?;
            }
        }
    }
    let request = v1::GetEndorsementsRequest { log_index: seal, log_size };
    for endorsement in session.client.call(request).await?.endorsements {
        add_endorsement(endorsement, draft)?;
    }
    Ok(())
}

fn add_endorsement(endorsement: v1::Endorsement, draft: &mut Draft) -> Result<()> {
    let v1::Endorsement { signed_note, time_stamp, path } = endorsement;
    let size = Checkpoint::of(&Note::parse(&signed_note)?)?.size;
    let name = |extension| format!("data/earlier/{size}.{extension}");
    // A time-stamp is for one version of the note, so that version stays.
    if draft.files.contains_key(&name("tsr")) {
        return Ok(());
    }
    let path: Vec<Hash> = ProtoField::from_proto(path).map_err(ClientError::from)?;
    draft.write(&name("checkpoint"), signed_note.as_bytes())?;
    draft.write(&name("consistency"), format!("{}\n", text::format_path(&path)).as_bytes())?;
    time_stamp.map_or(Ok(()), |response| draft.write(&name("tsr"), &response))
}

/// A package in a temporary directory beside the output. It is deleted unless it is published.
struct Draft {
    root: PathBuf,
    /// SHA-256 and size of each file.
    files: BTreeMap<String, (Hash, u64)>,
}

/// A file of a [`Draft`] that is being written.
struct DraftFile {
    name: String,
    path: PathBuf,
    file: File,
    hash: Sha256,
    size: u64,
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> CliError {
    move |source| OutputError::Io { path: path.to_owned(), source }.into()
}

impl DraftFile {
    fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.hash.update(bytes);
        self.size += bytes.len() as u64;
        self.file.write_all(bytes).map_err(failed(&self.path))
    }
}

impl Draft {
    fn begin(output: &Path) -> Result<Self> {
        let name = output.file_name().filter(|_| fs::symlink_metadata(output).is_err());
        let Some(name) = name else {
            let reason = format!("{} exists; a package needs a new name", output.display());
            return Err(CliError::Argument { argument: "--output", reason });
        };
        let root =
            output.with_file_name(format!(".{}.{}.draft", name.display(), std::process::id()));
        fs::create_dir(&root).map_err(failed(output))?;
        Ok(Self { root, files: BTreeMap::new() })
    }

    fn create(&self, name: &str) -> Result<DraftFile> {
        let path = self.root.join(name);
        let parent = path.parent().expect("the path is below the root");
        custos_fsutil::create_directory(parent).map_err(failed(parent))?;
        let file = File::create(&path).map_err(failed(&path))?;
        Ok(DraftFile { name: name.to_owned(), path, file, hash: Sha256::new(), size: 0 })
    }

    fn finish(&mut self, DraftFile { name, path, file, hash, size }: DraftFile) -> Result<()> {
        file.sync_all().and_then(|()| custos_fsutil::sync_parent(&path)).map_err(failed(&path))?;
        self.files.insert(name, (hash.finalize().into(), size));
        Ok(())
    }

    fn write(&mut self, name: &str, bytes: &[u8]) -> Result<()> {
        let mut file = self.create(name)?;
        file.write(bytes)?;
        self.finish(file)
    }

    /// Returns bytes and number of the files below `data/`.
    fn payload(&self) -> (u64, u64) {
        let payload = self.files.iter().filter(|(name, _)| name.starts_with("data/"));
        payload.fold((0, 0), |(bytes, count), (_, (_, size))| (bytes + size, count + 1))
    }

    fn write_manifests(&mut self, for_people: [(&str, String); 4]) -> Result<()> {
        for (name, text) in for_people {
            self.write(name, text.as_bytes())?;
        }
        self.write(bag::DECLARATION.0, bag::DECLARATION.1.as_bytes())?;
        self.files.remove(bag::TAG_MANIFEST);
        for (manifest, is_payload) in [(bag::MANIFEST, true), (bag::TAG_MANIFEST, false)] {
            let files =
                self.files.iter().filter(|(name, _)| name.starts_with("data/") == is_payload);
            let text = bag::format_manifest(files.map(|(name, (hash, _))| (name.as_str(), hash)));
            self.write(manifest, text.as_bytes())?;
        }
        Ok(())
    }

    fn publish(self, output: &Path) -> Result<()> {
        let renamed = fs::rename(&self.root, output);
        renamed.and_then(|()| custos_fsutil::sync_parent(output)).map_err(failed(output))
    }

    async fn publish_archive(self, output: OutputFile, path: &Path) -> Result<()> {
        // The name must fit into a plain tar header.
        let top = path.file_stem().and_then(|it| it.to_str());
        let top = top
            .filter(|it| it.len() <= 100 && !it.starts_with('.'))
            .unwrap_or("package")
            .to_owned();
        let (root, file) = (self.root.clone(), output.writer()?);
        let names: Vec<_> = self.files.keys().cloned().collect();
        let written =
            tokio::task::spawn_blocking(move || archive::write(&root, &names, &top, file));
        written
            .await
            .map_err(|it| CliError::Internal { reason: it.to_string() })?
            .map_err(|it| output.error(it))?;
        Ok(output.publish()?)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // It does not exist any more if it was published.
        let _ = fs::remove_dir_all(&self.root);
    }
}
