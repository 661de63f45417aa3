//! Accounts: signing in to the console with a passkey, or with a password and a code (ADR 52).
//!
//! A gateway passes on what a browser has sent, and the ledger decides who that is. Each proof signs
//! a [challenge](Purpose::challenge) that names the key of the browser, and is accepted once.

pub mod passkey;
pub mod totp;

use std::fmt;

pub use custos_core::accounts::invitation_url;
use custos_core::{Sha256Hash, Timestamp, TokenId, accounts::AccountStatus, records::Person};
use sha2::{Digest, Sha256};

use crate::tokens::SESSION_KEY_BYTES;

/// The unit that the first administrator gets if the directory has none.
pub const FIRST_UNIT: &str = "agency";
/// Names the password in [`CredentialChange::Remove`].
pub const PASSWORD: &str = "password";

/// Returns what the ledger stores of the secret of an invitation.
#[must_use]
pub fn invitation_id(secret: &str) -> Sha256Hash {
    Sha256Hash(Sha256::digest(secret).into())
}

/// Stands for a typed user name in a command, because people also type passwords into that field.
#[must_use]
pub fn name_tag(name: &str) -> u64 {
    let hash = Sha256::new_with_prefix("custos name\n").chain_update(name).finalize();
    u64::from_be_bytes(*hash.first_chunk().expect("a digest has 32 bytes"))
}

/// What a challenge is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// To create a passkey.
    Register = 1,
    /// To start a session.
    SignIn = 2,
    /// To change the credentials.
    Change = 3,
}

impl Purpose {
    /// Returns what a credential signs for the browser with `key`. `audience` is that of signatures.
    #[must_use]
    pub fn challenge(
        self,
        audience: &str,
        key: &[u8; SESSION_KEY_BYTES],
        time: Timestamp,
    ) -> [u8; 32] {
        let hash = Sha256::new_with_prefix("custos challenge\n").chain_update([self as u8]);
        let hash = hash.chain_update(key).chain_update(time.as_millis().to_be_bytes());
        hash.chain_update(audience).finalize().into()
    }
}

/// The browser from which a request comes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Browser {
    /// The session that it gets, or that it has when it changes credentials.
    pub session: TokenId,
    /// Its public key.
    pub key: [u8; SESSION_KEY_BYTES],
    /// The time of its challenges.
    pub challenged_at: Timestamp,
    /// Its network address, as the gateway states it.
    pub address: String,
}

/// What a browser requests.
#[derive(Clone, PartialEq, Eq)]
pub enum AccountCommand {
    /// Its outcome has the pending change, if the account needs approval. Otherwise a session starts.
    Enrol(Enrol),
    /// Starts a session.
    Authenticate(Authenticate),
    /// The actor is the owner of the session.
    ChangeCredentials(ChangeCredentials),
}

impl AccountCommand {
    /// Returns its name in the custody log.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Enrol(_) => "enrol",
            Self::Authenticate(_) => "sign_in",
            Self::ChangeCredentials(_) => "change_credentials",
        }
    }
}

/// Leaves out the secrets.
impl fmt::Debug for AccountCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Uses an invitation up.
#[derive(Clone, PartialEq, Eq)]
pub struct Enrol {
    /// The secret of the link. Its hash is not enough, because the custody log has it.
    pub secret: String,
    /// The ID that the first administrator chooses.
    pub name: String,
    /// The display name that the first administrator chooses.
    pub title: Option<String>,
    /// The first credential of the account.
    pub credential: NewCredential,
}

/// Signs in.
#[derive(Clone, PartialEq, Eq)]
pub struct Authenticate {
    /// For [`Purpose::SignIn`].
    pub proof: Proof,
}

/// Changes the actor's own credentials, and ends the other sessions.
#[derive(Clone, PartialEq, Eq)]
pub struct ChangeCredentials {
    /// For [`Purpose::Change`], because a session can have been left open.
    pub proof: Proof,
    /// What changes.
    pub change: CredentialChange,
}

/// A credential to enrol.
#[derive(Clone, PartialEq, Eq)]
pub enum NewCredential {
    /// A passkey.
    Passkey(NewPasskey),
    /// A password with an authenticator app.
    Password(NewPassword),
}

/// A change of credentials.
#[derive(Clone, PartialEq, Eq)]
pub enum CredentialChange {
    /// Adds a passkey.
    AddPasskey(NewPasskey),
    /// Adds or replaces the password.
    SetPassword(NewPassword),
    /// Removes the passkey with this ID, or the [`PASSWORD`].
    Remove(String),
}

/// A passkey that was created for [`Purpose::Register`].
#[derive(Clone, PartialEq, Eq)]
pub struct NewPasskey {
    /// Scheme, host and port of the page.
    pub origin: String,
    /// A `RegistrationResponseJSON` of WebAuthn.
    pub response: String,
}

/// A password with an authenticator app.
#[derive(Clone, PartialEq, Eq)]
pub struct NewPassword {
    /// The public part of the Ed25519 key that a gateway derives from the password.
    pub verifier: [u8; 32],
    /// `None` keeps the current one.
    pub totp_secret: Option<totp::Secret>,
    /// Shows that the app has the new secret.
    pub code: String,
}

/// Shows that somebody has a credential.
#[derive(Clone, PartialEq, Eq)]
pub enum Proof {
    /// An `AuthenticationResponseJSON` of WebAuthn.
    Passkey(String),
    /// A password and a code.
    Password(PasswordProof),
}

/// Shows that somebody knows a password and has the authenticator app.
#[derive(Clone, PartialEq, Eq)]
pub struct PasswordProof {
    /// See [`name_tag`].
    pub person: u64,
    /// Of the challenge, by the key that follows from the password.
    pub signature: [u8; 64],
    /// From the app.
    pub code: String,
}

/// Requests for whom an invitation is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetInvitation {
    /// See [`invitation_id`].
    pub id: Sha256Hash,
    /// The clock of the caller.
    pub now: Timestamp,
}

/// The response to [`GetInvitation`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invited {
    /// Whether it can be used.
    pub is_open: bool,
    /// `None` for the first administrator.
    pub person: Option<Person>,
}

/// Requests accounts and invitations, in the order of the names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListAccounts {
    /// Only that of the reader. Readers other than administrators never get more.
    pub own: bool,
    /// Only those of these people, in one page. Empty for all.
    pub names: Vec<String>,
    /// Only those of people who were invited, and are not in the directory yet.
    pub invited: bool,
    /// The end of the previous page.
    pub after: Option<String>,
    /// 0 for the default.
    pub limit: usize,
}

/// The response to [`ListAccounts`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AccountPage {
    /// It can be empty although there is a next page.
    pub accounts: Vec<AccountStatus>,
    /// Where the next page begins.
    pub next: Option<String>,
}
