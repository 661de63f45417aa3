//! The index of spoken words: a directory of tantivy, with one document for each item.
//!
//! A document has a keyed hash of each token, of each pair of neighbours, and of up to four digits in
//! a row, without their order or their number. So the files hold no text, and a match is only a
//! candidate.

use std::{collections::HashSet, ffi::OsString, fs, io, path::Path};

use custos_core::EvidenceId;
use serde::{Deserialize, Serialize};
use tantivy::{
    DocSet, Index, IndexReader, IndexWriter, ReloadPolicy, TERMINATED, TantivyDocument, Term,
    indexer::{IndexWriterOptions, LogMergePolicy, MergePolicy, NoMergePolicy},
    query::{BooleanQuery, EnableScoring, Query, TermQuery},
    schema::{FAST, Field, INDEXED, IndexRecordOption, Schema},
};

use crate::{Phrases, Transcript, phrases::PART_DIGITS_MIN, tokens::is_digit};

/// Why the index cannot be read or changed.
pub type IndexError = tantivy::TantivyError;
type Result<T> = std::result::Result<T, IndexError>;

/// An index with another format is rebuilt.
const FORMAT: u32 = 2;
const WRITER_BYTES: usize = 32 << 20;
/// Larger segments are not merged, because a destruction rewrites the segment of its item.
const MERGED_ITEMS_MAX: usize = 4000;
/// The only term of an item whose transcript could not be read.
const UNREAD: u64 = 0;

const ID: Field = Field::from_field_id(0);
const TERMS: Field = Field::from_field_id(1);
const ID_HALVES: [(&str, Field); 2] =
    [("id_high", Field::from_field_id(2)), ("id_low", Field::from_field_id(3))];

fn schema() -> Schema {
    let mut schema = Schema::builder();
    schema.add_bytes_field("id", INDEXED);
    schema.add_u64_field("terms", INDEXED);
    for (name, _) in ID_HALVES {
        schema.add_u64_field(name, FAST);
    }
    schema.build()
}

/// The last change that an index includes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Its entry in the custody log.
    pub log_index: u64,
    /// The item that it concerns.
    pub original: EvidenceId,
}

/// Stored with each commit.
#[derive(Serialize, Deserialize)]
struct Payload {
    format: u32,
    wrapped_key: Vec<u8>,
    progress: Progress,
}

/// The new state of an item.
#[derive(Debug)]
pub enum Entry {
    /// Its current transcript.
    Transcript(Transcript),
    /// It has a transcript that cannot be read now.
    Unread,
    /// It is destroyed.
    Destroyed,
}

/// The index of one gateway. All methods block the thread. Searches can run during an update.
pub struct TranscriptIndex {
    index: Index,
    reader: IndexReader,
    key: [u8; 32],
    wrapped_key: Vec<u8>,
}

impl TranscriptIndex {
    /// Creates an empty index in place of the one in `dir`. It stores only the wrapped
    /// form of its random key.
    ///
    /// # Errors
    /// The directory cannot be written.
    pub fn create(dir: &Path, key: [u8; 32], wrapped_key: Vec<u8>) -> Result<Self> {
        fs::create_dir_all(dir)?;
        Self::delete(dir)?;
        Self::of(Index::create_in_dir(dir, schema())?, key, wrapped_key)
    }

    /// Returns whether a directory has an index, which can be damaged.
    #[must_use]
    pub fn exists(dir: &Path) -> bool {
        dir.join("meta.json").exists()
    }

    /// Deletes the files of an index, and no others.
    ///
    /// # Errors
    /// The directory cannot be changed.
    pub fn delete(dir: &Path) -> io::Result<()> {
        for entry in fs::read_dir(dir)? {
            let name = entry?.file_name();
            let stem = name.to_str().and_then(|it| it.split_once('.')).unwrap_or_default().0;
            let is_segment = stem.len() == 32 && stem.bytes().all(|it| it.is_ascii_hexdigit());
            if is_segment || name == "meta.json" || name == ".managed.json" {
                fs::remove_file(dir.join(name))?;
            }
        }
        Ok(())
    }

