//! A program can build or match the exhaustive types of the libraries, so a new field or variant
//! stops it from compiling. `tests/release/rust-types.txt` lists the released ones. The same holds
//! for the structs, enums and server traits that `custos-wire` generates from protobuf files.

use std::{collections::BTreeSet, env, fs, path::Path};

/// `custos-gateway-client` and the crates that it re-exports.
const CRATES: [&str; 4] = ["client", "core", "verify", "wire"];
/// The generated modules of `custos-wire`, with the folder and the ending of their files.
const GENERATED: [(&str, &str, &str); 2] = [
    ("v1", "../proto/custos/v1", ".proto"),
    ("internal_v1", "../proto/custos/internal/v1", "_service.proto"),
];
const RELEASED: &str = "release/rust-types.txt";

/// Returns one line for each exhaustive public type of formatted source code: its name, its variants
/// and all their fields.
fn types_of(source: &str) -> Vec<String> {
    let mut lines = source.lines().map(|line| line.split("//").next().unwrap_or_default());
    let (mut types, mut can_grow, mut is_in_macro) = (Vec::new(), false, false);
    // Macros in files that use protobuf messages name types without declaring them.
    let only_converts = source.contains("v1::");
    while let Some(line) = lines.next() {
        let text = line.trim();
        can_grow |= ["#[non_exhaustive]", "#[doc(hidden)]"].contains(&text);
        let head = text.strip_prefix("pub struct ").or(text.strip_prefix("pub enum "));
        // Macros declare commands and enums with names, without a keyword.
        if line.starts_with(|it| it != ' ') {
            is_in_macro = line.ends_with("! {") || line.ends_with("!(");
        }
        let declared = line.strip_prefix("    ").filter(|it| it.starts_with(char::is_uppercase));
        let head = head.or(declared.filter(|_| is_in_macro && !only_converts));
        if let Some(head) = head.filter(|it| it.ends_with('{') && !it.starts_with('$')) {
            let end = format!("{}}}", &line[..line.len() - line.trim_start().len()]);
            let body = lines.by_ref().take_while(|it| !it.starts_with(&end)).map(str::trim);
            let members: Vec<_> = body.filter(|it| is_member(it)).collect();
            can_grow |=
                text.starts_with("pub struct") && members.iter().any(|it| !it.starts_with("pub "));
            if !can_grow {
                let names: Vec<_> = members.into_iter().flat_map(names_of).collect();
                types.push(format!("{}: {}", first_word(head), names.join(" ")));
            }
        }
        can_grow &= text.starts_with('#');
    }
    types
}

fn is_member(line: &str) -> bool {
    line.starts_with(char::is_alphabetic) && line.ends_with([',', '{'])
}

fn names_of(member: &str) -> impl Iterator<Item = &str> {
    let mut words = member.trim_start_matches("pub ").split(' ');
    words.next().into_iter().chain(words.filter(|it| it.ends_with(':'))).map(first_word)
}

fn first_word(text: &str) -> &str {
    text.split(|it: char| !it.is_alphanumeric() && it != '_').next().unwrap_or_default()
}

fn types_below(path: &Path) -> Vec<String> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|it| types_below(&it.expect("listed").path())).collect(),
        Err(_) => types_of(&String::from_utf8_lossy(&fs::read(path).expect("read"))),
    }
}

/// Returns one line for each message, enum and service of a formatted protobuf file, with the names
/// of its fields, values or methods.
fn declarations_of(schema: &str) -> Vec<String> {
    let mut declarations = Vec::<String>::new();
    for line in schema.lines().map(|line| line.split("//").next().unwrap_or_default()) {
        let is_inner = line.starts_with(' ');
        let member = match Vec::from_iter(line.split_whitespace())[..] {
            ["message" | "enum" | "service", name, ..] if !is_inner => {
                declarations.push(format!("{name}:"));
                None
            }
            ["rpc" | "oneof", name, ..] => Some(first_word(name)),
            ["option", ..] => None,
            _ => line.split_once(" = ").and_then(|it| it.0.rsplit(' ').next()),
        };
        if let Some((member, declaration)) = member.zip(declarations.last_mut()) {
            *declaration += &format!(" {member}");
        }
    }
    declarations
}

#[test]
fn released_rust_types_keep_their_fields_and_variants() {
    let mut current = BTreeSet::new();
    for name in CRATES {
        let types = types_below(&Path::new("../crates").join(name).join("src"));
        current.extend(types.iter().map(|it| format!("{name} {it}\n")));
    }
    for (module, folder, ending) in GENERATED {
        let paths = fs::read_dir(folder).expect("exists").map(|it| it.expect("listed").path());
        for path in paths.filter(|it| it.to_string_lossy().ends_with(ending)) {
            let types = declarations_of(&fs::read_to_string(path).expect("read"));
            current.extend(types.iter().map(|it| format!("wire {module}::{it}\n")));
        }
    }
    let released = fs::read_to_string(RELEASED).expect("read");
    let changed: String =
        released.split_inclusive('\n').filter(|it| !current.contains(*it)).collect();
    assert!(changed.is_empty(), "add a type or a service instead of changing these:\n{changed}");
    if env::var_os("CUSTOS_RELEASE").is_some() {
        fs::write(RELEASED, String::from_iter(current)).expect("written");
    }
}

#[test]
fn only_types_that_cannot_grow_are_listed() {
    let source = "pub struct A {\n    /// Text,\n    pub a: u8,\n}\n\
                  #[non_exhaustive]\npub struct B {\n    pub b: u8,\n}\n\
                  pub struct C {\n    c: u8,\n}\n\
                  pub enum D {\n    E { e: u8 },\n    F(u8),\n}\n\
                  named! {\n    G {\n        H = \"h\",\n    }\n}\n";
    assert_eq!(types_of(source), ["A: a", "D: E e F", "G: H"]);
}

#[test]
fn generated_types_are_listed_with_their_fields_values_and_methods() {
    let schema = "syntax = \"proto3\";\nservice S {\n  rpc Get(A) returns (B);\n}\nmessage A {}\n\
                  message B {\n  // x = 1\n  map<string, A> c = 1;\n  oneof d {\n    A e = 2;\n  }\n}\n\
                  enum F {\n  F_G = 0;\n}\n";
    assert_eq!(declarations_of(schema), ["S: Get", "A:", "B: c d e", "F: F_G"]);
}
