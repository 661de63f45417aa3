use std::path::Path;

use custos_core::{
    Role,
    media::UtcOffset,
    records::{
        ClusterMode, OrgUnit, Person, Record, RecordKind, Recorder, RecordsCommand, Revision,
        SetZone, Station, UpdateOrgUnit, UpdatePerson, UpdateRecorder, UpdateStation,
    },
};
use custos_wire::{
    GetRequest, PublicCommand,
    v1::{
        GetOrgUnitRequest, GetPersonRequest, GetRecorderRequest, GetStationRequest,
        IssueCertificateRequest, ListOrgUnitsRequest, ListPersonsRequest, ListRecordersRequest,
    },
};
use serde::Serialize;

use super::{Session, station_health, summary};
use crate::{
    args::{PersonCommand, PersonSetArgs, RecorderCommand, StationCommand, UnitCommand},
    commands::session::page_size,
    error::{CliError, Result},
    identity::Identity,
    printable,
};

pub(super) async fn org_unit(session: &Session<'_>, command: UnitCommand) -> Result<()> {
    match command {
        UnitCommand::Add { id, title, parent } => {
            let org_unit = OrgUnit { id, title, parent, active: true };
            let record = Record::OrgUnit(org_unit.clone());
            session.add::<GetOrgUnitRequest>(record, UpdateOrgUnit { org_unit }, None).await
        }
        UnitCommand::Set { id, title, active } => {
            let current = session.client.get::<GetOrgUnitRequest>(&id).await?;
            let Record::OrgUnit(mut org_unit) = current.record.clone() else {
                return Err(other_kind());
            };
            org_unit.title = title.unwrap_or(org_unit.title);
            org_unit.active = active.unwrap_or(org_unit.active);
            session.execute_on(&current, UpdateOrgUnit { org_unit }).await
        }
        UnitCommand::Ls(args) => {
            let request = ListOrgUnitsRequest {
                org_unit: args.org_unit,
                page_size: page_size(args.limit),
                ..Default::default()
            };
            session.ls(request, args.limit).await
        }
        UnitCommand::Show(args) => session.show::<GetOrgUnitRequest>(&args.id).await,
    }
}

pub(super) async fn person(session: &Session<'_>, command: PersonCommand) -> Result<()> {
    match command {
        PersonCommand::Add(args) => {
            let person = Person {
                id: args.id,
                title: args.title,
                role: args.role,
                org_unit: args.org_unit,
                certificate_no: args.certificate_no,
                clearance: args.clearance,
                active: true,
            };
            let identity = args.config.out.as_deref().map(|out| (out, person.role));
            let record = Record::Person(person.clone());
            session.add::<GetPersonRequest>(record, UpdatePerson { person }, identity).await
        }
        PersonCommand::Invite(args) => super::account::invite(session, args).await,
        PersonCommand::Uninvite(args) => {
            session.execute(custos_core::records::CancelInvitation { person: args.id }).await
        }
        PersonCommand::Accounts => super::account::list(session).await,
        PersonCommand::Set(args) => update_person(session, args).await,
        PersonCommand::Ls(args) => {
            let request = ListPersonsRequest {
                org_unit: args.org_unit,
                page_size: page_size(args.limit),
                ..Default::default()
            };
            session.ls(request, args.limit).await
        }
        PersonCommand::Show(args) => session.show::<GetPersonRequest>(&args.id).await,
        PersonCommand::History(args) => session.history(RecordKind::Person, &args.id).await,
    }
}

async fn update_person(session: &Session<'_>, args: PersonSetArgs) -> Result<()> {
    let current = session.client.get::<GetPersonRequest>(&args.id).await?;
    let Record::Person(mut person) = current.record.clone() else { return Err(other_kind()) };
    person.role = args.role.unwrap_or(person.role);
    person.org_unit = args.org_unit.unwrap_or(person.org_unit);
    person.certificate_no = changed(args.certificate_no, person.certificate_no);
    person.clearance = args.clearance.unwrap_or(person.clearance);
    person.title = changed(args.title, person.title);
    person.active = args.active.unwrap_or(person.active);
    session.execute_on(&current, UpdatePerson { person }).await
}

pub(super) async fn recorder(session: &Session<'_>, command: RecorderCommand) -> Result<()> {
    match command {
        RecorderCommand::Add { id, org_unit, model, signing_key } => {
            let recorder =
                Recorder { id, model, org_unit, signing_key, issued_to: None, active: true };
            let record = Record::Recorder(recorder.clone());
            session.add::<GetRecorderRequest>(record, UpdateRecorder { recorder }, None).await
        }
        RecorderCommand::Set { id, org_unit, model, signing_key, active } => {
            let change = |recorder: Recorder| Recorder {
                org_unit: org_unit.unwrap_or(recorder.org_unit),
                model: changed(model, recorder.model),
                signing_key: changed(signing_key, recorder.signing_key),
                active: active.unwrap_or(recorder.active),
                ..recorder
            };
            update_recorder(session, &id, change).await
        }
        RecorderCommand::Issue { id, to } => {
            let change = |recorder| Recorder { issued_to: Some(to), ..recorder };
            update_recorder(session, &id, change).await
        }
        RecorderCommand::Return(args) => {
            let change = |recorder| Recorder { issued_to: None, ..recorder };
            update_recorder(session, &args.id, change).await
        }
        RecorderCommand::Zone { id, offset, clear } => {
            zone(session, RecordKind::Recorder, id, (clear || offset.is_some()).then_some(offset))
                .await
        }
        RecorderCommand::Ls(args) => {
            let request = ListRecordersRequest {
                org_unit: args.org_unit,
                page_size: page_size(args.limit),
                ..Default::default()
            };
            session.ls(request, args.limit).await
        }
        RecorderCommand::Show(args) => session.show::<GetRecorderRequest>(&args.id).await,
        RecorderCommand::History(args) => session.history(RecordKind::Recorder, &args.id).await,
    }
}

