//! Writes the generated records to the ledger of a stopped process.

use std::{path::Path, time::Instant};

use anyhow::Result;
use custos_core::{Actor, Role, records::*};
use custos_ledger::{Command, Envelope};
use custos_ports::Ledger;
use futures::{StreamExt, TryStreamExt, stream};

use super::model::{ITEMS_PER_CASE, Model, UNITS, agency};
use crate::{
    content::Content,
    ledger::{Commands, FILLERS, LocalLedger},
};

const SNAPSHOT_ENTRIES: u64 = 500;

pub(super) async fn fill(dir: &Path, model: &Model) -> Result<()> {
    let (start, ledger) = (Instant::now(), LocalLedger::open(dir, SNAPSHOT_ENTRIES).await?);
    let execute = async |command: RecordsCommand| {
        let command = Command::Records { command: Box::new(command), expected_revision: None };
        let actor = Actor { role: Role::Developer, ..Actor::system() };
        let envelope = Envelope { actor, ..Commands::new(0, Content::random()?).envelope(command) };
        anyhow::Ok(ledger.handle.submit(envelope).await?)
    };
    let unit = |id: String, parent| UpdateOrgUnit {
        org_unit: OrgUnit { title: id.clone(), id, parent, active: true },
    };
    for id in [agency(0), agency(UNITS)] {
        execute(unit(id.into(), None).into()).await?;
        let person = Person {
            id: id.into(),
            org_unit: id.into(),
            role: Role::Custodian,
            ..model.readers[0].person(0)
        };
        execute(UpdatePerson { person }.into()).await?;
    }
    for number in 0..UNITS {
        execute(unit(number.to_string(), Some(agency(number).into())).into()).await?;
    }
    let cases = stream::iter(model.items.chunks(ITEMS_PER_CASE).enumerate()).map(anyhow::Ok);
    cases
        .try_for_each_concurrent(FILLERS, async |(number, items)| {
            execute(model.create_case(number).into()).await?;
            if model.cases[number].is_held {
                let target =
                    EvidenceFilter { case: Some(number.to_string()), ..Default::default() };
                execute(
                    CreateHold {
                        reason: HoldReason::Complaint,
                        text: None,
                        reference: None,
                        target,
                        review_at: None,
                    }
                    .into(),
                )
                .await?;
            }
            let mut commands =
                Commands::new(items[0].station.unwrap_or_default(), Content::random()?);
            for item in items {
                ledger.handle.submit(commands.open_with(item.id, model.descriptor(item))).await?;
                ledger.seal(&mut commands, item.id).await?;
            }
            Ok(())
        })
        .await?;
    ledger.close().await;
    eprintln!("filled with {} records in {:.0?}", model.items.len(), start.elapsed());
    Ok(())
}
