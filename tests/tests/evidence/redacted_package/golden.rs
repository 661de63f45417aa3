//! A package that was once given to a court keeps its verdicts.

use std::fs;

use custos_core::redaction::{MaskKind, MaskReason};
use custos_tests::{copy_dir, number, text};
use custos_texts::Language;
use custos_verify::{
    bag::Directory,
    key_set::KeySet,
    package::{self, Trusted},
};
use serde_json::{Value, json};

use super::court::{Court, in_repository, tool};

const GOLDEN: &str = "tests/tests/evidence/redacted_package/golden";
const FILES: [&str; 4] = ["keys", "witness.key", "authority.pem", "original.mp4"];

/// Writes it only if it is missing, so that a change of the format cannot be blessed by accident.
pub(super) fn bless(court: &Court) {
    let golden = in_repository(GOLDEN);
    if std::env::var_os("CUSTOS_BLESS").is_some() && fs::create_dir(&golden).is_ok() {
        copy_dir(court.path("package").as_ref(), &golden.join("package"));
        for name in FILES {
            fs::copy(court.path(name), golden.join(name)).expect("copied");
        }
    }
}

fn receive(name: &str) -> Option<Court> {
    let (court, golden) = (Court::new(name)?, in_repository(GOLDEN));
    copy_dir(&golden.join("package"), court.path("package").as_ref());
    for name in FILES {
        fs::copy(golden.join(name), court.path(name)).expect("copied");
    }
    Some(court)
}

#[test]
fn i7_all_verifiers_list_the_released_masks_and_reject_each_change() {
    let Some(court) = receive("redacted-golden") else { return };
    let [package, keys, roots] = ["package", "keys", "authority.pem"].map(|it| court.path(it));
    let report = court.cli.run_json(&["verify", &package, "--keys", &keys, "--tsa-ca", &roots]);
    let second = court.script(&["--json", &package, "--tsa-ca", &roots]);
    let second: Value = serde_json::from_slice(&second.stdout).expect("JSON");
    let copy = &report["redacted_copy"];
    assert_eq!([&report["items"], &second["items"]], [&json!([]); 2]);
    for (name, value) in second["redacted_copy"].as_object().expect("an object") {
        assert_eq!(&copy[name], value, "{name}");
    }
    let times = copy["withheld"].as_array().expect("a list").iter();
    assert_eq!(
        Value::from_iter(times.map(|it| json!([it["start_ms"], it["end_ms"]]))),
        json!([[0, null], [0, 200], [500, 900], [1000, 1100], [1200, 1300], [1800, null]])
    );

    let edit = |name, old, new| {
        let masks = court.read("package/data/masks.json").replacen(old, new, 1);
        court.forge(name, |data| fs::write(data.join("masks.json"), masks).expect("written"))
    };
    let remove = |name, file| court.forge(name, |it| fs::remove_file(it.join(file)).expect(file));
    let write = |name, file| {
        let mut bytes = fs::read(court.path("package/data/redacted-copy.mp4")).expect("read");
        *bytes.last_mut().expect("not empty") ^= 1;
        court.forge(name, |data| fs::write(data.join(file), bytes).expect("written"))
    };
    let only_seal = court.forge("only-seal", |data| {
        let earlier = || fs::read_dir(data.join("earlier")).expect("listed").flatten();
        for path in earlier().map(|it| it.path()) {
            let size = path.file_stem().and_then(|it| it.to_str()?.parse().ok());
            if size > Some(number(copy, "release_index")) {
                fs::remove_file(path).expect("removed");
            }
        }
        assert_eq!(earlier().count(), 3, "the confirmation of the seal remains");
    });
    court.cli.run(["verify", &only_seal, "--keys", &keys, "--tsa-ca", &roots]).expect_exit(5);
    assert_eq!(court.script(&[&only_seal, "--tsa-ca", &roots]).status.code(), Some(1));
    let rows = [
        (package.clone(), Ok("This is a REDACTED COPY, not the original.")),
        (write("bit", "redacted-copy.mp4"), Err("is not the copy that was released")),
        (write("second", "redacted-copy.webm"), Err("does not belong")),
        (edit("reason", "minor", "privacy"), Err("other masks or reasons")),
        (edit("place", "\"x\":8", "\"x\":9"), Err("other masks or reasons")),
        (remove("no-masks", "masks.json"), Err("is missing")),
        (remove("no-copy", "redacted-copy.mp4"), Err("is missing")),
        (only_seal, Err("no checkpoint")),
    ];
    let pages = court.expect(Some(&court.read("witness.key")), &rows);

    let printed = [
        court.cli.run(["verify", &package, "--keys", &keys]).stdout,
        court.script(&[&package]).stdout,
    ];
    let [first, second] = printed.map(|it| String::from_utf8(it).expect("UTF-8"));
    for [english, chinese] in listed() {
        for said in [&first, &second, text(&pages[0], "english")] {
            assert!(said.contains(english), "{english}: {said}");
        }
        assert!(text(&pages[0], "chinese").contains(chinese), "{chinese}: {}", pages[0]);
    }
    assert!(text(&pages[0], "chinese").contains("这是脱敏副本，不是原件"));

    // A program that was written for 0.1.0 takes success to mean sealed evidence.
    let keys = KeySet::parse(&court.read("keys")).expect("a key set");
    let trusted = Trusted { keys, witnesses: Vec::new(), authorities: None };
    let old = package::verify(&Directory(package.as_ref()), &trusted, &mut |_| {}, &mut |_, _| {});
    assert!(old.is_err_and(|it| it.0.contains("redacted copy")));
}

