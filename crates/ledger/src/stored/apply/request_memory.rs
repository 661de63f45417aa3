//! Recently executed commands, so that a retry has no second effect (invariant I6).
//!
//! - `0x42 ‖ request ID` → `RememberedRequest`: a digest of the command, and its result.
//! - `0x43 ‖ number (u64)` → cluster time (i64) ‖ request ID: the order in which requests are
//!   forgotten. The clock's record has the first and the next number, so finding an end of this
//!   list needs no scan.

use custos_core::{LogIndex, Rejection, records::RecordKind};
use custos_wire::{FieldError, ProtoField};
use prost::Message;

use crate::{
    Kv, KvRead, Outcome, REQUEST_MEMORY_ITEMS_MAX, REQUEST_MEMORY_MS,
    convert::field,
    proto::{self, remembered_request::Done},
    stored::{prefix, records::revisions, retention::clock::Clock},
};

/// Most requests that are forgotten when one is remembered. More than one, so that the memory
/// shrinks again after a burst.
const FORGOTTEN_AT_ONCE_MAX: usize = 4;

/// An executed command.
pub(crate) struct RememberedRequest {
    /// Distinguishes the command from others with the same request ID.
    pub(crate) digest: [u8; 32],
    pub(crate) result: RememberedResult,
}

pub(crate) enum RememberedResult {
    /// A retry returns this result.
    Final(Result<Outcome, Rejection>),
    /// The custody log has this entry for a view. A retry continues it.
    View(LogIndex),
}

pub(crate) fn load(kv: &impl KvRead, request_id: &[u8; 16]) -> Option<RememberedRequest> {
    let stored: proto::RememberedRequest =
        proto::RememberedRequest::decode(&kv.get(&key(request_id))?[..]).expect("it was stored");
    let digest = field("request_digest", stored.request_digest).expect("a digest is stored");
    let done = stored.done.expect("a result is stored");
    Some(RememberedRequest { digest, result: result_of(kv, done).expect("a result is stored") })
}

/// Remembers the result of a new request at the clock's time, and forgets some of the oldest
/// requests if they are too old or too many. The caller saves the clock.
pub(crate) fn remember(
    kv: &mut impl Kv,
    clock: &mut Clock,
    request_id: &[u8; 16],
    digest: impl FnOnce() -> [u8; 32],
    result: &Result<Outcome, Rejection>,
) {
    let Some(done) = stored_result(result) else { return };
    let stored = proto::RememberedRequest { request_digest: digest().to_vec(), done: Some(done) };
    kv.put(&key(request_id), stored.encode_to_vec());
    let item = [&clock.time.as_millis().to_be_bytes()[..], request_id].concat();
    kv.put(&order_key(clock.next_request), item);
    clock.next_request += 1;
    forget_oldest(kv, clock);
}

fn forget_oldest(kv: &mut impl Kv, clock: &mut Clock) {
    for _ in 0..FORGOTTEN_AT_ONCE_MAX {
        let oldest = order_key(clock.first_request);
        let item = kv.get(&oldest).expect("the clock has the numbers of the requests");
        let (time, request_id) = item.split_first_chunk().expect("a time and an ID are stored");
        let age_ms = clock.time.as_millis().saturating_sub(i64::from_be_bytes(*time));
        let count = clock.next_request - clock.first_request;
        if count <= REQUEST_MEMORY_ITEMS_MAX && age_ms < REQUEST_MEMORY_MS {
            return;
        }
        kv.delete(&key(request_id));
        kv.delete(&oldest);
        clock.first_request += 1;
    }
}

/// Returns the stored form of a result, or `None` if a retry finds the same result without it:
///
/// - A cluster is initialized once.
/// - An upload key identifies its upload forever. Reopening returns the current state of the
///   upload, which is what the client needs to continue.
/// - Sealed evidence never changes, and sealing it again with the same parts returns the same
///   record.
/// - An upload is aborted once, and aborting it again returns the same entry.
/// - The first adopted key is never replaced.
/// - Publishing signatures again changes nothing.
/// - Maintenance can be repeated. At worst, 64 MiB are counted twice for a quota.
/// - A claim finds its job by its nonce. Keys of derived files are released only with a new entry.
///
/// A rejection is stored with its text, which can differ between replicas of different versions.
/// This is safe because nothing else depends on the text: the custody log and later outcomes only
/// depend on whether the request ID is remembered, and for which command.
fn stored_result(result: &Result<Outcome, Rejection>) -> Option<Done> {
    Some(match result {
        Ok(
            Outcome::Initialised
            | Outcome::UploadOpen { .. }
            | Outcome::AlreadySealed(_)
            | Outcome::Sealed(_)
            | Outcome::Aborted(_)
            | Outcome::KeyAdopted(_)
            | Outcome::Published
            | Outcome::Derived(_)
            | Outcome::Maintained
            | Outcome::ClockAdvanced,
        ) => return None,
        Ok(Outcome::ViewRecorded(session)) => Done::ViewRecorded(session.log_index.0),
        Ok(Outcome::MapChanged(epoch)) => Done::MapChanged(epoch.0),
        Ok(Outcome::DamageNoted) => Done::DamageNoted(true),
        Ok(Outcome::TokenSaved) => Done::TokenSaved(true),
        Ok(Outcome::LedgerMemberAdmitted(it)) => Done::LedgerMemberAdmitted(it.to_proto()),
        Ok(Outcome::LedgerMemberRetired(it)) => Done::LedgerMemberRetired(it.to_proto()),
        Ok(Outcome::RecordsChanged { log_index, record }) => {
            Done::RecordsChanged(proto::RecordsChanged {
                log_index: log_index.0,
                kind: record.as_ref().map(|it| it.record.kind().to_proto()),
                id: record.as_ref().map(|it| it.record.id().to_owned()),
                version: record.as_ref().map_or(0, |it| it.version),
            })
        }
        Ok(Outcome::BackupRecorded(index)) => Done::BackupRecorded(index.0),
        Err(rejection) => Done::Rejected(proto::RememberedRejection {
            code: rejection.code.to_proto(),
            rule: rejection.rule.to_proto(),
            field: rejection.field.clone(),
            reason: rejection.reason.clone(),
        }),
    })
}

