//! Bulk exports of metadata (rule R25).

use custos_core::{ParameterKey, Parameters, Rejection, Rule, records::ExportRecords};

use crate::{
    Kv, Outcome,
    apply::{
        checks::{REASON_BYTES_MAX, check_text},
        dispatch::{RecordsContext, handlers},
    },
};

handlers! {
    ExportRecords => record_export,
}

fn record_export(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ExportRecords { filter, purpose }: &ExportRecords,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    context.principal.check_filter(kv, filter)?;
    check_text(Rule::R25, "purpose", purpose, REASON_BYTES_MAX)?;
    let selectors = filter.selectors.iter().flat_map(|selector| {
        selector.values.iter().map(|value| format!("{}={value}", selector.dimension))
    });
    let parameters = Parameters::default()
        .with(ParameterKey::Since, filter.period.since)
        .with(ParameterKey::Until, filter.period.until)
        .with_all(ParameterKey::Selector, selectors)
        .with(ParameterKey::Clearance, context.principal.clearance())
        .with(ParameterKey::Purpose, purpose);
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