/// Returns texts of the list in English and Chinese. Each verifier has its own table of titles.
pub(super) fn listed() -> Vec<[&'static str; 2]> {
    let mut texts = vec![
        ["0:01.000 to 0:03.000", "0:01.000 至 0:03.000"],
        ["0:00.500 to 0:00.900", "0:00.500 至 0:00.900"],
        ["0:01.800 to the end", "0:01.800 至结尾"],
        ["li.na"; 2],
        ["wu.gang"; 2],
    ];
    let kinds = MaskKind::ALL.iter().map(|kind| format!("mask-kind-{kind}"));
    let ids = kinds.chain(MaskReason::ALL.iter().map(|reason| format!("mask-reason-{reason}")));
    let languages = [Language::ENGLISH, Language::first_of("zh")];
    texts.extend(ids.map(|id| languages.map(|it| it.t(&id))));
    texts
}

#[test]
fn r27_a_court_compares_the_copy_with_the_sealed_original() {
    let Some(court) = receive("redacted-compare") else { return };
    let compare = |copy, original, option, file| {
        let [copy, original, file] = [copy, original, file].map(|it| court.path(it));
        court.cli.run(["--json", "redaction", "compare", &copy, &original, option, &file])
    };
    let (copy, masks) = ("package/data/redacted-copy.mp4", "package/data/masks.json");
    let found = compare("package", "original.mp4", "--keys", "keys").expect_exit(0).json();
    assert_eq!((&found["matches"], &found["frames"]), (&json!(true), &json!(20)));
    assert_eq!(found["redacted_copy"]["redaction"], "RD1");

    let plan: Value = serde_json::from_str(&court.read(masks)).expect("JSON");
    court.scratch.text_file("saved.json", &format!("\u{feff}{plan:#}").replace('\n', "\r\n"));
    let loose = compare(copy, "original.mp4", "--masks", "saved.json").expect_exit(0).json();
    assert_eq!((&loose["matches"], &loose["redacted_copy"]), (&json!(true), &Value::Null));

    let cover = "-vf drawbox=90:40:40:40:black:fill -c:a copy covered.mp4";
    tool(court.scratch.path(), &format!("ffmpeg -v error -i {copy} {cover}"));
    let differs = compare("covered.mp4", "original.mp4", "--masks", masks);
    differs.expect_exit(5).expect_message(&["does NOT match"]);
    let found: Value = serde_json::from_slice(&differs.stdout).expect("JSON");
    assert!(found["matches"] == false && !found["differences"][0].is_null(), "{found}");

    court.forge("changed", |data| fs::write(data.join("masks.json"), "{}").expect("written"));
    for (run, code, words) in [
        (compare("package", copy, "--keys", "keys"), 5, "is NOT the sealed original"),
        (compare("changed", "original.mp4", "--keys", "keys"), 5, "does NOT verify"),
        (compare(copy, "original.mp4", "--keys", "keys"), 5, "use --masks"),
        (compare("package", "original.mp4", "--masks", masks), 2, "needs only --keys"),
        (compare(copy, "original.mp4", "--masks", "keys"), 2, "is not the masks.json"),
        (compare(copy, "keys", "--masks", masks), 2, "cannot be compared"),
    ] {
        run.expect_exit(code).expect_message(&[words]);
    }
}
