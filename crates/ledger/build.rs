//! Compiles the stored messages (`custos.store.v1`) and the messages of ledger queries
//! (`custos.internal.v1`) without a system `protoc`.

use std::{env, error::Error, path::Path};

const FILES: [&str; 7] = [
    "custos/internal/v1/ledger.proto",
    "custos/store/v1/cluster.proto",
    "custos/store/v1/command.proto",
    "custos/store/v1/custody.proto",
    "custos/store/v1/evidence.proto",
    "custos/store/v1/filing.proto",
    "custos/store/v1/records.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../proto");
    println!("cargo::rerun-if-changed={}", root.display());
    let mut compiler = protox::Compiler::new([&root])?;
    compiler.include_imports(true).open_files(FILES)?;
    prost_build::Config::new()
        // Resources and commands are stored as messages of the public API.
        .extern_path(".custos.v1", "::custos_wire::v1")
        .compile_fds(compiler.file_descriptor_set())?;
    Ok(())
}
