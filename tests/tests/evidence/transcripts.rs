//! Real speech through the real engine: from the upload to the search, and to the destruction.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    Agency, Cli, DevCluster, DevOptions, Scratch, number, put_args, text, tool_dir, wait_until,
};
use serde_json::Value;

/// A reading of Jane Austen, in Debian's package `pocketsphinx-testdata`.
const READING: &str =
    "/usr/share/pocketsphinx/test/data/librivox/sense_and_sensibility_01_austen_64kb";
/// The worker gets the processor only when other tests leave it.
const LIMIT: Duration = Duration::from_secs(600);

/// Makes a sound file from a filter graph of ffmpeg, and uploads it.
fn upload(person: &Cli, scratch: &Scratch, name: &str, graph: &str) -> String {
    let (file, mut ffmpeg) = (scratch.path().join(name), Command::new("ffmpeg"));
    ffmpeg.args(["-nostdin", "-v", "error", "-filter_complex", graph]).arg(&file);
    assert!(ffmpeg.status().expect("ffmpeg starts").success());
    person.run(put_args(&file, &[])).receipt().evidence_id
}

fn transcript(cli: &Cli, id: &str) -> Vec<Value> {
    cli.within(LIMIT).run(["derived", "make", id, "transcript", "--wait"]).expect_exit(0);
    cli.run_json_lines(&["transcript", "show", id])
}

fn find(cli: &Cli, args: &[&str]) -> Vec<String> {
    let found = cli.run_json_lines(&[&["find"], args].concat());
    found.iter().map(|it| text(it, "evidence_id").to_owned()).collect()
}

/// Returns the terms of each segment of an index, also those of deleted documents. It returns `None`
/// if the index is being changed, or has a file of another segment.
fn decoded_terms(dir: &Path) -> Option<BTreeSet<Vec<u8>>> {
    let searcher = tantivy::Index::open_in_dir(dir).ok()?.reader().ok()?.searcher();
    let (segments, mut terms) = (searcher.segment_readers(), BTreeSet::new());
    for segment in segments {
        for (field, _) in segment.schema().fields().filter(|it| it.1.is_indexed()) {
            let inverted = segment.inverted_index(field).ok()?;
            let mut stream = inverted.terms().stream().ok()?;
            while let Some((term, _)) = stream.next() {
                terms.insert(term.to_vec());
            }
        }
    }
    let dictionaries =
        files(dir).into_iter().filter(|it| it.extension().is_some_and(|it| it == "term"));
    (dictionaries.count() == segments.len()).then_some(terms)
}

fn files(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).expect("listed").map(|it| it.expect("listed").path());
    paths.flat_map(|it| if it.is_dir() { files(&it) } else { vec![it] }).collect()
}

/// Returns the files that have a text, also within other bytes.
fn files_with(text: &str, paths: &[&Path]) -> String {
    let found = Command::new("grep").env("LC_ALL", "C").args(["-rlsF", text]).args(paths).output();
    String::from_utf8(found.expect("grep starts").stdout).expect("UTF-8")
}

fn shards(agency: &Agency) -> u64 {
    let status = agency.developer.run_json(&["cluster", "status"]);
    let disks = status["nodes"][0]["disks"].as_array().expect("disks");
    disks.iter().filter_map(|disk| disk["report"]["shards"].as_u64()).sum()
}

/// Installs a model, and starts a server whose worker has it in the folder `models`.
fn start(scratch: &Scratch, whisper: &Path, engines: &Path) -> DevCluster {
    let models = scratch.path().join("models").display().to_string();
    let import = ["model", "import", whisper.to_str().expect("UTF-8"), "--dir", &models];
    Cli::new(scratch.path().join("absent.toml"), scratch.path()).run_json(&import);
    let options = DevOptions { profile: "2+1", ..DevOptions::new(scratch) };
    let mut daemon = options.daemon().with_media();
    daemon.environment.push(("CUSTOS_MODELS_DIR", models));
    daemon.environment.push(("CUSTOS_ENGINES_DIR", engines.display().to_string()));
    DevCluster { options, daemon: daemon.spawn().expect_ready() }
}

