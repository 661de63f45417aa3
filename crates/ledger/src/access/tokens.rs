//! Tokens: sign-in links, sessions of browsers, and links for playback (ADR 22).
//!
//! The holder of a token has a random secret. The ledger stores only its hash, the ID, so that its
//! state and its backups open nothing.

use custos_core::{
    Actor, EvidenceId, LogIndex, Timestamp, TokenId, ViewSession,
    derived::Derivatives,
    records::{ByteRange, Grant},
};
use sha2::{Digest, Sha256};

pub use crate::access::permissions::Permission;
use crate::accounts::{AccountCommand, Browser};

/// Longest validity of a session and of a sign-in link: 12 hours.
pub const SESSION_SECONDS_MAX: u32 = 12 * 3600;
/// A session ends if it is not renewed for this long: 30 minutes.
pub const SESSION_IDLE_SECONDS: u32 = 30 * 60;
/// Validity of a link that is not for an external party, unless its request has one: 1 hour.
pub const LINK_SECONDS_DEFAULT: u32 = 3600;
/// Longest validity of such a link: 24 hours.
pub const LINK_SECONDS_MAX: u32 = 24 * 3600;
/// This many wrong codes revoke a link.
pub const WRONG_CODES_MAX: u32 = 10;
/// A visitor who has entered the code of a link can watch for this long: 12 hours.
pub const ADMISSION_SECONDS: u32 = 12 * 3600;
/// Length of an uncompressed P-256 public key.
pub const SESSION_KEY_BYTES: usize = 65;

/// Returns the ID of a secret.
#[must_use]
pub fn id_of(secret: &str) -> TokenId {
    TokenId(*Sha256::digest(secret).first_chunk().expect("a digest has 32 bytes"))
}

/// Returns the key of a session as a `SubjectPublicKeyInfo` (RFC 5480).
#[must_use]
pub fn public_key_info(key: &[u8; SESSION_KEY_BYTES]) -> Vec<u8> {
    const P256: &[u8] = b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\
                          \x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00";
    [P256, key].concat()
}

/// A token, and what it permits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Token {
    /// Hash of the secret.
    pub id: TokenId,
    /// The holder acts with the current permissions of this actor.
    pub owner: Actor,
    /// Exclusive.
    pub expires_at: Timestamp,
    /// What it permits.
    pub kind: TokenKind,
}

/// What a token permits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TokenKind {
    /// To start one session.
    SignInLink(SignInLink),
    /// To use the console.
    Session(Session),
    /// To stream evidence.
    Link(Link),
}

/// A link that starts one session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignInLink {}

/// The session of a browser.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    /// Public key of the browser. Gateways accept only requests that prove its possession.
    pub key: [u8; SESSION_KEY_BYTES],
    /// Time of the last renewal.
    pub active_at: Timestamp,
}

/// A link for playback.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// What it streams, and for whom.
    pub target: LinkTarget,
    /// Custody log entry of the last view. A link with a code has none until the code is entered.
    pub log_index: Option<LogIndex>,
    /// Failed attempts to open it.
    pub wrong_codes: u32,
    /// Players repeat their requests, so gateways do not submit this code again.
    pub last_wrong_code: Option<TokenId>,
    /// The last visitors who have entered its code, newest first.
    pub admissions: Vec<Admission>,
}

/// A visitor has entered the code of a link, and the custody log has that view.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Admission {
    /// See [`Visitor::id`].
    pub visitor: TokenId,
    /// Time of the view.
    pub at: Timestamp,
}

/// The browser or player that sends the code of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Visitor {
    /// Hash of what its requests have in common.
    pub id: TokenId,
    /// Its IP address, for the custody log.
    pub address: String,
    /// This is a new view even if the link admits the visitor already.
    pub starts_over: bool,
}

impl Link {
    /// Whether a request of a visitor belongs to a recorded view. Cluster time can have been set back.
    #[must_use]
    pub fn admits(&self, visitor: &Visitor, now: Timestamp) -> bool {
        let is_recent = |at: Timestamp| {
            at.as_millis().abs_diff(now.as_millis()) / 1000 < u64::from(ADMISSION_SECONDS)
        };
        !visitor.starts_over
            && self.admissions.iter().any(|it| it.visitor == visitor.id && is_recent(it.at))
    }

    /// Whether it no longer works because of wrong codes. It remains, so that its owner learns this.
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.wrong_codes >= WRONG_CODES_MAX
    }
}

