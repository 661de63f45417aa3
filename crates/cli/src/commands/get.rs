use std::{
    fs::File,
    io::{self, IsTerminal},
    ops::Range,
    os::fd::AsFd,
    path::Path,
};

use custos_core::{Descriptor, EvidenceKind, records::GrantScope, text};
use custos_gateway_client::{StreamOptions, VerifiedStream};
use serde_json::json;
use tokio::io::AsyncWriteExt;

use super::Session;
use crate::{
    args::GetArgs,
    error::{CliError, Result},
    output_file::{Existing, OutputError, OutputFile},
    printable,
};

/// Downloads evidence to a file or standard output.
pub(super) async fn run(session: &Session<'_>, args: &GetArgs) -> Result<()> {
    session.console.set_consequence("no output file was written");
    let streamed = match output_path(args) {
        Some(path) => to_file(session, args, path).await,
        None => to_stdout(session, args).await,
    };
    streamed.map_err(|error| match error {
        CliError::StdoutClosed => CliError::ReaderGone,
        CliError::Output(OutputError::Exists { .. }) => error.with_advice("--force replaces it"),
        CliError::Output(OutputError::NotAFile { .. }) => {
            error.with_advice("`-o -` writes to standard output")
        }
        // These errors are not about this evidence, or name it.
        CliError::Argument { .. } | CliError::Output(_) => error,
        error => error.about_evidence(args.evidence_id),
    })
}

/// Returns the path of the output file; `None` for standard output.
fn output_path(args: &GetArgs) -> Option<&Path> {
    args.output.as_deref().filter(|path| *path != Path::new("-"))
}

async fn to_file(session: &Session<'_>, args: &GetArgs, path: &Path) -> Result<()> {
    // Created before the download, which the custody log records.
    let existing = if args.force { Existing::Replace } else { Existing::Keep };
    let output = OutputFile::begin(path, existing)?;
    let mut stream = open(session, args).await?;
    let mut file = tokio::fs::File::from_std(output.writer()?);
    let write_error = |source| output.error(source).into();
    copy(session, &mut stream, &mut file, args, write_error).await?;
    file.sync_all().await.map_err(write_error)?;
    output.publish()?;
    let Range { start, end } = stream.range();
    let (size, entry) = (text::exact_size(end - start), stream.log_index());
    let shown_path = printable::line(&path.display().to_string());
    let object = json!({
        "evidence_id": args.evidence_id,
        "bytes": end - start,
        "start": start,
        "end": end,
        "size": stream.size(),
        "blake3": stream.root(),
        "verified": true,
        "log_index": entry,
        "output": path.display().to_string(),
    });
    let line = format!("{shown_path}: {size}, verified; custody entry {entry}");
    session.console.print(&object, [line])
}

async fn to_stdout(session: &Session<'_>, args: &GetArgs) -> Result<()> {
    let stdout = io::stdout();
    if args.output.is_none() && stdout.is_terminal() {
        let evidence = session.client.evidence(args.evidence_id).await?;
        if !is_text(&evidence.descriptor) {
            let reason = format!(
                "this evidence is {}, not text; name a FILE, use a pipe, or `-o -`",
                evidence.descriptor.kind
            );
            return Err(CliError::Argument { argument: "-o", reason });
        }
    }
    // Unbuffered, because the content is not text.
    let mut stdout = tokio::fs::File::from_std(File::from(stdout.as_fd().try_clone_to_owned()?));
    let mut stream = open(session, args).await?;
    copy(session, &mut stream, &mut stdout, args, CliError::from).await
}

async fn open(session: &Session<'_>, args: &GetArgs) -> Result<VerifiedStream> {
    let mut options = StreamOptions::whole(args.evidence_id);
    options.purpose.clone_from(&args.purpose);
    options.expected = args.expect_blake3;
    options.grant.clone_from(&args.grant);
    // A file is a copy, standard output a view.
    let scope = if output_path(args).is_some() { GrantScope::Copy } else { GrantScope::View };
    options.scope = args.scope.unwrap_or(scope);
    let Some(bytes) = args.bytes else { return Ok(session.client.open_stream(options).await?) };
    let range = session.offsets(args.evidence_id, bytes).await?;
    (options.start, options.end) = (range.start, Some(range.end));
    session.client.open_stream(options).await.map_err(|error| match error.field() {
        Some("range") => {
            let subject = format!("--bytes {bytes}");
            CliError::About { subject, source: Box::new(error.into()) }
        }
        _ => error.into(),
    })
}

/// Writes the stream in the background, so that a slow reader blocks neither the network nor
/// Ctrl-C.
async fn copy(
    session: &Session<'_>,
    stream: &mut VerifiedStream,
    output: &mut tokio::fs::File,
    args: &GetArgs,
    write_error: impl Fn(io::Error) -> CliError,
) -> Result<()> {
    let Range { start, end } = stream.range();
    let transfer = session.console.progress().begin(&args.evidence_id.to_string(), end - start);
    let mut done = 0;
    while let Some(bytes) = stream.next().await? {
        done += bytes.len() as u64;
        output.write_all(&bytes).await.map_err(&write_error)?;
        transfer.advance_to(done);
    }
    output.flush().await.map_err(write_error)?;
    transfer.finish();
    Ok(())
}

/// Returns whether the descriptor says that a terminal can show the content.
fn is_text(descriptor: &Descriptor) -> bool {
    const TEXT_TYPES: [&str; 3] = ["application/json", "application/xml", "message/rfc822"];
    const TEXT_ENDINGS: [&str; 8] =
        [".txt", ".csv", ".json", ".xml", ".md", ".log", ".eml", ".html"];
    if matches!(descriptor.kind, EvidenceKind::Video | EvidenceKind::Audio | EvidenceKind::Photo) {
        return false;
    }
    match (&descriptor.media_type, &descriptor.file_name) {
        (Some(media_type), _) => {
            media_type.starts_with("text/") || TEXT_TYPES.contains(&media_type.as_str())
        }
        (None, Some(name)) => TEXT_ENDINGS.iter().any(|ending| name.ends_with(ending)),
        (None, None) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_shows_only_content_that_is_described_as_text() {
        for (kind, file_name, media_type, expected) in [
            (EvidenceKind::Electronic, None, None, false),
            (EvidenceKind::Electronic, Some("mail.eml"), None, true),
            (EvidenceKind::Electronic, Some("mail.eml"), Some("application/octet-stream"), false),
            (EvidenceKind::Electronic, None, Some("text/plain"), true),
            (EvidenceKind::Video, None, Some("text/plain"), false),
        ] {
            let mut descriptor = Descriptor::of_kind(kind);
            descriptor.file_name = file_name.map(str::to_owned);
            descriptor.media_type = media_type.map(str::to_owned);
            assert_eq!(is_text(&descriptor), expected, "{descriptor:?}");
        }
    }
}
