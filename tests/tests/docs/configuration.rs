//! Generates `docs/reference/configuration.md`.
//!
//! Keys and meanings are the fields and comments of the types that `custosd` deserializes. Defaults
//! are what `custosd config check` prints. If a default is not a constant, the comment of its field
//! ends with a sentence `Default: ….`

use std::fs;

use toml::Value;

use crate::generated::{check_page, output};

const INTRODUCTION: &str = "\
# Configuration

`custosd run --config FILE` reads one TOML file, whose keys are all listed here.
[`deploy/custosd.toml`](../../deploy/custosd.toml) is an example to start from. The client has a file of its own,
[`client.toml`](../formats/server.md#clienttoml).

- `custosd config check FILE` reports the first problem of a file, or prints it with all defaults.
- An unknown key is an error, and so is a key of a role that the process does not have.
- Relative paths start at the directory of the file.
- A string can take `${NAME}` or `${NAME:-default}` from the environment. Write `$${` for a literal `${`.
- A required key of an optional table is needed only if the file has that table.

## Top level

These keys stand before the first table of the file.
";

/// Has each table that is otherwise not printed, and as few keys as possible.
const SMALLEST_FILE: &str = r#"
roles = ["ledger", "storage", "gateway", "media"]
data_dir = "data"
listen = "127.0.0.1:7400"
key_file = "kek"
disks = [{ path = "disk", cold = "b0" }]
buckets.b0 = { bucket = "shards" }
tls = { ca = "ca.pem", certificate = "node.pem", key = "node.key" }
console = { listen = "127.0.0.1:7480" }
raft = { name = "local", listen = "127.0.0.1:7402" }
checkpoints = {}
backup = { to = "backups" }
alarms = { webhook = "http://127.0.0.1/" }
"#;

#[test]
fn reference_page_has_every_configuration_key() {
    let read = |name| fs::read_to_string(crate::root().join("crates/server/src/config").join(name));
    let source = ["file.rs", "resolved.rs"].map(|name| read(name).expect(name)).concat();
    let mut defaults = smallest_file_with_defaults();
    remove_given(&mut defaults, &Value::Table(SMALLEST_FILE.parse().expect("the file is TOML")));
    let tables = table(&source, &fields(&source, "ConfigFile"), "", Some(&defaults));
    check_page("configuration.md", &format!("{INTRODUCTION}{tables}"));
}

pub(crate) fn smallest_file_with_defaults() -> Value {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    fs::write(&file, SMALLEST_FILE).expect("the file is writable");
    let printed = output(&["custosd", "config", "check", &file.path().to_string_lossy()]);
    Value::Table(printed.parse().expect("the output is TOML"))
}

/// Removes the values that the file has set, because they are no defaults. Tables stay.
fn remove_given(printed: &mut Value, given: &Value) {
    match printed {
        Value::Table(table) => table.retain(|key, value| {
            let Some(given) = given.get(key) else { return true };
            remove_given(value, given);
            value.is_table() || value.get(0).is_some_and(Value::is_table)
        }),
        Value::Array(items) => {
            for (item, given) in items.iter_mut().zip(given.as_array().into_iter().flatten()) {
                remove_given(item, given);
            }
        }
        _ => {}
    }
}

struct Field<'a> {
    name: &'a str,
    rust_type: &'a str,
    comment: String,
    has_serde_default: bool,
}

/// Returns the named fields of a type, or nothing if the formatted `source` does not define it.
fn fields<'a>(source: &'a str, type_name: &str) -> Vec<Field<'a>> {
    let split = |keyword| source.split_once(&format!(" {keyword} {type_name} {{\n"));
    let Some((before, body)) = split("struct").or_else(|| split("enum")) else { return Vec::new() };
    let is_default = |line: &str| line.starts_with("#[serde(") && line.contains("default");
    let all_default = before.lines().rev().take_while(|line| !line.is_empty()).any(is_default);
    let (mut fields, mut above) = (Vec::new(), Vec::<&str>::new());
    for line in body.lines().take_while(|line| *line != "}").map(str::trim) {
        if line.starts_with(['/', '#']) {
            above.push(line);
        } else if let Some((name, rust_type)) = line.split_once(": ") {
            let comment: Vec<_> = above.iter().filter_map(|it| it.strip_prefix("/// ")).collect();
            fields.push(Field {
                name: name.rsplit(' ').next().unwrap_or(name),
                rust_type: rust_type.trim_end_matches(','),
                comment: comment.join(" "),
                has_serde_default: all_default || above.iter().any(|line| is_default(line)),
            });
            above.clear();
        }
    }
    fields
}

/// Describes the keys of a table, and then the tables within it.
fn table(source: &str, keys: &[Field<'_>], prefix: &str, defaults: Option<&Value>) -> String {
    for printed in defaults.and_then(Value::as_table).into_iter().flat_map(|it| it.keys()) {
        assert!(keys.iter().any(|it| it.name == printed), "no field found for {prefix}{printed}");
    }
    let mut rows = "\n| key | default | meaning |\n| --- | --- | --- |\n".to_owned();
    let mut sections = String::new();
    for field in keys {
        let mut key = format!("{prefix}{}", field.name);
        assert!(!field.comment.is_empty(), "the field of the key {key} needs a comment");
        let mut value = defaults.and_then(|it| it.get(field.name));
        let innermost = field.rust_type.trim_end_matches('>').rsplit(['<', ' ']).next();
        let inner = fields(source, innermost.unwrap_or_default());
        if inner.is_empty() {
            rows += &row(&key, field, value);
            continue;
        }
        if field.rust_type.contains("Map<") {
            key += ".NAME";
            value = value.and_then(|it| it.as_table()?.values().next());
        } else if field.rust_type.contains("Vec<") {
            key += "[]";
            value = value.and_then(|it| it.get(0));
        }
        sections += &format!("\n## `{key}`\n\n{}\n", field.comment);
        sections += &table(source, &inner, &format!("{key}."), value);
    }
    rows + &sections
}

fn row(key: &str, field: &Field<'_>, value: Option<&Value>) -> String {
    let (meaning, stated) = field.comment.split_once(" Default: ").unwrap_or((&field.comment, ""));
    let is_option = field.rust_type.starts_with("Option<");
    let default = match value {
        Some(Value::Table(_)) => panic!("the type of the table {key} was not found"),
        _ if !stated.is_empty() => stated.trim_end_matches('.').to_owned(),
        _ if !is_option && !field.has_serde_default => "required".to_owned(),
        Some(value) => format!("`{value}`"),
        None if is_option => "none".to_owned(),
        None => panic!("the default of {key} is not printed; add its table to SMALLEST_FILE"),
    };
    format!("| `{key}` | {default} | {meaning} |\n")
}
