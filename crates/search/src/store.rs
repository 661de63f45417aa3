//! The committed part of the index: a directory of tantivy.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::SystemTime,
};

use custos_core::{
    EvidenceId,
    continuity::{Claim, Finding, FindingKind},
    records::CaseType,
};
use fixedbitset::FixedBitSet;
use serde::{Deserialize, Serialize};
use tantivy::{
    DocSet, Index, IndexReader, IndexWriter, InvertedIndexReader, ReloadPolicy, Result,
    SegmentReader, TERMINATED, TantivyDocument, TantivyError, Term,
    columnar::Column,
    indexer::{IndexWriterOptions, LogMergePolicy},
    query::{EnableScoring, PhraseQuery, Query, TermQuery},
    schema::{
        FAST, Field, IndexRecordOption, STORED, Schema, TextFieldIndexing, TextOptions, Value,
    },
    store::StoreReader,
    tokenizer::{PreTokenizedStream, PreTokenizedString, Token, Tokenizer},
};

use crate::{
    document::{Document, NUMBERS, Number, TEXTS, Tag, Text},
    text::{Tokens, indexed_terms},
};

/// An index with another format is rebuilt.
const FORMAT: u32 = 8;
const TOKENIZER: &str = "terms";
const HOLD_TIMES: &str = "hold_times";
/// A segment is rewritten when this share of it is replaced or destroyed.
const DELETED_SHARE_MAX: f32 = 0.2;
const WRITER_BYTES: usize = 32 << 20;

/// The entries of the custody log that an index includes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) log_size: u64,
    pub(crate) checksum: u64,
}

/// Stored with each commit.
#[derive(Serialize, Deserialize)]
struct Payload {
    format: u32,
    position: Position,
    /// The list of segments has no checksum.
    documents: u64,
}

#[derive(Clone, Copy)]
struct Fields {
    keywords: Field,
    texts: [Field; TEXTS.len()],
    numbers: [Field; NUMBERS.len()],
    hold_times: Field,
    findings: Field,
    case_id: Field,
}

fn schema() -> (Schema, Fields) {
    let indexed = |tokenizer, option| {
        let indexing = TextFieldIndexing::default().set_tokenizer(tokenizer).set_fieldnorms(false);
        TextOptions::default().set_indexing_options(indexing.set_index_option(option))
    };
    let mut schema = Schema::builder();
    let fields = Fields {
        keywords: schema.add_text_field("keywords", indexed("raw", IndexRecordOption::Basic)),
        texts: TEXTS.map(|name| {
            schema
                .add_text_field(name, indexed(TOKENIZER, IndexRecordOption::WithFreqsAndPositions))
        }),
        numbers: NUMBERS.map(|name| schema.add_i64_field(name, FAST)),
        hold_times: schema.add_i64_field(HOLD_TIMES, FAST),
        findings: schema.add_bytes_field("findings", STORED),
        case_id: schema.add_text_field("case_id", STORED),
    };
    (schema.build(), fields)
}

pub(crate) fn invalid(reason: impl Into<String>) -> TantivyError {
    io::Error::other(reason.into()).into()
}

pub(crate) struct Store {
    dir: PathBuf,
    writer: IndexWriter,
    reader: IndexReader,
    fields: Fields,
}

impl Store {
    /// Opens and verifies an index.
    pub(crate) fn open(dir: &Path) -> Result<(Self, Position)> {
        let index = Index::open_in_dir(dir)?;
        let payload: Payload =
            serde_json::from_str(&index.load_metas()?.payload.unwrap_or_default())?;
        if payload.format != FORMAT || index.schema() != schema().0 {
            return Err(invalid("it has another format"));
        }
        verify(&index)?;
        let store = Self::of(dir, &index)?;
        store.check_count(payload.documents)?;
        Ok((store, payload.position))
    }

    /// Replaces everything in `dir`, which can be a mount point, with an empty index.
    pub(crate) fn create(dir: &Path) -> Result<Self> {
        if dir.is_file() {
            fs::remove_file(dir)?;
        }
        fs::create_dir_all(dir)?;
        for entry in fs::read_dir(dir)? {
            let path = entry?.path();
            if !path.is_dir() {
                fs::remove_file(path)?;
            }
        }
        Self::of(dir, &Index::create_in_dir(dir, schema().0)?)
    }

