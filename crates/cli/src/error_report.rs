use custos_terminal::errors;
use serde_json::json;

use crate::{error::CliError, output::OutputFormat, printable};

/// Returns the line that shows an error.
pub(crate) fn line(error: &CliError, format: OutputFormat) -> String {
    match format {
        OutputFormat::Human => format!("custos: {}", printable::message(&error.to_string())),
        OutputFormat::Json => {
            let rule = error.rule().map(|rule| rule.name());
            let mut object = errors::object(error.kind(), rule, error.field(), &error.to_string());
            object["error"]["reason"] = json!(error.code().map(|code| code.name()));
            printable::json(&object.to_string())
        }
    }
}
