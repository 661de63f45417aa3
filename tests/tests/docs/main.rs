//! Runs the commands that the documentation prints, checks its links, and generates the pages in
//! `docs/reference/`.
//!
//! `CUSTOS_BLESS=1 cargo xtask test reference_page` writes these pages.

mod api_guide;
mod commands;
mod configuration;
mod durability;
mod generated;
mod limits;
mod links;
mod markdown;
mod readmes;
mod rule_map;
mod walkthrough;

use std::path::Path;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the directory of the workspace")
}
