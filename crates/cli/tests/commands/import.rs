//! `custos import`.

use std::fs;

use custos_core::{
    Rejection, RejectionCode, Rule,
    records::{Record, RecordKind},
};
use serde_json::json;

use crate::fake::Fake;

/// Writes a file and returns its path.
fn write(fake: &Fake, name: &str, text: &str) -> String {
    let path = fake.folder().join(name);
    fs::write(&path, text).expect("written");
    path.to_str().expect("text").to_owned()
}

const UNITS: &str = "id,title,parent,active\n\
                     linhe-traffic,Traffic,linhe,yes\n\
                     linhe,County,,yes\n";
const PERSONS: &str = "id,title,role,unit,certificate_no,clearance,active\n\
                       chen.bo,陈博,officer,linhe,A-1,,\n\
                       zhao.min,赵敏,custodian,linhe,,privacy,\n";
const CASES: &str = "id,case_type,unit,title,location,officers,parties,custodian,classification\n\
                     C-1,penalty,linhe,A title,,A-1,Zhou=respondent,zhao.min,\n";

#[tokio::test]
async fn a_file_is_imported_with_parents_first_and_once() {
    let fake = Fake::start().await;
    let file = write(&fake, "units.csv", UNITS);
    let run = fake.custos(&["import", "units", &file]).await;
    let expected = format!(
        "line 3: org-unit linhe: added; custody entry 1\n\
         line 2: org-unit linhe-traffic: added; custody entry 2\n\
         {file}: 2 added, 0 changed, 0 unchanged, 0 rejected\n"
    );
    assert_eq!((run.stdout, run.code), (expected, 0), "{}", run.stderr);
    let run = fake.custos(&["import", "units", &file]).await;
    let expected = format!("{file}: 0 added, 0 changed, 2 unchanged, 0 rejected\n");
    assert_eq!((run.stdout, run.code), (expected, 0), "{}", run.stderr);
    assert_eq!(fake.state().changes.len(), 2);
}

#[tokio::test]
async fn a_different_line_changes_the_record() {
    let fake = Fake::start().await;
    let file = write(&fake, "units.csv", UNITS);
    assert_eq!(fake.custos(&["import", "units", &file]).await.code, 0);
    let file = write(&fake, "units.csv", &UNITS.replace("County,,yes", "The county,,no"));
    let objects = fake.json(&["import", "units", &file]).await;
    let [changed, same, summary] = &objects[..] else { panic!("{objects:?}") };
    let expected = json!({
        "line": 3, "kind": "org-unit", "id": "linhe", "outcome": "changed",
        "columns": ["title", "active"], "column": null, "rule": null, "reason": null,
        "log_index": 3,
        "differences": [
            {"column": "title", "old": "County", "new": "The county"},
            {"column": "active", "old": true, "new": false},
        ],
    });
    assert_eq!(*changed, expected);
    assert_eq!((&same["outcome"], &same["line"]), (&json!("same"), &json!(2)));
    let expected = json!({
        "file": file, "dry_run": false, "added": 0, "changed": 1, "proposed": 0, "same": 1, "rejected": 0, "bad": 0,
    });
    assert_eq!(*summary, expected);
}

#[tokio::test]
async fn a_dry_run_sends_no_command() {
    let fake = Fake::start().await;
    let units = write(&fake, "units.csv", UNITS);
    let run = fake.custos(&["import", "units", &units, "--dry-run"]).await;
    let expected = format!(
        "line 3: org-unit linhe: would be added\nline 2: org-unit linhe-traffic: would be added\n\
         {units}: 2 would be added, 0 would be changed, 0 unchanged, 0 would be rejected\n"
    );
    assert_eq!((run.stdout, run.code), (expected, 0), "{}", run.stderr);
    assert_eq!(fake.state().changes.len(), 0);
}

#[tokio::test]
async fn a_file_with_invalid_lines_is_not_imported() {
    let fake = Fake::start().await;
    let file = write(&fake, "units.csv", &format!("{UNITS},No id,,maybe\nlinhe,Again,,yes\n"));
    for dry_run in [&[][..], &["--dry-run"]] {
        let run = fake.custos(&[&["import", "units", &file], dry_run].concat()).await;
        let expected = "line 4: id: is empty\n\
                        line 4: active: \"maybe\" is not one of yes, no, true, false\n\
                        line 5: id: linhe is already on line 3\n";
        assert_eq!((run.stdout.as_str(), run.code), (expected, 2));
        let expected = "units.csv: 3 errors; nothing was imported";
        assert!(run.stderr.contains(expected), "{}", run.stderr);
    }
    let run = fake.custos(&["import", "units", &file, "--json"]).await;
    let objects = run.objects();
    assert_eq!(objects[0]["column"], "id");
    assert_eq!((&objects[2]["outcome"], &objects[2]["line"]), (&json!("bad"), &json!(5)));
    assert_eq!((&objects[3]["bad"], &objects[3]["added"]), (&json!(2), &json!(0)));
    assert_eq!(run.error()["kind"], "invalid");
    assert_eq!(fake.state().changes.len(), 0);
}

