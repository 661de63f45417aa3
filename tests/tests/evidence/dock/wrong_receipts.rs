//! A gateway that answers with a wrong receipt. It is a proxy before the real one.

use std::{convert::Infallible, fs, sync::Arc};

use custos_tests::{Authority, ClientConfig};
use custos_transport::{Connector, Credentials, TlsStream};
use custos_wire::v1::GetReceiptResponse;
use http_body_util::{BodyExt, Full};
use hyper::{
    HeaderMap, Request, Response,
    body::{Bytes, Incoming},
    header::HeaderValue,
    service::service_fn,
};
use hyper_util::rt::{TokioExecutor, TokioIo};
use parking_lot::Mutex;
use prost::Message;
use tokio::{net::TcpListener, runtime::Runtime};
use tonic::{body::Body, codegen::Service};

use super::{CAMERAS, Dock, segment, sorted, video};

/// Passes all calls on, but answers `GetReceipt` with `receipt` while there is one.
async fn serve(
    listener: TcpListener,
    own: ClientConfig,
    gateway: ClientConfig,
    receipt: Arc<Mutex<Option<String>>>,
) {
    let read = |it: &ClientConfig| {
        [&it.ca, &it.certificate, &it.key].map(|it| fs::read(it).expect("read"))
    };
    let [ca_pem, certificate_pem, key_pem] = &read(&gateway);
    let connector =
        Connector::new(&gateway.endpoint, Credentials { ca_pem, certificate_pem, key_pem })
            .expect("valid");
    let channel = connector.endpoint().connect_with_connector_lazy(connector);
    let [_, certificate_pem, key_pem] = &read(&own);
    let tls = Credentials { ca_pem, certificate_pem, key_pem }.server_config().expect("valid");
    let service = service_fn(move |request: Request<Incoming>| {
        let wrong =
            receipt.lock().clone().filter(|_| request.uri().path().ends_with("/GetReceipt"));
        let mut channel = channel.clone();
        async move {
            if let Some(receipt) = wrong {
                // An answer before the end of the request would reset its stream.
                let _read = request.into_body().collect().await;
                return Ok(response(receipt));
            }
            std::future::poll_fn(|it| channel.poll_ready(it)).await?;
            channel.call(request.map(Body::new)).await
        }
    });
    while let Ok((socket, _)) = listener.accept().await {
        let Ok(stream) = TlsStream::accept(tls.clone(), socket).await else { continue };
        let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
        tokio::spawn(server.serve_connection(TokioIo::new(stream), service.clone()));
    }
}

fn response(signed_receipt: String) -> Response<Body> {
    let message = GetReceiptResponse { signed_receipt }.encode_to_vec();
    let frame = [&[0][..], &(message.len() as u32).to_be_bytes(), &message].concat();
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    let body =
        Full::new(Bytes::from(frame)).with_trailers(async { Some(Ok::<_, Infallible>(trailers)) });
    Response::new(Body::new(body))
}

#[test]
fn no_file_is_deleted_on_a_wrong_receipt() {
    let (dock, other_cluster) = (Dock::new("dock-receipts"), Dock::new("dock-foreign"));
    let settings = format!("delete = true\nread_back = false\n{CAMERAS}");
    let record =
        |dock: &Dock, filling| dock.write(&format!("dock/bay/{}", segment(1)), &video(filling));
    let receipt_of = |dock: &Dock| {
        dock.once(&settings).expect_exit(0);
        fs::read_to_string(&dock.files("state/receipts")[0]).expect("read")
    };
    let (old, new) = (record(&dock, "old"), record(&other_cluster, "new"));
    let (of_old, foreign) = (receipt_of(&dock), receipt_of(&other_cluster));
    record(&dock, "new");

    let (runtime, answer) = (Runtime::new().expect("starts"), Arc::default());
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("a port");
    let address = listener.local_addr().expect("an address");
    let tls =
        Authority::new(&dock.scratch.folder("tls")).issue_node("proxy", &["gateway"], address.ip());
    let (own, real) =
        (ClientConfig::new(address, &tls), ClientConfig::read(&dock.path("dock-1.toml")));
    ClientConfig { endpoint: own.endpoint.clone(), ca: tls.ca, ..real.clone() }
        .write(&dock.path("dock-1.toml"));
    runtime.spawn(serve(listener, own, real, Arc::clone(&answer)));

    for (receipt, reason) in [
        (of_old.replace(&old, &new), "has other hashes than were sealed"),
        (of_old, "is for other evidence"),
        (foreign, "key file"),
        (String::new(), "is not a receipt"),
    ] {
        *answer.lock() = Some(receipt);
        dock.once(&settings).expect_exit(6).expect_message(&[reason]);
        assert_eq!((dock.files("dock").len(), dock.files("state/receipts").len()), (1, 1));
        dock.expect_problem("wrong-receipt");
    }
    *answer.lock() = None;
    dock.once(&settings).expect_exit(0);
    assert_eq!((dock.files("dock"), dock.sealed()), (vec![], sorted([old, new])));
}
