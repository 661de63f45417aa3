//! Counts the people of the directory, so that nobody must fetch them all to learn which roles are
//! filled.

use std::collections::BTreeMap;

use custos_core::{
    Role,
    records::{Record, Revision},
};
use custos_wire::proto_message;

use crate::proto::internal;

/// Requests the [`Staffing`] of the units that the reader may read. Needs protocol 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetStaffing;

/// The active people, by unit and role.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Staffing {
    /// In order of unit. None is empty.
    pub groups: Vec<StaffGroup>,
}

/// The active people who have one role in one unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaffGroup {
    /// The unit in which they are registered.
    pub org_unit: String,
    /// Their role.
    pub role: Role,
    /// Their number.
    pub people: usize,
}

impl FromIterator<Revision> for Staffing {
    fn from_iter<I: IntoIterator<Item = Revision>>(persons: I) -> Self {
        let mut counts = BTreeMap::new();
        for found in persons {
            if let Record::Person(it) = found.record
                && it.active
            {
                *counts.entry((it.org_unit, it.role)).or_insert(0) += 1;
            }
        }
        let group = |((org_unit, role), people)| StaffGroup { org_unit, role, people };
        Self { groups: counts.into_iter().map(group).collect() }
    }
}

proto_message!(Staffing => internal::Staffing { groups });
proto_message!(StaffGroup => internal::StaffGroup { org_unit, role, people });
