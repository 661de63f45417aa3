//! Which notes and handovers the history in a package shows, and the preview of a package.

use custos_core::{
    Actor, EvidenceId, LogIndex, RejectionCode as Code,
    records::{Classification, CreateGrant, ExternalParty, GrantScope, IncludeNotes},
};
use custos_ledger::{
    ReadAs,
    proofs::{PackageInventory, PackagePreview, PreviewPackage},
};
use custos_verify::entry::action;

use crate::{
    agency::*,
    history::{copy_of, history},
    world::{World, ask, policy, try_ask},
};

fn with_item(protocol: u32) -> (Agency, EvidenceId) {
    let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
    agency.create_case("C-1");
    let id = agency.sealed_in_case("C-1").evidence_id;
    (agency, id)
}

fn apply_for_case(agency: &mut Agency) -> String {
    let application = CreateGrant { scope: GrantScope::Copy, ..application_for_case("C-1") };
    grant_of(agency.done(&custodian(), application)).id
}

fn include(grant: &str, notes: &[LogIndex]) -> custos_ledger::Command {
    records(IncludeNotes { grant: grant.to_owned(), notes: notes.to_vec() })
}

fn notes_in(agency: &Agency, copy: LogIndex) -> Vec<LogIndex> {
    let mut entries = history(agency, custodian(), copy);
    entries.retain(|it| it.leaf.action == action::NOTED && it.private.is_some());
    entries.iter().map(|it| LogIndex(it.leaf.index)).collect()
}

fn preview(agency: &Agency, reader: Actor, grant: &str) -> PackagePreview {
    ask(&agency.kv, ReadAs { reader, query: PreviewPackage { grant: grant.to_owned() } })
}

#[test]
fn r18_a_package_has_only_the_notes_that_its_approver_has_included() {
    let (mut agency, id) = with_item(3);
    let elsewhere = agency.unassigned().evidence_id;
    let [_, chosen, foreign] =
        [id, id, elsewhere].map(|it| agency.done(&officer(), note(it, "seen")).log_index);
    let grant = apply_for_case(&mut agency);
    assert_eq!(preview(&agency, head(), &grant).notes.len(), 2, "shown before the approval");
    assert_eq!(agency.rejection(&head(), include(&grant, &[chosen])).code, Code::InvalidState);
    agency.done(&head(), approval(&grant));
    for (actor, notes, code) in [
        (custodian(), vec![chosen], Code::PermissionDenied),
        (second_head(), vec![chosen], Code::NotOwner),
        (head(), vec![chosen, foreign], Code::InvalidReference),
        (head(), vec![LogIndex(0)], Code::InvalidReference),
        (head(), vec![LogIndex(u64::MAX)], Code::InvalidReference),
        (head(), vec![chosen; 501], Code::TooManyItems),
    ] {
        assert_eq!(agency.rejection(&actor, include(&grant, &notes)).code, code);
    }
    let before = copy_of(&mut agency, &custodian(), id, Some(&grant));
    agency.execute(&head(), include(&grant, &[chosen])).expect("accepted");
    agency.done(&officer(), note(id, "written later"));
    let listed = preview(&agency, custodian(), &grant).notes;
    assert_eq!(Vec::from_iter(listed.iter().map(|it| it.included)), [true, false, false]);
    let with_note = copy_of(&mut agency, &custodian(), id, Some(&grant));
    let other = agency.granted(&custodian(), id, GrantScope::Copy).id;
    let of_other = copy_of(&mut agency, &custodian(), id, Some(&other));
    agency.execute(&head(), include(&grant, &[])).expect("accepted");
    let after = copy_of(&mut agency, &custodian(), id, Some(&grant));
    let found = [before, with_note, of_other, after].map(|it| notes_in(&agency, it));
    assert_eq!(found, [vec![], vec![chosen], vec![], vec![]]);
}

#[test]
fn r19_a_package_names_no_other_recipient_once_all_servers_are_upgraded() {
    for (protocol, is_shown) in [(2, true), (3, false)] {
        let (mut agency, id) = with_item(protocol);
        let noted = agency.done(&officer(), note(id, "an informant")).log_index;
        let party =
            ExternalParty { name: "Wei".into(), contact: None, relationship: "party".into() };
        let mut last = (String::new(), LogIndex(0));
        let grants = [
            ("for Wei", GrantScope::View, Some(party), is_shown),
            ("for the insurer", GrantScope::Copy, None, is_shown),
            ("for training", GrantScope::View, None, true),
            ("for this court", GrantScope::Copy, None, true),
        ];
        for (purpose, scope, external_party, _) in grants.clone() {
            let purpose = purpose.to_owned();
            let application = CreateGrant { purpose, scope, external_party, ..application(id) };
            let grant = grant_of(agency.done(&custodian(), application)).id;
            agency.done(&head(), approval(&grant));
            agency.execute(&custodian(), read(id, scope, Some(&grant))).expect("granted");
            last = (grant, agency.last_entry().index);
        }
        let disclosed = format!("{:?}", history(&agency, custodian(), last.1));
        for (purpose, .., is_shown) in grants {
            assert_eq!(disclosed.contains(purpose), is_shown, "{purpose}, protocol {protocol}");
        }
        assert_eq!(notes_in(&agency, last.1) == [noted], is_shown);
        assert_eq!(agency.execute(&head(), include(&last.0, &[noted])).is_err(), is_shown);
    }
}

#[test]
fn r21_the_preview_counts_what_a_package_would_withhold_and_shows_nothing_of_it() {
    let (mut agency, id) = with_item(3);
    let secret = agency.sealed_in_case("C-1").evidence_id;
    agency.done(&officer(), note(secret, "an informant"));
    agency.done(&head(), classify(secret, Classification::StateSecret));
    // It names the case, but is not assigned to it.
    agency.put(&crate::world::station(), custos_core::Descriptor { stage: None, ..photo("C-1") });
    let grant = apply_for_case(&mut agency);
    agency.done(&head(), approval(&grant));
    let inventory = Some(PackageInventory { included: vec![id], withheld: 2 });
    let expected = PackagePreview { inventory, ..PackagePreview::default() };
    assert_eq!(preview(&agency, custodian(), &grant), expected);
    let query = PreviewPackage { grant };
    try_ask(&agency.kv, ReadAs { reader: harbour_head(), query }).expect_err("another agency");
}
