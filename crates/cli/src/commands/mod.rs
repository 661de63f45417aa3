//! One function for each command.

mod audit;
mod backup;
mod ca;
mod cluster;
mod compare;
mod copies;
mod derived;
mod disk;
mod export;
mod find;
mod get;
mod import;
mod ledger;
mod link;
mod log;
mod ls;
mod model;
mod node;
mod package;
mod proof;
mod put;
mod records;
mod recovery;
mod redacted_report;
mod redaction;
mod references;
mod repair;
mod scrub;
mod session;
mod show;
mod spoken;
mod station_agent;
mod stats;
mod transcript;
mod verify;
mod watch;
mod witness;

use clap::CommandFactory;

use self::session::Session;
use crate::{
    args::{
        Cli, ClusterCommand, Command, DamageCommand, LogCommand, PolicyCommand, RecordsCommands,
        RedactionCommand, StationCommand, WitnessCommand,
    },
    error::Result,
    output::{Console, OutputFormat},
    table::{left, right},
};

/// Runs a command.
///
/// If it is dropped early, it leaves no incomplete output file.
pub(crate) async fn run(cli: Cli, console: &Console) -> Result<()> {
    let connect = || Session::connect(&cli.global, console);
    match cli.command {
        // These commands check their input before they connect.
        Command::Put(args) => put::run(&args, console, connect).await,
        Command::Import(args) => import::run(&args, console, connect).await,
        Command::Cluster(ClusterCommand::Backup(args)) => backup::run(args, console, connect).await,
        Command::Records(RecordsCommands::Policy(PolicyCommand::Check { file })) => {
            records::check_policy(file, console)
        }
        Command::Records(RecordsCommands::Station(StationCommand::Run(args))) => {
            station_agent::run(&args, &cli.global, console).await
        }
        // These commands need no server, or not always.
        Command::Records(RecordsCommands::Station(StationCommand::Check(args))) => {
            station_agent::check(args, console).await
        }
        Command::Records(RecordsCommands::Station(StationCommand::Join(args))) => {
            station_agent::join(&args, console).await
        }
        Command::Ca(command) => ca::run(command, console),
        Command::Model(args) => model::run(args, console).await,
        Command::Verify(args) => verify::package(args, console).await,
        Command::Redaction(RedactionCommand::Compare(args)) => compare::run(&args, console).await,
        Command::Receipt(command) => verify::receipt(command, console, connect).await,
        Command::Log(LogCommand::Audit(args)) => audit::run(&args, console, connect).await,
        Command::Witness(WitnessCommand::Run(args)) => witness::run(&args, console).await,
        Command::Recovery(command) => recovery::run(command, console, connect).await,

        Command::Export(args) => package::export(&connect()?, &args).await,
        Command::Package(command) => package::register::run(&connect()?, command).await,
        Command::Get(args) => get::run(&connect()?, &args).await,
        Command::Ls(args) => ls::run(&connect()?, args).await,
        Command::Find(args) => find::run(&connect()?, *args).await,
        Command::Transcript(command) => transcript::run(&connect()?, command).await,
        Command::Watch(args) => watch::run(&connect()?, args).await,
        Command::Show { evidence_id } => show::run(&connect()?, evidence_id).await,
        Command::Derived(command) => derived::run(&connect()?, command).await,
        Command::Redaction(RedactionCommand::Online(command)) => {
            redaction::run(&connect()?, command).await
        }
        Command::Login => link::login(&connect()?).await,
        Command::Logout => link::logout(&connect()?).await,
        Command::Link(command) => link::run(&connect()?, command).await,
        Command::Log(command) => log::run(&connect()?, command).await,
        Command::Records(command) => records::run(&connect()?, command).await,
        Command::Stats(args) => stats::run(&connect()?, *args).await,
        Command::Assessment(args) => stats::assessment(&connect()?, *args).await,
        Command::Cluster(command) => cluster::run(&connect()?, command).await,
        Command::Ledger(command) => ledger::run(&connect()?, command).await,
        Command::Disk(command) => disk::run(&connect()?, command).await,
        Command::Scrub(command) => scrub::run(&connect()?, command).await,
        Command::Repair(command) => repair::run(&connect()?, command).await,
        Command::Node(command) => node::run(&connect()?, command).await,

        Command::Damage(DamageCommand::Ls { limit }) => list_damage(&connect()?, limit).await,
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "custos", &mut script);
            console.bytes(&script)
        }
    }
}

/// Describes the nodes that did not confirm a revocation.
fn unconfirmed_lines(nodes: &[String]) -> impl Iterator<Item = String> {
    nodes.iter().map(|node| {
        format!("{node} did not confirm: it accepts the certificates until it reaches the ledger")
    })
}

async fn list_damage(session: &Session<'_>, limit: Option<u64>) -> Result<()> {
    let row = |shard: &custos_core::DamagedShard| {
        vec![
            left("REPORTED AT", shard.reported_at),
            left("DISK", shard.disk),
            left("EVIDENCE", shard.evidence),
            right("PLACEMENT GROUP", shard.placement_group),
            right("CHUNK", &shard.chunk),
            right("SLOT", shard.slot),
            right("ENTRY", shard.log_index),
            left("DAMAGE", &shard.damage),
        ]
    };
    let pages = session.client.list_damaged_shards();
    let listed = session.list(pages, limit, "no damaged shards", row, |shard| shard).await?;
    if limit == Some(listed) && session.console.format() == OutputFormat::Human {
        let note = "there can be more; `custos cluster status` shows the total";
        session.console.progress().note(note);
    }
    Ok(())
}
