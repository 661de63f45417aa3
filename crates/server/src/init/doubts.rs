//! Finds what a plan may do, but its author probably does not mean.

use std::{
    io::ErrorKind,
    net::{IpAddr, UdpSocket},
    path::{Path, PathBuf},
};

use custos_texts::text;

use super::{Layout, Plan, machine};

/// Top-level domains for which browsers have HSTS built in. It also holds for a host of that name.
const STRICT_DOMAINS: &str = "amazon android app audible azure bank bing boo channel chrome dad day \
    deal dev eat esq fire fly foo fujitsu gle gmail google hangout hotmail imdb ing insurance kindle \
    meet meme microsoft mov new nexus office page phd play prime prof rsvp search silk skype windows \
    xbox youtube zappos zip";
/// Where people mount other drives.
const MOUNT_DIRS: [&str; 2] = ["/mnt", "/media"];

/// Returns a warning for each doubtful answer that the `earlier` plan does not have.
pub(super) fn of(plan: &Plan, earlier: Option<&Plan>, layout: &Layout) -> Vec<String> {
    let all = |plan: &Plan| {
        let dirs = plan.disk.iter().chain([&plan.data, &plan.keep]).map(PathBuf::as_path);
        let dirs = dirs.chain(plan.backup_dir()).filter_map(|it| of_dir(plan, it));
        Vec::from_iter(plan.host.iter().filter_map(|it| of_host(plan, it, layout)).chain(dirs))
    };
    let known = earlier.map(all).unwrap_or_default();
    all(plan).into_iter().filter(|it| !known.contains(it)).collect()
}

fn of_host(plan: &Plan, host: &str, layout: &Layout) -> Option<String> {
    if let Ok(address) = host.parse::<IpAddr>() {
        let is_foreign =
            UdpSocket::bind((address, 0)).is_err_and(|it| it.kind() == ErrorKind::AddrNotAvailable);
        return is_foreign.then(|| text!(plan.language, "init-foreign-address", host));
    }
    let domain = host.trim_end_matches('.').rsplit('.').next()?;
    let certificate = layout.etc.join("tls/ca.pem").display().to_string();
    STRICT_DOMAINS
        .split(' ')
        .any(|it| it.eq_ignore_ascii_case(domain))
        .then(|| text!(plan.language, "init-strict-domain", host, certificate))
}

fn of_dir(plan: &Plan, dir: &Path) -> Option<String> {
    let is_unmounted = MOUNT_DIRS.iter().any(|it| dir.starts_with(it))
        && machine::file_system(dir) == machine::file_system(Path::new("/"));
    let dir = dir.display();
    is_unmounted.then(|| text!(plan.language, "init-not-mounted", dir))
}
