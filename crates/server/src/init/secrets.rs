//! Creates keys and certificates in the directory that people keep elsewhere, and copies to the
//! server what it needs. The key of the authority and the recovery shares are never copied.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use aws_lc_rs::digest::{SHA256, digest};
use custos_authority::{AuthorityError, Directory, Subject, certificate_path};
use custos_codec::recovery::RecoveryKey;
use custos_core::Role;
use custos_ports::{Clock, Entropy};
use x509_parser::pem::Pem;

use super::{Layout, Plan, invalid, plan::PLAN_FILE, report};
use crate::{
    ServerError,
    adapters::{clock::SystemClock, entropy::SystemEntropy},
    durable_file::{self, Readers},
    keys::{KekId, KeyFile, backup_key},
};

/// The administrator as whom `init` acts. The ledger rejects it once the setup has ended.
pub(super) const SETUP: &str = "setup";
/// Lets root manage disks and read the status, but neither watch evidence nor change people.
pub(super) const OPERATOR: &str = "operator";
/// As long as the authority.
const LOCAL_CLIENT_DAYS: u32 = 3650;
const RECOVERY_FILE: &str = "recovery.pub";

/// What the server gets under the same name, by directory. The last file shows that all are there.
const COPIED: [(&str, &[&str]); 3] = [
    ("keys", &["gateway-key", "backup-key"]),
    ("admin", &["ca.pem", "setup.pem", "setup.key.pem", "operator.pem", "operator.key.pem"]),
    ("", &[RECOVERY_FILE]),
];

fn failed(error: AuthorityError) -> ServerError {
    ServerError::new(error.kind(), error.to_string())
}

fn authority(path: &Path) -> Directory<'_> {
    Directory { path, now: SystemClock::default().now() }
}

pub(super) fn are_installed(layout: &Layout) -> bool {
    layout.etc.join(RECOVERY_FILE).exists()
}

pub(super) fn shares(keep: &Path) -> [PathBuf; 3] {
    [1, 2, 3].map(|number| keep.join(format!("recovery-{number}.share")))
}

/// Fails unless the kept directory has all that a new server needs.
pub(super) fn check_complete(keep: &Path) -> Result<(), ServerError> {
    let mut names = COPIED.iter().flat_map(|it| it.1).chain(&["ca.key.pem"]);
    names.try_for_each(|name| read(&keep.join(name)).map(drop))
}

/// Fills the kept directory, which must be empty or belong to this plan, unless it is complete.
pub(super) fn create(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let (keep, keys) = (&plan.keep, layout.etc.join("keys"));
    if keep.join(RECOVERY_FILE).exists() {
        return Ok(());
    }
    create_private(keep)?;
    describe(plan, layout)?;
    // An interrupted run can have left these, and nothing has used them.
    for name in ["ca", SETUP, OPERATOR] {
        durable_file::remove(&certificate_path(keep, name))?;
        durable_file::remove(&custos_authority::key_path(keep, name))?;
    }
    let ca = authority(keep);
    ca.init().map_err(failed)?;
    for (name, role) in [(SETUP, Role::Administrator), (OPERATOR, Role::Operator)] {
        ca.issue(name, Subject::Client(role), LOCAL_CLIENT_DAYS).map_err(failed)?;
    }
    // These begin on the server, because a removable drive may lack the file modes that they need.
    let entropy: &dyn Entropy = &SystemEntropy;
    create_private(&keys)?;
    if !keys.join("gateway-key").exists() {
        KeyFile::create(&keys.join("gateway-key"), KekId(entropy.array()), entropy)?;
    }
    backup_key::resolve(&keys.join("backup-key"), None, entropy)?;
    for name in ["gateway-key", "backup-key"] {
        copy(&keys.join(name), &keep.join(name))?;
    }
    let recovery = RecoveryKey::new([(); 3].map(|()| entropy.array()));
    for (path, share) in shares(keep).iter().zip(recovery.shares()) {
        durable_file::replace(path, share.as_bytes(), Readers::OwnerOnly)?;
    }
    let public = recovery.public().to_string();
    durable_file::replace(&keep.join(RECOVERY_FILE), public.as_bytes(), Readers::Everyone)
}

