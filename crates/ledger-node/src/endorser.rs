//! Has checkpoints cosigned by witnesses (c2sp.org/tlog-witness) and time-stamped (RFC 3161). The
//! leader does this in the background, so an outsider that fails delays nothing else.

use std::{
    error::Error,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use aws_lc_rs::digest::{SHA256, digest};
use custos_core::{RaftRole, health::AlarmKind, text};
use custos_ledger::{
    GetCheckpoint, GetCluster, ProveConsistency,
    alarms::EndorserFaults,
    maintenance::{MaintenanceCommand, PROTOCOL_2},
    proofs::{Endorsement, GetSignedCheckpoint, Publication, SignedCheckpoint},
};
use custos_ports::{LedgerExt, LedgerState};
use custos_transport::WebClient;
use custos_verify::{
    note::{Checkpoint, Note, VerifierKey},
    time_stamp::{self, Authorities, NotVerified, TIME_STAMP_BYTES_MAX, TimeStamp},
};
use data_encoding::BASE64;
use futures::future::join_all;
use tokio::time::sleep;
use tracing::{debug, warn};

use crate::{
    Checkpoints,
    endorser_health::{Answer, Failures},
};

type AnyError = Box<dyn Error + Send + Sync>;
type Result<T> = std::result::Result<T, AnyError>;

/// Pause of a member that is not the leader, or has no outsiders to ask.
const IDLE_PAUSE: Duration = Duration::from_secs(1);

/// A witness has seen a log that this one does not continue.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Split(String);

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

    /// Endorses the newest checkpoint in each interval, and reports the outsiders that fail. Without
    /// outsiders, it only ends the alarms of former ones. Never returns.
    pub async fn run(self, checkpoints: Checkpoints) {
        let has_outsiders = !self.witnesses.is_empty() || self.time_stamp_url.is_some();
        let web = has_outsiders.then(|| WebClient::new(TIME_STAMP_BYTES_MAX));
        let (mut cosigned, mut failures) = (String::new(), Failures::default());
        loop {
            if checkpoints.store().status().is_none_or(|it| it.report.role != RaftRole::Leader) {
                (cosigned, failures) = Default::default();
                sleep(IDLE_PAUSE).await;
                continue;
            }
            let Some(web) = &web else {
                if let Err(error) = report(&checkpoints, &mut failures, Vec::new()).await {
                    debug!(%error, "cannot end the alarms of former outsiders");
                }
                sleep(IDLE_PAUSE).await;
                continue;
            };
            let round = async {
                let answers = self.round(web, &checkpoints, &mut cosigned).await?;
                report(&checkpoints, &mut failures, answers).await
            };
            if let Err(error) = round.await {
                warn!(%error, "cannot endorse the checkpoint; trying again later");
            }
            sleep(self.interval).await;
        }
    }

    /// `cosigned` is the last note that all witnesses have signed.
    async fn round(
        &self,
        web: &WebClient,
        log: &Checkpoints,
        cosigned: &mut String,
    ) -> Result<Vec<Answer>> {
        log.publish(u64::MAX).await?;
        let SignedCheckpoint { note, key_sets } =
            log.store().read(GetSignedCheckpoint { min_size: 0 }).await?;
        let signed = note.ok_or("the key set has just changed")?;
        let size = Checkpoint::of(&Note::parse(&signed)?)?.size;
        let mut errors: Vec<_> = self.witnesses.iter().map(|_| None).collect();
        if !cosigned.starts_with(&signed) {
            let ask = async |witness: &Witness| {
                let line = witness.cosign(web, log, &signed, size, &key_sets).await;
                line.inspect_err(|error| warn!(url = witness.url, %error, "no cosignature"))
            };
            let lines = join_all(self.witnesses.iter().map(ask)).await;
            let note = signed.clone() + &lines.iter().flatten().cloned().collect::<String>();
            if note != signed {
                let endorsement = Endorsement { note: note.clone(), time_stamp: None };
                log.submit(Publication::Endorsement(endorsement)).await?;
            }
            if lines.iter().all(Result::is_ok) {
                *cosigned = note;
            }
            errors = lines.into_iter().map(Result::err).collect();
        }
        let note = if cosigned.starts_with(&signed) { cosigned.clone() } else { signed };
        let mut asked = Vec::new();
        for (witness, error) in self.witnesses.iter().zip(errors) {
            asked.push(witness.answer(web, error));
        }
        let mut answers = join_all(asked).await;
        if answers.iter().any(Answer::is_failure) {
            // Otherwise a witness that stops would seem to have withdrawn its report.
            cosigned.clear();
        }
        let Some(url) = &self.time_stamp_url else { return Ok(answers) };
        if log.state()?.stamped_size >= size {
            return Ok(answers);
        }
        match time_stamp_of(&note, web, url, self.time_stamp_ca_file.as_deref()).await {
            Ok(response) => {
                let endorsement = Endorsement { note, time_stamp: Some(response) };
                log.submit(Publication::Endorsement(endorsement)).await?;
            }
            Err(error) => {
                warn!(%error, "cannot endorse the checkpoint; trying again later");
                let failure = (AlarmKind::TimeStampSilent, error);
                answers.push(Answer::new("the authority", url, Some(failure)));
            }
        }
        Ok(answers)
    }
}

