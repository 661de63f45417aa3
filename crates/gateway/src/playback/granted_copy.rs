//! A copy under a grant, for a browser that downloads it alone or in a package.

use std::ops::Range;

use bytes::Bytes;
use custos_core::{
    Actor, EvidenceId,
    media::Format,
    records::{Grant, GrantScope},
};
use custos_ledger::ViewRequest;
use futures::{Stream, stream};

use super::{GrantWatch, LinkFile, READ_BYTES_MAX, StreamRequest};
use crate::{Gateway, GatewayError};

/// What a grant allows of one item: all of it, a byte range, or a clip.
pub struct GrantedCopy {
    /// The copied file.
    pub file: LinkFile,
    watch: GrantWatch,
}

impl Gateway {
    /// Enters a copy in the custody log, and opens it. All calls with one request ID are the same
    /// copy, and only the first one needs a signature.
    ///
    /// # Errors
    /// The ledger rejects the copy, or the evidence cannot be read.
    pub async fn open_granted_copy(
        &self,
        actor: &Actor,
        request_id: [u8; 16],
        (evidence_id, grant): (EvidenceId, &Grant),
        purpose: Option<String>,
    ) -> Result<GrantedCopy, GatewayError> {
        let file = if grant.clip.is_some() {
            self.copy_clip(actor, request_id, grant.id.clone(), purpose).await?
        } else {
            let view = ViewRequest {
                evidence_id,
                start: grant.range.map_or(0, |it| it.start),
                end: grant.range.map(|it| it.end),
                purpose,
                scope: GrantScope::Copy,
                grant: Some(grant.id.clone()),
            };
            let request = StreamRequest { view, request_id: Some(request_id), resume_offset: None };
            let view = self.for_client(actor).open_view(actor, request).await?;
            LinkFile::of_range(view.content.clone(), grant.range)
        };
        let watch = GrantWatch::new(self.clone(), grant.id.clone(), evidence_id);
        Ok(GrantedCopy { file, watch })
    }
}

impl GrantedCopy {
    /// Streams bytes of the file while the grant lasts (rule R18). It reads only when it is polled,
    /// so a paused download holds no buffers.
    pub fn stream(self, range: Range<u64>) -> impl Stream<Item = Result<Bytes, GatewayError>> {
        stream::try_unfold((self, range), |(copy, rest)| async move {
            if rest.is_empty() {
                return Ok(None);
            }
            copy.watch.check().await?;
            // Aligned reads decrypt no frame twice.
            let end = (rest.start + 1).next_multiple_of(READ_BYTES_MAX).min(rest.end);
            let bytes = copy.file.read(rest.start..end).await?;
            Ok(Some((bytes, (copy, end..rest.end))))
        })
    }
}

impl LinkFile {
    /// Returns the extension of a clip of this evidence, without a dot.
    #[must_use]
    pub fn clip_extension(&self) -> &'static str {
        match self.record().parts.media.as_ref().map(|it| it.container) {
            Some(Format::Matroska) => "mkv",
            Some(Format::MpegTs) => "ts",
            _ => "mp4",
        }
    }
}
