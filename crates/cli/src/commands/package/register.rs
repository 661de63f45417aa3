//! The commands of the register of packages (rules R12, R20).

use custos_core::{ErrorKind, search::SearchFilter};
use custos_exchange::package::register::{self, Register, Registered};
use custos_gateway_client::ClientError;
use custos_verify::{
    key_set::{KeySet, Trust},
    package::Trusted,
};
use futures::{TryStreamExt, stream};

use crate::{
    args::{PackageCommand, RegisterArgs},
    commands::{Session, copies, find, session::page_size, verify},
    error::{CliError, Result},
    table::{OrDash, Row, left, right},
};

/// Reads the copies that the caller may read.
async fn read(session: &Session<'_>) -> Result<Register> {
    let (mut pages, mut register) = (copies::list(session, None).await?, Register::default());
    while let Some(page) = pages.try_next().await? {
        page.into_iter().for_each(|it| register.add(it.revision.record, it.failed));
    }
    Ok(register)
}

async fn print(session: &Session<'_>, packages: Vec<Registered>, if_empty: &str) -> Result<()> {
    let pages = stream::iter([Ok::<_, ClientError>(packages)]);
    session.list(pages, None, if_empty, row, |it| it).await.map(drop)
}

fn row(it: &Registered) -> Row {
    vec![
        left("PACKAGE", &it.package.to_string()[..16]),
        left("MEDIUM", &it.medium),
        left("LOCATION", &it.location),
        right("ITEMS", it.evidence.len()),
        left("LAST CHECKED", it.checked_at),
        left("BY", &it.checked_by),
        left("FAILED", it.failed.as_ref().map(|it| it.at).or_dash()),
    ]
}

pub(in crate::commands) async fn run(session: &Session<'_>, command: PackageCommand) -> Result<()> {
    match command {
        PackageCommand::Register(args) => register(session, args).await,
        PackageCommand::Ls { evidence } => {
            let mut packages = read(session).await?.into_packages();
            packages.retain(|it| evidence.is_none_or(|id| it.evidence.contains(&id)));
            print(session, packages, "no registered packages").await
        }
        PackageCommand::Missing => missing(session).await,
    }
}

async fn register(session: &Session<'_>, args: RegisterArgs) -> Result<()> {
    let RegisterArgs { package: path, keys, medium, location, reason } = args;
    let keys = verify::keys(&keys)?;
    let trusted = Trusted { keys: keys.clone(), witnesses: Vec::new(), authorities: None };
    let report = match verify::check(&path, trusted, session.console, |_, _| Ok(())).await {
        Ok(report) => report,
        Err(error)
            if error.kind() == ErrorKind::Integrity && is_of_cluster(session, keys).await =>
        {
            // Readers of other items on the medium see the reason, so it names no file.
            let found = "a package does not verify";
            return Err(copies::report_failed_check(session, &medium, None, found, error).await);
        }
        Err(error) => return Err(error.with_advice(copies::UNREADABLE)),
    };
    session.console.set_consequence("the package may be registered in part; repeat the command");
    let (mut register, mut failure) = (Register::default(), None);
    for copy in register::copies(&report, &medium, &location, &reason) {
        let evidence = copy.evidence;
        // An item that was destroyed meanwhile must not prevent the check of the others.
        match session.client.execute(copy).await {
            Ok((_, saved)) => saved.into_iter().for_each(|it| register.add(it.record, None)),
            Err(error) if error.kind().is_retryable() => return Err(error.into()),
            Err(error) => {
                failure = failure.or(Some(CliError::from(error).about_evidence(evidence)))
            }
        }
    }
    let packages = register.into_packages();
    if packages.is_empty() {
        let part = if report.redacted_copy.is_some() { "redacted copy" } else { "clip" };
        let reason = format!("has only a {part}, which is not a copy of its evidence");
        return Err(failure.unwrap_or(CliError::InputFile { path, reason }));
    }
    print(session, packages, "").await?;
    failure.map_or(Ok(()), Err)
}

/// With the keys of another cluster, a package on a good medium does not verify either.
async fn is_of_cluster(session: &Session<'_>, keys: KeySet) -> bool {
    let Ok(signed) = session.client.signed_checkpoint().await else { return false };
    Trust::new(keys).follow(&signed.key_sets).is_ok_and(|it| it.keys == signed.keys)
}

async fn missing(session: &Session<'_>) -> Result<()> {
    let packaged = read(session).await?.into_evidence();
    let held = SearchFilter { held: Some(true), ..SearchFilter::default() };
    let pages = session.client.search(custos_wire::search::request(&held, page_size(None))).map_ok(
        |page| {
            let results = page.into_iter().map(|(result, _)| result);
            results.filter(|it| !packaged.contains(&it.evidence.evidence_id)).collect()
        },
    );
    let if_empty = "all evidence under a hold that you may read is in a registered package";
    session.list(pages, None, if_empty, find::row, find::object).await.map(drop)
}
