//! Keys, and what needs the signature of a second person.

use std::{
    collections::BTreeSet,
    io::{self, IsTerminal, Write},
    path::Path,
};

use custos_core::{
    ErrorKind, Role,
    derived::worker_name,
    records::{
        AddKey, ApproveChange, ApproveDisposition, Key, Record, RecoverKey, RejectChange,
        ReleaseHold, Revision, RevokeKey, Setting,
    },
};
use custos_wire::{
    statement,
    v1::{
        GetChangeRequest, GetDispositionRequest, GetHoldRequest, GetKeyRequest, GetOrgUnitRequest,
        GetPersonRequest, GetStationRequest, ListChangesRequest, ListKeysRequest,
    },
};
use futures::TryStreamExt;
use serde_json::Value;
use x509_parser::{extensions::GeneralName, pem::Pem};

use super::Session;
use crate::{
    args::{ApproveArgs, ChangeCommand, KeyCommand},
    commands::{recovery, session::page_size},
    error::{CliError, Result},
    input_file, records, table,
};

const CERTIFICATE_BYTES_MAX: u64 = 64 << 10;

pub(super) async fn key(session: &Session<'_>, command: KeyCommand) -> Result<()> {
    match command {
        KeyCommand::Add { certificates } => {
            let keys = certificates.iter().map(|it| read_certificate(it));
            for key in keys.collect::<Result<Vec<_>>>()? {
                session.execute(key).await?;
            }
            Ok(())
        }
        KeyCommand::Revoke { key, holder, reason } => {
            let ids = match key {
                // A mistyped ID must not look like a revocation.
                Some(id) if id.starts_with("sha256:") => {
                    vec![session.client.get::<GetKeyRequest>(&id).await?.record.id().to_owned()]
                }
                Some(file) => vec![id_of(file)?],
                None => {
                    let keys = valid_keys(session).await?.into_iter();
                    keys.filter(|it| Some(&it.holder) == holder.as_ref()).map(|it| it.id).collect()
                }
            };
            if ids.is_empty() {
                let reason = "has no valid key that you may revoke".to_owned();
                return Err(CliError::Argument { argument: "--holder", reason });
            }
            for key in ids {
                session
                    .execute(RevokeKey { key, holder: holder.clone(), reason: reason.clone() })
                    .await?;
            }
            Ok(())
        }
        KeyCommand::Recover { shares, reason } => {
            let (recovery_key, own) = (recovery::combine(&shares)?, own_key(session)?);
            let audience = session.client.signing_context().await?.audience;
            let message = statement::key_recovery(&audience, &own.holder, &own.key);
            let signature = recovery_key.signing_key().signature(&message);
            session.execute(RecoverKey { signature, reason }).await
        }
        KeyCommand::Ls { holder } => {
            let request = ListKeysRequest { page_size: page_size(None), ..Default::default() };
            let matches = |it: &Record| match (it, &holder) {
                (Record::Key(key), Some(holder)) => key.holder == *holder,
                _ => true,
            };
            session.ls_if(request, None, matches).await
        }
        KeyCommand::Show { key } => session.show::<GetKeyRequest>(&id_of(key)?).await,
    }
}

async fn valid_keys(session: &Session<'_>) -> Result<Vec<Key>> {
    let request = ListKeysRequest { page_size: page_size(None), ..Default::default() };
    let all = session.client.list(request).try_concat().await?;
    let valid = all.into_iter().filter_map(|it| match it.record {
        Record::Key(key) if key.revoked.is_none() => Some(key),
        _ => None,
    });
    Ok(valid.collect())
}

