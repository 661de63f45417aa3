//! Sessions, links, and the clips that links stream.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, ParameterKey, Rejection, RejectionCode as Code, Timestamp,
    records::{
        ByteRange, Classification, Clip, CreateGrant, ExternalParty, GrantScope, ListPage,
        RecordList, UpdatePerson,
    },
};
use custos_ledger::{Command, LedgerQuery, ReadAs, ViewRequest, tokens::*};

use crate::{
    agency::*,
    lists::{assert_listed, page_of},
    world::{ask, developer, has_wrapped_key, station},
};

const MINUTE_MS: i64 = 60_000;

fn agency_with_evidence() -> (Agency, EvidenceId) {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let evidence = agency.sealed_in_case("C-1").evidence_id;
    (agency, evidence)
}

pub(crate) fn pass(agency: &mut Agency, ms: i64) {
    agency.now = Timestamp::from_millis(agency.now.as_millis() + ms);
    agency.execute(&Actor::system(), Command::AdvanceClock).expect("advanced");
}

pub(crate) fn access(agency: &Agency, secret: &str) -> Result<TokenAccess, Code> {
    let query = GetToken { secret: secret.to_owned(), now: agency.now };
    let response = custos_ledger::query(&agency.kv, &query.into_query()).map_err(|it| it.code)?;
    let has_key = has_wrapped_key(&response.encode());
    let access = GetToken::from_response(response).expect("the response to this query");
    if has_key {
        let view = access.view.as_ref().expect("I8: only a view releases a key");
        let entry = agency.log().swap_remove(view.log_index.0 as usize);
        assert_eq!(entry.action, CustodyEvent::Viewed);
        assert_eq!(entry.evidence_id, Some(view.record.evidence_id));
    }
    Ok(*access)
}

pub(crate) fn run(
    agency: &mut Agency,
    actor: &Actor,
    command: impl Into<Command>,
) -> Result<(), Code> {
    agency.execute(actor, command.into()).map(drop).map_err(|it: Rejection| it.code)
}

pub(crate) fn sign_in(agency: &mut Agency, actor: &Actor, secret: &str) {
    let link = id_of(&format!("link of {secret}"));
    run(agency, actor, CreateSignInLink { id: link, valid_seconds: 600 }).expect("created");
    run(agency, actor, SignIn { link, session: id_of(secret), key: [4; 65] }).expect("signed in");
}

pub(crate) fn target(evidence_id: EvidenceId) -> LinkTarget {
    let purpose = "review".to_owned();
    LinkTarget { evidence_id, range: None, purpose, grant: None, session: None, code: None }
}

pub(crate) fn link(secret: &str, target: LinkTarget) -> CreateLink {
    CreateLink { id: id_of(secret), target, valid_seconds: 0 }
}

/// Returns an approved grant of the custodian for an external party.
pub(crate) fn shared(agency: &mut Agency, evidence: EvidenceId) -> String {
    let (name, relationship) = ("Wei Ming".to_owned(), "party".to_owned());
    let ranges = vec![ByteRange { start: 0, end: 2 }, ByteRange { start: 5, end: 8 }];
    let application = CreateGrant {
        external_party: Some(ExternalParty { name, contact: None, relationship }),
        clip: Some(Clip { end_ms: 1000, ranges, ..Clip::default() }),
        requested_until: Some(agency.now.plus_days(3)),
        ..application(evidence)
    };
    let grant = grant_of(agency.done(&custodian(), application));
    let approved = grant_of(agency.done(&head(), approval(&grant.id)));
    assert_eq!(approved.valid_until, grant.requested_until);
    grant.id
}

