//! A file is deleted or passed over only on fresh proof for its very bytes.

use std::{
    fs::{self, File},
    io::Write,
    os::unix::fs::chown,
    process::Command,
};

use custos_tests::{Agency, Cli, SeededRandom, flip_bits, program, skip, text, wait_until};
use serde_json::json;

use super::{CAMERAS, Dock, PATIENCE, SPOOL, hash, overwrite, padded, segment, sorted, video};

const INBOX: &str = "delete = true\n[[folder]]\npath = 'dock'\nsettle = '1s'\n";
const PAUSE: &str = "[[bandwidth]]\nlimit = 'pause'\n";

#[test]
fn a_file_stays_while_a_program_that_the_agent_cannot_see_has_it_open() {
    let (dock, content) = (Dock::new("dock-unseen"), video("complete"));
    // The agent does not look at the descriptors of its caller.
    let mut writer = File::create(dock.path("dock/clip.mp4")).expect("created");
    writer.write_all(&content[..100]).expect("written");
    dock.once(&INBOX.replace("1s", "0s")).expect_exit(6).expect_message(&["open for writing"]);
    writer.write_all(&content[100..]).expect("written");
    drop(writer);
    dock.once(INBOX).expect_exit(0);
    assert!(dock.files("dock").is_empty() && dock.sealed().contains(&hash(&content)));
}

#[test]
fn an_agent_without_privileges_keeps_the_files_of_other_users_and_says_why() {
    let dock = Dock::new("dock-other-user");
    dock.write("dock/clip.mp4", &video("one"));
    if chown(dock.path("dock/clip.mp4"), Some(65_534), None).is_err() {
        return skip("a file of another user needs root");
    }
    for (setting, exit_code, left) in [("", 6, 1), ("trust_settle = true", 0, 0)] {
        let mut agent = Command::new("setpriv");
        agent.arg("--bounding-set=-lease,-sys_ptrace").arg(program("custos"));
        agent.arg("--config").arg(dock.path("dock-1.toml")).args(["station", "run", "--once"]);
        let run = agent.arg(dock.configure(&format!("{INBOX}{setting}"))).output().expect("runs");
        assert_eq!(
            (run.status.code(), dock.files("dock").len()),
            (Some(exit_code), left),
            "{run:?}"
        );
        assert_eq!(String::from_utf8_lossy(&run.stderr).matches("CAP_LEASE").count(), left);
    }
}

#[test]
fn a_read_back_of_an_earlier_docking_deletes_nothing() {
    let dock = Dock::new("dock-stale");
    let settings = format!("delete = true\n{CAMERAS}{SPOOL}");
    dock.write(&format!("dock/bay/{}", segment(1)), &video(vec![7; 2 << 20]));
    dock.once(&format!("{settings}{PAUSE}")).expect_exit(6);
    dock.rename("dock/bay", "away");
    dock.once(&settings).expect_exit(0);
    let mut random = SeededRandom::draw();
    (0..6).for_each(|it| flip_bits(&dock.cluster.disk_dir(it), &mut random));
    dock.rename("away", "dock/bay");
    dock.once(&settings);
    let is_readable = |id: &String| dock.developer.run(["get", id]).exit_code == Some(0);
    let ids = dock.developer.list_ids();
    assert!(!is_readable(&ids[0]));
    assert!(dock.files("dock").len() == 1 || ids.iter().any(is_readable), "the footage is lost");
}

#[test]
fn other_bytes_with_the_same_name_size_time_and_samples_are_stored() {
    let dock = Dock::new("dock-rewritten");
    let path = dock.scratch.folder("dock/bay").join("REC0001.MP4");
    let settings = format!("{CAMERAS}{SPOOL}");
    // Two versions meet in the spool, and the third follows a sealed one.
    for (mark, schedule, exit_code) in [(1, PAUSE, 6), (2, PAUSE, 6), (3, "", 0)] {
        overwrite(&File::create(&path).expect("created"), &padded(mark));
        dock.once(&format!("{settings}{schedule}")).expect_exit(exit_code);
    }
    let unchanged = dock.once(&format!("{settings}{PAUSE}"));
    assert_eq!(unchanged.expect_exit(0).json(), json!({"sealed": 0, "deleted": 0}));
    assert_eq!(dock.sealed(), sorted([1, 2, 3].map(|it| hash(&padded(it)))));
}

