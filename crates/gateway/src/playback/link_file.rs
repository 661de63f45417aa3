//! The file that a link streams: the whole evidence, a byte range of it, or a clip.

use std::{collections::VecDeque, ops::Range, sync::Arc};

use bytes::Bytes;
use custos_core::{
    Actor, EvidenceId, EvidenceRecord, LogIndex, Rejection, RejectionCode, Rule, Sha256Hash,
    ViewSession,
    derived::DerivedKind,
    media::Format,
    records::{ByteRange, Clip, CreateGrant, GrantScope, Record, RecordKind},
};
use custos_ledger::{
    ViewRequest,
    tokens::{TokenAccess, TokenKind},
};
use custos_media::{ClipError, ClipFile, Playlist, ReadBlock};
use custos_verify::clip::{Layout, Piece};
use custos_wire::WireError;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};

use super::{
    StreamRequest,
    content::{Content, FRAME},
};
use crate::{
    Gateway, GatewayError,
    buffers::with_guard,
    parser::{PARSER_BYTES, Parser},
};

/// Longest range of [`LinkFile::read`] and [`LinkFile::prove`]: 2 MiB.
pub const READ_BYTES_MAX: u64 = 2 << 20;
/// Most that a proof adds to such a range.
const PROOF_BYTES_MAX: usize = 16 << 10;
/// Most frames that are read ahead for a parser.
const READ_AHEAD_FRAMES_MAX: u64 = 16;
const CACHE_ITEMS_MAX: usize = 256;
const CACHE_BYTES_MAX: usize = 32 << 20;

/// The evidence, and the part of it that a link has.
type FileKey = (EvidenceId, Vec<Range<u64>>);

/// Results of recent parsers. A player makes many requests for one file.
#[derive(Default)]
pub(crate) struct ParsedFiles {
    clips: Recent<(EvidenceId, Clip), Arc<ClipFile>>,
    playlists: Recent<FileKey, Option<Arc<Playlist>>>,
}

/// Values with their sizes, oldest first.
struct Recent<K, T>(Mutex<VecDeque<(K, usize, T)>>);

impl<K, T> Default for Recent<K, T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: PartialEq, T: Clone> Recent<K, T> {
    fn get(&self, key: &K) -> Option<T> {
        self.0.lock().iter().find(|it| it.0 == *key).map(|it| it.2.clone())
    }

    fn put(&self, key: K, bytes: usize, value: T) -> T {
        let mut items = self.0.lock();
        items.push_back((key, bytes, value.clone()));
        while items.len() > CACHE_ITEMS_MAX
            || items.iter().map(|it| it.1).sum::<usize>() > CACHE_BYTES_MAX
        {
            items.pop_front();
        }
        value
    }
}

/// A generated header, which only a clip has, and then ranges of the evidence.
#[derive(Clone)]
pub struct LinkFile {
    content: Content,
    layout: Arc<ClipFile>,
}

impl Gateway {
    /// Opens the file of a link.
    ///
    /// # Errors
    /// If the link has not been opened with its code, or the evidence cannot be read.
    pub async fn open_link_file(&self, access: &TokenAccess) -> Result<LinkFile, GatewayError> {
        let (TokenKind::Link(link), Some(view)) = (&access.token.kind, &access.view) else {
            return Err(crate::tokens::code_required());
        };
        if is_withheld(access) {
            let reason = "is required for the original; this link has only the viewing copy";
            return Err(
                Rejection::new(RejectionCode::GrantRequired, Rule::R18, "grant", reason).into()
            );
        }
        let content = self.open_for_link(access, view).await?;
        let grant = access.grant.as_ref();
        let range = link.target.range.or(grant.and_then(|it| it.range));
        let Some(granted) = grant.and_then(|it| it.clip.as_ref()).filter(|_| range.is_none())
        else {
            return Ok(LinkFile::of_range(content, range));
        };
        let layout = LinkFile::of_range(content.clone(), None).granted_clip(granted).await?;
        let is_granted =
            |range: &Range<u64>| granted.ranges.iter().any(|it| it.contains(range.clone().into()));
        if !layout.needed_ranges().iter().all(is_granted) {
            let reason = "lacks bytes that the clip needs; apply for a new one";
            let code = RejectionCode::GrantScopeExceeded;
            return Err(Rejection::new(code, Rule::R18, "grant", reason).into());
        }
        Ok(LinkFile { content, layout })
    }

