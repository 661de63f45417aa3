//! Quotas of stations and units.

use custos_core::{Actor, Rejection, records::Quota};
use custos_ledger::{
    Command, Outcome,
    maintenance::{ChargeUpload, GetMaintenance, MaintenanceCommand},
};

use crate::{
    agency::Agency,
    world::{abort, ask, complete, developer, id, open, parts, seal, station},
};

const MIB: u64 = 1 << 20;

fn quota(id: &str, mib_per_day: u32) -> Vec<Quota> {
    vec![Quota { id: id.to_owned(), mib_per_day }]
}

fn charge(number: u8) -> Command {
    MaintenanceCommand::ChargeUpload(ChargeUpload { evidence_id: id(number) }).into()
}

fn has_quota(agency: &mut Agency, actor: &Actor, number: u8) -> Result<bool, Rejection> {
    let opened = agency.execute(actor, open(number, complete()))?;
    Ok(matches!(opened, Outcome::UploadOpen { has_quota: true, .. }))
}

fn used(agency: &Agency) -> Vec<(String, u64)> {
    let quotas = ask(&agency.kv, GetMaintenance).quotas;
    quotas.into_iter().map(|it| (it.record, it.bytes / MIB)).collect()
}

#[test]
fn i10_an_upload_beyond_the_quota_continues_on_the_next_day_and_a_seal_is_never_rejected() {
    let mut agency = Agency::new();
    agency.update_policy(|it| it.station_quotas = quota("*", 128));
    assert_eq!(has_quota(&mut agency, &developer(), 9), Ok(false));
    assert_eq!(has_quota(&mut agency, &station(), 1), Ok(true));
    agency.execute(&developer(), charge(1)).expect_err("not the uploader");
    (0..2).for_each(|_| _ = agency.execute(&station(), charge(1)).expect("within the quota"));
    let rejection = agency.execute(&station(), charge(1)).expect_err("used up");
    assert!(rejection.reason.contains("station/station-7 has uploaded 128"), "{rejection}");
    assert_eq!(has_quota(&mut agency, &station(), 2).expect_err("used up").field, "quota");

    agency.pass_days(1);
    assert_eq!((used(&agency), has_quota(&mut agency, &station(), 1)), (vec![], Ok(true)));
    (0..2).for_each(|_| _ = agency.execute(&station(), charge(1)).expect("a new day"));
    agency.execute(&station(), seal(1, parts(266 * MIB))).expect("sealed");
    assert_eq!(used(&agency), [("station/station-7".to_owned(), 138)]);
}

#[test]
fn i10_open_uploads_count_and_a_unit_includes_those_below() {
    let mut agency = Agency::new();
    agency.update_policy(|it| it.unit_quotas = quota("city", 100));
    for number in 1..=18 {
        assert_eq!(has_quota(&mut agency, &station(), number), Ok(true));
    }
    let rejection = has_quota(&mut agency, &station(), 19).expect_err("two of them count");
    assert!(rejection.reason.contains("18 open uploads"), "{rejection}");
    agency.execute(&station(), abort(2)).expect("aborted");
    agency.execute(&station(), seal(1, parts(5 * MIB))).expect("sealed");
    assert_eq!(used(&agency), [("org-unit/city".to_owned(), 5)]);
    agency.execute(&station(), charge(3)).expect("makes 69 MiB");
    agency.execute(&station(), charge(3)).expect_err("would make 133 MiB");
    assert_eq!(has_quota(&mut agency, &station(), 19), Ok(true));
}
