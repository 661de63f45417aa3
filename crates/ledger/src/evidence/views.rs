//! Access to the content of evidence, with or without a grant (rules R18, R19, R20, R23).

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule, Timestamp, ViewSession,
    derived::DerivedKind,
    feed::Feed,
    limits::VIEW_PURPOSE_BYTES_MAX,
    records::{
        ByteRange, Classification, ClusterMode, EvidenceMetadata, Grant, GrantScope, GrantState,
        Record, RecordKind, RecordName, Revision, Setting,
    },
};
use custos_wire::statement::{CLIP_INDEX, READ_BACK, REINSPECTION};

use super::metadata::check_not_being_destroyed;
use crate::{
    Kv, KvRead, Outcome, Subject, ViewRequest,
    access::{
        grants::is_holder,
        keys,
        permissions::Permission,
        principal::Principal,
        reading::{has_recorded, is_own},
    },
    apply::{
        check_opener,
        checks::{check_line, reject},
        context::{
            CommandContext, effective_classification, find_grant, find_person, metadata_of,
            original,
        },
        no_such_evidence,
    },
    custody::{self, NewEntry, history, inventory},
    derived::reading::is_withheld,
    retention::settings,
    standing::judging,
    stored::{
        cluster,
        custody::custody_log,
        evidence::{self, EvidenceLifecycle, data_key},
        records::revisions,
    },
    tokens::LinkTarget,
};

/// The smallest part of evidence that has a hash.
const PIECE_BYTES: u64 = 1024;

/// The evidence that the actor may access now.
pub(crate) struct Access {
    record: EvidenceRecord,
    metadata: EvidenceMetadata,
    /// The derived file that is read in place of the evidence.
    derived: Option<Box<EvidenceRecord>>,
    /// The policy delivers only the viewing copy, so the key of the evidence stays in the ledger.
    is_withheld: bool,
    ranges: Vec<ByteRange>,
    /// The grant is for a part of the evidence.
    is_limited: bool,
}

/// Releases a data key. The custody log must have the view.
pub(crate) fn session(
    kv: &impl KvRead,
    record: EvidenceRecord,
    log_index: LogIndex,
) -> ViewSession {
    let wrapped_key = data_key::load(kv, record.evidence_id);
    let record = super::inspections::with_current_media(kv, record);
    ViewSession { log_index, record, wrapped_key, is_limited: false }
}

impl Access {
    /// Releases the data key. The custody log must have the view.
    pub(crate) fn session(self, kv: &impl KvRead, log_index: LogIndex) -> ViewSession {
        let mut session = session(kv, self.derived.map_or(self.record, |it| *it), log_index);
        if self.is_withheld {
            session.wrapped_key.clear();
        }
        ViewSession { is_limited: self.is_limited, ..session }
    }

    pub(crate) fn is_whole_original(&self) -> bool {
        self.derived.is_none()
            && !self.is_limited
            && self.ranges == [ByteRange::from(0..self.record.parts.size)]
    }

    /// Enters the view of a link in the custody log.
    pub(crate) fn enter_link(
        &self,
        kv: &mut impl Kv,
        context: &CommandContext<'_>,
        target: &LinkTarget,
        parameters: Parameters,
    ) -> Result<LogIndex, Rejection> {
        self.enter(kv, context, &view_of(target), parameters)
    }