    /// Opens and verifies an index.
    ///
    /// # Errors
    /// It is missing or damaged, has another format, or `unwrap` returns no key.
    pub fn open(
        dir: &Path,
        unwrap: impl FnOnce(&[u8]) -> Option<[u8; 32]>,
    ) -> Result<(Self, Progress)> {
        let index = Index::open_in_dir(dir)?;
        let Payload { format, wrapped_key, progress } =
            serde_json::from_str(&index.load_metas()?.payload.unwrap_or_default())?;
        if format != FORMAT || index.schema() != schema() || !index.validate_checksum()?.is_empty()
        {
            return Err(io::Error::other("it is damaged, or has another format").into());
        }
        let key = unwrap(&wrapped_key).ok_or_else(|| io::Error::other("it has another key"))?;
        let opened = Self::of(index, key, wrapped_key)?;
        // A crash can have come between the commit of a destruction and its purge.
        let mut writer = opened.writer()?;
        opened.purge(&mut writer)?;
        opened.finish(writer)?;
        Ok((opened, progress))
    }

    fn of(index: Index, key: [u8; 32], wrapped_key: Vec<u8>) -> Result<Self> {
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        Ok(Self { index, reader, key, wrapped_key })
    }

    /// Replaces the entries of items atomically. When it returns, no file has a term of a destroyed
    /// item. Only one update may run at a time.
    ///
    /// # Errors
    /// The files cannot be written. Open the index again.
    pub fn update(
        &self,
        entries: impl IntoIterator<Item = (EvidenceId, Entry)>,
        progress: Progress,
    ) -> Result<()> {
        let (mut writer, mut has_destroyed) = (self.writer()?, false);
        for (id, entry) in entries {
            writer.delete_term(Term::from_field_bytes(ID, &id.0));
            let terms = match entry {
                Entry::Transcript(transcript) => {
                    self.terms(&Vec::from_iter(transcript.spoken().into_iter().map(|it| it.token)))
                }
                Entry::Unread => vec![UNREAD],
                Entry::Destroyed => {
                    has_destroyed = true;
                    continue;
                }
            };
            if !terms.is_empty() {
                writer.add_document(document(id, &terms))?;
            }
        }
        let payload = Payload { format: FORMAT, wrapped_key: self.wrapped_key.clone(), progress };
        let mut commit = writer.prepare_commit()?;
        commit.set_payload(&serde_json::to_string(&payload)?);
        commit.commit()?;

        let mut policy = LogMergePolicy::default();
        policy.set_min_layer_size(8);
        policy.set_max_docs_before_merge(MERGED_ITEMS_MAX);
        let merges = policy.compute_merge_candidates(&self.index.searchable_segment_metas()?);
        for merge in merges {
            writer.merge(&merge.0).wait()?;
        }
        if has_destroyed {
            self.purge(&mut writer)?;
        }
        self.finish(writer)
    }

    fn writer(&self) -> Result<IndexWriter> {
        let options = IndexWriterOptions::builder().num_merge_threads(1);
        let options = options.memory_budget_per_thread(WRITER_BYTES).build();
        let writer = self.index.writer_with_options(options)?;
        // A merge in the background would keep a purge from its segments.
        writer.set_merge_policy(Box::new(NoMergePolicy));
        // Tantivy gives the first operation the number of the last commit, and can take a deletion
        // with that number as applied. An empty batch uses it up.
        writer.run([])?;
        Ok(writer)
    }

    /// Rewrites each segment that has a deleted document, which includes those that a correction of
    /// the destroyed item has replaced.
    fn purge(&self, writer: &mut IndexWriter) -> Result<()> {
        let segments = self.index.searchable_segment_metas()?.into_iter();
        let stale: Vec<_> = segments.filter(|it| it.has_deletes()).map(|it| it.id()).collect();
        stale.into_iter().try_for_each(|id| writer.merge(&[id]).wait().map(drop))
    }

