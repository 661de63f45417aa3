//! Says in plain words which failures an installation survives.

use std::{collections::BTreeMap, path::Path};

use custos_core::{ErasureProfile, text};

use super::{
    Plan,
    machine::{self, Mount},
};
use crate::language::say;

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
    let mut yes = vec![say!(
        language,
        "A power failure, and damaged sectors in the evidence.",
        "断电，以及证据所在扇区损坏。"
    )];
    let mut no = Vec::new();
    let (drives, lost) = (machine::by_drive(&disks).len(), drive_failures(plan));
    if lost == 0 {
        no.push(say!(
            language,
            "The loss of a drive with evidence: THAT CAN DESTROY ALL EVIDENCE. Custos needs three\n    drives to prevent it, and sees {drives}. Only a RAID below them would protect you.",
            "证据硬盘损坏：【可能丢失全部证据】。Custos 需要三块硬盘才能防止，目前只有 {drives} 块。\n    此时只能依靠底层的 RAID 保护。"
        ));
    } else {
        let mut line = say!(
            language,
            "The loss of any {lost} of the {drives} drives with evidence.",
            "{drives} 块证据硬盘中任意 {lost} 块损坏。"
        );
        let needed = profile.ack_quorum();
        if drives - lost < needed {
            line += &say!(
                language,
                " Uploads stop while fewer than {needed} work.",
                "可用硬盘少于 {needed} 块时，上传暂停。"
            );
        }
        yes.push(line);
    }
    let (data, of_data) = (plan.data.display(), machine::drives(&plan.data));
    let is_beside_data = |dir: &Path| !machine::drives(dir).is_disjoint(&of_data);
    if plan.backup_dir().is_some_and(is_beside_data) {
        no.push(say!(
            language,
            "The loss of the drive with {data}: THE BACKUPS ARE ON THE SAME DRIVE,\n    and no evidence can be read without the records. Choose another one with --backup-to.",
            "{data} 所在硬盘损坏：【备份也在这块硬盘上】，没有档案库就无法读取任何证据。\n    请用 --backup-to 另选硬盘。"
        ));
    } else if disks.iter().filter(|it| is_beside_data(it)).count() <= profile.parity() {
        yes.push(say!(
            language,
            "The loss of the drive with {data}, if you have the kept keys. All evidence\n    returns, but other changes of the last half hour must be entered again.",
            "{data} 所在硬盘损坏（须有异地保管的密钥）。证据可全部找回，\n    最近半小时的其他更改须重新录入。"
        ));
    }
    let is_in_memory = |dir: &&Path| Mount::of(dir).is_some_and(|it| it.is_memory());
    let mut all = disks.iter().chain([&plan.data]).map(|it| it.as_path()).chain(plan.backup_dir());
    if let Some(dir) = all.find(is_in_memory).map(Path::display) {
        yes[0] = say!(language, "Damaged sectors in the evidence.", "证据所在扇区损坏。");
        no.push(say!(
            language,
            "A restart: {dir} IS IN MEMORY ONLY.",
            "重启：【{dir} 只存在于内存中】。"
        ));
    }
    no.push(say!(
        language,
        "Fire, theft or ransomware on this machine. The backups have the records, not the videos.",
        "本机失火、被盗或感染勒索软件。备份只含档案库，不含音视频。"
    ));
    no.push(say!(
        language,
        "Misuse by root on this machine, who has the keys to all evidence.",
        "本机 root 用户滥用权限：root 持有全部证据的密钥。"
    ));
    let [yes, no] = [yes, no].map(|lines| lines.join("\n  - "));
    say!(
        language,
        "This server survives:\n  - {yes}\nIt does NOT survive:\n  - {no}",
        "本服务器可以承受：\n  - {yes}\n本服务器无法承受：\n  - {no}"
    )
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
