//! Finds records by name, also while the ledger cannot: during an upgrade (ADR 31), and for cases while
//! the search index is being rebuilt.

use custos_core::{
    Actor, RejectionCode,
    records::{ListPage, Record, RecordKind, RecordList, RecordName, Revision},
};
use custos_ledger::{
    finding::{FindRecords, FoundRecords},
    maintenance::PROTOCOL_2,
};
use custos_ports::LedgerError;

use crate::{Gateway, GatewayError};

/// Pages of 1,000 records that the gateway searches itself.
const PAGES_MAX: usize = 20;

impl Gateway {
    /// Finds cases, persons, units, recorders or stations.
    ///
    /// # Errors
    /// The query is invalid, the reader may read no records, or the ledger does not respond.
    pub async fn find_records(
        &self,
        reader: &Actor,
        query: FindRecords,
    ) -> Result<FoundRecords, GatewayError> {
        query.check()?;
        if self.protocol().await? >= PROTOCOL_2 {
            match self.read_as(reader, query.clone()).await {
                Err(GatewayError::Ledger(LedgerError::Rejected(it)))
                    if it.code == RejectionCode::IndexRebuilding => {}
                answer => return answer,
            }
        }
        let mut all = self.first_records(reader, &query).await?;
        if query.mine {
            let own = RecordName { kind: RecordKind::Person, id: reader.name.clone() };
            let number = match self.read_as(reader, own).await?.map(|it| it.record) {
                Some(Record::Person(it)) => it.certificate_no,
                _ => None,
            };
            all.retain(|it| match &it.record {
                Record::Case(it) => {
                    it.custodian == reader.name || number.iter().any(|no| it.officers.contains(no))
                }
                _ => true,
            });
        }
        Ok(query.select(all))
    }

    async fn first_records(
        &self,
        reader: &Actor,
        query: &FindRecords,
    ) -> Result<Vec<Revision>, GatewayError> {
        let (list, kind, org_unit) = (RecordList::All, Some(query.kind), query.org_unit.clone());
        let mut next = ListPage { list, kind, org_unit, prefix: None, after: None, limit: 1000 };
        let mut all = Vec::new();
        for _ in 0..PAGES_MAX {
            let page = self.read_as(reader, next.clone()).await?;
            all.extend(page.items);
            next.after = page.next;
            if next.after.is_none() {
                break;
            }
        }
        Ok(all)
    }
}
