//! Turns the tokens of the speech model into a line of timed words.

use custos_transcript::{Line, Word, simplified};
use serde::Deserialize;

use super::utterances::{SAMPLES_PER_MS, Utterance};

/// A model that is unsure can repeat itself without end. Digits are exempt, as in 888888.
const REPETITIONS_MAX: usize = 3;
const WORDS_MAX: usize = 448;
/// Stands for an utterance without words, so that people can listen to it, and correct its line.
const NOT_UNDERSTOOD: &str = "[…]";
const OPENING: [char; 4] = ['(', '[', '（', '【'];
const CLOSING: [char; 4] = [')', ']', '）', '】'];

/// What the engine prints for one utterance. Each character of a token stands for one byte.
#[derive(Deserialize)]
pub(super) struct Recognized {
    tokens: Vec<String>,
    /// Seconds.
    timestamps: Vec<f64>,
}

impl Recognized {
    /// The output resembles JSON, but has control characters and parts of characters in its strings.
    pub(super) fn parse_all(output: &[u8]) -> Option<Vec<Self>> {
        let text: String = output.iter().map(|it| char::from(*it.max(&b' '))).collect();
        serde_json::Deserializer::from_str(&text).into_iter().map(Result::ok).collect()
    }

    pub(super) fn line(&self, utterance: &Utterance) -> Line {
        let [offset_ms, start_ms, end_ms] =
            [utterance.start, utterance.speech.start, utterance.speech.end]
                .map(|it| (it / SAMPLES_PER_MS) as u64);
        let (mut bytes, mut times, mut time) = (Vec::new(), Vec::new(), start_ms);
        for (at, token) in self.tokens.iter().enumerate() {
            let hex = token.strip_prefix("<0x").and_then(|it| it.strip_suffix('>'));
            match hex.and_then(|it| u8::from_str_radix(it, 16).ok()) {
                Some(byte) => bytes.push(byte),
                None => bytes.extend(token.chars().map(|c| c as u8)),
            }
            let ms = self.timestamps.get(at).map_or(0, |it| (it * 1000.0) as u64);
            time = offset_ms.saturating_add(ms).clamp(time, end_ms);
            times.resize(bytes.len(), time);
        }
        let words = without_loops(simplified(words(&bytes, &times)));
        let words =
            if has_speech(&words) { words } else { vec![Word(start_ms, NOT_UNDERSTOOD.into())] };
        Line { start_ms, end_ms, words, correction: None }
    }
}

/// The model has learnt from subtitles, which describe sounds in brackets.
fn has_speech(words: &[Word]) -> bool {
    let text = String::from_iter(words.iter().map(|it| it.1.as_str()));
    text.split_inclusive(CLOSING).any(|part| {
        let remark = part.find(OPENING).filter(|_| part.ends_with(CLOSING));
        part[..remark.unwrap_or(part.len())].contains(char::is_alphanumeric)
    })
}

/// Each Chinese character is a word. Punctuation belongs to the word before it.
fn words(bytes: &[u8], times: &[u64]) -> Vec<Word> {
    let is_wide = |c: char| c >= '\u{2e80}';
    let (mut words, mut offset, mut previous) = (Vec::<Word>::new(), 0, ' ');
    for chunk in bytes.utf8_chunks() {
        for (at, c) in chunk.valid().char_indices().filter(|it| !it.1.is_control()) {
            let c = match c {
                ',' if is_wide(previous) => '，',
                '?' if is_wide(previous) => '？',
                '!' if is_wide(previous) => '！',
                other => other,
            };
            let begins = c == ' ' || c.is_alphanumeric() && (is_wide(c) || is_wide(previous));
            match words.last_mut().filter(|_| !begins || previous == ' ') {
                Some(word) => word.1.push(c),
                None => words.push(Word(times[offset + at], c.into())),
            }
            previous = c;
        }
        offset += chunk.valid().len() + chunk.invalid().len();
    }
    words
}

fn without_loops(words: Vec<Word>) -> Vec<Word> {
    let is_digit = |c: char| c.is_numeric() || "零幺一二三四五六七八九".contains(c);
    let mut kept: Vec<Word> = Vec::new();
    for word in words.into_iter().take(WORDS_MAX) {
        kept.push(word);
        let repeats = |period: &usize| {
            let tail = &kept[kept.len() - period * (REPETITIONS_MAX + 1)..];
            tail.iter().zip(&tail[*period..]).all(|(a, b)| a.1 == b.1)
                && !tail.iter().all(|it| it.1.contains(is_digit))
        };
        if let Some(period) = (1..=kept.len() / (REPETITIONS_MAX + 1)).find(repeats) {
            kept.truncate(kept.len() - period);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(tokens: &[u8]) -> Line {
        let output =
            [br#"{"timestamps": [0.0, 0.5, 1.0, 99], "tokens":["#, tokens, b"]}\n"].concat();
        let utterance = Utterance { speech: 20_000..64_000, start: 16_000, samples: Vec::new() };
        Recognized::parse_all(&output).expect("parsed")[0].line(&utterance)
    }

    #[test]
    fn tokens_become_whole_words_within_their_utterance() {
        let words = line(b"\"\xe5\x87\", \"<0xA0>\", \" re\", \"cord\nit\xe5\"").words;
        assert_eq!(
            words,
            [(1250, "几"), (2000, " record"), (4000, " it")].map(|it| Word(it.0, it.1.into()))
        );
    }

    #[test]
    fn text_is_simplified_has_no_loops_and_marks_what_is_not_understood() {
        for (heard, expected) in [
            ("開始錄像,乾隆", "开始录像，乾隆"),
            ("请出示出示出示出示出示证件", "请出示出示出示证件"),
            ("尾号八八八八八", "尾号八八八八八"),
            (" (siren) Stop there [horn]", "(siren) Stop there [horn]"),
            ("（风声）站住（警笛）", "（风声）站住（警笛）"),
            (" (Stop there", "(Stop there"),
            (" (wind howling)", "[…]"),
            (" [music] (wind).", "[…]"),
            (" ...", "[…]"),
        ] {
            assert_eq!(line(format!("\"{heard}\"").as_bytes()).machine_text(), expected);
        }
    }
}
