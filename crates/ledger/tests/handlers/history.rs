//! What a copy commits to, and what the log says about the signature of a recorder.

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceId, LogIndex, RejectionCode, SignatureCheck, Stage,
    records::{
        CreateGrant, CreateReview, EvidenceFilter, GrantScope, HoldReason, Recorder, UpdateOrgUnit,
        UpdateRecorder,
    },
};
use custos_ledger::{
    LedgerQuery, Outcome, ReadAs,
    proofs::{GetHistory, checkpoint_at},
    query,
};
use custos_verify::{
    entry::{Entry, HistoryDigest},
    names,
    note::SigningKey,
};
use data_encoding::HEXLOWER;

use crate::{
    agency::*,
    world::{ask, developer, parts, station},
};

pub(crate) fn copy_of(
    agency: &mut Agency,
    actor: &Actor,
    id: EvidenceId,
    grant: Option<&str>,
) -> LogIndex {
    match agency.execute(actor, read(id, GrantScope::Copy, grant)) {
        Ok(Outcome::ViewRecorded(view)) => view.log_index,
        other => panic!("{other:?}"),
    }
}

/// Returns the verified entries before a copy.
pub(crate) fn history(agency: &Agency, reader: Actor, copy: LogIndex) -> Vec<Entry> {
    let size = agency.checkpoint().size;
    let lines =
        ask(&agency.kv, ReadAs { reader, query: GetHistory { copy, size, from: LogIndex(0) } });
    let checkpoint = checkpoint_at(&agency.kv, size).expect("the current size");
    let verify = |line| Entry::verify(line, &checkpoint).expect("verifies");
    let mut entries: Vec<_> = lines.text.lines().skip(2).map(verify).collect();
    let last = entries.pop().expect("the copy").leaf;
    let mut digest = HistoryDigest::default();
    entries.iter().for_each(|it| digest.push(it.leaf.index));
    assert_eq!((last.index, last.history), (copy.0, Some((entries.len() as u64, digest.finish()))));
    entries
}

#[test]
fn r21_a_history_has_every_entry_that_reaches_the_evidence_and_no_other() {
    let mut agency = Agency::new();
    let start = agency.checkpoint().size;
    let (mut expected, mut seen) = (Vec::new(), start);
    // Marks whether the entries since the last call belong to the history.
    let mut mark = |agency: &Agency, belong: bool| {
        let size = agency.checkpoint().size;
        assert!(size > seen, "the step has an entry");
        expected.extend((seen..size).filter(|_| belong));
        seen = size;
    };
    agency.create_case("C-1");
    agency.create_case("C-2");
    let recording = Some("R-1".to_owned());
    let descriptor =
        Descriptor { recording: recording.clone(), ..descriptor_of("C-1", Stage::Investigation) };
    let location = descriptor.location.clone().expect("complete");
    let id = agency.put(&station(), descriptor).evidence_id;
    mark(&agency, true);
    agency.create_case("C-3");
    let other = agency.sealed_in_case("C-1").evidence_id;
    agency.done(&officer(), note(other, "about the other one"));
    for target in [of_case("C-3"), of_evidence(other), at_location("elsewhere")] {
        agency.create_hold(&auditor(), HoldReason::Complaint, target);
    }
    let another = org_unit("harbour-2", Some("city"));
    agency.done(&developer(), UpdateOrgUnit { org_unit: another });
    mark(&agency, false);

    let of_recording = EvidenceFilter { recording, ..filter() };
    for target in [of_evidence(id), of_case("C-1"), of_recording, at_location(&location)] {
        let hold = agency.create_hold(&auditor(), HoldReason::Complaint, target);
        agency.rejection(&officer(), records(release(&hold.id)));
        agency.done(&auditor(), release(&hold.id));
    }
    agency.done(&custodian(), relate(other, id));
    agency.update_policy(|policy| policy.hold_review_days += 1);
    let mut city = org_unit("city", None);
    city.title = "renamed".to_owned();
    agency.done(&developer(), UpdateOrgUnit { org_unit: city });
    let both =
        CreateGrant { evidence: vec![id, other], scope: GrantScope::Copy, ..application(id) };
    let grant = grant_of(agency.done(&reviewer(), both)).id;
    agency.done(&head(), approval(&grant));
    agency.done(&custodian(), reassign(id, "C-2", Stage::Investigation));
    agency.close_case("C-1");
    mark(&agency, true);
    copy_of(&mut agency, &reviewer(), other, Some(&grant));
    mark(&agency, false);

    let copy = copy_of(&mut agency, &developer(), id, None);
    // Later changes do not affect it.
    agency.done(&custodian(), reassign(id, "C-3", Stage::Investigation));
    let indexes = history(&agency, developer(), copy).into_iter().map(|it| it.leaf.index);
    let (earlier, found): (Vec<_>, Vec<_>) = indexes.partition(|index| *index < start);
    assert_eq!(found, expected);
    let record = |index| agency.entry(LogIndex(index)).record.expect("about a record");
    let earlier: Vec<_> = earlier.into_iter().map(record).collect();
    assert_eq!(earlier, ["policy/policy", "org-unit/city", "org-unit/market", "recorder/BWC-0042"]);
}

