//! Deletes objects with all their versions. In a bucket with versioning, a plain deletion only
//! hides an object behind a delete marker.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use aws_sdk_s3::types::ObjectLockLegalHoldStatus;
use bytes::Bytes;
use custos_core::{Quarantined, Timestamp};

use crate::bucket::{Bucket, Precondition};
use crate::failure::Failure;
use crate::limits::EMPTY_PAGES_MAX;

/// ID of the version that was written without versioning.
const NULL_VERSION: &str = "null";
/// Ends the name of an object that tests whether deletions are final.
const PROBE: &str = "custos-probe";

/// Everything that a bucket keeps under one name.
#[derive(Debug, Default)]
pub(crate) struct Versions {
    /// ID and size of the versions with content, newest first. The ID is `None` if the bucket does
    /// not list versions.
    pub(crate) contents: Vec<(Option<String>, u64)>,
    /// IDs of the delete markers.
    markers: Vec<String>,
}

impl Bucket {
    /// Deletes all versions of an object, and checks that none is left.
    pub(crate) async fn erase(&self, name: &str) -> Result<(), Failure> {
        self.erase_under(name, |found| found == name).await
    }

    /// Deletes all versions of the selected objects under `prefix`, and checks that none is left.
    pub(crate) async fn erase_under(
        &self,
        prefix: &str,
        is_selected: impl Fn(&str) -> bool,
    ) -> Result<(), Failure> {
        let mut found = self.versions(prefix).await?;
        for (name, versions) in &found {
            // A probe has no evidence, so a lock on it must not delay anything.
            if name.ends_with(PROBE)
                && let Err(failure) = self.delete_versions(name, versions).await
            {
                tracing::debug!(%failure, "cannot delete a probe");
            }
        }
        found.retain(|name, _| is_selected(name));
        if found.is_empty() {
            return Ok(());
        }
        for (name, versions) in &found {
            self.delete_versions(name, versions).await?;
        }
        let left = self.versions(prefix).await?;
        match left.iter().find(|(name, it)| is_selected(name) && !it.contents.is_empty()) {
            None => Ok(()),
            Some((name, _)) => {
                Err(Failure::Kept(format!("{} still has {name} after its deletion", self.location)))
            }
        }
    }

    /// Lists the versions of all objects under `prefix`, including hidden objects.
    pub(crate) async fn versions(
        &self,
        prefix: &str,
    ) -> Result<BTreeMap<String, Versions>, Failure> {
        self.versions_until(prefix, |_| false).await
    }

    /// Describes the first version with content among the selected objects under `prefix`.
    pub(crate) async fn first_version(
        &self,
        prefix: &str,
        is_selected: impl Fn(&str) -> bool,
    ) -> Result<Option<Quarantined>, Failure> {
        let select = |all: &mut BTreeMap<String, Versions>| {
            all.retain(|name, it| is_selected(name) && !it.contents.is_empty());
            !all.is_empty()
        };
        let mut found = self.versions_until(prefix, &select).await?;
        select(&mut found);
        let Some((name, versions)) = found.pop_first() else { return Ok(None) };
        let (id, len) = &versions.contents[0];
        let id = id.as_deref().unwrap_or(NULL_VERSION);
        let reason = self.locks(&name, id).await.unwrap_or_else(|| {
            format!("{} has version {id} of {name}, and shows no lock on it", self.location)
        });
        Ok(Some(Quarantined::new(name, *len, reason)))
    }

    /// Between two pages, `is_enough` can drop versions and end the listing.
    async fn versions_until(
        &self,
        prefix: &str,
        is_enough: impl Fn(&mut BTreeMap<String, Versions>) -> bool,
    ) -> Result<BTreeMap<String, Versions>, Failure> {
        match self.list_versions(prefix, is_enough).await {
            // The service has no versions, or the credentials may not list them.
            Err(Failure::Unsupported(_) | Failure::Setup(_)) => {
                self.check_unversioned(prefix).await?
            }
            outcome => return outcome,
        }
        let only = |len| Versions { contents: vec![(None, len)], markers: Vec::new() };
        let objects = self.list_whole(prefix).await?;
        Ok(objects.into_iter().map(|(name, len)| (name, only(len))).collect())
    }

