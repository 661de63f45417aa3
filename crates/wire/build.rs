//! Compiles the public and the internal API. It uses a protobuf compiler in Rust, so `protoc` is
//! not required.

use std::fmt::Write as _;
use std::{env, error::Error, fs, path::Path};

use prost::Message;
use prost_types::FileDescriptorSet;

const PUBLIC: &str = "custos/v1";
const INTERNAL_FILES: &[&str] = &[
    "custos/internal/v1/ledger_service.proto",
    "custos/internal/v1/preview_service.proto",
    "custos/internal/v1/raft_service.proto",
    "custos/internal/v1/shard_service.proto",
    "custos/internal/v1/worker_service.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../proto");
    println!("cargo::rerun-if-changed={}", root.display());
    let mut public = Vec::new();
    for entry in fs::read_dir(root.join(PUBLIC))? {
        public.push(format!("{PUBLIC}/{}", entry?.file_name().to_string_lossy()));
    }
    public.sort();
    let out = env::var("OUT_DIR")?;
    let out = Path::new(&out);

    let descriptors = protox::compile(&public, [&root])?;
    fs::write(out.join("custos_v1.bin"), descriptors.encode_to_vec())?;
    fs::write(out.join("rpc.rs"), unary_methods(&descriptors)?)?;
    tonic_prost_build::configure()
        .bytes(".custos.v1.UploadChunk.data")
        .bytes(".custos.v1.Frame")
        .bytes(".custos.v1.BackupData.data")
        .compile_fds(descriptors)?;

    // Separate, so that server reflection does not return it to clients.
    let internal = out.join("internal");
    fs::create_dir_all(&internal)?;
    tonic_prost_build::configure()
        .out_dir(internal)
        .extern_path(".custos.v1", "crate::v1")
        .bytes(".custos.internal.v1.CallRequest.body")
        .bytes(".custos.internal.v1.CallResponse.body")
        .bytes(".custos.internal.v1.ExchangeRequest.body")
        .bytes(".custos.internal.v1.ExchangeResponse.body")
        .bytes(".custos.internal.v1.WriteRequest.data")
        .bytes(".custos.internal.v1.WriteHead.header")
        .bytes(".custos.internal.v1.ReadResponse.data")
        .bytes(".custos.internal.v1.ReadHead.header")
        .bytes(".custos.internal.v1.StoreFileRequest.data")
        .bytes(".custos.internal.v1.Entry.header")
        .compile_fds(without_public_services(protox::compile(INTERNAL_FILES, [&root])?))?;
    Ok(())
}

/// The imported public files already have generated code.
fn without_public_services(mut descriptors: FileDescriptorSet) -> FileDescriptorSet {
    for file in descriptors.file.iter_mut().filter(|file| file.package() == "custos.v1") {
        file.service.clear();
    }
    descriptors
}

/// Implements `Rpc` for the request of each unary method.
fn unary_methods(descriptors: &FileDescriptorSet) -> Result<String, Box<dyn Error>> {
    let mut code = String::new();
    for file in descriptors.file.iter().filter(|file| file.package() == "custos.v1") {
        for service in &file.service {
            for method in &service.method {
                if method.client_streaming() || method.server_streaming() {
                    continue;
                }
                let message = |name: &str| name.rsplit('.').next().unwrap_or(name).to_owned();
                writeln!(
                    code,
                    "impl crate::Rpc for crate::v1::{} {{\n    \
                         type Response = crate::v1::{};\n    \
                         const PATH: &'static str = \"/custos.v1.{}/{}\";\n\
                     }}",
                    message(method.input_type()),
                    message(method.output_type()),
                    service.name(),
                    method.name(),
                )?;
            }
        }
    }
    Ok(code)
}
