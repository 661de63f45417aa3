use std::path::PathBuf;

use custos_core::{
    records::{
        PolicySettings, Record, RecordsPolicy, Revision, UpdatePolicy, UpdatePolicySettings,
    },
    reference::{Reference, ReferenceKind},
};
use custos_exchange::policy_file::{self, FILE_BYTES_MAX, PolicyFileError};
use serde::Serialize;

use super::Session;
use crate::{
    args::PolicyCommand,
    error::{CliError, Result},
    input_file,
    output::Console,
    printable, records, table,
};

#[derive(Serialize)]
struct WithSettings<T> {
    #[serde(flatten)]
    policy: T,
    settings: PolicySettings,
}

/// Checks the syntax of a policy file.
pub(in crate::commands) fn check(path: PathBuf, console: &Console) -> Result<()> {
    let shown_path = printable::line(&path.display().to_string());
    let line = format!("{shown_path}: valid; the cluster checks the values when the policy is set");
    let (policy, settings) = read(path)?;
    console.print(&WithSettings { policy, settings }, [line])
}

pub(super) async fn run(session: &Session<'_>, command: PolicyCommand) -> Result<()> {
    match command {
        PolicyCommand::Show => show(session).await,
        PolicyCommand::Enable { settings, recommended } => {
            let base =
                if recommended { safeguards(session).await? } else { PolicySettings::default() };
            let settings = settings.into_iter().fold(base, |all, it| all.with(it, true));
            switch(session, settings).await
        }
        PolicyCommand::Disable { settings } => {
            let settings = settings.into_iter().map(|it| (it, false.into())).collect();
            switch(session, settings).await
        }
        PolicyCommand::Check { file } => check(file, session.console),
        PolicyCommand::Set { file } => {
            let policy = read(file);
            if let Err(CliError::PolicyFile { source, .. }) = &policy {
                report_invalid(session, source).await;
            }
            let (policy, settings) = policy?;
            let current = session.client.policy().await?;
            let references = references(&policy);
            if settings.is_empty() {
                session.execute_on(&current, UpdatePolicy { policy }).await?;
            } else {
                check_has_settings(session).await?;
                let command = UpdatePolicySettings { settings, policy: Some(policy) };
                session.execute_on(&current, command).await?;
            }
            session.warn_of_unknown(references).await;
            Ok(())
        }
    }
}

/// Returns the recommended values of the settings that the cluster has, which can be older.
async fn safeguards(session: &Session<'_>) -> Result<PolicySettings> {
    let known = session.client.policy_settings().await?.unwrap_or_default();
    let all = PolicySettings::recommended();
    Ok(all.iter().filter(|(name, _)| known.iter().any(|it| it.0 == *name)).collect())
}

async fn check_has_settings(session: &Session<'_>) -> Result<()> {
    let reason = "are available when all servers are upgraded".to_owned();
    let settings = session.client.policy_settings().await?;
    settings.map(drop).ok_or(CliError::Argument { argument: "settings", reason })
}

async fn switch(session: &Session<'_>, settings: PolicySettings) -> Result<()> {
    check_has_settings(session).await?;
    let command = UpdatePolicySettings { settings: settings.clone(), policy: None };
    match session.submit(session.client.execute(command)).await? {
        (entry, Some(policy @ Revision { record: Record::Policy(_), version, .. })) => {
            let values = table::joined(values(&settings), ", ");
            let line = format!("policy version {version}: {values}; custody entry {entry}");
            session.console.print(&policy, [line])
        }
        proposed => session.print_executed(proposed),
    }
}

fn values(settings: &PolicySettings) -> impl Iterator<Item = String> {
    settings.iter().map(|(name, value)| format!("{name} = {value}"))
}

async fn show(Session { client, console, .. }: &Session<'_>) -> Result<()> {
    let (policy, settings) =
        (client.policy().await?, client.policy_settings().await?.unwrap_or_default());
    let mut fields = records::fields(&policy);
    fields.push(("settings", table::joined(values(&settings), "\n")));
    console.print(&WithSettings { policy, settings }, table::fields(&fields))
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

fn read(path: PathBuf) -> Result<(RecordsPolicy, PolicySettings)> {
    let text = input_file::read(&path, FILE_BYTES_MAX)?;
    policy_file::parse(&text).map_err(|source| CliError::PolicyFile { path, source })
}

/// Records the attempt in the custody log, although the file cannot become a command.
async fn report_invalid(session: &Session<'_>, error: &PolicyFileError) {
    if let Err(error) = session.client.execute(error.report()).await {
        session.console.warn(&format!("the attempt was not recorded: {error}"));
    }
}
