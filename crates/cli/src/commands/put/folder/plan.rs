//! Lists a folder, and gives each file the description from its line of the table.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use custos_core::{Timestamp, text};
use custos_exchange::{
    Times,
    archive::{self, Checksums, Entry, FileNames, Mapping},
    import::FILE_BYTES_MAX,
};
use custos_station::local::leftovers::is_leftover;
use jiff::tz::TimeZone;
use tokio::task::spawn_blocking;

use super::{
    journal,
    report::{Outcome, Verdict},
};
use crate::{
    args::PutArgs,
    commands::put::given_fields,
    descriptor::{DescriptorFields, readable_path},
    error::{CliError, Result},
    input_file,
    output::Console,
};

/// A file of the folder, a line of the table, or both.
pub(super) struct Item {
    /// The path below the folder, or the name in the table if no file has it.
    pub(super) name: String,
    pub(super) line: Option<u64>,
    /// The upload, or why there is none.
    pub(super) plan: Result<Described, Verdict>,
}

pub(super) struct Described {
    pub(super) path: PathBuf,
    pub(super) fields: DescriptorFields,
    pub(super) checksums: Checksums,
}

/// Anything in the folder, except for a directory that could be listed.
struct Found {
    path: PathBuf,
    name: String,
    /// Why it cannot be uploaded.
    obstacle: Option<(Outcome, String)>,
}

pub(super) async fn make(
    args: &PutArgs,
    folder: &Path,
    report: Option<&Path>,
    console: &Console,
) -> Result<Vec<Item>> {
    let given = given_fields(args, usize::MAX)?;
    let entries = args.folder.table.as_ref().map(|it| read_table(args, it, console)).transpose()?;
    let unreadable = |error: io::Error| input_file::invalid(folder, error.to_string());
    let root = folder.canonicalize().map_err(unreadable)?;
    // On another thread, so that Ctrl-C works while a slow share is listed.
    let listing = spawn_blocking({
        let root = root.clone();
        move || list(&root)
    });
    let found = listing.await.expect("listing does not panic").map_err(unreadable)?;
    if found.is_empty() {
        return Err(input_file::invalid(folder, "is a directory without files".to_owned()));
    }
    let journal = report.map(journal::path_beside);
    let own =
        [args.folder.table.as_deref(), args.descriptor.as_deref(), report, journal.as_deref()];
    let planner = Planner {
        given,
        own: own.into_iter().filter_map(|it| it?.canonicalize().ok()).collect(),
        receipts: args.receipt.as_ref().and_then(|it| it.canonicalize().ok()),
    };
    let Some(entries) = entries else {
        return Ok(found.iter().map(|it| planner.without_line(it, None)).collect());
    };
    let root_name = readable_path(root.file_name().unwrap_or_default().as_ref());
    let (lines_of_files, strays) = match_lines(&root_name, &found, &entries);
    let is_invalid = |it: &Item| it.plan.as_ref().is_err_and(|it| it.outcome == Outcome::Invalid);
    let unlisted = match (args.folder.unlisted, strays.iter().any(is_invalid)) {
        (false, _) => Some("is not in the table; add a line, or use --unlisted"),
        (true, true) => Some("may be the file of an invalid line; correct those lines first"),
        (true, false) => None,
    };
    let mut items = Vec::new();
    for (file, lines) in found.iter().zip(lines_of_files) {
        items.extend(lines.is_empty().then(|| planner.without_line(file, unlisted)));
        items.extend(planner.with_lines(file, &lines));
    }
    items.extend(strays);
    Ok(items)
}

fn read_table(args: &PutArgs, path: &Path, console: &Console) -> Result<Vec<Entry>> {
    let args = &args.folder;
    let mapping = Mapping::new(&args.columns);
    let mapping = mapping.map_err(|reason| CliError::Argument { argument: "--column", reason })?;
    let zone = args.time_zone.clone().unwrap_or_else(TimeZone::system);
    let times = Times { zone, format: args.time_format.clone() };
    let bytes = input_file::read_bytes(path, FILE_BYTES_MAX, "; divide the table and the folder")?;
    let now = Timestamp::from_millis(jiff::Timestamp::now().as_millisecond());
    let inventory = archive::read(&bytes, args.sheet.as_deref(), &mapping, &times, now);
    let inventory = inventory.map_err(|error| input_file::invalid(path, error.to_string()))?;
    inventory.warnings.iter().for_each(|it| console.warn(&format!("{}: {it}", path.display())));
    let has_times = inventory.entries.iter().any(|it| it.fields.contains_key("captured_at"));
    if has_times && args.time_zone.is_none() {
        let zone = times.zone.iana_name().unwrap_or("the zone of this machine");
        console.progress().note(&format!("times without an offset are in {zone}; see --time-zone"));
    }
    Ok(inventory.entries)
}

