//! Applies steps to the model and to the ledger, and compares the results.

use std::collections::BTreeMap;

use custos_core::{
    ChunkSize, CustodyEntry, CustodyEvent, ErasureProfile, EvidenceId, EvidenceRecord, LogIndex,
    PlacementGroupId, Rejection, Rule, Salt, SealedParts, Sha256Hash, Timestamp, UploadKey,
    records::{Record, RecordKind, RecordsPolicy, Revision},
};
use custos_ledger::{
    Command, Envelope, GetEvidence, LedgerQuery, ListEntries, MemoryKv, Outcome, ViewRequest,
    apply, check_successor, query,
};

use crate::{
    reference::{Model, Reasons, Seen, can_be_cancelled},
    request::{BACKUP, Expected, Request, Step},
    tally::Tally,
    world::{START_MS, beginning, blake3_of, size_of},
};

/// The whole state is compared after every eighth step.
const COMPARE_EVERY: u64 = 8;

/// State without the clock, the custody log and the remembered requests.
fn records_of(kv: &MemoryKv) -> MemoryKv {
    let is_records = |key: &[u8]| !matches!(key[0], 0x02 | 0x03 | 0x30..0x35 | 0x42..=0x44);
    let pairs = kv.iter().filter(|(key, _)| is_records(key));
    pairs.map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// A difference between the model and the ledger.
#[derive(Debug, Clone)]
pub(crate) struct Failure {
    /// Same text for similar differences.
    pub(crate) class: String,
    pub(crate) what: String,
}

impl Failure {
    pub(crate) fn new(class: impl Into<String>, what: impl Into<String>) -> Self {
        Self { class: class.into(), what: what.into() }
    }
}

pub(crate) fn ensure(
    is_so: bool,
    class: &str,
    what: impl FnOnce() -> String,
) -> Result<(), Failure> {
    if is_so { Ok(()) } else { Err(Failure::new(class, what())) }
}

/// The model and the ledger.
#[derive(Clone)]
pub(crate) struct World {
    pub(crate) model: Model,
    pub(crate) kv: MemoryKv,
    /// Number of requests, and ID of the last one.
    pub(crate) requests: u64,
    log_size: u64,
    /// Earlier states, which the current one must continue. Empty if this is not checked.
    pub(crate) earlier: Vec<MemoryKv>,
    versions: BTreeMap<(RecordKind, String), u32>,
    rejections: BTreeMap<(String, &'static str, custos_core::Rule), u32>,
    pub(crate) tally: Tally,
}

/// Runs a query that must be accepted.
pub(crate) fn ask<Q: LedgerQuery>(kv: &MemoryKv, request: Q) -> Q::Response {
    let response = query(kv, &request.into_query()).expect("must be accepted");
    Q::from_response(response).expect("the response to this query")
}

/// Entries of the custody log from `from` on.
pub(crate) fn entries(
    kv: &MemoryKv,
    from: LogIndex,
    evidence_id: Option<EvidenceId>,
    record: Option<String>,
) -> Vec<CustodyEntry> {
    let page = ask(kv, ListEntries { from, limit: 1000, evidence_id, record });
    assert_eq!(page.next, None, "the entries of a sequence fit on a page");
    page.items
}

impl World {
    /// A new cluster with the registers of all sequences.
    pub(crate) fn begun() -> Result<Self, Failure> {
        let now = Timestamp::from_millis(START_MS);
        let mut kv = MemoryKv::new();
        let init = Command::InitCluster {
            origin: "custos.test/0123abcd".to_owned(),
            policy: crate::world::policy(),
            production: false,
            protocol: 0,
        };
        let envelope = Envelope {
            signature: None,
            request_id: [0xff; 16],
            actor: custos_core::Actor::system(),
            entry_salt: [0; 16],
            command: init,
        };
        assert_eq!(apply(&mut kv, &envelope, now), Ok(Outcome::Initialised));
        let mut world = Self {
            model: Model::beginning(now, crate::world::policy()),
            kv,
            requests: 0,
            log_size: 1,
            rejections: BTreeMap::new(),
            earlier: Vec::new(),
            versions: BTreeMap::from([((RecordKind::Policy, RecordsPolicy::ID.to_owned()), 1)]),
            tally: Tally::default(),
        };
        for step in beginning() {
            world.take(&step)?;
        }
        world.tally = Tally::default();
        Ok(world)
    }

    fn expected_revision(&self, step: &Step) -> Option<u32> {
        let name = step.request.changes().filter(|_| step.expected != Expected::Any)?;
        let current = ask(&self.kv, name).map_or(0, |it| it.version);
        Some(current + u32::from(step.expected == Expected::Later))
    }

    pub(crate) fn envelope(&self, step: &Step) -> Envelope {
        let number = u128::from(self.requests).to_be_bytes();
        Envelope {
            signature: None,
            request_id: number,
            actor: step.actor.clone(),
            entry_salt: number.map(|byte| byte ^ 0xa5),
            command: command(&step.request, self.expected_revision(step)),
        }
    }

    pub(crate) fn take(&mut self, step: &Step) -> Result<(), Failure> {
        self.requests += 1;
        self.tally.steps += 1;
        let envelope = self.envelope(step);
        let has_jumped = self.model.advance(step.stamped);
        let check = self.model.check(&step.actor, &step.request);
        let is_required = step.request.name() == "update_policy";
        let is_wrong = match step.expected {
            Expected::Any => is_required,
            Expected::Current => false,
            Expected::Later => true,
        };
        check.when(is_wrong, Rule::I6, "etag");
        let reasons = check.reasons();
        let is_compared = self.requests.is_multiple_of(COMPARE_EVERY);
        let before = is_compared.then(|| records_of(&self.kv));
        let done = apply(&mut self.kv, &envelope, step.stamped);
        if let Some(before) = before.filter(|_| done.is_err()) {
            let is_same = before == records_of(&self.kv);
            ensure(is_same, "I3: a rejected request changed the state", || format!("{done:?}"))?;
        }
        let mut entries = self.new_entries();
        if has_jumped {
            let is_jump = |it: &CustodyEntry| it.action == CustodyEvent::ClusterChanged;
            let first = (!entries.is_empty()).then(|| entries.remove(0));
            ensure(first.as_ref().is_some_and(is_jump), "clock: a jump has no entry", || {
                format!("{first:?}")
            })?;
        }
        let kept = self.kept();
        match &done {
            Ok(outcome) => self.check_done(step, &reasons, outcome, &entries)?,
            Err(rejection) => self.check_rejected(step, &reasons, rejection, &entries)?,
        }
        if is_compared && !self.earlier.is_empty() {
            self.check_earlier()?;
        }
        self.check_sealed()?;
        self.check_kept(step, &kept)?;
        if step.repeated {
            let before = self.kv.clone();
            let again = apply(&mut self.kv, &envelope, step.stamped);
            ensure(again == done, "repeat: another result", || format!("{again:?}"))?;
            ensure(before == self.kv, "repeat: the state changed", String::new)?;
        }
        Ok(())
    }

    /// A member that is behind must accept a snapshot of the current state.
    fn check_earlier(&mut self) -> Result<(), Failure> {
        let middle = self.earlier.get(self.earlier.len() / 2);
        for earlier in middle.into_iter().chain(self.earlier.last()) {
            check_successor(earlier, &self.kv)
                .map_err(|error| Failure::new("snapshot: not accepted", error.to_string()))?;
        }
        self.earlier.push(self.kv.clone());
        Ok(())
    }

    fn new_entries(&mut self) -> Vec<CustodyEntry> {
        let items = entries(&self.kv, LogIndex(self.log_size), None, None);
        self.log_size += items.len() as u64;
        items
    }

    fn check_rejected(
        &mut self,
        step: &Step,
        reasons: &Reasons,
        rejection: &Rejection,
        entries: &[CustodyEntry],
    ) -> Result<(), Failure> {
        let name = step.request.name();
        let by = format!("{name} {} {}", rejection.rule, rejection.field);
        if !reasons.allow(rejection) {
            let class = match reasons.is_empty() {
                true => format!("rejected, accepted by the model: {by}"),
                false => format!("rejected for another reason: {by} ({})", rejection.kind()),
            };
            return Err(Failure::new(class, format!("{rejection}\nmodel: {reasons:?}")));
        }
        let fields = self.tally.rejected.entry((name, rejection.rule)).or_default();
        match fields.get_mut(&rejection.field) {
            Some(count) => *count += 1,
            None => drop(fields.insert(rejection.field.clone(), 1)),
        }
        // Rejected uploads and restores have no entry, except an attempt to replace evidence.
        let has_entry = match step.request {
            Request::Put(_) => rejection.field == "evidence",
            Request::Restore(_) => false,
            _ => true,
        };
        let earlier = self.rejections.entry((name_of(step), name, rejection.rule)).or_default();
        // Equal attempts are merged after the first 16.
        let can_be_merged = *earlier >= 16;
        *earlier += 1;
        let is_entry = match entries {
            [] => !has_entry || can_be_merged,
            [entry] => {
                let is_rejected = entry.action == CustodyEvent::Rejected;
                has_entry && is_rejected && entry.actor == Some(name_of(step))
            }
            _ => false,
        };
        ensure(is_entry, "log: entries of a rejected request", || format!("{name}: {entries:?}"))
    }

    fn check_done(
        &mut self,
        step: &Step,
        reasons: &Reasons,
        outcome: &Outcome,
        entries: &[CustodyEntry],
    ) -> Result<(), Failure> {
        let name = step.request.name();
        if !reasons.is_empty() {
            let class = format!("accepted, rejected by the model: {name} {reasons:?}");
            return Err(Failure::new(class, format!("{outcome:?}")));
        }
        *self.tally.done.entry(name).or_default() += 1;
        if name == "complete_destruction" {
            self.tally.destroyed += 1;
        }
        let (record, sealed, log_index) = parts_of(outcome);
        let orders: Vec<_> = entries
            .iter()
            .filter(|entry| entry.action == CustodyEvent::DispositionExecuted)
            .filter_map(|entry| Some((entry.evidence_id?, entry.index)))
            .collect();
        let seen = Seen { sealed, orders: &orders, record: record.map(|it| &it.record) };
        let is_known = is_known(&self.model, &step.request);
        let entries = match &step.request {
            Request::Restore(_) => self.check_cancelled(entries)?,
            _ => entries,
        };
        let expected = self.model.perform(&step.actor, &step.request, &seen);
        if is_known {
            return ensure(entries.is_empty(), "log: a repeated request has an entry", || {
                format!("{name}: {entries:?}")
            });
        }
        let own = entries.iter().find(|entry| Some(entry.index) == log_index.or(Some(entry.index)));
        let is_right = own.is_some_and(|entry| {
            let is_about = expected.is_many || entry.evidence_id == expected.evidence;
            entry.action == expected.action && entry.actor == Some(name_of(step)) && is_about
        }) && (entries.len() == 1 || expected.is_many)
            && entries.iter().all(|entry| entry.action == expected.action);
        ensure(is_right, &format!("log: entry of {name}"), || {
            format!("{log_index:?} {entries:?}\nmodel: {expected:?}")
        })?;
        if let (Some(entry), Some(record)) = (own, &expected.record) {
            let named = match record.kind() {
                RecordKind::Person => None,
                kind => Some(format!("{kind}/{}", record.id())),
            };
            ensure(entry.record == named, &format!("log: record of {name}"), || {
                format!("{entry:?}\nmodel: {named:?}")
            })?;
        }
        let shown = expected.record.map(|it| self.model.shown_to(&step.actor, it));
        self.check_record(step, record, shown.as_ref(), log_index)
    }

    /// Checks that a restore has cancelled all dispositions that can be cancelled. Returns its other
    /// entries.
    fn check_cancelled<'a>(
        &self,
        entries: &'a [CustodyEntry],
    ) -> Result<&'a [CustodyEntry], Failure> {
        let is_cancelled = |it: &&CustodyEntry| it.action == CustodyEvent::DispositionCancelled;
        let is: Vec<_> =
            entries.iter().filter(is_cancelled).filter_map(|it| it.record.clone()).collect();
        let expected = self.model.dispositions.iter().filter(|it| can_be_cancelled(it));
        let expected: Vec<_> = expected.map(|it| format!("disposition/{}", it.id)).collect();
        ensure(is == expected, "restore: cancelled dispositions", || {
            format!("{entries:?}\nmodel: {expected:?}")
        })?;
        Ok(&entries[..entries.len() - is.len()])
    }

    fn check_record(
        &mut self,
        step: &Step,
        is: Option<&Revision>,
        expected: Option<&Record>,
        log_index: Option<LogIndex>,
    ) -> Result<(), Failure> {
        let name = step.request.name();
        ensure(is.map(|it| &it.record) == expected, &format!("record of {name}"), || {
            format!("ledger: {is:?}\nmodel: {expected:?}")
        })?;
        let Some(is) = is else { return Ok(()) };
        let key = (is.record.kind(), is.record.id().to_owned());
        // Using a grant and ordering a destruction also create revisions.
        let is_quiet = matches!(key.0, RecordKind::Grant | RecordKind::Evidence);
        let last = self.versions.insert(key, is.version).unwrap_or(0);
        let is_next = if is_quiet { is.version > last } else { is.version == last + 1 };
        let is_right = is_next
            && is.changed_at == self.model.now
            && is.changed_by == name_of(step)
            && Some(is.log_index) == log_index;
        ensure(is_right, &format!("revision of {name}"), || format!("{is:?} after version {last}"))
    }

    /// End of retention of each item.
    fn kept(&self) -> Vec<(EvidenceId, Timestamp)> {
        let model = &self.model;
        let sealed = model.evidence.keys().filter_map(|id| Some((*id, model.sealed(*id)?)));
        sealed.map(|(id, sealed)| (id, model.keep_until(sealed))).collect()
    }

    /// Only assigning unassigned evidence can shorten retention.
    fn check_kept(&self, step: &Step, before: &[(EvidenceId, Timestamp)]) -> Result<(), Failure> {
        let name = step.request.name();
        if name == "assign_evidence" {
            return Ok(());
        }
        for (id, until) in before {
            let Some(sealed) = self.model.sealed(*id) else { continue };
            let now = self.model.keep_until(sealed);
            ensure(now >= *until, &format!("R10: {name} shortens the retention"), || {
                format!("{id} from {until} to {now}")
            })?;
        }
        Ok(())
    }

    /// Sealed evidence never changes.
    fn check_sealed(&self) -> Result<(), Failure> {
        for id in self.model.evidence.keys() {
            let Some(sealed) = self.model.sealed(*id) else { continue };
            let is = ask(&self.kv, GetEvidence(*id));
            ensure(is.as_deref() == Some(&sealed.record), "I3: sealed evidence changed", || {
                format!("{is:?}\nsealed: {:?}", sealed.record)
            })?;
        }
        Ok(())
    }
}

