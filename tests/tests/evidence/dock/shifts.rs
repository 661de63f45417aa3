//! A camera is docked at the end of a shift.

use std::fs;

use custos_tests::{Cli, Member, NodeCluster, Scratch, http_get, text};
use serde_json::json;

use super::{CAMERAS, Dock, SPOOL, files_below, segment, sorted, video};

#[test]
fn r5_a_camera_is_described_sealed_and_wiped_only_if_the_configuration_says_so() {
    let dock = Dock::new("dock-shift");
    dock.developer.run_json(&["station", "zone", "dock-1", "+06:00"]);
    let important = "DCIM/NOR_A000042_110421_20260301170000_0009_IMP.MP4";
    let mut hashes = vec![
        dock.write(&format!("dock/bay/{}", segment(1).replace("MP4", "gps")), b"$GPRMC"),
        dock.write("dock/bay/settings.ini", b"volume=3"),
    ];
    for name in [segment(1), segment(2), segment(4), important.to_owned()] {
        hashes.push(dock.write(&format!("dock/bay/{name}"), &video(&name)));
    }
    dock.write("dock/bay/.Trashes/old.mp4", b"ignored");
    dock.write("outside/private.mp4", b"behind a link");
    let mut left = vec![".Trashes/old.mp4", "settings.ini"];
    // Wine lists a link of Linux without the tag by which Windows marks a link.
    if dock.wine.is_none() {
        std::os::unix::fs::symlink(dock.path("outside"), dock.path("dock/bay/link"))
            .expect("linked");
        left.insert(1, "link/private.mp4");
    }

    for sealed in [6, 0] {
        let kept = dock.once(&format!("jobs = 1\n{CAMERAS}"));
        assert_eq!(kept.expect_exit(0).json(), json!({"sealed": sealed, "deleted": 0}));
        assert_eq!(dock.files("dock").len(), 5 + left.len());
        assert_eq!(kept.stderr.contains("bay/link: is a link"), dock.wine.is_none(), "{kept:?}");
    }
    let evidence = dock.evidence();
    let show = |name: &str| {
        let item = evidence.iter().find(|it| name.ends_with(text(&it["descriptor"], "file_name")));
        dock.developer.run_json(&["show", text(item.expect(name), "evidence_id")])
    };
    let (marked, last) = (show(important), show(&segment(4)));
    assert_eq!(marked["evidence_id"], evidence[0]["evidence_id"], "it is uploaded first");
    assert_eq!(marked["details"]["important"], true);
    let (described, details) = (&last["descriptor"], &last["details"]);
    assert_eq!(
        json!([described["recorder"], described["officers"], described["captured_at"]]),
        json!(["A000042", ["110421"], "2026-03-01T10:00:08.000Z"])
    );
    assert_eq!(
        json!([details["first_sequence"], described["sequence"], details["last_sequence"]]),
        json!([null, 4, null])
    );
    let report = dock.developer.run(["recording", "check", text(described, "recording"), "--json"]);
    assert!(report.json().to_string().contains("missing-number"), "{report:?}");

    let wiped = dock.once(&format!("delete = true\n{CAMERAS}"));
    assert_eq!(wiped.expect_exit(0).json(), json!({"sealed": 0, "deleted": 5}));
    let left = Vec::from_iter(left.into_iter().map(|it| dock.path("dock/bay").join(it)));
    assert_eq!(dock.files("dock"), left);
    assert_eq!(dock.sealed(), sorted(hashes));
    let log = json!(dock.developer.run_json_lines(&["log", "show", text(&last, "evidence_id")]));
    assert!(log.to_string().contains("check before the original is deleted"), "{log}");
    let (receipts, keys) = (dock.files("state/receipts"), dock.path("state/custos.keys"));
    assert_eq!(receipts.len(), 6);
    let [receipt, keys] = [&receipts[0], &keys].map(|it| it.to_str().expect("UTF-8"));
    dock.station.run(["receipt", "verify", receipt, "--keys", keys]).expect_exit(0);
}