/// Returns how many administrators can sign changes, or `None` if the reader cannot know.
pub(in crate::commands) async fn administrators(session: &Session<'_>) -> Option<usize> {
    own_key(session).ok().filter(|it| matches!(it.role, Role::Administrator | Role::Auditor))?;
    let mut keys = valid_keys(session).await.ok()?;
    let settings = session.client.policy_settings().await.ok()?;
    if settings.is_some_and(|it| !it.is_on(Setting::ConsoleApprovals)) {
        let accounts = session.client.accounts(0).try_concat().await.unwrap_or_default();
        let only_for_sign_in: BTreeSet<_> = accounts.into_iter().filter_map(|it| it.key).collect();
        keys.retain(|it| !only_for_sign_in.contains(&it.id));
    }
    let keys = keys.into_iter();
    let holders = keys.filter(|it| it.role == Some(Role::Administrator)).map(|it| it.holder);
    Some(holders.collect::<BTreeSet<_>>().len())
}

fn id_of(key: String) -> Result<String> {
    if key.starts_with("sha256:") { Ok(key) } else { Ok(read_certificate(key.as_ref())?.key) }
}

fn read_certificate(path: &Path) -> Result<AddKey> {
    let parsed = parse_certificate(input_file::read_tidy(path, CERTIFICATE_BYTES_MAX)?.as_bytes());
    parsed.map_err(|reason| CliError::InputFile { path: path.to_owned(), reason: reason.into() })
}

fn own_key(session: &Session<'_>) -> Result<AddKey> {
    let parsed = parse_certificate(&session.config.certificate_pem);
    let invalid = |reason| format!("its certificate {reason}");
    parsed.map_err(|reason| CliError::Argument { argument: "--config", reason: invalid(reason) })
}

fn parse_certificate(pem: &[u8]) -> Result<AddKey, &'static str> {
    const INVALID: &str = "is not a certificate in PEM";
    let pem = Pem::iter_from_buffer(pem).next().and_then(|it| it.ok()).ok_or(INVALID)?;
    let certificate = pem.parse_x509().map_err(|_| INVALID)?;
    let subject = certificate.subject();
    let holder = subject.iter_common_name().next().and_then(|it| it.as_str().ok());
    let role = subject.iter_organizational_unit().find_map(|it| Role::from_name(it.as_str().ok()?));
    let names = certificate.subject_alternative_name().ok().flatten();
    let worker = names.iter().flat_map(|it| &it.value.general_names).find_map(|name| match name {
        GeneralName::URI(uri) => Some((worker_name(uri)?, Role::Playback)),
        _ => None,
    });
    let (holder, role) = worker
        .or(holder.zip(role))
        .ok_or("is not that of a client: it needs a name (CN) and a role (OU)")?;
    let key = custos_gateway_client::key_id(certificate.public_key().raw);
    Ok(AddKey { key, holder: holder.to_owned(), role })
}

pub(super) async fn change(session: &Session<'_>, command: ChangeCommand) -> Result<()> {
    match command {
        ChangeCommand::Ls { all } => session.ls(changes(!all), None).await,
        ChangeCommand::Show(args) => session.show::<GetChangeRequest>(&args.id).await,
        ChangeCommand::Reject(args) => {
            session.execute(RejectChange { change: args.id, reason: args.reason }).await
        }
    }
}

fn changes(pending: bool) -> ListChangesRequest {
    ListChangesRequest { pending, page_size: page_size(None), ..Default::default() }
}

