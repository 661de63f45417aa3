//! Choosing a language, and formatting its texts.

use custos_texts::{Bilingual, Language, text};

#[test]
fn each_folder_is_a_language() {
    let folders = crate::children("crates/texts/locales");
    let folders = folders.iter().filter(|it| crate::in_workspace(it).is_dir());
    assert_eq!(Language::all().count(), folders.count());
    assert_eq!(Language::default().tag(), "en");
    for language in Language::all() {
        assert_eq!(language.tag().parse(), Ok(language));
        assert_eq!(language.short_tag().parse(), Ok(language));
    }
}

#[test]
fn the_first_known_tag_selects_the_nearest_language() {
    for tags in ["zh", "ZH-cn", "zh_CN.UTF-8", "zh-Hans", "qaa, zh-CN;q=0.9, en;q=0.8"] {
        assert_eq!(Language::first_of(tags).short_tag(), "zh", "{tags}");
    }
    for tags in ["", "é,", "*", "C.UTF-8", "zhx", "en-US,zh"] {
        assert_eq!(Language::first_of(tags), Language::ENGLISH, "{tags}");
    }
    assert!("qaa".parse::<Language>().is_err_and(|it| it.contains("is not one of en, ")));
}

#[test]
fn a_number_selects_its_plural() {
    let items = |count: u64| text!(Language::ENGLISH, "grants-item-count", count);
    assert_eq!([0, 1, 2].map(items), ["0 items", "1 item", "2 items"]);
}

#[test]
fn arguments_stay_as_they_were_typed() {
    let numbers = ["007", "+7", "-0", "1.50", "1e3", "4294967295", "18446744073709551615"];
    for warning in numbers.into_iter().chain(["", " a\n", "<b>", "{ $warning }", "{ name-gap"]) {
        let text = text!(Language::ENGLISH, "init-warning", warning);
        assert_eq!(text, format!("WARNING: {warning}"));
    }
}

#[test]
fn a_value_outside_the_glossary_keeps_its_words() {
    let names =
        ["unit-head", "site-plan", "询问笔录", ""].map(|it| Language::first_of("zh").name(it));
    assert_eq!(names, ["部门负责人", "Site plan", "询问笔录", ""]);
}

#[test]
fn a_bilingual_text_has_its_arguments_in_both_languages() {
    let text = Bilingual::text("sheet-span").with("start", 1).with("end", "02");
    assert_eq!(text.to_string(), "1 至 02 1 to 02");
}
