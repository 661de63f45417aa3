//! All decisions about one server, and the configuration that follows from them.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    path::{Path, PathBuf},
};

use custos_core::ErasureProfile;
use custos_ports::Entropy;
use custos_texts::Language;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::{
    Layout, ServiceKind, invalid,
    machine::{self, Mount},
};
use crate::{
    ServerError,
    adapters::entropy::SystemEntropy,
    alarms::WebhookFormat,
    durable_file::{self, Readers},
};

/// Has the plan of a finished installation, beside its configuration and among the kept keys.
pub(super) const PLAN_FILE: &str = "init.toml";
pub(super) const MAIL_PASSWORD_FILE: &str = "keys/mail-password";
const MAIL_CA_FILE: &str = "tls/mail-ca.pem";
const WEBHOOK_SECRET_FILE: &str = "keys/webhook-secret";

/// The fields have the names of the options. An empty text means that something is not used.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Plan {
    /// Tells the kept keys of this server from those of another.
    pub(super) id: String,
    /// Set until a restore has finished, so that no later run founds a new cluster in its place.
    pub(super) is_restore: bool,
    pub(super) language: Language,
    pub(super) service: Option<ServiceKind>,
    pub(super) host: Vec<String>,
    pub(super) listen: Option<IpAddr>,
    pub(super) port: u16,
    pub(super) console_port: u16,
    pub(super) metrics_port: u16,
    pub(super) name: String,
    pub(super) cluster_name: String,
    pub(super) disk: Vec<PathBuf>,
    pub(super) profile: Option<ErasureProfile>,
    pub(super) data: PathBuf,
    pub(super) backup_to: String,
    pub(super) keep: PathBuf,
    pub(super) mail_to: Vec<String>,
    pub(super) mail_server: String,
    pub(super) mail_from: String,
    pub(super) mail_user: String,
    pub(super) mail_ca: String,
    pub(super) mail_hello_name: String,
    pub(super) mail_legacy_tls: bool,
    pub(super) mail_oauth_url: String,
    pub(super) mail_oauth_client: String,
    pub(super) webhook: String,
    pub(super) webhook_format: Option<WebhookFormat>,
    pub(super) webhook_secret: String,
    pub(super) heartbeat: String,
    pub(super) witness: String,
    pub(super) witness_key: String,
    pub(super) time_stamp_url: String,
}

impl Plan {
    pub(super) fn suggested(layout: &Layout) -> Self {
        let entropy: &dyn Entropy = &SystemEntropy;
        let mounts = Mount::all().into_iter().map(|it| it.path);
        let mut disk: Vec<_> = mounts.filter(|it| it.parent() == Some(&layout.disks())).collect();
        disk.sort();
        disk.dedup();
        disk.extend(disk.is_empty().then(|| layout.disks()));
        Self {
            id: HEXLOWER.encode(&entropy.array::<8>()),
            language: Language::of_locale(),
            host: machine::hosts(),
            port: 7400,
            console_port: 7480,
            metrics_port: 7401,
            name: "custos-1".to_owned(),
            cluster_name: "custos.local".to_owned(),
            disk,
            data: layout.data(),
            backup_to: layout.backups().display().to_string(),
            keep: layout.keep(),
            ..Self::default()
        }
    }

    pub(super) fn load(path: &Path) -> Result<Option<Self>, ServerError> {
        let Some(text) = durable_file::read_text(path)? else { return Ok(None) };
        match toml::from_str::<Self>(&text) {
            Ok(plan) if !plan.host.is_empty() && !plan.disk.is_empty() => Ok(Some(plan)),
            Ok(_) => Err(invalid(format!("{} is incomplete", path.display()))),
            Err(error) => Err(invalid(format!("{} is damaged: {error}", path.display()))),
        }
    }

    pub(super) fn save(&self, path: &Path) -> Result<(), ServerError> {
        let text =
            format!("# The answers for `custosd init`, which writes this file.\n{}", self.table()?);
        durable_file::replace(path, text.as_bytes(), Readers::OwnerOnly)
    }

    pub(super) fn table(&self) -> Result<Table, ServerError> {
        Table::try_from(self).map_err(invalid)
    }