async fn update_recorder(
    session: &Session<'_>,
    id: &str,
    change: impl FnOnce(Recorder) -> Recorder,
) -> Result<()> {
    let current = session.client.get::<GetRecorderRequest>(id).await?;
    let Record::Recorder(recorder) = current.record.clone() else { return Err(other_kind()) };
    session.execute_on(&current, UpdateRecorder { recorder: change(recorder) }).await
}

pub(super) async fn station(session: &Session<'_>, command: StationCommand) -> Result<()> {
    match command {
        StationCommand::Run { .. } | StationCommand::Check { .. } | StationCommand::Join { .. } => {
            unreachable!("they run without a session")
        }
        StationCommand::Invite { id, org_unit } => {
            super::station_invitation::run(session, id, org_unit).await
        }
        StationCommand::Add { id, org_unit, config } => {
            let station = Station { id, org_unit, active: true };
            let identity = config.out.as_deref().map(|out| (out, Role::Station));
            let record = Record::Station(station.clone());
            session.add::<GetStationRequest>(record, UpdateStation { station }, identity).await
        }
        StationCommand::Set { id, org_unit, active } => {
            let current = session.client.get::<GetStationRequest>(&id).await?;
            let Record::Station(mut station) = current.record.clone() else {
                return Err(other_kind());
            };
            station.org_unit = org_unit.unwrap_or(station.org_unit);
            station.active = active.unwrap_or(station.active);
            session.execute_on(&current, UpdateStation { station }).await
        }
        StationCommand::Zone { id, offset, clear } => {
            zone(session, RecordKind::Station, id, (clear || offset.is_some()).then_some(offset))
                .await
        }
        StationCommand::Ls(args) => station_health::ls(session, args.org_unit, args.limit).await,
        StationCommand::Show(args) => station_health::show(session, &args.id).await,
    }
}

/// Shows the zone of a device, after it was set or removed if there is a `change`.
async fn zone(
    session: &Session<'_>,
    kind: RecordKind,
    id: String,
    change: Option<Option<UtcOffset>>,
) -> Result<()> {
    if let Some(offset) = change {
        let command = SetZone { kind, id: id.clone(), utc_offset_minutes: offset.map(|it| it.0) };
        session.submit(session.client.execute(command)).await?;
        session.console.progress().note(
            "sealed evidence keeps its times until `custos evidence reinspect` reads it again",
        );
    }
    let zone = session.client.zone(kind, &id).await?;
    session.console.print(&zone, [printable::line(&format!("{kind} {id}: {zone}"))])
}

/// Returns the new value of an optional field; an empty text removes it.
fn changed(given: Option<String>, current: Option<String>) -> Option<String> {
    given.or(current).filter(|text| !text.is_empty())
}

fn other_kind() -> CliError {
    CliError::Internal { reason: "the server returned a record of another kind".to_owned() }
}

impl Session<'_> {
    /// Adds a record. With an output path and a role, also writes a configuration with a
    /// certificate. If the same record exists then, only the certificate is made, so that an
    /// interrupted command can be repeated.
    async fn add<R: GetRequest>(
        &self,
        record: Record,
        command: impl PublicCommand + Clone + Into<RecordsCommand>,
        identity: Option<(&Path, Role)>,
    ) -> Result<()> {
        let id = record.id();
        if identity.is_some()
            && self.client.signing_context().await?.mode != ClusterMode::Development
        {
            let reason = "needs `custosd dev`; use `custos ca issue` or your own authority, and run `custos key add`".to_owned();
            return Err(CliError::Argument { argument: "--out", reason });
        }
        let identity = identity.map(|(out, role)| Identity::prepare(out, id, role)).transpose()?;
        let revision = match self.find::<R>(id).await? {
            None => {
                let execution = self.client.execute(command.clone());
                self.submit_suggesting(command.into(), execution).await?.1.ok_or_else(other_kind)?
            }
            Some(found) if identity.is_some() && found.record == record => found,
            Some(_) => {
                let reason =
                    format!("{} {id} already exists; use `set` to change it", record.kind());
                return Err(CliError::Argument { argument: "ID", reason });
            }
        };

        #[derive(Serialize)]
        struct Added<'a> {
            #[serde(flatten)]
            record: &'a Revision,
            config: Option<&'a str>,
        }
        let Some(identity) = identity else {
            let line = [summary(&revision)];
            return match record {
                // These kinds always have the field `config`.
                Record::Person(_) | Record::Station(_) => {
                    self.console.print(&Added { record: &revision, config: None }, line)
                }
                _ => self.console.print(&revision, line),
            };
        };
        let config = self.certify(identity, id).await?;
        let object = Added { record: &revision, config: Some(&config) };
        let line = printable::line(&format!("configuration: {config}"));
        self.console.print(&object, [summary(&revision), line])
    }

    /// Requests a certificate and writes the configuration. Returns its path.
    async fn certify(&self, identity: Identity, name: &str) -> Result<String> {
        self.console
            .set_consequence("the configuration was not written; the same command writes it");
        let request =
            IssueCertificateRequest { name: name.to_owned(), request_pem: identity.request_pem()? };
        match self.client.call(request).await {
            Ok(issued) => {
                let path = identity.write(&self.config.endpoint, &issued)?;
                Ok(path.display().to_string())
            }
            Err(error) => {
                if error.field() == Some("certificate") {
                    // An external authority can sign the request.
                    let request = identity.write_request()?;
                    let path = printable::line(&request.display().to_string());
                    self.console.warn(&format!("certificate signing request: {path}"));
                }
                Err(error.into())
            }
        }
    }
}
