//! Accounts of the console.
//!
//! - `0xb0 ‖ person` → `Account`. The invitation of the first administrator has the empty name.
//! - `0xb1 ‖ kind (u8) ‖ ID` → person, for each [`Handle`].
//! - `0xb2 ‖ tag of a name (u64)` → `Failures`.

use std::collections::BTreeSet;

use custos_core::{
    Actor, Sha256Hash, Timestamp,
    records::{Attribution, Person},
};
use custos_wire::proto_message;
use sha2::{Digest, Sha256};

use crate::{
    Kv, KvRead,
    accounts::{name_tag, passkey::Passkey, totp},
    proto,
    stored::{decode_stored, load_message, prefix, save_message, scan_after},
};

/// The fields of these types are described in `accounts.proto`.
#[derive(Default)]
pub(crate) struct Account {
    pub(crate) credentials: Option<Credentials>,
    pub(crate) invitation: Option<Invitation>,
}

#[derive(Clone)]
pub(crate) struct Credentials {
    pub(crate) key: String,
    pub(crate) passkeys: Vec<Passkey>,
    pub(crate) password: Option<Password>,
}

#[derive(Clone)]
pub(crate) struct Password {
    pub(crate) verifier: [u8; 32],
    pub(crate) totp_secret: totp::Secret,
    pub(crate) totp_step: u64,
}

pub(crate) struct Invitation {
    pub(crate) id: Sha256Hash,
    pub(crate) person: Option<Person>,
    pub(crate) revision: u32,
    pub(crate) expires_at: Timestamp,
    pub(crate) inviter: Actor,
    pub(crate) invited: Attribution,
    pub(crate) enrolled: Option<Credentials>,
    pub(crate) change: Option<String>,
}

pub(crate) struct Failures {
    pub(crate) count: u32,
    pub(crate) last_at: Timestamp,
}

proto_message!(Account => proto::Account { credentials, invitation });
proto_message!(Credentials => proto::Credentials { key, passkeys, password });
proto_message!(Passkey => proto::Passkey { public_key, algorithm, counter } required { status });
proto_message!(Password => proto::Password { verifier, totp_secret, totp_step });
proto_message!(Invitation => proto::Invitation {
    id, person, revision, enrolled, change,
} required { inviter, invited } renamed { expires_at as expires_at_ms });
proto_message!(Failures => proto::Failures { count } renamed { last_at as last_at_ms });

/// What a request has instead of the name of its person.
pub(crate) enum Handle<'a> {
    Name(u64),
    Invitation(Sha256Hash),
    Passkey(&'a str),
}

impl Handle<'_> {
    fn key(&self) -> Vec<u8> {
        let key = |kind: u8, id: &[u8]| [&[prefix::ACCOUNT_HANDLE, kind], id].concat();
        match self {
            Self::Name(tag) => key(0, &tag.to_be_bytes()),
            Self::Invitation(id) => key(1, &id.0),
            Self::Passkey(id) => key(2, &Sha256::digest(id)),
        }
    }

    pub(crate) fn person(&self, kv: &impl KvRead) -> Option<String> {
        kv.get(&self.key()).map(text)
    }
}

fn text(stored: Vec<u8>) -> String {
    String::from_utf8(stored).expect("a name is text")
}

fn handles(name: &str, account: &Account) -> Vec<Vec<u8>> {
    let enrolled = account.invitation.iter().flat_map(|it| &it.enrolled);
    let mut all: Vec<_> = account.invitation.iter().map(|it| Handle::Invitation(it.id)).collect();
    for credentials in account.credentials.iter().chain(enrolled) {
        all.push(Handle::Name(name_tag(name)));
        all.extend(credentials.passkeys.iter().map(|it| Handle::Passkey(&it.status.id)));
    }
    all.iter().map(Handle::key).collect()
}

fn key(name: &str) -> Vec<u8> {
    [&[prefix::CONSOLE_ACCOUNT], name.as_bytes()].concat()
}

pub(crate) fn load(kv: &impl KvRead, name: &str) -> Account {
    load_message::<proto::Account, _>(kv, &key(name)).unwrap_or_default()
}

pub(crate) fn save(kv: &mut impl Kv, name: &str, account: &Account) {
    handles(name, &load(kv, name)).iter().for_each(|it| kv.delete(it));
    handles(name, account).iter().for_each(|it| kv.put(it, name.into()));
    match account {
        Account { credentials: None, invitation: None } => kv.delete(&key(name)),
        _ => save_message::<proto::Account>(kv, &key(name), account),
    }
}

pub(crate) fn page(kv: &impl KvRead, after: Option<&str>, limit: usize) -> Vec<(String, Account)> {
    let found = scan_after(kv, &[prefix::CONSOLE_ACCOUNT], after.map(key), limit).into_iter();
    found
        .map(|(key, it)| (text(key[1..].to_vec()), decode_stored::<proto::Account, _>(&it)))
        .collect()
}

/// Returns the people who have an invitation, which can have expired.
pub(crate) fn invited(kv: &impl KvRead) -> BTreeSet<String> {
    let found = scan_after(kv, &[prefix::ACCOUNT_HANDLE, 1], None, usize::MAX);
    found.into_iter().map(|(_, name)| text(name)).collect()
}

fn failures_key(tag: u64) -> Vec<u8> {
    [&[prefix::SIGN_IN_FAILURES][..], &tag.to_be_bytes()].concat()
}

pub(crate) fn failures(kv: &impl KvRead, tag: u64) -> Option<Failures> {
    load_message::<proto::Failures, _>(kv, &failures_key(tag))
}

pub(crate) fn save_failures(kv: &mut impl Kv, tag: u64, failures: &Failures) {
    save_message::<proto::Failures>(kv, &failures_key(tag), failures);
}

pub(crate) fn clear_failures(kv: &mut impl Kv, tag: u64) {
    kv.delete(&failures_key(tag));
}
