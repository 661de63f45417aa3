//! Dispatch rules, from the command line to the sample that draws their footage.

use super::{CAMERAS, Dock, segment, video};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// The case `C-1` belongs to a unit below that of the station.
fn dock_with_case(name: &str) -> Dock {
    let dock = Dock::new(name);
    for line in [
        "unit add north --title North --parent traffic",
        "person add li.na --role custodian --unit north",
        "person add zhao.min --role officer --unit north --certificate-no 110421",
        "case open C-1 --case-type penalty --unit north --custodian li.na",
    ] {
        dock.developer.run_json(&words(line));
    }
    dock
}

#[test]
fn r16_filed_footage_is_in_the_samples_of_the_unit_of_its_case() {
    let dock = dock_with_case("dock-sample");
    dock.developer.run_json(&words(
        "dispatch add --officer 110421 --case C-1 --from 2026-03-01T07:00Z --until 2026-03-01T09:00Z",
    ));
    dock.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    dock.once(CAMERAS).expect_exit(0);
    assert_eq!(dock.developer.run_json_lines(&words("ls --case C-1")).len(), 1);
    let sample = dock
        .developer
        .run_json_lines(&words("sample draw --unit north --period yesterday..today --until-now"));
    assert_eq!(sample[0]["population"], 1, "{sample:?}");
}

#[test]
fn dispatches_are_understood_as_people_write_them() {
    let dock = dock_with_case("dock-dispatch");
    let cli = dock.developer.with_environment(vec![("TZ", "CST-8".to_owned())]);
    let night = "dispatch add --officer 110421 --case C-1 --from 2026-03-01T23:40 --until 00:20";
    assert_eq!(cli.run_json(&words(night))["until"], "2026-03-01T16:20:00.000Z");

    let import = |cells: &str| {
        let list = format!("officer,case,from,until,reference\n110421,C-1,{cells}\n");
        let list = dock.scratch.text_file("list.csv", &list).display().to_string();
        cli.run(["dispatch", "import", "--json", &list]).json_lines().remove(0)
    };
    assert_eq!(import("2026-03-02 08:00,09:00,\"E-1\r\nE-2\"")["reference"], "E-1 E-2");
    let serial = import("46083.35,09:00,").to_string();
    assert!(serial.contains("format the column as a date"), "{serial}");
}
