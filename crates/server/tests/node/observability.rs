use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    sync::mpsc,
};

use axum::{Router, body::to_bytes, extract::Request, response::IntoResponse};
use tonic::{service::Routes, transport::Server};

use crate::node::{DEADLINE, Node, check_rejected, dev, free_address};

pub(crate) fn get(address: &str, path: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("connects");
    write!(stream, "GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").expect("sent");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");
    response
}

#[test]
fn the_metrics_page_has_metrics_of_gateway_disks_ledger_and_process() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let address = free_address();
    let start = || {
        let mut command = dev(&data);
        command.args(["--metrics", &address]);
        let node = Node::spawn(command, &dir.path().join("log"));
        node.ready();
        node
    };
    let node = start();
    let page = get(&address, "/metrics");
    assert!(page.starts_with("HTTP/1.1 200"), "{page}");
    for line in [
        "custos_gateway_sealed_total 0",
        "custos_disk_online{disk=\"disk 2\"} 1",
        "custos_disk_suspect{disk=\"disk 2\"} 0",
        "custos_disk_fullness{disk=\"disk 2\"} 0",
        "custos_disk_io_errors{disk=\"disk 2\"} 0",
        "custos_disk_scrub_damaged{disk=\"disk 2\"} 0",
        "custos_ledger_leader 1",
        "custos_ledger_leader_known 1",
        "custos_ledger_role{role=\"leader\"} 1",
        "custos_ledger_role{role=\"follower\"} 0",
        "custos_ledger_term ",
        "custos_ledger_applied_index ",
        "custos_ledger_last_log_index ",
        "custos_ledger_voters 1",
        "custosd_build_info{version=",
        "process_resident_memory_bytes ",
        "process_cpu_seconds ",
        "process_open_fds ",
    ] {
        assert!(page.contains(&format!("\n{line}")), "{line} in {page}");
    }
    node.stop();
    fs::remove_dir_all(data.join("disks/2")).expect("removed");
    let _node = start();
    assert!(get(&address, "/metrics").contains("custos_disk_online{disk=\"disk 2\"} 0"));
    assert!(get(&address, "/").starts_with("HTTP/1.1 404"));
}

#[test]
fn the_log_can_be_json_and_the_environment_sets_its_filter() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let log = |argument: &str, filter: &str| {
        let mut command = dev(&data);
        command.args(["--log-format", argument]).env("CUSTOS_LOG", filter);
        let node = Node::spawn(command, &dir.path().join("log"));
        node.ready();
        node.stop()
    };
    let lines = log("json", "info");
    assert!(lines.lines().count() > 3, "{lines}");
    for line in lines.lines() {
        let value: serde_json::Value = serde_json::from_str(line).expect("JSON");
        assert!(value["level"].is_string() && value["fields"]["message"].is_string(), "{line}");
    }
    assert_eq!(log("text", "error"), "");
    let mut command = dev(&data);
    command.env("CUSTOS_LOG", "a=b=c");
    check_rejected(command, 2, &["CUSTOS_LOG"]);
}

/// Starts a collector that forwards the path and the body of each export.
async fn collector(exports: mpsc::Sender<(String, Vec<u8>)>) -> String {
    let app = Router::new().fallback(move |request: Request| {
        let exports = exports.clone();
        async move {
            let path = request.uri().path().to_owned();
            let body = to_bytes(request.into_body(), 4 << 20).await.expect("small");
            // The test may have ended.
            let _ = exports.send((path, body.to_vec()));
            // An empty gRPC message: all spans were accepted.
            ([("content-type", "application/grpc"), ("grpc-status", "0")], vec![0_u8; 5])
                .into_response()
        }
    });
    let address = free_address();
    let socket = address.parse().expect("address");
    tokio::spawn(Server::builder().add_routes(Routes::from(app)).serve(socket));
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn spans_are_exported_before_the_process_exits() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let (sender, exports) = mpsc::channel();
    let address = collector(sender).await;
    let mut command = dev(&data);
    command.args(["--otlp", &format!("http://{address}")]);
    let node = Node::spawn(command, &dir.path().join("log"));
    crate::tls::health_of(node.ready(), &data, "").await;
    tokio::task::block_in_place(|| node.stop());
    let traces = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
    let mut exports = std::iter::from_fn(|| exports.recv_timeout(DEADLINE).ok());
    let (_, body) = exports.find(|(path, _)| path == traces).expect("an export");
    let body = String::from_utf8_lossy(&body);
    assert!(body.contains("custosd") && body.contains("grpc.health.v1.Health/Check"), "{body}");
}

#[test]
fn an_unreachable_collector_does_not_affect_the_process() {
    let dir = tempfile::tempdir().expect("tempdir");
    let mut command = dev(dir.path());
    command.env("OTEL_EXPORTER_OTLP_ENDPOINT", format!("http://{}", free_address()));
    let node = Node::spawn(command, &dir.path().with_extension("log"));
    node.ready();
    node.stop();
}
