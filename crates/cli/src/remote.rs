//! Gives packages, imports and exports their access to the cluster.

use async_trait::async_trait;
use custos_core::{
    CustodyEntry, ErrorKind, EvidenceId, EvidenceSummary, LogIndex,
    records::{
        CreateExport, DoubtfulTimes, ExportRecords, GrantScope, Record, RecordKind, RecordsCommand,
        Revision,
    },
    statistics::{GetStatistics, Statistics},
};
use custos_exchange::{
    bulk_export::{self, Pages},
    import,
    package::{self, CaseStatus, ClipDownload, Download},
};
use custos_gateway_client::{Client, ClientError, StreamOptions};
use custos_ledger::{
    preview::{Preview, PreviewImport},
    proofs::{EndorsementProof, Endorsements, FoundRelease, GetRelease, Release},
};
use custos_wire::{ProtoField, PublicCommand, statement, v1};
use futures::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream},
};

type Result<T> = std::result::Result<T, ClientError>;

/// The cluster, over the public API.
pub(crate) struct Remote<'a>(pub(crate) &'a Client);

#[async_trait]
impl package::Source for Remote<'_> {
    type Error = ClientError;

    async fn create_export(&self, command: CreateExport) -> Result<Option<CustodyEntry>> {
        let (LogIndex(start_index), _) = match self.0.execute(command).await {
            Err(error) if error.needs_upgrade() => return Ok(None),
            result => result?,
        };
        let request = v1::ListEntriesRequest { start_index, page_size: 1, ..Default::default() };
        Ok(ProtoField::from_proto(self.0.call(request).await?.entries.pop())?)
    }

    async fn case_status(&self, case: &str) -> CaseStatus {
        let report = tokio::try_join!(self.0.case_report(case), self.0.case_recordings(case));
        let filter = Some(v1::SearchFilter { case: Some(case.to_owned()), ..Default::default() });
        let search = v1::SearchEvidenceRequest { filter, oldest_first: true, ..Default::default() };
        let found = self.0.search(search).try_concat().await;
        let open = v1::ListFindingsRequest { open: true, ..Default::default() };
        let open = self.0.list(open).try_concat().await;
        let finding = |it: Revision| match it.record {
            Record::Finding(it) => Some(it),
            _ => None,
        };
        CaseStatus {
            report: report.ok(),
            automatic: found.ok().map(|all| all.into_iter().flat_map(|it| it.0.findings).collect()),
            reviewed: open.ok().map(|all| all.into_iter().filter_map(finding).collect()),
        }
    }

    async fn evidence_of_case(&self, case: &str) -> Result<Vec<EvidenceId>> {
        let request = v1::ListEvidenceRequest { case: Some(case.to_owned()), ..Default::default() };
        let listed = self.0.list_evidence(request).try_concat().await?;
        Ok(listed.iter().map(|it| it.evidence_id).collect())
    }

    async fn evidence(&self, id: EvidenceId) -> Result<EvidenceSummary> {
        self.0.evidence(id).await
    }

    async fn grant(&self, id: &str) -> Result<Revision> {
        self.0.get::<v1::GetGrantRequest>(id).await
    }

    async fn copy<'a>(
        &'a self,
        id: EvidenceId,
        grant: Option<&str>,
        purpose: Option<&str>,
    ) -> Result<Download<'a, ClientError>> {
        let (grant, purpose) = (grant.map(str::to_owned), purpose.map(str::to_owned));
        let options =
            StreamOptions { scope: GrantScope::Copy, grant, purpose, ..StreamOptions::whole(id) };
        let content = self.0.open_stream(options).await?;
        let (log_index, size) = (content.log_index(), content.size());
        let bytes = stream::try_unfold(content, |mut content| async move {
            Ok(content.next().await?.map(|bytes| (bytes, content)))
        });
        Ok(Download { log_index, size, bytes: bytes.boxed() })
    }

    async fn copy_clip<'a>(
        &'a self,
        id: EvidenceId,
        grant: &str,
        purpose: Option<&str>,
    ) -> Result<ClipDownload<'a, ClientError>> {
        let request = Client::clip_request(grant.to_owned(), purpose.map(str::to_owned));
        let statement = statement::view(id, GrantScope::Copy, Some(grant), purpose);
        let v1::CopyClipResponse { log_index, size, extension, data, layout, proof } =
            self.0.call_signed(request.clone(), &statement).await?;
        let next = v1::CopyClipRequest { offset: data.len() as u64, ..request };
        let rest = stream::try_unfold(next, move |mut next| async move {
            if next.offset >= size {
                return Ok(None);
            }
            let data = self.0.call(next.clone()).await?.data;
            next.offset += data.len() as u64;
            Ok((!data.is_empty()).then(|| (data.into(), next)))
        });
        let bytes = stream::iter([Ok(data.into())]).chain(rest).boxed();
        let file = Download { log_index: LogIndex(log_index), size, bytes };
        Ok(ClipDownload { file, extension, layout, proof })
    }

    async fn signed_checkpoint(&self) -> Result<(String, String)> {
        self.0.signed_checkpoint().await.map(|it| (it.note, it.key_sets))
    }

    fn history(&self, copy: LogIndex, log_size: u64) -> BoxStream<'_, Result<String>> {
        let pages = stream::try_unfold(Some(String::new()), move |token| async move {
            let Some(page_token) = token else { return Ok(None) };
            let request = v1::GetHistoryRequest { log_index: copy.0, log_size, page_token };
            let page = self.0.call(request).await?;
            Ok(Some((page.text, Some(page.next_page_token).filter(|it| !it.is_empty()))))
        });
        pages.boxed()
    }

    async fn release(&self, query: GetRelease) -> Result<Option<Release>> {
        let request: v1::GetReleaseRequest = query.to_proto();
        match self.0.call(request).await {
            Err(error) if error.needs_upgrade() => Ok(None),
            result => Ok(FoundRelease::from_proto(result?)?.release),
        }
    }

    async fn doubtful_times(&self) -> Result<DoubtfulTimes> {
        self.0.doubtful_times().await
    }

    async fn notes(&self, id: EvidenceId) -> Result<Vec<Revision>> {
        let request = v1::ListNotesRequest { evidence: id.to_string(), ..Default::default() };
        self.0.list(request).try_concat().await
    }

    async fn endorsements(&self, entry: LogIndex, log_size: u64) -> Result<Vec<EndorsementProof>> {
        let request = v1::GetEndorsementsRequest { log_index: entry.0, log_size };
        Ok(Endorsements::from_proto(self.0.call(request).await?)?.endorsements)
    }
}

