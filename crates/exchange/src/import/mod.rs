//! Imports directory entries and cases from CSV files and workbooks.
//!
//! [`plan`] parses a file and reports every invalid line. [`step()`] compares a planned line with
//! the existing record, so that importing a file again changes nothing. Neither uses the network;
//! the ledger checks the commands. [`Importer`] executes or previews a plan, line by line.
//!
//! # Files
//!
//! `docs/reference/import.md` has the accepted formats, and the other names of columns and values.
//!
//! | kind | columns |
//! | --- | --- |
//! | units | id, title, parent, active |
//! | persons | id, title, role, unit, certificate_no, clearance, active |
//! | recorders | id, model, unit, signing_key, issued_to, active |
//! | stations | id, unit, active |
//! | cases | id, case_type, unit, title, location, officers, parties, custodian, classification |

pub(crate) mod damage;
mod earlier;
mod importer;
mod order;
mod rows;
pub(crate) mod sheet;
pub(crate) mod spellings;
mod step;

use std::fmt;

use custos_core::records::{RecordKind, RecordsCommand};

use sheet::{Layout, Sheet};

pub use crate::table::{Fault, FaultKind};
pub use importer::{Importer, Mode, Outcome, Records};
pub use step::{Difference, Step, step};

/// Largest file: 64 MiB, several hundred thousand lines.
pub const FILE_BYTES_MAX: u64 = 64 << 20;

/// Kind of entries of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ImportKind {
    /// Organizational units.
    Units,
    /// People, with their roles.
    Persons,
    /// Recorders, and who has them.
    Recorders,
    /// Collection stations.
    Stations,
    /// Cases, with their officers and parties.
    Cases,
}

impl ImportKind {
    /// Every kind, in the order in which an agency imports them.
    pub const ALL: &[Self] =
        &[Self::Units, Self::Persons, Self::Recorders, Self::Stations, Self::Cases];

    /// Returns the name by which users choose the kind.
    pub fn name(self) -> &'static str {
        match self {
            Self::Units => "units",
            Self::Persons => "persons",
            Self::Recorders => "recorders",
            Self::Stations => "stations",
            Self::Cases => "cases",
        }
    }

    /// Returns the kind of record of each line.
    pub fn record_kind(self) -> RecordKind {
        match self {
            Self::Units => RecordKind::OrgUnit,
            Self::Persons => RecordKind::Person,
            Self::Recorders => RecordKind::Recorder,
            Self::Stations => RecordKind::Station,
            Self::Cases => RecordKind::Case,
        }
    }

    /// Returns the columns that a file cannot leave out.
    fn required(self) -> &'static [&'static str] {
        match self {
            Self::Units => &["id", "title"],
            Self::Persons => &["id", "role", "unit"],
            Self::Recorders | Self::Stations => &["id", "unit"],
            Self::Cases => &["id", "case_type", "unit", "custodian"],
        }
    }

    /// Returns the names of the columns.
    pub fn columns(self) -> &'static [&'static str] {
        match self {
            Self::Units => &["id", "title", "parent", "active"],
            Self::Persons => {
                &["id", "title", "role", "unit", "certificate_no", "clearance", "active"]
            }
            Self::Recorders => &["id", "model", "unit", "signing_key", "issued_to", "active"],
            Self::Stations => &["id", "unit", "active"],
            Self::Cases => &[
                "id",
                "case_type",
                "unit",
                "title",
                "location",
                "officers",
                "parties",
                "custodian",
                "classification",
            ],
        }
    }
}

impl Layout for ImportKind {
    fn columns(&self) -> Vec<&str> {
        Self::columns(*self).to_vec()
    }

    fn required(&self) -> Vec<&str> {
        Self::required(*self).to_vec()
    }

    fn column(&self, heading: &str) -> Option<&str> {
        spellings::column(*self, heading)
    }

    fn is_permanent(&self, column: &str) -> bool {
        matches!(column, "parent" | "classification")
    }
}

impl fmt::Display for ImportKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Commands that import a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// A command for every valid line, in the order of the file, except that parents of units come
    /// first.
    pub commands: Vec<Planned>,
    /// All errors, in order of line.
    pub faults: Vec<Fault>,
    /// What was ignored or looks wrong, but does not prevent the import.
    pub warnings: Vec<Fault>,
}

/// One line of a file as a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Planned {
    /// First line, from 1.
    pub line: u64,
    /// ID of the record.
    pub id: String,
    /// Creates the record.
    pub command: RecordsCommand,
    /// The columns that the file lacks. An existing record keeps their values.
    pub left_out: Vec<&'static str>,
}

impl Planned {
    fn parent(&self) -> Option<&str> {
        match &self.command {
            RecordsCommand::UpdateOrgUnit(it) => it.org_unit.parent.as_deref(),
            _ => None,
        }
    }
}

/// Parses a file, or the named sheet of a workbook. Reports every error of every line.
pub fn plan(kind: ImportKind, file: &[u8], sheet: Option<&str>) -> Result<Plan, Fault> {
    let (sheet, mut plan) = Sheet::open(&kind, file, sheet)?;
    if let Some(sheet) = sheet {
        rows::add_commands(kind, &sheet, &mut plan);
    }
    if kind == ImportKind::Units {
        plan.commands = order::parents_first(plan.commands, &mut plan.faults);
    }
    plan.faults.sort_by_key(|fault| fault.line);
    Ok(plan)
}

fn names<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod office_tests;
#[cfg(test)]
mod tests;
