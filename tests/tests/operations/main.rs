//! What an operator does: start, deploy, monitor, upgrade and measure.

mod accidents;
mod alerts;
mod bad_start;
mod deployment;
mod init;
mod load_tester;
mod packages;
mod upgrade;
