use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, Timestamp,
    records::{
        ApproveDisposition, CancelDisposition, CreateDisposition, CreateHold, DeclineHold,
        DestructionRecord, DispositionState, EvidenceFilter, ExecuteDisposition, ExtendRetention,
        Record, RecordKind, ReleaseHold, RequestHoldRelease, RetentionStatus, ReviewHold, Revision,
    },
    reference::Reference,
    search::SearchFilter,
    text,
};
use custos_wire::v1::{
    GetDispositionRequest, GetHoldRequest, ListDispositionsRequest, ListEntriesRequest,
    ListHoldsRequest,
};
use futures::TryStreamExt;
use serde::Serialize;
use serde_json::json;

use super::{Session, summary};
use crate::{
    args::{DisposeCommand, HoldCommand, HoldPlaceArgs, RetentionCommand},
    commands::{
        proof,
        session::{marked, page_size},
    },
    error::{CliError, Result},
    json::ProofObject,
    records, table,
};

pub(super) async fn run(session: &Session<'_>, command: RetentionCommand) -> Result<()> {
    match command {
        RetentionCommand::Extend { evidence, until, reason } => {
            session.execute(ExtendRetention { evidence, until, reason }).await
        }
        RetentionCommand::Show { evidence } => {
            let status = session.client.retention_status(evidence).await;
            let status = status.map_err(|error| CliError::from(error).about_evidence(evidence))?;
            session.console.print(&status, status_lines(&status))
        }
    }
}

fn status_lines(status: &RetentionStatus) -> Vec<String> {
    let expired = if status.retention_expired { ", expired" } else { "" };
    let mut fields = vec![
        ("evidence", status.evidence.to_string()),
        ("retain until", format!("{}{expired}", status.retain_until)),
        ("retained for", status.retained_for.clone()),
    ];
    if let Some(disposition) = &status.disposition {
        fields.push(("disposition", format!("{disposition} destroys it")));
    }
    if status.holds.is_empty() {
        fields.push(("holds", "none".to_owned()));
        return table::fields(&fields);
    }
    let mut lines = table::fields(&fields);
    lines.push(String::new());
    let rows = status.holds.iter().map(|it| records::row(&it.record));
    lines.extend(table::lines(rows.collect()));
    lines
}

pub(super) async fn hold(session: &Session<'_>, command: HoldCommand) -> Result<()> {
    match command {
        HoldCommand::Decline { evidence, reason } => {
            session.execute(DeclineHold { evidence, reason }).await
        }
        HoldCommand::Place(args) => {
            match session.submit(session.client.execute(create_hold(*args))).await? {
                (_, Some(hold)) => {
                    session.console.set_consequence("the hold is placed");
                    print_hold(session, &hold, vec![summary(&hold)]).await
                }
                executed => session.print_executed(executed),
            }
        }
        HoldCommand::Review { hold, review_at } => {
            session.execute(ReviewHold { hold: hold.id, review_at, reason: hold.reason }).await
        }
        HoldCommand::RequestRelease(args) => {
            session.execute(RequestHoldRelease { hold: args.id, reason: args.reason }).await
        }
        HoldCommand::Release(args) => {
            session.execute(ReleaseHold { hold: args.id, reason: args.reason }).await
        }
        HoldCommand::Ls { all, records } => {
            let request = ListHoldsRequest {
                org_unit: records.org_unit,
                active: !all,
                page_size: page_size(records.limit),
                ..Default::default()
            };
            session.ls(request, records.limit).await
        }
        HoldCommand::Show(args) => {
            let hold = session.client.get::<GetHoldRequest>(&args.id).await?;
            print_hold(session, &hold, table::fields(&records::fields(&hold))).await
        }
    }
}

/// Prints a hold, and how many items it covers if it is active.
async fn print_hold(
    session: &Session<'_>,
    revision: &Revision,
    mut lines: Vec<String>,
) -> Result<()> {
    #[derive(Serialize)]
    struct HoldObject<'a> {
        #[serde(flatten)]
        revision: &'a Revision,
        covered_items: Option<u64>,
    }
    let (id, mut covered_items) = (revision.record.id(), None);
    if let Record::Hold(hold) = &revision.record
        && hold.released.is_none()
    {
        session.warn_of_unmatched(Reference::of_target(&hold.target)).await;
        let filter = SearchFilter { hold: Some(id.to_owned()), ..SearchFilter::default() };
        match session.client.call(custos_wire::search::request(&filter, 1)).await {
            Ok(found) => covered_items = found.total_size,
            Err(error) => session
                .console
                .warn(&format!("hold {id} is active, but its items were not counted: {error}")),
        }
    }
    lines.extend(covered_items.map(|count| {
        let items = text::count(count, "item", "items");
        format!("It covers {items} that you may read; see `custos find --hold {id}`.")
    }));
    session.console.print(&HoldObject { revision, covered_items }, lines)?;
    if covered_items == Some(0) {
        session.console.warn(&format!("hold {id} covers no evidence that you may read; check its target, unless it is meant for later uploads"));
    }
    Ok(())
}

