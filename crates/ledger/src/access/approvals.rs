//! Verifies that the actor has signed a command, so that no gateway can invent it (invariant I8,
//! ADR 28).

use custos_core::{
    Rejection, RejectionCode, RejectionDetail, Role, Rule,
    records::{
        ClockState, ClusterMode, GrantScope, RecordsCommand, Setting, SigningContext, SigningQuery,
    },
};
use custos_verify::approval::{self, Approval};
use custos_wire::statement::{self, Statement};

use super::{
    facts,
    keys::{self, Credential},
    principal::Principal,
    single_server,
};
use crate::{
    Command, Envelope, Kv, KvRead,
    apply::{
        checks::reject,
        context::{find_grant, sealed},
    },
    maintenance::{MaintenanceCommand, PROTOCOL_2},
    repair::RepairCommand,
    retention::settings,
    stored::{
        access::signatures,
        cluster,
        evidence::{self, EvidenceLifecycle, uploads},
        retention::clock::Clock,
    },
    tokens::{CreateLink, TokenCommand},
};

impl Command {
    /// Returns what the actor must sign, if anything. The match names every command, so that a new one
    /// does not compile until this is decided.
    #[must_use]
    pub fn statement(&self) -> Option<Statement> {
        match self {
            Self::Records { command, expected_revision } => {
                statement::of_command(command, *expected_revision)
            }
            Self::RecordView(it) => {
                let (grant, purpose) = (it.grant.as_deref(), it.purpose.as_deref());
                Some(statement::view(it.evidence_id, it.scope, grant, purpose))
            }
            Self::Token(TokenCommand::CreateLink(it)) => {
                let grant = it.target.grant.as_deref();
                Some(statement::create_link(
                    it.target.evidence_id,
                    grant,
                    &it.target.purpose,
                    it.valid_seconds,
                ))
            }
            Self::Token(TokenCommand::CreateSignInLink(_)) => Some(statement::sign_in()),
            Self::AbortUpload { evidence_id, .. } => Some(statement::abort_upload(*evidence_id)),
            Self::Maintenance(command) => match **command {
                MaintenanceCommand::ReportProcess(_)
                | MaintenanceCommand::ReportStation(_)
                | MaintenanceCommand::JoinStation(_)
                | MaintenanceCommand::RewrapKeys(_)
                | MaintenanceCommand::ChargeUpload(_)
                | MaintenanceCommand::PublishProvider(_)
                | MaintenanceCommand::ReportEndorsers(_)
                | MaintenanceCommand::RecordCertificate(_) => None,
            },
            Self::Token(
                TokenCommand::SignIn(_)
                | TokenCommand::Account(_)
                | TokenCommand::SignOn(_)
                | TokenCommand::EndSignOn(_)
                | TokenCommand::RenewSession(_)
                | TokenCommand::SignOut(_)
                | TokenCommand::OpenLink(_)
                | TokenCommand::RevokeLink(_),
            )
            | Self::Repair(
                RepairCommand::BeginMoves(_)
                | RepairCommand::ReportCopied(_)
                | RepairCommand::FinishMoves(_)
                | RepairCommand::CancelMoves(_)
                | RepairCommand::ReportSlot(_)
                | RepairCommand::ReportAbsence(_)
                | RepairCommand::DrainDisks(_)
                | RepairCommand::RemoveNode(_)
                | RepairCommand::SetMaintenance(_)
                | RepairCommand::UpdateSettings(_),
            )
            | Self::InitCluster { .. }
            | Self::OpenUpload { .. }
            | Self::Seal { .. }
            | Self::RecordWatch { .. }
            | Self::RegisterNode { .. }
            | Self::RegisterDisks { .. }
            | Self::RemoveDisk { .. }
            | Self::ReleaseDisk { .. }
            | Self::RevokeNode { .. }
            | Self::CreatePlacementGroups { .. }
            | Self::ReportDamage { .. }
            | Self::ReportRepair { .. }
            | Self::RecordRejection { .. }
            | Self::AdoptKey { .. }
            | Self::AdmitLedgerMember { .. }
            | Self::RetireLedgerMember { .. }
            | Self::RestoreLedger { .. }
            | Self::ConfirmReadBack(_)
            | Self::Publish(_)
            | Self::Derived(_)
            | Self::RecoverEvidence(_)
            | Self::AdvanceClock
            | Self::RecordBackup => None,
        }
    }

