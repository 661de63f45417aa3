use custos_core::RunId;
use custos_ports::{DiskIdentity, fakes::Random};

use super::{
    medium::{Medium, Survival},
    run::{Event, ID},
    sim_disk::{Fault, SimDisk},
};
use crate::{
    OpenMode,
    format::identity::{check, store},
};

const STATES_PER_STEP: usize = 20;

#[test]
fn a_crash_during_a_replacement_leaves_the_old_or_the_new_identity() {
    let seed = 7;
    let mut random = Random::new(seed);
    let old = DiskIdentity::new(ID);
    let (new, _) = old.begin_opening(RunId::from_bytes([9; 16]));
    let disk = SimDisk::new(Medium::default(), 1);
    store(&disk, &old).expect("stored");
    // A crash left a partial temporary file.
    disk.fail_after(Fault::Write, 0);
    store(&disk, &old).expect_err("half written");
    let mut medium = Medium::new(disk.image());
    disk.take_log();
    store(&disk, &new).expect("stored");
    let log = disk.take_log();
    assert!(log.len() > 4, "{log:?}");
    for (step, event) in log.into_iter().enumerate() {
        match event {
            Event::Effect(effect) => medium.add(effect),
            Event::Synced(inode) => medium.sync(inode),
            Event::DirSynced(dir) => medium.sync_dir(&dir),
            event => panic!("{event:?}"),
        }
        for state in 0..STATES_PER_STEP {
            let image = medium.crash(Survival::Some, &mut random);
            let disk = SimDisk::new(Medium::new(image), 1);
            let found = check(&disk, OpenMode::Existing, Some(ID)).expect("readable");
            let found = found.expect("there");
            let context = format!("seed {seed}, step {step}, state {state}: {found:?}");
            assert!(found == old || found == new, "{context}");
        }
    }
    let end = SimDisk::new(Medium::new(medium.crash(Survival::Nothing, &mut random)), 1);
    assert_eq!(check(&end, OpenMode::Existing, None).expect("readable"), Some(new));
}
