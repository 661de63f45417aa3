//! Commands that read or change records.

mod account;
mod approval;
mod case;
mod dispatch;
mod evidence;
mod grant;
mod grant_notes;
mod grant_standing;
mod kek;
mod policy;
mod register;
mod retention;
mod review;
mod station_health;
mod station_invitation;
mod tasks;

use custos_core::{
    LogIndex, Timestamp,
    records::{Record, RecordKind, RecordsCommand, Revision},
    reference::{Reference, ReferenceKind},
};
use custos_gateway_client::ClientError;
use custos_wire::{GetRequest, ListRequest, PublicCommand, Resource};
use futures::TryStreamExt;
use serde_json::json;

pub(super) use self::{approval::administrators, policy::check as check_policy};
use super::Session;
use crate::{args::RecordsCommands, error::Result, printable, records, table};

pub(super) async fn run(session: &Session<'_>, command: RecordsCommands) -> Result<()> {
    match command {
        RecordsCommands::OrgUnit(command) => register::org_unit(session, command).await,
        RecordsCommands::Person(command) => register::person(session, command).await,
        RecordsCommands::Recorder(command) => register::recorder(session, command).await,
        RecordsCommands::Station(command) => register::station(session, command).await,
        RecordsCommands::Kek(command) => kek::run(session, command).await,
        RecordsCommands::Key(command) => approval::key(session, command).await,
        RecordsCommands::Change(command) => approval::change(session, command).await,
        RecordsCommands::Approve(args) => approval::approve(session, args).await,
        RecordsCommands::Case(command) => case::run(session, command).await,
        RecordsCommands::Evidence(command) => evidence::run(session, command).await,
        RecordsCommands::Dispatch(command) => dispatch::run(session, command).await,
        RecordsCommands::Volume(command) => review::volume(session, command).await,
        RecordsCommands::Sample(command) => review::sample(session, command).await,
        RecordsCommands::Review(command) => review::review(session, command).await,
        RecordsCommands::Finding(command) => review::finding(session, command).await,
        RecordsCommands::Note(command) => evidence::note(session, command).await,
        RecordsCommands::MediaCopy(command) => super::copies::run(session, command).await,
        RecordsCommands::Retention(command) => retention::run(session, command).await,
        RecordsCommands::Hold(command) => retention::hold(session, command).await,
        RecordsCommands::Dispose(command) => retention::dispose(session, command).await,
        RecordsCommands::Grant(command) => grant::run(session, command).await,
        RecordsCommands::Policy(command) => policy::run(session, command).await,
        RecordsCommands::Tasks(args) => tasks::run(session, &args).await,
        RecordsCommands::Recording(command) => evidence::check_recording(session, command).await,
    }
}

impl Session<'_> {
    /// Executes a command and prints the changed record.
    pub(super) async fn execute(
        &self,
        command: impl PublicCommand + Clone + Into<RecordsCommand>,
    ) -> Result<()> {
        let execution = self.client.execute(command.clone());
        self.print_executed(self.submit_suggesting(command.into(), execution).await?)
    }

    /// Executes a command that is based on a revision, and prints the changed record.
    async fn execute_on(
        &self,
        revision: &Revision,
        command: impl PublicCommand + Clone + Into<RecordsCommand>,
    ) -> Result<()> {
        let execution = self.client.execute_on(revision, command.clone());
        self.print_executed(self.submit_suggesting(command.into(), execution).await?)
    }

    /// Like [`Self::submit`], but suggests IDs for the names in a rejected command.
    async fn submit_suggesting<T>(
        &self,
        command: RecordsCommand,
        execution: impl Future<Output = Result<T, ClientError>>,
    ) -> Result<T> {
        self.submit(async {
            let executed = execution.await;
            if executed.as_ref().is_err_and(|it| !it.kind().is_retryable()) {
                self.suggest_ids(&[&command]).await;
            }
            executed
        })
        .await
    }

    async fn submit<T>(
        &self,
        execution: impl Future<Output = Result<T, ClientError>>,
    ) -> Result<T> {
        self.console.set_consequence("the outcome is unknown; check the record");
        Ok(execution.await?)
    }

    fn print_executed(&self, (entry, record): (LogIndex, Option<Revision>)) -> Result<()> {
        match record {
            Some(record) => {
                let request = match &record.record {
                    Record::Change(it) => Some(printable::line(&format!("  {}", it.request))),
                    _ => None,
                };
                self.console.print(&record, [summary(&record)].into_iter().chain(request))
            }
            None => {
                let line = format!("done; custody entry {entry}");
                self.console.print(&json!({"log_index": entry}), [line])
            }
        }
    }

    /// Shows a record. The request determines its kind.
    async fn show<R: GetRequest>(&self, id: &str) -> Result<()> {
        let revision = self.client.get::<R>(id).await?;
        self.show_revision(&revision)?;
        self.note_doubtful_time(&revision).await;
        Ok(())
    }

    async fn note_doubtful_time(&self, revision: &Revision) {
        if self.is_doubtful(revision.log_index).await {
            self.note("the time of its last change is doubtful; see `custos cluster clock show`");
        }
    }

    fn show_revision(&self, revision: &Revision) -> Result<()> {
        self.console.print(revision, table::fields(&records::fields(revision)))
    }

    /// Estimates the current cluster time.
    async fn cluster_time(&self) -> Result<Timestamp> {
        let own = Timestamp::from_millis(jiff::Timestamp::now().as_millisecond());
        Ok(self.client.clock().await?.estimate(own))
    }

    /// Returns cluster time if the state of such records depends on it.
    async fn time_for(&self, kind: RecordKind) -> Result<Option<Timestamp>> {
        match kind {
            RecordKind::Grant => self.cluster_time().await.map(Some),
            _ => Ok(None),
        }
    }

    /// Lists records, as the filters of the request select them.
    async fn ls<R: ListRequest>(&self, request: R, limit: Option<u64>) -> Result<()> {
        self.ls_if(request, limit, |_| true).await
    }

    /// Lists those of the selected records that `matches` accepts.
    async fn ls_if<R: ListRequest>(
        &self,
        request: R,
        limit: Option<u64>,
        matches: impl Fn(&Record) -> bool,
    ) -> Result<()> {
        let org_unit = request.clone().into_query().ok().and_then(|it| it.org_unit);
        let pages = self.client.list(request).map_ok(|mut page| {
            page.retain(|it| matches(&it.record));
            page
        });
        let if_empty = format!("no {}", <R::Item as Resource>::KIND);
        let row = |it: &Revision| records::row(&it.record);
        if self.list(pages, limit, &if_empty, row, |it| it).await? == 0 {
            self.warn_of_unknown(Reference::some(ReferenceKind::OrgUnit, &org_unit)).await;
        }
        Ok(())
    }

    /// Lists every revision of a record.
    async fn history(&self, kind: RecordKind, id: &str) -> Result<()> {
        let pages = self.client.revisions(kind, id);
        self.list(pages, None, "no revisions", records::history_row, |it| it).await?;
        Ok(())
    }
}

/// Returns one line about a record, such as `hold H1: active …; custody entry 17`.
fn summary(revision: &Revision) -> String {
    let Revision { version, log_index, record, .. } = revision;
    let name = match record {
        Record::Policy(_) => format!("policy version {version}"),
        _ => format!("{} {}", record.kind(), record.id()),
    };
    printable::line(&format!("{name}: {}; custody entry {log_index}", records::state(record)))
}
