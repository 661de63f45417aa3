//! Writes the container image as an OCI archive, without a container engine.
//!
//! The archive depends only on the sources, the compilers and the libraries of the system: it has no
//! time, user name or path of the build.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use crate::workspace::Workspace;
use crate::{build, console, package, process, setup};

const PROGRAMS: [&str; 2] = ["custosd", "custos"];
const VERSION: &str = env!("CARGO_PKG_VERSION");
/// User and group. Kubernetes verifies `runAsNonRoot` only for a number.
const USER: u32 = 10001;
/// Belongs to [`USER`], so that a new volume at this path is writable.
const DATA_DIR: &str = "var/lib/custos";
/// Public certificate authorities, for S3 services.
const AUTHORITIES: &str = "/etc/ssl/certs/ca-certificates.crt";
const OCI: &str = "application/vnd.oci.image";
/// What a media worker starts. It tries its confinement on the last one.
const MEDIA_PROGRAMS: [&str; 3] = ["/usr/bin/ffmpeg", "/usr/bin/ffprobe", "/bin/true"];
const FFMPEG_LICENCE: &str = "/usr/share/doc/ffmpeg/copyright";
/// The default of `media.models_dir`.
const MODELS_DIR: &str = "var/lib/custos-models";

/// Builds the programs and writes the archive.
///
/// # Errors
/// An argument is invalid, or the build or one of `strip`, `ldd`, `tar` and `gzip` fails.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let (mut name, mut output, mut binaries) = (None, None, None);
    let (mut is_media, mut models) = (false, None);
    for pair in arguments.chunks(2) {
        match (pair[0].to_str(), pair.get(1)) {
            (Some("--name"), Some(value)) => name = Some(value.to_string_lossy().into_owned()),
            (Some("--output"), Some(value)) => output = Some(PathBuf::from(value)),
            (Some("--kind"), Some(value)) if value == "media" => is_media = true,
            (Some("--models"), Some(value)) => models = Some(Path::new(value)),
            (Some("--binaries"), Some(value)) => binaries = Some(PathBuf::from(value)),
            _ => bail!(
                "`image` takes --kind media, --models DIR, --name NAME:TAG, \
                 --output FILE and --binaries DIR"
            ),
        }
    }
    if models.is_some_and(|it| !is_media || !it.is_dir()) {
        bail!("--models must be a directory, and needs --kind media");
    }
    let title = if is_media { "custos-media" } else { "custos" };
    let name = name.unwrap_or_else(|| format!("localhost/{title}:{VERSION}"));
    let output = output.unwrap_or_else(|| workspace.target().join(format!("{title}-image.tar")));
    if !name.rsplit_once('/').is_some_and(|(_, last)| last.contains(':')) {
        bail!("--name is {name:?}; must have the form registry.example/custos:{VERSION}");
    }
    let binaries = binaries.map_or_else(|| compile(workspace), Ok)?;
    let staging = output.with_added_extension(format!("{}.tmp", std::process::id()));
    let root = staging.join("root");
    let digest = write_root(workspace, &binaries, &root).and_then(|()| {
        if is_media {
            add_decoders(workspace, models, &root)?;
        }
        let digest = write_archive(&name, &staging)?;
        fs::rename(staging.join("image.tar"), &output)?;
        Ok(digest)
    });
    // It does not exist if it could not be created.
    let _ = fs::remove_dir_all(&staging);
    let digest = digest.with_context(|| format!("cannot write {}", output.display()))?;
    let mib = fs::metadata(&output)?.len() >> 20;
    console::say(&format!("{}: {name}, {mib} MiB, {digest}", output.display()));
    Ok(())
}

/// Returns the directory of the programs.
fn compile(workspace: &Workspace) -> Result<PathBuf> {
    let cache = workspace.target().join("image/cache");
    build::show_and_run(&mut build::for_distribution(workspace, "image", &cache)?)?;
    Ok(workspace.target().join("image"))
}

