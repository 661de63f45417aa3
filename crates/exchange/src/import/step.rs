//! Compares a planned line with the existing record.

use custos_core::records::{
    Case, CreateCase, Party, Record, RecordsCommand, UpdateCase, UpdateOrgUnit, UpdatePerson,
    UpdateRecorder, UpdateStation,
};

use super::{Fault, Planned};

/// What to do for one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Create the record.
    Add(RecordsCommand),
    /// Change the columns that differ.
    Change {
        /// Makes the change.
        command: RecordsCommand,
        /// The columns that differ.
        columns: Vec<&'static str>,
    },
    /// The record is the same.
    Same,
    /// The record differs in a field that cannot change.
    Cannot(Fault),
}

/// Returns the columns whose fields differ. A column has the name of its field unless another is
/// given.
macro_rules! differing {
    ($existing:expr, $wanted:expr, $($field:ident $(= $column:literal)?),+) => {{
        let mut columns: Vec<&'static str> = Vec::new();
        $(if $existing.$field != $wanted.$field {
            columns.push([$($column,)? stringify!($field)][0]);
        })+
        columns
    }};
}

/// Compares a line with the existing record. `reason` is the reason for changing a case.
pub fn step(planned: &Planned, existing: Option<&Record>, reason: &str) -> Step {
    let Some(existing) = existing else { return Step::Add(planned.command.clone()) };
    let columns = match (&planned.command, existing) {
        (
            RecordsCommand::UpdateOrgUnit(UpdateOrgUnit { org_unit: wanted }),
            Record::OrgUnit(it),
        ) => {
            if it.parent != wanted.parent {
                let current = match &it.parent {
                    Some(parent) => format!("the parent is {parent}"),
                    None => "the unit is an agency".to_owned(),
                };
                let reason = format!("{current}, which cannot change");
                return Step::Cannot(Fault::new(planned.line, Some("parent"), reason));
            }
            differing!(it, wanted, title, active)
        }
        (RecordsCommand::UpdatePerson(UpdatePerson { person: wanted }), Record::Person(it)) => {
            differing!(
                it,
                wanted,
                title,
                role,
                org_unit = "unit",
                certificate_no,
                clearance,
                active
            )
        }
        (RecordsCommand::UpdateRecorder(UpdateRecorder { recorder }), Record::Recorder(it)) => {
            differing!(it, recorder, model, org_unit = "unit", signing_key, issued_to, active)
        }
        (RecordsCommand::UpdateStation(UpdateStation { station }), Record::Station(it)) => {
            differing!(it, station, org_unit = "unit", active)
        }
        (RecordsCommand::CreateCase(wanted), Record::Case(it)) => {
            return case_step(planned.line, wanted, it, reason);
        }
        (_, other) => {
            let reason = format!("the record is a {}", other.kind());
            return Step::Cannot(Fault::new(planned.line, Some("id"), reason));
        }
    };
    match columns.is_empty() {
        true => Step::Same,
        false => Step::Change { command: planned.command.clone(), columns },
    }
}

/// Changes the fields of a case that can change.
fn case_step(line: u64, wanted: &CreateCase, existing: &Case, reason: &str) -> Step {
    let cannot = |column, reason: String| Step::Cannot(Fault::new(line, Some(column), reason));
    let fixed = differing!(existing, wanted, case_type, org_unit = "unit", classification);
    if let Some(column) = fixed.first() {
        let current = match *column {
            "case_type" => existing.case_type.to_string(),
            "unit" => existing.org_unit.clone(),
            _ => existing.classification.to_string(),
        };
        return cannot(column, format!("the case is {current}, which an import cannot change"));
    }
    for (column, old, new) in [
        ("title", &existing.title, &wanted.title),
        ("location", &existing.location, &wanted.location),
    ] {
        if old.is_some() && new.is_none() {
            return cannot(column, "the case has one, which cannot be removed".to_owned());
        }
    }
    let gone = lacking(&existing.parties, &wanted.parties);
    if let Some(Party { name, role }) = gone.first() {
        return cannot("parties", format!("{name}={role} cannot be removed"));
    }
    let mut columns = differing!(existing, wanted, title, location, custodian);
    let add_officers = lacking(&wanted.officers, &existing.officers);
    let remove_officers = lacking(&existing.officers, &wanted.officers);
    let add_parties = lacking(&wanted.parties, &existing.parties);
    if !add_officers.is_empty() || !remove_officers.is_empty() {
        columns.push("officers");
    }
    if !add_parties.is_empty() {
        columns.push("parties");
    }
    if columns.is_empty() {
        return Step::Same;
    }
    let changed =
        |column, value: &Option<String>| value.clone().filter(|_| columns.contains(&column));
    let command = UpdateCase {
        case: wanted.case.clone(),
        title: changed("title", &wanted.title),
        location: changed("location", &wanted.location),
        custodian: changed("custodian", &Some(wanted.custodian.clone())),
        add_officers,
        remove_officers,
        add_parties,
        reason: reason.to_owned(),
    };
    Step::Change { command: command.into(), columns }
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
