//! Signs and lists dispatch rules.

use std::collections::BTreeSet;

use custos_core::{
    Timestamp,
    filing::{DispatchLine, DispatchRule, DispatchVerdict},
    media::UtcOffset,
    records::{AllowDispatch, CreateDispatchRules, DismissMatch, Record, WithdrawDispatchRule},
    reference::{Reference, ReferenceKind},
    text,
};
use custos_exchange::{Times, dispatch, import::FILE_BYTES_MAX};
use custos_wire::v1::ListDispatchRulesRequest;
use jiff::tz::{Offset, TimeZone};
use serde::Serialize;
use serde_json::json;

use super::Session;
use crate::{
    args::{DispatchCommand, DispatchImportArgs},
    commands::session::page_size,
    error::{CliError, Result},
    input_file, printable,
    table::{OrDash, Row, left},
};

pub(super) async fn run(session: &Session<'_>, command: DispatchCommand) -> Result<()> {
    match command {
        DispatchCommand::Import(args) => import(session, &args).await,
        DispatchCommand::Add { officer, from, until, case, stage, reference } => {
            let (until, doubt) = until.after(from);
            if let Some(doubt) = doubt {
                session.console.warn(&format!("--until: {doubt}"));
            }
            warn_of_other_zone(session, from).await?;
            add(session, DispatchLine { officer, from, until, case, stage, reference }).await
        }
        DispatchCommand::Ls { officer, case, limit } => {
            let request = ListDispatchRulesRequest {
                officer,
                case,
                page_size: page_size(limit),
                ..Default::default()
            };
            session
                .list(
                    session.client.dispatch_rules(request),
                    limit,
                    "no dispatch rule",
                    row,
                    |it| it,
                )
                .await?;
            let request = ListDispatchRulesRequest { page_size: 1, ..Default::default() };
            let allowed = session.client.call(request).await?.integrations.join(", ");
            if !allowed.is_empty() {
                session.note(&printable::line(&format!(
                    "integrations that may send lists: {allowed}"
                )));
            }
            Ok(())
        }
        DispatchCommand::Withdraw { rules, reason } => {
            for rule in rules {
                session.execute(WithdrawDispatchRule { rule, reason: reason.clone() }).await?;
            }
            session.note(
                "assigned evidence stays in its case; see `custos tasks --list doubtful-matches`",
            );
            Ok(())
        }
        DispatchCommand::Dismiss { evidence, reason } => {
            session.execute(DismissMatch { evidence, reason }).await
        }
        DispatchCommand::Allow { integration } => {
            allow(session, AllowDispatch { integration, allowed: true }).await
        }
        DispatchCommand::Disallow { integration } => {
            allow(session, AllowDispatch { integration, allowed: false }).await
        }
    }
}

async fn allow(session: &Session<'_>, command: AllowDispatch) -> Result<()> {
    let (entry, record) = session.submit(session.client.execute(command)).await?;
    session.print_executed((entry, record.filter(|it| matches!(it.record, Record::Change(_)))))
}

fn row(rule: &DispatchRule) -> Row {
    let line = &rule.line;
    vec![
        left("RULE", &rule.id),
        left("OFFICER", &line.officer),
        left("FROM", line.from),
        left("UNTIL", line.until),
        left("CASE", &line.case),
        left("STAGE", line.stage.or_dash()),
        left("REFERENCE", line.reference.or_dash()),
        left("SIGNED BY", &rule.added.actor),
        left("WITHDRAWN BY", rule.withdrawn.as_ref().map(|it| &it.actor).or_dash()),
    ]
}

#[derive(Serialize)]
struct LineObject<'a> {
    line: Option<u64>,
    outcome: &'static str,
    #[serde(flatten)]
    content: &'a DispatchLine,
    #[serde(flatten)]
    verdict: &'a DispatchVerdict,
}

impl LineObject<'_> {
    fn print(&self, session: &Session<'_>) -> Result<()> {
        let DispatchVerdict { problem, rule, matching, filed, doubtful, .. } = self.verdict;
        let DispatchLine { officer, from, until, case, .. } = self.content;
        let items = text::count((*matching).into(), "item", "items");
        let what = format!("{officer}, {from} to {until}, {case}: {items} in the period");
        let verb = if self.outcome == "same" { "exists" } else { "added" };
        let text = match (problem, rule) {
            (Some(problem), _) => format!("rejected: {problem}"),
            (_, Some(rule)) => {
                format!("rule {rule} {verb} for {what}, {filed} filed, {doubtful} doubtful")
            }
            (_, None) => format!("a rule would be added for {what}"),
        };
        let place = self.line.map(|it| format!("line {it}: ")).unwrap_or_default();
        session.console.print(self, [printable::line(&(place + &text))])
    }
}

async fn add(session: &Session<'_>, line: DispatchLine) -> Result<()> {
    let lines = [line];
    let is_new = session.client.check_dispatch_lines(&lines).await?[0].rule.is_none();
    if is_new {
        let command = CreateDispatchRules { lines: lines.to_vec(), source: None };
        session.submit(session.client.execute(command)).await?;
    }
    let verdict = &session.client.check_dispatch_lines(&lines).await?[0];
    let outcome = if is_new { "added" } else { "same" };
    LineObject { line: None, outcome, content: &lines[0], verdict }.print(session)
}