    /// Returns whether the policy decides that it must be signed. Protocol 1 has no such signatures.
    #[must_use]
    pub fn is_signed_by_policy(&self) -> bool {
        self.records().is_some_and(|it| it.rules().signature.depends_on_policy())
    }

    fn records(&self) -> Option<&RecordsCommand> {
        match self {
            Self::Records { command, .. } => Some(command),
            _ => None,
        }
    }

    /// A gateway serves the page that signs, so its signature must not suffice to destroy evidence
    /// or to change the directory. The release of a hold is only requested by it.
    fn accepts_browser(&self) -> bool {
        matches!(self, Self::RecordView(_) | Self::Token(TokenCommand::CreateLink(_)))
            || self.records().is_some_and(|it| it.rules().signature.accepts_browser())
    }

    /// Even on a single server, a session cannot prolong itself with a new sign-in link.
    fn accepts_browser_of_single_server(&self) -> bool {
        matches!(self, Self::Records { .. } | Self::AbortUpload { .. })
    }
}

/// Checks the actor's key and signature. A valid signature is used up, also if the command is then
/// rejected.
pub(crate) fn check(kv: &mut impl Kv, envelope: &Envelope, clock: &Clock) -> Result<(), Rejection> {
    let Envelope { actor, signature, command, .. } = envelope;
    let credential = match (command, command.records()) {
        // The recovery key or the provider vouches for the actor's key.
        (_, Some(RecordsCommand::RecoverKey(_))) => Credential::Certificate,
        (Command::Token(TokenCommand::SignOn(_)), _) => Credential::Session,
        _ => keys::check(kv, actor)?,
    };
    let required = |reason| reject(RejectionCode::SignatureRequired, Rule::I8, "signature", reason);
    let invalid = |reason: String| {
        Rejection::new(RejectionCode::SignatureInvalid, Rule::I8, "signature", reason)
    };
    let is_too_new = command.is_signed_by_policy() && cluster::protocol(kv) < PROTOCOL_2;
    let Some(statement) = command.statement().filter(|_| !is_too_new) else {
        let unexpected = signature.as_ref().map(|_| invalid("is not expected".to_owned()));
        return unexpected.map_or(Ok(()), Err);
    };
    let is_development = cluster::mode(kv) == ClusterMode::Development;
    let Some(signature) = signature else {
        match command.records() {
            // Only their handler knows whether they lower the classification.
            Some(RecordsCommand::ClassifyCase(_) | RecordsCommand::ClassifyEvidence(_)) => {
                return Ok(());
            }
            _ if command.is_signed_by_policy() => return check_policy(kv, envelope),
            _ => {}
        }
        // Their handlers check that the grace period has ended, or that the upload has expired.
        let is_due = actor.role == Role::System
            && (matches!(command.records(), Some(RecordsCommand::ExecuteDisposition(_)))
                || matches!(command, Command::AbortUpload { .. }));
        let reason = "is required in the metadata `custos-signature`";
        return if is_development || is_due { Ok(()) } else { required(reason) };
    };
    let approval = Approval::verify(signature).map_err(|it| invalid(it.0))?;
    // Anybody can claim the role `system` with a key of their own.
    if approval.key != actor.fingerprint || actor.role == Role::System {
        return Err(invalid("is not by the key of the actor".to_owned()));
    }
    match credential {
        Credential::Certificate => {}
        Credential::Session if command.accepts_browser() => {}
        Credential::Session
            if command.accepts_browser_of_single_server() && single_server::sessions_sign(kv) => {}
        Credential::Session if aborts_upload_of_session(kv, envelope) => {}
        _ => return required("must be by the key of a certificate, or made on the approval page"),
    }
    if approval.request != statement
        && !covers_facts(kv, envelope, &statement, &approval.request)
        && Some(&approval.request) != variant(kv, command, &approval.request).as_ref()
    {
        if Some(&approval.request) != approval::digest(&statement).as_ref() {
            let mut expected = statement.to_string();
            expected.truncate(expected.floor_char_boundary(1024));
            let reason = format!("is for another request than {expected}");
            let detail = RejectionDetail::SignedOtherRequest;
            return Err(Rejection::detailed(detail, Rule::I8, "signature", reason));
        }
        if cluster::protocol(kv) < PROTOCOL_2 {
            let reason = "can cover more than 24 KiB only when all servers are upgraded";
            return Err(invalid(reason.to_owned()));
        }
    }
    let origin = signatures::origin(kv).0;
    if approval.audience != origin {
        return Err(invalid(format!("must have the `aud` {origin}")));
    }
    // The clock of a development cluster is moved by days.
    if !is_development && approval.expires < clock.time.as_millis() / 1000 {
        return Err(invalid(format!("has expired; cluster time is {}", clock.time)));
    }
    if !is_development && clock.is_from_before_correction(approval.expires) {
        return Err(invalid(format!(
            "was made before cluster time was set back to {}",
            clock.time
        )));
    }
    // An abort is not remembered by its request ID, and has no second effect.
    if !matches!(command, Command::AbortUpload { .. }) && !cluster::use_signature(kv, &approval.id)
    {
        return Err(invalid("was used before".to_owned()));
    }
    Ok(())
}

