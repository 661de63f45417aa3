//! Previews a dispatch list.

use bytes::Bytes;
use custos_core::{Calendar, Timestamp, filing::LINES_MAX};
use custos_exchange::{dispatch, import::Fault};
use custos_ledger::{LedgerQuery, filing::CheckLines};
use custos_texts::text;

use super::{Preview, Verdict, Visit, reasons};
use crate::failure::Failure;

/// The ledger limits the evidence that one command can affect, so the browser sends few lines at once.
const BATCH_GROUPS: usize = 10;

pub(super) async fn judge(
    visit: &Visit,
    file: Bytes,
    sheet: Option<String>,
    preview: &mut Preview<'_>,
) -> Result<(), Failure> {
    let minutes = visit.console.policy(&visit.actor).await?.supervision.utc_offset_minutes;
    let times = Calendar { utc_offset_minutes: minutes }.into();
    let list = preview.parse(move || dispatch::read(&file, sheet.as_deref(), &times)).await;
    let Some(list) = list else { return Ok(()) };
    if !preview.accepts(list.lines.len(), list.faults, list.warnings)? {
        return Ok(());
    }
    let local = |time: Timestamp| {
        let text =
            Timestamp::from_millis(time.as_millis() + i64::from(minutes) * 60_000).to_string();
        text.get(..16).unwrap_or(&text).replace('T', " ")
    };
    let (page, mut new) = (&visit.page, Vec::new());
    for part in list.lines.chunks(LINES_MAX) {
        let lines = part.iter().map(|it| it.1.clone()).collect();
        let verdicts = visit.read(CheckLines { lines }).await?.verdicts;
        for ((number, line), verdict) in part.iter().zip(verdicts) {
            if let Some(reason) = verdict.problem {
                let kind = reasons::kind_of_field(verdict.problem_field.as_deref());
                let fault = Fault { line: *number, ..kind.because(reason) };
                preview.report(Verdict::Rejected, &line.case, fault);
            } else if verdict.rule.is_some() {
                preview.add(Verdict::Same, *number, &line.case, String::new());
            } else {
                let officer = page.officers(std::slice::from_ref(&line.officer));
                let (from, until, count) = (local(line.from), local(line.until), verdict.matching);
                let items = text!(page.language, "import-items-in-period", count);
                let text = format!("{officer} · {from} – {until} · {items}");
                preview.add(Verdict::Added, *number, &line.case, text);
                new.push(line.clone());
            }
        }
    }
    for groups in dispatch::batches(new).iter().flat_map(|it| it.chunks(BATCH_GROUPS)) {
        preview.add_batch(&CheckLines { lines: groups.concat() }.into_query(), vec![None]);
    }
    Ok(())
}
