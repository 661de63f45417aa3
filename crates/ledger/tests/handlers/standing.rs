//! An approval covers what its approver saw. The scenarios also run under protocol 2, whose commands
//! must keep their results.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, ParameterKey, RejectionCode as Code, Stage,
    records::{
        AddKey, ApproveGrant, ByteRange,
        Classification::{Ordinary, Privacy, StateSecret, TradeSecret},
        CreateCase, CreateGrant, ExternalParty, GrantScope, Person, RecordsCommand, RevokeKey,
        Setting, UpdatePerson,
    },
};
use custos_ledger::{
    Command, GetSettings, ReadAs, check_successor,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    standing::*,
    tokens::{ADMISSION_SECONDS, LinkTarget, OpenLink, Visitor, id_of},
};

use crate::{
    agency::*,
    derived::scene,
    references::upgrade_to,
    settings::set,
    tokens::{access, link, pass, run, sign_in, target},
    world::{ask, developer},
};

pub(crate) fn share(evidence: EvidenceId) -> CreateGrant {
    let party =
        ExternalParty { name: "魏明".into(), contact: None, relationship: "party".into() };
    CreateGrant { external_party: Some(party), ..application(evidence) }
}

fn key_of_head() -> String {
    format!("sha256:{}", "07".repeat(32))
}

fn under_g1(evidence: EvidenceId) -> LinkTarget {
    LinkTarget { grant: Some("G1".to_owned()), ..target(evidence) }
}

/// Returns a video with the share `G1` for three uses and its link `l`, and cases to move it to.
fn shared(protocol: u32) -> (Agency, EvidenceId) {
    let (mut agency, video) = scene();
    upgrade_to(&mut agency, protocol);
    agency.done(&head(), CreateCase { classification: Privacy, ..new_case("private") });
    for (unit, keeper) in [("traffic", traffic_custodian()), ("market-east", east_custodian())] {
        let (org_unit, custodian) = (unit.to_owned(), keeper.name.clone());
        agency
            .done(&keeper, CreateCase { org_unit, custodian, officers: vec![], ..new_case(unit) });
    }
    agency
        .done(&developer(), AddKey { key: key_of_head(), holder: head().name, role: head().role });
    agency.done(&custodian(), share(video));
    let valid_until = Some(agency.now.plus_days(3));
    agency.done(&head(), ApproveGrant { max_uses: 3, valid_until, ..approval("G1") });
    let coded = LinkTarget { code: Some(id_of("code")), ..under_g1(video) };
    run(&mut agency, &custodian(), link("l", coded)).expect("created");
    (agency, video)
}

fn moved(video: EvidenceId, case: &str) -> RecordsCommand {
    reassign(video, case, Stage::Investigation).into()
}

fn changed(who: &Actor, change: impl FnOnce(&mut Person)) -> RecordsCommand {
    let mut person = person(who);
    change(&mut person);
    UpdatePerson { person }.into()
}

impl Agency {
    fn judged(&self, reader: Actor, selection: Selection) -> Vec<Standing> {
        let query = JudgeGrants { selection, now: self.now };
        self.query(ReadAs { reader, query }).expect("judged")
    }

    fn standing_for(&self, reader: Actor, id: &str) -> Option<Standing> {
        let named = NamedGrants { ids: vec![id.to_owned()], evidence: None };
        self.judged(reader, Selection::Named(named)).pop()
    }

    pub(crate) fn standing(&self, id: &str) -> Standing {
        self.standing_for(auditor(), id).expect("readable")
    }

    fn waiting_for(&self, reader: Actor) -> Vec<String> {
        let found = self.judged(reader, Selection::Waiting(WaitingGrants {}));
        found.into_iter().map(|it| it.grant.id).collect()
    }

    fn consequences(&self, reader: Actor, command: &RecordsCommand) -> Consequences {
        let query = GetConsequences { commands: vec![command.clone()], now: self.now };
        self.query(ReadAs { reader, query }).expect("predicted")
    }
}

