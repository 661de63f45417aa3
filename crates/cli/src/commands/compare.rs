//! Checks that a redacted copy differs from its original only inside its masks. It uses no network.

use std::{
    env, io,
    path::{Path, PathBuf},
};

use custos_core::redaction::Plan;
use custos_exchange::package::archive::Archive;
use custos_gateway_client::ClientError;
use custos_redactor::Comparison;
use custos_verify::{
    Invalid,
    bag::{self, Files, Hashes},
    redacted::{MASKS, MASKS_BYTES_MAX, RedactedCopy},
    report::Verified,
};
use data_encoding::HEXLOWER;
use serde_json::json;
use tempfile::NamedTempFile;

use super::{redacted_report, verify};
use crate::{
    args::{CompareArgs, KeysArgs},
    error::{CliError, Result},
    input_file,
    output::Console,
    output_file::{OutputError, is_archive_name},
    printable,
};

pub(crate) async fn run(args: &CompareArgs, console: &Console) -> Result<()> {
    check_is_file(&args.original)
        .map_err(|it| it.with_advice("name the package first, and then the original"))?;
    let (comparison, verified) = match (&args.masks, &args.keys) {
        (Some(masks), _) => (compare_loose(args, masks, console).await?, None),
        (None, keys) => {
            let keys = KeysArgs { keys: keys.clone().expect("it is required without masks") };
            let trusted = verify::trusted(&keys, &args.outsiders)?;
            let verified = verify::check(&args.copy, trusted, console, |_, _| Ok(())).await;
            let is_package = args.copy.is_dir() || is_archive_name(&args.copy);
            let verified = verified.map_err(|error| match is_package {
                true => error,
                false => error.with_advice("for a copy without its package, use --masks"),
            })?;
            (compare_packaged(args, &verified, console).await?, Some(verified))
        }
    };
    let printed = print(args, &comparison, verified.as_ref(), console);
    // A closed pipe must not turn a difference into success.
    match comparison.differences.first() {
        Some(first) => Err(fault(&args.copy, "does NOT match its original", first.to_string())),
        None => printed,
    }
}

async fn compare_loose(args: &CompareArgs, masks: &Path, console: &Console) -> Result<Comparison> {
    if args.copy.is_dir() || is_archive_name(&args.copy) {
        let reason = "is for a copy without its package; a package needs only --keys".to_owned();
        return Err(CliError::Argument { argument: "--masks", reason });
    }
    check_is_file(&args.copy)?;
    let plan = plan(masks, input_file::read(masks, MASKS_BYTES_MAX as u64)?.as_bytes())?;
    compare(args, args.copy.clone(), plan, console).await
}

async fn compare_packaged(
    args: &CompareArgs,
    verified: &Verified,
    console: &Console,
) -> Result<Comparison> {
    let Some(copy) = &verified.redacted_copy else {
        let reason = "has evidence, and no redacted copy; name the package of the copy first";
        return Err(input_file::invalid(&args.copy, reason.to_owned()));
    };
    let plan = plan(&args.copy.join(MASKS), &copy.masks.json)?;
    if hashes(&args.original).await? != copy.original {
        let RedactedCopy { original_id, original: Hashes { size, sha256, .. }, .. } = copy;
        let sha256 = HEXLOWER.encode(sha256);
        let reason = format!("evidence {original_id} has {size} bytes and the SHA-256 {sha256}");
        return Err(fault(&args.original, "is NOT the sealed original", reason));
    }
    if args.copy.is_dir() {
        return compare(args, args.copy.join(&copy.path), plan, console).await;
    }
    let extracted = extract(&args.copy, copy).await?;
    compare(args, extracted.path().to_owned(), plan, console).await
}

/// The result deletes its file when it is dropped, also at an interrupt.
async fn extract(archive: &Path, copy: &RedactedCopy) -> Result<NamedTempFile> {
    let failed = |source| OutputError::Io { path: env::temp_dir(), source };
    let extracted = NamedTempFile::new().map_err(failed)?;
    let (mut file, path) = (extracted.reopen().map_err(failed)?, copy.path.clone());
    let files = Archive::open(verify::open(archive)?)?;
    blocking(move || io::copy(&mut Files::open(&files, &path)?, &mut file))
        .await?
        .map_err(failed)?;
    match hashes(extracted.path()).await? == copy.hashes {
        true => Ok(extracted),
        false => Err(verify::not_verified(archive, Invalid("has just changed".to_owned()))),
    }
}

