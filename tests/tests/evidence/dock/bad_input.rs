//! Nothing unsealed is deleted, nothing is stored twice, and an administrator sees each case.

use std::{
    fs::{self, File},
    io::Write,
    process::Command,
    time::UNIX_EPOCH,
};

use custos_tests::{Process, SmallDisk, http_get};

use super::{CAMERAS, Dock, SPOOL, hash, segment, sorted, video};

#[test]
fn cameras_with_the_same_names_no_clock_and_no_registration_are_all_stored() {
    let dock = Dock::new("dock-twins");
    // The last two differ only in a byte that no sample covers.
    let hashes = [199_999, 40_000, 40_001].map(|at| {
        let name = format!("dock/{at}/NOR_0000000_000000_19700101000000_0001.MP4");
        let mut filling = vec![0; 200_000];
        filling[at] = 1;
        let hash = dock.write(&name, &video(filling));
        File::open(dock.path(&name)).and_then(|it| it.set_modified(UNIX_EPOCH)).expect("set");
        hash
    });
    dock.once(&format!("delete = true\n{CAMERAS}")).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], sorted(hashes)));
    for kind in ["clock-wrong", "name-collision", "recorder-unregistered"] {
        dock.expect_problem(kind);
    }
}

#[test]
fn a_file_that_is_still_written_waits_until_it_is_complete() {
    let dock = Dock::new("dock-growing");
    let content = video("complete");
    dock.write("dock/clip.mp4", &content[..100]);
    let append = || File::options().append(true).open(dock.path("dock/clip.mp4")).expect("opens");
    let mut writer = Process::spawn("writer", Command::new("sleep").arg("600").stdout(append()));
    let _agent = dock.start("delete = true\n[[folder]]\npath = 'dock'\nsettle = '1s'");
    dock.expect_problem("file-growing");
    assert!(dock.sealed().is_empty());
    append().write_all(&content[100..]).expect("written");
    writer.kill9();
    dock.wait_for_status("the deletion", |it| it["deleted"] == 1);
    assert_eq!(dock.sealed(), [hash(&content)]);
}

#[test]
fn a_camera_that_is_pulled_too_early_is_reported_and_finished_when_it_returns() {
    let dock = Dock::new("dock-pulled");
    let hash = dock.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    let spool = SPOOL.replace("1GiB", "1KiB");
    let mut agent =
        dock.start(&format!("delete = true\n{CAMERAS}{spool}[[bandwidth]]\nlimit = 'pause'"));
    dock.wait_for_camera("waiting");
    dock.expect_problem("spool-full");
    dock.rename("dock/bay", "away");
    dock.expect_problem("camera-pulled");
    assert_eq!((dock.files("away").len(), dock.sealed().len()), (1, 0));

    agent.process.kill9();
    dock.rename("away", "dock/bay");
    dock.once(&format!("delete = true\n{CAMERAS}")).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], vec![hash]));
}

#[test]
fn a_damaged_copy_in_the_spool_is_replaced_by_the_original() {
    let dock = Dock::new("dock-damaged");
    let hash = dock.write(&format!("dock/bay/{}", segment(1)), &video([7; 100_000]));
    let settings = format!("delete = true\n{CAMERAS}{SPOOL}");
    let paused = dock.once(&format!("{settings}[[bandwidth]]\nlimit = 'pause'"));
    paused.expect_exit(6).expect_message(&["1 waiting", "schedule"]);
    let copy = dock.files("spool").remove(0);
    let mut bytes = fs::read(&copy).expect("read");
    bytes[1000] ^= 1;
    fs::write(copy, bytes).expect("written");
    dock.once(&settings).expect_message(&["is damaged"]);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], vec![hash]));
}

#[test]
fn a_full_and_read_only_card_is_uploaded_once() {
    let dock = Dock::new("dock-card");
    let Some(card) = SmallDisk::mount(&dock.scratch.folder("dock/bay"), 1) else { return };
    let hash = dock.write(&format!("dock/bay/{}", segment(1)), &video(vec![0; 1015 << 10]));
    let settings = format!("delete = true\n{CAMERAS}");
    for (mode, exit_code, left) in [("remount,ro", 6, 1), ("remount,rw", 0, 0)] {
        let mut mount = Command::new("mount");
        assert!(mount.args(["-o", mode]).arg(card.path()).status().expect("runs").success());
        dock.once(&settings).expect_exit(exit_code);
        assert_eq!((dock.files("dock").len(), dock.sealed()), (left, vec![hash.clone()]));
        dock.expect_problem(if left == 1 { "card-read-only" } else { "card-full" });
    }
}

