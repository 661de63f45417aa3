//! Attribution and dispatch rules. Times in keys are big-endian with the sign bit flipped.
//!
//! - `0x90 ‖ partition ‖ evidence ID` → `FilingState`.
//! - `0x91` → the number of the last rule (u64); `0x91 ‖ number (u64)` → `custos.v1.DispatchRule`.
//! - `0x92 ‖ 1 ‖ person ‖ 0x00 ‖ start ‖ evidence ID` → last millisecond: evidence that rules can match.
//! - `0x92 ‖ 2 ‖ person ‖ 0x00 ‖ start ‖ rule ID` → last millisecond: active rules.
//! - `0x92 ‖ 3 ‖ SHA-256(rule ID ‖ 0x00 ‖ recording)[..16]`: the rule matches a segment of the recording.
//! - `0x92 ‖ 4 ‖ evidence ID`, `0x92 ‖ 5 ‖ evidence ID`: doubtful matches, and undecided holds.
//! - `0x92 ‖ 6 ‖ person`: the integrations that may send lists.
//! - `0x92 ‖ 7 ‖ evidence ID`, `0x92 ‖ 8 ‖ evidence ID`: conflicts of officers, and requested attributions.

pub(crate) mod join_codes;
pub(crate) mod recorder_seen;
pub(crate) mod stations;

use custos_core::{
    EvidenceId, LogIndex,
    filing::{
        AttributionDecision, DispatchLine, DispatchRule, Filing, PERIOD_MS_MAX, PendingAttribution,
    },
};
use custos_wire::{proto_message, v1};
use sha2::{Digest, Sha256};

use super::{
    decode_stored, load_message, load_number, partitioned_key, prefix, save_message, save_number,
    scan_after,
};
use crate::{Kv, KvRead, proto};

const CAPTURES: u8 = 1;
const RULES: u8 = 2;
const RECORDINGS: u8 = 3;
const INTEGRATIONS: u8 = 6;

/// Evidence that waits for a custodian.
#[derive(Clone, Copy)]
pub(crate) enum Waiting {
    Match = 4,
    Hold = 5,
    Conflict = 7,
    Attribution = 8,
}

/// The first and the last millisecond of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Span(pub(crate) i64, pub(crate) i64);