#[test]
#[ignore = "only with --long, because it converts a further model"]
fn the_tokens_that_a_model_suppresses_are_not_written() {
    let Some(whisper) = tool_dir("CUSTOS_WHISPER_DIR") else { return };
    let Some(engines) = tool_dir("CUSTOS_ENGINES_DIR") else { return };
    let scratch = Scratch::new("transcripts-suppressed");
    let model = scratch.folder("whisper");
    for name in ["config.json", "vocab.json", "model.safetensors"] {
        std::os::unix::fs::symlink(whisper.join(name), model.join(name)).expect("linked");
    }
    let [mut settings, tokens] = ["generation_config.json", "vocab.json"].map(|name| -> Value {
        serde_json::from_slice(&fs::read(whisper.join(name)).expect("read")).expect("JSON")
    });
    // No sound reliably provokes a remark, so a spoken word takes the place of its bracket.
    settings["suppress_tokens"][0] = tokens["Ġnot"].clone();
    fs::write(model.join("generation_config.json"), settings.to_string()).expect("written");
    let cluster = start(&scratch, &model, &engines);
    let custodian = &Agency::register(&cluster, &scratch).custodian;
    let id = upload(custodian, &scratch, "man.wav", &format!("amovie={READING}-0880.wav"));
    let lines = transcript(custodian, &id);
    let heard = text(&lines[0], "text");
    assert!(heard.contains("young man") && !heard.contains(" not "), "{heard}");
}

#[test]
fn recordings_wait_while_the_engine_is_broken_or_the_model_is_gone() {
    let Some(whisper) = tool_dir("CUSTOS_WHISPER_DIR") else { return };
    let Some(installed) = tool_dir("CUSTOS_ENGINES_DIR") else { return };
    let scratch = Scratch::new("transcripts-wait");
    let engines = scratch.folder("engines");
    let install = |from: &Path, name: &str| fs::copy(from, engines.join(name)).expect("copied");
    for name in ["sherpa-onnx-vad", "libonnxruntime.so", "silero_vad.onnx"] {
        install(&installed.join(name), name);
    }
    install(Path::new("/bin/false"), "sherpa-onnx-offline");
    let cluster = start(&scratch, &whisper, &engines);
    let agency = Agency::register(&cluster, &scratch);
    let expect_waiting = |id: &str, problem: &str| {
        wait_until(problem, LIMIT, || {
            let job = agency.custodian.wait_for_job(id, "transcript", &["queued", "failed"]);
            assert!(job["state"] == "queued" && number(&job, "attempts") <= 1, "{job}");
            job["code"] == "no-worker" && text(&job, "detail").contains(problem)
        });
    };

    let first =
        upload(&agency.officer, &scratch, "first.wav", &format!("amovie={READING}-0880.wav"));
    expect_waiting(&first, "sherpa-onnx-offline does not run");
    install(&installed.join("sherpa-onnx-offline"), "repaired");
    fs::rename(engines.join("repaired"), engines.join("sherpa-onnx-offline")).expect("renamed");
    agency.custodian.derive(&first, "transcript");
    wait_until("the officer to find her own words", LIMIT, || {
        find(&agency.officer, &["young man"]) == [&*first]
    });

    fs::remove_dir_all(scratch.path().join("models")).expect("removed");
    let second =
        upload(&agency.officer, &scratch, "second.wav", &format!("amovie={READING}-0930.wav"));
    agency.custodian.run_json(&["derived", "make", &second, "transcript"]);
    expect_waiting(&second, "no speech model");
}

