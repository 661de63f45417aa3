use std::{net::SocketAddr, path::PathBuf};

use clap::{Args, Subcommand};
use custos_core::EvidenceId;
use custos_verify::note::{self, KeyType, VerifierKey};

const EXPORT_HELP: &str = "\
Examples:
  custos export 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --grant G1 -o for-court
  custos export --case C-2026-17 --grant G2 -o C-2026-17.tar
  custos export --grant G3 -o redacted-copy

Writes a BagIt directory, or one archive if the name ends with .tar: the sealed bytes, their
complete custody history with proofs, time-stamps, a cover sheet and a draft of the
certification. The package is verified before it gets its name. It has only the notes that the
approver has included (`custos grant notes`), and no details of other handovers.

Each item is a copy (rule R18): it needs a grant and uses it once. Details of entries that
you may not read are withheld. With a grant for a clip (`custos grant apply --clip`), the
package has only that clip, with the proof that it is a part of the sealed whole.
Register the medium with `custos package register`.

With --case, the package proves that it lists all evidence of the case. It counts what is
withheld (outside your clearance or the grant), reassigned or destroyed, and its cover sheet
shows gaps and open findings. All copies are checked before the first one is recorded.

A released redacted copy has a package of its own, with its masks and the proof of its
release. Of the original, that has only the size, the hashes and the proof of the seal.

JSON: as for `custos verify`.";

const VERIFY_HELP: &str = "\
Examples:
  custos verify for-court --keys custos.keys
  custos verify C-2026-17.tar --keys custos.keys --tsa-ca authority.pem --history

Needs no configuration and no network. Get the key file from the agency by another way than
the package. The exit code is 0 if the package verifies, and 5 if it does not. It is 3 if
--tsa-ca is given, a time-stamp cannot be checked, and everything else verifies.

JSON: origin, size, signatures, keys_sha256, proven, not_proven, items (evidence_id, size,
blake3, sha256, seal_index, sealed_at, entries, withheld, time_stamp, durable_shards,
read_back_chunks, clip, cautions, proven, not_proven), case (null, or id, index, last_index,
included; withheld, reassigned and destroyed, each with count and named), redacted_copy
(null, or id, path, size, blake3, sha256, original, redaction, release_index, released_at,
time_stamp, released_by, editors, recipient, software, settings, start_ms, end_ms, label,
withheld, proven, not_proven). The package of a redacted copy has no items.";

const RECEIPT_HELP: &str = "\
Examples:
  custos put clip.mp4 --receipt clip.receipt --read-back https://gateway-2.example:7400
  custos receipt verify clip.receipt --keys custos.keys --content clip.mp4 \\
      --require-read-back && rm clip.mp4

A receipt proves that storage nodes have signed for the shards. That these have the right
content is confirmed only if a second gateway has read them back: use --read-back URL with
`put` or `receipt get`. Omit both options if the cluster has only one gateway.

Needs no configuration and no network. The exit code is 0 if the receipt verifies, and 5 if
it does not. JSON: as for `custos verify`.";

const PACKAGE_HELP: &str = "\
Examples:
  custos package register /mnt/disc/C-2026-17.tar --keys custos.keys \\
      --medium \"disc 2026-014\" --location \"archive room, shelf 3\"
  custos package ls
  custos package missing

`register` verifies the package as it is read from the medium, and registers a copy of each
item (rules R12, R20). Repeat it with the same --medium to record a later check or a new
location. Clips are not copies, so they are not registered. If the package does not verify,
the failure is recorded, and the copies on that medium no longer count.

JSON of `register` and `ls`: package (SHA-256 of tagmanifest-sha256.txt), medium, location,
checked_at, checked_by, evidence, failed. `missing` prints what `custos find` does.";

const AUDIT_HELP: &str = "\
Examples:
  custos log audit http://log.example:7470 --keys custos.keys --state audit.state
  custos log audit http://log.example:7470 --keys custos.keys --state audit.state --sample 20

Downloads the new entries, checks that they continue those of the last run and match the
signed checkpoint, and that evidence was destroyed only by a disposition with two approvals,
after the retention in its seal. This needs no certificate.

--sample needs the certificate of an auditor. It checks who has approved each destruction,
the holds and the extended retention. It also compares the store's list of evidence with the
log, and reads one random part of N random items. These reads are recorded as views.

What the audit cannot see is counted as unchecked. The exit code is 5 if anything is wrong,
and 3 if --strict is given and an item is unchecked.

JSON: origin, entries, new_entries, accepted, destroyed, present, unchecked, refused,
witnesses (name, entries); approvals, holds and retention (passed, unchecked, broken);
destructions (evidence_id, disposition, index; result and reason of each check). With
--sample also listed, not_readable, sampled.";

