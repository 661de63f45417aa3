//! Services that encrypt the key file: the transit engine of Vault or OpenBao, and AWS KMS.

use std::{env, fmt, fs, str::FromStr, thread, time::Duration};

use aws_config::{BehaviorVersion, Region, timeout::TimeoutConfig};
use aws_sdk_kms::{error::SdkError, primitives::Blob};
use custos_core::{ErrorKind, text, with_causes};
use custos_ledger::sign_on::is_secure;
use custos_transport::{WebClient, aws_http_client};
use data_encoding::BASE64;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::{ServerError, connections::tls};

const RESPONSE_BYTES_MAX: usize = 64 << 10;
const DEADLINE: Duration = Duration::from_secs(30);
/// AWS KMS logs it, and its policies can require it.
const CONTEXT: (&str, &str) = ("custos", "key-file");

type Failure = (ErrorKind, String);

/// A key of a key service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum KeyService {
    /// `engine` is the URL of the transit engine.
    Vault {
        engine: String,
        key: String,
    },
    Aws {
        arn: String,
        region: String,
    },
}

impl FromStr for KeyService {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if let ["arn", _, "kms", region, _, _] = text.split(':').collect::<Vec<_>>()[..]
            && text.bytes().all(|it| it.is_ascii_graphic())
        {
            return Ok(Self::Aws { arn: text.to_owned(), region: region.to_owned() });
        }
        match text.rsplit_once("/keys/").filter(|(_, key)| is_secure(text) && !key.is_empty()) {
            Some((engine, key)) => Ok(Self::Vault { engine: engine.into(), key: key.into() }),
            None => Err("a key service is https://HOST:PORT/v1/transit/keys/NAME or \
                         arn:aws:kms:REGION:ACCOUNT:key/ID"),
        }
    }
}

impl fmt::Display for KeyService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Vault { engine, key } => write!(f, "{engine}/keys/{key}"),
            Self::Aws { arn, .. } => f.write_str(arn),
        }
    }
}

impl KeyService {
    /// Returns one line of text.
    pub(crate) fn encrypt(&self, plain: &[u8]) -> Result<String, ServerError> {
        self.wait_for("encrypt", async || match self {
            Self::Vault { engine, key } => {
                let request = json!({ "plaintext": BASE64.encode(plain) });
                vault(&format!("{engine}/encrypt/{key}"), &request, "ciphertext").await
            }
            Self::Aws { arn, region } => {
                let call = kms(region).await.encrypt().key_id(arn).plaintext(Blob::new(plain));
                let sent = call.encryption_context(CONTEXT.0, CONTEXT.1).send().await;
                let encrypted = sent.map_err(aws_failure)?.ciphertext_blob;
                Ok(BASE64.encode(&encrypted.map(Blob::into_inner).unwrap_or_default()))
            }
        })
    }

    pub(crate) fn decrypt(&self, encrypted: &str) -> Result<Zeroizing<Vec<u8>>, ServerError> {
        let decode = |text: &str| {
            BASE64.decode(text.as_bytes()).map_err(|it| (ErrorKind::Integrity, it.to_string()))
        };
        let plain = self.wait_for("decrypt", async || match self {
            Self::Vault { engine, key } => {
                let request = json!({ "ciphertext": encrypted });
                let plain =
                    vault(&format!("{engine}/decrypt/{key}"), &request, "plaintext").await?;
                decode(&Zeroizing::new(plain))
            }
            Self::Aws { arn, region } => {
                let call = kms(region).await.decrypt().key_id(arn);
                let call = call.ciphertext_blob(Blob::new(decode(encrypted)?));
                let sent = call.encryption_context(CONTEXT.0, CONTEXT.1).send().await;
                Ok(sent.map_err(aws_failure)?.plaintext.map(Blob::into_inner).unwrap_or_default())
            }
        });
        plain.map(Zeroizing::new)
    }

    /// Uses a thread of its own, because key files are read with and without a runtime.
    fn wait_for<T: Send>(
        &self,
        action: &str,
        call: impl AsyncFnOnce() -> Result<T, Failure> + Send,
    ) -> Result<T, ServerError> {
        tls::install_crypto_provider();
        let run = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.map_err(|error| (ErrorKind::Internal, error.to_string()))?.block_on(call())
        };
        let result = thread::scope(|scope| scope.spawn(run).join()).expect("does not panic");
        result.map_err(|(kind, reason)| {
            ServerError::new(kind, format!("cannot {action} the key file with {self}: {reason}"))
        })
    }
}

fn kind_of(status: u16) -> ErrorKind {
    match status {
        400..429 => ErrorKind::PermissionDenied,
        _ => ErrorKind::Unavailable,
    }
}

async fn vault(url: &str, request: &Value, field: &str) -> Result<String, Failure> {
    // The URL is from the key file, which somebody else can have written.
    let trusted = env::var("VAULT_ADDR").map(|it| format!("{}/", it.trim_end_matches('/')));
    if !trusted.is_ok_and(|it| is_secure(&it) && url.starts_with(&it)) {
        let reason = "the token is sent only to VAULT_ADDR; set it if you trust this server";
        return Err((ErrorKind::Invalid, reason.to_owned()));
    }
    // An agent renews the token in the file.
    let token = match env::var("VAULT_TOKEN_FILE") {
        Ok(path) => fs::read(&path)
            .map_err(|error| error.to_string())
            .and_then(|it| text::decode(&Zeroizing::new(it)).map_err(|error| error.to_string()))
            .map_err(|reason| format!("{path}: {reason}")),
        Err(_) => env::var("VAULT_TOKEN").map_err(|_| "set VAULT_TOKEN_FILE or VAULT_TOKEN".into()),
    };
    let token = Zeroizing::new(token.map_err(|reason| (ErrorKind::Invalid, reason))?);
    let headers = [("content-type", "application/json"), ("x-vault-token", token.trim())];
    let web = WebClient::new(RESPONSE_BYTES_MAX);
    let response = web.post_with(url, &headers, request.to_string().into()).await;
    let response = response.map_err(|error| (ErrorKind::Unavailable, error.reason))?;
    let kind = kind_of(response.status);
    let body = response.into_body(url).map_err(|error| (kind, error.reason))?;
    let found: Value = serde_json::from_slice(&body).unwrap_or_default();
    let text = found["data"][field].as_str().filter(|it| !it.contains('\n')).map(str::to_owned);
    text.ok_or_else(|| (ErrorKind::Unavailable, format!("its response has no {field}")))
}

async fn kms(region: &str) -> aws_sdk_kms::Client {
    let timeouts = TimeoutConfig::builder().operation_timeout(DEADLINE).build();
    let loader = aws_config::defaults(BehaviorVersion::latest()).timeout_config(timeouts);
    let loader = loader.http_client(aws_http_client());
    aws_sdk_kms::Client::new(&loader.region(Region::new(region.to_owned())).load().await)
}

fn aws_failure<E: std::error::Error + 'static>(error: SdkError<E>) -> Failure {
    let status = error.raw_response().map(|it| it.status().as_u16());
    (status.map_or(ErrorKind::Unavailable, kind_of), with_causes(&error))
}
