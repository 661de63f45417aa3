//! Imports directory entries and cases from CSV files (RFC 4180).
//!
//! [`plan`] parses a file and reports every invalid line. [`step()`] compares a planned line with
//! the existing record, so that importing a file again changes nothing. Neither uses the network;
//! the ledger checks the commands. [`Importer`] executes or previews a plan, line by line.
//!
//! # Files
//!
//! UTF-8 with or without byte order mark, any line endings, comma-separated. The first line has the
//! names of all columns, in any order.
//!
//! | kind | columns |
//! | --- | --- |
//! | units | id, title, parent, active |
//! | persons | id, title, role, unit, certificate_no, clearance, active |
//! | recorders | id, model, unit, signing_key, issued_to, active |
//! | stations | id, unit, active |
//! | cases | id, case_type, unit, title, location, officers, parties, custodian, classification |
//!
//! Leading and trailing spaces are ignored. An empty cell is an absent value; for `active` it means
//! yes, for `clearance` and `classification` ordinary. `;` separates officers and parties; a party
//! is `name=role`. Empty lines are skipped. Units can be in any order: the plan creates parents
//! first.

mod importer;
mod order;
mod rows;
mod sheet;
mod step;

use std::fmt;

use custos_core::records::{RecordKind, RecordsCommand};

use sheet::Sheet;

pub use importer::{Importer, Mode, Outcome, Records};
pub use step::{Step, step};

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
    /// Other records that must exist, by column.
    pub references: Vec<Reference>,
}

/// A record that a line refers to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    /// The column that names it.
    pub column: &'static str,
    /// Its kind.
    pub kind: RecordKind,
    /// Its ID.
    pub id: String,
}

/// An error in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// First line, from 1.
    pub line: u64,
    /// The wrong column, unless the line as a whole is wrong.
    pub column: Option<String>,
    /// What is wrong.
    pub reason: String,
}

impl Fault {
    fn new(line: u64, column: Option<&str>, reason: impl Into<String>) -> Self {
        Self { line, column: column.map(str::to_owned), reason: reason.into() }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: ", self.line)?;
        if let Some(column) = &self.column {
            write!(f, "{column}: ")?;
        }
        f.write_str(&self.reason)
    }
}

/// Parses a file. Reports every error of every line.
pub fn plan(kind: ImportKind, text: &str) -> Plan {
    let mut faults = Vec::new();
    let Some(sheet) = Sheet::read(kind.columns(), text, &mut faults) else {
        return Plan { commands: Vec::new(), faults };
    };
    let mut commands = rows::commands(kind, &sheet, &mut faults);
    if kind == ImportKind::Units {
        commands = order::parents_first(commands, &mut faults);
    }
    faults.sort_by_key(|fault| fault.line);
    Plan { commands, faults }
}

fn names<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
