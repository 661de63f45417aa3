//! Generates the messages and services of release 0.2.0 from its schema, and not from `proto/`.
//! `buf build schema-0.2.0.binpb -o -#format=json` prints that schema.

use std::{env, error::Error, fmt::Write as _, fs, path::Path};

use prost::Message;
use prost_types::{FileDescriptorProto, FileDescriptorSet};

const SCHEMA: &str = "schema-0.2.0.binpb";

/// What the messages and services of release 0.1.0 have gained. The feature `shapes-0-1` removes it.
const ADDED_IN_0_2: &[(&str, &[&str])] = &[
    ("GetCaseReportResponse", &["recordings"]),
    ("GetClockResponse", &["doubtful_entries"]),
    ("GetClusterStatusResponse", &["shared_file_systems", "alarms", "recommended_settings"]),
    ("GetPolicyResponse", &["settings"]),
    ("GetStatusResponse", &["file_systems"]),
    ("RecordingReport", &["ends", "notice_marked_later"]),
    ("SearchEvidenceRequest", &["refinement"]),
    ("UploadStart", &["recognition", "details"]),
    ("CaseService", &["SetCaseParties"]),
    ("CustodyLogService", &["CreateExport", "DiscloseEntries", "GetRelease"]),
    ("DirectoryService", &["CheckReferences", "PreviewImport"]),
    ("EvidenceService", &["GetEvidenceDetails", "UpdateEvidenceDetails"]),
    ("GrantService", &["RecordGrantArrival"]),
    ("RaftService", &["GetBackupKeyId"]),
    ("RetentionService", &["UpdatePolicySettings", "ReviewHold", "RequestHoldRelease"]),
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SCHEMA}");
    let mut schema = FileDescriptorSet::decode(fs::read(SCHEMA)?.as_slice())?;
    let out = env::var("OUT_DIR")?;
    let out = Path::new(&out);

    fs::write(out.join("custos_v1.bin"), public(&schema).encode_to_vec())?;
    fs::write(out.join("rpc.rs"), unary_methods(&schema)?)?;
    if env::var_os("CARGO_FEATURE_SHAPES_0_1").is_some() {
        schema.file.iter_mut().for_each(remove_additions);
    }
    tonic_prost_build::configure()
        .bytes(".custos.v1.UploadChunk.data")
        .bytes(".custos.v1.Frame")
        .bytes(".custos.v1.BackupData.data")
        .compile_fds(public(&schema))?;

    let internal = out.join("internal");
    fs::create_dir_all(&internal)?;
    tonic_prost_build::configure()
        .out_dir(internal)
        .extern_path(".custos.v1", "crate::wire::v1")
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
        .compile_fds(without_public_services(schema))?;
    Ok(())
}

/// Returns the public API with its imports.
fn public(schema: &FileDescriptorSet) -> FileDescriptorSet {
    let files = schema.file.iter().filter(|file| file.package() != "custos.internal.v1");
    FileDescriptorSet { file: files.cloned().collect() }
}

fn remove_additions(file: &mut FileDescriptorProto) {
    let mut is_changed = false;
    let mut keep = |parent: &str, member: &str| {
        let is_added =
            ADDED_IN_0_2.iter().any(|(name, added)| *name == parent && added.contains(&member));
        is_changed |= is_added;
        !is_added
    };
    for message in &mut file.message_type {
        let name = message.name().to_owned();
        message.field.retain(|field| keep(&name, field.name()));
    }
    for service in &mut file.service {
        let name = service.name().to_owned();
        service.method.retain(|method| keep(&name, method.name()));
    }
    if is_changed {
        // Comments are filed by position, so they would describe the wrong members.
        file.source_code_info = None;
    }
}

/// The public files already have generated code.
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
                    "impl crate::wire::Rpc for crate::wire::v1::{} {{\n    \
                         type Response = crate::wire::v1::{};\n    \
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
