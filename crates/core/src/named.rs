//! Enums whose variants have stable names, as used in messages, JSON and CLI arguments.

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
            type Err = $crate::named::UnknownName;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Self::from_name(text).ok_or_else(|| $crate::named::UnknownName::new(
                    text,
                    Self::ALL.iter().map(|value| value.name()),
                ))
            }
        }

        $crate::named::serde_as_text!($name);
    };
}

pub(crate) use named_enum;

/// As `named_enum!`, for names to which other programs can add their own.
macro_rules! open_enum {
    (
        $(#[$doc:meta])*
        $name:ident { $($(#[$value_doc:meta])* $value:ident = $text:literal,)+ }
    ) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum $name { $($(#[$value_doc])* $value,)+ Other(String) }

        impl $name {
            /// The known values in order of declaration.
            pub const ALL: &[Self] = &[$(Self::$value),+];

            #[must_use]
            pub fn name(&self) -> &str {
                match self { $(Self::$value => $text,)+ Self::Other(name) => name }
            }

            #[must_use]
            pub fn from_name(name: &str) -> Self {
                match name { $($text => Self::$value,)+ _ => Self::Other(name.to_owned()) }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.name())
            }
        }

        impl std::str::FromStr for $name {
            type Err = std::convert::Infallible;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Ok(Self::from_name(text))
            }
        }

        $crate::named::serde_as_text!($name);
    };
}

pub(crate) use open_enum;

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

/// The text is not a valid value of the expected type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not {expected}: {text:?}")]
pub struct ParseError {
    /// The expected type, with its article.
    pub expected: &'static str,
    /// The rejected text, truncated to 80 characters.
    pub text: String,
}

impl ParseError {
    pub(crate) fn new(expected: &'static str, text: &str) -> Self {
        Self { expected, text: text.chars().take(80).collect() }
    }
}

/// The text is not a known name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{given:?} is not one of {known}")]
pub struct UnknownName {
    /// The rejected text, truncated to 80 characters.
    pub given: String,
    /// The known names, separated by commas.
    pub known: String,
}

impl UnknownName {
    pub(crate) fn new(given: &str, known: impl Iterator<Item = &'static str>) -> Self {
        let known = known.collect::<Vec<_>>().join(", ");
        Self { given: given.chars().take(80).collect(), known }
    }
}
