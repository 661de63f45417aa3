use std::net::SocketAddr;

use custos_transport::{CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, STREAM_WINDOW_BYTES};
use tokio::{net::TcpListener, runtime::Runtime};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::{Server, ServerTlsConfig, server::Router};

/// A gRPC server at 127.0.0.1 in a separate runtime, so that it can be stopped like a killed
/// process.
pub struct TestServer {
    address: SocketAddr,
    runtime: Option<Runtime>,
}

impl TestServer {
    /// Starts a server at a free port.
    ///
    /// # Panics
    /// If it cannot start.
    pub fn start(tls: ServerTlsConfig, services: impl FnOnce(Server) -> Router) -> Self {
        Self::start_at(SocketAddr::from(([127, 0, 0, 1], 0)), tls, services)
    }

    /// # Panics
    /// If it cannot start.
    pub fn start_at(
        address: SocketAddr,
        tls: ServerTlsConfig,
        services: impl FnOnce(Server) -> Router,
    ) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("a runtime");
        let socket = std::net::TcpListener::bind(address).expect("a port");
        socket.set_nonblocking(true).expect("a socket");
        let address = socket.local_addr().expect("an address");
        let server = Server::builder()
            .tls_config(tls)
            .expect("certificates")
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .max_frame_size(FRAME_BYTES_MAX);
        let router = services(server);
        runtime.spawn(async move {
            let listener = TcpListener::from_std(socket).expect("a socket");
            router.serve_with_incoming(TcpListenerStream::new(listener)).await
        });
        Self { address, runtime: Some(runtime) }
    }

    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The URL of the server.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("https://{}", self.address)
    }

    /// Stops the server immediately. All connections fail, and the port is free on return.
    ///
    /// # Panics
    /// If a thread of the server panicked.
    pub fn kill(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            // A runtime cannot be dropped in the context of another one.
            std::thread::spawn(move || drop(runtime)).join().expect("no panic");
        }
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        self.kill();
    }
}
