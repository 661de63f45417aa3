//! Sessions of browsers and links for playback (rules R18, R26). A token never permits more than
//! its owner may do at the time of its use.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode,
    Role, Rule, Sha256Hash, Timestamp, TokenId,
    limits::VIEW_PURPOSE_BYTES_MAX,
    records::{ClockState, RecordKind, RecordName},
};
use sha2::{Digest, Sha256};

use super::{account_handlers, permissions::Permission, principal::Principal, sign_on_handlers};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{ID_BYTES_MAX, check_text, reject},
        context::{CommandContext, find_grant, metadata_of, original},
    },
    evidence::views,
    standing::judging,
    stored::{
        access::tokens::{self, TokenClass},
        retention::clock::{self, Clock},
    },
    tokens::{
        Admission, CreateLink, GetToken, LINK_SECONDS_DEFAULT, LINK_SECONDS_MAX, Link, LinkTarget,
        OpenLink, SESSION_IDLE_SECONDS, SESSION_KEY_BYTES, SESSION_SECONDS_MAX, Session, SignIn,
        SignInLink, Token, TokenAccess, TokenCommand, TokenKind, id_of, public_key_info,
    },
};

/// A link remembers this many visitors. An earlier one must enter the code again.
const ADMISSIONS_MAX: usize = 32;

/// Most tokens of a class that one actor has.
fn tokens_max(class: TokenClass) -> usize {
    match class {
        TokenClass::SignInLink | TokenClass::Session => 16,
        TokenClass::SessionLink => 128,
        TokenClass::BearerLink => 1000,
    }
}