    fn of(dir: &Path, index: &Index) -> Result<Self> {
        index.tokenizers().register(TOKENIZER, Terms);
        let options = IndexWriterOptions::builder()
            .num_merge_threads(1)
            .memory_budget_per_thread(WRITER_BYTES);
        let writer = index.writer_with_options(options.build())?;
        // Tantivy gives the first operation the number of the last commit. If that is a deletion, a
        // merge can take it as applied and restore the document. An empty batch uses up the number.
        writer.run([])?;
        let mut merges = LogMergePolicy::default();
        merges.set_del_docs_ratio_before_merge(DELETED_SHARE_MAX);
        writer.set_merge_policy(Box::new(merges));
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        Ok(Self { dir: dir.to_owned(), writer, reader, fields: schema().1 })
    }

    /// Waits for running merges. After a drop they continue to write to the directory, where they
    /// would disturb the next index.
    pub(crate) fn close(self) {
        // A merge of a damaged index can fail.
        let _ = self.writer.wait_merging_threads();
    }

    /// Compares all files with their checksums.
    pub(crate) fn verify(&self) -> Result<()> {
        // A merge can remove a file between listing and reading it.
        verify(self.writer.index()).or_else(|_| verify(self.writer.index()))
    }

    /// Deletes and adds documents atomically. The index then has `documents` of them.
    pub(crate) fn commit<'a>(
        &mut self,
        deleted: &[String],
        added: impl Iterator<Item = &'a Document>,
        position: Position,
        documents: u64,
    ) -> Result<()> {
        for key in deleted {
            self.writer.delete_term(Term::from_field_text(self.fields.keywords, key));
        }
        for document in added {
            self.writer.add_document(self.fields.encode(document)?)?;
        }
        let mut commit = self.writer.prepare_commit()?;
        commit.set_payload(&serde_json::to_string(&Payload {
            format: FORMAT,
            position,
            documents,
        })?);
        commit.commit()?;
        self.reader.reload()?;
        self.check_count(documents)
    }

    fn check_count(&self, expected: u64) -> Result<()> {
        match self.reader.searcher().num_docs() {
            found if found == expected => Ok(()),
            found => Err(invalid(format!("it has {found} documents instead of {expected}"))),
        }
    }

    /// Returns the segments of the last commit.
    pub(crate) fn segments(&self) -> Result<Vec<Segment>> {
        self.reader
            .searcher()
            .segment_readers()
            .iter()
            .map(|it| Segment::open(&self.dir, it, self.fields))
            .collect()
    }
}

fn verify(index: &Index) -> Result<()> {
    match index.validate_checksum()?.iter().next() {
        Some(file) => Err(invalid(format!("{} is damaged", file.display()))),
        None => Ok(()),
    }
}

impl Fields {
    fn encode(self, document: &Document) -> Result<TantivyDocument> {
        let mut encoded = TantivyDocument::new();
        document.keywords.iter().for_each(|it| encoded.add_text(self.keywords, it));
        for (field, text) in self.texts.into_iter().zip(&document.texts) {
            encoded.add_text(field, text.as_str());
        }
        for (field, number) in self.numbers.into_iter().zip(document.numbers) {
            encoded.add_i64(field, number);
        }
        document.hold_times.iter().for_each(|it| encoded.add_i64(self.hold_times, *it));
        for finding in &document.findings {
            let stored = StoredFinding::serialize(finding, serde_json::value::Serializer)?;
            encoded.add_bytes(self.findings, stored.to_string().as_bytes());
        }
        if let Some(id) = document.case_id() {
            encoded.add_text(self.case_id, id);
        }
        Ok(encoded)
    }
}

/// Reads the text of [`Tokens`].
#[derive(Clone)]
struct Terms;

impl Tokenizer for Terms {
    type TokenStream<'a> = PreTokenizedStream;

    fn token_stream(&mut self, text: &str) -> PreTokenizedStream {
        let token = |(position, text)| Token { position, text, ..Token::default() };
        PreTokenizedString { text: String::new(), tokens: indexed_terms(text).map(token).collect() }
            .into()
    }
}

/// Size and time of the last change.
type Stamp = (u64, SystemTime);

fn stamp(file: &Path) -> Option<Stamp> {
    fs::metadata(file).and_then(|it| Ok((it.len(), it.modified()?))).ok()
}

/// An immutable set of documents, numbered from 0.
pub(crate) struct Segment {
    /// The mapped files, as they were when they were opened.
    files: Vec<(PathBuf, Option<Stamp>)>,
    reader: SegmentReader,
    fields: Fields,
    keywords: Arc<InvertedIndexReader>,
    numbers: Vec<Column<i64>>,
    hold_times: Column<i64>,
    stored: StoreReader,
}

