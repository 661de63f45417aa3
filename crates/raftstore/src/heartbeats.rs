//! Sends the heartbeats of a leader, in place of openraft's timer. openraft has one setting for the
//! interval of heartbeats and the time limit of an append, but an append must outlast a slow fsync.

use std::{
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::time::sleep;

use crate::{leadership::Leader, raft_types::Raft, tasks};

const INTERVAL: Duration = Duration::from_millis(200);

/// Sends heartbeats while this member leads, until it is dropped.
pub(crate) struct Heartbeats {
    raft: Raft,
    is_paused: AtomicBool,
}

impl Heartbeats {
    pub(crate) fn start(raft: Raft) -> Arc<Self> {
        let heartbeats = Arc::new(Self { raft, is_paused: AtomicBool::new(false) });
        tasks::spawn(send(Arc::downgrade(&heartbeats)));
        heartbeats
    }

    pub(crate) fn pause(&self) {
        self.is_paused.store(true, Ordering::Relaxed);
    }

    pub(crate) fn resume(&self) {
        self.is_paused.store(false, Ordering::Relaxed);
    }
}

async fn send(heartbeats: Weak<Heartbeats>) {
    while let Some(kept) = heartbeats.upgrade() {
        let is_due =
            !kept.is_paused.load(Ordering::Relaxed) && Leader::now(&kept.raft) == Leader::Me;
        if is_due && kept.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        drop(kept);
        sleep(INTERVAL).await;
    }
}
