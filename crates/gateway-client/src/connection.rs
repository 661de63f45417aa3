mod gateways;

use std::{io, sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBuilder};
use custos_core::{limits, with_causes};
use custos_transport::Direct;
use custos_wire::{
    Rpc,
    statement::Statement,
    v1::{
        cluster_service_client::ClusterServiceClient,
        playback_service_client::PlaybackServiceClient, upload_service_client::UploadServiceClient,
    },
};
use futures::{Stream, TryStreamExt};
use prost::Message;
use tokio::time::{Instant, sleep, timeout};
use tonic::{
    Code, ConnectError, Request, Status, client::Grpc, codegen::http::uri::PathAndQuery,
    metadata::MetadataMap,
};
use tonic_prost::ProstCodec;

use self::gateways::Gateways;
use crate::{ClientConfig, ClientError, signing::Signer};

/// Default time for which a connection is retried. A gateway restarts within it.
const CONNECT_FOR: Duration = Duration::from_secs(10);
const CONNECT_PAUSE_MAX: Duration = Duration::from_secs(1);
/// Pauses between attempts while the cluster is unavailable.
pub(crate) const RETRY_PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(Duration::from_secs(5))
    .without_max_times();
/// The status of a call follows its last message at once.
const STATUS_WAIT: Duration = Duration::from_secs(1);

/// Lets a call end after its last message. Otherwise the server can count it as cancelled.
pub(crate) async fn wait_for_status(next_message: impl Future) {
    // The last message has decided the outcome.
    let _ = timeout(STATUS_WAIT, next_message).await;
}

/// A connection to a cluster. Cheap to clone; connects at the first call and after a failure.
///
/// With several gateways, it changes to the next if one does not answer or cannot reach the cluster.
#[derive(Debug, Clone)]
pub struct Client {
    channel: Gateways,
    pub(crate) signer: Arc<Signer>,
    connect_for: Duration,
}

impl Client {
    /// Prepares a connection with TLS 1.3 and the client's certificate.
    ///
    /// # Errors
    /// [`ClientError::Connect`] if endpoint, certificate or key are invalid. Whether the server
    /// responds shows at the first call.
    pub fn connect(config: &ClientConfig) -> Result<Self, ClientError> {
        let error = |reason| ClientError::Connect { endpoint: config.endpoint.clone(), reason };
        let channel = Gateways::new(config.connectors().map_err(error)?);
        let signer = Arc::new(Signer::new(&config.key_pem));
        Ok(Self { channel, signer, connect_for: CONNECT_FOR })
    }

    /// Sets how long a call retries while no connection can be opened; 10 seconds by default. Uploads
    /// use [`PutOptions::retry_for`](crate::PutOptions::retry_for) instead.
    #[must_use]
    pub fn connect_for(self, connect_for: Duration) -> Self {
        Self { connect_for, ..self }
    }

    /// Starts a call, and repeats it while it cannot be sent. If a gateway answers that the cluster is
    /// unavailable, each other gateway is asked once. A call with an unknown outcome is not repeated.
    pub(crate) async fn send<T, F>(&self, call: impl Fn() -> F) -> Result<T, ClientError>
    where
        F: Future<Output = Result<tonic::Response<T>, Status>>,
    {
        let started = Instant::now();
        let mut pauses = RETRY_PAUSES.with_max_delay(CONNECT_PAUSE_MAX).build();
        let mut other_gateways = 1..self.channel.count();
        loop {
            let status = match call().await {
                Ok(response) => return Ok(response.into_inner()),
                Err(status) => status,
            };
            let is_answer = std::error::Error::source(&status).is_none();
            if is_answer && status.code() == Code::Unavailable && other_gateways.next().is_some() {
                continue;
            }
            let is_unsent = is_unsent(&status);
            let error = self.error_of(status);
            let pause =
                pauses.next().filter(|pause| started.elapsed() + *pause <= self.connect_for);
            match pause {
                Some(pause) if is_unsent && matches!(error, ClientError::Connect { .. }) => {
                    tracing::debug!(%error, "connecting again");
                    sleep(pause).await;
                }
                _ => return Err(error),
            }
        }
    }

    /// Returns the address of the gateway in use.
    #[must_use]
    pub fn endpoint(&self) -> &str {
        self.channel.current()
    }