/// Returns the lines of a file with their numbers, or reports all its faults.
async fn read(
    session: &Session<'_>,
    args: &DispatchImportArgs,
) -> Result<Vec<(u64, DispatchLine)>> {
    let file = input_file::read_bytes(&args.file, FILE_BYTES_MAX, "; divide it")?;
    let zone = match &args.zone {
        Some(zone) => zone.clone(),
        None => agency_zone(session).await?,
    };
    let list = dispatch::read(
        &file,
        args.sheet.as_deref(),
        &Times { zone, format: args.time_format.clone() },
    )
    .map_err(|error| input_file::invalid(&args.file, error.to_string()))?;
    for warning in &list.warnings {
        session.console.warn(&printable::line(&format!("{}: {warning}", args.file.display())));
    }
    for fault in &list.faults {
        let object = json!({ "line": fault.line, "outcome": "bad", "column": fault.column, "problem": fault.reason });
        session.console.print(&object, [printable::line(&fault.to_string())])?;
    }
    match list.faults.len() as u64 {
        0 => Ok(list.lines),
        count => Err(CliError::InvalidLines {
            path: args.file.clone(),
            faults: text::count(count, "error", "errors"),
        }),
    }
}

/// Options are read in the zone of the machine, but lists in that of the policy.
async fn warn_of_other_zone(session: &Session<'_>, time: Timestamp) -> Result<()> {
    let time = jiff::Timestamp::from_millisecond(time.as_millis()).unwrap_or_default();
    let own = UtcOffset(TimeZone::system().to_offset(time).seconds() / 60);
    if let Record::Policy(policy) = session.client.policy().await?.record
        && let agency = UtcOffset(policy.supervision.utc_offset_minutes)
        && agency.0 != own.0
    {
        session.note(&format!(
            "times without an offset are read as {own}, the zone of this machine; the agency has {agency}"
        ));
    }
    Ok(())
}

async fn agency_zone(session: &Session<'_>) -> Result<TimeZone> {
    if let Record::Policy(policy) = session.client.policy().await?.record
        && let minutes = policy.supervision.utc_offset_minutes
        && let Ok(offset) = Offset::from_seconds(minutes.saturating_mul(60))
    {
        session.note(&format!(
            "times without an offset are read as {}; --zone changes that",
            UtcOffset(minutes)
        ));
        return Ok(TimeZone::fixed(offset));
    }
    Err(CliError::Internal { reason: "the server returned no policy with a zone".to_owned() })
}

async fn sign(
    session: &Session<'_>,
    args: &DispatchImportArgs,
    lines: Vec<DispatchLine>,
) -> Result<()> {
    session
        .console
        .set_consequence("some lines can be imported; the same command imports the others");
    let source = args
        .file
        .file_name()
        .map(|it| printable::line(&it.to_string_lossy()).chars().take(64).collect());
    let mut batches = dispatch::batches(lines);
    batches.reverse();
    while let Some(mut groups) = batches.pop() {
        match session
            .client
            .execute(CreateDispatchRules { lines: groups.concat(), source: source.clone() })
            .await
        {
            // The lines match too much evidence for one command.
            Err(error) if error.field() == Some("lines") && groups.len() > 1 => {
                batches.extend([groups.split_off(groups.len() / 2), groups]);
            }
            done => drop(done?),
        }
    }
    Ok(())
}

async fn import(session: &Session<'_>, args: &DispatchImportArgs) -> Result<()> {
    let (numbers, lines): (Vec<_>, Vec<_>) = read(session, args).await?.into_iter().unzip();
    let mut verdicts = session.client.check_dispatch_lines(&lines).await?;
    let mut known: BTreeSet<_> = verdicts.iter().filter_map(|it| it.rule.clone()).collect();
    let new =
        lines.iter().zip(&verdicts).filter(|(_, it)| it.problem.is_none() && it.rule.is_none());
    let new: Vec<_> = new.map(|(line, _)| line.clone()).collect();
    if !args.dry_run && !new.is_empty() {
        sign(session, args, new).await?;
        verdicts = session.client.check_dispatch_lines(&lines).await?;
    }
    let (mut added, mut same, mut rejected, mut filed, mut unknown) = (0, 0, 0, 0, BTreeSet::new());
    for ((number, content), verdict) in numbers.into_iter().zip(&lines).zip(&verdicts) {
        let (outcome, count) = match (&verdict.problem, &verdict.rule) {
            (Some(_), _) => {
                let is_officer = verdict.problem_field.as_deref() == Some("officer");
                unknown.extend(is_officer.then_some(&content.officer));
                ("rejected", &mut rejected)
            }
            (_, Some(rule)) if !known.insert(rule.clone()) => ("same", &mut same),
            _ => {
                filed += u64::from(verdict.filed);
                ("added", &mut added)
            }
        };
        *count += 1_u64;
        LineObject { line: Some(number), outcome, content, verdict }.print(session)?;
    }
    // The warnings name the numbers of officers who are listed by name, or without leading zeros.
    session.warn_of_unmatched(Reference::some(ReferenceKind::Officer, unknown)).await;
    let (file, dry_run) = (args.file.display().to_string(), args.dry_run);
    let summary = match dry_run {
        true => {
            format!("{file}: {added} would be added, {same} the same, {rejected} would be rejected")
        }
        false => format!(
            "{file}: {added} added, {same} the same, {rejected} rejected; {} filed",
            text::count(filed, "item", "items")
        ),
    };
    let object = json!({ "file": file, "dry_run": dry_run, "added": added, "same": same, "rejected": rejected, "filed": filed });
    session.console.print(&object, [printable::line(&summary)])?;
    if verdicts.iter().any(|it| it.doubtful > 0) {
        session.note("some matches need a decision; see `custos tasks --list doubtful-matches`");
    }
    if rejected == 0 {
        return Ok(());
    }
    let were = if dry_run { "would be" } else { "were" };
    Err(CliError::RejectedLines {
        path: args.file.clone(),
        rejected,
        total: lines.len() as u64,
        were,
    })
}
