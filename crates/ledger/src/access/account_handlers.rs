//! Verifies sign-ins, and changes credentials (ADR 52). `invitations.rs` creates accounts.
//!
//! Unlike other rejected commands, these count their failure and use their proof up.

use custos_core::{
    Actor, CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, RejectionDetail, Role,
    Rule, Timestamp, accounts::AccountStatus, records::Person,
};
use custos_verify::note::is_signature;
use custos_wire::{ProtoField, v1};
use prost::Message;
use sha2::{Digest, Sha256};

use super::{guessing, invitations, setup, token_handlers};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    accounts::{
        AccountCommand, AccountPage, Authenticate, Browser, ChangeCredentials, CredentialChange,
        ListAccounts, NewPasskey, NewPassword, PASSWORD, Proof, Purpose, name_tag,
        passkey::{self, Passkey},
        totp,
    },
    apply::{
        checks::{ID_BYTES_MAX, check_count, check_line, reject},
        context::{CommandContext, find_key, find_person},
    },
    maintenance::PROTOCOL_2,
    query::{PAGE_BYTES_MAX, page_items},
    stored::{
        access::{
            accounts::{self, Account, Credentials, Handle, Password},
            signatures,
        },
        cluster,
        retention::clock::{self, Clock},
    },
    tokens::{self, TokenKind, public_key_info},
};

const CHALLENGE_MS: i64 = 10 * 60_000;
const PASSKEYS_MAX: usize = 16;

pub(crate) fn execute(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    request: &tokens::Account,
) -> Result<Outcome, Rejection> {
    let browser = &request.browser;
    check_protocol(kv)?;
    check_line("address", &browser.address, ID_BYTES_MAX)?;
    let person = match &*request.command {
        AccountCommand::Enrol(_) => None,
        AccountCommand::Authenticate(it) => claimant(kv, &it.proof),
        AccountCommand::ChangeCredentials(it) => claimant(kv, &it.proof),
    };
    let result = match &*request.command {
        _ if browser.challenged_at < clock::plus_ms(context.now, -CHALLENGE_MS) => {
            reject(RejectionCode::TokenInvalid, Rule::R26, "challenge", "has expired")
        }
        AccountCommand::Enrol(it) => invitations::enrol(kv, context, clock, browser, it),
        AccountCommand::Authenticate(it) => authenticate(kv, context, clock, browser, it),
        AccountCommand::ChangeCredentials(it) => change(kv, context, browser, it),
    };
    result.inspect_err(|it| guessing::record(kv, context, request, person.as_deref(), it))
}

pub(super) fn check_protocol(kv: &impl KvRead) -> Result<(), Rejection> {
    if cluster::protocol(kv) >= PROTOCOL_2 {
        return Ok(());
    }
    let reason = "has accounts when all its servers are upgraded";
    reject(RejectionCode::InvalidState, Rule::R26, "cluster", reason)
}

/// Returns the ID of the key that stands for a person's account, unless it is revoked.
pub(crate) fn key_of(kv: &impl KvRead, name: &str) -> Option<String> {
    accounts::load(kv, name).credentials.filter(|it| is_active(kv, it)).map(|it| it.key)
}

/// Returns whether an unrevoked key stands for an account. Nobody can sign with such a key.
pub(crate) fn is_account(kv: &impl KvRead, id: &str) -> bool {
    find_key(kv, id).and_then(|it| key_of(kv, &it.holder)).is_some_and(|it| it == id)
}

fn is_active(kv: &impl KvRead, credentials: &Credentials) -> bool {
    find_key(kv, &credentials.key).is_some_and(|it| it.revoked.is_none())
}

/// Returns the envelope for one step of a command, in the name of `actor` and with a salt of its own.
pub(super) fn acting(envelope: &Envelope, actor: &Actor, step: &str) -> Envelope {
    let salt = Sha256::new_with_prefix(step).chain_update(envelope.entry_salt).finalize();
    let entry_salt = *salt.first_chunk().expect("a digest has 32 bytes");
    Envelope { actor: actor.clone(), entry_salt, ..envelope.clone() }
}

fn challenge(kv: &impl KvRead, purpose: Purpose, browser: &Browser) -> [u8; 32] {
    purpose.challenge(&signatures::origin(kv).0, &browser.key, browser.challenged_at)
}

fn claimant(kv: &impl KvRead, proof: &Proof) -> Option<String> {
    match proof {
        Proof::Passkey(it) => Handle::Passkey(&passkey::claimed_id(it)?).person(kv),
        Proof::Password(it) => Handle::Name(it.person).person(kv),
    }
}

fn kind(proof: &Proof) -> &'static str {
    match proof {
        Proof::Passkey(_) => "passkey",
        Proof::Password(_) => PASSWORD,
    }
}

/// It does not say which part of a proof is wrong.
fn not_accepted<T>(proof: &Proof) -> Result<T, Rejection> {
    reject(RejectionCode::SignatureInvalid, Rule::R26, kind(proof), "is not accepted")
}

