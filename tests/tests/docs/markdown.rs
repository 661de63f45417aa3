//! Finds the links and anchors of a Markdown page.

use std::collections::BTreeSet;

/// Returns the lines outside fenced code, with their numbers.
fn prose(page: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut in_code = false;
    (1..).zip(page.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        in_code ^= is_fence;
        !in_code && !is_fence
    })
}

/// Returns the line and target of each link and image: inline, in a definition, or in HTML.
pub(crate) fn links(page: &str) -> Vec<(usize, String)> {
    let mut links = Vec::new();
    let mut in_code = false;
    for (number, line) in prose(page) {
        // A code span can continue on the next line, but not in the next paragraph.
        in_code &= !line.is_empty();
        let mut text = line.to_owned();
        text.retain(|it| {
            in_code ^= it == '`';
            !in_code
        });
        let definition = text.starts_with('[').then_some("]: ");
        for start in ["](", "href=\"", "src=\""].into_iter().chain(definition) {
            let targets = text.split(start).skip(1).flat_map(|it| it.split([')', '"', ' ']).next());
            links.extend(targets.map(|target| (number, target.to_owned())));
        }
    }
    links
}

/// Returns the anchors that GitHub gives to the headings.
pub(crate) fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for (_, line) in prose(page).filter(|(_, line)| line.starts_with('#')) {
        let Some(title) = line.trim_start_matches('#').strip_prefix(' ') else { continue };
        let mut first = title.trim().to_lowercase().replace(' ', "-");
        first.retain(|it| it.is_alphanumeric() || "-_".contains(it));
        let (mut anchor, mut repeats) = (first.clone(), 0);
        while !anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{first}-{repeats}");
        }
    }
    anchors
}
