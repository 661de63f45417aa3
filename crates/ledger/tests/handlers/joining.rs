//! The join codes of stations. `tests/tests/security/stations.rs` uses them with real programs.

use custos_core::{
    Actor, Rejection,
    records::{InviteStation, Key, Station, UpdateStation},
    station::join_statement,
};
use custos_ledger::{
    Outcome,
    filing::JoinStation,
    maintenance::{MaintenanceCommand, PROTOCOL_2},
};
use custos_verify::note::SigningKey;
use data_encoding::HEXLOWER;

use crate::signing::{Administrator, Cluster};

fn request(code: u8, key: u8) -> JoinStation {
    let (code, key) = (SigningKey::new(&[code; 32]), Key::id_of([key; 32]));
    let signature = HEXLOWER.encode(&code.signature(&join_statement(&key)));
    JoinStation { key, code_key: HEXLOWER.encode(&code.public()), signature }
}

fn invite(cluster: &mut Cluster, station: &str, code: u8) -> Result<Outcome, Rejection> {
    let (station, code_key) = (station.to_owned(), request(code, 0).code_key);
    let invitation = InviteStation { station, org_unit: "city".to_owned(), code_key };
    cluster.signed(&Administrator::new("setup", 0), invitation)
}

/// Returns the field of the rejection.
fn join(cluster: &mut Cluster, request: JoinStation) -> Option<String> {
    let envelope =
        cluster.envelope(Actor::system(), MaintenanceCommand::JoinStation(request).into());
    let before = cluster.kv.clone();
    let rejection = cluster.apply(&envelope).err();
    assert_eq!(custos_ledger::check_successor(&before, &cluster.kv), Ok(()));
    rejection.map(|it| it.field.to_string())
}

#[test]
fn i8_a_join_code_registers_only_the_key_that_it_has_signed_and_only_once() {
    let mut cluster = Cluster::in_setup_with(PROTOCOL_2);
    invite(&mut cluster, "dock", 1).expect("invited");
    assert_eq!(invite(&mut cluster, "other", 1).expect_err("in use").field, "code_key");
    let of_gateway = JoinStation { key: Key::id_of([9; 32]), ..request(1, 1) };
    for (request, field) in [
        (of_gateway, Some("code")),
        (request(2, 1), Some("code")),
        (request(1, 1), None),
        (request(1, 2), Some("code")),
    ] {
        assert_eq!(join(&mut cluster, request).as_deref(), field);
    }
    invite(&mut cluster, "other", 3).expect("invited");
    assert_eq!(join(&mut cluster, request(3, 1)).as_deref(), Some("key"));
}

#[test]
fn i8_a_join_code_ends_with_a_newer_one_with_a_deactivation_and_after_a_week() {
    let mut cluster = Cluster::in_setup_with(PROTOCOL_2);
    for (station, code) in [("a", 1), ("a", 2), ("b", 3), ("c", 4)] {
        invite(&mut cluster, station, code).expect("invited");
    }
    for active in [false, true] {
        let station = Station { id: "b".to_owned(), org_unit: "city".to_owned(), active };
        cluster.signed(&Administrator::new("setup", 0), UpdateStation { station }).expect("set");
    }
    for (hours, code, field) in
        [(0, 1, Some("code")), (0, 3, Some("code")), (167, 2, None), (1, 4, Some("code"))]
    {
        cluster.wait(hours);
        assert_eq!(join(&mut cluster, request(code, code)).as_deref(), field, "code {code}");
    }
}
