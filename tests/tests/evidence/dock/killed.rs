//! The agent is killed again and again, while cameras are pulled and the network is cut.

use std::{
    collections::BTreeSet,
    fs, thread,
    time::{Duration, Instant},
};

use custos_tests::{Content, SeededRandom, http_get, short_or_long, wait_until};

use super::{CAMERAS, Dock, PATIENCE, SPOOL, hash, sorted, video};

struct Fleet {
    dock: Dock,
    random: SeededRandom,
    cameras: u64,
    recordings: usize,
    recorded: BTreeSet<String>,
}

impl Fleet {
    /// Pulls a camera, or lets one that is away record and docks it.
    fn move_camera(&mut self, camera: u64) {
        let (docked, away) = (format!("dock/{camera}"), format!("away/{camera}"));
        if self.dock.path(&docked).exists() {
            return self.dock.rename(&docked, &away);
        }
        self.recordings += 1;
        let (hour, minute) = (self.recordings / 60, self.recordings % 60);
        for number in 0..=self.random.below(3) {
            // A few files have a second chunk, so that their uploads can be resumed.
            let is_large = self.random.below(40) == 0;
            let size = if is_large { 9 << 20 } else { 16 + self.random.below(200_000) };
            let filling = Content { seed: self.random.next_u64(), size }.bytes(0..size);
            let time = format!("20260301{hour:02}{minute:02}{:02}", 2 * number);
            let name = format!("{away}/DCIM/NOR_A{camera:06}_110421_{time}_{number:04}.MP4");
            self.recorded.insert(self.dock.write(&name, &video(filling)));
        }
        self.dock.rename(&away, &docked);
    }

    /// Waits for a few steps of the agent, so that the next fault meets it at work on any machine.
    fn let_work(&mut self) {
        let path = self.dock.path("state/journal");
        let written = || path.metadata().expect("exists").len();
        let (goal, started) = (written() + self.random.below(2000), Instant::now());
        while written() <= goal && started.elapsed() < Duration::from_millis(700) {
            thread::sleep(Duration::from_millis(1));
        }
        thread::sleep(Duration::from_millis(self.random.below(10)));
    }

    /// Wipes come last, so frequent kills would seldom meet one.
    fn pull_during_a_wipe(&mut self) {
        self.dock.cable.mend();
        let (kept, started) = (self.dock.files("dock").len() / 4, Instant::now());
        while self.dock.files("dock").len() > kept && started.elapsed() < Duration::from_secs(10) {
            thread::sleep(Duration::from_millis(5));
        }
        let has_files = |it: &u64| !self.dock.files(&format!("dock/{it}")).is_empty();
        if let Some(camera) = (0..self.cameras).find(has_files) {
            self.move_camera(camera);
        }
    }

    /// Returns the files that are sealed, on cameras, and both.
    fn account(&self) -> [usize; 3] {
        let files = [self.dock.files("dock"), self.dock.files("away")].concat();
        let on_cameras =
            BTreeSet::from_iter(files.iter().map(|it| hash(&fs::read(it).expect("read"))));
        let listed = self.dock.sealed();
        let sealed = BTreeSet::from_iter(listed.clone());
        assert_eq!(listed.len(), sealed.len(), "a file is sealed twice");
        let strays = &(&sealed | &on_cameras) ^ &self.recorded;
        assert!(strays.is_empty(), "lost, or never recorded: {strays:?}");
        [sealed.len(), on_cameras.len(), (&sealed & &on_cameras).len()]
    }
}

#[test]
fn i5_every_file_is_sealed_once_or_still_on_its_camera() {
    let (cameras, kills) = short_or_long((4, 6), (20, 100));
    let (dock, random) = (Dock::new("dock-killed"), SeededRandom::draw());
    let mut fleet = Fleet { dock, random, cameras, recordings: 0, recorded: BTreeSet::new() };
    let settings = format!("delete = true\n{CAMERAS}{SPOOL}");
    (0..cameras).for_each(|it| fleet.move_camera(it));
    for kill in 1..=kills {
        // Under a limit, files take the way through the spool.
        let limit = fleet.random.pick(&["unlimited", "unlimited", "1GiB/s"]);
        let mut agent = fleet.dock.start(&format!("{settings}[[bandwidth]]\nlimit = '{limit}'"));
        wait_until("the start", PATIENCE, || http_get(fleet.dock.status, "/").is_ok());
        for _ in 0..=fleet.random.below(6) {
            let camera = fleet.random.below(fleet.cameras);
            fleet.move_camera(camera);
            match fleet.random.below(6) {
                0 => fleet.dock.cable.cut(),
                1 => {}
                _ => fleet.dock.cable.mend(),
            }
            fleet.let_work();
        }
        if kill % 3 == 0 {
            fleet.pull_during_a_wipe();
        }
        assert!(!agent.process.has_ended(), "{:?}", agent.wait());
        agent.process.kill9();
        // A power failure can also take the end of the journal.
        let journal = fs::read(fleet.dock.path("state/journal")).expect("read");
        let lost = fleet.random.below(2) * fleet.random.below(2000);
        fleet.dock.write("state/journal", &journal[..journal.len().saturating_sub(lost as usize)]);
        let [sealed, on_cameras, both] = fleet.account();
        let spooled = fleet.dock.files("spool").len() / 2;
        println!(
            "kill {kill}: {sealed} sealed, {on_cameras} on cameras, {both} both, {spooled} spooled"
        );
    }

    fleet.dock.cable.mend();
    for camera in 0..cameras {
        if fleet.dock.path(&format!("away/{camera}")).exists() {
            fleet.move_camera(camera);
        }
    }
    let Fleet { dock, recorded, .. } = fleet;
    let _agent = dock.start(&settings);
    wait_until("empty cameras", 3 * PATIENCE, || dock.files("dock").is_empty());
    dock.wait_for_status("an empty spool", |it| it["spool"]["files"] == 0);
    let mut receipts = dock.files("state/receipts");
    receipts.retain(|it| it.extension().is_some_and(|it| it == "receipt"));
    assert_eq!(receipts.len(), recorded.len());
    println!("{} files", recorded.len());
    assert_eq!(dock.sealed(), sorted(recorded));
}
