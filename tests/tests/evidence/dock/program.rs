//! The agent as a program of its own.

use custos_tests::program;
use serde_json::json;

use super::{CAMERAS, Dock, segment, video};

#[test]
fn custos_station_answers_as_the_command_does_and_wipes_a_camera() {
    let dock = Dock::new("dock-program");
    let hash = dock.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    let own = dock.station.with_program(&[program("custos-station").to_str().expect("UTF-8")]);
    let camera = dock.path("dock/bay").display().to_string();
    for (words, exit_code) in [
        (vec!["check", &camera], 0),
        (vec!["check", &camera, "--json"], 0),
        (vec!["check", &camera, "--json", "--profile=acme"], 2),
        (vec!["join", "no-address", "CODE", "--json"], 2),
        (vec!["run", "missing.toml", "--json"], 2),
    ] {
        let (one, other) = (own.run(&words), dock.station.run(["station"].iter().chain(&words)));
        one.expect_exit(exit_code);
        other.expect_exit(exit_code);
        assert_eq!((one.stdout, one.stderr), (other.stdout, other.stderr), "{words:?}");
    }
    let config = dock.configure(&format!("delete = true\n{CAMERAS}"));
    assert_eq!(own.run_json(&["run", "--once", &config]), json!({"sealed": 1, "deleted": 1}));
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], vec![hash]));
}
