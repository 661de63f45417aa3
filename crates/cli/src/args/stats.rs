use std::path::PathBuf;

use clap::{Args, Subcommand};
use custos_core::{
    Stage,
    records::{CaseState, CaseType},
    statistics::{Dimension, Figure, Selector},
};

use super::records::named;

const HELP: &str = "\
Examples:
  custos stats --unit traffic --period last-month --compare
  custos stats --period 2026-Q1 --by officer --figure hours --figure upload-rate
  custos stats --unit east --unit west --by month --period 2026
  custos stats ls late-uploads --unit traffic --period last-month
  custos stats export --period 2026 --purpose \"annual report\" -o export-2026

Evidence counts in the period in which it was sealed. docs/reference/statistics.md has the formulas.
Figures cover only what you may read; officers get their own.

JSON, one line for the total and one for each group: key (absent for the total), title,
since, until, figures (by name; rates are 0 to 1, or null without records), score, and
with --compare previous (figures, score). For `ls`, one line per record: time, amount,
kind, id and the other fields of the record, findings, missing.";

const ASSESSMENT_HELP: &str = "\
Examples:
  custos assessment --unit traffic --period last-month
  custos assessment --officer 110421 --period 2026-Q1
  custos assessment --unit city --by unit

The score is the mean of the rates, with the weights of the policy. The console has the
same report for printing, under Statistics.

JSON, as for `custos stats --compare`. The first line also has weights and policy_revision.";

#[derive(Debug, Args)]
#[command(after_help = HELP, args_conflicts_with_subcommands = true)]
pub(crate) struct StatsArgs {
    #[command(subcommand)]
    pub(crate) command: Option<StatsCommand>,
    /// Show one row for each unit, officer, month and so on
    #[arg(long, value_name = "GROUP", value_parser = named(Dimension::ALL, Dimension::name))]
    pub(crate) by: Option<Dimension>,
    /// Show only this figure; can be repeated
    #[arg(long = "figure", value_name = "FIGURE", value_parser = named(Figure::ALL, Figure::name))]
    pub(crate) figures: Vec<Figure>,
    /// Compare with the period before
    #[arg(long)]
    pub(crate) compare: bool,
    #[command(flatten)]
    pub(crate) filter: FilterArgs,
}

#[derive(Debug, Subcommand)]
pub(crate) enum StatsCommand {
    /// List the records behind a figure
    #[command(after_help = HELP)]
    Ls {
        /// A rate lists the count that explains it
        #[arg(value_parser = named(Figure::ALL, Figure::name))]
        figure: Figure,
        /// Maximum number of items [default: all]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        limit: Option<u64>,
        #[command(flatten)]
        filter: FilterArgs,
    },
    /// Export metadata, findings and statistics as Parquet files (rule R25)
    #[command(after_help = HELP)]
    Export {
        /// Directory to create
        #[arg(short, long, value_name = "DIR")]
        output: PathBuf,
        /// Purpose, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        purpose: String,
        #[command(flatten)]
        filter: FilterArgs,
    },
}

#[derive(Debug, Args)]
#[command(after_help = ASSESSMENT_HELP)]
pub(crate) struct AssessmentArgs {
    /// Also rank the officers, units or other groups [default: officer]
    #[arg(long, value_name = "GROUP", value_parser = named(Dimension::ALL, Dimension::name))]
    pub(crate) by: Option<Dimension>,
    #[command(flatten)]
    pub(crate) filter: FilterArgs,
}

/// Each option can be repeated, and then selects any of its values. An empty value selects the records
/// without one.
#[derive(Debug, Args)]
#[command(next_help_heading = "Selection")]
pub(crate) struct FilterArgs {
    /// 2026, 2026-Q1, 2026-03, 2026-03-17, 2026-03..2026-05, today, last-month, this-year …, in the
    /// time zone of the policy
    #[arg(long, default_value = "this-month")]
    pub(crate) period: String,
    /// This unit and the units below it; can be repeated
    #[arg(long = "unit", value_name = "UNIT")]
    org_units: Vec<String>,
    /// Certificate number of an officer
    #[arg(long = "officer", value_name = "NUMBER")]
    officers: Vec<String>,
    /// Serial number of a recorder
    #[arg(long = "recorder", value_name = "SERIAL")]
    recorders: Vec<String>,
    /// The station that uploaded the evidence
    #[arg(long = "station", value_name = "NAME")]
    stations: Vec<String>,
    /// Type of the case, or kind of the volume
    #[arg(long = "case-type", value_name = "TYPE", value_parser = named(CaseType::ALL, CaseType::name))]
    case_types: Vec<CaseType>,
    /// Only cases, in this state
    #[arg(long = "case-state", value_name = "STATE", value_parser = named(CaseState::ALL, CaseState::name))]
    case_states: Vec<CaseState>,
    /// Stage of the evidence, or current stage of a case
    #[arg(long = "stage", value_name = "STAGE", value_parser = named(Stage::ALL, Stage::name))]
    stages: Vec<Stage>,
    /// Volume of routine records
    #[arg(long = "volume", value_name = "NAME")]
    volumes: Vec<String>,
}

impl FilterArgs {
    pub(crate) fn selectors(&self) -> Vec<Selector> {
        fn names(values: &[impl ToString]) -> Vec<String> {
            values.iter().map(ToString::to_string).collect()
        }
        let all = [
            (Dimension::OrgUnit, names(&self.org_units)),
            (Dimension::Officer, names(&self.officers)),
            (Dimension::Recorder, names(&self.recorders)),
            (Dimension::Station, names(&self.stations)),
            (Dimension::CaseType, names(&self.case_types)),
            (Dimension::CaseState, names(&self.case_states)),
            (Dimension::Stage, names(&self.stages)),
            (Dimension::Volume, names(&self.volumes)),
        ];
        let given = all.into_iter().filter(|(_, values)| !values.is_empty());
        given.map(|(dimension, values)| Selector { dimension, values }).collect()
    }
}
