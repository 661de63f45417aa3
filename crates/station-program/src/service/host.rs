//! The process that Windows starts as the service.

use std::{panic, process, time::Duration};

use custos_core::ErrorKind;
use custos_station::Until;
use tokio::sync::Notify;
use tracing::{error, info, warn};
use windows_service::{
    service::{
        ServiceControl, ServiceControlAccept, ServiceExitCode, ServiceState, ServiceStatus,
        ServiceType,
    },
    service_control_handler::{self, ServiceControlHandlerResult},
    service_dispatcher,
};
use windows_sys::Win32::System::Threading::{
    ProcessRedirectionTrustPolicy, SetProcessMitigationPolicy,
};

use super::{NAME, configuration, log};
use crate::{Failure, run_until};

static STOP: Notify = Notify::const_new();

pub(super) fn run() -> Result<(), Failure> {
    Ok(service_dispatcher::start(NAME, service_main)?)
}

extern "system" fn service_main(_count: u32, _arguments: *mut *mut u16) {
    log::start();
    panic::set_hook(Box::new(|panic| error!("{panic}")));
    distrust_junctions();
    if let Err(failure) = serve() {
        error!("{failure}");
        // Windows restarts a service that ends without a report.
        process::exit(failure.kind().exit_code().into());
    }
}

fn serve() -> Result<(), Failure> {
    let status = service_control_handler::register(NAME, |control| match control {
        ServiceControl::Stop | ServiceControl::Shutdown => {
            STOP.notify_one();
            ServiceControlHandlerResult::NoError
        }
        ServiceControl::Interrogate => ServiceControlHandlerResult::NoError,
        _ => ServiceControlHandlerResult::NotImplemented,
    })?;
    let running = ServiceStatus {
        service_type: ServiceType::OWN_PROCESS,
        current_state: ServiceState::Running,
        controls_accepted: ServiceControlAccept::STOP | ServiceControlAccept::SHUTDOWN,
        exit_code: ServiceExitCode::NO_ERROR,
        checkpoint: 0,
        wait_hint: Duration::ZERO,
        process_id: None,
    };
    status.set_service_status(running.clone())?;
    info!(version = env!("CARGO_PKG_VERSION"), "the service starts");
    let work = async {
        let (config, client) = configuration()?;
        Ok(custos_station::run(config, client, Until::Stopped).await.map(drop)?)
    };
    let stop = async {
        STOP.notified().await;
        Ok(())
    };
    let exit_code = match run_until(work, stop) {
        // A restart does not mend the configuration.
        Err(failure) if failure.kind() == ErrorKind::Invalid => {
            error!("{failure}");
            ServiceExitCode::ServiceSpecific(failure.kind().exit_code().into())
        }
        ended => ended.map(|()| ServiceExitCode::NO_ERROR)?,
    };
    info!("the service stops");
    Ok(status.set_service_status(ServiceStatus {
        current_state: ServiceState::Stopped,
        controls_accepted: ServiceControlAccept::empty(),
        exit_code,
        ..running
    })?)
}

/// A user who may write to a source could turn it into a junction, and have any folder wiped.
#[allow(unsafe_code, reason = "no library offers this policy")]
fn distrust_junctions() {
    let enforce = 1_u32;
    let (policy, size) = ((&raw const enforce).cast(), size_of_val(&enforce));
    // SAFETY: this policy consists of 32 flags.
    if unsafe { SetProcessMitigationPolicy(ProcessRedirectionTrustPolicy, policy, size) } == 0 {
        warn!(
            "this Windows follows the junctions of all users; let only trusted ones write to sources"
        );
    }
}