pub(crate) fn execute(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    command: &TokenCommand,
) -> Result<Outcome, Rejection> {
    let log_index = match command {
        TokenCommand::CreateSignInLink(it) => {
            let role = context.principal.role();
            let is_person = context.principal.person.is_some() && role != Role::Integration;
            if !is_person && role != Role::Developer {
                let reason = format!("{role} is not the role of a registered person");
                return reject(RejectionCode::PermissionDenied, Rule::R26, "role", reason);
            }
            let expires_at = expiry(context, it.valid_seconds, SESSION_SECONDS_MAX)?;
            let kind = TokenKind::SignInLink(SignInLink {});
            add(kv, context, &new_token(kv, context, it.id, expires_at, kind)?);
            return Ok(Outcome::TokenSaved);
        }
        TokenCommand::RenewSession(it) => {
            let (token, session) = own_session(kv, context, it.session)?;
            let kind = TokenKind::Session(Session { active_at: context.now, ..session });
            tokens::save(kv, &Token { kind, ..token });
            return Ok(Outcome::TokenSaved);
        }
        TokenCommand::Account(it) => return account_handlers::execute(kv, context, clock, it),
        TokenCommand::SignIn(it) => sign_in(kv, context, it)?,
        TokenCommand::SignOn(it) => sign_on_handlers::start(kv, context, it)?,
        TokenCommand::EndSignOn(it) => sign_on_handlers::end(kv, context, it)?,
        TokenCommand::SignOut(it) => sign_out(kv, context, it.session)?,
        TokenCommand::CreateLink(it) => create_link(kv, context, it)?,
        TokenCommand::OpenLink(it) => open_link(kv, context, it)?,
        TokenCommand::RevokeLink(it) => revoke_link(kv, context, it.link)?,
    };
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Returns the name and the evidence of a command whose rejection is entered in the custody log.
pub(crate) fn attempted(command: &TokenCommand) -> Option<(&'static str, Option<EvidenceId>)> {
    match command {
        TokenCommand::CreateLink(it) => Some(("create_link", Some(it.target.evidence_id))),
        TokenCommand::SignOn(_) => Some(("sign_on", None)),
        TokenCommand::RevokeLink(_) => Some(("revoke_link", None)),
        _ => None,
    }
}

fn sign_in(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: &SignIn,
) -> Result<LogIndex, Rejection> {
    let TokenKind::SignInLink(_) = own(kv, context, request.link)?.kind else { return invalid() };
    let log_index =
        start_session(kv, context, request.session, &request.key, Parameters::default())?;
    tokens::delete(kv, request.link);
    Ok(log_index)
}

pub(super) fn start_session(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    id: TokenId,
    key: &[u8; SESSION_KEY_BYTES],
    parameters: Parameters,
) -> Result<LogIndex, Rejection> {
    let expires_at = context.now.plus_seconds(SESSION_SECONDS_MAX.into());
    let kind = TokenKind::Session(Session { key: *key, active_at: context.now });
    let mut token = new_token(kv, context, id, expires_at, kind)?;
    // In the entries of the session, the key takes the place of the certificate.
    token.owner.fingerprint = Sha256::digest(public_key_info(key)).into();
    add(kv, context, &token);
    let parameters = parameters
        .with(ParameterKey::KeyId, Sha256Hash(token.owner.fingerprint))
        .with(ParameterKey::Until, expires_at);
    Ok(context.enter(kv, CustodyEvent::SignedIn, None, None, parameters, 0))
}

fn sign_out(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    session: Option<TokenId>,
) -> Result<LogIndex, Rejection> {
    match session {
        Some(id) => tokens::delete(kv, own_session(kv, context, id)?.0.id),
        None => {
            sign_on_handlers::void_tokens(kv, context, context.principal.name());
            sign_out_everywhere(kv, context.principal.name());
        }
    }
    let scope = if session.is_some() { "session" } else { "everywhere" };
    let parameters = Parameters::default().with(ParameterKey::Scope, scope);
    Ok(context.enter(kv, CustodyEvent::SignedOut, None, None, parameters, 0))
}

/// Deletes all tokens of an actor, except the links for external parties.
pub(super) fn sign_out_everywhere(kv: &mut impl Kv, name: &str) {
    delete_of_owner(
        kv,
        name,
        |token| !matches!(&token.kind, TokenKind::Link(it) if it.target.code.is_some()),
    );
}

/// Deletes those tokens of an actor that `is_deleted` selects.
pub(super) fn delete_of_owner(kv: &mut impl Kv, name: &str, is_deleted: impl Fn(&Token) -> bool) {
    use TokenClass::{BearerLink, Session, SessionLink, SignInLink};
    for class in [SignInLink, Session, SessionLink, BearerLink] {
        for (_, id) in tokens::of_owner(kv, name, class) {
            if tokens::load(kv, id).is_some_and(|it| is_deleted(&it)) {
                tokens::delete(kv, id);
            }
        }
    }
}

/// Starts the parameters of an entry about a link. Its actor is the owner of the link, so it names
/// the external party who uses it.
fn link_parameters(kv: &impl KvRead, id: TokenId, target: &LinkTarget) -> Parameters {
    let grant = target.code.and(target.grant.as_deref()).and_then(|id| find_grant(kv, id));
    let recipient = grant.and_then(|it| it.external_party).map(|it| it.name);
    Parameters::default().with_all(ParameterKey::Recipient, recipient).with(ParameterKey::Link, id)
}

fn create_link(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    CreateLink { id, target, valid_seconds }: &CreateLink,
) -> Result<LogIndex, Rejection> {
    check_text(Rule::R26, "purpose", &target.purpose, VIEW_PURPOSE_BYTES_MAX)?;
    let access = views::check_link(kv, &context.principal, context.now, target, None)?;
    super::reserved::check_purpose(kv, &target.purpose)?;
    let grant = target.grant.as_deref().and_then(|id| find_grant(kv, id));
    let is_external = grant.as_ref().is_some_and(|it| it.external_party.is_some());
    if target.code.is_some() != (is_external && target.session.is_none()) {
        let reason = "is required for an external party, and not allowed otherwise";
        return reject(RejectionCode::InvalidValue, Rule::R27, "code", reason);
    }
    let expires_at = match (target.session, *valid_seconds) {
        (Some(session), _) => own_session(kv, context, session)?.0.expires_at,
        (None, 0) if is_external => Timestamp::from_millis(i64::MAX),
        (None, 0) => expiry(context, LINK_SECONDS_DEFAULT, LINK_SECONDS_MAX)?,
        (None, seconds) if is_external => expiry(context, seconds, u32::MAX)?,
        (None, seconds) => expiry(context, seconds, LINK_SECONDS_MAX)?,
    };
    let expires_at =
        grant.as_ref().and_then(|it| it.valid_until).map_or(expires_at, |it| it.min(expires_at));
    let mut link = Link {
        target: target.clone(),
        log_index: None,
        wrong_codes: 0,
        last_wrong_code: None,
        admissions: Vec::new(),
    };
    let token = new_token(kv, context, *id, expires_at, TokenKind::Link(link.clone()))?;
    let parameters = link_parameters(kv, *id, target).with(ParameterKey::Until, expires_at);
    let log_index = match target.code {
        Some(_) => {
            grant.iter().for_each(|it| crate::redaction::release::note_answer(kv, it));
            let parameters = parameters.with(ParameterKey::Purpose, &target.purpose);
            enter(kv, context, CustodyEvent::LinkCreated, target, parameters)
        }
        None => *link.log_index.insert(access.enter_link(kv, context, target, parameters)?),
    };
    add(kv, context, &Token { kind: TokenKind::Link(link), ..token });
    Ok(log_index)
}

/// A wrong code is no rejection of the command, because it changes the link.
fn open_link(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: &OpenLink,
) -> Result<LogIndex, Rejection> {
    let token = own(kv, context, request.link)?;
    let TokenKind::Link(mut link) = token.kind else { return invalid() };
    let visitor = request.visitor.as_ref().filter(|_| judging::applies(kv));
    let address = visitor.map(|it| &it.address);
    address.iter().try_for_each(|it| check_text(Rule::R26, "address", it, ID_BYTES_MAX))?;
    let parameters =
        link_parameters(kv, token.id, &link.target).with_all(ParameterKey::Source, address);
    let log_index = match link.log_index {
        _ if link.target.code != Some(request.code) => {
            link.wrong_codes += 1;
            link.last_wrong_code = Some(request.code);
            let parameters = parameters
                .with(ParameterKey::Command, "open_link")
                .with(ParameterKey::Code, RejectionCode::CodeRequired)
                .with(ParameterKey::Count, link.wrong_codes);
            enter(kv, context, CustodyEvent::Rejected, &link.target, parameters)
        }
        Some(log_index) if visitor.is_none_or(|it| link.admits(it, context.now)) => log_index,
        _ => {
            let access =
                views::check_link(kv, &context.principal, context.now, &link.target, None)?;
            if let Some(visitor) = visitor {
                link.admissions.retain(|it| it.visitor != visitor.id);
                link.admissions.insert(0, Admission { visitor: visitor.id, at: context.now });
                link.admissions.truncate(ADMISSIONS_MAX);
            }
            *link.log_index.insert(access.enter_link(kv, context, &link.target, parameters)?)
        }
    };
    tokens::save(kv, &Token { kind: TokenKind::Link(link), ..token });
    Ok(log_index)
}

fn revoke_link(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    id: TokenId,
) -> Result<LogIndex, Rejection> {
    let Some(Token { owner, kind: TokenKind::Link(link), .. }) = tokens::load(kv, id) else {
        let reason = format!("there is no link {id}");
        return reject(RejectionCode::NotFound, Rule::R18, "link", reason);
    };
    if !is_same(&owner, &context.envelope.actor) {
        let org_unit = metadata_of(kv, &original(kv, link.target.evidence_id)?).org_unit;
        context.principal.check(kv, Permission::Revoke, org_unit.as_deref())?;
    }
    tokens::delete(kv, id);
    let parameters = link_parameters(kv, id, &link.target);
    Ok(enter(kv, context, CustodyEvent::LinkRevoked, &link.target, parameters))
}

fn enter(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    action: CustodyEvent,
    target: &LinkTarget,
    parameters: Parameters,
) -> LogIndex {
    let grant = target.grant.clone().map(|id| RecordName { kind: RecordKind::Grant, id });
    context.enter(kv, action, Some(target.evidence_id), grant, parameters, 0)
}

fn expiry(context: &CommandContext<'_>, seconds: u32, max: u32) -> Result<Timestamp, Rejection> {
    if !(1..=max).contains(&seconds) {
        let reason = format!("is {seconds}; must be 1 to {max}");
        return reject(RejectionCode::OutOfRange, Rule::R18, "valid_seconds", reason);
    }
    Ok(context.now.plus_seconds(seconds.into()))
}

/// Returns a token of the actor that [`add`] can save.
fn new_token(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    id: TokenId,
    expires_at: Timestamp,
    kind: TokenKind,
) -> Result<Token, Rejection> {
    if tokens::load(kv, id).is_some() {
        return reject(RejectionCode::AlreadyExists, Rule::R26, "id", "is in use");
    }
    let token = Token { id, owner: context.envelope.actor.clone(), expires_at, kind };
    // Others depend on such a link, so a new one must not replace it.
    let class @ TokenClass::BearerLink = TokenClass::of(&token) else { return Ok(token) };
    let existing = tokens::of_owner(kv, &token.owner.name, class);
    let count = existing.iter().filter(|(expiry, _)| context.now < *expiry).count();
    if count >= tokens_max(class) {
        let reason = format!("has {count} links, which is the maximum; revoke some");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "actor", reason);
    }
    Ok(token)
}

