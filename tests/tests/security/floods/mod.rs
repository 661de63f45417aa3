//! A caller that floods a gateway waits, others are served, and ordinary use is never rejected.

mod browser;

use std::{fs, net::SocketAddr, time::Duration};

use custos_tests::{
    Agency, ClientConfig, LedgerGroup, Scratch, free_address, metrics_page, wait_until,
};
use custos_wire::v1::{ListEvidenceRequest, evidence_service_client::EvidenceServiceClient};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::task::JoinSet;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use self::browser::{Connection, sign_in};

/// With the low limits, a flood of this size outlasts its test.
const FLOOD_REQUESTS: usize = 500;
const LOW_LIMITS: &str =
    "[rate_limits]\ncertificate_per_second = 4\nbrowser_per_second = 4\naddress_per_second = 4";

/// A ledger, and a gateway with a console in another process.
struct Site {
    group: LedgerGroup,
    agency: Agency,
    console: SocketAddr,
    metrics: SocketAddr,
}

impl Site {
    fn start(scratch: &Scratch, limits: &str) -> Self {
        let limit = getrlimit(Resource::Nofile);
        setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).expect("raised");
        let mut group = LedgerGroup::start(scratch, 1);
        let agency = Agency::register_in_group(&group);
        let (file, console) = (scratch.path().join("group/gateway/custosd.toml"), free_address());
        let config = fs::read_to_string(&file).expect("the configuration of the gateway");
        let table: toml::Table = config.parse().expect("TOML");
        let metrics = table["metrics"].clone().try_into().expect("an address");
        fs::write(&file, format!("{config}\n[console]\nlisten = \"{console}\"\n{limits}"))
            .expect("written");
        group.gateway.terminate();
        group.gateway.restart();
        Self { group, agency, console, metrics }
    }

    fn throttled(&self, limit: &str) -> u64 {
        let name = format!("custos_throttled_requests_total{{limit=\"{limit}\"}} ");
        let page = metrics_page(self.metrics).expect("metrics");
        page.lines().find_map(|it| it.strip_prefix(&name)?.parse().ok()).expect("the counter")
    }

    /// Starts a flood, and returns when it is slowed down.
    fn flood<F>(&self, limit: &str, request: impl Fn(usize) -> F) -> JoinSet<()>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let before = self.throttled(limit);
        let flood = (0..FLOOD_REQUESTS).map(request).collect();
        let is_slowed = || self.throttled(limit) > before + 1;
        wait_until("the flood is slowed down", Duration::from_secs(30), is_slowed);
        flood
    }
}

async fn connect(scratch: &Scratch, person: &str) -> Channel {
    let client = ClientConfig::read(&scratch.path().join(format!("group/{person}.toml")));
    let [ca, certificate, key] =
        [&client.ca, &client.certificate, &client.key].map(|path| fs::read(path).expect("PEM"));
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(ca))
        .identity(Identity::from_pem(certificate, key));
    let endpoint = Endpoint::from_shared(client.endpoint.clone()).expect("a URL");
    endpoint.tls_config(tls).expect("valid certificates").connect().await.expect("a connection")
}

#[tokio::test(flavor = "multi_thread")]
async fn i10_floods_wait_while_others_are_served() {
    let scratch = Scratch::new("floods");
    let site = Site::start(&scratch, LOW_LIMITS);
    let Site { agency, console, .. } = &site;
    let channels = [connect(&scratch, "zhao.min").await, connect(&scratch, "zhao.min").await];
    let flooding = sign_in(*console, channels[0].clone()).await;
    let other = sign_in(*console, connect(&scratch, "wu.gang").await).await;
    let search = |cookies: String, status| {
        let console = *console;
        async move {
            assert_eq!(Connection::open(console).await.get("/search", &cookies).await, status);
        }
    };
    let list = |number: usize| {
        let mut client = EvidenceServiceClient::new(channels[number % 2].clone());
        async move {
            client.list_evidence(ListEvidenceRequest::default()).await.expect("not rejected");
        }
    };
    let invented = |number| format!("custos-session-{}={number:064}", console.port());
    let floods = [
        site.flood("certificate", list),
        site.flood("browser", |_| search(flooding.clone(), 200)),
        site.flood("address", |number| search(invented(number), 401)),
    ];

    // All callers have the same address.
    agency.custodian.run_json(&["unit", "show", "traffic"]);
    search(other, 200).await;
    let log = site.group.gateway.log();
    for mut flood in floods {
        while let Some(served) = flood.try_join_next() {
            served.expect("no request of a flood is rejected");
        }
        let waiting = flood.len();
        assert!((FLOOD_REQUESTS / 2..FLOOD_REQUESTS).contains(&waiting), "{waiting} wait");
    }
    for caller in ["certificate zhao.min", " of zhao.min", "address 127."] {
        let is_warning = |line: &&str| line.contains("slowing down") && line.contains(caller);
        assert_eq!(log.lines().filter(is_warning).count(), 1, "{caller}: {log}");
    }
    // The cancelled requests leave no debt.
    search(flooding, 200).await;
    agency.officer.run_json(&["unit", "show", "traffic"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_default_limits_serve_200_browsers_behind_one_address() {
    let scratch = Scratch::new("browsers");
    let site = Site::start(&scratch, "");
    let mut sessions = JoinSet::new();
    // One person can have only a few sessions.
    for number in 0..25 {
        let name = format!("custodian.{number}");
        site.group.cli.run_json(&["person", "add", &name, "--role", "custodian", "--unit", "city"]);
        site.group.cli_of(&name, "custodian");
        let channel = connect(&scratch, &name).await;
        sessions.extend((0..8).map(|_| sign_in(site.console, channel.clone())));
    }
    let sessions = sessions.join_all().await;
    // Each browser keeps six connections open, and all use them at once.
    let paths = ["/search", "/grants", "/sign-in", "/worker.js", "/worker.js", "/worker.js"];
    let mut connections = JoinSet::new();
    for cookies in &sessions {
        for path in paths {
            let (console, cookies) = (site.console, cookies.clone());
            connections.spawn(async move {
                let mut connection = Connection::open(console).await;
                assert_eq!(connection.get("/worker.js", &cookies).await, 200);
                (connection, path, cookies)
            });
        }
    }
    let connections = connections.join_all().await;
    let requests = connections.into_iter().map(|(mut connection, path, cookies)| async move {
        assert_eq!(connection.get(path, &cookies).await, 200, "{path}");
    });
    assert_eq!(requests.collect::<JoinSet<_>>().join_all().await.len(), 1200);
    assert_eq!([site.throttled("browser"), site.throttled("address")], [0, 0]);
}
