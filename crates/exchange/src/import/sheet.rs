//! Finds the header of a table, and gives the cells below it the names of their columns.

use std::{cmp::Reverse, collections::BTreeSet, fmt::Display};

use custos_core::text::quoted;

use super::{Fault, FaultKind as Kind, Plan, names, spellings};
use crate::table::{self, Cell, HEADER_ROWS_MAX, Row, Table};

/// Most columns or sheets that a message names.
const NAMED_MAX: usize = 10;
/// The first word of a last row that is no entry.
const TOTALS: [&str; 4] = ["Total", "TOTAL", "合计", "总计"];

/// The columns that one kind of table can have. It is displayed as what the table lists.
pub(crate) trait Layout: Display {
    fn columns(&self) -> Vec<&str>;

    /// Returns the columns that a file cannot leave out.
    fn required(&self) -> Vec<&str>;

    /// Returns the column that has this heading.
    fn column(&self, heading: &str) -> Option<&str>;

    /// Whether a column cannot be corrected later, so that it must not be lost under an unknown heading.
    fn is_permanent(&self, _column: &str) -> bool {
        false
    }
}

/// A table with the required columns.
pub(crate) struct Sheet {
    /// The columns that the file has, with their indexes.
    columns: Vec<(String, usize)>,
    pub(crate) rows: Vec<Row>,
}

fn columns_in<'l>(layout: &'l dyn Layout, row: &Row) -> BTreeSet<&'l str> {
    row.cells.iter().filter_map(|cell| layout.column(&cell.text)).collect()
}

/// Returns how many columns a row names.
fn rate(layout: &dyn Layout, row: &Row) -> usize {
    columns_in(layout, row).len()
}

/// Returns the index of the first row that names the most columns.
fn header_of(layout: &dyn Layout, rows: &[Row]) -> Option<usize> {
    (0..rows.len().min(HEADER_ROWS_MAX)).min_by_key(|at| Reverse(rate(layout, &rows[*at])))
}

fn listed<'a>(texts: impl ExactSizeIterator<Item = &'a String>) -> String {
    let more = (texts.len() > NAMED_MAX).then(|| "…".to_owned());
    texts.take(NAMED_MAX).map(|it| quoted(it)).chain(more).collect::<Vec<_>>().join(", ")
}

/// Chooses the sheet with this name, or else the only one that has the required columns.
fn choose(layout: &dyn Layout, mut tables: Vec<Table>, name: Option<&str>) -> Result<Table, Fault> {
    if let Some(name) = name {
        let missing = match &tables[..] {
            [only] if only.name.is_empty() => "is not a workbook, so it has no sheets".to_owned(),
            all => format!(
                "has no sheet {}, but {}",
                quoted(name),
                listed(all.iter().map(|it| &it.name))
            ),
        };
        let missing = Kind::NoSheet.because(missing);
        return tables.into_iter().find(|it| it.name.trim() == name.trim()).ok_or(missing);
    }
    let columns = |table: &Table| {
        header_of(layout, &table.rows).map(|at| columns_in(layout, &table.rows[at]))
    };
    let fits = |table: &Table| {
        columns(table).is_some_and(|found| layout.required().iter().all(|it| found.contains(it)))
    };
    if !tables.iter().any(fits) {
        let nearest = tables.into_iter().min_by_key(|it| Reverse(columns(it).map(|it| it.len())));
        return Ok(nearest.unwrap_or_default());
    }
    tables.retain(fits);
    if tables.len() > 1 {
        let names = tables.iter().map(|it| &it.name);
        let reason = format!(
            "the sheets {} have the columns of {layout}; choose one",
            listed(names.clone())
        );
        return Err(Kind::SeveralSheets.because(reason).quoting(names.take(NAMED_MAX)));
    }
    Ok(tables.remove(0))
}

impl Sheet {
    /// Reads a file, or the named sheet of a workbook. The plan has the faults and warnings.
    pub(crate) fn open(
        layout: &dyn Layout,
        file: &[u8],
        name: Option<&str>,
    ) -> Result<(Option<Self>, Plan), Fault> {
        let tables = table::read(file, &|row| rate(layout, row))?;
        let table = choose(layout, tables, name)?;
        let mut plan = Plan { commands: Vec::new(), faults: Vec::new(), warnings: table.warnings };
        Ok((Self::read(layout, table.rows, &mut plan), plan))
    }

