//! What holds and dispositions show to readers without the clearance (rule R19).

use custos_core::{
    Actor, Descriptor, LogIndex, Rejection, RejectionCode,
    records::{
        Classification, CreateHold, EvidenceFilter, HistoryPage, HoldReason, ListPage, RecordKind,
        RecordList, RecordName,
    },
};
use custos_ledger::{
    Envelope, GetDestructionRecord, GetRetentionStatus, LedgerQuery, ListEntries, ReadAs, apply,
};

use crate::{
    agency::{
        Agency, auditor, cancel, classify, classify_case, disposal, disposition_of, east_officer,
        execute, filter, head, new_hold, of_case, of_evidence, officer, photo, records, release,
        reviewer, second_head,
    },
    lists::all_of,
    world::{station, try_ask},
};

fn read<Q: LedgerQuery>(
    agency: &Agency,
    reader: &Actor,
    query: Q,
) -> Result<Q::Response, Rejection> {
    try_ask(&agency.kv, ReadAs { reader: reader.clone(), query })
}

/// Checks that each query for a record has the secrets for a cleared reader, and none for another.
#[track_caller]
fn assert_withheld(agency: &Agency, kind: RecordKind, id: &str, secrets: &[&str]) {
    let list = match kind {
        RecordKind::Hold => RecordList::HoldsToReview,
        _ => RecordList::DispositionsPending,
    };
    for (reader, is_cleared) in [(auditor(), true), (east_officer(), false)] {
        let history = HistoryPage { kind, id: id.to_owned(), after: 0, limit: 100 };
        let responses = [
            Vec::from_iter(
                read(agency, &reader, RecordName { kind, id: id.into() }).expect("read"),
            ),
            read(agency, &reader, history).expect("read").items,
            read(agency, &reader, all_of(kind)).expect("read").items,
            read(agency, &reader, ListPage { list, ..all_of(kind) }).expect("read").items,
        ];
        for response in responses {
            assert!(response.iter().any(|it| it.record.id() == id), "{id} stays visible");
            let shown = format!("{response:?}");
            assert!(secrets.iter().all(|it| shown.contains(it) == is_cleared), "{shown}");
        }
        let entries =
            |record| ListEntries { from: LogIndex(0), limit: 1000, evidence_id: None, record };
        let path = Some(format!("{kind}/{id}"));
        let log = read(agency, &reader, entries(None)).expect("read").items;
        let first = log.iter().find(|it| it.record == path).expect("an entry");
        assert_eq!((first.actor.is_some(), first.detail().is_some()), (is_cleared, is_cleared));
        assert_eq!(read(agency, &reader, entries(path)).is_ok(), is_cleared);
    }
}

#[test]
fn r19_a_hold_withholds_a_classified_item_case_or_recording() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    agency.create_case("C-2");
    let [plain, secret] = [1, 2].map(|number| {
        let (recording, sequence) = (Some("R-1".to_owned()), Some(number));
        agency.put(&station(), Descriptor { recording, sequence, ..photo("C-1") }).evidence_id
    });
    let in_secret_case = agency.sealed_in_case("C-2").evidence_id;
    agency.done(&head(), classify(secret, Classification::StateSecret));
    agency.done(&head(), classify_case("C-2", Classification::StateSecret));
    let targets = [
        (EvidenceFilter { recording: Some("R-1".to_owned()), ..filter() }, "R-1".to_owned()),
        (of_evidence(secret), format!("{secret:?}")),
        (of_evidence(in_secret_case), format!("{in_secret_case:?}")),
        (of_case("C-2"), "C-2".to_owned()),
        (EvidenceFilter { evidence: Some(plain), ..of_case("C-2") }, "C-2".to_owned()),
    ];
    for (target, name) in targets {
        let reference = Some("file 77".to_owned());
        let hold = agency
            .done(&officer(), CreateHold { reference, ..new_hold(HoldReason::Other, target) });
        assert_withheld(&agency, RecordKind::Hold, hold.record.id(), &[&name, "court", "file 77"]);
    }

    // The hold of the recording also covers its ordinary segment.
    let ordinary = agency.done(&officer(), new_hold(HoldReason::Other, of_evidence(plain)));
    let status = read(&agency, &east_officer(), GetRetentionStatus(plain)).expect("read");
    let [whole, withheld] = &status.holds[..] else { panic!("{status:?}") };
    assert_eq!(*whole, ordinary);
    for response in [withheld, &agency.done(&second_head(), release("H1"))] {
        let shown = format!("{response:?}");
        assert!(["R-1", "court", "suit"].iter().all(|it| !shown.contains(it)), "{shown}");
    }
}

#[test]
fn r19_a_disposition_withholds_destroyed_and_excluded_items() {
    let mut agency = Agency::new();
    let ids = agency.expired("C-1", 3);
    for id in &ids[..2] {
        agency.done(&head(), classify(*id, Classification::Privacy));
    }
    agency.pass_days(731);
    agency.approved(&ids);
    agency.create_hold(&officer(), HoldReason::Complaint, of_evidence(ids[1]));
    agency.pass_days(8);
    agency.done(&Actor::system(), execute("D1"));
    agency.done(&Actor::system(), disposal("D1", ids[0]));
    let [destroyed, excluded] = [ids[0], ids[1]].map(|id| format!("{id:?}"));
    let secrets = [&destroyed, &excluded, "its time is over", "looked through"];
    assert_withheld(&agency, RecordKind::Disposition, "D1", &secrets);
    read(&agency, &officer(), GetDestructionRecord(ids[0])).expect("cleared");
    let denied = read(&agency, &east_officer(), GetDestructionRecord(ids[0]));
    assert_eq!(denied.expect_err("not cleared").code, RejectionCode::ClearanceTooLow);
}

#[test]
fn r19_a_cancellation_and_its_retry_need_no_clearance_and_disclose_nothing() {
    let mut agency = Agency::new();
    let ids = agency.expired("C-1", 2);
    agency.proposed(&ids);
    agency.done(&head(), classify(ids[0], Classification::StateSecret));
    let (actor, command, now) = (reviewer(), records(cancel("D1")), agency.now);
    let envelope =
        Envelope { signature: None, request_id: [0xee; 16], actor, entry_salt: [1; 16], command };
    for _ in 0..2 {
        let shown = format!("{:?}", apply(&mut agency.kv, &envelope, now).expect("cancelled"));
        assert_eq!([ids[0], ids[1]].map(|id| shown.contains(&format!("{id:?}"))), [false, true]);
    }
    let stored = disposition_of(agency.record(RecordKind::Disposition, "D1").expect("stored"));
    assert_eq!((stored.evidence, stored.proposed.reason.as_str()), (ids, "its time is over"));
}
