//! The register of packages (rules R12, R20). Each check registers a copy of each item again, so
//! the newest copies of a package on a medium say where it is and when it was checked.

use std::collections::{BTreeMap, BTreeSet};

use custos_client::ClientError;
use custos_core::{
    Blake3Hash, EvidenceId, Sha256Hash, Timestamp,
    records::{CreateMediaCopy, Record},
    search::SearchFilter,
};
use custos_verify::package::Trusted;
use custos_wire::v1::ListMediaCopiesRequest;
use futures::{TryStreamExt, stream};
use serde::Serialize;

use crate::{
    args::{PackageCommand, RegisterArgs},
    commands::{Session, find, session::page_size, verify},
    error::{CliError, Result},
    table::{Row, left, right},
};

/// A package on one medium.
#[derive(Serialize)]
struct Registered {
    package: Sha256Hash,
    medium: String,
    location: String,
    checked_at: Timestamp,
    checked_by: String,
    evidence: BTreeSet<EvidenceId>,
}

#[derive(Default)]
struct Register(BTreeMap<(Sha256Hash, String), Registered>);

impl Register {
    /// Reads the copies that the caller may read.
    async fn read(session: &Session<'_>) -> Result<Self> {
        let request = ListMediaCopiesRequest { page_size: page_size(None), ..Default::default() };
        let (mut pages, mut register) = (session.client.list(request), Self::default());
        while let Some(page) = pages.try_next().await? {
            page.into_iter().for_each(|it| register.add(it.record));
        }
        Ok(register)
    }

    fn add(&mut self, record: Record) {
        let Record::MediaCopy(copy) = record else { return };
        let Some(package) = copy.package else { return };
        let key = (package, copy.medium.clone());
        let mut found = Registered {
            package,
            medium: copy.medium,
            location: copy.location,
            checked_at: copy.created.at,
            checked_by: copy.created.actor,
            evidence: BTreeSet::from([copy.evidence]),
        };
        if let Some(mut other) = self.0.remove(&key) {
            if other.checked_at > found.checked_at {
                std::mem::swap(&mut found, &mut other);
            }
            found.evidence.append(&mut other.evidence);
        }
        self.0.insert(key, found);
    }

    async fn print(self, session: &Session<'_>, if_empty: &str) -> Result<()> {
        let mut packages = Vec::from_iter(self.0.into_values());
        packages.sort_by_key(|it| it.checked_at);
        let pages = stream::iter([Ok::<_, ClientError>(packages)]);
        session.list(pages, None, if_empty, row, |it| it).await.map(drop)
    }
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
            let mut register = Register::read(session).await?;
            register.0.retain(|_, it| evidence.is_none_or(|id| it.evidence.contains(&id)));
            register.print(session, "no registered packages").await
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
    for item in report.items.iter().filter(|it| it.clip.is_none()) {
        let evidence = item.evidence_id.parse().expect("the verifier has formatted it");
        let copy = CreateMediaCopy {
            evidence,
            blake3: Blake3Hash(item.content.blake3),
            medium: medium.trim().to_owned(),
            location: location.trim().to_owned(),
            package: report.package.map(Sha256Hash),
            reason: reason.clone(),
        };
        // An item that was destroyed meanwhile must not prevent the check of the others.
        match session.client.execute(copy).await {
            Ok((_, saved)) => saved.into_iter().for_each(|it| register.add(it.record)),
            Err(error) if error.kind().is_retryable() => return Err(error.into()),
            Err(error) => {
                failure = failure.or(Some(CliError::from(error).about_evidence(evidence)))
            }
        }
    }
    if register.0.is_empty() {
        let reason = "has only a clip, which is not a copy of its evidence".to_owned();
        return Err(failure.unwrap_or(CliError::InputFile { path, reason }));
    }
    register.print(session, "").await?;
    failure.map_or(Ok(()), Err)
}

async fn missing(session: &Session<'_>) -> Result<()> {
    let register = Register::read(session).await?;
    let packaged: BTreeSet<_> = register.0.into_values().flat_map(|it| it.evidence).collect();
    let held = SearchFilter { held: Some(true), ..SearchFilter::default() };
    let pages = session.client.search(find::request(&held, page_size(None))).map_ok(|page| {
        let results = page.into_iter().map(|(result, _)| result);
        results.filter(|it| !packaged.contains(&it.evidence.evidence_id)).collect()
    });
    let if_empty = "all evidence under a hold that you may read is in a registered package";
    session.list(pages, None, if_empty, find::row, find::object).await.map(drop)
}
