use clap::Subcommand;
use custos_core::EvidenceId;

use super::{ReasonedArgs, RecordArgs, RecordLsArgs, help};

const HELP: &str = help!(
    "custos tasks --list retention-expired",
    "custos dispose propose 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --reason \"retention is over\"",
    "custos dispose approve D1 --reason \"checked\"    # by two persons of different roles",
    "custos dispose cancel D1 --reason \"a complaint came\"",
    "custos dispose execute D1",
    "custos dispose certificate 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
);

const CERTIFICATE_HELP: &str = "\
Examples:
  custos dispose certificate 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos dispose certificate 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --json > certificate.json

Shows what remains of destroyed evidence, with proofs (RFC 6962 section 2.1.1) of the
custody log entries that record its sealing and its destruction. Verifies the proofs and
compares the entries with the destruction record first.

JSON, one object: destruction_record (evidence, size, blake3, sha256, sealed_at,
seal_index, disposition, authorization_index, destroyed_at, destruction_index, backups_until),
sealed and destroyed (corrected_time, time_doubtful; see `custos log show --help`),
seal_proof and destruction_proof (see `custos log prove --help`).";

/// The commands of `custos dispose`.
#[derive(Debug, Subcommand)]
pub(crate) enum DisposeCommand {
    /// Propose to destroy evidence of one unit
    #[command(after_help = HELP)]
    Propose {
        /// Evidence IDs, all of one unit
        #[arg(required = true)]
        evidence: Vec<EvidenceId>,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Approve a disposition of another person
    #[command(after_help = HELP)]
    Approve(ReasonedArgs),
    /// Cancel a disposition before its execution
    #[command(after_help = HELP)]
    Cancel(ReasonedArgs),
    /// Destroy the evidence of an approved disposition after its grace period
    #[command(after_help = HELP)]
    Execute(RecordArgs),
    /// List dispositions
    #[command(after_help = HELP)]
    Ls(RecordLsArgs),
    /// Show a disposition
    #[command(after_help = HELP)]
    Show(RecordArgs),
    /// Prove the destruction of an evidence item
    #[command(after_help = CERTIFICATE_HELP)]
    Certificate {
        /// Evidence ID
        evidence: EvidenceId,
    },
}