/// Whether the request repeats an earlier one, so that the log gets no entry.
fn is_known(model: &Model, request: &Request) -> bool {
    match request {
        Request::Seal(id) => model.sealed(*id).is_some(),
        Request::Abort(id) => !model.evidence[id].is_open(),
        Request::Put(_) | Request::View(_) | Request::Records(_) | Request::Restore(_) => false,
    }
}

fn name_of(step: &Step) -> String {
    format!("{} ({})", step.actor.name, step.actor.role)
}

fn parts_of(outcome: &Outcome) -> (Option<&Revision>, Option<&EvidenceRecord>, Option<LogIndex>) {
    match outcome {
        Outcome::RecordsChanged { log_index, record } => {
            (record.as_deref(), None, Some(*log_index))
        }
        Outcome::Sealed(record) => (None, Some(record), Some(record.seal_index)),
        Outcome::Aborted(index) => (None, None, Some(*index)),
        Outcome::ViewRecorded(session) => (None, None, Some(session.log_index)),
        _ => (None, None, None),
    }
}

pub(crate) fn parts(id: EvidenceId) -> SealedParts {
    SealedParts {
        size: size_of(id),
        blake3: blake3_of(id),
        sha256: Sha256Hash([0x2a; 32]),
        head_salt: Some(Salt([0x11; 16])),
        manifest_root: custos_core::Blake3Hash([0x12; 32]),
        recovery_bytes: 0,
        media: None,
        missing_shards: 0,
    }
}