/// Saves a new token. Deletes those of its owner and class that have expired or exceed the limit.
fn add(kv: &mut impl Kv, context: &CommandContext<'_>, token: &Token) {
    let class = TokenClass::of(token);
    let mut existing = tokens::of_owner(kv, &token.owner.name, class);
    if class == TokenClass::SessionLink && existing.len() >= tokens_max(class) {
        // The links of a session expire together. The oldest view ends first.
        existing.sort_by_cached_key(|(expiry, id)| match tokens::load(kv, *id).map(|it| it.kind) {
            Some(TokenKind::Link(link)) if context.now < *expiry => link.log_index,
            _ => None,
        });
    }
    let surplus = (existing.len() + 1).saturating_sub(tokens_max(class));
    for (position, (expiry, id)) in existing.into_iter().enumerate() {
        if position < surplus || expiry <= context.now {
            tokens::delete(kv, id);
        }
    }
    tokens::save(kv, token);
}

fn invalid<T>() -> Result<T, Rejection> {
    let reason = "is unknown, has expired or was revoked";
    reject(RejectionCode::TokenInvalid, Rule::R26, "link", reason)
}

fn is_same(one: &Actor, other: &Actor) -> bool {
    one.name == other.name && one.role == other.role
}

fn valid(kv: &impl KvRead, id: TokenId, now: Timestamp) -> Result<Token, Rejection> {
    let is_blocked = |token: &Token| matches!(&token.kind, TokenKind::Link(it) if it.is_blocked());
    tokens::load(kv, id)
        .filter(|it| !has_expired(it, now) && !is_blocked(it))
        .map_or_else(invalid, Ok)
}

