//! Wraps the files as a `.deb`, an `.rpm` and an archive.
//!
//! No package owns anything in `/etc`, `/var` or `/srv`, so no package manager can replace or
//! delete configuration, keys or evidence.

use std::env::consts::ARCH;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use super::contents::UNIT_DIR;
use super::{VERSION, checksums, write_file, write_script};
use crate::process;
use crate::tools::GLIBC;

const SUMMARY: &str = "Write-once store for video evidence";
const DESCRIPTION: &str = "The server custosd, and the client and station agent custos.";
/// Shell functions for the scripts of both package managers.
const HOOKS: &str = include_str!("hooks.sh");

/// One set of packages.
pub(super) struct Release<'a> {
    /// The directory in which they are put together.
    pub(super) staging: &'a Path,
    /// Orders the packages of one version.
    pub(super) revision: u32,
}

impl Release<'_> {
    /// Returns the directory whose files are packed.
    pub(super) fn prefix(&self) -> PathBuf {
        self.staging.join("root/usr")
    }

    /// Writes the packages into the staging directory, and returns their names.
    pub(super) fn write(&self) -> Result<[String; 3]> {
        self.set_modes()?;
        // The archive is the last, because it changes the units.
        Ok([self.deb(&format!("libc6 (>= {GLIBC})"))?, self.rpm()?, self.archive()?])
    }

    /// Writes a `.deb` that depends on the libraries of this system, and returns its name.
    pub(super) fn write_local(&self) -> Result<String> {
        self.set_modes()?;
        let glibc = self.run("getconf", &["GNU_LIBC_VERSION"])?;
        self.deb(&format!("libc6 (>= {}), libstdc++6", glibc.trim_start_matches("glibc").trim()))
    }

    fn deb(&self, libraries: &str) -> Result<String> {
        let control = format!(
            "Depends: {libraries}, libgcc-s1 | libgcc1, ca-certificates, ffmpeg, passwd, tzdata
Suggests: custos-engines, exfat-fuse
Description: {SUMMARY}
 {DESCRIPTION}
"
        );
        for (script, action, hook) in [
            ("postinst", "configure", "after_installation"),
            ("prerm", "remove", "before_removal"),
            ("postrm", "remove", "after_removal"),
        ] {
            let commands = format!("{HOOKS}\n[ \"$1\" != {action} ] || {hook}");
            write_script(&self.staging.join("root/DEBIAN").join(script), &commands)?;
        }
        self.build_deb("custos", &control)
    }

    fn rpm(&self) -> Result<String> {
        // RHEL has ffmpeg only in other repositories, and must be able to install Custos without them.
        let spec = format!(
            "Summary: {SUMMARY}
License: Apache-2.0
Requires: glibc >= {GLIBC}, libgcc_s.so.1()(64bit), ca-certificates, /usr/sbin/useradd, tzdata
Recommends: /usr/bin/ffmpeg
Suggests: custos-engines, fuse-exfat
%description
{DESCRIPTION}
%post
{HOOKS}
after_installation
%preun
{HOOKS}
[ \"$1\" != 0 ] || before_removal
%postun
{HOOKS}
[ \"$1\" != 0 ] || after_removal
%files
/usr/bin/*
/usr/{UNIT_DIR}/*
/usr/share/custos
/usr/share/doc/custos
/usr/share/man/man1/*
/usr/share/bash-completion/*/*
/usr/share/fish/*/*
/usr/share/zsh/*/*
"
        );
        self.build_rpm("custos", &spec)
    }

    fn archive(&self) -> Result<String> {
        let folder = format!("custos-{VERSION}-{}-{ARCH}-linux", self.revision);
        let top = self.staging.join(&folder);
        fs::rename(self.prefix(), &top)?;
        for unit in fs::read_dir(top.join(UNIT_DIR))? {
            let unit = unit?.path();
            let text = fs::read_to_string(&unit)?;
            fs::write(unit, text.replace("/usr/bin/custos", "/usr/local/bin/custos"))?;
        }
        write_file(&top.join("share/custos/SHA256SUMS"), checksums("sha256sum", &top, ".")?)?;
        self.build_archive(&folder)
    }

    pub(super) fn set_modes(&self) -> Result<()> {
        fs::create_dir(self.staging.join("root/DEBIAN"))?;
        self.run("chmod", &["-R", "a=rX,u+w,a-s", "root"]).map(drop)
    }

    /// `fields` has the dependencies and the description.
    pub(super) fn build_deb(&self, package: &str, fields: &str) -> Result<String> {
        let architecture = if ARCH == "aarch64" { "arm64" } else { "amd64" };
        let (root, revision) = (self.staging.join("root"), self.revision);
        let usage = self.run("du", &["-sk", "--apparent-size", "root"])?;
        let kib = usage.split_whitespace().next().unwrap_or_default();
        let control = format!(
            "Package: {package}
Version: {VERSION}-{revision}
Architecture: {architecture}
Maintainer: The Custos project
Section: admin
Priority: optional
Installed-Size: {kib}
{fields}"
        );
        write_file(&root.join("DEBIAN/control"), control)?;
        write_file(&root.join("DEBIAN/md5sums"), checksums("md5sum", &root, "usr")?)?;
        let name = format!("{package}_{VERSION}-{revision}_{architecture}.deb");
        self.run("dpkg-deb", &["--root-owner-group", "-Zgzip", "-z6", "--build", "root", &name])?;
        Ok(name)
    }

    /// `sections` has the dependencies, the description, the scripts and the files.
    pub(super) fn build_rpm(&self, package: &str, sections: &str) -> Result<String> {
        let revision = self.revision;
        let name = format!("{package}-{VERSION}-{revision}.{ARCH}.rpm");
        // Digest 8 is SHA-256, without which a system in FIPS mode rejects the package.
        let spec = format!(
            "%define _binary_filedigest_algorithm 8
%define _binary_payload w6.gzdio
%define _build_id_links none
%define __os_install_post %{{nil}}
%define debug_package %{{nil}}
Name: {package}
Version: {VERSION}
Release: {revision}
AutoReqProv: no
{sections}
%install
mkdir -p '%{{buildroot}}'
cp -al '%{{_topdir}}/root/usr' '%{{buildroot}}'
"
        );
        write_file(&self.staging.join("custos.spec"), spec)?;
        let top = format!("--define=_topdir {}", self.staging.display());
        let host = "--define=_buildhost localhost";
        self.run("rpmbuild", &["-bb", "--quiet", "--nodeps", &top, host, "custos.spec"])?;
        fs::rename(self.staging.join("RPMS").join(ARCH).join(&name), self.staging.join(&name))?;
        Ok(name)
    }

    pub(super) fn build_archive(&self, folder: &str) -> Result<String> {
        let name = format!("{folder}.tar.gz");
        let attributes = ["--sort=name", "--owner=root:0", "--group=root:0", "--mode=a+rX,go-w"];
        self.run("tar", &[&attributes[..], &["-czf", &name, folder]].concat())?;
        Ok(name)
    }

    fn run(&self, program: &str, arguments: &[&str]) -> Result<String> {
        process::stdout_of(Command::new(program).args(arguments).current_dir(self.staging))
    }
}
