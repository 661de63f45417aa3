//! Makes this machine a station: its key, its certificate and the configuration of its agent.

use std::{
    fs,
    path::{self, Path, PathBuf},
};

use custos_authority::{JoinCode, StationAnswer};
use custos_core::ErrorKind;
use custos_fsutil::{
    Readers, create_directory, portable::create_private_directory, write_atomically,
};
use custos_gateway_client::{Client, ClientConfig};
use rcgen::KeyPair;
use serde::Serialize;
use toml::Value;

use crate::{
    Config, StationError,
    config::read_text,
    places,
    renewal::{self, ANSWER_BYTES_MAX, refused},
};

const AUTHORITIES: &str = "tls/ca.pem";
const CERTIFICATE: &str = "tls/station.pem";
const KEY: &str = "tls/station.key.pem";
/// Has the public key of the code with which [`KEY`] was registered.
const USED_CODE: &str = "tls/used-code";

/// How a station joins.
#[derive(Debug)]
pub struct JoinOptions {
    /// Address of the console, without a slash at the end.
    pub console: String,
    /// The code from an administrator.
    pub code: JoinCode,
    /// For the configuration. Any other than that of the service also gets the state of the agent.
    pub dir: PathBuf,
    /// Folders to upload from.
    pub folders: Vec<PathBuf>,
    /// Patterns of the devices of cameras.
    pub devices: Vec<String>,
}

/// A station that has reached a gateway with its new certificate.
#[derive(Debug, Serialize)]
pub struct Joined {
    /// Its name.
    pub station: String,
    /// The file with its gateways and its identity.
    pub client_config: PathBuf,
    /// The configuration of its agent.
    pub agent_config: PathBuf,
    /// The folders and devices from which the agent uploads.
    pub sources: Vec<PathBuf>,
    /// Whether the agent deletes the files that are stored.
    pub deletes: bool,
}

/// Joins a cluster. On this machine, it can be repeated with the same code. It keeps the settings of
/// an existing agent.
///
/// # Errors
/// The server is not that of the code or rejects it, or a file cannot be written.
pub async fn join(options: &JoinOptions) -> Result<Joined, StationError> {
    let JoinOptions { console, code, .. } = options;
    let dir = path::absolute(&options.dir).map_err(|it| StationError::config(&options.dir, it))?;
    let (agent_config, client_config) =
        (dir.join(places::AGENT_FILE), dir.join(places::CLIENT_FILE));
    let settings = agent_settings(options, &agent_config)?;
    let agent = Config::parse(&agent_config, &settings)
        .map_err(|it| StationError::config(&agent_config, it))?;
    let authorities = fetch_authorities(console, code).await?;
    check_replaceable(&client_config, code)?;
    if cfg!(windows) {
        // Otherwise every user could read the folder or, in most places, change it.
        dir.parent().map(create_directory).transpose().map_err(unwritable(&dir))?;
        create_private_directory(&dir).map_err(unwritable(&dir))?;
    }
    let new_folders = agent.folders.iter().map(|it| &it.path).filter(|_| !agent_config.exists());
    for folder in [&dir.join("tls")].into_iter().chain(new_folders) {
        create_directory(folder).map_err(unwritable(folder))?;
    }

    // The key is durable before it uses the code up, and replaces an earlier one only when it works.
    let new_key = dir.join(format!("tls/joining-{:.16}.key.pem", code.key()));
    if read_text(&dir.join(USED_CODE)).is_ok_and(|it| it == code.key()) {
        write(&new_key, &read_text(&dir.join(KEY))?, Readers::OwnerOnly)?;
    } else if !new_key.exists() {
        let key = KeyPair::generate().map_err(|it| StationError::config(&new_key, it))?;
        write(&new_key, &key.serialize_pem(), Readers::OwnerOnly)?;
    }
    let key = read_text(&new_key)?;
    let mut request =
        renewal::request_for(&key).map_err(|it| StationError::config(&new_key, it))?;
    let fingerprint = request.fingerprint().map_err(|it| StationError::config(&new_key, it))?;
    request.proof = Some(code.prove(fingerprint));
    let StationAnswer { station, certificate, addresses } =
        renewal::ask(console, authorities.as_bytes(), &request).await?;
    let client = Client::connect(&ClientConfig {
        endpoint: addresses.gateways.join(","),
        ca_pem: authorities.clone().into_bytes(),
        certificate_pem: certificate.clone().into_bytes(),
        key_pem: key.clone().into_bytes(),
    })?;
    client.signed_checkpoint().await.map_err(StationError::NotConnected)?;

    let client = format!(
        "endpoint = {}\nca = {AUTHORITIES:?}\ncertificate = {CERTIFICATE:?}\nkey = {KEY:?}\n",
        Value::from(addresses.gateways)
    );
    write(&dir.join(KEY), &key, Readers::OwnerOnly)?;
    write(&dir.join(CERTIFICATE), &certificate, Readers::Everyone)?;
    write(&dir.join(AUTHORITIES), &authorities, Readers::Everyone)?;
    write(&client_config, &client, Readers::Everyone)?;
    write(&agent_config, &settings, Readers::OwnerOnly)?;
    write(&dir.join(USED_CODE), &code.key(), Readers::Everyone)?;
    fs::remove_file(&new_key).map_err(StationError::file(&new_key))?;
    let folders = agent.folders.into_iter().map(|it| (it.path, it.delete));
    let (sources, deletions): (_, Vec<_>) =
        folders.chain(agent.disks.into_iter().map(|it| (it.devices, it.delete))).unzip();
    let deletes = deletions.iter().any(|it| it.unwrap_or(agent.delete));
    Ok(Joined { station, client_config, agent_config, sources, deletes })
}

