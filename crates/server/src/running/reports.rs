//! Tells the ledger which protocols this process supports, when its certificates expire, and which
//! ones it has seen. A gateway also follows its key file, and continues a rotation of the
//! key-encryption key (ADR 29).

use std::{path::PathBuf, sync::Arc, time::Duration};

use custos_core::{
    Actor, ErrorKind, Timestamp,
    keys::{KekPublicKey, ProcessReport, REPORT_SECONDS},
    records::{ClusterMode, SigningQuery},
};
use custos_ledger::{
    Envelope,
    maintenance::{GetMaintenance, MaintenanceCommand, MaintenanceStatus, PROTOCOLS, RewrapKeys},
};
use custos_ports::{Entropy, Ledger, LedgerExt};
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};
use tracing::{debug, info, warn};
use zeroize::Zeroizing;

use crate::{
    ServerError,
    adapters::entropy::system_envelope,
    connections::tls::Certificates,
    keys::{KeyFile, LocalKeyRing, gateway_key::lacking},
};

const INTERVAL: Duration = Duration::from_secs(1);
/// A gateway pauses this many times as long as a step of a rotation has taken.
const PAUSE_FACTOR: u32 = 2;

pub(crate) struct Reports {
    pub(crate) ledger: Arc<dyn Ledger>,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) tls: Arc<Certificates>,
    /// Only for a gateway.
    pub(crate) key_file: Option<(PathBuf, Arc<LocalKeyRing>)>,
}

/// Rejects a cluster whose version of the protocols this build does not support.
pub(crate) fn check_protocol(used: u32) -> Result<(), ServerError> {
    if PROTOCOLS.contains(&used) {
        return Ok(());
    }
    let (oldest, newest) = (PROTOCOLS.start(), PROTOCOLS.end());
    let advice =
        if used > *newest { "use a newer release" } else { "upgrade one release at a time" };
    let message = format!(
        "the cluster uses protocol {used}, and this custosd supports {oldest} to {newest}; {advice}"
    );
    Err(ServerError::new(ErrorKind::Invalid, message))
}

#[derive(Default)]
struct State {
    /// The text of the key file that is in use.
    text: Zeroizing<String>,
    /// The last problem of the key file that was logged.
    problem: Option<String>,
    sent: Option<(Instant, ProcessReport)>,
}

impl Reports {
    /// Never returns.
    pub(crate) async fn run(self) {
        let mut state = State::default();
        loop {
            match self.round(&mut state).await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(error) => debug!(%error, "cannot report the keys of this process"),
            }
            sleep(INTERVAL).await;
        }
    }

    /// Returns whether it has worked on a rotation.
    async fn round(&self, state: &mut State) -> Result<bool, ServerError> {
        let (kek, is_rotating) = self.follow_key_file(state).await?;
        let Some((name, report)) = self.tls.report() else { return Ok(false) };
        let key_file_problem =
            state.problem.as_ref().map(|it| it[..it.floor_char_boundary(1024)].into());
        let report = ProcessReport { kek, key_file_problem, ..report };
        let may_record = report.kek.is_some() || report.is_ledger_member;
        let is_known = state.sent.as_ref().is_some_and(|(at, sent)| {
            at.elapsed().as_secs() < REPORT_SECONDS
                && *sent == ProcessReport { time: sent.time, ..report.clone() }
        });
        if !is_known {
            self.submit(&name, MaintenanceCommand::ReportProcess(report.clone())).await?;
            state.sent = Some((Instant::now(), report));
        }
        if may_record {
            self.record_certificates(&name).await?;
        }
        let start = Instant::now();
        // Steps after the end of the rotation do nothing.
        while is_rotating && start.elapsed() < INTERVAL {
            let step = Instant::now();
            self.submit(&name, MaintenanceCommand::RewrapKeys(RewrapKeys {})).await?;
            sleep(step.elapsed() * PAUSE_FACTOR).await;
        }
        Ok(is_rotating)
    }

    /// In development mode, they get no entry.
    async fn record_certificates(&self, name: &str) -> Result<(), ServerError> {
        let mut mode = None;
        while let Some(certificate) = self.tls.used.oldest() {
            if mode.is_none() {
                let query = SigningQuery { caller: None, now: Timestamp::from_millis(0) };
                mode = Some(self.ledger.read(query).await?.mode);
            }
            if mode != Some(ClusterMode::Development) {
                self.submit(name, MaintenanceCommand::RecordCertificate(certificate)).await?;
            }
            self.tls.used.remove_oldest();
        }
        Ok(())
    }

    /// Returns the key to report, and whether a rotation is running.
    async fn follow_key_file(
        &self,
        state: &mut State,
    ) -> Result<(Option<KekPublicKey>, bool), ServerError> {
        let Some((path, ring)) = &self.key_file else { return Ok((None, false)) };
        let changed = read_if_changed(path.clone(), state.text.clone()).await;
        let MaintenanceStatus { keys, pending_recoveries, .. } =
            self.ledger.read(GetMaintenance).await?;
        self.tls.metrics.pending_recoveries.set(pending_recoveries.cast_signed());
        let follow = |file| ring.follow(&keys.keks, file).map_err(|id| lacking(path, &id));
        let reloaded = changed.and_then(|changed| {
            let Some((text, file)) = changed else { return Ok(()) };
            let count = file.keks.len();
            follow(Some(file))?;
            info!(keys = count, "key file read");
            state.text = text;
            Ok(())
        });
        let kek = follow(None);
        let problem = kek.as_ref().err().or(reloaded.as_ref().err()).map(ToString::to_string);
        if problem.is_some() && problem != state.problem {
            warn!(error = problem, "keeping the previous key-encryption keys");
        }
        state.problem = problem;
        let (kek, name) = (kek.unwrap_or_else(|_| ring.first()), self.tls.report().map(|it| it.0));
        // A step of the clock makes the report look old.
        if !keys.processes.iter().any(|it| Some(&it.name) == name.as_ref()) {
            state.sent = None;
        }
        Ok((Some(kek), keys.rotation_percent.is_some()))
    }

    async fn submit(&self, name: &str, command: MaintenanceCommand) -> Result<(), ServerError> {
        let actor = Actor { name: name.to_owned(), ..Actor::system() };
        let envelope = Envelope { actor, ..system_envelope(command.into(), &self.entropy) };
        Ok(self.ledger.submit(envelope).await.map(drop)?)
    }
}

async fn read_if_changed(
    path: PathBuf,
    known: Zeroizing<String>,
) -> Result<Option<(Zeroizing<String>, KeyFile)>, ServerError> {
    let read = move || {
        let missing = || {
            let message = format!("key file {} does not exist; restore it", path.display());
            ServerError::new(ErrorKind::Unavailable, message)
        };
        let text = KeyFile::read_text(&path)?.ok_or_else(missing)?;
        let file = (text != known).then(|| KeyFile::parse(&path, &text)).transpose()?;
        Ok(file.map(|file| (text, file)))
    };
    spawn_blocking(read).await.map_err(ServerError::internal)?
}
