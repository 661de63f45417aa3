use clap::error::{ContextKind, ContextValue};
use custos_core::ErrorKind;
use serde_json::{Value, json};

use crate::{error::CliError, output::OutputFormat, printable};

/// Returns the line that shows an error.
pub(crate) fn line(error: &CliError, format: OutputFormat) -> String {
    match format {
        OutputFormat::Human => format!("custos: {}", printable::message(&error.to_string())),
        OutputFormat::Json => {
            let rule = error.rule().map(|rule| rule.name());
            let mut object = error_object(error.kind(), rule, error.field(), &error.to_string());
            object["error"]["reason"] = json!(error.code().map(|code| code.name()));
            printable::json(&object.to_string())
        }
    }
}

/// Returns a usage error as JSON.
pub(crate) fn usage_json(usage: &clap::Error) -> Value {
    let argument = usage.context().find_map(|(kind, value)| match (kind, value) {
        (ContextKind::InvalidArg, ContextValue::String(text)) => {
            // Without the name of its value: `--bytes` of `--bytes <A-B>`.
            text.split(' ').next().map(|name| name.trim_matches(['<', '>', '.']).to_owned())
        }
        _ => None,
    });
    let message = usage.to_string();
    let message = message.trim_start_matches("error: ").trim_end();
    error_object(ErrorKind::Invalid, None, argument.as_deref(), message)
}

fn error_object(kind: ErrorKind, rule: Option<&str>, field: Option<&str>, message: &str) -> Value {
    json!({"error": {"kind": kind.name(), "rule": rule, "field": field, "message": message}})
}
