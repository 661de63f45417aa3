//! Grants.

use custos_core::{
    Actor, EvidenceId,
    Rule::{I3, I8, I10, R18, R19, R23, R26},
    records::{ApproveGrant, CreateGrant, DenyGrant, Grant, GrantState, RevokeGrant},
};

use super::{Check, EvidenceLifecycle, Model, Permission};

const ITEMS_MAX: usize = 64;
const USES_MAX: u32 = 1000;

impl Check<'_> {
    pub(super) fn check_create_grant(&self, it: &CreateGrant) {
        let scope = self.check_role(Permission::Apply);
        self.when(it.purpose.is_empty(), R18, "purpose");
        self.when(it.purpose.len() > 512, I10, "purpose");
        self.when(it.purpose.chars().any(char::is_control), R26, "purpose");
        let is_either = it.evidence.is_empty() == it.case.is_some();
        self.when(!is_either || it.evidence.len() > ITEMS_MAX, R18, "evidence");
        if let Some(case) = &it.case {
            match self.cases.get(case) {
                None => self.unknown("case"),
                Some(case) => {
                    let is_out = self.is_out_of(scope, Some(&case.org_unit));
                    self.when(is_out, R23, "org_unit");
                    self.when(is_out, R23, "case");
                }
            }
        }
        let mut units = Vec::new();
        let mut agencies = Vec::new();
        for id in &it.evidence {
            let Some(sealed) = self.check_sealed("evidence", *id) else { continue };
            let org_unit = sealed.metadata.org_unit.as_deref();
            if self.is_out_of(scope, org_unit) {
                self.rule(R23, "org_unit");
                self.rule(R23, "evidence");
            }
            units.push(org_unit);
            agencies.extend(org_unit.map(|org_unit| self.agency_of(org_unit)));
        }
        self.when(agencies.windows(2).any(|pair| pair[0] != pair[1]), R23, "evidence");
        self.when(units.windows(2).any(|pair| pair[0] != pair[1]), R23, "evidence");
        if let Some(range) = it.range {
            let size = match it.evidence[..] {
                [id] => self.sealed(id).map(|sealed| sealed.record.parts.size),
                _ => Some(0),
            };
            // The size of unknown evidence is not checked.
            let end_max = size.unwrap_or(u64::MAX);
            self.when(range.start >= range.end || range.end > end_max, R18, "range");
        }
    }

    /// Rules for approving and denying.
    pub(super) fn check_pending(&self, id: &str, reason: &str) -> Option<&Grant> {
        self.text("reason", reason, 512);
        let Some(grant) = self.grant(id) else {
            self.check_role(Permission::Decide);
            self.unknown("grant");
            return None;
        };
        self.check_permission(Permission::Decide, grant.org_unit.as_deref());
        self.when(grant.state != GrantState::Pending, R18, "grant");
        self.when(grant.holder == self.actor.name, I8, "actor");
        Some(grant)
    }

    pub(super) fn check_approve_grant(&self, it: &ApproveGrant) {
        self.when(it.max_uses > USES_MAX, I10, "max_uses");
        if let Some(until) = it.valid_until {
            let until_max = self.now.plus_days(self.policy().max_grant_days);
            self.when(until <= self.now || until > until_max, R18, "valid_until");
        }
        let Some(grant) = self.check_pending(&it.grant, &it.reason) else { return };
        let has_ended = |id: &EvidenceId| {
            matches!(self.evidence[id].lifecycle, EvidenceLifecycle::Destroyed(_))
        };
        self.when(grant.evidence.iter().any(has_ended), I3, "evidence");
        let clearance = self.clearance(self.actor);
        let mut needed: Vec<_> = grant
            .evidence
            .iter()
            .filter_map(|id| self.sealed(*id))
            .map(|sealed| self.classification_of(sealed))
            .collect();
        if let Some(case) = &grant.case {
            needed.push(self.cases[case].classification);
        }
        self.when(needed.iter().any(|it| *it > clearance), R19, "clearance");
    }

    pub(super) fn check_revoke_grant(&self, it: &RevokeGrant) {
        self.text("reason", &it.reason, 512);
        let Some(grant) = self.grant(&it.grant) else {
            self.check_role(Permission::Revoke);
            return self.unknown("grant");
        };
        if grant.holder != self.actor.name || grant.applied.role != self.actor.role {
            self.check_permission(Permission::Revoke, grant.org_unit.as_deref());
        }
        let is_over = matches!(grant.state, GrantState::Denied | GrantState::Revoked);
        self.when(is_over, R18, "grant");
    }
}

impl Model {
    pub(super) fn do_create_grant(&mut self, actor: &Actor, it: &CreateGrant) -> Grant {
        let mut units: Vec<Option<String>> = Vec::new();
        for id in &it.evidence {
            units.push(self.sealed(*id).expect("checked before").metadata.org_unit.clone());
        }
        units.extend(it.case.as_ref().map(|case| Some(self.cases[case].org_unit.clone())));
        units.dedup();
        let org_unit = units.first().cloned().flatten();
        let grant = Grant {
            clip: it.clip.clone(),
            requested_until: it.requested_until,
            id: format!("G{}", self.grants.len() + 1),
            holder: actor.name.clone(),
            external_party: it.external_party.clone(),
            scope: it.scope,
            evidence: it.evidence.clone(),
            case: it.case.clone(),
            range: it.range,
            purpose: it.purpose.clone(),
            org_unit,
            applied: self.attribution(actor, &it.purpose),
            response_due: self.now.plus_days(self.policy().response_days),
            state: GrantState::Pending,
            decided: None,
            revoked: None,
            valid_until: None,
            max_uses: 0,
            uses: 0,
        };
        self.grants.push(grant.clone());
        grant
    }

    fn grant_mut(&mut self, id: &str) -> &mut Grant {
        let position = Self::numbered('G', id).expect("checked before");
        &mut self.grants[position]
    }

    pub(super) fn do_approve_grant(&mut self, actor: &Actor, it: &ApproveGrant) -> Grant {
        let attribution = self.attribution(actor, &it.reason);
        let until_max = self.now.plus_days(self.policy().max_grant_days);
        let grant = self.grant_mut(&it.grant);
        grant.decided = Some(attribution);
        grant.state = GrantState::Approved;
        grant.valid_until = Some(it.valid_until.unwrap_or(until_max));
        grant.max_uses = if it.max_uses == 0 { USES_MAX } else { it.max_uses };
        grant.clone()
    }

    pub(super) fn do_deny_grant(&mut self, actor: &Actor, it: &DenyGrant) -> Grant {
        let attribution = self.attribution(actor, &it.reason);
        let grant = self.grant_mut(&it.grant);
        grant.decided = Some(attribution);
        grant.state = GrantState::Denied;
        grant.clone()
    }

    pub(super) fn do_revoke_grant(&mut self, actor: &Actor, it: &RevokeGrant) -> Grant {
        let attribution = self.attribution(actor, &it.reason);
        let grant = self.grant_mut(&it.grant);
        grant.state = GrantState::Revoked;
        grant.revoked = Some(attribution);
        grant.clone()
    }
}