pub(super) fn has_expired(token: &Token, now: Timestamp) -> bool {
    let is_idle = |it: &Session| it.active_at.plus_seconds(SESSION_IDLE_SECONDS.into()) <= now;
    token.expires_at <= now || matches!(&token.kind, TokenKind::Session(it) if is_idle(it))
}

fn own(kv: &impl KvRead, context: &CommandContext<'_>, id: TokenId) -> Result<Token, Rejection> {
    let token = valid(kv, id, context.now)?;
    if is_same(&token.owner, &context.envelope.actor) { Ok(token) } else { invalid() }
}

pub(super) fn own_session(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    id: TokenId,
) -> Result<(Token, Session), Rejection> {
    let token = own(kv, context, id)?;
    match token.kind.clone() {
        TokenKind::Session(session) => Ok((token, session)),
        _ => invalid(),
    }
}

/// Answers [`GetToken`].
pub(crate) fn access(kv: &impl KvRead, query: &GetToken) -> Result<TokenAccess, Rejection> {
    let Some(clock) = clock::load(kv).map(ClockState::from) else { return invalid() };
    let now = clock.estimate(query.now);
    let token = valid(kv, id_of(&query.secret), now)?;
    let principal = Principal::new(kv, &token.owner)?;
    let TokenKind::Link(Link { target, log_index, .. }) = &token.kind else {
        return Ok(TokenAccess {
            token,
            session: None,
            grant: None,
            view: None,
            derivatives: None,
            derived: Vec::new(),
        });
    };
    clock.check_restore_confirmed()?;
    let session = target.session.map(|id| valid(kv, id, now)).transpose()?;
    let access = views::check_link(kv, &principal, now, target, *log_index)?;
    let grant = target.grant.as_deref().and_then(|id| find_grant(kv, id));
    let is_whole = access.is_whole_original();
    let view = log_index.map(|log_index| access.session(kv, log_index));
    let of_link =
        |view| crate::derived::reading::of_link(kv, &principal, now, view, target.grant.as_deref());
    let (derivatives, derived) =
        view.as_ref().filter(|_| is_whole).map(of_link).unwrap_or_default();
    Ok(TokenAccess { token, session, grant, view, derivatives, derived })
}

/// Returns the links of an actor that need no session and have not expired.
pub(crate) fn links_of(kv: &impl KvRead, owner: &Actor) -> Vec<Token> {
    let Some(clock) = clock::load(kv) else { return Vec::new() };
    let ids = tokens::of_owner(kv, &owner.name, TokenClass::BearerLink).into_iter();
    let links = ids.filter_map(|(_, id)| tokens::load(kv, id));
    links
        .filter(|it| clock.time < it.expires_at && is_same(&it.owner, owner))
        .map(without_code)
        .collect()
}

/// Returns the links of a person that need no session, and would deliver their content now.
pub(super) fn working_links(kv: &impl KvRead, owner: &str, now: Timestamp) -> Vec<(TokenId, Link)> {
    let check = |id| {
        let token = valid(kv, id, now)?;
        let TokenKind::Link(link) = token.kind else { return invalid() };
        let owner = Principal::new(kv, &token.owner)?;
        views::check_link(kv, &owner, now, &link.target, link.log_index).map(|_| (id, link))
    };
    let ids = tokens::of_owner(kv, owner, TokenClass::BearerLink).into_iter().map(|(_, id)| id);
    ids.filter_map(|id| check(id).ok()).collect()
}

/// The hash of a code suffices to open its link.
fn without_code(mut token: Token) -> Token {
    if let TokenKind::Link(link) = &mut token.kind {
        link.target.code = link.target.code.map(|_| TokenId(Default::default()));
    }
    token
}
