use std::time::{Duration, Instant};

use custos_core::{
    ClusterStatus,
    repair::{RepairSettings, RepairStatus},
    text,
};
use custos_gateway_client::ClientError;
use custos_wire::{ProtoField, v1::UpdateRepairSettingsRequest};
use serde_json::json;

use super::Session;
use crate::{
    args::{DrainArgs, RepairCommand},
    error::{CliError, Result},
    printable,
    table::{self, left, right},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Shortest time between two lines about the progress.
const NOTE_INTERVAL: Duration = Duration::from_secs(5);
/// Most moves in the table. The JSON object has more.
const MOVES_SHOWN: usize = 12;

pub(super) async fn run(session: &Session<'_>, command: RepairCommand) -> Result<()> {
    let (paused, bytes_per_second, delay_seconds) = match command {
        RepairCommand::Status { wait } => return status(session, wait).await,
        RepairCommand::Set { rate, delay } => (None, rate, delay),
        RepairCommand::Pause => (Some(true), None, None),
        RepairCommand::Resume => (Some(false), None, None),
    };
    let request = UpdateRepairSettingsRequest { paused, bytes_per_second, delay_seconds };
    let settings = session.change(request).await?.settings.unwrap_or_default();
    let settings = RepairSettings::from_proto(settings).map_err(ClientError::from)?;
    session.console.print(&settings, [format!("repair is {}", settings_text(settings))])
}

async fn status(session: &Session<'_>, wait: bool) -> Result<()> {
    let pending = |ClusterStatus { repair, .. }: &ClusterStatus| {
        let is_done = repair.fully_redundant && repair.remaining_moves == 0;
        (!is_done).then(|| format!("redundancy: {}", redundancy(repair).join(", ")))
    };
    let status = match wait {
        true => wait_while(session, pending).await?.repair,
        false => session.client.repair_status().await?,
    };
    session.console.print(&status, lines(&status))
}

/// Prints the state of a drain that was just started or cancelled. `next` is the command after it.
pub(super) async fn follow_drain(
    session: &Session<'_>,
    what: &str,
    disks: &[String],
    options: DrainArgs,
    next: &str,
) -> Result<()> {
    let is_draining = |status: &ClusterStatus| {
        disks.is_empty()
            || status.repair.draining_disks.iter().any(|it| disks.contains(&it.to_string()))
    };
    let pending = |status: &ClusterStatus| {
        let own =
            || status.disks().map(|(_, disk)| disk).filter(|it| disks.contains(&it.id.to_string()));
        let slots: u32 = own().map(|disk| disk.slots).sum();
        let reports =
            own().filter_map(|disk| disk.report.as_ref().filter(|it| it.offline.is_none()));
        let shards = reports.map(|it| it.shards).fold(0, u64::saturating_add);
        (is_draining(status) && (slots > 0 || shards > 0))
            .then(|| match slots {
0 => format!("{what} keeps {shards} shards until other disks confirm them; if they never do, as after \
                 a failed upload, `custos disk detach` abandons them"),
_ => format!("{what} has {}", text::count(slots.into(), "slot", "slots")),
})
    };
    session.console.set_consequence("the drain continues");
    if !options.cancel && session.client.repair_status().await.is_ok_and(|it| it.settings.paused) {
        session.console.warn("nothing moves until `custos repair resume`");
    }
    let (state, line) = if options.cancel {
        ("in-service", format!("{what} is not draining"))
    } else if !options.wait {
        ("draining", format!("{what} is draining; add --wait to follow it"))
    } else if is_draining(&wait_while(session, pending).await?) {
        ("drained", format!("{what} is drained: run `{next} --reason TEXT`"))
    } else {
        let reason = format!("somebody has ended the drain of {what}");
        return Err(CliError::Argument { argument: "--wait", reason });
    };
    session.console.print(&json!({ "disks": disks, "state": state }), [line])
}

/// Shows the progress while `pending` describes something.
async fn wait_while(
    session: &Session<'_>,
    pending: impl Fn(&ClusterStatus) -> Option<String>,
) -> Result<ClusterStatus> {
    let (mut shown, mut next_note) = (String::new(), Instant::now());
    loop {
        let note = match session.client.cluster_status().await {
            Ok(status) => {
                let Some(text) = pending(&status) else { return Ok(status) };
                let alarms = status.repair.alarms.iter().map(|it| format!("; {}", it.message));
                format!(
                    "{text}; moves: {}{}",
                    moves_text(&status.repair),
                    alarms.collect::<String>()
                )
            }
            Err(error) if error.kind().is_retryable() && !shown.is_empty() => error.to_string(),
            Err(error) => return Err(error.into()),
        };
        if note != shown && next_note <= Instant::now() {
            session.console.progress().note(&printable::line(&note));
            (shown, next_note) = (note, Instant::now() + NOTE_INTERVAL);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Describes what is missing, worst first.
pub(super) fn redundancy(status: &RepairStatus) -> Vec<String> {
    let degraded = status.degraded.iter().map(|it| {
        let chunks = text::count(it.chunks, "chunk lacks", "chunks lack");
        let shards = text::count(it.missing_shards as u64, "shard", "shards");
        format!("{chunks} {shards} ({} tolerated)", it.parity_shards)
    });
    let others = [
        (status.damaged_shards, "damaged shard", "damaged shards"),
        (status.misplaced_chunks, "chunk with misplaced shards", "chunks with misplaced shards"),
        (status.absent_disks.len() as u64, "absent disk", "absent disks"),
    ];
    let others = others.into_iter().filter(|(count, ..)| *count > 0);
    let others = others.map(|(count, one, many)| text::count(count, one, many));
    degraded.chain(others).chain(status.fully_redundant.then(|| "full".to_owned())).collect()
}

pub(super) fn moves_text(status: &RepairStatus) -> String {
    if status.remaining_moves == 0 {
        return "none".to_owned();
    }
    let progress = match status.estimated_end {
        _ if status.settings.paused => ", paused".to_owned(),
        Some(end) => format!(", at {}/s until about {end}", text::size(status.bytes_per_second)),
        None => String::new(),
    };
    let slots = text::count(status.remaining_moves, "slot", "slots");
    format!("{slots} with {} left{progress}", text::size(status.remaining_bytes))
}

fn settings_text(settings: RepairSettings) -> String {
    let state = if settings.paused { "paused" } else { "on" };
    let rate = text::size(settings.bytes_per_second);
    let delay = match settings.delay_seconds {
        seconds @ 1.. if seconds % 60 == 0 => format!("{}m", seconds / 60),
        seconds => format!("{seconds}s"),
    };
    format!("{state}, rate {rate}/s for each disk, delay {delay}")
}

fn lines(status: &RepairStatus) -> Vec<String> {
    let mut fields: Vec<_> = status.alarms.iter().map(|it| ("alarm", it.message.clone())).collect();
    fields.extend([
        ("redundancy", redundancy(status).join("\n")),
        ("moves", moves_text(status)),
        ("repair", settings_text(status.settings)),
    ]);
    fields.extend(
        status.maintenance.iter().map(|it| {
            ("maintenance", format!("node {:.8} until {}", it.node.to_string(), it.until))
        }),
    );
    let absent = status.absent_disks.iter().map(|it| {
        vec![
            left("ABSENT DISK", &it.name),
            left("SINCE", it.since),
            left("REPAIR FROM", it.repair_at),
        ]
    });
    let moves = status.moves.iter().take(MOVES_SHOWN).map(|it| {
        vec![
            right("PLACEMENT GROUP", it.placement_group),
            right("SLOT", it.slot),
            left("FROM", &it.source),
            left("TO", &it.destination),
            right("SIZE", text::size(it.size)),
            left("REASON", it.reason),
            left("STATE", if it.copied { "copied" } else { "copying" }),
        ]
    });
    let mut lines = table::fields(&fields);
    for table in [table::lines(absent.collect()), table::lines(moves.collect())] {
        lines.extend((!table.is_empty()).then(String::new).into_iter().chain(table));
    }
    if status.moves.len() > MOVES_SHOWN {
        lines.push(format!(
            "and {} more",
            status.remaining_moves.saturating_sub(MOVES_SHOWN as u64)
        ));
    }
    lines
}
