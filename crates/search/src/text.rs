//! Divides text into tokens. Changes here need a new `store::FORMAT`.
//!
//! A token is a word, a number, or one character of a script without spaces, such as Chinese. Case,
//! accents, character width and English endings do not matter. The index also has each overlapping
//! pair of characters, which is much rarer than either of them.

use frostem::{Algorithm, Stemmer};
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

/// Longer words are replaced by their hash.
const WORD_BYTES_MAX: usize = 64;
/// Separates two texts, so that no phrase spans both.
const END: &str = "|";
/// Punctuation between two characters, which therefore are not one word.
const PAUSE: &str = ",";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Letter,
    Digit,
    Character,
    Space,
    Punctuation,
}

fn class_of(c: char) -> Class {
    match c {
        _ if c.is_whitespace() => Class::Space,
        _ if !c.is_alphanumeric() && !is_combining_mark(c) => Class::Punctuation,
        // Thai and Lao, Burmese, Khmer, Chinese and Japanese, Korean, rare Chinese.
        '\u{e00}'..='\u{eff}'
        | '\u{1000}'..='\u{109f}'
        | '\u{1780}'..='\u{17ff}'
        | '\u{2e80}'..='\u{9fff}'
        | '\u{ac00}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}' => Class::Character,
        _ if c.is_numeric() => Class::Digit,
        _ => Class::Letter,
    }
}

fn is_character(token: &str) -> bool {
    token.starts_with(|c| class_of(c) == Class::Character)
}

fn normalize(text: &str) -> Vec<char> {
    if text.is_ascii() {
        return text.chars().map(|c| c.to_ascii_lowercase()).collect();
    }
    // Accents, the vowel marks of Hebrew and Arabic, and characters without a width.
    let is_ignored = |c: &char| match c {
        '\u{300}'..='\u{36f}' | '\u{590}'..='\u{6ff}' => is_combining_mark(*c),
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' => true,
        _ => false,
    };
    text.nfkd()
        .flat_map(char::to_uppercase)
        .flat_map(char::to_lowercase)
        .filter(|c| !is_ignored(c))
        .nfc()
        .collect()
}

/// Tokens with a space before and after each one. A phrase is therefore a substring.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Tokens(String);

impl Tokens {
    pub(crate) fn of(texts: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let mut tokens = Self::default();
        for text in texts {
            if !tokens.is_empty() {
                tokens.push(END);
            }
            tokens.push_text(text.as_ref());
        }
        tokens
    }

    fn push_text(&mut self, text: &str) {
        // Unlike its successor, this algorithm never changes.
        let stemmer = Stemmer::new(Algorithm::Porter);
        let (mut previous, mut has_paused) = (Class::Space, false);
        for run in normalize(text).chunk_by(|a, b| class_of(*a) == class_of(*b)) {
            let class = class_of(run[0]);
            match class {
                Class::Space | Class::Punctuation => {
                    has_paused |= class == Class::Punctuation;
                    continue;
                }
                Class::Character => {
                    if has_paused && previous == class {
                        self.push(PAUSE);
                    }
                    run.iter().for_each(|c| self.push(c.encode_utf8(&mut [0; 4])));
                }
                Class::Letter | Class::Digit => match String::from_iter(run) {
                    word if word.len() > WORD_BYTES_MAX => {
                        self.push(&blake3::hash(word.as_bytes()).to_hex())
                    }
                    word if word.len() > 3 && word.is_ascii() => self.push(&stemmer.stem(&word)),
                    word => self.push(&word),
                },
            }
            (previous, has_paused) = (class, false);
        }
    }

    fn push(&mut self, token: &str) {
        let start = if self.is_empty() { " " } else { "" };
        self.0.extend([start, token, " "]);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn contains(&self, phrase: &Self) -> bool {
        self.0.contains(&phrase.0)
    }

    pub(crate) fn has_prefix(&self, prefix: &str) -> bool {
        self.0.split_ascii_whitespace().any(|it| it.starts_with(prefix))
    }

    /// Separates the last token from the others, if further typing can make it longer.
    pub(crate) fn unfinished(&self) -> Option<(Self, String)> {
        let (front, last) = self.0.trim_end().rsplit_once(' ')?;
        let front = if front.is_empty() { Self::default() } else { Self(format!("{front} ")) };
        (!is_character(last)).then(|| (front, last.to_owned()))
    }

    /// Whether all tokens of `other` occur, in any order.
    pub(crate) fn has_tokens_of(&self, other: &Self) -> bool {
        let own: Vec<_> = self.0.split_ascii_whitespace().collect();
        other.0.split_ascii_whitespace().all(|it| it == PAUSE || own.contains(&it))
    }

    /// Returns the terms that find this phrase: pairs, and the tokens that are in no pair.
    pub(crate) fn phrase_terms(&self) -> impl Iterator<Item = (usize, String)> {
        let mut follows_pair = false;
        with_pairs(&self.0).filter_map(move |(at, token, pair)| {
            let is_covered = std::mem::replace(&mut follows_pair, pair.is_some());
            Some((at, pair.or_else(|| (!is_covered).then(|| token.to_owned()))?))
        })
    }
}

/// Returns the position of each token, the token, and the pair that starts with it.
fn with_pairs(tokens: &str) -> impl Iterator<Item = (usize, &str, Option<String>)> {
    let tokens = tokens.split_ascii_whitespace();
    let following = tokens.clone().skip(1).chain([END]);
    tokens.zip(following).enumerate().map(|(at, (token, next))| {
        (at, token, (is_character(token) && is_character(next)).then(|| [token, next].concat()))
    })
}

/// Returns the terms to index for the text of [`Tokens`], with their positions.
pub(crate) fn indexed_terms(tokens: &str) -> impl Iterator<Item = (usize, String)> {
    let tokens = with_pairs(tokens).filter(|(_, token, _)| *token != END);
    tokens.flat_map(|(at, token, pair)| {
        [token.to_owned()].into_iter().chain(pair).map(move |it| (at, it))
    })
}
