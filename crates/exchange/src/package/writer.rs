//! Collects the content, the histories and the checkpoints of a package.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    EvidenceId, LogIndex, ParameterKey,
    records::{CreateExport, Record},
};
use custos_ledger::proofs::{EndorsementProof, GetRelease, Release, case_purpose};
use custos_verify::{
    Invalid, clip,
    entry::{Entry, action},
    key_set::{self, Trust},
    note::{Checkpoint, Note},
    package::{self, ITEMS_MAX},
    redacted,
    report::Verified,
    text,
};

use super::{
    CaseStatus, ClipDownload, Download, Origin, PackageError, Progress, Request, Sink, Source,
    draft::Draft, file_types::path_of,
};

type Result<T, S> = std::result::Result<T, PackageError<<S as Source>::Error>>;

/// Writes a package, and returns what it proves to somebody who trusts the keys in it. After an
/// error, the caller must discard what the sink has.
pub async fn write<S: Source>(
    source: &S,
    request: &Request,
    sink: &mut dyn Sink,
    progress: impl FnMut(Progress),
) -> Result<Verified, S> {
    let about = |id| move |error| PackageError::Item(id, Box::new(error));
    let mut writer =
        Writer { source, request, draft: Draft::new(sink), earlier: BTreeMap::new(), progress };
    // What can be known to fail must fail before the first copy, which the log records for ever.
    let mut signed = source.signed_checkpoint().await.map_err(PackageError::Source)?;
    let status = match &request.case {
        Some(case) => source.case_status(case).await,
        None => CaseStatus::default(),
    };
    let (mut copies, clip) = (Vec::new(), granted_clip(source, request).await);
    let released = redacted_copy(source, request).await?;
    let selected = select(source, request).await?;
    for (&id, purpose) in &selected {
        let opened = match (&released, &clip) {
            (Some(release), _) => {
                let path = path_of(redacted::COPY_STEM, &release.extension);
                writer.open_as(path, id, purpose.as_deref()).await
            }
            (_, Some((grant, evidence))) if *evidence == id => {
                writer.open_clip(id, grant, purpose.as_deref()).await
            }
            _ => writer.open(id, purpose.as_deref()).await,
        };
        let (path, file) = opened.map_err(about(id))?;
        copies.push((id, file.log_index));
        // Directly after the last copy is recorded, at which the ledger has checked the inventory.
        if copies.len() == selected.len() {
            signed = source.signed_checkpoint().await.map_err(PackageError::Source)?;
        }
        writer.download(id, &path, file).await.map_err(about(id))?;
    }

    let (note, key_sets) = signed;
    let (keys, _) = key_set::parse_list(&key_sets)?.pop().expect("a list is not empty");
    let (checkpoint, _) = Trust::new(keys.clone()).accept(&note)?;
    writer.draft.write(package::CHECKPOINT, note.as_bytes()).await?;
    writer.draft.write(package::KEY_SETS, key_sets.as_bytes()).await?;
    for (id, copy) in copies {
        let added = match released {
            Some(_) => writer.add_release(id, copy, &checkpoint).await,
            None => writer.add_history(id, copy, &checkpoint).await,
        };
        added.map_err(about(id))?;
    }
    writer.add_earlier_checkpoints().await?;
    let doubtful = source.doubtful_times().await.map_err(PackageError::Source)?;
    writer.draft.finish(keys, doubtful, &status, &mut writer.progress).await
}

/// Returns `None` unless the request is for one redacted copy, and fails if that is not released.
/// [`select`] rejects one that is among other items.
pub async fn redacted_copy<S: Source>(source: &S, request: &Request) -> Result<Option<Release>, S> {
    let is_alone =
        |id: &&EvidenceId| request.case.is_none() && request.evidence.iter().all(|it| it == *id);
    let Some(&id) = request.evidence.first().filter(is_alone) else { return Ok(None) };
    match source.release(GetRelease::check(id)).await {
        Ok(found) => Ok(found),
        Err(error) => Err(PackageError::Item(id, Box::new(PackageError::Source(error)))),
    }
}

/// The items of a package, each with the purpose of its copy.
pub type Selection = BTreeMap<EvidenceId, Option<String>>;

