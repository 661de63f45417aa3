use std::num::NonZeroU32;

use custos_core::{
    ClusterStatus, ErasureProfile, FailureDomain,
    continuity::Length,
    derived::MediaStatus,
    health::{Alarm, AlarmKind, Severity},
    records::{ClockState, ClusterMode, ConfirmClock, Record, SigningContext},
    text,
};
use custos_gateway_client::ClientError;
use custos_wire::{
    ProtoField,
    v1::{CreatePlacementGroupsRequest, GetClusterStatusRequest, ListKeysRequest},
};
use futures::TryStreamExt;
use serde_json::json;

use super::{Session, derived, ledger, repair};
use crate::{
    args::{ClockCommand, ClusterCommand, PlacementGroupsCommand},
    cluster::{disk_rows, ledger_rows, node_rows},
    error::Result,
    printable,
    table::{self, Fields, OrDash, joined},
};

pub(super) async fn run(session: &Session<'_>, command: ClusterCommand) -> Result<()> {
    match command {
        ClusterCommand::Status => status(session).await,
        ClusterCommand::Clock(ClockCommand::Show) => show_clock(session).await,
        ClusterCommand::Clock(ClockCommand::Confirm { reason }) => {
            confirm_clock(session, reason).await
        }
        ClusterCommand::PlacementGroups(PlacementGroupsCommand::Create {
            profile,
            level,
            count,
        }) => create_placement_groups(session, profile, level, count).await,
        ClusterCommand::Backup(_) => unreachable!("runs without a session"),
    }
}

/// Shows health issues, then the whole status.
async fn status(session: &Session<'_>) -> Result<()> {
    let context = session.client.signing_context().await?;
    let (unsigned, mut of_keys, media) = tokio::join!(
        signing_issue(session),
        key_issues(session, &context),
        derived::status(session)
    );
    // Last, so that its figures are current.
    let mut response = session.client.call(GetClusterStatusRequest {}).await?;
    let shared = std::mem::take(&mut response.shared_file_systems);
    let recommended = std::mem::take(&mut response.recommended_settings);
    let alarms = Vec::<Alarm>::from_proto(std::mem::take(&mut response.alarms));
    let alarms = alarms.map_err(ClientError::from)?;
    // From protocol 3 on, the ledger reports missing administrators itself.
    of_keys.retain(|issue| alarms.iter().all(|it| it.kind != issue.kind));
    let status = ClusterStatus::from_proto(response).map_err(ClientError::from)?;
    let mut health_issues = Alarm::all_of(&status);
    health_issues.extend(unsigned.into_iter().chain(of_keys).chain(alarms));
    health_issues.extend(shared.iter().map(|it| Alarm::of_shared_file_system(&it.disks)));
    let lacking = media.iter().flat_map(derived::problems);
    health_issues.extend(lacking.map(|it| Alarm::new(AlarmKind::MediaIncomplete, it)));
    let object = json!({
        "origin": status.origin,
        "epoch": status.epoch,
        "protocol": status.protocol,
        "clock": status.clock,
        "healthy": health_issues.iter().all(|issue| issue.severity != Severity::Error),
        "health_issues": Vec::from_iter(health_issues.iter().map(alarm_object)),
        "fully_redundant": status.repair.fully_redundant,
        "repair": status.repair,
        "placement_groups": status.placement_groups,
        "damaged_shards": status.damaged_shards,
        "ledger_members": ledger::objects(&status.ledger_members),
        "ledger_unreachable": status.ledger_unreachable,
        "nodes": status.nodes,
        "keys": status.keys,
        "media": media,
        "quotas": status.quotas,
        "recommended_settings": recommended,
    });
    session.console.print(&object, lines(&status, &health_issues, &recommended, media.as_ref()))
}

fn alarm_object(Alarm { kind, severity, parameters, message, .. }: &Alarm) -> serde_json::Value {
    let (severity, node, disk) = (severity.name(), &parameters.node, parameters.disk);
    json!({ "severity": severity, "kind": kind, "node": node, "disk": disk, "message": message })
}

