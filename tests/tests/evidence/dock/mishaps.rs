//! Stalled writers, rewritten files, swapped cards, kills, a full spool and lost server disks, in a
//! seeded order. Each deleted file reads back whole, and each file that stays is reported.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::Write,
    mem,
    os::unix::fs::FileExt,
    thread,
    time::{Duration, Instant},
};

use custos_tests::{CliChild, SeededRandom, http_get, short_or_long, swap_dirs, text, wait_until};

use super::{CAMERAS, Dock, PATIENCE, SPOOL, hash, overwrite, padded, segment};

const STEPS: usize = 12;

struct Shift<'a> {
    dock: &'a mut Dock,
    random: SeededRandom,
    agent: Option<CliChild>,
    /// The hashes of all recordings that their camera has not overwritten.
    owed: BTreeSet<String>,
    /// Each with the bytes that it has yet to write.
    writers: Vec<(File, Vec<u8>)>,
    /// The steps so far, for the message of a failure.
    story: Vec<&'static str>,
}

impl Shift<'_> {
    fn recording(&mut self) -> Vec<u8> {
        let content = padded(self.random.next_u64());
        self.owed.insert(hash(&content));
        content
    }

    /// Both cards use the same few names, and all files have one size, time and sample.
    fn record(&mut self) -> &'static str {
        let name = segment(self.random.below(2) as usize);
        let path = self.dock.path(&format!("dock/bay/{name}"));
        let file = File::options().read(true).write(true).create(true).truncate(false).open(path);
        let file = file.expect("opens");
        let mut old = padded(0);
        let is_rewritten = file.read_exact_at(&mut old, 0).is_ok();
        self.owed.remove(&hash(&old));
        overwrite(&file, &self.recording());
        if is_rewritten { "rewrite" } else { "record" }
    }

    fn stall(&mut self) -> &'static str {
        let name = format!("dock/bay/DCIM/slow-{}.mp4", self.story.len());
        let (mut file, mut content) =
            (File::create(self.dock.path(&name)).expect("created"), self.recording());
        let rest = content.split_off(self.random.below(100_000) as usize);
        file.write_all(&content).expect("written");
        self.writers.push((file, rest));
        "stall"
    }

    fn finish_writing(&mut self) -> &'static str {
        for (mut file, rest) in mem::take(&mut self.writers) {
            file.write_all(&rest).expect("written");
        }
        "finish writing"
    }

    fn hide(&mut self) -> &'static str {
        let name = *self.random.pick(&[
            "DCIM/.pending-#.mp4",
            "LOST.DIR/#",
            "DCIM/#.TMP",
            ".Trashes/#.MP4",
        ]);
        let (name, content) = (name.replace('#', &self.story.len().to_string()), self.recording());
        self.dock.write(&format!("dock/bay/{name}"), &content);
        "hide"
    }

    fn kill(&mut self) {
        if let Some(mut agent) = self.agent.take() {
            assert!(!agent.process.has_ended(), "{:?}", agent.wait());
            agent.process.kill9();
        }
    }

    fn restart(&mut self) -> &'static str {
        self.kill();
        let (step, deletes, size, limit) = *self.random.pick(&[
            ("kill, then wipe", true, "1GiB", "unlimited"),
            ("kill, then wipe", true, "1GiB", "unlimited"),
            ("kill, then keep", false, "1GiB", "unlimited"),
            ("kill, then spool and wipe", true, "1GiB", "1GiB/s"),
            ("kill, then spool and keep", false, "1GiB", "1GiB/s"),
            ("kill, then fill the spool", true, "256KiB", "pause"),
        ]);
        let spool = SPOOL.replace("1GiB", size);
        let settings =
            format!("delete = {deletes}\n{CAMERAS}{spool}[[bandwidth]]\nlimit = '{limit}'");
        self.agent = Some(self.dock.start(&settings));
        wait_until("the start", PATIENCE, || http_get(self.dock.status, "/").is_ok());
        step
    }

    /// Waits for a few steps of the agent, so that the next mishap meets it at work on any machine.
    fn let_work(&mut self) {
        let path = self.dock.path("state/journal");
        let written = || path.metadata().expect("exists").len();
        let (goal, started) = (written() + self.random.below(1500), Instant::now());
        while written() <= goal && started.elapsed() < Duration::from_millis(350) {
            thread::sleep(Duration::from_millis(2));
        }
        thread::sleep(Duration::from_millis(self.random.below(30)));
    }

    fn on_cards(&self) -> BTreeSet<String> {
        let files = [self.dock.files("dock"), self.dock.files("away")].concat();
        files.iter().map(|it| hash(&fs::read(it).expect("read"))).collect()
    }

    fn lose_disks(&mut self) -> &'static str {
        self.kill();
        let before = self.on_cards();
        self.dock.swap_disks();
        self.restart();
        (0..3).for_each(|_| self.let_work());
        self.kill();
        self.expect_readable(&(&before - &self.on_cards()));
        self.dock.swap_disks();
        self.restart();
        "lose disks"
    }

    fn expect_readable(&self, hashes: &BTreeSet<String>) {
        let evidence = self.dock.evidence();
        for wanted in hashes {
            let mut items = evidence.iter().filter(|it| it["blake3"] == **wanted);
            let read = |it| hash(&self.dock.developer.run(["get", text(it, "evidence_id")]).stdout);
            assert!(items.any(|it| read(it) == *wanted), "{wanted} is lost after {:?}", self.story);
        }
    }

    fn step(&mut self) -> &'static str {
        match self.random.below(60) {
            0 => self.lose_disks(),
            1..4 => self.hide(),
            4..10 => self.stall(),
            10..15 => self.finish_writing(),
            15..24 => {
                swap_dirs(&self.dock.path("dock/bay"), &self.dock.path("away"));
                "swap cards"
            }
            24..38 => self.restart(),
            _ => self.record(),
        }
    }

    /// Returns its steps, and "deleted" for each deleted recording.
    fn run(mut self) -> Vec<&'static str> {
        for card in ["dock/bay/DCIM", "away/DCIM"] {
            self.dock.scratch.folder(card);
        }
        self.story = vec![self.record(), self.restart()];
        for _ in 0..STEPS {
            self.let_work();
            let step = self.step();
            self.story.push(step);
        }
        self.finish_writing();
        self.kill();
        self.dock.rename("away", "dock/other");
        let deletes = self.random.below(3) > 0;
        let last = self.dock.once(&format!("delete = {deletes}\n{CAMERAS}{SPOOL}"));
        let deleted = (&self.owed - &self.on_cards()).len();
        for path in self.dock.files("dock") {
            let name = path.strip_prefix(self.dock.path("dock")).expect("docked").display();
            if last.stderr.contains(&format!("{name}: ")) {
                last.expect_exit(6);
                self.owed.remove(&hash(&fs::read(&path).expect("read")));
                self.story.push("reported");
            } else {
                assert!(!deletes, "{name} stays silently after {:?}: {}", self.story, last.stderr);
            }
        }
        self.expect_readable(&self.owed);
        for folder in ["dock", "state", "spool"] {
            fs::remove_dir_all(self.dock.path(folder)).expect("removed");
        }
        [self.story, vec!["deleted"; deleted]].concat()
    }
}

#[test]
fn i5_no_mishap_loses_a_file_or_hides_one() {
    let (stations, servers, shifts) = short_or_long((1, 1, 1), (5, 5, 20));
    let station = |mut random: SeededRandom| {
        let mut steps = Vec::new();
        for _ in 0..servers {
            let mut dock = Dock::new("dock-mishaps");
            for _ in 0..shifts {
                let (agent, owed, writers, story) = Default::default();
                let random = SeededRandom::new(random.next_u64());
                steps.extend(Shift { dock: &mut dock, random, agent, owed, writers, story }.run());
            }
        }
        steps
    };
    let (mut random, mut counts) = (SeededRandom::draw(), BTreeMap::<_, usize>::new());
    thread::scope(|scope| {
        let seeds = (0..stations).map(|_| SeededRandom::new(random.next_u64()));
        for thread in Vec::from_iter(seeds.map(|it| scope.spawn(move || station(it)))) {
            for step in thread.join().expect("its shifts pass") {
                *counts.entry(step).or_default() += 1;
            }
        }
    });
    println!("{} runs: {counts:?}", stations * servers * shifts);
}
