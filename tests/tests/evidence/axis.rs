//! The station agent as the content destination of an Axis system. rclone stands in for the
//! controller, and curl sends the requests that rclone has no command for.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    Cli, CliChild, DevCluster, Scratch, free_address, remove_disk, text, tool_dir, wait_until,
};
use data_encoding::BASE64;
use serde_json::{Value, json};

const USER: &str = "6f1c2a9e-4b7d-4e0a-9c35-d2f8a1b07e64";
const RECORDING: &str = "6f1c2a9e-4b7d-4e0a-9c35-d2f8a1b07e64_B8A44F000042_20250417T083000Z";
const CLIP: &str = "20250417_083000_1A2B.mp4";
const BOOKMARK: &str = "bookmark_2025-04-17T08:30:02Z_1";
const TRACK: &str = "20250417_083000_1A2B_B8A44F000042_gpstrail.json";
const TIMES: [&str; 2] = ["StartTime: 1744878600", "StopTime: 1744878610"];
const CATEGORIES: &str = "categories = [{ id = '7', name = '现场检查' }]\n";
const LIMIT: Duration = Duration::from_secs(120);

/// It knows only the connection file.
struct Controller {
    tools: PathBuf,
    file: Value,
    certificate: PathBuf,
}

struct Site {
    agent: CliChild,
    cluster: DevCluster,
    controller: Controller,
    scratch: Scratch,
}

fn start_agent(scratch: &Scratch) -> CliChild {
    let (dir, file) = (scratch.path(), scratch.path().join("state/axis/connection.json"));
    let _missing = fs::remove_file(&file);
    let config = dir.join("station.toml");
    let mut agent = Cli::new(dir.join("dock.toml"), dir).spawn(["station", "run", name(&config)]);
    wait_until("the connection file", LIMIT, || file.exists() || agent.process.has_ended());
    assert!(file.exists(), "{}", agent.wait().stderr);
    agent
}

