use jiff::tz;
use serde_json::json;

use super::*;

fn times(format: Option<&str>) -> Times {
    Times { zone: tz::offset(8).to_time_zone(), format: format.map(str::to_owned) }
}

fn now() -> Timestamp {
    "2026-04-17T08:00:00Z".parse().expect("a time")
}

fn entries(table: &str, columns: &[&str]) -> Result<Vec<Entry>, String> {
    let columns = columns.iter().map(|it| it.parse()).collect::<Result<Vec<_>, String>>()?;
    let inventory = read(table.as_bytes(), None, &Mapping::new(&columns)?, &times(None), now());
    inventory.map(|it| it.entries).map_err(|it| it.to_string())
}

#[test]
fn columns_are_mapped_joined_or_found_by_their_headings() {
    let table = "Export\nID;Day;Time;Badge;Partner;案号;阶段;flag (Y/N);duration_seconds;location\n\
                 e7;2019/4/17;8:30;0421;NULL;C-1;调查取证;Y;0:01:30;shelf 4\n";
    let columns = [
        "file={id}.mp4",
        "captured_at={Day} {Time}",
        "officers={Badge};{Partner}",
        "note=was {id} in {案号}",
        "important=flag (Y/N)",
        "location=",
    ];
    let entry = entries(table, &columns).expect("valid").remove(0);
    assert_eq!((entry.line, &*entry.file, entry.faults), (3, "e7.mp4", vec![]));
    let expected = json!({
        "captured_at": "2019-04-17T00:30:00.000Z", "captured_until": "2019-04-17T00:31:30.000Z",
        "officers": ["0421"], "case": "C-1", "stage": "investigation", "important": true,
        "note": "was e7 in C-1",
    });
    assert_eq!(Value::Object(entry.fields), expected);
}

#[test]
fn an_invalid_line_stays_an_entry_and_names_its_fault() {
    for (field, value, words) in [
        ("captured_at", "04/05/2019 08:30", "--time-format"),
        ("captured_at", "14:30", "not a valid date"),
        ("captured_at", "2019", "not a valid date"),
        ("officers", "1.10E+17", "rounded"),
        ("case", "#N/A", "error value"),
        ("stage", "later", "initiation"),
        ("md5", "12", "32 hexadecimal digits"),
        ("duration_seconds", "5:12", "not a duration"),
        ("note", "one,two", "has 3 cells"),
    ] {
        let found = entries(&format!("file,{field}\na,{value}\nb,\n"), &[]).expect("a table");
        assert!(found[0].faults[0].contains(words), "{found:?}");
        assert!(found[1].faults.is_empty());
    }
}

#[test]
fn a_duration_that_can_have_thousands_is_not_read_silently() {
    let (table, mapping) =
        (b"file;duration_seconds\na;15,5\nb;1,200\nc;1.200\n", Mapping::new(&[]));
    let found = read(table, None, &mapping.expect("valid"), &times(None), now()).expect("a table");
    assert!(found.entries.iter().map(|it| it.faults.len()).eq([0, 1, 0]));
    assert!(matches!(&found.warnings[..], [only] if only.starts_with("line 4")));
}

#[test]
fn a_time_that_cannot_be_that_of_a_capture_is_not_read_silently() {
    let zone = tz::TimeZone::posix("<+08>-8<+09>,M3.5.0,M10.5.0/3").expect("valid");
    let (times, mapping) = (Times { zone, format: None }, Mapping::new(&[]).expect("valid"));
    for (time, words, is_kept) in [
        ("1899-12-30 00:00:00", "unknown time", false),
        ("1900-01-01", "unknown time", false),
        ("1970-01-01 08:00:00", "unknown time", false),
        ("9999-12-31 00:00", "unknown time", false),
        ("1965-05-01 10:00", "before 1970", true),
        ("2000-01-01 00:03", "lost their time", true),
        ("2038-01-19 03:14:07", "in the future", true),
        ("2025-10-26 02:30", "occurs twice", true),
        ("2025-03-30 02:30", "is skipped", true),
        ("2025-10-26T02:30:00Z", "", true),
        ("2026-01-01 00:00", "", true),
    ] {
        for field in ["captured_at", "captured_until"] {
            let table = format!("file,{field}\na,{time}\n");
            let found = read(table.as_bytes(), None, &mapping, &times, now()).expect("a table");
            let warning = found.warnings.concat();
            assert!(
                warning.contains(words) && warning.is_empty() == words.is_empty(),
                "{time}: {found:?}"
            );
            assert_eq!(found.entries[0].fields.contains_key(field), is_kept, "{time}");
        }
    }
}

#[test]
fn a_mapping_that_does_not_fit_is_rejected() {
    for (columns, words) in [
        (&["officers=Badge"][..], "file: the column is missing"),
        (&["file=Name", "case=Nr"], "\"Nr\": the column is missing"),
        (&["file=Name", "file=Badge"], "given twice"),
        (&["Name=file"], "not a field"),
        (&["file={Name"], "not closed"),
    ] {
        let error = entries("Name,Badge\na,1\n", columns).expect_err(words);
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_time_format_decides_the_order_of_day_and_month() {
    for (format, text) in [
        ("%m/%d/%Y %I:%M %p", "4/5/2019 8:30 PM"),
        ("%d.%m.%y %H:%M %z", "05.04.19 14:30 +0200"),
        ("%s", "1554467400"),
        ("%d/%m/%Y", "2019-04-05 20:30"),
    ] {
        let time = times(Some(format)).parse(text).expect(text).since;
        assert_eq!(time.to_string(), "2019-04-05T12:30:00.000Z", "{text}");
    }
    times(Some("%d/%m/%Y")).parse("5/4/19").expect_err("the year 19");
}

#[test]
fn files_are_found_as_other_machines_name_them() {
    let names =
        FileNames::new("old", ["2019/a.mp4", "2020/a.mp4", "2020/B.MP4", "c.jpg"].into_iter());
    for (name, expected) in [
        ("2019/a.mp4", &[0][..]),
        (r".\2020\A.mp4", &[1]),
        (r"D:\Video\2020\a.mp4", &[1]),
        ("old/c.jpg", &[3]),
        ("b", &[2]),
        ("a.mp4", &[0, 1]),
        ("2019/c.jpg", &[]),
        (r"D:\Video\2021\b.mp4", &[]),
        ("../c.jpg", &[]),
    ] {
        assert_eq!(names.find(name), expected, "{name}");
    }
}

#[test]
fn a_listed_hash_is_compared_with_the_content() {
    let found = entries("file,MD5\na,900150983CD24FB0D6963F7D28E17F72\n", &[]).expect("valid");
    let mismatch = |content: &[u8]| found[0].checksums.mismatch(content).expect("read");
    assert_eq!(mismatch(b"abc"), None);
    assert!(mismatch(b"abd").is_some_and(|it| it.contains("MD5")));
}

#[test]
fn each_field_and_heading_is_documented() {
    let manual = include_str!("../../../../docs/operating/moving-in.md");
    for (field, others) in mapping::FIELDS {
        assert!(manual.contains(&format!("`{field}`")), "{field}");
        assert!(others.split(' ').all(|it| manual.contains(it)), "{others}");
    }
}
