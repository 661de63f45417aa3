//! The metrics of a process, on its metrics page and for an OTLP collector, and its probes.
//!
//! Start reading at [`MetricsPage`].

mod calls;
mod certificates;
mod disks;
mod ledger;
mod otlp;
mod page;
mod process;
mod search;

pub(crate) use calls::CallMetrics;
pub(crate) use certificates::CertificateMetrics;
pub(crate) use otlp::export;
pub(crate) use page::{MetricsPage, RoleMetrics, serve};