#[test]
fn r26_a_sign_in_link_starts_one_session_of_its_owner_in_time() {
    let mut agency = Agency::new();
    let create = |name| CreateSignInLink { id: id_of(name), valid_seconds: 600 };
    let start = |link, session| SignIn { link: id_of(link), session: id_of(session), key: [4; 65] };
    for service in [station(), playback()] {
        assert_eq!(run(&mut agency, &service, create("a")), Err(Code::PermissionDenied));
    }
    for name in ["a", "b"] {
        run(&mut agency, &custodian(), create(name)).expect("created");
    }
    assert_eq!(run(&mut agency, &head(), start("a", "s")), Err(Code::TokenInvalid));
    run(&mut agency, &custodian(), start("a", "s")).expect("signed in");
    assert_eq!(agency.last_entry().action, CustodyEvent::SignedIn);
    assert_eq!(run(&mut agency, &custodian(), start("a", "t")), Err(Code::TokenInvalid), "used");
    assert_eq!(run(&mut agency, &custodian(), start("s", "t")), Err(Code::TokenInvalid), "no link");
    pass(&mut agency, 10 * MINUTE_MS);
    assert_eq!(run(&mut agency, &custodian(), start("b", "t")), Err(Code::TokenInvalid), "late");
    assert_eq!(access(&agency, "s").expect("valid").token.owner.name, custodian().name);
}

#[test]
fn r26_a_session_ends_when_it_is_idle_and_after_twelve_hours() {
    let mut agency = Agency::new();
    let renew = |secret| RenewSession { session: id_of(secret) };
    sign_in(&mut agency, &custodian(), "idle");
    sign_in(&mut agency, &custodian(), "busy");
    for _ in 0..24 {
        pass(&mut agency, 29 * MINUTE_MS);
        run(&mut agency, &custodian(), renew("busy")).expect("renewed");
    }
    assert_eq!(run(&mut agency, &custodian(), renew("idle")), Err(Code::TokenInvalid));
    assert!(access(&agency, "busy").is_ok() && access(&agency, "idle").is_err());
    pass(&mut agency, 24 * MINUTE_MS);
    assert_eq!(access(&agency, "busy"), Err(Code::TokenInvalid));
}

#[test]
fn r26_signing_out_ends_the_links_of_the_session_and_nothing_of_others() {
    let (mut agency, evidence) = agency_with_evidence();
    for (actor, secret) in [(custodian(), "a"), (custodian(), "b"), (head(), "c")] {
        sign_in(&mut agency, &actor, secret);
    }
    let bound = LinkTarget { session: Some(id_of("a")), ..target(evidence) };
    assert_eq!(run(&mut agency, &head(), link("l", bound.clone())), Err(Code::TokenInvalid));
    run(&mut agency, &custodian(), link("l", bound)).expect("created");
    let one = SignOut { session: Some(id_of("a")) };
    assert_eq!(run(&mut agency, &head(), one.clone()), Err(Code::TokenInvalid));
    run(&mut agency, &custodian(), link("bearer", target(evidence))).expect("created");
    let valid =
        |agency: &Agency| ["l", "a", "b", "bearer", "c"].map(|it| access(agency, it).is_ok());
    assert_eq!(valid(&agency), [true; 5]);
    run(&mut agency, &custodian(), one).expect("signed out");
    assert_eq!(valid(&agency), [false, false, true, true, true]);
    run(&mut agency, &custodian(), SignOut { session: None }).expect("signed out");
    assert_eq!(valid(&agency), [false, false, false, false, true]);
}

