//! `custosd init`, and the backups and alarms of the server that it sets up.

mod alarms;
mod bad_input;
mod media;
mod restore;
mod setup;

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_tests::{Cli, SingleServer};

const LIMIT: Duration = Duration::from_secs(180);

/// Returns the content of all files below a directory.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let read = |path: PathBuf| match fs::read(&path) {
        Ok(bytes) => [(path, bytes)].into(),
        Err(_) => files(&path),
    };
    fs::read_dir(dir).into_iter().flatten().flatten().flat_map(|it| read(it.path())).collect()
}

/// Adds people with certificates. Each is a name and a role.
fn people<const N: usize>(server: &SingleServer, people: [(&str, &str); N]) -> [Cli; N] {
    server.setup().run(["unit", "add", "city", "--title", "City"]).expect_exit(0);
    people.map(|(name, role)| {
        server
            .setup()
            .run(["person", "add", name, "--role", role, "--unit", "city"])
            .expect_exit(0);
        server.certify(name, role)
    })
}

fn edit(path: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(path).expect("readable");
    assert!(text.contains(old), "{text}");
    fs::write(path, text.replace(old, new)).expect("writable");
}
