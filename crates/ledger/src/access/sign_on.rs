//! Verifies the tokens of an OpenID Connect provider (ADR 30). The ledger does this itself, so that a
//! gateway cannot invent a session.

mod advice;

use custos_core::{
    Rejection, RejectionCode, RejectionDetail, Role, Rule, Timestamp, records::SignOnPolicy,
};
use custos_verify::jws::{Algorithm, Jws, PublicKey, decode};
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::tokens::SESSION_KEY_BYTES;

/// Longest token.
pub const TOKEN_BYTES_MAX: usize = 16 << 10;
/// Most keys of a provider that are used.
pub const KEYS_MAX: usize = 32;
/// A token must be used this soon. The clock of the provider can be ahead by as much.
const AGE_SECONDS_MAX: u64 = 600;
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// Requests the [`SignOnState`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetSignOn;

/// What the ledger knows about single sign-on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SignOnState {
    /// `None` without single sign-on.
    pub policy: Option<SignOnPolicy>,
    /// `None` until the leader has reached the provider of the policy.
    pub provider: Option<Provider>,
}

/// What a provider has published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Provider {
    /// Its URL.
    pub issuer: String,
    /// Where browsers sign in.
    pub authorization_endpoint: String,
    /// Where gateways exchange a code for a token.
    pub token_endpoint: String,
    /// The keys with which it signs.
    pub keys: Vec<ProviderKey>,
}

/// A JSON Web Key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProviderKey {
    /// Its `kid`.
    pub id: String,
    /// `RS256`, `ES256` or `EdDSA`.
    pub algorithm: String,
    /// The modulus, the uncompressed point, or the key.
    pub public: Vec<u8>,
    /// Only for RSA.
    pub exponent: Vec<u8>,
}

/// A token with a valid signature, issuer, audience and time.
#[derive(Debug)]
pub struct Claims<'a> {
    policy: &'a SignOnPolicy,
    claims: Value,
    /// SHA-256 of header and payload.
    pub(crate) id: [u8; 32],
}

/// Returns whether a URL has TLS, or stays on this machine.
#[must_use]
pub fn is_secure(url: &str) -> bool {
    let is_local = |rest: &str| {
        let authority = rest.split('/').next().unwrap_or_default();
        let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
        matches!(host, "localhost" | "127.0.0.1") && port.parse::<u16>().is_ok()
    };
    url.len() <= 512
        && url.bytes().all(|it| it.is_ascii_graphic())
        && (url.starts_with("https://") || url.strip_prefix("http://").is_some_and(is_local))
}

/// Returns the `nonce` that binds an ID token to the key of one browser.
#[must_use]
pub fn nonce(key: &[u8; SESSION_KEY_BYTES]) -> String {
    BASE64URL_NOPAD.encode(&Sha256::digest(key))
}

pub(crate) fn rejected(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionCode::PermissionDenied, Rule::R26, "token", reason)
}

fn ensure(holds: bool, reason: &str) -> Result<(), Rejection> {
    if holds { Ok(()) } else { Err(rejected(reason)) }
}

/// Returns the texts of a claim that is one text or a list.
fn texts(claim: &Value) -> Vec<&str> {
    let list = claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice);
    list.iter().filter_map(Value::as_str).collect()
}

impl ProviderKey {
    /// Returns the keys of a JSON Web Key Set that can sign tokens.
    #[must_use]
    pub fn all_in(set: &Value) -> Vec<Self> {
        let listed = set["keys"].as_array().into_iter().flatten();
        let mut keys: Vec<_> = listed.filter_map(Self::of).take(KEYS_MAX).collect();
        keys.sort();
        keys
    }

    fn of(key: &Value) -> Option<Self> {
        let bytes = |name| decode(key[name].as_str()?);
        let (algorithm, public, exponent) = match (key["kty"].as_str()?, key["crv"].as_str()) {
            ("RSA", _) => {
                let modulus = bytes("n")?.into_iter().skip_while(|it| *it == 0).collect();
                ("RS256", modulus, bytes("e")?)
            }
            ("EC", Some("P-256")) => {
                ("ES256", [vec![4], bytes("x")?, bytes("y")?].concat(), vec![])
            }
            ("OKP", Some("Ed25519")) => ("EdDSA", bytes("x")?, vec![]),
            _ => return None,
        };
        let id = key["kid"].as_str().unwrap_or_default().to_owned();
        let found = Self { id, algorithm: algorithm.to_owned(), public, exponent };
        (key["use"] != "enc" && found.is_bounded()).then_some(found)
    }

    pub(crate) fn is_bounded(&self) -> bool {
        let is_short = |text: &str| text.len() <= 256 && !text.contains(char::is_control);
        is_short(&self.id)
            && is_short(&self.algorithm)
            && self.public.len() <= 1024
            && self.exponent.len() <= 8
    }

