//! Certificates, approvals and proofs, and the attacks that they must withstand.

mod accounts;
mod approvals;
mod attacks;
mod certificate_renewal;
mod court;
mod floods;
mod proofs;
mod stations;
mod tls;
