use std::{
    env, fs,
    path::{Path, PathBuf},
};

use super::{Daemon, DaemonOptions, Scratch};

/// A wall clock that can be set while its processes run. libfaketime changes it for them alone.
#[derive(Debug)]
pub struct FakeClock {
    library: String,
    file: PathBuf,
}

impl FakeClock {
    pub fn new(scratch: &Scratch, name: &str, offset: &str) -> Option<Self> {
        let library =
            format!("/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1", env::consts::ARCH);
        if !Path::new(&library).exists() {
            custos_testkit::skip("libfaketime is not installed");
            return None;
        }
        Some(Self { library, file: scratch.text_file(name, offset) })
    }

    pub fn set(&self, offset: &str) {
        let draft = self.file.with_extension("new");
        fs::write(&draft, offset).expect("written");
        fs::rename(draft, &self.file).expect("renamed");
    }

    /// Returns the variables that give a process this clock.
    pub fn environment(&self) -> Vec<(&'static str, String)> {
        vec![
            ("LD_PRELOAD", self.library.clone()),
            ("FAKETIME_TIMESTAMP_FILE", self.file.display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".to_owned()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ]
    }

    pub fn restart(&self, daemon: &mut Daemon, mut options: DaemonOptions) {
        daemon.terminate();
        options.environment.extend(self.environment());
        *daemon = options.spawn().expect_ready();
    }

    /// Restarts a server with this clock and the options that it has.
    pub fn attach(&self, daemon: &mut Daemon) {
        self.restart(daemon, daemon.options.clone());
    }
}
