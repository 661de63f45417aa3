//! Has checkpoints cosigned by witnesses (c2sp.org/tlog-witness) and time-stamped (RFC 3161). The
//! leader does this in the background, so an outsider that fails delays nothing else.

use std::{
    error::Error,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use aws_lc_rs::digest::{SHA256, digest};
use custos_core::{RaftRole, text};
use custos_ledger::{
    ProveConsistency,
    proofs::{Endorsement, GetSignedCheckpoint, Publication, SignedCheckpoint},
};
use custos_ports::LedgerExt;
use custos_transport::WebClient;
use custos_verify::{
    note::{Checkpoint, Note, VerifierKey},
    time_stamp::{self, Authorities, NotVerified, TIME_STAMP_BYTES_MAX, TimeStamp},
};
use data_encoding::BASE64;
use futures::future::join_all;
use tokio::time::sleep;
use tracing::warn;

use crate::Checkpoints;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// An outsider that cosigns checkpoints if they continue those that it has seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Witness {
    /// Its address, without a slash at the end.
    pub url: String,
    /// The key with which it cosigns.
    pub key: VerifierKey,
}

/// The outsiders that confirm checkpoints.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endorser {
    /// The witnesses.
    pub witnesses: Vec<Witness>,
    /// Address of a time-stamp authority.
    pub time_stamp_url: Option<String>,
    /// Its root certificates. The file is read for each time-stamp, so it can change.
    pub time_stamp_ca_file: Option<PathBuf>,
    /// Pause between two rounds.
    pub interval: Duration,
}

impl Endorser {
    /// Reads the root certificates of time-stamp authorities.
    ///
    /// # Errors
    /// The file cannot be read, or has no certificates in PEM.
    pub fn read_authorities(file: &Path) -> Result<Authorities> {
        let read = || -> Result<_> {
            let pem = text::tidy(&text::decode(&fs::read(file)?)?);
            Ok(Authorities::parse(pem.as_bytes())?)
        };
        read().map_err(|error| format!("{}: {error}", file.display()).into())
    }

    /// Endorses the newest checkpoint in each interval. Returns only if there are no outsiders.
    pub async fn run(self, checkpoints: Checkpoints) {
        if self.witnesses.is_empty() && self.time_stamp_url.is_none() {
            return;
        }
        let web = WebClient::new(TIME_STAMP_BYTES_MAX);
        let mut cosigned = String::new();
        loop {
            let status = checkpoints.store().status();
            if status.is_some_and(|it| it.report.role == RaftRole::Leader)
                && let Err(error) = self.round(&web, &checkpoints, &mut cosigned).await
            {
                warn!(%error, "cannot endorse the checkpoint; trying again later");
            }
            sleep(self.interval).await;
        }
    }

    /// `cosigned` is the last note that all witnesses have signed.
    async fn round(&self, web: &WebClient, log: &Checkpoints, cosigned: &mut String) -> Result<()> {
        log.publish(u64::MAX).await?;
        let SignedCheckpoint { note, key_sets } =
            log.store().read(GetSignedCheckpoint { min_size: 0 }).await?;
        let signed = note.ok_or("the key set has just changed")?;
        let size = Checkpoint::of(&Note::parse(&signed)?)?.size;
        if !cosigned.starts_with(&signed) {
            let ask = async |witness: &Witness| {
                let line = witness.cosign(web, log, &signed, size, &key_sets).await;
                line.inspect_err(|error| warn!(url = witness.url, %error, "no cosignature")).ok()
            };
            let lines = join_all(self.witnesses.iter().map(ask)).await;
            let note = signed.clone() + &lines.iter().flatten().cloned().collect::<String>();
            if note != signed {
                let endorsement = Endorsement { note: note.clone(), time_stamp: None };
                log.submit(Publication::Endorsement(endorsement)).await?;
            }
            if lines.iter().all(Option::is_some) {
                *cosigned = note;
            }
        }
        let Some(url) = &self.time_stamp_url else { return Ok(()) };
        if log.state()?.stamped_size >= size {
            return Ok(());
        }
        let note = if cosigned.starts_with(&signed) { cosigned.clone() } else { signed };
        let time_stamp =
            Some(time_stamp_of(&note, web, url, self.time_stamp_ca_file.as_deref()).await?);
        Ok(log.submit(Publication::Endorsement(Endorsement { note, time_stamp })).await?)
    }
}

/// Requests a time-stamp, and checks it. A stored one is never replaced, so a bad one would leave
/// the evidence before it without proof of its time.
async fn time_stamp_of(
    note: &str,
    web: &WebClient,
    url: &str,
    ca_file: Option<&Path>,
) -> Result<Vec<u8>> {
    let authorities = ca_file.map(Endorser::read_authorities).transpose()?;
    let hash = digest(&SHA256, note.as_bytes()).as_ref().try_into()?;
    let response = web.post(url, "application/timestamp-query", time_stamp::request(&hash)).await?;
    let response = response.into_body(url)?;
    let parsed = TimeStamp::parse(&response, &hash).map_err(NotVerified::from);
    match parsed.and_then(|it| it.examine(authorities.as_ref())) {
        Ok(()) => {}
        // A court can have other tools for it, for example for a national algorithm.
        Err(NotVerified::Undecided(reason)) if authorities.is_none() => {
            warn!(url, reason, "storing a time-stamp that the verifiers of Custos cannot check");
        }
        Err(error) => return Err(format!("the time-stamp of {url} is not stored: {error}").into()),
    }
    Ok(response.to_vec())
}

impl Witness {
    /// Returns the line of its cosignature.
    async fn cosign(
        &self,
        web: &WebClient,
        log: &Checkpoints,
        note: &str,
        size: u64,
        key_sets: &str,
    ) -> Result<String> {
        // Witnesses of other makes do not have this path, so the status is ignored.
        web.post(&format!("{}/add-key-sets", self.url), "text/plain", key_sets.into()).await?;
        let url = format!("{}/add-checkpoint", self.url);
        let add = async |old| -> Result<_> {
            let proof = log.store().read(ProveConsistency { old, size: Some(size) }).await?;
            let proof =
                proof.ok_or(format!("it has seen {old} entries, but the log has {size}"))?;
            let path: String = proof.path.iter().map(|it| BASE64.encode(it) + "\n").collect();
            Ok(web.post(&url, "text/plain", format!("old {old}\n{path}\n{note}").into()).await?)
        };
        // The witness responds with the size that it knows.
        let mut response = add(0).await?;
        if response.status == 409 {
            response = add(std::str::from_utf8(&response.body)?.trim_end().parse()?).await?;
        }
        let body = response.into_body(&url)?;
        let text = Note::parse(note)?.text;
        let is_valid = |line: &&str| {
            Note::parse(&format!("{text}\n{line}")).is_ok_and(|it| it.is_signed_by(&self.key))
        };
        let line = std::str::from_utf8(&body)?.split_inclusive('\n').find(is_valid);
        Ok(line.ok_or("the response has no signature of the configured key")?.to_owned())
    }
}