fn list(root: &Path) -> io::Result<Vec<Found>> {
    let children = |folder: &Path| -> io::Result<Vec<_>> {
        fs::read_dir(folder)?.map(|it| it.and_then(|it| Ok((it.path(), it.file_type()?)))).collect()
    };
    let (mut found, mut pending) = (Vec::new(), children(root)?);
    while let Some((path, kind)) = pending.pop() {
        let obstacle = if kind.is_dir() {
            let Err(error) = children(&path).map(|it| pending.extend(it)) else { continue };
            Some((Outcome::Failed, format!("is a directory that cannot be read: {error}")))
        } else if kind.is_symlink() {
            Some((Outcome::Skipped, "is a symbolic link, which is not followed".to_owned()))
        } else {
            (!kind.is_file()).then(|| (Outcome::Skipped, "is not a regular file".to_owned()))
        };
        let name = readable_path(path.strip_prefix(root).expect("found below it"));
        found.push(Found { path, name, obstacle });
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(found)
}

/// Returns the lines of each file, and an item for each line without exactly one file.
fn match_lines<'e>(
    folder: &str,
    found: &[Found],
    entries: &'e [Entry],
) -> (Vec<Vec<&'e Entry>>, Vec<Item>) {
    let names = FileNames::new(folder, found.iter().map(|it| &*it.name));
    let (mut lines_of_files, mut strays) = (vec![Vec::new(); found.len()], Vec::new());
    for entry in entries {
        let verdict = match names.find(&entry.file) {
            [only] => {
                lines_of_files[*only].push(entry);
                continue;
            }
            [] if entry.file.is_empty() => Verdict::new(Outcome::Invalid, entry.faults.join("; ")),
            [] => Verdict::new(Outcome::Missing, "is not in the folder"),
            all @ [one, other, ..] => {
                let count = text::grouped(all.len() as u64);
                let (one, other) = (&found[*one].name, &found[*other].name);
                let reason =
                    format!("fits {count} files, such as {one} and {other}; give its path");
                Verdict::new(Outcome::Invalid, reason)
            }
        };
        strays.push(Item { name: entry.file.clone(), line: Some(entry.line), plan: Err(verdict) });
    }
    (lines_of_files, strays)
}

struct Planner {
    /// From the options. The table takes precedence.
    given: DescriptorFields,
    /// The files that this command reads or writes.
    own: Vec<PathBuf>,
    receipts: Option<PathBuf>,
}

impl Planner {
    /// `unlisted` is the reason if a file needs a line.
    fn without_line(&self, file: &Found, unlisted: Option<&str>) -> Item {
        let is_receipt =
            file.name.ends_with(".receipt") && file.path.parent() == self.receipts.as_deref();
        let plan = if self.own.contains(&file.path) || is_receipt {
            Err(Verdict::new(Outcome::Skipped, "is read or written by this command"))
        } else if file.name.split('/').any(is_leftover) {
            Err(Verdict::new(
                Outcome::Skipped,
                "is hidden or temporary, or belongs to the operating system",
            ))
        } else if let Some((outcome, reason)) = &file.obstacle {
            Err(Verdict::new(*outcome, reason))
        } else if let Some(reason) = unlisted {
            Err(Verdict::new(Outcome::Unlisted, reason))
        } else {
            self.describe(file, &Entry::default())
        };
        Item { name: file.name.clone(), line: None, plan }
    }

    fn with_lines(&self, file: &Found, lines: &[&Entry]) -> Vec<Item> {
        let Some(first) = lines.first() else { return Vec::new() };
        let other = lines.iter().find(|it| {
            (&it.fields, &it.checksums, &it.faults)
                != (&first.fields, &first.checksums, &first.faults)
        });
        let plan = |entry: &Entry| {
            let (outcome, reason) = if !entry.faults.is_empty() {
                (Outcome::Invalid, entry.faults.join("; "))
            } else if let Some(other) = other {
                (
                    Outcome::Invalid,
                    format!("lines {} and {} describe it differently", first.line, other.line),
                )
            } else if entry.line != first.line {
                (Outcome::Skipped, format!("repeats line {}", first.line))
            } else if let Some((_, reason)) = &file.obstacle {
                (Outcome::Failed, reason.clone())
            } else {
                return self.describe(file, entry);
            };
            Err(Verdict::new(outcome, reason))
        };
        let item =
            |it: &&Entry| Item { name: file.name.clone(), line: Some(it.line), plan: plan(it) };
        lines.iter().map(item).collect()
    }

    fn describe(&self, file: &Found, entry: &Entry) -> Result<Described, Verdict> {
        let fields = self.given.clone().with(&entry.fields);
        let check = || -> Result<()> {
            let descriptor = fields.as_first_released(&file.path)?;
            descriptor.check()?;
            Ok(fields.details()?.check(&descriptor)?)
        };
        check().map_err(|error| Verdict::new(Outcome::Invalid, error.to_string()))?;
        Ok(Described { path: file.path.clone(), fields, checksums: entry.checksums.clone() })
    }
}
