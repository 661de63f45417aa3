//! Sorts units so that parents are created first.

use std::collections::HashMap;

use super::{Fault, FaultKind, Planned};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    New,
    /// On the current path, in a cycle, or below one.
    Open,
    Done,
}

/// Puts parents before their units and keeps the order of the file otherwise. Parents that are not
/// in the file are assumed to exist. Reports units in a cycle, and leaves them and all units below
/// them out.
pub(super) fn parents_first(units: Vec<Planned>, faults: &mut Vec<Fault>) -> Vec<Planned> {
    let indexes: HashMap<&str, usize> =
        units.iter().enumerate().map(|(index, unit)| (unit.id.as_str(), index)).collect();
    let parent = |unit: &Planned| indexes.get(unit.parent()?).copied();
    let parents: Vec<Option<usize>> = units.iter().map(parent).collect();

    let mut marks = vec![Mark::New; units.len()];
    let mut order = Vec::with_capacity(units.len());
    for start in 0..units.len() {
        // From `start` up to the first unit that was visited before.
        let mut path = Vec::new();
        let mut next = Some(start);
        while let Some(index) = next.filter(|index| marks[*index] == Mark::New) {
            marks[index] = Mark::Open;
            path.push(index);
            next = parents[index];
        }
        match next {
            Some(top) if marks[top] == Mark::Open => {
                if let Some(first) = path.iter().position(|index| *index == top) {
                    report_cycle(&path[first..], &units, faults);
                }
            }
            _ => {
                for index in path.into_iter().rev() {
                    marks[index] = Mark::Done;
                    order.push(index);
                }
            }
        }
    }
    let mut units: Vec<Option<Planned>> = units.into_iter().map(Some).collect();
    order.into_iter().filter_map(|index| units[index].take()).collect()
}

fn report_cycle(cycle: &[usize], units: &[Planned], faults: &mut Vec<Fault>) {
    for start in 0..cycle.len() {
        let id = |offset: usize| units[cycle[(start + offset) % cycle.len()]].id.as_str();
        let ids: Vec<&str> = if cycle.len() > 8 {
            vec![id(0), id(1), id(2), "…", id(cycle.len() - 1), id(0)]
        } else {
            (0..=cycle.len()).map(id).collect()
        };
        let reason = format!("is above itself: {}", ids.join(" is in "));
        faults.push(FaultKind::Cycle.because(reason).at(units[cycle[start]].line, Some("parent")));
    }
}
