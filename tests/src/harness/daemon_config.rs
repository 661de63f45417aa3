use std::{net::SocketAddr, path::PathBuf};

use serde_json::json;

use super::{
    authority::TlsFiles,
    daemon::{Daemon, DaemonOptions},
    node_bucket::NodeBucket,
    scratch::{create_dir, write},
};

/// Erasure profile of clusters with several storage nodes.
const PROFILE: &str = "4+2";
/// Erasure profile of clusters with one storage node.
const SMALL_PROFILE: &str = "2+1";

/// The configuration of one process of a cluster.
#[derive(Debug, Clone)]
pub struct DaemonConfig {
    /// Name of the process, and of its host.
    pub name: String,
    /// Directory for configuration, data and log.
    pub dir: PathBuf,
    pub listen: SocketAddr,
    pub metrics: SocketAddr,
    /// Network namespace; `None` for that of the test.
    pub namespace: Option<String>,
    pub tls: TlsFiles,
    pub role: Role,
}

/// The role of a process, with its settings.
#[derive(Debug, Clone)]
pub enum Role {
    Ledger {
        /// Storage nodes that must register before placement groups are created.
        expect_nodes: usize,
        raft: Option<RaftMember>,
    },
    Storage {
        ledger: SocketAddr,
        disks: Vec<PathBuf>,
        bucket: Option<NodeBucket>,
    },
    Gateway {
        ledger: SocketAddr,
    },
    /// The only storage node of a cluster, which is also its gateway.
    StorageAndGateway {
        ledger: Vec<SocketAddr>,
        disks: Vec<PathBuf>,
    },
}

impl Role {
    /// Returns the roles in the configuration and in the certificate.
    pub fn names(&self) -> &'static [&'static str] {
        match self {
            Self::Ledger { .. } => &["ledger"],
            Self::Storage { .. } => &["storage"],
            Self::Gateway { .. } => &["gateway"],
            Self::StorageAndGateway { .. } => &["storage", "gateway"],
        }
    }
}

/// Membership in the Raft group of the ledger.
#[derive(Debug, Clone)]
pub struct RaftMember {
    pub listen: SocketAddr,
    /// Empty to create the group alone.
    pub members: Vec<SocketAddr>,
    pub compare_with_all: bool,
}

/// A process with its configuration.
#[derive(Debug)]
pub struct Running {
    pub config: DaemonConfig,
    pub daemon: Daemon,
}

impl DaemonConfig {
    /// File of the key encryption key.
    pub fn key_file(&self) -> PathBuf {
        self.dir.join("kek")
    }

    /// Directory of everything except shards.
    pub fn data_dir(&self) -> PathBuf {
        self.dir.join("data")
    }

    pub fn log(&self) -> PathBuf {
        self.dir.join("custosd.log")
    }

    pub fn file(&self) -> PathBuf {
        self.dir.join("custosd.toml")
    }

    /// Directories of the disks, in the order of the configuration.
    pub fn disks(&self) -> &[PathBuf] {
        match &self.role {
            Role::Storage { disks, .. } | Role::StorageAndGateway { disks, .. } => disks,
            Role::Ledger { .. } | Role::Gateway { .. } => &[],
        }
    }

    /// Writes the configuration file and returns the options to start the process. A folder
    /// `recovery` beside it has the recovery key.
    pub fn prepare(&self) -> DaemonOptions {
        create_dir(&self.dir);
        write(&self.file(), self.text());
        let environment = match &self.role {
            Role::Storage { bucket: Some(bucket), .. } => bucket.environment(),
            _ => Vec::new(),
        };
        DaemonOptions {
            name: self.name.clone(),
            args: vec!["run".into(), "--config".into(), self.file().into()],
            environment,
            namespace: self.namespace.clone(),
            listen: self.listen,
            log: self.log(),
        }
    }

    pub(crate) fn start(self) -> Running {
        let daemon = self.prepare().spawn().expect_ready();
        Running { config: self, daemon }
    }

    fn text(&self) -> String {
        let mut config = match &self.role {
            Role::Ledger { expect_nodes, raft } => {
                let mut config = json!({
                    "cluster_name": "custos.test",
                    "development": true,
                    "expect_nodes": expect_nodes,
                    "profile": if *expect_nodes == 1 { SMALL_PROFILE } else { PROFILE },
                });
                if let Some(RaftMember { listen, members, compare_with_all }) = raft {
                    let members = urls(members);
                    config["raft"] =
                        json!({ "name": self.name, "listen": listen, "members": members });
                    if *compare_with_all {
                        config["raft"]["compare_with_all"] = true.into();
                    }
                }
                config
            }
            Role::Storage { ledger, disks, bucket } => {
                let mut config = json!({ "ledger": urls(&[*ledger]), "disks": disks });
                if let Some(bucket) = bucket {
                    bucket.add_to(&mut config, &self.name);
                }
                config
            }
            Role::Gateway { ledger } => json!({
                "ledger": urls(&[*ledger]),
                "profile": PROFILE,
                "key_file": self.key_file(),
            }),
            Role::StorageAndGateway { ledger, disks } => json!({
                "ledger": urls(ledger),
                "disks": disks,
                "profile": SMALL_PROFILE,
                "key_file": self.key_file(),
            }),
        };
        if !self.disks().is_empty() {
            config["node"] = json!({ "name": self.name, "host": self.name });
        }
        if self.dir.join("recovery").exists() {
            config["recovery_key_file"] = json!("recovery/recovery.pub");
        }
        config["roles"] = json!(self.role.names());
        config["data_dir"] = json!(self.data_dir());
        config["listen"] = json!(self.listen);
        config["metrics"] = json!(self.metrics);
        config["tls"] = json!(self.tls);
        toml::to_string(&config).expect("valid TOML")
    }
}

fn urls(addresses: &[SocketAddr]) -> Vec<String> {
    addresses.iter().map(|address| format!("https://{address}")).collect()
}
