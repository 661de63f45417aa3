//! The public entries that can decide whether a destruction was permitted.

use std::collections::{BTreeMap, HashMap};

use bytes::{Buf, BufMut};
use custos_verify::entry::{Leaf, action};

/// Approvals that a disposition needs.
pub(super) const APPROVALS: usize = 2;

#[derive(Debug, Clone, Copy)]
pub(super) struct Event {
    pub(super) index: u64,
    pub(super) time_ms: i64,
    pub(super) action: u64,
    /// The number of its hold or disposition, or 0.
    pub(super) number: u64,
    pub(super) evidence: Option<[u8; 16]>,
}

/// The time during which a hold was active.
#[derive(Debug, Clone, Copy)]
struct HoldSpan {
    placed: Event,
    released: Option<u64>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Trail {
    events: Vec<Event>,
    /// The proposal, the approvals and the cancellation of each disposition.
    steps: HashMap<u64, Vec<Event>>,
    holds: BTreeMap<u64, HoldSpan>,
}

/// What the public log says about one destruction.
pub(super) struct Authorization<'a> {
    pub(super) evidence: [u8; 16],
    pub(super) executed: Event,
    /// The proposal and the approvals.
    pub(super) steps: &'a [Event],
    /// The seal, and the changes of the evidence.
    pub(super) changes: Vec<Event>,
}

impl Trail {
    /// Adds the next entry. Fails if it executes a disposition that is not approved.
    pub(super) fn push(&mut self, leaf: &Leaf) -> Result<(), &'static str> {
        let path = leaf.record.as_deref().unwrap_or_default();
        let number = path.strip_prefix("hold/H").or(path.strip_prefix("disposition/D"));
        let number = number.and_then(|it| it.parse().ok()).unwrap_or(0);
        let Leaf { index, time_ms, action, evidence_id: evidence, .. } = *leaf;
        self.add(Event { index, time_ms, action, number, evidence });
        let count = |wanted| self.steps_of(number).iter().filter(|it| it.action == wanted).count();
        if action != action::DISPOSITION_EXECUTED {
            Ok(())
        } else if count(action::DISPOSITION_CANCELLED) > 0 {
            Err("executes a disposition that was cancelled")
        } else if count(action::DISPOSITION_PROPOSED) != 1
            || count(action::DISPOSITION_APPROVED) < APPROVALS
        {
            Err("executes a disposition without a proposal and two approvals")
        } else if self
            .steps_of(number)
            .iter()
            .any(|it| it.evidence.zip(evidence).is_some_and(|(a, b)| a != b))
        {
            Err("executes a disposition that was approved for other evidence")
        } else {
            Ok(())
        }
    }

    fn add(&mut self, event: Event) {
        match event.action {
            action::DISPOSITION_PROPOSED
            | action::DISPOSITION_APPROVED
            | action::DISPOSITION_CANCELLED => {
                self.steps.entry(event.number).or_default().push(event)
            }
            // The review of a hold has this action too.
            action::HOLD_PLACED => {
                self.holds
                    .entry(event.number)
                    .or_insert(HoldSpan { placed: event, released: None });
            }
            action::HOLD_RELEASED => {
                if let Some(span) = self.holds.get_mut(&event.number) {
                    span.released.get_or_insert(event.index);
                }
            }
            _ if event.evidence.is_some()
                && (event.is_change() || event.action == action::DISPOSITION_EXECUTED) => {}
            _ => return,
        }
        self.events.push(event);
    }

    fn steps_of(&self, disposition: u64) -> &[Event] {
        self.steps.get(&disposition).map_or(&[], |it| it)
    }

    /// Returns all destructions, in the order in which they were authorized.
    pub(super) fn authorizations(&self) -> Vec<Authorization<'_>> {
        let executions = self.events.iter().filter(|it| it.action == action::DISPOSITION_EXECUTED);
        let found = executions.filter_map(|&executed| {
            let steps = self.steps_of(executed.number);
            let steps = &steps[..steps.partition_point(|it| it.index < executed.index)];
            Some(Authorization {
                evidence: executed.evidence?,
                executed,
                steps,
                changes: Vec::new(),
            })
        });
        let mut all: Vec<_> = found.collect();
        let positions: HashMap<_, _> =
            all.iter().enumerate().map(|(at, it)| (it.evidence, at)).collect();
        for event in self.events.iter().filter(|it| it.is_change()) {
            if let Some(&at) = event.evidence.and_then(|id| positions.get(&id))
                && event.index < all[at].executed.index
            {
                all[at].changes.push(*event);
            }
        }
        all
    }

    /// Returns the holds that were active at a destruction, except those on another item.
    pub(super) fn holds_at(&self, it: &Authorization<'_>) -> impl Iterator<Item = u64> {
        let (index, id) = (it.executed.index, it.evidence);
        let active = self.holds.values().filter(move |HoldSpan { placed, released }| {
            (placed.index..released.unwrap_or(u64::MAX)).contains(&index)
                && placed.evidence.is_none_or(|held| held == id)
        });
        active.map(|it| it.placed.number)
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        bytes.put_u64(self.events.len() as u64);
        for event in &self.events {
            bytes.put_u64(event.index);
            bytes.put_i64(event.time_ms);
            bytes.put_u8(event.action as u8);
            bytes.put_u64(event.number);
            bytes.put_u8(event.evidence.is_some().into());
            bytes.extend(event.evidence.iter().flatten());
        }
    }

    pub(super) fn decode(bytes: &mut &[u8]) -> Result<Self, bytes::TryGetError> {
        let mut trail = Self::default();
        for _ in 0..bytes.try_get_u64()? {
            trail.add(Event {
                index: bytes.try_get_u64()?,
                time_ms: bytes.try_get_i64()?,
                action: bytes.try_get_u8()?.into(),
                number: bytes.try_get_u64()?,
                evidence: match bytes.try_get_u8()? {
                    0 => None,
                    _ => Some(bytes.try_get_u128()?.to_be_bytes()),
                },
            });
        }
        Ok(trail)
    }
}

impl Event {
    fn is_change(&self) -> bool {
        use action::{ASSIGNED, CLASSIFIED, RETENTION_EXTENDED, SEALED, UPDATED};
        matches!(self.action, SEALED | ASSIGNED | UPDATED | CLASSIFIED | RETENTION_EXTENDED)
    }
}
