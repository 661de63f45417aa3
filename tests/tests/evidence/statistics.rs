//! Other programs check the statistics and a sample of a generated year.

use std::{fs, path::Path, process::Command};

use custos_tests::{Scratch, is_long, program, tool_dir};

#[test]
fn r15_r16_r25_duckdb_recounts_the_export_and_a_script_recomputes_the_sample() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let scratch = Scratch::new("statistics");
    let export = scratch.path().join("export");
    let mut bench = Command::new(program("custos-bench"));
    bench.args(["statistics", "--dir"]).arg(scratch.path()).arg("--export").arg(&export);
    if !is_long() {
        bench.args(["--recordings=1000", "--days=14"]);
    }
    assert!(bench.status().expect("it starts").success());

    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/examples");
    let script = |name: &str| {
        let mut command = Command::new(python.join("python"));
        command.arg(examples.join(name));
        command
    };
    let recounts = || script("recount.py").arg(&export).status().expect("it starts").success();
    assert!(recounts());
    let log = export.join("log.jsonl");
    let recomputes = || {
        let log = fs::File::open(&log).expect("the log");
        let run = script("recompute_sample.py").arg("S1").stdin(log).output().expect("it starts");
        let lines = run.stdout.split(|it| *it == b'\n').count();
        assert!(lines > 20, "{}", String::from_utf8_lossy(&run.stderr));
        run.status.success()
    };
    assert!(recomputes());
    let source = fs::read_to_string(examples.join("recompute_sample.py")).expect("the script");
    assert!(source.lines().count() <= 50);

    // The page has the columns of each table, and the data has every kind of fault.
    let checks = r#"
import duckdb, glob, sys
page = open(sys.argv[1], encoding="utf-8").read()
for file in glob.glob("*.parquet"):
    columns = ", ".join(duckdb.read_parquet(file).columns)
    assert any(it.startswith(f"| `{file[:-8]}` |") and it.endswith(f"| {columns} |") for it in page.splitlines()), file
assert not duckdb.sql("from 'statistics.parquet' where dimension = 'total' and coalesce(value, 0) = 0").fetchall()
assert not duckdb.sql("from 'evidence.parquet' where classification = 'state-secret'").fetchall()
duckdb.sql("copy (from 'reviews.parquet' offset 1) to 'fewer.tmp' (format parquet)")
"#;
    let mut python = Command::new(python.join("python"));
    python
        .args(["-c", checks])
        .arg(examples.join("../reference/statistics.md"))
        .current_dir(&export);
    assert!(python.status().expect("it starts").success());

    // Both scripts notice a difference.
    fs::rename(export.join("fewer.tmp"), export.join("reviews.parquet")).expect("renamed");
    let entries = fs::read_to_string(&log).expect("the log");
    fs::write(&log, entries.split_once('\n').expect("several entries").1).expect("written");
    assert!(!recounts() && !recomputes());
}
