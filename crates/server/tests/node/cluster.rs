//! Processes with different roles: how they join a cluster, and what they reject.

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Command,
};

use custos_core::{Descriptor, EvidenceKind};
use custos_gateway_client::{Client, ClientConfig, PutOptions};
use rcgen::{CertificateParams, Issuer, KeyPair, SanType};
use tonic_health::pb::health_check_response::ServingStatus;

use crate::{
    node::{Node, check_rejected, custosd, free_address},
    tls,
};

const ALL_ROLES: &str = r#""ledger", "storage", "gateway""#;

/// A directory with certificates for all processes in it.
struct Site {
    dir: tempfile::TempDir,
}

impl Site {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("tempdir");
        // Its authority issues the certificates of all processes.
        let dev = Node::dev(&dir.path().join("dev"));
        dev.ready();
        dev.stop();
        Self { dir }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Issues a certificate for a process with any role.
    fn issue(&self, name: &str) {
        let read = |file| fs::read_to_string(self.path("dev/tls").join(file)).expect("read");
        let key = KeyPair::from_pem(&read("ca.key.pem")).expect("a key");
        let issuer = Issuer::from_ca_cert_pem(&read("ca.pem"), key).expect("an authority");
        let hosts = ["localhost".to_owned(), "127.0.0.1".to_owned()];
        let mut params = CertificateParams::new(hosts).expect("valid");
        for role in ["ledger", "storage", "gateway"] {
            let uri = format!("custos://{role}/{name}").try_into().expect("ASCII");
            params.subject_alt_names.push(SanType::URI(uri));
        }
        let key = KeyPair::generate().expect("a key");
        let certificate = params.signed_by(&key, &issuer).expect("a certificate");
        fs::write(self.path(&format!("{name}.pem")), certificate.pem()).expect("write");
        fs::write(self.path(&format!("{name}.key.pem")), key.serialize_pem()).expect("write");
    }

    /// Writes a configuration file and returns the command that runs it.
    fn run(&self, name: &str, roles: &str, listen: &str, rest: &str) -> Command {
        let text = format!(
            "roles = [{roles}]\ndata_dir = \"{name}\"\nlisten = \"{listen}\"\n{rest}\n\
             [tls]\nca = \"dev/tls/ca.pem\"\ncertificate = \"{name}.pem\"\n\
             key = \"{name}.key.pem\"\n"
        );
        self.issue(name);
        let path = self.path(&format!("{name}.toml"));
        fs::write(&path, text).expect("write");
        custosd(["run", "--config", path.to_str().expect("UTF-8")])
    }

    fn start(&self, name: &str, command: Command) -> Node {
        Node::spawn(command, &self.path(&format!("{name}.log")))
    }

    /// Starts a ledger that waits for three storage nodes.
    fn ledger(&self, name: &str, listen: &str) -> Node {
        let rest = "profile = \"2+1\"\nexpect_nodes = 3\ndevelopment = true";
        self.start(name, self.run(name, "\"ledger\"", listen, rest))
    }

    fn storage(&self, name: &str, ledger: &str) -> Command {
        let rest = format!(
            "ledger = [\"https://{ledger}\"]\ndisks = [\"{name}-d0\", \"{name}-d1\"]\n\
             [node]\nname = \"{name}\""
        );
        self.run(name, "\"storage\"", "127.0.0.1:0", &rest)
    }

    fn gateway(&self, ledger: &str, key_file: &str) -> Command {
        let rest = format!(
            "ledger = [\"https://{ledger}\"]\nprofile = \"2+1\"\nkey_file = \"{key_file}\""
        );
        self.run("g1", "\"gateway\"", "127.0.0.1:0", &rest)
    }

    /// Returns the cluster in the manifest of a process.
    fn origin(&self, name: &str) -> String {
        let text = fs::read_to_string(self.path(name).join("custosd.json")).expect("read");
        let value: serde_json::Value = serde_json::from_str(&text).expect("JSON");
        value["origin"].as_str().expect("text").to_owned()
    }
}

/// Uploads a file with the client configuration of the development cluster in `data`.
async fn put(data: &Path, address: SocketAddr) {
    let mut config = ClientConfig::load(&data.join("client.toml")).expect("a configuration");
    config.endpoint = format!("https://{address}");
    let file = data.with_extension("footage");
    fs::write(&file, vec![7; 100_000]).expect("write");
    let client = Client::connect(&config).expect("a client");
    let options = PutOptions::new(Descriptor::of_kind(EvidenceKind::Video));
    client.put_file(&file, options, |_event| {}).await.expect("uploaded");
}

