//! The agent unlocks and mounts cameras. Its patterns name only images in the test's own folder, and
//! it runs in a mount namespace of its own.

use std::{fs, process::Command};

use custos_tests::{Process, SmallDisk, program};

use super::{Dock, hash, segment, video};

const SETTINGS: &str = r#"
delete = true
[[unlock]]
devices = "usb/*"
command = ["sh", "-c", 'ln -s "$PWD/$(basename "$0").img" disks/']
[[disk]]
devices = "disks/*.img"
file_systems = ["ext4"]
"#;

#[test]
fn a_camera_is_unlocked_mounted_wiped_and_unmounted_but_a_memory_stick_is_left_alone() {
    let dock = Dock::new("dock-disks");
    if SmallDisk::mount_ext4(&dock.scratch.folder("probe"), 8).is_none() {
        return;
    }
    let run = |line: &[&str]| {
        let output = Command::new(line[0])
            .args(&line[1..])
            .current_dir(dock.path(""))
            .output()
            .expect("runs");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("UTF-8")
    };
    let footage = dock.write(&format!("camera/{}", segment(1)), &video("on duty"));
    dock.write("stick/holiday.mp4", &video("private"));
    for name in ["camera", "stick"] {
        run(&["mkfs.ext4", "-q", "-d", name, &format!("{name}.img"), "8M"]);
    }
    let on_camera = || run(&["debugfs", "-R", "ls DCIM", "camera.img"]);
    let stick = || hash(&fs::read(dock.path("stick.img")).expect("read"));
    let stick_before = stick();
    assert!(on_camera().contains("NOR_"));

    dock.scratch.folder("disks");
    let mut agent = Command::new("unshare");
    agent.arg("--mount").arg(program("custos")).arg("--config").arg(dock.path("dock-1.toml"));
    let agent = Process::spawn("agent", agent.args(["station", "run", &dock.configure(SETTINGS)]));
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
