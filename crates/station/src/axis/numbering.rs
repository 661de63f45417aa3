//! Numbers the clips of a recording, which have only times and arrive in any order.
//!
//! A sealed number cannot change, so each clip leaves room for those that fit between it and its
//! nearest known neighbour. A camera cuts clips of one length, and only the last is shorter. If that one
//! arrives first, it leaves too much room, and the recording then starts with a number above 1.

use custos_core::Timestamp;

/// Two clips follow each other if at most this lies between them. Their times are whole seconds.
const SEAM_MILLIS_MAX: i64 = 2000;
/// Most numbers that are left out at one gap.
const ROOM_MAX: i64 = 1000;

/// The times of a clip or a recording, as far as the controller states them.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub(super) from: Option<Timestamp>,
    pub(super) until: Option<Timestamp>,
}

fn between(end: Option<Timestamp>, start: Option<Timestamp>) -> Option<i64> {
    Some(start?.as_millis() - end?.as_millis())
}

/// Returns the number of a clip. `known` has the clips that have arrived, with their numbers.
pub(super) fn number(clip: Span, recording: Span, known: &[(u64, Span)]) -> u64 {
    if let Some((same, _)) = known.iter().find(|it| clip.from.is_some() && it.1.from == clip.from) {
        return *same;
    }
    let spans = known.iter().map(|it| it.1).chain([clip]);
    let length = spans.filter_map(|it| between(it.from, it.until)).max().filter(|it| *it > 0);
    let room = |end, start| match between(end, start).filter(|it| *it > SEAM_MILLIS_MAX) {
        Some(gap) => length.map_or(1, |it| (gap + it / 2) / it).clamp(1, ROOM_MAX).unsigned_abs(),
        None => 0,
    };
    let is_earlier = |it: &Span| clip.from.is_none() || it.from < clip.from;
    let previous = known.iter().filter(|it| is_earlier(&it.1)).max_by_key(|it| it.0);
    let next = known.iter().filter(|it| !is_earlier(&it.1)).min_by_key(|it| it.0);
    let previous = previous.map(|(number, it)| (number + 1, room(it.until, clip.from)));
    let next = next.map(|(number, it)| (number.saturating_sub(1), room(clip.until, it.from)));
    match (previous, next) {
        (None, None) => 1 + room(recording.from, clip.from),
        (Some((lowest, before)), None) => lowest + before,
        (None, Some((highest, after))) => highest.saturating_sub(after),
        (Some((lowest, before)), Some((highest, after))) => {
            let near =
                if before <= after { lowest + before } else { highest.saturating_sub(after) };
            near.min(highest).max(lowest)
        }
    }
}

/// Returns what a clip can state as the first and the last number. The widest statement counts, so "at
/// least one more" is enough to find a missing end.
pub(super) fn ends(number: u64, clip: Span, recording: Span) -> (Option<u64>, Option<u64>) {
    let more = |end, start| between(end, start).map(|it| u64::from(it > SEAM_MILLIS_MAX));
    (
        more(recording.from, clip.from).and_then(|it| number.checked_sub(it)),
        more(clip.until, recording.until).map(|it| number + it),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(from: i64, until: i64) -> Span {
        let [from, until] = [from, until].map(|it| Some(Timestamp::from_millis(it * 1000)));
        Span { from, until }
    }

    #[test]
    fn r5_in_each_order_of_arrival_numbers_are_missing_only_while_clips_are() {
        for (end, mut order) in
            [1201, 1300, 1437, 1500].into_iter().flat_map(|end| (0..120).map(move |it| (end, it)))
        {
            let mut waiting = vec![
                span(0, 300),
                span(301, 600),
                span(600, 901),
                span(901, 1198),
                span(1198, end),
            ];
            let (whole, mut known) = (span(0, end), Vec::new());
            while let count @ 1.. = waiting.len() {
                let clip = waiting.remove(order % count);
                order /= count;
                known.push((number(clip, whole, &known), clip));
                known.sort_by_key(|it| it.1.from);
                assert!(known.is_sorted_by(|a, b| a.0 < b.0), "{known:?}");
                let stated = || known.iter().map(|it| ends(it.0, it.1, whole));
                let first = stated().filter_map(|it| it.0).min().expect("stated");
                let last = stated().filter_map(|it| it.1).max().expect("stated");
                let is_whole = known.iter().map(|it| it.0).eq(first..=last);
                assert_eq!(is_whole, waiting.is_empty(), "{known:?}");
            }
        }
    }
}
