//! Running processes change to a new authority, and to new certificates after a revocation.

use std::{
    fs,
    panic::{self, AssertUnwindSafe},
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

use custos_tests::{Authority, Content, Daemon, LedgerGroup, Scratch, put_args, wait_until};

const LIMIT: Duration = Duration::from_secs(60);

fn daemons(group: &LedgerGroup) -> Vec<&Daemon> {
    group.members.iter().map(|it| &it.daemon).chain([&group.gateway]).collect()
}

/// Changes files, and waits until each of the processes has logged `text` once more.
fn change(daemons: &[&Daemon], text: &str, change: impl FnOnce()) {
    let count = |daemon: &&Daemon| daemon.log().matches(text).count();
    let before: Vec<_> = daemons.iter().map(count).collect();
    change();
    wait_until(text, LIMIT, || daemons.iter().map(count).zip(&before).all(|(a, b)| a > *b));
}

#[test]
fn i8_renewed_certificates_are_used_in_both_directions_and_invalid_ones_are_not() {
    let scratch = Scratch::new("renewal");
    let group = LedgerGroup::start(&scratch, 3);
    let (all, ip) = (daemons(&group), group.gateway.listen().ip());
    let (tls, next) = (scratch.folder("group/tls"), scratch.folder("next"));
    let authority = Authority::new(&next);
    let install = |name: &str| {
        for file in [format!("{name}.pem"), format!("{name}.key.pem")] {
            fs::rename(next.join(&file), tls.join(&file)).expect("moved");
        }
    };
    let put = |seed| group.cli.put(&scratch.source_file("clip.bin", Content { seed, size: 1000 }));

    change(&all, "keeping the previous certificates", || {
        group.authority.issue_node("ledger-0", &["ledger"], [192, 0, 2, 1].into());
        fs::copy(tls.join("developer.key.pem"), tls.join("ledger-1.key.pem")).expect("copied");
        group.authority.issue_node("ledger-2", &["storage"], ip);
        authority.issue_node("gateway", &["storage", "gateway"], ip);
        install("gateway");
    });
    put(1);

    // Connections with the old certificate stay open, but are useless.
    group.cli.run(["node", "revoke", "gateway/gateway", "--reason", "leaked"]);
    let revoked = Instant::now();
    group.cli.run(["log", "checkpoint"]).expect_message(&["revoked"]);
    wait_until("the next second", LIMIT, || revoked.elapsed().as_secs() > 0);
    change(&all, "certificates reloaded", || {
        for name in ["ledger-0", "ledger-1", "ledger-2"] {
            authority.issue_node(name, &["ledger"], ip);
            install(name);
        }
        authority.issue_node("gateway", &["storage", "gateway"], ip);
        install("gateway");
        install("ca");
    });
    group.cli.run(["log", "checkpoint"]).expect_exit_in(&[3, 6]);
    authority.issue("developer", "developer");
    install("developer");
    put(2);
}

#[test]
fn the_authority_and_all_certificates_change_under_load_without_a_failed_request() {
    let scratch = Scratch::new("rotation");
    let group = LedgerGroup::start(&scratch, 3);
    let (all, tls, next) = (daemons(&group), scratch.folder("group/tls"), scratch.folder("next"));
    let ca = |args: &[&str], dir: &Path| {
        let dir = ["--dir", dir.to_str().expect("UTF-8")];
        group.cli.run([&["ca"], args, &dir].concat()).expect_exit(0);
    };
    let trust = |pem: Vec<u8>| {
        fs::write(next.join("trusted"), pem).expect("written");
        fs::rename(next.join("trusted"), tls.join("ca.pem")).expect("moved");
    };
    ca(&["init"], &next);
    let [old, new] = [&tls, &next].map(|it| fs::read(it.join("ca.pem")).expect("read"));
    let rotate = || {
        change(&all, "certificates reloaded", || trust([old, new.clone()].concat()));
        fs::rename(next.join("ca.key.pem"), tls.join("ca.key.pem")).expect("moved");
        change(&all, "certificates reloaded", || {
            for name in ["developer", "ledger-0", "ledger-1", "ledger-2", "gateway"] {
                ca(&["renew", name], &tls);
            }
        });
        change(&all, "certificates reloaded", || trust(new));
    };
    let cli = &group.cli;
    let round = |seed| {
        let file = scratch.source_file("clip.bin", Content { seed, size: 300_000 });
        let options = ["--retry-for=0s", "--connect-for=0s"];
        let receipt = cli.run(put_args(&file.path, &options)).expect_receipt_of(&file);
        cli.expect_same(&file.path, &receipt.evidence_id);
    };
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            let rounds = (1..).take_while(|_| !is_done.load(Ordering::Relaxed)).map(round).count();
            println!("{rounds} uploads and downloads during the rotation");
        });
        // The load must also end after a failure.
        let rotated = panic::catch_unwind(AssertUnwindSafe(rotate));
        is_done.store(true, Ordering::Relaxed);
        rotated.expect("rotated");
    });
    round(0);
}
