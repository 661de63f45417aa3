//! Divides speech into tokens: words, numbers and single Chinese characters. Changes here need a new
//! `index::FORMAT`.
//!
//! Case, accents, character width, English endings and the form of a character do not matter. Neither
//! does punctuation, unlike in typed text, because a model places it at will.

use std::{collections::HashMap, sync::LazyLock};

use frostem::{Algorithm, Stemmer};
use hanconv::RawDictionary;
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

use crate::{Line, Transcript, Word};

/// The simplified form of each traditional character, and of its variants in Taiwan and Hong Kong.
static SIMPLIFIED: LazyLock<HashMap<char, char>> = LazyLock::new(|| {
    let pair = |(from, to): (&str, &str)| from.chars().next().zip(to.chars().next());
    let mut table: HashMap<_, _> = RawDictionary::TSCharacters.iter().filter_map(pair).collect();
    let variants = RawDictionary::TWVariants.iter().chain(RawDictionary::HKVariants.iter());
    for (standard, variant) in variants.filter_map(pair) {
        let [to, from] = [standard, variant].map(|it| *table.get(&it).unwrap_or(&it));
        if from != to {
            table.values_mut().filter(|it| **it == from).for_each(|it| *it = to);
            table.insert(from, to);
        }
    }
    table
});

/// Writes words with simplified characters. The form of some depends on their neighbours.
#[must_use]
pub fn simplified(words: Vec<Word>) -> Vec<Word> {
    let text = String::from_iter(words.iter().map(|it| it.1.as_str()));
    let converted = hanconv::t2s(&text);
    if converted.chars().count() != text.chars().count() {
        return words;
    }
    let mut rest = converted.chars();
    let convert = |Word(at, text)| Word(at, rest.by_ref().take(text.chars().count()).collect());
    words.into_iter().map(convert).collect()
}

pub(crate) fn tokens(text: &str) -> Vec<String> {
    let is_kept = |c: &char| !is_combining_mark(*c) && !matches!(c, '\u{200b}'..='\u{200f}');
    let plain: Vec<_> = text.nfkd().flat_map(char::to_lowercase).filter(is_kept).collect();
    let is_letter = |c: &char| c.is_alphabetic() && *c < '\u{2e80}';
    let is_digit = char::is_ascii_digit;
    let runs = plain.chunk_by(|a, b| is_letter(a) && is_letter(b) || is_digit(a) && is_digit(b));
    let token = |run: &[char]| match (run, String::from_iter(run)) {
        ([c], _) if !c.is_ascii() => SIMPLIFIED.get(c).unwrap_or(c).to_string(),
        (_, word) if word.len() > 3 && word.is_ascii() => {
            Stemmer::new(Algorithm::Porter).stem(&word).to_string()
        }
        (_, word) => word,
    };
    runs.filter(|run| run[0].is_alphanumeric()).map(token).collect()
}

/// A token of a transcript.
pub(crate) struct Spoken {
    pub(crate) token: String,
    pub(crate) at_ms: u64,
    /// Index of its line.
    pub(crate) line: usize,
}

impl Transcript {
    /// Returns all tokens of the corrected text. A phrase can continue after a pause.
    pub(crate) fn spoken(&self) -> Vec<Spoken> {
        let lines = self.lines.iter().enumerate().flat_map(|(line, it)| {
            timed_tokens(it).into_iter().map(move |(token, at_ms)| Spoken { token, at_ms, line })
        });
        lines.collect()
    }
}

/// A corrected token gets the time of the machine's token at the same share of the line.
fn timed_tokens(line: &Line) -> Vec<(String, u64)> {
    let heard =
        line.words.iter().flat_map(|word| tokens(&word.1).into_iter().map(|it| (it, word.0)));
    let heard: Vec<_> = heard.collect();
    let Some(correction) = &line.correction else { return heard };
    let corrected = tokens(&correction.text);
    let count = corrected.len();
    let time = |at: usize| heard.get(at * heard.len() / count).map_or(line.start_ms, |it| it.1);
    corrected.into_iter().enumerate().map(|(at, token)| (token, time(at))).collect()
}
