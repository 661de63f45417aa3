//! Enums whose values have stable names.

use super::{ParseError, UnknownName};

macro_rules! named_enum {
    (
        $(#[$doc:meta])*
        $name:ident { $($(#[$value_doc:meta])* $value:ident = $text:literal),+ $(,)? }
    ) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum $name { $($(#[$value_doc])* $value),+ }

        impl $name {
            /// All values in order of declaration.
            pub const ALL: &[Self] = &[$(Self::$value),+];

            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$value => $text),+ }
            }

            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.name() == name)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.name())
            }
        }

        impl std::str::FromStr for $name {
            type Err = $crate::core::UnknownName;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Self::from_name(text).ok_or_else(|| $crate::core::named::unknown_name(
                    text,
                    Self::ALL.iter().map(|value| value.name()),
                ))
            }
        }

        $crate::core::named::serde_as_text!($name);
    };
}

pub(crate) use named_enum;

/// Serializes a type as its `Display` text, and parses that text with `FromStr`.
macro_rules! serde_as_text {
    ($name:ident) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = <String as serde::Deserialize>::deserialize(deserializer)?;
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}

pub(crate) use serde_as_text;

const QUOTED_CHARS_MAX: usize = 80;

pub(super) fn parse_error(expected: &'static str, text: &str) -> ParseError {
    ParseError { expected, text: text.chars().take(QUOTED_CHARS_MAX).collect() }
}

pub(super) fn unknown_name(given: &str, known: impl Iterator<Item = &'static str>) -> UnknownName {
    let known = known.collect::<Vec<_>>().join(", ");
    UnknownName { given: given.chars().take(QUOTED_CHARS_MAX).collect(), known }
}