    /// Enters the access in the custody log, and counts the use of the grant.
    fn enter(
        &self,
        kv: &mut impl Kv,
        context: &CommandContext<'_>,
        request: &ViewRequest,
        parameters: Parameters,
    ) -> Result<LogIndex, Rejection> {
        let (inventory, purpose) = purpose_of(kv, request);
        if let Some(index) = inventory {
            inventory::check_current(kv, context, index, request.evidence_id)?;
        }
        if let Some(id) = &request.grant {
            count_use(kv, id)?;
        }
        let (id, file) = (self.record.evidence_id, self.derived.as_ref().map(|it| it.evidence_id));
        let size = self.derived.as_deref().unwrap_or(&self.record).parts.size;
        let kind = file
            .and_then(|it| crate::derived::files::listed(kv, it))
            .map(|it| it.derivation.kind)
            .or(self.is_withheld.then_some(DerivedKind::ViewingCopy));
        if kind == Some(DerivedKind::RedactedCopy) && self.ranges == [ByteRange::from(0..size)] {
            crate::redaction::release::note_view(kv, context, request);
        }
        // As in HTTP, the second number is the last byte. An empty range has no such form.
        let ranges = self.ranges.iter().filter(|it| it.start < it.end);
        // The proof of a range needs the rest of its first and last KiB.
        let delivered = ranges.clone().filter(|_| self.is_limited).map(|it| {
            let end = it.end.div_ceil(PIECE_BYTES).saturating_mul(PIECE_BYTES).min(size.max(1));
            format!("{}-{}", it.start / PIECE_BYTES * PIECE_BYTES, end - 1)
        });
        let parameters = parameters
            .with_all(ParameterKey::Kind, kind)
            .with_all(ParameterKey::Evidence, file)
            .with_all(ParameterKey::Range, ranges.map(|it| format!("{}-{}", it.start, it.end - 1)))
            .with_all(ParameterKey::Delivered, delivered)
            .with(ParameterKey::Bytes, size)
            .with_all(ParameterKey::LogIndex, inventory)
            .with_all(ParameterKey::Purpose, purpose);
        let action = match request.scope {
            GrantScope::View => CustodyEvent::Viewed,
            GrantScope::Copy => CustodyEvent::Copied,
            GrantScope::Original => CustodyEvent::TakenOut,
        };
        let grant = request.grant.clone().map(|id| RecordName { kind: RecordKind::Grant, id });
        let entry = NewEntry::new(context.envelope, context.now, action, parameters);
        let entry = NewEntry { evidence_id: Some(id), record: grant, ..entry };
        let end = LogIndex(custody_log::size(kv));
        let history = (request.scope != GrantScope::View && file.is_none())
            .then(|| history::of(kv, &self.record, end, inventory));
        let subject = history.flatten().map(|it| Subject::History(history::commit_to(&it)));
        Ok(custody::append(kv, &entry, |_| subject.unwrap_or(Subject::None)))
    }
}

/// Enters a view, a copy, or the handover of the original in the custody log.
pub(crate) fn record(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: &ViewRequest,
) -> Result<Outcome, Rejection> {
    check_line("purpose", purpose_of(kv, request).1.unwrap_or_default(), VIEW_PURPOSE_BYTES_MAX)?;
    if !(is_internal(request) && request.scope == GrantScope::View && request.grant.is_none()) {
        crate::access::reserved::check_purpose(kv, purpose_of(kv, request).1.unwrap_or_default())?;
    }
    let mut access = check_stream(kv, context, request)?;
    if request.purpose.as_deref() == Some(READ_BACK) {
        check_opener(&access.record.actor, &context.envelope.actor)?;
    }
    let mut parameters = Parameters::default();
    // The copy of a clip is one entry for all of its ranges.
    let grant = request.grant.as_deref().filter(|_| request.scope != GrantScope::View);
    if let Some(clip) = grant.and_then(|id| find_grant(kv, id)?.clip) {
        parameters = parameters.with_all(ParameterKey::ClipLayout, clip.layout_sha256);
        access.ranges = clip.ranges;
    }
    let log_index = access.enter(kv, context, request, parameters)?;
    Ok(Outcome::ViewRecorded(Box::new(access.session(kv, log_index))))
}

/// Returns the inventory for which a copy is made, and the purpose that the person has stated.
fn purpose_of<'a>(
    kv: &impl KvRead,
    request: &'a ViewRequest,
) -> (Option<LogIndex>, Option<&'a str>) {
    let named = inventory::named_by(kv, request);
    named.map_or((None, request.purpose.as_deref()), |(index, rest)| (Some(index), rest))
}

