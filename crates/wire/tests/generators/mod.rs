//! Generates records and commands with arbitrary values. The tests of the ledger use it too.

use std::fmt::Debug;

use custos_core::{
    Blake3Hash, CalendarUnit, Descriptor, EvidenceId, EvidenceKind, LogIndex, Period, Role, Rule,
    Sha256Hash, Stage, Timestamp,
    filing::DispatchLine,
    media::{FileProperties, Format, TimeSource},
    records::*,
    statistics::{Dimension, Figure, Selector, StatisticsFilter},
};
use proptest::{
    arbitrary::any, collection::vec, option, prelude::Strategy, sample::select,
    strategy::BoxedStrategy, strategy::Union,
};

/// Generates texts and evidence IDs, either arbitrary ones or those of existing records.
#[derive(Clone)]
pub(crate) struct Source {
    pub(crate) texts: BoxedStrategy<String>,
    pub(crate) evidence: BoxedStrategy<EvidenceId>,
}

impl Source {
    pub(crate) fn anything() -> Self {
        let evidence = any::<[u8; 16]>().prop_map(EvidenceId::from_bytes);
        Self { texts: ".{0,12}".boxed(), evidence: evidence.boxed() }
    }

    pub(crate) fn text(&self) -> BoxedStrategy<String> {
        self.texts.clone()
    }

    pub(crate) fn id(&self) -> BoxedStrategy<EvidenceId> {
        self.evidence.clone()
    }
}

/// A type with a strategy for arbitrary values.
pub(crate) trait Generate: Debug + Sized + 'static {
    fn generate(source: &Source) -> BoxedStrategy<Self>;
}

impl<T: Generate> Generate for Option<T> {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        option::of(T::generate(source)).boxed()
    }
}

impl<T: Generate> Generate for Vec<T> {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        vec(T::generate(source), 0..4).boxed()
    }
}

pub(crate) fn one_of<T: Copy + Debug + 'static>(all: &[T]) -> BoxedStrategy<T> {
    select(all.to_vec()).boxed()
}

pub(crate) fn times() -> BoxedStrategy<Timestamp> {
    any::<i64>().prop_map(Timestamp::from_millis).boxed()
}

pub(crate) fn indexes() -> BoxedStrategy<LogIndex> {
    any::<u64>().prop_map(LogIndex).boxed()
}

pub(crate) fn hashes() -> BoxedStrategy<Blake3Hash> {
    any::<[u8; 32]>().prop_map(Blake3Hash).boxed()
}

macro_rules! generate_values {
    ($source:ident: $($kind:ty => $strategy:expr,)+) => {$(
        impl Generate for $kind {
            fn generate($source: &Source) -> BoxedStrategy<Self> {
                let _ = $source;
                $strategy.boxed()
            }
        }
    )+};
}

