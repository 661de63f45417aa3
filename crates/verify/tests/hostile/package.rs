//! Packages in memory.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};

use custos_verify::{
    Invalid, Result,
    bag::{self, Directory, Files},
    key_set::KeySet,
    package::{self, Trusted},
    report::Report,
    time_stamp::Authorities,
};
use sha2::{Digest, Sha256};

const MEMORY_BYTES_MAX: u64 = 64 << 20;

#[derive(Clone)]
pub(crate) struct Package(pub(crate) BTreeMap<String, Vec<u8>>);

impl Files for Package {
    fn list(&self) -> Result<Vec<String>> {
        Ok(self.0.keys().cloned().collect())
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(self.0[path].as_slice()))
    }
}

pub(crate) fn golden(name: &str) -> PathBuf {
    // The fuzz target, which is another package, uses this file too.
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/verify/tests/golden").join(name)
}

pub(crate) fn trusted() -> Trusted {
    let text = |name| fs::read_to_string(golden(name)).expect("exists");
    Trusted {
        keys: KeySet::parse(&text("keys")).expect("a key set"),
        witnesses: vec![text("witness").trim_end().parse().expect("a key")],
        authorities: Some(Authorities::parse(text("authority.pem").as_bytes()).expect("PEM")),
    }
}

impl Package {
    pub(crate) fn golden() -> Self {
        Self::read("package")
    }

    pub(crate) fn read(name: &str) -> Self {
        let root = golden(name);
        let paths = Directory(&root).list().expect("listed").into_iter();
        Self(paths.map(|path| (path.clone(), fs::read(root.join(path)).expect("read"))).collect())
    }

    pub(crate) fn verify(&self, trusted: &Trusted) -> Result<Report> {
        let mut result = Err(Invalid(String::new()));
        let memory = allocation_counter::measure(|| {
            result = package::verify(self, trusted, &mut |_| {}, &mut |_, _| {});
        });
        assert!(memory.bytes_max < MEMORY_BYTES_MAX, "{memory:?}");
        result
    }

    /// Recomputes the manifests, as a forger would.
    pub(crate) fn with_new_manifests(mut self) -> Self {
        self.0.remove(bag::TAG_MANIFEST);
        for (manifest, is_payload) in [(bag::MANIFEST, true), (bag::TAG_MANIFEST, false)] {
            let files = self.0.iter().filter(|(path, _)| path.starts_with("data/") == is_payload);
            let hashes: Vec<_> =
                files.map(|(path, it)| (path.clone(), Sha256::digest(it).into())).collect();
            let text =
                bag::format_manifest(hashes.iter().map(|(path, hash)| (path.as_str(), hash)));
            self.0.insert(manifest.to_owned(), text.into());
        }
        self
    }

    pub(crate) fn path(&self, suffix: &str) -> String {
        self.0.keys().find(|path| path.ends_with(suffix)).expect("exists").clone()
    }
}