async fn fetch_authorities(console: &str, code: &JoinCode) -> Result<String, StationError> {
    let url = format!("{console}/stations/authority");
    let pem = custos_transport::get_unverified(&url, ANSWER_BYTES_MAX).await.map_err(|error| {
        let reason = format!("{}; check that this is the address of the console", error.reason);
        refused(console, ErrorKind::Unavailable, reason)
    })?;
    code.verified_authorities(&String::from_utf8_lossy(&pem)).ok_or_else(|| {
        let reason = "this is not the server that the code was made for; the code was not sent";
        refused(console, ErrorKind::Integrity, reason)
    })
}

/// The journal of an agent says which files are stored, and that holds only for its own cluster.
fn check_replaceable(client_config: &Path, code: &JoinCode) -> Result<(), StationError> {
    match ClientConfig::load(client_config) {
        Ok(it) if code.verified_authorities(&String::from_utf8_lossy(&it.ca_pem)).is_none() => {
            let reason = "trusts another authority than the code; to change the cluster, first move \
                          this file and the state directory of the agent away";
            Err(StationError::config(client_config, reason))
        }
        _ => Ok(()),
    }
}

/// Returns the text of the agent's configuration, with the sources and the renewal that it lacks.
fn agent_settings(options: &JoinOptions, path: &Path) -> Result<String, StationError> {
    let is_service = path.parent() == Some(&places::config_dir());
    let mut text = match path.exists() {
        true => read_text(path)?,
        false => format!(
            "# Configuration of a station agent. docs/reference/station.md explains every key.\n{}\n\
             # Delete a file when its signed receipt is verified and its content was read back.\n\
             delete = false\n",
            if is_service { "" } else { "state = \"state\"\n" }
        ),
    };
    let before = Config::parse(path, &text).map_err(|it| StationError::config(path, it))?;
    let mut folders = options.folders.clone();
    if !before.has_sources() && folders.is_empty() && options.devices.is_empty() {
        folders.push(if is_service { places::inbox() } else { path.with_file_name("inbox") });
    }
    for folder in folders {
        let folder = path::absolute(&folder).map_err(|it| StationError::config(&folder, it))?;
        let name = folder.to_str().ok_or_else(|| StationError::config(&folder, "is not UTF-8"))?;
        if before.folders.iter().all(|it| it.path != folder) {
            text += &format!("\n[[folder]]\npath = {}\n", Value::from(name));
        }
    }
    for devices in &options.devices {
        if before.disks.iter().all(|it| it.devices != Path::new(devices)) {
            text += &format!("\n[[disk]]\ndevices = {}\n", Value::from(devices.as_str()));
        }
    }
    if before.renewal.is_none() {
        let consoles = Value::from(vec![options.console.as_str()]);
        text += &format!("\n[renewal]\nconsoles = {consoles}\ncertificate = {CERTIFICATE:?}\n");
    }
    Ok(text)
}

fn write(path: &Path, text: &str, readers: Readers) -> Result<(), StationError> {
    write_atomically(path, text.as_bytes(), readers).map_err(unwritable(path))
}

fn unwritable(path: &Path) -> impl Fn(std::io::Error) -> StationError {
    let root = if cfg!(windows) { "administrator" } else { "root" };
    move |error| match error.kind() {
        std::io::ErrorKind::PermissionDenied => StationError::config(
            path,
            format!("{error}; run this as {root}, or choose another --dir"),
        ),
        _ => StationError::file(path)(error),
    }
}
