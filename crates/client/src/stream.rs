use bytes::Bytes;
use custos_gateway_client as inner;

use crate::{
    Client, ClientError,
    core::{Blake3Hash, EvidenceId, LogIndex, records::GrantScope},
    wire::v1::CopyClipRequest,
};

/// What to stream.
#[derive(Debug, Clone)]
pub struct StreamOptions {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// First byte.
    pub start: u64,
    /// One past the last byte; the end of the evidence if `None`.
    pub end: Option<u64>,
    /// Purpose, recorded in the custody log.
    pub purpose: Option<String>,
    /// Use of the content.
    pub scope: GrantScope,
    /// Grant for this use. Copies and originals need one (rule R18).
    pub grant: Option<String>,
    /// Hash of the evidence from its receipt. If `None`, the content is verified against the hash
    /// that the server reports.
    pub expected: Option<Blake3Hash>,
}

impl StreamOptions {
    /// Returns the options to view the whole evidence without a grant.
    #[must_use]
    pub fn whole(evidence_id: EvidenceId) -> Self {
        Self {
            evidence_id,
            start: 0,
            end: None,
            purpose: None,
            scope: GrantScope::View,
            grant: None,
            expected: None,
        }
    }
}

/// A stream of a byte range. It returns only verified bytes.
pub struct VerifiedStream(inner::VerifiedStream);

impl Client {
    /// Opens a stream of verified bytes. The custody log records the view first.
    ///
    /// # Errors
    /// `NotFound`, a range outside the evidence, another hash than expected, or a server that does
    /// not respond.
    pub async fn open_stream(&self, options: StreamOptions) -> Result<VerifiedStream, ClientError> {
        let mut wanted = inner::StreamOptions::whole(options.evidence_id);
        wanted.start = options.start;
        wanted.end = options.end;
        wanted.purpose = options.purpose;
        wanted.scope = options.scope.name().parse().expect("scopes keep their names");
        wanted.grant = options.grant;
        wanted.expected = options.expected;
        Ok(VerifiedStream(self.0.open_stream(wanted).await?))
    }

    /// Returns the request for the first part of the clip of a grant. Requests that differ only in
    /// their offset are the same copy.
    #[must_use]
    pub fn clip_request(grant: String, purpose: Option<String>) -> CopyClipRequest {
        CopyClipRequest { request_id: inner::random_request_id(), grant, purpose, offset: 0 }
    }
}

impl VerifiedStream {
    /// Returns the size of the whole evidence.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.0.size()
    }

    /// Returns the range of the stream.
    #[must_use]
    pub fn range(&self) -> std::ops::Range<u64> {
        self.0.range()
    }

    /// Returns the hash of the evidence that the bytes are verified against.
    #[must_use]
    pub fn root(&self) -> Blake3Hash {
        self.0.root()
    }

    /// Returns the entry of the custody log that records the view.
    #[must_use]
    pub fn log_index(&self) -> LogIndex {
        self.0.log_index()
    }

    /// Returns the next verified bytes, at most 64 KiB; `None` at the end of the range. Reconnects
    /// after a failure, for up to a minute, and continues the same view at the same offset.
    ///
    /// # Errors
    /// Bytes that do not verify, or a server that stays unavailable.
    pub async fn next(&mut self) -> Result<Option<Bytes>, ClientError> {
        Ok(self.0.next().await?)
    }
}
