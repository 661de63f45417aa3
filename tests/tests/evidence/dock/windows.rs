//! `custos-station.exe` under Wine.

use std::{
    env,
    fs::{self, Permissions},
    io::Write,
    net::TcpListener,
    os::unix::fs::PermissionsExt,
    process::Command,
};

use custos_tests::{Cli, Scratch, SingleServer, free_address, http_get, text, wait_until};

use super::{
    Dock, PATIENCE, hash, segment, sorted, video,
    wine::{PREFIX_ENV, Wine, agent},
};

const INBOX: &str = "delete = true\n[[folder]]\npath = 'dock'\nsettle = '1s'\n";
const FOLDER_TESTS: [&str; 8] =
    ["bad_input", "filing", "killed", "names", "proof", "shifts", "times", "wrong_receipts"];
const ONLY_ON_LINUX: &[&str] = &[
    // Wine does not see the writers of Linux.
    "a_file_that_is_still_written",
    "a_program_that_the_agent_cannot_see",
    // These do not start the agent of their dock.
    "an_agent_without_privileges",
    "dispatches",
    "the_other_files_of_a_card",
    "only_an_end_that_the_camera_states",
    "a_small_copy_stays",
];

#[test]
#[ignore = "only with --long, because it needs the Windows program and Wine"]
fn the_folder_tests_pass_with_the_windows_program() {
    let Some(wine) = Wine::boot() else { return };
    let fails = |module: &&str| {
        let mut tests = Command::new(env::current_exe().expect("this program"));
        tests.arg(format!("dock::{module}::")).arg("--test-threads=1");
        tests.args(ONLY_ON_LINUX.iter().map(|it| format!("--skip={it}")));
        tests.env(PREFIX_ENV, &wine.prefix).env_remove("CUSTOS_TEST_LONG");
        let run = tests.output().expect("runs");
        let output = String::from_utf8_lossy(&run.stdout);
        println!("{output}{}", String::from_utf8_lossy(&run.stderr));
        !run.status.success() || output.contains(" 0 passed")
    };
    let failed: Vec<_> = FOLDER_TESTS.into_iter().filter(fails).collect();
    assert!(failed.is_empty(), "{failed:?}");
}

#[test]
#[ignore = "only with --long, because it needs the Windows program and Wine"]
fn a_file_stays_while_a_windows_program_writes_or_plays_it() {
    let Some(wine) = Wine::boot() else { return };
    let dock = Dock { wine: Some(wine.prefix.clone()), ..Dock::new("windows-writers") };
    let writers = ["0", "1", "7"].map(|share| {
        let (writer, mut pipe) =
            wine.hold(&dock.path(&format!("dock/{share}.mp4")), "write", share);
        let content = video(share);
        pipe.write_all(&content[..100]).expect("written");
        (writer, pipe, content)
    });
    let run = dock.once(INBOX);
    assert_eq!(run.expect_exit(6).stderr.matches(".mp4: is still ").count(), 3, "{run:?}");
    assert!(dock.sealed().is_empty());
    // Without a time to settle, only the check before the deletion saves them.
    dock.once(&INBOX.replace("1s", "0s")).expect_exit(6).expect_message(&["so it is not deleted"]);
    assert_eq!(dock.files("dock").len(), 3);
    let hashes = writers.map(|(mut writer, mut pipe, content)| {
        pipe.write_all(&content[100..]).expect("written");
        drop(pipe);
        assert!(writer.wait(PATIENCE).success());
        hash(&content)
    });

    let played = dock.path("dock/1.mp4");
    fs::set_permissions(&played, Permissions::from_mode(0o444)).expect("read-only");
    let (mut player, pipe) = wine.hold(&played, "read", "1");
    dock.once(INBOX).expect_exit(6).expect_message(&["cannot be deleted", "os error 32"]);
    assert!(played.metadata().expect("kept").permissions().readonly());
    assert_eq!(dock.files("dock"), [played]);
    drop(pipe);
    player.wait(PATIENCE);
    dock.once(INBOX).expect_exit(0);
    let sealed = dock.sealed();
    assert!(dock.files("dock").is_empty() && hashes.iter().all(|it| sealed.contains(it)));
}

