use custos_core::{ErrorKind, EvidenceId, media::Inspection};
use custos_wire::v1::ListEvidenceRequest;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Serialize;

use super::Session;
use crate::{
    commands::show::describe,
    error::{CliError, Result},
    table,
};

#[derive(Serialize)]
struct Reinspected {
    evidence_id: EvidenceId,
    changed: bool,
    inspections: Vec<Inspection>,
}

/// Reads the `named` evidence again, or else that of a case, or else all. It continues after an item
/// that fails, and ends with the last error.
pub(super) async fn run(
    session: &Session<'_>,
    named: Vec<EvidenceId>,
    case: Option<String>,
    reason: Option<String>,
) -> Result<()> {
    let is_listed = named.is_empty();
    let mut pages = if is_listed {
        let pages =
            session.client.list_evidence(ListEvidenceRequest { case, ..Default::default() });
        pages.map_ok(|page| page.iter().map(|it| it.evidence_id).collect()).boxed()
    } else {
        stream::iter([Ok(named)]).boxed()
    };
    let (mut read, mut changes, mut skipped) = (0, 0, 0);
    let (mut failure, mut denial) = (None, None);
    while let Some(page) = pages.try_next().await? {
        for evidence_id in page {
            match session.client.reinspect(evidence_id, reason.clone()).await {
                Ok((inspections, changed)) => {
                    (read, changes) = (read + 1, changes + u64::from(changed));
                    let result = Reinspected { evidence_id, changed, inspections };
                    session.console.print(&result, lines(&result))?;
                }
                Err(error) if error.kind().is_retryable() => return Err(error.into()),
                Err(error) if is_listed && error.kind() == ErrorKind::PermissionDenied => {
                    (skipped, denial) = (skipped + 1, Some(error.into()));
                }
                Err(error) => {
                    let (subject, source) = (evidence_id.to_string(), Box::new(error.into()));
                    if let Some(earlier) = failure.replace(CliError::About { subject, source }) {
                        session.console.report(&earlier);
                    }
                }
            }
        }
    }
    if is_listed {
        session.console.progress().note(&format!(
            "{read} read, {changes} changed, {skipped} skipped for lack of permission"
        ));
    }
    failure.or(denial.filter(|_| read == 0)).map_or(Ok(()), Err)
}

fn lines(Reinspected { evidence_id, changed, inspections }: &Reinspected) -> Vec<String> {
    let ([.., before, now], true) = (&inspections[..], changed) else {
        return vec![format!("evidence {evidence_id}: unchanged")];
    };
    let mut lines =
        vec![format!("evidence {evidence_id}: changed; custody entry {}", now.log_index)];
    lines.extend(table::fields(&[("  before", describe(before)), ("  now", describe(now))]));
    lines
}
