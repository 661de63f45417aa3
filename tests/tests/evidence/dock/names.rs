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
    dock.write("dock/bay/LOST.DIR/1", &vec![7; 1 << 20]);
    dock.write("dock/bay/LOST.DIR/2", b".RMF\0\0\0\x12");
    let run = dock.once(&format!("delete = true\n{}", CAMERAS.replace("0s", "1s")));
    run.expect_exit(6).expect_message(&hidden).expect_message(&["DIR/1: ", "DIR/2: "]);
    assert!(!run.stderr.contains("._") && !run.stderr.contains("safe to remove"), "{run:?}");
    assert_eq!(dock.files("dock").len(), 9);
    dock.expect_problem("footage-hidden");

    let check =
        dock.developer.run_json(&["station", "check", &dock.path("dock/bay").to_string_lossy()]);
    assert_eq!(check["warnings"].as_array().map(Vec::len), Some(hidden.len() + 2), "{check}");
}

#[test]
fn footage_beside_the_folders_of_cameras_is_counted_and_leaves_a_run_unfinished() {
    let dock = Dock::new("dock-strays");
    dock.write("dock/notes.txt", b"bay 3 is broken");
    dock.once(CAMERAS).expect_exit(0).expect_message(&["notes.txt is not uploaded"]);
    for name in ["dock/.a.mp4", "dock/b.mp4"] {
        dock.write(name, &video(name));
    }
    dock.once(CAMERAS).expect_exit(6).expect_message(&["a.mp4 is not uploaded", "2 more"]);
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
