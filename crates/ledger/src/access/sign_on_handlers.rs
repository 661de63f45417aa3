//! Single sign-on (ADR 30). The provider says who is there; the directory says what they may do.

use custos_core::{
    CustodyEvent, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule,
    Timestamp, records::SignOnPolicy,
};

use super::token_handlers;
use crate::{
    Envelope, Kv, KvRead,
    apply::{
        checks::{TITLE_BYTES_MAX, check_text, reject},
        context::CommandContext,
    },
    cluster::operation::enter_change,
    retention::policy,
    sign_on::{Claims, KEYS_MAX, Provider, ProviderKey, SignOnState, is_secure, rejected},
    stored::cluster::{self, maintenance},
    tokens::{EndSignOn, SignOn},
};

const ENTRIES_MAX: usize = 256;

pub(crate) fn check_policy(policy: &SignOnPolicy) -> Result<(), Rejection> {
    let SignOnPolicy { issuer, client_id, scopes, name_claim, role_claim, roles } = policy;
    let invalid = |field, reason| reject(RejectionCode::InvalidValue, Rule::R26, field, reason);
    if !is_secure(issuer) {
        return invalid("sign_on.issuer", "must start with https:// and have at most 512 bytes");
    }
    let is_person = |role: Role| role.is_person() && role != Role::Integration;
    if !(1..=ENTRIES_MAX).contains(&roles.len()) || !roles.iter().all(|it| is_person(it.role)) {
        return invalid("sign_on.roles", "must map 1 to 256 groups to roles of people");
    }
    if scopes.len() > ENTRIES_MAX {
        return invalid("sign_on.scopes", "has more than 256 entries");
    }
    let named = [
        ("sign_on.client_id", client_id),
        ("sign_on.name_claim", name_claim),
        ("sign_on.role_claim", role_claim),
    ];
    let listed = scopes.iter().map(|it| ("sign_on.scopes", it));
    let listed = listed.chain(roles.iter().map(|it| ("sign_on.roles", &it.group)));
    let mut texts = named.into_iter().chain(listed);
    texts.try_for_each(|(field, text)| check_text(Rule::R26, field, text, TITLE_BYTES_MAX))
}

pub(crate) fn state(kv: &impl KvRead) -> SignOnState {
    let policy = cluster::origin(kv).and_then(|_| policy::current(kv).sign_on.clone());
    let is_current = |it: &Provider| policy.as_ref().is_some_and(|named| named.issuer == it.issuer);
    SignOnState { provider: maintenance::provider(kv).filter(is_current), policy }
}

pub(crate) fn publish(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    provider: &Provider,
) -> Result<(), Rejection> {
    let Provider { issuer, authorization_endpoint, token_endpoint, keys } = provider;
    let state = state(kv);
    let is_valid = state.policy.is_some_and(|it| it.issuer == *issuer)
        && is_secure(authorization_endpoint)
        && is_secure(token_endpoint)
        && keys.len() <= KEYS_MAX
        && keys.iter().all(ProviderKey::is_bounded);
    if !is_valid {
        let reason = "is not that of the policy, or has an endpoint without https://";
        return reject(RejectionCode::InvalidValue, Rule::R26, "provider", reason);
    }
    if state.provider.as_ref() != Some(provider) {
        maintenance::save_provider(kv, provider);
        let parameters = Parameters::default()
            .with(ParameterKey::Issuer, issuer)
            .with_all(ParameterKey::KeyId, keys.iter().map(|it| &it.id));
        enter_change(kv, envelope, now, "publish_provider", parameters);
    }
    Ok(())
}

fn use_once(kv: &mut impl Kv, claims: &Claims<'_>) -> Result<(), Rejection> {
    if cluster::use_signature(kv, &claims.id) { Ok(()) } else { Err(rejected("was used before")) }
}

pub(crate) fn start(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    SignOn { id_token, session, key }: &SignOn,
) -> Result<LogIndex, Rejection> {
    let (state, principal) = (state(kv), &context.principal);
    let claims = state.verify(id_token, context.outside_time)?;
    if principal.person.is_none() || claims.person(key)? != principal.name() {
        return Err(rejected("is for another person"));
    }
    claims.check_role(principal.role())?;
    // A gateway can have withheld the token.
    let signed_out = [&claims.account()[..], principal.name().as_bytes()];
    if signed_out.iter().any(|who| claims.issued_at() < maintenance::signed_out(kv, who)) {
        return Err(rejected("was issued before the last sign-out; sign in again"));
    }
    use_once(kv, &claims)?;
    let issuer = Parameters::default().with(ParameterKey::Issuer, &state.ready()?.0.issuer);
    let log_index = token_handlers::start_session(kv, context, *session, key, issuer)?;
    // A logout token names only the account.
    maintenance::save_account(kv, &claims.account(), principal.name());
    Ok(log_index)
}

pub(crate) fn end(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    EndSignOn { logout_token }: &EndSignOn,
) -> Result<LogIndex, Rejection> {
    let state = state(kv);
    let claims = state.verify(logout_token, context.outside_time)?;
    claims.check_logout()?;
    use_once(kv, &claims)?;
    maintenance::save_signed_out(kv, &claims.account(), claims.issued_at());
    let persons = maintenance::persons_of(kv, &claims.account());
    persons.iter().for_each(|person| token_handlers::sign_out_everywhere(kv, person));
    let parameters = Parameters::default()
        .with(ParameterKey::Scope, "everywhere")
        .with_all(ParameterKey::Holder, persons)
        .with(ParameterKey::Issuer, &state.ready()?.0.issuer);
    Ok(context.enter(kv, CustodyEvent::SignedOut, None, None, parameters, 0))
}

/// Rejects the ID tokens of a person that were issued until now.
pub(super) fn void_tokens(kv: &mut impl Kv, context: &CommandContext<'_>, person: &str) {
    if context.policy.sign_on.is_some() {
        let seconds = u64::try_from(context.outside_time.as_millis() / 1000).unwrap_or_default();
        maintenance::save_signed_out(kv, person.as_bytes(), seconds);
    }
}
