//! Each number on the page of limits is a link whose title names its constant.

use std::fs;

#[test]
fn the_page_of_limits_has_the_numbers_of_the_code() {
    let dir = crate::root().join("docs/reference");
    let page = fs::read_to_string(dir.join("limits.md")).expect("the page exists");
    let tables: Vec<_> = page.split("| at most |\n| --- | --- |\n").skip(1).collect();
    assert!(!tables.is_empty(), "the page has no table of numbers");
    for row in tables.iter().flat_map(|it| it.lines().take_while(|line| !line.is_empty())) {
        let (shown, file) = (between(row, "| [", "]("), between(row, "](", " "));
        let constant = format!("const {}:", between(row, "\"", "\""));
        let source = fs::read_to_string(dir.join(file)).expect(file);
        let (_, definition) = source.split_once(&constant).expect(row);
        assert_eq!(number(shown), number(between(definition, "= ", ";")), "{row}");
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(text).0
}

/// Reads `1,024` and `1 TiB` from the page, and `16_384` and `1 << 40` from the code.
fn number(text: &str) -> u64 {
    let text = text.replace([',', '_'], "").replace("TiB", "<< 40");
    let (value, shift) = text.split_once(" << ").unwrap_or((&text, "0"));
    value.parse::<u64>().expect(&text) << shift.parse::<u32>().expect(&text)
}
