//! Plants one fault at a time in a small workspace.

use crate::{Files, guard};

const ENGLISH: &str = "
unit-title = Units
unit-moved = { $unit } is in { $parent }.
unit-choose = { $count ->
    [one] Choose it.
   *[other] Choose them.
}
# Optional: $max
unit-full = { $unit } is full.
unit-empty = Empty
state-open = Open
";
const GERMAN: &str = "
unit-title = Stellen
unit-moved = { $parent } hat { $unit }.
unit-choose = Bitte wählen.
unit-full = { $unit } hat schon { $max }.
unit-empty = Leer
state-open = Offen
";
const RUST: &str = r##"
fn show<'a>(form: &'a Form) {
    // page.t("in-comment")
    let marks = ('"', '\'', ')', "\")", r#"")"#, form.text("unit-field"));
    text!(page.language, "unit-moved", unit, parent = find(a, b),);
}
#[template(source = r#"<p>{{ page.t("unit-empty") }}</p>"#)]
fn fill() {
    let id = match key { "unit-key" => "unit-full", _ => "unit-empty" };
    text!(language, id, unit, max) + page.t(&format!("state-{state}"))
}
mod tests { fn test() { page.t("unit-title"); } }
"##;
const TEMPLATE: &str = r#"
<h1 title="{{ page.t("unit-title") }}">It's {# {{ page.t("in-comment") }} #}</h1>
{% let hint = page.text("unit-choose").with("count", all.len()) %}
"#;

fn faults(changed: &str, from: &str, to: &str) -> Vec<String> {
    let file = |path: &str, text: &str| {
        (path.to_owned(), if path == changed { text.replace(from, to) } else { text.to_owned() })
    };
    let catalogues =
        [("en", ENGLISH), ("de", GERMAN)].map(|(tag, text)| (tag, Files::from([file(tag, text)])));
    guard::faults(&catalogues, &Files::from([file("a.rs", RUST), file("a.html", TEMPLATE)]))
}

#[test]
fn the_guard_finds_each_planted_fault() {
    assert_eq!(faults("", "", ""), [""; 0]);
    for (file, from, to, expected) in [
        ("de", "Leer", "{ Leer", "de: cannot parse"),
        ("de", "Leer", "Leer\nunit-title = Stelle", "unit-title is also in de"),
        ("de", "Leer", "{ unit-none }", "unit-none does not exist"),
        ("de", "Leer", "{ unit-moved }", "unit-empty gets no $parent"),
        ("de", "unit-empty", "unit-void", "de lacks unit-empty"),
        ("de", "unit-empty", "unit-void", "English lacks unit-void"),
        ("de", "{ $parent }", "Sie", "unit-moved lacks $parent"),
        ("en", "# Optional: $max", "", "unit-full gets no $max"),
        ("en", "Units", "{ $count } units", "unit-title takes"),
        ("en", "Open", "Open for { $days }", "state-open is unused"),
        ("a.rs", "empty\") }}", "inline\") }}", "unit-inline does not exist"),
        ("a.rs", "unit-moved", "moved", "moved does not exist"),
        ("a.rs", "unit, parent", "parent", "unit-moved takes"),
        ("a.rs", "unit, parent", "unit, more, parent", "unit-moved takes"),
        ("a.rs", "unit, max", "unit", "unit-full takes"),
        ("a.rs", "_ =>", "1 => \"unit-new\", _ =>", "unit-new does not exist"),
        ("a.rs", "form.text(", "Failure::said(field, ", "unit-field does not exist"),
        ("a.rs", "state-{", "stage-{", "state-open is unused"),
        ("a.html", "unit-title", "Units", "Units does not exist"),
        ("a.html", "page.t(\"unit-title\")", "title", "unit-title is unused"),
        ("a.html", "\"count\"", "\"number\"", "unit-choose takes"),
        ("a.html", ".with(\"count\", all.len())", "", "unit-choose takes"),
        ("a.html", "It's", "部门", "move this to the catalogues"),
    ] {
        let found = faults(file, from, to);
        assert!(found.iter().any(|it| it.contains(expected)), "{expected}: {found:?}");
    }
}
