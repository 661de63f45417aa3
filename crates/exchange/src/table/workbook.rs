//! Reads the visible sheets of an `.xlsx` workbook (ECMA-376). A small file can unpack to any size
//! and repeat any text, so everything that is read counts against one budget.

use std::{
    collections::HashMap,
    io::{Cursor, Read},
    mem,
};

use custos_core::text;
use jiff::civil::Date;
use zip::ZipArchive;

use super::{
    CELLS_MAX, Damage, Fault, FaultKind, Row, Table, TooLarge,
    number_format::{DAY_ZERO, DAY_ZERO_1904, NumberFormat, date_of},
    xml::{self, Result, Tag},
};

const TEXT_BYTES_MAX: usize = 256 << 20;
const SHEETS_MAX: usize = 1000;
const WORKBOOK: &str = "xl/workbook.xml";
const RELATIONSHIPS: &str = "xl/_rels/workbook.xml.rels";

pub(super) fn read(bytes: &[u8]) -> std::result::Result<Vec<Table>, Fault> {
    let archive = ZipArchive::new(Cursor::new(bytes));
    let archive = archive.map_err(|error| {
        FaultKind::Other.because(format!("is a workbook that is cut off or damaged: {error}"))
    })?;
    if archive.index_for_name(WORKBOOK).is_none() {
        let reason = "is a ZIP archive, but not an Excel workbook; save the table as .xlsx";
        return Err(FaultKind::Other.because(reason));
    }
    let budget = Budget { bytes: TEXT_BYTES_MAX, cells: CELLS_MAX };
    let workbook =
        Workbook { archive, budget, strings: Vec::new(), formats: Vec::new(), day_zero: DAY_ZERO };
    workbook.tables().map_err(|error| {
        let kind = if error.is::<TooLarge>() { FaultKind::TooLarge } else { FaultKind::Other };
        kind.because(format!("cannot read the workbook: {error}"))
    })
}

/// What can still be read.
struct Budget {
    bytes: usize,
    cells: usize,
}

impl Budget {
    fn spend(&mut self, cells: usize, bytes: usize) -> Result<()> {
        self.cells = self.cells.checked_sub(cells).ok_or(TooLarge)?;
        self.bytes = self.bytes.checked_sub(bytes).ok_or(TooLarge)?;
        Ok(())
    }
}

struct Workbook<'a> {
    archive: ZipArchive<Cursor<&'a [u8]>>,
    budget: Budget,
    strings: Vec<String>,
    /// By the number of a cell's style.
    formats: Vec<NumberFormat>,
    day_zero: Date,
}

/// Collects the text of a cell or a shared string.
#[derive(Default)]
struct Content {
    text: String,
    is_in_phonetic_guide: bool,
    has_formula: bool,
}

impl Content {
    fn visit(&mut self, tag: &Tag<'_>) {
        match tag {
            Tag::Start(b"rPh", _) => self.is_in_phonetic_guide = true,
            Tag::End(b"rPh", _) => self.is_in_phonetic_guide = false,
            Tag::End(b"f", _) => self.has_formula = true,
            Tag::End(b"t" | b"v", text) if !self.is_in_phonetic_guide => self.append(text),
            _ => {}
        }
    }

    /// Returns why a number may not be what its cell shows.
    fn doubt(&self, kind: &str) -> Option<Damage> {
        let number: f64 = self.text.trim().parse().ok().filter(|_| matches!(kind, "" | "n"))?;
        if self.has_formula && number == 0.0 {
            Some(Damage::Formula(
                "comes from a formula that may not be calculated, or may refer to an empty cell",
            ))
        } else {
            (number.fract() != 0.0).then_some(Damage::Altered(
                "is a decimal number, which the spreadsheet may show with other digits",
            ))
        }
    }

