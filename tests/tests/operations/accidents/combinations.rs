//! Starts each role with each combination of missing, empty and read-only volumes.

use std::{fs, path::Path};

use custos_tests::{FailedStart, Scratch, SmallDisk, short_or_long, wipe};

use super::{
    site::{GATEWAY, Host, Layout, MEMBER, SINGLE, SOLE_LEDGER, STORAGE, Site},
    volume::{
        Altered,
        State::{self, Empty, Missing, ReadOnly, Real},
        files,
    },
};

/// The states of the data directory, the key file, the first disk and the other disks.
type Case = [State; 4];

const ANY: &[State] = &State::ALL;
/// For a volume that the role does not have.
const NONE: &[State] = &[Real];

#[test]
fn i1_receipts_stay_true_whichever_volumes_a_single_server_lacks() {
    let sample = vec![
        [Missing, Missing, Real, Empty],
        [Empty, ReadOnly, Missing, Missing],
        [Empty, Empty, Empty, Empty],
        [ReadOnly, Real, Real, Real],
        [Real, Missing, Empty, Empty],
        [Real, ReadOnly, ReadOnly, Real],
        [Real, Real, Empty, Empty],
    ];
    let mut cases = short_or_long(sample, combinations([ANY; 4]));
    // Nothing of the cluster is visible then. `identity` tests the guard against that.
    cases.retain(|case| case[1] != Missing || !case.iter().all(|it| it.is_hidden()));
    check(SINGLE, cases);
}

#[test]
fn i1_receipts_stay_true_whichever_volumes_a_gateway_lacks() {
    let sample = vec![[Empty, Missing, Real, Real], [Missing, ReadOnly, Real, Real]];
    check(GATEWAY, short_or_long(sample, combinations([ANY, ANY, NONE, NONE])));
}

#[test]
#[ignore = "only with --long, because most cases need a new cluster"]
fn i1_receipts_stay_true_whichever_volumes_a_storage_node_lacks() {
    check(STORAGE, combinations([ANY, NONE, ANY, ANY]));
}

#[test]
#[ignore = "only with --long, because most cases need a new cluster"]
fn i1_receipts_stay_true_whichever_volumes_a_ledger_member_lacks() {
    for layout in [MEMBER, SOLE_LEDGER] {
        check(layout, combinations([ANY, ANY, NONE, NONE]));
    }
}

fn combinations(choices: [&[State]; 4]) -> Vec<Case> {
    let case = |number: usize| [6, 4, 2, 0].map(|shift| State::ALL[(number >> shift) & 3]);
    let is_chosen = |case: &Case| case.iter().zip(choices).all(|(it, all)| all.contains(it));
    (0..256).map(case).filter(is_chosen).collect()
}

/// A cluster serves for further cases until a process has run with an empty disk. The shards that
/// are lost with several of those could add up to more than the profile survives.
fn check(layout: Layout, cases: Vec<Case>) {
    let (total, mut starts) = (cases.len(), 0);
    let mut cases = cases.into_iter().peekable();
    while cases.peek().is_some() {
        let scratch = Scratch::new("combinations");
        if SmallDisk::mount(&scratch.folder("may-mount"), 1).is_none() {
            return;
        }
        let mut site = Site::found(&scratch, layout);
        for case in cases.by_ref() {
            eprintln!("{:?} with {case:?}", layout[0]);
            if run_with(&mut site, layout, case) {
                starts += 1;
                expect_return(&mut site, layout, case);
                if case[2..].iter().any(|it| *it == Empty || (it.is_hidden() && case[0] != Real)) {
                    break;
                }
            }
        }
        if site.hosts[0].daemon.is_none() {
            expect_return(&mut site, layout, [Real; 4]);
        }
    }
    eprintln!("{:?}: started in {starts} of {total} cases", layout[0]);
}

/// Returns whether the process has started. It is stopped, and has its real volumes, on return.
fn run_with(site: &mut Site<'_>, layout: Layout, case: Case) -> bool {
    let [data, key, first, others] = case;
    let host = &mut site.hosts[0];
    host.stop();
    let _altered = alter(host, case);
    let (before, logged) = (files(&host.dir), host.log().len());
    let must_start = data == Real && !key.is_hidden();
    if let Err(failed) = host.start() {
        assert!(!must_start, "{}", failed.log);
        let at_fault = [(data != Real, &host.data), (key.is_hidden(), &host.key)];
        let paths: Vec<_> = at_fault.iter().filter(|it| it.0).map(|it| it.1.as_path()).collect();
        expect_path_and_way_out(&failed, &paths);
        assert_eq!(files(&host.dir), before, "a rejected start has written files");
        return false;
    }
    if layout == MEMBER {
        host.wait_until_ready();
    }
    if data == Real && first == Missing {
        let path = host.disks[0].to_str().expect("UTF-8");
        assert!(host.log()[logged..].contains(path), "the log does not name {path}");
    }
    if must_start && !others.is_hidden() {
        site.expect_all_evidence();
    }
    let run = site.upload();
    eprintln!("  started; upload: {:?} {}", run.exit_code, run.stderr.trim());
    site.hosts[0].stop();
    true
}

fn alter(host: &Host, [data, key, first, others]: Case) -> Vec<Altered> {
    let keys = host.key.parent().expect("a directory");
    let mut altered = vec![data.apply(&host.data), key.apply(keys)];
    if key == Empty {
        fs::write(&host.key, "").expect("written");
    }
    let states = std::iter::once(first).chain(std::iter::repeat(others));
    altered.extend(host.disks.iter().zip(states).map(|(disk, state)| state.apply(disk)));
    altered
}

/// Starts the process with its real volumes, and checks each receipt.
fn expect_return(site: &mut Site<'_>, layout: Layout, [data, ..]: Case) {
    let host = &mut site.hosts[0];
    if layout == MEMBER && data.is_hidden() {
        let failed = host.start().expect_err("the member has replaced itself (ADR 20)");
        expect_path_and_way_out(&failed, &[&host.data]);
        wipe(&host.data);
    }
    host.start().expect("it starts with its real volumes");
    if layout == MEMBER {
        host.wait_until_ready();
    }
    site.expect_all_evidence();
    site.expect_upload();
}

#[track_caller]
fn expect_path_and_way_out(failed: &FailedStart, paths: &[&Path]) {
    let error = failed.log.lines().rfind(|it| it.starts_with("error: "));
    let error = error.unwrap_or_else(|| panic!("no error in:\n{}", failed.log));
    assert!(paths.iter().any(|it| error.contains(it.to_str().expect("UTF-8"))), "{error}");
    let ways_out = ["mount the volume", "restore it", "start it with an empty data directory"];
    assert!(ways_out.iter().any(|it| error.contains(it)), "{error}");
}
