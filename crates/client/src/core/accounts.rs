//! What administrators and holders see of invitations and accounts. It has no secrets.

use serde::Serialize;

use crate::core::{Timestamp, records::Person};

/// A person who has an account of the console, or an invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AccountStatus {
    /// As invited, if the directory does not have the person yet.
    pub person: Person,
    /// Present if the person can sign in. Revoking this key ends the account.
    pub key: Option<String>,
    pub passkeys: Vec<PasskeyStatus>,
    pub has_password: bool,
    /// Present while an invitation is open.
    pub invited_until: Option<Timestamp>,
    /// The pending change that confirms an enrolment.
    pub change: Option<String>,
    /// Recent wrong passwords or codes in a row.
    pub failures: u32,
}

/// A passkey of an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PasskeyStatus {
    /// The credential ID of WebAuthn, in Base64url.
    pub id: String,
    /// The address of the console at which it works.
    pub origin: String,
    pub added_at: Timestamp,
    pub used_at: Timestamp,
}

/// Returns the link of an invitation. Browsers do not send the fragment, so it is in no proxy's log.
#[must_use]
pub fn invitation_url(console_url: &str, secret: &str) -> String {
    format!("{console_url}/invitation#{secret}")
}
