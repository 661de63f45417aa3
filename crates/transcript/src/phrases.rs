//! Finds the phrases of a search in one transcript.

use std::collections::BTreeMap;

use custos_core::{Rejection, RejectionCode, Rule};

use crate::{
    Transcript,
    tokens::{Spoken, is_digit, tokens},
};

const MOMENTS_MAX: usize = 20;
/// So many digits are also found within a longer group, as the end of a telephone number is. Fewer
/// would match by chance.
pub(crate) const PART_DIGITS_MIN: usize = 4;

/// The tokens of each phrase of a search. There is at least one phrase, and none is empty.
#[derive(Debug, Clone)]
pub struct Phrases(pub(crate) Vec<Vec<String>>);

/// Where a phrase is spoken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moment {
    /// Position in the original.
    pub at_ms: u64,
    /// The line in which the phrase starts.
    pub text: String,
}

impl Phrases {
    /// Prepares a search.
    ///
    /// # Errors
    /// There is no phrase, or one without a word.
    pub fn new(phrases: &[impl AsRef<str>]) -> Result<Self, Rejection> {
        let phrases: Vec<_> = phrases.iter().map(|it| tokens(it.as_ref())).collect();
        if phrases.is_empty() || phrases.iter().any(Vec::is_empty) {
            let reason = "needs a phrase, and each phrase must have a letter or a digit";
            return Err(Rejection::new(
                RejectionCode::InvalidValue,
                Rule::R15,
                "filter.text",
                reason,
            ));
        }
        Ok(Self(phrases))
    }

    /// A number that is typed in groups arrives as several phrases. This joins them, as far as they are
    /// spoken in a row.
    fn with_whole_numbers(&self, spoken: &[Spoken]) -> Vec<Vec<String>> {
        let mut joined = Vec::new();
        for mut groups in self.0.chunk_by(|a, b| is_digit(&a[a.len() - 1]) && is_digit(&b[0])) {
            while !groups.is_empty() {
                let is_spoken = |count: &usize| {
                    occurrences(spoken, &groups[..*count].concat()).next().is_some()
                };
                let count = (2..=groups.len()).rfind(is_spoken).unwrap_or(1);
                joined.push(groups[..count].concat());
                groups = &groups[count..];
            }
        }
        joined
    }

    /// Returns nothing unless all phrases are spoken. Otherwise it returns, in the order of time, the
    /// lines that match best, where a rare phrase counts for more than a frequent one.
    #[must_use]
    pub fn moments(&self, transcript: &Transcript) -> Vec<Moment> {
        let spoken = transcript.spoken();
        let mut lines: BTreeMap<usize, (f64, u64)> = BTreeMap::new();
        for phrase in &self.with_whole_numbers(&spoken) {
            let mut starts: Vec<_> = occurrences(&spoken, phrase).collect();
            starts.dedup_by_key(|it| it.line);
            if starts.is_empty() {
                return Vec::new();
            }
            for start in &starts {
                let (score, at_ms) = lines.entry(start.line).or_insert((0.0, start.at_ms));
                *score += 1.0 / starts.len() as f64;
                *at_ms = start.at_ms.min(*at_ms);
            }
        }
        let best = lines.values().map(|it| it.0).fold(0.0, f64::max);
        let lines =
            lines.into_iter().filter(|(_, (score, _))| *score > best / 2.0).take(MOMENTS_MAX);
        lines
            .map(|(line, (_, at_ms))| Moment { at_ms, text: transcript.lines[line].text() })
            .collect()
    }
}

/// Returns the first token of each occurrence.
pub(crate) fn occurrences<'a>(
    spoken: &'a [Spoken],
    phrase: &[String],
) -> impl Iterator<Item = &'a Spoken> {
    let first_digits = phrase.iter().take_while(|it| is_digit(it)).count();
    let last_digits = phrase.iter().rev().take_while(|it| is_digit(it)).count();
    let may_cut = move |at: usize, digits: usize| {
        digits >= PART_DIGITS_MIN || spoken.get(at).is_none_or(|it| !it.continues_group)
    };
    spoken.windows(phrase.len()).enumerate().filter_map(move |(at, window)| {
        let matches = window.iter().map(|it| &it.token).eq(phrase)
            && may_cut(at, first_digits)
            && may_cut(at + phrase.len(), last_digits);
        matches.then_some(&window[0])
    })
}
