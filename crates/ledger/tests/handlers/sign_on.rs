//! Tokens of a provider of single sign-on, as a compromised gateway can submit them.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use custos_core::{
    Actor, Rejection, Role,
    records::{RoleMapping, SignOnPolicy},
};
use custos_ledger::{
    maintenance::MaintenanceCommand,
    sign_on::{Provider, ProviderKey, nonce},
    tokens::{EndSignOn, GetToken, SignOn, SignOut, id_of},
};
use data_encoding::BASE64URL_NOPAD as BASE64;
use serde_json::{Value, json};

use crate::{
    agency::{Agency, auditor, custodian},
    world::try_ask,
};

const ISSUER: &str = "https://id.example";
const BROWSER: [u8; 65] = [4; 65];

fn key(number: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[number; 32]).expect("a key")
}

fn publish(agency: &mut Agency, number: u8) {
    let x = BASE64.encode(key(number).public_key().as_ref());
    let provider = Provider {
        issuer: ISSUER.to_owned(),
        authorization_endpoint: format!("{ISSUER}/auth"),
        token_endpoint: format!("{ISSUER}/token"),
        keys: ProviderKey::all_in(&json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "x": x }] })),
    };
    let command = MaintenanceCommand::PublishProvider(provider).into();
    agency.execute(&Actor::system(), command).expect("published");
}

fn with_provider() -> Agency {
    let mut agency = Agency::new();
    let sign_on = SignOnPolicy {
        issuer: ISSUER.to_owned(),
        client_id: "custos".to_owned(),
        scopes: Vec::new(),
        name_claim: "login".to_owned(),
        role_claim: "groups".to_owned(),
        roles: [("records", Role::Custodian), ("audit", Role::Auditor)]
            .map(|(group, role)| RoleMapping { group: group.to_owned(), role })
            .into(),
    };
    agency.update_policy(|it| it.sign_on = Some(sign_on));
    publish(&mut agency, 1);
    agency
}

/// Returns an ID token of the custodian. A change to `null` removes a claim.
fn token(agency: &Agency, signer: u8, changes: Value) -> String {
    let now = agency.now.as_millis() / 1000;
    let mut claims = json!({
        "iss": ISSUER, "aud": "custos", "sub": "17", "iat": now, "exp": now + 300,
        "nonce": nonce(&BROWSER), "login": custodian().name, "groups": ["staff", "records"],
    });
    let fields = claims.as_object_mut().expect("an object");
    fields.extend(changes.as_object().expect("an object").clone());
    let algorithm = fields.remove("alg").unwrap_or("EdDSA".into());
    fields.retain(|_, value| !value.is_null());
    let parts = [json!({ "alg": algorithm }), claims];
    let signed = parts.map(|it| BASE64.encode(it.to_string().as_bytes())).join(".");
    format!("{signed}.{}", BASE64.encode(key(signer).sign(signed.as_bytes()).as_ref()))
}

fn sign_on(
    agency: &mut Agency,
    actor: &Actor,
    id_token: String,
    secret: &str,
) -> Result<(), Rejection> {
    agency
        .execute(actor, SignOn { id_token, session: id_of(secret), key: BROWSER }.into())
        .map(drop)
}

fn is_signed_in(agency: &Agency, secret: &str) -> bool {
    try_ask(&agency.kv, GetToken { secret: secret.to_owned(), now: agency.now }).is_ok()
}

