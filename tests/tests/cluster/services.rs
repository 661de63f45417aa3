//! A cluster of several processes serves clients over two gateways, and while its processes
//! restart.

use std::fs;

use custos_ledger::Query;
use custos_tests::{
    Agency, ClientConfig, Content, Member, NodeCluster, Scratch, SeededRandom, SourceFile,
    expect_round_trip, metrics_page, text,
};
use custos_wire::internal_v1::{
    GetStatusRequest, QueryRequest, ledger_service_client::LedgerServiceClient,
    shard_service_client::ShardServiceClient,
};
use tonic::{
    Code, Status,
    transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity},
};
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

/// Rounds in which a hold is placed and released.
const HOLD_ROUNDS: usize = 5;

#[tokio::test]
async fn a_cluster_serves_clients_over_two_gateways_and_during_restarts() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("cluster");
    let mut cluster = NodeCluster::start(&scratch);
    expect_rolling_restart(&mut cluster, &scratch, &mut random);
    expect_services(&cluster).await;
    expect_round_trip(&cluster.cli(0), &cluster.cli(1), &scratch, &mut random);
    r11_a_hold_placed_over_one_gateway_applies_to_the_other(&cluster, &scratch);
}

/// Restarts one process after the other, as an upgrade does.
fn expect_rolling_restart(cluster: &mut NodeCluster, scratch: &Scratch, random: &mut SeededRandom) {
    let sealed = [("small.bin", 70_000), ("large.bin", 20 << 20)].map(|(name, size)| {
        let file = scratch.source_file(name, Content { seed: random.next_u64(), size });
        let id = cluster.cli(0).put(&file).evidence_id;
        (file, id)
    });
    let expect_same = |cluster: &NodeCluster, gateway: usize| {
        for (SourceFile { path, .. }, id) in &sealed {
            cluster.cli(gateway).expect_same(path, id);
        }
    };
    let before = cluster.status(0).expect("a status");
    let origin =
        |cluster: &NodeCluster| cluster.cli(0).run_json(&["log", "checkpoint"])["origin"].clone();
    let origin_before = origin(cluster);

    for member in cluster.members() {
        let status = cluster.daemon(member).terminate();
        assert_eq!(status.code(), Some(0), "exit code of {member}");
        // Downloads need the ledger, because they have an entry in the custody log.
        if member != Member::Ledger {
            expect_same(cluster, usize::from(member == Member::Gateway(0)));
        }
        let ready_after = cluster.daemon(member).restart();
        println!("{member} was ready after {ready_after:?}");
        cluster.wait_until_whole();
    }

    expect_same(cluster, 0);
    expect_same(cluster, 1);
    let after = cluster.status(1).expect("a status");
    assert_eq!(after.placement_groups, before.placement_groups);
    assert!(after.epoch > before.epoch, "restarts change the cluster map");
    for disk in before.disks() {
        let now = after.disk(&disk.disk_id);
        assert!(now.works() && now.generation > disk.generation, "{now:?} was {disk:?}");
        assert_eq!((now.slots, now.shards()), (disk.slots, disk.shards()), "{}", disk.disk_id);
    }
    assert_eq!(origin(cluster), origin_before, "the custody log is the same");
    let file = scratch.source_file("after.bin", Content { seed: random.next_u64(), size: 9 << 20 });
    let id = cluster.cli(1).put(&file).evidence_id;
    cluster.cli(0).expect_same(&file.path, &id);
}

