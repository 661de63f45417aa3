//! Who gets the data key of evidence (invariant I8): a gateway can decrypt every key that it gets.

use custos_core::{Epoch, EvidenceId, LogIndex, records::*};
use custos_ledger::{
    Command, GetEvidence, GetUpload, ListDamage, ListEntries, ListEvidence, Outcome, Query, query,
};

use crate::{
    agency::{Agency, application, head, note, officer, read},
    lists::all_of,
    world::{
        WRAPPED_KEY, abort, ask, complete, developer, has_wrapped_key, id, open, other_station,
        station,
    },
};

/// Every query, about one evidence item where it names one.
fn queries(evidence: EvidenceId, log_size: u64) -> Vec<Query> {
    let list = |case| ListEvidence { after: None, limit: 0, case, recording: None };
    let entries = |evidence_id| {
        Query::Entries(ListEntries { from: LogIndex(0), limit: 0, evidence_id, record: None })
    };
    let (name, item) = (evidence.to_string(), EvidenceName { evidence });
    let history = HistoryPage { kind: RecordKind::Evidence, id: name.clone(), after: 0, limit: 0 };
    let mut all = vec![
        Query::Cluster,
        Query::Evidence(evidence),
        Query::EvidenceSummary(evidence),
        Query::Upload(evidence),
        Query::ShardPolicy(evidence),
        Query::ListEvidence(list(None)),
        Query::ListEvidence(list(Some("C-1".to_owned()))),
        Query::Checkpoint,
        entries(None),
        entries(Some(evidence)),
        Query::ProveConsistency(custos_ledger::ProveConsistency { old: 1, size: None }),
        Query::ClusterMap { newer_than: Epoch(0) },
        Query::ListDamage(ListDamage { after: None, limit: 0 }),
        Query::LedgerMembers,
        Query::Links,
        Query::Maintenance,
        Query::SignOn,
        Query::Records(RecordsQuery::Record(RecordName { kind: RecordKind::Evidence, id: name })),
        Query::Records(RecordsQuery::History(history)),
        Query::Records(RecordsQuery::RetentionStatus(item.clone())),
        Query::Records(RecordsQuery::DestructionRecord(item)),
        Query::Records(RecordsQuery::Case(CaseName { case: "C-1".to_owned() })),
        Query::Records(RecordsQuery::Clock(ClockQuery { limit: 0 })),
    ];
    all.extend((0..log_size).map(|index| {
        Query::ProveInclusion(custos_ledger::ProveInclusion { index: LogIndex(index), size: None })
    }));
    all.extend(
        RecordKind::ALL.iter().map(|kind| Query::Records(RecordsQuery::List(all_of(*kind)))),
    );
    all
}

/// `World` checks the outcomes of all commands in these tests.
#[test]
fn i8_no_query_returns_a_data_key() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let sealed = agency.sealed_in_case("C-1").evidence_id;
    let (number, command) = agency.next_upload(complete());
    agency.execute(&station(), command).expect("opened");
    agency.done(&officer(), note(sealed, "seen"));
    agency.done(&officer(), application(sealed));
    agency.execute(&head(), read(sealed, GrantScope::View, None)).expect("viewed");

    let size = agency.checkpoint().size;
    for request in [sealed, id(number)].into_iter().flat_map(|id| queries(id, size)) {
        for reader in [None, Some(head()), Some(developer())] {
            let request = match reader {
                Some(reader) => Query::By { reader, query: Box::new(request.clone()) },
                None => request.clone(),
            };
            let Ok(response) = query(&agency.kv, &request) else { continue };
            assert!(!has_wrapped_key(&response.encode()), "{request:?}");
        }
    }
    assert!(ask(&agency.kv, GetEvidence(sealed)).is_some());
    assert!(ask(&agency.kv, GetUpload(id(number))).is_some());
    let with_key = agency.kv.iter().filter(|(_, value)| has_wrapped_key(value));
    let kinds: Vec<u8> = with_key.map(|(key, _)| key[0]).collect();
    assert_eq!(kinds, [0x13, 0x13], "each key is stored once, apart from all other data");
}

#[test]
fn i8_an_open_upload_releases_its_key_only_to_its_actor_with_the_upload_key() {
    let mut agency = Agency::new();
    let opening = open(1, complete());
    let key_for = |agency: &mut Agency, actor, command: &Command| match agency
        .execute(&actor, command.clone())
    {
        Ok(Outcome::UploadOpen { session, wrapped_key, .. }) if session.evidence_id == id(1) => {
            Some(wrapped_key)
        }
        _ => None,
    };
    assert_eq!(key_for(&mut agency, station(), &opening), Some(WRAPPED_KEY.to_vec()));
    assert_eq!(key_for(&mut agency, station(), &opening), Some(WRAPPED_KEY.to_vec()));
    assert_eq!(key_for(&mut agency, other_station(), &opening), None);
    let mut other_key = opening.clone();
    if let Command::OpenUpload { upload_key, .. } = &mut other_key {
        upload_key.0[0] ^= 1;
    }
    assert_eq!(key_for(&mut agency, station(), &other_key), None);
    agency.execute(&station(), abort(1)).expect("aborted");
    assert_eq!(key_for(&mut agency, station(), &opening), None);
    assert!(!agency.kv.values().any(|value| has_wrapped_key(value)), "the key is deleted");
}