fn result_of(kv: &impl KvRead, done: Done) -> Result<RememberedResult, FieldError> {
    Ok(RememberedResult::Final(Ok(match done {
        Done::ViewRecorded(index) => return Ok(RememberedResult::View(LogIndex(index))),
        Done::MapChanged(epoch) => Outcome::MapChanged(ProtoField::from_proto(epoch)?),
        Done::DamageNoted(_) => Outcome::DamageNoted,
        Done::TokenSaved(_) => Outcome::TokenSaved,
        Done::LedgerMemberAdmitted(it) => {
            Outcome::LedgerMemberAdmitted(ProtoField::from_proto(it)?)
        }
        Done::LedgerMemberRetired(it) => Outcome::LedgerMemberRetired(ProtoField::from_proto(it)?),
        Done::BackupRecorded(index) => Outcome::BackupRecorded(ProtoField::from_proto(index)?),
        Done::RecordsChanged(it) => {
            let kind: Option<RecordKind> = field("kind", it.kind)?;
            // The record can have been deleted with its evidence since.
            let record = kind
                .zip(it.id)
                .and_then(|(kind, id)| revisions::version(kv, kind, &id, it.version).map(Box::new));
            Outcome::RecordsChanged { log_index: ProtoField::from_proto(it.log_index)?, record }
        }
        Done::Rejected(it) => {
            let (code, rule) = (field("code", it.code)?, field("rule", it.rule)?);
            let rejection = Rejection::new(code, rule, it.field, it.reason);
            return Ok(RememberedResult::Final(Err(rejection.with_recovered_detail())));
        }
    })))
}

fn key(request_id: &[u8]) -> Vec<u8> {
    [&[prefix::REQUEST][..], request_id].concat()
}

fn order_key(number: u64) -> Vec<u8> {
    [&[prefix::REQUEST_ORDER][..], &number.to_be_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use custos_core::Timestamp;

    use super::*;
    use crate::MemoryKv;

    const HOUR_MS: i64 = 3_600_000;

    fn remember_numbers(kv: &mut MemoryKv, clock: &mut Clock, numbers: std::ops::Range<u8>) {
        for number in numbers {
            let result = Ok(Outcome::BackupRecorded(LogIndex(number.into())));
            remember(kv, clock, &[number; 16], || [number; 32], &result);
        }
    }

    fn remembered(kv: &MemoryKv) -> Vec<u8> {
        (0..=u8::MAX).filter(|number| load(kv, &[*number; 16]).is_some()).collect()
    }

    #[test]
    fn i10_requests_are_forgotten_after_a_day_when_new_ones_come() {
        let (mut kv, mut clock) = (MemoryKv::new(), Clock::starting_at(Timestamp::from_millis(0)));
        remember_numbers(&mut kv, &mut clock, 0..10);
        clock.time = Timestamp::from_millis(24 * HOUR_MS - 1);
        remember_numbers(&mut kv, &mut clock, 10..11);
        assert_eq!(remembered(&kv), (0..=10).collect::<Vec<_>>());
        clock.time = Timestamp::from_millis(24 * HOUR_MS);
        remember_numbers(&mut kv, &mut clock, 11..12);
        assert_eq!(remembered(&kv), (4..=11).collect::<Vec<_>>(), "four at once");
        remember_numbers(&mut kv, &mut clock, 12..14);
        assert_eq!(remembered(&kv), (10..=13).collect::<Vec<_>>());
        assert_eq!((clock.first_request, clock.next_request), (10, 14));
        assert_eq!(kv.len(), 8, "two keys each");
    }

    #[test]
    fn i10_the_number_of_remembered_requests_is_limited() {
        let (mut kv, mut clock) = (MemoryKv::new(), Clock::starting_at(Timestamp::from_millis(0)));
        remember_numbers(&mut kv, &mut clock, 0..3);
        // As if the memory were full. Only its oldest requests are read.
        clock.next_request = REQUEST_MEMORY_ITEMS_MAX;
        remember_numbers(&mut kv, &mut clock, 3..4);
        assert_eq!(remembered(&kv), [1, 2, 3]);
        remember_numbers(&mut kv, &mut clock, 4..5);
        assert_eq!(remembered(&kv), [2, 3, 4]);
        assert_eq!(clock.first_request, 2);
    }
}
