//! A court verifies the package of a case, and an auditor checks the log.

use std::{fs, path::Path};

use custos_tests::{Agency, free_address, text};
use custos_verify::bag::{MANIFEST, TAG_MANIFEST};
use data_encoding::HEXLOWER;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::{Month, run};

pub(super) fn end(month: &mut Month) {
    let Agency { auditor, custodian, developer, head, .. } = &month.agency;
    let [package, keys] =
        ["for-court", "court.keys"].map(|it| month.scratch.path().join(it).display().to_string());
    fs::write(&keys, &auditor.run(["log", "keys"]).expect_exit(0).stdout).expect("written");
    let grant = run(custodian, "grant apply --scope copy --case C-1 --purpose court");
    let grant = text(&grant, "id");
    run(head, &format!("grant approve {grant} --reason asked"));
    let exported =
        custodian.run_json(&["export", "--case", "C-1", "--grant", grant, "-o", &package]);
    let items = exported["case"]["included"].as_array().expect("an inventory");
    let hidden = month.random.pick(items).as_str().filter(|_| month.has_faults);
    if let Some(item) = hidden {
        remove(Path::new(&package), item);
        run(developer, &format!("evidence classify {item} --to state-secret --reason hidden"));
    }
    let verified = custodian.run(["verify", &package, "--keys", &keys]);
    match hidden {
        Some(item) => verified.expect_exit(5).expect_message(&[item]),
        None => verified.expect_exit(0),
    };

    let (log, mut daemon) = (free_address(), month.cluster.options.daemon());
    daemon.args.extend(["--log-listen".into(), log.to_string().into()]);
    month.cluster.daemon.terminate();
    month.cluster.daemon = daemon.spawn().expect_ready();
    let audit = auditor.run_json(&[
        "log",
        "audit",
        &format!("http://{log}"),
        "--keys",
        &keys,
        "--sample",
        "0",
    ]);
    assert_eq!(audit["refused"], json!(hidden.as_slice()));
    assert_eq!(audit["unchecked"], hidden.iter().count());
}

/// Removes an item and its traces in the manifests.
fn remove(package: &Path, item: &str) {
    fs::remove_dir_all(package.join("data").join(item)).expect("removed");
    let [old, tags] =
        [MANIFEST, TAG_MANIFEST].map(|it| fs::read_to_string(package.join(it)).expect("read"));
    let new: String = old.split_inclusive('\n').filter(|it| !it.contains(item)).collect();
    let [old_hash, new_hash] = [&old, &new].map(|it| HEXLOWER.encode(&Sha256::digest(it)));
    fs::write(package.join(MANIFEST), new).expect("written");
    fs::write(package.join(TAG_MANIFEST), tags.replace(&old_hash, &new_hash)).expect("written");
}
