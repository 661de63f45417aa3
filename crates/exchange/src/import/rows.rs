//! Converts lines to commands.

use std::{collections::HashMap, str::FromStr};

use custos_core::{
    UnknownName,
    limits::{CASE_BYTES_MAX, CASE_OFFICERS_MAX, CASE_PARTIES_MAX, ID_BYTES_MAX, TITLE_BYTES_MAX},
    records::{
        Classification, CreateCase, OrgUnit, Party, Person, Recorder, RecordsCommand, Station,
        UpdateOrgUnit, UpdatePerson, UpdateRecorder, UpdateStation,
    },
    text,
};

use super::{Fault, FaultKind as Kind, ImportKind, Plan, Planned, damage, sheet::Sheet, spellings};
use crate::table;

/// The columns with one ID or number.
const IDS: [&str; 6] = ["id", "parent", "unit", "certificate_no", "issued_to", "custodian"];
const LISTS: [&str; 2] = ["officers", "parties"];

pub(super) fn add_commands(kind: ImportKind, sheet: &Sheet, plan: &mut Plan) {
    let left_out: Vec<_> = kind.columns().iter().copied().filter(|it| !sheet.has(it)).collect();
    let mut lines_by_id: HashMap<&str, u64> = HashMap::new();
    for cells in &sheet.rows {
        let before = plan.faults.len();
        let mut row = Row { sheet, cells, plan };
        kind.columns().iter().for_each(|column| row.check(kind, column));
        let (line, id, command) = (cells.number, row.cell("id"), row.command(kind));
        let first = *lines_by_id.entry(id).or_insert(line);
        if first != line {
            row.fault("id", Kind::RepeatedLine.because(format!("{id} is already on line {first}")));
        }
        if let Some(command) = command.filter(|_| plan.faults.len() == before) {
            plan.commands.push(Planned {
                line,
                id: id.to_owned(),
                command,
                left_out: left_out.clone(),
            });
        }
    }
}

/// Reads the cells of a line. Invalid cells are reported and return `None`.
struct Row<'s, 'p> {
    sheet: &'s Sheet,
    cells: &'s table::Row,
    plan: &'p mut Plan,
}

