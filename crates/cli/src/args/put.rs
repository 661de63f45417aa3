use std::{path::PathBuf, time::Duration};

use clap::Args;
use custos_core::{
    ErasureProfile, EvidenceId, EvidenceKind, Stage, Timestamp,
    records::{CaseType, Classification},
};
use custos_exchange::archive::Column;
use jiff::{fmt::temporal::DateTimeParser, tz::TimeZone};
use serde::Serialize;

use super::{amounts, details::DetailsArgs, records::named, when};

const HELP: &str = "\
Examples:
  custos put clip.mp4
  custos put clip.mp4 --case C-2026-17 --stage investigation \\
      --captured-at 2026-03-01T08:30:00+08:00 --recorder BWC-00042 \\
      --officer 110421 --officer 110422 --location \"South Gate Market\"
  custos put seg-4.mp4 --recording R-2026-0301-7 --sequence 4 \\
      --captured-at 2026-03-01T08:30:00+08:00 --captured-until 2026-03-01T08:35:00+08:00
  custos put *.mp4 --descriptor inspection.json --jobs 8
  custos put clip.mp4 --json | jq -r .evidence_id
  custos put photos/ --case C-2026-17 --stage investigation
  custos put archive/ --table list.xlsx --column file=Name --column officers=Badge --dry-run

An interrupted upload resumes at the last durable byte: automatically for --retry-for,
later with the same command. One that has expired or was aborted starts anew.

A file with the same bytes, name and description as earlier evidence of the same uploader
or recorder stays one item, also from another directory or station; its first receipt is
printed. Use --again for new evidence.

A file that changes, or that a program on this machine has open for writing, is not sealed;
the exit code is 5. The program that calls `put` may keep it open. A file can have at most 1 TiB.

Without --kind, the content determines the kind. If its format is unknown, the extension
does: mp4, mov, mkv, avi, ... video; wav, mp3, m4a, ... audio; jpg, png, heic, ... photo;
pdf, tif, docx, ... document; all others electronic.

--descriptor takes a JSON object with any of: kind, captured_at, captured_until,
recorder, officers (a list), case, stage, location, note, file_name, media_type,
recording, sequence, notice_at_ms, device_ahead_ms, station_at, classification,
source, document, signed_by, landmark, recipient, consent, screenshot, routine,
recorder_signature, first_sequence, last_sequence, others_present (a list), position,
important.
Options on the command line take precedence.

Evidence without required descriptor fields is accepted; the result lists them. Evidence
that belongs to no case is marked `unassigned`. If several files fail, the exit code is
that of the most severe error: 5, 1, 6, 3, 4, 2 in this order.

JSON, one line per file: file, evidence_id, blake3, sha256, size, sealed_at,
log_index, missing_fields, unassigned, empty, already_sealed, resumed_from, retries,
and recorder_signature if the file has a signature or its recorder a key.

A folder is uploaded with its subfolders. Each file, and each line of --table, gets an
outcome: sealed, already_sealed, pending, skipped, unlisted, missing, invalid or failed.
Its JSON has file, line, outcome and reason, and if it is sealed evidence_id, size, sha256,
blake3, sealed_at and missing_fields. The last line has total, bytes, report, and the number
of each outcome.

