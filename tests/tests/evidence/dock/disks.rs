//! The agent unlocks and mounts cameras. Its patterns name only images in the test's own folder, and
//! it runs in a mount namespace of its own.

use std::{fs, os::unix::fs::FileExt, process::Command};

use custos_tests::{Process, SmallDisk, program};

use super::{CAMERAS, Dock, PATIENCE, hash, segment, sorted, video};

const SETTINGS: &str = r#"
delete = true
[[unlock]]
devices = "usb/*"
command = ["sh", "-c", 'ln -s "$PWD/$(basename "$0").img" disks/']
[[disk]]
devices = "disks/*.img"
file_systems = ["ext4"]
"#;

fn dock_that_mounts(name: &str) -> Option<Dock> {
    let dock = Dock::new(name);
    SmallDisk::mount_ext4(&dock.scratch.folder("probe"), 8)?;
    Some(dock)
}

fn run(dock: &Dock, line: &[&str]) -> String {
    let output =
        Command::new(line[0]).args(&line[1..]).current_dir(dock.path("")).output().expect("runs");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Writes `FOLDER.img`, and returns its content.
fn make_image(dock: &Dock, folder: &str) -> Vec<u8> {
    let image = format!("{folder}.img");
    run(dock, &["mkfs.ext4", "-q", "-d", folder, &image, "8M"]);
    fs::read(dock.path(&image)).expect("read")
}

fn start_agent(dock: &Dock, wrapper: &[&str], settings: &str, options: &[&str]) -> Process {
    let mut agent = Command::new(wrapper[0]);
    agent.args(&wrapper[1..]).arg(program("custos")).arg("--config").arg(dock.path("dock-1.toml"));
    Process::spawn("agent", agent.args(["station", "run", &dock.configure(settings)]).args(options))
}

#[test]
fn a_camera_is_unlocked_mounted_wiped_and_unmounted_but_a_memory_stick_is_left_alone() {
    let Some(dock) = dock_that_mounts("dock-disks") else { return };
    let footage = dock.write(&format!("camera/{}", segment(1)), &video("on duty"));
    dock.write("stick/holiday.mp4", &video("private"));
    for name in ["camera", "stick"] {
        make_image(&dock, name);
    }
    let on_camera = || run(&dock, &["debugfs", "-R", "ls DCIM", "camera.img"]);
    let stick = || hash(&fs::read(dock.path("stick.img")).expect("read"));
    let stick_before = stick();
    assert!(on_camera().contains("NOR_"));

    dock.scratch.folder("disks");
    let agent = start_agent(&dock, &["unshare", "--mount"], SETTINGS, &[]);
    dock.write("usb/camera", b"");
    dock.wait_for_status("safe to remove", |it| it["cameras"][0]["safe_to_remove"] == true);
    let mounts = fs::read_to_string(format!("/proc/{}/mounts", agent.id())).expect("read");
    assert!(!mounts.contains(dock.path("state").to_str().expect("UTF-8")), "{mounts}");
    assert!(!on_camera().contains("NOR_"));

    dock.write("usb/stick", b"");
    dock.expect_problem("is left alone");
    assert_eq!((stick(), dock.sealed()), (stick_before, vec![footage]));

    fs::remove_dir_all(dock.path("disks")).expect("removed");
    dock.wait_for_status("an empty dock", |it| it["cameras"][0].is_null());
}

#[test]
fn a_card_that_is_only_read_stays_the_same_and_the_next_one_in_its_place_is_noticed() {
    let Some(dock) = dock_that_mounts("dock-reader") else { return };
    let footage =
        ["reader", "next"].map(|it| dock.write(&format!("{it}/{}", segment(1)), &video(it)));
    let [first, next] = ["reader", "next"].map(|it| make_image(&dock, it));
    let settings = "[[disk]]\ndevices = 'reader.img'\nfile_systems = ['ext4']\n";
    let _agent = start_agent(&dock, &["unshare", "--mount"], settings, &[]);
    dock.wait_for_camera("finished");
    assert_eq!(hash(&fs::read(dock.path("reader.img")).expect("read")), hash(&first));

    // The image keeps its inode, as a reader does. The new ID comes last, so the card appears whole.
    let reader = fs::File::options().write(true).open(dock.path("reader.img")).expect("opened");
    reader.write_all_at(&next[4096..], 4096).expect("written");
    reader.write_all_at(&next[..4096], 0).expect("written");
    dock.wait_for_status("the next card", |it| it["sealed"] == 2);
    assert_eq!(dock.sealed(), sorted(footage));
}

#[test]
fn a_camera_is_wiped_under_the_system_call_filter_of_rhel_8() {
    let dock = Dock::new("dock-old-systemd");
    let footage = dock.write(&format!("dock/bay/{}", segment(1)), &video("on duty"));
    let filter = ["python3", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/old_system_calls.py")];
    let mut agent = start_agent(&dock, &filter, &format!("delete = true\n{CAMERAS}"), &["--once"]);
    assert!(agent.wait(PATIENCE).success());
    assert_eq!((dock.sealed(), dock.files("dock").len()), (vec![footage], 0));
}
