//! The content destination of an Axis body-worn system (`docs/axis.md`).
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
mod refusal;
mod swift;
mod tokens;

use std::sync::Arc;

use tokio::net::TcpListener;

pub(crate) use self::config::AxisConfig;
use self::{
    connection_file::Credentials, containers::Containers, delivery::Incoming, tokens::Tokens,
};
use crate::{Station, StationError};

/// What all requests share.
struct Destination {
    station: Arc<Station>,
    config: AxisConfig,
    tokens: Tokens,
    containers: Containers,
    incoming: Incoming,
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
    let Credentials { key, tls } = connection_file::write(&directory, &config)?;
    if tls.is_none() {
        tracing::warn!(
            "axis.url begins with http://, so the footage and the key are not encrypted"
        );
    }
    let file = directory.join(connection_file::NAME);
    tracing::info!(%address, connection_file = %file.display(), "serving Axis systems");
    let destination =
        Destination { station, config, tokens: Tokens::new(&key), containers, incoming };
    match listener::serve(listener, tls, Arc::new(destination)).await {}
}
