//! What makes a case file complete, as an officer and a custodian see it.

use std::fs;

use custos_core::Timestamp;
use custos_tests::{Agency, Cli, CliRun, Content, DevCluster, DevOptions, Scratch, put_args, text};
use serde_json::{Value, json};

const IN_CASE: &str = "--case C-1 --stage investigation";

/// Returns one second of noise.
pub(crate) fn wav(seed: u64) -> Vec<u8> {
    let format = [16u32, 0x1_0001, 8000, 8000, 0x8_0001].map(u32::to_le_bytes);
    let samples = Content { seed, size: 8000 }.bytes(0..8000);
    let sizes = [8036u32, 8000].map(u32::to_le_bytes);
    [b"RIFF", &sizes[0][..], b"WAVEfmt ", format.as_flattened(), b"data", &sizes[1], &samples]
        .concat()
}

#[track_caller]
fn run(cli: &Cli, line: &str) -> Value {
    cli.run_json(&Vec::from_iter(line.split_whitespace()))
}

#[track_caller]
fn rejected(cli: &Cli, line: &str, rule: &str, field: &str) {
    let run = cli.run(line.split_whitespace().chain(["--json"]));
    run.expect_exit_in(&[2, 3])
        .expect_message(&[&format!(r#""rule":"{rule}""#), &format!(r#""field":"{field}""#)]);
}

/// An agency whose case `C-1` is under investigation.
struct Office {
    agency: Agency,
    cluster: DevCluster,
    scratch: Scratch,
}

impl Office {
    fn open() -> Self {
        let scratch = Scratch::new("case-files");
        let cluster =
            DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
        let agency = Agency::register(&cluster, &scratch);
        agency.create_case("C-1");
        Self { agency, cluster, scratch }
    }

    fn try_put(&self, content: &[u8], options: &str) -> CliRun {
        let file = self.scratch.path().join("upload");
        fs::write(&file, content).expect("written");
        let options = Vec::from_iter(options.split_whitespace().chain(["--again"]));
        self.agency.officer.run(put_args(&file, &options))
    }

    fn put(&self, content: &[u8], options: &str) -> String {
        self.try_put(content, options).receipt().evidence_id
    }

    #[track_caller]
    fn run(&self, line: &str) -> Value {
        run(&self.agency.custodian, line)
    }

    #[track_caller]
    fn shows(&self, line: &str, part: &str) -> bool {
        let run = self.agency.custodian.run(line.split_whitespace());
        String::from_utf8_lossy(&run.expect_exit(0).stdout).contains(part)
    }

    fn lacks(&self, part: &str) -> bool {
        self.shows("case report C-1", part)
    }

    #[track_caller]
    fn finds(&self, options: &str, expected: &[&String]) {
        let args = Vec::from_iter(
            ["find", "--oldest-first"].into_iter().chain(options.split_whitespace()),
        );
        let found = self.agency.custodian.run_json_lines(&args);
        assert_eq!(
            Vec::from_iter(found.iter().map(|it| text(it, "evidence_id"))),
            expected,
            "{options}"
        );
    }
}

#[test]
fn r9_r5_only_a_real_recording_with_all_its_segments_completes_a_stage() {
    let office = Office::open();
    let unreal = [&b""[..], b"a video\n", b"%PDF-1.7\n%\xe2"]
        .map(|it| office.put(it, &format!("--kind video {IN_CASE}")));
    assert!(office.lacks("R9: investigation has no audio-visual"));
    office.run(&format!("evidence reinspect {}", unreal[1]));
    office.finds("--finding no-recording", &unreal.each_ref());

    let segment = |number: u64, more| {
        format!("--kind audio {IN_CASE} --recording R --sequence {number} {more}")
    };
    let second = office.put(&wav(2), &segment(2, ""));
    assert!(!office.lacks("R9:") && office.lacks("recording R: the ends are unknown"));
    assert!(office.shows("recording check R", "the ends are unknown"));
    office
        .try_put(&wav(3), &segment(3, "--last-sequence 2"))
        .expect_message(&["last_sequence", "at least 3"]);
    let third = office.put(&wav(3), &segment(3, "--first-sequence 1 --last-sequence 4"));
    assert!(
        office.lacks(&format!("(missing-start) at segment {second}")) && !office.lacks("unknown")
    );

    // Neither an empty file nor a narrower statement hides the missing end.
    office.put(b"", &segment(4, ""));
    office.put(&wav(1), &segment(1, "--last-sequence 3"));
    office.finds("--finding missing-start,missing-end", &[&third]);
    assert!(office.shows("recording check R", "number 4 is missing at the end"));
    assert_eq!(office.run("stats --period 2000..2999")["figures"]["missing-segments"], 1);

    let auditor = &office.agency.auditor;
    run(auditor, &format!("finding open --evidence {third} --rule R5 --text cut"));
    assert!(office.lacks("open gap (missing-end)"));
    run(auditor, "finding close F1 --reason battery");
    assert!(!office.lacks("R5:"));
    office.put(&wav(5), &segment(5, ""));
    assert!(office.lacks("the end is unknown"));
}

#[test]
fn r3_r4_r8_r33_the_description_is_checked_and_can_be_completed() {
    let office = Office::open();
    let late = ["photo", "document"]
        .map(|it| office.put(b"old", &format!("--kind {it} --captured-at 3d")));
    office.put(b"an old message", "--kind electronic --captured-at 3d");
    office.finds("--finding late-upload", &late.each_ref());

    let [first, second] =
        [1, 2].map(|it| office.put(&wav(it), &format!("--recording R --sequence {it}")));
    office.finds("--finding no-notice", &[&first]);
    office.run(&format!("evidence update {second} --notice-at-ms 300 --reason heard"));
    office.finds("--finding no-notice", &[]);
    assert!(office.shows(&format!("show {second}"), "marked later"));
    assert_eq!(office.run("recording check R")["notice_marked_later"], true);
    office.run(&format!("evidence update {second} --clear notice_at_ms --reason misheard"));
    office.finds("--finding no-notice", &[&first]);

    let beyond = office.put(&wav(3), "--captured-at 1h --notice-at-ms 60000");
    office.finds("--finding no-notice", &[&beyond, &first]);

    let photo = office.put(b"new", &format!("--kind photo {IN_CASE} --present Chen --important"));
    let lacking = || office.run("find --undescribed")["missing_fields"].clone();
    assert_eq!(lacking(), json!(["captured_at", "location", "officers"]));
    office.finds("chen --important", &[&photo]);
    office.run(&format!(
        "evidence update {photo} --position -31.5,121 --officer 110421 --reason added"
    ));
    assert_eq!(lacking(), json!(["captured_at"]));
    office.run(&format!("evidence update {photo} --clear others_present --reason absent"));
    let details = &office.run(&format!("show {photo}"))["details"];
    assert_eq!(
        [&details["position"], &details["others_present"]],
        [&json!("-31.5,121"), &json!([])]
    );
    assert!(office.shows(&format!("log show {photo}"), "Chen"));
}

#[test]
fn r28_a_new_decision_needs_a_new_review() {
    let office = Office::open();
    let Agency { auditor, custodian, developer, .. } = &office.agency;
    let review = || run(auditor, "case legal-review C-1 --opinion lawful --reason sound");
    let decide = |content| {
        office.put(content, "--kind document --document decision --case C-1 --stage review")
    };
    office.run("case move C-1 --to review");
    office.run("case mark-major C-1 --reason hearing");
    review();
    let warnings = [decide(&b"a warning"[..]), decide(b"a warning")];
    assert!(!office.lacks("R28"));
    let fine = decide(b"a fine");
    for id in warnings {
        office.run(&format!("evidence update {id} --clear document --reason hidden"));
    }
    assert!(office.lacks(&format!("R28: the decision {fine} is newer")));
    office.run("case move C-1 --to service");

    run(developer, "policy enable require_complete_case_files");
    rejected(custodian, "case close C-1 --reason paid", "R28", "case");
    // The second time, only the return shows that the case is decided anew.
    for _ in 0..2 {
        office.run("case move C-1 --to review --reason again");
        rejected(custodian, "case move C-1 --to service", "R28", "stage");
        review();
        office.run("case move C-1 --to service");
    }
    assert!(!office.lacks("R28"));
}

#[test]
fn r9_r13_only_the_setting_rejects_the_archiving_that_the_first_release_accepts() {
    let office = Office::open();
    for (stage, name) in [
        ("initiation", "acceptance-record"),
        ("investigation", "on-site-record"),
        ("review", "decision"),
        ("service", "service-receipt"),
        ("archiving", "file-index"),
    ] {
        office.put(
            b"text",
            &format!(
                "--kind document --case C-1 --stage {stage} --document {name} --signed-by Wei"
            ),
        );
    }
    office.put(b"", &format!("--kind video {IN_CASE}"));
    office.run("case close C-1 --reason paid");
    assert_eq!(
        office.run("case archive C-1")["archived_without"][0]["requirement"],
        "audio-visual"
    );

    run(&office.agency.developer, "policy enable require_complete_case_files");
    run(&office.agency.head, "case reopen C-1 --stage service --reason appeal");
    office.run("case close C-1 --reason paid");
    rejected(&office.agency.custodian, "case archive C-1", "R9", "override_reason");
}

#[test]
fn r15_r17_search_has_stage_volume_media_type_and_consent_and_notes_are_counted() {
    let office = Office::open();
    let silent = office.put(&wav(1), IN_CASE);
    let routine = office
        .put(&wav(2), "--routine inspection --media-type audio/X-Wav;rate=8000 --note patrol");
    let notice = "--kind electronic --case C-1 --stage service --recipient 555";
    let [agreed, unasked] =
        ["--consent telephone", ""].map(|it| office.put(b"pay", &format!("{notice} {it}")));
    office.finds("--stage service", &[&agreed, &unasked]);
    office.finds("--consent telephone", &[&agreed]);
    office.finds("--no-consent", &[&unasked]);
    office.finds("--media-type audio/wav", &[&silent]);
    office.finds("--media-type audio/x-wav", &[&routine]);
    office.finds("--media-type audio/*", &[&silent, &routine]);
    office.finds("--volume traffic/inspection", &[&routine]);
    office.finds("--volume traffic/insp", &[]);

    assert_eq!(office.run("stats ls missing-notes --period 2000..2999")["id"], silent);
    office.run(&format!("note add {silent} --text stall"));
    assert_eq!(office.run("stats --period 2000..2999")["figures"]["missing-notes"], 0);
}

#[test]
fn r11_i8_a_custodian_requests_a_release_and_counts_as_none_of_those_who_release() {
    let office = Office::open();
    let Agency { auditor, custodian, head, officer, .. } = &office.agency;
    let is_released = |hold: Value| !hold["released"].is_null();
    office.run("hold place --reason complaint --case C-1");
    rejected(officer, "hold request-release H1 --reason over", "R23", "role");
    assert!(!is_released(run(custodian, "hold request-release H1 --reason over")));
    rejected(custodian, "hold request-release H1 --reason again", "R11", "hold");
    rejected(custodian, "hold release H1 --reason over", "R23", "role");
    assert!(is_released(run(head, "hold release H1 --reason agreed")));
    rejected(custodian, "hold request-release H1 --reason late", "R11", "hold");

    office.run("hold place --reason litigation --case C-1");
    run(custodian, "hold request-release H2 --reason over");
    assert!(!is_released(run(head, "hold release H2 --reason agreed")));
    rejected(head, "hold release H2 --reason again", "I8", "actor");
    rejected(custodian, "hold request-release H2 --reason again", "R11", "hold");
    assert!(is_released(run(auditor, "hold release H2 --reason agreed")));

    run(auditor, "hold place --reason complaint --case C-1");
    rejected(custodian, "hold request-release H3 --reason over", "R11", "actor");
}

#[test]
fn r11_r27_a_hold_is_reviewed_and_a_deadline_runs_from_the_arrival() {
    let office = Office::open();
    let Agency { auditor, custodian, head, officer, .. } = &office.agency;
    let days_until = |record: Value, field| {
        let [now, then] =
            ["changed_at", field].map(|it| text(&record, it).parse::<Timestamp>().expect("a time"));
        ((then.as_millis() - now.as_millis()) as f64 / 86_400_000.0).round() as i64
    };
    office.run("hold place --reason complaint --case C-1 --review-at 2d");
    assert_eq!(days_until(office.run("hold review H1 --reason pending"), "review_at"), 180);
    assert_eq!(
        days_until(office.run("hold review H1 --reason pending --review-at 9d"), "review_at"),
        9
    );
    assert!(office.shows("log show --record hold/H1", "pending"));
    rejected(custodian, "hold review H1 --reason x --review-at 2001-01-01", "R11", "review_at");
    rejected(officer, "hold review H1 --reason x", "R23", "role");
    run(head, "hold release H1 --reason over");
    rejected(custodian, "hold review H1 --reason x", "R11", "hold");
    run(auditor, "hold place --reason complaint --case C-1");
    rejected(custodian, "hold review H2 --reason x", "R11", "actor");

    let apply =
        "grant apply --scope view --case C-1 --purpose hearing --for Wei --relationship party";
    custodian.run(apply.split(' ').chain(["--arrived", "2999"])).expect_exit(2);
    custodian.run(apply.split(' ').chain(["--arrived", "2001"])).expect_exit(2);
    assert!(!office.shows("grant ls", "G1"), "a rejected application is not entered");
    assert_eq!(days_until(office.run(&format!("{apply} --arrived 15d")), "response_due"), 5);
    assert_eq!(days_until(run(head, "grant arrived G1 --at 25d"), "response_due"), -5);
    rejected(custodian, "grant arrived G1 --at 2999", "R27", "arrived_at");
    rejected(officer, "grant arrived G1 --at 1d", "R23", "role");
    run(head, "grant deny G1 --reason secret");
    rejected(custodian, "grant arrived G1 --at 1d", "R18", "grant");
}

#[test]
fn r9_r5_report_and_cover_sheet_name_unknown_content_and_segments_outside_the_case() {
    let office = Office::open();
    let segment = |number: u64, more| {
        format!(
            "--kind audio --recording R --sequence {number} --first-sequence 1 --last-sequence 2 {more}"
        )
    };
    office.put(&wav(1), &segment(1, IN_CASE));
    let last = office.put(&wav(2), &segment(2, ""));
    for content in
        [&Content { seed: 1, size: 9000 }.bytes(0..9000), &vec![0; 99_999], &wav(3)[..99]]
    {
        office.put(content, &format!("--kind audio {IN_CASE}"));
    }
    let package = office.scratch.path().join("package");
    let path = package.display().to_string();
    office.agency.developer.run_json(&["export", "--case", "C-1", "-o", &path]);
    let cover = fs::read_to_string(package.join("cover.html")).expect("written");
    for doubt in ["3 files are damaged or of an unknown format", "1 segment is stored outside"] {
        assert!(office.lacks(doubt) && cover.contains(doubt), "{doubt}");
    }

    let outside = |cli| run(cli, "case report C-1")["recordings"][1]["outside_case"].take();
    let Agency { developer, custodian, .. } = &office.agency;
    run(developer, &format!("evidence classify {last} --to state-secret --reason secret"));
    assert_eq!([developer, custodian].map(outside), [1, 0]);
    run(developer, &format!("evidence assign {last} {IN_CASE}"));
    assert_eq!(outside(developer), 0);
}

#[test]
fn r18_r27_grants_are_shown_as_expired_and_overdue_by_cluster_time() {
    let mut office = Office::open();
    for _ in 0..2 {
        office.run("grant apply --scope view --case C-1 --purpose hearing");
    }
    run(&office.agency.head, "grant approve G1 --reason party");
    assert!(office.shows("grant ls", "approved until") && !office.shows("grant ls", "overdue"));
    office.cluster.restart_ahead(40);
    for cli in [&office.agency.auditor, &office.agency.administrator] {
        run(cli, "cluster clock confirm --reason compared");
    }
    assert!(office.shows("grant ls", "expired at") && office.shows("grant show G1", "expired at"));
    assert!(office.shows("tasks --list grants-pending", "overdue since"));
}