    /// Resolves escapes such as `_x000D_`.
    fn append(&mut self, mut text: &str) {
        while let Some((before, after)) = text.split_once("_x") {
            self.text.push_str(before);
            let digits = after.get(..5).and_then(|it| it.strip_suffix('_'));
            text = match digits.and_then(|it| char::from_u32(u32::from_str_radix(it, 16).ok()?)) {
                Some(c) => {
                    self.text.push(c);
                    &after[5..]
                }
                None => {
                    self.text.push_str("_x");
                    after
                }
            };
        }
        self.text.push_str(text);
    }
}

impl Workbook<'_> {
    fn tables(mut self) -> Result<Vec<Table>> {
        let mut paths = HashMap::new();
        xml::walk(&self.part(RELATIONSHIPS)?, |tag| {
            let Tag::Start(b"Relationship", it) = tag else { return Ok(()) };
            let target = it.text("Target");
            let path =
                target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
            match it.text("Type").rsplit('/').next() {
                Some("sharedStrings") => self.read_strings(&path)?,
                Some("styles") => self.read_formats(&path)?,
                Some("worksheet") => drop(paths.insert(it.text("Id"), path)),
                _ => {}
            }
            if paths.len() > SHEETS_MAX { Err("has more than 1,000 sheets".into()) } else { Ok(()) }
        })?;
        let mut tables = Vec::new();
        xml::walk(&self.part(WORKBOOK)?, |tag| {
            if let Tag::Start(b"workbookPr", it) = &tag
                && matches!(&*it.text("date1904"), "1" | "true")
            {
                self.day_zero = DAY_ZERO_1904;
            }
            if let Tag::Start(b"sheet", it) = tag
                && matches!(&*it.text("state"), "" | "visible")
                && let Some(path) = paths.remove(&it.text("id"))
            {
                tables.push(Table { name: it.text("name"), ..self.table(&path)? });
            }
            Ok(())
        })?;
        Ok(tables)
    }

    fn part(&mut self, path: &str) -> Result<String> {
        let file = self.archive.by_name(path);
        let file = file.map_err(|error| format!("{}: {error}", text::quoted(path)))?;
        let (size, mut bytes) = (file.size(), Vec::new());
        self.budget.spend(1, size.max(file.compressed_size()).try_into()?)?;
        // The checksum is verified at the end of the part.
        if file.take(size + 1).read_to_end(&mut bytes)? as u64 != size {
            return Err("a part has another size than it states".into());
        }
        String::from_utf8(bytes).or_else(|other| Ok(text::decode(other.as_bytes())?))
    }

    fn read_strings(&mut self, path: &str) -> Result<()> {
        let mut content = Content::default();
        xml::walk(&self.part(path)?, |tag| {
            content.visit(&tag);
            if let Tag::End(b"si", _) = tag {
                self.strings.push(mem::take(&mut content).text);
            }
            if self.strings.len() > CELLS_MAX { Err(TooLarge.into()) } else { Ok(()) }
        })
    }

    fn read_formats(&mut self, path: &str) -> Result<()> {
        let (mut custom, mut is_of_cells) = (HashMap::new(), false);
        xml::walk(&self.part(path)?, |tag| {
            match tag {
                Tag::Start(b"numFmt", it) => {
                    custom.insert(
                        it.number("numFmtId"),
                        NumberFormat::custom(&it.text("formatCode")),
                    );
                }
                Tag::Start(b"cellXfs", _) => is_of_cells = true,
                Tag::End(b"cellXfs", _) => is_of_cells = false,
                Tag::Start(b"xf", it) if is_of_cells => {
                    let id = it.number("numFmtId");
                    let built_in = NumberFormat::built_in(id.unwrap_or(0));
                    self.formats.push(custom.get(&id).copied().unwrap_or(built_in));
                }
                _ => return Ok(()),
            }
            self.budget.spend(1, 0)
        })
    }

    fn table(&mut self, path: &str) -> Result<Table> {
        let (mut table, mut row, mut content) =
            (Table::default(), Row::default(), Content::default());
        let (mut column, mut kind, mut style) = (0, String::new(), 0);
        let (mut is_hidden, mut first_hidden) = (false, None);
        xml::walk(&self.part(path)?, |tag| {
            content.visit(&tag);
            match tag {
                Tag::Start(b"row", it) => {
                    row.number = (row.number + 1).max(it.number("r").unwrap_or(0) as u64);
                    (column, is_hidden) = (0, matches!(&*it.text("hidden"), "1" | "true"));
                }
                Tag::Start(b"c", it) => {
                    column = position(&it.text("r")).map_or(column, |(column, _)| column);
                    (kind, style) = (it.text("t"), it.number("s").unwrap_or(0));
                    content = Content::default();
                }
                Tag::End(b"c", _) => {
                    let doubt = content.doubt(&kind);
                    let (text, damage) = self.shown(mem::take(&mut content), &kind, style)?;
                    self.budget.spend((!text.is_empty() || damage.is_some()).into(), text.len())?;
                    let date =
                        (damage == Some(Damage::Date)).then(|| date_of(&text, self.day_zero));
                    row.push(column, &text, damage, doubt, date.flatten());
                    column += 1;
                }
                Tag::End(b"row", _) if !row.cells.is_empty() => {
                    first_hidden = first_hidden.or(is_hidden.then_some(row.number));
                    row.cells.sort_by_key(|it| it.column);
                    table.rows.push(Row { cells: mem::take(&mut row.cells), ..row });
                }
                Tag::Start(b"mergeCell", it) => self.fill_down(&mut table.rows, &it.text("ref"))?,
                _ => {}
            }
            Ok(())
        })?;
        let hidden = |line| format!("hidden rows are read too; the first is line {line}");
        table.warnings.extend(first_hidden.map(|line| FaultKind::Other.because(hidden(line))));
        Ok(table)
    }

    /// Returns the text of a cell, and why it may not be what was typed.
    fn shown(
        &self,
        content: Content,
        kind: &str,
        style: usize,
    ) -> Result<(String, Option<Damage>)> {
        let Content { text, has_formula, .. } = content;
        Ok(match kind {
            _ if text.is_empty() => {
                let is_pending = has_formula && kind != "str";
                (
                    text,
                    is_pending.then_some(Damage::Formula(
                        "is a formula that no spreadsheet has calculated",
                    )),
                )
            }
            "s" => {
                let shared = text.trim().parse().ok().and_then(|at: usize| self.strings.get(at));
                (shared.ok_or("the text of a cell is missing")?.clone(), None)
            }
            "b" => (matches!(text.trim(), "1" | "true").to_string(), None),
            "d" => (text, Some(Damage::Date)),
            "e" => (text, Some(Damage::Altered("is an error value of a spreadsheet"))),
            "" | "n" => self.formats.get(style).unwrap_or(&NumberFormat::GENERAL).show(&text),
            _ => (text, None),
        })
    }

    /// Gives the value of a merged cell, such as `C2:C9`, to each of its rows.
    fn fill_down(&mut self, rows: &mut [Row], range: &str) -> Result<()> {
        let corners = range.split_once(':').and_then(|(from, to)| position(from).zip(position(to)));
        let Some(((column, first), (_, last))) = corners else { return Ok(()) };
        let Ok(at) = rows.binary_search_by_key(&first, |it| it.number) else { return Ok(()) };
        let Some(cell) = rows[at].cell(column).cloned() else { return Ok(()) };
        for row in rows[at + 1..].iter_mut().take_while(|it| it.number <= last) {
            self.budget.spend(1, cell.text.len() + row.cells.len())?;
            match row.cells.binary_search_by_key(&column, |it| it.column) {
                Ok(covered) => row.cells[covered] = cell.clone(),
                Err(place) => row.cells.insert(place, cell.clone()),
            }
        }
        Ok(())
    }
}

/// Returns the column, from 0, and the row of a name such as `AB12`.
fn position(name: &str) -> Option<(usize, u64)> {
    let letters = name.find(|c: char| !c.is_ascii_uppercase()).filter(|it| (1..=3).contains(it))?;
    let column =
        name.bytes().take(letters).fold(0, |sum, it| sum * 26 + usize::from(it - b'A') + 1);
    Some((column - 1, name[letters..].parse().ok()?))
}