const WITNESS_HELP: &str = "\
Examples:
  custos witness run --name inspectorate.example --keys custos.keys --data witness

Prints its verifier key and serves c2sp.org/tlog-witness until it is stopped. The agency adds
address and key to `checkpoints.witnesses` of its ledger. Verifiers require the cosignature
with --witness KEY. GET /checkpoint returns the last cosigned checkpoint.

A checkpoint that contradicts an earlier one is reported on standard error, and kept in DIR.";

const RECOVERY_HELP: &str = "\
Examples:
  custos recovery init -o recovery
  custos recovery run --share alice.share --share bob.share

`init` needs no server. Set `recovery_key_file` of all ledger members and gateways to
recovery.pub. Give each share to another person, and delete them here. Any two shares
recover evidence that was sealed from then on, together with the gateways' key file.

Use `run` after `custosd restore`, when the storage nodes are online. It can be repeated.";

/// The keys that a verifier trusts.
#[derive(Debug, Args)]
pub(crate) struct KeysArgs {
    /// The key file from `custos log keys`
    #[arg(long, value_name = "FILE", env = "CUSTOS_KEYS")]
    pub(crate) keys: PathBuf,
}

/// Those who must confirm a package.
#[derive(Debug, Args)]
pub(crate) struct OutsiderArgs {
    /// Require that this witness has seen each seal or release; can be repeated
    #[arg(long = "witness", value_name = "KEY", value_parser = witness_key)]
    pub(crate) witnesses: Vec<VerifierKey>,
    /// Require a time-stamp of an authority with one of these root certificates (PEM)
    #[arg(long, value_name = "FILE")]
    pub(crate) tsa_ca: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(after_help = EXPORT_HELP)]
pub(crate) struct ExportArgs {
    /// Evidence IDs, or the ID of a redacted copy [default: what the grant names]
    #[arg(value_name = "ID", required_unless_present_any = ["case", "grant"])]
    pub(crate) evidence: Vec<EvidenceId>,
    /// All evidence of this case that you may copy, with the proof that the list is complete
    #[arg(long, value_name = "ID")]
    pub(crate) case: Option<String>,
    /// New directory, or file that ends with .tar
    #[arg(short, long, value_name = "PATH")]
    pub(crate) output: PathBuf,
    /// The grant that permits the copies
    #[arg(long, value_name = "ID")]
    pub(crate) grant: Option<String>,
    /// Purpose, for the custody log
    #[arg(long, value_name = "TEXT")]
    pub(crate) purpose: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = VERIFY_HELP)]
pub(crate) struct VerifyArgs {
    /// Directory or archive of the package
    #[arg(value_name = "PATH")]
    pub(crate) package: PathBuf,
    #[command(flatten)]
    pub(crate) keys: KeysArgs,
    #[command(flatten)]
    pub(crate) outsiders: OutsiderArgs,
    /// Also list the entries of each history
    #[arg(long)]
    pub(crate) history: bool,
}

/// The commands of `custos package`.
#[derive(Debug, Subcommand)]
pub(crate) enum PackageCommand {
    /// Verify a package on a medium, and record where it is and that it was checked
    #[command(after_help = PACKAGE_HELP)]
    Register(RegisterArgs),
    /// List the registered packages, the one with the oldest check first
    #[command(after_help = PACKAGE_HELP)]
    Ls {
        /// Only packages with this evidence
        #[arg(value_name = "ID")]
        evidence: Option<EvidenceId>,
    },
    /// List evidence under a hold that is in no package on a good medium
    #[command(after_help = PACKAGE_HELP)]
    Missing,
}

#[derive(Debug, Args)]
pub(crate) struct RegisterArgs {
    /// Directory or archive of the package, on the medium
    #[arg(value_name = "PATH")]
    pub(crate) package: PathBuf,
    #[command(flatten)]
    pub(crate) keys: KeysArgs,
    /// Medium, such as "disc 2026-014"
    #[arg(long, value_name = "TEXT")]
    pub(crate) medium: String,
    /// Where the medium is kept
    #[arg(long, value_name = "TEXT")]
    pub(crate) location: String,
    /// Reason, recorded in the custody log
    #[arg(long, value_name = "TEXT", default_value = "the package was verified")]
    pub(crate) reason: String,
}

