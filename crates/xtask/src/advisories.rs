//! Compares `Cargo.lock` with the advisories of RustSec. It needs a network, so `verify` omits it.

use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{fs, io};

use anyhow::{Context, Result, bail, ensure};
use semver::{Version, VersionReq};
use toml::{Table, Value};

use crate::workspace::Workspace;
use crate::{console, process};

const DATABASE: &str = "https://github.com/RustSec/advisory-db";
const FETCH_LIMIT: Duration = Duration::from_secs(120);

/// Checks the locked packages. The only argument is another address or path of the database.
///
/// # Errors
/// A package has a vulnerability, or the database cannot be read.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    ensure!(arguments.len() <= 1, "`advisories` takes only the address or path of a database");
    let source = arguments.first().map_or(OsStr::new(DATABASE), OsString::as_os_str);
    let lock = fs::read_to_string(workspace.root.join("Cargo.lock"))?;
    let notices = check(&lock, source, &workspace.target().join("advisories"))?;
    notices.iter().for_each(|notice| console::say(notice));
    console::held("no locked package has a known vulnerability");
    Ok(())
}

/// Returns the advisories that are no vulnerabilities, such as those of unmaintained packages.
fn check(lock: &str, source: &OsStr, copy: &Path) -> Result<Vec<String>> {
    fetch(source, copy).with_context(|| {
        format!("nothing was checked: cannot reach the advisory database at {}", source.display())
    })?;
    let (mut notices, mut faults) = (Vec::new(), Vec::new());
    let lock: Table = lock.parse()?;
    for package in list(lock.get("package")).filter(|package| package.get("source").is_some()) {
        let (name, version) = (text(package, "name")?, text(package, "version")?.parse()?);
        let files = match fs::read_dir(copy.join("crates").join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            files => files?,
        };
        for file in files {
            let path = file?.path();
            let found = affecting(&fs::read_to_string(&path)?, &version)
                .with_context(|| format!("cannot read {}", path.display()))?;
            let Some(advisory) = found else { continue };
            let line = format!("{name} {version}: {}", text(&advisory, "id")?);
            match text(&advisory, "informational") {
                Ok(kind) => notices.push(format!("{line} ({kind})")),
                Err(_) => faults.push(line),
            }
        }
    }
    if !faults.is_empty() {
        bail!("packages with vulnerabilities:\n  {}", faults.join("\n  "));
    }
    Ok(notices)
}

/// An earlier copy is never used, because it would pass for a current one.
fn fetch(source: &OsStr, copy: &Path) -> Result<()> {
    if copy.exists() {
        fs::remove_dir_all(copy)?;
    }
    let mut git = Command::new("git");
    git.args(["clone", "--quiet", "--depth=1", "--"]).arg(source).arg(copy);
    process::stdout_within(FETCH_LIMIT, git.env("GIT_TERMINAL_PROMPT", "0"))?;
    ensure!(copy.join("crates").is_dir(), "that repository has no advisories");
    Ok(())
}

/// Returns the table `advisory` of a page, if it applies to the version.
fn affecting(page: &str, version: &Version) -> Result<Option<Value>> {
    let head = page.split("```").nth(1).and_then(|block| block.strip_prefix("toml"));
    let mut head: Table = head.context("it has no TOML block")?.parse()?;
    let ranges = ["patched", "unaffected"].map(|key| head.get("versions")?.get(key));
    for range in ranges.into_iter().flat_map(list) {
        if VersionReq::parse(range.as_str().context("a range is no text")?)?.matches(version) {
            return Ok(None);
        }
    }
    let advisory = head.remove("advisory").context("`advisory` is missing")?;
    Ok(Some(advisory).filter(|advisory| advisory.get("withdrawn").is_none()))
}

fn list(value: Option<&Value>) -> impl Iterator<Item = &Value> {
    value.and_then(Value::as_array).into_iter().flatten()
}

fn text<'a>(table: &'a Value, key: &str) -> Result<&'a str> {
    table.get(key).and_then(Value::as_str).with_context(|| format!("`{key}` is missing"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vulnerable_version_fails_and_so_does_an_unreachable_database() {
        let scratch =
            std::env::temp_dir().join(format!("custos-advisories-{}", std::process::id()));
        let (source, copy) = (scratch.join("source"), scratch.join("copy"));
        fs::create_dir_all(source.join("crates/a")).expect("created");
        for (id, rest) in [
            ("A-1", "[versions]\npatched = ['>= 1.2.0']\nunaffected = ['< 1.0.0']"),
            ("A-2", "informational = 'unmaintained'"),
            ("A-3", "withdrawn = '2026-01-01'"),
        ] {
            let page = format!("```toml\n[advisory]\nid = '{id}'\n{rest}\n```\n\n# Title\n");
            fs::write(source.join(format!("crates/a/{id}.md")), page).expect("written");
        }
        let commit = "-c user.name=a -c user.email=a@localhost commit --no-gpg-sign -qm a";
        for line in ["init -q", "add .", commit] {
            process::run(Command::new("git").args(line.split(' ')).current_dir(&source))
                .expect(line);
        }
        let checked = |version: &str| {
            let lock =
                format!("[[package]]\nname = 'a'\nversion = '{version}'\nsource = 'registry'");
            check(&lock, source.as_os_str(), &copy).map_err(|error| error.to_string())
        };
        for safe in ["0.9.0", "1.2.0"] {
            assert_eq!(checked(safe), Ok(vec![format!("a {safe}: A-2 (unmaintained)")]));
        }
        assert_eq!(checked("1.1.0"), Err("packages with vulnerabilities:\n  a 1.1.0: A-1".into()));
        fs::remove_dir_all(&source).expect("removed");
        assert!(checked("1.2.0").expect_err("no database").starts_with("nothing was checked"));
        fs::remove_dir_all(scratch).expect("removed");
    }
}