#[test]
fn r15_r19_spoken_words_are_found_by_those_who_may_watch_until_their_item_is_destroyed() {
    let Some(whisper) = tool_dir("CUSTOS_WHISPER_DIR") else { return };
    let Some(engines) = tool_dir("CUSTOS_ENGINES_DIR") else { return };
    let scratch = Scratch::new("transcripts");
    let mut cluster = start(&scratch, &whisper, &engines);
    let data = cluster.options.data_dir.clone();
    let agency = Agency::register(&cluster, &scratch);
    let Agency { custodian, officer, administrator, head, .. } = &agency;
    let upload = |name, graph: &str| upload(custodian, &scratch, name, graph);
    let wait_for = |phrase: &str, id: &str| {
        wait_until(phrase, LIMIT, || find(custodian, &["--spoken", phrase]) == [id])
    };
    let index = data.join("transcript-index");

    // "He was not an ill-disposed young man."
    let kept = upload("kept.wav", &format!("amovie={READING}-0880.wav"));
    assert_eq!(transcript(custodian, &kept).len(), 1);
    wait_for("young man", &kept);
    let kept_terms = decoded_terms(&index).expect("the index is at rest");

    let noise = upload("young.wav", "anoisesrc=d=60:c=pink:r=16000:a=0.5:seed=1,adelay=60s");
    assert_eq!(
        transcript(custodian, &noise),
        [] as [Value; 0],
        "a minute each of silence and noise"
    );
    assert_eq!(find(custodian, &["young"]), [&*noise, &kept]);
    assert_eq!(find(custodian, &["young", "--oldest-first"]), [&*kept, &noise]);
    assert_eq!(find(custodian, &["young", "--no-spoken"]), [&*noise]);

    // The long run has the sentence across the end of the worker's first window.
    let start = custos_testkit::short_or_long(20, 297);
    let doomed = upload("doomed.m4a", &format!("amovie={READING}-0920.wav,adelay={start}s"));
    let heard = transcript(custodian, &doomed);
    wait_for("respectable", &doomed);
    let moment = &custodian.run_json(&["find", "had he married"])["spoken"][0];
    assert!(number(moment, "at_ms").abs_diff(start * 1000) <= 2000, "{moment}");
    // It is the fourth word from the end of a sentence of six seconds.
    let moment = &custodian.run_json(&["find", "respectable"])["spoken"][0];
    assert!(number(moment, "at_ms").abs_diff(start * 1000 + 4300) <= 2000, "{moment}");
    assert!(find(custodian, &["respectable", "--kind", "photo"]).is_empty());

    for person in [officer, administrator] {
        assert!(find(person, &["respectable"]).is_empty());
        for args in
            [&["transcript", "show", &doomed][..], &["transcript", "correct", &doomed, "1", ""]]
        {
            let denied = person.run(args);
            assert!(denied.exit_code != Some(0) && denied.stdout.is_empty(), "{}", denied.stderr);
        }
    }
    let grant = officer.run_json(&[
        "grant",
        "apply",
        "--scope",
        "view",
        "--evidence",
        &kept,
        "--purpose",
        "report",
    ]);
    head.run_json(&["grant", "approve", text(&grant, "id"), "--reason", "own case"]);
    assert_eq!(find(custodian, &["--spoken", "he was"]).len(), 2);
    assert_eq!(find(officer, &["--spoken", "he was", "--limit", "1"]), [&*kept]);

    let corrected =
        custodian.run_json(&["transcript", "correct", &doomed, "1", "respectable 營業執照"]);
    assert_eq!(
        (&corrected["machine_text"], text(&corrected, "corrected_by")),
        (&heard[0]["text"], "li.na")
    );
    wait_for("营业执照", &doomed);
    assert!(decoded_terms(&index).expect("at rest").len() > kept_terms.len());

    // The ledger's files show the name of a file, and would show a word in the same way.
    let stored = [&*data, &cluster.options.log];
    assert_ne!(files_with("doomed.m4a", &stored), "");
    assert_eq!(["respectable", "營業", "营业"].map(|it| files_with(it, &stored)), ["", "", ""]);
    let feed = custodian.run(["--json", "watch", "--once"]).stdout;
    let feed = String::from_utf8_lossy(&feed);
    assert!(feed.contains("doomed.m4a") && !feed.contains("respectable"));

    // Three originals, their transcripts and one correction have three shards each.
    wait_until("all shards to be reported", LIMIT, || shards(&agency) == 7 * 3);
    cluster.restart_ahead(4000);
    agency.confirm_clock();
    agency.approved_disposition(&[&doomed]);
    wait_for("respectable", &doomed);
    cluster.restart_ahead(4008);
    agency.confirm_clock();
    wait_until("the deletion of the original and both its files", LIMIT, || {
        shards(&agency) == 4 * 3
    });
    wait_until("only the kept item's terms", LIMIT, || {
        decoded_terms(&index).as_ref() == Some(&kept_terms)
    });
    assert!(find(custodian, &["respectable"]).is_empty());
    wait_until("the ledger's index", LIMIT, || {
        decoded_terms(&data.join("search")).is_some_and(|it| !it.contains(&b"respect"[..]))
    });

    cluster.daemon.terminate();
    fs::write(index.join("meta.json"), "damaged").expect("written");
    cluster.daemon.restart();
    wait_for("young man", &kept);
    let rebuilt = decoded_terms(&index).expect("at rest");
    assert!(
        rebuilt.len() == kept_terms.len() && rebuilt != kept_terms,
        "the same words, with a new key"
    );
}