#[test]
#[ignore = "only with --long, because it needs the Windows program and Wine"]
fn a_wildcard_takes_each_card_of_a_removable_drive_and_no_fixed_disk() {
    let Some(wine) = Wine::boot() else { return };
    let dock = Dock { wine: Some(wine.prefix.clone()), ..Dock::new("windows-drives") };
    let [first, second, fixed] = ["first", "second", "fixed"]
        .map(|it| dock.write(&format!("{it}/DCIM/执法记录.MP4"), &video(it)));
    for (drive, folder, kind) in [("e:", "first", "floppy"), ("f:", "fixed", "hd")] {
        wine.insert(drive, &dock.path(folder), "11111111");
        wine.run(&["wine", "reg", "add", r"HKLM\Software\Wine\Drives", "/v", drive, "/d", kind]);
    }
    wine.reboot();
    let disk = |devices: &str| format!("delete = true\n[[disk]]\ndevices = '{devices}'\n");
    for (devices, cause) in
        [("c:", "drive of Windows"), ("Z:", "state"), (r"E:\DCIM", "such as E:")]
    {
        dock.once(&disk(devices)).expect_exit(2).expect_message(&["disk.devices", cause]);
    }

    let any_format = "file_systems = ['vfat', 'ntfs']";
    let mut agent = dock.start(&(disk("?:") + any_format));
    dock.wait_for_camera("finished");
    wine.insert("e:", &dock.path("second"), "22222222");
    dock.wait_for_status("the second card", |it| it["deleted"] == 2);
    dock.wait_for_camera("finished");
    agent.process.kill9();
    assert_eq!(dock.sealed(), sorted([first, second]));
    assert_eq!(dock.evidence()[0]["descriptor"]["file_name"], "执法记录.MP4");

    dock.once(&disk("F:")).expect_exit(6).expect_message(&["ntfs is not in `file_systems`"]);
    dock.once(&(disk("F:") + any_format)).expect_exit(0);
    assert!(dock.sealed().contains(&fixed));
    assert!(["first/DCIM", "second/DCIM", "fixed/DCIM"].iter().all(|it| dock.files(it).is_empty()));
}

#[test]
#[ignore = "only with --long, because it needs the Windows program and Wine"]
fn a_station_joins_and_its_service_uploads_also_after_a_reboot() {
    let Some(wine) = Wine::boot() else { return };
    let scratch = Scratch::new("windows-service");
    let server = SingleServer::start_with(&scratch, &["--host", "127.0.0.1"]);
    server.setup().run_json(&["unit", "add", "docks", "--title", "Docks"]);
    let invited = server.setup().run_json(&["station", "invite", "dock", "--unit", "docks"]);
    let client = r"C:\Program Files\Custos Station\data\client.toml";
    let station = agent(&wine.prefix, &Cli::new(client.into(), scratch.path()));
    let service = |command| station.run(["service", command]);
    service("install").expect_exit(2).expect_message(&["join"]);
    let joined = station.run_json(&["join", &server.console, text(&invited, "code")]);
    assert_eq!(joined["client_config"], client);
    let data = wine.on_c("Program Files/Custos Station/data");
    // Wine turns an access list into a mode.
    for path in [data.clone(), data.join("tls/station.key.pem")] {
        assert_eq!(path.metadata().expect("exists").permissions().mode() & 0o007, 0, "{path:?}");
    }

    let (status, file) = (free_address(), data.join("station.toml"));
    let settings = (fs::read_to_string(&file).expect("read"))
        .replace("delete = false", &format!("delete = true\nstatus = '{status}'"))
        .replace("[[folder]]", "zone = 'Europe/Berlin'\n[[folder]]\nsettle = '1s'");
    fs::write(file, settings).expect("written");
    let log = || fs::read_to_string(data.join("log/station.log")).expect("read");
    let occupant = TcpListener::bind(status).expect("free");
    service("install").expect_exit(6).expect_message(&["station.log"]);
    assert!(log().contains("cannot listen"), "{}", log());
    drop(occupant);

    let deliver = |number| {
        let path = data.join(segment(number).replace("DCIM", "inbox"));
        fs::write(&path, video(segment(number))).expect("written");
        wait_until("the deletion", PATIENCE, || !path.exists());
    };
    fs::write(data.join("log/station.log"), vec![b'\n'; 8 << 20]).expect("filled");
    service("install").expect_exit(0);
    deliver(1);
    assert!(log().len() < 1 << 20 && data.join("log/station.old.log").exists());
    wine.reboot();
    deliver(2);
    let installed = || fs::read(data.with_file_name("custos-station.exe")).expect("read");
    let newer = [installed(), b"newer".to_vec()].concat();
    fs::write(wine.on_c("newer.exe"), newer).expect("written");
    station.with_program(&["wine", r"C:\newer.exe"]).run_json(&["service", "install"]);
    assert!(installed().ends_with(b"newer"));
    deliver(3);
    service("remove").expect_exit(0);
    assert!(http_get(status, "/").is_err() && !data.join("state/running").exists(), "{}", log());
    assert_eq!(super::files_below(&data.join("state/receipts")).len(), 3);
}