    /// Opens a derived file of the original of a link, if the link has one of that kind.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub async fn open_derived_link_file(
        &self,
        access: &TokenAccess,
        kind: DerivedKind,
    ) -> Result<Option<LinkFile>, GatewayError> {
        let id = access.derivatives.as_ref().and_then(|it| it.file(kind)).map(|it| it.id);
        let Some(view) = access.derived.iter().find(|it| Some(it.record.evidence_id) == id) else {
            return Ok(None);
        };
        Ok(Some(LinkFile::of_range(self.open_for_link(access, view).await?, None)))
    }

    async fn open_for_link(
        &self,
        access: &TokenAccess,
        view: &ViewSession,
    ) -> Result<Content, GatewayError> {
        // An external party must not use up the buffers of the person who shared the link.
        let mut client = access.token.owner.clone();
        if matches!(&access.token.kind, TokenKind::Link(it) if it.target.code.is_some()) {
            client.name = "external parties".to_owned();
        }
        Content::open(self.for_client(&client), view.clone()).await
    }

    /// Determines the byte ranges of the clip in an application. An applicant who chose them could
    /// obtain more than the approver sees.
    pub(crate) async fn complete_clip(
        &self,
        actor: &Actor,
        request_id: [u8; 16],
        application: &mut CreateGrant,
    ) -> Result<(), GatewayError> {
        let Some(clip) = &mut application.clip else { return Ok(()) };
        let [evidence_id] = application.evidence[..] else {
            return Err(WireError::invalid("clip", "requires a single evidence item").into());
        };
        if clip.start_ms >= clip.end_ms {
            return Err(WireError::invalid("clip", "must end after its start").into());
        }
        // What the record shows must not cause a view.
        let media = self.evidence(actor, evidence_id).await?.media.filter(|it| !it.incomplete);
        // The record of a transport stream can lack the time before a restart of its clock.
        let media = media.filter(|it| it.container != Format::MpegTs);
        if let Some(end) = media.and_then(|it| it.duration_ms).filter(|it| *it <= clip.start_ms) {
            return Err(impossible(ClipError::AfterEnd(end)));
        }
        let purpose = Some(custos_wire::statement::CLIP_INDEX.to_owned());
        let scope = GrantScope::View;
        let view = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
        // A retry of the application continues the same view.
        let request_id = Some(request_id.map(|byte| !byte));
        let request = StreamRequest { view, request_id, resume_offset: None };
        let content = self.for_client(actor).open_view(actor, request).await?.content.clone();
        let layout = LinkFile::of_range(content, None).cut(clip).await?.map_err(impossible)?;
        clip.ranges = layout.needed_ranges().into_iter().map(ByteRange::from).collect();
        Range { start: clip.covered_start_ms, end: clip.covered_end_ms } =
            layout.covered_ms.clone();
        clip.layout_sha256 = Some(layout_hash(&layout));
        let cache = &self.inner.parsed_files.clips;
        cache.put((evidence_id, clip.clone()), layout.header.len(), Arc::new(layout));
        Ok(())
    }

    /// Opens the clip of a grant for a package. All calls with one request ID are the same copy.
    ///
    /// # Errors
    /// The grant is not for a clip, or the ledger rejects the copy.
    pub async fn copy_clip(
        &self,
        actor: &Actor,
        request_id: [u8; 16],
        grant: String,
        purpose: Option<String>,
    ) -> Result<LinkFile, GatewayError> {
        let Record::Grant(found) = self.record(actor, RecordKind::Grant, &grant).await?.record
        else {
            return Err(GatewayError::unexpected("GetGrant"));
        };
        let clip = found.clip.as_ref().and_then(|it| Some((it, *it.ranges.first()?)));
        let (Some((clip, first)), &[evidence_id]) = (clip, &found.evidence[..]) else {
            return Err(WireError::invalid("grant", "is not for a clip").into());
        };
        let (start, end, scope) = (first.start, Some(first.end), GrantScope::Copy);
        let view = ViewRequest { evidence_id, start, end, purpose, scope, grant: Some(grant) };
        let request = StreamRequest { view, request_id: Some(request_id), resume_offset: None };
        let content = self.for_client(actor).open_view(actor, request).await?.content.clone();
        let layout = LinkFile::of_range(content.clone(), None).granted_clip(clip).await?;
        Ok(LinkFile { content, layout })
    }
}

/// Returns whether the ledger keeps the key of the original from a link, which then has only derived files.
#[must_use]
pub fn is_withheld(access: &TokenAccess) -> bool {
    access.view.as_ref().is_some_and(|it| it.wrapped_key.is_empty())
}

