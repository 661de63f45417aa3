//! The settings of the policy, and the signatures that one of them requires.

use custos_core::{
    Rejection, RejectionCode, Role,
    records::{
        AddKey, ApproveChange,
        Classification::{self, Ordinary, Privacy},
        CreateCase, Person, PolicySettings, Record, RecordsCommand, RevokeKey, Setting,
        SettingValue, UpdatePerson, UpdatePolicySettings,
    },
};
use custos_ledger::{
    GetSettings, Outcome, check_successor,
    maintenance::{PROTOCOL_2, PROTOCOL_NEWEST},
};

use crate::{
    agency::{
        Agency, administrator, case_of, classify, classify_case, expecting, head, new_case, records,
    },
    examples,
    signing::{Administrator as Signer, Cluster, person},
    world::{World, ask, policy},
};

pub(crate) fn agency() -> Agency {
    Agency::in_world(World::begun_with(policy(), PROTOCOL_2))
}

pub(crate) fn set(setting: Setting, value: impl Into<SettingValue>) -> UpdatePolicySettings {
    UpdatePolicySettings { settings: PolicySettings::default().with(setting, value), policy: None }
}

#[test]
fn a_setting_changes_only_when_a_command_names_it() {
    let mut agency = Agency::in_world(World::begun_with(policy(), PROTOCOL_NEWEST));
    // Only development mode lets media workers read without a decision.
    assert!(!PolicySettings::standard().is_on(Setting::MediaReadsOrdinary));
    let defaults = PolicySettings::standard().with(Setting::MediaReadsOrdinary, true);
    assert_eq!(ask(&agency.kv, GetSettings), defaults);
    agency.done(&administrator(), set(Setting::RequireSignatures, true));
    let before = agency.kv.clone();
    agency.update_policy(|it| it.grace_days = 9);
    agency.done(&administrator(), set(Setting::MediaCheckDays, 30));
    let expected = defaults.with(Setting::RequireSignatures, true);
    assert_eq!(ask(&agency.kv, GetSettings), expected.with(Setting::MediaCheckDays, 30));
    assert_eq!((agency.policy().0.grace_days, agency.policy().1), (9, 4));
    check_successor(&before, &agency.kv).expect("a later state");
}

#[test]
fn a_rejected_change_of_settings_names_its_field() {
    let mut agency = agency();
    let valid = || set(Setting::RequireSignatures, true);
    let unknown = [("require_all", true.into())].into_iter().collect();
    for (command, field) in [
        (records(set(Setting::RequireSignatures, 1)), "settings.require_signatures"),
        (records(set(Setting::MediaCheckDays, 0)), "settings.media_check_days"),
        (records(UpdatePolicySettings { settings: unknown, policy: None }), "settings"),
        (records(UpdatePolicySettings { policy: Some(policy()), ..valid() }), "etag"),
        (expecting(7, valid()), "etag"),
    ] {
        assert_eq!(agency.rejection(&administrator(), command).field, field);
    }
    assert_eq!(agency.rejection(&head(), records(valid())).code, RejectionCode::PermissionDenied);
}

#[test]
fn i8_the_setting_rejects_the_unsigned_commands_that_weaken_protection() {
    let mut agency = agency();
    let evidence = agency.unassigned().evidence_id;
    let needing_signature = |agency: &mut Agency| -> Vec<_> {
        let mut commands: Vec<_> = examples::on_records().into_iter().map(|it| it.1).collect();
        commands.extend([Privacy, Ordinary].map(|to| classify(evidence, to).into()));
        commands.retain(|it| {
            let result = agency.execute(&head(), records(it.clone()));
            result.is_err_and(|it| it.code == RejectionCode::SignatureRequired)
        });
        commands.iter().map(RecordsCommand::name).collect()
    };
    assert_eq!(needing_signature(&mut agency), [""; 0]);
    agency.done(&administrator(), set(Setting::RequireSignatures, true));
    let expected = "create_case create_legal_review archive_case reopen_case update_evidence \
                    create_media_copy assign_volume create_review close_finding classify_evidence";
    assert_eq!(needing_signature(&mut agency).join(" "), expected);
}