/// The gateway could drop such an upload anyway, but not one that the person has opened elsewhere.
fn aborts_upload_of_session(kv: &impl KvRead, envelope: &Envelope) -> bool {
    let Command::AbortUpload { evidence_id, .. } = envelope.command else { return false };
    cluster::protocol(kv) >= PROTOCOL_2
        && matches!(evidence::load(kv, evidence_id), Some(EvidenceLifecycle::Open(it)) if it.actor == envelope.actor)
}

/// Returns whether the actor has signed the statement together with its true [`facts`].
fn covers_facts(
    kv: &impl KvRead,
    envelope: &Envelope,
    statement: &Statement,
    signed: &Statement,
) -> bool {
    let command = envelope.command.records().filter(|_| cluster::protocol(kv) >= PROTOCOL_2);
    command
        .and_then(|it| facts::current(kv, &Principal::new(kv, &envelope.actor).ok()?, it))
        .map(|it| facts::bind(statement.clone(), &it))
        .is_some_and(|it| it == *signed || approval::digest(&it).as_ref() == Some(signed))
}

/// Rejects an unsigned command if the policy requires signatures, also in development mode.
pub(crate) fn check_policy(kv: &impl KvRead, envelope: &Envelope) -> Result<(), Rejection> {
    if envelope.signature.is_some() || !settings::is_on(kv, Setting::RequireSignatures) {
        return Ok(());
    }
    let reason = "is required by the setting require_signatures of the policy; clients of version \
                  0.1.0 do not sign this command";
    reject(RejectionCode::SignatureRequired, Rule::I8, "signature", reason)
}

/// Returns the other statement that the state of the ledger makes equal to that of the command.
fn variant(kv: &impl KvRead, command: &Command, signed: &Statement) -> Option<Statement> {
    match command {
        Command::RecordView(view) => {
            let (id, hash) = (view.evidence_id, sealed(kv, view.evidence_id).ok()?.parts.blake3);
            let plain = statement::view(id, GrantScope::View, None, Some(statement::READ_BACK));
            (command.statement() == Some(plain)).then(|| statement::read_back(id, hash))
        }
        Command::AbortUpload { evidence_id, .. } => {
            let key = signed["upload_key"].as_str()?.parse().ok()?;
            let is_its_key = uploads::evidence_of(kv, key) == Some(*evidence_id);
            is_its_key.then(|| statement::abort_own_upload(*evidence_id, key))
        }
        // A link without a purpose gets that of its grant.
        Command::Token(TokenCommand::CreateLink(CreateLink { target, valid_seconds, .. })) => {
            let grant =
                find_grant(kv, target.grant.as_ref()?).filter(|it| it.purpose == target.purpose)?;
            Some(statement::create_link(target.evidence_id, Some(&grant.id), "", *valid_seconds))
        }
        _ => None,
    }
}

/// Answers a [`SigningQuery`].
pub(crate) fn context(
    kv: &impl KvRead,
    clock: Clock,
    query: &SigningQuery,
) -> Result<SigningContext, Rejection> {
    query.caller.iter().try_for_each(|caller| keys::check(kv, caller).map(drop))?;
    // After a pause, the next command moves cluster time to the clock of the leader.
    let time = ClockState::from(clock).time.max(query.now);
    Ok(SigningContext { audience: signatures::origin(kv).0, time, mode: cluster::mode(kv) })
}
