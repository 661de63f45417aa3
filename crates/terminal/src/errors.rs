//! Errors as JSON, and errors of usage.

use std::{ffi::OsString, io};

use clap::error::{ContextKind, ContextValue};
use custos_core::{ErrorKind, text::printable};
use serde_json::{Value, json};

/// Prints help and version to standard output, and a usage error to standard error.
pub fn print_usage(usage: &clap::Error, arguments: &[OsString]) -> io::Result<()> {
    let is_json = arguments.iter().take_while(|it| *it != "--").any(|it| it == "--json");
    let is_help = usage.kind() == clap::error::ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand;
    let is_disturbing = |it: &OsString| it.to_string_lossy().contains(printable::is_disturbing);
    if usage.use_stderr() && is_json && !is_help {
        eprintln!("{}", printable::json(&usage_json(usage).to_string()));
    } else if usage.use_stderr() && arguments.iter().any(is_disturbing) {
        eprint!("{}", printable::lines(&usage.to_string()));
    } else {
        usage.print()?;
    }
    Ok(())
}

fn usage_json(usage: &clap::Error) -> Value {
    let argument = usage.context().find_map(|(kind, value)| match (kind, value) {
        (ContextKind::InvalidArg, ContextValue::String(text)) => {
            // Without the name of its value: `--bytes` of `--bytes <A-B>`.
            text.split(' ').next().map(|name| name.trim_matches(['<', '>', '.']).to_owned())
        }
        _ => None,
    });
    let message = usage.to_string();
    let message = message.trim_start_matches("error: ").trim_end();
    object(ErrorKind::Invalid, None, argument.as_deref(), message)
}

/// Returns what `--json` prints for an error.
pub fn object(kind: ErrorKind, rule: Option<&str>, field: Option<&str>, message: &str) -> Value {
    json!({"error": {"kind": kind.name(), "rule": rule, "field": field, "message": message}})
}
