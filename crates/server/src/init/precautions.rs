//! Tells the page First steps what a running server knows of the precautions that `init` advises.

use std::{path::Path, sync::Arc};

use custos_console::{BackupPlace, Precautions};

use super::machine::{self, Mount};
use crate::config::ServerConfig;

pub(crate) fn precautions(config: &ServerConfig) -> Precautions {
    let gateway = config.gateway.as_ref();
    let to = gateway.and_then(|it| it.backup.as_ref()).map(|it| it.to.clone());
    let records = config.ledger.as_ref().map(|_| config.data_dir.clone());
    Precautions {
        sends_alarms: gateway
            .and_then(|it| it.alarms.as_ref())
            .is_some_and(|it| it.has_recipients()),
        backup_place: Arc::new(move || match (&to, &records) {
            (Some(to), Some(records)) => place(to, records),
            _ => BackupPlace::Unknown,
        }),
    }
}

fn place(to: &str, records: &Path) -> BackupPlace {
    if to.starts_with("s3://") {
        return BackupPlace::Elsewhere;
    }
    let [dir, records] = [Path::new(to), records].map(machine::resolve);
    if !machine::drives(&dir).is_disjoint(&machine::drives(&records)) {
        BackupPlace::BesideRecords
    } else if Mount::of(&dir).is_some_and(|it| it.is_memory()) {
        BackupPlace::Memory
    } else {
        BackupPlace::Elsewhere
    }
}
