//! Details of descriptors and the queries that use them. A ledger member of release 0.1.0 knows none
//! of them (ADR 31).

use custos_core::{
    Actor, Descriptor, EvidenceId,
    details::{CaseRecording, DescriptorDetails},
    search::{Search, SearchPage},
};
use custos_ledger::{
    details::{GetCaseRecordings, GetDetails},
    maintenance::PROTOCOL_2,
};
use tracing::warn;

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Checks details before the upload starts. During an upgrade, the footage is sealed without them.
    pub(crate) async fn details_to_seal(
        &self,
        details: DescriptorDetails,
        descriptor: &Descriptor,
    ) -> Result<Option<Box<DescriptorDetails>>, GatewayError> {
        if details.is_empty() {
            return Ok(None);
        }
        details.check(descriptor)?;
        if self.protocol().await? < PROTOCOL_2 {
            warn!("the details of the descriptor are not stored until all servers are upgraded");
            return Ok(None);
        }
        Ok(Some(Box::new(details)))
    }

    /// Returns the current details of sealed evidence.
    ///
    /// # Errors
    /// `NotFound`, or if the reader may not read it or the ledger does not respond.
    pub async fn details(
        &self,
        reader: &Actor,
        id: EvidenceId,
    ) -> Result<DescriptorDetails, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return self.evidence(reader, id).await.map(|_| DescriptorDetails::default());
        }
        Ok(self.read_as(reader, GetDetails(vec![id])).await?.pop().unwrap_or_default())
    }

    /// Returns the recordings of a case, or none during an upgrade.
    ///
    /// # Errors
    /// As [`details`](Self::details).
    pub async fn case_recordings(
        &self,
        reader: &Actor,
        case: &str,
    ) -> Result<Vec<CaseRecording>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(Vec::new());
        }
        self.read_as(reader, GetCaseRecordings(case.to_owned())).await
    }

    /// Searches evidence.
    ///
    /// # Errors
    /// If the ledger rejects the search, or a member of it would ignore a condition.
    pub async fn search(
        &self,
        reader: &Actor,
        mut search: Search,
    ) -> Result<SearchPage, GatewayError> {
        search.filter.check()?;
        // During an upgrade, the exact matches are better than none.
        if search.filter.lenient && self.protocol().await? < PROTOCOL_2 {
            search.filter.lenient = false;
        }
        self.check_cluster_has(custos_wire::search::protocol(&search.filter)).await?;
        self.read_as(reader, search).await
    }
}
