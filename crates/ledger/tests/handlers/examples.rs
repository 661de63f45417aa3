//! Fixed examples of commands. Values follow from the names of their fields, so that golden bytes
//! show fields that were swapped. A new command on records gets its example from its declaration.

use custos_core::{
    Actor, Blake3Hash, ChunkSize, Descriptor, ErasureProfile, EvidenceId, EvidenceKind, LogIndex,
    NodeIdentity, NodeRole, Period, PlacementGroupId, Role, Rule, SealedParts, Sha256Hash, Stage,
    Timestamp, TokenId, UploadKey, UploadSession,
    derived::{Derivation, DerivedKind, JobKind, JobState},
    feed::Feed,
    filing::DispatchLine,
    records::*,
    statistics::{Dimension, Selector, StatisticsFilter},
};
use custos_ledger::{
    Command, RecoverEvidence,
    accounts::{
        AccountCommand, Authenticate, Browser, ChangeCredentials, CredentialChange, Enrol,
        NewCredential, NewPasskey, NewPassword, PasswordProof, Proof,
    },
    alarms::{EndorserFault, EndorserFaults},
    derived::{
        AbortDerived, AddSibling, AdvanceRedaction, AssignmentId, ClaimJob, ConfirmRedaction,
        OpenDerived, Origin, ReadDerived, ReadProposals, RequestJob, SealDerived, StartRedaction,
        UpdateJob,
    },
    maintenance::MaintenanceCommand,
    proofs::{ConfirmReadBack, Endorsement, Publication},
    sign_on::{Provider, ProviderKey},
    tokens::*,
};

use crate::world::{START_MS, complete, parts};

trait Example {
    fn example(field: &str) -> Self;
}

fn example<T: Example>(field: &str) -> T {
    T::example(field)
}

/// The item that the examples name in their field `evidence`.
pub(crate) fn evidence() -> EvidenceId {
    example("evidence")
}

impl<T: Example> Example for Option<T> {
    fn example(field: &str) -> Self {
        Some(example(field))
    }
}

impl<T: Example> Example for Vec<T> {
    fn example(field: &str) -> Self {
        vec![example(field)]
    }
}

impl<const N: usize> Example for [u8; N] {
    fn example(field: &str) -> Self {
        [example(field); N]
    }
}

macro_rules! values {
    ($field:ident: $($kind:ty => $value:expr,)+) => {$(
        impl Example for $kind {
            fn example($field: &str) -> Self {
                let _ = $field;
                $value
            }
        }
    )+};
}

values!(
    field:
    String => field.to_owned(),
    PolicySettings => Self::default().with(Setting::RequireSignatures, true).with(Setting::MediaCheckDays, 90),
    bool => true,
    custos_core::health::AlarmKind => Self::WitnessSplit,
    i32 => 480,
    RecordKind => Self::Recorder,
    custos_core::details::Position => Self { latitude_e7: 312_304_000, longitude_e7: -1 },
    custos_core::media::FileProperties => Self::of_format(custos_core::media::Format::Dav),
    u8 => field.bytes().fold(0, u8::wrapping_add),
    u32 => field.bytes().map(u32::from).sum(),
    u64 => u32::example(field).into(),
    Timestamp => Self::from_millis(START_MS + i64::from(u32::example(field))),
    EvidenceId => Self::from_bytes(example(field)),
    Blake3Hash => Self(example(field)),
    Sha256Hash => Self(example(field)),
    TokenId => Self(example(field)),
    UploadKey => Self(example(field)),
    LogIndex => Self(example(field)),
    PlacementGroupId => Self(example(field)),
    CaseType => Self::Penalty,
    ChunkSize => Self::DEFAULT,
    Classification => Self::Privacy,
    Dimension => Self::OrgUnit,
    ErasureProfile => Self::P4_2,
    EvidenceKind => Self::Video,
    GrantScope => Self::Copy,
    HoldReason => Self::Litigation,
    LegalOpinion => Self::Lawful,
    NodeRole => Self::Storage,
    RecordsPolicy => Self::standard(),
    RelationKind => Self::DerivedFrom,
    ReviewTag => Self::NoNotice,
    Role => Self::Auditor,
    Rule => Self::R29,
    SampleGroup => Self::Officer,
    Stage => Self::Investigation,
    NewCredential => Self::Password(example(field)),
    CredentialChange => Self::AddPasskey(example(field)),
    Proof => Self::Password(example(field)),
    DerivedKind => Self::Sprite,
    custos_core::redaction::RedactionStep => Self::Save { draft: crate::redaction::draft(1), revision: example(field) },
    JobKind => Self::Pictures,
    JobState => Self::Failed,
    Derivation => Self::new(example(field), "media_type", "tool", "settings").with_fact("tiles", 9),
    Box<UploadSession> => Self::new(example(field)),
    Descriptor => complete(),
    SealedParts => parts(1000),
);

macro_rules! filled {
    ($($name:ident)::+ { $($field:ident),+ $(,)? }) => {
        $($name)::+ { $($field: example(stringify!($field))),+ }
    };
}

macro_rules! structs {
    ($($name:ident $fields:tt)+) => { values!(field: $($name => filled!($name $fields),)+); };
}

