use std::{sync::Arc, time::Duration};

use custos_core::{
    Actor, ErrorKind, EvidenceId, Rejection, RejectionCode, Rule, Timestamp,
    records::{ClockState, Grant, GrantState, Record, RecordKind},
};
use custos_ledger::standing::{NamedGrants, Selection};
use custos_wire::WireError;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tracing::debug;

use crate::{Gateway, GatewayError};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// A stream continues for this long while the ledger does not respond, such as during an election.
const UNCHECKED_MAX: Duration = Duration::from_secs(10);

/// Ends a stream when its grant ends or is suspended, or when the holder loses access to the evidence
/// (rules R18, R19).
#[derive(Clone)]
pub struct GrantWatch {
    gateway: Gateway,
    grant: String,
    evidence_id: EvidenceId,
    /// Time of the last successful check.
    checked_at: Arc<Mutex<Instant>>,
}

impl GrantWatch {
    /// The ledger must have just accepted the grant.
    pub(super) fn new(gateway: Gateway, grant: String, evidence_id: EvidenceId) -> Self {
        Self { gateway, grant, evidence_id, checked_at: Arc::new(Mutex::new(Instant::now())) }
    }

    /// Waits until the stream must end. Returns the reason.
    pub async fn ended(&self) -> GatewayError {
        loop {
            sleep(CHECK_INTERVAL).await;
            if let Err(error) = self.check().await {
                return error;
            }
        }
    }

    /// Returns an error if the grant allows no more reads, or the ledger has not responded for too
    /// long.
    pub(super) async fn check(&self) -> Result<(), GatewayError> {
        let (grant, clock, denial) = match self.read_grant().await {
            Ok(found) => found,
            Err(error)
                if error.kind().is_retryable()
                    && self.checked_at.lock().elapsed() < UNCHECKED_MAX =>
            {
                debug!(%error, grant = self.grant, "cannot check the grant of a stream");
                return Ok(());
            }
            Err(error) => return Err(error),
        };
        clock.check_restore_confirmed()?;
        let now = clock.estimate(self.gateway.cluster_time());
        check(&grant, denial.as_deref(), now, self.evidence_id)?;
        *self.checked_at.lock() = Instant::now();
        Ok(())
    }

    /// Returns the grant, the clock, and why the holder may no longer read the evidence, if so.
    async fn read_grant(&self) -> Result<(Grant, ClockState, Option<String>), GatewayError> {
        let system = Actor::system();
        let found = self.gateway.record(&system, RecordKind::Grant, &self.grant).await?.record;
        let Record::Grant(grant) = found else {
            return Err(GatewayError::unexpected("GetGrant"));
        };
        let clock = self.gateway.read_clock().await?;
        let named = NamedGrants { ids: vec![grant.id.clone()], evidence: Some(self.evidence_id) };
        let standing = self.gateway.standings(&system, Selection::Named(named)).await?.pop();
        let obstacle = standing.and_then(|it| it.obstacle).map(|it| it.description().to_owned());
        let holder = Actor { name: grant.holder.clone(), role: grant.applied.role, ..system };
        match self.gateway.evidence(&holder, self.evidence_id).await {
            Ok(_) => Ok((grant, clock, obstacle)),
            Err(error) if error.kind().is_rejection() || error.kind() == ErrorKind::NotFound => {
                let error = WireError::from(error);
                // A grant also allows evidence outside the permission scope of its holder.
                let is_out_of_scope = error.rule == Some(Rule::R23);
                Ok((grant, clock, (!is_out_of_scope).then_some(error.message).or(obstacle)))
            }
            Err(error) => Err(error),
        }
    }
}

/// Checks what can have changed since the ledger accepted the grant.
fn check(
    grant: &Grant,
    denial: Option<&str>,
    now: Timestamp,
    evidence_id: EvidenceId,
) -> Result<(), Rejection> {
    let (code, reason) = match (grant.state, grant.valid_until, denial) {
        (GrantState::Approved, Some(until), _) if until <= now => {
            (RejectionCode::GrantExpired, format!("expired at {until}"))
        }
        (GrantState::Approved, _, Some(denial)) => {
            let reason = format!("is invalid because {} has no access: {denial}", grant.holder);
            (RejectionCode::GrantInactive, reason)
        }
        (GrantState::Approved, _, None) => return Ok(()),
        (state, ..) => (RejectionCode::GrantInactive, format!("is {state}")),
    };
    let reason = format!("grant {} for {evidence_id} {reason}", grant.id);
    Err(Rejection::new(code, Rule::R18, "grant", reason))
}

#[cfg(test)]
mod tests {
    use custos_core::{
        Role,
        records::{Attribution, GrantScope},
    };

    use super::*;

    fn at(millis: i64) -> Timestamp {
        Timestamp::from_millis(millis)
    }

    fn grant(state: GrantState, valid_until: Option<Timestamp>) -> Grant {
        let applied = Attribution {
            actor: "a".to_owned(),
            role: Role::Officer,
            at: at(0),
            reason: "r".to_owned(),
        };
        Grant {
            id: "G1".to_owned(),
            holder: "a".to_owned(),
            external_party: None,
            scope: GrantScope::Copy,
            evidence: Vec::new(),
            case: Some("C-1".to_owned()),
            range: None,
            clip: None,
            requested_until: None,
            purpose: "p".to_owned(),
            org_unit: None,
            applied,
            response_due: at(0),
            state,
            decided: None,
            revoked: None,
            valid_until,
            max_uses: 1,
            uses: 1,
        }
    }

    #[test]
    fn r18_a_wrong_clock_of_a_gateway_does_not_end_grants() {
        let (last, interval_ms) = (1_000_000_000, 600_000);
        let clock = ClockState {
            time: at(last),
            compliance_time: at(last),
            unconfirmed_ms: 0,
            proposed_time: None,
            restored: None,
            confirmed_by: None,
        };
        for (own, expected) in [
            (last + 5, last + 5),
            (last - 5, last),
            (i64::MAX, last + interval_ms),
            (i64::MIN, last),
        ] {
            assert_eq!(clock.estimate(at(own)), at(expected));
        }
    }

    #[test]
    fn r18_a_stream_ends_when_its_grant_is_revoked_expires_or_loses_its_holder() {
        use GrantState::{Approved, Revoked};
        let denied = Some("R19: above the clearance");
        for (state, until, denial, is_valid) in [
            (Approved, None, None, true),
            (Approved, Some(at(11)), None, true),
            (Approved, Some(at(10)), None, false),
            (Revoked, None, None, false),
            (Approved, None, denied, false),
        ] {
            let checked =
                check(&grant(state, until), denial, at(10), EvidenceId::from_bytes([7; 16]));
            assert_eq!(checked.is_ok(), is_valid, "{checked:?}");
        }
    }
}