fn register(cluster: &mut Cluster, name: &str, seed: u8, role: Role) -> Signer {
    let (setup, mut signer) = (Signer::new("setup", 0), Signer::new(name, seed));
    signer.actor.role = role;
    let person = Person { clearance: Privacy, ..person(name, role) };
    cluster.signed(&setup, UpdatePerson { person }).expect("added");
    let key = AddKey { key: signer.actor.key_id(), holder: name.to_owned(), role };
    cluster.signed(&setup, key).expect("added");
    signer
}

fn unsigned(
    cluster: &mut Cluster,
    by: &Signer,
    command: impl Into<RecordsCommand>,
) -> Result<Outcome, Rejection> {
    let envelope = cluster.envelope(by.actor.clone(), records(command));
    cluster.apply(&envelope)
}

fn classification(result: Result<Outcome, Rejection>) -> Result<Classification, RejectionCode> {
    match result.map_err(|it| it.code)? {
        Outcome::RecordsChanged { record: Some(saved), .. } => Ok(case_of(*saved).classification),
        other => panic!("{other:?}"),
    }
}

/// Returns two unit heads. The first has requested without a signature to lower the case `C-1`.
fn with_request(protocol: u32) -> (Cluster, [Signer; 2]) {
    let mut cluster = Cluster::in_setup_with(protocol);
    register(&mut cluster, "li.na", 1, Role::Custodian);
    let heads =
        [("ann", 2), ("bob", 3)].map(|it| register(&mut cluster, it.0, it.1, Role::UnitHead));
    let (org_unit, officers) = ("city".to_owned(), Vec::new());
    let case = CreateCase { org_unit, officers, classification: Privacy, ..new_case("C-1") };
    unsigned(&mut cluster, &heads[0], case).expect("created");
    unsigned(&mut cluster, &heads[0], classify_case("C-1", Ordinary)).expect("requested");
    (cluster, heads)
}

#[test]
fn r19_with_the_setting_both_people_sign_a_lower_classification() {
    let (mut cluster, [ann, bob]) = with_request(PROTOCOL_2);
    let [first, second] =
        [("cai", 4), ("dan", 5)].map(|it| register(&mut cluster, it.0, it.1, Role::Administrator));
    let proposed = cluster.signed(&first, set(Setting::RequireSignatures, true));
    let Ok(Outcome::RecordsChanged { record: Some(proposed), .. }) = proposed else {
        panic!("{proposed:?}")
    };
    let Record::Change(change) = proposed.record else { panic!("needs a second administrator") };
    cluster
        .signed(&second, ApproveChange { change: change.id, request: change.request })
        .expect("approved");

    let (lower, required) =
        (|| classify_case("C-1", Ordinary), Err(RejectionCode::SignatureRequired));
    assert_eq!(classification(unsigned(&mut cluster, &bob, lower())), required);
    assert_eq!(
        classification(cluster.signed(&bob, lower())),
        Ok(Privacy),
        "replaces the unsigned request"
    );
    assert_eq!(classification(unsigned(&mut cluster, &ann, lower())), required);
    assert_eq!(classification(cluster.signed(&ann, lower())), Ok(Ordinary));

    let raised = unsigned(&mut cluster, &ann, classify_case("C-1", Privacy));
    assert_eq!(classification(raised), Ok(Privacy));
    assert_eq!(classification(cluster.signed(&ann, lower())), Ok(Privacy));
    let revocation =
        RevokeKey { key: ann.actor.key_id(), holder: None, reason: "stolen".to_owned() };
    cluster.signed(&first, revocation).expect("revoked");
    assert_eq!(
        classification(cluster.signed(&bob, lower())),
        Ok(Privacy),
        "a thief can have requested it"
    );
}

#[test]
fn without_the_setting_a_signature_is_optional_and_protocol_1_has_none() {
    let lower = || classify_case("C-1", Ordinary);
    let (mut cluster, [_, bob]) = with_request(PROTOCOL_2);
    assert_eq!(classification(cluster.signed(&bob, lower())), Ok(Ordinary));
    let (mut cluster, [_, bob]) = with_request(0);
    assert_eq!(classification(cluster.signed(&bob, lower())), Err(RejectionCode::SignatureInvalid));
    assert_eq!(classification(unsigned(&mut cluster, &bob, lower())), Ok(Ordinary));
}