fn impossible(error: ClipError) -> GatewayError {
    let advice = match error {
        ClipError::Format | ClipError::NoIndex => {
            ", or for a clip of the file that `custos derived make ID viewing-copy --wait` names"
        }
        _ => "",
    };
    WireError::invalid("clip", format!("{error}{advice}")).into()
}

fn layout_hash(clip: &ClipFile) -> Sha256Hash {
    Sha256Hash(package_layout(clip).sha256())
}

fn package_layout(clip: &ClipFile) -> Layout {
    Layout {
        time_ms: clip.covered_ms.clone(),
        header_bytes: clip.header.len() as u64,
        header_sha256: Sha256::digest(&clip.header).into(),
        ranges: clip.media.clone(),
    }
}

impl LinkFile {
    pub(super) fn of_range(content: Content, range: Option<ByteRange>) -> Self {
        let range = range.map_or(0..content.record().parts.size, |it| it.start..it.end);
        let (header, index, media) = (Vec::new(), Vec::new(), vec![range]);
        Self { content, layout: Arc::new(ClipFile { header, index, media, covered_ms: 0..0 }) }
    }

    /// Returns the record of the evidence.
    #[must_use]
    pub fn record(&self) -> &EvidenceRecord {
        self.content.record()
    }

    /// Returns the entry of the custody log that records the view.
    #[must_use]
    pub fn log_index(&self) -> LogIndex {
        self.content.log_index()
    }

    /// Returns what the file consists of.
    #[must_use]
    pub fn layout(&self) -> &ClipFile {
        &self.layout
    }

    /// Returns the length of the file.
    #[must_use]
    pub fn size(&self) -> u64 {
        let media: u64 = self.layout.media.iter().map(|it| it.end - it.start).sum();
        self.layout.header.len() as u64 + media
    }

    /// Whether the file is the evidence as it was sealed.
    #[must_use]
    pub fn is_original(&self) -> bool {
        self.layout.header.is_empty() && self.size() == self.record().parts.size
    }

    /// Reads up to [`READ_BYTES_MAX`] bytes of the file.
    ///
    /// # Errors
    /// If they cannot be read or verified, or the client has too many unsent bytes.
    pub async fn read(&self, range: Range<u64>) -> Result<Bytes, GatewayError> {
        let range = range.start..range.end.min(range.start + READ_BYTES_MAX);
        let length = (range.end - range.start) as usize;
        let reservation = self.content.gateway.link_buffers.reserve(length).await?;
        let bytes = self.copy(range).await?;
        self.content.gateway.metrics().playback_bytes.inc_by(bytes.len() as u64);
        Ok(with_guard(bytes, reservation))
    }

    /// Reads bytes of the evidence with their proof.
    ///
    /// # Errors
    /// As [`read`](Self::read), or if the range is too long or not a part of the file.
    pub async fn prove(&self, range: Range<u64>) -> Result<Bytes, GatewayError> {
        let length = range.end.saturating_sub(range.start);
        if !(1..=READ_BYTES_MAX).contains(&length) {
            let reason = format!("is {length} bytes; must be 1 to {READ_BYTES_MAX}");
            return Err(WireError::invalid("range", reason).into());
        }
        if !self.layout.media.iter().any(|it| it.start <= range.start && range.end <= it.end) {
            let (code, reason) = (RejectionCode::GrantScopeExceeded, "is not a part of the link");
            return Err(Rejection::new(code, Rule::R18, "range", reason).into());
        }
        let capacity = length as usize + PROOF_BYTES_MAX;
        let reservation = self.content.gateway.link_buffers.reserve(capacity).await?;
        let mut bytes = Vec::with_capacity(capacity);
        self.content.prove(range, &mut bytes).await?;
        self.content.gateway.metrics().playback_bytes.inc_by(length);
        Ok(with_guard(bytes, reservation))
    }

    /// Returns the layout and the proof of a clip in a package.
    ///
    /// # Errors
    /// The evidence cannot be read or verified.
    pub async fn package_proof(&self) -> Result<(String, Vec<u8>), GatewayError> {
        let (layout, mut proof) = (package_layout(&self.layout), Vec::new());
        for piece in layout.pieces(self.record().parts.size) {
            match piece {
                Piece::Hash(range) => proof.extend(self.content.subtree(range).await?.0),
                Piece::Proof(range) => self.content.read(range, &mut proof).await?,
                Piece::Clip(_) => {}
            }
        }
        Ok((layout.to_string(), proof))
    }

