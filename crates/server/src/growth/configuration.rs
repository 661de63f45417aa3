//! Derives the configurations of three machines from that of one.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    path::Path,
};

use toml::{Table, Value, de::DeTable};

use super::{MACHINES, invalid};
use crate::{ServerError, config::ServerConfig, durable_file};

/// The keys that name a file which all machines share, and where a new machine has it.
const SHARED_FILES: [(&str, &str); 8] = [
    ("key_file", "keys/gateway-key"),
    ("backup_key_file", "keys/backup-key"),
    ("recovery_key_file", "recovery.pub"),
    ("tls.crl", "tls/crl.pem"),
    ("stations.issuer", "tls/station-issuer.pem"),
    ("stations.issuer_key", "tls/station-issuer.key.pem"),
    ("console.client_secret_file", "keys/client-secret"),
    ("checkpoints.time_stamp_ca_file", "tls/time-stamp-ca.pem"),
];
/// What belongs to one machine.
const OWN_KEYS: [&str; 7] =
    ["data_dir", "disks", "buckets", "node", "backup", "alarms", "log_listen"];

/// The three machines. They use the same ports.
pub(super) struct Machines<'a> {
    /// That of the machine on which the command runs.
    pub(super) config: &'a ServerConfig,
    /// That machine is the first.
    pub(super) hosts: [&'a str; MACHINES],
    pub(super) raft_port: u16,
}

pub(super) fn url(host: &str, port: u16) -> String {
    if host.contains(':') {
        format!("https://[{host}]:{port}")
    } else {
        format!("https://{host}:{port}")
    }
}

impl Machines<'_> {
    /// Returns the text of the first machine's file with the keys of a cluster. Comments stay.
    pub(super) fn first(&self, text: &str, name: &str) -> Result<String, ServerError> {
        let mut keys = self.cluster_keys(self.hosts[0], name, self.config.listen.ip()).into_iter();
        keys.try_fold(text.to_owned(), |text, (key, value)| with_key(text, key, &value))
    }

    /// Returns the configuration of a further machine, and the shared files that it names. `text` is
    /// the file of the first machine in `dir`.
    pub(super) fn further(
        &self,
        (text, dir): (&str, &Path),
        host: &str,
        name: &str,
    ) -> Result<(Table, BTreeMap<String, String>), ServerError> {
        let (mut table, mut files) = (text.parse::<Table>().map_err(invalid)?, BTreeMap::new());
        table.retain(|key, _| !OWN_KEYS.contains(&key));
        let ip = match host.parse::<IpAddr>() {
            Ok(ip) if !self.config.listen.ip().is_unspecified() => ip,
            _ if self.config.listen.ip().is_loopback() => Ipv4Addr::LOCALHOST.into(),
            Ok(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
            _ if self.config.listen.is_ipv6() => Ipv6Addr::UNSPECIFIED.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        };
        let listen = |first: SocketAddr| SocketAddr::new(ip, first.port()).to_string().into();
        let mut keys = self.cluster_keys(host, name, ip);
        keys.extend([
            ("listen", listen(self.config.listen)),
            ("node.name", name.into()),
            ("node.endpoint", url(host, self.config.listen.port()).into()),
            ("tls.ca", "tls/ca.pem".into()),
            ("tls.certificate", "tls/node.pem".into()),
            ("tls.key", "tls/node.key.pem".into()),
        ]);
        // Metrics that were private to their machine stay so.
        let metrics =
            self.config.metrics_listen.filter(|it| ip.is_loopback() || !it.ip().is_loopback());
        keys.extend(metrics.map(|it| ("metrics", listen(it))));
        if let Some((console, url)) = self.config.console().zip(self.console_url(host)) {
            keys.extend([
                ("console.listen", listen(console.listen)),
                ("console.url", url.into()),
                ("console.certificate", "tls/node.pem".into()),
                ("console.key", "tls/node.key.pem".into()),
            ]);
        }
        for (key, place) in SHARED_FILES {
            let value = match key.split_once('.') {
                Some((outer, key)) => table.get(outer).and_then(|it| it.get(key)),
                None => table.get(key),
            };
            let Some(path) = value.and_then(Value::as_str).map(|it| dir.join(it)) else { continue };
            let missing = || invalid(format!("{key} is {}, which does not exist", path.display()));
            files.insert(place.to_owned(), durable_file::read_text(&path)?.ok_or_else(missing)?);
            keys.push((key, place.into()));
        }
        for (key, value) in keys {
            match key.split_once('.') {
                Some((outer, key)) => {
                    let outer = table.entry(outer).or_insert_with(|| Table::new().into());
                    outer.as_table_mut().expect("the file is valid").insert(key.into(), value)
                }
                None => table.insert(key.into(), value),
            };
        }
        Ok((table, files))
    }

    pub(super) fn members(&self) -> Vec<String> {
        let mut members = self.hosts.map(|it| url(it, self.raft_port)).to_vec();
        members.sort();
        members
    }

    fn console_url(&self, host: &str) -> Option<String> {
        let console = self.config.console()?;
        match host == self.hosts[0] {
            true => console.url.clone(),
            false => Some(url(host, console.listen.port()).trim_end_matches(":443").to_owned()),
        }
    }

    fn cluster_keys(&self, host: &str, name: &str, ip: IpAddr) -> Vec<(&'static str, Value)> {
        let mut keys = vec![
            ("expect_nodes", Value::from(MACHINES as u32)),
            ("spread_over_hosts", true.into()),
            ("raft.members", self.members().into()),
            ("raft.endpoint", url(host, self.raft_port).into()),
            ("raft.listen", SocketAddr::new(ip, self.raft_port).to_string().into()),
            ("raft.name", name.into()),
        ];
        if self.config.stations().is_some() {
            let gateways = self.hosts.map(|it| url(it, self.config.listen.port())).to_vec();
            let consoles = Vec::from_iter(self.hosts.iter().filter_map(|it| self.console_url(it)));
            keys.push(("stations.consoles", consoles.into()));
            keys.push(("stations.gateways", gateways.into()));
        }
        keys
    }
}

/// Replaces the value of `KEY` or `TABLE.KEY` in a TOML text, or adds it at the start of its table.
fn with_key(mut text: String, path: &str, value: &Value) -> Result<String, ServerError> {
    let (outer, key) = path.split_once('.').unwrap_or(("", path));
    let (range, new) = {
        let top = DeTable::parse(&text).map_err(invalid)?.into_inner();
        let table = if outer.is_empty() {
            Some(&top)
        } else {
            top.get(outer).and_then(|it| it.get_ref().as_table())
        };
        let first = table.and_then(|it| it.keys().map(|key| key.span().start).min());
        match (table.and_then(|it| it.get(key)), first) {
            (Some(old), _) => (old.span(), value.to_string()),
            (None, Some(at)) => (at..at, format!("{key} = {value}\n")),
            (None, None) => (text.len()..text.len(), format!("\n[{outer}]\n{key} = {value}\n")),
        }
    };
    text.replace_range(range, &new);
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_file_keeps_its_comments_and_other_values() {
        let before = "# top\nroles = []\n[a]\nlist = [\n 1,\n] # note\n".to_owned();
        let keys = ["n", "a.list", "a.new", "b.x", "b.y", "n"].into_iter();
        let after = keys.fold(before, |text, key| with_key(text, key, &3.into()).expect(key));
        let expected =
            "# top\nn = 3\nroles = []\n[a]\nnew = 3\nlist = 3 # note\n\n[b]\ny = 3\nx = 3\n";
        assert_eq!(after, expected);
    }
}