    /// Calls any method of the public API that does not stream. The request determines the method.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn call<R: Rpc>(&self, request: R) -> Result<R::Response, ClientError> {
        self.call_with(R::PATH, request, MetadataMap::new()).await
    }

    /// Calls the method at `path` with messages of any release, and signs `statement`.
    ///
    /// # Errors
    /// As [`call_signed`](Self::call_signed).
    pub async fn call_at<Q: Message + Clone + 'static, A: Message + Default + 'static>(
        &self,
        path: &'static str,
        request: Q,
        statement: Option<&Statement>,
    ) -> Result<A, ClientError> {
        let metadata = match statement {
            Some(statement) => self.sign(statement).await?,
            None => MetadataMap::new(),
        };
        self.call_with(path, request, metadata).await
    }

    async fn call_with<Q: Message + Clone + 'static, A: Message + Default + 'static>(
        &self,
        path: &'static str,
        request: Q,
        metadata: MetadataMap,
    ) -> Result<A, ClientError> {
        let (len, bytes_max) = (request.encoded_len(), limits::GRPC_MESSAGE_BYTES_MAX);
        if len > bytes_max {
            return Err(ClientError::too_large("request", len, bytes_max));
        }
        self.send(|| async {
            let mut grpc = Grpc::new(self.channel.clone())
                .max_decoding_message_size(limits::LISTING_MESSAGE_BYTES_MAX);
            grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
            let codec = ProstCodec::<Q, A>::default();
            let request =
                Request::from_parts(metadata.clone(), Default::default(), request.clone());
            grpc.unary(request, PathAndQuery::from_static(path), codec).await
        })
        .await
    }

    /// Calls one of the [`methods`](crate::methods) that stream their response.
    ///
    /// # Errors
    /// As [`call`](Self::call).
    pub async fn stream_at<Q: Message + Clone + 'static, A: Message + Default + 'static>(
        &self,
        path: &'static str,
        request: Q,
    ) -> Result<impl Stream<Item = Result<A, ClientError>>, ClientError> {
        let open = || async {
            let mut grpc = Grpc::new(self.channel.clone());
            grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
            let (request, codec) = (Request::new(request.clone()), ProstCodec::<Q, A>::default());
            grpc.server_streaming(request, PathAndQuery::from_static(path), codec).await
        };
        Ok(self.send(open).await?.map_err(|status| self.error_of(status)))
    }

    pub(crate) fn uploads(&self) -> UploadServiceClient<Direct<Gateways>> {
        UploadServiceClient::new(Direct::client(self.channel.clone()))
    }

    pub(crate) fn playback(&self) -> PlaybackServiceClient<Direct<Gateways>> {
        PlaybackServiceClient::new(Direct::client(self.channel.clone()))
    }

    pub(crate) fn cluster(&self) -> ClusterServiceClient<Gateways> {
        ClusterServiceClient::new(self.channel.clone())
            .max_decoding_message_size(limits::GRPC_MESSAGE_BYTES_MAX)
    }

    /// Converts a status. Only a status that did not come from the server has a source.
    pub(crate) fn error_of(&self, status: Status) -> ClientError {
        let Some(source) = std::error::Error::source(&status) else {
            return ClientError::Server(status.into());
        };
        let (endpoint, reason) = (self.endpoint().to_owned(), with_causes(source));
        match is_untrusted(source) {
            true => ClientError::Untrusted { endpoint, reason },
            false => ClientError::Connect { endpoint, reason },
        }
    }
}

fn is_unsent(status: &Status) -> bool {
    std::iter::successors(std::error::Error::source(status), |&error| error.source())
        .any(|error| error.is::<ConnectError>())
}

/// Returns whether TLS failed because either side rejected the other's certificate.
fn is_untrusted(error: &(dyn std::error::Error + 'static)) -> bool {
    let mut next = Some(error);
    while let Some(error) = next {
        // `source` of an I/O error skips the error that it wraps.
        let wrapped = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        let tls = match wrapped {
            Some(inner) => inner.downcast_ref::<rustls::Error>(),
            None => error.downcast_ref::<rustls::Error>(),
        };
        if let Some(tls) = tls {
            return is_about_certificate(tls);
        }
        next = error.source();
    }
    false
}

fn is_about_certificate(error: &rustls::Error) -> bool {
    use rustls::{AlertDescription as Alert, Error};
    match error {
        Error::InvalidCertificate(_) | Error::NoCertificatesPresented => true,
        Error::AlertReceived(alert) => matches!(
            alert,
            Alert::BadCertificate
                | Alert::UnsupportedCertificate
                | Alert::CertificateRevoked
                | Alert::CertificateExpired
                | Alert::CertificateUnknown
                | Alert::CertificateRequired
                | Alert::UnknownCA
                | Alert::AccessDenied
                // The signature is that of another authority with the same name.
                | Alert::DecryptError
        ),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use custos_transport::{Credentials, TlsStream};
    use custos_wire::v1::GetCaseRequest;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_certificate_that_the_server_rejects_is_never_reported_as_a_network_failure() {
        let [(server, server_key), (foreign, foreign_key)] = [(); 2].map(|()| {
            let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("made");
            (made.cert.pem().into_bytes(), made.signing_key.serialize_pem().into_bytes())
        });
        let tls = Credentials { ca_pem: &server, certificate_pem: &server, key_pem: &server_key };
        let tls = tls.server_config().expect("valid");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let endpoint = format!("https://{}", listener.local_addr().expect("an address"));
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                TlsStream::accept(tls.clone(), socket).await.expect_err("rejected");
            }
        });
        let config = ClientConfig {
            endpoint,
            ca_pem: server,
            certificate_pem: foreign,
            key_pem: foreign_key,
        };
        for _ in 0..30 {
            let client = Client::connect(&config).expect("valid").connect_for(Duration::ZERO);
            let error = client.call(GetCaseRequest::default()).await.expect_err("rejected");
            assert!(matches!(error, ClientError::Untrusted { .. }), "{error}");
        }
    }
}
