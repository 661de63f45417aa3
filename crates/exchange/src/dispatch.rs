//! Reads a dispatch list from a CSV file or a workbook. `docs/reference/filing.md` describes its columns.

use std::fmt;

use custos_core::{
    Timestamp,
    filing::{DispatchLine, LINES_MAX},
    text::split_list,
};

use crate::{
    Times,
    import::{
        Fault, FaultKind as Kind, damage,
        sheet::{Layout, Sheet},
        spellings,
    },
    table::{Row, one_line},
};

/// The columns with their other headings. The first four are required.
const COLUMNS: [(&str, &str); 7] = [
    ("officer", "officers certificate_no badge badge_id 执法证号 执法人员 警号"),
    ("from", "start start_time dispatched dispatch_time 开始时间 出警时间 派警时间"),
    ("until", "to end end_time cleared clear_time 结束时间"),
    ("case", "case_id case_no case_number 案件编号 案号"),
    ("date", "日期"),
    ("stage", "环节 阶段"),
    ("reference", "event event_id incident 警情编号 任务编号"),
];
/// Lines of one officer that are closer than this can match the same recording.
const NEAR_SECONDS: u64 = 2 * 3600;

/// The content of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DispatchList {
    /// One for each officer of each valid line, with the number of that line.
    pub lines: Vec<(u64, DispatchLine)>,
    /// All errors, in order of line.
    pub faults: Vec<Fault>,
    /// What was ignored or looks wrong, but does not prevent the import.
    pub warnings: Vec<Fault>,
}

struct Columns;

impl Layout for Columns {
    fn columns(&self) -> Vec<&str> {
        COLUMNS.iter().map(|it| it.0).collect()
    }

    fn required(&self) -> Vec<&str> {
        self.columns()[..4].to_vec()
    }

    fn column(&self, heading: &str) -> Option<&str> {
        COLUMNS
            .iter()
            .find(|(name, others)| spellings::is_heading(heading, name, others))
            .map(|it| it.0)
    }
}

impl fmt::Display for Columns {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a dispatch list")
    }
}

/// Parses a file, or the named sheet of a workbook.
///
/// # Errors
/// The file has no table.
pub fn read(file: &[u8], sheet: Option<&str>, times: &Times) -> Result<DispatchList, Fault> {
    let (sheet, mut plan) = Sheet::open(&Columns, file, sheet)?;
    let mut lines = Vec::new();
    if let Some(sheet) = &sheet {
        for row in &sheet.rows {
            // Dispatch systems also list events that go on, or that have led to no case.
            if let Some(column) = ["case", "until"].iter().find(|it| sheet.cell(row, it).is_none())
            {
                let reason = format!("is ignored, because `{column}` is empty");
                plan.warnings.push(Kind::OpenEvent.because(reason).at(row.number, None));
                continue;
            }
            let cells = Cells { sheet, row, times };
            match cells.lines() {
                Ok(found) => {
                    plan.warnings.extend(cells.doubts(found[0].from));
                    lines.extend(found.into_iter().map(|it| (row.number, it)));
                }
                Err(fault) => plan.faults.push(fault),
            }
        }
    }
    plan.faults.sort_by_key(|it| it.line);
    Ok(DispatchList { lines, faults: plan.faults, warnings: plan.warnings })
}

struct Cells<'a> {
    sheet: &'a Sheet,
    row: &'a Row,
    times: &'a Times,
}

