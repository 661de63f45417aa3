//! Makes a manual page of each `--help`, so that the two cannot differ.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::{VERSION, write_file};
use crate::process;

/// An option or command is indented by at most this; its description by more.
const TERM_INDENT_MAX: usize = 6;

/// Writes the pages of a command, such as `["custos", "hold"]`, and of all commands below it.
pub(super) fn write(program: &Path, words: &[&str], directory: &Path) -> Result<()> {
    // The help shows the values of environment variables.
    let mut command = Command::new(program);
    let help = process::stdout_of(command.args(&words[1..]).arg("--help").env_clear())?;
    let (page, commands) = render(words, &help);
    write_file(&directory.join(format!("{}.1", words.join("-"))), page)?;
    commands.into_iter().try_for_each(|it| write(program, &[words, &[it]].concat(), directory))
}

/// Returns the page, and the commands that the help lists.
fn render<'a>(words: &[&str], help: &'a str) -> (String, Vec<&'a str>) {
    let name = words.join("-");
    let (about, rest) = help.split_once("Usage: ").unwrap_or((help, ""));
    let (summary, description) = about.split_once("\n\n").unwrap_or((about, ""));
    let (usage, rest) = rest.split_once("\n\n").unwrap_or((rest, ""));
    let mut page = vec![
        format!(".TH {} 1 \"\" \"Custos {VERSION}\"\n.nh\n.ad l", name.to_uppercase()),
        format!(".SH NAME\n{name} \\- {}\n.SH SYNOPSIS", escaped(&summary.replace('\n', " "))),
    ];
    page.extend(usage.lines().map(|line| format!("{}\n.br", escaped(line.trim()))));
    let (mut section, mut commands) = ("", Vec::new());
    let mut lines = description.lines().chain(rest.lines()).peekable();
    let mut is_list = false;
    while let Some(line) = lines.next() {
        let begins_list = begins_list(line, lines.peek().unwrap_or(&""));
        let text = line.trim();
        let indent = line.len() - line.trim_start().len();
        if text.is_empty() {
            page.push(".sp".into());
        } else if indent == 0 && (begins_list || text == "Examples:") {
            (section, is_list) = (text, begins_list);
            begin(&mut page, format!(".SH {}", text.trim_end_matches(':').to_uppercase()));
        } else if indent == 0 {
            is_list = false;
            if section != "DESCRIPTION" && section != "NOTES" {
                section = if section.is_empty() { "DESCRIPTION" } else { "NOTES" };
                begin(&mut page, format!(".SH {section}"));
            }
            page.push(escaped(text));
        } else if !is_list {
            page.push(format!(".nf\n{}\n.fi", escaped(line)));
        } else if indent > TERM_INDENT_MAX || (indent > 2 && !text.starts_with('-')) {
            page.push(escaped(text));
        } else {
            let (term, meaning) = text.split_once("  ").unwrap_or((text, ""));
            begin(&mut page, format!(".TP\n\\fB{}\\fR", escaped(term)));
            page.extend((!meaning.is_empty()).then(|| escaped(meaning.trim())));
            if section.starts_with("Commands") && term != "help" {
                commands.push(term);
            }
        }
    }
    let above = (1..words.len()).map(|count| words[..count].join("-"));
    let related = above.chain(commands.iter().map(|it| format!("{name}-{it}")));
    let related: Vec<_> = related.map(|it| format!(".BR {} (1)", escaped(&it))).collect();
    begin(&mut page, format!(".SH SEE ALSO\n{}\n", related.join(",\n")));
    (page.join("\n"), commands)
}

fn begins_list(heading: &str, next_line: &str) -> bool {
    heading.ends_with(':')
        && (heading.starts_with("Commands") || next_line.trim().starts_with(['-', '<', '[']))
}

/// Adds a request that leaves space above it by itself.
fn begin(page: &mut Vec<String>, request: String) {
    page.pop_if(|last| last == ".sp");
    page.push(request);
}

fn escaped(line: &str) -> String {
    let mut text = String::from(if line.starts_with('.') { "\\&" } else { "" });
    for character in line.chars() {
        match character {
            '\\' => text.push_str("\\e"),
            '-' => text.push_str("\\-"),
            '\'' => text.push_str("\\(aq"),
            '`' => text.push_str("\\(ga"),
            _ if character.is_ascii() => text.push(character),
            _ => text.push_str(&format!("\\[u{:04X}]", u32::from(character))),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_help_becomes_a_page_with_its_commands() {
        let help = "Keep holds\n\nUsage: custos hold <COMMAND>\n\nCommands:\n  ls    List all\n        \
            holds\n  help  Print help\n\nOptions:\n      --why <TEXT>\n          .txt or C:\\…\n\n\
            Examples:\n  custos hold ls\n\nIt's logged.\n";
        let (page, commands) = render(&["custos", "hold"], help);
        assert_eq!(commands, ["ls"]);
        for part in [
            ".SH NAME\ncustos-hold \\- Keep holds\n.SH SYNOPSIS\ncustos hold <COMMAND>\n",
            ".SH COMMANDS\n.TP\n\\fBls\\fR\nList all\nholds\n",
            ".TP\n\\fB\\-\\-why <TEXT>\\fR\n\\&.txt or C:\\e\\[u2026]\n.SH EXAMPLES\n",
            ".nf\n  custos hold ls\n.fi\n.SH NOTES\nIt\\(aqs logged.\n",
            ".BR custos (1),\n.BR custos\\-hold\\-ls (1)\n",
        ] {
            assert!(page.contains(part), "{part}\n{page}");
        }
    }
}
