//! A table that a screen fills with cells. On a narrow display, each row becomes a paragraph.

use std::fmt::Display;

use askama::Template;
use custos_core::Timestamp;

use crate::page::Page;

/// A template shows it with `{{ table|safe }}`. All texts in it are escaped.
#[derive(Template)]
#[template(path = "shared/table.html")]
pub(crate) struct Table {
    page: Page,
    headings: Vec<&'static str>,
    rows: Vec<(Vec<Cell>, Vec<Button>)>,
    if_empty: &'static str,
    more: Option<String>,
}

impl Table {
    /// Each row has a cell for each heading, and its buttons. The first cell names the row.
    pub(crate) fn new<const COLUMNS: usize>(
        page: &Page,
        headings: [&'static str; COLUMNS],
        rows: impl IntoIterator<Item = ([Cell; COLUMNS], Vec<Button>)>,
    ) -> Self {
        let rows = rows.into_iter().map(|(cells, buttons)| (cells.into(), buttons)).collect();
        Self { page: page.clone(), headings: headings.into(), rows, if_empty: "", more: None }
    }

    /// Sets the text that replaces a table without rows.
    pub(crate) fn if_empty(self, if_empty: &'static str) -> Self {
        Self { if_empty, ..self }
    }

    /// Adds a link to the next page, if there is one.
    pub(crate) fn more(self, more: Option<String>) -> Self {
        Self { more, ..self }
    }

    fn has_buttons(&self) -> bool {
        self.rows.iter().any(|(_, buttons)| !buttons.is_empty())
    }
}

/// The colour of a tag.
#[derive(Clone, Copy)]
pub(crate) enum Tone {
    Plain,
    Good,
    Alert,
}

#[derive(Default)]
pub(crate) struct Cell {
    text: String,
    /// The classes of a tag; empty for plain text.
    tag: &'static str,
    link: Option<String>,
    note: String,
    time: Option<Timestamp>,
    /// Stands in place of the text.
    at: Option<Timestamp>,
    is_number: bool,
    is_note_an_id: bool,
}

impl Cell {
    pub(crate) fn text(text: impl Display) -> Self {
        Self { text: text.to_string(), ..Self::default() }
    }

    pub(crate) fn at(time: Timestamp) -> Self {
        Self { at: Some(time), ..Self::default() }
    }

    pub(crate) fn number(number: impl Display) -> Self {
        Self { is_number: true, ..Self::text(number) }
    }

    pub(crate) fn tag(tone: Tone, text: impl Display) -> Self {
        let tag = match tone {
            Tone::Plain => "tag",
            Tone::Good => "tag on",
            Tone::Alert => "tag alert",
        };
        Self { tag, ..Self::text(text) }
    }

    pub(crate) fn link(self, url: impl Display) -> Self {
        Self { link: Some(url.to_string()), ..self }
    }

    /// Adds a small line below the text.
    pub(crate) fn note(self, note: impl Display) -> Self {
        Self { note: note.to_string(), ..self }
    }

    /// Adds a small line with an ID, which is the same in all languages.
    pub(crate) fn id(self, id: impl Display) -> Self {
        Self { is_note_an_id: true, ..self.note(id) }
    }

    /// Ends the small line with a time.
    pub(crate) fn time(self, time: Timestamp) -> Self {
        Self { time: Some(time), ..self }
    }
}

/// Opens a dialog of the page, or another page.
#[derive(Template)]
#[template(
    ext = "html",
    source = r#"{% if let Some(url) = url %}<a class="button" href="{{ url }}">{{ label }}</a>
        {%- else %}<button data-opens="{{ dialog }}"
        {%- for (name, value) in fields %} data-{{ name }}="{{ value }}"{% endfor %}>{{ label }}</button>{% endif %}"#
)]
pub(crate) struct Button {
    dialog: &'static str,
    url: Option<String>,
    label: &'static str,
    fields: Vec<(&'static str, String)>,
}

impl Button {
    pub(crate) fn opens(dialog: &'static str, label: &'static str) -> Self {
        Self { dialog, url: None, label, fields: Vec::new() }
    }

    pub(crate) fn link(url: impl Display, label: &'static str) -> Self {
        Self { url: Some(url.to_string()), ..Self::opens("", label) }
    }

    /// Fills a field of the dialog.
    pub(crate) fn with(mut self, field: &'static str, value: impl Display) -> Self {
        self.fields.push((field, value.to_string()));
        self
    }
}
