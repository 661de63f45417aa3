//! `custos-station`, the station agent as a program of its own, which also runs on Windows.
//!
//! Owns the process and the Windows service. Must not know what the commands do or print: it shares
//! that with `custos station`, in `custos_station::commands`.

mod failure;
#[cfg(windows)]
mod service;

use std::{
    env,
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

use clap::{Parser, Subcommand};
use custos_core::{ErrorKind, text::printable};
use custos_gateway_client::{CONFIG_ENV, ClientConfig};
use custos_station::{
    Config, Joined,
    commands::{CheckArgs, JoinArgs, RunArgs},
    places,
};
use custos_terminal::{errors, interrupt, logging};
use serde::Serialize;
use tokio::runtime::Runtime;

use crate::failure::Failure;

/// The station agent of Custos: uploads what cameras and folders have, and wipes them
#[derive(Debug, Parser)]
#[command(name = "custos-station", version = env!("CUSTOS_VERSION"))]
struct Cli {
    /// Client configuration [default: client.toml beside the configuration of the agent]
    #[arg(long, global = true, value_name = "FILE", env = CONFIG_ENV)]
    config: Option<PathBuf>,
    /// Print one JSON object per line; errors go to standard error
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Join(JoinArgs),
    Run(RunArgs),
    Check(CheckArgs),
    /// Run the agent as a service of Windows
    #[cfg(windows)]
    #[command(subcommand)]
    Service(service::Command),
}

fn main() -> ExitCode {
    #[cfg(unix)]
    custos_transport::memcpy::restart_with_tunable();
    let arguments: Vec<_> = env::args_os().collect();
    match Cli::try_parse_from(&arguments) {
        Ok(cli) => cli.execute().map_or_else(|it| it.report(&cli), |()| ExitCode::SUCCESS),
        Err(usage) => {
            let _closed = errors::print_usage(&usage, &arguments);
            ExitCode::from(if usage.use_stderr() { ErrorKind::Invalid.exit_code() } else { 0 })
        }
    }
}

impl Cli {
    fn execute(&self) -> Result<(), Failure> {
        custos_kernels::check_mask()
            .map_err(|it| Failure::Argument("environment", it.to_string()))?;
        match &self.command {
            Command::Join(args) => in_terminal(JoinArgs::IF_INTERRUPTED, async {
                let options = args.options().map_err(|(name, it)| Failure::Argument(name, it))?;
                let joined = custos_station::join(&options).await?;
                self.print(&joined, &joined.lines(&start_command(&joined)))
            }),
            Command::Run(args) => in_terminal(RunArgs::IF_INTERRUPTED, async {
                let config = Config::load(&args.file)?;
                let beside = args.file.with_file_name(places::CLIENT_FILE);
                let client = ClientConfig::load(self.config.as_ref().unwrap_or(&beside))?;
                let done = custos_station::run(config, client, args.until()).await?;
                self.print(&done, &[done.line()])
            }),
            Command::Check(args) => in_terminal("nothing was changed", async {
                let check = args.clone().run().await?;
                self.print(&check, &check.lines())
            }),
            #[cfg(windows)]
            Command::Service(command) => command.execute(self),
        }
    }

    fn print(&self, object: &impl Serialize, lines: &[String]) -> Result<(), Failure> {
        let text = match self.json {
            true => printable::json(&serde_json::to_string(object).map_err(io::Error::from)?),
            false => printable::lines(&lines.join("\n")),
        };
        match writeln!(io::stdout(), "{text}") {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            written => Ok(written?),
        }
    }
}

fn start_command(joined: &Joined) -> String {
    let file = joined.agent_config.display();
    match (cfg!(windows), joined.agent_config.parent() == Some(&places::config_dir())) {
        (true, true) => "custos-station service install".to_owned(),
        (true, false) => format!("custos-station run \"{file}\""),
        (false, _) => format!("custos-station run '{file}'"),
    }
}

fn in_terminal(
    consequence: &'static str,
    work: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    logging::start(logging::USUAL, logging::to_stderr);
    run_until(work, async {
        let signal = interrupt::wait().await.map_err(Failure::Runtime)?;
        Err(Failure::Interrupted { signal, consequence })
    })
}

fn run_until(
    work: impl Future<Output = Result<(), Failure>>,
    stop: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let runtime = Runtime::new().map_err(Failure::Runtime)?;
    let ended = runtime.block_on(async {
        tokio::select! {
            // First, so that the signal handler exists before the work starts.
            biased;
            ended = stop => ended,
            ended = work => ended,
        }
    });
    // A blocked system call must not delay the end of the program.
    runtime.shutdown_background();
    ended
}
