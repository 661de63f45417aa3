//! No name hides footage, and nothing that a system leaves behind becomes evidence.

use super::{CAMERAS, Dock, video};

#[test]
fn footage_is_reported_whatever_its_name_or_folder_is() {
    let dock = Dock::new("dock-hidden");
    let hidden = [
        "DCIM/.pending-1798000000-VID_20261229_080000.mp4",
        "LOST.DIR/48213",
        "DCIM/REC0001.TMP",
        "DCIM/REC0002.MP4.tmp",
        ".Trashes/501/REC0003.MP4",
        "$RECYCLE.BIN/S-1-5-21/$R0A1B2C.MP4",
    ];
    for name in hidden {
        dock.write(&format!("dock/bay/{name}"), &video(name));
    }
    dock.write("dock/bay/DCIM/._REC0002.MP4.tmp", b"\0\x05\x16\x07\0\x02\0\0Mac OS X");
    dock.write("dock/.stray.mp4", &video("stray"));
    let run = dock.once(&format!("delete = true\n{}", CAMERAS.replace("0s", "1s")));
    run.expect_exit(6).expect_message(&hidden).expect_message(&["stray.mp4 is not uploaded"]);
    assert!(!run.stderr.contains("._") && !run.stderr.contains("safe to remove"), "{run:?}");
    assert_eq!(dock.files("dock").len(), 8);
    dock.expect_problem("footage-hidden");

    let check =
        dock.developer.run_json(&["station", "check", &dock.path("dock/bay").to_string_lossy()]);
    assert_eq!(check["warnings"].as_array().map(Vec::len), Some(hidden.len()), "{check}");
}

#[test]
fn the_agent_and_put_seal_nothing_that_a_file_server_leaves_and_an_empty_file_waits() {
    let dock = Dock::new("dock-share");
    let copies =
        ["@eaDir/CLIP/FILM_M.mp4", "#recycle/private.mp4", "@Recently-Snapshot/GMT+08/b.mp4"];
    for name in copies.into_iter().chain(["a.mp4.crdownload"]) {
        dock.write(&format!("dock/{name}"), &video(name));
    }
    dock.write("dock/~$report.docx", b"owner");
    let put = dock.developer.run(["put", &dock.path("dock").to_string_lossy()]);
    let report = String::from_utf8_lossy(&put.expect_exit(0).stdout);
    assert_eq!(report.matches("is hidden or temporary").count(), 5, "{report}");
    assert!(dock.sealed().is_empty());

    dock.write("dock/late.mp4", b"");
    let settings = "delete = true\n[[folder]]\npath = 'dock'\nsettle = '1s'";
    let run = dock.once(settings);
    run.expect_exit(6).expect_message(&["crdownload: was never finished", "late.mp4: is empty"]);
    assert!(!copies.iter().any(|it| run.stderr.contains(it)), "{run:?}");
    let late = dock.write("dock/late.mp4", &video("late"));
    dock.once(&settings.replace("1s", "0s"));
    assert_eq!((dock.sealed(), dock.files("dock").len()), (vec![late], 5));
}
