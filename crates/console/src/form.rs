//! The fields of a form or a query.

use std::{convert::Infallible, fmt::Display, str::FromStr};

use axum::{extract::FromRequestParts, http::request::Parts};
use custos_core::{Calendar, Period, Timestamp, text, when::Direction};
use custos_wire::WireError;

use crate::failure::Failure;

/// Names and trimmed values. An empty field counts as absent.
#[derive(Default)]
pub(crate) struct Form(Vec<(String, String)>);

impl Form {
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let fields = form_urlencoded::parse(bytes).filter(|(_, value)| !value.trim().is_empty());
        let field = |(name, value): (_, &str)| (name, value.trim().replace("\r\n", "\n"));
        Self(fields.map(|(name, value)| field((name.into_owned(), &value))).collect())
    }

    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |it| it.0 == name).map(|it| it.1.as_str())
    }

    /// Returns an empty text for an absent field.
    pub(crate) fn text(&self, name: &str) -> String {
        self.optional(name).unwrap_or_default()
    }

    pub(crate) fn optional(&self, name: &str) -> Option<String> {
        self.all(name).next().map(str::to_owned)
    }

    /// Returns a new number or code without the full-width digits and letters of an input method.
    pub(crate) fn code(&self, name: &str) -> Option<String> {
        let narrow = |it: &str| {
            if it.contains(char::is_alphanumeric) { text::narrow(it) } else { it.to_owned() }
        };
        Some(self.all(name).next()?.split_inclusive(|_: char| true).map(narrow).collect())
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.all(name).next().is_some()
    }

    pub(crate) fn parse<T: FromStr<Err: Display>>(&self, name: &str) -> Result<Option<T>, Failure> {
        self.all(name).next().map(|text| parse(name, text)).transpose()
    }

    pub(crate) fn required<T: FromStr<Err: Display>>(&self, name: &str) -> Result<T, Failure> {
        self.parse(name)?.ok_or_else(|| WireError::invalid(name, "is required").into())
    }

    /// Parses a time. Pages send it with an offset; without one, it is in the zone of `calendar`.
    pub(crate) fn time(
        &self,
        name: &str,
        calendar: Calendar,
        now: Timestamp,
        direction: Direction,
    ) -> Result<Option<Period>, Failure> {
        let time = self.optional(name).map(|it| calendar.parse_time(&it, now, direction));
        Ok(time.transpose().map_err(|error| WireError::invalid(name, error))?)
    }

    /// Returns the query with another value of one field.
    pub(crate) fn with(&self, name: &str, value: &str) -> String {
        let others = self.0.iter().filter(|it| it.0 != name);
        let mut query = form_urlencoded::Serializer::new(String::new());
        format!("?{}", query.extend_pairs(others).append_pair(name, value).finish())
    }
}

impl<S: Sync> FromRequestParts<S> for Form {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self::decode(parts.uri.query().unwrap_or_default().as_bytes()))
    }
}

pub(crate) fn parse<T: FromStr<Err: Display>>(name: &str, text: &str) -> Result<T, Failure> {
    text.parse().map_err(|error| WireError::invalid(name, error).into())
}
