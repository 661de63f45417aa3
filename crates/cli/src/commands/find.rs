use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
};

use custos_core::{
    Timestamp,
    continuity::Finding,
    records::Record,
    search::{SearchFilter, SearchResult},
    text,
};
use custos_gateway_client::{Client, ClientError, Pages};
use custos_wire::{search::request, v1::SearchEvidenceRequest};
use futures::{StreamExt, TryStreamExt, stream};
use jiff::tz::TimeZone;
use serde::Serialize;

use super::{
    Session,
    session::page_size,
    spoken::{Found, Spoken},
};
use crate::{
    args::FindArgs,
    error::Result,
    json::EvidenceObject,
    table::{OrDash, Row, joined, left},
};

#[derive(Serialize)]
pub(super) struct ResultObject {
    #[serde(flatten)]
    evidence: EvidenceObject,
    captured_at: Timestamp,
    findings: Vec<Finding>,
}

/// Searches evidence.
pub(super) async fn run(session: &Session<'_>, args: FindArgs) -> Result<()> {
    let (limit, oldest_first) = ((!args.all).then_some(args.limit), args.oldest_first);
    let (only_spoken, no_spoken) = (args.spoken, args.no_spoken);
    let filter = args.into_filter();
    filter.check()?;
    let if_empty = no_match_message(&filter);
    let request = SearchEvidenceRequest { oldest_first, ..request(&filter, page_size(limit)) };
    let spoken = match only_spoken || !(no_spoken || filter.text.is_empty()) {
        true => Spoken::search(session, request.clone(), limit).await,
        false => Ok(Spoken::default()),
    };
    let (spoken, failure, others) = match spoken {
        spoken if only_spoken => (spoken?, None, stream::empty().boxed()),
        Ok(spoken) => (spoken, None, session.client.search(request)),
        Err(error @ ClientError::Server(_)) => {
            (Spoken::default(), Some(error), session.client.search(request))
        }
        Err(error) => return Err(error.into()),
    };
    let has_speech = !spoken.is_empty();
    let (total, spoken) = (Cell::new(None), RefCell::new(spoken));
    let pages = others.map_ok(|page| {
        // The server counts only the results without spoken words.
        page.iter().for_each(|(_, size)| total.set(size.filter(|_| !has_speech)));
        spoken.borrow_mut().merge(page.into_iter().map(|(result, _)| result))
    });
    let pages = pages.chain(stream::once(async { Ok(spoken.take().rest()) }));
    let row = if has_speech { Found::row_with_speech } else { Found::row };
    let shown = session.list(pages, limit, &if_empty, row, Found::object).await?;
    if let Some(error) = failure.filter(|it| !it.needs_upgrade()) {
        session.console.warn(&format!("spoken words were not searched: {error}"));
    }
    if shown == 0 {
        session.warn_of_unmatched(filter.references()).await;
    }
    if limit == Some(shown) && total.get() != Some(shown) {
        let more = total.get().map_or("there can be more".to_owned(), |it| {
            format!("{} items match", text::grouped(it))
        });
        session.console.progress().note(&format!("{more}; add filters, --limit or --all"));
    }
    Ok(())
}

pub(super) fn object(
    SearchResult { evidence, captured_at, findings }: SearchResult,
) -> ResultObject {
    ResultObject { evidence: evidence.into(), captured_at, findings }
}

/// Names the likely mistakes in a search without results.
fn no_match_message(filter: &SearchFilter) -> String {
    let SearchFilter { text, officer, .. } = filter;
    let has_phrase = text.iter().any(|it| it.contains(' ') || !it.is_ascii());
    let hints = [
        has_phrase.then_some("; to find words in any order, separate them and use no quotes"),
        officer.is_some().then_some("; --officer needs the whole certificate number, not a name"),
        filter
            .incomplete_id()
            .map(|_| "; the evidence ID is incomplete, so give all its 36 characters"),
    ];
    ["no evidence matches"].into_iter().chain(hints.into_iter().flatten()).collect()
}

/// Returns the findings of the evidence that matches a filter.
pub(super) fn findings<'a>(
    client: &'a Client,
    filter: &SearchFilter,
    page_size: u32,
) -> Pages<'a, Finding> {
    let pages = client.search(request(filter, page_size));
    pages.map_ok(|page| page.into_iter().flat_map(|(it, _)| it.findings).collect()).boxed()
}

pub(super) fn finding_row(finding: &Finding) -> Row {
    vec![
        left("FINDING", finding.kind),
        left("RULE", finding.kind.rule()),
        left("EVIDENCE", finding.evidence),
        left("COMPARED WITH", finding.previous.or_dash()),
        left("DETAIL", &finding.text),
    ]
}

pub(super) fn row(SearchResult { evidence, captured_at, findings }: &SearchResult) -> Row {
    let descriptor = evidence.current_descriptor();
    let assigned = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => it.case.as_ref(),
        _ => None,
    };
    let time = jiff::Timestamp::from_millisecond(captured_at.as_millis());
    let time = time.map(|it| it.to_zoned(TimeZone::system()).strftime("%F %T%:z").to_string());
    let names: BTreeSet<_> =
        findings.iter().map(|it| (it.kind.general(), it.kind.name())).collect();
    vec![
        left("EVIDENCE", evidence.evidence_id),
        left("CAPTURED AT", time.unwrap_or_else(|_| captured_at.to_string())),
        left("KIND", descriptor.kind),
        left("CASE", assigned.or(descriptor.case.as_ref()).or_dash()),
        left("OFFICERS", joined(&descriptor.officers, ",")),
        left("LOCATION", descriptor.location.or_dash()),
        left("FILE", descriptor.file_name.or_dash()),
        left("FINDINGS", joined(names.iter().map(|(_, name)| name), ",")),
    ]
}
