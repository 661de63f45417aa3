//! Each link within the repository leads to a file and a heading, and each image is used.
//! Links to other sites are not followed, so that the test needs no network.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    process::Command,
};

use crate::markdown;

const IMAGES: [&str; 6] = [".gif", ".jpeg", ".jpg", ".png", ".svg", ".webp"];

/// All files by their path in the repository. Only Markdown files have their text.
type Files<'a> = BTreeMap<&'a str, String>;

#[test]
fn all_links_resolve_and_all_images_are_used() {
    let mut git = Command::new("git");
    git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let listed = git.current_dir(crate::root()).output().expect("git starts");
    let names = String::from_utf8_lossy(&listed.stdout);
    let text = |name: &str| match name.ends_with(".md") {
        true => fs::read_to_string(crate::root().join(name)).expect(name),
        false => String::new(),
    };
    let existing = names.split('\0').filter(|name| crate::root().join(name).is_file());
    let files: Files<'_> = existing.map(|name| (name, text(name))).collect();
    assert!(files.contains_key("README.md"), "{}", String::from_utf8_lossy(&listed.stderr));
    let problems = problems(&files);
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

#[test]
fn broken_links_and_unused_images_are_reported() {
    let page = "\
# The `a.b` key, 密钥
[ok](#the-ab-key-密钥) [ok](../README.md#twice-1) [ok](../docs/) ![ok](used.png \"title\")
[ok](https://example.org/x) `[code](no.md)` `code on
two lines` [`bad`](gone.md) [bad](../README.md#twice-2)
```sh
# comment [code](no.md)
```
[bad](#comment) <img src=\"../../README.md\">
[bad]: ../doc";
    let files = [
        ("README.md", "# Twice\n## Twice"),
        ("docs/a.md", page),
        ("docs/unused.png", ""),
        ("docs/used.png", ""),
    ];
    assert_eq!(
        problems(&files.map(|(name, text)| (name, text.to_owned())).into()),
        [
            "docs/a.md:4: gone.md: no such file",
            "docs/a.md:4: ../README.md#twice-2: no such heading",
            "docs/a.md:8: #comment: no such heading",
            "docs/a.md:8: ../../README.md: no such file",
            "docs/a.md:9: ../doc: no such file",
            "docs/unused.png: no page uses this image",
        ]
    );
}

fn problems(files: &Files<'_>) -> Vec<String> {
    let anchors: BTreeMap<_, _> =
        files.iter().map(|(name, text)| (*name, markdown::anchors(text))).collect();
    let exists = |path: &String| {
        files.contains_key(path.as_str()) || files.keys().any(|it| Path::new(it).starts_with(path))
    };
    let (mut problems, mut used) = (Vec::new(), BTreeSet::new());
    for (page, text) in files {
        for (line, link) in markdown::links(text) {
            if ["http://", "https://", "mailto:"].iter().any(|it| link.starts_with(it)) {
                continue;
            }
            let (path, anchor) = link.split_once('#').unwrap_or((&link, ""));
            let Some(target) = resolve(page, path).filter(exists) else {
                problems.push(format!("{page}:{line}: {link}: no such file"));
                continue;
            };
            let has_anchor = anchors.get(target.as_str()).is_some_and(|it| it.contains(anchor));
            if !anchor.is_empty() && !has_anchor {
                problems.push(format!("{page}:{line}: {link}: no such heading"));
            }
            used.insert(target);
        }
    }
    let is_image = |it: &str| it.starts_with("docs/") && IMAGES.iter().any(|end| it.ends_with(end));
    let unused = files.keys().filter(|name| is_image(name) && !used.contains(**name));
    problems.extend(unused.map(|name| format!("{name}: no page uses this image")));
    problems
}

/// Returns where a relative path on a page leads, or `None` if it leaves the repository.
pub(crate) fn resolve(page: &str, path: &str) -> Option<String> {
    let mut parts: Vec<_> = page.split('/').collect();
    if !path.is_empty() {
        parts.pop();
    }
    for part in path.split_terminator('/').filter(|part| *part != ".") {
        match part {
            "" => return None,
            ".." => _ = parts.pop()?,
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}
