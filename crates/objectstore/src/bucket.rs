//! Requests to a bucket. Each is limited in time and size, and its failure names the bucket.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::StorageClass;
use bytes::{Bytes, BytesMut};

use crate::checksum::{header_value, is_md5_of};
use crate::failure::{Failure, Location, chain};
use crate::limits::EMPTY_PAGES_MAX;

/// Storage classes whose objects must be restored before they can be read.
pub(crate) const ARCHIVE_CLASSES: [&str; 5] =
    ["GLACIER", "DEEP_ARCHIVE", "Archive", "ColdArchive", "DeepColdArchive"];

/// A bucket and its client.
#[derive(Debug)]
pub(crate) struct Bucket {
    pub(crate) client: Client,
    pub(crate) location: Location,
    /// Limit on the duration of a request with all its attempts.
    pub(crate) deadline: Duration,
    pub(crate) storage_class: Option<StorageClass>,
    /// Whether the server has rejected a write because it has a condition.
    pub(crate) rejects_conditions: AtomicBool,
    /// Whether a deletion has only hidden an object. Versioning cannot be turned off again.
    pub(crate) has_hidden: AtomicBool,
}

/// A byte range of an object.
#[derive(Debug)]
pub(crate) struct ObjectRange {
    /// The requested bytes; fewer at the end of the object.
    pub(crate) bytes: Bytes,
    pub(crate) object_len: u64,
    /// The object's ETag, if it can be used in a condition.
    pub(crate) tag: Option<String>,
}

/// Whether the server confirmed the checksum of an uploaded object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChecksumVerification {
    ByServer,
    /// The server reports no CRC-32C, but its ETag is the MD5 of the object.
    ByTag,
    /// The server reports no checksums.
    None,
}

/// Condition of a write. Servers without conditional writes ignore or reject it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Precondition<'a> {
    None,
    /// The object does not exist.
    Absent,
    /// The object has this ETag.
    Tag(&'a str),
}

/// One page of a listing, sorted by name.
#[derive(Debug)]
pub(crate) struct NamePage {
    /// Name and size of each object.
    pub(crate) objects: Vec<(String, u64)>,
    pub(crate) has_more: bool,
    /// The first object in one of the [`ARCHIVE_CLASSES`].
    pub(crate) archived: Option<String>,
}

impl Bucket {
    /// Reads `range` of an object. Retries once if the response is cut off.
    pub(crate) async fn get(&self, name: &str, range: Range<u64>) -> Result<ObjectRange, Failure> {
        match self.get_once(name, range.clone()).await {
            Err(Failure::Broken(reason)) => {
                tracing::debug!(%name, %reason, "retrying a read");
                self.get_once(name, range).await
            }
            outcome => outcome,
        }
    }

    async fn get_once(&self, name: &str, range: Range<u64>) -> Result<ObjectRange, Failure> {
        let received = tokio::time::timeout(self.deadline, self.receive(name, range)).await;
        received.unwrap_or_else(|_| Err(Failure::timeout(&self.location)))
    }

