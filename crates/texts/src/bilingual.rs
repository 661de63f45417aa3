//! Texts for readers who cannot choose a language: on cover sheets, and on the screen at a dock.

use std::fmt::{self, Display};

use crate::Language;

/// A text in the local language and in English. It is displayed with a blank between the two.
#[derive(Debug, Clone)]
pub struct Bilingual {
    id: String,
    arguments: Vec<(&'static str, String)>,
}

impl Bilingual {
    /// Returns the local language, and English.
    #[must_use]
    pub fn languages() -> [Language; 2] {
        [Language::of_tag("zh-CN").unwrap_or_default(), Language::ENGLISH]
    }

    /// Selects a text.
    #[must_use]
    pub fn text(id: &str) -> Self {
        Self { id: id.to_owned(), arguments: Vec::new() }
    }

    /// Adds an argument.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl Display) -> Self {
        self.arguments.push((name, value.to_string()));
        self
    }

    /// Returns the text in the local language.
    #[must_use]
    pub fn local(&self) -> String {
        self.format(Self::languages()[0])
    }

    /// Returns the text in English.
    #[must_use]
    pub fn english(&self) -> String {
        self.format(Language::ENGLISH)
    }

    /// Returns both texts.
    #[must_use]
    pub fn join(&self, separator: &str) -> String {
        self.local() + separator + &self.english()
    }

    fn format(&self, language: Language) -> String {
        let arguments = self.arguments.iter().map(|(name, value)| (*name, value as &dyn Display));
        language.format(&self.id, &Vec::from_iter(arguments))
    }
}

impl Display for Bilingual {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.join(" "))
    }
}
