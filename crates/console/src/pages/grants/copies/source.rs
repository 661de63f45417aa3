//! The cluster as the source of a package, for the holder of grants.

use async_trait::async_trait;
use custos_core::{
    Actor, CustodyEntry, EvidenceId, EvidenceSummary, LogIndex, RejectionCode, Rule,
    limits::PAGE_ITEMS_MAX,
    records::{
        CaseName, CreateExport, DoubtfulTimes, Grant, ListPage, Record, RecordKind, RecordList,
        Revision,
    },
    search::Search,
};
use custos_exchange::package::{CaseStatus, ClipDownload, Download, Source};
use custos_gateway::{Gateway, playback::GrantedCopy};
use custos_ledger::{
    LedgerQuery, ListEntries, ListEvidence,
    proofs::{EndorsementProof, GetEndorsements, GetHistory, GetRelease, Release},
};
use custos_wire::{CommandParts, WireError};
use futures::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream},
};

use crate::pages::list;

type Result<T> = std::result::Result<T, WireError>;

/// Its commands have request IDs that follow from `seed`, so a repeated call has no second effect.
pub(super) struct GrantedSource {
    pub(super) gateway: Gateway,
    pub(super) actor: Actor,
    /// Not empty.
    pub(super) grants: Vec<Grant>,
    pub(super) seed: blake3::Hash,
}

impl GrantedSource {
    fn request_id(&self, subject: &str) -> [u8; 16] {
        let hash = blake3::keyed_hash(self.seed.as_bytes(), subject.as_bytes());
        *hash.as_bytes().first_chunk().expect("a hash has 32 bytes")
    }

    pub(super) fn grant_of(&self, id: EvidenceId) -> &Grant {
        self.grants.iter().find(|it| it.evidence.contains(&id)).unwrap_or(&self.grants[0])
    }

    pub(super) async fn open(
        &self,
        id: EvidenceId,
        purpose: Option<&str>,
        signature: Option<&str>,
    ) -> Result<GrantedCopy> {
        let (gateway, request_id) =
            (self.gateway.with_signature(signature), self.request_id(&id.to_string()));
        let (subject, purpose) = ((id, self.grant_of(id)), purpose.map(str::to_owned));
        Ok(gateway.open_granted_copy(&self.actor, request_id, subject, purpose).await?)
    }

    async fn read<Q: LedgerQuery>(&self, query: Q) -> Result<Q::Response> {
        Ok(self.gateway.read_as(&self.actor, query).await?)
    }

    async fn whole_list(&self, mut query: ListPage) -> Result<Vec<Revision>> {
        let mut all = Vec::new();
        loop {
            let page = self.read(query.clone()).await?;
            all.extend(page.items);
            let Some(next) = page.next else { return Ok(all) };
            query.after = Some(next);
        }
    }

    async fn automatic_findings(
        &self,
        case: &str,
    ) -> Result<Vec<custos_core::continuity::Finding>> {
        let mut search = Search { oldest_first: true, ..Search::default() };
        search.filter.case = Some(case.to_owned());
        let mut all = Vec::new();
        loop {
            let page = self.read(search.clone()).await?;
            all.extend(page.results.into_iter().flat_map(|it| it.findings));
            let Some(next) = page.next else { return Ok(all) };
            search.after = Some(next);
        }
    }
}

fn download(copy: GrantedCopy) -> Download<'static, WireError> {
    let (log_index, size) = (copy.file.log_index(), copy.file.size());
    Download { log_index, size, bytes: copy.stream(0..size).err_into().boxed() }
}

#[async_trait]
impl Source for GrantedSource {
    type Error = WireError;

