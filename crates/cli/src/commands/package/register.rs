//! The commands of the register of packages (rules R12, R20).

use custos_client::ClientError;
use custos_core::search::SearchFilter;
use custos_exchange::package::register::{self, Register, Registered};
use custos_verify::package::Trusted;
use custos_wire::v1::ListMediaCopiesRequest;
use futures::{TryStreamExt, stream};

use crate::{
    args::{PackageCommand, RegisterArgs},
    commands::{Session, find, session::page_size, verify},
    error::{CliError, Result},
    table::{Row, left, right},
};

/// Reads the copies that the caller may read.
async fn read(session: &Session<'_>) -> Result<Register> {
    let request = ListMediaCopiesRequest { page_size: page_size(None), ..Default::default() };
    let (mut pages, mut register) = (session.client.list(request), Register::default());
    while let Some(page) = pages.try_next().await? {
        page.into_iter().for_each(|it| register.add(it.record));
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
    let trusted = Trusted { keys: verify::keys(&keys)?, witnesses: Vec::new(), authorities: None };
    let report = verify::check(&path, trusted, session.console, |_, _| Ok(())).await?;
    session.console.set_consequence("the package may be registered in part; repeat the command");
    let (mut register, mut failure) = (Register::default(), None);
    for copy in register::copies(&report, &medium, &location, &reason) {
        let evidence = copy.evidence;
        // An item that was destroyed meanwhile must not prevent the check of the others.
        match session.client.execute(copy).await {
            Ok((_, saved)) => saved.into_iter().for_each(|it| register.add(it.record)),
            Err(error) if error.kind().is_retryable() => return Err(error.into()),
            Err(error) => {
                failure = failure.or(Some(CliError::from(error).about_evidence(evidence)))
            }
        }
    }
    let packages = register.into_packages();
    if packages.is_empty() {
        let reason = "has only a clip, which is not a copy of its evidence".to_owned();
        return Err(failure.unwrap_or(CliError::InputFile { path, reason }));
    }
    print(session, packages, "").await?;
    failure.map_or(Ok(()), Err)
}

async fn missing(session: &Session<'_>) -> Result<()> {
    let packaged = read(session).await?.into_evidence();
    let held = SearchFilter { held: Some(true), ..SearchFilter::default() };
    let pages = session.client.search(find::request(&held, page_size(None))).map_ok(|page| {
        let results = page.into_iter().map(|(result, _)| result);
        results.filter(|it| !packaged.contains(&it.evidence.evidence_id)).collect()
    });
    let if_empty = "all evidence under a hold that you may read is in a registered package";
    session.list(pages, None, if_empty, find::row, find::object).await.map(drop)
}