impl Cells<'_> {
    fn fault(&self, column: &str, fault: Fault) -> Fault {
        fault.at(self.row.number, Some(column))
    }

    fn empty(&self, column: &str) -> Fault {
        self.fault(column, Kind::Empty.because("is empty"))
    }

    fn id(&self, column: &str) -> Result<Option<&str>, Fault> {
        let Some(cell) = self.sheet.cell(self.row, column) else { return Ok(None) };
        match cell.damage.or(damage::of_text(&cell.text)).or(damage::of_id(&cell.text)) {
            Some(harm) => Err(self.fault(column, harm.fault(&cell.text))),
            None => Ok(Some(&cell.text)),
        }
    }

    /// Returns the start of the day in the column `date`.
    fn day(&self) -> Result<Option<Timestamp>, Fault> {
        let Some(cell) = self.sheet.cell(self.row, "date") else { return Ok(None) };
        let text = cell.date.as_ref().unwrap_or(&cell.text);
        let day = self.times.parse(text).map_err(|it| Kind::Time.because(it).quoting([text]));
        Ok(Some(day.map_err(|it| self.fault("date", it))?.since))
    }

    /// Reads a moment. A time of day means the first such time from `earliest` on.
    fn time(
        &self,
        column: &str,
        earliest: impl FnOnce() -> Result<Option<Timestamp>, Fault>,
    ) -> Result<Timestamp, Fault> {
        let cell = self.sheet.cell(self.row, column).ok_or_else(|| self.empty(column))?;
        let text = cell.date.as_ref().unwrap_or(&cell.text);
        let error = match self.times.parse(text) {
            // A workbook stores midnight as a day.
            Ok(it) if it.since == it.until || cell.date.is_some() => return Ok(it.since),
            Ok(_) => {
                return Err(self.fault(column, Kind::Time.of_value(text, "has no time of day")));
            }
            Err(error) => Kind::Time.because(error).quoting([text]),
        };
        if !Times::is_time_of_day(text) {
            return Err(self.fault(column, error));
        }
        let no_day = || Kind::NoDay.of_value(text, "has no day; add it, or a column `date`");
        let earliest = earliest()?.ok_or_else(|| self.fault(column, no_day()))?;
        self.times.first_from(earliest, text).ok_or_else(|| self.fault(column, error))
    }

    fn doubts(&self, from: Timestamp) -> impl Iterator<Item = Fault> {
        ["from", "until"].into_iter().filter_map(move |column| {
            let cell = self.sheet.cell(self.row, column)?;
            let text = cell.date.as_ref().unwrap_or(&cell.text);
            let of_hour = self.times.doubt_of_hour(text).map(|it| Kind::Other.of_value(text, it));
            let of_end = || self.times.doubt_of_end(from, text).filter(|_| column == "until");
            let doubt =
                of_hour.or_else(|| Some(Kind::NextDay.because(of_end()?).quoting([text])))?;
            Some(self.fault(column, doubt))
        })
    }

    fn lines(&self) -> Result<Vec<DispatchLine>, Fault> {
        let from = self.time("from", || self.day())?;
        let until = self.time("until", || Ok(Some(from)))?;
        let stage =
            self.id("stage")?.map(|it| spellings::value(it).to_lowercase().parse()).transpose();
        let line = DispatchLine {
            officer: String::new(),
            from,
            until,
            case: self.id("case")?.unwrap_or_default().to_owned(),
            stage: stage.map_err(|it: custos_core::UnknownName| {
                self.fault("stage", Kind::UnknownValue.because(&it).quoting([&it.given]))
            })?,
            reference: self.id("reference")?.map(one_line),
        };
        let officers = split_list(self.id("officer")?.unwrap_or_default());
        let lines: Vec<_> =
            officers.map(|it| DispatchLine { officer: it.to_owned(), ..line.clone() }).collect();
        if lines.is_empty() { Err(self.empty("officer")) } else { Ok(lines) }
    }
}

