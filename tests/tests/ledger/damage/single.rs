//! A single member has all evidence, or says why it does not start.

use std::{fs, io::Write};

use custos_ports::fakes::FileDamage;
use custos_tests::{DevCluster, DevOptions, Scratch, number, run_custosd, wait_until};

use super::{End, LIMIT, errors, middle_of, replace_dir, upload};

fn start(scratch: &Scratch) -> DevCluster {
    let cluster = DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(scratch) });
    upload(&cluster.cli(), scratch, 0..3);
    cluster
}

/// Waits until the storage node has recorded the current log. A node that stops tries that only for
/// a moment.
fn wait_until_seen(cluster: &DevCluster) {
    let size = number(&cluster.cli().run_json(&["log", "checkpoint"]), "size");
    let file = cluster.options.data_dir.join("node/seen-checkpoint");
    let seen = || fs::read_to_string(&file).ok()?.lines().nth(1)?.parse().ok();
    wait_until("the node to record the checkpoint", LIMIT, || seen() >= Some(size));
}

#[test]
fn i1_a_single_member_has_every_item_or_names_the_damaged_file_and_the_way_out() {
    for end in [End::Killed, End::Stopped] {
        let scratch = Scratch::new("single-damaged");
        let mut cluster = start(&scratch);
        let (cli, data) = (cluster.cli(), cluster.options.data_dir.clone());
        // A restart writes tables.
        cluster.daemon.restart();
        upload(&cli, &scratch, 3..10);
        let (ids, keys) = (cli.list_ids(), cli.run_json(&["log", "keys"]));
        end.of(&mut cluster.daemon);
        let (image, ledger) = (scratch.path().join("image"), data.join("ledger"));
        replace_dir(&data, &image);
        for (file, damage) in end.cases(&ledger, 4) {
            println!("{end:?}, {file:?}, {damage:?}");
            replace_dir(&image, &data);
            damage.apply(&ledger.join(&file));
            match cluster.options.daemon().spawn().wait_until_ready() {
                Ok(_running) => {
                    assert_eq!(cli.list_ids(), ids);
                    assert_eq!(errors(&cli), [""; 0]);
                    assert_eq!(cli.run_json(&["log", "keys"]), keys);
                }
                Err(failed) => {
                    let name = file.file_name().expect("a name").to_string_lossy();
                    let is_unknown = damage == FileDamage::Delete && name.ends_with(".log");
                    let name = if is_unknown { "*.log" } else { &name };
                    failed.expect(5, &[name, "is damaged", "restore", "recovery key"]);
                }
            }
        }
    }
}

#[test]
fn i1_a_single_member_reports_the_torn_tail_that_it_drops() {
    let scratch = Scratch::new("single-torn");
    let mut cluster = start(&scratch);
    cluster.daemon.kill9();
    let ledger = cluster.options.data_dir.join("ledger");
    let path = ledger.join(middle_of(&ledger, "log", "log").0);
    let half_a_record = &fs::read(&path).expect("read")[..20];
    let mut file = fs::File::options().append(true).open(&path).expect("opened");
    file.write_all(half_a_record).expect("written");
    cluster.daemon.restart();
    assert_eq!(cluster.cli().list_ids().len(), 3);
    let log = cluster.daemon.log();
    let line = log.lines().find(|it| it.contains("dropping the incomplete")).expect("reported");
    assert!(line.contains("bytes=20") && line.contains(path.to_str().expect("UTF-8")), "{line}");
}

#[test]
fn i5_an_old_copy_of_the_ledger_is_an_error_until_a_restore_is_on_record() {
    let scratch = Scratch::new("single-behind");
    let mut cluster = start(&scratch);
    let (cli, data) = (cluster.cli(), cluster.options.data_dir.clone());
    let [old, backups, restored] = ["old", "backups", "restored"].map(|it| scratch.path().join(it));
    cluster.daemon.terminate();
    replace_dir(&data.join("ledger"), &old);
    cluster.daemon.restart();
    upload(&cli, &scratch, 3..4);
    wait_until_seen(&cluster);
    cluster.daemon.terminate();
    replace_dir(&old, &data.join("ledger"));
    cluster.daemon.restart();
    assert_eq!(errors(&cli), ["ledger-behind"]);
    // The log grows beyond the one that the node has seen.
    upload(&cli, &scratch, 4..9);
    cluster.daemon.restart();
    assert_eq!(errors(&cli), ["ledger-behind"]);

    let key = data.join("backup-key");
    let [from, key, to] = [&backups, &key, &restored].map(|it| it.to_str().expect("UTF-8"));
    cli.run_json(&["cluster", "backup", "--to", from]);
    cluster.daemon.terminate();
    run_custosd(["restore", "--from", from, "--key", key, "--data", to], &[]).expect_exit(0);
    replace_dir(&restored.join("ledger"), &data.join("ledger"));
    cluster.daemon.restart();
    assert_eq!(errors(&cli), ["restore-unconfirmed"]);

    // The same restore does not excuse a second step back.
    upload(&cli, &scratch, 9..10);
    wait_until_seen(&cluster);
    cluster.daemon.terminate();
    replace_dir(&restored.join("ledger"), &data.join("ledger"));
    cluster.daemon.restart();
    assert_eq!(errors(&cli), ["restore-unconfirmed", "ledger-behind"]);
}
