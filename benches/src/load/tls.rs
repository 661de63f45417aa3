//! The command `tls`: the same loads on servers with and without our TLS record layer (ADR 43).

use anyhow::Result;
use custos_transport::RUSTLS_ONLY;

use super::rounds::{Plan, Side};
use crate::{
    args::RoundsArgs,
    custosd::{self, Environment},
    figures::{self, Output},
};

const SIDES: [(&str, Environment); 2] =
    [("rustls", &[(RUSTLS_ONLY, "1")]), ("own records", &[(RUSTLS_ONLY, "0")])];

pub(crate) async fn tls(args: &RoundsArgs, output: Output) -> Result<()> {
    let (program, nodes) = (custosd::program()?, args.storage_nodes());
    let plan = Plan::new(args, SIDES.len(), args.clients)?;
    let mut sides = Vec::new();
    for (name, environment) in SIDES {
        let side = Side::custos(name.to_owned(), &program, environment, args, nodes, args.clients);
        sides.push(side.await?);
    }
    figures::print(&plan.run(&mut sides).await?, output)?;
    Side::stop_all(sides).await
}
