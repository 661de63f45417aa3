//! Installs the system packages that the build needs, or shows the command that installs them.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

use crate::{console, process, skipped};

/// A system package that the build needs.
#[derive(Clone, Copy)]
struct Need {
    /// Description for the user.
    what: &'static str,
    /// Name of the Debian package.
    debian: &'static str,
    /// Whether the build fails without it.
    required: bool,
    /// Returns whether it is installed.
    found: fn() -> bool,
}

const NEEDS: [Need; 5] = [
    Need {
        what: "g++, the C++ compiler (RocksDB)",
        debian: "g++",
        required: true,
        found: || process::on_path("c++").is_some() || process::on_path("g++").is_some(),
    },
    Need {
        what: "make",
        debian: "make",
        required: true,
        found: || process::on_path("make").is_some(),
    },
    Need {
        what: "libclang with its headers (Rust bindings of RocksDB)",
        debian: "libclang-dev",
        required: true,
        found: libclang_found,
    },
    Need {
        what: "ccache (avoids compiling RocksDB again after `cargo clean`)",
        debian: "ccache",
        required: false,
        found: || process::on_path("ccache").is_some(),
    },
    Need {
        what: "iproute2 (tests of network partitions, which are skipped without it)",
        debian: "iproute2",
        required: false,
        found: || process::on_path("ip").is_some() || Path::new("/usr/sbin/ip").exists(),
    },
];

const DEPLOYMENT_PACKAGES: &str = "busybox-static containerd containernetworking-plugins curl dbus \
    e2fsprogs jq nftables podman procps prometheus runc systemd";

/// Implementations of other makes that check time-stamps, notes and Merkle proofs.
const PROOF_PACKAGES: &str = "golang-go golang-golang-x-mod-dev openssl";

const BROWSER_PACKAGES: &str =
    "chromium curl ffmpeg fonts-noto-cjk libnss3-tools pocketsphinx-testdata";
/// For the long tests: other players, Java as a reader of ZIP, and the libraries of Qt WebEngine.
const PLAYER_PACKAGES: &str = "firefox-esr vlc-bin vlc-plugin-base default-jdk-headless libgl1 \
    libgssapi-krb5-2 libxcursor1 libxi6 libxtst6";

/// Lets a ledger seal evidence in the past.
const BUCKET_PACKAGES: &str = "libfaketime";
/// For the long form of the tests of buckets.
const CEPH_PACKAGES: &str = "ceph-mon ceph-osd radosgw";

/// How packages can be installed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Installer {
    /// apt-get, as root.
    Root,
    /// apt-get with sudo, without a password.
    Sudo,
    /// apt-get exists, but needs a password.
    AptWithoutPermission,
    /// A system without apt-get.
    None,
}

impl Installer {
    /// Determines how packages can be installed without a password.
    pub(crate) fn detect() -> Self {
        if process::on_path("apt-get").is_none() {
            return Self::None;
        }
        let user = process::stdout_of(Command::new("id").arg("-u"));
        if user.is_ok_and(|id| id.trim() == "0") {
            return Self::Root;
        }
        let mut sudo = Command::new("sudo");
        sudo.args(["-n", "true"]).stdout(Stdio::null()).stderr(Stdio::null());
        if sudo.status().is_ok_and(|status| status.success()) {
            Self::Sudo
        } else {
            Self::AptWithoutPermission
        }
    }

    /// Returns an apt-get command that can install packages; `None` if that is not possible.
    pub(crate) fn apt_get(self) -> Option<Command> {
        let mut command = match self {
            Self::Root => Command::new("apt-get"),
            Self::Sudo => {
                let mut sudo = Command::new("sudo");
                sudo.args(["-n", "DEBIAN_FRONTEND=noninteractive", "apt-get"]);
                sudo
            }
            Self::AptWithoutPermission | Self::None => return None,
        };
        command.env("DEBIAN_FRONTEND", "noninteractive");
        Some(command)
    }
}