/// Tells the ledger if the alarms have changed.
async fn report(log: &Checkpoints, failures: &mut Failures, answers: Vec<Answer>) -> Result<()> {
    let known = log.store().with_snapshot(|kv| EndorserFaults::read(&kv))?;
    let faults = failures.judge(&known, answers);
    if faults != known
        && log.store().read(GetCluster).await?.is_some_and(|it| it.protocol >= PROTOCOL_2)
    {
        log.submit_command(MaintenanceCommand::ReportEndorsers(faults).into()).await?;
    }
    Ok(())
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
    /// Returns the size for which somebody has shown it two signed checkpoints. Witnesses of other
    /// makes do not have this path.
    async fn seen_split(&self, web: &WebClient) -> Option<u64> {
        let body = web.get(&format!("{}/split", self.url)).await.ok()?;
        std::str::from_utf8(&body).ok()?.strip_prefix("split ")?.trim_end().parse().ok()
    }

    /// `error` is that of the request for a cosignature, if this round has needed one.
    async fn answer(&self, web: &WebClient, mut error: Option<AnyError>) -> Answer {
        if let Some(size) = self.seen_split(web).await {
            error = Some(Split(format!("it has two signed versions with {size} entries")).into());
        }
        let failure = error.map(|error| match error.is::<Split>() {
            true => (AlarmKind::WitnessSplit, error),
            false => (AlarmKind::WitnessSilent, error),
        });
        Answer::new(&self.key.name, &self.url, failure)
    }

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
        let add = async |old: u64| -> Result<_> {
            let proof = log.store().read(ProveConsistency { old, size: Some(size) }).await?;
            let Some(proof) = proof else {
                // Otherwise a new leader has shown it a later checkpoint.
                let is_ahead = old > log.store().read(GetCheckpoint).await?.size;
                let reason = format!("it has seen {old} entries, but the log has {size}");
                return Err(if is_ahead { Split(reason).into() } else { reason.into() });
            };
            let path: String = proof.path.iter().map(|it| BASE64.encode(it) + "\n").collect();
            Ok(web.post(&url, "text/plain", format!("old {old}\n{path}\n{note}").into()).await?)
        };
        // The witness responds with the size that it knows.
        let (mut response, mut old) = (add(0).await?, 0);
        if response.status == 409 {
            old = std::str::from_utf8(&response.body)?.trim_end().parse()?;
            response = add(old).await?;
        }
        // A witness can answer another root for the size that it knows with a second conflict.
        let has_same_size = response.body.trim_ascii() == size.to_string().as_bytes();
        if response.status == 422 || (response.status == 409 && old == size && has_same_size) {
            return Err(Split(format!("it rejects the checkpoint with {size} entries")).into());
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