async fn signing_issue(session: &Session<'_>) -> Option<Alarm> {
    let error =
        session.client.signed_checkpoint().await.err().filter(|it| it.kind().is_retryable())?;
    let message = format!("there are no new receipts and packages: {error}");
    Some(Alarm::new(AlarmKind::LogNotSigned, message))
}

/// Reports an unfinished setup, missing administrators, and recovered keys that are not valid yet.
async fn key_issues(session: &Session<'_>, context: &SigningContext) -> Vec<Alarm> {
    let setup = (context.mode == ClusterMode::Setup).then(|| {
        let message = "any administrator's certificate can change the directory alone, until two \
                       administrators have registered keys";
        Alarm::new(AlarmKind::SetupUnfinished, message)
    });
    let request = ListKeysRequest { recovered: true, ..Default::default() };
    let recovered = session.client.list(request).try_concat().await.unwrap_or_default();
    let recovered = recovered.into_iter().filter_map(|it| {
        let Record::Key(key) = it.record else { return None };
        let from = key.valid_from.filter(|from| context.time < *from)?;
        let message = format!(
            "the recovery key has registered a key for {}, valid from {from}; if that is wrong, run \
             `custos key revoke {}`",
            key.holder, key.id
        );
        Some(Alarm::new(AlarmKind::KeyRecovery, message))
    });
    let is_locked = context.mode == ClusterMode::Production
        && super::records::administrators(session).await.is_some_and(|count| count < 2);
    let locked = is_locked.then(|| {
        let message = "fewer than two administrators have a key, so the directory cannot change; see \
                       `custos key recover`";
        Alarm::new(AlarmKind::AdministratorsMissing, message)
    });
    setup.into_iter().chain(locked).chain(recovered).collect()
}

async fn create_placement_groups(
    session: &Session<'_>,
    profile: ErasureProfile,
    level: Option<FailureDomain>,
    count: Option<NonZeroU32>,
) -> Result<()> {
    let request = CreatePlacementGroupsRequest {
        erasure_profile: profile.to_string(),
        failure_domain: level.map_or(0, |it| it.to_proto()),
        count: count.map_or(0, NonZeroU32::get),
    };
    let response = session.change(request).await?;
    for disk in &response.skipped_disks {
        session.console.warn(&format!("skipped: {}", printable::line(disk)));
    }
    // Unspecified if no placement group was created.
    let failure_domain = FailureDomain::from_proto(response.failure_domain).ok();
    let (created, epoch) = (response.created, response.epoch);
    let object = json!({
        "erasure_profile": profile,
        "created": created,
        "failure_domain": failure_domain,
        "epoch": epoch,
        "skipped_disks": response.skipped_disks,
    });
    let count = text::count(created.into(), "placement group", "placement groups");
    let line = match failure_domain {
        Some(domain) => {
            format!("created {count} of {profile}, one slot per {domain}, epoch {epoch}")
        }
        None => format!("no placement groups of {profile} needed, epoch {epoch}"),
    };
    session.console.print(&object, [line])
}

/// Shows cluster time and compliance time.
async fn show_clock(session: &Session<'_>) -> Result<()> {
    let clock = session.client.clock().await?;
    let confirmed = clock.confirmed_by.as_ref().map(|it| {
        format!("by {} ({}) at {}; needs a second person of another role", it.actor, it.role, it.at)
    });
    let doubtful = session.client.doubtful_times().await?;
    let entries = entry_ranges(
        doubtful
            .0
            .iter()
            .map(|it| (it.start_index.0, it.end_index.map_or(u64::MAX, |end| end.0)))
            .collect(),
    );
    let fields = [
        ("cluster time", super::session::marked(clock.time, doubtful.is_ongoing())),
        ("compliance time", clock.compliance_time.to_string()),
        ("unconfirmed", Length(clock.unconfirmed_ms).to_string()),
        ("proposed time", clock.proposed_time.or_dash()),
        ("restored from", clock.restored.as_ref().map(|restored| &restored.reason).or_dash()),
        ("confirmed", confirmed.or_dash()),
        ("doubtful times", joined(entries, "\n")),
    ];
    let mut object = json!(clock);
    object["doubtful_entries"] = json!(doubtful);
    session.console.print(&object, table::fields(&fields))
}