/// Writes `image.tar` in `staging`, from the files in its folder `root`. Returns the digest of the image.
fn write_archive(name: &str, staging: &Path) -> Result<String> {
    let (root, layout) = (staging.join("root"), staging.join("layout"));
    let layer = staging.join("layer");
    tar("--create", &layer, &root, 0, ".")?;
    fs::create_dir(root.join(DATA_DIR))?;
    tar("--append", &layer, &root, USER, &format!("./{DATA_DIR}"))?;
    let content = format!("sha256:{}", sha256(&layer)?);
    process::run(Command::new("gzip").arg("--no-name").arg(&layer))?;

    let blobs = layout.join("blobs/sha256");
    fs::create_dir_all(&blobs)?;
    let blob = |kind: &str, file: &Path| -> Result<Value> {
        let (hash, size) = (sha256(file)?, fs::metadata(file)?.len());
        fs::rename(file, blobs.join(&hash))?;
        let (kind, digest) = (format!("{OCI}.{kind}"), format!("sha256:{hash}"));
        Ok(json!({ "mediaType": kind, "digest": digest, "size": size }))
    };
    let json_blob = |kind: &str, value: Value| {
        let file = staging.join(kind);
        fs::write(&file, value.to_string())?;
        blob(&format!("{kind}.v1+json"), &file)
    };
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": format!("{OCI}.manifest.v1+json"),
        "config": json_blob("config", configuration(&content))?,
        "layers": [blob("layer.v1.tar+gzip", &layer.with_extension("gz"))?],
    });
    let mut manifest = json_blob("manifest", manifest)?;
    manifest["annotations"] =
        json!({ "io.containerd.image.name": name, "org.opencontainers.image.ref.name": name });
    let index = json!({ "schemaVersion": 2, "manifests": [&manifest] });
    fs::write(layout.join("index.json"), index.to_string())?;
    fs::write(layout.join("oci-layout"), r#"{"imageLayoutVersion":"1.0.0"}"#)?;
    tar("--create", &staging.join("image.tar"), &layout, 0, ".")?;
    Ok(manifest["digest"].as_str().unwrap_or_default().to_owned())
}

/// Collects the programs and the libraries that they load. The image has no shell.
fn write_root(workspace: &Workspace, binaries: &Path, root: &Path) -> Result<()> {
    for dir in ["usr/bin", "etc", "var/lib"] {
        fs::create_dir_all(root.join(dir))?;
    }
    let mut files = BTreeSet::from([AUTHORITIES.to_owned()]);
    for program in PROGRAMS {
        let (from, to) = (binaries.join(program), root.join("usr/bin").join(program));
        process::stdout_of(Command::new("strip").arg(&from).arg("-o").arg(to))?;
        files.extend(libraries(&from)?);
    }
    copy_from_system(files, root)?;
    fs::copy(workspace.root.join("LICENSE"), root.join("LICENSE"))?;
    fs::write(root.join("etc/passwd"), format!("custos:x:{USER}:{USER}::/{DATA_DIR}:\n"))?;
    fs::write(root.join("etc/group"), format!("custos:x:{USER}:\n"))?;
    Ok(fs::write(root.join("etc/nsswitch.conf"), "hosts: files dns\n")?)
}

/// Adds ffmpeg, the content of the package `custos-engines`, and models.
fn add_decoders(workspace: &Workspace, models: Option<&Path>, root: &Path) -> Result<()> {
    setup::require("ffmpeg")?;
    let engines = package::engines::write(workspace, &root.join("usr"))?;
    let mut files = libraries(&engines.join("libonnxruntime.so"))?;
    for program in MEDIA_PROGRAMS {
        files.extend(libraries(program.as_ref())?);
        files.insert(program.into());
    }
    files.insert(FFMPEG_LICENCE.into());
    copy_from_system(files, root)?;
    let Some(models) = models else { return Ok(()) };
    process::run(Command::new("cp").arg("-RLT").arg(models).arg(root.join(MODELS_DIR)))
}

fn libraries(program: &Path) -> Result<BTreeSet<String>> {
    let list = process::stdout_of(Command::new("ldd").arg(program))?;
    Ok(list.split_whitespace().filter(|it| it.starts_with('/')).map(Into::into).collect())
}

fn copy_from_system(files: BTreeSet<String>, root: &Path) -> Result<()> {
    for file in files {
        let to = root.join(&file[1..]);
        to.parent().map(fs::create_dir_all).transpose()?;
        fs::copy(&file, to).with_context(|| format!("cannot copy {file}"))?;
    }
    Ok(())
}

/// `content` is the digest of the uncompressed layer.
fn configuration(content: &str) -> Value {
    let created = "1970-01-01T00:00:00Z";
    json!({
        "architecture": if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" },
        "os": "linux",
        "created": created,
        "config": {
            "User": format!("{USER}:{USER}"),
            "Env": ["PATH=/usr/bin"],
            "Entrypoint": ["custosd"],
            "Cmd": ["--help"],
            "ExposedPorts": { "7400/tcp": {} },
            "Labels": {
                "org.opencontainers.image.title": "Custos",
                "org.opencontainers.image.version": VERSION,
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [content] },
        "history": [{ "created": created, "created_by": "cargo xtask image" }],
    })
}

fn tar(operation: &str, archive: &Path, dir: &Path, owner: u32, path: &str) -> Result<()> {
    let mut tar = Command::new("tar");
    tar.args([operation, "--format=ustar", "--sort=name", "--mtime=@0", "--numeric-owner"]);
    tar.args([format!("--owner={owner}"), format!("--group={owner}")]);
    tar.args(["--mode=a=rX,u+w,a-s", "--file"]).arg(archive).arg("--directory").arg(dir);
    process::run(tar.arg(path))
}

fn sha256(file: &Path) -> Result<String> {
    let line = process::stdout_of(Command::new("sha256sum").stdin(fs::File::open(file)?))?;
    Ok(line.get(..64).context("sha256sum printed no hash")?.to_owned())
}
