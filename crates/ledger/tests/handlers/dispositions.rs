//! What the destruction of evidence records and deletes (rules R10 and R11, invariants I3 and I5).

use std::collections::BTreeSet;

use custos_core::{
    Actor, CustodyEvent, Descriptor, RejectionCode, Rule, Stage,
    records::{
        Classification, DestructionRecord, DispositionState, ExcludedEvidence, HoldReason,
        RecordKind,
    },
};
use custos_ledger::{GetDestructionRecord, GetRetentionStatus, ReadAs, proofs::GetDisposedItems};

use crate::{
    agency::{
        Agency, assign, classify, copy, custodian, describe, disposal, disposition_of, execute,
        extend, harbour_auditor, head, note, of_evidence, officer, photo, reassign, records,
        relate, second_auditor, second_head, without_log,
    },
    world::{ask, station, try_ask},
};

#[test]
fn i3_executing_a_disposition_records_each_item_with_its_own_salt() {
    let mut agency = Agency::new();
    let ids = agency.expired("C-1", 3);
    agency.approved(&ids);
    assert_eq!(agency.last_entry().evidence_id, None, "it covers several items");
    agency.pass_days(8);
    let size = agency.checkpoint().size;
    let done = disposition_of(agency.done(&Actor::system(), execute("D1")));
    assert_eq!(done.authorized_at.map(|at| at.0), Some(size));
    let entries = agency.log().split_off(usize::try_from(size).expect("few"));
    assert_eq!(entries[0].detail().as_deref(), Some("count 3, excluded count 0"));
    for (entry, evidence) in entries[1..].iter().zip(&ids) {
        assert_eq!((entry.evidence_id, entry.detail()), (Some(*evidence), None));
        assert_eq!(agency.metadata(*evidence).authorized_at, Some(entry.index));
    }
    let commitments: BTreeSet<&[u8]> =
        entries.iter().map(|it| &it.leaf[it.leaf.len() - 32..]).collect();
    assert_eq!(commitments.len(), 4);
}

#[test]
fn r11_r10_evidence_that_is_held_or_kept_longer_is_excluded() {
    let mut agency = Agency::new();
    let ids = agency.expired("C-1", 3);
    agency.approved(&ids);
    agency.create_hold(&officer(), HoldReason::Complaint, of_evidence(ids[0]));
    let until = agency.now.plus_days(30);
    agency.done(&custodian(), extend(ids[1], until));
    agency.pass_days(8);
    let done = disposition_of(agency.done(&Actor::system(), execute("D1")));
    let held = vec!["H1".to_owned()];
    let excluded = [
        ExcludedEvidence { evidence: ids[0], holds: held, retain_until: None },
        ExcludedEvidence { evidence: ids[1], holds: Vec::new(), retain_until: Some(until) },
    ];
    assert_eq!((done.state, &done.excluded[..]), (DispositionState::Executing, &excluded[..]));
    let rejection = agency.rejection(&Actor::system(), records(disposal("D1", ids[0])));
    assert_eq!((rejection.code, rejection.rule), (RejectionCode::InvalidState, Rule::I3));
}

#[test]
fn i3_i5_destruction_deletes_everything_but_the_log_and_a_destruction_record() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let recording = Some("R-1".to_owned());
    // The descriptor names a case without a stage, so the evidence is unassigned.
    let claim = Descriptor { recording, stage: None, ..photo("C-1") };
    let record = agency.put(&station(), claim.clone());
    let other = agency.unowned().evidence_id;
    let unassigned = agency.put(&station(), claim).evidence_id;
    let evidence = record.evidence_id;
    agency.done(&officer(), note(evidence, "A text of the note"));
    agency.done(&officer(), relate(evidence, other));
    agency.done(&custodian(), copy(evidence));
    let location = Some("A corrected location".to_owned());
    let descriptor = Descriptor { location, ..record.descriptor.clone() };
    agency.done(&officer(), describe(evidence, descriptor));
    agency.done(&officer(), assign(evidence, "C-1", Stage::Investigation));
    agency.pass_days(731);
    agency.executed(&[evidence, unassigned]);
    let authorization_index = agency.metadata(evidence).authorized_at.expect("executed");
    agency.done(&Actor::system(), disposal("D1", unassigned));
    agency.done(&Actor::system(), disposal("D1", evidence));

    let entry = agency.last_entry();
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::Destroyed, Some(evidence)));
    let expected = DestructionRecord {
        evidence,
        size: record.parts.size,
        blake3: record.parts.blake3,
        sha256: record.parts.sha256,
        sealed_at: record.sealed_at,
        seal_index: record.seal_index,
        disposition: "D1".to_owned(),
        authorization_index,
        destroyed_at: agency.now,
        destruction_index: entry.index,
        backups_until: agency.now.plus_days(35),
    };
    assert_eq!(ask(&agency.kv, GetDestructionRecord(evidence)), expected);
    // A backup that was kept for longer does not disappear with the next policy.
    for days in [90, 10] {
        agency.update_policy(|it| it.backup_days = days);
    }
    let later = ask(&agency.kv, GetDestructionRecord(evidence));
    assert_eq!(later.backups_until, expected.destroyed_at.plus_days(90));
    let state = without_log(&agency.kv);
    let prefix = format!("{evidence}/");
    for text in ["A text of the note", "A corrected location", "R-1", &prefix] {
        let has = |bytes: &[u8]| bytes.windows(text.len()).any(|it| it == text.as_bytes());
        assert!(!state.iter().any(|(key, value)| has(key) || has(value)), "{text}");
    }
    let listed = state.keys().filter(|key| matches!(key[0], 0x20..=0x22));
    assert_eq!(listed.count(), 1, "only the other item is listed");
    assert!(agency.record(RecordKind::MediaCopy, "X1").is_some(), "the register of copies stays");
    let rejection = try_ask(&agency.kv, GetRetentionStatus(evidence));
    assert_eq!(rejection.expect_err("destroyed").code, RejectionCode::EvidenceDestroyed);
    assert!(agency.evidence(1).is_none() && agency.evidence(2).is_some());
}

