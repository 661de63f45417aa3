//! Finds what a plan may do, but its author probably does not mean.

use std::{
    io::ErrorKind,
    net::{IpAddr, UdpSocket},
    path::{Path, PathBuf},
};

use super::{Layout, Plan, machine};
use crate::language::say;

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
        return is_foreign.then(|| say!(
            plan.language,
            "{host} is not an address of this machine. It works only if a router forwards it here.",
            "{host} 不是本机的地址，只有路由器将其转发到本机时才能访问。"
        ));
    }
    let domain = host.trim_end_matches('.').rsplit('.').next()?;
    let certificate = layout.etc.join("tls/ca.pem").display().to_string();
    STRICT_DOMAINS.split(' ').any(|it| it.eq_ignore_ascii_case(domain)).then(|| say!(
        plan.language,
        "At the name {host}, browsers offer no way past their warning (HSTS). Choose another name with --host, or first install {certificate} in each browser.",
        "使用 {host} 这个名称时，浏览器不允许跳过证书警告（HSTS）。请用 --host 另选名称，或先在每个浏览器中安装 {certificate}。"
    ))
}

fn of_dir(plan: &Plan, dir: &Path) -> Option<String> {
    let is_unmounted = MOUNT_DIRS.iter().any(|it| dir.starts_with(it))
        && machine::file_system(dir) == machine::file_system(Path::new("/"));
    let dir = dir.display();
    is_unmounted.then(|| {
        say!(
            plan.language,
            "{dir} is on the system drive, because no other drive is mounted there.",
            "{dir} 处没有挂载其他硬盘或 U 盘，内容将写入系统盘。"
        )
    })
}
