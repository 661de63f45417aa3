//! Decides for all HTTP clients whether a call goes through a proxy (`docs/operating/proxies.md`).

use std::{env, sync::LazyLock};

use hyper::Uri;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};

/// Secrets travel to these hosts without TLS, and a proxy on another machine cannot reach them.
const THIS_MACHINE: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

static MATCHER: LazyLock<Option<Matcher>> = LazyLock::new(|| {
    // The library applies `*` to names, but not to addresses.
    let exempt = env::var("NO_PROXY").or_else(|_| env::var("no_proxy")).unwrap_or_default();
    exempt.split(',').all(|it| it.trim() != "*").then(Matcher::from_env)
});

/// Returns the proxy that the environment names for a URL.
pub(crate) fn proxy_for(url: &Uri) -> Option<Intercept> {
    let host = url.host()?;
    let is_local = THIS_MACHINE.iter().any(|it| it.eq_ignore_ascii_case(host));
    MATCHER.as_ref().filter(|_| !is_local)?.intercept(url)
}