impl Credentials {
    /// Records the use of the credential, if the proof is by one of these.
    fn accept(
        &mut self,
        context: &CommandContext<'_>,
        challenge: &[u8; 32],
        proof: &Proof,
    ) -> Option<()> {
        match proof {
            Proof::Passkey(response) => {
                self.passkeys.iter_mut().find_map(|it| it.verify(response, challenge, context.now))
            }
            Proof::Password(proof) => {
                let Password { verifier, totp_secret, totp_step } = self.password.as_mut()?;
                let step = totp::verify(totp_secret, &proof.code, context.outside_time, *totp_step);
                *totp_step =
                    is_signature(verifier, challenge, &proof.signature).then_some(step)??;
                Some(())
            }
        }
    }

    pub(super) fn add_passkey(
        &mut self,
        kv: &impl KvRead,
        context: &CommandContext<'_>,
        browser: &Browser,
        new: &NewPasskey,
    ) -> Result<(), Rejection> {
        check_count("passkeys", self.passkeys.len() + 1, PASSKEYS_MAX)?;
        let found = Passkey::register(new, &challenge(kv, Purpose::Register, browser), context.now);
        let Some(passkey) = found.filter(|it| Handle::Passkey(&it.status.id).person(kv).is_none())
        else {
            let reason = "is not a new passkey for this request that verifies its user";
            return reject(RejectionCode::InvalidValue, Rule::R26, "new_passkey", reason);
        };
        self.passkeys.push(passkey);
        Ok(())
    }

    pub(super) fn set_password(
        &mut self,
        context: &CommandContext<'_>,
        new: &NewPassword,
    ) -> Result<(), Rejection> {
        let app = match new.totp_secret {
            Some(it) => {
                totp::verify(&it, &new.code, context.outside_time, 0).map(|step| (it, step))
            }
            None => self.password.as_ref().map(|it| (it.totp_secret, it.totp_step)),
        };
        let Some((totp_secret, totp_step)) = app else {
            let reason = format!("is not that of the app at {}", context.outside_time);
            return reject(RejectionCode::InvalidValue, Rule::R26, "new_code", reason);
        };
        self.password = Some(Password { verifier: new.verifier, totp_secret, totp_step });
        Ok(())
    }

    fn remove(&mut self, id: &str) -> Result<(), Rejection> {
        match self.passkeys.iter().position(|it| it.status.id == id) {
            Some(position) => drop(self.passkeys.remove(position)),
            None if id == PASSWORD && self.password.is_some() => self.password = None,
            None => {
                return reject(RejectionCode::NotFound, Rule::R26, "remove", "is no credential");
            }
        }
        if self.passkeys.is_empty() && self.password.is_none() {
            return reject(
                RejectionCode::InvalidState,
                Rule::R26,
                "remove",
                "is the last credential",
            );
        }
        Ok(())
    }
}

/// Verifies a proof and uses it up. Returns whose it is.
fn identify(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    challenge: [u8; 32],
    proof: &Proof,
) -> Result<Person, Rejection> {
    let guessed = if let Proof::Password(it) = proof { Some(it.person) } else { None };
    guessed.map_or(Ok(()), |it| guessing::check(kv, it, context.now))?;
    if let Some(name) = claimant(kv, proof) {
        let mut account = accounts::load(kv, &name);
        if let Some(credentials) = account.credentials.as_mut().filter(|it| is_active(kv, it))
            && credentials.accept(context, &challenge, proof).is_some()
            && let Some(person) = find_person(kv, &name)
            && cluster::use_signature(kv, &challenge)
        {
            if setup::pending_change(kv, &name).is_some() {
                return awaits_approval(credentials);
            }
            accounts::save(kv, &name, &account);
            guessed.inspect(|it| accounts::clear_failures(kv, *it));
            return Ok(person);
        }
        if let Some(invitation) = account.invitation.filter(|it| it.pending_change(kv).is_some())
            && let Some(mut enrolled) = invitation.enrolled
            && enrolled.accept(context, &challenge, proof).is_some()
        {
            return awaits_approval(&enrolled);
        }
    }
    guessed.inspect(|it| guessing::count(kv, *it, context.now));
    not_accepted(proof)
}

fn awaits_approval<T>(credentials: &Credentials) -> Result<T, Rejection> {
    let check_code = check_code(&credentials.key);
    let reason = format!("is pending, with the check code {check_code}");
    let detail = RejectionDetail::EnrolmentPending { check_code };
    Err(Rejection::detailed(detail, Rule::I8, "approval", reason))
}

/// Returns the digits by which an administrator and a person agree on an enrolment.
pub(super) fn check_code(key: &str) -> String {
    let number = name_tag(key) % 100_000_000;
    format!("{:04}-{:04}", number / 10_000, number % 10_000)
}

fn authenticate(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &Clock,
    browser: &Browser,
    Authenticate { proof }: &Authenticate,
) -> Result<Outcome, Rejection> {
    let person = identify(kv, context, challenge(kv, Purpose::SignIn, browser), proof)?;
    start_session(kv, context.envelope, clock, browser, &person, kind(proof))
}