#[tokio::test(flavor = "multi_thread")]
async fn processes_with_one_role_each_form_a_cluster() {
    let site = Site::new();
    let ledger = site.ledger("m1", "127.0.0.1:0");
    let ledger_address = ledger.ready();
    let endpoint = ledger_address.to_string();
    let storage = ["s1", "s2", "s3"].map(|name| site.start(name, site.storage(name, &endpoint)));
    let storage_address = storage.each_ref().map(Node::ready)[0];
    let gateway = site.start("g1", site.gateway(&endpoint, "kek"));
    let address = gateway.ready();
    ledger.wait_for_log("placement groups created").await;
    put(&site.path("dev"), address).await;

    for (address, service) in [
        (ledger_address, "custos.internal.v1.LedgerService"),
        (storage_address, "custos.internal.v1.ShardService"),
        (address, "custos.v1.UploadService"),
        (address, "custos.v1.ClusterService"),
    ] {
        let status = tls::health_of(address, &site.path("dev"), service).await;
        assert_eq!(status, ServingStatus::Serving, "{service}");
    }
    for name in ["s1", "g1"] {
        assert_eq!(site.origin(name), site.origin("m1"));
    }
    for node in storage.into_iter().chain([gateway, ledger]) {
        node.stop();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_waits_for_its_ledger_and_can_be_stopped_meanwhile() {
    let site = Site::new();
    let ledger_address = free_address();
    let waiting = format!("waiting for the ledger at https://{ledger_address}");
    let gateway = site.start("g1", site.gateway(&ledger_address, "kek"));
    gateway.wait_for_log(&waiting).await;
    gateway.stop();
    assert!(!site.path("kek").exists() && !site.path("g1/custosd.json").exists());

    let storage = site.start("s1", site.storage("s1", &ledger_address));
    storage.wait_for_log(&waiting).await;
    let ledger = site.ledger("m1", &ledger_address);
    ledger.ready();
    storage.ready();
    assert_eq!(site.origin("s1"), site.origin("m1"));
}

#[test]
fn the_ledger_of_another_cluster_is_rejected() {
    let site = Site::new();
    let first = site.ledger("m1", "127.0.0.1:0");
    let storage = site.start("s1", site.storage("s1", &first.ready().to_string()));
    storage.ready();
    storage.stop();

    let second = site.ledger("m2", "127.0.0.1:0");
    let command = site.storage("s1", &second.ready().to_string());
    check_rejected(command, 5, &[&site.origin("m1"), &site.origin("m2")]);
}

#[test]
fn a_gateway_without_the_key_of_its_cluster_is_rejected_with_the_id_of_the_key() {
    let site = Site::new();
    let dev = Node::dev(&site.path("dev"));
    let address = dev.ready();
    let gateway = |key_file: &str| site.gateway(&address.to_string(), key_file);
    Node::dev(&site.path("dev2")).ready();
    let other_key = "dev2/keys/kek";

    let kek = fs::read_to_string(site.path("dev/keys/kek")).expect("read");
    let needed = kek.lines().find_map(|line| line.strip_prefix("id ")).expect("an ID");
    check_rejected(gateway("missing"), 6, &[&format!("key {needed}: copy")]);
    assert!(!site.path("missing").exists() && !site.path("missing.first").exists());
    check_rejected(gateway(other_key), 5, &[&format!("key {needed}: move")]);

    site.start("g1", gateway("dev/keys/kek")).ready();
    // The manifest now names the key.
    check_rejected(gateway(other_key), 5, &[&format!("this gateway encrypts with key {needed}")]);
}

#[test]
fn a_configuration_file_can_run_a_whole_cluster_in_one_process() {
    let site = Site::new();
    let run = |disks: &str, rest: &str| {
        let rest = format!("disks = [{disks}]\nkey_file = \"secret/kek\"\n{rest}");
        site.run("local", ALL_ROLES, "127.0.0.1:0", &rest)
    };
    let too_few = run(r#""d0", "d1""#, "profile = \"4+2\"");
    check_rejected(too_few, 2, &["4+2 needs 6", "expect_nodes"]);
    fs::remove_dir_all(site.path("local")).expect("removed");

    let rest = "profile = \"2+1\"\ncluster_name = \"evidence.example\"";
    for _start in 0..2 {
        let node = site.start("local", run(r#""a", "b", "c""#, rest));
        node.ready();
        node.stop();
    }
    assert!(site.origin("local").starts_with("evidence.example/"));
    assert!(site.path("c/disk.json").is_file());
    let command = run(r#""a", "b", "c""#, rest);
    fs::copy(site.path("dev/tls/dev-user.key.pem"), site.path("local.key.pem")).expect("copied");
    check_rejected(command, 2, &["cannot set up TLS", "local.key.pem"]);
}
