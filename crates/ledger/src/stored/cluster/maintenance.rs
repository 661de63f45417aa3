//! Reports of processes, certificates, the use of quotas, and single sign-on.
//!
//! - `0x14 ‖ record name` → `QuotaDay`: what a station or unit has uploaded on its last day.
//! - `0x56 ‖ roles ‖ name` → `ProcessStatus`. The roles are 1 for a gateway, plus 2 for a ledger member.
//! - `0x84` → `Provider`.
//! - `0x85 ‖ account ‖ ID of a person` → nothing: the person has signed in with that account, which is
//!   the SHA-256 of issuer and subject.
//! - `0x86 ‖ account or ID of a person` → its last sign-out, in seconds since 1970 (u64).
//! - `0x87 ‖ SHA-256 of a UsedCertificate` → nothing: it is in the custody log.

use custos_core::{Timestamp, keys::ProcessStatus};
use custos_wire::{ProtoField, proto_message, v1};
use prost::Message;
use sha2::{Digest, Sha256};

use crate::{
    Kv, KvRead,
    maintenance::UsedCertificate,
    proto,
    sign_on::Provider,
    stored::{
        decode_stored, load_all, load_message, load_number, prefix, save_message, save_number,
        scan_after,
    },
};

struct QuotaDay {
    since: Timestamp,
    bytes: u64,
}

proto_message!(QuotaDay => proto::QuotaDay { bytes } renamed { since as since_ms });

fn key(prefix: u8, name: &[u8]) -> Vec<u8> {
    [&[prefix], name].concat()
}

/// Returns the bytes that were counted on the day that starts at `today`.
pub(crate) fn uploaded(kv: &impl KvRead, record: &str, today: Timestamp) -> u64 {
    let day = load_message::<_, QuotaDay>(kv, &key(prefix::QUOTA_DAY, record.as_bytes()));
    day.filter(|it| it.since == today).map_or(0, |it| it.bytes)
}

pub(crate) fn all_uploaded(kv: &impl KvRead, today: Timestamp) -> Vec<(String, u64)> {
    let all = scan_after(kv, &[prefix::QUOTA_DAY], None, usize::MAX).into_iter();
    let days = all.map(|(key, value)| (key, decode_stored::<_, QuotaDay>(&value)));
    days.filter(|(_, day)| day.since == today)
        .map(|(key, day)| (String::from_utf8_lossy(&key[1..]).into_owned(), day.bytes))
        .collect()
}

pub(crate) fn save_uploaded(kv: &mut impl Kv, record: &str, today: Timestamp, bytes: u64) {
    save_message(kv, &key(prefix::QUOTA_DAY, record.as_bytes()), &QuotaDay { since: today, bytes });
}

pub(crate) fn processes(kv: &impl KvRead) -> Vec<ProcessStatus> {
    load_all::<v1::ProcessStatus, _>(kv, prefix::PROCESS)
}

pub(crate) fn save_process(kv: &mut impl Kv, process: &ProcessStatus) {
    save_message(kv, &process_key(process), process);
}

pub(crate) fn delete_process(kv: &mut impl Kv, process: &ProcessStatus) {
    kv.delete(&process_key(process));
}

/// A storage node can have the name of another process, and must not replace its report.
fn process_key(process: &ProcessStatus) -> Vec<u8> {
    let roles =
        u8::from(process.report.kek.is_some()) + 2 * u8::from(process.report.is_ledger_member);
    [&[prefix::PROCESS, roles], process.name.as_bytes()].concat()
}

/// Returns whether the certificate is new. All fields count, so that a false report of a fingerprint
/// cannot prevent the entry of the true one.
pub(crate) fn add_certificate(kv: &mut impl Kv, certificate: &UsedCertificate) -> bool {
    let stored: proto::UsedCertificate = certificate.to_proto();
    let key = key(prefix::CERTIFICATE, &Sha256::digest(stored.encode_to_vec()));
    let is_new = kv.get(&key).is_none();
    if is_new {
        kv.put(&key, Vec::new());
    }
    is_new
}

pub(crate) fn provider(kv: &impl KvRead) -> Option<Provider> {
    load_message::<proto::Provider, _>(kv, &[prefix::PROVIDER])
}

pub(crate) fn save_provider(kv: &mut impl Kv, provider: &Provider) {
    save_message(kv, &[prefix::PROVIDER], provider);
}

pub(crate) fn persons_of(kv: &impl KvRead, account: &[u8; 32]) -> Vec<String> {
    let start = key(prefix::ACCOUNT, account);
    let found = scan_after(kv, &start, None, usize::MAX).into_iter();
    found.map(|(key, _)| String::from_utf8_lossy(&key[start.len()..]).into_owned()).collect()
}

pub(crate) fn save_account(kv: &mut impl Kv, account: &[u8; 32], person: &str) {
    kv.put(&[&[prefix::ACCOUNT][..], account, person.as_bytes()].concat(), Vec::new());
}

/// `who` is an account or the ID of a person.
pub(crate) fn signed_out(kv: &impl KvRead, who: &[u8]) -> u64 {
    load_number(kv, &key(prefix::SIGNED_OUT, who))
}

pub(crate) fn save_signed_out(kv: &mut impl Kv, who: &[u8], seconds: u64) {
    let latest = signed_out(kv, who).max(seconds);
    save_number(kv, &key(prefix::SIGNED_OUT, who), latest);
}

/// Dates the reports and sign-outs that lie in the future to `now`, after cluster time was set back.
pub(crate) fn set_back(kv: &mut impl Kv, now: Timestamp) {
    for process in processes(kv).into_iter().filter(|it| now < it.reported_at) {
        save_process(kv, &ProcessStatus { reported_at: now, ..process });
    }
    let seconds = u64::try_from(now.as_millis() / 1000).unwrap_or_default();
    for (key, _) in scan_after(kv, &[prefix::SIGNED_OUT], None, usize::MAX) {
        save_number(kv, &key, load_number(kv, &key).min(seconds));
    }
}