    async fn list_versions(
        &self,
        prefix: &str,
        is_enough: impl Fn(&mut BTreeMap<String, Versions>) -> bool,
    ) -> Result<BTreeMap<String, Versions>, Failure> {
        let mut all = BTreeMap::<String, Versions>::new();
        let (mut cursor, mut empty_pages) = ((None, None), 0);
        loop {
            let request = self.client.list_object_versions().bucket(&self.location.bucket);
            let request = request.prefix(prefix).set_key_marker(cursor.0.clone());
            let page = request.set_version_id_marker(cursor.1.clone()).send().await;
            let page = page.map_err(|error| Failure::of(&error, &self.location))?;
            let is_empty = page.versions().is_empty() && page.delete_markers().is_empty();
            empty_pages = if is_empty { empty_pages + 1 } else { 0 };
            for version in page.versions.unwrap_or_default() {
                let len = version.size.and_then(|size| u64::try_from(size).ok()).unwrap_or(0);
                let id = version.version_id.filter(|id| !id.is_empty());
                all.entry(version.key.unwrap_or_default()).or_default().contents.push((id, len));
            }
            for marker in page.delete_markers.unwrap_or_default() {
                all.entry(marker.key.unwrap_or_default())
                    .or_default()
                    .markers
                    .extend(marker.version_id);
            }
            if page.is_truncated != Some(true) || is_enough(&mut all) {
                // A wrong listing must not get other objects deleted.
                all.retain(|name, _| name.starts_with(prefix));
                return Ok(all);
            }
            let next = (page.next_key_marker, page.next_version_id_marker);
            if next.0.is_none() || next == cursor || empty_pages >= EMPTY_PAGES_MAX {
                let reason = format!("{} does not continue a listing of versions", self.location);
                return Err(Failure::Other(reason));
            }
            cursor = next;
        }
    }

    /// Checks that plain deletions are final, with a temporary object whose name begins with
    /// `prefix`. This needs no permission beyond writing and deleting.
    async fn check_unversioned(&self, prefix: &str) -> Result<(), Failure> {
        if !self.has_hidden.load(Ordering::Relaxed) {
            let name = format!("{prefix}{PROBE}");
            match self.put(&name, Bytes::from_static(b"probe"), None, Precondition::None).await {
                // A full bucket must be able to get emptier.
                Ok(_) | Err(Failure::Full(_)) => self.delete(&name, None).await?,
                Err(failure) => return Err(failure),
            }
        }
        if !self.has_hidden.load(Ordering::Relaxed) {
            return Ok(());
        }
        Err(Failure::Kept(format!(
            "{} keeps versions of deleted objects: allow the credentials s3:ListBucketVersions \
             and s3:DeleteObjectVersion",
            self.location
        )))
    }

    /// Deletes the oldest version first and the markers last, so that a failure never uncovers an
    /// older version.
    pub(crate) async fn delete_versions(
        &self,
        name: &str,
        versions: &Versions,
    ) -> Result<(), Failure> {
        let contents = versions.contents.iter().rev().map(|(id, _)| id.as_deref());
        let ids: Vec<_> = contents.chain(versions.markers.iter().map(|id| Some(&**id))).collect();
        for id in ids {
            match (self.delete(name, id).await, id) {
                (Err(Failure::Setup(_) | Failure::Unsupported(_)), Some(NULL_VERSION))
                    if self.check_unversioned(name).await.is_ok() =>
                {
                    self.delete(name, None).await?;
                }
                // Each service has another error code for a lock.
                (Err(failure @ (Failure::Setup(_) | Failure::Other(_))), Some(id)) => {
                    return Err(self.why_kept(name, id, &failure).await);
                }
                (outcome, _) => outcome?,
            }
        }
        Ok(())
    }

    /// Deletes one version. Without `version`, it deletes or hides the object. Succeeds if there is
    /// none.
    pub(crate) async fn delete(&self, name: &str, version: Option<&str>) -> Result<(), Failure> {
        let request = self.client.delete_object().bucket(&self.location.bucket).key(name);
        let response = request.set_version_id(version.map(ToOwned::to_owned)).send().await;
        match response.map_err(|error| Failure::of(&error, &self.location)) {
            Ok(response) => {
                self.has_hidden.fetch_or(response.delete_marker == Some(true), Ordering::Relaxed);
                Ok(())
            }
            Err(Failure::Missing) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// Names the locks of a version whose deletion has failed.
    async fn why_kept(&self, name: &str, id: &str, failure: &Failure) -> Failure {
        self.locks(name, id).await.map(Failure::Locked).unwrap_or_else(|| {
            Failure::Kept(format!(
                "cannot delete version {id} of {name}, which needs s3:DeleteObjectVersion, and \
                 s3:GetObjectRetention and s3:GetObjectLegalHold show no Object Lock: {failure}"
            ))
        })
    }

    /// Names the locks of a version, if the bucket shows any.
    async fn locks(&self, name: &str, id: &str) -> Option<String> {
        let location = &self.location;
        let retention = self.client.get_object_retention().bucket(&location.bucket).key(name);
        let hold = self.client.get_object_legal_hold().bucket(&location.bucket).key(name);
        let (retention, hold) =
            tokio::join!(retention.version_id(id).send(), hold.version_id(id).send());
        let retention = retention.ok().and_then(|response| {
            let retention = response.retention?;
            let until = Timestamp::from_millis(retention.retain_until_date?.to_millis().ok()?);
            Some(format!("a retention in {} mode until {until}", retention.mode?.as_str()))
        });
        let hold = hold.ok().and_then(|response| response.legal_hold?.status);
        let hold = (hold == Some(ObjectLockLegalHoldStatus::On))
            .then(|| "a legal hold until it is removed in the bucket".to_owned());
        let locks = hold.into_iter().chain(retention).collect::<Vec<_>>().join(" and ");
        (!locks.is_empty())
            .then(|| format!("Object Lock keeps {name} with {locks} (version {id} in {location})"))
    }
}