structs! {
    Actor { name, role, fingerprint }
    Browser { session, key, challenged_at, address }
    NewPasskey { origin, response }
    NewPassword { verifier, totp_secret, code }
    PasswordProof { person, signature, code }
    AssignmentId { original, nonce }
    Origin { original, derivation }
    ByteRange { start, end }
    Clip { start_ms, end_ms, covered_start_ms, covered_end_ms, ranges, layout_sha256 }
    EvidenceFilter {
        evidence, recording, case, stage, org_unit, recorder, officer, location, kind, from, until,
    }
    ExternalParty { name, contact, relationship }
    LinkTarget { evidence_id, range, purpose, grant, session, code }
    NodeIdentity { role, name }
    OrgUnit { id, title, parent, active }
    Party { name, role }
    DispatchLine { officer, from, until, case, stage, reference }
    Period { since, until }
    Person { id, title, role, org_unit, certificate_no, clearance, active }
    ProviderKey { id, algorithm, public, exponent }
    Recorder { id, model, org_unit, signing_key, issued_to, active }
    Selector { dimension, values }
    Station { id, org_unit, active }
    StatisticsFilter { period, selectors }
    UploadSession {
        evidence_id, actor, descriptor, opened_at, profile, chunk_size, placement_group,
        retain_until,
    }
}

macro_rules! on_records {
    ($($name:ident $permission:tt $fields:tt)+) => {
        /// Every command on records, with the name of its method.
        pub(crate) fn on_records() -> Vec<(&'static str, RecordsCommand)> {
            vec![$((stringify!($name), filled!($name $fields).into())),+]
        }
    };
}
custos_core::with_commands!(on_records);

/// The other commands that occur in no history of `golden.rs`.
pub(crate) fn others() -> Vec<Command> {
    let provider = filled!(Provider { issuer, authorization_endpoint, token_endpoint, keys });
    let mut report = custos_core::station::StationReport::default();
    (report.version, report.time) = (example("version"), example("time"));
    (report.waiting_files, report.free_bytes) = (example("waiting_files"), example("free_bytes"));
    let recovered =
        filled!(RecoverEvidence { upload_key, session, wrapped_key, parts, signature, origin });
    let account = |it| Account { browser: example("browser"), command: Box::new(it) }.into();
    vec![
        Command::AdvanceClock,
        filled!(Command::RevokeNode { identity, reason }),
        filled!(Command::RecordRejection { caller, call, evidence_id }),
        Command::RecordWatch { feed: Feed::ALL[0], from: example("from") },
        Command::ConfirmReadBack(filled!(ConfirmReadBack {
            evidence_id,
            gateway,
            log_size,
            chunks
        })),
        Command::RecoverEvidence(Box::new(RecoverEvidence { origin: None, ..recovered })),
        filled!(RequestJob { original, kind, grant, retry }).into(),
        filled!(ClaimJob { nonce, host, kinds, problems, requested, background, lease_seconds })
            .into(),
        filled!(UpdateJob { assignment, state, percent, code, detail }).into(),
        filled!(AddSibling { assignment, candidates }).into(),
        filled!(OpenDerived { original, kind, assignment, session, wrapped_key }).into(),
        SealDerived {
            id: example("id"),
            origin: example("origin"),
            parts: Box::new(example("parts")),
            holdings: Vec::new(),
        }
        .into(),
        filled!(AbortDerived { id }).into(),
        filled!(ReadDerived { originals, kinds, grant }).into(),
        filled!(StartRedaction { original, start_ms, end_ms, grant }).into(),
        filled!(AdvanceRedaction { redaction, step }).into(),
        filled!(ReadProposals { redaction }).into(),
        filled!(ConfirmRedaction { redaction, reason }).into(),
        Command::Publish(Publication::KeySet(example("note"))),
        Command::Publish(Publication::Checkpoint(example("note"))),
        Command::Publish(Publication::Endorsement(filled!(Endorsement { note, time_stamp }))),
        MaintenanceCommand::ReportStation(report).into(),
        MaintenanceCommand::ReportEndorsers(EndorserFaults {
            faults: vec![filled!(EndorserFault { kind, name, error })],
        })
        .into(),
        MaintenanceCommand::JoinStation(custos_ledger::filing::JoinStation {
            key: example("key"),
            code_key: example("code_key"),
            signature: example("signature"),
        })
        .into(),
        MaintenanceCommand::PublishProvider(provider).into(),
        filled!(CreateSignInLink { id, valid_seconds }).into(),
        filled!(SignIn { link, session, key }).into(),
        filled!(SignOn { id_token, session, key }).into(),
        filled!(EndSignOn { logout_token }).into(),
        filled!(RenewSession { session }).into(),
        filled!(SignOut { session }).into(),
        filled!(CreateLink { id, target, valid_seconds }).into(),
        OpenLink { link: example("link"), code: example("code"), visitor: None }.into(),
        filled!(RevokeLink { link }).into(),
        account(AccountCommand::Enrol(filled!(Enrol { secret, name, title, credential }))),
        account(AccountCommand::Authenticate(Authenticate {
            proof: Proof::Passkey(example("passkey")),
        })),
        account(AccountCommand::ChangeCredentials(filled!(ChangeCredentials { proof, change }))),
    ]
}
