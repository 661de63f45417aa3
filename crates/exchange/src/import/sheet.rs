//! A CSV file as lines of named cells.

use csv::{Position, ReaderBuilder, StringRecord};

use super::{Fault, names};

/// A file with the expected columns.
pub(super) struct Sheet {
    /// Index of each expected column in the file.
    indexes: Vec<usize>,
    columns: &'static [&'static str],
    lines: Vec<Line>,
}

struct Line {
    number: u64,
    cells: StringRecord,
}

/// The cells of a line.
#[derive(Clone, Copy)]
pub(super) struct Cells<'s> {
    sheet: &'s Sheet,
    line: &'s Line,
}

impl Sheet {
    /// Reads a file. Reports invalid lines and leaves them out. Returns `None` if the header is
    /// invalid.
    pub(super) fn read(
        columns: &'static [&'static str],
        text: &str,
        faults: &mut Vec<Fault>,
    ) -> Option<Self> {
        let mut lines = lines_of(text, faults).into_iter();
        let Some(header) = lines.next() else {
            let reason =
                format!("the file is empty; columns are {}", names(columns.iter().copied()));
            faults.push(Fault::new(1, None, reason));
            return None;
        };
        let indexes = indexes_of(columns, &header, faults)?;
        let expected = header.cells.len();
        let lines = lines.filter(|line| {
            let count = line.cells.len();
            if count != expected {
                let cells = if count == 1 { "cell" } else { "cells" };
                let is_open = line.cells.iter().any(|cell| cell.contains('\n'));
                let hint = if is_open { "; a quote may not be closed" } else { "" };
                let reason = format!("has {count} {cells}, the first line has {expected}{hint}");
                faults.push(Fault::new(line.number, None, reason));
            }
            count == expected
        });
        Some(Self { indexes, columns, lines: lines.collect() })
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = Cells<'_>> {
        self.lines.iter().map(|line| Cells { sheet: self, line })
    }
}

impl<'s> Cells<'s> {
    pub(super) fn line(self) -> u64 {
        self.line.number
    }

    /// Returns the text of a column without surrounding spaces.
    ///
    /// # Panics
    /// If the kind has no such column.
    pub(super) fn text(self, column: &'static str) -> &'s str {
        let index = self.sheet.columns.iter().position(|name| *name == column);
        let index = self.sheet.indexes[index.expect("a column of this kind")];
        self.line.cells.get(index).unwrap_or_default().trim()
    }

    /// Returns the first column with a control character, which texts cannot have.
    pub(super) fn with_control_character(self) -> Option<&'static str> {
        let cell = |index: usize| self.line.cells.get(index).unwrap_or_default();
        let mut columns = self.sheet.columns.iter().zip(&self.sheet.indexes);
        let found = columns.find(|(_, index)| cell(**index).contains(char::is_control));
        found.map(|(name, _)| *name)
    }
}

/// Returns all lines that are not blank.
fn lines_of(text: &str, faults: &mut Vec<Fault>) -> Vec<Line> {
    // The reader counts only line feeds.
    let text =
        text.strip_prefix('\u{feff}').unwrap_or(text).replace("\r\n", "\n").replace('\r', "\n");
    let mut reader =
        ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text.as_bytes());
    // A record starts with the blank lines before it.
    let number = |start: Option<&Position>| {
        let (line, offset) = start.map_or((1, 0), |it| (it.line(), it.byte()));
        let rest = text.as_bytes().iter().skip(usize::try_from(offset).unwrap_or(usize::MAX));
        line + rest.take_while(|byte| **byte == b'\n').count() as u64
    };
    let mut lines = Vec::new();
    for record in reader.records() {
        match record {
            Ok(cells) if cells.iter().all(|cell| cell.trim().is_empty()) => {}
            Ok(cells) => lines.push(Line { number: number(cells.position()), cells }),
            Err(error) => {
                let reason = format!("cannot be read: {error}");
                faults.push(Fault::new(number(error.position()), None, reason));
            }
        }
    }
    lines
}

fn indexes_of(
    columns: &'static [&'static str],
    header: &Line,
    faults: &mut Vec<Fault>,
) -> Option<Vec<usize>> {
    let before = faults.len();
    let line = header.number;
    let given: Vec<&str> = header.cells.iter().map(str::trim).collect();
    for (index, name) in given.iter().enumerate() {
        let reason = if !columns.contains(name) {
            format!("no such column; columns are {}", names(columns.iter().copied()))
        } else if given[..index].contains(name) {
            "appears twice".to_owned()
        } else {
            continue;
        };
        let name: String = name.chars().filter(|c| !c.is_control()).take(80).collect();
        faults.push(Fault::new(line, Some(&name), reason));
    }
    let mut indexes = Vec::new();
    for column in columns {
        match given.iter().position(|name| name == column) {
            Some(index) => indexes.push(index),
            None => faults.push(Fault::new(line, Some(column), "the column is missing")),
        }
    }
    (faults.len() == before).then_some(indexes)
}
