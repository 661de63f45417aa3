//! Invitations and accounts, outside development mode.

mod setup;

use custos_core::{
    Actor, LogIndex, Rejection, RejectionCode as Code, Role, Timestamp, TokenId,
    records::{
        AddKey, ApproveChange, CancelInvitation, Change, InviteFirstAdministrator, InvitePerson,
        Person, Record, RevokeKey, UpdatePerson,
    },
};
use custos_ledger::{
    ListEntries, Outcome, ReadAs,
    accounts::{
        AccountCommand, Authenticate, Browser, ChangeCredentials, CredentialChange, Enrol,
        ListAccounts, NewCredential, NewPassword, PASSWORD, PasswordProof, Proof, Purpose,
        invitation_id, name_tag, totp,
    },
    check_successor,
    maintenance::PROTOCOL_2,
    tokens::{Account, GetToken, id_of},
};
use custos_verify::note::SigningKey;

use crate::{
    authenticator::Authenticator,
    signing::{Administrator, Cluster, ORIGIN, person},
    world::{ask, try_ask},
};

type Done = Result<Outcome, Rejection>;

const APP: totp::Secret = *b"the secret of an app";

fn ann() -> Administrator {
    Administrator::new("ann", 1)
}

fn bob() -> Administrator {
    Administrator::new("bob", 2)
}

fn code<T: std::fmt::Debug>(result: Result<T, Rejection>) -> Code {
    result.expect_err("rejected").code
}

fn change_of(done: Done) -> Change {
    match done {
        Ok(Outcome::RecordsChanged { record: Some(it), .. }) => match it.record {
            Record::Change(change) => change,
            other => panic!("{other:?}"),
        },
        other => panic!("{other:?}"),
    }
}

/// A cluster, and the browser that is in use.
struct Office {
    cluster: Cluster,
    browser: Browser,
}

impl Office {
    fn in_setup() -> Self {
        Self::in_setup_with(PROTOCOL_2)
    }

    fn in_setup_with(protocol: u32) -> Self {
        let (challenged_at, address) = (Timestamp::from_millis(0), "192.0.2.7".to_owned());
        let browser = Browser { session: TokenId([0; 16]), key: [0; 65], challenged_at, address };
        let mut office = Self { cluster: Cluster::in_setup_with(protocol), browser };
        office.next_browser(0);
        office
    }

    fn end_setup(&mut self) {
        for Administrator { actor, .. } in [ann(), bob()] {
            let (setup, person) = (Administrator::new("setup", 0), person(&actor.name, actor.role));
            self.cluster.signed(&setup, UpdatePerson { person }).expect("added");
            let key = AddKey { key: actor.key_id(), holder: actor.name, role: actor.role };
            self.cluster.signed(&setup, key).expect("added");
        }
    }

    fn new() -> Self {
        let mut office = Self::in_setup();
        office.end_setup();
        office
    }

