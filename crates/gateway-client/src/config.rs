use std::{
    env, io,
    path::{Path, PathBuf},
};

use custos_core::{text, with_causes};
use custos_transport::{Connector, Credentials};
use serde::Deserialize;

use crate::ClientError;

/// Environment variable that names the configuration file.
pub const CONFIG_ENV: &str = "CUSTOS_CONFIG";

/// Address of the server and identity of the client: `client.toml`.
///
/// ```toml
/// endpoint = "https://127.0.0.1:7400"   # or a list of gateways
/// ca = "tls/ca.pem"              # relative to this file
/// certificate = "tls/dev-user.pem"
/// key = "tls/dev-user.key.pem"
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientConfig {
    /// `https://host:port`, or the addresses of several gateways, separated by commas.
    pub endpoint: String,
    /// PEM of the cluster's certificate authority.
    pub ca_pem: Vec<u8>,
    /// PEM of the client's certificate.
    pub certificate_pem: Vec<u8>,
    /// PEM of its private key.
    pub key_pem: Vec<u8>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    #[serde(alias = "endpoints")]
    endpoint: Endpoints,
    ca: PathBuf,
    certificate: PathBuf,
    key: PathBuf,
}

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected an address in quotes, or a list of them")]
enum Endpoints {
    One(String),
    Several(Vec<String>),
}

impl ClientConfig {
    /// Returns a configuration that has no file.
    #[must_use]
    pub fn new(
        endpoint: String,
        ca_pem: Vec<u8>,
        certificate_pem: Vec<u8>,
        key_pem: Vec<u8>,
    ) -> Self {
        Self { endpoint, ca_pem, certificate_pem, key_pem }
    }

    /// Returns the file to read: `explicit`, else `$CUSTOS_CONFIG`, else `custos/client.toml` in
    /// the user's configuration directory.
    #[must_use]
    pub fn locate(explicit: Option<&Path>) -> PathBuf {
        if let Some(path) = explicit {
            return path.to_owned();
        }
        if let Some(path) = env::var_os(CONFIG_ENV).filter(|path| !path.is_empty()) {
            return path.into();
        }
        let base = env::var_os("XDG_CONFIG_HOME")
            .filter(|path| !path.is_empty())
            .map(PathBuf::from)
            .or_else(|| env::var_os("HOME").map(|home| PathBuf::from(home).join(".config")))
            .unwrap_or_default();
        base.join("custos").join("client.toml")
    }

    /// Reads a configuration file and the PEM files that it names.
    ///
    /// # Errors
    /// [`ClientError::Config`]
    pub fn load(path: &Path) -> Result<Self, ClientError> {
        let error = |reason: String| ClientError::Config { path: path.to_owned(), reason };
        let text = read_text(path).map_err(|source| {
            error(format!("{source}; select another with --config FILE or {CONFIG_ENV}"))
        })?;
        let raw: RawConfig = toml::from_str(&text)
            .map_err(|source| error(text::printable::message(&source.to_string())))?;
        let endpoint = match raw.endpoint {
            Endpoints::One(endpoint) => endpoint,
            Endpoints::Several(endpoints) => endpoints.join(","),
        };
        if let Some(other) = split(&endpoint).find(|it| !it.starts_with("https://")) {
            return Err(error(format!("endpoint is {other:?}; must start with https://")));
        }
        let folder = path.parent().unwrap_or(Path::new("."));
        let pem = |field: &str, name: &Path| -> Result<Vec<u8>, ClientError> {
            let file = match (name.strip_prefix("~"), env::home_dir()) {
                (Ok(rest), Some(home)) if !folder.join(name).exists() => home.join(rest),
                _ => folder.join(name),
            };
            let pem = read_pem(&file)
                .map_err(|source| error(format!("{field}: {}: {source}", file.display())))?;
            if !pem.contains("-----BEGIN") {
                return Err(error(format!("{field}: {} is not a PEM file", file.display())));
            }
            Ok(text::tidy(&pem).into_bytes())
        };
        let config = Self {
            ca_pem: pem("ca", &raw.ca)?,
            certificate_pem: pem("certificate", &raw.certificate)?,
            key_pem: pem("key", &raw.key)?,
            endpoint,
        };
        config.connectors().map_err(error)?;
        Ok(config)
    }

    /// Returns the address of each gateway, in the order in which they are tried.
    pub fn endpoints(&self) -> impl Iterator<Item = &str> {
        split(&self.endpoint)
    }

    /// Returns the configuration with the first `count` gateways moved to the end.
    #[must_use]
    pub fn rotated(&self, count: usize) -> Self {
        let mut endpoints: Vec<_> = self.endpoints().collect();
        let count = count % endpoints.len();
        endpoints.rotate_left(count);
        Self { endpoint: endpoints.join(","), ..self.clone() }
    }

