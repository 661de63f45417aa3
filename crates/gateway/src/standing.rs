//! Whether approvals still cover their grants. The ledger judges that once all servers are upgraded;
//! until then, all results are empty.

use custos_core::{
    Actor,
    records::{Grant, RecordsCommand},
};
use custos_ledger::{
    maintenance::PROTOCOL_3,
    standing::{
        Consequences, GRANTS_MAX, GetConsequences, JudgeGrants, NamedGrants, Selection, Standing,
        has_consequences,
    },
};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Returns the standing of the selected grants.
    ///
    /// # Errors
    /// The reader may read no records, or the ledger does not respond.
    pub async fn standings(
        &self,
        reader: &Actor,
        selection: Selection,
    ) -> Result<Vec<Standing>, GatewayError> {
        if self.protocol().await? < PROTOCOL_3 {
            return Ok(Vec::new());
        }
        self.read_as(reader, JudgeGrants { selection, now: self.cluster_time() }).await
    }

    /// Returns the standing of any number of grants.
    ///
    /// # Errors
    /// As [`standings`](Self::standings).
    pub async fn standings_of(
        &self,
        reader: &Actor,
        ids: &[String],
    ) -> Result<Vec<Standing>, GatewayError> {
        let mut all = Vec::new();
        for ids in ids.chunks(GRANTS_MAX) {
            let named = NamedGrants { ids: ids.to_vec(), evidence: None };
            all.extend(self.standings(reader, Selection::Named(named)).await?);
        }
        Ok(all)
    }

    /// Leaves out the grants that are void or suspended for all of their evidence.
    ///
    /// # Errors
    /// As [`standings`](Self::standings).
    pub async fn without_stopped(
        &self,
        reader: &Actor,
        mut grants: Vec<Grant>,
    ) -> Result<Vec<Grant>, GatewayError> {
        let ids = Vec::from_iter(grants.iter().map(|it| it.id.clone()));
        let standings = self.standings_of(reader, &ids).await?;
        grants
            .retain(|grant| !standings.iter().any(|it| it.grant.id == grant.id && it.is_stopped()));
        Ok(grants)
    }

    /// Returns the grants and links that commands would stop.
    ///
    /// # Errors
    /// There are too many commands, or the ledger does not respond.
    pub async fn consequences(
        &self,
        actor: &Actor,
        mut commands: Vec<RecordsCommand>,
    ) -> Result<Consequences, GatewayError> {
        commands.retain(has_consequences);
        if commands.is_empty() || self.protocol().await? < PROTOCOL_3 {
            return Ok(Consequences::default());
        }
        self.read_as(actor, GetConsequences { commands, now: self.cluster_time() }).await
    }
}
