//! Installs and removes the service of Windows. `host` is what runs in it.
//!
//! The service has all rights, so its program and its configuration are always in the folder that
//! only administrators can change.

mod host;
mod log;

use std::{
    env, fs, io,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use clap::Subcommand;
use custos_core::ErrorKind;
use custos_gateway_client::ClientConfig;
use custos_station::{Config, StationError, places};
use serde_json::json;
use windows_service::{
    Error,
    service::{
        Service, ServiceAccess, ServiceAction, ServiceActionType, ServiceErrorControl,
        ServiceFailureActions, ServiceFailureResetPeriod, ServiceInfo, ServiceStartType,
        ServiceState, ServiceType,
    },
    service_manager::{ServiceManager, ServiceManagerAccess},
};
use windows_sys::Win32::Foundation::ERROR_SERVICE_DOES_NOT_EXIST;

use crate::{Cli, Failure};

const NAME: &str = "custos-station";
const RESTART_AFTER: Duration = Duration::from_secs(5);
const WAIT_MAX: Duration = Duration::from_secs(30);
/// An agent that cannot have its port or its state directory ends within this time.
const TRIAL: Duration = Duration::from_secs(3);

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Install or upgrade the service, and start it; needs an administrator
    Install,
    /// Stop and remove the service; its key, configuration and receipts stay
    Remove,
    /// Windows starts the service with this command
    #[command(hide = true)]
    Host,
}

impl Command {
    pub(crate) fn execute(&self, cli: &Cli) -> Result<(), Failure> {
        let (state, line) = match self {
            Self::Host => return host::run(),
            Self::Install => {
                let own = places::config_dir().join(places::CLIENT_FILE);
                if cli.config.as_ref().is_some_and(|it| *it != own) {
                    let reason = format!("the service always reads {}", own.display());
                    return Err(Failure::Argument("--config", reason));
                }
                install()?;
                ("running", format!("its log is {}", log::path().display()))
            }
            Self::Remove => {
                let missing = || Failure::Service(ErrorKind::NotFound, "is not installed".into());
                stop_existing(&manager()?)?.ok_or_else(missing)?.delete()?;
                ("removed", format!("its files stay in {}", places::config_dir().display()))
            }
        };
        let line = format!("the service {NAME} is {state}; {line}");
        cli.print(&json!({"service": NAME, "state": state}), &[line])
    }
}

fn configuration() -> Result<(Config, ClientConfig), Failure> {
    let dir = places::config_dir();
    if !dir.exists() {
        let reason = "does not exist; run `custos-station join` first".to_owned();
        return Err(StationError::Config { path: dir, reason }.into());
    }
    let config = Config::load(&dir.join(places::AGENT_FILE))?;
    Ok((config, ClientConfig::load(&dir.join(places::CLIENT_FILE))?))
}

fn manager() -> Result<ServiceManager, Error> {
    let access = ServiceManagerAccess::CONNECT | ServiceManagerAccess::CREATE_SERVICE;
    ServiceManager::local_computer(None::<&str>, access)
}

fn install() -> Result<(), Failure> {
    let manager = manager()?;
    // A wrong configuration must not stop an agent that works.
    configuration()?;
    let existing = stop_existing(&manager)?;
    let path = places::config_dir().with_file_name("custos-station.exe");
    copy_program(&path).map_err(|source| StationError::File { path: path.clone(), source })?;
    // An upgrade keeps what an administrator has changed, such as the account.
    let service = existing.map_or_else(|| create(&manager, &path), Ok)?;
    let started = service.start::<&str>(&[]);
    wait_for(&service, |it| it != ServiceState::StartPending)?;
    thread::sleep(TRIAL);
    if service.query_status()?.current_state == ServiceState::Running {
        return Ok(());
    }
    started?;
    let reason = format!("is installed, but has stopped; see {}", log::path().display());
    Err(Failure::Service(ErrorKind::Unavailable, reason))
}

fn create(manager: &ServiceManager, program: &Path) -> Result<Service, Error> {
    let info = ServiceInfo {
        name: NAME.into(),
        display_name: "Custos station agent".into(),
        service_type: ServiceType::OWN_PROCESS,
        start_type: ServiceStartType::AutoStart,
        error_control: ServiceErrorControl::Normal,
        executable_path: program.to_owned(),
        launch_arguments: vec!["service".into(), "host".into()],
        dependencies: Vec::new(),
        account_name: None,
        account_password: None,
    };
    let service = manager.create_service(&info, ServiceAccess::ALL_ACCESS)?;
    service.set_description("Uploads the footage of docked cameras to Custos.")?;
    // Windows repeats the last action for all further failures.
    let restart = ServiceAction { action_type: ServiceActionType::Restart, delay: RESTART_AFTER };
    service.update_failure_actions(ServiceFailureActions {
        reset_period: ServiceFailureResetPeriod::Never,
        reboot_msg: None,
        command: None,
        actions: Some(vec![restart]),
    })?;
    Ok(service)
}

fn copy_program(target: &Path) -> io::Result<()> {
    let program = fs::read(env::current_exe()?)?;
    if fs::read(target).is_ok_and(|it| it == program) {
        return Ok(());
    }
    // The process of a service outlasts its last report.
    retry(|| custos_fsutil::write_atomically(target, &program, custos_fsutil::Readers::Everyone))
}

fn stop_existing(manager: &ServiceManager) -> Result<Option<Service>, Failure> {
    let missing = Some(ERROR_SERVICE_DOES_NOT_EXIST.cast_signed());
    let service = match manager.open_service(NAME, ServiceAccess::ALL_ACCESS) {
        Err(Error::Winapi(error)) if error.raw_os_error() == missing => return Ok(None),
        opened => opened?,
    };
    wait_for(&service, |it| it != ServiceState::StartPending)?;
    // This fails for a service that has stopped already.
    let _asked = service.stop();
    wait_for(&service, |it| it == ServiceState::Stopped).map(|()| Some(service))
}

fn wait_for(service: &Service, is_reached: impl Fn(ServiceState) -> bool) -> Result<(), Failure> {
    retry(|| match service.query_status()?.current_state {
        state if is_reached(state) => Ok(()),
        state => Err(Failure::Service(ErrorKind::Unavailable, format!("remains {state:?}"))),
    })
}

fn retry<E>(attempt: impl Fn() -> Result<(), E>) -> Result<(), E> {
    let started = Instant::now();
    loop {
        match attempt() {
            Err(_) if started.elapsed() < WAIT_MAX => thread::sleep(Duration::from_millis(250)),
            ended => return ended,
        }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Winapi(it) if it.kind() == io::ErrorKind::PermissionDenied => Self::Service(
                ErrorKind::PermissionDenied,
                format!("{it}; run this as administrator"),
            ),
            Error::Winapi(it) => Self::Service(ErrorKind::Unavailable, it.to_string()),
            other => Self::Service(ErrorKind::Internal, other.to_string()),
        }
    }
}