/// Each change, its obstacle, and whether the link outlives it under protocol 2.
fn changes() -> Vec<(RecordsCommand, Obstacle, bool)> {
    let video = scene().1;
    let lost = RevokeKey { key: key_of_head(), holder: None, reason: "lost".to_owned() };
    vec![
        (classify(video, Privacy).into(), Obstacle::ClassificationRaised, true),
        (classify_case("C-1", TradeSecret).into(), Obstacle::ClassificationRaised, true),
        (moved(video, "private"), Obstacle::ClassificationRaised, true),
        (moved(video, "traffic"), Obstacle::EvidenceMoved, true),
        (changed(&custodian(), |it| it.org_unit = "traffic".into()), Obstacle::HolderMoved, true),
        (changed(&custodian(), |it| it.org_unit = "quay".into()), Obstacle::HolderLeft, true),
        (changed(&custodian(), |it| it.active = false), Obstacle::HolderLeft, false),
        (classify(video, StateSecret).into(), Obstacle::HolderNotCleared, false),
        (lost.into(), Obstacle::ApprovalWithdrawn, false),
    ]
}

#[test]
fn r18_a_change_stops_what_was_predicted_until_it_is_approved_again() {
    for (command, obstacle, _) in changes() {
        let (mut agency, video) = shared(PROTOCOL_3);
        let (before, approved) = (agency.kv.clone(), agency.grant("G1"));
        let predicted = agency.consequences(developer(), &command);
        assert_eq!((predicted.grants, predicted.links), (1, 1), "{command:?}");
        assert_eq!(agency.consequences(auxiliary(), &command), Consequences::default());
        agency.done(&developer(), command);
        assert_eq!(agency.standing("G1").obstacle, Some(obstacle));
        assert_eq!(agency.judged(auditor(), Selection::OfEvidence(video)), predicted.standings);
        access(&agency, "l").expect_err("the link has stopped");
        agency.view_under(&playback(), video, Some("G1")).expect_err("also for a service");

        pass(&mut agency, 1000);
        let [decider, other] = match obstacle {
            Obstacle::EvidenceMoved => [traffic_head(), head()],
            _ => [head(), traffic_head()],
        };
        assert!(agency.waiting_for(other.clone()).is_empty());
        assert_eq!(run(&mut agency, &other, records(approval("G1"))), Err(Code::OutsideScope));
        if !obstacle.is_void() {
            assert_eq!(agency.waiting_for(decider.clone()), ["G1"]);
            let again = grant_of(agency.done(&decider, approval("G1")));
            assert_eq!((again.valid_until, again.max_uses), (approved.valid_until, 3));
            access(&agency, "l").expect("the same link works again");
        }
        assert!(agency.waiting_for(decider.clone()).is_empty());
        assert_eq!(run(&mut agency, &decider, records(approval("G1"))), Err(Code::InvalidState));
        check_successor(&before, &agency.kv).expect("a later state");
    }
}

#[test]
fn r18_the_upgrade_judges_earlier_grants_and_changes() {
    for (command, obstacle, outlives) in changes() {
        let (mut agency, _) = shared(PROTOCOL_2);
        agency.done(&developer(), command);
        assert_eq!(access(&agency, "l").is_ok(), outlives, "{obstacle:?}");
        assert_eq!(run(&mut agency, &head(), records(approval("G1"))), Err(Code::InvalidState));
        upgrade_to(&mut agency, PROTOCOL_3);
        assert_eq!(agency.standing("G1").obstacle, Some(obstacle));
        access(&agency, "l").expect_err("the link has stopped");
    }
}

#[test]
fn r18_a_change_within_what_was_approved_stops_nothing() {
    let (mut agency, video) = shared(PROTOCOL_3);
    let own_view = agency.granted(&traffic_officer(), video, GrantScope::View).id;
    for command in [
        moved(video, "market-east"),
        changed(&custodian(), |it| it.title = Some("李娜".into())),
        changed(&head(), |it| it.org_unit = "traffic".into()),
    ] {
        assert_eq!(agency.consequences(developer(), &command), Consequences::default());
        agency.done(&developer(), command);
        access(&agency, "l").expect("works");
    }
    agency.done(&custodian(), classify(video, Privacy));
    agency.view_under(&traffic_officer(), video, Some(&own_view)).expect("the clearance suffices");
}