/// What a link is bound to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkTarget {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// `None` for all that the grant allows, or else the whole evidence.
    pub range: Option<ByteRange>,
    /// Recorded in the custody log.
    pub purpose: String,
    /// The grant that permits the view.
    pub grant: Option<String>,
    /// Requests must have this session.
    pub session: Option<TokenId>,
    /// Requests must have the code with this hash. Required for external parties.
    pub code: Option<TokenId>,
}

macro_rules! token_commands {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident: $kind:ty,)+ })+) => {
        /// A command on tokens.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum TokenCommand { $($(#[$doc])* $name($name)),+ }

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq)]
            pub struct $name { $($(#[$field_doc])* pub $field: $kind),+ }

            impl From<$name> for crate::Command {
                fn from(command: $name) -> Self {
                    Self::Token(TokenCommand::$name(command))
                }
            }
        )+
    };
}

token_commands! {
    /// Creates a sign-in link of the actor.
    CreateSignInLink {
        /// ID of the new link.
        id: TokenId,
        /// 1 to [`SESSION_SECONDS_MAX`].
        valid_seconds: u32,
    }

    /// Replaces a sign-in link of the actor with a session.
    SignIn {
        /// ID of the sign-in link.
        link: TokenId,
        /// ID of the new session.
        session: TokenId,
        /// Public key of the browser.
        key: [u8; SESSION_KEY_BYTES],
    }

    /// Starts a session of the actor with the token of a provider of single sign-on.
    SignOn {
        /// Its `nonce` must be that of `key`.
        id_token: String,
        /// ID of the new session.
        session: TokenId,
        /// Public key of the browser.
        key: [u8; SESSION_KEY_BYTES],
    }

    /// Ends all sessions of the person who has signed out at the provider.
    EndSignOn {
        /// Names the account.
        logout_token: String,
    }

    /// Enrols, signs in with a credential, or changes credentials. Needs protocol 2.
    Account {
        /// Where the request comes from.
        browser: Browser,
        /// The request.
        command: Box<AccountCommand>,
    }

    /// Records that a session is in use.
    RenewSession {
        /// Session ID.
        session: TokenId,
    }

    /// Ends a session, and with it the links that need it.
    SignOut {
        /// `None` for all sessions and sign-in links of the actor.
        session: Option<TokenId>,
    }

    /// Creates a link for playback. Without a code, this is the view.
    CreateLink {
        /// ID of the new link.
        id: TokenId,
        /// What it is bound to.
        target: LinkTarget,
        /// 0 for the default.
        valid_seconds: u32,
    }

    /// Enters the view of a link with a code in the custody log, or else the wrong code.
    OpenLink {
        /// Link ID.
        link: TokenId,
        /// Hash of the entered code.
        code: TokenId,
        /// Needs protocol 3. Without it, only the first correct code is a view.
        visitor: Option<Visitor>,
    }

    /// Revokes a link for playback.
    RevokeLink {
        /// Link ID.
        link: TokenId,
    }
}

/// Requests what a secret permits now. It is rejected if the token is not valid, or if its owner
/// no longer has the access. The ID is not enough, because it is in the custody log.
#[derive(Clone, PartialEq, Eq)]
pub struct GetToken {
    /// The secret.
    pub secret: String,
    /// The clock of the caller. It counts only between two commands that advance cluster time.
    pub now: Timestamp,
}

impl std::fmt::Debug for GetToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "GetToken({})", id_of(&self.secret))
    }
}

/// What a token permits now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenAccess {
    /// The token.
    pub token: Token,
    /// The session that a link needs.
    pub session: Option<Token>,
    /// The grant of a link.
    pub grant: Option<Grant>,
    /// The data key, if the custody log has the view of a link.
    /// It is empty if the policy delivers only a viewing copy.
    pub view: Option<ViewSession>,
    /// The derived files and their jobs, if that view is of a whole original.
    pub derivatives: Option<Derivatives>,
    /// The keys of its viewing copy and its sprite.
    pub derived: Vec<ViewSession>,
}

/// Requests the reader's links for playback that need no session and have not expired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListLinks;

/// Requests the permissions of the reader for the records of a unit, or for one evidence item.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct GetPermissions {
    /// `None` for those that the reader has in any unit.
    pub org_unit: Option<String>,
    /// Replaces `org_unit`.
    pub evidence_id: Option<EvidenceId>,
}
