//! Reads the keys of the provider of single sign-on. The leader does this, because a gateway could
//! otherwise add a key of its own (ADR 30).

use std::{error::Error, time::Duration};

use custos_core::RaftRole;
use custos_ledger::{
    maintenance::MaintenanceCommand,
    sign_on::{GetSignOn, Provider, ProviderKey, SignOnState, is_secure},
};
use custos_ports::LedgerExt;
use custos_transport::WebClient;
use serde_json::Value;
use tokio::time::sleep;
use tracing::warn;

use crate::Checkpoints;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const POLICY_INTERVAL: Duration = Duration::from_secs(3);
/// A key that the provider has withdrawn works for about this long.
const KEYS_INTERVAL: Duration = Duration::from_secs(12);
const DOCUMENT_BYTES_MAX: usize = 256 << 10;

impl Checkpoints {
    /// Keeps the ledger's copy of the provider's keys current. Never returns.
    pub async fn follow_provider(self) {
        let (mut web, mut logged) = (None, None);
        loop {
            sleep(POLICY_INTERVAL).await;
            if self.store().status().is_none_or(|it| it.report.role != RaftRole::Leader) {
                continue;
            }
            let Ok(state) = self.store().read(GetSignOn).await else { continue };
            let SignOnState { policy: Some(policy), provider: known } = *state else { continue };
            let web = web.get_or_insert_with(|| WebClient::new(DOCUMENT_BYTES_MAX));
            let updated = self.update_provider(web, &policy.issuer, known).await;
            let error = updated.err().map(|it| it.to_string());
            if error.is_some() && error != logged {
                warn!(error, "cannot read the keys of the provider of single sign-on");
            }
            logged = error;
            sleep(KEYS_INTERVAL).await;
        }
    }

    async fn update_provider(
        &self,
        web: &WebClient,
        issuer: &str,
        known: Option<Provider>,
    ) -> Result<()> {
        let get = async |url: &str| -> Result<Value> {
            let body = web.get(url).await?;
            Ok(serde_json::from_slice(&body).map_err(|error| format!("{url}: {error}"))?)
        };
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let found = get(&url).await?;
        if found["issuer"] != issuer {
            return Err(
                format!("{url} names the issuer {:.200}", found["issuer"].to_string()).into()
            );
        }
        let endpoint = |name| match found[name].as_str().filter(|it| is_secure(it)) {
            Some(url) => Ok(url.to_owned()),
            None => Err(format!("{url} has no `{name}` that starts with https://")),
        };
        let provider = Provider {
            issuer: issuer.to_owned(),
            authorization_endpoint: endpoint("authorization_endpoint")?,
            token_endpoint: endpoint("token_endpoint")?,
            keys: ProviderKey::all_in(&get(&endpoint("jwks_uri")?).await?),
        };
        if known.as_ref() != Some(&provider) {
            self.submit_command(MaintenanceCommand::PublishProvider(provider).into()).await?;
        }
        Ok(())
    }
}