fn create_hold(args: HoldPlaceArgs) -> CreateHold {
    let target = args.target;
    CreateHold {
        reason: args.reason,
        text: args.text,
        reference: args.reference,
        target: EvidenceFilter {
            evidence: target.evidence,
            recording: target.recording,
            case: target.case,
            stage: target.stage,
            org_unit: target.org_unit,
            recorder: target.recorder,
            officer: target.officer,
            location: target.location,
            kind: target.kind,
            from: target.from,
            until: target.until,
        },
        review_at: args.review_at,
    }
}

pub(super) async fn dispose(session: &Session<'_>, command: DisposeCommand) -> Result<()> {
    match command {
        DisposeCommand::Propose { evidence, reason } => {
            session.execute(CreateDisposition { evidence, reason }).await
        }
        DisposeCommand::Approve(args) => {
            session.execute(ApproveDisposition { disposition: args.id, reason: args.reason }).await
        }
        DisposeCommand::Cancel(args) => {
            session.execute(CancelDisposition { disposition: args.id, reason: args.reason }).await
        }
        DisposeCommand::Execute(args) => {
            session.execute(ExecuteDisposition { disposition: args.id }).await
        }
        DisposeCommand::Ls(args) => {
            let request = ListDispositionsRequest {
                org_unit: args.org_unit,
                page_size: page_size(args.limit),
                ..Default::default()
            };
            session.ls(request, args.limit).await
        }
        DisposeCommand::Show(args) => show_disposition(session, &args.id).await,
        DisposeCommand::Certificate { evidence } => show_certificate(session, evidence).await,
    }
}

/// Shows a disposition. While it is executing, warns about what delays its first pending item.
async fn show_disposition(session: &Session<'_>, id: &str) -> Result<()> {
    let revision = session.client.get::<GetDispositionRequest>(id).await?;
    session.show_revision(&revision)?;
    let Record::Disposition(it) = &revision.record else { return Ok(()) };
    let is_pending = |id: &&EvidenceId| {
        !it.destroyed.contains(id) && it.excluded.iter().all(|excluded| excluded.evidence != **id)
    };
    if it.state == DispositionState::Executing
        && let Some(pending) = it.evidence.iter().find(is_pending)
        && let Err(error) = session.client.destruction_record(*pending).await
    {
        session.console.warn(&error.to_string());
    }
    Ok(())
}

/// Shows what remains of destroyed evidence, with the proofs of the entries that record its sealing
/// and its destruction.
async fn show_certificate(session: &Session<'_>, evidence: EvidenceId) -> Result<()> {
    let record = session.client.destruction_record(evidence).await;
    let record = record.map_err(|error| CliError::from(error).about_evidence(evidence))?;
    let DestructionRecord { size, blake3, sha256, sealed_at, destroyed_at, .. } = &record;
    let seal = session.client.inclusion_proof(record.seal_index).await?;
    let content = [
        ("size", size.to_string()),
        ("content", proof::content_commitment(session, evidence, *blake3, *sha256).await?),
        ("time", sealed_at.to_string()),
    ];
    proof::check_entry(&seal, evidence, CustodyEvent::Sealed, &content)?;
    let destruction = session.client.inclusion_proof(record.destruction_index).await?;
    let cause = [
        ("record", format!("{}/{}", RecordKind::Disposition, record.disposition)),
        ("time", destroyed_at.to_string()),
    ];
    proof::check_entry(&destruction, evidence, CustodyEvent::Destroyed, &cause)?;

    let mut lines = table::fields(&[
        ("evidence", evidence.to_string()),
        ("size", text::exact_size(*size)),
        ("blake3", blake3.to_string()),
        ("sha256", sha256.to_string()),
        ("disposition", record.disposition.clone()),
        (
            "in backups until",
            format!(
                "{} (its encrypted data key), by the policy; backups are not checked",
                record.backups_until
            ),
        ),
        ("authorized by entry", record.authorization_index.to_string()),
    ]);
    let mut object = json!({
        "destruction_record": record,
        "seal_proof": ProofObject::from(&seal),
        "destruction_proof": ProofObject::from(&destruction),
    });
    let doubtful = session.client.doubtful_times().await?;
    for (action, time, proof) in
        [("sealed", sealed_at, &seal), ("destroyed", destroyed_at, &destruction)]
    {
        lines.push(String::new());
        let corrected = corrected_time(session, proof.index).await?;
        let is_doubtful = doubtful.contains(proof.index);
        let shown = marked(corrected.unwrap_or(*time), is_doubtful);
        let mut fields = vec![(action, format!("{shown}, custody entry {}", proof.index))];
        if corrected.is_some() {
            let text = format!("{time}, by a clock that had been ahead; the proof has this time");
            fields.push(("time in the log", text));
        }
        lines.extend(proof::lines(fields, proof));
        object[action] = json!({ "corrected_time": corrected, "time_doubtful": is_doubtful });
    }
    session.console.print(&object, lines)
}

async fn corrected_time(session: &Session<'_>, index: LogIndex) -> Result<Option<Timestamp>> {
    let request = ListEntriesRequest { page_size: 1, start_index: index.0, ..Default::default() };
    let page = session.client.custody_entries(request).try_next().await?;
    Ok(page.into_iter().flatten().find(|it| it.index == index).and_then(|it| it.corrected_time()))
}