/// Checks that the actor may copy evidence into a package: all of it, or the clip of the grant.
pub(crate) fn check_copy(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    evidence_id: EvidenceId,
    grant: Option<&str>,
) -> Result<(), Rejection> {
    let own = grant.and_then(|id| find_grant(kv, id)).filter(|it| it.evidence == [evidence_id]);
    let part = own.and_then(|it| it.clip?.ranges.first().copied());
    let request = ViewRequest {
        evidence_id,
        start: part.map_or(0, |it| it.start),
        end: part.map(|it| it.end),
        purpose: None,
        scope: GrantScope::Copy,
        grant: grant.map(str::to_owned),
    };
    check(kv, principal, now, &request).map(drop)
}

/// Enters a stream of changes in the custody log.
pub(crate) fn record_watch(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    feed: Feed,
    from: Option<LogIndex>,
) -> Result<Outcome, Rejection> {
    context.principal.check(kv, Permission::Watch, None)?;
    let parameters =
        Parameters::default().with(ParameterKey::Kind, feed).with_all(ParameterKey::LogIndex, from);
    let log_index = context.enter(kv, CustodyEvent::WatchOpened, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Continues a view that entry `log_index` records, such as after a restart of the gateway. It is
/// the same use of the grant, but the actor must still have access.
pub(crate) fn resume(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    request: &ViewRequest,
    log_index: LogIndex,
) -> Result<Outcome, Rejection> {
    let access = check_stream(kv, context, request)?;
    Ok(Outcome::ViewRecorded(Box::new(access.session(kv, log_index))))
}

/// Checks a view whose bytes are streamed, so that no viewing copy can take their place.
fn check_stream(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    request: &ViewRequest,
) -> Result<Access, Rejection> {
    let access = check(kv, &context.principal, context.now, request)?;
    if access.is_withheld && !is_internal(request) {
        return original_needs_grant();
    }
    Ok(Access { is_withheld: false, ..access })
}

/// For these purposes, the content stays in the gateway.
fn is_internal(request: &ViewRequest) -> bool {
    matches!(request.purpose.as_deref(), Some(READ_BACK | CLIP_INDEX | REINSPECTION))
}

fn original_needs_grant<T>() -> Result<T, Rejection> {
    let reason = "with the scope copy is required for the original, because the policy has \
                  view_copies_only; use its viewing copy (`custos derived make`), or apply for one";
    reject(RejectionCode::GrantRequired, Rule::R18, "grant", reason)
}

/// Checks that an actor may watch all of an item, if only as a viewing copy.
pub(crate) fn check_whole(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    evidence_id: EvidenceId,
    grant: Option<&str>,
) -> Result<(), Rejection> {
    let (scope, grant) = (GrantScope::View, grant.map(str::to_owned));
    let request = ViewRequest { evidence_id, start: 0, end: None, purpose: None, scope, grant };
    check(kv, principal, now, &request).map(drop)
}

/// Checks that the owner of a link may view its target. `viewed` is the entry of its view, if it has one.
pub(crate) fn check_link(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    target: &LinkTarget,
    viewed: Option<LogIndex>,
) -> Result<Access, Rejection> {
    let grant = target.grant.as_deref().and_then(|id| find_grant(kv, id));
    let granted = grant.as_ref().map(granted_ranges).filter(|_| target.range.is_none());
    let access = match granted.as_deref() {
        Some(ranges @ [first, ..]) => {
            let request =
                ViewRequest { start: first.start, end: Some(first.end), ..view_of(target) };
            Access { ranges: ranges.to_vec(), ..check(kv, principal, now, &request)? }
        }
        _ => check(kv, principal, now, &view_of(target))?,
    };
    if target.session.is_none() && target.code.is_none() && judging::applies(kv) {
        check_player_link(kv, &access, grant.as_ref(), viewed)?;
    }
    if access.is_withheld && !access.is_whole_original() {
        original_needs_grant()
    } else {
        Ok(access)
    }
}

/// Checks a link that anybody can use, as often as they like.
fn check_player_link(
    kv: &impl KvRead,
    access: &Access,
    grant: Option<&Grant>,
    viewed: Option<LogIndex>,
) -> Result<(), Rejection> {
    let classification = effective_classification(kv, &access.metadata);
    let is_classified = classification > Classification::Ordinary;
    let is_raised = |index| classification > judging::item_at(kv, &access.record, index).1;
    let reason = if !settings::is_on(kv, Setting::PlayerLinks) {
        "without a code is not allowed, because the policy has player_links off"
    } else if (is_classified || grant.is_some_and(|it| it.scope == GrantScope::View))
        && settings::is_on(kv, Setting::RestrictPlayerLinks)
    {
        "without a code is not allowed for classified evidence or under a view grant, because the \
         policy has restrict_player_links; watch in the console, or apply for a copy"
    } else if is_classified && viewed.is_some_and(is_raised) {
        "was made before the classification was raised"
    } else {
        return Ok(());
    };
    reject(RejectionCode::PolicyNotAllowed, Rule::R18, "link", reason)
}

fn view_of(target: &LinkTarget) -> ViewRequest {
    ViewRequest {
        evidence_id: target.evidence_id,
        start: target.range.map_or(0, |it| it.start),
        end: target.range.map(|it| it.end),
        purpose: Some(target.purpose.clone()),
        scope: GrantScope::View,
        grant: target.grant.clone(),
    }
}

/// Returns no ranges if a grant is for whole evidence.
fn granted_ranges(grant: &Grant) -> Vec<ByteRange> {
    grant.range.iter().chain(grant.clip.iter().flat_map(|it| &it.ranges)).copied().collect()
}

fn check(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    request: &ViewRequest,
) -> Result<Access, Rejection> {
    let evidence_id = request.evidence_id;
    let (record, derived) = match evidence::load(kv, evidence_id) {
        Some(EvidenceLifecycle::Sealed(record)) => (*record, None),
        Some(EvidenceLifecycle::Derived(_)) if request.scope == GrantScope::Original => {
            return Err(crate::derived::files::not_evidence(kv, evidence_id));
        }
        Some(EvidenceLifecycle::Derived(file)) => (original(kv, evidence_id)?, Some(file)),
        Some(EvidenceLifecycle::Destroyed(destroyed)) => {
            let reason = format!("was destroyed by disposition {}", destroyed.disposition);
            return reject(RejectionCode::EvidenceDestroyed, Rule::I3, "evidence", reason);
        }
        _ => return Err(no_such_evidence(evidence_id)),
    };
    let size = derived.as_deref().unwrap_or(&record).parts.size;
    let range = request.start..request.end.unwrap_or(size);
    if range.start > range.end || range.end > size {
        let reason = format!("{}..{} is not within {size} bytes", range.start, range.end);
        return reject(RejectionCode::OutOfRange, Rule::R6, "range", reason);
    }
    let metadata = metadata_of(kv, &record);
    check_not_being_destroyed(&metadata)
        .map_err(|rejection| Rejection { field: "evidence".into(), ..rejection })?;
    principal.check_cleared(effective_classification(kv, &metadata))?;
    let grant = request.grant.as_deref().and_then(|id| find_grant(kv, id));
    let is_limited = grant.is_some_and(|it| !granted_ranges(&it).is_empty());
    let is_withheld = derived.is_none()
        && request.scope == GrantScope::View
        && is_withheld(kv, principal, &record, request.grant.as_deref());
    let access =
        Access { record, metadata, derived, is_withheld, ranges: vec![range.into()], is_limited };
    match &request.grant {
        Some(id) => check_grant(kv, principal, now, &access, request.scope, id)?,
        None if request.scope != GrantScope::View && principal.role() != Role::Developer => {
            let reason = "is required; apply for one";
            return reject(RejectionCode::GrantRequired, Rule::R18, "grant", reason);
        }
        None => check_viewer(kv, principal, &access.record, &access.metadata)?,
    }
    Ok(access)
}

/// Checks that an actor may view evidence without a grant.
pub(crate) fn check_viewer(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> Result<(), Rejection> {
    if has_recorded(kv, principal, record) {
        return Ok(());
    }
    if is_own(kv, principal, record, metadata) {
        if cluster::mode(kv) == ClusterMode::Development || is_agreed(kv, principal, metadata) {
            return Ok(());
        }
        let reason = format!(
            "is required, because {} has joined the case or assigned the evidence alone",
            principal.name()
        );
        return reject(RejectionCode::GrantRequired, Rule::I8, "grant", reason);
    }
    if matches!(principal.role(), Role::Officer | Role::Auxiliary) {
        let reason = format!("{} may only view own evidence without a grant", principal.name());
        return reject(RejectionCode::OutsideScope, Rule::R23, "org_unit", reason);
    }
    principal.check(kv, Permission::View, metadata.org_unit.as_deref())
}

/// Returns whether another person has brought together an officer of a case and its evidence: by
/// adding the officer, or by adding evidence to a case that the officer did not join alone.
fn is_agreed(kv: &impl KvRead, principal: &Principal<'_>, metadata: &EvidenceMetadata) -> bool {
    let number = principal.person.as_ref().and_then(|it| it.certificate_no.as_ref());
    let (Some(case), Some(number)) = (&metadata.case, number) else { return false };
    let has_officer = |it: &Record| matches!(it, Record::Case(it) if it.officers.contains(number));
    let joined = since(kv, RecordKind::Case, case, has_officer);
    let assigned = assignment(kv, metadata);
    let (Some(joined), Some(assigned)) = (joined, assigned) else { return false };
    let is_by_other = |it: &Revision| it.changed_by != custody::actor_name(principal.actor);
    match joined.log_index > assigned.log_index {
        true => is_by_other(&joined),
        false => is_by_other(&assigned) && (is_by_other(&joined) || joined.version == 1),
    }
}

/// Returns the revision since which a condition has held.
fn since(
    kv: &impl KvRead,
    kind: RecordKind,
    id: &str,
    holds: impl Fn(&Record) -> bool,
) -> Option<Revision> {
    let history = revisions::history(kv, kind, id, 0, usize::MAX);
    history.into_iter().rev().take_while(|it| holds(&it.record)).last()
}

/// Returns the revision that has brought evidence into its current case.
fn assignment(kv: &impl KvRead, metadata: &EvidenceMetadata) -> Option<Revision> {
    let has_case = |it: &Record| matches!(it, Record::Evidence(it) if it.case == metadata.case);
    since(kv, RecordKind::Evidence, &metadata.id, has_case)
}

/// Returns whether the holder of a grant has moved evidence into its case since the application.
fn is_added_by_holder(
    kv: &impl KvRead,
    grant: &Grant,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> bool {
    let applied = revisions::version(kv, RecordKind::Grant, &grant.id, 1).map(|it| it.log_index);
    let holder = format!("{} ({})", grant.holder, grant.applied.role);
    assignment(kv, metadata).is_some_and(|it| {
        it.changed_by == holder && Some(it.log_index) > applied && it.log_index != record.seal_index
    })
}

/// Checks that a grant permits the access.
fn check_grant(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    Access { record, metadata, derived, ranges, is_limited, .. }: &Access,
    scope: GrantScope,
    id: &str,
) -> Result<(), Rejection> {
    let rejected = |code, reason| reject(code, Rule::R18, "grant", reason);
    let Some(grant) = find_grant(kv, id) else {
        return rejected(RejectionCode::NotFound, format!("there is no grant {id:?}"));
    };
    if !is_holder(principal, &grant) && principal.role() != Role::Playback {
        return rejected(RejectionCode::NotOwner, format!("{id} belongs to another person"));
    }
    check_holder(kv, &grant, metadata)?;
    if grant.state != GrantState::Approved {
        return rejected(RejectionCode::GrantInactive, format!("{id} is {}", grant.state));
    }
    let is_judged = judging::applies(kv);
    if let Some(by) = grant.decided.as_ref().filter(|it| !is_judged && keys::is_withdrawn(kv, it)) {
        let reason =
            format!("{} has approved {id}, and has had a key revoked since; apply again", by.actor);
        return rejected(RejectionCode::GrantInactive, reason);
    }
    if grant.valid_until.is_none_or(|until| now >= until) {
        return rejected(RejectionCode::GrantExpired, format!("{id} has expired"));
    }
    let covers = match (&grant.case, derived) {
        (Some(case), _) => metadata.case.as_ref() == Some(case),
        (None, Some(file)) if grant.evidence.contains(&file.evidence_id) => true,
        // The ranges of an original say nothing about the bytes of a derived file.
        (None, Some(_)) if *is_limited => false,
        (None, _) => grant.evidence.contains(&record.evidence_id),
    };
    if !covers {
        return rejected(RejectionCode::GrantScopeExceeded, format!("{id} is for other evidence"));
    }
    if is_judged {
        judging::check_use(kv, &grant, record, metadata)?;
    }
    if grant.case.is_some()
        && cluster::mode(kv) != ClusterMode::Development
        && is_added_by_holder(kv, &grant, record, metadata)
    {
        let reason = format!("{id} was requested before its holder assigned this evidence");
        return rejected(RejectionCode::GrantScopeExceeded, reason);
    }
    if scope > grant.scope {
        let reason = format!("{id} permits {}, not {scope}", grant.scope);
        return rejected(RejectionCode::GrantScopeExceeded, reason);
    }
    let granted = granted_ranges(&grant);
    if !granted.is_empty()
        && !ranges.iter().all(|range| granted.iter().any(|it| it.contains(*range)))
    {
        let granted: Vec<_> =
            granted.iter().map(|it| format!("{}..{}", it.start, it.end)).collect();
        let reason = format!("exceeds the bytes {} of grant {id}", granted.join(", "));
        return reject(RejectionCode::GrantScopeExceeded, Rule::R18, "range", reason);
    }
    if scope == GrantScope::Original {
        super::copies::check_original_may_leave(kv, record)?;
    }
    Ok(())
}

fn count_use(kv: &mut impl Kv, id: &str) -> Result<(), Rejection> {
    let mut found = revisions::load(kv, RecordKind::Grant, id);
    let Some(Revision { record: Record::Grant(grant), .. }) = &mut found else {
        unreachable!("the grant permits the access");
    };
    if grant.uses >= grant.max_uses {
        let reason = format!("{id} was used {} times, which is its maximum", grant.uses);
        return reject(RejectionCode::GrantExhausted, Rule::R18, "grant", reason);
    }
    grant.uses += 1;
    revisions::save_in_place(kv, &found.expect("it is a grant"));
    Ok(())
}

/// Checks the holder of a grant, also if a playback service streams for the holder: the holder must
/// be active and cleared for the evidence.
fn check_holder(
    kv: &impl KvRead,
    grant: &Grant,
    metadata: &EvidenceMetadata,
) -> Result<(), Rejection> {
    let role = grant.applied.role;
    if !role.is_person() {
        return Ok(());
    }
    let holder = find_person(kv, &grant.holder).filter(|it| it.active && it.role == role);
    let Some(holder) = holder else {
        let reason = format!("the holder {} ({role}) is not active", grant.holder);
        return reject(RejectionCode::GrantInactive, Rule::R18, "grant", reason);
    };
    if effective_classification(kv, metadata) <= holder.clearance {
        return Ok(());
    }
    let reason = format!("the classification exceeds the clearance of {}", grant.holder);
    reject(RejectionCode::ClearanceTooLow, Rule::R19, "clearance", reason)
}
