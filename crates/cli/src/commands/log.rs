use std::cell::Cell;

use custos_core::{
    Checkpoint, CustodyEntry, CustodyEvent, EvidenceSummary, LogIndex, records::DoubtfulTimes,
};
use custos_gateway_client::SignedCheckpoint;
use custos_verify::key_set;
use custos_wire::v1::ListEntriesRequest;
use data_encoding::HEXLOWER;
use futures::TryStreamExt;
use serde::Serialize;
use serde_json::json;

use super::{
    Session, proof,
    session::{marked, page_size},
};
use crate::{
    args::{LogCommand, LogProveArgs, LogShowArgs},
    error::{CliError, Result},
    json::{CheckpointObject, ProofObject},
    printable,
    table::{OrDash, Row, joined, left, right},
};

/// Output of `log show` for an entry.
#[derive(Serialize)]
struct EntryObject {
    index: LogIndex,
    time: custos_core::Timestamp,
    corrected_time: Option<custos_core::Timestamp>,
    time_doubtful: bool,
    action: CustodyEvent,
    event: CustodyEvent,
    evidence_id: Option<custos_core::EvidenceId>,
    record: Option<String>,
    actor: Option<String>,
    detail: Option<String>,
    leaf: String,
}

pub(super) async fn run(session: &Session<'_>, command: LogCommand) -> Result<()> {
    match command {
        LogCommand::Checkpoint => {
            let SignedCheckpoint { checkpoint: it, note, .. } =
                session.client.signed_checkpoint().await?;
            let checkpoint = Checkpoint { origin: it.origin, size: it.size, root: it.root };
            let mut object = json!(CheckpointObject::from(&checkpoint));
            object["signed_note"] = note.as_str().into();
            session.console.print(&object, note.lines().map(printable::line))
        }
        LogCommand::Keys { number } => keys(session, number).await,
        LogCommand::Audit(_) => unreachable!("it needs no session"),
        LogCommand::Show(args) => show(session, args).await,
        LogCommand::Prove(args) => prove(session, &args).await,
    }
}

/// Prints a key file.
async fn keys(session: &Session<'_>, number: Option<u64>) -> Result<()> {
    let SignedCheckpoint { key_sets, keys: current, .. } =
        session.client.signed_checkpoint().await?;
    let number = number.unwrap_or(current.number);
    let found = key_set::parse_list(&key_sets)?.into_iter().find(|(it, _)| it.number == number);
    let Some((keys, note)) = found else {
        let reason = format!("is {number}; must be 1 to {}", current.number);
        return Err(CliError::Argument { argument: "--number", reason });
    };
    let (count, quorum, sha256) = (keys.keys.len(), keys.quorum(), HEXLOWER.encode(&keys.hash()));
    let object = json!({
        "origin": keys.origin, "number": number, "keys": count, "quorum": quorum,
        "sha256": sha256, "text": note.text,
    });
    session.console.print(&object, note.text.lines().map(printable::line))?;
    session.note(&format!("{quorum} of {count} keys must sign; SHA-256 of this file: {sha256}"));
    if count == 1 {
        session.note(
            "one machine can forge proofs for this key file; three ledger members prevent that",
        );
    }
    Ok(())
}

/// Lists entries.
async fn show(session: &Session<'_>, args: LogShowArgs) -> Result<()> {
    let request = ListEntriesRequest {
        page_size: page_size(args.limit),
        start_index: args.from,
        evidence: args.evidence_id.map(|id| id.to_string()),
        record: args.record,
        ..ListEntriesRequest::default()
    };
    // Attempts to use evidence that does not exist are entries, too.
    let has_actions = Cell::new(false);
    let pages = session.client.custody_entries(request).inspect_ok(|page| {
        let is_action = |entry: &CustodyEntry| entry.action != CustodyEvent::Rejected;
        has_actions.set(has_actions.get() || page.iter().any(is_action));
    });
    let doubtful = session.client.doubtful_times().await?;
    let row = |entry: &CustodyEntry| row(entry, &doubtful);
    let object = |entry| EntryObject::new(entry, &doubtful);
    let listed = session.list(pages, args.limit, "no entries", row, object).await?;
    let is_complete = args.from == 0 && args.limit.is_none_or(|limit| listed < limit);
    match args.evidence_id {
        Some(evidence_id) if is_complete && listed == 0 => Err(CliError::NoEntries { evidence_id }),
        Some(evidence_id) if is_complete && !has_actions.get() => {
            Err(CliError::OnlyRejections { evidence_id })
        }
        _ => Ok(()),
    }
}

impl EntryObject {
    fn new(entry: CustodyEntry, doubtful: &DoubtfulTimes) -> Self {
        Self {
            detail: entry.detail(),
            event: entry.event(),
            corrected_time: entry.corrected_time(),
            time_doubtful: doubtful.contains(entry.index),
            index: entry.index,
            time: entry.time,
            action: entry.action,
            evidence_id: entry.evidence_id,
            record: entry.record,
            actor: entry.actor,
            leaf: HEXLOWER.encode(&entry.leaf),
        }
    }
}

fn row(entry: &CustodyEntry, doubtful: &DoubtfulTimes) -> Row {
    let evidence = entry.evidence_id.map(|id| id.to_string());
    vec![
        right("INDEX", entry.index),
        left("TIME", marked(entry.shown_time(), doubtful.contains(entry.index))),
        left("ACTION", entry.event()),
        left("ACTOR", entry.actor.or_dash()),
        left("ABOUT", joined(evidence.into_iter().chain(entry.record.clone()), " ")),
        left("DETAIL", entry.detail().or_dash()),
    ]
}

/// Proves an entry. With an evidence ID, also checks that the entry seals this evidence.
async fn prove(session: &Session<'_>, args: &LogProveArgs) -> Result<()> {
    let evidence = match args.evidence_id {
        Some(id) => Some(session.evidence(id).await?),
        None => None,
    };
    let index = match &evidence {
        Some(evidence) => evidence.log_index,
        None => LogIndex(args.entry.expect("the arguments require an ID or an entry")),
    };
    let proof = session.client.inclusion_proof(index).await?;
    let mut fields = vec![("entry", proof.index.to_string())];
    if let Some(evidence) = &evidence {
        let EvidenceSummary { evidence_id, size, blake3, sha256, .. } = *evidence;
        let expected = [
            ("size", size.to_string()),
            ("content", proof::content_commitment(session, evidence_id, blake3, sha256).await?),
        ];
        proof::check_entry(&proof, evidence.evidence_id, CustodyEvent::Sealed, &expected)?;
        fields.push(("seals", evidence.evidence_id.to_string()));
    }
    session.console.print(&ProofObject::from(&proof), proof::lines(fields, &proof))
}
