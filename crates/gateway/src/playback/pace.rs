use std::{ops::Range, time::Duration};

/// Frames of a read for a client that is not known to be fast: 1 MiB.
const SHORT_READ_FRAMES: u64 = 16;
/// A client is fast if it takes this many frames, 8 MiB, within [`FAST_WITHIN`]. That is more than
/// the network buffers usually hold.
const MEASURED_FRAMES: usize = 128;
const FAST_WITHIN: Duration = Duration::from_secs(2);

/// Decides how much a stream reads at a time. Whole chunks cost the least processor time. But a
/// viewer at the speed of the video would hold them for many seconds, while other streams wait for
/// the memory.
#[derive(Debug, Default)]
pub(super) struct Pace {
    is_fast: bool,
    /// Since the last decision: the returned frames, and the time that the client took for them.
    frames: usize,
    took: Duration,
}

impl Pace {
    /// `took` must not include the time for reading the frames, or a slow store would only get
    /// short reads.
    pub(super) fn record(&mut self, frames: usize, took: Duration) {
        self.frames += frames;
        self.took += took;
        if self.frames >= MEASURED_FRAMES || self.took > FAST_WITHIN {
            *self = Self { is_fast: self.took <= FAST_WITHIN, ..Self::default() };
        }
    }

    /// Returns the most frames of the next read. Short reads are aligned, so that viewers can share
    /// them.
    pub(super) fn limit(&self, frames: Range<u64>) -> Range<u64> {
        let end = (frames.start + 1).next_multiple_of(SHORT_READ_FRAMES);
        if self.is_fast { frames } else { frames.start..frames.end.min(end) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_are_long_only_while_the_client_is_fast() {
        let mut pace = Pace::default();
        for (frames, millis, expected) in [
            (100, 10, 3..16),
            (28, 10, 3..999),
            (16, 1500, 3..999),
            (16, 1500, 3..16),
            (128, 9, 3..999),
        ] {
            pace.record(frames, Duration::from_millis(millis));
            assert_eq!(pace.limit(3..999), expected);
        }
    }
}