    fn finish(&self, writer: IndexWriter) -> Result<()> {
        writer.wait_merging_threads()?;
        self.reader.reload()?;
        // The writer keeps the files of old segments for as long as one of its threads knows them.
        let current = self.index.searchable_segment_ids()?;
        let current: HashSet<OsString> = current.iter().map(|it| it.uuid_string().into()).collect();
        let mut kept = self.index.directory().list_managed_files();
        kept.retain(|file| {
            file.file_prefix().is_some_and(|it| it == "meta" || current.contains(it))
        });
        let collected = self.index.directory().clone().garbage_collect(|| kept)?;
        match collected.failed_to_delete_files.first() {
            Some(file) => Err(io::Error::other(format!("cannot delete {}", file.display())).into()),
            None => Ok(()),
        }
    }

    /// Returns the sorted IDs of the items in which all phrases can be spoken.
    ///
    /// # Errors
    /// The index is damaged.
    pub fn candidates(&self, phrases: &Phrases) -> Result<Vec<EvidenceId>> {
        self.with_all(phrases.0.iter().flat_map(|it| self.terms(it)).collect())
    }

    /// Returns the sorted IDs of the items whose entry is [`Entry::Unread`].
    ///
    /// # Errors
    /// The index is damaged.
    pub fn unread(&self) -> Result<Vec<EvidenceId>> {
        self.with_all(vec![UNREAD])
    }

    fn with_all(&self, terms: Vec<u64>) -> Result<Vec<EvidenceId>> {
        let has = |term| -> Box<dyn Query> {
            Box::new(TermQuery::new(Term::from_field_u64(TERMS, term), IndexRecordOption::Basic))
        };
        let (searcher, mut found) = (self.reader.searcher(), Vec::new());
        let query = BooleanQuery::intersection(terms.into_iter().map(has).collect());
        let weight = query.weight(EnableScoring::disabled_from_searcher(&searcher))?;
        for segment in searcher.segment_readers() {
            let [high, low] = ID_HALVES.map(|(name, _)| segment.fast_fields().u64(name));
            let (high, low, mut matches) = (high?, low?, weight.scorer(segment, 1.0)?);
            while let doc @ ..TERMINATED = matches.doc() {
                if !segment.is_deleted(doc) {
                    let [high, low] = [&high, &low].map(|it| u128::from(it.values.get_val(doc)));
                    found.push(EvidenceId((high << 64 | low).to_be_bytes()));
                }
                matches.advance();
            }
        }
        found.sort_unstable();
        Ok(found)
    }

    /// Hashes have 32 bits, which keeps the files small. A collision only adds a candidate.
    fn terms(&self, tokens: &[String]) -> Vec<u64> {
        let term = |tokens: &[String]| {
            let hash = blake3::keyed_hash(&self.key, tokens.join(" ").as_bytes());
            let [a, b, c, d, ..] = *hash.as_bytes();
            u64::from(u32::from_le_bytes([a, b, c, d])).max(UNREAD + 1)
        };
        // There are only a hundred pairs of digits, so they alone would select too many items.
        let runs = (3..=PART_DIGITS_MIN).flat_map(|length| tokens.windows(length));
        let numbers = runs.filter(|run| run.iter().all(|it| is_digit(it)));
        let mut terms: Vec<_> =
            tokens.windows(1).chain(tokens.windows(2)).chain(numbers).map(term).collect();
        terms.sort_unstable();
        terms.dedup();
        terms
    }
}

fn document(id: EvidenceId, terms: &[u64]) -> TantivyDocument {
    let mut document = TantivyDocument::new();
    document.add_bytes(ID, &id.0);
    for ((_, field), half) in ID_HALVES.into_iter().zip(id.0.as_chunks().0) {
        document.add_u64(field, u64::from_be_bytes(*half));
    }
    terms.iter().for_each(|it| document.add_u64(TERMS, *it));
    document
}
