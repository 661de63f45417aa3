//! The simulation must find each injected bug.

use super::{
    injected_bug::{InjectedBug, injected_bug},
    trace::TraceDetail,
    world,
};

/// Seeds to try for each bug. Most bugs show within the first few.
const SEEDS_MAX: u64 = 3000;

/// Returns a seed that is known to show the bug. If it no longer does, the search takes longer.
fn known_seed(bug: InjectedBug) -> u64 {
    match bug {
        InjectedBug::ForgetVote => 5,
        InjectedBug::SnapshotAheadOfState => 29,
        InjectedBug::LeadOnAfterRestart => 30,
        InjectedBug::KeepStaleMembership => 249,
        _ => 1,
    }
}

/// Returns a seed that shows the bug, and the violation.
fn found(bug: InjectedBug) -> Option<(u64, String)> {
    injected_bug(Some(bug));
    let found = [known_seed(bug)]
        .into_iter()
        .chain(1..=SEEDS_MAX)
        .find_map(|seed| Some((seed, world::run(seed, TraceDetail::Hash).verdict.err()?)));
    injected_bug(None);
    found
}

macro_rules! finds {
    ($($test:ident: $bug:ident),* $(,)?) => {
        $(
            #[test]
            fn $test() {
                let (seed, violation) = found(InjectedBug::$bug).expect("the bug is found");
                println!("{:?}: seed {seed}: {violation}", InjectedBug::$bug);
            }
        )*
    };
}

finds! {
    finds_entries_reported_before_their_sync: AckBeforeSync,
    finds_a_vote_that_is_not_written: ForgetVote,
    finds_entries_committed_without_a_quorum: CommitWithoutQuorum,
    finds_a_leader_that_continues_after_a_restart: LeadOnAfterRestart,
    finds_a_log_purged_before_the_snapshot_is_installed: PurgeBeforeInstall,
    finds_a_membership_that_outlives_its_entry: KeepStaleMembership,
    finds_a_mark_without_its_membership: ForgetMembership,
    finds_a_snapshot_ahead_of_its_state: SnapshotAheadOfState,
    finds_a_node_that_applies_by_its_own_clock: ApplyByOwnClock,
    finds_a_read_without_confirmation: ReadUnconfirmed,
    finds_an_unknown_outcome_reported_as_a_failure: CallUnknownFailed,
    finds_a_wiped_node_with_its_old_id: ReturnWiped,
}
