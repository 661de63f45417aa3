use std::path::PathBuf;

use clap::{
    Subcommand,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
};
use custos_core::records::Setting;

use super::help;

const HELP: &str = help!(
    "custos policy show",
    "custos policy show --json | jq .kinds",
    "custos policy check policy.toml",
    "custos policy set policy.toml",
    "custos policy enable --recommended",
    "custos policy disable require_signatures",
);

/// The commands of `custos policy`.
#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// Show the current policy
    #[command(after_help = HELP)]
    Show,
    /// Check the syntax of a policy file without a cluster
    #[command(after_help = HELP)]
    Check {
        /// Policy file, TOML
        file: PathBuf,
    },
    /// Replace the policy; the retention of sealed evidence never becomes shorter
    #[command(after_help = HELP)]
    Set {
        /// Policy file, TOML
        file: PathBuf,
    },
    /// Turn on settings of the policy
    #[command(after_help = HELP)]
    Enable {
        /// Name of a setting
        #[arg(value_name = "SETTING", value_parser = switch(), required_unless_present = "recommended")]
        settings: Vec<Setting>,
        /// Turn on all settings that `custos cluster status` recommends
        #[arg(long)]
        recommended: bool,
    },
    /// Turn off settings of the policy
    #[command(after_help = HELP)]
    Disable {
        /// Name of a setting
        #[arg(value_name = "SETTING", value_parser = switch(), required = true)]
        settings: Vec<Setting>,
    },
}

fn switch() -> impl TypedValueParser<Value = Setting> {
    let switches = Setting::ALL.iter().filter(|it| it.is_switch());
    PossibleValuesParser::new(switches.map(|it| PossibleValue::new(it.name()).help(it.summary())))
        .try_map(|name| name.parse::<Setting>())
}