/// Installs missing system packages.
///
/// # Errors
/// A required package cannot be installed. The message contains the command to run.
pub(crate) fn run() -> Result<()> {
    let missing: Vec<Need> = NEEDS.into_iter().filter(|need| !(need.found)()).collect();
    if missing.is_empty() {
        console::say("setup: all system packages are installed");
        return Ok(());
    }
    console::heading("setup: system packages");
    for need in &missing {
        console::say(&format!("missing: {}", need.what));
    }
    let installer = Installer::detect();
    if installer.apt_get().is_some() {
        install(installer, &missing)?;
    } else if missing.iter().any(|need| need.required) {
        bail!("{}", line_to_run(installer, &missing));
    } else {
        console::say(&format!(
            "continuing without optional packages. {}",
            line_to_run(installer, &missing)
        ));
    }
    console::say("The first build takes at least 15 to 23 minutes on two cores.");
    Ok(())
}

/// Installs the packages of the deployment tests. Returns whether all are installed.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_deployment_tests() -> Result<bool> {
    if are_installed(DEPLOYMENT_PACKAGES) {
        return Ok(true);
    }
    // With a running systemd, the installation would start Prometheus and containerd.
    if Installer::detect() != Installer::Root || Path::new("/run/systemd/system").exists() {
        let reason = format!("they need root and these packages: {DEPLOYMENT_PACKAGES}");
        skipped::unavailable("the deployment tests", &reason)?;
        return Ok(false);
    }
    install_packages(Installer::Root, DEPLOYMENT_PACKAGES.split(' '))?;
    Ok(true)
}

/// Installs the packages of the tests of the console, and with `is_long` further players. Returns
/// whether all are installed.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_browser_tests(is_long: bool) -> Result<bool> {
    let packages = format!("{BROWSER_PACKAGES} {}", if is_long { PLAYER_PACKAGES } else { "" });
    for_tests_of("the console", &packages)
}

/// Installs the packages of the tests of proofs. Returns whether all are installed.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_proof_tests() -> Result<bool> {
    for_tests_of("proofs", PROOF_PACKAGES)
}

/// Installs the packages of the tests of buckets, and with `is_long` Ceph. Returns whether all are
/// installed.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_bucket_tests(is_long: bool) -> Result<bool> {
    let packages = format!("{BUCKET_PACKAGES} {}", if is_long { CEPH_PACKAGES } else { "" });
    for_tests_of("buckets", &packages)
}

/// Installs the Swift client that stands in for an Axis system. Returns whether it is installed.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_axis_tests() -> Result<bool> {
    for_tests_of("Axis systems", "curl rclone")
}

/// Installs the packages of the tests of our own packages. Returns whether these tests can run.
///
/// # Errors
/// The installation fails.
pub(crate) fn for_package_tests() -> Result<bool> {
    let packages = "busybox-static curl debootstrap groff-base jq qemu-user rpm";
    Ok(Installer::detect() == Installer::Root && for_tests_of("packages", packages)?)
}

/// Installs the programs that write packages.
///
/// # Errors
/// One is missing and cannot be installed.
pub(crate) fn for_packaging() -> Result<()> {
    for (program, package) in [("dpkg-deb", "dpkg"), ("objdump", "binutils"), ("rpmbuild", "rpm")] {
        if process::on_path(program).is_none() {
            install_packages(Installer::detect(), [package].into_iter())
                .with_context(|| format!("`{program}` is missing; Debian has it in `{package}`"))?;
        }
    }
    Ok(())
}

/// Installs a Debian package whose files go into a package or an image.
///
/// # Errors
/// It is missing and cannot be installed.
pub(crate) fn require(package: &str) -> Result<()> {
    if are_installed(package) {
        return Ok(());
    }
    install_packages(Installer::detect(), [package].into_iter())
        .with_context(|| format!("the Debian package `{package}` is missing"))
}

fn for_tests_of(subject: &str, packages: &str) -> Result<bool> {
    if are_installed(packages) {
        return Ok(true);
    }
    let installer = Installer::detect();
    if installer.apt_get().is_none() {
        let reason = format!("they need these packages: {packages}");
        skipped::unavailable(&format!("the tests of {subject}"), &reason)?;
        return Ok(false);
    }
    install_packages(installer, packages.split_whitespace())?;
    Ok(true)
}

fn are_installed(packages: &str) -> bool {
    let mut query = Command::new("dpkg-query");
    query.args(["--show", "--showformat=${db:Status-Status} "]).args(packages.split_whitespace());
    process::stdout_of(&mut query).is_ok_and(|it| it.split_whitespace().all(|it| it == "installed"))
}

