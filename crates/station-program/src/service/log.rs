//! The log of the service: the current file and the one before it.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
};

use custos_fsutil::portable::create_private_directory;
use custos_station::places;
use custos_terminal::logging;

const FILE_BYTES_MAX: u64 = 8 << 20;

pub(super) fn path() -> PathBuf {
    places::config_dir().join(r"log\station.log")
}

pub(super) fn start() {
    let path = Mutex::new(path());
    logging::start(logging::USUAL, move |event| {
        // A full disk must not end the uploads.
        let _lost = append(&path.lock().unwrap_or_else(PoisonError::into_inner), event);
    });
}

fn append(path: &Path, event: &str) -> io::Result<()> {
    match path.metadata() {
        Err(_) => create_private_directory(&path.with_file_name(""))?,
        Ok(it) if it.len() + event.len() as u64 > FILE_BYTES_MAX => {
            let old = path.with_extension("old.log");
            // A viewer that has the file open can prevent its renaming.
            fs::rename(path, &old).or_else(|_| fs::copy(path, &old).and(fs::write(path, "")))?;
        }
        Ok(_) => {}
    }
    File::options().create(true).append(true).open(path)?.write_all(event.as_bytes())
}