    pub(super) fn with(&self, answers: &Table) -> Result<Self, ServerError> {
        let mut table = self.table()?;
        // These belong to the robot that is replaced.
        if answers.get("webhook").is_some_and(|it| Some(it) != table.get("webhook")) {
            table.remove("webhook_format");
            table.remove("webhook_secret");
        }
        table.extend(answers.clone());
        let mut plan: Self = table.try_into().map_err(invalid)?;
        plan.mail_to.retain(|it| !it.is_empty());
        Ok(plan)
    }

    /// Returns the disks of the configuration. The smallest profile needs three.
    pub(super) fn disk_dirs(&self) -> Vec<PathBuf> {
        match &self.disk[..] {
            [only] => ["disk-0", "disk-1", "disk-2"].map(|it| only.join(it)).into(),
            [first, second] => vec![first.join("disk-0"), first.join("disk-1"), second.clone()],
            all => all.into(),
        }
    }

    /// The wider profiles are never chosen, because three machines cannot share them safely.
    pub(super) fn profile(&self) -> ErasureProfile {
        self.profile.unwrap_or_else(|| match machine::by_drive(&self.disk).len() {
            6.. => ErasureProfile::P4_2,
            _ => ErasureProfile::P2_1,
        })
    }

    pub(super) fn backup_dir(&self) -> Option<&Path> {
        Some(Path::new(&self.backup_to)).filter(|it| it.is_absolute())
    }

    pub(super) fn has_alarms(&self) -> bool {
        self.has_recipients() || !self.heartbeat.is_empty()
    }

