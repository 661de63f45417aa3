//! Starts the processes of each S3 server on loopback, without telemetry and update checks.

use std::{
    env,
    fs::{self, File},
    net::SocketAddr,
    path::PathBuf,
    process::{Command, Stdio},
};

use custos_tests::{Process, free_address, short_or_long, wait_until};

use crate::LIMIT;

/// Garage accepts only keys of this form.
pub(crate) const KEY: &str = "GK000000000000000000000001";
pub(crate) const SECRET: &str = "0000000000000000000000000000000000000000000000000000000000000001";
/// MinIO takes the bucket from host names in this domain.
pub(crate) const DOMAIN: &str = "s3.test";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Make {
    Minio,
    SeaweedFs,
    Garage,
    Ceph,
}

impl Make {
    /// The servers of this run. In the long run, `CUSTOS_TEST_S3_MAKE` can select one.
    pub(crate) fn of_this_run() -> Vec<Self> {
        let all = [Self::Minio, Self::SeaweedFs, Self::Garage, Self::Ceph];
        if short_or_long(true, false) {
            return vec![Self::Minio];
        }
        let Ok(name) = env::var("CUSTOS_TEST_S3_MAKE") else { return all.to_vec() };
        let found = all.into_iter().find(|it| format!("{it:?}").eq_ignore_ascii_case(&name));
        vec![found.unwrap_or_else(|| panic!("{name} is none of {all:?}"))]
    }
}

pub(crate) struct Installation {
    /// Has the programs that are not system packages.
    pub(crate) programs: PathBuf,
    pub(crate) dir: PathBuf,
    pub(crate) address: SocketAddr,
}

impl Installation {
    pub(crate) fn start(&self, make: Make) -> Vec<Process> {
        match make {
            Make::Minio => {
                vec![self.spawn(&format!("minio server --address {} data", self.address))]
            }
            Make::SeaweedFs => vec![self.seaweedfs()],
            Make::Garage => vec![self.garage()],
            Make::Ceph => self.ceph(),
        }
    }

    fn seaweedfs(&self) -> Process {
        let ports = "master.port master.port.grpc volume.port volume.port.grpc filer.port \
                     filer.port.grpc s3.port.grpc";
        let ports = ports.split(' ').map(|name| format!("-{name}={}", free_address().port()));
        self.spawn(&format!(
            "weed server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
             -master.volumeSizeLimitMB=256 -volume.max=100 -filer.localSocket=filer.sock -s3 \
             -s3.localSocket=s3.sock -s3.port.iceberg=0 -s3.port={} {}",
            self.address.port(),
            ports.collect::<Vec<_>>().join(" ")
        ))
    }

    fn garage(&self) -> Process {
        let (address, rpc) = (self.address, free_address());
        self.configure(&format!(
            "metadata_dir = 'meta'
            data_dir = 'data'
            replication_factor = 1
            rpc_bind_addr = '{rpc}'
            rpc_public_addr = '{rpc}'
            rpc_secret = '{SECRET}'
            s3_api = {{ s3_region = 'us-east-1', api_bind_addr = '{address}' }}"
        ));
        let server = self.spawn("garage server");
        wait_until("Garage", LIMIT, || {
            self.command("garage status").output().is_ok_and(|it| it.status.success())
        });
        let node = self.run("garage node id --quiet");
        self.run(&format!("garage layout assign --zone a --capacity 10G {}", &node[..16]));
        self.run("garage layout apply --version 1");
        self.run(&format!("garage key import --yes {KEY} {SECRET}"));
        self.run(&format!("garage key allow --create-bucket {KEY}"));
        server
    }

    /// One monitor, one OSD in memory, and the gateway.
    fn ceph(&self) -> Vec<Process> {
        const ID: &str = "11111111-1111-1111-1111-111111111111";
        let (address, monitor, dir) = (self.address, free_address(), self.dir.display());
        self.configure(&format!(
            "[global]
            fsid = {ID}
            mon host = v2:{monitor}
            public addr = 127.0.0.1
            cluster addr = 127.0.0.1
            auth cluster required = none
            auth service required = none
            auth client required = none
            ms mon client mode = crc
            admin socket =
            run dir = {dir}
            crash dir = {dir}
            log file = {dir}/$name.log
            mon cluster log file = {dir}/cluster.log
            mon data = {dir}/mon
            mon data avail crit = 0
            osd data = {dir}/osd
            osd objectstore = memstore
            memstore device bytes = 4294967296
            osd pool default size = 1
            osd pool default pg num = 1
            osd pool default pgp num = 1
            osd crush chooseleaf type = 0
            paxos propose interval = 0.05
            rgw data = {dir}
            rgw frontends = beast endpoint={address}\n"
        ));
        fs::create_dir(self.dir.join("osd")).expect("created");
        self.run(&format!("monmaptool --create --fsid {ID} --addv a [v2:{monitor}] monmap"));
        self.run("ceph-mon --mkfs -i a --monmap monmap");
        let monitor = self.spawn(&format!("ceph-mon -f -i a --public-addr v2:{monitor}"));
        self.run(&format!("ceph osd new {ID}"));
        self.run(&format!("ceph-osd -i 0 --mkfs --osd-uuid {ID}"));
        let osd = self.spawn("ceph-osd -f -i 0");
        self.run(&format!(
            "radosgw-admin user create --uid a --display-name a --access-key {KEY} --secret {SECRET}"
        ));
        vec![self.spawn("radosgw -f"), osd, monitor]
    }

    fn configure(&self, text: &str) {
        fs::write(self.dir.join("config"), text).expect("written");
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(words.next().expect("a program"));
        command.args(words).current_dir(&self.dir).stdin(Stdio::null()).env_clear();
        command.env("PATH", format!("{}:/usr/bin:/bin", self.programs.display()));
        command.envs(["HOME", "TMPDIR"].map(|name| (name, &self.dir)));
        command.envs(["CEPH_CONF", "GARAGE_CONFIG_FILE"].map(|it| (it, self.dir.join("config"))));
        command.envs([
            ("AWS_ACCESS_KEY_ID", KEY),
            ("AWS_SECRET_ACCESS_KEY", SECRET),
            ("MINIO_ROOT_USER", KEY),
            ("MINIO_ROOT_PASSWORD", SECRET),
            ("MINIO_DOMAIN", DOMAIN),
            ("MINIO_UPDATE", "off"),
            ("MINIO_CALLHOME_ENABLE", "off"),
            ("MINIO_BROWSER", "off"),
        ]);
        command
    }

    fn spawn(&self, line: &str) -> Process {
        let log = || {
            File::options().create(true).append(true).open(self.dir.join("log")).expect("opened")
        };
        Process::spawn(line, self.command(line).stdout(log()).stderr(log()))
    }

    fn run(&self, line: &str) -> String {
        let output = self.command(&format!("timeout 120 {line}")).output().expect("timeout starts");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }
}
