//! A station registers its own key with a one-time code that two administrators have approved
//! (ADR 51). The ledger knows only the public key of the code, so a gateway cannot put another key
//! into the request of a station.

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    records::{InviteStation, Key, Record, Station},
    reference::ReferenceKind,
    station::join_statement,
};
use custos_verify::note::is_signature;
use custos_wire::proto_message;
use data_encoding::HEXLOWER;

use crate::{
    Envelope, Kv, KvRead, Outcome,
    access::keys,
    apply::{
        checks::{ID_BYTES_MAX, check_id, reject},
        context::{CommandContext, check_active_unit, find_key},
        dispatch::{RecordsContext, handlers},
    },
    proto::{self, internal},
    references,
    stored::{
        filing::join_codes::{self, JoinCode},
        retention::clock::{self, Clock},
    },
};

handlers! {
    InviteStation => invite,
}

const VALID_DAYS: u32 = 7;
/// Most codes that can be used at one time.
const CODES_MAX: usize = 1024;

/// As a command, registers the key of a station. As a query, asks whose key it is or would be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinStation {
    /// ID of the key that the station has made.
    pub key: String,
    /// The public key of the code in hexadecimal digits. It is empty for a renewal.
    pub code_key: String,
    /// Of the code for `key`, in hexadecimal digits.
    pub signature: String,
}

/// The response to [`JoinStation`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoiningStation {
    /// Its ID.
    pub station: String,
    /// Whether the key is registered already.
    pub has_joined: bool,
}

proto_message!(JoinStation => proto::JoinStation { key, code_key, signature });
proto_message!(JoiningStation => internal::JoiningStation { station, has_joined });

fn public_key(text: &str) -> Option<[u8; 32]> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}

fn invite(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    InviteStation { station, org_unit, code_key }: &InviteStation,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_id("station", station, ID_BYTES_MAX)?;
    references::check_new(kv, ReferenceKind::Station, "station", station)?;
    check_active_unit(kv, "org_unit", org_unit)?;
    if public_key(code_key).is_none() {
        let reason = "is not an Ed25519 key of 64 hexadecimal digits in lower case";
        return reject(RejectionCode::InvalidValue, Rule::R26, "code_key", reason);
    }
    let is_void = |it: &JoinCode| it.station == *station || it.expires_at <= context.now;
    let others: Vec<_> = join_codes::all(kv).into_iter().filter(|it| !is_void(it)).collect();
    if let Some(other) = others.iter().find(|it| it.code_key == *code_key) {
        let reason = format!("is that of station {}; make a new code", other.station);
        return reject(RejectionCode::AlreadyExists, Rule::I8, "code_key", reason);
    }
    if others.len() >= CODES_MAX {
        let reason =
            format!("{CODES_MAX} stations have not used their codes, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "station", reason);
    }
    let expires_at = context.now.plus_days(VALID_DAYS);
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "invite_station")
        .with(ParameterKey::OrgUnit, org_unit)
        .with(ParameterKey::Active, true)
        .with(ParameterKey::Until, expires_at);
    let record = Station { id: station.clone(), org_unit: org_unit.clone(), active: true };
    let outcome = context.save(kv, parameters, Record::Station(record))?;
    join_codes::delete_if(kv, is_void);
    let (code_key, station) = (code_key.clone(), station.clone());
    join_codes::save(kv, &JoinCode { code_key, station, expires_at });
    Ok(outcome)
}

/// Returns the record that the key would get.
fn admit(kv: &impl KvRead, join: &JoinStation, now: Timestamp) -> Result<Key, Rejection> {
    let signature = HEXLOWER.decode(join.signature.as_bytes()).unwrap_or_default();
    let is_signed = |key: &[u8; 32]| is_signature(key, &join_statement(&join.key), &signature);
    let signed = public_key(&join.code_key).filter(is_signed);
    let reason = match signed.and_then(|_| join_codes::load(kv, &join.code_key)) {
        Some(code) if now < code.expires_at => {
            return keys::new_key(kv, &join.key, &code.station, Role::Station);
        }
        Some(code) => format!("has expired at {}; ask for a new one", code.expires_at),
        None => "still waits for the approval of a second administrator, or was used or replaced"
            .to_owned(),
    };
    reject(RejectionCode::PermissionDenied, Rule::I8, "code", reason)
}

pub(crate) fn join(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    join: &JoinStation,
) -> Result<(), Rejection> {
    let (context, key) = (CommandContext::new(kv, envelope, clock)?, admit(kv, join, clock.time)?);
    join_codes::delete_if(kv, |it| it.station == key.holder);
    join_codes::save_joined(kv, &key.id);
    let parameters = keys::parameters(&key).with(ParameterKey::Command, "join_station");
    context.save_part(kv, CustodyEvent::DirectoryChanged, parameters, Record::Key(key), 0);
    Ok(())
}

/// Only the keys that came with a code get certificates. The certificate of any other key can be in
/// a revocation list of its authority, which a new one would evade.
pub(crate) fn respond(kv: &impl KvRead, join: &JoinStation) -> Result<JoiningStation, Rejection> {
    let joined = join_codes::has_joined(kv, &join.key).then(|| find_key(kv, &join.key)).flatten();
    match (joined, clock::load(kv)) {
        (Some(Key { revoked: Some(revoked), .. }), _) => {
            let reason = format!("was revoked at {}; join again with a new code", revoked.at);
            reject(RejectionCode::KeyRevoked, Rule::I8, "key", reason)
        }
        (Some(key), _) => Ok(JoiningStation { station: key.holder, has_joined: true }),
        (None, Some(clock)) if !join.code_key.is_empty() => {
            Ok(JoiningStation { station: admit(kv, join, clock.time)?.holder, has_joined: false })
        }
        (None, _) => {
            let reason = "was not registered with a code; run `custos station join`";
            reject(RejectionCode::KeyNotRegistered, Rule::I8, "key", reason)
        }
    }
}
