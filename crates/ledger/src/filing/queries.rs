//! Queries about filing and stations. All need protocol 2, and all but that of a joining station need
//! a reader.

use custos_core::{
    EvidenceId, Rejection, Timestamp,
    filing::{
        AttributionReport, DispatchLine, DispatchRule, DispatchVerdict, FilingReport, LINES_MAX,
    },
    limits::PAGE_ITEMS_MAX,
    station::StationStatus,
};
use custos_wire::{proto_message, proto_oneof, v1};

use super::{JoinStation, JoiningStation, corrections, joining, rules, stations, tasks};
use crate::{
    KvRead, LedgerQuery, Query, QueryResponse,
    access::{principal::Principal, reading::Reader},
    apply::{checks::check_count, context::sealed},
    catalogue,
    proto::internal,
    query::page_items,
    stored::filing::{self, Span},
};

/// Most rules that are read for one page.
const READ_MAX: usize = 10_000;

/// Requests the [`FilingReport`] of sealed evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetFiling {
    /// Evidence ID.
    pub evidence: EvidenceId,
}

/// Requests the [`AttributionReport`] of sealed evidence. Needs protocol 3.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetAttribution {
    /// Evidence ID.
    pub evidence: EvidenceId,
}

/// Requests a verdict for each line of a dispatch list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckLines {
    /// At most [`LINES_MAX`].
    pub lines: Vec<DispatchLine>,
}

/// The response to [`CheckLines`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verdicts {
    /// One for each line.
    pub verdicts: Vec<DispatchVerdict>,
}

/// Requests dispatch rules, newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListRules {
    /// Certificate number, or ID of the person.
    pub officer: Option<String>,
    /// Only the rules of this case.
    pub case: Option<String>,
    /// `next` of the previous page.
    pub before: Option<u64>,
    /// 0 for the default.
    pub limit: usize,
}

/// The response to [`ListRules`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RulePage {
    /// The rules whose cases the reader may read.
    pub rules: Vec<DispatchRule>,
    /// Start of the next page, if there can be one.
    pub next: Option<u64>,
    /// The integrations that may send lists.
    pub integrations: Vec<String>,
}

/// Requests the stations that are registered or have reported, in order of ID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListStations {
    /// Only this station.
    pub station: Option<String>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// 0 for the default.
    pub limit: usize,
    /// The gateway's estimate of cluster time.
    pub now: Timestamp,
}

/// The response to [`ListStations`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StationPage {
    /// The stations that the reader may read.
    pub statuses: Vec<StationStatus>,
    /// Start of the next page, if there is one.
    pub next: Option<String>,
}

macro_rules! queries {
    ($($name:ident($query:ident) -> $response:ident;)+) => {
        /// A query about filing or stations.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the type of each variant describes it")]
        pub enum FilingQuery { $($name($query)),+ }

        /// The response to a [`FilingQuery`].
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the type of each variant describes it")]
        pub enum FilingResponse { $($name($response)),+ }

        proto_oneof!(FilingQuery => internal::filing_query::Query { $($name),+ });
        proto_oneof!(FilingResponse => internal::filing_response::Response { $($name),+ });

        $(impl LedgerQuery for $query {
            type Response = $response;

            fn into_query(self) -> Query {
                Query::Filing(FilingQuery::$name(self))
            }

            fn from_response(response: QueryResponse) -> Option<$response> {
                match response {
                    QueryResponse::Filing(FilingResponse::$name(it)) => Some(it),
                    _ => None,
                }
            }
        })+
    };
}

queries! {
    Item(GetFiling) -> FilingReport;
    Attribution(GetAttribution) -> AttributionReport;
    Check(CheckLines) -> Verdicts;
    Rules(ListRules) -> RulePage;
    Stations(ListStations) -> StationPage;
    Joining(JoinStation) -> JoiningStation;
}

