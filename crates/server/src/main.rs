//! `custosd`: runs the roles of one process and connects them to the real clock, random source,
//! disks and sockets.
//!
//! Owns the configuration, the data directory, the key-encryption key, development mode, logs and
//! metrics, and how a process starts and stops. Must not know what a request means, or how evidence
//! is encrypted, placed or verified.
//!
//! Start reading at [`start`], then [`startup`], [`running`] and [`connections`].
//! `docs/formats/server.md` describes the files.
// The future of a start contains the futures of all roles.
#![recursion_limit = "256"]

mod adapters;
mod alarms;
mod allocator;
mod cli;
mod config;
mod connections;
mod data_dir;
mod dev;
mod durable_file;
mod error;
mod growth;
mod init;
mod keys;
mod metrics;
mod restore;
mod running;
mod startup;
mod telemetry;

use std::{
    io::{self, Write},
    num::NonZero,
    process::ExitCode,
    sync::Arc,
    thread,
    time::Duration,
};

use clap::{CommandFactory, Parser};
use custos_core::{text::printable, with_causes};
use custos_ports::{Clock, Entropy};
use tokio::runtime::{self, Runtime};

use crate::{
    adapters::{clock::SystemClock, entropy::SystemEntropy},
    cli::{AlarmsCommand, Cli, Command, ConfigCommand, RunArgs},
    config::{LogOptions, Process, ServerConfig},
    connections::{
        sockets::{self, Sockets},
        tls,
    },
    data_dir::{DataDir, ForeignFiles, Identity, Traces},
    error::ServerError,
    keys::provisioning,
    metrics::MetricsPage,
    running::{server::Server, shutdown::StopSignals},
    startup::{
        ledger_repair,
        wiring::{self, ServerDeps},
    },
    telemetry::Telemetry,
};

/// Tasks after which a busy worker looks for network events. A task that moves content runs for
/// about 0.3 ms, so the default of 61 would delay each message by up to 20 ms.
const TASKS_PER_EVENT_POLL: u32 = 3;
/// Threads for blocking reads. Each disk has a lower limit.
const BLOCKING_THREADS_MAX: usize = 256;
/// Such a thread ends when it has been idle for this long.
const BLOCKING_THREAD_IDLE_MAX: Duration = Duration::from_secs(10);
/// Longest wait for aborted tasks when the process ends.
const RUNTIME_STOP_TIMEOUT: Duration = Duration::from_secs(2);

fn main() -> ExitCode {
    custos_transport::memcpy::restart_with_tunable();
    allocator::configure();
    match dispatch(Cli::parse().command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // Nothing can be reported if stderr is closed.
            let _ = writeln!(io::stderr(), "error: {}", printable::message(&with_causes(&error)));
            ExitCode::from(error.kind().exit_code())
        }
    }
}

fn dispatch(command: Command) -> Result<(), ServerError> {
    custos_kernels::check_mask()
        .map_err(|error| ServerError::new(custos_core::ErrorKind::Invalid, error.to_string()))?;
    match command {
        Command::Init(args) => {
            tls::install_crypto_provider();
            print(&runtime(None)?.block_on(init::run(*args))?)
        }
        Command::Grow(args) => {
            tls::install_crypto_provider();
            print(&runtime(None)?.block_on(growth::grow(args))?)
        }
        Command::Join(args) => {
            tls::install_crypto_provider();
            print(&runtime(None)?.block_on(growth::join(args))?)
        }
        Command::Alarms(AlarmsCommand::Test { config }) => {
            tls::install_crypto_provider();
            let (config, now) = (config::load(&config)?.server, SystemClock::default().now());
            print(&runtime(None)?.block_on(alarms::test(&config, now))?)
        }
        Command::Dev(args) => {
            let data_dir = DataDir::lock(&args.data, ForeignFiles::Reject)?;
            let config = dev::configuration(data_dir.path(), &args);
            let log = LogOptions { format: args.log_format, ..LogOptions::default() };
            serve(config, data_dir, Traces::default(), Some(args.days_ahead), &log, args.otlp)
        }
        Command::Run(RunArgs { config }) => {
            let Process { server, log, telemetry } = config::load(&config)?;
            tls::install_crypto_provider();
            let traces = runtime(None)?.block_on(Traces::find(&server))?;
            let data_dir = DataDir::lock(&server.data_dir, ForeignFiles::Allow)?;
            serve(server, data_dir, traces, None, &log, telemetry.otlp_endpoint)
        }
        Command::Restore(args) => {
            tls::install_crypto_provider();
            print(&runtime(None)?.block_on(restore::restore(args))?)
        }
        Command::Config(ConfigCommand::Check { file }) => {
            let process = config::load(&file)?;
            // A configuration can be checked on a machine that does not have its certificate.
            if process.server.tls.certificate.exists() {
                tls::check_identity(&process.server)?;
            }
            print(&config::effective(&process))
        }
        Command::Key(command) => print(&provisioning::run(command)?),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "custosd", &mut script);
            print(&String::from_utf8_lossy(&script))
        }
    }
}

