//! Writes the signed receipt of an upload. It replaces only a receipt of the same evidence, so that
//! the command can be repeated.

use std::{io::Write, path::Path};

use custos_core::Receipt;
use custos_gateway_client::{PutReport, blake3_of_file};
use custos_verify::{
    Invalid,
    receipt::{HEADER, RECEIPT_BYTES_MAX},
};

use crate::{
    args::PutArgs,
    commands::Session,
    error::{CliError, Result},
    input_file,
    output_file::{Existing, OutputFile},
};

/// Checks before the upload that the receipt can be written.
pub(super) async fn check(args: &PutArgs) -> Result<()> {
    let Some(target) = args.receipt.as_deref().filter(|it| !it.is_dir()) else { return Ok(()) };
    let [file] = &args.files[..] else {
        let reason = "must be an existing directory for several files".to_owned();
        return Err(CliError::Argument { argument: "--receipt", reason });
    };
    let mut existing = Existing::Keep;
    if let Some(earlier) = earlier_receipt(target).filter(|_| !args.again) {
        let file = file.clone();
        let hash = tokio::task::spawn_blocking(move || blake3_of_file(&file)).await;
        if earlier.contains(&hash.expect("reading does not panic")?.to_string()) {
            existing = Existing::Replace;
        }
    }
    OutputFile::begin(target, existing)?;
    Ok(())
}

fn earlier_receipt(target: &Path) -> Option<String> {
    let text = target.is_file().then(|| input_file::read(target, RECEIPT_BYTES_MAX as u64))?;
    text.ok().filter(|it| it.starts_with(HEADER))
}

/// Writes the signed receipt durably, after checking that it is for the uploaded bytes.
pub(super) async fn write(
    session: &Session<'_>,
    target: &Path,
    report: &PutReport,
    read_back: Option<&str>,
) -> Result<()> {
    let Receipt { evidence_id, size, blake3, .. } = report.receipt;
    let (text, item) = session.receipt(evidence_id, Some(report), read_back).await?;
    if (item.size, item.content.blake3) != (size, blake3.0) {
        return Err(Invalid("the signed receipt is for other content".to_owned()).into());
    }
    // The salt in this line belongs to one seal.
    let is_of_this_evidence = |earlier: String| earlier.contains(&item.content.to_string());
    let output = if target.is_dir() {
        OutputFile::begin(&target.join(format!("{evidence_id}.receipt")), Existing::Replace)?
    } else if earlier_receipt(target).is_some_and(is_of_this_evidence) {
        OutputFile::begin(target, Existing::Replace)?
    } else {
        OutputFile::begin(target, Existing::Keep)?
    };
    let mut file = output.writer()?;
    file.write_all(text.as_bytes())
        .and_then(|()| file.sync_all())
        .map_err(|it| output.error(it))?;
    Ok(output.publish()?)
}
