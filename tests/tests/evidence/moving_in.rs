//! `custos put` moves a folder in, and accounts for each file and each line of its table.

use std::{collections::BTreeSet, fs, os::unix::fs::symlink, path::Path, time::Duration};

use custos_tests::{Content, DevCluster, Scratch, put_args, short_or_long, text, wait_until};
use rustix::process::Signal;
use serde_json::{Value, json};

const LIMIT: Duration = Duration::from_secs(1800);

fn name(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

/// Returns the cells of a report in which only sentences have commas.
fn rows(report: &Path) -> Vec<Vec<String>> {
    let report = fs::read_to_string(report).expect("written").replace(", ", " ");
    report.lines().skip(1).map(|it| it.split(',').map(str::to_owned).collect()).collect()
}

#[test]
fn i5_an_interrupted_move_accounts_for_each_file() {
    let (files, scratch) = (short_or_long(60, 10_000), Scratch::new("moving-in"));
    let mut cluster = DevCluster::start(&scratch);
    let (cli, archive) = (cluster.cli().within(LIMIT), scratch.folder("archive"));
    let mut table = "Path;Old ID\n".to_owned();
    // Long names fill the pipe of the output, so that no run ends before it is interrupted.
    let deep = format!("{}/", "d".repeat(250)).repeat(short_or_long(12, 0));
    for number in 0..files {
        let file = format!("{deep}{}/{}.txt", number / 20, number % 20);
        fs::create_dir_all(archive.join(&file).parent().expect("has one")).expect("created");
        fs::write(archive.join(&file), &file).expect("written");
        table += &format!("D:\\{};{number}\n", file.replace('/', "\\"));
    }
    let (table, report) =
        (scratch.text_file("list.csv", &table), scratch.path().join("report.csv"));
    let options = [
        "--table",
        name(&table),
        "--report",
        name(&report),
        "--column=file=Path",
        "--column=note=Old ID",
    ];
    let journal =
        || fs::read_to_string(scratch.path().join("report.csv.journal")).unwrap_or_default();

    for (signal, sixths) in [(Signal::INT, 1), (Signal::KILL, 2)] {
        let put = match short_or_long(true, false) {
            true => cli.spawn_unread(put_args(&archive, &[&options[..], &["--jobs=2"]].concat())),
            false => cli.spawn(put_args(&archive, &options)),
        };
        let wanted = short_or_long(6 * sixths, files * sixths / 6);
        wait_until("a part is sealed", LIMIT, || journal().matches("sealed").count() > wanted);
        put.process.signal(signal);
        assert_eq!(put.wait().exit_code, (signal == Signal::INT).then_some(130));
        let rows = rows(&report);
        assert_eq!(rows.len(), files);
        assert!(rows.iter().any(|it| it[2] == "pending"));
        assert!(signal == Signal::KILL || rows.iter().any(|it| it[2] == "sealed"));
    }
    cluster.daemon.kill9();
    cluster.daemon.restart();

    // Not even the files that were in flight are stored again with another description.
    let options = [&options[..], &["--location=Archive"]].concat();
    let summary = cli.run(put_args(&archive, &options)).expect_exit(0).json_lines().pop();
    println!("{}", summary.expect("the last line"));
    let rows = rows(&report);
    for row in &rows {
        assert!(["sealed", "already_sealed"].contains(&&*row[2]), "{row:?}");
        assert_eq!(row[7], blake3::hash(row[0].as_bytes()).to_string());
    }
    let reported: BTreeSet<_> = rows.iter().map(|it| it[4].clone()).collect();
    assert_eq!((rows.len(), reported.len()), (files, files));
    assert_eq!(BTreeSet::from_iter(cli.list_ids()), reported, "each file is stored once");
}

fn outcomes(lines: &[Value]) -> String {
    let items = lines.iter().filter(|it| it["outcome"].is_string());
    let items: BTreeSet<_> =
        items.map(|it| format!("{}={}", text(it, "file"), text(it, "outcome"))).collect();
    Vec::from_iter(items).join(" ")
}

#[test]
fn what_does_not_fit_the_table_is_reported_and_a_corrected_table_stores_nothing_twice() {
    let scratch = Scratch::new("moving-in-faults");
    let cluster = DevCluster::start(&scratch);
    let (cli, archive) = (cluster.cli(), scratch.folder("archive"));
    for file in ["Thumbs.db", "date", "extra", "good", "rotten", "twice"] {
        fs::write(archive.join(file), "abc").expect("written");
    }
    symlink(&archive, archive.join("loop")).expect("linked");
    let lines = "文件名,拍摄时间,警号,md5\ngood,2019/4/17 8:30,0421,900150983cd24fb0d6963f7d28e17f72\n\
                 rotten,,,00000000000000000000000000000000\ndate,4/5/2019,,\ngone,,,\ntwice,,1,\ntwice,,2,\n";
    let (table, report) = (scratch.text_file("list.csv", lines), scratch.path().join("report.csv"));
    let options =
        ["--table", name(&table), "--report", name(&report), "--time-zone=+08:00", "--officer=7"];
    let args = |more: &[&str]| put_args(&archive, &[&options, more].concat());

    let expected = |good, rotten| {
        format!(
            "Thumbs.db=skipped date=invalid extra=unlisted gone=missing good={good} loop=skipped rotten={rotten} twice=invalid"
        )
    };
    assert_eq!(
        outcomes(&cli.run(args(&["--dry-run"])).expect_exit(2).json_lines()),
        expected("pending", "pending")
    );
    assert!(cli.list_ids().is_empty());
    assert_eq!(
        outcomes(&cli.run(args(&[])).expect_exit(5).json_lines()),
        expected("sealed", "failed")
    );
    let [good] = &cli.list_ids()[..] else { panic!("only one file is sealed") };
    let descriptor = &cli.run_json(&["show", good])["descriptor"];
    assert_eq!(
        (text(descriptor, "captured_at"), &descriptor["officers"]),
        ("2019-04-17T00:30:00.000Z", &json!(["0421"]))
    );

    fs::write(&table, "file,note\ngood,changed\n").expect("written");
    let lines = cli.run(args(&["--unlisted"])).expect_exit(0).json_lines();
    let again = lines.iter().find(|it| it["file"] == "good").expect("reported");
    assert!(
        again["evidence_id"] == **good && text(again, "reason").contains("another description")
    );
    assert_eq!(cli.list_ids().len(), 5);
    cli.run(put_args(&archive, &["--report", name(&table)]))
        .expect_exit(2)
        .expect_message(&["not a report"]);

    // The journal of a trial hides nothing from the next cluster.
    let elsewhere = Scratch::new("moving-in-again");
    let next = DevCluster::start(&elsewhere);
    next.cli().run(args(&["--unlisted"])).expect_exit(0);
    assert_eq!(next.cli().list_ids().len(), 5);
}

#[test]
#[ignore = "only with --long, because a slow machine also makes uploads wait for buffers"]
fn more_uploads_than_a_gateway_has_buffers_do_not_block_each_other() {
    let scratch = Scratch::new("many-photos");
    let cluster = DevCluster::start(&scratch);
    let photo =
        |seed| scratch.source_file(&format!("{seed}.jpg"), Content { seed, size: 2_500_000 });
    let photos: Vec<_> = (0..64).map(photo).collect();
    let args =
        ["put", "--json", "--jobs=64"].into_iter().chain(photos.iter().map(|it| name(&it.path)));
    let receipts = cluster.cli().run(args).expect_exit(0).json_lines();
    assert_eq!(receipts.iter().filter(|it| it["retries"] == 0).count(), photos.len());
}
