use custos_core::text::printable;
use unicode_width::UnicodeWidthStr;

/// Spaces between two columns.
const GAP: &str = "  ";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Align {
    Left,
    Right,
}

/// A cell, with the heading of its column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cell {
    heading: String,
    align: Align,
    text: String,
}

/// A row of a table. All rows have the same columns.
pub type Row = Vec<Cell>;

/// Returns a cell of a left-aligned column.
pub fn left(heading: impl Into<String>, value: impl ToString) -> Cell {
    Cell { heading: heading.into(), align: Align::Left, text: printable::line(&value.to_string()) }
}

/// Returns a cell of a right-aligned column, for numbers.
pub fn right(heading: impl Into<String>, value: impl ToString) -> Cell {
    Cell { align: Align::Right, ..left(heading, value) }
}

/// Shows absent values as a dash.
pub trait OrDash {
    fn or_dash(&self) -> String;
}

impl<T: ToString> OrDash for Option<T> {
    fn or_dash(&self) -> String {
        self.as_ref().map_or_else(|| "-".to_owned(), T::to_string)
    }
}

impl OrDash for String {
    fn or_dash(&self) -> String {
        Some(self).filter(|text| !text.is_empty()).or_dash()
    }
}

/// A table that is printed page by page. Columns never become narrower than on the previous page.
#[derive(Debug, Default)]
pub struct Table {
    /// In terminal cells, because an ideograph takes two. Empty before the first page.
    widths: Vec<usize>,
}

impl Table {
    /// Returns the lines of a page. The first page starts with the headings.
    pub fn page(&mut self, rows: Vec<Row>) -> Vec<String> {
        let Some(first) = rows.first() else { return Vec::new() };
        let heading = |cell: &Cell| Cell { text: cell.heading.to_owned(), ..cell.clone() };
        let headings = self.widths.is_empty().then(|| first.iter().map(heading).collect());
        let rows: Vec<Row> = headings.into_iter().chain(rows).collect();
        self.widths.resize(rows[0].len(), 0);
        for row in &rows {
            for (width, cell) in self.widths.iter_mut().zip(row) {
                *width = cell.text.width().max(*width);
            }
        }
        rows.iter().map(|row| self.line(row)).collect()
    }

    fn line(&self, row: &Row) -> String {
        let cells = self.widths.iter().zip(row).map(|(width, Cell { align, text, .. })| {
            let spaces = " ".repeat(width - text.width());
            if *align == Align::Left {
                format!("{text}{spaces}")
            } else {
                format!("{spaces}{text}")
            }
        });
        cells.collect::<Vec<_>>().join(GAP).trim_end().to_owned()
    }
}

/// Returns the lines of a table that has one page.
pub fn lines(rows: Vec<Row>) -> Vec<String> {
    Table::default().page(rows)
}

/// Names and values.
pub type Fields = Vec<(&'static str, String)>;

/// Returns lines of names and aligned values. Values can have several lines.
pub fn fields(fields: &[(&str, String)]) -> Vec<String> {
    let width = fields.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for (name, value) in fields {
        for (at, line) in printable::lines(value).split('\n').enumerate() {
            let name = if at == 0 { name } else { "" };
            lines.push(format!("{name:width$}{GAP}{line}"));
        }
    }
    lines
}

/// Joins texts; a dash if there are none.
pub fn joined(items: impl IntoIterator<Item: ToString>, separator: &str) -> String {
    let texts: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    texts.join(separator).or_dash()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned_on_all_pages() {
        let mut table = Table::default();
        let row = |case: &str, size: &str| vec![left("CASE", case), right("SIZE", size)];
        assert_eq!(
            table.page(vec![row("案件一", "1 B"), row("C-1", "20 B")]),
            ["CASE    SIZE", "案件一   1 B", "C-1     20 B"]
        );
        assert_eq!(table.page(vec![row("x", "1 B")]), ["x        1 B"]);
    }

    #[test]
    fn values_of_several_lines_are_aligned() {
        let lines = fields(&[("note", "one\ntwo".to_owned()), ("case", "C".to_owned())]);
        assert_eq!(lines, ["note  one", "      two", "case  C"]);
    }
}
