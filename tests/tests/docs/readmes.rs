//! A claim of a README goes stale unnoticed if no page stands behind it, or if only one language
//! is updated. So each feature and limit links to its pages, and to the same ones in both READMEs.

use std::{collections::BTreeSet, fs};

use crate::{links::resolve, markdown};

#[test]
fn both_readmes_base_each_feature_and_limit_on_the_same_pages() {
    for (english, chinese) in [("Known limits", "限制"), ("What it does", "主要功能")] {
        assert_eq!(sources("README.md", english), sources("docs/README.zh-CN.md", chinese));
    }
}

/// Returns the linked pages of each list item below the heading that ends with `heading`.
fn sources(page: &str, heading: &str) -> Vec<BTreeSet<String>> {
    let text = fs::read_to_string(crate::root().join(page)).expect("the page exists");
    let (_, rest) = text.split_once(&format!("{heading}\n\n")).expect("the heading exists");
    let (list, _) = rest.split_once("\n\n").expect("the list ends");
    let pages_of = |item: &str| {
        let links = markdown::links(item);
        assert!(!links.is_empty(), "{page} names no page for: {item}");
        links.iter().filter_map(|(_, link)| resolve(page, link)).map(in_english).collect()
    };
    list.replace("\n ", " ").lines().map(pages_of).collect()
}

/// A translation counts as the page that it translates.
fn in_english(path: String) -> String {
    path.replace("zh-CN/rules", "reference/rules").replace("zh-CN/", "guides/")
}
