//! `custos-bench`, the load tester.

use std::process::ExitCode;

use clap::Parser;
use custos_bench::{EndpointRejected, args::Cli};
use custos_core::ErrorKind;
use custos_gateway_client::ClientError;
use tokio::signal::unix::{SignalKind, signal};

/// As in `custosd`. With the default, the clients would add tens of milliseconds to each other's
/// latencies.
const TASKS_PER_EVENT_POLL: u32 = 3;

/// As for `custos`.
const EXIT_INTERRUPTED: u8 = 130;

fn main() -> ExitCode {
    custos_transport::memcpy::restart_with_tunable();
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let runtime = builder.event_interval(TASKS_PER_EVENT_POLL).enable_all().build();
    runtime.expect("threads can be started").block_on(run())
}

async fn run() -> ExitCode {
    let cli = Cli::parse();
    let outcome = tokio::select! {
        outcome = custos_bench::run(cli) => outcome,
        // The return drops child processes and temporary files.
        () = interrupted() => {
            return ExitCode::from(EXIT_INTERRUPTED);
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::from(kind_of(&error).exit_code())
        }
    }
}

async fn interrupted() {
    let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
    let [Ok(mut interrupt), Ok(mut terminate), Ok(mut hangup)] = kinds.map(signal) else {
        return std::future::pending().await;
    };
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
        _ = hangup.recv() => {}
    }
}

fn kind_of(error: &anyhow::Error) -> ErrorKind {
    let of_cause = |cause: &(dyn std::error::Error + 'static)| {
        let client = cause.downcast_ref::<ClientError>().map(ClientError::kind);
        client.or_else(|| cause.downcast_ref::<EndpointRejected>().map(EndpointRejected::kind))
    };
    error.chain().find_map(of_cause).unwrap_or(ErrorKind::Internal)
}
