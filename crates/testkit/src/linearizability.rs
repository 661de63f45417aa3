//! Checks that operations on a replicated log are linearizable (invariant I6).
//!
//! The log gives the order of all writes, so no search is needed. The history is linearizable if
//! this order agrees with time: an operation that began after another one had returned comes after
//! it (Herlihy and Wing, 1990).
//!
//! Each operation gets the earliest position that its response allows. A position only restricts
//! later operations, so if these positions do not agree with time, no others do: the check is
//! exact.

use std::collections::BTreeSet;

/// The length of the log just after an operation has taken effect.
pub type Position = usize;

/// Where in the log an operation can have taken effect.
pub enum Effect<'a> {
    /// It is in the log, several times if its message was duplicated.
    Write {
        /// Its first occurrence.
        first: Position,
        /// The occurrence that its response shows, or `None` if its outcome is unknown.
        acknowledged: Option<Position>,
    },
    /// Finds the earliest position, from the given one on, whose state gives the response.
    Read(Box<dyn Fn(Position) -> Option<Position> + 'a>),
}

impl Effect<'_> {
    /// A write that has created the entry with this index.
    #[must_use]
    pub fn appended(index: usize) -> Self {
        Self::Write { first: index + 1, acknowledged: Some(index + 1) }
    }

    /// A read that has seen so many entries.
    #[must_use]
    pub fn counted(entries: usize) -> Self {
        Self::Read(Box::new(move |from| (from <= entries).then_some(entries)))
    }
}

/// An operation as its client has seen it, with moments of type `T`.
pub struct Operation<'a, T> {
    /// When it began.
    pub invoked: T,
    /// When it returned, if ever.
    pub returned: Option<T>,
    /// What it did or saw.
    pub effect: Effect<'a>,
}

/// An operation that contradicts earlier ones.
#[derive(Debug)]
pub struct Violation {
    /// Its index in the history.
    pub operation: usize,
    /// The contradiction.
    pub reason: String,
}

/// Checks a history, whose operations can have any order.
///
/// # Errors
/// The earliest operation that has no valid position.
pub fn check<T: Ord + Copy>(history: &[Operation<'_, T>]) -> Result<(), Violation> {
    let mut by_invocation: Vec<_> = history.iter().enumerate().collect();
    by_invocation.sort_by_key(|(_, operation)| operation.invoked);
    let mut running: BTreeSet<(T, Position)> = BTreeSet::new();
    let mut written = BTreeSet::new();
    // The latest position of the operations that have returned.
    let mut floor = 0;
    for (index, operation) in by_invocation {
        while let Some((_, position)) = running.first().filter(|it| it.0 < operation.invoked) {
            floor = floor.max(*position);
            running.pop_first();
        }
        let position = match &operation.effect {
            Effect::Write { first, .. } if *first <= floor => {
                Err(format!("took effect at {first}, but began after {floor} had returned"))
            }
            Effect::Write { first, .. } if !written.insert(*first) => {
                Err(format!("took effect at {first}, like another write"))
            }
            Effect::Write { acknowledged, .. } => Ok(*acknowledged),
            Effect::Read(earliest) => earliest(floor).map(Some).ok_or_else(|| {
                format!("began after {floor} had returned, but saw no state from there on")
            }),
        };
        let position = position.map_err(|reason| Violation { operation: index, reason })?;
        running.extend(operation.returned.zip(position));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn during(invoked: u64, returned: u64, effect: Effect<'_>) -> Operation<'_, u64> {
        Operation { invoked, returned: Some(returned), effect }
    }

    fn write(invoked: u64, returned: u64, index: usize) -> Operation<'static, u64> {
        during(invoked, returned, Effect::appended(index))
    }

    fn read(invoked: u64, returned: u64, entries: usize) -> Operation<'static, u64> {
        during(invoked, returned, Effect::counted(entries))
    }

    #[test]
    fn concurrent_operations_can_have_any_order() {
        check(&[write(0, 10, 5), write(1, 9, 4), read(2, 8, 6), read(3, 7, 4), read(11, 12, 6)])
            .expect("linearizable");
    }

    #[test]
    fn a_write_with_an_unknown_outcome_takes_effect_at_any_time_after_its_start() {
        let unknown = || during(2, 3, Effect::Write { first: 6, acknowledged: None });
        check(&[unknown(), read(4, 5, 5)]).expect("it takes effect later");
        check(&[unknown(), read(0, 1, 6)]).expect_err("it is seen before its start");
    }

    #[test]
    fn stale_reads_lost_entries_and_repeated_positions_are_reported() {
        for (problem, history) in [
            ("a read misses an earlier entry", [write(0, 1, 5), read(2, 3, 5)]),
            ("the log shrinks between two reads", [read(0, 1, 7), read(2, 3, 6)]),
            ("a later write has an earlier entry", [write(0, 1, 5), write(2, 3, 4)]),
            ("a write replaces an entry", [read(0, 1, 7), write(2, 3, 6)]),
            ("two leaders assign one position", [write(0, 3, 5), write(1, 2, 5)]),
        ] {
            assert_eq!(check(&history).expect_err(problem).operation, 1, "{problem}");
        }
    }
}
