//! A camera that is issued to one officer and writes the number of another, from the dock to the
//! decision of two people.

use std::fs;

use custos_tests::{Agency, Cli, DevCluster, Scratch, text};
use serde_json::Value;

const CLIP: &[u8] = include_bytes!("../../../crates/media/tests/files/clip.mp4");

fn run(cli: &Cli, line: &str) -> Vec<Value> {
    cli.run_json_lines(&Vec::from_iter(line.split(' ')))
}

/// Docks a camera of sun.li that still has the number of zhao.min.
fn dock(agency: &Agency, scratch: &Scratch) {
    let config = scratch.path().join("dock.toml");
    let out = config.to_str().expect("UTF-8");
    agency.developer.run_json(&["station", "add", "dock-1", "--unit", "traffic", "--out", out]);
    run(&agency.custodian, "recorder add A000042 --unit traffic");
    let issued = run(&agency.custodian, "recorder issue A000042 --to sun.li").remove(0);
    let time = text(&issued, "changed_at")[..19].replace(['-', 'T', ':'], "");
    let card = scratch.path().join("dock/bay/DCIM");
    fs::create_dir_all(&card).expect("created");
    fs::write(card.join(format!("NOR_A000042_110421_{time}_0001.MP4")), CLIP).expect("written");
    let settings =
        "state = 'state'\nzone = 'UTC'\n[[folder]]\npath = 'dock'\ncameras = true\nsettle = '0s'\n";
    let settings = scratch.text_file("station.toml", settings).display().to_string();
    Cli::new(config, scratch.path()).run(["station", "run", "--once", &settings]).expect_exit(0);
}

#[test]
fn r4_a_wrong_number_in_a_camera_is_a_task_on_which_two_people_decide() {
    let scratch = Scratch::new("attribution");
    let cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    let Agency { custodian, head, auditor, .. } = &agency;
    dock(&agency, &scratch);
    let listed = run(custodian, "ls").remove(0);
    let id = text(&listed, "evidence_id");
    assert_eq!(run(custodian, &format!("show {id}"))[0]["filing"]["attributed_to"], "sun.li");
    let tasks = Value::from(run(custodian, "tasks")).to_string();
    assert!(tasks.contains("issued to sun.li 110422, but names zhao.min 110421"), "{tasks}");
    run(auditor, "hold place --reason complaint --officer 110422");

    let attribute = |by: &Cli, choice: &str| {
        run(by, &format!("evidence attribute {id} {choice} --reason seen"))[0]["attribution"]
            .clone()
    };
    assert_eq!(attribute(custodian, "--to sun.li")["pending"]["person"], "sun.li");
    assert_eq!(attribute(head, "--reject")["conflicting"][0], "110421");
    for (chosen, other) in [("110421", "110422"), ("110422", "110421")] {
        assert_eq!(attribute(custodian, &format!("--to {chosen}"))["officer"], other);
        assert_eq!(run(head, "tasks --list attributions-to-approve").len(), 1);
        assert_eq!(attribute(head, &format!("--to {chosen}"))["officer"], chosen);
        assert_eq!(run(head, &format!("find --officer {chosen}")).len(), 1);
        assert_eq!(run(head, &format!("find --officer {other}")).len(), 0);
        assert_eq!(run(auditor, "find --hold H1").len(), 1);
        for (number, count) in [(chosen, 1), (other, 0)] {
            let query = format!("stats ls items --period yesterday..today --officer {number}");
            assert_eq!(run(head, &query).len(), count, "{number}");
        }
    }
    assert_eq!(run(head, "tasks --list officer-conflicts").len(), 0);
}
