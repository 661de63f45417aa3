use clap::{Args, Subcommand};
use custos_core::{
    Stage,
    records::{CaseState, CaseType, Classification, LegalOpinion, Party},
    text::split_parties,
};

use super::{ReasonedArgs, RecordArgs, RecordLsArgs, help, named};

const HELP: &str = help!(
    "custos case open C-2026-17 --case-type penalty --unit traffic --custodian li.na \\",
    "    --officer 110421 --officer 110422 --party \"Wei Ming=respondent\" --title \"a stall\"",
    "custos case correct-party C-2026-17 \"Wei Ming\" --to \"Wei Min=respondent\" --reason misspelt",
    "custos case move C-2026-17 --to investigation",
    "custos case show C-2026-17      # evidence by stage, and what is missing",
    "custos case mark-major C-2026-17 --reason \"a hearing is required\"",
    "custos case legal-review C-2026-17 --opinion lawful --reason \"facts and law are in order\"",
    "custos case close C-2026-17 --reason \"fined\"",
    "custos case archive C-2026-17",
    "custos case ls --state open --unit traffic",
);

const SHOW_HELP: &str = "\
Examples:
  custos case show C-2026-17
  custos case show C-2026-17 --json | jq -r '.report.missing[]'

JSON, one object: case (the record), report (see `custos case report --help`), evidence
(see `custos show --help`).";

const REPORT_HELP: &str = "\
Examples:
  custos case report C-2026-17
  custos case report C-2026-17 --json | jq -e '.missing == []'

JSON, one object: case, stages (stage, items, audio_visual, audio_visual_required),
missing (one line each, rule first), missing_items (stage, requirement, names, evidence),
truncated, recordings (stage, recording, segments, ends with start_known and end_known).";