#[test]
fn a_card_that_is_swapped_in_its_folder_is_not_taken_for_the_copied_one() {
    let dock = Dock::new("dock-swapped");
    let name = format!("dock/bay/{}", segment(1));
    dock.write(&name, &video("first card"));
    let _agent = dock.start(&format!("{CAMERAS}{SPOOL}[[bandwidth]]\nlimit = 'pause'"));
    dock.wait_for_camera("copied");
    dock.write("second", &video("second card"));
    dock.rename("second", &name);
    dock.wait_for_status("both copies", |it| it["spool"]["files"] == 2);
}

#[test]
fn a_camera_that_has_waited_for_its_zone_is_copied_although_uploads_pause() {
    let dock = Dock::new("dock-zone");
    dock.write(&format!("dock/bay/{}", segment(1)), &video("one"));
    dock.cable.cut();
    let _agent = dock.start(&format!("{CAMERAS}{SPOOL}[[bandwidth]]\nlimit = 'pause'"));
    dock.wait_for_camera("waiting");
    dock.cable.mend();
    dock.wait_for_camera("copied");
}

#[test]
fn a_card_without_a_serial_number_is_stored_once_whatever_its_folder_is_called() {
    let dock = Dock::new("dock-renamed");
    let hash = dock.write("dock/NO NAME/DCIM/GX010042.MP4", &video("one"));
    dock.once(CAMERAS).expect_exit(0);
    dock.rename("dock/NO NAME", "dock/NO NAME1");
    dock.once(&format!("delete = true\n{CAMERAS}")).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], vec![hash]));
}

#[test]
fn a_sealed_file_that_its_camera_marks_as_important_is_stored_once_and_becomes_a_task() {
    let dock = Dock::new("dock-marked");
    let name = |it| format!("dock/bay/{}", segment(it));
    let first = dock.write(&name(1), &video("one"));
    dock.once(CAMERAS).expect_exit(0);
    let id = dock.evidence()[0]["evidence_id"].as_str().expect("an ID").to_owned();
    let tasks = || dock.developer.run(["tasks", "--list=important"]).stdout;
    let has_task = || String::from_utf8_lossy(&tasks()).contains(&id);
    assert!(!has_task());
    dock.rename(&name(1), &name(1).replace(".MP4", "_IMP.MP4"));
    let second = dock.write(&name(2), &video("two"));
    dock.once(CAMERAS).expect_exit(0);
    dock.once(&format!("delete = true\n{CAMERAS}")).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], sorted([first, second])));
    assert!(has_task());
    let [one, two] = [0, 1].map(|it| dock.evidence()[it]["descriptor"]["recording"].clone());
    assert!(one.is_string() && one == two, "{one} {two}");
}

#[test]
fn the_rest_of_a_recording_is_stored_once_at_a_station_in_another_place() {
    let mut dock = Dock::new("dock-rest");
    let name = |it| format!("dock/bay/{}", segment(it));
    let hashes = [1, 2].map(|it| dock.write(&name(it), &video(name(it))));
    dock.once(CAMERAS).expect_exit(0);
    fs::remove_file(dock.path(&name(1))).expect("removed");
    fs::remove_dir_all(dock.path("state")).expect("removed");
    dock.become_station("dock-2");
    dock.once(&format!("delete = true\nread_back = false\nlocation = 'Gate 2'\n{CAMERAS}"))
        .expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], sorted(hashes)));
}

#[test]
fn footage_that_keeps_a_temporary_name_is_reported() {
    let dock = Dock::new("dock-temporary");
    dock.write("dock/bay/clip.mp4.TMP", &video("one"));
    dock.write("dock/bay/settings.tmp", b"volume=3");
    let run = dock.once(&format!("delete = true\n{CAMERAS}"));
    run.expect_exit(6).expect_message(&["clip.mp4.TMP: was never finished"]);
    assert!(!run.stderr.contains("settings"), "{run:?}");
    dock.expect_problem("file-growing");
    assert_eq!((dock.files("dock").len(), dock.sealed().len()), (2, 0));
}

#[test]
fn a_camera_that_is_pulled_during_its_upload_is_never_called_safe_to_remove() {
    let dock = Dock::new("dock-unsafe");
    dock.write(&format!("dock/bay/{}", segment(1).replace("110421", "000000")), &video("one"));
    dock.cluster.daemon.pause();
    let mut agent = dock.start(&format!("delete = true\n{CAMERAS}"));
    dock.wait_for_status("the file", |it| it["cameras"][0]["files"] == 1);
    let page = http_get(dock.status, "/").expect("served");
    dock.rename("dock/bay", "away");
    dock.cluster.daemon.resume();
    dock.wait_for_status("an empty dock", |it| it["cameras"][0].is_null());
    agent.process.kill9();
    let log = agent.wait().stderr;
    assert!(log.contains("camera-pulled") && !log.contains("safe to remove"), "{log}");
    assert!(!page.contains("Officer"), "zeros are no officer: {page}");
}
