//! Makes the clients of the AWS SDK follow the rule of `proxy.rs`.

use aws_smithy_http_client::{
    Builder, Connector,
    proxy::ProxyConfig,
    tls::{Provider, rustls_provider::CryptoMode},
};
use aws_smithy_runtime_api::client::{
    http::{
        HttpClient, HttpConnector, HttpConnectorFuture, SharedHttpClient, SharedHttpConnector,
        http_client_fn,
    },
    orchestrator::HttpRequest,
};

use crate::proxy::proxy_for;

/// Returns the HTTP client for S3, KMS and their credentials.
#[must_use]
pub fn aws_http_client() -> SharedHttpClient {
    // This loads the root certificates now, and not within the time limit of the first call.
    drop(Connector::builder().tls_provider(Provider::Rustls(CryptoMode::AwsLc)).build());
    let [direct, proxied] = [ProxyConfig::disabled(), ProxyConfig::from_env()].map(client);
    http_client_fn(move |settings, components| {
        SharedHttpConnector::new(Routes {
            direct: direct.http_connector(settings, components),
            proxied: proxied.http_connector(settings, components),
        })
    })
}

fn client(proxy: ProxyConfig) -> SharedHttpClient {
    Builder::new().build_with_connector_fn(move |settings, components| {
        let mut builder = Connector::builder().proxy_config(proxy.clone());
        builder.set_connector_settings(settings.cloned());
        builder.set_sleep_impl(components.and_then(|it| it.sleep_impl()));
        builder.tls_provider(Provider::Rustls(CryptoMode::AwsLc)).build()
    })
}

#[derive(Debug)]
struct Routes {
    direct: SharedHttpConnector,
    proxied: SharedHttpConnector,
}

impl HttpConnector for Routes {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        match request.uri().parse().ok().as_ref().and_then(proxy_for) {
            Some(_) => self.proxied.call(request),
            None => self.direct.call(request),
        }
    }
}