fn install_packages<'a>(
    installer: Installer,
    packages: impl Iterator<Item = &'a str>,
) -> Result<()> {
    let apt_get = || installer.apt_get().context("apt-get cannot be run any more");
    let mut update = apt_get()?;
    update.args(["update", "-q"]);
    console::command(&process::shown(&update));
    if let Err(error) = process::run(&mut update) {
        // A broken package source is common and often does not matter.
        console::say(&format!("continuing with the existing package lists: {error:#}"));
    }
    let mut install = apt_get()?;
    install.args(["install", "-q", "-y", "--no-install-recommends"]);
    install.args(packages);
    console::command(&process::shown(&install));
    process::run(&mut install).context("cannot install the system packages")
}

fn install(installer: Installer, missing: &[Need]) -> Result<()> {
    install_packages(installer, missing.iter().map(|need| need.debian))?;
    let still: Vec<&str> =
        missing.iter().filter(|need| !(need.found)()).map(|need| need.what).collect();
    if !still.is_empty() {
        bail!("installed but not found: {}", still.join(", "));
    }
    Ok(())
}

fn line_to_run(installer: Installer, missing: &[Need]) -> String {
    let packages: Vec<&str> = missing.iter().map(|need| need.debian).collect();
    let packages = packages.join(" ");
    match installer {
        Installer::None => format!(
            "apt-get is not available. Install the equivalents of `{packages}`, then retry.\n\
             Fedora:  sudo dnf install gcc-c++ make clang-devel ccache\n\
             macOS:   xcode-select --install && brew install llvm ccache"
        ),
        Installer::AptWithoutPermission | Installer::Root | Installer::Sudo => format!(
            "Run this command, then retry:\n\
             sudo apt-get update && sudo apt-get install -y {packages}"
        ),
    }
}

// bindgen needs libclang and its headers such as stddef.h. Debian's runtime package lacks the
// headers.
fn libclang_found() -> bool {
    if let Some(chosen) = std::env::var_os("LIBCLANG_PATH") {
        return Path::new(&chosen).exists();
    }
    if cfg!(target_os = "macos") {
        return process::on_path("clang").is_some();
    }
    let mut folders = vec![PathBuf::from("/usr/lib"), "/usr/lib64".into(), "/usr/local/lib".into()];
    for base in ["/usr/lib", "/usr/lib64"] {
        for folder in names_in(Path::new(base)) {
            if folder.starts_with("llvm") {
                folders.push(Path::new(base).join(&folder).join("lib"));
                folders.push(Path::new(base).join(&folder).join("lib64"));
            } else if folder.ends_with("-linux-gnu") {
                folders.push(Path::new(base).join(&folder));
            }
        }
    }
    let library = folders.iter().any(|folder| names_in(folder).iter().any(|n| is_libclang(n)));
    let headers = folders.iter().any(|folder| {
        let versions = folder.join("clang");
        names_in(&versions)
            .iter()
            .any(|version| versions.join(version).join("include/stddef.h").is_file())
    });
    library && headers
}

fn is_libclang(name: &str) -> bool {
    (name.starts_with("libclang.so") || name.starts_with("libclang-"))
        && name.contains(".so")
        && !name.starts_with("libclang-cpp")
}

fn names_in(folder: &Path) -> Vec<String> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_to_run_installs_the_missing_packages() {
        let line = line_to_run(Installer::AptWithoutPermission, &[NEEDS[0], NEEDS[2]]);
        assert!(line.ends_with("sudo apt-get install -y g++ libclang-dev"), "{line}");
        let line = line_to_run(Installer::None, &NEEDS);
        assert!(
            line.contains("dnf install gcc-c++") && line.contains("brew install llvm"),
            "{line}"
        );
    }

    #[test]
    fn only_the_c_library_is_libclang() {
        for name in ["libclang.so", "libclang-14.so.1", "libclang.so.17", "libclang-16.so"] {
            assert!(is_libclang(name), "{name}");
        }
        for name in ["libclang-cpp.so.14", "libclangAST.a", "libclang_rt.so", "libc.so"] {
            assert!(!is_libclang(name), "{name}");
        }
    }
}
