//! Makes join codes, and issues the certificates of the stations that have used one (ADR 51).

use custos_authority::{AuthorityError, JoinCode, StationAnswer, StationIssuer, StationRequest};
use custos_core::{Actor, ErrorKind, records::Key};
use custos_ledger::{filing::JoinStation, maintenance::MaintenanceCommand};
use tokio::task::spawn_blocking;

use crate::{Gateway, GatewayError};

/// A code that counts as soon as `InviteStation` has named its key.
pub struct NewJoinCode {
    /// Its public key.
    pub code_key: String,
    /// The command line for the station, which contains the secret.
    pub command: String,
}

impl Gateway {
    /// Returns whether this gateway has an issuer for stations.
    #[must_use]
    pub fn can_join_stations(&self) -> bool {
        self.inner.options.station_issuer.is_some()
    }

    /// Derives a code from secret random bytes.
    ///
    /// # Errors
    /// This gateway has no usable issuer.
    pub async fn new_join_code(&self, seed: [u8; 32]) -> Result<NewJoinCode, GatewayError> {
        let authorities = self.authorities_for_stations().await?;
        let code = JoinCode::new(seed, &authorities);
        Ok(NewJoinCode { code_key: code.key(), command: code.command(self.join_url()) })
    }

    /// Returns the authorities that sign the certificates of the servers, in PEM.
    ///
    /// # Errors
    /// This gateway has no usable issuer.
    pub async fn authorities_for_stations(&self) -> Result<String, GatewayError> {
        self.with_issuer(StationIssuer::authorities).await
    }

    /// Certifies the key of a station. A key that is not registered yet needs a code.
    ///
    /// # Errors
    /// The ledger rejects the key or the code, or this gateway has no usable issuer.
    pub async fn certify_station(
        &self,
        mut request: StationRequest,
    ) -> Result<StationAnswer, GatewayError> {
        let fingerprint = request.fingerprint();
        let fingerprint = fingerprint.map_err(|it| GatewayError::new(it.kind(), it.to_string()))?;
        let proof = request.proof.take().map(|it| (it.code_key, it.signature));
        let (code_key, signature) = proof.unwrap_or_default();
        let join = JoinStation { key: Key::id_of(fingerprint), code_key, signature };
        self.check_has_filing().await?;
        // Anybody can send this request, so only a valid one may reach the log of the ledger.
        let (found, now) = (self.read(join.clone()).await?, self.now());
        let answer = self.with_issuer(move |it| it.answer(found.station, &request, now)).await?;
        if !found.has_joined {
            let actor = Actor { name: self.inner.options.name.clone(), ..Actor::system() };
            self.submit(&actor, MaintenanceCommand::JoinStation(join).into()).await?;
        }
        Ok(answer)
    }

    /// A gateway with an issuer has a console.
    pub(crate) fn join_url(&self) -> &str {
        self.inner.options.console_url.as_deref().unwrap_or_default()
    }

    async fn with_issuer<T: Send + 'static>(
        &self,
        work: impl FnOnce(&StationIssuer) -> Result<T, AuthorityError> + Send + 'static,
    ) -> Result<T, GatewayError> {
        let issuer = self.inner.options.station_issuer.clone().ok_or_else(|| {
            let message = "stations cannot join through this gateway, because its configuration \
                           has no stations.issuer_key; see \"Join codes\" in docs/operating/operations.md";
            GatewayError::new(ErrorKind::FailedPrecondition, message)
        })?;
        let done = spawn_blocking(move || work(&issuer).map_err(|it| it.to_string())).await;
        done.unwrap_or_else(|it| Err(it.to_string())).map_err(|error| {
            tracing::error!(error, "cannot use the issuer for stations");
            let message = "the gateway cannot use its issuer for stations; its log has the cause";
            GatewayError::new(ErrorKind::Unavailable, message)
        })
    }
}