fn runtime(config: Option<&ServerConfig>) -> Result<Runtime, ServerError> {
    let processors = thread::available_parallelism().map_or(1, NonZero::get);
    // The ledger applies commands in order, on threads of its own. If it is the only role, more
    // workers would mostly wake each other.
    let is_ledger_only =
        config.is_some_and(|config| config.storage.is_none() && config.gateway.is_none());
    let mut builder = runtime::Builder::new_multi_thread();
    match is_ledger_only {
        true => builder.worker_threads(processors.div_ceil(2)),
        false => builder.worker_threads(processors).event_interval(TASKS_PER_EVENT_POLL),
    };
    builder
        .enable_all()
        .thread_name("custosd")
        .max_blocking_threads(BLOCKING_THREADS_MAX)
        .thread_keep_alive(BLOCKING_THREAD_IDLE_MAX)
        .build()
        .map_err(ServerError::internal)
}

/// If the system grants no further thread, tokio queues blocking work for the threads that it has.
/// Without any, it panics, which would end a background task for good.
async fn keep_a_blocking_thread() {
    loop {
        tokio::task::spawn_blocking(|| ());
        tokio::time::sleep(BLOCKING_THREAD_IDLE_MAX / 5).await;
    }
}

/// Runs a process until a signal or a failure stops it. `days_ahead` is set in development mode.
fn serve(
    config: ServerConfig,
    data_dir: DataDir,
    traces: Traces,
    days_ahead: Option<u32>,
    log: &LogOptions,
    collector: Option<String>,
) -> Result<(), ServerError> {
    tls::install_crypto_provider();
    let collector = collector.filter(|url| !url.is_empty());
    let runtime = runtime(Some(&config))?;
    let telemetry = runtime.block_on(async { Telemetry::start(log, collector.as_deref()) })?;
    tracing::info!(paths = custos_kernels::paths(), "kernels chosen");
    sockets::raise_file_limit();
    let (data_path, mut has_served) = (data_dir.path().to_owned(), false);
    let result = runtime.block_on(async {
        let mut signals = StopSignals::catch()?;
        tokio::spawn(keep_a_blocking_thread());
        let page = Arc::new(MetricsPage::new(data_dir.path().into(), SystemClock::default().now()));
        if telemetry.exports_metrics() {
            tokio::spawn(metrics::export(page.clone()));
        }
        let server = tokio::select! {
            biased;
            signal = signals.next() => {
                tracing::info!(signal, "stopping during the start");
                return Ok(());
            }
            server = start(config, data_dir, traces, days_ahead, page) => server?,
        };
        has_served = true;
        let stop = async {
            let signal = signals.next().await;
            tracing::info!(signal, "stopping");
        };
        let mut console = String::new();
        if let Some(gateway) = server.roles.gateway.as_ref().filter(|_| days_ahead.is_some()) {
            match dev::sign_in_link(gateway).await {
                Ok(link) => console = format!("console {link}\n"),
                Err(error) => tracing::warn!(%error, "cannot create a link to the console"),
            }
        }
        let announce = |address| print(&format!("ready {address}\n{console}"));
        server.run(stop, announce).await.inspect_err(|error| tracing::error!(%error, "stopped"))
    });
    telemetry.finish();
    runtime.shutdown_timeout(RUNTIME_STOP_TIMEOUT);
    if has_served && result.is_err() {
        ledger_repair::restart_if_damaged(&data_path);
    }
    result
}

/// Opens the roles of a process. Binds the sockets before it writes any file.
async fn start(
    config: ServerConfig,
    data_dir: DataDir,
    traces: Traces,
    days_ahead: Option<u32>,
    page: Arc<MetricsPage>,
) -> Result<Server, ServerError> {
    if let Some(days @ 1..) = days_ahead {
        tracing::warn!(days, "the clock of the cluster runs ahead of the system clock");
    }
    let clock: Arc<dyn Clock> = Arc::new(SystemClock { days_ahead: days_ahead.unwrap_or(0) });
    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let mut sockets = Sockets::bind(&config).await?;
    if let Some(listener) = sockets.metrics.take() {
        tokio::spawn(metrics::serve(listener, page.clone()));
    }
    if days_ahead.is_none() {
        tls::check_identity(&config)?;
    }
    let identity = Identity::establish(&data_dir, &config, &entropy)?;
    let authority = match days_ahead {
        // Clients check certificates against the real time.
        Some(_) => {
            let clock = Arc::new(SystemClock::default());
            Some(dev::prepare(data_dir.path(), sockets.address, clock)?)
        }
        None => None,
    };
    let deps = ServerDeps { clock, entropy, data_dir, traces, sockets, authority, page };
    wiring::build(config, identity, deps).await
}

fn print(text: &str) -> Result<(), ServerError> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        // The reader, such as `head`, has closed the pipe.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.map_err(ServerError::file("write to", "standard output".as_ref())),
    }
}
