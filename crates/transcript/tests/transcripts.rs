//! The format, corrections, matching, the proposed notice, and the index.

use std::{collections::BTreeSet, fs, path::Path};

use custos_core::{EvidenceId, Timestamp};
use custos_transcript::{
    Correction, Entry, Line, Phrases, Progress, Transcript, TranscriptIndex, Word,
};

const KEY: [u8; 32] = [7; 32];
const PROGRESS: Progress = Progress { log_index: 9, original: EvidenceId([1; 16]) };

/// A slash starts a line. A line takes ten seconds, and a word one.
fn said(text: &str) -> Transcript {
    let line = |(text, start_ms): (&str, u64)| {
        let words = text.split(' ').zip((start_ms..).step_by(1000));
        let words = words.map(|(word, at)| Word(at, format!(" {word}"))).collect();
        Line { start_ms, end_ms: start_ms + 9000, words, correction: None }
    };
    Transcript::new("m".into(), text.split('/').zip((0..).step_by(10_000)).map(line).collect())
}

fn seconds(transcript: &Transcript, phrases: &[&str]) -> Vec<u64> {
    let moments = Phrases::new(phrases).expect("valid").moments(transcript);
    moments.iter().map(|it| it.at_ms / 1000).collect()
}

fn correction(text: &str) -> Correction {
    Correction { text: text.into(), by: "li.na".into(), at: Timestamp::from_millis(1500) }
}

#[test]
fn r15_a_phrase_is_found_at_its_second_in_every_spelling() {
    let transcript =
        said("请 出示 营业，执照/裡面 放著 什麼/the Licences, please/the stall 12 is/closed");
    for (phrases, expected) in [
        (&["營業執照"][..], &[2][..]),
        (&["里面放着什么"], &[10]),
        (&["裏面"], &[10]),
        (&["ＬＩＣＥＮＣＥ"], &[21]),
        (&["is closed"], &[33]),
        (&["the"], &[20, 30]),
        (&["the", "12"], &[30]),
        (&["执照", "stall"], &[2, 31]),
        (&["执照营业"], &[]),
        (&["stall", "absent"], &[]),
    ] {
        assert_eq!(seconds(&transcript, phrases), expected, "{phrases:?}");
    }
    Phrases::new(&["stall", "…"]).expect_err("no word");
}

#[test]
fn a_correction_keeps_the_words_and_times_of_the_machine() {
    let mut transcript = said("a store");
    assert_eq!(transcript.correct(1, correction(" a\nstall")), Ok(true));
    assert_eq!(transcript.correct(1, correction("a stall")), Ok(false));
    assert_eq!(
        [seconds(&transcript, &["stall"]), seconds(&transcript, &["store"])],
        [vec![1], vec![]]
    );
    let stored = concat!(
        r#"{"format":1,"model":"m","lines":[{"start_ms":0,"end_ms":9000,"words":[[0," a"],[1000," store"]],"#,
        r#""correction":{"text":"a stall","by":"li.na","at":"1970-01-01T00:00:01.500Z"}}]}"#
    );
    assert_eq!(String::from_utf8_lossy(&transcript.encode()), stored);
    assert_eq!(Transcript::decode(stored.as_bytes()).expect("format 1"), transcript);
    Transcript::decode(stored.replacen('1', "2", 1).as_bytes()).expect_err("a later format");
    for (line, text, field) in
        [(0, "", "line"), (2, "", "line"), (1, "\0", "text"), (1, &"字".repeat(667), "text")]
    {
        assert_eq!(transcript.correct(line, correction(text)).expect_err(field).field, field);
    }
    assert_eq!(transcript.correct(1, correction("a store")), Ok(true));
    assert_eq!(transcript, said("a store"));
}

#[test]
fn r8_only_an_announcement_is_proposed_as_the_notice() {
    for (text, line) in [
        ("你好/本次执法全程录音录像/请配合", Some(1)),
        ("執法記錄儀已開啟", Some(0)),
        ("你好/我们将对执法过程/录音录相", Some(1)),
        ("Good morning/You are being recorded", Some(1)),
        ("My body-worn camera is on.", Some(0)),
        ("I'm recording this conversation", Some(0)),
        ("现在开始检查/请出示进货记录", None),
        ("你凭什么对我进行录像", None),
        ("全程录像到此结束", None),
        ("Am I being recorded?", None),
        ("You are not being recorded", None),
        ("He has a criminal record", None),
    ] {
        assert_eq!(said(text).notice(), line, "{text}");
    }
}

fn update(index: &TranscriptIndex, entries: impl IntoIterator<Item = (u8, Entry)>) {
    let entries = entries.into_iter().map(|(id, it)| (EvidenceId([id; 16]), it));
    index.update(entries, PROGRESS).expect("updated");
}

fn entry(id: u8, text: &str) -> (u8, Entry) {
    (id, Entry::Transcript(said(text)))
}

fn found(index: &TranscriptIndex, phrase: &str) -> Vec<u8> {
    let found = index.candidates(&Phrases::new(&[phrase]).expect("valid")).expect("searched");
    found.iter().map(|it| it.0[15]).collect()
}

