//! A worker in a process of its own brings previews to every gateway, also after either was killed.

use std::{fs, net::SocketAddr, path::Path, process::Command, time::Duration};

use custos_tests::{
    Daemon, DaemonOptions, Member, NodeCluster, Scratch, free_address, is_long, put_args, text,
    tool_dir, wait_until,
};
use serde_json::{Value, json};

const LIMIT: Duration = Duration::from_secs(180);

/// Returns the output of a program, unless it fails.
fn run(dir: &Path, line: &str) -> Option<String> {
    let words = Vec::from_iter(line.split_whitespace());
    let output = Command::new(words[0]).args(&words[1..]).current_dir(dir).output().expect(line);
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

fn add_console(cluster: &mut NodeCluster, gateway: Member) -> SocketAddr {
    let (file, address) = (cluster.config(gateway).file(), free_address());
    let url = format!("http://localhost:{}", address.port());
    let table = toml::to_string(&json!({ "console": { "listen": address, "url": url } }));
    let config = fs::read_to_string(&file).expect("read") + &table.expect("valid TOML");
    fs::write(file, config).expect("written");
    cluster.daemon(gateway).terminate();
    cluster.daemon(gateway).restart();
    address
}

fn start_worker(cluster: &NodeCluster, dir: &Path) -> Daemon {
    let (listen, file) = (free_address(), dir.join("custosd.toml"));
    let gateways =
        [0, 1].map(|it| format!("https://{}", cluster.config(Member::Gateway(it)).listen));
    let config = json!({
        "roles": ["media"],
        "data_dir": "data",
        "listen": listen,
        "tls": cluster.authority.issue_node("worker", &["media"], listen.ip()),
        "media": { "gateways": gateways },
    });
    fs::write(&file, toml::to_string(&config).expect("valid TOML")).expect("written");
    let options = DaemonOptions {
        name: "worker".to_owned(),
        args: vec!["run".into(), "--config".into(), file.into()],
        environment: Vec::new(),
        namespace: None,
        listen,
        log: dir.join("custosd.log"),
    };
    options.with_media().spawn().expect_ready()
}

#[test]
fn each_gateway_previews_any_position_before_the_copy_is_sealed() {
    // ffmpeg and curl are installed with the browsers.
    let Some(_) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("previews");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let consoles = [0, 1].map(|it| add_console(&mut cluster, Member::Gateway(it)));
    cluster.wait_until_whole();
    let mut worker = start_worker(&cluster, &scratch.folder("worker"));

    // The copy of seven hours is 840 times the work of a preview.
    let run = |line: &str| run(scratch.path(), line);
    run("ffmpeg -f lavfi -i color=gray:320x240:r=10:d=20 -c:v mpeg4 -g 200 loop.mp4")
        .expect("made");
    run("ffmpeg -stream_loop 1259 -i loop.mp4 -c copy long.mp4").expect("made");
    let cli = cluster.cli(0);
    let id = cli.run(put_args(&scratch.path().join("long.mp4"), &[])).receipt().evidence_id;
    let link = cli.run_json(&["link", "create", &id, "--purpose", "test"]);
    let secret = text(&link, "url").rsplit('/').nth(1).expect("a secret");
    let curl = |gateway: usize, rest: &str| {
        run(&format!("curl --fail --noproxy * http://{}/links/{secret}/{rest}", consoles[gateway]))
    };
    let expect_preview = |gateway: usize, second: u32| {
        let request = format!("preview?from={second}000 -o preview.mp4");
        wait_until("a preview", LIMIT, || curl(gateway, &request).is_some());
        let times = run("ffprobe -show_entries packet=pts_time -of csv=p=0 preview.mp4");
        let times = times.expect("a video");
        let first = times.lines().next().and_then(|it| it.parse::<f64>().ok());
        assert_eq!((first, times.lines().count()), (Some(second.into()), 300));
    };

    curl(0, "viewing-copy -X POST").expect("requested");
    expect_preview(1, 2700);
    expect_preview(0, 20_000);
    if is_long() {
        cluster.daemon(Member::Gateway(0)).kill9();
        expect_preview(1, 60);
        cluster.daemon(Member::Gateway(0)).restart();
        worker.kill9();
        worker.restart();
        expect_preview(0, 120);
    }
    let copy: Value =
        serde_json::from_str(&curl(1, "viewing-copy").expect("a state")).expect("JSON");
    assert_eq!(copy["state"], "running");

    let links = cli.run_json_lines(&["link", "ls"]);
    cli.run(["link", "revoke", text(&links[0], "id")]).expect_exit(0);
    assert_eq!(curl(1, "preview?from=0"), None);
}