impl Segment {
    fn open(dir: &Path, reader: &SegmentReader, fields: Fields) -> Result<Self> {
        let column = |name| reader.fast_fields().i64(name);
        let name = dir.join(reader.segment_id().uuid_string());
        let files = ["term", "idx", "pos", "fast", "store"].map(|it| name.with_extension(it));
        Ok(Self {
            files: files.iter().map(|it| (it.clone(), stamp(it))).collect(),
            reader: reader.clone(),
            fields,
            keywords: reader.inverted_index(fields.keywords)?,
            numbers: NUMBERS.into_iter().map(column).collect::<Result<_>>()?,
            hold_times: column(HOLD_TIMES)?,
            stored: reader.get_store_reader(2)?,
        })
    }

    /// Fails if another program has written to a file. Reading a truncated one would end the process.
    pub(crate) fn check_files(&self) -> Result<()> {
        // A deleted file stays mapped.
        match self
            .files
            .iter()
            .find(|(file, opened)| stamp(file).is_some_and(|it| Some(it) != *opened))
        {
            Some((file, _)) => Err(invalid(format!("{} was changed", file.display()))),
            None => Ok(()),
        }
    }

    /// Returns the evidence and the cases that are not deleted.
    pub(crate) fn alive(&self) -> Result<[FixedBitSet; 2]> {
        let mut items = FixedBitSet::with_capacity(self.reader.max_doc() as usize);
        let mut cases = items.clone();
        match self.reader.has_deletes() {
            true => items.extend(self.reader.doc_ids_alive().map(|doc| doc as usize)),
            false => items.insert_range(..),
        }
        for case_type in CaseType::ALL {
            self.each_with(&Tag::CaseType.of(case_type), usize::MAX, |doc| cases.insert(doc))?;
        }
        cases.intersect_with(&items);
        items.difference_with(&cases);
        Ok([items, cases])
    }

    /// Visits about `limit` documents with a keyword, including deleted ones.
    pub(crate) fn each_with(
        &self,
        keyword: &str,
        mut limit: usize,
        mut visit: impl FnMut(usize),
    ) -> Result<()> {
        let Some(term) = self.keywords.terms().get(keyword)? else { return Ok(()) };
        let mut blocks =
            self.keywords.read_block_postings_from_terminfo(&term, IndexRecordOption::Basic)?;
        while limit > 0 && !blocks.docs().is_empty() {
            limit = limit.saturating_sub(blocks.docs().len());
            blocks.docs().iter().for_each(|doc| visit(*doc as usize));
            blocks.advance();
        }
        Ok(())
    }

    /// Calls `visit` for each keyword with a prefix: with the rest of it, and with those of its
    /// documents that are candidates, if there are any.
    pub(crate) fn each_keyword(
        &self,
        prefix: &str,
        candidates: &FixedBitSet,
        mut visit: impl FnMut(&str, &[usize]),
    ) -> Result<()> {
        let (mut terms, mut docs) =
            (self.keywords.terms().range().ge(prefix).into_stream()?, Vec::new());
        while let Some((keyword, term)) = terms.next()
            && let Some(rest) = keyword.strip_prefix(prefix.as_bytes())
        {
            let mut blocks =
                self.keywords.read_block_postings_from_terminfo(term, IndexRecordOption::Basic)?;
            docs.clear();
            while !blocks.docs().is_empty() {
                docs.extend(
                    blocks.docs().iter().map(|it| *it as usize).filter(|it| candidates[*it]),
                );
                blocks.advance();
            }
            if !docs.is_empty() {
                visit(&String::from_utf8_lossy(rest), &docs);
            }
        }
        Ok(())
    }

    /// Returns the candidates that contain a phrase.
    pub(crate) fn with_phrase(
        &self,
        text: Text,
        phrase: &Tokens,
        candidates: &FixedBitSet,
    ) -> Result<FixedBitSet> {
        let field = self.fields.texts[text as usize];
        let terms: Vec<_> =
            phrase.phrase_terms().map(|(at, it)| (at, Term::from_field_text(field, &it))).collect();
        let query: Box<dyn Query> = match &terms[..] {
            [(_, only)] => Box::new(TermQuery::new(only.clone(), IndexRecordOption::Basic)),
            _ => Box::new(PhraseQuery::new_with_offset(terms)),
        };
        let weight = query.weight(EnableScoring::disabled_from_schema(self.reader.schema()))?;
        let mut scorer = weight.scorer(&self.reader, 1.0)?;
        let mut found = FixedBitSet::with_capacity(candidates.len());
        let mut next = scorer.doc();
        for doc in candidates.ones() {
            if next < doc as u32 {
                next = scorer.seek(doc as u32);
            }
            match next {
                TERMINATED => break,
                _ if next == doc as u32 => found.insert(doc),
                _ => {}
            }
        }
        Ok(found)
    }

