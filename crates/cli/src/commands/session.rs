use std::{ops::Range, pin::pin};

use custos_core::{
    ErrorKind, EvidenceId, EvidenceSummary, LogIndex, Timestamp, limits, records::Revision,
};
use custos_gateway_client::{Client, ClientConfig, ClientError, PutReport};
use custos_verify::report::Item;
use custos_wire::{GetRequest, Rpc};
use futures::{Stream, TryStreamExt};
use serde::Serialize;

use crate::{
    args::{ByteRange, GlobalArgs},
    error::{CliError, Result},
    output::{Console, OutputFormat},
    table::{Row, Table},
};

/// Formats a time, and says if the clock of the ledger was wrong or unconfirmed then.
pub(super) fn marked(time: Timestamp, is_doubtful: bool) -> String {
    format!("{time}{}", if is_doubtful { " (doubtful)" } else { "" })
}

/// Connection to the cluster, and where results are printed.
pub(super) struct Session<'a> {
    pub(super) client: Client,
    pub(super) console: &'a Console,
    pub(super) config: ClientConfig,
}

impl<'a> Session<'a> {
    pub(super) fn connect(args: &GlobalArgs, console: &'a Console) -> Result<Self> {
        let config = ClientConfig::load(&ClientConfig::locate(args.config.as_deref()))?;
        Ok(Self {
            client: Client::connect(&config)?.connect_for(args.connect_for),
            console,
            config,
        })
    }

    /// Returns the signed receipt of evidence, after the gateway at `read_back` has read it back.
    /// The ID of an `upload` is the word of a gateway, so its hash must match, too.
    pub(super) async fn receipt(
        &self,
        id: EvidenceId,
        upload: Option<&PutReport>,
        read_back: Option<&str>,
    ) -> Result<(String, Item)> {
        let known = upload.and_then(|it| it.signed_receipt.clone());
        let Some(endpoint) = read_back else { return Ok(self.client.receipt(id, known).await?) };
        let blake3 = match upload {
            Some(upload) => upload.receipt.blake3,
            None => self.evidence(id).await?.blake3,
        };
        let config = ClientConfig { endpoint: endpoint.to_owned(), ..self.config.clone() };
        let (text, item) =
            Client::read_back(&config, id, blake3).await.map_err(|error| CliError::About {
                subject: format!("evidence {id} was NOT read back at {endpoint}; keep the original, and see `custos \
                 receipt get --help`"),
                source: Box::new(error.into()),
            })?;
        item.require_read_back()?;
        Ok((text, item))
    }

    /// Returns whether the time of an entry is known to be doubtful. It only adds to a result, so a
    /// failure is no error.
    pub(super) async fn is_doubtful(&self, index: LogIndex) -> bool {
        self.client.doubtful_times().await.is_ok_and(|it| it.contains(index))
    }

    /// Calls a method that changes the cluster.
    pub(super) async fn change<R: Rpc>(&self, request: R) -> Result<R::Response> {
        self.console.set_consequence("the outcome is unknown; check `custos cluster status`");
        Ok(self.client.call(request).await?)
    }

    /// Returns a record if it exists.
    pub(super) async fn find<R: GetRequest>(
        &self,
        id: &str,
    ) -> Result<Option<Revision>, ClientError> {
        match self.client.get::<R>(id).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            found => found.map(Some),
        }
    }

    pub(super) async fn evidence(&self, id: EvidenceId) -> Result<EvidenceSummary> {
        let evidence = self.client.evidence(id).await;
        evidence.map_err(|error| CliError::from(error).about_evidence(id))
    }

    /// Returns the offsets of a range, with an exclusive end.
    pub(super) async fn offsets(&self, id: EvidenceId, bytes: ByteRange) -> Result<Range<u64>> {
        match bytes.known() {
            // The server checks the range, so that the custody log records a rejected attempt.
            Some(range) => Ok(range),
            None => bytes
                .within(self.client.evidence(id).await?.size)
                .map_err(|reason| CliError::Argument { argument: "--bytes", reason }),
        }
    }

    /// Prints up to `limit` items of a list as rows of a table, or as JSON objects. Returns their
    /// number.
    pub(super) async fn list<T, J: Serialize>(
        &self,
        pages: impl Stream<Item = Result<Vec<T>, ClientError>>,
        limit: Option<u64>,
        if_empty: &str,
        row: impl Fn(&T) -> Row,
        object: impl Fn(T) -> J,
    ) -> Result<u64> {
        let mut pages = pin!(pages);
        let mut table = Table::default();
        let limit = limit.unwrap_or(u64::MAX);
        let mut printed = 0;
        while printed < limit
            && let Some(mut page) = pages.try_next().await?
        {
            page.truncate(usize::try_from(limit - printed).unwrap_or(usize::MAX));
            printed += page.len() as u64;
            match self.console.format() {
                OutputFormat::Json => {
                    page.into_iter().try_for_each(|item| self.console.object(&object(item)))?;
                }
                OutputFormat::Human => {
                    self.console.lines(table.page(page.iter().map(&row).collect()))?;
                }
            }
        }
        if printed == 0 && self.console.format() == OutputFormat::Human {
            self.console.progress().note(if_empty);
        }
        Ok(printed)
    }

    /// Adds a remark to a result, unless the output is JSON.
    pub(super) fn note(&self, text: &str) {
        if self.console.format() == OutputFormat::Human {
            self.console.progress().note(text);
        }
    }
}

/// Returns the page size for a list of at most `limit` items.
pub(super) fn page_size(limit: Option<u64>) -> u32 {
    let max = limits::PAGE_ITEMS_MAX as u64;
    u32::try_from(limit.unwrap_or(max).min(max)).expect("at most a page")
}