    /// The custodian `li` has this credential.
    fn with(credential: impl Fn(&Self) -> NewCredential) -> Self {
        let mut office = Self::new();
        office.invite("first").expect("invited");
        let change = change_of(office.enrol("first", credential(&office)));
        office.approve(&bob(), &change).expect("approved");
        office.next_browser(30);
        office
    }

    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.cluster.now)
    }

    fn next_browser(&mut self, after_seconds: i64) {
        self.cluster.now += after_seconds * 1000;
        self.browser.key[0] += 1;
        self.browser.session = id_of(&self.browser.key[0].to_string());
        self.browser.challenged_at = self.now();
    }

    fn owner_of(&self, browser: &Browser) -> Option<Actor> {
        let query = GetToken { secret: browser.key[0].to_string(), now: self.now() };
        try_ask(&self.cluster.kv, query).ok().map(|it| it.token.owner)
    }

    fn challenge(&self, purpose: Purpose) -> [u8; 32] {
        purpose.challenge(ORIGIN, &self.browser.key, self.browser.challenged_at)
    }

    fn new_passkey(&self, key: Authenticator) -> NewCredential {
        NewCredential::Passkey(key.create(&self.challenge(Purpose::Register), &key.attestation()))
    }

    fn new_password(&self, password: u8) -> NewPassword {
        let (verifier, code) =
            (SigningKey::new(&[password; 32]).public(), totp::code(&APP, totp::step(self.now())));
        NewPassword { verifier, totp_secret: Some(APP), code }
    }

    fn passkey(&self, key: Authenticator, purpose: Purpose) -> Proof {
        Proof::Passkey(key.get(&self.challenge(purpose)))
    }

    fn password(&self, name: &str, password: u8, steps_ahead: i64) -> Proof {
        let signature =
            SigningKey::new(&[password; 32]).signature(&self.challenge(Purpose::SignIn));
        let code = totp::code(&APP, totp::step(self.now()).saturating_add_signed(steps_ahead));
        let signature = signature.try_into().expect("64 bytes");
        Proof::Password(PasswordProof { person: name_tag(name), signature, code })
    }

    fn send(&mut self, actor: Actor, command: AccountCommand) -> Done {
        let command = Account { browser: self.browser.clone(), command: Box::new(command) };
        let (envelope, before) =
            (self.cluster.envelope(actor, command.into()), self.cluster.kv.clone());
        let done = self.cluster.apply(&envelope);
        assert_eq!(check_successor(&before, &self.cluster.kv), Ok(()));
        done
    }

    fn invite(&mut self, secret: &str) -> Done {
        let (person, invitation) = (person("li", Role::Custodian), invitation_id(secret));
        self.cluster.signed(&ann(), InvitePerson { person, invitation, valid_seconds: 600 })
    }

    fn enrol(&mut self, secret: &str, credential: NewCredential) -> Done {
        let enrol =
            Enrol { secret: secret.to_owned(), name: "wang".to_owned(), title: None, credential };
        self.send(Actor::system(), AccountCommand::Enrol(enrol))
    }

    fn enrol_passkey(&mut self, secret: &str, id: u8) -> Done {
        self.enrol(secret, self.new_passkey(Authenticator::new(id)))
    }

    fn approve(&mut self, by: &Administrator, change: &Change) -> Done {
        let before = self.cluster.kv.clone();
        let approval = ApproveChange { change: change.id.clone(), request: change.request.clone() };
        let done = self.cluster.signed(by, approval);
        assert_eq!(check_successor(&before, &self.cluster.kv), Ok(()));
        done
    }

    fn sign_in(&mut self, proof: Proof) -> Done {
        self.send(Actor::system(), AccountCommand::Authenticate(Authenticate { proof }))
    }

    fn sign_in_with(&mut self, id: u8) -> Done {
        self.next_browser(1);
        self.sign_in(self.passkey(Authenticator::new(id), Purpose::SignIn))
    }

    fn change(&mut self, purpose: Purpose, change: CredentialChange) -> Done {
        self.browser.challenged_at = self.browser.challenged_at.plus_seconds(1);
        let proof = self.passkey(Authenticator::new(1), purpose);
        let owner = self.owner_of(&self.browser).expect("signed in");
        self.send(owner, AccountCommand::ChangeCredentials(ChangeCredentials { proof, change }))
    }

    fn set_active(&mut self, active: bool) {
        let person = Person { active, ..person("li", Role::Custodian) };
        let change = change_of(self.cluster.signed(&ann(), UpdatePerson { person }));
        self.approve(&bob(), &change).expect("approved");
    }
}

fn with_passkey() -> Office {
    Office::with(|it| it.new_passkey(Authenticator::new(1)))
}

fn with_password() -> Office {
    Office::with(|it| NewCredential::Password(it.new_password(1)))
}

#[test]
fn i8_the_first_link_works_once_and_only_during_the_setup() {
    let mut office = Office::in_setup();
    let invite = |office: &mut Office, secret| {
        office
            .cluster
            .signed(&ann(), InviteFirstAdministrator { invitation: invitation_id(secret) })
    };
    invite(&mut office, "lost").expect("invited");
    invite(&mut office, "new").expect("invited");
    assert_eq!(code(office.enrol_passkey("lost", 1)), Code::TokenInvalid);
    office.enrol_passkey("new", 1).expect("enrolled");
    let owner = office.owner_of(&office.browser).expect("signed in");
    assert_eq!((&*owner.name, owner.role), ("wang", Role::Administrator));
    assert_eq!(code(office.enrol_passkey("new", 2)), Code::TokenInvalid);

    invite(&mut office, "kept").expect("invited");
    office.invite("early").expect("invited");
    office.end_setup();
    assert_eq!(code(office.enrol_passkey("kept", 2)), Code::TokenInvalid);
    assert_eq!(code(invite(&mut office, "late")), Code::InvalidState);
    assert_eq!(change_of(office.enrol_passkey("early", 2)).proposed.actor, "ann");
}

