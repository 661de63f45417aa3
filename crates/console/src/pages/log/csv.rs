//! The entries that match a filter as a CSV file, which is sent while it is read.

use std::io;

use axum::{
    body::Body,
    http::{
        HeaderMap,
        header::{CONTENT_DISPOSITION, CONTENT_TYPE},
    },
    response::{IntoResponse, Response},
};
use custos_core::{
    Timestamp,
    limits::PAGE_ITEMS_MAX,
    media::UtcOffset,
    text::printable::{self, is_disturbing},
};
use custos_ledger::audit::FindEntries;
use custos_texts::text;
use futures::{StreamExt, stream};

use super::{Row, Visit};
use crate::{failure::Failure, links, page::Page};

/// Without it, Excel does not read a file as UTF-8.
pub(crate) const BYTE_ORDER_MARK: &str = "\u{feff}";
const FORMULA_SIGNS: &str = "=+-@＝＋－＠";

/// Quotes a text, and puts an apostrophe before each sign that can begin a formula. A spreadsheet that
/// expects another separator ignores the quotes, so for it a cell can also begin inside the text.
fn cell(text: &str) -> String {
    let (mut cell, mut is_at_start) = (String::from('"'), true);
    for c in printable::line(&text.replace(is_disturbing, " ")).chars() {
        let is_sign = FORMULA_SIGNS.contains(c);
        cell.extend((is_sign && is_at_start).then_some('\''));
        cell.extend((c == '"').then_some('"'));
        cell.push(c);
        is_at_start = matches!(c, ',' | ';') || is_at_start && !is_sign && !c.is_alphanumeric();
    }
    cell + "\""
}

fn line(cells: [impl AsRef<str>; 11]) -> String {
    cells.map(|it| cell(it.as_ref())).join(",") + "\r\n"
}

fn headings(page: &Page, zone: UtcOffset) -> String {
    line([
        page.t("common-entry"),
        &text!(page.language, "log-csv-time", zone),
        page.t("common-action"),
        page.t("common-actor"),
        page.t("log-role"),
        page.t("log-about"),
        page.t("common-details"),
        page.t("log-doubtful-time"),
        page.t("log-account"),
        page.t("log-evidence-id"),
        page.t("common-technical-details"),
    ])
}

fn cells(page: &Page, zone: UtcOffset, Row { entry, words, subject, .. }: Row) -> [String; 11] {
    let time = entry.corrected_time().unwrap_or(entry.time).as_millis();
    let local = Timestamp::from_millis(time + i64::from(zone.0) * 60_000).to_string();
    let doubt = if page.doubtful.contains(entry.index) { page.t("log-yes") } else { "" };
    let technical = [Some(entry.action.to_string()), entry.record.clone(), entry.detail()];
    [
        entry.index.0.to_string(),
        local.get(..19).unwrap_or(&local).replace('T', " "),
        words.action,
        words.by,
        words.role,
        subject,
        words.detail,
        doubt.to_owned(),
        entry
            .actor
            .as_deref()
            .map_or("", |it| it.rsplit_once(" (").map_or(it, |it| it.0))
            .to_owned(),
        entry.evidence_id.map(|it| it.to_string()).unwrap_or_default(),
        Vec::from_iter(technical.into_iter().flatten()).join(" "),
    ]
}

struct Export {
    visit: Visit,
    zone: UtcOffset,
    /// `None` after the last page.
    rest: Option<FindEntries>,
}

impl Export {
    async fn next_lines(&mut self) -> Result<Option<String>, Failure> {
        let (Some(filter), visit) = (self.rest.take(), &mut self.visit) else { return Ok(None) };
        // Otherwise each page would look up the names of all earlier ones.
        visit.page.placeholders = Page::new(&visit.console, "", &HeaderMap::new()).placeholders;
        let found = visit.read(filter.clone()).await?;
        self.rest = found.next.map(|it| FindEntries { before: Some(it), ..filter });
        let rows = super::rows(visit, found.items).await?;
        let names = visit.console.names(&visit.page).await?;
        let named = |row| line(cells(&visit.page, self.zone, row).map(|it| names.fill(&it)));
        Ok(Some(rows.into_iter().map(named).collect()))
    }
}

pub(crate) async fn download(visit: Visit) -> Result<Response, Failure> {
    let (filter, choices) = super::filter(&visit).await?;
    if !choices.is_empty() {
        return super::show(visit).await;
    }
    let zone = UtcOffset(super::calendar(&visit).await?.utc_offset_minutes);
    let disposition =
        links::disposition(visit.page.t("log-csv-file")).replacen("inline", "attachment", 1);
    let mut start = BYTE_ORDER_MARK.to_owned() + &headings(&visit.page, zone);
    let rest = Some(FindEntries { before: None, limit: PAGE_ITEMS_MAX, ..filter });
    let mut export = Export { visit, zone, rest };
    start.extend(export.next_lines().await?);
    // After a later failure the download fails, so that no file looks complete that is not.
    let rest = stream::try_unfold(export, |mut export| async move {
        let language = export.visit.page.language;
        let lines = export.next_lines().await.map_err(|it| io::Error::other(it.message(language)));
        lines.map(|it| it.map(|lines| (lines, export)))
    });
    let headers =
        [(CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()), (CONTENT_DISPOSITION, disposition)];
    Ok((headers, Body::from_stream(stream::iter([Ok(start)]).chain(rest))).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_cell_can_become_a_formula() {
        for (text, expected) in [
            ("=1+1", "'=1+1"),
            ("-2+3", "'-2+3"),
            ("\t\r@SUM(A1)", "  '@SUM(A1)"),
            ("＝1", "'＝1"),
            ("a;=1, +2", "a;'=1, '+2"),
            ("a\",\"=1", "a\"\",\"\"'=1"),
            ("a\n=1", "a =1"),
            ("南门 2026-03-01", "南门 2026-03-01"),
        ] {
            assert_eq!(cell(text), format!("\"{expected}\""));
        }
    }
}