/// Shows all records before it signs any, and signs for the revisions that it has shown.
pub(super) async fn approve(session: &Session<'_>, args: ApproveArgs) -> Result<()> {
    let mut found = Vec::new();
    if args.all {
        let own = own_key(session)?.holder;
        found = session.client.list(changes(true)).try_concat().await?;
        found.retain(|it| matches!(&it.record, Record::Change(it) if it.proposed.actor != own));
    }
    for id in &args.ids {
        found.push(match (id.chars().next(), &args.reason) {
            (Some('P'), _) => session.client.get::<GetChangeRequest>(id).await?,
            (Some('H'), Some(_)) => session.client.get::<GetHoldRequest>(id).await?,
            (Some('D'), Some(_)) => session.client.get::<GetDispositionRequest>(id).await?,
            (Some('H' | 'D'), None) => {
                let reason = format!("is required for {id}");
                return Err(CliError::Argument { argument: "--reason", reason });
            }
            _ => {
                let reason = format!("{id} is not a change (P7), hold (H3) or disposition (D2)");
                return Err(CliError::Argument { argument: "ID", reason });
            }
        });
    }
    if found.is_empty() {
        session.note("no changes of others are pending");
        return Ok(());
    }
    if !args.yes {
        confirm(session, &found).await?;
    }
    let mut failed = Vec::new();
    for revision in &found {
        let (id, reason) =
            (revision.record.id().to_owned(), args.reason.clone().unwrap_or_default());
        let subject = id.clone();
        let approved = match &revision.record {
            Record::Change(it) => {
                session.execute(ApproveChange { change: id, request: it.request.clone() }).await
            }
            Record::Hold(_) => session.execute_on(revision, ReleaseHold { hold: id, reason }).await,
            _ => session.execute_on(revision, ApproveDisposition { disposition: id, reason }).await,
        };
        match approved.map_err(|error| CliError::About { subject, source: Box::new(error) }) {
            // It must not block the others.
            Err(error) if error.kind().is_rejection() || error.kind() == ErrorKind::Invalid => {
                failed.push(error);
            }
            approved => approved?,
        }
    }
    let Some(last) = failed.pop() else { return Ok(()) };
    failed.iter().for_each(|error| session.console.report(error));
    if args.all {
        session.note("`custos change reject` removes a change that cannot be approved");
    }
    Err(last)
}

/// Returns the fields in which a proposed record differs from the current one, if there is one.
async fn differences(session: &Session<'_>, change: &Record) -> Option<String> {
    let Record::Change(change) = change else { return None };
    let request: Value = change.request.parse().ok()?;
    let kind = request["command"].as_str()?.strip_prefix("update_")?;
    let kind = kind.trim_end_matches("_settings");
    let client = &session.client;
    let current = match (kind, request[kind]["id"].as_str()) {
        ("org_unit", Some(id)) => client.get::<GetOrgUnitRequest>(id).await,
        ("person", Some(id)) => client.get::<GetPersonRequest>(id).await,
        ("station", Some(id)) => client.get::<GetStationRequest>(id).await,
        _ => client.policy().await,
    };
    let old = serde_json::to_value(current.ok()?.record).ok()?;
    let mut lines = changed_fields(&old, &request[kind]);
    if let Some(new) = request.get("settings") {
        let old = serde_json::to_value(client.policy_settings().await.ok()?).ok()?;
        lines.extend(changed_fields(&old, new));
    }
    Some(lines.join("\n"))
}

fn changed_fields(old: &Value, new: &Value) -> Vec<String> {
    let changed = new.as_object().into_iter().flatten().filter(|(name, it)| old[*name] != **it);
    changed.map(|(name, value)| format!("{name}: {} → {value}", old[name])).collect()
}

async fn confirm(session: &Session<'_>, found: &[Revision]) -> Result<()> {
    let mut stderr = io::stderr();
    // Nothing can be confirmed if stderr is closed.
    for revision in found {
        let mut fields = records::fields(revision);
        fields.extend(differences(session, &revision.record).await.map(|it| ("differences", it)));
        let _ = writeln!(stderr, "{}\n", table::fields(&fields).join("\n"));
    }
    if !io::stdin().is_terminal() {
        let reason = "is required without a terminal; nothing was signed".to_owned();
        return Err(CliError::Argument { argument: "--yes", reason });
    }
    let _ = write!(stderr, "Sign the approval of all of the above? [y/N] ");
    // In another thread, so that Ctrl-C works.
    let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next()).await;
    match answer {
        Ok(Some(Ok(line))) if matches!(line.trim(), "y" | "Y" | "yes") => Ok(()),
        _ => Err(CliError::Argument {
            argument: "ID",
            reason: "not confirmed; nothing was signed".into(),
        }),
    }
}
