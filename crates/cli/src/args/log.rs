use clap::{Args, Subcommand};
use custos_core::{EvidenceId, records::RecordKind};

use super::AuditArgs;

const CHECKPOINT_HELP: &str = "\
Examples:
  custos log checkpoint
  custos log checkpoint --json

Prints a C2SP checkpoint: origin, size and base64 root hash of the log, and the signatures
of a quorum of the ledger's members. Keep one outside the store to detect any later change
of earlier entries.

JSON: origin, size, root (hexadecimal), root_base64, signed_note.";

const KEYS_HELP: &str = "\
Examples:
  custos log keys > custos.keys

Give this key file to everybody who verifies receipts or packages, by another way than the
packages, and publish its SHA-256. It stays valid when members change. Keep earlier key
files: packages from before a change of several members need them (--number).

JSON: origin, number, keys, quorum, sha256, text.";

const SHOW_HELP: &str = "\
Examples:
  custos log show
  custos log show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos log show --record case/C-2026-17
  custos log show --from 1000 --limit 50

JSON, one line per entry: index, time, action, event, evidence_id, record (KIND/ID), actor,
detail, leaf (hexadecimal), time_doubtful (the clock was wrong or unconfirmed), and
corrected_time (set while `time`, which never decreases, is ahead after a correction).";

const PROVE_HELP: &str = "\
Examples:
  custos log prove 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos log prove --entry 17 --json

Verifies the inclusion proof (RFC 6962 section 2.1.1) before showing it. With an evidence
ID, also compares size and hashes in the entry with those of the evidence.

JSON: index, leaf (hexadecimal), leaf_hash, path (lowest sibling first),
checkpoint (origin, size, root, root_base64).";

/// The commands of `custos log`.
#[derive(Debug, Subcommand)]
pub(crate) enum LogCommand {
    /// Show the signed size and root hash of the log
    #[command(after_help = CHECKPOINT_HELP)]
    Checkpoint,
    /// Print the key file with which others verify receipts and packages
    #[command(after_help = KEYS_HELP)]
    Keys {
        /// Number of an earlier key set [default: the current one]
        #[arg(long, value_name = "N")]
        number: Option<u64>,
    },
    /// Verify the whole log from its public address, and count the evidence that must exist
    Audit(AuditArgs),
    /// List entries
    Show(LogShowArgs),
    /// Prove that an entry is in the log
    Prove(LogProveArgs),
}

#[derive(Debug, Args)]
#[command(after_help = SHOW_HELP)]
pub(crate) struct LogShowArgs {
    /// Only entries about this evidence
    #[arg(value_name = "ID")]
    pub(crate) evidence_id: Option<EvidenceId>,
    /// Only entries about this record, such as case/C-2026-17 or hold/H1
    #[arg(long, value_name = "KIND/ID", value_parser = record_path, conflicts_with = "evidence_id")]
    pub(crate) record: Option<String>,
    /// First entry
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) from: u64,
    /// Maximum number of items [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
}

#[derive(Debug, Args)]
#[command(after_help = PROVE_HELP)]
#[group(required = true, multiple = false)]
pub(crate) struct LogProveArgs {
    /// Prove the entry that seals this evidence
    #[arg(value_name = "ID")]
    pub(crate) evidence_id: Option<EvidenceId>,
    /// Prove the entry at this position
    #[arg(long, value_name = "N")]
    pub(crate) entry: Option<u64>,
}

/// Accepts the path of a record, such as `case/C-2026-17`.
fn record_path(text: &str) -> Result<String, String> {
    match text.split_once('/') {
        Some((kind, id)) if RecordKind::from_name(kind).is_some() && !id.is_empty() => {
            Ok(text.to_owned())
        }
        _ => {
            let kinds: Vec<_> = RecordKind::ALL.iter().map(|kind| kind.name()).collect();
            Err(format!("write KIND/ID; KIND is one of {}", kinds.join(", ")))
        }
    }
}