/// Checks that the copies of a package are allowed, and enters the inventory of its case.
pub async fn select<S: Source>(source: &S, request: &Request) -> Result<Selection, S> {
    let Request { evidence, case, grant, purpose } = request.clone();
    let limited = |items: Selection| match items.len() {
        ..=ITEMS_MAX => Ok(items),
        count => Err(PackageError::TooManyItems(count)),
    };
    let plain = |id| (id, request.purpose.clone());
    let mut items = limited(evidence.into_iter().map(plain).collect())?;
    // A single copy needs no check in advance.
    if case.is_none() && items.len() == 1 {
        return Ok(items);
    }
    let command = CreateExport { case, evidence: items.keys().copied().collect(), grant, purpose };
    match (&request.case, source.create_export(command).await.map_err(PackageError::Source)?) {
        (None, _) => {}
        (Some(_), Some(inventory)) => {
            let purpose = case_purpose(inventory.index, request.purpose.as_deref());
            let listed = inventory.parameters.0.iter().filter(|it| it.0 == ParameterKey::Evidence);
            items.extend(
                listed.filter_map(|(_, id)| Some((id.parse().ok()?, Some(purpose.clone())))),
            );
        }
        (Some(case), None) => {
            let listed = source.evidence_of_case(case).await.map_err(PackageError::Source)?;
            if listed.is_empty() {
                return Err(PackageError::EmptyCase(case.clone()));
            }
            items.extend(listed.into_iter().map(plain));
        }
    }
    limited(items)
}

/// Returns the grant and its evidence if it is for a clip. If the grant cannot be read, the copy
/// reports why, and the custody log records the attempt.
async fn granted_clip(source: &impl Source, request: &Request) -> Option<(String, EvidenceId)> {
    let found = source.grant(request.grant.as_ref()?).await.ok()?;
    let Record::Grant(grant) = found.record else { return None };
    grant.clip.and(Some((grant.id, *grant.evidence.first()?)))
}

struct Writer<'a, S, P> {
    source: &'a S,
    request: &'a Request,
    draft: Draft<'a>,
    /// Endorsed checkpoints by their size. Items can share one.
    earlier: BTreeMap<u64, EndorsementProof>,
    progress: P,
}

impl<'a, S: Source, P: FnMut(Progress)> Writer<'a, S, P> {
    /// Starts the copy of evidence, and returns it with its path.
    async fn open(
        &mut self,
        id: EvidenceId,
        purpose: Option<&str>,
    ) -> Result<(String, Download<'a, S::Error>), S> {
        // The holder of a grant may be unable to read the record.
        let name = self.source.evidence(id).await.ok().and_then(|it| it.descriptor.file_name);
        let extension = name.and_then(|it| Some(it.rsplit_once('.')?.1.to_ascii_lowercase()));
        let path = path_of(&format!("data/{id}/content."), &extension.unwrap_or_default());
        self.open_as(path, id, purpose).await
    }

    async fn open_as(
        &mut self,
        path: String,
        id: EvidenceId,
        purpose: Option<&str>,
    ) -> Result<(String, Download<'a, S::Error>), S> {
        let file = self.source.copy(id, self.request.grant.as_deref(), purpose).await;
        let file = file.map_err(PackageError::Source)?;
        self.draft.announce(Origin::Content { size: file.size });
        Ok((path, file))
    }

    /// Starts the copy of a clip, and returns it with its path.
    async fn open_clip(
        &mut self,
        id: EvidenceId,
        grant: &str,
        purpose: Option<&str>,
    ) -> Result<(String, Download<'a, S::Error>), S> {
        let copy = self.source.copy_clip(id, grant, purpose).await;
        let ClipDownload { file, extension, layout, proof } = copy.map_err(PackageError::Source)?;
        self.draft.write(&format!("data/{id}/{}", clip::LAYOUT), layout.as_bytes()).await?;
        self.draft.write(&format!("data/{id}/{}", clip::PROOF), &proof).await?;
        let (grant, purpose) = (grant.to_owned(), purpose.map(str::to_owned));
        self.draft.announce(Origin::Clip { size: file.size, evidence: id, grant, purpose });
        Ok((path_of(&format!("data/{id}/clip."), &extension), file))
    }

