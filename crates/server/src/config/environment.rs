//! Replaces `${NAME}` and `${NAME:-default}` in the strings of a configuration file. `$${` is a
//! literal `${`. The file is parsed first, so a variable cannot add keys, and comments are ignored.

use toml::{Spanned, de::DeValue};

/// Returns the value of an environment variable.
pub(crate) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Expands all strings in a value of the file `text`.
pub(super) fn expand_all(
    value: &mut Spanned<DeValue<'_>>,
    text: &str,
    environment: Environment<'_>,
) -> Result<(), String> {
    let start = value.span().start;
    match value.get_mut() {
        DeValue::String(string) => {
            let line = || text[..start].matches('\n').count() + 1;
            let expanded = expand(string, environment);
            *string = expanded.map_err(|reason| format!("line {}: {reason}", line()))?.into();
            Ok(())
        }
        DeValue::Array(items) => {
            items.iter_mut().try_for_each(|it| expand_all(it, text, environment))
        }
        DeValue::Table(table) => {
            table.iter_mut().try_for_each(|(_, it)| expand_all(it, text, environment))
        }
        _ => Ok(()),
    }
}

fn expand(mut rest: &str, environment: Environment<'_>) -> Result<String, String> {
    let mut expanded = String::new();
    while let Some((before, after)) = rest.split_once("${") {
        expanded.push_str(before);
        if before.ends_with('$') {
            expanded.push('{');
            rest = after;
            continue;
        }
        let (variable, after) = after
            .split_once('}')
            .filter(|(it, _)| !it.contains("${"))
            .ok_or("`${` has no `}`; variables cannot be nested")?;
        let (name, default) =
            variable.split_once(":-").map_or((variable, None), |(a, b)| (a, Some(b)));
        let value = environment(name).filter(|value| !value.is_empty());
        expanded.push_str(value.as_deref().or(default).ok_or_else(|| {
            format!("environment variable {name:?} is not set or empty; set it, or give a default: ${{{name}:-TEXT}}")
        })?);
        rest = after;
    }
    Ok(expanded + rest)
}
