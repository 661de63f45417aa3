use std::path::PathBuf;

use custos_core::{
    records::{RecordsPolicy, UpdatePolicy},
    reference::{Reference, ReferenceKind},
};
use custos_exchange::policy_file::{self, FILE_BYTES_MAX, PolicyFileError};

use super::Session;
use crate::{
    args::PolicyCommand,
    error::{CliError, Result},
    input_file,
    output::Console,
    printable,
};

/// Checks the syntax of a policy file.
pub(in crate::commands) fn check(path: PathBuf, console: &Console) -> Result<()> {
    let shown_path = printable::line(&path.display().to_string());
    let line = format!("{shown_path}: valid; the cluster checks the values when the policy is set");
    console.print(&read(path)?, [line])
}

pub(super) async fn run(session: &Session<'_>, command: PolicyCommand) -> Result<()> {
    match command {
        PolicyCommand::Show => session.show_revision(&session.client.policy().await?),
        PolicyCommand::Check { file } => check(file, session.console),
        PolicyCommand::Set { file } => {
            let policy = read(file);
            if let Err(CliError::PolicyFile { source, .. }) = &policy {
                report_invalid(session, source).await;
            }
            let policy = policy?;
            let current = session.client.policy().await?;
            let references = references(&policy);
            session.execute_on(&current, UpdatePolicy { policy }).await?;
            session.warn_of_unknown(references).await;
            Ok(())
        }
    }
}

/// Returns the units and stations that have a quota.
fn references(policy: &RecordsPolicy) -> Vec<Reference> {
    let units = policy.unit_quotas.iter().map(|it| &it.id);
    let stations = policy.station_quotas.iter().map(|it| &it.id).filter(|it| *it != "*");
    [
        Reference::some(ReferenceKind::OrgUnit, units),
        Reference::some(ReferenceKind::Station, stations),
    ]
    .concat()
}

fn read(path: PathBuf) -> Result<RecordsPolicy> {
    let text = input_file::read(&path, FILE_BYTES_MAX)?;
    policy_file::parse(&text).map_err(|source| CliError::PolicyFile { path, source })
}

/// Records the attempt in the custody log, although the file cannot become a command.
async fn report_invalid(session: &Session<'_>, error: &PolicyFileError) {
    if let Err(error) = session.client.execute(error.report()).await {
        session.console.warn(&format!("the attempt was not recorded: {error}"));
    }
}
