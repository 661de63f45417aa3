use clap::{Args, builder::PossibleValuesParser};
use custos_core::{
    EvidenceId, EvidenceKind, Stage, Timestamp,
    continuity::FindingKind,
    records::{CaseType, Classification},
    search::{SearchFilter, TimeOfDay, words},
};

use super::{records::named, when};

const FIND_HELP: &str = "\
Examples:
  custos find \"South Gate\" --officer 110421 --since yesterday
  custos find 南门 摊贩 --time-of-day 22:00-02:00
  custos find --unit traffic --since 2026-04 --until 2026-04 --held --all --json
  custos find --finding equal-content,two-places
  custos find --stage service --no-consent
  custos find --volume traffic/inspection --media-type image
  custos find --spoken 营业执照 --since 30d

Each TEXT must occur in the location, notes, file name, source, officers, others present, consent,
recorder or case ID of the evidence, or in the title, location or parties of its case. Words in
quotes must follow each other. Recordings that you may watch are also found if each TEXT is spoken
in them, in simplified or traditional characters.

WHEN is today, yesterday, monday, 3d, \"2 hours ago\", 14:30, \"yesterday 22:00\", 2026-04,
2026-04-17, 2026年4月17日8:30 or an RFC 3339 time. Times are in the time zone of this machine ($TZ).

JSON, one line per item: the object of `custos show`, and captured_at. If the words are spoken,
also spoken (at_ms, text, and the url that opens the console there).";

#[derive(Debug, Args)]
#[command(after_help = FIND_HELP)]
pub(crate) struct FindArgs {
    /// Words or phrases, in any language, or an evidence ID
    text: Vec<String>,
    /// Search only what was said
    #[arg(long, requires = "text")]
    pub(crate) spoken: bool,
    /// Do not search what was said
    #[arg(long, conflicts_with = "spoken")]
    pub(crate) no_spoken: bool,
    /// Captured at or after this time
    #[arg(long, value_name = "WHEN", value_parser = when::since)]
    since: Option<Timestamp>,
    /// Captured before this time; a day is included
    #[arg(long, value_name = "WHEN", value_parser = when::until)]
    until: Option<Timestamp>,
    /// Captured in this period of any day
    #[arg(long, value_name = "HH:MM-HH:MM", value_parser = when::time_of_day)]
    time_of_day: Option<TimeOfDay>,
    /// Certificate number of an officer
    #[arg(long, value_name = "NUMBER")]
    officer: Option<String>,
    /// Serial number of the recorder
    #[arg(long, value_name = "SERIAL")]
    recorder: Option<String>,
    /// Station that uploaded the evidence
    #[arg(long, value_name = "NAME")]
    station: Option<String>,
    /// Word or phrase in the location of the evidence or its case
    #[arg(long, value_name = "TEXT", visible_alias = "place")]
    location: Option<String>,
    /// This unit and the units below it
    #[arg(long, value_name = "UNIT")]
    unit: Option<String>,
    /// Case
    #[arg(long, value_name = "ID")]
    case: Option<String>,
    /// Type of the case
    #[arg(long, value_name = "TYPE", value_parser = named(CaseType::ALL, CaseType::name))]
    case_type: Option<CaseType>,
    /// Stage of the case to which the evidence belongs
    #[arg(long, value_name = "STAGE", value_parser = named(Stage::ALL, Stage::name))]
    stage: Option<Stage>,
    /// Volume of routine records such as traffic/inspection/2026-03, or its first parts
    #[arg(long, value_name = "NAME")]
    volume: Option<String>,
    /// Media type such as video/mp4, or its first part
    #[arg(long, value_name = "TYPE")]
    media_type: Option<String>,
    /// Electronic notice with the consent of its recipient
    #[arg(long)]
    consent: bool,
    /// Electronic notice without the consent of its recipient
    #[arg(long, conflicts_with = "consent")]
    no_consent: bool,
    /// Lacks time, place or officers, in a case that is not archived
    #[arg(long)]
    undescribed: bool,
    /// Marked as important at its upload
    #[arg(long)]
    important: bool,
    /// Recording
    #[arg(long, value_name = "ID")]
    recording: Option<String>,
    /// Kind of evidence
    #[arg(long, value_name = "KIND", value_parser = named(EvidenceKind::ALL, EvidenceKind::name))]
    kind: Option<EvidenceKind>,
    /// The higher classification of the evidence and its case
    #[arg(long, value_name = "LEVEL", value_parser = named(Classification::ALL, Classification::name))]
    classification: Option<Classification>,
    /// Covered by this legal hold
    #[arg(long, value_name = "ID")]
    hold: Option<String>,
    /// Covered by any legal hold
    #[arg(long)]
    held: bool,
    /// Covered by no legal hold
    #[arg(long, conflicts_with_all = ["held", "hold"])]
    not_held: bool,
    /// Has a finding of one of these kinds
    #[arg(long, value_name = "KIND,...", value_delimiter = ',')]
    #[arg(value_parser = finding_names())]
    finding: Vec<String>,
    /// Has any finding
    #[arg(long, conflicts_with = "finding")]
    any_finding: bool,
    /// Show the oldest capture first
    #[arg(long)]
    pub(crate) oldest_first: bool,
    /// Maximum number of items
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: u64,
    /// Show all items
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
}

fn finding_names() -> PossibleValuesParser {
    PossibleValuesParser::new(FindingKind::ALL.iter().map(|it| it.name()))
}

impl FindArgs {
    pub(crate) fn into_filter(mut self) -> SearchFilter {
        self.text = self.text.iter().flat_map(|it| words(it)).map(str::to_owned).collect();
        // As in `South - Gate`.
        let is_word = |it: &String| it.contains(char::is_alphanumeric);
        if self.text.iter().any(is_word) {
            self.text.retain(is_word);
        }
        let evidence: Option<EvidenceId> = self.text.iter().find_map(|it| it.parse().ok());
        self.text.retain(|it| evidence.is_none() || it.parse().ok() != evidence);
        SearchFilter {
            text: self.text,
            since: self.since,
            until: self.until,
            time_of_day: self.time_of_day,
            officer: self.officer,
            recorder: self.recorder,
            station: self.station,
            location: self.location,
            org_unit: self.unit,
            case: self.case,
            case_type: self.case_type,
            recording: self.recording,
            kind: self.kind,
            classification: self.classification,
            hold: self.hold,
            held: (self.held || self.not_held).then_some(self.held),
            findings: if self.any_finding {
                FindingKind::all_general()
            } else {
                self.finding.iter().filter_map(|it| FindingKind::from_name(it)).collect()
            },

            evidence,
            stage: self.stage,
            volume: self.volume,
            media_type: self.media_type,
            consent: (self.consent || self.no_consent).then_some(self.consent),
            undescribed: self.undescribed,
            important: self.important,
            ..SearchFilter::default()
        }
    }
}

const WATCH_HELP: &str = "\
Examples:
  custos watch
  custos watch --cases --position 120 --once --json

Starts with a list of all that you can read. Reconnects after an interruption.

JSON, one line per batch: reset (discard all that came before), changes (kind, log_index,
id, evidence or case), position, current.";

#[derive(Debug, Args)]
#[command(after_help = WATCH_HELP)]
pub(crate) struct WatchArgs {
    /// Watch cases instead of evidence
    #[arg(long)]
    pub(crate) cases: bool,
    /// Continue at the position of a batch, or at an entry of the custody log
    #[arg(long)]
    pub(crate) position: Option<String>,
    /// End when there are no further changes
    #[arg(long)]
    pub(crate) once: bool,
}