pub(super) fn start_session(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    browser: &Browser,
    person: &Person,
    kind: &str,
) -> Result<Outcome, Rejection> {
    let fingerprint = Sha256::digest(public_key_info(&browser.key)).into();
    let actor = Actor { name: person.id.clone(), role: person.role, fingerprint };
    let envelope = acting(envelope, &actor, "session");
    let context = CommandContext::new(kv, &envelope, clock)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Kind, kind)
        .with(ParameterKey::Source, &browser.address);
    let log_index =
        token_handlers::start_session(kv, &context, browser.session, &browser.key, parameters)?;
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

fn change(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    browser: &Browser,
    ChangeCredentials { proof, change }: &ChangeCredentials,
) -> Result<Outcome, Rejection> {
    let name = context.principal.name();
    let (_, session) = token_handlers::own_session(kv, context, browser.session)?;
    if session.key != browser.key || claimant(kv, proof).as_deref() != Some(name) {
        return not_accepted(proof);
    }
    let changed = |kv: &dyn KvRead| {
        let mut account = accounts::load(&kv, name);
        let Some(credentials) = &mut account.credentials else { return not_accepted(proof) };
        match change {
            CredentialChange::AddPasskey(it) => credentials.add_passkey(&kv, context, browser, it),
            CredentialChange::SetPassword(it) => credentials.set_password(context, it),
            CredentialChange::Remove(id) => credentials.remove(id),
        }?;
        Ok(account)
    };
    // A mistake in the change must not use the current code up.
    changed(kv)?;
    identify(kv, context, challenge(kv, Purpose::Change, browser), proof)?;
    let account = changed(kv)?;
    accounts::save(kv, name, &account);
    token_handlers::delete_of_owner(kv, name, |it| {
        matches!(it.kind, TokenKind::Session(_)) && it.id != browser.session
    });
    let command = match change {
        CredentialChange::AddPasskey(_) => "add_passkey",
        CredentialChange::SetPassword(_) => "set_password",
        CredentialChange::Remove(id) if id == PASSWORD => "remove_password",
        CredentialChange::Remove(_) => "remove_passkey",
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Command, command)
        .with(ParameterKey::Person, name)
        .with(ParameterKey::Source, &browser.address);
    let log_index = context.enter(kv, CustodyEvent::DirectoryChanged, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Answers [`ListAccounts`].
pub(crate) fn list(kv: &impl KvRead, reader: &Actor, query: &ListAccounts) -> AccountPage {
    let mut page = AccountPage::default();
    let Some(Clock { time, .. }) = clock::load(kv) else { return page };
    if query.own || !matches!(reader.role, Role::Administrator | Role::Developer) {
        let own = status(kv, &reader.name, accounts::load(kv, &reader.name), time);
        page.accounts.extend(own.filter(|it| it.person.role == reader.role));
        return page;
    }
    let (limit, mut bytes) = (page_items(query.limit), 0);
    let load = |name: &String| (name.clone(), accounts::load(kv, name));
    let found: Vec<_> = if !query.names.is_empty() {
        query.names.iter().take(limit).map(load).collect()
    } else if query.invited {
        let names = accounts::invited(kv);
        let later = names.iter().filter(|it| Some(*it) > query.after.as_ref());
        later.filter(|it| find_person(kv, it).is_none()).take(limit).map(load).collect()
    } else {
        accounts::page(kv, query.after.as_deref(), limit)
    };
    for ((name, account), count) in found.into_iter().zip(1..) {
        if let Some(status) = status(kv, &name, account, time) {
            bytes += ProtoField::<v1::AccountStatus>::to_proto(&status).encoded_len();
            page.accounts.push(status);
        }
        if count == limit || bytes >= PAGE_BYTES_MAX {
            page.next = Some(name);
            break;
        }
    }
    page
}

fn status(kv: &impl KvRead, name: &str, account: Account, now: Timestamp) -> Option<AccountStatus> {
    let credentials = account.credentials.filter(|it| is_active(kv, it));
    let invitation = account.invitation.as_ref();
    let status = AccountStatus {
        person: find_person(kv, name).or_else(|| invitation?.person.clone())?,
        passkeys: credentials
            .iter()
            .flat_map(|it| &it.passkeys)
            .map(|it| it.status.clone())
            .collect(),
        has_password: credentials.as_ref().is_some_and(|it| it.password.is_some()),
        key: credentials.map(|it| it.key),
        invited_until: invitation.filter(|it| it.is_open(kv, now)).map(|it| it.expires_at),
        change: invitation
            .and_then(|it| it.pending_change(kv))
            .or_else(|| setup::pending_change(kv, name))
            .map(|it| it.id),
        failures: guessing::recent(kv, name_tag(name), now).map_or(0, |it| it.count),
    };
    (status.key.is_some() || status.invited_until.is_some() || status.change.is_some())
        .then_some(status)
}
