use custos_core::{
    records::{
        AssignVolume, CloseFinding, CreateFinding, CreateReview, CreateSample, ReplyToFinding,
        SampleItem, SampleItemState,
    },
    statistics::{Dimension, Figure, Selector, StatisticsFilter},
};
use custos_wire::v1::{
    GetFindingRequest, ListFindingsRequest, ListReviewsRequest, ListSamplesRequest,
};

use super::Session;
use crate::{
    args::{FindingCommand, ReviewCommand, SampleCommand, SampleDrawArgs, VolumeCommand},
    commands::{session::page_size, stats},
    error::Result,
    records,
    table::{self, joined, left},
};

pub(super) async fn sample(session: &Session<'_>, command: SampleCommand) -> Result<()> {
    match command {
        SampleCommand::Draw(SampleDrawArgs {
            org_unit,
            period,
            until_now,
            per,
            percent,
            count,
        }) => {
            let (period, _, now) = stats::period(session, &period).await?;
            let until = Some(period.until).filter(|it| !until_now || *it <= now);
            session
                .execute(CreateSample { org_unit, since: period.since, until, per, percent, count })
                .await
        }
        SampleCommand::Ls(args) => {
            let (org_unit, page_size) = (args.org_unit, page_size(args.limit));
            session
                .ls(ListSamplesRequest { org_unit, page_size, ..Default::default() }, args.limit)
                .await
        }
        SampleCommand::Show(args) => {
            let report = session.client.sample_report(&args.id).await?;
            let counts = SampleItemState::ALL.iter().map(|it| (report.count(*it), it));
            let counts =
                counts.filter(|(count, _)| *count > 0).map(|(count, it)| format!("{count} {it}"));
            let mut fields = records::fields(&report.sample);
            fields.push(("progress", joined(counts, ", ")));
            let row =
                |it: &SampleItem| vec![left("EVIDENCE", it.evidence), left("STATE", it.state)];
            let rows = table::lines(report.items.iter().map(row).collect());
            session
                .console
                .print(&report, [table::fields(&fields), vec![String::new()], rows].concat())
        }
    }
}

pub(super) async fn review(session: &Session<'_>, command: ReviewCommand) -> Result<()> {
    match command {
        ReviewCommand::Add { evidence, tags, text, correction } => {
            let (responsible, due) = (correction.responsible, correction.due);
            let position_ms = correction.at.map(|it| it.0);
            session
                .execute(CreateReview { evidence, tags, text, position_ms, responsible, due })
                .await
        }
        ReviewCommand::Ls { evidence } => {
            let evidence = evidence.to_string();
            session.ls(ListReviewsRequest { evidence, ..Default::default() }, None).await
        }
    }
}

pub(super) async fn finding(session: &Session<'_>, command: FindingCommand) -> Result<()> {
    match command {
        FindingCommand::Open { evidence, case, rule, text, correction } => {
            let (responsible, due) = (correction.responsible, correction.due);
            let position_ms = correction.at.map(|it| it.0);
            let finding =
                CreateFinding { evidence, case, rule, text, position_ms, responsible, due };
            session.execute(finding).await
        }
        FindingCommand::Reply { finding, text } => {
            session.execute(ReplyToFinding { finding, text }).await
        }
        FindingCommand::Close(args) => {
            session.execute(CloseFinding { finding: args.id, reason: args.reason }).await
        }
        FindingCommand::Ls { all, records } => {
            let (org_unit, page_size) = (records.org_unit, page_size(records.limit));
            let request =
                ListFindingsRequest { org_unit, open: !all, page_size, ..Default::default() };
            session.ls(request, records.limit).await
        }
        FindingCommand::Show(args) => session.show::<GetFindingRequest>(&args.id).await,
    }
}

pub(super) async fn volume(session: &Session<'_>, command: VolumeCommand) -> Result<()> {
    match command {
        VolumeCommand::Add { evidence, routine } => {
            session.execute(AssignVolume { evidence, routine }).await
        }
        VolumeCommand::Ls { org_unit } => {
            let selectors = org_unit.map(|it| Selector::new(Dimension::OrgUnit, it));
            stats::volumes(session, StatisticsFilter::ever(selectors)).await
        }
        VolumeCommand::Show(args) => {
            let filter = StatisticsFilter::ever([Selector::new(Dimension::Volume, args.id)]);
            stats::list(session, &filter, Figure::Items, None).await
        }
    }
}
