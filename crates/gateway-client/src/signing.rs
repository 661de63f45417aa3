//! Signs requests with the key of the client certificate (`docs/reference/approvals.md`).

use std::time::Duration;

use aws_lc_rs::{
    encoding::AsDer,
    error::Unspecified,
    rand::{self, SystemRandom},
    signature::{
        ECDSA_P256_SHA256_FIXED_SIGNING, ECDSA_P384_SHA384_FIXED_SIGNING, EcdsaKeyPair,
        Ed25519KeyPair, KeyPair, RSA_PKCS1_SHA256, RsaKeyPair,
    },
};
use custos_core::records::{Key, SigningContext};
use custos_verify::approval::{self, signing_input};
use custos_wire::{
    ProtoField, Rpc,
    statement::{METADATA, Statement},
    v1::GetSigningContextRequest,
};
use data_encoding::BASE64URL_NOPAD;
use rustls::pki_types::{PrivateKeyDer, pem::PemObject};
use tokio::{sync::Mutex, time::Instant};
use tonic::metadata::MetadataMap;

use crate::{Client, ClientError};

/// How long the context of a server is reused.
const CONTEXT_VALID_FOR: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct Signer {
    /// `None` for a key that TLS accepts, but the ledger does not.
    key: Option<PrivateKey>,
    context: Mutex<Option<(Instant, SigningContext)>>,
}

#[derive(Debug)]
enum PrivateKey {
    Ecdsa(&'static str, EcdsaKeyPair),
    Ed25519(Ed25519KeyPair),
    Rsa(RsaKeyPair),
}

impl Signer {
    pub(crate) fn new(key_pem: &[u8]) -> Self {
        Self { key: PrivateKey::parse(key_pem), context: Mutex::default() }
    }
}

impl PrivateKey {
    fn parse(pem: &[u8]) -> Option<Self> {
        let der = PrivateKeyDer::from_pem_slice(pem).ok()?;
        let der = der.secret_der();
        let ecdsa = |name, algorithm| {
            EcdsaKeyPair::from_private_key_der(algorithm, der).map(|it| Self::Ecdsa(name, it))
        };
        let parsed = ecdsa("ES256", &ECDSA_P256_SHA256_FIXED_SIGNING)
            .or_else(|_| ecdsa("ES384", &ECDSA_P384_SHA384_FIXED_SIGNING))
            .or_else(|_| Ed25519KeyPair::from_pkcs8_maybe_unchecked(der).map(Self::Ed25519))
            .or_else(|_| RsaKeyPair::from_pkcs8(der).map(Self::Rsa))
            .or_else(|_| RsaKeyPair::from_der(der).map(Self::Rsa));
        parsed.ok()
    }

    /// Returns the name of the algorithm and the `SubjectPublicKeyInfo`.
    fn public(&self) -> Result<(&'static str, Vec<u8>), Unspecified> {
        use aws_lc_rs::encoding::PublicKeyX509Der as Der;
        let (algorithm, der): (_, Der<'_>) = match self {
            Self::Ecdsa(algorithm, key) => (*algorithm, key.public_key().as_der()?),
            Self::Ed25519(key) => ("EdDSA", key.public_key().as_der()?),
            Self::Rsa(key) => ("RS256", key.public_key().as_der()?),
        };
        Ok((algorithm, der.as_ref().to_vec()))
    }

