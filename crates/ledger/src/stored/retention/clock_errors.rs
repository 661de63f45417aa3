//! `0x02 ‖ 0x01` → `ClockErrors`: the parts of the custody log that were written with a wrong clock.

use custos_core::{
    LogIndex,
    records::{DoubtfulEntries, DoubtfulTimes},
};
use custos_wire::proto_message;

use super::clock::Clock;
use crate::{
    Kv, KvRead, proto,
    stored::{load_message, prefix, save_message},
};

const KEY: [u8; 2] = [prefix::CLOCK, 1];
/// Beyond this number, the two oldest errors are merged (invariant I10).
const ERRORS_MAX: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ClockError {
    pub(crate) start_index: u64,
    /// Exclusive.
    pub(crate) end_index: u64,
    /// The times of these entries can be too early by this much.
    pub(crate) behind_ms: i64,
    /// Readers are told that the times are doubtful.
    pub(crate) is_doubtful: bool,
}

struct ClockErrors {
    errors: Vec<ClockError>,
}

proto_message!(ClockError => proto::ClockError { start_index, end_index, behind_ms, is_doubtful });
proto_message!(ClockErrors => proto::ClockErrors { errors });

pub(crate) fn all(kv: &impl KvRead) -> Vec<ClockError> {
    load_message::<proto::ClockErrors, ClockErrors>(kv, &KEY).map_or_else(Vec::new, |it| it.errors)
}

pub(crate) fn add(kv: &mut impl Kv, error: ClockError) {
    let mut errors = all(kv);
    errors.push(error);
    if errors.len() > ERRORS_MAX {
        let (oldest, next) = (errors.remove(0), &mut errors[0]);
        next.start_index = next.start_index.min(oldest.start_index);
        next.behind_ms = next.behind_ms.saturating_add(oldest.behind_ms);
        next.is_doubtful |= oldest.is_doubtful;
    }
    save_message::<proto::ClockErrors>(kv, &KEY, &ClockErrors { errors });
}

pub(crate) fn doubtful_times(kv: &impl KvRead, clock: &Clock) -> DoubtfulTimes {
    let past = all(kv).into_iter().filter(|it| it.is_doubtful);
    let past = past.map(|it| (it.start_index, Some(it.end_index)));
    let ongoing = clock.tracking.and_then(|it| it.doubt_index).map(|start| (start, None));
    let entries = past.chain(ongoing).map(|(start, end)| DoubtfulEntries {
        start_index: LogIndex(start),
        end_index: end.map(LogIndex),
    });
    DoubtfulTimes(entries.collect())
}