impl Span {
    pub(crate) fn of(line: &DispatchLine) -> Self {
        Self(line.from.as_millis(), line.until.as_millis() - 1)
    }

    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.0 <= other.1 && other.0 <= self.1
    }

    pub(crate) fn widened(self, ms: i64) -> Self {
        Self(self.0.saturating_sub(ms), self.1.saturating_add(ms))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct FilingState {
    pub(crate) filing: Filing,
    /// The persons whose rules apply.
    pub(crate) persons: Vec<String>,
    pub(crate) first_ms: i64,
    /// At most [`PERIOD_MS_MAX`] later.
    pub(crate) last_ms: i64,
    pub(crate) recorder_unit: Option<String>,
    /// A person has decided on the case, so rules no longer apply.
    pub(crate) is_settled: bool,
    /// The upload names other officers than the holder of its recorder, and nobody has decided.
    pub(crate) has_conflict: bool,
    pub(crate) pending: Option<PendingAttribution>,
    /// Oldest first.
    pub(crate) decisions: Vec<AttributionDecision>,
}

proto_message!(FilingState => proto::FilingState {
    persons, first_ms, last_ms, recorder_unit, is_settled, has_conflict, pending, decisions,
} required { filing });

impl FilingState {
    pub(crate) fn span(&self) -> Span {
        Span(self.first_ms, self.last_ms)
    }

    fn index_entries(&self, id: EvidenceId) -> Vec<(Vec<u8>, Vec<u8>)> {
        let captures =
            self.persons.iter().map(|it| span_entry(CAPTURES, it, self.span(), id.as_bytes()));
        let lists = [
            self.filing.doubt.map(|_| Waiting::Match),
            self.filing.hold_undecided.then_some(Waiting::Hold),
            self.has_conflict.then_some(Waiting::Conflict),
            self.pending.as_ref().map(|_| Waiting::Attribution),
        ];
        let waiting =
            lists.into_iter().flatten().map(|it| (index_key(it as u8, id.as_bytes()), Vec::new()));
        captures.chain(waiting).collect()
    }
}

pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> Option<FilingState> {
    load_message::<proto::FilingState, _>(kv, &partitioned_key(prefix::FILING, id.as_bytes()))
}

/// Replaces the stored state `before`, with its index entries.
pub(crate) fn replace(
    kv: &mut impl Kv,
    id: EvidenceId,
    before: Option<&FilingState>,
    now: Option<&FilingState>,
) {
    if before == now {
        return;
    }
    let [old, new] = [before, now].map(|it| it.map_or_else(Vec::new, |it| it.index_entries(id)));
    for (key, _) in old.iter().filter(|it| !new.contains(it)) {
        kv.delete(key);
    }
    for (key, value) in new.into_iter().filter(|it| !old.contains(it)) {
        kv.put(&key, value);
    }
    let key = partitioned_key(prefix::FILING, id.as_bytes());
    match now {
        Some(state) => save_message::<proto::FilingState>(kv, &key, state),
        None => kv.delete(&key),
    }
}

/// Changes the state of evidence that has one.
pub(crate) fn update(kv: &mut impl Kv, id: EvidenceId, change: impl FnOnce(&mut FilingState)) {
    let Some(before) = load(kv, id) else { return };
    let mut now = before.clone();
    change(&mut now);
    replace(kv, id, Some(&before), Some(&now));
}

pub(crate) fn delete(kv: &mut impl Kv, id: EvidenceId) {
    let before = load(kv, id);
    replace(kv, id, before.as_ref(), None);
}

/// Returns whether only new decisions lead from one stored attribution to another. `is_entered`
/// checks the custody log entry of each.
pub(super) fn continues_attribution(
    before: &[u8],
    after: &[u8],
    is_entered: impl Fn(LogIndex) -> bool,
) -> bool {
    let [before, after] = [before, after].map(decode_stored::<proto::FilingState, FilingState>);
    let Some(new) = after.decisions.strip_prefix(before.decisions.as_slice()) else { return false };
    let mut current = (before.filing.attributed_to.as_ref(), &before.filing.officer);
    for it in new {
        if current != (it.previous_person.as_ref(), &it.previous_officer)
            || !is_entered(it.log_index)
        {
            return false;
        }
        current = (Some(&it.person), &it.officer);
    }
    current == (after.filing.attributed_to.as_ref(), &after.filing.officer)
}

pub(crate) fn waiting(
    kv: &impl KvRead,
    list: Waiting,
    after: Option<EvidenceId>,
    limit: usize,
) -> Vec<EvidenceId> {
    let after = after.map(|it| index_key(list as u8, it.as_bytes()));
    let found = scan_after(kv, &index_key(list as u8, &[]), after, limit);
    found.iter().map(|(key, _)| evidence_id(&key[2..])).collect()
}

/// Returns up to `limit` items of a person that overlap a period, in order of capture.
pub(crate) fn captures(
    kv: &impl KvRead,
    person: &str,
    span: Span,
    limit: usize,
) -> Vec<(Span, EvidenceId)> {
    overlapping(kv, CAPTURES, person, span)
        .take(limit)
        .map(|(span, id)| (span, evidence_id(&id)))
        .collect()
}

pub(crate) fn rule_count(kv: &impl KvRead) -> u64 {
    load_number(kv, &[prefix::DISPATCH_RULE])
}

pub(crate) fn rule_id(number: u64) -> String {
    format!("DR{number}")
}

fn rule_key(id: &str) -> Option<Vec<u8>> {
    let number: u64 = id.strip_prefix("DR")?.parse().ok()?;
    Some([&[prefix::DISPATCH_RULE][..], &number.to_be_bytes()].concat())
}

pub(crate) fn rule(kv: &impl KvRead, id: &str) -> Option<DispatchRule> {
    load_message::<v1::DispatchRule, _>(kv, &rule_key(id)?)
}

/// Saves the rule with the next number, or the withdrawal of a rule.
pub(crate) fn save_rule(kv: &mut impl Kv, rule: &DispatchRule) {
    save_message::<v1::DispatchRule>(kv, &rule_key(&rule.id).expect("the ID of a rule"), rule);
    let (key, value) =
        span_entry(RULES, &rule.line.officer, Span::of(&rule.line), rule.id.as_bytes());
    if rule.withdrawn.is_some() {
        kv.delete(&key);
    } else {
        kv.put(&key, value);
        save_number(kv, &[prefix::DISPATCH_RULE], rule_count(kv) + 1);
    }
}

/// Returns the IDs of the active rules of a person that overlap a period.
pub(crate) fn active_rules(kv: &impl KvRead, person: &str, span: Span) -> Vec<(Span, String)> {
    overlapping(kv, RULES, person, span).map(|(span, id)| (span, text(&id))).collect()
}

fn recording_key(rule: &str, recording: &str) -> Vec<u8> {
    index_key(RECORDINGS, &Sha256::digest(format!("{rule}\0{recording}"))[..16])
}

pub(crate) fn has_recording(kv: &impl KvRead, rule: &str, recording: &str) -> bool {
    kv.get(&recording_key(rule, recording)).is_some()
}

pub(crate) fn add_recording(kv: &mut impl Kv, rule: &str, recording: &str) {
    kv.put(&recording_key(rule, recording), Vec::new());
}

pub(crate) fn is_allowed(kv: &impl KvRead, integration: &str) -> bool {
    kv.get(&index_key(INTEGRATIONS, integration.as_bytes())).is_some()
}

pub(crate) fn allow(kv: &mut impl Kv, integration: &str) {
    kv.put(&index_key(INTEGRATIONS, integration.as_bytes()), Vec::new());
}

pub(crate) fn disallow(kv: &mut impl Kv, integration: &str) {
    kv.delete(&index_key(INTEGRATIONS, integration.as_bytes()));
}

pub(crate) fn integrations(kv: &impl KvRead, limit: usize) -> Vec<String> {
    let found = scan_after(kv, &index_key(INTEGRATIONS, &[]), None, limit);
    found.iter().map(|(key, _)| text(&key[2..])).collect()
}

fn index_key(index: u8, rest: &[u8]) -> Vec<u8> {
    [&[prefix::FILING_INDEX, index], rest].concat()
}

fn timed_key(index: u8, person: &str, ms: i64) -> Vec<u8> {
    index_key(index, &[person.as_bytes(), &[0], &(ms ^ i64::MIN).to_be_bytes()].concat())
}

fn span_entry(index: u8, person: &str, span: Span, id: &[u8]) -> (Vec<u8>, Vec<u8>) {
    ([&timed_key(index, person, span.0)[..], id].concat(), span.1.to_be_bytes().to_vec())
}

/// No period is longer than a day, so the scan starts a day early.
fn overlapping(
    kv: &impl KvRead,
    index: u8,
    person: &str,
    span: Span,
) -> impl Iterator<Item = (Span, Vec<u8>)> {
    const PAGE_ITEMS: usize = 1024;
    let start = timed_key(index, person, span.0.saturating_sub(PERIOD_MS_MAX));
    let end = timed_key(index, person, span.1.saturating_add(1));
    let pages = std::iter::successors(Some(kv.scan(&start, &end, PAGE_ITEMS)), move |page| {
        let (last, _) = page.get(PAGE_ITEMS - 1)?;
        Some(kv.scan(&[last, &[0][..]].concat(), &end, PAGE_ITEMS))
    });
    pages.flatten().filter_map(move |(mut key, last)| {
        let id = key.split_off(start.len());
        let [first, last] =
            [key, last].map(|it| i64::from_be_bytes(*it.last_chunk().expect("a time")));
        let found = Span(first ^ i64::MIN, last);
        found.overlaps(span).then_some((found, id))
    })
}

fn evidence_id(bytes: &[u8]) -> EvidenceId {
    EvidenceId::from_slice(bytes).expect("the key ends with an ID")
}

fn text(bytes: &[u8]) -> String {
    str::from_utf8(bytes).expect("an ID is stored as text").to_owned()
}
