//! The file that an administrator loads into the controller, and the secrets that it refers to. They
//! stay the same after a restart, because the controller knows only those of its file.

use std::{error::Error, path::Path, sync::Arc};

use custos_fsutil::{Readers, read_small, write_atomically};
use custos_gateway_client::random_upload_key;
use data_encoding::{BASE64, HEXLOWER};
use rustls::{
    ServerConfig,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio_rustls::TlsAcceptor;

use super::{AxisConfig, config::ContainerType, swift::SIGN_IN_PATH, tokens::USER};
use crate::StationError;

pub(super) const NAME: &str = "connection.json";
const SECRETS_NAME: &str = "secrets.json";

pub(super) struct Credentials {
    /// The password of the controller.
    pub(super) key: String,
    pub(super) tls: Option<TlsAcceptor>,
    /// Controllers take their categories from here, in place of their own.
    pub(super) has_categories: bool,
}

#[derive(Serialize, Deserialize)]
struct Secrets {
    key: String,
    container_type: ContainerType,
    /// The name in the certificate.
    host: String,
    certificate_pem: String,
    private_key_pem: String,
    /// Categories were never declared. A file without this field is of an agent that always did.
    #[serde(default)]
    is_without_categories: bool,
}

impl Secrets {
    /// Creates them at the first start, and a new certificate for a new host.
    fn load(path: &Path, config: &AxisConfig) -> Result<Self, Box<dyn Error>> {
        let is_empty = config.categories.is_empty();
        let (key, is_without_categories) = match read_small(path)?
            .map(|it| serde_json::from_slice::<Self>(&it))
            .transpose()?
        {
            Some(earlier) if earlier.container_type != config.container_type => {
                let reason = format!(
                    "axis.container_type was {}, and a controller cannot change it; set it back, or delete this file and connect the controller anew",
                    json!(earlier.container_type)
                );
                return Err(reason.into());
            }
            Some(mut earlier) if earlier.host == config.url.host => {
                if earlier.is_without_categories && !is_empty {
                    earlier.is_without_categories = false;
                    earlier.save(path)?;
                }
                return Ok(earlier);
            }
            Some(earlier) => {
                tracing::warn!(
                    "axis.url has another host; load the new connection file into the controller"
                );
                (earlier.key, earlier.is_without_categories && is_empty)
            }
            None => (HEXLOWER.encode(&random_upload_key().0[..24]), is_empty),
        };
        let made = rcgen::generate_simple_self_signed([config.url.host.clone()])?;
        let secrets = Self {
            key,
            container_type: config.container_type,
            host: config.url.host.clone(),
            certificate_pem: made.cert.pem(),
            private_key_pem: made.signing_key.serialize_pem(),
            is_without_categories,
        };
        secrets.save(path).map(|()| secrets)
    }

    fn save(&self, path: &Path) -> Result<(), Box<dyn Error>> {
        Ok(write_atomically(path, &serde_json::to_vec(self)?, Readers::OwnerOnly)?)
    }

    fn acceptor(&self) -> Result<TlsAcceptor, Box<dyn Error>> {
        let certificate = CertificateDer::from_pem_slice(self.certificate_pem.as_bytes())?;
        let key = PrivateKeyDer::from_pem_slice(self.private_key_pem.as_bytes())?;
        let config = ServerConfig::builder_with_provider(aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(vec![certificate], key)?;
        Ok(Arc::new(config).into())
    }
}

pub(super) fn write(directory: &Path, config: &AxisConfig) -> Result<Credentials, StationError> {
    let path = directory.join(SECRETS_NAME);
    let invalid = |error: Box<dyn Error>| StationError::Config {
        path: path.clone(),
        reason: error.to_string(),
    };
    let secrets = Secrets::load(&path, config).map_err(invalid)?;
    let tls = config.url.has_tls.then(|| secrets.acceptor()).transpose().map_err(invalid)?;
    let mut file = json!({
        "ConnectionFileVersion": "1.0",
        "SiteName": config.site_name(),
        "ApplicationName": "Custos",
        "ApplicationVersion": env!("CARGO_PKG_VERSION"),
        "BlobAPI": "Swift 1.0",
        "AuthenticationTokenURI": [format!("{}{SIGN_IN_PATH}", config.url.text)],
        "BlobAPIUserName": USER,
        "BlobAPIKey": secrets.key,
        "ContainerType": config.container_type,
        "ContentDestinationAsNTPServer": false,
        // A controller cannot turn these two off again.
        "FullStoreAndReadSupport": false,
        "WantEncryption": false,
    });
    if tls.is_some() {
        file["HTTPSCertificate"] = json!([BASE64.encode(secrets.certificate_pem.as_bytes())]);
    }
    let path = directory.join(NAME);
    write_atomically(&path, format!("{file:#}\n").as_bytes(), Readers::OwnerOnly)
        .map_err(StationError::file(&path))?;
    Ok(Credentials { key: secrets.key, tls, has_categories: !secrets.is_without_categories })
}
