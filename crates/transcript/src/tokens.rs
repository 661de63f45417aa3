//! Divides speech into tokens: words, single digits and single Chinese characters. Changes here need a
//! new `index::FORMAT`.
//!
//! Case, accents, character width, English endings and the form of a character do not matter. Neither
//! does punctuation, unlike in typed text, because a model places it at will.
//! It also groups and spells digits at will.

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

/// The names of the digits from 0 to 9. In telephone numbers, 幺 stands for 1.
const DIGIT_NAMES: [&[&str]; 10] = [
    &["zero", "零", "〇"],
    &["one", "一", "幺"],
    &["two", "二", "两", "兩"],
    &["three", "三"],
    &["four", "四"],
    &["five", "五"],
    &["six", "六"],
    &["seven", "七"],
    &["eight", "八"],
    &["nine", "九"],
];

pub(crate) fn is_digit(token: &str) -> bool {
    matches!(token.as_bytes(), [b'0'..=b'9'])
}

pub(crate) fn tokens(text: &str) -> Vec<String> {
    divide(text).into_iter().map(|it| it.token).collect()
}

/// Returns the tokens of a text, without their time and line.
fn divide(text: &str) -> Vec<Spoken> {
    let is_kept = |c: &char| !is_combining_mark(*c) && !matches!(c, '\u{200b}'..='\u{200f}');
    let plain: Vec<_> = text.nfkd().flat_map(char::to_lowercase).filter(is_kept).collect();
    let is_letter = |c: &char| c.is_alphabetic() && *c < '\u{2e80}';
    let (mut found, mut previous) = (Vec::new(), ' ');
    for run in plain.chunk_by(|a, b| is_letter(a) && is_letter(b)) {
        if run[0].is_alphanumeric() {
            let continues_group = previous.is_ascii_digit() && run[0].is_ascii_digit();
            found.push(Spoken { token: token(run), continues_group, at_ms: 0, line: 0 });
        }
        previous = run[0];
    }
    found
}

fn token(run: &[char]) -> String {
    let word = String::from_iter(run);
    if let Some(digit) = DIGIT_NAMES.iter().position(|it| it.contains(&word.as_str())) {
        return digit.to_string();
    }
    match run {
        [c] if !c.is_ascii() => SIMPLIFIED.get(c).unwrap_or(c).to_string(),
        _ if word.len() > 3 && word.is_ascii() => {
            Stemmer::new(Algorithm::Porter).stem(&word).to_string()
        }
        _ => word,
    }
}

/// A token of a transcript.
pub(crate) struct Spoken {
    pub(crate) token: String,
    /// It is a figure that directly follows another, as the 2 in `12` does.
    pub(crate) continues_group: bool,
    pub(crate) at_ms: u64,
    /// Index of its line.
    pub(crate) line: usize,
}

impl Transcript {
    /// Returns all tokens of the corrected text. A phrase can continue after a pause.
    pub(crate) fn spoken(&self) -> Vec<Spoken> {
        let lines = self.lines.iter().enumerate().flat_map(|(line, it)| {
            timed_tokens(it).into_iter().map(move |it| Spoken { line, ..it })
        });
        lines.collect()
    }
}

/// A corrected token gets the time of the machine's token at the same share of the line.
fn timed_tokens(line: &Line) -> Vec<Spoken> {
    let heard = line
        .words
        .iter()
        .flat_map(|word| divide(&word.1).into_iter().map(|it| Spoken { at_ms: word.0, ..it }));
    let heard: Vec<_> = heard.collect();
    let Some(correction) = &line.correction else { return heard };
    let corrected = divide(&correction.text);
    let count = corrected.len();
    let time = |at: usize| heard.get(at * heard.len() / count).map_or(line.start_ms, |it| it.at_ms);
    corrected.into_iter().enumerate().map(|(at, it)| Spoken { at_ms: time(at), ..it }).collect()
}
