//! The table `[axis]` of the station's configuration.

use std::{
    collections::HashSet,
    net::{IpAddr, Ipv4Addr, SocketAddr},
};

use hyper::Uri;
use serde::{Deserialize, Serialize};

const SITE_NAME_BYTES_MAX: usize = 64;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AxisConfig {
    /// Where the controller reaches this station.
    pub(super) url: Url,
    listen: Option<SocketAddr>,
    site_name: Option<String>,
    #[serde(default)]
    pub(super) container_type: ContainerType,
    #[serde(default)]
    pub(super) categories: Vec<Category>,
}

/// The format of clips.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ContainerType {
    /// The controller's own default is Matroska, which fewer browsers play.
    #[default]
    Mp4,
    Mkv,
}

/// What an officer can choose for a recording.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all(serialize = "PascalCase"))]
pub(super) struct Category {
    pub(super) id: String,
    pub(super) name: String,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Url {
    /// Without a slash at the end.
    pub(super) text: String,
    pub(super) host: String,
    pub(super) has_tls: bool,
    port: u16,
}

impl TryFrom<String> for Url {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(text.trim_end_matches('/')).ok_or(
            "must be the address and port at which the controller reaches this machine, such as https://192.0.2.10:7420",
        )
    }
}

impl Url {
    fn parse(text: &str) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let (scheme, host, port) = (uri.scheme_str()?, uri.host()?, uri.port_u16()?);
        let is_plain =
            matches!(scheme, "http" | "https") && text == format!("{scheme}://{host}:{port}");
        let host = host.trim_matches(['[', ']']).to_owned();
        let is_any = host.is_empty() || host.parse().is_ok_and(|it: IpAddr| it.is_unspecified());
        let url = Self { text: text.to_owned(), host, has_tls: scheme == "https", port };
        (is_plain && !is_any && port > 0).then_some(url)
    }
}

impl AxisConfig {
    pub(super) fn listen(&self) -> SocketAddr {
        let ip = self.url.host.parse().unwrap_or(match &*self.url.host {
            "localhost" => Ipv4Addr::LOCALHOST.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        });
        self.listen.unwrap_or(SocketAddr::new(ip, self.url.port))
    }

    pub(super) fn site_name(&self) -> &str {
        self.site_name.as_deref().unwrap_or("Custos")
    }

    pub(super) fn check(&self) -> Result<(), String> {
        let len = self.site_name().len();
        if !(1..=SITE_NAME_BYTES_MAX).contains(&len) {
            return Err(format!(
                "axis.site_name is {len} bytes; must be 1 to {SITE_NAME_BYTES_MAX}"
            ));
        }
        let mut ids = HashSet::new();
        match self
            .categories
            .iter()
            .find(|it| it.id.is_empty() || it.name.is_empty() || !ids.insert(&it.id))
        {
            Some(it) => {
                Err(format!("axis.categories: {:?} needs a name, and an id of its own", it.id))
            }
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_url_is_one_that_a_controller_can_connect_to() {
        assert_eq!(Url::try_from("https://[::1]:7420/".to_owned()).expect("valid").host, "::1");
        for url in
            ["dock:7420", "https://dock", "https://0.0.0.0:1", "https://a:1/auth", "ftp://a:1"]
        {
            assert!(Url::parse(url).is_none(), "{url}");
        }
    }
}