    pub(crate) fn connectors(&self) -> Result<Vec<(String, Connector)>, String> {
        let Self { endpoint: all, ca_pem, certificate_pem, key_pem } = self;
        let credentials = Credentials { ca_pem, certificate_pem, key_pem };
        let connector = |endpoint: &str| match Connector::new(endpoint, credentials) {
            Ok(connector) => Ok((endpoint.to_owned(), connector)),
            Err(error) if endpoint == all => Err(with_causes(&*error)),
            Err(error) => Err(format!("{endpoint}: {}", with_causes(&*error))),
        };
        self.endpoints().map(connector).collect()
    }
}

/// Returns at least one item.
fn split(endpoints: &str) -> impl Iterator<Item = &str> {
    endpoints.split(',').map(str::trim)
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let missing = || io::Error::new(io::ErrorKind::NotFound, "No such file or directory");
    custos_fsutil::read_small(path)?.ok_or_else(missing)
}

fn read_text(path: &Path) -> io::Result<String> {
    text::decode(&read(path)?).map_err(io::Error::other)
}

/// The remarks around the blocks of a PEM file can have any encoding.
fn read_pem(path: &Path) -> io::Result<String> {
    let bytes = read(path)?;
    match text::decode(&bytes) {
        Err(text::NotText::UnknownEncoding { .. } | text::NotText::MixedEncodings { .. }) => {
            Ok(String::from_utf8_lossy(&bytes).into_owned())
        }
        decoded => decoded.map_err(io::Error::other),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_pem_file_can_have_remarks_in_another_encoding() {
        let file = tempfile::NamedTempFile::new().expect("created");
        fs::write(&file, b"friendlyName: M\xfcller\n-----BEGIN CERTIFICATE-----\n")
            .expect("written");
        assert!(read_pem(file.path()).expect("read").ends_with("\n-----BEGIN CERTIFICATE-----\n"));
    }

    fn load(text: &str) -> Result<ClientConfig, ClientError> {
        let folder = tempfile::tempdir().expect("temporary folder");
        let path = folder.path().join("client.toml");
        fs::write(&path, text).expect("written");
        let [own, other] = [(); 2]
            .map(|()| rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("made"));
        for (name, pem) in [
            ("ca.pem", own.cert.pem()),
            ("me.pem", own.cert.pem()),
            ("me.key.pem", own.signing_key.serialize_pem()),
            ("other.key.pem", other.signing_key.serialize_pem()),
        ] {
            fs::write(folder.path().join(name), pem).expect("written");
        }
        ClientConfig::load(&path)
    }

    const GOOD: &str = "endpoint = \"https://localhost:1\"\nca = \"ca.pem\"\n\
                        certificate = \"me.pem\"\nkey = \"me.key.pem\"\n";

    #[test]
    fn paths_are_relative_to_the_file() {
        assert_eq!(load(GOOD).expect("loads").endpoint, "https://localhost:1");
    }

    #[test]
    fn several_gateways_are_a_list_or_separated_by_commas() {
        let with = |value| load(&GOOD.replace("\"https://localhost:1\"", value));
        for value in ["['https://a:1', 'https://b:2']", "'https://a:1, https://b:2'"] {
            let config = with(value).expect("loads");
            assert!(config.endpoints().eq(["https://a:1", "https://b:2"]));
            assert_eq!(config.rotated(3).endpoint, "https://b:2,https://a:1");
        }
        for (value, names) in [
            ("[]", "must start with https://"),
            ("7400", "a list"),
            ("['https://a:1', 'b:2']", "b:2"),
            ("['https://a:1', 'https://b:99999']", "https://b:99999: the port"),
        ] {
            let error = with(value).expect_err(value).to_string();
            assert!(error.contains(names), "{error}");
        }
    }

    #[test]
    fn errors_name_the_file_and_the_problem() {
        for (text, names) in [
            ("endpoint = \"htt", "endpoint"),
            (&GOOD.replace("ca = ", "cb = "), "cb"),
            (&GOOD.replace("me.key.pem", "gone.pem"), "gone.pem"),
            (&GOOD.replace("https://", "http://"), "https://"),
            (&GOOD.replace(":1", ":99999"), "port"),
            (&GOOD.replace("me.key.pem", "me.pem"), "`key` has no"),
            (&GOOD.replace("me.key.pem", "other.key.pem"), "not a valid pair"),
        ] {
            let error = load(text).expect_err("invalid").to_string();
            assert!(error.contains("client.toml") && error.contains(names), "{error}");
        }
    }
}