fn command(request: &Request, expected_revision: Option<u32>) -> Command {
    match request {
        Request::Put(put) => {
            let mut key = [0; 32];
            key[..8].copy_from_slice(&put.key.to_be_bytes());
            Command::OpenUpload {
                upload_key: UploadKey(key),
                evidence_id: put.evidence,
                descriptor: put.descriptor.clone(),
                profile: ErasureProfile::P4_2,
                chunk_size: ChunkSize::DEFAULT,
                placement_group: PlacementGroupId(1),
                wrapped_key: vec![0x5a; 60],
                gateway: String::new(),
                recognition: None,
            }
        }
        Request::Seal(id) => {
            Command::Seal { evidence_id: *id, parts: parts(*id), written: Default::default() }
        }
        Request::Abort(id) => {
            Command::AbortUpload { evidence_id: *id, reason: "camera test".to_owned() }
        }
        Request::View(view) => Command::RecordView(ViewRequest {
            evidence_id: view.evidence,
            start: view.start,
            end: Some(view.end),
            purpose: view.purpose.clone(),
            scope: view.scope,
            grant: view.grant.clone(),
        }),
        Request::Records(command) => {
            Command::Records { command: command.clone(), expected_revision }
        }
        Request::Restore(number) => {
            let token = u128::from(*number).to_be_bytes();
            Command::RestoreLedger { token, source: BACKUP.to_owned() }
        }
    }
}
