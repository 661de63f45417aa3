//! Writes a package to a directory or a tar archive.

pub(super) mod register;
mod staging;

use std::path::Path;

use custos_core::records::Record;
use custos_exchange::package::{self, PackageError, Progress, Request, Source};
use custos_gateway_client::ClientError;

use self::staging::Staging;
use super::{Session, verify};
use crate::{
    args::ExportArgs,
    error::{CliError, Result},
    output_file::{Existing, OutputError, OutputFile, is_archive_name},
    progress::Transfer,
    remote::Remote,
};

pub(super) async fn export(session: &Session<'_>, args: &ExportArgs) -> Result<()> {
    session
        .console
        .set_consequence("no package was written; the custody log has the copies so far");
    let is_archive = args.output.extension().is_some_and(|it| it.eq_ignore_ascii_case("tar"));
    if !is_archive && is_archive_name(&args.output) {
        let name = args.output.display();
        let reason = format!(
            "{name} names a format that is not written; end the name with .tar, or name a directory"
        );
        return Err(CliError::Argument { argument: "--output", reason });
    }
    // Before the first copy, which the custody log records and which uses the grant.
    let archive =
        is_archive.then(|| OutputFile::begin(&args.output, Existing::Keep)).transpose()?;
    let mut staging = Staging::beside(&args.output)?;
    let mut request = Request {
        evidence: args.evidence.clone(),
        case: args.case.clone(),
        grant: args.grant.clone(),
        purpose: args.purpose.clone(),
    };
    if let ([], None, Some(id)) = (&args.evidence[..], &args.case, &args.grant)
        && let Record::Grant(grant) = Remote(&session.client).grant(id).await?.record
    {
        (request.evidence, request.case) = (grant.evidence, grant.case);
    }
    let (bars, mut transfer) = (session.console.progress(), None);
    let show = move |progress| match progress {
        Progress::Copying { evidence, size } => {
            transfer = Some(bars.begin(&evidence.to_string(), size))
        }
        Progress::Verifying { size } => transfer = Some(bars.begin("verifying", size)),
        Progress::At(offset) => transfer.iter().for_each(|it| it.advance_to(offset)),
        Progress::Done => transfer.take().iter().for_each(Transfer::finish),
    };
    let written = package::write(&Remote(&session.client), &request, &mut staging, show).await;
    let report = written.map_err(|error| explain(error, &staging.root))?;
    match archive {
        Some(output) => staging.publish_archive(output, &args.output).await?,
        None => staging.publish(&args.output)?,
    }
    verify::print(session.console, &args.output, &report)?;
    match (&request.case, &report.case) {
        (Some(_), None) => session.console.warn(
            "the package does not prove that it has the whole case; export it again when the \
             upgrade of the cluster is complete",
        ),
        (_, Some(case)) if case.withheld.count > 0 => session.console.warn(&format!(
            "items of the case that are withheld: {}; they exceed your clearance or the grant, or \
             name the case without being assigned to it",
            case.withheld.count
        )),
        _ => {}
    }
    if let Some(copy) = &report.redacted_copy
        && copy.seal.time_stamp.is_some()
        && copy.release.time_stamp.is_none()
    {
        session.console.warn("the release has no time-stamp yet; for one, export it again later");
    }
    if let Some(grant) = &request.grant {
        session.mention_notes(grant).await;
    }
    session.note("checked with the keys in the package; the recipient needs `custos log keys`");
    Ok(())
}

/// Names the argument, or the file below `root`, that an error is about.
fn explain(error: PackageError<ClientError>, root: &Path) -> CliError {
    let reason = error.to_string();
    match error {
        PackageError::Source(error) => error.into(),
        PackageError::EmptyCase(_) => CliError::Argument { argument: "--case", reason },
        PackageError::TooManyItems(_) => CliError::Argument { argument: "ID", reason },
        PackageError::Item(id, error) => explain(*error, root).about_evidence(id),
        PackageError::Invalid(fault) => fault.into(),
        PackageError::Sink { path, source } => {
            OutputError::Io { path: root.join(path), source }.into()
        }
        PackageError::NotVerified(fault) => verify::not_verified(root, fault),
        PackageError::Internal(_) => CliError::Internal { reason },
    }
}
