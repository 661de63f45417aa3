use std::{
    fs::File,
    path::{Path, PathBuf},
    process::Command,
};

use rustix::fs::{FallocateFlags, fallocate};

/// A small file system that is unmounted on drop.
#[derive(Debug)]
pub struct SmallDisk(PathBuf);

impl SmallDisk {
    /// Mounts a file system of `size_mib` MiB. Skips the test and returns `None` if the system
    /// does not allow this, for example because the test does not run as root.
    pub fn mount(dir: &Path, size_mib: u32) -> Option<Self> {
        let size = format!("size={size_mib}m");
        let mut mount = Command::new("mount");
        prepare(mount.args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(dir))?;
        Some(Self(dir.to_path_buf()))
    }

    /// Like [`mount`](Self::mount), for ext4 in a sparse file beside `dir`.
    pub fn mount_ext4(dir: &Path, size_mib: u64) -> Option<Self> {
        let image = dir.with_extension("img");
        File::create(&image).and_then(|file| file.set_len(size_mib << 20)).expect("an image");
        prepare(Command::new("mkfs.ext4").args(["-q", "-m0"]).arg(&image))?;
        prepare(Command::new("mount").args(["-o", "loop,discard"]).arg(&image).arg(dir))?;
        Some(Self(dir.to_path_buf()))
    }

    /// Blocks all writes to ext4 while `wait` runs.
    pub fn stall(&self, wait: impl FnOnce()) {
        assert!(succeeds(Command::new("fsfreeze").arg("--freeze").arg(&self.0)));
        wait();
        assert!(succeeds(Command::new("fsfreeze").arg("--unfreeze").arg(&self.0)));
    }

    /// Takes all free space until the returned file is dropped.
    pub fn fill(&self) -> File {
        let file = tempfile::tempfile_in(&self.0).expect("a file");
        let mut len = 0;
        while fallocate(&file, FallocateFlags::empty(), len, 1 << 20).is_ok() {
            len += 1 << 20;
        }
        file
    }

    /// Like [`fill`](Self::fill), until this share of the space is used.
    pub fn fill_to(&self, percent: u64) -> File {
        let file = tempfile::tempfile_in(&self.0).expect("a file");
        let space = rustix::fs::fstatvfs(&file).expect("the size");
        let blocks = space.f_bavail - space.f_blocks * (100 - percent) / 100;
        fallocate(&file, FallocateFlags::empty(), 0, blocks * space.f_frsize).expect("space");
        file
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

/// Runs a command that makes the file system, and skips the test if it fails.
fn prepare(command: &mut Command) -> Option<()> {
    let reason = match command.output() {
        Ok(output) if output.status.success() => return Some(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).into_owned(),
        Err(error) => error.to_string(),
    };
    crate::skip(&format!("`{}` fails: {reason}", command.get_program().display()));
    None
}

fn succeeds(command: &mut Command) -> bool {
    command.status().is_ok_and(|status| status.success())
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // With `-l`, open files do not prevent the unmount.
        match Command::new("umount").arg("-l").arg(&self.0).status() {
            Ok(status) if status.success() => {}
            other => eprintln!("umount {}: {other:?}", self.0.display()),
        }
    }
}