/// Checks metrics and health of each process, and that internal services accept only nodes with the
/// right role (invariant I8).
async fn expect_services(cluster: &NodeCluster) {
    for member in cluster.members() {
        let page = metrics_page(cluster.config(member).metrics).expect("metrics");
        assert!(page.contains("custos_") && page.ends_with("# EOF\n"), "{member}: {page}");
        let channel = connect(&cluster.client("probe", "developer", member)).await;
        let health = HealthClient::new(channel).check(HealthCheckRequest::default()).await;
        let health = health.expect("a response").into_inner();
        assert_eq!(health.status(), ServingStatus::Serving, "{member}");
    }
    for role in ["developer", "station", "playback", "nobody", "system"] {
        let storage = cluster.client("probe", role, Member::Storage(0));
        assert_eq!(code_of(get_status(&storage).await), Code::PermissionDenied, "{role}");
        let ledger = cluster.client("probe", role, Member::Ledger);
        assert_eq!(code_of(query_ledger(&ledger).await), Code::PermissionDenied, "{role}");
    }
    for (member, code) in [
        (Member::Gateway(0), Code::Ok),
        (Member::Storage(1), Code::Ok),
        (Member::Ledger, Code::PermissionDenied),
    ] {
        let storage = cluster.client_of(member, Member::Storage(0));
        assert_eq!(code_of(get_status(&storage).await), code, "{member}");
        let ledger = cluster.client_of(member, Member::Ledger);
        assert_eq!(code_of(query_ledger(&ledger).await), code, "{member}");
    }
    let gateway = cluster.client_of(Member::Storage(0), Member::Gateway(0));
    assert_eq!(code_of(get_status(&gateway).await), Code::Unimplemented);
    assert_eq!(code_of(query_ledger(&gateway).await), Code::Unimplemented);
}

async fn get_status(client: &ClientConfig) -> Result<(), Status> {
    let mut shards = ShardServiceClient::new(connect(client).await);
    shards.get_status(GetStatusRequest {}).await.map(drop)
}

async fn query_ledger(client: &ClientConfig) -> Result<(), Status> {
    let mut ledger = LedgerServiceClient::new(connect(client).await);
    let request = QueryRequest { query: Query::Checkpoint.encode(), origin: String::new() };
    ledger.query(request).await.map(drop)
}

fn code_of(response: Result<(), Status>) -> Code {
    response.map_or_else(|status| status.code(), |()| Code::Ok)
}

async fn connect(client: &ClientConfig) -> Channel {
    let ClientConfig { endpoint, ca, certificate, key } = client;
    let [ca, certificate, key] = [ca, certificate, key].map(|path| fs::read(path).expect("PEM"));
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(ca))
        .identity(Identity::from_pem(certificate, key));
    let endpoint = Endpoint::from_shared(endpoint.clone()).expect("a URL");
    endpoint.tls_config(tls).expect("valid certificates").connect().await.expect("a connection")
}

fn r11_a_hold_placed_over_one_gateway_applies_to_the_other(
    cluster: &NodeCluster,
    scratch: &Scratch,
) {
    // The head of the squad uses the second gateway, everybody else the first.
    let gateway_of = |name: &str| usize::from(name == "wu.gang");
    let agency = Agency::register_on_nodes(cluster, scratch, gateway_of);
    agency.create_case("C-1");
    let clip = scratch.source_file("clip.mp4", Content { seed: 3, size: 100_000 });
    let id = agency.put_into_case(&clip.path, "C-1");
    let propose = ["dispose", "propose", &id, "--reason", "is in the way"];
    for _ in 0..HOLD_ROUNDS {
        let hold = ["hold", "place", "--reason", "complaint", "--case", "C-1"];
        let hold = agency.head.run_json(&hold);
        agency.custodian.expect_rejected(&propose, "R11", "evidence");
        let release = ["hold", "release", text(&hold, "id"), "--reason", "it was withdrawn"];
        agency.head.run_json(&release);
        agency.custodian.expect_rejected(&propose, "R10", "evidence");
    }
    let entries = agency.head.run_json_lines(&["log", "show", &id]);
    let rejected = entries.iter().filter(|it| it["action"] == "rejected").count();
    assert_eq!(rejected, 2 * HOLD_ROUNDS, "each attempt has an entry: {entries:?}");
    let pending = agency.custodian.run_json_lines(&["tasks", "--list", "dispositions-pending"]);
    assert!(pending.is_empty(), "{pending:?}");
}
