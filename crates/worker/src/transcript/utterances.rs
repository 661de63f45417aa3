//! Cuts sound into utterances. Positions count samples.

use std::ops::Range;

pub(super) const SAMPLES_PER_MS: usize = 16;
pub(super) const SECOND: usize = 1000 * SAMPLES_PER_MS;
const WINDOW: usize = 300 * SECOND;
/// With its margins and the silence after it, this fits the 30 seconds that Whisper can hear.
const UTTERANCE_MAX: usize = 18 * SECOND;
/// The detector misses the soft start and end of words.
const MARGIN: usize = SECOND / 4;

/// Speech between two pauses.
pub(super) struct Utterance {
    /// Its position in the recording.
    pub(super) speech: Range<usize>,
    /// Position of `samples`, which include the margins.
    pub(super) start: usize,
    pub(super) samples: Vec<i16>,
}

/// The sound that is not yet divided.
#[derive(Default)]
pub(super) struct Window {
    start: usize,
    pub(super) samples: Vec<i16>,
}

impl Window {
    pub(super) fn is_full(&self) -> bool {
        self.samples.len() >= WINDOW
    }

    /// Takes the utterances out, given the ascending spans of speech in `samples`. A full window
    /// keeps its end, where an utterance can continue.
    pub(super) fn take(&mut self, speech: Vec<Range<usize>>) -> Vec<Utterance> {
        let (length, mut spans) = (self.samples.len(), Vec::<Range<usize>>::new());
        for span in speech {
            let mut start = span.start.max(spans.last().map_or(0, |it| it.end));
            let end = span.end.min(length);
            while start < end {
                let cut = if end - start > UTTERANCE_MAX { self.quietest(start) } else { end };
                spans.push(start..cut);
                start = cut;
            }
        }
        let limit = if self.is_full() { length - SECOND } else { length };
        let (mut utterances, mut taken, mut kept_from) = (Vec::new(), 0, limit);
        for (at, span) in spans.iter().enumerate() {
            let from = span.start.saturating_sub(MARGIN).max(taken);
            if span.end > limit {
                kept_from = from.min(limit);
                break;
            }
            taken = (span.end + MARGIN).min(spans.get(at + 1).map_or(length, |it| it.start));
            utterances.push(Utterance {
                speech: self.start + span.start..self.start + span.end,
                start: self.start + from,
                samples: self.samples[from..taken].to_vec(),
            });
        }
        self.samples.drain(..kept_from);
        self.start += kept_from;
        utterances
    }

    /// Returns where to cut speech that goes on for too long.
    fn quietest(&self, start: usize) -> usize {
        const STEP: usize = SECOND / 10;
        let loudness = |at: &usize| -> u64 {
            self.samples[*at..at + STEP].iter().map(|it| u64::from(it.unsigned_abs())).sum()
        };
        let places = (start + UTTERANCE_MAX / 2..start + UTTERANCE_MAX - SECOND).step_by(STEP);
        places.min_by_key(loudness).expect("the range is not empty") + STEP / 2
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn take(window: &mut Window, speech: &[(usize, usize)]) -> Vec<(usize, usize)> {
        let taken = window.take(speech.iter().map(|it| it.0 * SECOND..it.1 * SECOND).collect());
        taken.iter().map(|it| (it.speech.start / SECOND, it.speech.end / SECOND)).collect()
    }

    #[test]
    fn long_speech_is_cut_at_a_pause_and_a_window_cuts_none() {
        let mut window = Window { start: 0, samples: vec![100; WINDOW] };
        window.samples[22 * SECOND..23 * SECOND].fill(0);
        assert_eq!(take(&mut window, &[(10, 35), (296, 300)]), [(10, 22), (22, 35)]);
        assert_eq!(window.start, 296 * SECOND - MARGIN);
        window.samples.extend([100; 2 * SECOND]);
        assert_eq!(take(&mut window, &[(0, 99), (3, 2)]), [(295, 302)]);
        assert!(window.samples.is_empty());
    }
}