#[test]
fn r19_a_link_permits_only_what_its_owner_may_do_now() {
    let (mut agency, evidence) = agency_with_evidence();
    let outside = agency.rejection(&traffic_custodian(), link("l", target(evidence)).into());
    assert_eq!(outside.code, Code::OutsideScope);
    let long = CreateLink { valid_seconds: LINK_SECONDS_MAX + 1, ..link("l", target(evidence)) };
    assert_eq!(agency.rejection(&custodian(), long.into()).code, Code::OutOfRange);
    for (actor, secret) in
        [(custodian(), "a"), (head(), "b"), (second_head(), "c"), (auditor(), "d")]
    {
        run(&mut agency, &actor, link(secret, target(evidence))).expect("created");
        let view = access(&agency, secret).expect("valid").view.expect("the key");
        assert_eq!(agency.entry(view.log_index).action, CustodyEvent::Viewed);
    }
    assert_eq!(access(&agency, &id_of("a").to_string()), Err(Code::TokenInvalid), "I8");

    let revocation = RevokeLink { link: id_of("c") };
    assert_eq!(
        agency.rejection(&traffic_head(), revocation.clone().into()).code,
        Code::OutsideScope
    );
    run(&mut agency, &custodian(), revocation).expect("revoked");
    assert_eq!(access(&agency, "c"), Err(Code::TokenInvalid));
    agency.done(&head(), classify(evidence, Classification::StateSecret));
    assert_eq!(access(&agency, "a"), Err(Code::ClearanceTooLow));
    let mut person = people().into_iter().find(|it| it.id == head().name).expect("registered");
    for active in [false, true] {
        person.active = active;
        agency.done(&developer(), UpdatePerson { person: person.clone() });
        assert_eq!(access(&agency, "b"), Err(Code::TokenInvalid));
    }
    assert!(access(&agency, "d").is_ok());
    pass(&mut agency, 59 * MINUTE_MS);
    pass(&mut agency, MINUTE_MS);
    assert_eq!(access(&agency, "d"), Err(Code::TokenInvalid));
}

#[test]
fn r27_a_link_for_an_external_party_is_one_view_after_its_code() {
    let (mut agency, evidence) = agency_with_evidence();
    let grant = shared(&mut agency, evidence);
    let plain = LinkTarget { grant: Some(grant.clone()), ..target(evidence) };
    assert_eq!(agency.rejection(&custodian(), link("l", plain.clone()).into()).field, "code");
    let coded = LinkTarget { code: Some(id_of("code")), ..plain };
    run(&mut agency, &custodian(), link("l", coded.clone())).expect("created");
    let listed = crate::world::ask(
        &agency.kv,
        custos_ledger::ReadAs { reader: custodian(), query: custos_ledger::tokens::ListLinks },
    );
    let has_other_code =
        |it: &custos_ledger::tokens::Link| it.target.code.is_some_and(|it| it != id_of("code"));
    assert!(
        matches!(&listed[0].kind, custos_ledger::tokens::TokenKind::Link(it) if has_other_code(it)),
        "I8: a gateway can list"
    );
    let open = |secret, code| OpenLink { link: id_of(secret), code: id_of(code), visitor: None };
    run(&mut agency, &custodian(), open("l", "guess")).expect("recorded");
    assert_eq!(access(&agency, "l").expect("valid").view, None, "I8: no key without an entry");
    for _ in 0..2 {
        run(&mut agency, &custodian(), open("l", "code")).expect("opened");
    }
    let entries = agency.entries_of(&format!("grant/{grant}")).split_off(2);
    let actions: Vec<_> = entries.iter().map(|it| it.action.name()).collect();
    assert_eq!(
        (actions, agency.grant(&grant).uses),
        (vec!["link-created", "rejected", "viewed"], 1)
    );
    let ranges = entries[2].parameters.0.iter().filter(|it| it.0 == ParameterKey::Range);
    assert_eq!(ranges.map(|it| &*it.1).collect::<Vec<_>>(), ["0-1", "5-7"]);

    run(&mut agency, &custodian(), link("guessed", coded)).expect("created");
    for _ in 0..WRONG_CODES_MAX {
        run(&mut agency, &custodian(), open("guessed", "guess")).expect("recorded");
    }
    let recipient = agency.last_entry().parameters.0.swap_remove(0).0;
    assert_eq!(recipient, ParameterKey::Recipient, "the owner has not guessed");
    assert_eq!(run(&mut agency, &custodian(), open("guessed", "code")), Err(Code::TokenInvalid));
    run(&mut agency, &custodian(), SignOut { session: None }).expect("signed out");
    assert!(access(&agency, "l").is_ok(), "the party keeps the link");
    agency.done(&head(), revoke(&grant));
    assert_eq!(access(&agency, "l"), Err(Code::GrantInactive));
}