#[async_trait]
impl import::Records for Remote<'_> {
    type Error = ClientError;

    fn kind(error: &ClientError) -> ErrorKind {
        error.kind()
    }

    async fn get(&self, kind: RecordKind, id: &str) -> Result<Revision> {
        match kind {
            RecordKind::OrgUnit => self.0.get::<v1::GetOrgUnitRequest>(id).await,
            RecordKind::Person => self.0.get::<v1::GetPersonRequest>(id).await,
            RecordKind::Recorder => self.0.get::<v1::GetRecorderRequest>(id).await,
            RecordKind::Station => self.0.get::<v1::GetStationRequest>(id).await,
            RecordKind::Case => self.0.get::<v1::GetCaseRequest>(id).await,
            other => unreachable!("no column names a {other}"),
        }
    }

    async fn execute(
        &self,
        command: RecordsCommand,
        base: Option<&Revision>,
    ) -> Result<(LogIndex, Option<Revision>)> {
        match command {
            RecordsCommand::UpdateOrgUnit(it) => execute(self.0, it, base).await,
            RecordsCommand::UpdatePerson(it) => execute(self.0, it, base).await,
            RecordsCommand::UpdateRecorder(it) => execute(self.0, it, base).await,
            RecordsCommand::UpdateStation(it) => execute(self.0, it, base).await,
            RecordsCommand::CreateCase(it) => execute(self.0, it, base).await,
            RecordsCommand::UpdateCase(it) => execute(self.0, it, base).await,
            RecordsCommand::SetCaseParties(it) => execute(self.0, it, base).await,
            other => unreachable!("no file contains {other:?}"),
        }
    }

    async fn preview(&self, query: PreviewImport) -> Result<Preview> {
        let preview = Preview::from_proto(self.0.call(query.to_proto()).await?)?;
        match preview.verdicts.len() == query.commands.len() {
            true => Ok(preview),
            false => Err(ClientError::Protocol("not every command has one verdict".to_owned())),
        }
    }
}

async fn execute(
    client: &Client,
    command: impl PublicCommand,
    base: Option<&Revision>,
) -> Result<(LogIndex, Option<Revision>)> {
    match base {
        Some(revision) => client.execute_on(revision, command).await,
        None => client.execute(command).await,
    }
}

#[async_trait]
impl bulk_export::Source for Remote<'_> {
    type Error = ClientError;

    async fn statistics(&self, query: GetStatistics) -> Result<Statistics> {
        self.0.statistics(&query).await
    }

    async fn export<'a>(&'a self, export: &'a ExportRecords) -> Result<Pages<'a, ClientError>> {
        Ok(self.0.export(export).await?.boxed())
    }
}