#[tokio::test]
async fn a_rejected_line_does_not_stop_the_others() {
    let fake = Fake::start().await;
    let rejection = Rejection::new(RejectionCode::PermissionDenied, Rule::R23, "role", "not yours");
    fake.state().rejections.insert("linhe".to_owned(), rejection);
    let file = write(&fake, "units.csv", UNITS);
    let run = fake.custos(&["import", "units", &file]).await;
    assert_eq!(run.code, 3);
    let [first, second, summary] = &run.stdout.lines().collect::<Vec<_>>()[..] else {
        panic!("{}", run.stdout)
    };
    assert!(first.starts_with("line 3: org-unit linhe: rejected by rule R23: role:"), "{first}");
    assert_eq!(*second, "line 2: org-unit linhe-traffic: added; custody entry 1");
    assert!(summary.ends_with("1 added, 0 changed, 0 unchanged, 1 rejected"), "{summary}");
    assert!(run.stderr.contains("units.csv: 1 of 2 lines was rejected"), "{}", run.stderr);
    let run = fake.custos(&["import", "units", &file, "--json"]).await;
    let rejected = &run.objects()[0];
    assert_eq!((&rejected["rule"], &rejected["column"]), (&json!("R23"), &json!("role")));
}

#[tokio::test]
async fn a_case_is_updated_with_the_given_reason() {
    let fake = Fake::start().await;
    for (kind, text) in [("units", UNITS), ("persons", PERSONS), ("cases", CASES)] {
        let file = write(&fake, "table.csv", text);
        let run = fake.custos(&["import", kind, &file]).await;
        assert_eq!(run.code, 0, "{kind}: {}{}", run.stdout, run.stderr);
    }
    let file = write(&fake, "cases.csv", &CASES.replace("A title,,A-1", "A title,Ring road,A-2"));
    let dry = fake.custos(&["import", "cases", &file, "--dry-run"]).await;
    assert!(dry.stdout.contains("C-1: would be changed: location, officers\n"), "{}", dry.stdout);
    let run = fake.custos(&["import", "cases", &file, "--reason", "moved over"]).await;
    assert!(
        run.stdout.starts_with("line 2: case C-1: changed: location, officers;"),
        "{}",
        run.stdout
    );
    let case = fake.state().find(RecordKind::Case, "C-1").expect("exists").record.clone();
    let Record::Case(case) = case else { panic!("a case") };
    assert_eq!((case.officers, case.reason), (vec!["A-2".to_owned()], Some("moved over".into())));
    let run = fake.custos(&["import", "cases", &file]).await;
    assert!(run.stdout.contains("0 changed, 1 unchanged"), "{}", run.stdout);

    let file = write(&fake, "cases.csv", &CASES.replace("penalty", "fee"));
    let run = fake.custos(&["import", "cases", &file]).await;
    let expected = "line 2: case C-1: rejected: case_type: the case is penalty, which an import \
                    cannot change\n";
    assert!(run.stdout.starts_with(expected) && run.code == 3, "{}", run.stdout);
}

#[tokio::test]
async fn an_unreachable_server_ends_the_import() {
    let fake = Fake::start().await;
    let file = write(&fake, "units.csv", UNITS);
    fake.stop();
    let run = fake.custos(&["import", "units", &file]).await;
    assert_eq!(run.code, 6, "{}", run.stderr);
    assert!(run.stderr.contains("line 3: "), "{}", run.stderr);
    assert!(run.stdout.contains("0 added"), "{}", run.stdout);
}

#[tokio::test]
async fn the_example_files_can_be_imported() {
    let fake = Fake::start().await;
    let examples = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples/import");
    for kind in ["units", "persons", "recorders", "stations", "cases"] {
        let file = format!("{examples}/{kind}.csv");
        let dry = fake.custos(&["import", kind, &file, "--dry-run"]).await;
        assert_eq!(dry.code, 0, "{}{}", dry.stdout, dry.stderr);
        let run = fake.custos(&["import", kind, &file]).await;
        assert_eq!(run.code, 0, "{}{}", run.stdout, run.stderr);
    }
}
