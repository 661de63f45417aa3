//! The ledger, the search index and the listeners return by themselves after a shortage.

use std::{
    fs,
    io::Write,
    net::TcpStream,
    path::{Path, PathBuf},
};

use custos_tests::{Scratch, SmallDisk, http_get, release_preallocated, skip, wait_until};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

use super::{
    site::{LIMIT, SINGLE, Site, until_success},
    volume::{State, mount},
};

#[test]
fn i9_a_server_returns_after_it_has_lacked_space_and_descriptors() {
    with_full_ledger(|site, _, filler| {
        let pid = Pid::from_raw(process_id(site).cast_signed());
        let none = Rlimit { current: Some(3), ..getrlimit(Resource::Nofile) };
        let usual = prlimit(pid, Resource::Nofile, none).expect("lowered");
        drop(filler);
        let host = &site.hosts[0];
        let _waiting = [host.options.listen, host.metrics].map(TcpStream::connect);
        wait_for_line(site, 0, &["cannot accept a connection", "Too many open files"]);
        wait_for_line(site, 0, &["cannot open the ledger yet", "Too many open files"]);
        prlimit(pid, Resource::Nofile, usual).expect("raised");
    });
}

#[test]
#[ignore = "only with --long, because the pauses of the ledger grow with each shortage"]
fn i9_a_server_returns_after_it_has_lacked_inodes_and_threads() {
    with_full_ledger(|site, disk, filler| {
        let Some(threads) = ThreadLimit::impose(process_id(site)) else { return };
        wait_for_line(site, 0, &["cannot open the ledger yet", "No space left"]);
        drop(filler);
        wait_for_line(site, 0, &["cannot open the ledger yet", "cannot start threads"]);
        let logged = site.hosts[0].log().len();
        let inodes = take_inodes(disk);
        drop(threads);
        wait_for_line(site, logged, &["cannot open the ledger yet", "No space left"]);
        drop(inodes);
    });
}

#[test]
#[ignore = "only with --long, because the index writes its files once a minute"]
fn i9_the_search_index_keeps_its_files_through_a_shortage() {
    let scratch = Scratch::new("index-shortage");
    let Some(disk) = SmallDisk::mount(&scratch.folder("p0/data/search"), 16) else { return };
    let mut site = Site::found(&scratch, SINGLE);
    let (logged, inodes) = (site.hosts[0].log().len(), take_inodes(&disk));
    let log = |site: &Site<'_>| site.hosts[0].log().split_off(logged);
    wait_until("a failed commit", 3 * LIMIT, || log(&site).contains("No space left"));
    site.expect_upload();
    drop(inodes);
    expect_whole(&mut site);
    assert!(!log(&site).contains("will be rebuilt"), "{}", log(&site));
}

#[test]
#[ignore = "only with --long, because it waits for the scrub of the ledger"]
fn i9_a_server_returns_after_its_data_volume_was_unmounted() {
    let scratch = Scratch::new("data-unmounted");
    let mut site = Site::found(&scratch, SINGLE);
    let unmounted = State::Empty.apply(&site.hosts[0].data);
    // The open files still take writes, so this can get a receipt.
    site.upload();
    wait_for_line(&site, 0, &["cannot open the ledger yet", "mount its volume"]);
    site.cli.run(["ls"]).expect_exit(6).expect_message(&["mount the volume again"]);
    assert!(!site.hosts[0].data.join("ledger").exists());
    drop(unmounted);
    expect_whole(&mut site);
}

