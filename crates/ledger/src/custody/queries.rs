//! Lists of entries, as a reader may see them.

use custos_core::{LogIndex, Rejection, RejectionCode, Rule, records::RecordKind};

use crate::{
    EntryPage, KvRead, ListEntries,
    access::reading::Reader,
    apply::checks::reject,
    custody,
    query::{PAGE_BYTES_MAX, page_items},
    stored::custody::custody_log,
};

/// Rejects a list that would reveal a record which the reader may not read.
pub(crate) fn check_entries(
    kv: &impl KvRead,
    page: &ListEntries,
    reader: Option<&Reader<'_>>,
) -> Result<(), Rejection> {
    // Zeros after an ID would match the keys of another record.
    if page.record.as_ref().is_some_and(|path| path.contains('\0')) {
        let reason = "has a control character";
        return reject(RejectionCode::InvalidValue, Rule::R26, "record", reason);
    }
    // Leaves name neither persons nor cases, but this list reveals their entries.
    match reader.zip(page.record.as_deref().and_then(|path| path.split_once('/'))) {
        Some((reader, ("person", person))) => reader.check_person(kv, person)?,
        Some((reader, ("case", case))) => reader.check_case(kv, case)?,
        Some((reader, ("hold", id))) => {
            reader.check_nothing_withheld(kv, RecordKind::Hold, id)?;
        }
        Some((reader, ("disposition", id))) => {
            reader.check_nothing_withheld(kv, RecordKind::Disposition, id)?;
        }
        _ => {}
    }
    Ok(())
}

pub(crate) fn list_entries(
    kv: &impl KvRead,
    page: &ListEntries,
    reader: Option<&Reader<'_>>,
) -> EntryPage {
    let limit = page_items(page.limit);
    let indexes = match (page.evidence_id, &page.record) {
        (Some(id), _) => custody_log::indexes_of(kv, id, page.from, limit + 1),
        (None, Some(path)) => custody_log::indexes_of_record(kv, path, page.from, limit + 1),
        (None, None) => {
            let end = custody_log::size(kv).min(page.from.0.saturating_add(limit as u64 + 1));
            (page.from.0..end).map(LogIndex).collect()
        }
    };
    let mut items = Vec::new();
    let mut bytes = 0;
    for index in indexes {
        if items.len() == limit || bytes >= PAGE_BYTES_MAX {
            return EntryPage { items, next: Some(index) };
        }
        let mut entry = custody::entry_at(kv, index).expect("the log has no gaps");
        if let Some(reader) = reader {
            reader.redact(kv, &mut entry);
        }
        // Names of parameters have at most 24 bytes.
        let parameters = entry.parameters.0.iter().map(|(_, value)| value.len() + 32);
        bytes += entry.leaf.len() + parameters.sum::<usize>() + 100;
        items.push(entry);
    }
    EntryPage { items, next: None }
}
