//! Generates `docs/reference/commands.md` from the `--help` of every command.

use std::collections::BTreeSet;

use crate::generated::{check_page, output};

const INTRODUCTION: &str = "\
# Commands

This page has the `--help` of every command of the client, [`custos`](#custos), and of the server,
[`custosd`](#custosd). The options that all commands share are listed once, under `custos`. Examples and
notes that related commands share stand with the first of them.

## Exit codes

These are the exit codes of `custos`. Those of the server stand under [`custosd`](#custosd).

| code | meaning |
| --- | --- |
| 0 | success |
| 1 | internal error |
| 2 | invalid usage or an invalid value; the message names the field |
| 3 | rejected by a rule, or permission denied; the message names the rule. From `custos verify`: a [time-stamp cannot be checked](../proof.md#time-stamps-that-cannot-be-checked) |
| 4 | not found |
| 5 | content could not be verified; no wrong bytes were returned |
| 6 | unavailable, or the outcome is unknown; before you repeat a command that creates a record, check if it exists |
| 130 | interrupted with Ctrl-C |
";

#[test]
fn reference_page_has_every_command() {
    let mut page = INTRODUCTION.to_owned();
    for program in ["custos", "custosd"] {
        page += &section(&[program], &mut BTreeSet::new());
    }
    for nested in ["custos cluster backup verify", "custosd config check"] {
        assert!(page.contains(&format!("# {nested}\n")), "the help does not lead to `{nested}`");
    }
    check_page("commands.md", &page);
}

/// Describes a command and those below it. `shown` has the notes of related commands.
fn section(words: &[&str], shown: &mut BTreeSet<String>) -> String {
    if words.len() <= 2 {
        shown.clear();
    }
    let blocks = blocks(&output(&[words, &["--help"]].concat()));
    let (about, blocks) = blocks.split_first().expect("help is not empty");
    let (mut tables, mut verbatim, mut below) = (String::new(), Vec::new(), Vec::new());
    for block in blocks {
        let (heading, list) = block.split_once(":\n").unwrap_or_default();
        if heading == "Commands" || heading.starts_with("Commands for ") {
            tables += &format!("\n| {heading} | |\n| --- | --- |\n");
            for (name, about) in subcommands(list) {
                tables += &format!("| [`{name}`](#{}-{name}) | {about} |\n", words.join("-"));
                below.push(name);
            }
        } else if heading != "Options of every command" && block != "Options:" {
            let has_arguments = list.trim_start().starts_with(['-', '<', '[']);
            if has_arguments || shown.insert(block.clone()) {
                verbatim.push(block.as_str());
            }
        }
    }
    let mut text = format!(
        "\n{} {}\n\n{}.\n{tables}\n```text\n{}\n```\n",
        "#".repeat(words.len() + 1),
        words.join(" "),
        about.trim_end_matches('.'),
        verbatim.join("\n\n"),
    );
    for name in below {
        text += &section(&[words, &[name]].concat(), shown);
    }
    text
}

/// Splits help before each line that follows an empty one and is not indented. Omits `--help`.
fn blocks(help: &str) -> Vec<String> {
    let is_help = |line: &str| line.starts_with("-h, --help") || line.starts_with("Print help");
    let mut blocks: Vec<String> = Vec::new();
    for line in help.lines().map(str::trim_end).filter(|line| !is_help(line.trim_start())) {
        let continues = line.is_empty() || line.starts_with(' ');
        match blocks.last_mut() {
            Some(block) if continues || !block.ends_with('\n') => *block += &format!("\n{line}"),
            _ => blocks.push(line.to_owned()),
        }
    }
    blocks.iter().map(|block| block.trim_end().to_owned()).collect()
}

/// Returns the names and descriptions in a list of commands, except `help`.
fn subcommands(list: &str) -> Vec<(&str, String)> {
    let mut commands: Vec<(&str, String)> = Vec::new();
    for line in list.lines() {
        match commands.last_mut() {
            Some((_, about)) if line.starts_with("   ") => *about += &format!(" {}", line.trim()),
            _ => {
                let (name, about) = line.trim().split_once(' ').expect("a described command");
                commands.push((name, about.trim().to_owned()));
            }
        }
    }
    commands.retain(|(name, _)| *name != "help");
    commands
}