    /// Returns the name and content of each file that the plan carries, so that a restore has it too.
    pub(super) fn copied_files(&self) -> [(&'static str, &str); 2] {
        [(MAIL_CA_FILE, self.mail_ca.as_str()), (WEBHOOK_SECRET_FILE, self.webhook_secret.as_str())]
    }

    /// Returns the application whose secret takes the place of the mail password.
    pub(super) fn mail_application(&self) -> Option<&str> {
        (!self.mail_oauth_url.is_empty()).then_some(self.mail_oauth_client.as_str())
    }

    pub(super) fn has_recipients(&self) -> bool {
        !self.mail_to.is_empty() || !self.webhook.is_empty()
    }

    pub(super) fn listen(&self) -> IpAddr {
        self.listen.unwrap_or(match self.host[0].parse::<IpAddr>() {
            Ok(address) if address.is_loopback() => address,
            Ok(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
            _ if self.host == ["localhost"] => Ipv4Addr::LOCALHOST.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        })
    }

    /// Returns the three addresses that the server binds, with their options.
    pub(super) fn addresses(&self) -> [(&'static str, SocketAddr); 3] {
        [
            ("--port", (self.listen(), self.port).into()),
            ("--console-port", (self.listen(), self.console_port).into()),
            ("--metrics-port", (Ipv4Addr::LOCALHOST, self.metrics_port).into()),
        ]
    }

    /// Returns where programs on this machine reach the server, even if its name does not resolve.
    pub(super) fn local_address(&self) -> SocketAddr {
        match self.listen() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => (Ipv4Addr::LOCALHOST, self.port).into(),
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => (Ipv6Addr::LOCALHOST, self.port).into(),
            address => (address, self.port).into(),
        }
    }

    pub(super) fn certified_hosts(&self) -> Vec<String> {
        let local =
            Some(self.local_address().ip().to_string()).filter(|it| !self.host.contains(it));
        self.host.iter().cloned().chain(local).collect()
    }

    fn host_in_url(&self) -> String {
        let host = &self.host[0];
        if host.contains(':') { format!("[{host}]") } else { host.clone() }
    }

    /// Browsers trust `http://localhost` without a certificate.
    pub(super) fn has_console_tls(&self) -> bool {
        self.host[0] != "localhost" || !self.listen().is_loopback()
    }

    pub(super) fn console_url(&self) -> String {
        match (self.has_console_tls(), self.console_port) {
            (true, 443) => format!("https://{}", self.host_in_url()),
            (true, port) => format!("https://{}:{port}", self.host_in_url()),
            (false, port) => format!("http://localhost:{port}"),
        }
    }

    /// Returns the text of `custosd.toml`.
    pub(super) fn configuration(&self) -> String {
        let [api, console, metrics] = self.addresses().map(|it| it.1);
        let disks: String =
            self.disk_dirs().iter().map(|it| format!("    {},\n", quoted(it.display()))).collect();
        let mut text = format!(
            include_str!("custosd.toml.in"),
            cluster_name = quoted(&self.cluster_name),
            data_dir = quoted(self.data.display()),
            listen = api,
            metrics = metrics,
            profile = self.profile(),
            disks = disks,
            name = self.name,
            host = self.host_in_url(),
            port = self.port,
            backup_to = quoted(&self.backup_to),
            console = console,
            url = self.console_url(),
        );
        if self.has_console_tls() && console.ip().is_loopback() {
            text += "certificate = \"tls/node.pem\"\nkey = \"tls/node.key.pem\"\n";
        }
        text + &self.alarms_tables() + &self.checkpoints_table()
    }

    fn alarms_tables(&self) -> String {
        if !self.has_alarms() {
            return String::new();
        }
        let language = Value::try_from(self.language).expect("a plain value");
        let mut text = format!(
            "\n# `custosd alarms test` sends a test message.\n[alarms]\nlanguage = {language}\n"
        );
        text += &line("webhook", &self.webhook);
        if let Some(format) = self.webhook_format {
            let format = Value::try_from(format).expect("a plain value");
            text += &format!("webhook_format = {format}\n");
        }
        if !self.webhook_secret.is_empty() {
            text += &line("webhook_secret_file", WEBHOOK_SECRET_FILE);
        }
        text + &line("heartbeat", &self.heartbeat) + &self.mail_tables()
    }

    fn mail_tables(&self) -> String {
        let Some(first) = self.mail_to.first() else { return String::new() };
        let user = Some(&self.mail_user).filter(|it| it.contains('@'));
        let from = Some(&self.mail_from).filter(|it| !it.is_empty()).or(user).unwrap_or(first);
        let to: Vec<_> = self.mail_to.iter().map(quoted).collect();
        let mut text = format!("\n[alarms.mail]\nto = [{}]\n", to.join(", "));
        text += &line("from", from);
        text += &line("server", &self.mail_server);
        text += &line("user", &self.mail_user);
        if !self.mail_user.is_empty() {
            text += &line("password_file", MAIL_PASSWORD_FILE);
        }
        if !self.mail_ca.is_empty() {
            text += &line("ca_file", MAIL_CA_FILE);
        }
        text += &line("hello_name", &self.mail_hello_name);
        if self.mail_legacy_tls {
            text += "legacy_tls = true\n";
        }
        if let Some(client) = self.mail_application() {
            let (url, client) = (quoted(&self.mail_oauth_url), quoted(client));
            text += &format!("\n[alarms.mail.oauth]\ntoken_url = {url}\nclient_id = {client}\n");
        }
        text
    }

    fn checkpoints_table(&self) -> String {
        let mut keys = line("time_stamp_url", &self.time_stamp_url);
        if !self.witness.is_empty() {
            let (url, key) = (quoted(&self.witness), quoted(&self.witness_key));
            keys += &format!("witnesses = [{{ url = {url}, key = {key} }}]\n");
        }
        if keys.is_empty() { keys } else { format!("\n[checkpoints]\n{keys}") }
    }
}

fn quoted(text: impl ToString) -> String {
    Value::String(text.to_string().replace("${", "$${")).to_string()
}

fn line(key: &str, value: &str) -> String {
    if value.is_empty() { String::new() } else { format!("{key} = {}\n", quoted(value)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_host_gives_a_valid_configuration() {
        let layout = Layout { etc: "/custos".into(), is_system: false };
        for (host, console_port, listen, url) in [
            ("localhost", 7480, "127.0.0.1", "http://localhost:7480"),
            ("127.0.0.1", 7480, "127.0.0.1", "https://127.0.0.1:7480"),
            ("192.0.2.7", 7480, "0.0.0.0", "https://192.0.2.7:7480"),
            ("2001:db8::7", 7480, "::", "https://[2001:db8::7]:7480"),
            ("evidence.example", 443, "0.0.0.0", "https://evidence.example"),
        ] {
            let plan =
                Plan { host: vec![host.to_owned()], console_port, ..Plan::suggested(&layout) };
            let config =
                crate::config::parse(&plan.configuration(), &layout.etc, &|_| None).expect(host);
            let console = config.server.console().expect("a console");
            assert_eq!(
                (console.listen.ip().to_string().as_str(), console.url.as_deref()),
                (listen, Some(url))
            );
            assert_eq!(console.has_tls(), url.starts_with("https"), "{host}");
        }
    }
}
