//! Verifies a package: content, histories, checkpoints, cosignatures and time-stamps.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result,
    bag::{Bag, Files},
    clip, ensure,
    entry::Entry,
    history,
    inventory::Collector,
    key_set::{KeySet, Trust},
    merkle,
    note::{Checkpoint, KeyType, NOTE_BYTES_MAX, Note, VerifierKey},
    receipt,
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
    /// Each of these witnesses must have seen the seal of each item.
    pub witnesses: Vec<VerifierKey>,
    /// If present, one of them must have time-stamped the seal of each item.
    pub authorities: Option<Authorities>,
}

/// Verifies a package. Calls `progress` with the number of further bytes that were hashed, and
/// `visit` with the evidence ID and each entry of its history.
///
/// # Errors
/// The first fault, or a time-stamp that cannot be checked. [`examine`] tells these apart.
pub fn verify(
    files: &dyn Files,
    trusted: &Trusted,
    progress: &mut dyn FnMut(u64),
    visit: &mut dyn FnMut(&str, &Entry),
) -> Result<Report> {
    Ok(examine(files, trusted, progress, visit)?)
}

/// Works as [`verify`] does.
///
/// # Errors
/// The first fault. [`NotVerified::Undecided`] means that a time-stamp cannot be checked, and that
/// everything else verifies.
pub fn examine(
    files: &dyn Files,
    trusted: &Trusted,
    progress: &mut dyn FnMut(u64),
    visit: &mut dyn FnMut(&str, &Entry),
) -> std::result::Result<Report, NotVerified> {
    inspect(files, trusted, progress, visit).map(|it| it.report)
}

/// Works as [`examine`] does, and also returns what the package proves about a case.
///
/// # Errors
/// Those of [`examine`].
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

    let (mut items, mut inventory) = (Vec::new(), Collector::default());
    let visit = &mut |id: &str, entry: &Entry| inventory.add(id, entry).map(|()| visit(id, entry));
    for (id, path) in content_files(&bag)? {
        let (mut item, layout) = history::verify(&mut bag, &id, &checkpoint, visit)?;
        let found = bag.take(&path)?;
        match path.starts_with(&format!("data/{id}/clip.")) {
            true => item.clip = Some(clip::verify(&mut bag, &path, &item, layout.as_deref())?),
            false => within(&path, || receipt::check_hashes(&item, &found))?,
        }
        items.push(item);
    }
    let case = inventory.finish(&items)?;
    let mut undecided = None;
    for size in earlier_sizes(&bag)? {
        undecided = undecided.or(check_earlier(&mut bag, size, &checkpoint, trusted, &mut items)?);
    }
    if let Some(path) = bag.unused.keys().next() {
        return Err(Invalid(format!("{path}: does not belong to a package")).into());
    }
    for item in &items {
        within(format_args!("evidence {}", item.evidence_id), || check_required(item, trusted))?;
    }
    if let Some(reason) = undecided {
        return Err(NotVerified::Undecided(reason));
    }
    let report = Report { checkpoint, signatures, trust, package: Some(bag.manifest), items };
    Ok(Verified { report, case })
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

/// Verifies an earlier checkpoint, and notes its time-stamp and witnesses in the items that it
/// covers. If its time-stamp cannot be checked, returns the reason.
fn check_earlier(
    bag: &mut Bag<'_>,
    size: u64,
    current: &Checkpoint,
    trusted: &Trusted,
    items: &mut [Item],
) -> Result<Option<String>> {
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
    let witnesses: Vec<_> = trusted.witnesses.iter().filter(has_signed).collect();
    for item in items.iter_mut().filter(|item| item.seal_index < size) {
        item.time_stamp = item.time_stamp.into_iter().chain(stamp).min_by_key(|it| it.time_ms);
        item.witnesses.retain(|(key, _)| !witnesses.contains(&key));
        item.witnesses.extend(witnesses.iter().map(|key| ((*key).clone(), size)));
    }
    Ok(undecided)
}

fn check_required(item: &Item, trusted: &Trusted) -> Result<()> {
    for witness in &trusted.witnesses {
        ensure(
            item.witnesses.iter().any(|(key, _)| key == witness),
            format_args!("witness {} has signed no checkpoint with its seal", witness.name),
        )?;
    }
    let is_stamped = trusted.authorities.is_none() || item.time_stamp.is_some();
    ensure(is_stamped, "no checkpoint with its seal has a time-stamp")
}
