//! The signature of a person over a request: a JSON Web Signature (RFC 7515) in compact form, with
//! the public key in its header. `docs/reference/approvals.md` describes it.

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result, ensure,
    jws::{Algorithm, Jws, PublicKey, decode},
    merkle::Hash,
};

/// Longest signature, including its payload.
pub const BYTES_MAX: usize = 24 << 10;
/// A longer request may not fit into a signature, so it can be signed as its [`digest`].
const WHOLE_REQUEST_BYTES_MAX: usize = 12 << 10;
/// How long new signatures are valid.
const VALID_SECONDS: i64 = 3600;
const TYPE: &str = "custos-approval+jwt";

/// What a valid signature says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// SHA-256 of the public key.
    pub key: Hash,
    /// SHA-256 of header and payload. Unlike the signature, nobody else can vary them.
    pub id: Hash,
    /// The origin of the custody log.
    pub audience: String,
    /// Seconds since 1970.
    pub expires: i64,
    /// The request.
    pub request: Value,
}

/// Returns header and payload, to which the signer appends a dot and the signature. `public_key` is
/// a `SubjectPublicKeyInfo`, and `now_ms` is cluster time.
#[must_use]
pub fn signing_input(
    (algorithm, public_key): (&str, &[u8]),
    (audience, now_ms): (&str, i64),
    nonce: [u8; 16],
    request: &Value,
) -> String {
    let header =
        json!({ "alg": algorithm, "typ": TYPE, "spki": BASE64URL_NOPAD.encode(public_key) });
    let (exp, jti) = (now_ms / 1000 + VALID_SECONDS, BASE64URL_NOPAD.encode(&nonce));
    let payload = json!({ "aud": audience, "exp": exp, "jti": jti, "request": request });
    [header, payload].map(|it| BASE64URL_NOPAD.encode(it.to_string().as_bytes())).join(".")
}

/// Returns what can be signed in place of a long request, such as a large policy. A short request
/// has no such form, so that its signature shows what was signed.
#[must_use]
pub fn digest(request: &Value) -> Option<Value> {
    let mut sorted = request.clone();
    sorted.sort_all_objects();
    let text = Some(sorted.to_string()).filter(|it| it.len() > WHOLE_REQUEST_BYTES_MAX)?;
    let hash = HEXLOWER.encode(&Sha256::digest(text));
    Some(json!({ "command": request["command"], "request_sha256": hash }))
}

impl Approval {
    /// Verifies a signature with the key in its header. The caller must check whose key that is.
    ///
    /// # Errors
    /// It is malformed or wrong.
    pub fn verify(text: &str) -> Result<Self> {
        ensure(text.len() <= BYTES_MAX, "is longer than 24 KiB")?;
        let malformed = || Invalid::new("is not a JSON Web Signature in compact form");
        let jws = Jws::parse(text).ok_or_else(malformed)?;
        let header = &jws.header;
        let is_known = header["typ"] == TYPE && header.get("crit").is_none();
        ensure(is_known, format_args!("must have the `typ` {TYPE}, and no `crit`"))?;
        let Some(algorithm) = header["alg"].as_str().and_then(Algorithm::named) else {
            return Err(Invalid::new("must have the `alg` ES256, ES384, EdDSA or RS256"));
        };
        let key = decode(header["spki"].as_str().unwrap_or_default()).ok_or_else(malformed)?;
        ensure(jws.signature_decodes(), malformed())?;
        let is_signed = jws.is_signed_by(PublicKey::Encoded(algorithm, &key));
        ensure(is_signed, "does not verify with the key in `spki`")?;
        let payload = jws.payload().ok_or_else(malformed)?;
        let (Some(audience), Some(expires), true) =
            (payload["aud"].as_str(), payload["exp"].as_i64(), payload["request"].is_object())
        else {
            return Err(Invalid::new("must have the claims `aud`, `exp` and `request`"));
        };
        Ok(Self {
            key: Sha256::digest(key).into(),
            id: jws.id(),
            audience: audience.to_owned(),
            expires,
            request: payload["request"].clone(),
        })
    }
}
