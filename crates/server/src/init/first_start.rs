//! What `init` asks of the running server, as an ordinary client.

use std::time::Duration;

use custos_backup::Repository;
use custos_core::{
    ErrorKind, Role,
    health::AlarmKind,
    records::{AddKey, ClusterMode, PolicySettings, Setting, UpdatePolicySettings},
    with_causes,
};
use custos_gateway_client::{Client, ClientConfig, ClientError};
use custos_wire::v1::{GetClusterStatusRequest, GetKeyRequest};
use tokio::time::{Instant, sleep};

use super::{
    Layout, Plan, Service,
    secrets::{self, OPERATOR, SETUP},
};
use crate::ServerError;

const WAIT_MAX: Duration = Duration::from_mins(5);
const PAUSE: Duration = Duration::from_millis(100);

fn failed(error: ClientError) -> ServerError {
    ServerError::new(error.kind(), with_causes(&error))
}

fn connect(layout: &Layout, name: &str) -> Result<Client, ServerError> {
    let client = ClientConfig::load(&layout.client(name)).and_then(|it| Client::connect(&it));
    Ok(client.map_err(failed)?.connect_for(PAUSE))
}

/// Waits until the server answers as `name`. Returns `None` if it does not know that key.
async fn mode(
    layout: &Layout,
    name: &str,
    service: &mut Service,
) -> Result<Option<ClusterMode>, ServerError> {
    let start = Instant::now();
    loop {
        match connect(layout, name)?.signing_context().await {
            Ok(context) => return Ok(Some(context.mode)),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => return Ok(None),
            Err(error) if error.kind() != ErrorKind::Unavailable => return Err(failed(error)),
            Err(error) if start.elapsed() > WAIT_MAX => {
                return Err(service.failure().with_advice(&error.to_string()));
            }
            Err(_) => service.check_alive()?,
        }
        sleep(PAUSE).await;
    }
}

/// Waits for the server. While its setup lasts, completes the ledger, and returns a new link for
/// the first administrator.
pub(super) async fn set_up(
    layout: &Layout,
    service: &mut Service,
) -> Result<Option<String>, ServerError> {
    if mode(layout, SETUP, service).await? != Some(ClusterMode::Setup) {
        return Ok(None);
    }
    let (client, key) = (connect(layout, SETUP)?, secrets::operator_key(layout)?);
    // The key comes last, so it shows that the settings were made. People may have changed them since.
    match client.get::<GetKeyRequest>(&key).await {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let settings = PolicySettings::recommended()
                .with(Setting::ConsoleApprovals, true)
                .with(Setting::MediaReadsOrdinary, true);
            client
                .execute(UpdatePolicySettings { settings, policy: None })
                .await
                .map_err(failed)?;
            let operator = AddKey { key, holder: OPERATOR.to_owned(), role: Role::Operator };
            client.execute(operator).await.map_err(failed)?;
        }
        known => drop(known.map_err(failed)?),
    }
    client.invite_first_administrator().await.map(Some).map_err(failed)
}

/// Shows that the service itself can write to the location of the backups.
pub(super) async fn wait_for_backup(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let (client, start) = (connect(layout, OPERATOR)?, Instant::now());
    let repository = Repository::open(plan.backup_to.parse()?).await?;
    let problem = loop {
        let alarms = client.call(GetClusterStatusRequest {}).await.map_err(failed)?.alarms;
        if let Some(alarm) = alarms.into_iter().find(|it| it.kind == AlarmKind::BackupStale.name())
        {
            break alarm.message;
        } else if repository.find(None).await.is_ok() {
            return Ok(());
        } else if start.elapsed() > WAIT_MAX {
            break format!("{} has no backup after five minutes", plan.backup_to);
        }
        sleep(PAUSE).await;
    };
    Err(ServerError::new(ErrorKind::Unavailable, problem)
        .with_advice("--backup-to selects another place"))
}
