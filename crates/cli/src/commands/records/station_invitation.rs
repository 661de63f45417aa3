//! `custos station invite`.

use custos_authority::JoinCode;
use custos_core::records::{InviteStation, Record};
use custos_wire::v1::{GetJoinAddressRequest, GetStationRequest};
use serde_json::json;

use super::summary;
use crate::{
    commands::Session,
    error::{CliError, Result},
    printable,
};

/// The code is made here, so that no server learns it.
pub(super) async fn run(
    session: &Session<'_>,
    station: String,
    unit: Option<String>,
) -> Result<()> {
    let invalid = |argument, reason: &str| CliError::Argument { argument, reason: reason.into() };
    let known = session.find::<GetStationRequest>(&station).await?;
    let org_unit = match (unit, known.map(|it| it.record)) {
        (Some(unit), _) => unit,
        (None, Some(Record::Station(known))) => known.org_unit,
        (None, _) => return Err(invalid("--unit", "is required for a new station")),
    };
    let address = session.client.call(GetJoinAddressRequest {}).await?;
    // The address becomes part of a line for a shell.
    if !address.console_url.bytes().all(|it| it.is_ascii_alphanumeric() || b".-:/[]".contains(&it))
    {
        return Err(CliError::Internal { reason: "the server returned an invalid address".into() });
    }
    let code = JoinCode::new(
        custos_gateway_client::random_upload_key().0,
        &String::from_utf8_lossy(&session.config.ca_pem),
    );
    if code.verified_authorities(&address.authorities_pem).is_none() {
        return Err(invalid("--config", "must name a `ca` file with the gateway's authorities"));
    }
    let invitation = InviteStation { station, org_unit, code_key: code.key() };
    let (_, record) = session.submit(session.client.execute(invitation)).await?;
    let command = code.command(&address.console_url);
    let when = match record.as_ref().map(|it| &it.record) {
        Some(Record::Change(_)) => "within seven days after the approval",
        _ => "within seven days",
    };
    let lines = [format!("run this as root on the station, {when}:"), printable::line(&command)];
    let object = json!({
        "record": record, "url": address.console_url, "code": code.to_string(), "command": command,
    });
    session.console.print(&object, record.iter().map(summary).chain(lines))
}