#[test]
fn i8_a_session_needs_a_new_token_of_the_provider_for_this_person_role_and_browser() {
    let mut agency = with_provider();
    let now = agency.now.as_millis() / 1000;
    let attempts = [
        (custodian(), 2, json!({}), "is not signed"),
        (custodian(), 1, json!({ "alg": "none" }), "is not signed"),
        (custodian(), 1, json!({ "iss": "https://other.example" }), "another issuer"),
        (custodian(), 1, json!({ "aud": "mail" }), "another client"),
        (custodian(), 1, json!({ "aud": ["mail", "custos"], "azp": "mail" }), "another client"),
        (custodian(), 1, json!({ "aud": ["mail", "custos"] }), "another client"),
        (custodian(), 1, json!({ "nbf": now + 9999 }), "has expired"),
        (custodian(), 1, json!({ "exp": now }), "has expired"),
        (custodian(), 1, json!({ "exp": null }), "`exp`"),
        (custodian(), 1, json!({ "iat": now - 700 }), "has expired"),
        (custodian(), 1, json!({ "nonce": nonce(&[5; 65]) }), "another browser"),
        (custodian(), 1, json!({ "groups": "staff" }), "maps to custodian"),
        (auditor(), 1, json!({}), "another person"),
        (auditor(), 1, json!({ "login": auditor().name }), "maps to auditor"),
        (Actor::system(), 1, json!({ "login": Actor::system().name }), "another person"),
        (Actor { role: Role::Administrator, ..custodian() }, 1, json!({}), "not a registered"),
    ];
    for (actor, signer, changes, expected) in attempts {
        let token = token(&agency, signer, changes);
        let rejection = sign_on(&mut agency, &actor, token, "a").expect_err(expected);
        assert!(rejection.reason.contains(expected), "{expected}: {rejection}");
    }
    assert!(!is_signed_in(&agency, "a"));

    let valid = token(&agency, 1, json!({}));
    sign_on(&mut agency, &custodian(), valid.clone(), "a").expect("valid");
    assert!(is_signed_in(&agency, "a"));
    assert_eq!(
        sign_on(&mut agency, &custodian(), valid, "b").expect_err("twice").reason,
        "was used before"
    );

    publish(&mut agency, 2);
    let [withdrawn, rotated] = [1, 2].map(|signer| token(&agency, signer, json!({})));
    sign_on(&mut agency, &custodian(), withdrawn, "b").expect_err("the old key");
    sign_on(&mut agency, &custodian(), rotated, "b").expect("the new key");
}

#[test]
fn a_logout_token_ends_all_sessions_and_is_no_id_token() {
    let mut agency = with_provider();
    for secret in ["a", "b"] {
        let token = token(&agency, 1, json!({}));
        sign_on(&mut agency, &custodian(), token, secret).expect("valid");
    }
    let renamed = token(&agency, 1, json!({ "login": auditor().name, "groups": "audit" }));
    sign_on(&mut agency, &auditor(), renamed, "d").expect("the same account");
    let events = json!({ "http://schemas.openid.net/event/backchannel-logout": {} });
    let logout = token(&agency, 1, json!({ "events": events, "nonce": null }));
    sign_on(&mut agency, &custodian(), logout.clone(), "c").expect_err("has no nonce");
    let id_token = token(&agency, 1, json!({}));
    let end = |logout_token| EndSignOn { logout_token }.into();
    agency.execute(&Actor::system(), end(id_token)).expect_err("has no event");
    assert!(is_signed_in(&agency, "a") && is_signed_in(&agency, "b"));
    agency.execute(&Actor::system(), end(logout.clone())).expect("valid");
    assert!(["a", "b", "d"].iter().all(|it| !is_signed_in(&agency, it)));
    agency.execute(&Actor::system(), end(logout)).expect_err("was used before");
}

#[test]
fn i8_a_withheld_token_starts_no_session_after_a_sign_out() {
    for is_at_provider in [true, false] {
        let mut agency = with_provider();
        let withheld = token(&agency, 1, json!({}));
        agency.now = agency.now.plus_seconds(5);
        let events = json!({ "http://schemas.openid.net/event/backchannel-logout": {} });
        let logout_token = token(&agency, 1, json!({ "events": events, "nonce": null }));
        let signed_out = match is_at_provider {
            true => agency.execute(&Actor::system(), EndSignOn { logout_token }.into()),
            false => agency.execute(&custodian(), SignOut { session: None }.into()),
        };
        signed_out.expect("accepted");
        let rejection = sign_on(&mut agency, &custodian(), withheld, "a").expect_err("too old");
        assert!(rejection.reason.contains("before the last sign-out"), "{rejection}");
        let new = token(&agency, 1, json!({}));
        sign_on(&mut agency, &custodian(), new, "a").expect("a new token");
    }
}