#[test]
fn without_a_network_a_camera_is_copied_to_the_spool_and_wiped_when_it_returns() {
    let dock = Dock::new("dock-spool");
    let settings = format!("delete = true\nzone = '+08:00'\n{CAMERAS}{SPOOL}");
    let write =
        |it| dock.write(&format!("dock/bay/{}", segment(it)), &video("secret".repeat(it << 17)));
    let hashes = sorted([1, 2].map(write));
    dock.cable.cut();
    let mut agent = dock.start(&settings);
    dock.wait_for_camera("copied");
    dock.wait_for_status("the lost network", |it| it["online"] == false);
    let page = http_get(dock.status, "/").expect("served");
    assert!(["可以取走", "Safe to remove", "Offline"].iter().all(|it| page.contains(it)), "{page}");
    dock.once(&settings).expect_exit(2).expect_message(&["is in use"]);
    dock.rename("dock/bay", "away");
    assert_eq!(dock.files("away").len(), 2, "a copy is no reason to delete");
    let spooled: Vec<_> = dock.files("spool").iter().flat_map(fs::read).flatten().collect();
    let spooled = String::from_utf8_lossy(&spooled);
    assert!(spooled.len() > 2 << 20 && !spooled.contains("secret") && !spooled.contains("A000042"));

    agent.process.kill9();
    let _agent = dock.start(&settings);
    dock.wait_for_status("the copies", |it| it["spool"]["files"] == 2);
    dock.cable.mend();
    dock.wait_for_status("an empty spool", |it| it["spool"]["files"] == 0);
    assert_eq!(dock.sealed(), hashes);
    dock.expect_problem("interrupted");

    dock.rename("away", "dock/other-bay");
    dock.wait_for_camera("finished");
    assert_eq!((dock.files("dock"), dock.files("spool")), (vec![], vec![dock.path("spool/lock")]));
    assert_eq!(dock.sealed(), hashes);
}

#[test]
fn a_partly_wiped_camera_is_not_stored_again_by_another_station() {
    let mut dock = Dock::new("dock-other");
    let name = |number| format!("dock/bay/{}", segment(number));
    let hashes = sorted([1, 2, 3].map(|it| dock.write(&name(it), &video(name(it)))));
    dock.once(CAMERAS).expect_exit(0);
    fs::remove_file(dock.path(&name(3))).expect("deleted");

    dock.rename("state", "state-of-dock-1");
    dock.become_station("dock-2");
    let unread = dock.once(&format!("delete = true\n{CAMERAS}"));
    unread.expect_exit(6).expect_message(&["may not read it back"]);
    assert_eq!(dock.files("dock").len(), 2);
    dock.once(&format!("delete = true\nread_back = false\n{CAMERAS}")).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], hashes));
}

#[test]
#[ignore = "only with --long, because it starts nine servers"]
fn a_second_gateway_reads_the_content_back() {
    let scratch = Scratch::new("dock-gateways");
    let cluster = NodeCluster::start(&scratch);
    let [first, second] = [0, 1].map(|it| cluster.client("dock-1", "station", Member::Gateway(it)));
    let client = scratch.path().join("dock-1.toml");
    first.write(&client);
    let file = scratch.folder("dock/bay").join("clip.mp4");
    fs::write(&file, video("one")).expect("written");
    let second = second.endpoint;
    let settings =
        format!("state = 'state'\ndelete = true\nread_back_from = '{second}'\n{CAMERAS}");
    let config = scratch.text_file("station.toml", &settings).display().to_string();
    Cli::new(client, scratch.path()).run(["station", "run", "--once", &config]).expect_exit(0);
    assert!(!file.exists());
    let receipt = fs::read_to_string(&files_below(&scratch.path().join("state/receipts"))[0]);
    let entries = receipt.expect("read").matches("\nentry ").count();
    assert_eq!(entries, 2, "the seal and the read-back");
    let (developer, purpose) = (cluster.cli(0), "check before the original is deleted");
    let log = json!(developer.run_json_lines(&["log", "show", &developer.list_ids()[0]]));
    assert!(log.to_string().contains(purpose), "the second gateway reads only some chunks: {log}");
}
