//! `custos`, the command line.
//!
//! Owns arguments, help, output, progress, output files and exit codes. Must not know connections,
//! retries, hashing or proofs: `custos-gateway-client` has them. The formats of packages, imports and
//! exports are in `custos-exchange`.
//!
//! Start at [`args::Cli`] for the arguments and at [`commands::run`] for the commands.

mod args;
mod cluster;
mod commands;
mod descriptor;
mod error;
mod error_report;
mod identity;
mod input_file;
mod json;
mod logging;
mod output;
mod output_file;
mod progress;
mod records;
mod remote;

use std::{
    env,
    ffi::OsString,
    io::{self, Write},
    process::ExitCode,
};

use clap::FromArgMatches;
use custos_core::text::printable;
use custos_terminal::{errors, interrupt, table};
use tokio::runtime::Runtime;

use crate::{args::Cli, error::CliError, output::Console};

fn main() -> ExitCode {
    custos_transport::memcpy::restart_with_tunable();
    let arguments: Vec<OsString> = env::args_os().collect();
    let matches = args::definition().try_get_matches_from(&arguments);
    let cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(usage) => return reject_usage(&usage, &arguments),
    };
    let console = Console::new(&cli.global);
    if let Err(error) = custos_kernels::check_mask() {
        let reason = error.to_string();
        return console.end_with(&CliError::Argument { argument: "environment", reason });
    }
    args::when::take_time_warnings().iter().for_each(|it| console.warn(it));
    logging::start(&cli.global, console.progress());
    let runtime = match Runtime::new() {
        Ok(runtime) => runtime,
        Err(source) => return console.end_with(&CliError::Runtime { source }),
    };
    let ended = runtime.block_on(async {
        tokio::select! {
            // First, so that the signal handler exists before the command starts.
            biased;
            signal = interrupt::wait() => Err(match signal {
                Ok(signal) => CliError::Interrupted { signal, consequence: console.consequence() },
                Err(source) => CliError::Runtime { source },
            }),
            done = commands::run(cli, &console) => done,
        }
    });
    // A blocked system call must not delay the end of the program.
    runtime.shutdown_background();
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => console.end_with(&error),
    }
}

/// Prints help and version to standard output, and usage errors with exit code 2.
fn reject_usage(usage: &clap::Error, arguments: &[OsString]) -> ExitCode {
    // A closed standard error is not reported anywhere.
    if let Err(error @ CliError::Stdout { .. }) =
        errors::print_usage(usage, arguments).map_err(CliError::from)
        && !usage.use_stderr()
    {
        let _closed = writeln!(io::stderr(), "custos: {error}");
        return ExitCode::from(error.exit_code());
    }
    match usage.use_stderr() {
        true => ExitCode::from(custos_core::ErrorKind::Invalid.exit_code()),
        false => ExitCode::SUCCESS,
    }
}
