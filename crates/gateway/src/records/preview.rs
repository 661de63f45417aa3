//! The dry run of an import.

use custos_core::{Actor, Rejection, RejectionCode, Rule};
use custos_ledger::{
    GetCluster,
    maintenance::PROTOCOL_2,
    preview::{Preview, PreviewImport},
};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Tells what the commands would do if the actor sent them now.
    ///
    /// # Errors
    /// There are too many commands, or a ledger member may not know this query yet.
    pub async fn preview_import(
        &self,
        actor: &Actor,
        query: PreviewImport,
    ) -> Result<Preview, GatewayError> {
        if self.read(GetCluster).await?.is_some_and(|it| it.protocol < PROTOCOL_2) {
            let reason = "can preview an import when all its servers are upgraded";
            let code = RejectionCode::InvalidState;
            return Err(Rejection::new(code, Rule::I6, "cluster", reason).into());
        }
        self.read_as(actor, query).await
    }
}