/// The commands of `custos receipt`.
#[derive(Debug, Subcommand)]
pub(crate) enum ReceiptCommand {
    /// Print the signed receipt of evidence
    Get {
        /// Evidence ID
        #[arg(value_name = "ID")]
        evidence_id: EvidenceId,
        /// First let another gateway at this address read some chunks back; only for the uploader
        #[arg(long, value_name = "URL", value_parser = gateway_url)]
        read_back: Option<String>,
    },
    /// Verify a receipt, without a server
    #[command(after_help = RECEIPT_HELP)]
    Verify {
        /// The receipt
        #[arg(value_name = "FILE")]
        receipt: PathBuf,
        #[command(flatten)]
        keys: KeysArgs,
        /// Also check that the receipt is for this file
        #[arg(long, value_name = "FILE")]
        content: Option<PathBuf>,
        /// Fail unless a second gateway has read the evidence back
        #[arg(long)]
        require_read_back: bool,
    },
}

#[derive(Debug, Args)]
#[command(after_help = AUDIT_HELP)]
pub(crate) struct AuditArgs {
    /// Address of the log: `log_listen` of a gateway
    #[arg(value_name = "URL", value_parser = url)]
    pub(crate) url: String,
    #[command(flatten)]
    pub(crate) keys: KeysArgs,
    /// Continue from this file, and update it. Without one, a rewritten log is not detected
    #[arg(long, value_name = "FILE")]
    pub(crate) state: Option<PathBuf>,
    /// As an auditor: check destructions in full, compare with the store, and read from N items
    #[arg(long, value_name = "N")]
    pub(crate) sample: Option<usize>,
    /// Check that this witness has seen the same log; with a URL, ask the witness itself. Can be repeated
    #[arg(long = "witness", value_name = "KEY[@URL]", value_parser = witness_at)]
    pub(crate) witnesses: Vec<(VerifierKey, Option<String>)>,
    /// List every destruction and refused item, instead of the first 20 that need attention
    #[arg(long)]
    pub(crate) all: bool,
    /// Fail if an item is unchecked
    #[arg(long)]
    pub(crate) strict: bool,
}

/// The commands of `custos witness`.
#[derive(Debug, Subcommand)]
pub(crate) enum WitnessCommand {
    /// Cosign checkpoints that continue the earlier ones
    Run(WitnessArgs),
}

#[derive(Debug, Args)]
#[command(after_help = WITNESS_HELP)]
pub(crate) struct WitnessArgs {
    /// Name in the cosignatures, such as your domain
    #[arg(long, value_parser = key_name)]
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) keys: KeysArgs,
    /// Directory for the key and the last checkpoint; created if it does not exist
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    /// Address to serve HTTP on; port 0 takes a free port
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:7471")]
    pub(crate) listen: SocketAddr,
}

/// The commands of `custos recovery`.
#[derive(Debug, Subcommand)]
pub(crate) enum RecoveryCommand {
    /// Create a recovery key: a public file and three shares
    #[command(after_help = RECOVERY_HELP)]
    Init {
        /// New directory
        #[arg(short, long, value_name = "DIR")]
        output: PathBuf,
    },
    /// Seal the evidence again that is on the disks, but not in the restored ledger
    #[command(after_help = RECOVERY_HELP)]
    Run {
        /// A share of the recovery key; give two
        #[arg(long = "share", value_name = "FILE", required = true)]
        shares: Vec<PathBuf>,
    },
}

fn witness_key(text: &str) -> Result<VerifierKey, String> {
    let key = text.parse().ok().filter(|it: &VerifierKey| it.key_type == KeyType::Witness);
    key.ok_or("must be the key that the witness prints: NAME+ID+KEY".to_owned())
}

fn witness_at(text: &str) -> Result<(VerifierKey, Option<String>), String> {
    // Only the name of a key, which ends at the first `+`, can have an `@`.
    match text.match_indices('@').find(|(at, _)| text[..*at].contains('+')) {
        Some((at, _)) => {
            let address = url(&text[at + 1..]).map_err(|it| format!("the URL {it}"))?;
            Ok((witness_key(&text[..at])?, Some(address)))
        }
        None => Ok((witness_key(text)?, None)),
    }
}

fn key_name(text: &str) -> Result<String, &'static str> {
    let is_valid = note::is_name(text) && text.len() <= 128;
    is_valid.then(|| text.to_owned()).ok_or("must have 1 to 128 bytes without spaces or `+`")
}

pub(super) fn gateway_url(text: &str) -> Result<String, &'static str> {
    let address =
        text.strip_prefix("https://").and_then(|it| it.trim_end_matches('/').rsplit_once(':'));
    let is_valid =
        address.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    is_valid.then(|| text.to_owned()).ok_or("must be the address of a gateway: https://HOST:PORT")
}

fn url(text: &str) -> Result<String, &'static str> {
    let is_valid = text.starts_with("http://") || text.starts_with("https://");
    let url = is_valid.then(|| text.trim_end_matches('/').to_owned());
    url.ok_or("must start with http:// or https://")
}
