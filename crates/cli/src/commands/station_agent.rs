//! `custos station join`, `run` and `check`.

use custos_gateway_client::ClientConfig;
use custos_station::{
    Config,
    commands::{CheckArgs, JoinArgs, RunArgs},
    places,
};

use crate::{
    args::GlobalArgs,
    error::{CliError, Result},
    output::Console,
};

pub(super) async fn join(args: &JoinArgs, console: &Console) -> Result<()> {
    let options =
        args.options().map_err(|(argument, reason)| CliError::Argument { argument, reason })?;
    console.set_consequence(JoinArgs::IF_INTERRUPTED);
    let joined = custos_station::join(&options).await?;
    let (client, agent) = (joined.client_config.display(), joined.agent_config.display());
    let start = match options.dir == places::config_dir() {
        true => "systemctl enable custos-station && systemctl restart custos-station".to_owned(),
        false => format!("custos --config '{client}' station run '{agent}'"),
    };
    console.print(&joined, joined.lines(&start))
}

pub(super) async fn run(args: &RunArgs, global: &GlobalArgs, console: &Console) -> Result<()> {
    let config = Config::load(&args.file)?;
    let client = ClientConfig::load(&ClientConfig::locate(global.config.as_deref()))?;
    console.set_consequence(RunArgs::IF_INTERRUPTED);
    let done = custos_station::run(config, client, args.until()).await?;
    console.print(&done, [done.line()])
}

pub(super) async fn check(args: CheckArgs, console: &Console) -> Result<()> {
    let check = args.run().await?;
    console.print(&check, check.lines())
}
