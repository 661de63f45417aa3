//! The content destination of an Axis body-worn system (`docs/operating/axis.md`).
//!
//! The system controller is the client of a subset of OpenStack Swift, in which a container is a
//! recording. `listener` accepts its connections and `swift` answers its requests. `delivery` receives
//! an object and seals it with the fields from `description`. `containers` keeps the metadata.

mod config;
mod connection_file;
mod containers;
mod delivery;
mod description;
mod listener;
mod metadata;
mod numbering;
mod proofs;
mod refusal;
mod swift;
mod tokens;

use std::sync::Arc;

use custos_core::{Descriptor, details::DescriptorDetails};
use hyper::HeaderMap;
use tokio::net::TcpListener;

pub(crate) use self::config::AxisConfig;
use self::{
    connection_file::Credentials,
    containers::{Container, Containers},
    delivery::Incoming,
    description::{Arrival, Description},
    metadata::{Metadata, OF_CONTAINER, OF_OBJECT},
    proofs::LateProofs,
    tokens::Tokens,
};
use crate::{Station, StationError};

/// What all requests share.
struct Destination {
    station: Arc<Station>,
    config: AxisConfig,
    tokens: Tokens,
    containers: Containers,
    incoming: Incoming,
    late_proofs: LateProofs,
    has_categories: bool,
}

/// Writes the connection file and serves controllers. Returns only if it cannot start.
pub(crate) async fn serve(station: Arc<Station>, config: AxisConfig) -> Result<(), StationError> {
    let invalid = |reason| StationError::Config { path: station.config.path.clone(), reason };
    config.check().map_err(invalid)?;
    let (directory, address) = (station.config.state.join("axis"), config.listen());
    let listener = TcpListener::bind(address).await;
    let listener = listener.map_err(|source| StationError::Listen { address, source })?;
    let containers = Containers::open(directory.join("containers"))?;
    let incoming = Incoming::open(directory.join("incoming"))?;
    let Credentials { key, tls, has_categories } = connection_file::write(&directory, &config)?;
    if tls.is_none() {
        tracing::warn!(
            "axis.url begins with http://, so the footage and the key are not encrypted"
        );
    }
    if has_categories && config.categories.is_empty() {
        tracing::warn!(
            "axis.categories is empty, but controllers were told to take their categories from here, so officers can choose none; list the categories"
        );
    }
    let file = directory.join(connection_file::NAME);
    tracing::info!(%address, connection_file = %file.display(), "serving Axis systems");
    let destination = Destination {
        station,
        config,
        tokens: Tokens::new(&key),
        containers,
        incoming,
        late_proofs: LateProofs::default(),
        has_categories,
    };
    match listener::serve(listener, tls, Arc::new(destination)).await {}
}

/// Describes the object `CONTAINER/NAME` without a station, for the fuzzer. The headers have the
/// metadata of both, and that of the object also stands for its user.
#[must_use]
pub fn describe_axis_object(
    path: &[u8],
    headers: &HeaderMap,
    content: &[u8],
) -> Option<(Descriptor, DescriptorDetails)> {
    let path = metadata::decode(path);
    let (container, name) = path.split_once('/')?;
    let [whole, own] =
        [OF_CONTAINER, OF_OBJECT].map(|it| Metadata::default().merged(headers, it).ok());
    let container =
        Container { name: container.to_owned(), metadata: whole?, ..Container::default() };
    let metadata = &own?;
    let arrival =
        Arrival { name, metadata, head: content, user: metadata, categories: &[], location: None };
    let description = Description::new(&container, &arrival);
    Some((description.descriptor(name), description.details))
}
