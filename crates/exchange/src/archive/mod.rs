//! Reads the table that describes the files of an old archive (`docs/operating/moving-in.md`).
//!
//! A [`Mapping`] says which columns give which fields. [`read`] returns an [`Entry`] for every line,
//! also for an invalid one, so that a report can account for it. [`FileNames`] finds the file of an
//! entry.

mod checksums;
mod file_names;
mod mapping;
#[cfg(test)]
mod tests;
mod values;

use custos_core::Timestamp;
use serde_json::{Map, Value};

pub use checksums::Checksums;
pub use file_names::FileNames;
pub use mapping::{Column, Mapping};

use crate::{
    Times,
    import::{Fault, FaultKind, sheet::Sheet},
};

/// The content of a table.
#[derive(Debug, Default)]
pub struct Inventory {
    /// One for each line, in order.
    pub entries: Vec<Entry>,
    /// What was ignored or looks wrong.
    pub warnings: Vec<String>,
}

/// What one line says about a file.
#[derive(Debug, Default, Clone, PartialEq)]
pub struct Entry {
    /// First line, from 1.
    pub line: u64,
    /// Name or path, as the table has it. Empty if it cannot be read.
    pub file: String,
    /// Fields of the descriptor and its details, as a descriptor file has them.
    pub fields: Map<String, Value>,
    /// The hashes that the old system has recorded.
    pub checksums: Checksums,
    /// Why the line is invalid.
    pub faults: Vec<String>,
}

/// Parses a file, or the named sheet of a workbook.
///
/// # Errors
/// The file is no table, or its header does not fit the mapping.
pub fn read(
    file: &[u8],
    sheet: Option<&str>,
    mapping: &Mapping,
    times: &Times,
    now: Timestamp,
) -> Result<Inventory, Fault> {
    let (sheet, mut plan) = Sheet::open(mapping, file, sheet)?;
    let Some(sheet) = sheet else {
        let faults: Vec<_> = plan.faults.iter().map(ToString::to_string).collect();
        let advice =
            "--column FIELD=HEADING chooses the column of a field, and --column FIELD= none";
        return Err(FaultKind::Other.because(format!("{}; {advice}", faults.join("; "))));
    };
    let reader = values::Reader { sheet: &sheet, mapping, times, now };
    let mut entries: Vec<_> = sheet.rows.iter().map(|row| reader.entry(row, &mut plan)).collect();
    for fault in plan.faults {
        entries.push(Entry { line: fault.line, faults: vec![fault.reason], ..Entry::default() });
    }
    entries.sort_by_key(|it| it.line);
    Ok(Inventory { entries, warnings: plan.warnings.iter().map(Fault::to_string).collect() })
}
