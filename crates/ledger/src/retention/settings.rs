//! The named settings of the policy (ADR 48). Each change of them is a revision of the policy.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{ClusterMode, PolicySettings, Setting, UpdatePolicySettings},
};

use super::policy;
use crate::{
    Kv, KvRead, Outcome,
    access::single_server,
    apply::{
        checks::reject,
        dispatch::{RecordsContext, handlers},
    },
    cluster::versions::setting_protocol,
    maintenance::PROTOCOL_2,
    stored::{cluster, retention::settings},
};

handlers! {
    UpdatePolicySettings => update,
}

/// Requests the value of every setting that the version of the protocols has. Needs protocol 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetSettings;

pub(crate) fn current(kv: &impl KvRead) -> PolicySettings {
    let is_development = cluster::mode(kv) == ClusterMode::Development;
    let all = PolicySettings::standard()
        .with(Setting::MediaReadsOrdinary, is_development)
        .changed_by(&settings::load(kv));
    let protocol = protocol(kv);
    all.iter().filter(|(name, _)| setting_protocol(name) <= protocol).collect()
}

/// Under protocol 1, it is the gateways that keep settings from the ledger.
fn protocol(kv: &impl KvRead) -> u32 {
    cluster::protocol(kv).max(PROTOCOL_2)
}

/// A setting of a later protocol is rejected as a member that does not know it rejects it.
fn check(kv: &impl KvRead, changes: &PolicySettings) -> Result<(), Rejection> {
    changes.iter().try_for_each(|(name, value)| {
        if setting_protocol(name) > protocol(kv) {
            let reason = format!("has the unknown name {name:?}");
            return reject(RejectionCode::PolicyNotAllowed, Rule::R10, "settings", reason);
        }
        PolicySettings::from_iter([(name, value)]).check()
    })
}

pub(crate) fn is_on(kv: &impl KvRead, setting: Setting) -> bool {
    settings::load(kv).is_on(setting)
}

fn update(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdatePolicySettings { settings: changes, policy }: &UpdatePolicySettings,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    if changes.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R10, "settings", "is empty");
    }
    check(kv, changes)?;
    let after = settings::load(kv).changed_by(changes);
    single_server::check_settings(kv, &after)?;
    policy.iter().try_for_each(|it| policy::check_replacement(kv, context, it))?;
    let named = changes.iter().map(|(name, value)| format!("{name}={value}"));
    let parameters = Parameters::default().with_all(ParameterKey::Rule, named);
    let outcome =
        policy::save(kv, context, policy.as_ref().unwrap_or(&context.policy), parameters)?;
    settings::save(kv, &after);
    Ok(outcome)
}