#[test]
fn r19_only_the_actor_of_a_copy_gets_its_history_and_only_what_it_may_read() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let id = agency.sealed_in_case("C-1").evidence_id;
    agency.execute(&auditor(), read(id, GrantScope::View, None)).expect("viewed");
    let review = CreateReview {
        evidence: id,
        tags: Vec::new(),
        text: None,
        position_ms: None,
        responsible: None,
        due: None,
    };
    agency.done(&auditor(), review);
    let grant = agency.granted(&officer(), id, GrantScope::Copy).id;
    let copy = copy_of(&mut agency, &officer(), id, Some(&grant));
    let entries = history(&agency, officer(), copy);
    let withheld = entries.iter().filter(|it| it.private.is_none());
    assert_eq!(withheld.map(|it| names::action(it.leaf.action)).collect::<Vec<_>>(), ["reviewed"]);

    let size = agency.checkpoint().size;
    let foreign = ReadAs { reader: auditor(), query: GetHistory { copy, size, from: LogIndex(0) } };
    let rejection = query(&agency.kv, &foreign.into_query()).expect_err("another actor");
    assert_eq!(rejection.code, RejectionCode::NotOwner);
}

#[test]
fn leaves_do_not_name_cases() {
    let mut agency = Agency::new();
    agency.create_case("C-2026-17");
    agency.sealed_in_case("C-2026-17");
    agency.rejection(&traffic_officer(), records(close("C-2026-17")));
    assert_eq!(agency.entries_of("case/C-2026-17").len(), 2);
    for entry in agency.log() {
        assert!(!String::from_utf8_lossy(&entry.leaf).contains("C-2026"), "{entry:?}");
    }
}

#[test]
fn r6_the_signature_of_a_recorder_is_checked_and_recorded_but_never_prevents_the_seal() {
    let mut agency = Agency::new();
    let (key, other_key) = (SigningKey::new(&[1; 32]), SigningKey::new(&[2; 32]));
    let plain = descriptor_of("C-1", Stage::Investigation);
    let signed = |key: &SigningKey, text: &str| Descriptor {
        recorder_signature: Some(HEXLOWER.encode(&key.signature(text.as_bytes()))),
        ..plain.clone()
    };
    let text = plain.signed_by_recorder(parts(1).sha256);
    let mut check = |signing_key: Option<&SigningKey>, descriptor| {
        let signing_key = signing_key.map(|it| HEXLOWER.encode(&it.public()));
        let recorder = Recorder { signing_key, ..recorder_of("market") };
        // Rejected if nothing changes.
        let _ = agency.execute(&administrator(), records(UpdateRecorder { recorder }));
        let found = agency.put(&station(), descriptor).recorder_signature;
        let detail = agency.last_entry().detail().expect("has parameters");
        let shown = found.map(|it| format!("recorder signature {it}"));
        assert_eq!(detail.contains(shown.as_deref().unwrap_or("recorder")), found.is_some());
        found
    };
    assert_eq!(check(None, plain.clone()), None);
    assert_eq!(check(None, signed(&key, &text)), Some(SignatureCheck::NoKey));
    assert_eq!(check(Some(&key), plain.clone()), Some(SignatureCheck::Missing));
    assert_eq!(check(Some(&key), signed(&key, &text)), Some(SignatureCheck::Valid));
    for wrong in [
        signed(&other_key, &text),
        signed(&key, &plain.signed_by_recorder(custos_core::Sha256Hash([9; 32]))),
        Descriptor { captured_at: None, ..signed(&key, &text) },
        Descriptor { recorder_signature: Some("not hexadecimal".to_owned()), ..plain.clone() },
    ] {
        assert_eq!(check(Some(&key), wrong), Some(SignatureCheck::Invalid));
    }
}

#[test]
fn the_verifier_has_the_names_of_all_actions_and_parameters() {
    for (action, number) in CustodyEvent::ACTIONS.iter().zip(1..) {
        assert_eq!(names::action(number), action.name());
    }
    for (key, number) in custos_core::ParameterKey::ALL.iter().zip(1..) {
        assert_eq!(names::parameter(number), key.name());
    }
}
