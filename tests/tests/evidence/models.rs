//! `custos model` with a real model, and a mirror of the hub on this machine.

use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    thread,
};

use custos_tests::{Cli, Scratch, tool_dir};

/// The mirror breaks each connection off after this many bytes.
const CONNECTION_BYTES: u64 = 60 << 20;

/// Serves the files of a folder behind a redirect, as the hub does. Returns its URL.
fn mirror(dir: PathBuf) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    thread::spawn(move || listener.incoming().flatten().for_each(|it| drop(respond(&dir, it))));
    url
}

fn respond(dir: &Path, mut stream: TcpStream) -> io::Result<()> {
    let lines = BufReader::new(&stream).lines().map_while(Result::ok);
    let head: Vec<_> = lines.take_while(|it| !it.is_empty()).collect();
    let path = head.first().and_then(|it| it.split(' ').nth(1)).unwrap_or_default();
    let (folder, name) = path.rsplit_once('/').unwrap_or_default();
    let mut begin = |status: &str, length: u64| {
        write!(stream, "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n")
    };
    let Ok(mut file) = File::open(dir.join(name)) else { return begin("404 Not Found", 0) };
    if folder != "/files" {
        return begin(&format!("307 Moved\r\nlocation: /files/{name}"), 0);
    }
    let range = head
        .iter()
        .find_map(|it| it.strip_prefix("range: bytes=")?.strip_suffix('-')?.parse().ok());
    let start = file.seek(SeekFrom::Start(range.unwrap_or(0)))?;
    begin(if range.is_some() { "206 Partial" } else { "200 OK" }, file.metadata()?.len() - start)?;
    io::copy(&mut file.take(CONNECTION_BYTES), &mut stream).map(drop)
}

#[test]
fn a_model_is_fetched_by_its_checksum_and_carried_to_a_machine_without_internet() {
    let Some(whisper) = tool_dir("CUSTOS_WHISPER_DIR") else { return };
    let Some(engines) = tool_dir("CUSTOS_ENGINES_DIR") else { return };
    let scratch = Scratch::new("models");
    let cli = Cli::new(scratch.path().join("absent.toml"), scratch.path());
    let [stick, site, wrong] =
        ["stick", "site", "wrong"].map(|it| scratch.path().join(it).display().to_string());
    let model =
        |dir: &str, args: &[&str]| cli.run([&["--json", "model", "--dir", dir], args].concat());
    let fetch = |hub: &str| model(&stick, &["fetch", "whisper-tiny", "--hub", hub]);
    let [invalid, damaged] = [custos_core::ErrorKind::Invalid, custos_core::ErrorKind::Integrity]
        .map(|it| i32::from(it.exit_code()));

    fs::create_dir(&wrong).expect("created");
    let wrong_hub = mirror(wrong.clone().into());
    fetch(&wrong_hub).expect_message(&["status 404", "custos model import"]);
    fs::write(format!("{wrong}/config.json"), [b' '; 1983]).expect("written");
    fetch(&wrong_hub).expect_exit(damaged).expect_message(&["config.json", "SHA-256"]);
    model(&stick, &["fetch", "whisper-huge"]).expect_exit(invalid);
    assert!(model(&stick, &["ls"]).expect_exit(0).stdout.is_empty());

    let fetched = fetch(&mirror(whisper)).expect_exit(0).json();
    assert_eq!(fetched["name"], "whisper-tiny");
    assert_eq!(fetch(&wrong_hub).expect_exit(0).json(), fetched, "nothing is downloaded again");
    assert_eq!(
        fs::read_dir(&stick).expect("listed").flatten().filter(|it| it.path().is_dir()).count(),
        1
    );
    assert_eq!(model(&site, &["import", &stick]).expect_exit(0).json()["files"], fetched["files"]);
    model(&site, &["import", &engines.display().to_string()]).expect_exit(0);

    model(&site, &["import", &wrong]).expect_exit(invalid).expect_message(&["has no model"]);
    for (file, cause) in
        [("silero_vad.onnx", "no ONNX model"), ("model.safetensors", "no valid safetensors")]
    {
        fs::write(format!("{wrong}/{file}"), "<html>Please sign in</html>").expect("written");
        model(&site, &["import", &wrong]).expect_exit(invalid).expect_message(&[file, cause]);
    }
    let (faces, detector) = (scratch.folder("faces"), engines.join("face_detector.onnx"));
    let import = |path: &std::path::Path| model(&site, &["import", &path.display().to_string()]);
    fs::write(faces.join("a.onnx"), &fs::read(&detector).expect("read")[..9999]).expect("written");
    import(&faces).expect_exit(invalid).expect_message(&["a.onnx", "cut off"]);
    import(&engines.join("silero_vad.onnx")).expect_exit(invalid).expect_message(&["YuNet"]);
    for name in ["a.onnx", "b.onnx"] {
        fs::copy(&detector, faces.join(name)).expect("copied");
    }
    import(&faces).expect_exit(invalid).expect_message(&["several face detectors"]);
    assert_eq!(import(&faces.join("b.onnx")).expect_exit(0).json()["name"], "imported/b");
    fs::write(format!("{stick}/speech/encoder.onnx"), "").expect("written");
    model(&site, &["import", &stick]).expect_exit(damaged).expect_message(&["encoder.onnx"]);
    assert_eq!(model(&site, &["ls"]).expect_exit(0).json_lines().len(), 3, "all models stay");
}
