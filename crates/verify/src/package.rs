//! Verifies a package: content, histories, checkpoints, cosignatures and time-stamps.
//!
//! The entry point is [`inspect`]. [`examine`] and [`verify`] call it, and return less.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result,
    bag::{Bag, Files},
    clip, ensure,
    entry::Entry,
    history,
    inventory::{Collector, Inventory},
    key_set::{KeySet, Trust},
    merkle,
    note::{Checkpoint, KeyType, NOTE_BYTES_MAX, Note, VerifierKey},
    receipt,
    redacted::{self, Event},
    report::{Item, Report, Stamp, Verified},
    text,
    time_stamp::{Authorities, NotVerified, TIME_STAMP_BYTES_MAX, TimeStamp},
    within,
};

/// The first line of a history.
pub const HISTORY_HEADER: &str = "custos history v1\n";
/// Path of the signed checkpoint.
pub const CHECKPOINT: &str = "data/checkpoint.txt";
/// Path of the list of key sets.
pub const KEY_SETS: &str = "data/key-sets.txt";
/// Most evidence items of a package.
pub const ITEMS_MAX: usize = 1000;
const EARLIER_MAX: usize = 2000;
const KEY_SETS_BYTES_MAX: usize = 4 << 20;

/// What the user trusts. None of it may come from the package.
pub struct Trusted {
    /// The content of the key file.
    pub keys: KeySet,
    /// Each of these witnesses must have seen the seal of each item, or the release of a redacted copy.
    pub witnesses: Vec<VerifierKey>,
    /// If present, one of them must have time-stamped the same entries.
    pub authorities: Option<Authorities>,
}

/// Works as [`examine`] does, with one type of error. New programs should call [`inspect`].
///
/// # Errors
/// Those of [`examine`]. A time-stamp that cannot be checked counts as invalid.
pub fn verify(
    files: &dyn Files,
    trusted: &Trusted,
    progress: &mut dyn FnMut(u64),
    visit: &mut dyn FnMut(&str, &Entry),
) -> Result<Report> {
    Ok(examine(files, trusted, progress, visit)?)
}

/// Returns only the [`Report`] of [`inspect`], which new programs should call instead.
///
/// # Errors
/// Those of [`inspect`], or the package has a redacted copy, which is no evidence.
pub fn examine(
    files: &dyn Files,
    trusted: &Trusted,
    progress: &mut dyn FnMut(u64),
    visit: &mut dyn FnMut(&str, &Entry),
) -> std::result::Result<Report, NotVerified> {
    let Verified { report, redacted_copy, .. } = inspect(files, trusted, progress, visit)?;
    ensure(redacted_copy.is_none(), "has a redacted copy, and no evidence")?;
    Ok(report)
}

/// Verifies a package of evidence, of a case or of a redacted copy. This is the entry point.
///
/// Calls `progress` with the number of further bytes that were hashed, and `visit` with the evidence
/// ID and each entry of its history.
///
/// # Errors
/// The first fault. [`NotVerified::Undecided`] means that a time-stamp cannot be checked, and that
/// everything else verifies.
pub fn inspect(
    files: &dyn Files,
    trusted: &Trusted,
    progress: &mut dyn FnMut(u64),
    visit: &mut dyn FnMut(&str, &Entry),
) -> std::result::Result<Verified, NotVerified> {
    let mut bag = Bag::open(files, progress)?;
    let key_sets = bag.read_text(KEY_SETS, KEY_SETS_BYTES_MAX)?;
    let trust = within(KEY_SETS, || Trust::new(trusted.keys.clone()).follow(&key_sets))?;
    let note = bag.read_text(CHECKPOINT, NOTE_BYTES_MAX)?;
    let (checkpoint, signatures) = within(CHECKPOINT, || trust.accept(&note))?;

    let ((mut items, case), mut redacted_copy) = match bag.unused.contains_key(redacted::RELEASE) {
        true => ((Vec::new(), None), Some(redacted::verify(&mut bag, &checkpoint, visit)?)),
        false => (check_items(&mut bag, &checkpoint, visit)?, None),
    };
    let mut undecided = None;
    for size in earlier_sizes(&bag)? {
        let earlier = check_earlier(&mut bag, size, &checkpoint, trusted)?;
        for item in &mut items {
            earlier.confirm(item.seal_index, &mut item.time_stamp, &mut item.witnesses);
        }
        for event in redacted_copy.iter_mut().flat_map(|it| [&mut it.seal, &mut it.release]) {
            earlier.confirm(event.index, &mut event.time_stamp, &mut event.witnesses);
        }
        undecided = undecided.or(earlier.undecided);
    }
    if let Some(path) = bag.unused.keys().next() {
        return Err(Invalid(format!("{path}: does not belong to a package")).into());
    }
    for item in &items {
        within(format_args!("evidence {}", item.evidence_id), || {
            check_required("seal", item.time_stamp, &item.witnesses, trusted)
        })?;
    }
    if let Some(Event { time_stamp, witnesses, .. }) = redacted_copy.as_ref().map(|it| &it.release)
    {
        within("the redacted copy", || check_required("release", *time_stamp, witnesses, trusted))?;
    }
    if let Some(reason) = undecided {
        return Err(NotVerified::Undecided(reason));
    }
    let report = Report { checkpoint, signatures, trust, package: Some(bag.manifest), items };
    Ok(Verified { report, case, redacted_copy })
}

