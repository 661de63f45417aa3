//! What is wrong or doubtful in a file.

use std::fmt;

use custos_core::text::quoted;

/// An error or a warning.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct Fault {
    /// First line, from 1. Line 0 stands for the whole file.
    pub line: u64,
    /// The wrong column, unless the line as a whole is wrong.
    pub column: Option<String>,
    /// Selects the text in other languages.
    pub kind: FaultKind,
    /// The texts of the file that the reason quotes, as it shows them.
    pub values: Vec<String>,
    /// What is wrong, in English.
    pub reason: String,
}

/// What a [`Fault`] is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultKind {
    /// The file has no line.
    EmptyFile,
    /// No line names the columns.
    NoHeader,
    /// The header lacks a column.
    MissingColumn,
    /// The header has a column twice.
    RepeatedColumn,
    /// Columns with unknown headings are ignored.
    UnknownColumns,
    /// Columns without a heading are ignored.
    UnnamedColumns,
    /// An end without a date makes a period long.
    NextDay,
    /// A line without a case or an end is ignored.
    OpenEvent,
    /// A total, or a line above the header, is ignored.
    NoEntry,
    /// Several sheets have the columns.
    SeveralSheets,
    /// The named sheet does not exist.
    NoSheet,
    /// The file can be read in two encodings.
    Encoding,
    /// The file is neither text nor a workbook.
    Unreadable,
    /// The file has too many cells.
    TooLarge,
    /// A conversion has lost characters.
    Garbled,
    /// The value comes from a formula.
    Formula,
    /// A spreadsheet has changed the value.
    Altered,
    /// An earlier line has the same ID.
    RepeatedLine,
    /// A party lacks its name or role.
    NoParty,
    /// The value is none of the known names.
    UnknownValue,
    /// A required cell is empty.
    Empty,
    /// The value has a control character.
    ControlCharacter,
    /// The line does not have the cells of the header.
    CellCount,
    /// A quote is not closed.
    OpenQuote,
    /// A unit is above itself.
    Cycle,
    /// An import cannot change the value.
    Immutable,
    /// An import cannot remove the value.
    NotRemovable,
    /// The ledger rejects the officer of a dispatch line.
    Officer,
    /// The ledger rejects its case.
    Case,
    /// The ledger rejects its stage.
    Stage,
    /// The ledger rejects its period.
    Period,
    /// A text or a list is too long.
    TooLong,
    /// A time of day lacks its date.
    NoDay,
    /// The value is no time.
    Time,
    /// Only the reason explains it.
    Other,
}

impl FaultKind {
    /// Returns a fault of the whole file.
    pub fn because(self, reason: impl fmt::Display) -> Fault {
        Fault { line: 0, column: None, kind: self, values: Vec::new(), reason: reason.to_string() }
    }

    /// Returns a fault whose reason begins with a quoted value.
    pub(crate) fn of_value(self, value: &str, what: impl fmt::Display) -> Fault {
        self.because(format!("{} {what}", quoted(value))).quoting([value])
    }
}

impl Fault {
    pub(crate) fn at(self, line: u64, column: Option<&str>) -> Self {
        Self { line, column: column.map(str::to_owned), ..self }
    }

    pub(crate) fn quoting(self, values: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let shown = values.into_iter().map(|it| quoted(it.as_ref()).trim_matches('"').to_owned());
        Self { values: shown.collect(), ..self }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line > 0 {
            write!(f, "line {}: ", self.line)?;
        }
        if let Some(column) = &self.column {
            write!(f, "{column}: ")?;
        }
        // The console has a field in place of this option.
        let option = if self.kind == FaultKind::SeveralSheets { " with --sheet" } else { "" };
        write!(f, "{}{option}", self.reason)
    }
}

/// Why the text of a cell may not be what was typed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Damage {
    #[error("was turned into a date by the spreadsheet")]
    Date,
    #[error("seems to have lost characters in a conversion of its encoding")]
    Garbled,
    #[error("{0}")]
    Formula(&'static str),
    #[error("{0}")]
    Altered(&'static str),
}

impl Damage {
    pub(crate) fn doubt(self, text: &str) -> Fault {
        let kind = match self {
            Self::Date | Self::Altered(_) => FaultKind::Altered,
            Self::Garbled => FaultKind::Garbled,
            Self::Formula(_) => FaultKind::Formula,
        };
        kind.of_value(text, self)
    }

    pub(crate) fn fault(self, text: &str) -> Fault {
        let mut fault = self.doubt(text);
        fault.reason += "; format the column as text, and enter the value again";
        fault
    }
}
