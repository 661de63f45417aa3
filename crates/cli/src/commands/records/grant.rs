use custos_core::media::Position;
use custos_core::records::{
    ApproveGrant, ByteRange, CreateGrant, DenyGrant, ExternalParty, Record, RecordGrantArrival,
    RevokeGrant,
};
use custos_core::{
    Timestamp,
    limits::ARRIVAL_DAYS_MAX,
    when::{self, Direction},
};
use custos_wire::v1::ListGrantsRequest;
use jiff::Zoned;

use super::{Session, grant_standing};
use crate::{
    args::{GrantApplyArgs, GrantCommand},
    commands::session::page_size,
    error::{CliError, Result},
};

pub(super) async fn run(session: &Session<'_>, command: GrantCommand) -> Result<()> {
    match command {
        GrantCommand::Apply(args) => apply(session, *args).await,
        GrantCommand::Approve { grant, until, uses } => {
            let (grant, reason) = (grant.id, grant.reason);
            let max_uses = uses.unwrap_or(0);
            let valid_until = deadline(session, until).await?;
            let approval = ApproveGrant { grant: grant.clone(), reason, valid_until, max_uses };
            session.execute(approval).await?;
            session.mention_notes(&grant).await;
            Ok(())
        }
        GrantCommand::Notes { grant, include, none } => {
            let choice = (none || !include.is_empty()).then_some(include);
            super::grant_notes::run(session, &grant.id, choice).await
        }
        GrantCommand::Arrived { grant, at } => {
            session.execute(RecordGrantArrival { grant: grant.id, arrived_at: at }).await
        }
        GrantCommand::Deny(args) => {
            session.execute(DenyGrant { grant: args.id, reason: args.reason }).await
        }
        GrantCommand::Revoke(args) => {
            session.execute(RevokeGrant { grant: args.id, reason: args.reason }).await
        }
        GrantCommand::Ls(args) => {
            let request = ListGrantsRequest {
                org_unit: args.org_unit,
                page_size: page_size(args.limit),
                ..Default::default()
            };
            grant_standing::ls(session, request, args.limit).await
        }
        GrantCommand::Show(args) => grant_standing::show(session, &args.id).await,
    }
}

/// Returns the end of a grant. If cluster time is ahead of this machine, a duration counts from it.
async fn deadline(session: &Session<'_>, text: Option<String>) -> Result<Option<Timestamp>> {
    let Some(text) = text else { return Ok(None) };
    let (clock, mut now) = (session.client.clock().await?, Zoned::now());
    // While its clock is behind cluster time, the ledger converts the end itself.
    if clock.proposed_time.is_none_or(|it| clock.time < it)
        && let Ok(time) = jiff::Timestamp::from_millisecond(clock.time.as_millis())
    {
        now = time.max(now.timestamp()).to_zoned(now.time_zone().clone());
    }
    let period = when::parse(&text, &now, Direction::Future)
        .map_err(|error| CliError::Argument { argument: "--until", reason: error.to_string() })?;
    Ok(Some(period.until))
}

/// The arrival is a second command. This rejects what the ledger would, before the first one.
async fn check_arrival(session: &Session<'_>, arrived: Timestamp) -> Result<()> {
    // One day less, because time passes until the application is entered.
    let reason = if arrived.plus_days(ARRIVAL_DAYS_MAX - 1) < session.cluster_time().await? {
        format!("is {arrived}; must be within the last ten years")
    } else if session.client.policy_settings().await?.is_none() {
        "can be recorded only when all servers are upgraded".to_owned()
    } else {
        return Ok(());
    };
    Err(CliError::Argument { argument: "--arrived", reason })
}

async fn apply(session: &Session<'_>, args: GrantApplyArgs) -> Result<()> {
    if let Some(arrived) = args.arrived {
        check_arrival(session, arrived).await?;
    }
    let range = match (args.bytes, &args.what.evidence[..]) {
        (None, _) => None,
        (Some(bytes), [evidence]) => {
            let offsets = session.offsets(*evidence, bytes).await?;
            Some(ByteRange { start: offsets.start, end: offsets.end })
        }
        (Some(_), _) => {
            let reason = "needs exactly one evidence item".to_owned();
            return Err(CliError::Argument { argument: "--bytes", reason });
        }
    };
    let external_party = args.external_party.map(|name| ExternalParty {
        name,
        contact: args.contact,
        relationship: args.relationship.unwrap_or_default(),
    });
    let application = CreateGrant {
        external_party,
        scope: args.scope,
        evidence: args.what.evidence,
        case: args.what.case,
        range,
        clip: args.clip,
        requested_until: deadline(session, args.until).await?,
        purpose: args.purpose,
    };
    let mut executed = session.submit(session.client.execute(application)).await?;
    // The clock of this machine can be ahead of cluster time.
    if let (Some(arrived_at), Some(revision)) = (args.arrived, &executed.1)
        && arrived_at < revision.changed_at
    {
        let grant = revision.record.id().to_owned();
        let hint = format!(
            "{grant} is entered, but its arrival may be missing; run `custos grant arrived {grant}`"
        );
        let recorded = session.client.execute(RecordGrantArrival { grant, arrived_at }).await;
        executed = recorded
            .map_err(|error| CliError::About { subject: hint, source: Box::new(error.into()) })?;
    }
    let clip = executed.1.as_ref().and_then(|it| match &it.record {
        Record::Grant(grant) => grant.clip.clone(),
        _ => None,
    });
    session.print_executed(executed)?;
    if let Some(clip) = clip {
        let (start, end) = (Position(clip.covered_start_ms), Position(clip.covered_end_ms));
        session.note(&format!("the clip starts at a key frame, and shows {start}-{end}"));
    }
    Ok(())
}
