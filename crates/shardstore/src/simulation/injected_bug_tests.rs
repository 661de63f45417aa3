//! Checks that the simulation detects each injected bug.

use super::enumeration::Enumeration;
use super::injected_bug::{InjectedBug, injected_bug};
use super::run::FaultMode;

/// Runs after which a bug counts as undetected. Most are detected in the first run.
const RUNS_MAX: u64 = 60;

/// Returns a run that is known to detect the bug. If it no longer does, the search takes longer.
fn known_run(bug: InjectedBug) -> (u64, FaultMode) {
    match bug {
        InjectedBug::SkipRollBack => (1, FaultMode::Space),
        InjectedBug::KeepCache | InjectedBug::StayInService => (1, FaultMode::Failures),
        InjectedBug::TrustNames | InjectedBug::SkipZeros => (2, FaultMode::Failures),
        _ => (1, FaultMode::None),
    }
}

/// Returns the seed that detects the bug, and the violated guarantee.
fn found(bug: InjectedBug) -> Option<(u64, FaultMode, String)> {
    injected_bug(Some(bug));
    let all = [FaultMode::None, FaultMode::Space, FaultMode::Failures];
    let runs = (1..=RUNS_MAX).flat_map(|seed| all.map(|faults| (seed, faults)));
    let found = [known_run(bug)].into_iter().chain(runs).find_map(|(seed, faults)| {
        let what = Enumeration::new(seed).check_run(faults).err()?;
        Some((seed, faults, what.lines().next().unwrap_or_default().to_owned()))
    });
    injected_bug(None);
    found
}

macro_rules! finds {
    ($($test:ident: $bug:ident),* $(,)?) => {
        $(
            #[test]
            fn $test() {
                let found = found(InjectedBug::$bug);
                let (seed, faults, what) = found.expect("the bug is detected");
                println!("{:?}: seed {seed}, faults {faults:?}: {what}", InjectedBug::$bug);
            }
        )*
    };
}

finds! {
    skipped_data_sync_is_detected: SkipDataSync,
    skipped_directory_sync_is_detected: SkipDirSync,
    response_before_sync_is_detected: AckBeforeSync,
    index_update_before_write_is_detected: IndexFirst,
    missing_extent_scan_is_detected: TrustIndex,
    ignored_sequence_number_is_detected: ForgetSequence,
    accepted_torn_record_is_detected: TakeTornRecords,
    ignored_checksum_is_detected: IgnoreChecksums,
    missing_rollback_is_detected: SkipRollBack,
    service_after_failed_sync_is_detected: StayInService,
    recovery_from_page_cache_is_detected: KeepCache,
    extent_removed_before_copies_are_durable_is_detected: UnlinkFirst,
    tombstone_dropped_too_early_is_detected: DropTombstones,
    recovery_with_unsynced_names_is_detected: TrustNames,
    extent_zeroed_before_rename_is_durable_is_detected: ZeroFirst,
    recycled_extent_without_zeroing_is_detected: SkipZeros,
}