fn name(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

impl Site {
    fn start() -> Option<Self> {
        Self::with(CATEGORIES)
    }

    fn with(settings: &str) -> Option<Self> {
        let (tools, scratch) = (tool_dir("CUSTOS_RCLONE_DIR")?, Scratch::new("axis"));
        let cluster = DevCluster::start(&scratch);
        let (cli, dock) = (cluster.cli(), scratch.path().join("dock.toml"));
        cli.run_json(&["unit", "add", "city", "--title", "City"]);
        cli.run_json(&["station", "add", "dock", "--unit", "city", "--out", name(&dock)]);
        let (status, axis) = (free_address(), free_address());
        let config = format!(
            "state = 'state'\nstatus = '{status}'\n[axis]\nurl = 'https://{axis}'\n{settings}"
        );
        scratch.text_file("station.toml", &config);
        let agent = start_agent(&scratch);
        let file = fs::read(scratch.path().join("state/axis/connection.json")).expect("written");
        let file: Value = serde_json::from_slice(&file).expect("JSON");
        let pem = BASE64.decode(file["HTTPSCertificate"][0].as_str().expect("text").as_bytes());
        let certificate = scratch.path().join("destination.pem");
        fs::write(&certificate, pem.expect("Base64")).expect("written");
        Some(Self { agent, cluster, controller: Controller { tools, file, certificate }, scratch })
    }

    fn evidence(&self) -> Vec<Value> {
        let cli = self.cluster.cli();
        cli.list_ids().iter().map(|id| cli.run_json(&["show", id])).collect()
    }
}

impl Controller {
    fn sign_in_url(&self) -> &str {
        self.file["AuthenticationTokenURI"][0].as_str().expect("text")
    }

    /// `metadata` is of the container or object that `level` names.
    fn rclone(&self, args: &[&str], level: &str, metadata: &[&str]) -> String {
        let mut rclone = Command::new(self.tools.join("rclone"));
        rclone.env_clear().args(args).args(["--config=", "--ca-cert", name(&self.certificate)]);
        rclone.args(["--swift-auth", self.sign_in_url(), "--swift-no-chunk"]);
        rclone.args(["--swift-user", text(&self.file, "BlobAPIUserName")]);
        rclone.args(["--swift-key", text(&self.file, "BlobAPIKey")]);
        rclone.args(metadata.iter().map(|it| format!("--header=X-{level}-Meta-{it}")));
        let output = rclone.output().expect("rclone starts");
        assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("UTF-8")
    }

    fn create(&self, container: &str, metadata: &[&str]) {
        self.rclone(&["mkdir", &format!(":swift:{container}")], "Container", metadata);
    }

    fn put(&self, file: &Path, container: &str, object: &str, metadata: &[&str]) {
        let target = format!(":swift:{container}/{object}");
        self.rclone(&["copyto", "--ignore-times", name(file), &target], "Object", metadata);
    }

    /// Returns the response with its headers.
    fn curl(&self, args: &[&str]) -> String {
        let mut curl = Command::new(self.tools.join("curl"));
        curl.env_clear().args(["-qsi", "--cacert", name(&self.certificate)]).args(args);
        String::from_utf8(curl.output().expect("curl starts").stdout).expect("UTF-8")
    }

    fn sign_in(&self, key: &str) -> String {
        let user = format!("-HX-Auth-User: {}", text(&self.file, "BlobAPIUserName"));
        self.curl(&[self.sign_in_url(), &user, &format!("-HX-Auth-Key: {key}")])
    }

    fn send(&self, path: &str, args: &[&str]) -> String {
        let session = self.sign_in(text(&self.file, "BlobAPIKey"));
        let header = |name| session.lines().find_map(|it| it.strip_prefix(name)).expect(name);
        let url = format!("{}/{path}", header("X-Storage-Url: "));
        self.curl(
            &[args, &[&url, &format!("-HX-Auth-Token: {}", header("X-Auth-Token: "))]].concat(),
        )
    }

    /// Repeats the request while the agent is busy, as a controller does.
    #[track_caller]
    fn expect(&self, status: u16, path: &str, args: &[&str]) -> String {
        let mut response = String::new();
        wait_until("an answer other than 503", LIMIT, || {
            response = self.send(path, args);
            status == 503 || !response.starts_with("HTTP/1.1 503")
        });
        assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{path} {args:?}: {response}");
        response
    }
}

#[test]
fn rclone_delivers_a_recording_with_its_bookmark_and_gps_track() {
    let Some(footage) = tool_dir("CUSTOS_FOOTAGE_DIR") else { return };
    let Some(mut site) = Site::start() else { return };
    let (controller, cli) = (&site.controller, site.cluster.cli());
    // rclone compares the content with the Etag.
    let copy = site.scratch.path().join("capabilities.json");
    controller.rclone(&["copyto", ":swift:System/Capabilities.json", name(&copy)], "", &[]);
    assert!(fs::read_to_string(copy).expect("copied").contains(r#""StoreBookmarks":true"#));
    assert!(
        controller
            .expect(200, "System/Categories.json", &[])
            .ends_with(r#"[{"Id":"7","Name":"现场检查"}]"#)
    );

    let empty = site.scratch.text_file("empty", "");
    controller.put(&empty, "System", "1", &["ConnectionId: c+1"]);
    controller.put(
        &empty,
        "Users",
        USER,
        &["Name: %E8%B5%B5%E6%95%8F", "UserID: 110421", "Active: False"],
    );
    controller.put(&empty, "Devices", "B8A44F000042", &["Model: W101"]);
    let position = "TriggerOnLocation: 31.2304%20121.4737%205%201744878600";
    controller.create(
        RECORDING,
        &[TIMES[0], TIMES[1], position, "TriggerOn: Button", "Status: Transferring"],
    );
    let track = json!({"CoordinateEntries": [{"LocationWKT": "POINT(121.4737 31.2304)", "SecondsFromStart": 0}]});
    let marked = ["CategoryID: 7", "Tags: stall:12", "StartTime: 2025-04-17T08:30:02Z"];
    let objects = [
        (footage.join("bikes.mp4"), CLIP, &TIMES[..]),
        (site.scratch.text_file("bookmark", "No licence shown"), BOOKMARK, &marked),
        (site.scratch.text_file("track", &track.to_string()), TRACK, &["FileType: json"]),
    ];
    for (file, object, metadata) in &objects {
        controller.put(file, RECORDING, object, metadata);
    }
    // The answers came after the seals, so the agent is not needed any more.
    site.agent.process.kill9();
    let evidence = site.evidence();
    let [clip, bookmark, track] = objects.each_ref().map(|(file, object, _)| {
        let item =
            evidence.iter().find(|it| it["descriptor"]["file_name"] == *object).expect(object);
        assert_eq!(text(item, "blake3"), blake3::hash(&fs::read(file).expect("read")).to_string());
        assert_eq!(item["details"]["position"], "31.2304,121.4737");
        let it = &item["descriptor"];
        assert_eq!((text(it, "recorder"), &it["officers"]), ("B8A44F000042", &json!(["110421"])));
        assert!(text(it, "source").ends_with(RECORDING));
        it
    });
    assert_eq!((text(clip, "kind"), text(clip, "recording")), ("video", RECORDING));
    assert_eq!(
        [&clip["captured_until"], &track["captured_until"]],
        ["2025-04-17T08:30:10.000Z"; 2]
    );
    assert_eq!(bookmark["captured_at"], "2025-04-17T08:30:02.000Z");
    assert_eq!(
        bookmark["note"],
        "Bookmark. Category: 现场检查. Tags: stall:12. User: 赵敏. Text: No licence shown"
    );

    // The first connection file stays valid, and a repeated request stores nothing.
    site.agent = start_agent(&site.scratch);
    assert!(controller.expect(200, "System/1", &["-I"]).contains("Connectionid: c+1"));
    controller.expect(202, &format!("Users/{USER}"), &["-XPOST", "-HX-Object-Meta-UserID: 110422"]);
    controller.put(&objects[0].0, RECORDING, CLIP, &TIMES);
    for _ in 0..2 {
        controller.expect(204, RECORDING, &["-XPOST", "-HX-Container-Meta-Status: Complete"]);
    }
    assert_eq!(
        controller.rclone(&["lsf", &format!(":swift:{RECORDING}")], "", &[]).lines().count(),
        4
    );
    let evidence = site.evidence();
    assert_eq!(evidence.len(), 4);
    let summary = evidence.iter().find(|it| it["descriptor"]["file_name"] == "recording.json");
    let copy = site.scratch.path().join("recording.json");
    cli.get(text(summary.expect("sealed"), "evidence_id"), &copy);
    let summary: Value = serde_json::from_slice(&fs::read(copy).expect("read")).expect("JSON");
    assert_eq!(
        [&summary["metadata"]["triggeron"], &summary["device"]["model"]],
        ["Button", "W101"]
    );
    assert_eq!(summary["objects"].as_array().map(Vec::len), Some(3));
    wait_until("a search finds all parts", LIMIT, || {
        cli.run_json_lines(&["find", RECORDING]).len() == 4
    });
}

#[test]
fn wrong_requests_store_nothing_and_rejected_content_is_kept() {
    let Some(site) = Site::start() else { return };
    let (controller, clip) = (&site.controller, &format!("{RECORDING}/{CLIP}"));
    assert!(controller.sign_in("wrong").starts_with("HTTP/1.1 401"));
    controller.expect(401, RECORDING, &["-XPUT", "-HX-Auth-Token: 900.00"]);
    controller.expect(404, clip, &["-XPUT"]);
    controller.expect(404, RECORDING, &["-XPOST"]);
    controller.expect(201, RECORDING, &["-XPUT"]);
    controller.expect(202, RECORDING, &["-XPUT"]);
    controller.send(clip, &["-XPUT", "-dhalf", "-HContent-Length: 8", "-m0.5"]);
    controller.expect(422, clip, &["-XPUT", "-dabd", "-HEtag: 900150983cd24fb0d6963f7d28e17f72"]);
    controller.expect(400, clip, &["-XPUT", "-HX-Object-Manifest: parts/1"]);
    controller.expect(400, "Users/1", &["-XPUT", "-dcontent"]);
    controller.expect(404, clip, &["-I"]);
    assert!(site.evidence().is_empty());

    let rejected = "RejectedContent_UnknownTime_1";
    let original = format!("RejectedContentOriginalContainer: {RECORDING}");
    controller.create(rejected, &[&original, "RejectedContentReason: No%20duration"]);
    let clip = &format!("{rejected}/{CLIP}");
    // Names are not unique, so other content replaces nothing.
    for content in ["-done", "-dtwo"] {
        controller.expect(
            201,
            clip,
            &["-XPUT", content, "-HTransfer-Encoding: chunked", "-HX-Object-Meta-StartTime: ?"],
        );
    }
    controller.expect(201, &format!("{rejected}/{BOOKMARK}"), &["-XPUT"]);
    controller.expect(403, clip, &[]);
    controller.expect(403, clip, &["-XDELETE"]);
    let evidence = site.evidence();
    assert_eq!(evidence.len(), 3);
    for descriptor in evidence.iter().map(|it| &it["descriptor"]) {
        assert!(text(descriptor, "note").ends_with("Rejected content: No duration"));
        assert_eq!(descriptor["recorder"], "B8A44F000042");
    }
}

#[test]
fn r5_clips_that_arrive_out_of_order_are_numbered_by_their_times() {
    let Some(site) = Site::start() else { return };
    site.controller.create(RECORDING, &[TIMES[0], "StopTime: 1744878630"]);
    for number in [3, 1, 2] {
        let stop = 1_744_878_600 + 10 * number;
        let [start, stop] = [("Start", stop - 10), ("Stop", stop)]
            .map(|(key, it)| format!("-HX-Object-Meta-{key}Time: {it}"));
        let args = ["-XPUT", &format!("-d{number}"), &start, &stop];
        site.controller.expect(201, &format!("{RECORDING}/{number}.mp4"), &args);
    }
    let evidence = site.cluster.cli().run_json_lines(&["ls"]);
    let numbers = Vec::from_iter(evidence.iter().map(|it| &it["descriptor"]["sequence"]));
    assert_eq!(numbers, [3, 1, 2]);
}

#[test]
fn categories_are_declared_once_there_are_some_and_never_withdrawn() {
    let Some(mut site) = Site::with("") else { return };
    let config = fs::read_to_string(site.scratch.path().join("station.toml")).expect("read");
    for (settings, is_declared) in [("", false), (CATEGORIES, true), ("", true)] {
        site.agent.process.kill9();
        site.scratch.text_file("station.toml", &format!("{config}{settings}"));
        site.agent = start_agent(&site.scratch);
        let file = site.controller.expect(200, "System/Capabilities.json", &[]);
        assert!(file.contains(&format!(r#""ReadCategories":{is_declared}"#)), "{file}");
    }
}

#[test]
#[ignore = "only with --long, because the agent waits for the disks before it gives up"]
fn a_clip_that_the_cluster_has_lost_is_not_confirmed_again() {
    let Some(site) = Site::start() else { return };
    let (controller, clip) = (&site.controller, &format!("{RECORDING}/{CLIP}"));
    controller.create(RECORDING, &[]);
    controller.expect(201, clip, &["-XPUT", "-dabc"]);
    controller.expect(200, clip, &["-I"]);
    (0..6).for_each(|it| remove_disk(&site.cluster.disk_dir(it)));
    controller.expect(503, clip, &["-XPUT", "-dabc"]);
}

#[test]
fn a_clip_that_the_ledger_lacks_is_missing_until_it_is_sent_again() {
    let Some(site) = Site::start() else { return };
    let (controller, clip) = (&site.controller, &format!("{RECORDING}/{CLIP}"));
    controller.create(RECORDING, &[]);
    controller.expect(201, clip, &["-XPUT", "-dabc"]);
    // The agent remembers an ID that the ledger does not know, as after a restore.
    let id = site.cluster.cli().list_ids().remove(0);
    let unknown = format!("{}{}", &id[..id.len() - 1], u8::from(id.ends_with('0')));
    let state = format!("state/axis/containers/{}.json", blake3::hash(RECORDING.as_bytes()));
    let state = site.scratch.path().join(state);
    fs::write(&state, fs::read_to_string(&state).expect("read").replace(&id, &unknown))
        .expect("written");

    let complete = ["-XPOST", "-HX-Container-Meta-Status: Complete"];
    controller.expect(404, clip, &["-I"]);
    assert!(!controller.expect(200, RECORDING, &[]).contains(CLIP));
    controller.expect(503, RECORDING, &complete);
    controller.expect(201, clip, &["-XPUT", "-dabc"]);
    controller.expect(204, RECORDING, &complete);
}

#[test]
#[ignore = "only with --long, because the agent waits for the cluster before it gives up"]
fn nothing_is_acknowledged_without_the_cluster_and_a_seal_outlasts_its_request() {
    let Some(mut site) = Site::start() else { return };
    let (controller, clip) = (&site.controller, &format!("{RECORDING}/{CLIP}"));
    controller.create(RECORDING, &[]);
    site.cluster.daemon.kill9();
    controller.expect(503, clip, &["-XPUT", "-dabc"]);
    controller.expect(404, clip, &["-I"]);
    site.cluster.daemon.restart();
    controller.expect(201, clip, &["-XPUT", "-dabc"]);

    site.cluster.daemon.pause();
    assert_eq!(controller.send(clip, &["-XPUT", "-dother", "-m3"]), "", "the controller hangs up");
    site.cluster.daemon.resume();
    wait_until("the seal", LIMIT, || site.evidence().len() == 2);
    controller.expect(201, clip, &["-XPUT", "-dother"]);
    assert_eq!(site.evidence().len(), 2);
}