A table needs the column file. It can have kind, captured_at, captured_until,
duration_seconds, recorder, officers, case, stage, routine, classification, location,
position, note, source, document, signed_by, media_type, recording, sequence,
first_sequence, last_sequence, others_present, important, sha256 and md5. Options apply
where the table has no value.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct PutArgs {
    /// Files to upload, or one folder
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Erasure profile, data + parity shards: 2+1, 4+2, 8+3 or 10+4 [default: the cluster's]
    #[arg(long, value_name = "K+M")]
    pub(crate) profile: Option<ErasureProfile>,
    /// Number of parallel uploads [default: 4, and up to 64 for small files]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=64))]
    pub(crate) jobs: Option<u16>,
    /// Create new evidence even if this file was uploaded before; a later command cannot resume
    /// the upload
    #[arg(long)]
    pub(crate) again: bool,
    /// Write the signed receipt to FILE, or to ID.receipt if FILE is a directory. Wipe a recorder
    /// only after `custos receipt verify`
    #[arg(long, value_name = "FILE")]
    pub(crate) receipt: Option<PathBuf>,
    /// Before the receipt is written, let another gateway at this address read some chunks back
    #[arg(long, value_name = "URL", requires = "receipt", value_parser = super::proof::gateway_url)]
    pub(crate) read_back: Option<String>,
    /// Retry for this long without progress
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = amounts::time_span)]
    pub(crate) retry_for: Duration,
    /// Seal a file only when it has not changed for this long, at most 1m. With 0s, also seal a file
    /// that is open for writing
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = settle_time)]
    #[arg(env = "CUSTOS_SETTLE", hide_env_values = true)]
    pub(crate) settle: Duration,
    /// Read the descriptor from a JSON file
    #[arg(long, value_name = "FILE.json", help_heading = "Description")]
    pub(crate) descriptor: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) described: DescriptorArgs,
    #[command(flatten)]
    pub(crate) details: DetailsArgs,
    #[command(flatten)]
    pub(crate) folder: FolderArgs,
}

/// Options for the upload of a folder.
#[derive(Debug, Args)]
#[command(next_help_heading = "Folder")]
pub(crate) struct FolderArgs {
    /// CSV file or .xlsx workbook with one line for each file of the folder
    #[arg(long, value_name = "FILE")]
    pub(crate) table: Option<PathBuf>,
    /// Sheet of the workbook, if several have the columns
    #[arg(long, value_name = "NAME", requires = "table")]
    pub(crate) sheet: Option<String>,
    /// Take a field from the column with this heading, or from several as in
    /// 'captured_at={Date} {Time}'; can be repeated
    #[arg(long = "column", value_name = "FIELD=HEADING", requires = "table")]
    pub(crate) columns: Vec<Column>,
    /// Zone of the table's times, such as Asia/Shanghai or +08:00 [default: that of this machine]
    #[arg(long, value_name = "ZONE", requires = "table", allow_hyphen_values = true, value_parser = time_zone)]
    pub(crate) time_zone: Option<TimeZone>,
    /// Form of the table's times if the year does not come first, such as '%d/%m/%Y %H:%M'
    #[arg(long, value_name = "FORMAT", requires = "table")]
    pub(crate) time_format: Option<String>,
    /// Also upload the files that the table does not list
    #[arg(long, requires = "table")]
    pub(crate) unlisted: bool,
    /// Write the outcome of each file to this CSV file, and the progress to FILE.journal [default
    /// with --table NAME.xlsx: NAME.report.csv in the current directory]
    #[arg(long, value_name = "FILE")]
    pub(crate) report: Option<PathBuf>,
    /// Show how each file would be described, and upload nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
}

impl FolderArgs {
    /// Returns the name of one of these options, if any is given.
    pub(crate) fn first_given(&self) -> Option<&'static str> {
        let options = [
            ("--table", self.table.is_some()),
            ("--report", self.report.is_some()),
            ("--dry-run", self.dry_run),
        ];
        options.into_iter().find_map(|(name, is_given)| is_given.then_some(name))
    }
}

fn time_zone(text: &str) -> Result<TimeZone, &'static str> {
    // The parser also reads `UTC+8`, but as POSIX does: eight hours behind UTC.
    let zone = match text.starts_with(['+', '-']) {
        true => DateTimeParser::new().parse_time_zone(text),
        false => TimeZone::get(text),
    };
    zone.map_err(|_| "must be a zone such as Asia/Shanghai, or an offset such as +08:00")
}

/// The upload is open meanwhile, and a gateway closes an idle connection after two minutes.
fn settle_time(text: &str) -> Result<Duration, &'static str> {
    Some(amounts::time_span(text)?).filter(|it| it.as_secs() <= 60).ok_or("must be at most 1m")
}

