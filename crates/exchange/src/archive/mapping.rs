//! Says which columns of a table give which fields.

use std::{fmt, str::FromStr};

use custos_core::text::{self, quoted};

use crate::import::{sheet::Layout, spellings};

/// The fields, with the other headings that need no mapping. `docs/operating/moving-in.md` lists them.
pub(super) const FIELDS: [(&str, &str); 26] = [
    ("file", "file_name path file_path 文件 文件名 文件名称 文件路径"),
    ("kind", ""),
    ("captured_at", "拍摄时间 开始时间 录制时间"),
    ("captured_until", "结束时间"),
    ("duration_seconds", ""),
    ("recorder", "设备编号 记录仪编号"),
    ("officers", "officer 执法证号 警号"),
    ("case", "case_number 案号 案件编号"),
    ("stage", "阶段"),
    ("routine", ""),
    ("classification", "密级"),
    ("location", "地点 拍摄地点"),
    ("position", ""),
    ("note", "notes 备注"),
    ("source", "来源"),
    ("document", ""),
    ("signed_by", ""),
    ("media_type", ""),
    ("recording", ""),
    ("sequence", ""),
    ("first_sequence", ""),
    ("last_sequence", ""),
    ("others_present", "在场人员"),
    ("important", "重要 是否重要"),
    ("sha256", ""),
    ("md5", ""),
];

/// The source of one field: `FIELD=HEADING`, or `FIELD=TEXT` with headings in braces.
#[derive(Debug, Clone)]
pub struct Column {
    pub(super) field: &'static str,
    pub(super) parts: Vec<Part>,
    has_braces: bool,
}

#[derive(Debug, Clone)]
pub(super) enum Part {
    Text(String),
    /// The name of a column in the sheet: a field, or a heading in quotes.
    Cell(String),
}

impl Part {
    fn heading(heading: &str) -> Self {
        Self::Cell(format!("\"{}\"", heading.trim()))
    }
}

impl Column {
    fn cells(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Part::Cell(name) => Some(name.as_str()),
            Part::Text(_) => None,
        })
    }
}

fn field_of(heading: &str) -> Option<&'static str> {
    FIELDS.iter().find(|(name, others)| spellings::is_heading(heading, name, others)).map(|it| it.0)
}

/// Returns the heading in the name of a mapped column, without case, width and spaces.
fn plain(name: &str) -> String {
    text::narrow(name).to_lowercase().replace(|c: char| c.is_whitespace() || c == '"', "")
}

impl FromStr for Column {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, mut rest) =
            text.split_once(['=', '＝']).ok_or("must be FIELD=HEADING, such as officers=Badge")?;
        let field = field_of(name).ok_or_else(|| {
            format!(
                "{} is not a field; fields are {}",
                quoted(name),
                FIELDS.map(|it| it.0).join(", ")
            )
        })?;
        let (mut parts, has_braces) = (Vec::new(), rest.contains('{'));
        while let Some((before, after)) = rest.split_once('{') {
            let (heading, after) = after.split_once('}').ok_or("a brace is not closed")?;
            parts.extend([Part::Text(before.to_owned()), Part::heading(heading)]);
            rest = after;
        }
        match rest.trim() {
            "" if field == "file" && !has_braces => return Err("file needs a column".to_owned()),
            "" => {}
            _ if has_braces => parts.push(Part::Text(rest.to_owned())),
            heading => parts.push(Part::heading(heading)),
        }
        Ok(Self { field, parts, has_braces })
    }
}

/// The sources of all fields.
#[derive(Debug)]
pub struct Mapping(pub(super) Vec<Column>);

impl Mapping {
    /// Each field that is not `given` comes from the column with its name.
    ///
    /// # Errors
    /// A field is given twice.
    pub fn new(given: &[Column]) -> Result<Self, String> {
        let source = |field: &'static str| {
            let mut sources = given.iter().filter(|it| it.field == field);
            match (sources.next(), sources.next()) {
                (Some(only), None) => Ok(only.clone()),
                (Some(_), Some(_)) => {
                    Err(format!("{field} is given twice; join columns with '{field}={{A}};{{B}}'"))
                }
                (None, _) => {
                    // A column that is a part of another field still gives its own.
                    let mut parts = given.iter().filter(|it| it.has_braces).flat_map(Column::cells);
                    let name =
                        parts.find(|it| field_of(&plain(it)) == Some(field)).unwrap_or(field);
                    Ok(Column {
                        field,
                        parts: vec![Part::Cell(name.to_owned())],
                        has_braces: false,
                    })
                }
            }
        };
        FIELDS.iter().map(|it| source(it.0)).collect::<Result<_, _>>().map(Self)
    }
}

impl Layout for Mapping {
    fn columns(&self) -> Vec<&str> {
        let mut columns = Vec::new();
        for name in self.0.iter().flat_map(Column::cells) {
            if !columns.contains(&name) {
                columns.push(name);
            }
        }
        columns
    }

    fn required(&self) -> Vec<&str> {
        self.columns().into_iter().filter(|it| *it == "file" || it.starts_with('"')).collect()
    }

    fn column(&self, heading: &str) -> Option<&str> {
        let names = || self.0.iter().flat_map(Column::cells);
        let (wanted, field) = (plain(heading), field_of(heading));
        let mapped = names().find(|it| it.starts_with('"') && plain(it) == wanted);
        mapped.or_else(|| names().find(|it| Some(*it) == field))
    }
}

impl fmt::Display for Mapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("files")
    }
}
