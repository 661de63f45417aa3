//! The texts that people read, in one [Fluent](https://projectfluent.org) catalogue for each language.
//!
//! A language is a folder in `locales/`, with a file for each topic. `glossary.ftl` has the names of
//! values, which the console, the cover sheets and the alarms share. Texts are plain text, so a page
//! escapes them like any other value. This crate must not know the product. Start at [`text!`].

mod bilingual;
mod catalogue;

use std::{env, fmt::Display, str::FromStr};

pub use self::bilingual::Bilingual;
use self::catalogue::{Catalogue, SOURCES};

/// Formats a text with its arguments: `text!(language, "units-count", count = 3, unit = title)`.
/// An argument without a value takes the variable of its name.
#[macro_export]
macro_rules! text {
    ($language:expr, $id:expr $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        let text = $language.format($id, &[$((stringify!($name), &$crate::text!(@ $name $($value)?))),*]);
        text
    }};
    (@ $name:ident) => { $name };
    (@ $name:ident $value:expr) => { $value };
}

/// A language that has a catalogue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Language(usize);

impl Language {
    /// The default.
    pub const ENGLISH: Self = Self(0);

    /// Returns all languages, English first.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..SOURCES.len()).map(Self)
    }

    /// Returns the name of its folder, such as `zh-CN`.
    #[must_use]
    pub fn tag(self) -> &'static str {
        SOURCES[self.0].0
    }

    /// Returns the shortest tag that selects it, such as `zh`. Cookies and configurations have it.
    #[must_use]
    pub fn short_tag(self) -> &'static str {
        Some(primary(self.tag()))
            .filter(|tag| Self::of_tag(tag) == Some(self))
            .unwrap_or(self.tag())
    }

    /// Finds the nearest language for `zh`, `zh-TW;q=0.8` or `zh_CN.UTF-8`.
    #[must_use]
    pub fn of_tag(tag: &str) -> Option<Self> {
        let tag = tag.split([';', '.']).next()?.trim().replace('_', "-");
        let is_near = |known: &Self| primary(known.tag()).eq_ignore_ascii_case(primary(&tag));
        let exact = Self::all().find(|known| known.tag().eq_ignore_ascii_case(&tag));
        exact.or_else(|| Self::all().find(is_near))
    }

    /// Returns the first known language of a list, as in the header `Accept-Language`.
    #[must_use]
    pub fn first_of(tags: &str) -> Self {
        tags.split(',').find_map(Self::of_tag).unwrap_or_default()
    }

    /// Returns the language of the process's locale.
    #[must_use]
    pub fn of_locale() -> Self {
        let mut locales = ["LC_ALL", "LC_MESSAGES", "LANG"].into_iter().flat_map(env::var);
        Self::first_of(&locales.find(|locale| !locale.is_empty()).unwrap_or_default())
    }

    /// Returns whether a text exists, for IDs that are made from a value of a newer server.
    #[must_use]
    pub fn has(self, id: &str) -> bool {
        Catalogue::of(self).has(id)
    }

    /// Returns a text without arguments. A missing text panics in a debug build.
    #[must_use]
    pub fn t(self, id: &str) -> &'static str {
        let text = Catalogue::of(self).plain(id);
        debug_assert!(text.is_some(), "the text {id} is missing, or has arguments");
        text.unwrap_or("…")
    }

    /// Formats a text. An argument that is a whole number selects its plural. A missing text or
    /// argument panics in a debug build.
    #[must_use]
    pub fn format(self, id: &str, arguments: &[(&str, &dyn Display)]) -> String {
        Catalogue::of(self).format(id, arguments)
    }

    /// Returns the glossary's name of a value, such as `unit-head`. A value that the glossary does
    /// not have, such as a case type of the agency, is shown in its own words.
    #[must_use]
    pub fn name(self, value: &str) -> String {
        if let Some(name) = Catalogue::of(self).plain(&format!("name-{value}")) {
            return name.to_owned();
        }
        let (first, rest) = value.split_at_checked(1).unwrap_or(("", value));
        first.to_uppercase() + &rest.replace('-', " ")
    }
}

fn primary(tag: &str) -> &str {
    tag.split_once('-').map_or(tag, |(language, _)| language)
}

impl FromStr for Language {
    type Err = String;

    fn from_str(tag: &str) -> Result<Self, String> {
        Self::of_tag(tag).ok_or_else(|| {
            let known = Vec::from_iter(Self::all().map(Self::short_tag));
            format!("{tag:?} is not one of {}", known.join(", "))
        })
    }
}

impl serde::Serialize for Language {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.short_tag())
    }
}

impl<'de> serde::Deserialize<'de> for Language {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}