#[test]
#[ignore = "only with --long, because the agent waits for the disks"]
fn a_kept_file_is_not_passed_over_when_the_disks_have_lost_it() {
    let mut dock = Dock::new("dock-lost");
    dock.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    dock.once(CAMERAS).expect_exit(0);
    dock.swap_disks();
    let run = dock.once(CAMERAS);
    run.expect_message(&["evidence-lost"]);
    let newest = dock.developer.list_ids().pop().expect("listed");
    let is_readable = dock.developer.run(["get", &newest]).exit_code == Some(0);
    run.expect_exit(if is_readable { 0 } else { 6 });
}

#[test]
#[ignore = "only with --long, because the agent waits for the disks"]
fn a_kept_file_is_uploaded_again_when_its_shards_are_listed_but_damaged() {
    let dock = Dock::new("dock-rotten");
    let sealed = dock.write(&format!("dock/bay/{}", segment(1)), &video(vec![7; 2 << 20]));
    dock.once(CAMERAS).expect_exit(0);
    let mut random = SeededRandom::draw();
    (0..6).for_each(|it| flip_bits(&dock.cluster.disk_dir(it), &mut random));
    dock.once(CAMERAS).expect_message(&["evidence-lost"]);
    let newest = dock.developer.list_ids().pop().expect("listed");
    assert_eq!(hash(&dock.developer.run(["get", &newest]).stdout), sealed);
}

#[test]
fn a_kept_file_is_uploaded_again_if_the_ledger_lacks_it_and_waits_if_nobody_answers() {
    let (first, second) = (Dock::new("dock-forgotten"), Dock::new("dock-restored"));
    let hash = first.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    first.once(CAMERAS).expect_exit(0);
    first.cable.cut();
    first.once(CAMERAS).expect_exit(6).expect_message(&["1 waiting"]);
    second.scratch.folder("state");
    for name in ["dock/bay", "state/journal"] {
        fs::rename(first.path(name), second.path(name)).expect("moved");
    }
    second.once(CAMERAS).expect_exit(0);
    assert_eq!(second.sealed(), [hash]);
}

#[test]
#[ignore = "only with --long, because it needs an agency and a disposition"]
fn a_kept_file_makes_no_trouble_when_its_evidence_is_classified_or_destroyed() {
    let mut dock = Dock::new("dock-outlasted");
    let person = |name: &str, role: &str| {
        let config = dock.path(&format!("{name}.toml"));
        let out = config.to_str().expect("UTF-8");
        dock.developer.run_json(&[
            "person",
            "add",
            name,
            "--role",
            role,
            "--unit=traffic",
            "--out",
            out,
        ]);
        Cli::new(config, dock.scratch.path())
    };
    let agency = Agency {
        custodian: person("li.na", "custodian"),
        head: person("wu.gang", "unit-head"),
        auditor: person("zheng.yi", "auditor"),
        administrator: person("wang.fei", "administrator"),
        developer: dock.developer.clone(),
        officer: dock.developer.clone(),
        other_officer: dock.developer.clone(),
    };
    let name = |it| format!("dock/bay/{}", segment(it));
    for number in [1, 20] {
        dock.write(&name(number), &video(name(number)));
        dock.once(CAMERAS).expect_exit(0);
    }
    // Under its new path, no upload key leads to the evidence.
    dock.rename(&name(1), &name(1).replace("DCIM/", ""));
    dock.once(CAMERAS).expect_exit(0);
    let ids = dock.developer.list_ids();
    dock.developer.run_json(&["evidence", "classify", &ids[1], "--to=privacy", "--reason=a face"]);
    dock.cluster.restart_ahead(4000);
    agency.confirm_clock();
    agency.approved_disposition(&[&ids[0]]);
    dock.cluster.restart_ahead(4008);
    agency.confirm_clock();
    let is_done = || text(&dock.developer.run_json(&["dispose", "ls"]), "state") == "done";
    wait_until("the destruction", PATIENCE, is_done);
    assert_eq!(dock.once(CAMERAS).expect_exit(0).json(), json!({"sealed": 0, "deleted": 0}));
    assert_eq!(dock.developer.list_ids(), ids[1..]);
}