    /// Returns the segments of a transport stream or a fragmented MP4.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub async fn playlist(&self) -> Result<Option<Arc<Playlist>>, GatewayError> {
        let Some(media) = &self.record().parts.media else { return Ok(None) };
        let cache = &self.content.gateway.inner.parsed_files.playlists;
        let key = (self.record().evidence_id, self.layout.media.clone());
        if let Some(found) = cache.get(&key) {
            return Ok(found);
        }
        let (container, size) = (media.container, self.size());
        let playlist =
            self.parse(move |read| custos_media::playlist(container, size, read)).await?;
        let bytes = playlist.as_ref().map_or(0, |it| size_of_val(&it.boundaries[..]));
        Ok(cache.put(key, bytes, playlist.map(Arc::new)))
    }

    /// Returns GPS positions in the order of recording. A clip has none.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub async fn gps_track(&self) -> Result<Vec<[i32; 2]>, GatewayError> {
        let has_area = self.record().parts.media.as_ref().is_some_and(|it| it.area.is_some());
        if !has_area || !self.is_original() {
            return Ok(Vec::new());
        }
        let size = self.size();
        self.parse(move |read| custos_media::gps_track(size, read)).await
    }

    async fn cut(&self, clip: &Clip) -> Result<Result<ClipFile, ClipError>, GatewayError> {
        let (size, ms) = (self.size(), clip.start_ms..clip.end_ms);
        self.parse(move |read| custos_media::clip(size, &ms, read)).await
    }

    /// Returns the clip whose hash a grant has, whichever version has cut it.
    async fn granted_clip(&self, clip: &Clip) -> Result<Arc<ClipFile>, GatewayError> {
        let cache = &self.content.gateway.inner.parsed_files.clips;
        let key = (self.record().evidence_id, clip.clone());
        if let Some(found) = cache.get(&key) {
            return Ok(found);
        }
        let is_granted = |it: &ClipFile| clip.layout_sha256 == Some(layout_hash(it));
        let mut cut = self.cut(clip).await?.ok().filter(is_granted);
        if let (None, Some(media)) = (&cut, &self.record().parts.media) {
            let (container, size, clip) = (media.container, self.size(), clip.clone());
            let v1 = self.parse(move |read| custos_media::clip_v1(container, size, &clip, read));
            cut = v1.await?.filter(is_granted);
        }
        let Some(cut) = cut else {
            let reason = "is for a clip that this version cuts in another way; apply for a new one";
            let code = RejectionCode::GrantScopeExceeded;
            return Err(Rejection::new(code, Rule::R18, "grant", reason).into());
        };
        Ok(cache.put(key, cut.header.len(), Arc::new(cut)))
    }

    async fn parse<T: Send + 'static>(
        &self,
        parse: impl FnOnce(ReadBlock) -> T + Send + 'static,
    ) -> Result<T, GatewayError> {
        let memory = self.content.gateway.index_memory.reserve(2 * PARSER_BYTES).await?;
        let mut parser = Parser::spawn(memory, parse);
        let (mut frames, mut bytes) = (0..0, Vec::new());
        while let Some((number, reply)) = parser.next_request().await {
            if !frames.contains(&number) {
                // Reads ahead only for a parser that scans.
                let count = if number == frames.end { 2 * (frames.end - frames.start) } else { 1 };
                frames = number..number + count.clamp(1, READ_AHEAD_FRAMES_MAX);
                bytes = self.copy(frames.start * FRAME..frames.end * FRAME).await?;
            }
            let frame = bytes.chunks(FRAME as usize).nth((number - frames.start) as usize);
            let _ = reply.send(frame.unwrap_or_default().to_vec());
        }
        parser.result().await.ok_or_else(|| GatewayError::internal("a parser has stopped"))
    }

    /// Returns the bytes of the file that are in a range.
    async fn copy(&self, range: Range<u64>) -> Result<Vec<u8>, GatewayError> {
        let ClipFile { header, media, .. } = &*self.layout;
        let mut bytes = Vec::with_capacity((range.end - range.start) as usize);
        let within = |start: u64, length: u64| {
            let [from, to] =
                [range.start, range.end].map(|it| it.saturating_sub(start).min(length));
            from..to
        };
        let mut start = header.len() as u64;
        let wanted = within(0, start);
        bytes.extend_from_slice(&header[wanted.start as usize..wanted.end as usize]);
        for part in media {
            let wanted = within(start, part.end - part.start);
            self.content
                .read(part.start + wanted.start..part.start + wanted.end, &mut bytes)
                .await?;
            start += part.end - part.start;
        }
        Ok(bytes)
    }
}
