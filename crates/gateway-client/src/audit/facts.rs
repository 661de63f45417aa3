//! What the custody log says about destroyed evidence, whose records no longer exist.

use custos_core::{
    EvidenceId, Timestamp,
    records::{Case, CaseState, Hold, Record, RecordKind, RecordsPolicy, Revision},
    reference::fold,
};
use custos_verify::entry::{Private, action};

use super::{records::Records, trail::Authorization};

pub(super) struct Facts<'a> {
    id: EvidenceId,
    pub(super) seal_index: u64,
    pub(super) sealed_at: Timestamp,
    /// Action and private part of the seal and of each change.
    entries: Vec<(u64, &'a Private)>,
    /// Its last unit and those above it, if they are known.
    units: Option<Vec<&'a str>>,
}

impl<'a> Facts<'a> {
    /// Returns `None` if an entry is withheld.
    pub(super) fn of(it: &Authorization<'_>, records: &'a Records) -> Option<Self> {
        let seal = it.changes.iter().find(|it| it.action == action::SEALED)?;
        let entries =
            it.changes.iter().map(|it| Some((it.action, records.private.get(&it.index)?)));
        let units =
            match records.first(RecordKind::Disposition, &format!("D{}", it.executed.number)) {
                Some(Record::Disposition(it)) => {
                    it.org_unit.as_ref().map_or(Some(Vec::new()), |unit| records.ancestors(unit))
                }
                _ => None,
            };
        Some(Self {
            id: EvidenceId::from_bytes(it.evidence),
            seal_index: seal.index,
            sealed_at: Timestamp::from_millis(seal.time_ms),
            entries: entries.collect::<Option<_>>()?,
            units,
        })
    }

    /// Returns a parameter of all entries with an action.
    pub(super) fn parameters(&self, action: u64, name: &str) -> Vec<&'a str> {
        let entries = self.entries.iter().filter(|it| it.0 == action);
        entries.filter_map(|it| it.1.parameter(name)).collect()
    }

    /// Returns every value that a field of the descriptor has had.
    pub(super) fn values(&self, name: &str) -> Vec<&'a str> {
        let fields = self.entries.iter().flat_map(|it| &it.1.descriptor);
        let described = fields.filter(|it| it.0 == name).map(|it| it.1.as_str());
        let changed = [action::ASSIGNED, action::CLASSIFIED].map(|it| self.parameters(it, name));
        described.chain(changed.concat()).collect()
    }

    /// Returns whether the seal has assigned the evidence to the case that its upload names. It must
    /// have no later assignment.
    pub(super) fn fits(&self, case: &Case, policy: &RecordsPolicy) -> bool {
        let stages = self.values("stage");
        case.state != CaseState::Archived
            && policy.stages_of(case.case_type).iter().any(|it| stages.contains(&it.name()))
            && self.units.as_ref().is_none_or(|it| it.first() == Some(&case.org_unit.as_str()))
    }

    /// Returns whether a hold covered the evidence, or `None` if the log leaves that open.
    pub(super) fn is_covered_by(&self, hold: &Hold, records: &Records) -> Option<bool> {
        // The store hides a classified target.
        let target = Some(&hold.target).filter(|it| !it.is_empty())?;
        let has = |name, wanted: Option<&str>| {
            let (values, Some(wanted)) = (self.values(name), wanted) else { return Some(true) };
            // Other spellings count only since version 2 of the protocols.
            let is_alike = values.iter().any(|it| fold(it) == fold(wanted));
            (is_alike == values.contains(&wanted)).then_some(is_alike)
        };
        let is_in_time = |private: &Private| {
            let captured = private.descriptor.iter().find(|it| it.0 == "captured-at");
            let at = captured.and_then(|it| it.1.parse().ok()).unwrap_or(self.sealed_at);
            target.from.is_none_or(|from| at >= from) && target.until.is_none_or(|until| at < until)
        };
        let conditions = [
            Some(target.evidence.is_none_or(|id| id == self.id)),
            has("recording", target.recording.as_deref()),
            has("case", target.case.as_deref()),
            has("stage", target.stage.map(|it| it.name())),
            has("recorder", target.recorder.as_deref()),
            match (has("officers", target.officer.as_deref()), &target.officer) {
                (Some(false), Some(officer)) => self.was_attributed_to(officer, records),
                (is_named, _) => is_named,
            },
            has("location", target.location.as_deref()),
            has("kind", target.kind.map(|it| it.name())),
            Some(self.entries.iter().any(|it| !it.1.descriptor.is_empty() && is_in_time(it.1))),
            target.org_unit.as_deref().map_or(Some(true), |unit| self.was_within(unit)),
            self.was_in_agency_of(hold, records),
        ];
        match conditions.contains(&Some(false)) {
            true => Some(false),
            false => conditions.iter().all(Option::is_some).then_some(true),
        }
    }

    /// Returns whether the holder of its recorder had this certificate number.
    fn was_attributed_to(&self, officer: &str, records: &Records) -> Option<bool> {
        let Some(&holder) = self.parameters(action::SEALED, "holder").first() else {
            return Some(false);
        };
        let has_it = |it: &Revision| matches!(&it.record, Record::Person(it) if it.certificate_no.as_deref().map(fold) == Some(fold(officer)));
        let revisions = records.history(RecordKind::Person, holder)?;
        let ever = revisions.iter().any(has_it);
        (ever == revisions.iter().all(has_it)).then_some(ever)
    }

    /// The log does not say which unit evidence had before an assignment.
    fn was_within(&self, unit: &str) -> Option<bool> {
        let is_within = self.units.as_ref()?.contains(&unit);
        (is_within || self.entries.iter().all(|it| it.0 != action::ASSIGNED)).then_some(is_within)
    }

    /// The holds of all agencies cover evidence without a unit.
    fn was_in_agency_of(&self, hold: &Hold, records: &Records) -> Option<bool> {
        match &hold.org_unit {
            Some(unit) if !self.units.as_ref()?.is_empty() => {
                self.was_within(records.ancestors(unit)?.last()?)
            }
            _ => Some(true),
        }
    }
}