    /// Returns the documents that have a token with a prefix, including deleted ones.
    pub(crate) fn with_prefix(&self, text: Text, prefix: &str) -> Result<FixedBitSet> {
        let index = self.reader.inverted_index(self.fields.texts[text as usize])?;
        let mut terms = index.terms().range().ge(prefix).into_stream()?;
        let mut found = FixedBitSet::with_capacity(self.reader.max_doc() as usize);
        while let Some((token, term)) = terms.next()
            && token.starts_with(prefix.as_bytes())
        {
            let mut blocks =
                index.read_block_postings_from_terminfo(term, IndexRecordOption::Basic)?;
            while !blocks.docs().is_empty() {
                found.extend(blocks.docs().iter().map(|it| *it as usize));
                blocks.advance();
            }
        }
        Ok(found)
    }

    #[inline]
    pub(crate) fn number(&self, number: Number, doc: usize) -> i64 {
        // Every document has exactly one value.
        self.numbers[number as usize].values.get_val(doc as u32)
    }

    /// Returns an upper bound of a time in all documents.
    pub(crate) fn latest(&self, time: Number) -> i64 {
        self.numbers[time as usize].max_value()
    }

    /// Returns a lower bound of a time in all documents.
    pub(crate) fn earliest(&self, time: Number) -> i64 {
        self.numbers[time as usize].min_value()
    }

    pub(crate) fn hold_times(&self, doc: usize) -> impl Iterator<Item = i64> {
        self.hold_times.values_for_doc(doc as u32)
    }

    pub(crate) fn case_id(&self, doc: usize) -> Result<String> {
        let stored: TantivyDocument = self.stored.get(doc as u32)?;
        let id = stored.get_first(self.fields.case_id).and_then(|it| it.as_str());
        id.map(str::to_owned).ok_or_else(|| invalid("a case has no ID"))
    }

    pub(crate) fn findings(&self, doc: usize) -> Result<Vec<Finding>> {
        let stored: TantivyDocument = self.stored.get(doc as u32)?;
        let values = stored.get_all(self.fields.findings).filter_map(|it| it.as_bytes());
        let parsers = values.map(serde_json::Deserializer::from_slice);
        parsers.map(|mut parser| Ok(StoredFinding::deserialize(&mut parser)?)).collect()
    }
}

/// The public JSON of a finding lacks its exact kind and its claim.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Finding")]
struct StoredFinding {
    kind: FindingKind,
    evidence: EvidenceId,
    previous: Option<EvidenceId>,
    duration_ms: Option<i64>,
    first_number: Option<u64>,
    last_number: Option<u64>,
    claim: Option<Claim>,
    text: String,
}

#[cfg(test)]
mod tests {
    use tantivy::indexer::NoMergePolicy;

    use super::*;

    fn commit(store: &mut Store, deleted: &[&str], added: &[&str], documents: u64) {
        let deleted: Vec<_> = deleted.iter().map(|it| it.to_string()).collect();
        let document =
            |key: &&str| Document { keywords: vec![key.to_string()], ..Document::default() };
        let added: Vec<_> = added.iter().map(document).collect();
        let position = Position { log_size: 0, checksum: 0 };
        store.commit(&deleted, added.iter(), position, documents).expect("committed");
    }

    #[test]
    fn r19_a_merge_that_a_restart_has_interrupted_restores_no_deleted_document() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut store = Store::create(dir.path()).expect("created");
        store.writer.set_merge_policy(Box::new(NoMergePolicy));
        commit(&mut store, &[], &["a", "b", "c", "d"], 4);
        commit(&mut store, &[], &["x", "y", "z"], 7);
        commit(&mut store, &["x"], &[], 6);
        drop(store);

        let (mut store, _) = Store::open(dir.path()).expect("opened");
        commit(&mut store, &["y"], &["y"], 6);
        store.writer.wait_merging_threads().expect("merged");
        store.reader.reload().expect("reloaded");
        assert_eq!(store.reader.searcher().num_docs(), 6);
    }
}