#[test]
fn r19_only_cleared_readers_learn_more_than_the_number_of_stopped_grants() {
    let (mut agency, video) = shared(PROTOCOL_3);
    agency.done(&head(), classify(video, Privacy));
    agency.done(&head(), approval("G1"));
    let found =
        agency.consequences(administrator(), &changed(&custodian(), |it| it.active = false));
    assert_eq!((found.grants, found.links, found.standings), (1, 1, vec![]));
    assert_eq!(agency.standing_for(administrator(), "G1"), None);
    assert_eq!(agency.standing_for(harbour_auditor(), "G1"), None);
    agency.done(&head(), classify(video, TradeSecret));
    assert!(agency.standing("G1").is_suspended(), "each rise needs its approval");
}

#[test]
fn r19_a_grant_for_a_case_lacks_the_classified_items_that_its_approver_did_not_see() {
    let (mut agency, plain) = scene();
    upgrade_to(&mut agency, PROTOCOL_3);
    let [hidden, raised] = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    let later = agency.unassigned().evidence_id;
    agency.done(&head(), classify(hidden, StateSecret));
    agency.done(&head(), classify(later, Privacy));
    agency.done(&auditor(), CreateGrant { scope: GrantScope::Copy, ..application_for_case("C-1") });
    agency.done(&second_head(), approval("G1"));
    let shown = agency.standing_for(second_head(), "G1").expect("readable");
    assert_eq!((shown.obstacle, shown.classification), (None, Ordinary));
    agency.done(&head(), classify(raised, Privacy));
    agency.done(&head(), moved(later, "C-1"));
    let works = |agency: &mut Agency| {
        [plain, raised, later, hidden]
            .map(|id| agency.view_under(&auditor(), id, Some("G1")).is_ok())
    };
    assert_eq!(works(&mut agency), [true, false, false, false]);
    assert!(agency.standing("G1").is_partial);
    agency.done(&second_head(), approval("G1"));
    assert_eq!(works(&mut agency), [true, true, true, false]);
    agency.done(&head(), approval("G1"));
    assert_eq!(works(&mut agency), [true; 4]);
}

#[test]
fn r18_an_application_follows_its_evidence_to_another_unit() {
    for (protocol, decider) in [(PROTOCOL_2, head()), (PROTOCOL_3, traffic_head())] {
        let (mut agency, video) = shared(protocol);
        agency.done(&custodian(), share(video));
        agency.done(&developer(), moved(video, "traffic"));
        if protocol == PROTOCOL_3 {
            assert_eq!(agency.waiting_for(traffic_head()), ["G2", "G1"]);
            assert_eq!(run(&mut agency, &head(), records(approval("G2"))), Err(Code::OutsideScope));
        }
        agency.done(&decider, approval("G2"));
        agency.done(&decider, revoke("G1"));
    }
}

#[test]
fn r19_an_application_does_not_confirm_what_is_secret() {
    let (mut agency, _) = scene();
    let applicants = [traffic_officer(), east_officer()];
    let answers = |agency: &mut Agency, request: &CreateGrant| {
        applicants.each_ref().map(|it| agency.execute(it, records(request.clone())).map(drop))
    };
    let range = Some(ByteRange { start: 0, end: u64::MAX });
    let requests =
        [application_for_case("S-1"), CreateGrant { range, ..application(crate::world::id(2)) }];
    let invented = requests.each_ref().map(|it| answers(&mut agency, it));
    agency.done(&head(), CreateCase { classification: TradeSecret, ..new_case("S-1") });
    assert_eq!(requests[1].evidence, [agency.sealed_in_case("S-1").evidence_id]);
    assert_eq!(answers(&mut agency, &requests[0]), [Ok(()), Ok(())], "protocol 2");
    upgrade_to(&mut agency, PROTOCOL_3);
    assert_eq!(requests.each_ref().map(|it| answers(&mut agency, it)), invented);
    assert_eq!(agency.standing("G1").classification, TradeSecret);
    assert_eq!(agency.standing_for(traffic_officer(), "G1").expect("own").classification, Ordinary);
}

