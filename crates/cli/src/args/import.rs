use std::path::PathBuf;

use clap::Args;
use custos_exchange::import::ImportKind;

use super::records::named;

const HELP: &str = "\
Examples:
  custos import units units.csv --dry-run
  custos import persons staff.xlsx --sheet 2026
  custos import cases cases.csv --reason 'migrated from the old system'
  custos import recorders recorders.csv --json | jq 'select(.outcome == \"rejected\")'

Columns, in any order, with these or Chinese names. Those in brackets can be left out;
existing records then keep their values.
  units      id, title, [parent, active]
  persons    id, role, unit, [title, certificate_no, clearance, active]
  recorders  id, unit, [model, signing_key, issued_to, active]
  stations   id, unit, [active]
  cases      id, case_type, unit, custodian, [title, location, officers, parties,
             classification]
Separate officers and parties by `;`; a party is name=role. An empty cell is an absent
value; `active` is yes then, a classification is ordinary. Import units first, then
persons.

If any line is invalid, nothing is imported and every invalid line is reported (exit code
2). Lines that equal the existing record are skipped, so a file can be imported again.
Lines that the store rejects are reported and do not stop the others (exit code 3).

JSON, one line per line of the file: line, kind, id, outcome (added, changed, proposed,
same, rejected, bad), columns that change, differences (column, old, new), column that is
wrong, rule, reason, log_index.
The last line is the summary: file, dry_run, and the number of each outcome.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct ImportArgs {
    /// Kind of entries
    #[arg(value_name = "KIND", value_parser = named(ImportKind::ALL, ImportKind::name))]
    pub(crate) kind: ImportKind,
    /// CSV file in UTF-8, GB18030 or UTF-16, or an .xlsx workbook
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// Sheet of the workbook, if several have the columns
    #[arg(long, value_name = "NAME")]
    pub(crate) sheet: Option<String>,
    /// Let the cluster check every line, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Reason for changes of cases, recorded in the custody log
    #[arg(long, value_name = "TEXT", default_value = "imported from a table")]
    pub(crate) reason: String,
}
