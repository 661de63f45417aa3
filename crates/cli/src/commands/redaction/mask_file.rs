//! Reads masks from JSON lines, or from one JSON array.

use std::{collections::BTreeSet, path::Path};

use custos_core::redaction::Mask;
use serde_json::Deserializer;

use super::written_mask::WrittenMask;
use crate::{error::Result, input_file};

/// Enough for the most key frames, with indentation and in UTF-16.
const FILE_BYTES_MAX: u64 = 32 << 20;

pub(super) fn read(path: &Path) -> Result<Vec<Mask>> {
    let path = if path == Path::new("-") { Path::new("/dev/stdin") } else { path };
    parse(&input_file::read(path, FILE_BYTES_MAX)?).map_err(|it| input_file::invalid(path, it))
}

fn parse(text: &str) -> Result<Vec<Mask>, String> {
    let parsed = match text.trim_start().chars().next() {
        // A command that has failed leaves such a file.
        None => return Err("is empty; to remove all masks, write []".to_owned()),
        Some('[') => serde_json::from_str(text),
        Some('{') => Deserializer::from_str(text).into_iter::<WrittenMask>().collect(),
        Some(_) => return Err("is not JSON; save proposals with --json".to_owned()),
    };
    let written: Vec<WrittenMask> = parsed.map_err(|it| it.to_string())?;
    let mut masks = Vec::from_iter(written.into_iter().map(|it| it.0));
    let taken: BTreeSet<_> = masks.iter().map(|it| it.id.clone()).collect();
    let mut free = (1..).map(|it| format!("mask-{it}")).filter(|it| !taken.contains(it));
    for (number, mask) in (1..).zip(&mut masks) {
        if let Some((field, reason)) = mask.fault() {
            return Err(format!("mask {number}: {field} {reason}"));
        }
        if mask.id.is_empty() {
            mask.id = free.next().expect("there are more numbers than masks");
        }
    }
    Ok(masks)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MUTE: &str = r#"{"kind":"mute","reason":"minor"}"#;

    #[test]
    fn lines_and_arrays_give_the_same_masks_with_ids_of_their_own() {
        let named = r#"{"id":"mask-1","kind":"picture","reason":"privacy"}"#;
        let masks = parse(&format!("{MUTE}\r\n\r\n{named}")).expect("valid");
        assert_eq!([&masks[0].id, &masks[1].id], ["mask-2", "mask-1"]);
        assert_eq!(parse(&format!("\n[\n{MUTE},\n{named}\n]\n")), Ok(masks));
        assert!(parse("\n").is_err());
        assert!(parse("MASK  KIND").is_err_and(|it| it.contains("--json")));
    }

    #[test]
    fn a_mistake_is_named_with_its_place() {
        for (line, words) in [
            (r#"{"kind":"mute","reason":"minor","end":5}"#, ["`end`", "line 2"]),
            (r#"{"kind":"mute","reason":"ugly"}"#, ["privacy, minor", "line 2"]),
            (r#"{"kind":"area","reason":"minor"}"#, ["key_frames are required", "mask 2"]),
            (r#"{"kind":"mute","reason":"minor","start_ms":2,"end_ms":1}"#, ["end_ms", "mask 2"]),
            (r#"{"kind":"mute","reason":"minor","end_ms":"4"}"#, ["end_ms: ", "line 2"]),
            (r#"{"kind":"mute","reason":"minor","end_ms":1e30}"#, ["end_ms", "mask 2"]),
            (r#"{"key_frames":[{"width":-0.5}]}"#, ["key_frames[0].width: is -0.5", "line 2"]),
        ] {
            let error = parse(&format!("{MUTE}\n{line}")).expect_err("invalid");
            assert!(words.iter().all(|it| error.contains(it)), "{error}");
        }
    }
}