#[test]
fn r19_the_policy_and_a_higher_classification_end_links_without_a_code() {
    let (mut agency, video) = scene();
    let secret = agency.sealed_in_case("C-1").evidence_id;
    agency.granted(&traffic_officer(), video, GrantScope::View);
    run(&mut agency, &head(), link("plain", target(video))).expect("created");
    run(&mut agency, &traffic_officer(), link("granted", under_g1(video))).expect("created");
    run(&mut agency, &head(), link("before", target(secret))).expect("created");
    agency.done(&head(), classify(secret, StateSecret));
    run(&mut agency, &head(), link("after", target(secret))).expect("created");
    sign_in(&mut agency, &head(), "session");
    let in_console = LinkTarget { session: Some(id_of("session")), ..target(secret) };
    run(&mut agency, &head(), link("console", in_console)).expect("created");
    let working = |agency: &Agency| {
        let all = ["console", "plain", "granted", "after", "before"].into_iter();
        Vec::from_iter(all.filter(|it| access(agency, it).is_ok())).join(" ")
    };
    assert_eq!(working(&agency), "console plain granted after before");
    upgrade_to(&mut agency, PROTOCOL_3);
    assert_eq!(working(&agency), "console plain granted after");
    agency.done(&administrator(), set(Setting::RestrictPlayerLinks, true));
    assert_eq!(working(&agency), "console plain");
    assert_eq!(run(&mut agency, &head(), link("new", target(secret))), Err(Code::PolicyNotAllowed));
    agency.done(&administrator(), set(Setting::PlayerLinks, false));
    assert_eq!(working(&agency), "console");
}

fn entry_of_code(name: &str, starts_over: bool) -> Command {
    let visitor = Visitor { id: id_of(name), address: "192.0.2.7".to_owned(), starts_over };
    OpenLink { link: id_of("l"), code: id_of("code"), visitor: Some(visitor) }.into()
}

#[test]
fn r18_a_grant_without_uses_left_is_named_while_its_link_still_plays() {
    let (mut agency, video) = shared(PROTOCOL_3);
    for name in ["a", "b", "c"] {
        run(&mut agency, &custodian(), entry_of_code(name, false)).expect("opened");
    }
    let predicted = agency.consequences(developer(), &classify(video, Privacy).into());
    assert_eq!((predicted.grants, predicted.links), (1, 1));
    assert_eq!(predicted.standings[0].grant, agency.grant("G1"));
}

#[test]
fn r27_each_new_entry_of_a_code_is_a_use_with_its_address() {
    let (mut agency, _) = shared(PROTOCOL_3);
    for (name, starts_over, uses) in [
        ("a", false, Ok(1)),
        ("a", false, Ok(1)),
        ("b", false, Ok(2)),
        ("b", true, Ok(3)),
        ("c", false, Err(Code::GrantExhausted)),
        ("c", false, Err(Code::GrantExhausted)),
        ("a", false, Ok(3)),
    ] {
        let result = run(&mut agency, &custodian(), entry_of_code(name, starts_over));
        assert_eq!(result.map(|()| agency.grant("G1").uses), uses, "{name}");
    }
    let mut views = agency.entries_of("grant/G1");
    views.retain(|it| it.action == CustodyEvent::Viewed);
    let address = (ParameterKey::Source, "192.0.2.7".to_owned());
    assert_eq!(
        Vec::from_iter(views.iter().map(|it| it.parameters.0.contains(&address))),
        [true; 3]
    );
    pass(&mut agency, i64::from(ADMISSION_SECONDS) * 1000);
    assert_eq!(
        run(&mut agency, &custodian(), entry_of_code("a", false)),
        Err(Code::GrantExhausted)
    );
}

#[test]
fn protocol_2_has_none_of_the_newer_commands_and_settings() {
    let (mut agency, _) = scene();
    for setting in [Setting::PlayerLinks, Setting::RestrictPlayerLinks] {
        let command = records(set(setting, true));
        assert_eq!(command.protocol(), PROTOCOL_3);
        assert_eq!(agency.rejection(&administrator(), command).field, "settings");
        assert!(ask(&agency.kv, GetSettings).iter().all(|it| it.0 != setting.name()));
    }
    let commands = [
        records(approval("G1")),
        records(set(Setting::Transcribe, true)),
        entry_of_code("a", false),
    ];
    assert_eq!(commands.map(|it| it.protocol()), [1, PROTOCOL_2, PROTOCOL_3]);
}