/// Returns all terms, also those of deleted documents. No file may belong to another segment.
fn decoded_terms(dir: &Path) -> BTreeSet<Vec<u8>> {
    let searcher =
        tantivy::Index::open_in_dir(dir).and_then(|it| it.reader()).expect("opened").searcher();
    let (segments, mut terms) = (searcher.segment_readers(), BTreeSet::new());
    for file in fs::read_dir(dir).expect("listed") {
        let name = file.expect("listed").file_name().into_string().expect("UTF-8");
        let is_current = segments.iter().any(|it| name.starts_with(&it.segment_id().uuid_string()));
        assert!(is_current || name.ends_with(".json") || name.ends_with(".lock"), "{name}");
    }
    for segment in segments {
        let field = segment.schema().get_field("terms").expect("a field");
        let inverted = segment.inverted_index(field).expect("decoded");
        let mut stream = inverted.terms().stream().expect("decoded");
        while let Some((term, _)) = stream.next() {
            terms.insert(term.to_vec());
        }
    }
    terms
}

#[test]
fn r19_no_segment_keeps_a_term_of_a_destroyed_item_or_of_its_earlier_versions() {
    let dir = tempfile::tempdir().expect("a directory");
    let index = TranscriptIndex::create(dir.path(), KEY, Vec::new()).expect("created");
    for id in 1..=9 {
        update(&index, [entry(id, "good morning")]);
    }
    let common = decoded_terms(dir.path());
    update(&index, [entry(20, "good quokka"), entry(10, "good morning")]);
    update(&index, [entry(20, "good wombat"), entry(11, "good morning")]);
    assert_eq!(
        ["quokka", "wombat", "wombat good"].map(|it| found(&index, it)),
        [vec![], vec![20], vec![]]
    );
    assert_eq!(decoded_terms(dir.path()).len(), common.len() + 4);

    update(&index, [(20, Entry::Destroyed)]);
    assert_eq!(decoded_terms(dir.path()), common);
    assert_eq!(found(&index, "good"), Vec::from_iter(1..=11));
    update(&index, (1..=11).map(|id| (id, Entry::Destroyed)));
    assert_eq!(decoded_terms(dir.path()), BTreeSet::new());
}

#[test]
fn an_index_opens_only_if_it_is_whole_and_its_key_is_known() {
    let dir = tempfile::tempdir().expect("a directory");
    let create = || TranscriptIndex::create(dir.path(), KEY, vec![5]).expect("created");
    let open = |known| TranscriptIndex::open(dir.path(), |it| (it == [known]).then_some(KEY));
    update(&create(), [entry(1, "营业执照"), (2, Entry::Unread)]);
    let (index, progress) = open(5).expect("opened");
    assert_eq!((found(&index, "執照"), progress), (vec![1], PROGRESS));
    assert_eq!(index.unread().expect("searched"), [EvidenceId([2; 16])]);
    drop(index);
    assert!(open(6).is_err());

    let mut files = fs::read_dir(dir.path()).expect("listed").map(|it| it.expect("listed").path());
    let file = files.find(|it| it.extension().is_some_and(|it| it == "idx")).expect("a segment");
    let mut bytes = fs::read(&file).expect("read");
    bytes[0] ^= 1;
    fs::write(&file, bytes).expect("written");
    assert!(open(5).is_err());
    assert!(found(&create(), "执照").is_empty() && !file.exists());
}

#[test]
fn r15_a_number_is_found_however_it_is_grouped_and_written() {
    let forms = [
        "13824679512",
        "138-2467-9512",
        "138 2467 9512",
        "1382 46 79 512",
        "13,824,679,512",
        "1 3 8 2 4 6 7 9 5 1 2",
        "138.2467/9512",
        "１３８－２４６７，９５１２",
        "幺三八 二四六七 九五幺二",
        "一三八2467九五一二",
        "One three eight two four six seven nine five one two",
    ];
    let dir = tempfile::tempdir().expect("a directory");
    let index = TranscriptIndex::create(dir.path(), KEY, Vec::new()).expect("created");
    update(&index, (0..).zip(forms).map(|(id, text)| entry(id, text)));
    for typed in forms.into_iter().chain(["9512", "8246 79"]) {
        for phrases in [vec![typed], typed.split(' ').collect()] {
            let candidates = index.candidates(&Phrases::new(&phrases).expect("valid"));
            assert_eq!(candidates.expect("searched").len(), forms.len(), "{phrases:?}");
            for text in forms {
                let moments = seconds(&said(&format!("call {text} now")), &phrases);
                assert_eq!(moments.len(), 1, "{phrases:?} in {text}");
            }
        }
    }
    assert!(found(&index, "5138").is_empty(), "only its pairs are spoken");
}

#[test]
fn r15_a_short_number_is_not_found_within_a_longer_one() {
    let transcript = said("stall 312 paid 120/gate 7 phone 13824679512");
    for (phrases, expected) in [
        (&["12"][..], &[][..]),
        (&["stall 31"], &[]),
        (&["13824679513"], &[]),
        (&["120", "312"], &[1]),
        (&["7", "138", "2467", "9512"], &[11]),
    ] {
        assert_eq!(seconds(&transcript, phrases), expected, "{phrases:?}");
    }
}

#[test]
fn an_index_of_whole_numbers_is_refused_so_that_its_gateway_rebuilds_it() {
    let dir = tempfile::tempdir().expect("a directory");
    update(
        &TranscriptIndex::create(dir.path(), KEY, Vec::new()).expect("created"),
        [entry(1, "12")],
    );
    let path = dir.path().join("meta.json");
    let current = fs::read_to_string(&path).expect("read");
    fs::write(&path, current.replace(r#"format\":2"#, r#"format\":1"#)).expect("written");
    assert!(TranscriptIndex::open(dir.path(), |_| Some(KEY)).is_err());
}