generate_values!(
    source:
    String => source.text(),
    EvidenceId => source.id(),
    bool => any::<bool>(),
    u32 => any::<u32>(),
    u8 => any::<u8>(),
    ChangeState => one_of(ChangeState::ALL),
    u64 => any::<u64>(),
    i64 => any::<i64>(),
    Timestamp => times(),
    LogIndex => indexes(),
    Blake3Hash => hashes(),
    Role => one_of(Role::ALL),
    Stage => one_of(Stage::ALL),
    EvidenceKind => one_of(EvidenceKind::ALL),
    Classification => one_of(Classification::ALL),
    CaseType => one_of(CaseType::ALL),
    CaseState => one_of(CaseState::ALL),
    IncompleteDescriptor => one_of(IncompleteDescriptor::ALL),
    HoldReason => one_of(HoldReason::ALL),
    RelationKind => one_of(RelationKind::ALL),
    GrantScope => one_of(GrantScope::ALL),
    GrantState => one_of(GrantState::ALL),
    DispositionState => one_of(DispositionState::ALL),
    i32 => any::<i32>(),
    RecordKind => one_of(RecordKind::ALL),
    custos_core::details::Position => any::<(i32, i32)>()
        .prop_map(|(latitude_e7, longitude_e7)| Self { latitude_e7, longitude_e7 }),
    FileProperties => (one_of(Format::ALL), one_of(TimeSource::ALL), times()).prop_map(|(format, source, time)| {
        let mut it = FileProperties::of_format(format);
        (it.captured_at, it.time_source) = (Some(time), Some(source));
        it
    }),
    Sha256Hash => any::<[u8; 32]>().prop_map(Sha256Hash),
    PolicySettings => (one_of(Setting::ALL), any::<bool>(), 0..5000u32).prop_map(|(setting, is_on, days)| {
        Self::default().with(Setting::MediaCheckDays, days).with(setting, is_on)
    }),
    Rule => one_of(Rule::ALL),
    CalendarUnit => one_of(CalendarUnit::ALL),
    LegalOpinion => one_of(LegalOpinion::ALL),
    Requirement => one_of(Requirement::ALL),
    SampleGroup => one_of(SampleGroup::ALL),
    ReviewTag => one_of(ReviewTag::ALL),
    Figure => one_of(Figure::ALL),
    Dimension => one_of(Dimension::ALL),
);

/// `made!(Type { field: strategy, … })` generates a struct from a strategy for each field.
macro_rules! made {
    ($name:ident { $($field:ident: $of:expr),+ $(,)? }) => {
        made!(@nest $name [] $($field: $of,)+)
    };
    (@nest $name:ident [$($done:ident)*] $($field:ident: $of:expr,)+) => {{
        let all = made!(@all $($of,)+);
        all.prop_map(|made!(@names $($field,)+)| $name { $($field),+ }).boxed()
    }};
    (@all $first:expr, $($rest:expr,)*) => { ($first, made!(@all $($rest,)*)) };
    (@all) => { proptest::strategy::Just(()) };
    (@names $first:ident, $($rest:ident,)*) => { ($first, made!(@names $($rest,)*)) };
    (@names) => { () };
}
macro_rules! generate_structs {
    ($($name:ident { $($field:ident),+ $(,)? })+) => {$(
        impl Generate for $name {
            fn generate(source: &Source) -> BoxedStrategy<Self> {
                made!($name { $($field: Generate::generate(source)),+ })
            }
        }
    )+};
}

#[allow(unused_imports, reason = "only the tests of the ledger use them")]
pub(crate) use {generate_structs, generate_values, made};

