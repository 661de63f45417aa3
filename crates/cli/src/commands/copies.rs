//! Copies on other media, and failed checks of these media (rule R12).

use std::collections::BTreeSet;

use custos_core::{
    ErrorKind, EvidenceId, LogIndex, RejectionCode,
    records::{Attribution, CreateMediaCopy, MediaCopy, Record, RecordMediumFailure, Revision},
    reference::{Reference, ReferenceKind, is_alike},
};
use custos_gateway_client::{ClientError, Pages, blake3_of_file};
use custos_wire::v1::ListMediaCopiesRequest;
use futures::{StreamExt, TryStreamExt};
use serde::Serialize;
use serde_json::json;

use super::{Session, session::page_size};
use crate::{
    args::MediaCopyCommand,
    error::{CliError, Result},
    printable, records,
    table::{OrDash, Row, left},
};

/// For an error that a medium can have caused, but also a wrong path or a missing mount.
pub(super) const UNREADABLE: &str = "if the medium is at fault, run `custos media-copy fail`";

/// A copy, and the failed check of its medium.
#[derive(Serialize)]
pub(super) struct Checked {
    #[serde(flatten)]
    pub(super) revision: Revision,
    pub(super) failed: Option<Attribution>,
}

impl Checked {
    fn copy(&self) -> Option<&MediaCopy> {
        match &self.revision.record {
            Record::MediaCopy(copy) => Some(copy),
            _ => None,
        }
    }

    fn row(&self) -> Row {
        let mut row = records::row(&self.revision.record);
        row.push(left("FAILED", self.failed.as_ref().map(|it| it.at).or_dash()));
        row
    }
}

pub(super) async fn run(session: &Session<'_>, command: MediaCopyCommand) -> Result<()> {
    match command {
        MediaCopyCommand::Add { evidence, file, medium, location, reason } => {
            let read = tokio::task::spawn_blocking(move || blake3_of_file(&file)).await;
            let read = read.map_err(|error| CliError::Internal { reason: error.to_string() })?;
            let blake3 = read.map_err(|error| CliError::from(error).with_advice(UNREADABLE))?;
            let label = medium.clone();
            let copy =
                CreateMediaCopy { evidence, blake3, medium, location, package: None, reason };
            match session.execute(copy).await {
                Err(error) if error.code() == Some(RejectionCode::HashMismatch) => {
                    let found = "a copy does not have the hash of its evidence";
                    Err(report_failed_check(session, &label, Some(evidence), found, error).await)
                }
                result => result,
            }
        }
        MediaCopyCommand::Fail { medium, reason } => {
            let Some(entry) = record_failure(session, &medium, None, &reason).await? else {
                let reason =
                    format!("{medium:?} has no copy that you may read; see `custos media-copy ls`");
                return Err(CliError::Argument { argument: "--medium", reason });
            };
            let line = format!("the copies on {medium} no longer count; custody entry {entry}");
            session.console.print(&json!({"log_index": entry}), [printable::line(&line)])
        }
        MediaCopyCommand::Ls { evidence, records } => {
            let is_shown = |it: &MediaCopy| evidence.is_none_or(|id| it.evidence == id);
            let pages = list(session, records.org_unit.clone()).await?.map_ok(|mut page| {
                page.retain(|it| it.copy().is_some_and(is_shown));
                page
            });
            if session.list(pages, records.limit, "no media-copy", Checked::row, |it| it).await?
                == 0
            {
                let units = Reference::some(ReferenceKind::OrgUnit, &records.org_unit);
                session.warn_of_unknown(units).await;
            }
            Ok(())
        }
    }
}

/// Lists the copies that the caller may read, oldest first.
pub(super) async fn list<'a>(
    Session { client, .. }: &'a Session<'_>,
    org_unit: Option<String>,
) -> Result<Pages<'a, Checked>> {
    let is_upgraded = client.policy_settings().await?.is_some();
    let request =
        ListMediaCopiesRequest { org_unit, page_size: page_size(None), ..Default::default() };
    let pages = client.list(request).and_then(move |page| async move {
        let ids = page.iter().map(|it| it.record.id().to_owned()).collect();
        let failures = if is_upgraded { client.copy_failures(ids).await? } else { Vec::new() };
        let checked = page.into_iter().map(|revision| {
            let failure = failures.iter().find(|it| it.copy == revision.record.id());
            Checked { failed: failure.map(|it| it.failed.clone()), revision }
        });
        Ok::<Vec<_>, ClientError>(checked.collect())
    });
    Ok(pages.boxed())
}

/// Records the failure of a medium that has a copy, of `evidence` if that is given. Returns the
/// `error` of the check, with what follows from it.
pub(super) async fn report_failed_check(
    session: &Session<'_>,
    medium: &str,
    evidence: Option<EvidenceId>,
    found: &str,
    error: CliError,
) -> CliError {
    match record_failure(session, medium, evidence, found).await {
        Ok(Some(_)) => error.with_advice(
            "the failed check is recorded; each copy on this medium counts again when it passes a check",
        ),
        Ok(None) => error,
        Err(cause) => {
            session.console.warn(&format!("the failed check was not recorded: {cause}"));
            error.with_advice(UNREADABLE)
        }
    }
}

/// Returns `None` if the medium has no such copy.
async fn record_failure(
    session: &Session<'_>,
    medium: &str,
    evidence: Option<EvidenceId>,
    reason: &str,
) -> Result<Option<LogIndex>> {
    let is_on_medium = |it: &&MediaCopy| {
        is_alike(&it.medium, medium.trim()) && evidence.is_none_or(|id| id == it.evidence)
    };
    let (mut pages, mut tried, mut rejection) = (list(session, None).await?, BTreeSet::new(), None);
    session.console.set_consequence("the outcome is unknown; check `custos media-copy ls`");
    while let Some(page) = pages.try_next().await? {
        for copy in page.iter().filter_map(Checked::copy).filter(is_on_medium) {
            // Another unit can use the same label, so one existing item of each unit is tried.
            let metadata = match session.client.evidence(copy.evidence).await {
                Err(error) if error.kind().is_retryable() => return Err(error.into()),
                found => found.ok().and_then(|it| it.metadata).map(|it| it.record),
            };
            let Some(Record::Evidence(metadata)) = metadata else { continue };
            if metadata.disposition.is_some() || !tried.insert(metadata.org_unit) {
                continue;
            }
            let command = RecordMediumFailure { copy: copy.id.clone(), reason: reason.to_owned() };
            match session.client.execute(command).await {
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    rejection = Some(error)
                }
                result => return Ok(Some(result?.0)),
            }
        }
    }
    rejection.map_or(Ok(None), |error| Err(error.into()))
}
