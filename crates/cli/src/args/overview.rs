//! The list of commands in `custos --help`, grouped by who uses them.

use std::any::TypeId;

use clap::{Arg, Command, CommandFactory};
use custos_core::EvidenceId;

use super::Cli;

/// The main users of each command. The ledger decides who may run it.
const GROUPS: [(&str, &str); 7] = [
    (
        "everybody",
        "login logout tasks find ls show get derived transcript note grant approve completions",
    ),
    ("stations and other programs", "put receipt link watch"),
    (
        "custodians",
        "case evidence dispatch recording volume hold retention dispose redaction export package media-copy",
    ),
    ("reviewers and unit heads", "sample review finding stats assessment"),
    ("courts and auditors", "verify log witness"),
    ("administrators of the agency", "unit person recorder station import policy key change"),
    (
        "administrators of the cluster",
        "cluster ledger node disk repair scrub damage ca kek recovery model",
    ),
];

/// Returns the definition of the command line. Clap has only one heading for commands, so the
/// groups are part of the template of the help.
pub(crate) fn definition() -> Command {
    let custos = Cli::command();
    let (header, literal) = (custos.get_styles().get_header(), custos.get_styles().get_literal());
    let width = custos.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or_default();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (users, names) in GROUPS {
        template += &format!("\n{header}Commands for {users}:{header:#}\n");
        for command in names.split(' ').filter_map(|name| custos.find_subcommand(name)) {
            let (name, about) =
                (command.get_name(), command.get_about().cloned().unwrap_or_default());
            template += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }
    template +=
        "\n`custos help COMMAND` explains a command. Your role decides which ones you may run.\n";
    template += &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    with_trimmed_ids(custos.help_template(template))
}

/// Lets every evidence ID have the space, line end and byte order mark that `$(cat FILE)` leaves.
fn with_trimmed_ids(command: Command) -> Command {
    let parse = |text: &str| {
        text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}').parse::<EvidenceId>()
    };
    let is_id = |it: &Arg| it.get_value_parser().type_id() == TypeId::of::<EvidenceId>();
    let command = command.mut_args(|it| if is_id(&it) { it.value_parser(parse) } else { it });
    command.mut_subcommands(with_trimmed_ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_has_each_command_in_exactly_one_group() {
        let custos = Cli::command();
        let mut all: Vec<_> = custos.get_subcommands().map(Command::get_name).collect();
        let mut grouped: Vec<_> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        all.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, all);
        let help = definition().render_help().to_string();
        for name in all {
            assert_eq!(help.matches(&format!("\n  {name}  ")).count(), 1, "{name} in {help}");
        }
    }
}
