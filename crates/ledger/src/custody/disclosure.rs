//! What the history in a package keeps from its recipient, although the exporter may read it: the
//! notes that the approver has not included, and other handovers (rules R18, R19).
//!
//! Such an entry keeps its public part, so the history is still provably complete.

use std::collections::BTreeSet;

use custos_core::{
    CustodyEntry, CustodyEvent, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule,
    records::{Grant, GrantScope, GrantState, IncludeNotes, Note, Record, RecordKind, RecordName},
};
use custos_verify::entry::HISTORY_ENTRIES_MAX;

use crate::{
    Kv, KvRead, Outcome,
    access::reading::Reader,
    apply::{
        checks::{check_count, reject},
        context::{find_grant, known, metadata_of, only, sealed},
        dispatch::{RecordsContext, handlers},
    },
    custody,
    maintenance::PROTOCOL_3,
    stored::{cluster, custody::custody_log, records::revisions},
};

handlers! {
    IncludeNotes => include_notes,
}

/// Most notes that one grant includes.
pub(super) const NOTES_MAX: usize = 500;

/// What the package of one copy may show.
pub(super) struct Disclosure {
    grant: String,
    notes: BTreeSet<LogIndex>,
}

impl Disclosure {
    /// Returns `None` for the copy of a developer, which needs no grant, and during an upgrade, in
    /// which all members must still give the same history.
    pub(super) fn of_copy(kv: &impl KvRead, copy: LogIndex) -> Option<Self> {
        let grant = custody::leaf_at(kv, copy).record?.strip_prefix("grant/")?.to_owned();
        (cluster::protocol(kv) >= PROTOCOL_3)
            .then(|| Self { notes: included_notes(kv, &grant, copy), grant })
    }

    pub(super) fn allows(&self, kv: &impl KvRead, entry: &CustodyEntry) -> bool {
        match (entry.action, entry.record.as_deref().and_then(|it| it.strip_prefix("grant/"))) {
            (CustodyEvent::Noted, _) => self.notes.contains(&entry.index),
            // A copy for a court has no external party, but its purpose names the court.
            (_, Some(other)) if other != self.grant => find_grant(kv, other)
                .is_none_or(|it| it.external_party.is_none() && it.scope == GrantScope::View),
            // The reasons for returning or giving up a redaction are about another handover too.
            (CustodyEvent::Related, _) => !matches!(
                entry.event(),
                CustodyEvent::RedactedCopyReturned | CustodyEvent::RedactionCancelled
            ),
            _ => true,
        }
    }
}

fn values(entry: &CustodyEntry, key: ParameterKey) -> impl Iterator<Item = &str> {
    entry.parameters.0.iter().filter(move |it| it.0 == key).map(|it| it.1.as_str())
}

/// Returns the last choice before the entry `end`. Each approval starts without notes.
pub(super) fn included_notes(kv: &impl KvRead, grant: &str, end: LogIndex) -> BTreeSet<LogIndex> {
    let path = format!("grant/{grant}");
    let last = custody_log::indexes_of_record(kv, &path, LogIndex(0), HISTORY_ENTRIES_MAX)
        .into_iter()
        .rfind(|it| *it < end && custody::leaf_at(kv, *it).action == CustodyEvent::GrantApproved);
    let choice = last
        .and_then(|it| custody::entry_at(kv, it))
        .filter(|it| it.event() == CustodyEvent::NotesChosen);
    let indexes = choice.iter().flat_map(|it| values(it, ParameterKey::LogIndex));
    indexes.filter_map(|it| it.parse().ok().map(LogIndex)).collect()
}

/// Returns the note that an entry has added.
pub(super) fn note_at(kv: &impl KvRead, index: LogIndex) -> Option<Note> {
    let path = custody::entry_at(kv, index).filter(|it| it.action == CustodyEvent::Noted)?.record?;
    match revisions::load(kv, RecordKind::Note, path.strip_prefix("note/")?)?.record {
        Record::Note(note) => Some(note),
        _ => None,
    }
}

/// Returns whether the reader may read the notes on an item, and a package of the grant can have them.
pub(super) fn offers(kv: &impl KvRead, reader: &Reader<'_>, grant: &Grant, id: EvidenceId) -> bool {
    let Ok(record) = sealed(kv, id) else { return false };
    let is_covered = match grant.case {
        Some(_) => metadata_of(kv, &record).case == grant.case,
        None => grant.evidence.contains(&id),
    };
    let has_package = grant.scope >= GrantScope::Copy && grant.range.is_none();
    has_package && is_covered && reader.check_evidence_id(kv, id).is_ok()
}

fn include_notes(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    IncludeNotes { grant: id, notes }: &IncludeNotes,
) -> Result<Outcome, Rejection> {
    let grant = known(find_grant(kv, id), Rule::R18, "grant", RecordKind::Grant, id)?;
    context.check_permission(kv, grant.org_unit.as_deref())?;
    if cluster::protocol(kv) < PROTOCOL_3 {
        let reason = "has servers that are not upgraded";
        return reject(RejectionCode::InvalidState, Rule::I6, "cluster", reason);
    }
    if grant.state != GrantState::Approved {
        let reason = format!("{id} is {}; it must be approved", grant.state);
        return reject(RejectionCode::InvalidState, Rule::R18, "grant", reason);
    }
    // Whatever ends the approval, such as a revoked key, then also ends this choice.
    if grant.decided.as_ref().is_none_or(|it| it.actor != context.principal.name()) {
        let reason = format!("only the approver of {id} may choose its notes");
        return reject(RejectionCode::NotOwner, Rule::R18, "actor", reason);
    }
    check_count("notes", notes.len(), NOTES_MAX)?;
    let (reader, notes) = (Reader::new(kv, context.principal.actor)?, BTreeSet::from_iter(notes));
    for index in &notes {
        if !note_at(kv, **index).is_some_and(|it| offers(kv, &reader, &grant, it.evidence)) {
            let reason = format!("entry {index} is not a note that a package of {id} can have");
            return reject(RejectionCode::InvalidReference, Rule::R18, "notes", reason);
        }
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Count, notes.len())
        .with_all(ParameterKey::LogIndex, notes);
    let name = Some(RecordName { kind: RecordKind::Grant, id: grant.id });
    let log_index = context.enter(kv, context.event, only(&grant.evidence), name, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
