use std::{
    net::{IpAddr, Ipv4Addr},
    process::Command,
    sync::atomic::{AtomicU32, Ordering},
};

/// A virtual network on this machine. Each host is a network namespace, and all hosts are connected
/// to one bridge. Drop removes the network.
#[derive(Debug)]
pub struct TestNetwork {
    prefix: String,
    hosts: usize,
}

impl TestNetwork {
    /// Creates a network. Skips the test and returns `None` if the system does not allow this, for
    /// example because the test does not run as root.
    pub fn new(hosts: usize) -> Option<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let prefix = format!("custos-{}-{number}", std::process::id());
        let network = Self { prefix, hosts };
        match network.create() {
            Ok(()) => Some(network),
            Err(reason) => {
                crate::skip(&format!("cannot create a network: {reason}"));
                None
            }
        }
    }

    /// Returns the network namespace of a host.
    pub fn namespace(&self, host: usize) -> String {
        format!("{}-{host}", self.prefix)
    }

    pub fn address(&self, host: usize) -> IpAddr {
        Ipv4Addr::new(10, 77, 0, u8::try_from(host + 1).expect("at most 254 hosts")).into()
    }

    /// Drops all packets from one host to another. Responses in the other direction get lost, too.
    pub fn block(&self, from: usize, to: usize) {
        let route = format!("{}/32", self.address(to));
        self.in_host(from, &["ip", "route", "replace", "blackhole", &route]).expect("blocked");
    }

    /// Removes all blocks.
    pub fn heal(&self) {
        for from in 0..self.hosts {
            self.in_host(from, &["ip", "route", "flush", "type", "blackhole"]).expect("healed");
        }
    }

    fn create(&self) -> Result<(), String> {
        let bridge = format!("{}-switch", self.prefix);
        ip(&["netns", "add", &bridge])?;
        let in_bridge = |args: &[&str]| ip(&[&["-n", &bridge], args].concat());
        in_bridge(&["link", "add", "br0", "type", "bridge"])?;
        in_bridge(&["link", "set", "br0", "up"])?;
        for host in 0..self.hosts {
            let (space, port) = (self.namespace(host), format!("p{host}"));
            ip(&["netns", "add", &space])?;
            let in_host = |args: &[&str]| ip(&[&["-n", &space], args].concat());
            in_bridge(&[
                "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns", &space,
            ])?;
            in_bridge(&["link", "set", &port, "master", "br0", "up"])?;
            in_host(&["addr", "add", &format!("{}/24", self.address(host)), "dev", "eth0"])?;
            in_host(&["link", "set", "eth0", "up"])?;
            in_host(&["link", "set", "lo", "up"])?;
        }
        Ok(())
    }

    fn in_host(&self, host: usize, args: &[&str]) -> Result<(), String> {
        ip(&[&["netns", "exec", &self.namespace(host)], args].concat())
    }
}

impl Drop for TestNetwork {
    fn drop(&mut self) {
        let spaces = (0..self.hosts).map(|host| self.namespace(host));
        for space in spaces.chain([format!("{}-switch", self.prefix)]) {
            if let Err(reason) = ip(&["netns", "del", &space]) {
                eprintln!("cannot remove {space}: {reason}");
            }
        }
    }
}

fn ip(args: &[&str]) -> Result<(), String> {
    let output = Command::new("ip").args(args).output().map_err(|error| format!("ip: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(format!("ip {}: {reason}", args.join(" ")))
}
