use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Paths of the checkout and its build output.
pub(crate) struct Workspace {
    /// Directory of the root `Cargo.toml`.
    pub(crate) root: PathBuf,
    /// Directory of the binaries of the dev profile.
    pub(crate) binaries: PathBuf,
}

impl Workspace {
    /// Finds the checkout that contains this tool.
    ///
    /// # Errors
    /// The tool was not started by `cargo xtask`.
    pub(crate) fn find() -> Result<Self> {
        let own = std::env::var_os("CARGO_MANIFEST_DIR")
            .context("CARGO_MANIFEST_DIR is not set: run this tool as `cargo xtask`")?;
        let root = Path::new(&own)
            .ancestors()
            .find(|folder| folder.join("Cargo.lock").is_file())
            .context("no Cargo.lock above the directory of this tool")?
            .to_path_buf();
        // Correct for every target directory, because cargo puts all binaries into one directory.
        let program = std::env::current_exe().context("the path of this program is unknown")?;
        let binaries = program.parent().context("this program has no directory")?.to_path_buf();
        Ok(Self { root, binaries })
    }

    /// Returns the directory of the footage.
    pub(crate) fn footage(&self) -> PathBuf {
        self.target().join("footage")
    }

    /// Returns the directory of tools that checks need.
    pub(crate) fn tools(&self) -> PathBuf {
        self.target().join("tools")
    }

    /// Returns the directory of links to ccache with the names of compilers.
    pub(crate) fn ccache_links(&self) -> PathBuf {
        self.target().join("ccache-links")
    }

    /// Returns the directory of all build output.
    pub(crate) fn target(&self) -> &Path {
        self.binaries.parent().unwrap_or(&self.binaries)
    }

    /// Returns the path of a binary of the dev profile.
    pub(crate) fn binary(&self, name: &str) -> PathBuf {
        self.binaries.join(name).with_extension(std::env::consts::EXE_EXTENSION)
    }
}