/// Joins and describes ranges of entries. Ends are exclusive, and `u64::MAX` is an open one.
fn entry_ranges(mut ranges: Vec<(u64, u64)>) -> impl Iterator<Item = String> {
    ranges.sort_unstable();
    ranges.dedup_by(|next, kept| {
        let touches = next.0 <= kept.1;
        if touches {
            kept.1 = kept.1.max(next.1);
        }
        touches
    });
    ranges.into_iter().map(|(start, end)| match end.saturating_sub(1) {
        _ if end == u64::MAX => format!("entries from {start} on"),
        last if last == start => format!("entry {start}"),
        last => format!("entries {start} to {last}"),
    })
}

async fn confirm_clock(session: &Session<'_>, reason: String) -> Result<()> {
    session.console.set_consequence("the outcome is unknown; check `custos cluster clock show`");
    let (entry, _) = session.client.execute(ConfirmClock { reason }).await?;
    // The command succeeded even if this request fails.
    let state = match session.client.clock().await {
        Ok(ClockState { confirmed_by: Some(_), .. }) => {
            "confirmed; needs a second person of another role"
        }
        Ok(_) => "confirmed by two people: nothing is suspended",
        Err(_) => "confirmed",
    };
    session.console.print(&json!({"log_index": entry}), [format!("{state}; custody entry {entry}")])
}

fn lines(
    status: &ClusterStatus,
    health_issues: &[Alarm],
    recommended: &[String],
    media: Option<&MediaStatus>,
) -> Vec<String> {
    let messages = |severity: Severity| {
        let issues = health_issues.iter().filter(move |issue| issue.severity == severity);
        issues.map(|issue| format!("  {}", printable::line(&issue.message))).collect::<Vec<_>>()
    };
    let (errors, notices) = (messages(Severity::Error), messages(Severity::Notice));
    let mut lines = vec![if errors.is_empty() { "No errors." } else { "Errors:" }.to_owned()];
    lines.extend(errors);
    if !notices.is_empty() {
        lines.extend([String::new(), "Notices:".to_owned()]);
        lines.extend(notices);
    }
    lines.push(String::new());
    let mut fields = summary(status);
    fields.extend(media.map(|it| ("media workers", derived::summary(it))));
    if !recommended.is_empty() {
        let advice = format!(
            "turn on {}\nwith `custos policy enable --recommended`",
            recommended.join(", ")
        );
        fields.push(("recommended", advice));
    }
    lines.extend(table::fields(&fields));
    for rows in
        [ledger_rows(&status.ledger_members), node_rows(status), disk_rows(status, status.disks())]
    {
        if !rows.is_empty() {
            lines.push(String::new());
            lines.extend(table::lines(rows));
        }
    }
    lines
}

fn first_expiry(status: &ClusterStatus) -> Option<String> {
    let first = status.keys.processes.iter().min_by_key(|it| it.report.certificate_expires_at)?;
    Some(format!(
        "that of {} expires first, at {}",
        first.name, first.report.certificate_expires_at
    ))
}

fn summary(status: &ClusterStatus) -> Fields {
    let reports = || status.disks().filter_map(|(_, disk)| disk.report.as_ref());
    let shards = reports().map(|report| report.shards).fold(0, u64::saturating_add);
    let bytes = reports().map(|report| report.payload_bytes).fold(0, u64::saturating_add);
    let groups = status.placement_groups.iter().map(|group| {
        let count = text::grouped(group.count.into());
        format!("{count} of {}, one slot per {}", group.erasure_profile, group.failure_domain)
    });
    let groups = Some(joined(groups, "\n")).filter(|_| !status.placement_groups.is_empty());
    vec![
        ("cluster", format!("{}, epoch {}, {}", status.origin, status.epoch, status.clock.time)),
        ("placement groups", groups.unwrap_or_else(|| "none".to_owned())),
        ("shards", format!("{} with {}", text::grouped(shards), text::size(bytes))),
        ("redundancy", repair::redundancy(&status.repair).join("\n")),
        ("moves", repair::moves_text(&status.repair)),
        ("certificates", first_expiry(status).or_dash()),
    ]
}
