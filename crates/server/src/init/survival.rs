//! Says in plain words which failures an installation survives.

use std::{collections::BTreeMap, path::Path};

use custos_core::{ErasureProfile, text};
use custos_texts::text;

use super::{
    Plan,
    machine::{self, Mount},
};

/// Returns how many drives can fail in the worst case, given the number of disks on each.
fn tolerated(profile: ErasureProfile, mut disks_per_drive: Vec<usize>) -> usize {
    disks_per_drive.sort_by(|a, b| b.cmp(a));
    let lost = |count: &usize| disks_per_drive[..*count].iter().sum::<usize>();
    (1..=disks_per_drive.len()).take_while(|count| lost(count) <= profile.parity()).count()
}

pub(super) fn drive_failures(plan: &Plan) -> usize {
    tolerated(plan.profile(), machine::by_drive(&plan.disk_dirs()).iter().map(Vec::len).collect())
}

/// Returns the bytes of evidence that fit, if no disk holds two shards of one chunk.
fn capacity(profile: ErasureProfile, mut free: Vec<u64>) -> u64 {
    free.sort_by(|a, b| b.cmp(a));
    let per_slot =
        |large: usize| free.iter().skip(large).sum::<u64>() / (profile.total() - large) as u64;
    (0..profile.total()).map(per_slot).min().unwrap_or(0) * profile.data() as u64
}

pub(super) fn room(plan: &Plan) -> String {
    let (dirs, mut sharing) = (plan.disk_dirs(), BTreeMap::<u64, u64>::new());
    dirs.iter().for_each(|it| *sharing.entry(machine::file_system(it)).or_default() += 1);
    let free = dirs
        .iter()
        .map(|it| machine::free_bytes(it) / sharing.get(&machine::file_system(it)).unwrap_or(&1));
    text::size(capacity(plan.profile(), free.collect()))
}

pub(super) fn describe(plan: &Plan) -> String {
    let (language, profile, disks) = (plan.language, plan.profile(), plan.disk_dirs());
    let mut yes = vec![text!(language, "init-survives-power")];
    let mut no = Vec::new();
    let (drives, lost) = (machine::by_drive(&disks).len(), drive_failures(plan));
    if lost == 0 {
        no.push(text!(language, "init-risk-drive", drives));
    } else {
        let needed = profile.ack_quorum();
        yes.push(match drives - lost < needed {
            true => text!(language, "init-survives-drives-without-uploads", lost, drives, needed),
            false => text!(language, "init-survives-drives", lost, drives),
        });
    }
    let (data, of_data) = (plan.data.display(), machine::drives(&plan.data));
    let is_beside_data = |dir: &Path| !machine::drives(dir).is_disjoint(&of_data);
    if plan.backup_dir().is_some_and(is_beside_data) {
        no.push(text!(language, "init-risk-backups", data));
    } else if disks.iter().filter(|it| is_beside_data(it)).count() <= profile.parity() {
        yes.push(text!(language, "init-survives-records-drive", data));
    }
    let is_in_memory = |dir: &&Path| Mount::of(dir).is_some_and(|it| it.is_memory());
    let mut all = disks.iter().chain([&plan.data]).map(|it| it.as_path()).chain(plan.backup_dir());
    if let Some(dir) = all.find(is_in_memory).map(Path::display) {
        yes[0] = text!(language, "init-survives-sectors");
        no.push(text!(language, "init-risk-memory", dir));
    }
    no.push(text!(language, "init-risk-fire"));
    no.push(text!(language, "init-risk-root"));
    let [yes, no] = [yes, no].map(|lines| lines.join("\n  - "));
    text!(language, "init-survival", yes, no)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_drives_decide() {
        let (narrow, wide) = (ErasureProfile::P2_1, ErasureProfile::P4_2);
        for (profile, disks, expected) in [
            (narrow, vec![3], 0),
            (narrow, vec![1, 2], 0),
            (narrow, vec![1; 5], 1),
            (wide, vec![3, 3], 0),
            (wide, vec![1; 6], 2),
        ] {
            assert_eq!(tolerated(profile, disks.clone()), expected, "{profile} on {disks:?}");
        }
        assert_eq!(capacity(narrow, vec![30; 4]), 80);
        assert_eq!(capacity(narrow, vec![900, 10, 900]), 20);
    }
}
