//! Finding entries of the custody log, waiting releases, and the numbers of people.

use std::cell::Cell;

use custos_core::{Actor, CustodyEntry, CustodyEvent, LogIndex, Role, records::HoldReason};
use custos_ledger::{
    KvRead, LedgerQuery, ListEntries, MemoryKv, Query, ReadAs,
    audit::{FindEntries, LogSummary},
    staffing::GetStaffing,
};

use crate::{
    agency::{
        Agency, administrator, auditor, custodian, harbour_auditor, head, note, of_case, officer,
        release, second_head,
    },
    world::{ask, station},
};

fn summary_of(kv: &MemoryKv, entries: usize) -> LogSummary {
    let mut summary = LogSummary::default();
    for _ in 0..entries / 5 {
        summary.append(summary.read_next(kv, 5));
    }
    summary
}

fn all_pages(
    summary: &LogSummary,
    kv: &impl KvRead,
    reader: &Actor,
    query: &FindEntries,
) -> Vec<CustodyEntry> {
    let (mut all, mut query) = (Vec::new(), query.clone());
    loop {
        let page = summary.find(kv, reader, &query).expect("permitted");
        all.extend(page.items);
        query.before = page.next;
        if page.next.is_none() {
            return all;
        }
    }
}

#[test]
fn r23_each_filter_finds_what_the_reader_sees_in_the_log_however_much_is_summarized() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let ids = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    let mut times = Vec::new();
    for id in ids.repeat(3) {
        agency.pass_days(1);
        times.push(agency.done(&custodian(), note(id, "seen")).changed_at);
        agency.done(&officer(), note(id, "seen"));
    }
    let kv = &agency.kv;
    let summaries = [0, 50, 1000].map(|it| summary_of(kv, it));
    for (reader, bits) in
        [auditor(), harbour_auditor()].iter().flat_map(|it| (0..48).map(move |bits| (it, bits)))
    {
        let has = |bit: u32| bits >> bit & 1 == 1;
        let query = FindEntries {
            actor: has(0).then(|| custodian().name),
            action: has(1).then_some(CustodyEvent::Noted),
            since: has(2).then_some(times[1]),
            until: has(3).then_some(times[4]),
            evidence_id: has(4).then_some(ids[0]),
            record: has(5).then(|| "case/C-1".to_owned()),
            before: None,
            limit: 3,
        };
        let sent = query.clone().into_query();
        assert_eq!(Query::decode(&sent.encode()).ok(), Some(sent));
        if has(5) && *reader != auditor() {
            assert!(summaries[2].find(kv, reader, &query).is_err(), "a case of another agency");
            continue;
        }
        let (evidence_id, record) = (query.evidence_id, query.record.clone());
        let list = ListEntries { from: LogIndex(0), limit: 1000, evidence_id, record };
        let mut expected = ask(kv, ReadAs { reader: reader.clone(), query: list }).items;
        expected.retain(|it| {
            (!has(0) || it.actor.as_deref() == Some("li.na (custodian)"))
                && (!has(1) || it.action == CustodyEvent::Noted)
                && (!has(2) || it.time >= times[1])
                && (!has(3) || it.time < times[4])
        });
        expected.reverse();
        assert!(has(5) || *reader != auditor() || !expected.is_empty());
        for summary in &summaries {
            assert_eq!(all_pages(summary, kv, reader, &query), expected, "{query:?}");
        }
    }
    assert!(summaries[2].find(kv, &station(), &FindEntries::default()).is_err());
}

struct Counting<'a>(&'a MemoryKv, Cell<usize>);

impl KvRead for Counting<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.1.set(self.1.get() + 1);
        KvRead::get(self.0, key)
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        let found = self.0.scan(start, end, limit);
        self.1.set(self.1.get() + found.len());
        found
    }
}

#[test]
fn i10_other_entries_and_holds_cause_no_reads() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    for _ in 0..2 {
        let hold = agency.create_hold(&officer(), HoldReason::Attack, of_case("C-1")).id;
        agency.done(&head(), release(&hold));
    }
    let outdated = summary_of(&agency.kv, 1000);
    agency.done(&second_head(), release("H1"));
    let waiting = |summary: &LogSummary, kv: &dyn KvRead, reader| {
        let holds = summary.releases(&kv, &reader).expect("permitted").items;
        Vec::from_iter(holds.iter().map(|it| it.record.id().to_owned()))
    };
    for summary in [outdated, LogSummary::default()] {
        assert_eq!(waiting(&summary, &agency.kv, auditor()), ["H2"]);
        assert!(waiting(&summary, &agency.kv, harbour_auditor()).is_empty());
    }
    let reads = |kv: &MemoryKv| {
        let (summary, kv) = (summary_of(kv, 1000), Counting(kv, Cell::new(0)));
        let query = FindEntries { actor: Some(second_head().name), ..FindEntries::default() };
        assert_eq!(all_pages(&summary, &kv, &auditor(), &query).len(), 1);
        assert_eq!(waiting(&summary, &kv, auditor()), ["H2"]);
        kv.1.get()
    };
    let before = reads(&agency.kv);
    for _ in 0..20 {
        agency.create_hold(&officer(), HoldReason::Flight, of_case("C-1"));
    }
    assert_eq!(reads(&agency.kv), before);
}

#[test]
fn r23_people_are_counted_within_the_readers_scope() {
    let agency = Agency::new();
    for (reader, expected) in [(administrator(), 5), (auditor(), 4), (harbour_auditor(), 1)] {
        let groups = ask(&agency.kv, ReadAs { reader, query: GetStaffing }).groups;
        let officers = groups.iter().filter(|it| it.role == Role::Officer);
        assert_eq!(officers.map(|it| it.people).sum::<usize>(), expected);
    }
}
