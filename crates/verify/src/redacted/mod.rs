//! The package of a redacted copy. The entry of its release binds the copy and its masks to a sealed
//! original, of which the package has only the size and the hashes.
//!
//! A redacted copy is no [`Item`](crate::report::Item), so nothing can mistake it for evidence.

mod masks;
mod statements;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

pub use self::masks::{Masks, Span, Withheld};
use crate::{
    Invalid, Result,
    bag::{Bag, Hashes},
    ensure,
    entry::{Content, Entry, LINE_BYTES_MAX, Private, action},
    note::{Checkpoint, VerifierKey},
    package, receipt,
    report::Stamp,
    text, within,
};

/// Path of the proofs of the seal and the release. Only the package of a redacted copy has it.
pub const RELEASE: &str = "data/release.txt";
/// The first line of that file.
pub const RELEASE_HEADER: &str = "custos release v1\n";
/// Path of the masks.
pub const MASKS: &str = "data/masks.json";
/// Largest file of masks: 4 MiB.
pub const MASKS_BYTES_MAX: usize = 4 << 20;
/// Path of the copy up to its extension.
pub const COPY_STEM: &str = "data/redacted-copy.";

/// A redacted copy whose release is proven.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RedactedCopy {
    /// Its ID as a derived file.
    pub id: String,
    /// Its path in the package.
    pub path: String,
    /// Its size and hashes.
    pub hashes: Hashes,
    /// What it withholds.
    pub masks: Masks,
    /// The evidence ID of the original.
    pub original_id: String,
    /// The size and the hashes of the original.
    pub original: Hashes,
    /// The entry that seals the original.
    pub seal: Event,
    /// The entry that releases the copy.
    pub release: Event,
    /// The ID of the redaction.
    pub redaction: String,
    /// Those who have placed the masks.
    pub editors: Vec<String>,
    /// Name and role of the second person.
    pub released_by: String,
    /// The outside person for whom it was released.
    pub recipient: Option<String>,
    /// The program that has made it.
    pub software: String,
    /// The settings of that program.
    pub settings: Option<String>,
}

/// An entry, and the outsiders who confirm it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event {
    /// Position in the log.
    pub index: u64,
    /// The ledger's time as RFC 3339 text, or its correction if the entry has one.
    pub time: String,
    /// The earliest one that covers the entry.
    pub time_stamp: Option<Stamp>,
    /// The trusted witnesses that have seen it, and the size of the log that they saw.
    pub witnesses: Vec<(VerifierKey, u64)>,
}

impl Event {
    fn new(index: u64, time: String) -> Self {
        Self { index, time, time_stamp: None, witnesses: Vec::new() }
    }
}

/// Verifies the three files of a redacted copy, and calls `visit` with the seal and the release.
pub(crate) fn verify(
    bag: &mut Bag<'_>,
    checkpoint: &Checkpoint,
    visit: &mut dyn FnMut(&str, &Entry),
) -> Result<RedactedCopy> {
    let proofs = bag.read_text(RELEASE, 3 * LINE_BYTES_MAX)?;
    let (content, seal, release) = within(RELEASE, || entries(&proofs, checkpoint))?;
    let original = within(RELEASE, || receipt::sealed_item(seal.clone(), content))?;
    let place = format!("{RELEASE}: entry {}", release.leaf.index);
    let private = within(&place, || check_release(&release, &seal, &content))?;
    let value = |name, start| within(&place, || single(private, name, start));
    let hash = |start| within(&place, || text::hex_hash(single(private, "tag", start)?));

    let size = within(&place, || text::number(single(private, "bytes", "")?))?;
    let hashes = Hashes { size, blake3: hash("blake3:")?, sha256: hash("sha256:")? };
    let is_copy = |it: &&String| it.strip_prefix(COPY_STEM).is_some_and(package::is_extension);
    let path = bag.unused.keys().find(is_copy).cloned().unwrap_or(format!("{COPY_STEM}*"));
    ensure(bag.take(&path)? == hashes, format_args!("{path}: is not the copy that was released"))?;
    let masks = bag.read(MASKS, MASKS_BYTES_MAX)?;
    ensure(
        Sha256::digest(&masks)[..] == hash("masks:")?,
        format_args!("{MASKS}: has other masks or reasons than were released"),
    )?;

    let sealed_at = original.corrected_time_ms().unwrap_or(original.sealed_at_ms);
    let released_at = private.corrected_time().map(str::to_owned);
    let released_at = released_at.unwrap_or_else(|| text::format_time(release.leaf.time_ms));
    let copy = RedactedCopy {
        id: value("evidence", "")?.to_owned(),
        path,
        hashes,
        masks: within(MASKS, || Masks::parse(masks))?,
        original_id: original.evidence_id,
        original: Hashes { size: original.size, blake3: content.blake3, sha256: content.sha256 },
        seal: Event::new(seal.leaf.index, text::format_time(sealed_at)),
        release: Event::new(release.leaf.index, released_at),
        redaction: value("title", "")?.to_owned(),
        editors: values(private, "person", "").into_iter().map(str::to_owned).collect(),
        released_by: private.actor.clone(),
        recipient: private.parameter("recipient").map(str::to_owned),
        software: value("name", "")?.to_owned(),
        settings: private.parameter("profile").map(str::to_owned),
    };
    visit(&copy.original_id, &seal);
    visit(&copy.original_id, &release);
    Ok(copy)
}

/// Reads the file [`RELEASE`]: the hashes of the original, and the entries that stand for its seal and
/// for the release. It verifies only that the checkpoint has these entries.
///
/// # Errors
/// The first fault.
pub fn entries(proofs: &str, checkpoint: &Checkpoint) -> Result<(Content, Entry, Entry)> {
    let body = proofs.strip_prefix(RELEASE_HEADER).ok_or(Invalid::new("is not a release"))?;
    let [content, seal, release] = text::lines(body)?.take(4).collect::<Vec<_>>()[..] else {
        return Err(Invalid::new("does not have exactly a seal and a release"));
    };
    let entry = |line| Entry::verify(line, checkpoint);
    Ok((Content::parse(content)?, entry(seal)?, entry(release)?))
}

/// Checks that an entry releases a copy of the sealed content, and returns its private part.
fn check_release<'a>(release: &'a Entry, seal: &Entry, content: &Content) -> Result<&'a Private> {
    let Entry { leaf, private } = release;
    let private = private.as_ref().ok_or(Invalid::new("its private part is withheld"))?;
    ensure(
        (leaf.action, private.parameter("command")) == (action::RELATED, Some("release_redaction")),
        "is not the release of a redacted copy",
    )?;
    ensure(
        leaf.evidence_id == seal.leaf.evidence_id
            && leaf.index > seal.leaf.index
            && single(private, "source", "blake3:")? == HEXLOWER.encode(&content.blake3),
        "releases a copy of another original",
    )?;
    ensure(private.parameter("person").is_some(), "names no editor")?;
    Ok(private)
}

/// Returns what follows `start` in the values of a parameter.
fn values<'a>(private: &'a Private, name: &str, start: &str) -> Vec<&'a str> {
    let found = private.parameters.iter().filter(|(key, _)| key == name);
    found.filter_map(|(_, value)| value.strip_prefix(start)).collect()
}

fn single<'a>(private: &'a Private, name: &str, start: &str) -> Result<&'a str> {
    match values(private, name, start)[..] {
        [value] => Ok(value),
        _ => Err(Invalid(format!("does not have exactly one parameter `{name} {start}…`"))),
    }
}
