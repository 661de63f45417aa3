//! A permanent write failure, caused by the operating system's limit on file sizes.

use std::{
    env,
    io::Write,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use custos_core::ErrorKind;
use custos_ledger::Query;
use custos_ports::{Ledger, LedgerError};

use crate::support::{has_upload, open, open_begun, open_upload};

const TEST: &str =
    "failed_write::i1_a_failed_write_stops_the_store_without_losing_acknowledged_commands";
const CHILD_DIR: &str = "CUSTOS_TEST_FAILED_WRITE_DIR";
/// Largest file that the child can write, in blocks of 512 bytes.
const FILE_BLOCKS_MAX: u32 = 512;
/// More than fit into a log of that size.
const UPLOADS_MAX: u64 = 4000;

/// Runs in the child process. Writes until a write fails, and checks the errors from then on.
async fn write_until_it_fails(dir: &Path) {
    let store = open_begun(dir).await;
    let mut out = std::io::stdout();
    let mut next = 0;
    let error = loop {
        assert!(next < UPLOADS_MAX, "the file size limit had no effect");
        match store.submit(open_upload(next)).await {
            Ok(_) => writeln!(out, "\nacknowledged {next}").expect("print"),
            Err(error) => break error,
        }
        next += 1;
    };
    // The failed command may have taken effect.
    assert_eq!(error.kind(), ErrorKind::Unknown, "{error}");
    let fault = store.failed().await;
    assert!(matches!(&fault, LedgerError::Fault { .. }), "{fault}");
    let later = store.submit(open_upload(next + 1)).await.expect_err("stopped");
    assert_eq!(later.kind(), ErrorKind::Internal, "{later}");
    let read = store.query(Query::Checkpoint).await.expect_err("stopped");
    assert_eq!(read.kind(), ErrorKind::Internal, "{read}");
    store.shutdown().await;
    writeln!(out, "\nfault: {fault}").expect("print");
}

#[tokio::test]
async fn i1_a_failed_write_stops_the_store_without_losing_acknowledged_commands() {
    if let Some(dir) = env::var_os(CHILD_DIR) {
        write_until_it_fails(&PathBuf::from(dir)).await;
        return;
    }

    let dir = tempfile::tempdir().expect("temporary directory");
    // With the signal ignored, a write beyond the limit fails as on a full disk.
    let script = format!("trap '' XFSZ; ulimit -f {FILE_BLOCKS_MAX}; exec \"$0\" \"$@\"");
    let output = Command::new("sh")
        .arg("-c")
        .arg(script)
        .arg(env::current_exe().expect("own path"))
        .args(["--exact", TEST, "--nocapture"])
        .env(CHILD_DIR, dir.path())
        .stderr(Stdio::inherit())
        .output()
        .expect("run the child");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}");
    assert!(text.contains("\nfault: "), "{text}");

    let store = open(dir.path()).await;
    let acknowledged: Vec<u64> = text
        .lines()
        .filter_map(|line| line.strip_prefix("acknowledged "))
        .map(|number| number.parse().expect("a number"))
        .collect();
    assert!(!acknowledged.is_empty(), "{text}");
    for number in acknowledged {
        assert!(has_upload(&store, number).await, "upload {number} is lost");
    }
    store.shutdown().await;
}
