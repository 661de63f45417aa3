//! From an invitation to an active account (invariant I8, ADR 52).
//!
//! Anybody who sees a link can enrol with it, the inviter too. So in production an enrolment only
//! proposes a change, which a second administrator approves after asking the invited person.
//! `setup.rs` makes up for that with the accounts of the setup.

use custos_core::{
    Actor, CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule,
    Sha256Hash, Timestamp,
    records::{
        Attribution, CancelInvitation, Change, ChangeState, Classification, ClockState,
        ClusterMode, ConfirmEnrolment, InviteFirstAdministrator, InvitePerson, Key, OrgUnit,
        Person, Record, RecordKind, RecordName, RecordsCommand, RevokeKey, UpdateOrgUnit,
        UpdatePerson,
    },
};
use custos_wire::{ProtoField, statement};
use prost::Message;
use sha2::{Digest, Sha256};

use super::{
    account_handlers::{self, acting, check_code, key_of},
    keys,
    principal::Principal,
    setup,
};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    accounts::{
        Browser, Enrol, FIRST_UNIT, GetInvitation, Invited, NewCredential, invitation_id, name_tag,
    },
    apply::{
        checks::{ID_BYTES_MAX, check_id, reject},
        context::{CommandContext, find_change, find_person},
        dispatch::{RecordsContext, dispatch, handlers},
    },
    kv::Overlay,
    proto,
    stored::{
        access::accounts::{self, Account, Credentials, Handle, Invitation},
        cluster,
        records::revisions,
        retention::clock::{self, Clock},
    },
};

handlers! {
    InvitePerson => invite(clock),
    InviteFirstAdministrator => invite_first,
    CancelInvitation => cancel,
    ConfirmEnrolment => confirm(clock),
}

const VALID_SECONDS_DEFAULT: u32 = 7 * 86_400;
const VALID_SECONDS_MAX: u32 = 30 * 86_400;

impl Invitation {
    /// It also ends when its person changes, or its inviter loses the role or a key.
    pub(super) fn is_open(&self, kv: &impl KvRead, now: Timestamp) -> bool {
        let is_current = match &self.person {
            Some(person) => revision_of(kv, &person.id) == self.revision,
            None => cluster::mode(kv) == ClusterMode::Setup,
        };
        is_current
            && self.enrolled.is_none()
            && now < self.expires_at
            && Principal::new(kv, &self.inviter).is_ok()
            && !keys::is_withdrawn(kv, &self.invited)
    }

    pub(super) fn pending_change(&self, kv: &impl KvRead) -> Option<Change> {
        find_change(kv, self.change.as_ref()?).filter(|it| it.state == ChangeState::Pending)
    }
}

pub(super) fn revision_of(kv: &impl KvRead, person: &str) -> u32 {
    revisions::load(kv, RecordKind::Person, person).map_or(0, |it| it.version)
}

/// Returns an open invitation, and the name under which it is stored.
fn find(kv: &impl KvRead, id: Sha256Hash, now: Timestamp) -> Option<(String, Invitation)> {
    let name = Handle::Invitation(id).person(kv)?;
    accounts::load(kv, &name).invitation.filter(|it| it.is_open(kv, now)).map(|it| (name, it))
}

fn save(kv: &mut impl Kv, name: &str, invitation: Option<Invitation>) {
    accounts::save(kv, name, &Account { invitation, ..accounts::load(kv, name) });
}

/// Answers [`GetInvitation`].
pub(crate) fn describe(kv: &impl KvRead, query: &GetInvitation) -> Invited {
    let found =
        clock::load(kv).and_then(|it| find(kv, query.id, ClockState::from(it).estimate(query.now)));
    Invited { is_open: found.is_some(), person: found.and_then(|(_, it)| it.person) }
}

/// Moves the end of each invitation, when cluster time is set back.
pub(super) fn move_ends(kv: &mut impl Kv, step_ms: i64) {
    for (name, mut account) in accounts::page(kv, None, usize::MAX) {
        if let Some(invitation) = &mut account.invitation {
            invitation.expires_at = clock::plus_ms(invitation.expires_at, step_ms);
            accounts::save(kv, &name, &account);
        }
    }
}

