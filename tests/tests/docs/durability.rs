//! The tables of the time to data loss are the output of `docs/examples/durability.py`, and that
//! script has the defaults of the server.
//!
//! `CUSTOS_BLESS=1 cargo xtask test durability` writes the tables.

use std::{env, fs, process::Command};

use custos_core::{ErasureProfile, placement::plan_placement_groups, repair::RepairSettings};
use custos_ports::{Cluster, fakes::MemoryCluster};

const PAGE: &str = "docs/operating/sizing.md";
const COMMAND: &str = "`python3 docs/examples/durability.py";

#[test]
fn the_tables_are_the_output_of_the_model() {
    let path = crate::root().join(PAGE);
    let page = fs::read_to_string(&path).expect("the page exists");
    assert!(page.contains(&format!("{COMMAND}`")), "no table has the defaults");
    let mut parts = page.split(COMMAND);
    let mut expected = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (options, rest) = part.split_once("`\n\n").expect("the command ends its paragraph");
        let (_, rest) = rest.split_once("|\n\n").expect("a table follows");
        let Some(table) = model(options) else { return };
        expected += &format!("{COMMAND}{options}`\n\n{table}\n{rest}");
    }
    if env::var_os("CUSTOS_BLESS").is_some() {
        return fs::write(&path, expected).expect("the page is writable");
    }
    assert!(page == expected, "{PAGE} is outdated; run this test with CUSTOS_BLESS=1");
}

#[test]
fn the_model_has_the_defaults_of_the_server() {
    let config = crate::configuration::smallest_file_with_defaults();
    let profile: ErasureProfile = config["profile"].clone().try_into().expect("a profile");
    let repair = RepairSettings::default();
    // Small clusters get their placement groups by the number of disks, and large ones the maximum.
    for (nodes, disks) in [(6, 1), (7, 2), (20, 12)] {
        let hosts: Vec<_> = (0..nodes * disks).map(|it| format!("host-{}", it / disks)).collect();
        let hosts: Vec<_> = hosts.iter().map(String::as_str).collect();
        let mut map = MemoryCluster::new(profile, &hosts).map().as_ref().clone();
        map.placement_groups.clear();
        let plan = plan_placement_groups(&map, profile, None, None).expect("enough hosts");

        let size = format!("--nodes {nodes} --disks {disks}");
        let real = format!(
            "{size} --data {} --parity {} --groups {} --rate-mib {} --delay-minutes {}",
            profile.data(),
            profile.parity(),
            plan.slots.len(),
            repair.bytes_per_second >> 20,
            f64::from(repair.delay_seconds) / 60.0,
        );
        let Some(assumed) = model(&size) else { return };
        assert_eq!(Some(assumed), model(&real), "the server has {real}");
    }
}

/// Returns the table that the script prints, or skips the test.
fn model(options: &str) -> Option<String> {
    let mut python = Command::new("python3");
    python.arg(crate::root().join("docs/examples/durability.py")).args(options.split_whitespace());
    let Ok(output) = python.output() else {
        custos_tests::skip("python3 is not installed");
        return None;
    };
    assert!(output.status.success(), "{options}: {}", String::from_utf8_lossy(&output.stderr));
    Some(String::from_utf8(output.stdout).expect("the output is text"))
}