    async fn receive(&self, name: &str, range: Range<u64>) -> Result<ObjectRange, Failure> {
        assert!(range.start < range.end, "an HTTP range cannot be empty");
        let wanted = format!("bytes={}-{}", range.start, range.end - 1);
        let request =
            self.client.get_object().bucket(&self.location.bucket).key(name).range(wanted);
        let response = request.send().await.map_err(|error| Failure::of(&error, &self.location))?;
        let len = response.content_length().and_then(|len| u64::try_from(len).ok());
        let object_len = match response.content_range() {
            Some(text) => match parse_content_range(text) {
                Some((start, total)) if start == range.start => total,
                _ => {
                    let reason = format!("{} returned another range: {text}", self.location);
                    return Err(Failure::Other(reason));
                }
            },
            // Some servers return the whole object without a range if the range covers it.
            None if range.start == 0 => len.unwrap_or(u64::MAX),
            None => {
                let reason = format!("{} does not support range requests", self.location);
                return Err(Failure::Other(reason));
            }
        };
        let expected = (range.end - range.start).min(object_len.saturating_sub(range.start));
        let expected = usize::try_from(expected).expect("an object has at most 64 MiB and a head");
        // Weak ETags never match in a condition (RFC 9110, section 13.1.1).
        let tag = response.e_tag().filter(|tag| !tag.starts_with("W/")).map(ToOwned::to_owned);
        let mut body = response.body;
        let mut bytes = BytesMut::with_capacity(expected);
        while bytes.len() < expected {
            match body.next().await {
                Some(Ok(piece)) => {
                    let take = piece.len().min(expected - bytes.len());
                    bytes.extend_from_slice(&piece[..take]);
                }
                Some(Err(error)) => {
                    let reason = format!("{} cut off a response: {}", self.location, chain(&error));
                    return Err(Failure::Broken(reason));
                }
                // The server did not report the length of the object.
                None if object_len == u64::MAX => break,
                None => {
                    let (location, got) = (&self.location, bytes.len());
                    let reason = format!("{location} sent {got} bytes instead of {expected}");
                    return Err(Failure::Broken(reason));
                }
            }
        }
        let object_len = if object_len == u64::MAX { bytes.len() as u64 } else { object_len };
        Ok(ObjectRange { bytes: bytes.freeze(), object_len, tag })
    }

    /// Writes an object in one part, with a checksum that the server can verify.
    pub(crate) async fn put(
        &self,
        name: &str,
        body: Bytes,
        class: Option<&StorageClass>,
        precondition: Precondition<'_>,
    ) -> Result<ChecksumVerification, Failure> {
        let put = |precondition| self.put_once(name, body.clone(), class, precondition);
        if precondition == Precondition::None || self.rejects_conditions.load(Ordering::Relaxed) {
            return put(Precondition::None).await;
        }
        match (put(precondition).await, precondition) {
            (Err(Failure::Unsupported(_)), _) => {
                let verification = put(Precondition::None).await?;
                self.rejects_conditions.store(true, Ordering::Relaxed);
                Ok(verification)
            }
            // Ceph compares the header with the ETag without its quotes. Another ETag fails in both
            // forms, and a strict server rejects the second form.
            (Err(Failure::Exists), Precondition::Tag(tag)) if tag.starts_with('"') => {
                put(Precondition::Tag(tag.trim_matches('"'))).await.map_err(|_| Failure::Exists)
            }
            (outcome, _) => outcome,
        }
    }

    async fn put_once(
        &self,
        name: &str,
        body: Bytes,
        class: Option<&StorageClass>,
        precondition: Precondition<'_>,
    ) -> Result<ChecksumVerification, Failure> {
        let checksum = header_value(&body);
        let request = self.client.put_object().bucket(&self.location.bucket).key(name);
        let request = match precondition {
            Precondition::None => request,
            Precondition::Absent => request.if_none_match("*"),
            Precondition::Tag(tag) => request.if_match(tag),
        };
        let request = request.checksum_crc32_c(&checksum).body(ByteStream::from(body.clone()));
        let request = request.set_storage_class(class.cloned());
        let response = request.send().await.map_err(|error| Failure::of(&error, &self.location))?;
        match (response.checksum_crc32_c(), response.e_tag()) {
            (None, Some(tag)) if is_md5_of(tag, &body) => Ok(ChecksumVerification::ByTag),
            (reported, _) => self.compare_checksums(&checksum, reported),
        }
    }

    pub(crate) fn compare_checksums(
        &self,
        sent: &str,
        reported: Option<&str>,
    ) -> Result<ChecksumVerification, Failure> {
        match reported {
            None => Ok(ChecksumVerification::None),
            Some(reported) if reported == sent => Ok(ChecksumVerification::ByServer),
            Some(reported) => Err(Failure::Other(format!(
                "{} received corrupt bytes: their CRC-32C is {reported}, expected {sent}",
                self.location
            ))),
        }
    }

