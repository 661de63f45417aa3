//! Lists the files of a camera, and decides which of them are complete. All functions block.

use std::{
    collections::{HashMap, HashSet},
    fs::{self, File, Metadata},
    hash::{BuildHasher, RandomState},
    io, mem,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant, UNIX_EPOCH},
};

use custos_core::EvidenceKind;
use custos_fsutil::portable::FileExt;

use crate::{
    camera::{Attachment, Camera},
    local::{kind, leftovers::has_copies, names::readable_path},
    recordings::{self, Recording},
    sources::name_of,
    system,
    treatment::{self, Hidden, LeftOut, Treatment},
};

/// Most unfinished files of one camera that are in memory. Later scans find the others.
const FILES_MAX: usize = 125_000;
/// Most files that are watched although they are not uploaded.
const LEFT_OUT_MAX: usize = 10_000;
const SAMPLE_BYTES: u64 = 16 << 10;
/// A file is reported if it is incomplete for this many times as long as it needs to settle.
const SETTLE_PERIODS_MAX: u32 = 5;

/// What changes when a file is written or replaced. It has no inode, because FAT has none that last.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Stamp {
    pub(crate) size: u64,
    pub(crate) modified_ns: i64,
    pub(crate) changed_ns: i64,
}

impl Stamp {
    pub(crate) fn of(it: &Metadata) -> Self {
        let modified_ns = match it.modified().unwrap_or(UNIX_EPOCH).duration_since(UNIX_EPOCH) {
            Ok(after) => after.as_nanos() as i64,
            Err(before) => (before.duration().as_nanos() as i64).wrapping_neg(),
        };
        Self { size: it.len(), modified_ns, changed_ns: system::changed_ns(it) }
    }
}

/// A file, and what a look into it has shown.
#[derive(Debug, Clone)]
pub(crate) struct Found {
    pub(crate) path: Arc<Path>,
    pub(crate) stamp: Stamp,
    /// Hash of the start, middle and end. It tells apart the files of cameras without a clock.
    pub(crate) sample: [u8; 16],
    pub(crate) kind: EvidenceKind,
    pub(crate) duration_ms: Option<u32>,
}

impl Found {
    pub(crate) fn read(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let stamp = Stamp::of(&file.metadata()?);
        let mut read_block = |number| kind::block_of(&file, number).ok();
        let media = custos_media::inspect(stamp.size, &Default::default(), &mut read_block);
        Ok(Self {
            path: path.into(),
            stamp,
            sample: sample(&file, stamp.size)?,
            kind: media.as_ref().and_then(|it| it.kind()).unwrap_or_else(|| kind::of_file(path)),
            duration_ms: media.and_then(|it| it.duration_ms?.try_into().ok()),
        })
    }

    /// Stands for a file that its writer lets nobody read. Its stamp makes the next scan look again.
    fn locked(path: &Path) -> Self {
        let (stamp, sample, duration_ms) = Default::default();
        Self { path: path.into(), stamp, sample, kind: kind::of_name(path), duration_ms }
    }

    pub(crate) fn has_stamp(&self) -> io::Result<bool> {
        Ok(Stamp::of(&self.path.symlink_metadata()?) == self.stamp)
    }

    /// Whether the path still leads to the file that was found.
    pub(crate) fn is_unchanged(&self) -> io::Result<bool> {
        Ok(self.has_stamp()?
            && sample(&File::open(&self.path)?, self.stamp.size)? == self.sample
            && self.has_stamp()?)
    }
}