fn invite(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &mut Clock,
    InvitePerson { person, invitation, valid_seconds }: &InvitePerson,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    if person.role == Role::Integration {
        return reject(
            RejectionCode::InvalidValue,
            Rule::R26,
            "role",
            "integration cannot use the console",
        );
    }
    if !person.active {
        return reject(
            RejectionCode::InvalidValue,
            Rule::R26,
            "active",
            "must be true for an invitation",
        );
    }
    let seconds = if *valid_seconds == 0 { VALID_SECONDS_DEFAULT } else { *valid_seconds };
    if seconds > VALID_SECONDS_MAX {
        let reason = format!("is {seconds}; must be at most {VALID_SECONDS_MAX}, which is 30 days");
        return reject(RejectionCode::OutOfRange, Rule::R18, "valid_seconds", reason);
    }
    // The inviter must learn of a mistake, not the invited person.
    let trial = approved(kv, context.envelope, clock)?;
    let update = UpdatePerson { person: person.clone() }.into();
    dispatch(&mut Overlay::new(kv), &trial, &mut clock.clone(), &update)?;
    context.check_revision(kv, &RecordName { kind: RecordKind::Person, id: person.id.clone() })?;
    create(kv, context, Some(person), *invitation, seconds)
}

fn invite_first(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    InviteFirstAdministrator { invitation }: &InviteFirstAdministrator,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    if cluster::mode(kv) != ClusterMode::Setup {
        let reason = "is not in its setup; invite a person by name";
        return reject(RejectionCode::InvalidState, Rule::I8, "cluster", reason);
    }
    create(kv, context, None, *invitation, VALID_SECONDS_DEFAULT)
}

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    person: Option<&Person>,
    id: Sha256Hash,
    valid_seconds: u32,
) -> Result<Outcome, Rejection> {
    account_handlers::check_protocol(kv)?;
    let once = Sha256::new_with_prefix("custos invitation\n").chain_update(id.0).finalize();
    if !cluster::use_signature(kv, &once.into()) {
        return reject(RejectionCode::AlreadyExists, Rule::I8, "invitation", "was used before");
    }
    let (name, expires_at) =
        (person.map_or("", |it| &it.id), context.now.plus_seconds(valid_seconds.into()));
    let parameters = Parameters::default()
        .with(
            ParameterKey::Command,
            person.map_or("invite_first_administrator", |_| "invite_person"),
        )
        .with_all(ParameterKey::Person, person.map(|it| &it.id))
        .with_all(ParameterKey::Role, person.map(|it| it.role))
        .with(ParameterKey::Until, expires_at);
    let invitation = Invitation {
        id,
        person: person.cloned(),
        revision: person.map_or(0, |it| revision_of(kv, &it.id)),
        expires_at,
        inviter: context.principal.actor.clone(),
        invited: context.attribution("confirm_enrolment"),
        enrolled: None,
        change: None,
    };
    Ok(replace(kv, context, name, Some(invitation), parameters))
}

fn cancel(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    CancelInvitation { person }: &CancelInvitation,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_id("person", person, ID_BYTES_MAX)?;
    if accounts::load(kv, person).invitation.is_none() {
        return reject(
            RejectionCode::NotFound,
            Rule::R26,
            "person",
            format!("{person} has no invitation"),
        );
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "cancel_invitation")
        .with(ParameterKey::Person, person);
    Ok(replace(kv, context, person, None, parameters))
}

/// Replaces the invitation of a person, and rejects the change that the old one has led to.
fn replace(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    name: &str,
    invitation: Option<Invitation>,
    parameters: Parameters,
) -> Outcome {
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    if let Some(change) = accounts::load(kv, name).invitation.and_then(|it| it.pending_change(kv)) {
        end_change(kv, context, change);
    }
    save(kv, name, invitation);
    Outcome::RecordsChanged { log_index, record: None }
}

/// Rejects the change of an enrolment that no longer matters.
pub(super) fn end_change(kv: &mut impl Kv, context: &CommandContext<'_>, change: Change) {
    const REASON: &str = "invitation-ended";
    let (state, decided) = (ChangeState::Rejected, Some(context.attribution(REASON)));
    let parameters = Parameters::default().with(ParameterKey::Reason, REASON);
    let record = Record::Change(Change { state, decided, ..change });
    context.save_part(kv, CustodyEvent::ChangeRejected, parameters, record, 1);
}

