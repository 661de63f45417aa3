//! Compares a planned line with the existing record.

use std::fmt;

use custos_core::records::{Case, CreateCase, Record, RecordsCommand, SetCaseParties, UpdateCase};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Fault, FaultKind, Planned, damage};

/// What to do for one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Create the record.
    Add(Box<RecordsCommand>),
    /// Change the columns that differ.
    Change {
        /// One command, or two if a case loses a party and changes otherwise too.
        commands: Vec<RecordsCommand>,
        /// The columns that differ.
        differences: Vec<Difference>,
    },
    /// The record is the same.
    Same,
    /// The record differs in a field that cannot change.
    Cannot(Fault),
}

impl Step {
    /// Returns the commands in the order of their execution.
    pub fn commands(&self) -> &[RecordsCommand] {
        match self {
            Self::Add(command) => std::slice::from_ref(&**command),
            Self::Change { commands, .. } => commands,
            Self::Same | Self::Cannot(_) => &[],
        }
    }
}

/// A column in which a line differs from its record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// Name of the column.
    pub column: &'static str,
    /// The value of the record.
    pub old: Value,
    /// The value of the line.
    pub new: Value,
}

impl Difference {
    /// Returns whether the new value is what a spreadsheet makes of the old one.
    pub fn has_lost_zeros(&self) -> bool {
        let texts = self.old.as_str().zip(self.new.as_str());
        texts.is_some_and(|(old, new)| damage::has_lost_zeros(old, new))
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = |it: &Value| if it.is_null() { "nothing".to_owned() } else { it.to_string() };
        write!(f, "{}: from {} to {}", self.column, shown(&self.old), shown(&self.new))
    }
}

/// Copies the fields whose columns the file lacks from the existing record, and returns the others
/// that differ. A column has the name of its field unless another is given.
macro_rules! compare {
    ($line:expr, $existing:expr, $wanted:expr, $($field:ident $(= $column:literal)?),+) => {{
        let mut differences = Vec::new();
        $(
            let column = [$($column,)? stringify!($field)][0];
            if $line.left_out.contains(&column) {
                $wanted.$field.clone_from(&$existing.$field);
            } else if $existing.$field != $wanted.$field {
                let (old, new) = (json!($existing.$field), json!($wanted.$field));
                differences.push(Difference { column, old, new });
            }
        )+
        differences
    }};
}

/// Compares a line with the existing record. `reason` is the reason for changing a case.
pub fn step(line: &Planned, existing: Option<&Record>, reason: &str) -> Step {
    let mut command = line.command.clone();
    let Some(existing) = existing else { return Step::Add(command.into()) };
    let differences = match (&mut command, existing) {
        (RecordsCommand::UpdateOrgUnit(wanted), Record::OrgUnit(it)) => {
            if !compare!(line, it, wanted.org_unit, parent).is_empty() {
                let current = match &it.parent {
                    Some(parent) => format!("the parent is {parent}"),
                    None => "the unit is an agency".to_owned(),
                };
                let reason = format!("{current}, which cannot change");
                return cannot(line, "parent", FaultKind::Immutable.because(reason));
            }
            compare!(line, it, wanted.org_unit, title, active)
        }
        (RecordsCommand::UpdatePerson(wanted), Record::Person(it)) => {
            compare!(
                line,
                it,
                wanted.person,
                title,
                role,
                org_unit = "unit",
                certificate_no,
                clearance,
                active
            )
        }
        (RecordsCommand::UpdateRecorder(wanted), Record::Recorder(it)) => {
            compare!(
                line,
                it,
                wanted.recorder,
                model,
                org_unit = "unit",
                signing_key,
                issued_to,
                active
            )
        }
        (RecordsCommand::UpdateStation(wanted), Record::Station(it)) => {
            compare!(line, it, wanted.station, org_unit = "unit", active)
        }
        (RecordsCommand::CreateCase(wanted), Record::Case(it)) => {
            return case_step(line, wanted, it, reason);
        }
        (_, other) => {
            let reason = format!("the record is a {}", other.kind());
            return cannot(line, "id", FaultKind::Other.because(reason));
        }
    };
    match differences.is_empty() {
        true => Step::Same,
        false => Step::Change { commands: vec![command], differences },
    }
}

fn cannot(line: &Planned, column: &str, fault: Fault) -> Step {
    Step::Cannot(fault.at(line.line, Some(column)))
}

/// Changes the fields of a case that can change.
fn case_step(line: &Planned, wanted: &mut CreateCase, existing: &Case, reason: &str) -> Step {
    let fixed = compare!(line, existing, wanted, case_type, org_unit = "unit", classification);
    if let Some(Difference { column, old, .. }) = fixed.first() {
        let current = old.as_str().unwrap_or_default();
        let reason = format!("the case is {current}, which an import cannot change");
        return cannot(line, column, FaultKind::Immutable.because(reason));
    }
    keep_order(&mut wanted.officers, &existing.officers);
    keep_order(&mut wanted.parties, &existing.parties);
    let differences =
        compare!(line, existing, wanted, title, location, custodian, officers, parties);
    if let Some(removed) = differences.iter().find(|it| it.new.is_null()) {
        let fault = FaultKind::NotRemovable.because("the case has one, which cannot be removed");
        return cannot(line, removed.column, fault);
    }
    // A cell that was left empty by mistake must not remove them all.
    if wanted.parties.is_empty() && !existing.parties.is_empty() {
        let fault = FaultKind::Empty.because("is empty, but the case has parties");
        return cannot(line, "parties", fault);
    }
    if differences.is_empty() {
        return Step::Same;
    }
    let (case, reason) = (wanted.case.clone(), reason.to_owned());
    let loses_party = !lacking(&existing.parties, &wanted.parties).is_empty();
    let changed = |column, value: Option<&String>| {
        value.filter(|_| differences.iter().any(|it| it.column == column)).cloned()
    };
    let update = UpdateCase {
        case: case.clone(),
        title: changed("title", wanted.title.as_ref()),
        location: changed("location", wanted.location.as_ref()),
        custodian: changed("custodian", Some(&wanted.custodian)),
        add_officers: lacking(&wanted.officers, &existing.officers),
        remove_officers: lacking(&existing.officers, &wanted.officers),
        add_parties: if loses_party {
            Vec::new()
        } else {
            lacking(&wanted.parties, &existing.parties)
        },
        reason: reason.clone(),
    };
    let mut commands = Vec::new();
    if !loses_party || differences.len() > 1 {
        commands.push(update.into());
    }
    if loses_party {
        commands.push(SetCaseParties { case, parties: wanted.parties.clone(), reason }.into());
    }
    Step::Change { commands, differences }
}

/// Another order of the same items is no change.
fn keep_order<T: Clone + PartialEq>(wanted: &mut Vec<T>, existing: &[T]) {
    if lacking(wanted, existing).is_empty() && lacking(existing, wanted).is_empty() {
        *wanted = existing.to_vec();
    }
}

/// Returns the items of `these` that `those` lacks, each once.
fn lacking<T: Clone + PartialEq>(these: &[T], those: &[T]) -> Vec<T> {
    let mut lacking = Vec::new();
    for it in these {
        if !those.contains(it) && !lacking.contains(it) {
            lacking.push(it.clone());
        }
    }
    lacking
}
