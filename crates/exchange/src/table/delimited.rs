//! CSV (RFC 4180), also with other separators and with spaces around quoted cells.

use super::{CELLS_MAX, HEADER_ROWS_MAX, Row, TooLarge};

const SEPARATORS: [char; 6] = [',', ';', '\t', '，', '；', '|'];
/// The separator is chosen by the start of the file.
const SAMPLE_BYTES_MAX: usize = 1 << 20;

/// Reads a text whose lines end with `\n`.
pub(super) fn read(text: &str, rate: &dyn Fn(&Row) -> usize) -> Result<Vec<Row>, TooLarge> {
    let sample = &text[..text.floor_char_boundary(SAMPLE_BYTES_MAX)];
    let rating = |separator: &char| {
        let rows = Rows { rest: sample, separator: *separator, line: 1 };
        rows.take(HEADER_ROWS_MAX).map(|row| rate(&row)).max().unwrap_or(0)
    };
    // Excel reads a first line such as `sep=;`.
    let declared = text.strip_prefix("sep=").and_then(|it| it.chars().next());
    let candidates = SEPARATORS.into_iter().chain(declared.filter(|it| !"\n\"".contains(*it)));
    let separator = candidates.rev().max_by_key(rating).unwrap_or(',');
    let mut cells = 0;
    let counted = |row: Row| {
        cells += row.cells.len();
        if cells > CELLS_MAX { Err(TooLarge) } else { Ok(row) }
    };
    Rows { rest: text, separator, line: 1 }.map(counted).collect()
}

struct Rows<'a> {
    rest: &'a str,
    separator: char,
    line: u64,
}

impl Iterator for Rows<'_> {
    type Item = Row;

    fn next(&mut self) -> Option<Row> {
        while !self.rest.is_empty() {
            let mut row = Row { number: self.line, ..Row::default() };
            for column in 0.. {
                let text = self.cell(&mut row.has_open_quote);
                // Exports protect leading zeros with a formula.
                let formula = text.strip_prefix("=\"").and_then(|it| it.strip_suffix('"'));
                row.push(column, formula.unwrap_or(&text), None, None, None);
                row.width = Some(column + 1);
                if !self.skip(self.separator) || row.cells.len() > CELLS_MAX {
                    break;
                }
            }
            self.line += u64::from(self.skip('\n'));
            if !row.cells.is_empty() {
                return Some(row);
            }
        }
        None
    }
}

impl Rows<'_> {
    fn skip(&mut self, expected: char) -> bool {
        self.rest.strip_prefix(expected).map(|rest| self.rest = rest).is_some()
    }

    fn cell(&mut self, has_open_quote: &mut bool) -> String {
        let ends = [self.separator, '\n'];
        let start = self.rest.trim_start_matches(|c: char| c.is_whitespace() && !ends.contains(&c));
        self.rest = start;
        let mut text = String::new();
        let is_quoted = self.skip('"');
        let mut is_open = is_quoted;
        while is_open {
            let closed = self.rest.split_once('"');
            *has_open_quote |= closed.is_none();
            let (part, rest) = closed.unwrap_or((self.rest, ""));
            text.push_str(part);
            self.rest = rest;
            is_open = self.skip('"');
            text.extend(is_open.then_some('"'));
        }
        self.line += text.matches('\n').count() as u64;
        let (tail, rest) = self.rest.split_at(self.rest.find(ends).unwrap_or(self.rest.len()));
        self.rest = rest;
        if is_quoted && tail.trim().is_empty() {
            return text;
        }
        // The quotes of `"Blue" market` belong to the text.
        *has_open_quote |= text.contains('\n');
        start[..start.len() - rest.len()].to_owned()
    }
}