fn check_items(
    bag: &mut Bag<'_>,
    checkpoint: &Checkpoint,
    visit: &mut dyn FnMut(&str, &Entry),
) -> Result<(Vec<Item>, Option<Inventory>)> {
    let (mut items, mut inventory) = (Vec::new(), Collector::default());
    let visit = &mut |id: &str, entry: &Entry| inventory.add(id, entry).map(|()| visit(id, entry));
    for (id, path) in content_files(bag)? {
        let (mut item, layout) = history::verify(bag, &id, checkpoint, visit)?;
        let found = bag.take(&path)?;
        match path.starts_with(&format!("data/{id}/clip.")) {
            true => item.clip = Some(clip::verify(bag, &path, &item, layout.as_deref())?),
            false => within(&path, || receipt::check_hashes(&item, &found))?,
        }
        items.push(item);
    }
    let case = inventory.finish(&items)?;
    Ok((items, case))
}

/// Returns whether a content file can have this extension.
#[must_use]
pub fn is_extension(text: &str) -> bool {
    (1..=8).contains(&text.len()) && text.bytes().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9'))
}

/// Returns the evidence ID and the path of each content file or clip.
fn content_files(bag: &Bag<'_>) -> Result<Vec<(String, String)>> {
    let content = |path: &String| {
        let (id, name) = path.strip_prefix("data/")?.split_once('/')?;
        let extension = name.strip_prefix("content.").or(name.strip_prefix("clip."))?;
        is_extension(extension).then(|| (id.to_owned(), path.clone()))
    };
    let found: Vec<_> = bag.unused.keys().filter_map(content).collect();
    ensure((1..=ITEMS_MAX).contains(&found.len()), "does not have 1 to 1,000 content files")?;
    let twice = found.windows(2).find(|pair| pair[0].0 == pair[1].0);
    twice.map_or(Ok(()), |it| {
        Err(Invalid(format!("{}: is a second content file or clip", it[1].1)))
    })?;
    Ok(found)
}

fn earlier_sizes(bag: &Bag<'_>) -> Result<BTreeSet<u64>> {
    let size = |path: &String| {
        text::number(path.strip_prefix("data/earlier/")?.strip_suffix(".checkpoint")?).ok()
    };
    let sizes: BTreeSet<_> = bag.unused.keys().filter_map(size).collect();
    ensure(sizes.len() <= EARLIER_MAX, "has more than 2,000 earlier checkpoints")?;
    Ok(sizes)
}

/// An earlier checkpoint that the log continues.
struct Earlier {
    size: u64,
    stamp: Option<Stamp>,
    /// Why its time-stamp cannot be checked.
    undecided: Option<String>,
    /// The trusted ones that have signed it.
    witnesses: Vec<VerifierKey>,
}

impl Earlier {
    /// Adds its time-stamp and its witnesses to those of an entry, if it covers that.
    fn confirm(&self, index: u64, stamp: &mut Option<Stamp>, seen: &mut Vec<(VerifierKey, u64)>) {
        if index < self.size {
            *stamp = stamp.take().into_iter().chain(self.stamp).min_by_key(|it| it.time_ms);
            seen.retain(|(key, _)| !self.witnesses.contains(key));
            seen.extend(self.witnesses.iter().map(|key| (key.clone(), self.size)));
        }
    }
}

fn check_earlier(
    bag: &mut Bag<'_>,
    size: u64,
    current: &Checkpoint,
    trusted: &Trusted,
) -> Result<Earlier> {
    let [note_path, proof_path, stamp_path] =
        ["checkpoint", "consistency", "tsr"].map(|it| format!("data/earlier/{size}.{it}"));
    let file = bag.read_text(&note_path, NOTE_BYTES_MAX)?;
    let note = within(&note_path, || Note::parse(&file))?;
    let earlier = within(&note_path, || Checkpoint::of(&note))?;
    ensure(earlier.size == size, format_args!("{note_path}: has another size"))?;
    let proof = bag.read_text(&proof_path, NOTE_BYTES_MAX)?;
    within(&proof_path, || {
        let path = text::path(proof.strip_suffix('\n').unwrap_or_default())?;
        merkle::verify_consistency(size, &earlier.root, current.size, &current.root, &path).map_err(
            |error| Invalid(format!("the log does not continue its earlier checkpoint: {error}")),
        )
    })?;

    let (mut stamp, mut undecided) = (None, None);
    if bag.unused.contains_key(&stamp_path) {
        let response = bag.read(&stamp_path, TIME_STAMP_BYTES_MAX)?;
        stamp = Some(within(&stamp_path, || {
            let parsed = TimeStamp::parse(&response, &Sha256::digest(&file).into())?;
            let verdict = trusted.authorities.as_ref().map(|it| parsed.examine(Some(it)));
            match &verdict {
                Some(Err(NotVerified::Invalid(fault))) => return Err(fault.clone()),
                Some(Err(reason)) => undecided = Some(format!("{stamp_path}: {reason}")),
                Some(Ok(())) | None => {}
            }
            Ok(Stamp { time_ms: parsed.time_ms, is_verified: verdict == Some(Ok(())) })
        })?);
    }
    // Under another origin, a witness would also sign another version of the log.
    let has_signed = |key: &&VerifierKey| {
        earlier.origin == current.origin
            && key.key_type == KeyType::Witness
            && note.is_signed_by(key)
    };
    let witnesses = trusted.witnesses.iter().filter(has_signed).cloned().collect();
    Ok(Earlier { size, stamp, undecided, witnesses })
}

fn check_required(
    entry: &str,
    stamp: Option<Stamp>,
    seen: &[(VerifierKey, u64)],
    trusted: &Trusted,
) -> Result<()> {
    for witness in &trusted.witnesses {
        ensure(
            seen.iter().any(|(key, _)| key == witness),
            format_args!("witness {} has signed no checkpoint with its {entry}", witness.name),
        )?;
    }
    let is_stamped = trusted.authorities.is_none() || stamp.is_some();
    ensure(is_stamped, format_args!("no checkpoint with its {entry} has a time-stamp"))
}
