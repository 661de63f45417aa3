//! Starts the role `media`, beside a gateway or on its own.

use custos_core::{ErrorKind, limits::ID_BYTES_MAX};
use custos_gateway::services;
use custos_worker::{Gateways, Options};

use crate::{
    ServerError, config::MediaConfig, connections::tls::Certificates, running::roles::Roles,
};

/// With the value `off`, no process runs the role.
const SWITCH_VARIABLE: &str = "CUSTOS_MEDIA";

pub(crate) fn start(
    config: &MediaConfig,
    tls: &Certificates,
    roles: &mut Roles,
) -> Result<(), ServerError> {
    match std::env::var(SWITCH_VARIABLE).unwrap_or_default().as_str() {
        "" | "on" => {}
        "off" => {
            tracing::info!("{SWITCH_VARIABLE} turns the role media off");
            return Ok(());
        }
        other => {
            let message = format!("{SWITCH_VARIABLE} is {other:?}; must be on or off");
            return Err(ServerError::new(ErrorKind::Invalid, message));
        }
    }
    let gateways = match &roles.gateway {
        Some(gateway) => Gateways::local(services::for_worker(gateway.clone())),
        None => {
            let (gateways, urls) =
                (Gateways::default(), config.gateways.clone().unwrap_or_default());
            roles.tasks.spawn(gateways.clone().follow(urls, tls.changes()));
            gateways
        }
    };
    let MediaConfig {
        jobs,
        lease_seconds,
        allow_unconfined,
        ffmpeg,
        models_dir,
        engines_dir,
        language,
        ..
    } = config.clone();
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host = host.chars().filter(char::is_ascii_graphic).take(ID_BYTES_MAX).collect();
    let options = Options {
        host,
        jobs,
        lease_seconds,
        allow_unconfined,
        ffmpeg,
        models_dir,
        engines_dir,
        language,
    };
    roles.tasks.spawn(custos_worker::run(options, gateways));
    Ok(())
}