#[test]
fn i8_the_revocation_of_a_key_cancels_what_its_holder_has_approved() {
    use custos_core::records::{AddKey, DispositionState, Record, RecordKind, RevokeKey};

    use crate::agency::administrator;

    let mut agency = Agency::new();
    let evidence = agency.expired("C-1", 1);
    let id = agency.approved(&evidence).id;
    let key = format!("sha256:{}", "a".repeat(64));
    let add = AddKey { key: key.clone(), holder: head().name, role: head().role };
    agency.done(&administrator(), add);
    agency.done(&administrator(), RevokeKey { key, holder: None, reason: "stolen".to_owned() });
    let found = agency.record(RecordKind::Disposition, &id).map(|it| it.record);
    assert!(
        matches!(found, Some(Record::Disposition(it)) if it.state == DispositionState::Cancelled)
    );
}

#[test]
fn the_record_of_a_destruction_has_the_time_that_the_entry_of_the_seal_proves() {
    let mut agency = Agency::new();
    agency.now = agency.now.plus_days(400);
    let record = agency.sealed(&crate::world::station(), 200, crate::world::complete());
    let entry = agency.entry(record.seal_index);
    assert!(entry.time < record.sealed_at, "the step is not confirmed");
    agency.pass_days(2000);
    agency.destroyed(&[record.evidence_id]);
    assert_eq!(ask(&agency.kv, GetDestructionRecord(record.evidence_id)).sealed_at, entry.time);
}

#[test]
fn r19_a_certificate_names_the_last_case_and_keeps_file_names_from_bystanders() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    agency.create_case("C-2");
    let named = Descriptor { file_name: Some("Wei Ming.jpg".to_owned()), ..photo("C-1") };
    let ids = [(); 3].map(|()| agency.put(&station(), named.clone()).evidence_id);
    agency.done(&custodian(), reassign(ids[1], "C-2", Stage::Initiation));
    agency.done(&custodian(), classify(ids[2], Classification::TradeSecret));
    agency.pass_days(3700);
    agency.destroyed(&ids);
    let read = |reader| {
        let query = GetDisposedItems { disposition: "D1".to_owned() };
        try_ask(&agency.kv, ReadAs { reader, query })
    };
    for (reader, count, has_names) in [
        (custodian(), 3, true),
        (head(), 3, true),
        (second_auditor(), 3, true),
        (second_head(), 3, false),
        (officer(), 2, false),
    ] {
        let found = read(reader).expect("of the agency");
        let cases = Vec::from_iter(found.items.iter().filter_map(|it| it.case.as_deref()));
        assert_eq!(
            (&cases[..], found.withheld),
            (&["C-1", "C-2", "C-1"][..count], 3 - count as u64)
        );
        for item in found.items {
            assert_eq!(item.file_name, named.file_name.clone().filter(|_| has_names));
            assert_eq!(
                item.destruction,
                Some(ask(&agency.kv, GetDestructionRecord(item.evidence)))
            );
        }
    }
    assert_eq!(read(harbour_auditor()).map_err(|it| it.rule), Err(Rule::R23));
}

#[test]
fn r10_the_end_of_the_retention_outlives_the_evidence_from_protocol_2_on() {
    for is_upgraded in [false, true] {
        let mut agency = Agency::new();
        agency.create_case("C-1");
        let id = agency.put(&station(), photo("C-1")).evidence_id;
        agency.pass_days(3700);
        let end = ask(&agency.kv, GetRetentionStatus(id)).retain_until;
        if is_upgraded {
            crate::references::upgrade(&mut agency);
        }
        agency.destroyed(&[id]);
        let query = GetDisposedItems { disposition: "D1".to_owned() };
        let found = ask(&agency.kv, ReadAs { reader: custodian(), query });
        assert_eq!(found.items[0].retained_until, is_upgraded.then_some(end));
    }
}
