//! The history of one evidence item: each entry is in the log, and none is missing.

use std::io::{BufRead, BufReader, Read};

use crate::{
    Invalid, Result,
    bag::Bag,
    changes::Changes,
    ensure,
    entry::{Content, Entry, HISTORY_ENTRIES_MAX, HistoryDigest, LINE_BYTES_MAX, Leaf, action},
    note::Checkpoint,
    package::HISTORY_HEADER,
    receipt,
    report::{History, Item},
    text, within,
};

/// Verifies the history and the notes of evidence `id`, and calls `visit` with each entry. Also
/// returns the hash of the layout if the copy is a clip.
pub(crate) fn verify(
    bag: &mut Bag<'_>,
    id: &str,
    checkpoint: &Checkpoint,
    visit: &mut dyn FnMut(&str, &Entry) -> Result<()>,
) -> Result<(Item, Option<String>)> {
    let path = format!("data/{id}/history.txt");
    bag.take(&path)?;
    within(&path, || {
        let mut file = BufReader::new(bag.files.open(&path).map_err(Invalid::new)?);
        let header = next_line(&mut file)?.unwrap_or_default();
        ensure(header == HISTORY_HEADER.trim_end(), "is not a history")?;
        let content = Content::parse(&next_line(&mut file)?.unwrap_or_default())?;
        let is_own = |leaf: &Leaf| leaf.evidence_id.is_some_and(|it| text::format_id(&it) == id);

        let (mut item, mut last) = (None, None::<Leaf>);
        let (mut earlier, mut digest, mut withheld) = (0, HistoryDigest::default(), 0);
        let (mut changes, mut recovery, mut is_recovered) = (Changes::default(), None, false);
        let (mut read_back, mut layout) = (None, None);
        while let Some(line) = next_line(&mut file)? {
            let entry = Entry::verify(&line, checkpoint)?;
            let Entry { leaf, private } = &entry;
            if let Some(before) = last.replace(leaf.clone()) {
                let index = leaf.index;
                ensure(before.index < index, format_args!("entry {index} is out of order"))?;
                digest.push(before.index);
                earlier += 1;
                ensure(earlier <= HISTORY_ENTRIES_MAX as u64, "has too many entries")?;
            }
            layout = private.as_ref().and_then(|it| it.parameter("clip-layout")).map(str::to_owned);
            withheld += u64::from(private.is_none());
            match (leaf.action, private) {
                (action::SEALED, _) if is_own(leaf) => {
                    ensure(item.is_none(), "seals the evidence twice")?;
                    let lacking = Invalid::new("lacks the private part of the seal");
                    changes = Changes::since(private.as_ref().ok_or(lacking)?);
                    is_recovered = recovery.is_some_and(|index| index + 1 == leaf.index);
                    item = Some(receipt::sealed_item(entry.clone(), content)?);
                }
                (action::NOTED, Some(private)) if is_own(leaf) => {
                    let note = format!("data/{id}/notes/{}.txt", leaf.index);
                    let is_genuine = Some(bag.take(&note)?.sha256) == private.note_hash;
                    ensure(is_genuine, format_args!("{note} is not the note that was added"))?;
                }
                (action::READ_BACK, _) if is_own(leaf) => read_back = Some(leaf.read_back_chunks),
                (action::CLUSTER_CHANGED, _) if is_own(leaf) => recovery = Some(leaf.index),
                _ if is_own(leaf) && item.is_some() => changes.add(&entry),
                _ => {}
            }
            visit(id, &entry)?;
        }

        let is_copy = |leaf: &Leaf| matches!(leaf.action, action::COPIED | action::TAKEN_OUT);
        let copy = last.filter(|leaf| is_own(leaf) && is_copy(leaf));
        let Some(Leaf { index, time_ms, history: Some(committed), .. }) = copy else {
            return Err(Invalid::new("does not end with a copy of this evidence"));
        };
        ensure(
            committed == (earlier, digest.finish()),
            format_args!(
                "is not the complete history: entry {index} commits to {} earlier entries, and \
                 these {earlier} are others",
                committed.0
            ),
        )?;
        let (entries, last_index, until_ms) = (earlier + 1, index, time_ms);
        let is_unreadable = read_back == Some(0);
        let history = History {
            entries,
            withheld,
            changes: changes.count,
            is_recovered,
            is_unreadable,
            last_index,
            until_ms,
        };
        let item = item.ok_or(Invalid::new("has no entry that seals this evidence"))?;
        let read_back_chunks = read_back.unwrap_or(0);
        Ok((Item { history: Some(history), read_back_chunks, ..item }, layout))
    })
}

/// Returns the next line without its line feed.
fn next_line(file: &mut impl BufRead) -> Result<Option<String>> {
    let mut line = String::new();
    if file.take(LINE_BYTES_MAX as u64).read_line(&mut line).map_err(Invalid::new)? == 0 {
        return Ok(None);
    }
    ensure(line.pop() == Some('\n'), "has a line that is incomplete or longer than 256 KiB")?;
    Ok(Some(line))
}