    /// Reports invalid lines and leaves them out. Returns `None` if the header is invalid.
    fn read(layout: &dyn Layout, mut rows: Vec<Row>, plan: &mut Plan) -> Option<Self> {
        let known = names(layout.columns().iter().copied());
        let Some(at) = header_of(layout, &rows) else {
            let reason = format!("the file is empty; columns are {known}");
            plan.faults.push(Kind::EmptyFile.because(reason).at(1, None));
            return None;
        };
        let (mut lines, header) = (rows.split_off(at + 1), &rows[at]);
        if rate(layout, header) == 0 {
            let reason = format!(
                "no line names the columns, separated by commas, semicolons or tabs; columns are {known}"
            );
            plan.faults.push(Kind::NoHeader.because(reason).at(header.number, None));
            return None;
        }
        let mut sheet = Self { columns: columns_of(layout, header, plan)?, rows: Vec::new() };
        let is_entry =
            |row: &&Row| layout.required().iter().all(|it| sheet.cell(row, it).is_some());
        let ignored = |what| Kind::NoEntry.because(format!("is ignored, because it is {what}"));
        for row in rows[..at].iter().filter(is_entry) {
            plan.warnings.push(ignored("above the names of the columns").at(row.number, None));
        }
        if let Some(row) = lines.pop_if(|row| TOTALS.contains(&&*row.cells[0].text)) {
            plan.warnings.push(ignored("a total").at(row.number, None));
        }
        // Reports repeat the header on each page.
        lines.retain(|row| {
            !row.cells.iter().map(|it| &it.text).eq(header.cells.iter().map(|it| &it.text))
        });
        let is_uniform = lines.iter().all(|row| row.width == lines[0].width);
        for row in lines {
            match misfit(&row, header, is_uniform) {
                Some(fault) => plan.faults.push(fault.at(row.number, None)),
                None => sheet.rows.push(row),
            }
        }
        let mut cells =
            sheet.rows.iter().flat_map(|row| row.cells.iter().map(|it| (row.number, it)));
        if let Some((line, cell)) = cells.find(|(_, it)| header.cell(it.column).is_none()) {
            let reason =
                format!("columns without a name are ignored, as {} is here", quoted(&cell.text));
            let warning = Kind::UnnamedColumns.because(reason).quoting([&cell.text]);
            plan.warnings.push(warning.at(line, None));
        }
        Some(sheet)
    }

    pub(crate) fn has(&self, column: &str) -> bool {
        self.columns.iter().any(|(name, _)| *name == column)
    }

    /// Returns a cell, unless it is empty or the file lacks the column.
    pub(crate) fn cell<'r>(&self, row: &'r Row, column: &str) -> Option<&'r Cell> {
        row.cell(self.columns.iter().find(|(name, _)| *name == column)?.1)
    }
}

/// Returns why the cells of a line may not be below their headings. `is_uniform` means that all
/// lines have the same width, so that a separator at the end is no sign of a shifted cell.
fn misfit(row: &Row, header: &Row, is_uniform: bool) -> Option<Fault> {
    let (count, expected) = row.width.zip(header.width)?;
    let used = |row: &Row| row.cells.last().map_or(0, |it| it.column + 1);
    if count >= used(header) && (count <= expected || is_uniform && used(row) <= expected) {
        return row.has_open_quote.then(|| Kind::OpenQuote.because("a quote is not closed"));
    }
    let hint = if row.has_open_quote {
        "; a quote may not be closed"
    } else if count > expected {
        "; a value that contains the separator needs double quotes"
    } else {
        ""
    };
    let cells = if count == 1 { "cell" } else { "cells" };
    Some(Kind::CellCount.because(format!("has {count} {cells}, the header has {expected}{hint}")))
}

fn columns_of(layout: &dyn Layout, header: &Row, plan: &mut Plan) -> Option<Vec<(String, usize)>> {
    let named: Vec<_> = header.cells.iter().map(|it| (layout.column(&it.text), it)).collect();
    let cells_of = |column| named.iter().filter(move |it| it.0 == column).map(|it| it.1);
    let unknown: Vec<_> = cells_of(None).map(|it| &it.text).collect();
    let ignored = listed(unknown.iter().copied());
    let (mut columns, mut left_out) = (Vec::new(), Vec::new());
    for column in layout.columns() {
        let is_required = layout.required().contains(&column);
        let is_doubtful = layout.is_permanent(column) && !unknown.is_empty()
            || unknown.iter().any(|it| spellings::is_mistyped(it, column));
        let fault = match cells_of(Some(column)).collect::<Vec<_>>()[..] {
            [cell] => {
                columns.push((column.to_owned(), cell.column));
                continue;
            }
            [one, other, ..] => {
                let reason =
                    format!("appears twice, as {} and {}", quoted(&one.text), quoted(&other.text));
                Kind::RepeatedColumn.because(reason).quoting([&one.text, &other.text])
            }
            [] if is_required && unknown.is_empty() => {
                Kind::MissingColumn.because("the column is missing")
            }
            [] if is_required || is_doubtful => Kind::MissingColumn.because(format!(
                "the column is missing; add it, or rename one of the unknown columns {ignored}"
            )),
            [] => {
                left_out.push(column);
                continue;
            }
        };
        plan.faults.push(fault.at(header.number, Some(column)));
    }
    if header.has_open_quote {
        plan.faults =
            vec![Kind::OpenQuote.because("a quote is not closed").at(header.number, None)];
    }
    if plan.faults.is_empty() && !unknown.is_empty() {
        let lacks = if left_out.is_empty() { "" } else { "; the file lacks " };
        let left_out = names(left_out.into_iter());
        let reason = format!("unknown columns are ignored: {ignored}{lacks}{left_out}");
        let warning = Kind::UnknownColumns.because(reason).quoting(unknown.iter().take(NAMED_MAX));
        plan.warnings.push(warning.at(header.number, None));
    }
    plan.faults.is_empty().then_some(columns)
}
