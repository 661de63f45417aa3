//! Finds the stored spellings of a reference in the sorted keys, without an index of its own (ADR 41).

use std::{collections::BTreeSet, iter::successors};

use custos_core::reference::{INVISIBLE, fold, variants};

use crate::{KvRead, stored::scan_from};

/// Returns the texts that are alike `text`, in keys of the form `prefix ‖ text ‖ 0x00 ‖ …`.
pub(in crate::stored) fn find(kv: &impl KvRead, prefix: &[u8], text: &str) -> Vec<String> {
    walk(kv, prefix, text, None)
}

/// Like [`find`], for keys of the form `prefix ‖ length of text (u16) ‖ text ‖ …`.
pub(in crate::stored) fn find_with_length(
    kv: &impl KvRead,
    prefix: &[u8],
    text: &str,
) -> Vec<String> {
    let of_length = |length: u16| [prefix, &length.to_be_bytes()].concat();
    let stored_from = |least: u16| {
        let (key, _) = scan_from(kv, prefix, &of_length(least), 1).pop()?;
        key[prefix.len()..].first_chunk().copied().map(u16::from_be_bytes)
    };
    let lengths = successors(stored_from(0), |it| stored_from(it.checked_add(1)?));
    lengths.flat_map(|it| walk(kv, &of_length(it), text, Some(it.into()))).collect()
}

/// Finds the texts after `prefix` that have `length` bytes, or else end with 0x00.
///
/// It extends a beginning by each variant of the next character, as long as some key starts with it.
/// The number of reads therefore depends on the length of the text, not on the number of keys.
fn walk(kv: &impl KvRead, prefix: &[u8], text: &str, length: Option<usize>) -> Vec<String> {
    let wanted: Vec<_> = fold(text).chars().chain(['\0']).collect();
    // Each beginning has the number of wanted characters that it matches.
    let mut beginnings = BTreeSet::from([(String::new(), 0)]);
    let (mut found, mut next_key) = (Vec::new(), Vec::new());
    while let Some((mut beginning, matched)) = beginnings.pop_first() {
        let start = [prefix, beginning.as_bytes()].concat();
        // Beginnings come in order, so one read answers for all of them up to the key that it finds.
        if next_key < start {
            let Some((key, _)) = scan_from(kv, prefix, &start, 1).pop() else { break };
            next_key = key;
        }
        // Each invisible character leads to the next, so that most keys cost only the first.
        if let Some((at, last)) = beginning.char_indices().next_back()
            && next_key.starts_with(&start[..prefix.len() + at])
            && let Some((_, later)) = INVISIBLE.split_once(last)
        {
            beginnings.extend(
                later.chars().next().map(|it| (format!("{}{it}", &beginning[..at]), matched)),
            );
        }
        if !next_key.starts_with(&start) {
            continue;
        }
        let Some(&next) = wanted.get(matched) else {
            beginning.pop();
            found.push(beginning);
            continue;
        };
        let is_whole = matched + 1 == wanted.len();
        if length.is_some_and(|it| it <= beginning.len()) {
            found.extend(is_whole.then_some(beginning));
            continue;
        }
        beginnings.extend(INVISIBLE.chars().next().map(|it| (format!("{beginning}{it}"), matched)));
        let space = (matched == 0 || is_whole).then_some((' ', matched));
        let next = (length.is_none() || !is_whole).then_some((next, matched + 1));
        for (c, matched) in space.into_iter().chain(next) {
            beginnings
                .extend(variants(c).into_iter().map(|it| (format!("{beginning}{it}"), matched)));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use custos_core::reference::is_alike;
    use proptest::{collection::btree_set, prelude::*};

    use super::*;
    use crate::MemoryKv;

    const TEXT: &str = "[aAａ1１(〔罚 \u{3000}\u{430}\u{ad}\u{200b}\u{ffa0}]{0,4}";

    fn stored(texts: impl IntoIterator<Item = String>) -> MemoryKv {
        texts.into_iter().map(|it| (format!("p{it}\0rest").into_bytes(), Vec::new())).collect()
    }

    proptest! {
        #[test]
        fn it_finds_what_a_comparison_with_every_key_finds(texts in btree_set(TEXT, 0..100), text in TEXT) {
            let expected: Vec<_> = texts.iter().filter(|it| is_alike(it, &text)).cloned().collect();
            // What follows the text must not be taken for a part of it.
            let key = |it: &String| [&b"p"[..], &it.len().to_be_bytes()[6..], it.as_bytes(), b"a "].concat();
            let with_lengths: MemoryKv = texts.iter().map(|it| (key(it), Vec::new())).collect();
            let mut found = find_with_length(&with_lengths, b"p", &text);
            found.sort();
            prop_assert_eq!(&found, &expected);
            prop_assert_eq!(find(&stored(texts), b"p", &text), expected);
        }
    }

    struct Counting(MemoryKv, Cell<usize>);

    impl KvRead for Counting {
        fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
            KvRead::get(&self.0, key)
        }

        fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
            self.1.set(self.1.get() + limit);
            self.0.scan(start, end, limit)
        }
    }

    #[test]
    fn i10_few_of_many_keys_are_read() {
        let kv = Counting(stored((0..10_000).map(|it| format!("LH-2026-{it:04}"))), Cell::new(0));
        assert_eq!(find(&kv, b"p", "lh-2026-４７１１"), ["LH-2026-4711"]);
        assert!(kv.1.get() <= 12, "{:?}", kv.1);
    }
}
