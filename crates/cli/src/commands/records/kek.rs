//! The rotation of the key-encryption key.

use std::time::Duration;

use custos_codec::kek::fingerprint;
use custos_core::{
    keys::{Kek, KeyStatus, ProcessStatus},
    records::RotateKek,
    text,
};
use serde_json::json;

use super::Session;
use crate::{
    args::KekCommand,
    error::Result,
    table::{self, joined},
};

const WAIT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn run(session: &Session<'_>, command: KekCommand) -> Result<()> {
    let wait = match command {
        KekCommand::Status { wait } => wait,
        KekCommand::Rotate { fingerprint: key, reason } => {
            session.execute(RotateKek { key, reason }).await?;
            session.note("`custos kek status` shows the progress");
            return Ok(());
        }
    };
    let mut shown = None;
    loop {
        let status = session.client.cluster_status().await?.keys;
        if !wait || status.rotation_percent.is_none() {
            return show(session, &status);
        }
        if shown != status.rotation_percent {
            session.note(&progress(&status));
            shown = status.rotation_percent;
        }
        tokio::time::sleep(WAIT_INTERVAL).await;
    }
}

fn progress(status: &KeyStatus) -> String {
    let keys = text::count(status.rewrapped_keys, "data key", "data keys");
    match status.rotation_percent {
        Some(percent) => format!("running: {percent} %, {keys}"),
        None if status.keks.len() > 1 => format!("complete: {keys}"),
        None => "none so far".to_owned(),
    }
}

fn show(session: &Session<'_>, status: &KeyStatus) -> Result<()> {
    let next = |process: &ProcessStatus| {
        let key = process.report.kek.as_ref()?;
        let is_next = status.keks.iter().all(|it| it.key.id != key.id);
        Some((process.name.clone(), is_next.then(|| fingerprint(key))))
    };
    let gateways: Vec<_> = status.processes.iter().filter_map(next).collect();
    let kek = |Kek { key, since }: &Kek| json!({ "id": key, "fingerprint": fingerprint(key), "since": since });
    let gateway = |(name, next): &(_, _)| json!({ "name": name, "next_fingerprint": next });
    let object = json!({
        "keks": status.keks.iter().map(kek).collect::<Vec<_>>(),
        "rotation_percent": status.rotation_percent,
        "rewrapped_keys": status.rewrapped_keys,
        "gateways": gateways.iter().map(gateway).collect::<Vec<_>>(),
    });
    let mut keys =
        status.keks.iter().rev().map(|it| format!("{} since {}", it.key.name(), it.since));
    let gateways = gateways
        .iter()
        .map(|(name, next)| format!("{name}: {}", next.as_deref().unwrap_or("none")));
    let fields = [
        ("current key", joined(keys.next(), "")),
        ("earlier keys", joined(keys, "\n")),
        ("rotation", progress(status)),
        ("next key", joined(gateways, "\n")),
    ];
    session.console.print(&object, table::fields(&fields))
}