proto_message!(GetFiling => v1::GetFilingRequest { evidence });
proto_message!(GetAttribution => v1::GetAttributionRequest { evidence });
proto_message!(CheckLines => v1::CheckDispatchLinesRequest { lines });
proto_message!(Verdicts => v1::CheckDispatchLinesResponse { verdicts });
proto_message!(ListRules => internal::RuleListing { officer, case, before, limit });
proto_message!(RulePage => internal::RulePage { rules, next, integrations });
proto_message!(ListStations => internal::StationListing { station, after, limit } renamed { now as now_ms });
proto_message!(StationPage => internal::StationPage { statuses, next });

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: Result<&Reader<'_>, Rejection>,
    query: &FilingQuery,
) -> Result<FilingResponse, Rejection> {
    let principal = || Principal::new(kv, reader.clone()?.actor());
    Ok(match query {
        FilingQuery::Item(it) => FilingResponse::Item(report(kv, reader?, it.evidence)?),
        FilingQuery::Attribution(it) => {
            reader?.check_evidence_id(kv, it.evidence)?;
            FilingResponse::Attribution(corrections::report(kv, &sealed(kv, it.evidence)?))
        }
        FilingQuery::Check(it) => {
            FilingResponse::Check(check(kv, reader.clone()?, &principal()?, &it.lines)?)
        }
        FilingQuery::Rules(it) => FilingResponse::Rules(list_rules(kv, reader?, it)?),
        FilingQuery::Stations(it) => {
            FilingResponse::Stations(stations::list(kv, &principal()?, it)?)
        }
        FilingQuery::Joining(it) => FilingResponse::Joining(joining::respond(kv, it)?),
    })
}

fn report(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    id: EvidenceId,
) -> Result<FilingReport, Rejection> {
    let (record, mut report) = (sealed(kv, id)?, FilingReport::default());
    reader.check_evidence(kv, &record)?;
    if reader.reads_changes() {
        let found = tasks::current(kv, &record);
        let others = found.candidates.iter().filter(|it| Some(*it) != found.rule.as_ref());
        report.rules =
            found.rule.iter().chain(others).filter_map(|it| filing::rule(kv, it)).collect();
        report.rules.retain(|it| reader.check_case(kv, &it.line.case).is_ok());
        report.filing = found;
    }
    Ok(report)
}

fn check(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    signer: &Principal<'_>,
    lines: &[DispatchLine],
) -> Result<Verdicts, Rejection> {
    rules::check_sender(kv, signer)?;
    check_count("lines", lines.len(), LINES_MAX)?;
    let (now, mut new, mut verdicts) = (catalogue::now(kv), Vec::new(), Vec::new());
    for line in lines {
        let mut verdict = DispatchVerdict::default();
        match rules::resolve(kv, signer, now, line, &new) {
            Ok((line, rule)) => {
                verdict.rule = rule;
                count(kv, reader, &line, &mut verdict);
                if verdict.rule.is_none() && !new.iter().any(|it| rules::is_same(it, &line)) {
                    new.push(line);
                }
            }
            Err(it) => {
                verdict.problem = Some(format!("{}: {}", it.field, it.reason));
                verdict.problem_field = Some(it.field);
            }
        }
        verdicts.push(verdict);
    }
    Ok(Verdicts { verdicts })
}

fn count(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    line: &DispatchLine,
    verdict: &mut DispatchVerdict,
) {
    let near = rules::near_items(kv, line).into_iter();
    for (span, id) in near.filter(|it| reader.check_evidence_id(kv, it.1).is_ok()) {
        verdict.matching += u32::from(span.overlaps(Span::of(line)));
        if let Some(rule) = &verdict.rule
            && let Some(state) = filing::load(kv, id)
        {
            verdict.filed += u32::from(state.filing.rule.as_ref() == Some(rule));
            verdict.doubtful += u32::from(state.filing.candidates.contains(rule));
        }
    }
}

fn list_rules(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    query: &ListRules,
) -> Result<RulePage, Rejection> {
    reader.check_reads(kv)?;
    let person = query.officer.as_ref().map(|it| rules::known_officer(kv, it)).transpose()?;
    let case = query.case.as_ref().map(|it| rules::named_case(kv, it)).transpose()?;
    let is_wanted = |rule: &DispatchRule| {
        person.iter().all(|it| it.id == rule.line.officer)
            && case.iter().all(|it| it.id == rule.line.case)
            && reader.check_case(kv, &rule.line.case).is_ok()
    };
    let mut page =
        RulePage { integrations: filing::integrations(kv, PAGE_ITEMS_MAX), ..RulePage::default() };
    page.integrations.retain(|it| reader.check_person(kv, it).is_ok());
    let end = query.before.unwrap_or(u64::MAX).min(filing::rule_count(kv) + 1);
    for (read, number) in (1..end).rev().enumerate() {
        if read == READ_MAX || page.rules.len() == page_items(query.limit) {
            page.next = Some(number + 1);
            break;
        }
        page.rules.extend(filing::rule(kv, &filing::rule_id(number)).filter(is_wanted));
    }
    Ok(page)
}
