//! Creates the recovery key, and recovers evidence with it (ADR 26).

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use custos_codec::recovery::{RecoveryKey, Share};
use custos_core::ErrorKind;
use custos_fsutil::{Readers, write_atomically};
use custos_gateway_client::{ClientError, random_upload_key};
use custos_verify::{Invalid, key_set::recovery_message};
use custos_wire::v1::{ListLostEvidenceRequest, LostEvidence, RecoverEvidenceRequest};
use serde_json::json;

use super::Session;
use crate::{
    args::RecoveryCommand,
    error::{CliError, Result},
    input_file,
    output::Console,
    output_file::OutputError,
    printable,
};

const SHARE_BYTES_MAX: u64 = 4 << 10;

pub(super) async fn run<'a>(
    command: RecoveryCommand,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    match command {
        RecoveryCommand::Init { output } => init(&output, console),
        RecoveryCommand::Run { shares } => {
            let key = combine(&shares)?;
            recover(&connect()?, &key).await
        }
    }
}

fn init(dir: &Path, console: &Console) -> Result<()> {
    let key = RecoveryKey::new([(); 3].map(|()| random_upload_key().0));
    let public = dir.join("recovery.pub");
    let shares = [1, 2, 3].map(|number| dir.join(format!("recovery-{number}.share")));
    let write = || {
        fs::create_dir(dir)?;
        for (path, share) in shares.iter().zip(key.shares()) {
            write_atomically(path, share.as_bytes(), Readers::OwnerOnly)?;
        }
        write_atomically(&public, key.public().to_string().as_bytes(), Readers::Everyone)?;
        custos_fsutil::sync_parent(dir)
    };
    write().map_err(|source| OutputError::Io { path: dir.to_owned(), source })?;
    let mut lines =
        vec![format!("{}: `recovery_key_file` of ledger and gateways", public.display())];
    lines.extend(shares.iter().map(|it| format!("{}: give it to one person", it.display())));
    let object = json!({
        "public_key": public.display().to_string(),
        "shares": shares.map(|it| it.display().to_string()),
    });
    console.print(&object, lines)
}

pub(super) fn combine(paths: &[PathBuf]) -> Result<RecoveryKey> {
    let read = |path: &PathBuf| {
        let share = input_file::read_tidy(path, SHARE_BYTES_MAX)?.parse::<Share>();
        share.map_err(|error| CliError::InputFile { path: path.clone(), reason: error.to_string() })
    };
    let invalid = |reason| CliError::Argument { argument: "--share", reason };
    let [one, other] = paths else { return Err(invalid("must be given twice".to_owned())) };
    RecoveryKey::combine(&read(one)?, &read(other)?).map_err(|error| invalid(error.to_string()))
}

async fn recover(session: &Session<'_>, key: &RecoveryKey) -> Result<()> {
    session.console.set_consequence("the listed evidence is recovered; run it again for the rest");
    let (mut page_token, mut recovered, mut unread) = (String::new(), 0, 0);
    // Another copy of the manifest can still succeed.
    let mut failed = BTreeMap::new();
    let mut is_repeated = false;
    loop {
        let page = session.client.call(ListLostEvidenceRequest { page_token }).await?;
        for failure in &page.failures {
            session.console.warn(&printable::line(failure));
            unread += 1;
        }
        for item in page.items {
            let evidence = printable::line(&item.evidence);
            match recover_one(session, key, item).await {
                Ok(entry) => {
                    failed.remove(&evidence);
                    recovered += 1;
                    let object = json!({ "evidence_id": evidence, "log_index": entry });
                    session
                        .console
                        .print(&object, [format!("{evidence}: sealed again in entry {entry}")])?;
                }
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    return Err(error.into());
                }
                Err(error) => drop(failed.insert(evidence, error)),
            }
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            // A derived file can be found before its original.
            if is_repeated || !failed.values().any(|it| it.field() == Some("original")) {
                break;
            }
            (is_repeated, unread) = (true, 0);
        }
    }
    let count = failed.len();
    for (subject, error) in failed {
        session.console.report(&CliError::About { subject, source: Box::new(error.into()) });
    }
    session.note(&format!("items recovered: {recovered}"));
    if count + unread == 0 {
        return Ok(());
    }
    let reason = format!(
        "{count} items were not recovered, and {unread} manifests or disks were not usable"
    );
    Err(Invalid(reason).into())
}

async fn recover_one(
    session: &Session<'_>,
    key: &RecoveryKey,
    LostEvidence { location, public_key, .. }: LostEvidence,
) -> Result<u64, ClientError> {
    let secret = public_key.try_into().ok().and_then(|public| key.shared_secret(&public));
    let secret = secret.ok_or(Invalid("its recovery record is damaged".to_owned()))?;
    let mut request =
        RecoverEvidenceRequest { location, shared_secret: secret.to_vec(), signature: Vec::new() };
    let digest = session.client.call(request.clone()).await?.digest;
    request.signature = key.signing_key().signature(&recovery_message(&digest));
    Ok(session.client.call(request).await?.log_index)
}
