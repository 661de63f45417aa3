//! The verifiers stand alone, so they have their own copies of the names.

use custos_texts::Language;

use crate::read;

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    text.split_once(start).and_then(|it| it.1.split_once(end)).expect(start).0
}

#[test]
fn the_verifier_in_the_browser_has_the_words_of_the_glossary() {
    let page = read("docs/verifiers/verify.html");
    let codes = between(&page, "const CODES = new Map(`", "`").split_whitespace();
    let mut words = Vec::from_iter(codes.filter_map(|it| it.split_once('=')));
    for table in ["ACTIONS", "KINDS", "STAGES", "CLASSES"] {
        let lists = between(&page, &format!("const {table} = names("), ");");
        let lists = Vec::from_iter(lists.split(['`', '\'']));
        words.extend(lists[1].split(',').zip(lists[3].split(',')));
    }
    let (chinese, mut compared) = (Language::first_of("zh-CN"), 0);
    for (value, word) in words {
        let value = value.trim().replace(' ', "-");
        let ids = [format!("name-{value}"), format!("sheet-name-{value}")];
        let names = Vec::from_iter(ids.iter().filter(|id| chinese.has(id)).map(|id| chinese.t(id)));
        if !names.is_empty() {
            assert!(names.contains(&word.trim()), "{value} is {word}, and not {names:?}");
            compared += 1;
        }
    }
    assert!(compared > 140, "only {compared} words were found");
}

#[test]
fn each_action_and_field_on_a_cover_sheet_has_a_name() {
    let source = read("crates/verify/src/names.rs");
    for table in ["ACTIONS", "DESCRIPTOR_FIELDS"] {
        let list = between(&source, &format!("const {table}: &str = \""), "\"").replace('\\', "");
        for value in list.split_whitespace() {
            assert!(Language::ENGLISH.has(&format!("name-{value}")), "{value}");
        }
    }
}