generate_structs! {
    Descriptor {
        kind, captured_at, recorder, officers, case, stage, location, note, file_name, media_type,
        captured_until, recording, sequence, notice_at_ms, device_ahead_ms, station_at,
        classification, source, document, signed_by, landmark, recipient, consent, screenshot, routine,
        recorder_signature,
    }
    OrgUnit { id, title, parent, active }
    Person { id, title, role, org_unit, certificate_no, clearance, active }
    Recorder { id, model, org_unit, signing_key, issued_to, active }
    Station { id, org_unit, active }
    Party { name, role }
    DispatchLine { officer, from, until, case, stage, reference }
    Attribution { actor, role, at, reason }
    KindPolicy { kind, retention_days }
    ClassificationPolicy { classification, retention_days }
    CaseTypePolicy { case_type, stages, audio_visual, retention_days }
    RecordsPolicy {
        incomplete_descriptor, min_retention_days, kinds, classifications, case_types,
        late_after_hours, clock_tolerance_seconds, archive_days, response_days, max_grant_days,
        grace_days, hold_review_days, recorder_silent_days, dual_approval_reasons, case_files,
        supervision, backup_days, station_quotas, unit_quotas, sign_on,
    }
    Quota { id, mib_per_day }
    SignOnPolicy { issuer, client_id, scopes, name_claim, role_claim, roles }
    RoleMapping { group, role }
    Case {
        id, case_type, org_unit, title, location, officers, parties, custodian, classification,
        requested_classification, classification_request, stage, state, opened_at, closed_at,
        archive_due, archived_at, major, legal_review, archived_without, reason,
    }
    EvidenceMetadata {
        id, org_unit, case, stage, classification, requested_classification,
        classification_request, retain_until, descriptor, disposition, authorized_at, reason, volume,
    }
    EvidenceFilter {
        evidence, recording, case, stage, org_unit, recorder, officer, location, kind, from, until,
    }
    Hold {
        id, reason, text, reference, target, org_unit, placed, review_at, release_requested,
        released,
    }
    ByteRange { start, end }
    Clip { start_ms, end_ms, covered_start_ms, covered_end_ms, ranges, layout_sha256 }
    ExternalParty { name, contact, relationship }
    Grant {
        id, holder, external_party, scope, evidence, case, range, purpose, org_unit, applied,
        response_due, state, decided, revoked, valid_until, max_uses, uses, clip, requested_until,
    }
    ExcludedEvidence { evidence, holds, retain_until }
    Disposition {
        id, org_unit, evidence, proposed, approvals, state, grace_until, cancelled, authorized_at,
        destroyed, excluded,
    }
    Note { id, evidence, author, text, supersedes, position_ms }
    Relation { id, evidence, kind, related_evidence }
    MediaCopy { id, evidence, blake3, medium, location, package, created }
    LegalReview { opinion, by }
    MissingItem { stage, requirement, names, evidence }
    DocumentPolicy { name, stage, case_types, signed }
    CaseFilePolicy { documents, major_case_types, volume_period }
    SampleWeight { case_type, stage, unassigned, weight, reason }
    AssessmentWeight { figure, weight }
    SupervisionPolicy {
        utc_offset_minutes, sample_percent, sample_weights, review_own_unit, correction_days,
        assessment_weights,
    }
    Period { since, until }
    Selector { dimension, values }
    StatisticsFilter { period, selectors }
    SampleDesign { org_unit, period, per, percent, count }
    Sample { id, design, seed_size, seed, population, size, drawn_by, drawn_as }
    Review { id, evidence, reviewer, reviewed_as, tags, text, finding }
    ReviewFinding {
        id, evidence, position_ms, case, org_unit, officers, classification, rule, tags, opened, responsible, due,
        replies, escalated_to, escalate_at, closed,
    }
    Key { id, holder, role, valid_from, revoked }
    Change { id, request, command, proposed, key, state, decided }
}

macro_rules! union {
    ($source:ident, $enum:ident { $($value:ident($kind:ident)),+ $(,)? }) => {
        Union::new([$($kind::generate($source).prop_map($enum::$value).boxed()),+]).boxed()
    };
}

impl Generate for Record {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union!(source, Record {
            OrgUnit(OrgUnit), Person(Person), Recorder(Recorder), Station(Station), Case(Case),
            Evidence(EvidenceMetadata), Note(Note), Relation(Relation), MediaCopy(MediaCopy),
            Hold(Hold), Grant(Grant), Disposition(Disposition), Policy(RecordsPolicy),
            Sample(Sample), Review(Review), Finding(ReviewFinding), Key(Key), Change(Change),
        })
    }
}

macro_rules! generate_commands {
    ($($name:ident $permission:tt $fields:tt)+) => {
        generate_structs! { $($name $fields)+ }

        pub(crate) fn records_commands(source: &Source) -> BoxedStrategy<RecordsCommand> {
            union!(source, RecordsCommand { $($name($name)),+ })
        }
    };
}
custos_core::with_commands!(generate_commands);

pub(crate) fn revisions(source: &Source) -> BoxedStrategy<Revision> {
    revisions_of(Record::generate(source))
}

pub(crate) fn revisions_of(records: BoxedStrategy<Record>) -> BoxedStrategy<Revision> {
    made!(Revision {
        version: any::<u32>(),
        changed_at: times(),
        changed_by: ".{0,12}",
        log_index: indexes(),
        record: records,
    })
}