    fn sign(&self, context: &SigningContext, statement: &Statement) -> Result<String, Unspecified> {
        let ((algorithm, public), mut nonce) = (self.public()?, [0; 16]);
        rand::fill(&mut nonce)?;
        let context = (&*context.audience, context.time.as_millis());
        let input = signing_input((algorithm, &public), context, nonce, statement);
        let signature = match self {
            Self::Ecdsa(_, key) => {
                key.sign(&SystemRandom::new(), input.as_bytes())?.as_ref().to_vec()
            }
            Self::Ed25519(key) => key.sign(input.as_bytes()).as_ref().to_vec(),
            Self::Rsa(key) => {
                let mut signature = vec![0; key.public_modulus_len()];
                key.sign(
                    &RSA_PKCS1_SHA256,
                    &SystemRandom::new(),
                    input.as_bytes(),
                    &mut signature,
                )?;
                signature
            }
        };
        Ok(format!("{input}.{}", BASE64URL_NOPAD.encode(&signature)))
    }
}

impl Client {
    /// As [`call`](Self::call), with a signature of `statement`.
    ///
    /// # Errors
    /// Also if the key cannot sign.
    pub async fn call_signed<R: Rpc>(
        &self,
        request: R,
        statement: &Statement,
    ) -> Result<R::Response, ClientError> {
        self.call_at(R::PATH, request, Some(statement)).await
    }

    /// Returns the origin, the time and the mode of the cluster. They can be a minute old.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn signing_context(&self) -> Result<SigningContext, ClientError> {
        let mut known = self.signer.context.lock().await;
        if let Some((_, context)) = known.as_ref().filter(|it| it.0.elapsed() < CONTEXT_VALID_FOR) {
            return Ok(context.clone());
        }
        let context = SigningContext::from_proto(self.call(GetSigningContextRequest {}).await?)?;
        *known = Some((Instant::now(), context.clone()));
        Ok(context)
    }

    /// Returns the metadata with a new signature.
    pub(crate) async fn sign(&self, statement: &Statement) -> Result<MetadataMap, ClientError> {
        let context = self.signing_context().await?;
        let sign = |statement: &Statement| {
            let signature =
                self.signer.key.as_ref().and_then(|it| it.sign(&context, statement).ok());
            signature.ok_or_else(|| self.unsupported_key())
        };
        let mut signature = sign(statement)?;
        if signature.len() > approval::BYTES_MAX
            && let Some(digest) = approval::digest(statement)
        {
            signature = sign(&digest)?;
        }
        let mut metadata = MetadataMap::new();
        metadata.insert(METADATA, signature.try_into().expect("Base64 is ASCII"));
        Ok(metadata)
    }

    fn unsupported_key(&self) -> ClientError {
        let reason = "the key cannot sign; it must be P-256, P-384, Ed25519 or RSA".to_owned();
        ClientError::Untrusted { endpoint: self.endpoint().to_owned(), reason }
    }
}

/// Returns the ID of a key, given as a `SubjectPublicKeyInfo`.
#[must_use]
pub fn key_id(public_key: &[u8]) -> String {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, public_key);
    Key::id_of(digest.as_ref().try_into().expect("SHA-256 gives 32 bytes"))
}

#[cfg(test)]
mod tests {
    use custos_core::{Timestamp, records::ClusterMode};
    use custos_verify::approval::Approval;
    use custos_wire::statement;
    use rcgen::PublicKeyData;

    use super::*;

    #[test]
    fn i8_each_kind_of_key_signs_and_no_changed_signature_verifies() {
        let (time, mode) = (Timestamp::from_millis(0), ClusterMode::Production);
        let context = SigningContext { audience: "log".to_owned(), time, mode };
        for algorithm in [
            &rcgen::PKCS_ECDSA_P256_SHA256,
            &rcgen::PKCS_ECDSA_P384_SHA384,
            &rcgen::PKCS_ED25519,
            &rcgen::PKCS_RSA_SHA256,
        ] {
            let pair = rcgen::KeyPair::generate_for(algorithm).expect("a key");
            let key = PrivateKey::parse(pair.serialize_pem().as_bytes()).expect("supported");
            let signature = key.sign(&context, &statement::sign_in()).expect("signed");
            let approval = Approval::verify(&signature).expect("verifies");
            assert_eq!(Key::id_of(approval.key), key_id(&pair.subject_public_key_info()));
            assert_eq!((approval.request, approval.expires), (statement::sign_in(), 3600));
            for at in 0..signature.len() {
                let mut changed = signature.clone().into_bytes();
                changed[at] ^= 1;
                assert!(Approval::verify(&String::from_utf8_lossy(&changed)).is_err(), "byte {at}");
            }
        }
    }
}
