use custos_core::{
    EvidenceId, LogIndex,
    records::{AttributeEvidence, RejectAttribution},
};
use serde_json::json;

use super::Session;
use crate::{
    error::{CliError, Result},
    printable,
};

/// Requests or approves the attribution of each item, or without a person rejects its request. It
/// continues after an item that fails, and ends with the last error.
pub(super) async fn run(
    session: &Session<'_>,
    items: Vec<EvidenceId>,
    person: Option<String>,
    reason: String,
) -> Result<()> {
    session.console.set_consequence("the outcome is unknown; check it with `custos show`");
    let mut failure = None;
    for evidence in items {
        let reason = reason.clone();
        let executed = match person.clone() {
            Some(person) => {
                session.client.execute(AttributeEvidence { evidence, person, reason }).await
            }
            None => session.client.execute(RejectAttribution { evidence, reason }).await,
        };
        match executed {
            Ok((entry, _)) => print(session, evidence, entry).await?,
            Err(error) if error.kind().is_retryable() => return Err(error.into()),
            Err(error) => {
                let (subject, source) = (evidence.to_string(), Box::new(error.into()));
                if let Some(earlier) = failure.replace(CliError::About { subject, source }) {
                    session.console.report(&earlier);
                }
            }
        }
    }
    failure.map_or(Ok(()), Err)
}

async fn print(session: &Session<'_>, id: EvidenceId, entry: LogIndex) -> Result<()> {
    // A dispatch rule can have moved the evidence into a case for which the actor is not cleared.
    let report = session.client.attribution(id).await.ok();
    let state = match report.as_ref().map(|it| (&it.pending, it.person.as_deref())) {
        Some((Some(it), _)) => format!(
            "requested for {}; another custodian or unit head must repeat the command",
            it.person
        ),
        Some((None, person)) => format!("attributed to {}", person.unwrap_or("nobody")),
        None => "done".to_owned(),
    };
    let line = printable::line(&format!("evidence {id}: {state}; custody entry {entry}"));
    let object = json!({ "evidence_id": id, "log_index": entry, "attribution": report });
    session.console.print(&object, [line])
}