    /// Lists name and size of all objects under `prefix`.
    pub(crate) async fn list_whole(&self, prefix: &str) -> Result<Vec<(String, u64)>, Failure> {
        let mut all: Vec<(String, u64)> = Vec::new();
        loop {
            let page = self.list(prefix, all.last().map(|(name, _)| name.as_str()), 1000).await?;
            all.extend(page.objects);
            if !page.has_more {
                return Ok(all);
            }
        }
    }

    /// Lists up to `limit` (at most 1000) names that follow `after`. The page is empty only at the
    /// end of the listing.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<NamePage, Failure> {
        let location = &self.location;
        let mut token = None;
        for _ in 0..EMPTY_PAGES_MAX {
            let (page, next) = self.list_once(prefix, after, token, limit).await?;
            if !page.has_more || !page.objects.is_empty() {
                return Ok(page);
            }
            // A server may skip names and return an empty page before the end.
            let Some(next) = next else {
                let reason = format!("{location} returned an empty page without a token");
                return Err(Failure::Other(reason));
            };
            token = Some(next);
        }
        let reason = format!("{location} returned {EMPTY_PAGES_MAX} consecutive empty pages");
        Err(Failure::Other(reason))
    }

    /// Requests one page, from `token` if there is one, else from the first name after `after`.
    /// Returns the page and the token of the next one.
    async fn list_once(
        &self,
        prefix: &str,
        after: Option<&str>,
        token: Option<String>,
        limit: usize,
    ) -> Result<(NamePage, Option<String>), Failure> {
        let limit = limit.clamp(1, 1000);
        // With versioning, SeaweedFS begins a page with the name that it should follow.
        let asked = i32::try_from(limit + usize::from(after.is_some())).expect("small").min(1000);
        let request = self.client.list_objects_v2().bucket(&self.location.bucket).prefix(prefix);
        let start_after = after.filter(|_| token.is_none()).map(ToOwned::to_owned);
        let request = request.set_start_after(start_after).set_continuation_token(token);
        let response = request.max_keys(asked).send().await;
        let response = response.map_err(|error| match Failure::of(&error, &self.location) {
            Failure::Missing => Failure::Setup(format!("{} does not exist", self.location)),
            failure => failure,
        })?;
        let mut objects: Vec<(String, u64)> = response
            .contents()
            .iter()
            .skip_while(|object| after.is_some() && object.key() == after)
            .map(|object| {
                let size = object.size().and_then(|size| u64::try_from(size).ok());
                (object.key().unwrap_or_default().to_owned(), size.unwrap_or(0))
            })
            .collect();
        let mut before = after.unwrap_or_default();
        for (name, _) in &objects {
            if !name.starts_with(prefix) || name.as_str() <= before {
                return Err(Failure::Other(format!(
                    "{} lists {name:?} after {before:?} under {prefix:?}: names must be sorted",
                    self.location
                )));
            }
            before = name;
        }
        let next = response.next_continuation_token().map(ToOwned::to_owned);
        let has_more = response.is_truncated().unwrap_or(next.is_some()) || objects.len() > limit;
        objects.truncate(limit);
        let archived = response.contents().iter().find(|object| {
            object.storage_class().is_some_and(|class| ARCHIVE_CLASSES.contains(&class.as_str()))
        });
        let archived = archived.and_then(|object| object.key.clone());
        Ok((NamePage { objects, has_more, archived }, next))
    }
}

/// Parses first byte and total length of a header such as `bytes 5-9/100`.
fn parse_content_range(text: &str) -> Option<(u64, u64)> {
    let (range, total) = text.strip_prefix("bytes ")?.split_once('/')?;
    let (start, _) = range.split_once('-')?;
    Some((start.trim().parse().ok()?, total.trim().parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_content_ranges_are_accepted() {
        assert_eq!(parse_content_range("bytes 5-9/100"), Some((5, 100)));
        for bad in ["", "bytes", "bytes */100", "bytes 5-9/*", "bytes -/-", "5-9/100"] {
            assert_eq!(parse_content_range(bad), None, "{bad}");
        }
    }
}
