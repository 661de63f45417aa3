//! The content of the derived files `transcript` and `correction` (`docs/operating/transcripts.md`).

use custos_core::{Rejection, RejectionCode, Rule, Timestamp};
use serde::{Deserialize, Serialize};

const FORMAT: u32 = 1;
const CORRECTION_BYTES_MAX: usize = 2000;

/// What was said in a recording. Times are positions in the original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transcript {
    format: u32,
    /// The speech model that made it.
    pub model: String,
    /// In the order of time.
    pub lines: Vec<Line>,
}

/// One utterance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// Where speech begins.
    pub start_ms: u64,
    /// Where it ends.
    pub end_ms: u64,
    /// What the machine has heard. It never changes.
    pub words: Vec<Word>,
    /// The latest correction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correction: Option<Correction>,
}

/// The start of a word in milliseconds, and its text with the space before it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Word(pub u64, pub String);

/// What a person has heard in a line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Correction {
    /// Empty if nothing was said.
    pub text: String,
    /// The ID of the person.
    pub by: String,
    /// When it was made.
    pub at: Timestamp,
}

/// A derived file is no transcript of a known format. The cause is left out, as it can quote words.
#[derive(Debug, thiserror::Error)]
#[error("the transcript is not in format {FORMAT}")]
pub struct UnreadableTranscript;

impl Transcript {
    /// That of the stored form.
    pub const MEDIA_TYPE: &str = "application/json";

    /// Creates a transcript in the current format.
    #[must_use]
    pub fn new(model: String, lines: Vec<Line>) -> Self {
        Self { format: FORMAT, model, lines }
    }

    /// Returns the stored form.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("it has no map")
    }

    /// Reads the stored form.
    ///
    /// # Errors
    /// The bytes have another format.
    pub fn decode(bytes: &[u8]) -> Result<Self, UnreadableTranscript> {
        let decoded = serde_json::from_slice::<Self>(bytes).ok();
        decoded.filter(|it| it.format == FORMAT).ok_or(UnreadableTranscript)
    }

    /// Corrects a line, counted from 1, and returns whether that changes its text. The machine's
    /// text withdraws a correction.
    ///
    /// # Errors
    /// There is no such line, or the text is too long or has control characters.
    pub fn correct(&mut self, number: u32, mut correction: Correction) -> Result<bool, Rejection> {
        let reject =
            |code, field, reason: String| Err(Rejection::new(code, Rule::I10, field, reason));
        let (count, bytes) = (self.lines.len(), correction.text.len());
        let Some(line) = self.lines.get_mut((number as usize).wrapping_sub(1)) else {
            let reason = format!("is {number}; the transcript has {count} lines, counted from 1");
            return reject(RejectionCode::OutOfRange, "line", reason);
        };
        if bytes > CORRECTION_BYTES_MAX {
            let reason = format!("is {bytes} bytes; must be at most {CORRECTION_BYTES_MAX}");
            return reject(RejectionCode::FieldTooLong, "text", reason);
        }
        correction.text = single_spaced(&correction.text);
        if correction.text.contains(char::is_control) {
            return reject(RejectionCode::InvalidValue, "text", "has a control character".into());
        }
        let is_change = correction.text != line.text();
        if is_change {
            line.correction = Some(correction).filter(|it| it.text != line.machine_text());
        }
        Ok(is_change)
    }
}

impl Line {
    /// Returns the text with its correction.
    #[must_use]
    pub fn text(&self) -> String {
        self.correction.as_ref().map_or_else(|| self.machine_text(), |it| it.text.clone())
    }

    /// Returns the text without its correction.
    #[must_use]
    pub fn machine_text(&self) -> String {
        single_spaced(&String::from_iter(self.words.iter().map(|it| it.1.as_str())))
    }
}

fn single_spaced(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}
