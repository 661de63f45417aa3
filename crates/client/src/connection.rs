use std::time::Duration;

use custos_gateway_client as inner;

use crate::{
    ClientConfig, ClientError,
    bridge::from_inner,
    core::records::SigningContext,
    wire::{Rpc, statement::Statement},
};

/// A connection to a cluster. Cheap to clone; connects at the first call and after a failure.
///
/// With several gateways, it changes to the next if one does not answer or cannot reach the cluster.
#[derive(Debug, Clone)]
pub struct Client(pub(crate) inner::Client);

impl Client {
    /// Prepares a connection with TLS 1.3 and the client's certificate.
    ///
    /// # Errors
    /// [`ClientError::Connect`] if endpoint, certificate or key are invalid. Whether the server
    /// responds shows at the first call.
    pub fn connect(config: &ClientConfig) -> Result<Self, ClientError> {
        Ok(Self(inner::Client::connect(&config.to_inner())?))
    }

    /// Sets how long a call retries while no connection can be opened; 10 seconds by default. Uploads
    /// use [`PutOptions::retry_for`](crate::PutOptions::retry_for) instead.
    #[must_use]
    pub fn connect_for(self, connect_for: Duration) -> Self {
        Self(self.0.connect_for(connect_for))
    }

    /// Returns the address of the gateway in use.
    #[must_use]
    pub fn endpoint(&self) -> &str {
        self.0.endpoint()
    }

    /// Calls any method of the public API that does not stream. The request determines the method.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn call<R: Rpc>(&self, request: R) -> Result<R::Response, ClientError> {
        Ok(self.0.call_at(R::PATH, request, None).await?)
    }

    /// As [`call`](Self::call), with a signature of `statement`.
    ///
    /// # Errors
    /// Also if the key cannot sign.
    pub async fn call_signed<R: Rpc>(
        &self,
        request: R,
        statement: &Statement,
    ) -> Result<R::Response, ClientError> {
        Ok(self.0.call_at(R::PATH, request, Some(statement)).await?)
    }

    /// Returns the origin, the time and the mode of the cluster. They can be a minute old.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn signing_context(&self) -> Result<SigningContext, ClientError> {
        from_inner(&self.0.signing_context().await?)
    }
}