    async fn download(
        &mut self,
        id: EvidenceId,
        path: &str,
        file: Download<'_, S::Error>,
    ) -> Result<(), S> {
        let Self { draft, progress, .. } = self;
        progress(Progress::Copying { evidence: id, size: file.size });
        let written = draft.stream(path, file.bytes, |_, offset| {
            progress(Progress::At(offset));
            Ok(())
        });
        written.await?;
        progress(Progress::Done);
        Ok(())
    }

    async fn add_history(
        &mut self,
        id: EvidenceId,
        copy: LogIndex,
        checkpoint: &Checkpoint,
    ) -> Result<(), S> {
        let (mut seal, mut notes) = (LogIndex(0), BTreeSet::new());
        let (path, parts) =
            (format!("data/{id}/history.txt"), self.source.history(copy, checkpoint.size));
        self.draft.announce(Origin::History { copy, log_size: checkpoint.size });
        let written = self.draft.stream(&path, parts, |part, _| {
            for line in part.lines().filter(|line| line.starts_with("entry ")) {
                let Entry { leaf, private } = Entry::verify(line, checkpoint)?;
                match leaf.action {
                    action::SEALED => seal = LogIndex(leaf.index),
                    action::NOTED if private.is_some() => drop(notes.insert(leaf.index)),
                    _ => {}
                }
            }
            Ok(())
        });
        written.await?;

        if !notes.is_empty() {
            for revision in self.source.notes(id).await.map_err(PackageError::Source)? {
                if let Record::Note(note) = revision.record
                    && notes.remove(&revision.log_index.0)
                {
                    let path = format!("data/{id}/notes/{}.txt", revision.log_index);
                    self.draft.write(&path, note.text.as_bytes()).await?;
                }
            }
        }
        self.find_endorsements(seal, checkpoint).await
    }

    /// Adds the proof and the masks of a redacted copy.
    async fn add_release(
        &mut self,
        evidence: EvidenceId,
        copy: LogIndex,
        checkpoint: &Checkpoint,
    ) -> Result<(), S> {
        let query = GetRelease { evidence, log_index: Some(copy), log_size: checkpoint.size };
        let found = self.source.release(query).await.map_err(PackageError::Source)?;
        let Release { text, masks, .. } =
            found.ok_or_else(|| Invalid("was destroyed during the export".to_owned()))?;
        self.draft.write(redacted::RELEASE, text.as_bytes()).await?;
        self.draft.write(redacted::MASKS, masks.as_bytes()).await?;
        let (_, seal, release) = redacted::entries(&text, checkpoint)?;
        self.find_endorsements(LogIndex(seal.leaf.index), checkpoint).await?;
        self.find_endorsements(LogIndex(release.leaf.index), checkpoint).await
    }

    async fn find_endorsements(
        &mut self,
        entry: LogIndex,
        checkpoint: &Checkpoint,
    ) -> Result<(), S> {
        let endorsements = self.source.endorsements(entry, checkpoint.size).await;
        for endorsement in endorsements.map_err(PackageError::Source)? {
            let size = Checkpoint::of(&Note::parse(&endorsement.signed_note)?)?.size;
            // A time-stamp is for one version of the note, so that version stays.
            if self.earlier.get(&size).is_none_or(|it| it.time_stamp.is_none()) {
                self.earlier.insert(size, endorsement);
            }
        }
        Ok(())
    }

    async fn add_earlier_checkpoints(&mut self) -> Result<(), S> {
        for (size, EndorsementProof { signed_note, time_stamp, path }) in &self.earlier {
            let name = |extension| format!("data/earlier/{size}.{extension}");
            let consistency = format!("{}\n", text::format_path(path));
            self.draft.write(&name("checkpoint"), signed_note.as_bytes()).await?;
            self.draft.write(&name("consistency"), consistency.as_bytes()).await?;
            if let Some(response) = time_stamp {
                self.draft.write(&name("tsr"), response).await?;
            }
        }
        Ok(())
    }
}
