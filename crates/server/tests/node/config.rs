use std::{fs, path::Path};

use crate::node::{check_rejected, custosd};

const DEPLOY: &str = "../../deploy";

#[test]
fn all_example_configurations_are_valid_and_the_printed_defaults_change_nothing() {
    let dir = tempfile::tempdir().expect("tempdir");
    let check = |path: &Path| {
        let output = custosd(["config", "check", path.to_str().expect("UTF-8")])
            .env("CUSTOS_NAME", "custos-1")
            .output();
        let output = output.expect("starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    };
    let mut checked = 0;
    for example_dir in [DEPLOY.to_owned(), format!("{DEPLOY}/cluster")] {
        for entry in fs::read_dir(example_dir).expect("list") {
            let path = entry.expect("entry").path();
            if path.extension().is_some_and(|extension| extension == "toml") {
                let printed = check(&path);
                let copy = dir.path().join("printed.toml");
                fs::write(&copy, &printed).expect("write");
                assert!(check(&copy) == printed, "{}", path.display());
                checked += 1;
            }
        }
    }
    assert_eq!(checked, 1 + 3 + 1, "one server, each role, and a cluster with all roles");
}

#[test]
fn a_problem_is_reported_with_file_and_line() {
    let dir = tempfile::tempdir().expect("tempdir");
    let file = dir.path().join("custosd.toml");
    let text = fs::read_to_string(format!("{DEPLOY}/custosd.toml")).expect("read");
    let text = text.replace("listen = \"0.0.0.0:7400\"", "lisen = \"0.0.0.0:7400\"");
    fs::write(&file, &text).expect("write");
    let path = file.to_str().expect("UTF-8");
    let line = 1 + text.lines().position(|line| line.starts_with("lisen =")).expect("there");
    for arguments in [["config", "check", path], ["run", "--config", path]] {
        let parts = [path, &format!("line {line},"), "unknown field `lisen`"];
        check_rejected(custosd(arguments), 2, &parts);
    }
    let missing = custosd(["run", "--config", "/no/such/custosd.toml"]);
    check_rejected(missing, 2, &["/no/such/custosd.toml: no such configuration file"]);
}

#[test]
fn completions_exist_for_all_shells() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = custosd(["completions", shell]).output().expect("starts");
        assert!(output.status.success());
        assert!(String::from_utf8_lossy(&output.stdout).contains("custosd"), "{shell}");
    }
}