impl<'s> Row<'s, '_> {
    fn command(&mut self, kind: ImportKind) -> Option<RecordsCommand> {
        match kind {
            ImportKind::Units => self.org_unit().map(|org_unit| UpdateOrgUnit { org_unit }.into()),
            ImportKind::Persons => self.person().map(|person| UpdatePerson { person }.into()),
            ImportKind::Recorders => {
                self.recorder().map(|recorder| UpdateRecorder { recorder }.into())
            }
            ImportKind::Stations => self.station().map(|station| UpdateStation { station }.into()),
            ImportKind::Cases => self.case().map(RecordsCommand::from),
        }
    }

    // These methods read all cells before they return, so that every invalid cell is reported.
    fn org_unit(&mut self) -> Option<OrgUnit> {
        let (id, title) = (self.text("id"), self.text("title"));
        let parent = self.optional("parent");
        let active = self.active();
        Some(OrgUnit { id: id?, title: title?, parent, active: active? })
    }

    fn person(&mut self) -> Option<Person> {
        let (id, title) = (self.text("id"), self.optional("title"));
        let (role, org_unit) = (self.name("role"), self.text("unit"));
        let certificate_no = self.optional("certificate_no");
        let (clearance, active) = (self.classification("clearance"), self.active());
        Some(Person {
            id: id?,
            title,
            role: role?,
            org_unit: org_unit?,
            certificate_no,
            clearance: clearance?,
            active: active?,
        })
    }

    fn recorder(&mut self) -> Option<Recorder> {
        let (id, model, org_unit) = (self.text("id"), self.optional("model"), self.text("unit"));
        let (signing_key, issued_to) = (self.optional("signing_key"), self.optional("issued_to"));
        let active = self.active();
        Some(Recorder {
            id: id?,
            model,
            org_unit: org_unit?,
            signing_key,
            issued_to,
            active: active?,
        })
    }

    fn station(&mut self) -> Option<Station> {
        let (id, org_unit, active) = (self.text("id"), self.text("unit"), self.active());
        Some(Station { id: id?, org_unit: org_unit?, active: active? })
    }

    fn case(&mut self) -> Option<CreateCase> {
        let (case, case_type, org_unit) =
            (self.text("id"), self.name("case_type"), self.text("unit"));
        let (title, location) = (self.optional("title"), self.optional("location"));
        let (officers, parties) = (self.officers(), self.parties());
        let custodian = self.text("custodian");
        let classification = self.classification("classification");
        Some(CreateCase {
            case: case?,
            case_type: case_type?,
            org_unit: org_unit?,
            title,
            location,
            officers,
            parties: parties?,
            custodian: custodian?,
            classification: classification?,
        })
    }

    /// Reports the first fault of a cell.
    fn fault(&mut self, column: &'static str, fault: Fault) {
        let line = self.cells.number;
        let mut of_line = self.plan.faults.iter().rev().take_while(|it| it.line == line);
        if !of_line.any(|it| it.column.as_deref() == Some(column)) {
            self.plan.faults.push(fault.at(line, Some(column)));
        }
    }

    fn cell(&self, column: &'static str) -> &'s str {
        let text = self.sheet.cell(self.cells, column).map_or("", |it| &it.text);
        // An apostrophe tells a spreadsheet that a number is text.
        let is_id = IDS.contains(&column) || column == "officers";
        text.strip_prefix('\'').filter(|it| is_id && !it.ends_with('\'')).unwrap_or(text)
    }

    /// Reports a cell that is damaged or too long.
    fn check(&mut self, kind: ImportKind, column: &'static str) {
        let Some(cell) = self.sheet.cell(self.cells, column) else { return };
        let (text, is_id, is_list) =
            (self.cell(column), IDS.contains(&column), LISTS.contains(&column));
        if text.contains(|c: char| c.is_control() && !(is_list && matches!(c, '\n' | '\r'))) {
            let reason = "has an end of line or another control character";
            self.fault(column, Kind::ControlCharacter.because(reason));
        }
        let bytes_max = match column {
            "id" if kind == ImportKind::Cases => CASE_BYTES_MAX,
            _ if is_id => ID_BYTES_MAX,
            _ if is_list => usize::MAX,
            _ => TITLE_BYTES_MAX,
        };
        self.check_len(column, text, bytes_max);
        let id =
            Some(text).filter(|it| (is_id || column == "officers") && it.len() <= CASE_BYTES_MAX);
        if let Some(what) = cell.damage.or(damage::of_text(text)).or(id.and_then(damage::of_id)) {
            self.fault(column, what.fault(text));
        } else if let Some(what) = id
            .and_then(damage::doubt_of_id)
            .or(damage::doubt_of_text(text))
            .or(damage::doubt_of_truth(column, text))
            .or(cell.doubt)
        {
            self.plan.warnings.push(what.doubt(text).at(self.cells.number, Some(column)));
        }
    }

    fn check_len(&mut self, column: &'static str, text: &str, bytes_max: usize) {
        if text.len() > bytes_max {
            let what = format!("is {} bytes; must be at most {bytes_max}", text.len());
            self.fault(column, Kind::TooLong.of_value(text, what));
        }
    }

    fn check_count(&mut self, column: &'static str, count: usize, items_max: usize) {
        if count > items_max {
            let reason = format!("has {count} items; must have at most {items_max}");
            self.fault(column, Kind::TooLong.because(reason));
        }
    }

    fn optional(&self, column: &'static str) -> Option<String> {
        Some(self.cell(column)).filter(|text| !text.is_empty()).map(str::to_owned)
    }

    fn text(&mut self, column: &'static str) -> Option<String> {
        let text = self.optional(column);
        if text.is_none() {
            self.fault(column, Kind::Empty.because("is empty"));
        }
        text
    }

    fn name<T: FromStr<Err = UnknownName>>(&mut self, column: &'static str) -> Option<T> {
        let name = self.text(column)?;
        let parsed = spellings::value(&name).parse().or_else(|_| name.parse());
        let unknown = |error: UnknownName| Kind::UnknownValue.because(error).quoting([&name]);
        parsed.map_err(|error| self.fault(column, unknown(error))).ok()
    }

    fn classification(&mut self, column: &'static str) -> Option<Classification> {
        match self.cell(column).is_empty() {
            true => Some(Classification::Ordinary),
            false => self.name(column),
        }
    }

    fn active(&mut self) -> Option<bool> {
        let text = self.cell("active");
        match spellings::value(text) {
            "" | "yes" => Some(true),
            "no" => Some(false),
            _ => {
                let fault = Kind::UnknownValue.of_value(text, "is not one of yes, no, true, false");
                self.fault("active", fault);
                None
            }
        }
    }

    fn officers(&mut self) -> Vec<String> {
        let text = self.cell("officers");
        let numbers = || text::split_list(text).flat_map(str::split_whitespace);
        self.check_count("officers", numbers().count(), CASE_OFFICERS_MAX);
        let numbers: Vec<_> = numbers().take(CASE_OFFICERS_MAX).map(str::to_owned).collect();
        numbers.iter().for_each(|it| self.check_len("officers", it, ID_BYTES_MAX));
        numbers
    }

    fn parties(&mut self) -> Option<Vec<Party>> {
        let parties = text::split_parties(self.cell("parties"));
        let parties = parties.map_err(|error| Kind::NoParty.because(&error).quoting([&error.0]));
        let parties = parties.map_err(|fault| self.fault("parties", fault)).ok()?;
        self.check_count("parties", parties.len(), CASE_PARTIES_MAX);
        for Party { name, role } in &parties {
            self.check_len("parties", name, TITLE_BYTES_MAX);
            self.check_len("parties", role, ID_BYTES_MAX);
        }
        for party in parties.iter().take(CASE_PARTIES_MAX) {
            let Some(doubt) = text::doubt_of_party(party) else { continue };
            let entry = format!("{}={}", party.name, party.role);
            let warning = Kind::Other.because(doubt).quoting([entry]);
            self.plan.warnings.push(warning.at(self.cells.number, Some("parties")));
        }
        Some(parties)
    }
}
