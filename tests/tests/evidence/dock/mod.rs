//! The station agent, with folders and disk images as cameras.

mod bad_input;
mod cable;
mod disks;
mod filing;
mod killed;
mod mishaps;
mod names;
mod program;
mod proof;
mod shifts;
mod times;
mod windows;
mod wine;
mod wrong_receipts;

use std::{
    env,
    fs::{self, File},
    io::Write,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{Duration, UNIX_EPOCH},
};

use custos_tests::{
    Cli, CliChild, CliRun, ClientConfig, DevCluster, Scratch, free_address, http_get, swap_dirs,
    text, wait_until,
};
use serde_json::Value;

use self::cable::Cable;

const PATIENCE: Duration = Duration::from_secs(180);
const CAMERAS: &str = "[[folder]]\npath = 'dock'\ncameras = true\nsettle = '0s'\n";
const SPOOL: &str = "[spool]\npath = 'spool'\nsize = '1GiB'\n";
/// It lasts two seconds.
const CLIP: &[u8] = include_bytes!("../../../../crates/media/tests/files/clip.mp4");

/// A cluster with the station `dock-1` and the recorder `A000042`.
struct Dock {
    developer: Cli,
    station: Cli,
    /// With a prefix of Wine, the agent is the Windows program.
    wine: Option<PathBuf>,
    cable: Cable,
    status: SocketAddr,
    cluster: DevCluster,
    scratch: Scratch,
}

impl Dock {
    fn new(name: &str) -> Self {
        let scratch = Scratch::new(name);
        let cluster = DevCluster::start(&scratch);
        let developer = cluster.cli();
        developer.run_json(&["unit", "add", "traffic", "--title", "Traffic squad"]);
        developer.run_json(&["recorder", "add", "A000042", "--unit", "traffic"]);
        scratch.folder("dock");
        let (cable, station) = (Cable::to(cluster.daemon.listen()), developer.clone());
        let status = free_address();
        let wine = env::var_os(wine::PREFIX_ENV).map(PathBuf::from);
        let mut dock = Self { developer, station, wine, cable, status, cluster, scratch };
        dock.become_station("dock-1");
        dock
    }

    fn become_station(&mut self, name: &str) {
        let path = self.path(&format!("{name}.toml"));
        let out = path.to_str().expect("UTF-8");
        self.developer.run_json(&["station", "add", name, "--unit", "traffic", "--out", out]);
        let endpoint = format!("https://{}", self.cable.address);
        ClientConfig { endpoint, ..ClientConfig::read(&path) }.write(&path);
        self.station = Cli::new(path, self.scratch.path());
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join(name)
    }

    fn configure(&self, settings: &str) -> String {
        let text = format!("state = 'state'\nstatus = '{}'\nreport_every = '1s'\n", self.status);
        self.scratch.text_file("station.toml", &(text + settings)).display().to_string()
    }

    fn agent(&self, words: &[&str]) -> CliChild {
        match &self.wine {
            Some(prefix) => wine::agent(prefix, &self.station).spawn(words),
            None => self.station.spawn(["station"].iter().chain(words)),
        }
    }

    fn start(&self, settings: &str) -> CliChild {
        self.agent(&["run", &self.configure(settings)])
    }

    fn once(&self, settings: &str) -> CliRun {
        self.agent(&["run", "--once", "--json", &self.configure(settings)]).wait()
    }

    /// Writes a file, and returns its hash.
    fn write(&self, name: &str, bytes: &[u8]) -> String {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("in a folder")).expect("created");
        fs::write(path, bytes).expect("written");
        hash(bytes)
    }

    fn rename(&self, from: &str, to: &str) {
        fs::rename(self.path(from), self.path(to)).expect("renamed");
    }

    fn files(&self, folder: &str) -> Vec<PathBuf> {
        files_below(&self.path(folder))
    }

    /// In the order of their uploads.
    fn evidence(&self) -> Vec<Value> {
        self.developer.run_json_lines(&["ls"])
    }

    fn sealed(&self) -> Vec<String> {
        sorted(self.evidence().iter().map(|it| text(it, "blake3").to_owned()))
    }

    /// Restarts the server without three of its six disks, or with them again.
    fn swap_disks(&mut self) {
        self.cluster.daemon.kill9();
        for number in 0..3 {
            let shelf = self.scratch.folder(&format!("shelf-{number}"));
            swap_dirs(&self.cluster.disk_dir(number), &shelf);
        }
        self.cluster.daemon.restart();
    }

    fn wait_for_status(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        let mut last = String::new();
        wait_until(what, PATIENCE, || {
            let Ok(page) = http_get(self.status, "/status.json") else { return false };
            if page != last {
                println!("{page:.600}");
                last = page;
            }
            holds(&serde_json::from_str(&last).expect("JSON"))
        });
    }

    fn wait_for_camera(&self, state: &str) {
        self.wait_for_status(state, |it| it["cameras"][0]["state"] == state);
    }

    /// Waits until the cluster shows a problem to an administrator.
    fn expect_problem(&self, kind: &str) {
        wait_until(kind, PATIENCE, || {
            self.developer.run_json(&["station", "show", "dock-1"]).to_string().contains(kind)
        });
    }
}

/// Returns the name of a segment. Each follows the one before without a pause.
fn segment(number: usize) -> String {
    format!("DCIM/NOR_A000042_110421_202603011600{:02}_{number:04}.MP4", 2 * number)
}

/// Returns a video that is unique because of a box with this filling.
fn video(filling: impl AsRef<[u8]>) -> Vec<u8> {
    let size = u32::try_from(filling.as_ref().len() + 8).expect("small");
    [CLIP, &size.to_be_bytes(), b"free", filling.as_ref()].concat()
}

/// Returns a preallocated video. Its mark lies where no sample of the agent looks.
fn padded(mark: u64) -> Vec<u8> {
    video([&[0; 20_000][..], &mark.to_be_bytes(), &[0; 140_000]].concat())
}

/// Writes over an open file as a camera without a clock does.
fn overwrite(mut file: &File, bytes: &[u8]) {
    file.write_all(bytes).and_then(|()| file.set_modified(UNIX_EPOCH)).expect("written");
}

fn hash(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}

fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    items.sort();
    items
}

fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
    sorted(paths.flat_map(|it| if it.is_dir() { files_below(&it) } else { vec![it] }))
}