#[test]
fn r18_a_clip_permits_only_its_ranges() {
    let (mut agency, evidence) = agency_with_evidence();
    let grant = Some(shared(&mut agency, evidence));
    for (start, end, is_permitted) in [(0, 2, true), (6, 8, true), (0, 8, false), (2, 5, false)] {
        let (end, scope, grant) = (Some(end), GrantScope::View, grant.clone());
        let view = ViewRequest { evidence_id: evidence, start, end, purpose: None, scope, grant };
        let result = run(&mut agency, &custodian(), Command::RecordView(view));
        assert_eq!(result, if is_permitted { Ok(()) } else { Err(Code::GrantScopeExceeded) });
    }
    let without_ranges = Some(Clip { end_ms: 1, ..Clip::default() });
    let unlimited = CreateGrant { clip: without_ranges, ..application(evidence) };
    let command = Command::Records { command: Box::new(unlimited.into()), expected_revision: None };
    assert_eq!(agency.rejection(&custodian(), command).field, "clip");
}

#[test]
fn i10_new_tokens_replace_the_oldest_and_the_expired_ones() {
    let (mut agency, evidence) = agency_with_evidence();
    let stored =
        |agency: &Agency| custos_ledger::KvRead::scan(&agency.kv, &[0x80], &[0x82], 9999).len() / 2;
    (0..17).for_each(|number| sign_in(&mut agency, &custodian(), &format!("s{number}")));
    for number in 0..129 {
        let bound = LinkTarget { session: Some(id_of("s16")), ..target(evidence) };
        run(&mut agency, &custodian(), link(&format!("l{number}"), bound)).expect("created");
    }
    assert_eq!(
        ["s0", "s1", "l0", "l1"].map(|it| access(&agency, it).is_ok()),
        [false, true, false, true]
    );
    assert_eq!(stored(&agency), 16 + 128);
    agency.pass_days(1);
    sign_in(&mut agency, &custodian(), "new");
    assert_eq!(stored(&agency), 1 + 128);
}

#[test]
fn r23_the_permissions_for_evidence_agree_with_what_the_commands_do() {
    let (mut agency, evidence) = agency_with_evidence();
    for actor in
        [officer(), auxiliary(), custodian(), reviewer(), traffic_officer(), administrator()]
    {
        let query = GetPermissions { org_unit: None, evidence_id: Some(evidence) };
        let permissions = ask(&agency.kv, ReadAs { reader: actor.clone(), query });
        let noted = Command::Records {
            command: Box::new(note(evidence, "x").into()),
            expected_revision: None,
        };
        for (permission, command) in
            [(Permission::View, read(evidence, GrantScope::View, None)), (Permission::Note, noted)]
        {
            let is_done = agency.execute(&actor, command).is_ok();
            assert_eq!(permissions.contains(&permission), is_done, "{actor:?} {permission}");
        }
    }
}

#[test]
fn grants_are_listed_newest_first_and_by_holder() {
    let (mut agency, evidence) = agency_with_evidence();
    for actor in [officer(), custodian(), officer(), officer()] {
        agency.done(&actor, application(evidence));
    }
    let page = |after| {
        let (list, prefix) = (RecordList::GrantsNewest, Some(officer().name));
        let page =
            ask(&agency.kv, ListPage { list, kind: None, org_unit: None, prefix, after, limit: 2 });
        (page.items.iter().map(|it| it.record.id()).collect::<Vec<_>>().join(" "), page.next)
    };
    let (first, next) = page(None);
    assert_eq!((first.as_str(), page(next)), ("G4 G3", ("G1".to_owned(), None)));
}

#[test]
fn newest_grants_keep_their_order_where_numbers_gain_a_digit() {
    let (mut agency, evidence) = agency_with_evidence();
    let list = page_of(RecordList::GrantsNewest);
    assert_listed(&agency, &list, &[]);
    for _ in 0..11 {
        agency.done(&officer(), application(evidence));
    }
    assert_listed(&agency, &list, &Vec::from_iter("G11 G10 G9 G8 G7 G6 G5 G4 G3 G2 G1".split(' ')));
}