pub(super) fn enrol(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    browser: &Browser,
    request: &Enrol,
) -> Result<Outcome, Rejection> {
    let Some((name, invitation)) = find(kv, invitation_id(&request.secret), context.now) else {
        let reason = "is unknown, was used, has expired or was cancelled";
        return reject(RejectionCode::TokenInvalid, Rule::R26, "invitation", reason);
    };
    // No public key has this hash.
    let key = Sha256::new_with_prefix("custos account\n").chain_update(invitation.id.0);
    let key = Key::id_of(key.chain_update(context.envelope.entry_salt).finalize().into());
    let mut credentials = Credentials { key, passkeys: Vec::new(), password: None };
    match &request.credential {
        NewCredential::Passkey(it) => credentials.add_passkey(kv, context, browser, it),
        NewCredential::Password(it) => credentials.set_password(context, it),
    }?;
    let (person, new_unit) = match &invitation.person {
        Some(person) => (person.clone(), None),
        None => first_administrator(kv, request)?,
    };
    if cluster::mode(kv) == ClusterMode::Production {
        return Ok(propose(kv, context, browser, invitation, person, credentials));
    }
    let activation = Activation { by: &invitation.inviter, new_unit, person: &person, credentials };
    activation.execute(kv, context.envelope, clock)?;
    save(kv, &name, None);
    account_handlers::start_session(kv, context.envelope, clock, browser, &person, "invitation")
}

/// Returns the person that the holder of the first link becomes, and the unit if it is new.
fn first_administrator(
    kv: &impl KvRead,
    request: &Enrol,
) -> Result<(Person, Option<OrgUnit>), Rejection> {
    let Enrol { name, title, .. } = request.clone();
    check_id("id", &name, ID_BYTES_MAX)?;
    if let Some(known) = find_person(kv, &name) {
        if known.role != Role::Administrator {
            return reject(
                RejectionCode::AlreadyExists,
                Rule::R26,
                "id",
                "is that of another person",
            );
        }
        return Ok((Person { title: title.or(known.title), active: true, ..known }, None));
    }
    let mut units = revisions::page(kv, RecordKind::OrgUnit, "", None, usize::MAX).into_iter();
    let agency = units.find_map(|it| match it.record {
        Record::OrgUnit(OrgUnit { id, parent: None, active: true, .. }) => Some(id),
        _ => None,
    });
    let new_unit = OrgUnit {
        id: FIRST_UNIT.to_owned(),
        title: "Agency".to_owned(),
        parent: None,
        active: true,
    };
    let person = Person {
        id: name,
        title,
        role: Role::Administrator,
        org_unit: agency.as_ref().unwrap_or(&new_unit.id).clone(),
        certificate_no: None,
        clearance: Classification::Ordinary,
        active: true,
    };
    Ok((person, agency.is_none().then_some(new_unit)))
}

/// The inviter has signed for this person, and so counts as the proposer.
fn propose(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    browser: &Browser,
    invitation: Invitation,
    person: Person,
    credentials: Credentials,
) -> Outcome {
    let (name, proposer) =
        (person.id.clone(), (invitation.invited.clone(), invitation.inviter.key_id()));
    let (change, parameters) =
        confirmation(kv, (person, invitation.revision), &credentials.key, proposer);
    let parameters = parameters.with(ParameterKey::Source, &browser.address);
    let enrolled =
        Invitation { enrolled: Some(credentials), change: Some(change.id.clone()), ..invitation };
    save(kv, &name, Some(enrolled));
    context.save_part(kv, CustodyEvent::ChangeProposed, parameters, Record::Change(change), 0)
}

/// Returns the change that confirms an account, and the parameters of its entry. It can be approved
/// while the person has this revision, and `key` is not revoked.
pub(super) fn confirmation(
    kv: &mut impl Kv,
    (person, revision): (Person, u32),
    account: &str,
    (proposed, key): (Attribution, String),
) -> (Change, Parameters) {
    let (name, expected_revision) = (person.id.clone(), Some(revision));
    let command = RecordsCommand::from(ConfirmEnrolment {
        person,
        check_code: check_code(account),
        key: account.to_owned(),
    });
    let parameters = Parameters::default()
        .with(ParameterKey::Command, command.name())
        .with(ParameterKey::Person, name)
        .with(ParameterKey::RequestedBy, &proposed.actor);
    let change = Change {
        id: revisions::next_id(kv, RecordKind::Change),
        request: statement::of_command(&command, None).expect("it is signed").to_string(),
        command: proto::RecordsCommand { command: Some(command.to_proto()), expected_revision }
            .encode_to_vec(),
        proposed,
        key,
        state: ChangeState::Pending,
        decided: None,
    };
    (change, parameters)
}