/// The commands of `custos case`.
#[derive(Debug, Subcommand)]
pub(crate) enum CaseCommand {
    /// Open a case at its first stage
    #[command(after_help = HELP)]
    Open(CaseOpenArgs),
    /// Change the given fields of a case
    #[command(after_help = HELP)]
    Update(CaseUpdateArgs),
    /// Correct or remove a party; the history of the case keeps the old one
    #[command(after_help = HELP)]
    CorrectParty {
        /// Case ID
        case: String,
        /// Name of the party, or NAME=ROLE if the name has several roles
        party: String,
        /// The party as it should be; can be repeated
        #[arg(long, value_name = "NAME=ROLE", value_parser = parties, required_unless_present = "remove")]
        to: Vec<Parties>,
        /// Remove the party
        #[arg(long, conflicts_with = "to")]
        remove: bool,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Move a case to the next stage, or back with a reason
    #[command(after_help = HELP)]
    Move {
        /// Case ID
        case: String,
        /// The next stage of its case type, or an earlier one
        #[arg(long = "to", value_parser = named(Stage::ALL, Stage::name))]
        stage: Stage,
        /// Reason; required to move back
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Mark the decision as major; it then needs a legal review (rule R28)
    #[command(after_help = HELP)]
    MarkMajor(ReasonedArgs),
    /// Record the legal review of a case at the stage review (rule R28)
    #[command(after_help = HELP)]
    LegalReview {
        /// Case ID
        case: String,
        /// Result of the review
        #[arg(long, value_parser = named(LegalOpinion::ALL, LegalOpinion::name))]
        opinion: LegalOpinion,
        /// Grounds, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Close a case and start its archiving period (rule R13)
    #[command(after_help = HELP)]
    Close {
        /// Case ID
        case: String,
        /// How the case ended
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Archive a closed case; it accepts no more evidence
    #[command(after_help = HELP)]
    Archive {
        /// Case ID
        case: String,
        /// Reason to archive an incomplete case
        #[arg(long, value_name = "TEXT")]
        override_reason: Option<String>,
    },
    /// Reopen a closed or archived case
    #[command(after_help = HELP)]
    Reopen {
        /// Case ID
        case: String,
        /// Stage to reopen it at
        #[arg(long, value_parser = named(Stage::ALL, Stage::name))]
        stage: Stage,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Classify a case; a lower classification needs a unit head to repeat the command
    #[command(after_help = HELP)]
    Classify {
        /// Case ID
        case: String,
        /// New classification
        #[arg(long = "to", value_parser = named(Classification::ALL, Classification::name))]
        classification: Classification,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Show a case with its evidence by stage, and what is missing
    #[command(after_help = SHOW_HELP)]
    Show(RecordArgs),
    /// List cases
    #[command(after_help = HELP)]
    Ls {
        /// Only cases in this state
        #[arg(long, value_parser = named(CaseState::ALL, CaseState::name))]
        state: Option<CaseState>,
        #[command(flatten)]
        records: RecordLsArgs,
    },
    /// Count the evidence of each stage and show what is missing (rules R1, R9, R28 to R33)
    #[command(after_help = REPORT_HELP)]
    Report(RecordArgs),
    /// List every revision of a case
    #[command(after_help = HELP)]
    History(RecordArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CaseOpenArgs {
    /// Case number of the agency
    pub(crate) case: String,
    /// Type of the case
    #[arg(long, value_parser = named(CaseType::ALL, CaseType::name))]
    pub(crate) case_type: CaseType,
    /// Organizational unit
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: String,
    /// Custodian who is responsible for its records (rule R26)
    #[arg(long, value_name = "NAME")]
    pub(crate) custodian: String,
    /// Certificate number of an officer; can be repeated
    #[arg(long = "officer", value_name = "NUMBER")]
    pub(crate) officers: Vec<String>,
    /// Party, such as "Wei Ming=respondent"; can be repeated
    #[arg(long = "party", value_name = "NAME=ROLE", value_parser = parties)]
    pub(crate) parties: Vec<Parties>,
    /// Title
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Location
    #[arg(long, value_name = "TEXT")]
    pub(crate) location: Option<String>,
    /// Classification
    #[arg(long, default_value = "ordinary",
        value_parser = named(Classification::ALL, Classification::name))]
    pub(crate) classification: Classification,
}

/// Fields that are not given do not change.
#[derive(Debug, Args)]
pub(crate) struct CaseUpdateArgs {
    /// Case ID
    pub(crate) case: String,
    /// Title
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Location
    #[arg(long, value_name = "TEXT")]
    pub(crate) location: Option<String>,
    /// Custodian who is responsible for its records
    #[arg(long, value_name = "NAME")]
    pub(crate) custodian: Option<String>,
    /// Certificate number of an officer to add; can be repeated
    #[arg(long = "add-officer", value_name = "NUMBER")]
    pub(crate) add_officers: Vec<String>,
    /// Certificate number of an officer to remove; can be repeated
    #[arg(long = "remove-officer", value_name = "NUMBER")]
    pub(crate) remove_officers: Vec<String>,
    /// Party to add, such as "Wei Ming=witness"; can be repeated
    #[arg(long = "add-party", value_name = "NAME=ROLE", value_parser = parties)]
    pub(crate) add_parties: Vec<Parties>,
    /// Reason, recorded in the custody log
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

/// The value of one option, which can be a list.
type Parties = Vec<Party>;

fn parties(text: &str) -> Result<Parties, &'static str> {
    let parties = split_parties(text).ok().filter(|it| !it.is_empty());
    parties
        .or_else(|| Some(vec![single_party(text)?]))
        .ok_or("write NAME=ROLE, such as \"Wei Ming=respondent\", and separate parties by ;")
}

/// A value with only one `=` is no list, so its name and role can have semicolons.
fn single_party(text: &str) -> Option<Party> {
    let [name, role] = text.split(['=', '＝']).map(str::trim).collect::<Vec<_>>()[..] else {
        return None;
    };
    (!name.is_empty() && !role.is_empty())
        .then(|| Party { name: name.to_owned(), role: role.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_party_can_have_semicolons() {
        for (name, role) in [("Smith; Sons", "owner"), ("Wei", "witness; driver")] {
            let party = Party { name: name.to_owned(), role: role.to_owned() };
            assert_eq!(parties(&format!("{name}={role}")), Ok(vec![party]));
        }
        for unclear in ["a; b", "a; b=", "a=x; b; c＝y"] {
            parties(unclear).expect_err(unclear);
        }
    }
}