    fn public_key(&self) -> Option<PublicKey<'_>> {
        match self.algorithm.as_str() {
            "RS256" => Some(PublicKey::Rsa(&self.public, &self.exponent)),
            name @ ("ES256" | "EdDSA") => {
                Some(PublicKey::Encoded(Algorithm::named(name)?, &self.public))
            }
            _ => None,
        }
    }
}

impl SignOnState {
    /// Returns both parts.
    ///
    /// # Errors
    /// If one is missing.
    pub fn ready(&self) -> Result<(&SignOnPolicy, &Provider), Rejection> {
        let reason = match (&self.policy, &self.provider) {
            (Some(policy), Some(provider)) => return Ok((policy, provider)),
            (Some(policy), None) => format!("the ledger has not reached {} yet", policy.issuer),
            (None, _) => "is not in the policy".to_owned(),
        };
        Err(Rejection::new(RejectionCode::InvalidState, Rule::R26, "sign_on", reason))
    }

    /// Checks what ID tokens and logout tokens have in common.
    ///
    /// # Errors
    /// What is wrong with the token.
    pub fn verify(&self, token: &str, now: Timestamp) -> Result<Claims<'_>, Rejection> {
        let (policy, provider) = self.ready()?;
        ensure(token.len() <= TOKEN_BYTES_MAX, "is longer than 16 KiB")?;
        let malformed = || rejected("is not a signed JSON Web Token");
        let jws = Jws::parse(token).filter(Jws::signature_decodes).ok_or_else(malformed)?;
        let (header, claims) = (&jws.header, jws.payload().ok_or_else(malformed)?);
        let is_named = |key: &&ProviderKey| {
            header["alg"] == key.algorithm && header.get("kid").is_none_or(|id| *id == key.id)
        };
        let mut keys = provider.keys.iter().filter(is_named).filter_map(ProviderKey::public_key);
        ensure(
            keys.any(|key| jws.is_signed_by(key)),
            "is not signed with RS256, ES256 or EdDSA by a key of the provider; a new key is known \
             within 15 seconds",
        )?;
        ensure(header.get("crit").is_none(), "has the header `crit`")?;
        ensure(claims["iss"] == policy.issuer, "is of another issuer")?;
        let audience = texts(&claims["aud"]);
        let is_ours = audience.contains(&policy.client_id.as_str())
            && claims.get("azp").map_or(audience.len() == 1, |it| *it == policy.client_id);
        ensure(is_ours, "is for another client")?;
        let now = now.as_millis() / 1000;
        let is_current = claims["iat"]
            .as_i64()
            .is_some_and(|it| it.abs_diff(now) <= AGE_SECONDS_MAX)
            && claims["nbf"].as_i64().is_none_or(|it| it <= now + AGE_SECONDS_MAX.cast_signed())
            && claims.get("exp").is_none_or(|it| it.as_i64() > Some(now));
        ensure(is_current, "has expired, or the clock of the provider is wrong")?;
        ensure(claims["sub"].is_string(), "lacks the claim `sub`")?;
        Ok(Claims { policy, claims, id: jws.id() })
    }
}

impl Claims<'_> {
    /// Returns the ID of the person that an ID token for this browser names.
    ///
    /// # Errors
    /// If it is not such a token.
    pub fn person(&self, key: &[u8; SESSION_KEY_BYTES]) -> Result<&str, Rejection> {
        ensure(self.claims["nonce"] == nonce(key), "is for another browser")?;
        ensure(self.claims["exp"].is_i64(), "lacks the claim `exp`")?;
        ensure(self.claims["events"][LOGOUT_EVENT].is_null(), "is a logout token")?;
        let name = &self.policy.name_claim;
        self.claims[name].as_str().ok_or_else(|| rejected(format!("lacks the claim `{name}`")))
    }

    /// Checks that a group of the person is mapped to a role.
    pub(crate) fn check_role(&self, role: Role) -> Result<(), Rejection> {
        let SignOnPolicy { role_claim, roles, .. } = self.policy;
        let groups = texts(&self.claims[role_claim]);
        if roles.iter().any(|it| it.role == role && groups.contains(&&*it.group)) {
            return Ok(());
        }
        let reason = format!("has no group in `{role_claim}` that the policy maps to {role}");
        Err(Rejection::detailed(RejectionDetail::GroupNotMapped, Rule::R26, "token", reason))
    }

    /// Checks that it is a logout token (OpenID Connect Back-Channel Logout 1.0).
    ///
    /// # Errors
    /// If it is not.
    pub fn check_logout(&self) -> Result<(), Rejection> {
        let has_event = self.claims["events"][LOGOUT_EVENT].is_object();
        ensure(has_event && self.claims.get("nonce").is_none(), "is not a logout token")
    }

    /// Seconds since 1970.
    pub(crate) fn issued_at(&self) -> u64 {
        self.claims["iat"].as_u64().unwrap_or_default()
    }

    /// Identifies the account at the provider.
    pub(crate) fn account(&self) -> [u8; 32] {
        Sha256::digest(format!("{} {}", self.policy.issuer, self.claims["sub"])).into()
    }
}