async fn compare(
    args: &CompareArgs,
    copy: PathBuf,
    plan: Plan,
    console: &Console,
) -> Result<Comparison> {
    console.progress().note("comparing picture and sound");
    let original = args.original.clone();
    let compared = blocking(move || custos_redactor::compare_files(&original, &copy, &plan));
    compared.await?.map_err(|error| {
        let reason = format!("cannot be compared with {}: {error}", args.original.display());
        match error.reason.is_permanent() {
            true => input_file::invalid(&args.copy, reason),
            false => CliError::Runtime { source: io::Error::other(error) },
        }
    })
}

fn plan(path: &Path, json: &[u8]) -> Result<Plan> {
    Plan::from_json(json).map_err(|it| {
        let reason = format!("is not the masks.json of a package: {}: {}", it.field, it.reason);
        input_file::invalid(path, reason)
    })
}

/// Opening a pipe would wait for ever.
fn check_is_file(path: &Path) -> Result<()> {
    match path.metadata() {
        Ok(found) if found.is_file() => verify::open(path).map(drop),
        Ok(_) => Err(ClientError::NotAFile(path.to_owned()).into()),
        Err(source) => Err(ClientError::File { path: path.to_owned(), source }.into()),
    }
}

async fn hashes(path: &Path) -> Result<Hashes> {
    let file = verify::open(path)?;
    let hashed = blocking(move || bag::hash_file(file, |_| {})).await?;
    hashed.map_err(|Invalid(reason)| input_file::invalid(path, reason))
}

/// Works in another thread, so that Ctrl-C ends the command.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|it| CliError::Internal { reason: it.to_string() })
}

/// Returns an error with the exit code of a failed verification.
fn fault(path: &Path, verdict: &str, reason: String) -> CliError {
    let subject = format!("{} {verdict}", path.display());
    CliError::About { subject, source: Box::new(Invalid(reason).into()) }
}

fn print(
    args: &CompareArgs,
    Comparison { frames, differences, .. }: &Comparison,
    verified: Option<&Verified>,
    console: &Console,
) -> Result<()> {
    let copy = verified.and_then(|it| it.redacted_copy.as_ref());
    let loose = "That the original was sealed, or that this copy and these masks were released. \
                 Only a package proves that.";
    let mut not_proven = verified.map_or(vec![loose.to_owned()], Verified::not_proven);
    not_proven.insert(0, "That there is no change as faint as those of compression.".to_owned());
    let object = json!({
        "matches": differences.is_empty(),
        "frames": frames,
        "differences": differences,
        "keys_sha256": verified.map(|it| HEXLOWER.encode(&it.trust.key_file)),
        "redacted_copy": copy.map(redacted_report::object),
        "not_proven": not_proven,
    });
    let (name, original) = (args.copy.display(), args.original.display());
    let mut lines = vec![match differences.is_empty() {
        true => format!("{name} MATCHES {original}: it differs only inside the declared masks."),
        false => format!("{name} does NOT match {original}. Differences, by time in the copy:"),
    }];
    lines.extend(differences.iter().map(|it| format!("  - {it}")));
    lines.extend((*frames > 0).then(|| format!("Compared frames: {frames}.")));
    if let Some((verified, copy)) = verified.zip(copy) {
        let ([part, _], id) = (copy.masks.part.title(), &copy.original_id);
        lines.push(format!("The package verifies, and {original} is the sealed evidence {id}."));
        lines.push(verified.proven());
        lines.push(format!("Copied part of the original: {part}."));
        lines.extend(redacted_report::withheld(copy));
    }
    lines.extend([String::new(), "Not proven:".to_owned()]);
    lines.extend(not_proven.iter().map(|line| format!("  - {line}")));
    console.print(&object, lines.iter().map(|line| printable::line(line)))
}