/// Fills the data volume of a single server until its ledger closes. `meanwhile` gets the file that
/// takes the space. Afterwards, the same process must work again.
fn with_full_ledger(meanwhile: impl FnOnce(&Site<'_>, &SmallDisk, fs::File)) {
    let scratch = Scratch::new("shortage");
    let Some(disk) = SmallDisk::mount(&scratch.folder("p0/data"), 64) else { return };
    let mut site = Site::found(&scratch, SINGLE);
    release_preallocated(&disk.path().join("ledger/log"));
    let mut filler = tempfile::tempfile_in(disk.path()).expect("a file");
    let mut fill = || while filler.write_all(&[1; 4096]).is_ok() {};
    // A database that closes frees the space that it has reserved, and can then open again.
    std::thread::scope(|scope| {
        let closing = scope.spawn(|| {
            wait_until("a failed upload, and a ledger that stays closed", 2 * LIMIT, || {
                site.upload().exit_code != Some(0)
                    && has_line(&site, 0, &["cannot open the ledger yet", "No space left"])
            });
        });
        wait_until("the ledger to close", 3 * LIMIT, || {
            fill();
            closing.is_finished()
        });
    });
    let path = disk.path().to_str().expect("UTF-8");
    site.cli.run(["ls"]).expect_exit(6).expect_message(&[path, "No space left"]);
    wait_until("the reason in /readyz", LIMIT, || {
        http_get(site.hosts[0].metrics, "/readyz").is_err_and(|it| it.to_string().contains(path))
    });
    meanwhile(&site, &disk, filler);
    expect_whole(&mut site);
}

fn expect_whole(site: &mut Site<'_>) {
    site.expect_upload();
    site.expect_all_evidence();
    until_success(|| site.cli.run(["log", "checkpoint"]));
    let found = until_success(|| site.cli.run(["find", "--all", "--json"])).stdout;
    let found = String::from_utf8_lossy(&found);
    assert!(site.receipts.iter().all(|(_, id)| found.contains(id)), "{found}");
    site.hosts[0].wait_until_ready();
    let log = site.hosts[0].log();
    assert_eq!(log.matches("all roles are open").count(), 1, "it has restarted:\n{log}");
    assert!(!log.contains("panicked"), "{log}");
}

#[track_caller]
fn wait_for_line(site: &Site<'_>, from: usize, texts: &[&str]) {
    wait_until(&format!("{texts:?} in the log"), LIMIT, || has_line(site, from, texts));
}

fn has_line(site: &Site<'_>, from: usize, texts: &[&str]) -> bool {
    site.hosts[0].log()[from..].lines().any(|line| texts.iter().all(|it| line.contains(it)))
}

fn process_id(site: &Site<'_>) -> u32 {
    site.hosts[0].daemon.as_ref().expect("it runs").process.id()
}

/// Takes all free inodes until the files are dropped.
fn take_inodes(disk: &SmallDisk) -> Vec<fs::File> {
    mount("remount,nr_inodes=200", &[disk.path()]);
    std::iter::from_fn(|| tempfile::tempfile_in(disk.path()).ok()).collect()
}

/// A control group, below that of the test, in which a process cannot start threads.
struct ThreadLimit {
    dir: PathBuf,
    process: String,
}

impl ThreadLimit {
    fn impose(process: u32) -> Option<Self> {
        let groups = fs::read_to_string("/proc/self/cgroup").expect("read");
        let own = |key, root| {
            groups.lines().find_map(|it| Some(format!("{root}{}", it.split_once(key)?.1)))
        };
        let own = own(":pids:", "/sys/fs/cgroup/pids").or_else(|| own("0::", "/sys/fs/cgroup"));
        let dir = Path::new(&own.expect("a control group")).join(format!("custos-test-{process}"));
        let limit = Self { dir, process: process.to_string() };
        let imposed = fs::create_dir(&limit.dir)
            .and_then(|()| fs::write(limit.dir.join("pids.max"), "1"))
            .and_then(|()| fs::write(limit.dir.join("cgroup.procs"), &limit.process));
        imposed.map_err(|error| skip(&format!("cannot limit threads: {error}"))).ok()?;
        Some(limit)
    }
}

impl Drop for ThreadLimit {
    fn drop(&mut self) {
        // The process can have ended, and the group need not exist.
        let _ = fs::write(self.dir.with_file_name("cgroup.procs"), &self.process);
        let _ = fs::remove_dir(&self.dir);
    }
}
