//! The details of descriptors, and the corrected reports during an upgrade.

use custos_core::{
    Descriptor, EvidenceId, Rule, SealedParts, Stage,
    details::DescriptorDetails,
    records::{CaseName, Classification, MissingItem, UpdateEvidenceDetails},
};
use custos_ledger::{
    Command, KvRead, ReadAs, check_successor,
    details::{GetCaseRecordings, GetDetails},
    holdings::Written,
};

use crate::{
    agency::{Agency, classify, custodian, descriptor_of, officer},
    world::{World, ask, developer, empty_parts, id, parts, policy, station, try_ask},
};

fn agency(protocol: u32) -> Agency {
    let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
    agency.create_case("C-1");
    agency
}

fn seal(
    agency: &mut Agency,
    sequence: u64,
    parts: SealedParts,
    details: Option<DescriptorDetails>,
) -> EvidenceId {
    let (recording, sequence) = (Some("R".to_owned()), Some(sequence));
    let (number, open) = agency.next_upload(Descriptor {
        recording,
        sequence,
        ..descriptor_of("C-1", Stage::Investigation)
    });
    let written = Written { details: details.map(Box::new), ..Written::default() };
    for command in [open, Command::Seal { evidence_id: id(number), parts, written }] {
        agency.execute(&station(), command).expect("accepted");
    }
    id(number)
}

#[test]
fn r5_a_gap_is_always_reported_and_is_archived_only_if_all_members_know_gaps() {
    let has_gap = |items: &[MissingItem]| items.iter().any(|it| it.rule() == Rule::R5);
    for protocol in [1, 2] {
        let agency = &mut agency(protocol);
        for (number, parts) in [(1, parts(1000)), (2, empty_parts()), (3, parts(1000))] {
            seal(agency, number, parts, None);
        }
        assert!(has_gap(&ask(&agency.kv, CaseName { case: "C-1".to_owned() }).missing_items));
        agency.archive_case("C-1");
        assert_eq!(has_gap(&agency.case("C-1").archived_without), protocol == 2);
    }
}

#[test]
fn r19_i3_details_have_the_readers_and_the_end_of_their_evidence() {
    let agency = &mut agency(2);
    let details =
        DescriptorDetails { others_present: vec!["Chen".to_owned()], ..Default::default() };
    let [evidence, secret] = [1, 2].map(|it| seal(agency, it, parts(1000), Some(details.clone())));
    let before = agency.kv.clone();
    let (others_present, reason) = (vec!["Cheng".to_owned()], "misspelt".to_owned());
    agency.done(
        &custodian(),
        UpdateEvidenceDetails { evidence, others_present, position: None, reason },
    );
    agency.done(&developer(), classify(secret, Classification::StateSecret));
    check_successor(&before, &agency.kv).expect("a correction continues the state");

    let present = |reader, id| {
        let found = try_ask(&agency.kv, ReadAs { reader, query: GetDetails(vec![id]) });
        found.map(|it| it[0].others_present.concat()).map_err(|it| it.rule)
    };
    assert_eq!(present(officer(), evidence).as_deref(), Ok("Cheng"));
    assert_eq!(present(station(), evidence).as_deref(), Ok("Chen"));
    assert_eq!(present(officer(), secret), Err(Rule::R19));
    let query = GetCaseRecordings("C-1".to_owned());
    assert_eq!(ask(&agency.kv, ReadAs { reader: officer(), query })[0].segments, 1);

    agency.archive_case("C-1");
    agency.pass_days(4000);
    agency.destroyed(&[evidence]);
    assert_eq!([&before, &agency.kv].map(|it| it.scan(&[0x19], &[0x1a], 9).len()), [2, 1]);
    check_successor(&before, &agency.kv).expect("a destruction continues the state");
}