/// Divides lines into the parts for single commands, each a list of groups. The lines of a group can
/// match the same evidence, so they must arrive together: otherwise the first would assign it.
#[must_use]
pub fn batches(mut lines: Vec<DispatchLine>) -> Vec<Vec<Vec<DispatchLine>>> {
    lines.sort_by(|a, b| (&a.officer, a.from).cmp(&(&b.officer, b.from)));
    let mut groups: Vec<Vec<DispatchLine>> = Vec::new();
    for line in lines {
        let is_near = |it: &DispatchLine| {
            it.officer == line.officer && line.from < it.until.plus_seconds(NEAR_SECONDS)
        };
        match groups.last_mut().filter(|it| it.len() < LINES_MAX && it.iter().any(is_near)) {
            Some(group) => group.push(line),
            None => groups.push(vec![line]),
        }
    }
    let mut batches: Vec<Vec<Vec<_>>> = Vec::new();
    for group in groups {
        match batches.last_mut().filter(|it| it.iter().flatten().count() + group.len() <= LINES_MAX)
        {
            Some(batch) => batch.push(group),
            None => batches.push(vec![group]),
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use jiff::tz::{TimeZone, offset};

    use super::*;

    fn parse(text: &str, format: Option<&str>) -> DispatchList {
        let times = Times { zone: TimeZone::fixed(offset(8)), format: format.map(str::to_owned) };
        read(text.as_bytes(), None, &times).expect("a table")
    }

    fn night(officer: &str) -> DispatchLine {
        let [from, until] =
            ["2026-04-17T15:30:00Z", "2026-04-17T16:15:00Z"].map(|it| it.parse().expect("a time"));
        DispatchLine {
            officer: officer.into(),
            from,
            until,
            case: "C-1".into(),
            stage: None,
            reference: None,
        }
    }

    #[test]
    fn a_dispatch_is_read_as_offices_write_it() {
        for (text, format) in [
            ("officer,from,until,case\n007;008,2026-04-17 23:30,2026-04-17T16:15:00Z,C-1\n", None),
            (
                "派警记录\n案号\t警号\t出警时间\t结束时间\nC-1\t007、008\t2026年4月17日 23:30\t2026/4/18 0:15\n",
                None,
            ),
            (
                "Date;Badge ID;Start;End;Case number\r\n2026-04-17;007, 008;23:30:00;00:15:00;C-1\r\n2026-04-17;9;8:00;9:00;\r\n",
                None,
            ),
            (
                "officer,from,until,case\n007;008,4/17/2026 11:30 PM,12:15 AM,C-1\n",
                Some("%m/%d/%Y %I:%M %p"),
            ),
        ] {
            let list = parse(text, format);
            assert_eq!(list.faults, [], "{text}");
            assert_eq!(
                Vec::from_iter(list.lines.into_iter().map(|it| it.1)),
                [night("007"), night("008")],
                "{text}"
            );
        }
    }

    #[test]
    fn a_dispatch_that_would_need_a_guess_is_a_fault() {
        for (line, expected) in [
            ("1,04/05/2026 08:00,09:00,C", "--time-format"),
            ("1,08:00,09:00,C", "has no day"),
            ("1,2026-04-17,2026-04-18,C", "has no time of day"),
            ("1,2026-04-17 08:00,15,C", "until"),
            ("1.1E+5,2026-04-17 08:00,09:00,C", "rounded"),
            (",2026-04-17 08:00,09:00,C", "officer: is empty"),
        ] {
            let faults = parse(&format!("officer,from,until,case\n{line}\n"), None).faults;
            assert!(
                matches!(&faults[..], [it] if it.to_string().contains(expected)),
                "{line}: {faults:?}"
            );
        }
    }

    #[test]
    fn an_end_that_moves_to_the_next_day_and_far_away_gives_a_warning() {
        for (period, warnings) in [
            ("08:30:20,08:30", 1),
            ("12:30,1:15", 1),
            ("20:00,08:00", 0),
            ("06:00,23:00", 0),
            ("12:30,2026-04-18 01:15", 0),
        ] {
            let list =
                parse(&format!("officer,from,until,case\n1;2,2026-04-17 {period},C\n"), None);
            assert_eq!((list.lines.len(), list.warnings.len()), (2, warnings), "{period}");
        }
    }

    #[test]
    fn overlapping_dispatches_stay_in_one_command() {
        let batches = batches((0..150).map(|it| night(&(it % 50).to_string())).collect());
        assert_eq!(Vec::from_iter(batches.iter().map(|it| it.concat().len())), [99, 51]);
    }

    #[test]
    fn each_heading_of_a_dispatch_list_is_documented() {
        let manual = include_str!("../../../docs/reference/filing.md");
        for (name, others) in COLUMNS {
            for other in others.split(' ') {
                assert_eq!(Columns.column(other), Some(name));
                assert!(manual.contains(other), "{other}");
            }
        }
    }
}