fn confirm(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &mut Clock,
    request: &ConfirmEnrolment,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    let person = &request.person;
    let name = RecordName { kind: RecordKind::Person, id: person.id.clone() };
    if setup::pending_change(kv, &person.id).is_some_and(|it| {
        super::changes::command_of(&it).0 == RecordsCommand::from(request.clone())
    }) {
        context.check_revision(kv, &name)?;
        return Ok(setup::confirm(kv, context, &person.id));
    }
    let invitation = accounts::load(kv, &person.id).invitation;
    let enrolled =
        invitation.filter(|it| it.person.as_ref() == Some(person)).and_then(|it| it.enrolled);
    let Some(credentials) =
        enrolled.filter(|it| it.key == request.key && check_code(&it.key) == request.check_code)
    else {
        return reject(
            RejectionCode::InvalidState,
            Rule::I8,
            "key",
            "is not that of a waiting enrolment",
        );
    };
    context.check_revision(kv, &name)?;
    Activation { by: context.principal.actor, new_unit: None, person, credentials }.execute(
        kv,
        context.envelope,
        clock,
    )
}

pub(super) fn approved<'a>(
    kv: &impl KvRead,
    envelope: &'a Envelope,
    clock: &Clock,
) -> Result<CommandContext<'a>, Rejection> {
    let mut context = CommandContext::new(kv, envelope, clock)?;
    (context.expected_revision, context.is_approved) = (None, true);
    Ok(context)
}

/// Writes a person into the directory, and replaces the account.
struct Activation<'a> {
    by: &'a Actor,
    new_unit: Option<OrgUnit>,
    person: &'a Person,
    credentials: Credentials,
}

impl Activation<'_> {
    /// It has several steps, so it is tried first.
    fn execute(
        &self,
        kv: &mut impl Kv,
        envelope: &Envelope,
        clock: &mut Clock,
    ) -> Result<Outcome, Rejection> {
        self.write(&mut Overlay::new(kv), envelope, &mut clock.clone())?;
        self.write(kv, envelope, clock)
    }

    fn write(
        &self,
        kv: &mut impl Kv,
        envelope: &Envelope,
        clock: &mut Clock,
    ) -> Result<Outcome, Rejection> {
        let Self { person, credentials, .. } = self;
        keys::check_new(kv, &credentials.key)?;
        // The contexts come first, because a step can change the administrator's own entry.
        let envelopes =
            ["unit", "person", "revocation", "key"].map(|it| acting(envelope, self.by, it));
        let [of_unit, of_person, of_revocation, of_key] =
            envelopes.each_ref().map(|it| approved(kv, it, clock));
        if let Some(org_unit) = self.new_unit.clone() {
            dispatch(kv, &of_unit?, clock, &UpdateOrgUnit { org_unit }.into())?;
        }
        if find_person(kv, &person.id).as_ref() != Some(person) {
            dispatch(kv, &of_person?, clock, &UpdatePerson { person: (*person).clone() }.into())?;
        }
        if let Some(key) = key_of(kv, &person.id) {
            let revocation = RevokeKey { key, holder: None, reason: "account-replaced".to_owned() };
            dispatch(kv, &of_revocation?, clock, &revocation.into())?;
        }
        let key = keys::new_key(kv, &credentials.key, &person.id, person.role)?;
        let parameters = keys::parameters(&key).with(ParameterKey::Kind, "account");
        let of_key = of_key?;
        let outcome =
            of_key.save_as(kv, CustodyEvent::DirectoryChanged, parameters, Record::Key(key))?;
        accounts::save(
            kv,
            &person.id,
            &Account { credentials: Some(credentials.clone()), invitation: None },
        );
        accounts::clear_failures(kv, name_tag(&person.id));
        setup::supersede(kv, &of_key, &person.id);
        setup::end_if_ready(kv, envelope, clock);
        Ok(outcome)
    }
}