#[test]
fn i8_only_two_administrators_replace_credentials() {
    let mut office = with_passkey();
    office.invite("link").expect("invited");
    let overtaken = change_of(office.enrol_passkey("link", 3));
    office.invite("again").expect("invited");
    let change = change_of(office.enrol_passkey("again", 2));
    assert_eq!(office.owner_of(&office.browser), None);
    assert_eq!(code(office.approve(&bob(), &overtaken)), Code::InvalidState);
    assert_eq!(code(office.approve(&ann(), &change)), Code::SelfApproval);
    assert_eq!(office.sign_in_with(2).expect_err("waits").field, "approval");
    office.sign_in_with(1).expect("one administrator has changed nothing");

    office.approve(&bob(), &change).expect("approved");
    assert_eq!(office.owner_of(&office.browser), None, "the old sessions end");
    assert_eq!([1, 3].map(|id| code(office.sign_in_with(id))), [Code::SignatureInvalid; 2]);
    office.sign_in_with(2).expect("signed in");
    office.set_active(false);
    office.set_active(true);
    assert_eq!(code(office.sign_in_with(2)), Code::SignatureInvalid);
}

#[test]
fn i8_an_invitation_ends() {
    let ends: [fn(&mut Office); 6] = [
        |it| drop(it.enrol_passkey("link", 2)),
        |it| it.next_browser(600),
        |it| drop(it.invite("another")),
        |it| it.set_active(false),
        |it| {
            let command = Box::new(CancelInvitation { person: "li".to_owned() }.into());
            let command = custos_ledger::Command::Records { command, expected_revision: None };
            let envelope = it.cluster.envelope(bob().actor, command);
            it.cluster.apply(&envelope).expect("cancelled");
        },
        |it| {
            let revocation =
                RevokeKey { key: ann().actor.key_id(), holder: None, reason: "stolen".to_owned() };
            it.cluster.signed(&bob(), revocation).expect("revoked");
        },
    ];
    for (number, end) in ends.iter().enumerate() {
        let mut office = Office::new();
        office.invite("link").expect("invited");
        end(&mut office);
        assert_eq!(code(office.enrol_passkey("link", 1)), Code::TokenInvalid, "{number}");
        assert!(office.invite("link").is_err(), "{number}");
    }
}

#[test]
fn mistakes_are_rejected_early_and_use_no_invitation_up() {
    let mut office = with_passkey();
    let (person, invitation) = (person("zhao", Role::Officer), invitation_id("link"));
    let invited =
        office.cluster.signed(&ann(), InvitePerson { person, invitation, valid_seconds: 0 });
    assert_eq!(code(invited), Code::CertificationRequired);
    office.invite("link").expect("invited");
    let key = Authenticator::new(2);
    for credential in [
        NewCredential::Password(NewPassword { code: String::new(), ..office.new_password(1) }),
        NewCredential::Password(NewPassword { totp_secret: None, ..office.new_password(1) }),
        office.new_passkey(Authenticator { verifies_user: false, ..key }),
        office.new_passkey(Authenticator { id: 1, ..key }),
        // Arrays, nested as deeply as a response allows.
        NewCredential::Passkey(key.create(&office.challenge(Purpose::Register), &[0x81; 5000])),
    ] {
        assert_eq!(code(office.enrol("link", credential)), Code::InvalidValue);
    }
    office.enrol_passkey("link", 2).expect("enrolled");
}

#[test]
fn i8_a_passkey_signs_in_one_browser_once() {
    let (mut office, key) = (with_passkey(), Authenticator::new(1));
    let of_other_browser = office.passkey(key, Purpose::SignIn);
    office.next_browser(0);
    for proof in [
        of_other_browser,
        office.passkey(key, Purpose::Change),
        office.passkey(Authenticator { seed: 9, ..key }, Purpose::SignIn),
        office.passkey(Authenticator { origin: "https://custos.test:1", ..key }, Purpose::SignIn),
        office.passkey(Authenticator { verifies_user: false, ..key }, Purpose::SignIn),
        Proof::Passkey("{}".to_owned()),
    ] {
        assert_eq!(code(office.sign_in(proof)), Code::SignatureInvalid);
    }
    office.sign_in_with(1).expect("signed in");
    office.browser.session = id_of("replayed");
    assert_eq!(code(office.sign_in(office.passkey(key, Purpose::SignIn))), Code::SignatureInvalid);

    for (counter, is_accepted) in [(5, true), (5, false), (6, true)] {
        office.next_browser(1);
        let proof = office.passkey(Authenticator { counter, ..key }, Purpose::SignIn);
        assert_eq!(office.sign_in(proof).is_ok(), is_accepted, "a copy has an old counter");
    }
    office.next_browser(0);
    office.cluster.now += 601_000;
    assert_eq!(code(office.sign_in(office.passkey(key, Purpose::SignIn))), Code::TokenInvalid);
}

