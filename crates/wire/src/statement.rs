//! The canonical form of the requests that need a signature (`docs/reference/approvals.md`). Clients sign it,
//! and the ledger compares it with the command that it executes.

use custos_core::{
    Blake3Hash, EvidenceId, UploadKey,
    records::{GrantScope, RecordsCommand, rules::Signature},
};
use serde_json::json;

/// A JSON object.
pub type Statement = serde_json::Value;

/// The gRPC metadata that has the signature.
pub const METADATA: &str = "custos-signature";
/// Purpose of the view with which a gateway reads an upload back.
pub const READ_BACK: &str = "read back after the upload";
/// Purpose of the view with which a gateway finds the bytes of a clip.
pub const CLIP_INDEX: &str = "read the index for a clip";
/// Purpose of the view with which a gateway reads the properties of sealed evidence.
pub const REINSPECTION: &str = "read the properties again";

macro_rules! all_fields {
    ($($name:ident $permission:tt { $($field:ident),+ })+) => {
        fn all_fields(command: &RecordsCommand) -> Statement {
            match command {$(
                RecordsCommand::$name(it) => {
                    json!({ "command": command.name(), $(stringify!($field): it.$field),+ })
                }
            )+}
        }
    };
}
custos_core::with_commands!(all_fields);

/// Returns `None` for a command that needs no signature. A signature covers all fields, except for
/// the commands that are named here.
#[must_use]
pub fn of_command(command: &RecordsCommand, expected_revision: Option<u32>) -> Option<Statement> {
    if command.rules().signature == Signature::None {
        return None;
    }
    let name = command.name();
    let mut statement = match command {
        RecordsCommand::RecoverKey(it) => json!({ "command": name, "reason": it.reason }),
        RecordsCommand::UpdateCase(it) => json!({
            "command": name, "case": it.case, "add_officers": it.add_officers, "reason": it.reason,
        }),
        RecordsCommand::ApproveGrant(it) => json!({
            "command": name, "grant": it.grant, "reason": it.reason,
            "valid_until_ms": it.valid_until.map(|it| it.as_millis()), "max_uses": it.max_uses,
        }),
        // Packages disclose signatures, so these two leave out the parties and the reviewer's text.
        RecordsCommand::CreateCase(it) => json!({
            "command": name, "case": it.case, "org_unit": it.org_unit, "officers": it.officers,
            "classification": it.classification,
        }),
        RecordsCommand::CreateReview(it) => json!({
            "command": name, "evidence": it.evidence, "tags": it.tags,
        }),
        _ => all_fields(command),
    };
    if let Some(revision) = expected_revision {
        statement["etag"] = revision.to_string().into();
    }
    Some(statement)
}

/// Returns what a client signs for a command. For a clip, that is the view of its index.
#[must_use]
pub fn to_sign(command: &RecordsCommand, expected_revision: Option<u32>) -> Option<Statement> {
    match command {
        RecordsCommand::CreateGrant(it) if it.clip.is_some() => {
            Some(view(*it.evidence.first()?, GrantScope::View, None, Some(CLIP_INDEX)))
        }
        _ => of_command(command, expected_revision),
    }
}

/// Returns the field of a command that takes the most space, to name it if the command is too large.
#[must_use]
pub fn largest_field(command: &RecordsCommand) -> String {
    let fields = all_fields(command);
    let (mut name, mut value) = ("command", &fields);
    let size = |(_, value): &(&String, &Statement)| value.to_string().len();
    while let Some(largest) = value.as_object().and_then(|it| it.iter().max_by_key(size)) {
        (name, value) = (largest.0, largest.1);
    }
    name.to_owned()
}

/// It has no range, because a view gives the gateway the key of the whole evidence.
#[must_use]
pub fn view(
    evidence: EvidenceId,
    scope: GrantScope,
    grant: Option<&str>,
    purpose: Option<&str>,
) -> Statement {
    json!({
        "command": "view", "evidence": evidence, "scope": scope, "grant": grant, "purpose": purpose,
    })
}

#[must_use]
pub fn create_link(
    evidence: EvidenceId,
    grant: Option<&str>,
    purpose: &str,
    valid_seconds: u32,
) -> Statement {
    json!({
        "command": "create_link", "evidence": evidence, "grant": grant,
        "purpose": purpose, "valid_seconds": valid_seconds,
    })
}

#[must_use]
pub fn sign_in() -> Statement {
    json!({ "command": "sign_in" })
}

#[must_use]
pub fn abort_upload(evidence: EvidenceId) -> Statement {
    json!({ "command": "abort_upload", "evidence": evidence })
}

/// For an uploader, who has the evidence ID only from a gateway: it also names the content.
#[must_use]
pub fn read_back(evidence: EvidenceId, blake3: Blake3Hash) -> Statement {
    let mut statement = view(evidence, GrantScope::View, None, Some(READ_BACK));
    statement["blake3"] = blake3.to_string().into();
    statement
}

/// For the same reason, this also names the upload.
#[must_use]
pub fn abort_own_upload(evidence: EvidenceId, upload_key: UploadKey) -> Statement {
    let mut statement = abort_upload(evidence);
    statement["upload_key"] = upload_key.to_string().into();
    statement
}

/// Returns what the recovery key signs to register the key of an administrator.
#[must_use]
pub fn key_recovery(audience: &str, holder: &str, key: &str) -> Vec<u8> {
    format!("custos key recovery\n{audience}\n{holder}\n{key}\n").into_bytes()
}
