//! The settings of the policy and the checks of media, as people use them.

use std::{fs, path::Path};

use custos_tests::{Agency, Cli, CliRun, Content, DevCluster, Scratch, text};
use serde_json::json;

const POLICY: &str = include_str!("../../../docs/examples/policy.toml");

/// Runs a command line, in which `@` stands for the scratch directory.
fn run(cli: &Cli, scratch: &Scratch, line: &str) -> CliRun {
    let dir = format!("{}/", scratch.path().display());
    cli.run(line.split(' ').chain(["--json"]).map(|it| it.replace('@', &dir)))
}

fn causes(cli: &Cli, list: &str) -> Vec<String> {
    let tasks = cli.run_json_lines(&["tasks"]).into_iter().filter(|it| it["list"] == list);
    tasks.map(|it| it["causes"][0].as_str().expect("a cause").to_owned()).collect()
}

fn save_keys(cli: &Cli, file: &Path) {
    fs::write(file, &cli.run(["log", "keys"]).expect_exit(0).stdout).expect("written");
}

#[test]
fn r19_safeguards_are_recommended_and_outlast_a_policy_file_without_them() {
    let scratch = Scratch::new("settings");
    let cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    let done = |cli: &Cli, line: &str| run(cli, &scratch, line).expect_exit(0).json();
    let recommended =
        || done(&agency.administrator, "cluster status")["recommended_settings"].take();
    assert!(recommended().to_string().contains("require_signatures"));
    done(&agency.administrator, "policy enable --recommended");
    scratch.text_file("old.toml", POLICY);
    done(&agency.administrator, "policy set @old.toml");
    assert_eq!(recommended(), json!([]));

    agency.create_case("C-1");
    done(&agency.developer, "person set wu.gang --clearance privacy");
    for (cli, to, result) in [
        (&agency.head, "privacy", "privacy"),
        (&agency.developer, "ordinary", "privacy"),
        (&agency.head, "ordinary", "ordinary"),
    ] {
        assert_eq!(
            done(cli, &format!("case classify C-1 --to {to} --reason checked"))["classification"],
            result
        );
    }

    let table = "[settings]\nrequire_signatures = false\nmedia_check_days = 90";
    scratch.text_file("new.toml", &format!("{POLICY}{table}"));
    done(&agency.administrator, "policy set @new.toml");
    assert_eq!(recommended(), json!(["require_signatures"]));
    assert_eq!(done(&agency.officer, "policy show")["settings"]["media_check_days"], 90);
}

#[test]
fn r12_a_medium_that_fails_its_check_is_recorded_and_no_longer_counts() {
    let scratch = Scratch::new("failed-medium");
    let cluster = DevCluster::start(&scratch);
    let agency @ Agency { custodian, developer, .. } = &Agency::register(&cluster, &scratch);
    let run = |cli: &Cli, line: &str| run(cli, &scratch, line);
    let done = |cli: &Cli, line: &str| run(cli, line).expect_exit(0).json_lines();
    agency.create_case("C-1");
    let [id, _] = [1, 2].map(|seed| {
        let file = scratch.source_file(&format!("{seed}.mp4"), Content { seed, size: 1000 });
        agency.put_into_case(&file.path, "C-1")
    });
    done(custodian, "hold place --reason complaint --case C-1");
    done(developer, "export --case C-1 -o @disc");
    save_keys(custodian, &scratch.path().join("keys"));
    let register = "package register @disc --keys @keys --medium disc-1 --location safe";
    let listed = || done(custodian, "package ls").remove(0);
    done(custodian, register);

    // Neither a missing mount nor a wrong key file says anything about the medium.
    let other = Scratch::new("other-cluster");
    save_keys(&DevCluster::start(&other).cli(), &scratch.path().join("other"));
    run(custodian, &register.replace("@keys", "@other")).expect_exit(5);
    run(custodian, &register.replace("@disc", "@absent")).expect_exit_in(&[1, 2, 4]);
    assert!(listed()["failed"].is_null());
    assert_eq!(causes(custodian, "held-without-copy"), [""; 0]);

    let content = scratch.path().join(format!("disc/data/{id}/content.mp4"));
    let intact = fs::read(&content).expect("exported");
    fs::write(&content, "rotten").expect("written");
    run(custodian, register).expect_exit(5);
    assert_eq!(done(custodian, "package missing").len(), 2);
    assert_eq!(text(&listed()["failed"], "actor"), "li.na");
    assert_eq!(causes(custodian, "held-without-copy"), ["check-failed"; 2]);
    assert_eq!(causes(custodian, "media-to-check"), ["check-failed"]);

    done(developer, "policy enable --recommended");
    done(custodian, &format!("grant apply --scope original --evidence {id} --purpose court"));
    done(&agency.head, "grant approve G1 --reason asked");
    let take_out = format!("get {id} --scope original --grant G1 -o @original.mp4");
    run(custodian, &take_out)
        .expect_rejected("R20", "grant")
        .expect_message(&["disc-1 has failed"]);
    fs::write(&content, intact).expect("written");
    done(custodian, register);
    assert!(listed()["failed"].is_null());
    done(custodian, &take_out);

    let add = format!("media-copy add {id} --medium stick --location desk --reason spare --file");
    done(custodian, &format!("{add} @1.mp4"));
    run(custodian, "media-copy fail --medium disc-2 --reason lost").expect_exit(2);
    done(custodian, "media-copy fail --medium DISC-1 --reason lost");
    assert_eq!(causes(custodian, "held-without-copy").len(), 1);
    run(custodian, &format!("{add} @2.mp4")).expect_message(&["the failed check is recorded"]);
    assert_eq!(causes(custodian, "held-without-copy").len(), 2);
}