/// Writes the plan and the instructions beside the kept keys.
pub(super) fn describe(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    Plan { is_restore: false, ..plan.clone() }.save(&plan.keep.join(PLAN_FILE))?;
    let text = report::instructions(plan, layout);
    durable_file::replace(&plan.keep.join("README.txt"), text.as_bytes(), Readers::Everyone)
}

/// Gives the server its keys and a new certificate. Replaces no key file, which can be newer than
/// its kept copy.
pub(super) fn install(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let Plan { keep, name, .. } = plan;
    let (ca, tls) = (authority(keep), layout.etc.join("tls"));
    durable_file::create_dir(&tls)?;
    ["keys", "admin"].iter().try_for_each(|it| create_private(&layout.etc.join(it)))?;
    for (dir, files) in COPIED {
        for file in files {
            let target = layout.etc.join(dir).join(file);
            if !target.exists() || dir != "keys" && !are_installed(layout) {
                copy(&keep.join(file), &target)?;
            }
        }
    }
    let draft = tls.with_extension("draft");
    let mut files = ca.install_server(name, plan.certified_hosts(), &draft).map_err(failed)?;
    // The certificate moves last, because the next run repeats this step if it is missing.
    durable_file::remove(&tls.join("node.pem"))?;
    files.sort_by_key(|it| it.ends_with("node.pem"));
    for file in files {
        copy(&file, &tls.join(file.file_name().unwrap_or_default()))?;
    }
    durable_file::remove_dir(&draft)
}

/// Returns whether the server lacks a certificate for the hosts of the plan.
pub(super) fn needs_certificate(plan: &Plan, layout: &Layout) -> bool {
    match authority(&layout.etc.join("tls")).subject("node") {
        Ok(Subject::Node { hosts, .. }) => {
            !plan.certified_hosts().iter().all(|it| hosts.contains(it))
        }
        _ => true,
    }
}

pub(super) fn configure_clients(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let (dir, endpoint) = (layout.etc.join("admin"), format!("https://{}", plan.local_address()));
    let configure = |name| authority(&dir).configure(name, &endpoint).map(drop).map_err(failed);
    [SETUP, OPERATOR].into_iter().try_for_each(configure)
}

/// Returns the SHA-256 of the authority's certificate, as browsers show it.
pub(super) fn fingerprint(layout: &Layout) -> Result<String, ServerError> {
    let hash = digest(&SHA256, &certificate(&layout.etc.join("tls/ca.pem"))?.contents);
    Ok(hash.as_ref().iter().map(|it| format!("{it:02X}")).collect::<Vec<_>>().join(":"))
}

pub(super) fn operator_key(layout: &Layout) -> Result<String, ServerError> {
    let pem = certificate(&layout.client(OPERATOR).with_extension("pem"))?;
    Ok(custos_gateway_client::key_id(pem.parse_x509().map_err(invalid)?.public_key().raw))
}

fn certificate(path: &Path) -> Result<Pem, ServerError> {
    let pem = Pem::iter_from_buffer(read(path)?.as_bytes()).next().and_then(Result::ok);
    pem.ok_or_else(|| invalid(format!("{} is not a certificate in PEM", path.display())))
}

pub(super) fn read(path: &Path) -> Result<zeroize::Zeroizing<String>, ServerError> {
    let text = durable_file::read_text(path)?.map(Into::into);
    text.ok_or_else(|| invalid(format!("{} does not exist", path.display())))
}

fn copy(from: &Path, to: &Path) -> Result<(), ServerError> {
    let is_secret = to.file_name().is_some_and(|it| it.to_string_lossy().contains("key"));
    let readers = if is_secret { Readers::OwnerOnly } else { Readers::Everyone };
    durable_file::replace(to, read(from)?.as_bytes(), readers)
}

pub(super) fn create_private(dir: &Path) -> Result<(), ServerError> {
    durable_file::create_dir(dir)?;
    // Removable drives and network folders often have no modes.
    let _ = fs::set_permissions(dir, Permissions::from_mode(0o700));
    Ok(())
}