fn sample(file: &File, size: u64) -> io::Result<[u8; 16]> {
    let last = size.saturating_sub(SAMPLE_BYTES);
    let (mut hasher, mut piece) = (blake3::Hasher::new(), vec![0; (size - last) as usize]);
    for offset in [0, last / 2, last] {
        file.read_exact_at(&mut piece, offset)?;
        hasher.update(&piece);
    }
    Ok(*hasher.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// What a walk has met at a path.
pub(crate) enum Met {
    File,
    /// It is never followed.
    Link,
    /// Also devices.
    Ignored,
    Unreadable(io::Error),
}

/// Visits everything below `root`. Fails only if `root` itself cannot be listed.
pub(crate) fn walk(
    root: &Path,
    is_ignored: impl Fn(&Path) -> bool,
    mut visit: impl FnMut(PathBuf, Met),
) -> io::Result<()> {
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        let mut list = || -> io::Result<()> {
            for entry in fs::read_dir(&folder)? {
                let (path, kind) = entry.and_then(|it| Ok((it.path(), it.file_type()?)))?;
                match is_ignored(&path) {
                    false if kind.is_dir() => folders.push(path),
                    false if kind.is_file() => visit(path, Met::File),
                    false if kind.is_symlink() => visit(path, Met::Link),
                    _ => visit(path, Met::Ignored),
                }
            }
            Ok(())
        };
        match list() {
            Err(error) if folder == root => return Err(error),
            Err(error) => visit(folder, Met::Unreadable(error)),
            Ok(()) => {}
        }
    }
    Ok(())
}

/// The result of a scan.
#[derive(Debug, Default)]
pub(crate) struct Scan {
    /// Recordings of which all files are complete. Each is returned once, until it is released.
    pub(crate) ready: Vec<Recording>,
    /// The files of the other recordings.
    pub(crate) settling_files: u64,
    pub(crate) settling_bytes: u64,
    pub(crate) settling_for: Duration,
    /// Some of them are not overdue yet.
    pub(crate) expects_more: bool,
    /// Those that have been incomplete for long, with the reason.
    pub(crate) overdue: Vec<(Arc<Path>, String)>,
    pub(crate) left_out: Vec<(Arc<Path>, LeftOut)>,
    pub(crate) unreadable: Vec<(PathBuf, io::Error)>,
    pub(crate) links: Vec<PathBuf>,
}

#[derive(Debug)]
struct Watched {
    found: Found,
    left_out: Option<LeftOut>,
    first_seen: Instant,
    /// By the station's monotonic clock, because the times of files can be anything.
    last_changed: Instant,
}

#[derive(Debug)]
pub(crate) struct Scanner {
    camera: Arc<Camera>,
    watched: HashMap<Arc<Path>, Watched>,
    /// The files of the recordings that were returned.
    taken: HashSet<Arc<Path>>,
    /// Hashes of the paths and stamps of files that are finished and stay, or are ignored.
    finished: HashSet<u64>,
    left_out: HashMap<Arc<Path>, Watched>,
    hasher: RandomState,
}

impl Scanner {
    pub(crate) fn new(camera: Arc<Camera>) -> Self {
        let (watched, taken, finished, left_out, hasher) = Default::default();
        Self { camera, watched, taken, finished, left_out, hasher }
    }

    /// Lets the next scan find the files of a recording again.
    pub(crate) fn release(&mut self, recording: &Recording) {
        for file in &recording.files {
            self.taken.remove(&file.found.path);
        }
    }

    /// Lets scans find the files of a recording again only if they change.
    pub(crate) fn finish(&mut self, recording: &Recording) {
        self.release(recording);
        let files = recording.files.iter().map(|it| &it.found);
        self.finished.extend(files.map(|it| self.hasher.hash_one((&*it.path, it.stamp))));
    }

    pub(crate) fn scan(&mut self) -> io::Result<Scan> {
        let now = Instant::now();
        let mut scan = self.list()?;
        let has_vanished = |(_, it): &(PathBuf, io::Error)| it.kind() == io::ErrorKind::NotFound;
        // After a loose contact, the camera is back with the files that the first list has missed.
        if scan.unreadable.iter().any(has_vanished) {
            scan = self.list()?;
            scan.unreadable.retain(|it| !has_vanished(it));
        }
        let incomplete = self.incomplete(now, &mut scan);
        self.report_left_out(&mut scan);
        if incomplete.len() < self.watched.len() {
            let files = self.watched.values().map(|it| it.found.clone());
            scan.ready = recordings::join(files, &self.camera.profiles);
            scan.ready.retain(|it| !it.files.iter().any(|it| incomplete.contains(&it.found.path)));
        }
        for file in scan.ready.iter().flat_map(|it| &it.files) {
            self.watched.remove(&file.found.path);
            self.taken.insert(file.found.path.clone());
        }
        self.watched.shrink_to_fit();
        for Watched { found, first_seen, .. } in self.watched.values() {
            scan.settling_files += 1;
            scan.settling_bytes += found.stamp.size;
            scan.settling_for = scan.settling_for.max(now - *first_seen);
        }
        Ok(scan)
    }

    /// Spares the files that a transfer may still finish.
    fn report_left_out(&self, scan: &mut Scan) {
        let settle = self.camera.settle;
        for (path, file) in &self.left_out {
            let is_at_rest = file.last_changed.elapsed() >= settle;
            match file.left_out.filter(|_| is_at_rest) {
                Some(why) => scan.left_out.push((path.clone(), why)),
                None if file.first_seen.elapsed() > settle * SETTLE_PERIODS_MAX => {
                    scan.settling_files += 1
                }
                None => scan.expects_more = true,
            }
        }
    }

    /// Brings the lists of files up to date. Returns the links, and what cannot be read.
    fn list(&mut self) -> io::Result<Scan> {
        let Self { camera, watched, taken, finished, left_out, hasher } = self;
        let (mut earlier, were_finished) = (mem::take(watched), mem::take(finished));
        earlier.extend(left_out.drain());
        let (root, room) = (&camera.root, FILES_MAX.saturating_sub(taken.len()));
        let mut watch = |path: &Path| -> io::Result<()> {
            let Some(path) = system::restore_name(path, |it| taken.contains(it))? else {
                return Ok(());
            };
            let (path, stamp) = (path.as_path(), Stamp::of(&path.symlink_metadata()?));
            let hash = hasher.hash_one((path, stamp));
            let treatment = match were_finished.contains(&hash) {
                true => Treatment::Ignore,
                false => Treatment::of(camera, path, stamp)?,
            };
            let (list, room, why) = match treatment {
                Treatment::Upload => (&mut *watched, room, None),
                Treatment::Report(why) => (&mut *left_out, LEFT_OUT_MAX, Some(why)),
                Treatment::Ignore => {
                    finished.insert(hash);
                    return Ok(());
                }
            };
            if list.len() < room {
                let file = match earlier.remove(path) {
                    Some(same) if same.found.stamp == stamp => Watched { left_out: why, ..same },
                    other => {
                        let found = match Found::read(path) {
                            Err(error) if system::is_locked(&error) => Found::locked(path),
                            read => read?,
                        };
                        let now = Instant::now();
                        let first_seen = other.map_or(now, |it| it.first_seen);
                        Watched { found, left_out: why, first_seen, last_changed: now }
                    }
                };
                list.insert(file.found.path.clone(), file);
            }
            Ok(())
        };
        let is_skipped = |it: &Path| {
            taken.contains(it)
                || camera.profiles.is_excluded(&readable_path(it))
                || matches!(camera.attachment, Attachment::Inbox) && has_copies(&name_of(it))
        };
        let mut scan = Scan::default();
        walk(root, is_skipped, |path, met| {
            let error = match met {
                Met::File => watch(&path).err(),
                Met::Link if Hidden::of(root, &path).is_none() => return scan.links.push(path),
                Met::Link | Met::Ignored => None,
                Met::Unreadable(error) => Some(error)
                    .filter(|it| !treatment::is_private(it) || Hidden::of(root, &path).is_none()),
            };
            scan.unreadable.extend(error.map(|it| (path, it)));
        })?;
        // A part of a camera would be joined to other recordings than the whole.
        root.metadata()?;
        Ok(scan)
    }

    /// Returns the files that had changed lately when the scan began, or are open for writing.
    fn incomplete(&self, now: Instant, scan: &mut Scan) -> HashSet<Arc<Path>> {
        let mut incomplete = HashSet::new();
        if self.camera.settle.is_zero() {
            return incomplete;
        }
        let is_quiet = |it: &Watched| now - it.last_changed >= self.camera.settle;
        let quiet = self.watched.values().filter(|it| is_quiet(it));
        let quiet: Vec<_> = quiet.map(|it| it.found.path.to_path_buf()).collect();
        let writer_of = system::writers_of(&quiet);
        for (path, file) in &self.watched {
            let reason = match is_quiet(file).then(|| writer_of(path)) {
                Some(None) => continue,
                Some(Some(writer)) => format!("is still open for writing in {writer}"),
                None => "is still changing".to_owned(),
            };
            incomplete.insert(path.clone());
            match now - file.first_seen > self.camera.settle * SETTLE_PERIODS_MAX {
                true => scan.overdue.push((path.clone(), reason)),
                false => scan.expects_more = true,
            }
        }
        incomplete
    }
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;
    use crate::profile::Profiles;

    #[test]
    fn a_camera_that_is_away_for_a_moment_is_never_seen_in_part() {
        const FILES: usize = 200;
        let folder = tempfile::tempdir().expect("created");
        let [docked, away] = ["docked", "away"].map(|it| folder.path().join(it));
        fs::create_dir(&docked).expect("created");
        (0..FILES).for_each(|it| fs::write(docked.join(format!("{it}.mp4")), "").expect("written"));
        let camera = Arc::new(Camera {
            name: "bay".to_owned(),
            root: docked.clone(),
            attachment: Attachment::Folder,
            recorder: None,
            profiles: Profiles::select(&[], None).expect("all"),
            settle: Duration::ZERO,
            trusts_settle: true,
            deletes: false,
        });
        for pause in (1..30).map(|it| Duration::from_micros(it * 50)) {
            let mut scanner = Scanner::new(camera.clone());
            let scan = thread::scope(|scope| {
                scope.spawn(|| {
                    for (from, to) in [(&docked, &away), (&away, &docked)] {
                        thread::sleep(pause);
                        fs::rename(from, to).expect("renamed");
                    }
                });
                scanner.scan()
            });
            assert_eq!(scan.or_else(|_| scanner.scan()).expect("docked").ready.len(), FILES);
        }
    }
}