#[test]
fn a_password_needs_a_current_code_that_was_not_used() {
    let mut office = with_password();
    office.next_browser(300);
    for (password, steps_ahead, is_accepted) in [
        (2, 0, false),
        (1, -2, false),
        (1, 2, false),
        (1, -1, true),
        (1, -1, false),
        (1, 1, true),
        (1, 0, false),
    ] {
        office.next_browser(0);
        let done = office.sign_in(office.password("li", password, steps_ahead));
        assert_eq!(done.is_ok(), is_accepted, "{password} {steps_ahead}: {done:?}");
    }
}

#[test]
fn i4_i10_guesses_are_slowed_down_and_recorded_for_known_and_unknown_names() {
    for name in ["nobody", "li"] {
        let mut office = with_password();
        for minutes in [0, 0, 0, 0, 1, 2, 4, 8, 16, 32, 60, 60] {
            assert_eq!(code(office.sign_in(office.password(name, 2, 0))), Code::SignatureInvalid);
            if minutes > 0 {
                office.next_browser(minutes * 60 - 1);
                assert_eq!(code(office.sign_in(office.password(name, 1, 0))), Code::LimitExceeded);
                office.next_browser(1);
            }
        }
        let log = ask(
            &office.cluster.kv,
            ListEntries { from: LogIndex(0), limit: 1000, evidence_id: None, record: None },
        )
        .items;
        let has = |it: &custos_core::CustodyEntry, value: &str| {
            it.parameters.0.iter().any(|it| it.1 == value)
        };
        let failed = log.iter().filter(|it| has(it, "sign_in") && has(it, "192.0.2.7"));
        assert_eq!(failed.filter(|it| has(it, "li") == (name == "li")).count(), 20);
        office.sign_in(office.password("li", 1, 0)).expect("signed in");
        let page =
            ask(&office.cluster.kv, ReadAs { reader: ann().actor, query: ListAccounts::default() });
        assert_eq!(page.accounts[0].failures, 0);
    }
}

#[test]
fn i8_a_change_needs_a_credential_and_ends_the_other_sessions() {
    let mut office = with_passkey();
    office.sign_in_with(1).expect("signed in");
    let other = office.browser.clone();
    office.sign_in_with(1).expect("signed in");
    let last = CredentialChange::Remove(data_encoding::BASE64URL_NOPAD.encode(&[1; 16]));
    assert_eq!(code(office.change(Purpose::Change, last)), Code::InvalidState);
    let password = CredentialChange::SetPassword(office.new_password(1));
    assert_eq!(code(office.change(Purpose::SignIn, password.clone())), Code::SignatureInvalid);
    assert!(office.owner_of(&other).is_some());
    office.change(Purpose::Change, password).expect("changed");
    assert_eq!(office.owner_of(&other), None);

    office.next_browser(30);
    office.sign_in(office.password("li", 1, 0)).expect("signed in");
    office.change(Purpose::Change, CredentialChange::Remove(PASSWORD.to_owned())).expect("removed");
    office.next_browser(30);
    let codes = [(); 6].map(|()| code(office.sign_in(office.password("li", 1, 0))));
    assert_eq!(codes[4..], [Code::SignatureInvalid, Code::LimitExceeded]);
    office.sign_in_with(1).expect("guesses do not block a passkey");
}

#[test]
fn i8_only_the_account_has_its_secrets_and_no_entry_or_record() {
    let mut office = with_password();
    let proof = office.password("li", 1, 0);
    office.sign_in(proof.clone()).expect("signed in");
    let Proof::Password(PasswordProof { signature, .. }) = proof else { unreachable!() };
    let holders = |secret: &[u8]| -> Vec<_> {
        let found =
            office.cluster.kv.iter().filter(|it| it.1.windows(secret.len()).any(|it| it == secret));
        found.map(|it| it.0.clone()).collect()
    };
    assert_eq!(holders(&APP), [b"\xb0li"]);
    assert_eq!(holders(&office.new_password(1).verifier), [b"\xb0li"]);
    assert!(holders(&signature).is_empty());
}