/// Descriptor fields, with the names of the descriptor.
#[derive(Debug, Default, Args, Serialize)]
#[command(next_help_heading = "Description")]
pub(crate) struct DescriptorArgs {
    /// Kind of evidence [default: from the content or the extension]
    #[arg(long, value_parser = named(EvidenceKind::ALL, EvidenceKind::name))]
    pub(crate) kind: Option<EvidenceKind>,
    /// Case ID
    #[arg(long, value_name = "ID")]
    pub(crate) case: Option<String>,
    /// Stage of the case
    #[arg(long, value_parser = named(Stage::ALL, Stage::name))]
    pub(crate) stage: Option<Stage>,
    /// Recording that the file is a segment of (rule R5)
    #[arg(long, value_name = "ID")]
    pub(crate) recording: Option<String>,
    /// Number of the segment in the recording
    #[arg(long, value_name = "N", requires = "recording")]
    pub(crate) sequence: Option<u64>,
    /// Classification [default: ordinary]
    #[arg(long, value_parser = named(Classification::ALL, Classification::name))]
    pub(crate) classification: Option<Classification>,
    /// Kind of routine supervision, for evidence without a case; it goes into a volume (rule R30)
    #[arg(long, value_name = "KIND", conflicts_with = "case", value_parser = named(CaseType::ALL, CaseType::name))]
    pub(crate) routine: Option<CaseType>,
    /// The recorder's signature over this file, in hexadecimal (rule R6)
    #[arg(long, value_name = "HEX")]
    pub(crate) recorder_signature: Option<String>,
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) correctable: CorrectionArgs,
}

/// Descriptor fields that can be corrected later.
#[derive(Debug, Default, Args, Serialize)]
#[command(next_help_heading = "Description")]
pub(crate) struct CorrectionArgs {
    /// Start of the capture, by the device clock, such as "2026-04-17 08:30"
    #[arg(long, value_name = "TIME", value_parser = when::since)]
    pub(crate) captured_at: Option<Timestamp>,
    /// End of the capture, by the device clock, such as "2026-04-17 08:30"
    #[arg(long, value_name = "TIME", value_parser = when::until)]
    pub(crate) captured_until: Option<Timestamp>,
    /// Serial number of the recorder
    #[arg(long, value_name = "SERIAL")]
    pub(crate) recorder: Option<String>,
    /// Certificate number of an officer; can be repeated
    #[arg(long = "officer", value_name = "NUMBER")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) officers: Vec<String>,
    /// Location of the capture
    #[arg(long)]
    pub(crate) location: Option<String>,
    /// What the file shows
    #[arg(long, value_name = "TEXT")]
    pub(crate) note: Option<String>,
    /// Media type such as video/mp4
    #[arg(long, value_name = "TYPE")]
    pub(crate) media_type: Option<String>,
    /// When the party was told about the recording, in milliseconds after its start (rule R8)
    #[arg(long, value_name = "MS")]
    pub(crate) notice_at_ms: Option<u64>,
    /// How far the device clock was ahead of the station clock, in milliseconds (rule R3)
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    pub(crate) device_ahead_ms: Option<i64>,
    /// Station clock at the start of the upload, such as "2026-04-17 08:30"
    #[arg(long, value_name = "TIME", value_parser = when::since)]
    pub(crate) station_at: Option<Timestamp>,
    /// Origin of an electronic record: system, address or account
    #[arg(long, value_name = "TEXT")]
    pub(crate) source: Option<String>,
    /// Name of a written record, as `custos policy show` lists them: decision, service-receipt … (rule R29)
    #[arg(long, value_name = "NAME")]
    pub(crate) document: Option<String>,
    /// The party or witness who has signed the document (rule R33)
    #[arg(long, value_name = "NAME")]
    pub(crate) signed_by: Option<String>,
    /// The landmark that the scene shows (rule R33)
    #[arg(long, value_name = "TEXT")]
    pub(crate) landmark: Option<String>,
    /// Number, account or address to which an electronic notice was sent (rule R31)
    #[arg(long, value_name = "TEXT")]
    pub(crate) recipient: Option<String>,
    /// How and when the recipient agreed to electronic notices (rule R31)
    #[arg(long, value_name = "TEXT")]
    pub(crate) consent: Option<String>,
    /// The photo in the same case that shows the sent notice (rule R31)
    #[arg(long, value_name = "ID")]
    pub(crate) screenshot: Option<EvidenceId>,
}