    /// The command names one grant, so each grant gets its own.
    async fn create_export(&self, whole: CreateExport) -> Result<Option<CustodyEntry>> {
        if self.gateway.settings().await?.is_none() {
            return Ok(None);
        }
        let mut from = LogIndex(0);
        for Grant { id, evidence, .. } in &self.grants {
            let (grant, evidence) = (Some(id.clone()), evidence.clone());
            let command = CreateExport { grant, evidence, ..whole.clone() }.into();
            let parts =
                CommandParts { request_id: self.request_id(id), expected_revision: None, command };
            from = match self.gateway.execute(&self.actor, parts).await.map_err(WireError::from) {
                Err(it)
                    if it.code.zip(it.rule) == Some((RejectionCode::InvalidState, Rule::I6)) =>
                {
                    return Ok(None);
                }
                result => result?.0,
            };
        }
        let query = ListEntries { from, limit: 1, evidence_id: None, record: None };
        Ok(self.read(query).await?.items.pop())
    }

    async fn case_status(&self, case: &str) -> CaseStatus {
        let (report, recordings, automatic, open) = tokio::join!(
            self.read(CaseName { case: case.to_owned() }),
            self.gateway.case_recordings(&self.actor, case),
            self.automatic_findings(case),
            self.whole_list(list(RecordList::FindingsOpen, 0)),
        );
        let finding = |it: Revision| match it.record {
            Record::Finding(it) => Some(it),
            _ => None,
        };
        CaseStatus {
            report: report.ok().zip(recordings.ok()),
            automatic: automatic.ok(),
            reviewed: open.ok().map(|all| all.into_iter().filter_map(finding).collect()),
        }
    }

    async fn evidence_of_case(&self, case: &str) -> Result<Vec<EvidenceId>> {
        let (case, mut all) = (Some(case.to_owned()), Vec::new());
        let mut query = ListEvidence { after: None, limit: PAGE_ITEMS_MAX, case, recording: None };
        loop {
            let page = self.read(query.clone()).await?;
            all.extend(page.items.iter().map(|it| it.evidence_id));
            let Some(next) = page.resume_after else { return Ok(all) };
            query.after = Some(next);
        }
    }

    async fn evidence(&self, id: EvidenceId) -> Result<EvidenceSummary> {
        Ok(self.gateway.evidence(&self.actor, id).await?)
    }

    async fn grant(&self, id: &str) -> Result<Revision> {
        Ok(self.gateway.record(&self.actor, RecordKind::Grant, id).await?)
    }

    async fn copy<'a>(
        &'a self,
        id: EvidenceId,
        _: Option<&str>,
        purpose: Option<&str>,
    ) -> Result<Download<'a, WireError>> {
        Ok(download(self.open(id, purpose, None).await?))
    }

    async fn copy_clip<'a>(
        &'a self,
        id: EvidenceId,
        _: &str,
        purpose: Option<&str>,
    ) -> Result<ClipDownload<'a, WireError>> {
        let copy = self.open(id, purpose, None).await?;
        let (layout, proof) = copy.file.package_proof().await?;
        let extension = copy.file.clip_extension().to_owned();
        Ok(ClipDownload { file: download(copy), extension, layout, proof })
    }

    async fn signed_checkpoint(&self) -> Result<(String, String)> {
        let signed = self.gateway.signed_checkpoint(u64::MAX).await?;
        Ok((signed.note, signed.key_sets))
    }

    fn history(&self, copy: LogIndex, size: u64) -> BoxStream<'_, Result<String>> {
        let pages = stream::try_unfold(Some(LogIndex(0)), move |from| async move {
            let Some(from) = from else { return Ok(None) };
            let page = self.read(GetHistory { copy, size, from }).await?;
            Ok(Some((page.text, page.next)))
        });
        pages.boxed()
    }

    async fn release(&self, query: GetRelease) -> Result<Option<Release>> {
        Ok(self.gateway.release_proof(&self.actor, query).await?)
    }

    async fn doubtful_times(&self) -> Result<DoubtfulTimes> {
        Ok(self.gateway.doubtful_times().await?)
    }

    async fn notes(&self, id: EvidenceId) -> Result<Vec<Revision>> {
        let (kind, prefix) = (Some(RecordKind::Note), Some(format!("{id}/")));
        self.whole_list(ListPage { kind, prefix, ..list(RecordList::All, 0) }).await
    }

    async fn endorsements(&self, entry: LogIndex, size: u64) -> Result<Vec<EndorsementProof>> {
        Ok(self.read(GetEndorsements { entry, size }).await?.endorsements)
    }
}
