//! Reads the rows of a table from a text file or an Excel workbook. It knows nothing of what the
//! columns mean.

mod delimited;
mod fault;
mod number_format;
mod workbook;
mod xml;

use custos_core::text::{self, TwoReadings, quoted};

pub(crate) use fault::Damage;
pub use fault::{Fault, FaultKind};

/// The header is one of the first rows.
pub(crate) const HEADER_ROWS_MAX: usize = 50;
/// Most cells of a file that are not empty.
const CELLS_MAX: usize = 5_000_000;

#[derive(Debug, thiserror::Error)]
#[error("has more than 5,000,000 cells or 256 MiB of text; divide it")]
struct TooLarge;

/// A text file, or one sheet of a workbook.
#[derive(Debug, Default)]
pub(crate) struct Table {
    /// Empty for a text file.
    pub(crate) name: String,
    /// The rows that are not empty.
    pub(crate) rows: Vec<Row>,
    /// What the user should check.
    pub(crate) warnings: Vec<Fault>,
}

#[derive(Debug, Default)]
pub(crate) struct Row {
    /// First line, from 1.
    pub(crate) number: u64,
    /// In a text file, the number of cells including the empty ones.
    pub(crate) width: Option<usize>,
    /// A quote is not closed, or closed only by one that was meant to open another cell.
    pub(crate) has_open_quote: bool,
    /// The cells that are not empty, from left to right.
    pub(crate) cells: Vec<Cell>,
}

#[derive(Debug, Clone)]
pub(crate) struct Cell {
    /// From 0.
    pub(crate) column: usize,
    pub(crate) text: String,
    /// Why the text may not be what was typed.
    pub(crate) damage: Option<Damage>,
    /// Like `damage`, but the text can also be right.
    pub(crate) doubt: Option<Damage>,
    /// What a cell of a workbook means if it is formatted as a date or time: `2026-04-17 08:30:00`.
    pub(crate) date: Option<String>,
}

impl Row {
    pub(crate) fn cell(&self, column: usize) -> Option<&Cell> {
        self.cells.binary_search_by_key(&column, |it| it.column).ok().map(|at| &self.cells[at])
    }

    /// Appends a cell without the spaces and invisible marks that copying leaves around it, and
    /// with ordinary spaces for no-break spaces.
    fn push(
        &mut self,
        column: usize,
        text: &str,
        damage: Option<Damage>,
        doubt: Option<Damage>,
        date: Option<String>,
    ) {
        let text = text.trim_matches(|c: char| {
            c.is_whitespace()
                || matches!(c, '\u{200b}' | '\u{200e}' | '\u{202a}'..='\u{202d}' | '\u{feff}')
        });
        if !text.is_empty() || damage.is_some() {
            self.cells.push(Cell {
                column,
                text: text.replace('\u{a0}', " "),
                damage,
                doubt,
                date,
            });
        }
    }
}

/// Reads all tables of a file. `rate` tells how much a row looks like the header, which decides the
/// separator. The error says what to do.
pub(crate) fn read(bytes: &[u8], rate: &dyn Fn(&Row) -> usize) -> Result<Vec<Table>, Fault> {
    // The format has this name in Excel.
    const ADVICE: &str = "save the file as `CSV UTF-8` or as .xlsx without a password";
    if bytes.starts_with(b"PK\x03\x04") {
        return workbook::read(bytes);
    }
    let readings = TwoReadings::find(bytes);
    let warning = readings.as_ref().map(encoding_warning);
    let corrected = readings.and_then(|it| it.corrected);
    let text = text::decode(corrected.as_ref().map_or(bytes, String::as_bytes));
    let text = text.map_err(|error| FaultKind::Unreadable.because(format!("{error}; {ADVICE}")))?;
    let start: String = text.trim_start().chars().take(5).collect();
    if ["<html", "<!doc", "<?xml", "<tabl"].contains(&&*start.to_ascii_lowercase()) {
        let reason = format!("is HTML or XML; open it in a spreadsheet, and {ADVICE}");
        return Err(FaultKind::Unreadable.because(reason));
    }
    let rows = delimited::read(&text, rate).map_err(|it| FaultKind::TooLarge.because(it))?;
    Ok(vec![Table { name: String::new(), rows, warnings: Vec::from_iter(warning) }])
}

fn encoding_warning(TwoReadings { as_utf8, as_gbk, corrected, .. }: &TwoReadings) -> Fault {
    let (encoding, taken, other) = match corrected {
        Some(_) => ("GBK", as_gbk, as_utf8),
        None => ("UTF-8", as_utf8, as_gbk),
    };
    let reason = format!(
        "was read as {encoding}, which gives {} and not {}; if that is wrong, save the file as .xlsx",
        quoted(taken),
        quoted(other)
    );
    FaultKind::Encoding.because(reason).quoting([taken, other])
}

/// Joins the lines of a cell, for a field that has only one.
pub(crate) fn one_line(text: &str) -> String {
    text.replace('\r', "").replace(['\n', '\t'], " ")
}
