//! A clip: a generated header, and byte ranges that are proven to be in the sealed content.

use std::{
    fmt,
    io::{BufReader, Read},
    ops::Range,
};

use blake3::hazmat::{self, HasherExt, Mode};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result,
    bag::{self, Bag},
    ensure,
    merkle::Hash,
    report::Item,
    text, within,
};

/// Name of the layout beside the clip.
pub const LAYOUT: &str = "clip-layout.txt";
/// Name of the proof beside the clip.
pub const PROOF: &str = "clip-proof.bin";

const HEADER: &str = "custos clip v1";
const LAYOUT_BYTES_MAX: usize = 64 << 10;
const PROOF_BYTES_MAX: usize = 2 << 20;
const RANGES_MAX: usize = 256;
/// Bytes of a leaf of the BLAKE3 tree.
const LEAF: u64 = blake3::CHUNK_LEN as u64;

/// What a clip consists of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    /// Milliseconds from the start of the recording.
    pub time_ms: Range<u64>,
    /// Length of the generated header.
    pub header_bytes: u64,
    /// Its SHA-256.
    pub header_sha256: Hash,
    /// The bytes of the content that follow the header, in ascending order.
    pub ranges: Vec<Range<u64>>,
}

/// A piece of the content, in the order of the proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Piece {
    /// The proof has the chaining value of this subtree.
    Hash(Range<u64>),
    /// The proof has these bytes, which share a leaf with the clip.
    Proof(Range<u64>),
    /// The clip has these bytes.
    Clip(Range<u64>),
}

impl Layout {
    fn parse(file: &str, size: u64) -> Result<Self> {
        ensure(size < 1 << 63, "is that of content with an impossible size")?;
        let lines: Vec<_> = text::lines(file)?.collect();
        let [HEADER, time, header, ranges @ ..] = &lines[..] else {
            return Err(Invalid::new("is not the layout of a clip"));
        };
        let range = |name, line| {
            let [word, start, end] = text::fields(line)?;
            let range = text::number(start)?..text::number(end)?;
            ensure(word == name && !range.is_empty(), format_args!("has an invalid {name}"))?;
            Ok(range)
        };
        let [word, header_bytes, header_sha256] = text::fields(header)?;
        ensure(word == "header", "does not describe the header")?;
        ensure((1..=RANGES_MAX).contains(&ranges.len()), "does not have 1 to 256 ranges")?;
        let ranges: Vec<_> = ranges.iter().map(|it| range("range", it)).collect::<Result<_>>()?;
        let bounds = ranges.iter().flat_map(|it| [it.start, it.end]).chain([size]);
        ensure(bounds.is_sorted(), "has ranges that overlap or exceed the content")?;
        Ok(Self {
            time_ms: range("time", time)?,
            header_bytes: text::number(header_bytes)?,
            header_sha256: text::hex_hash(header_sha256)?,
            ranges,
        })
    }

    /// Returns the hash that the custody log has.
    #[must_use]
    pub fn sha256(&self) -> Hash {
        Sha256::digest(self.to_string()).into()
    }

    /// Returns the number of bytes from the sealed content.
    #[must_use]
    pub fn sealed_bytes(&self) -> u64 {
        self.ranges.iter().map(|it| it.end - it.start).sum()
    }

    /// Returns the pieces of content with `size` bytes. A prover writes the proof from them.
    #[must_use]
    pub fn pieces(&self, size: u64) -> Vec<Piece> {
        self.split(0..size).unwrap_or_else(|halves| self.pieces_of(halves))
    }

    fn pieces_of(&self, halves: [Range<u64>; 2]) -> Vec<Piece> {
        halves.map(|it| self.split(it).unwrap_or_else(|halves| self.pieces_of(halves))).concat()
    }

    /// Returns the pieces of a subtree, or its halves if it must be divided.
    fn split(&self, node: Range<u64>) -> std::result::Result<Vec<Piece>, [Range<u64>; 2]> {
        let within = |it: &Range<u64>| it.start.max(node.start)..it.end.min(node.end);
        let parts: Vec<_> = self.ranges.iter().map(within).filter(|it| !it.is_empty()).collect();
        match parts.first() {
            None => return Ok(vec![Piece::Hash(node)]),
            Some(part) if *part != node && node.end - node.start > LEAF => {
                let middle = node.start + hazmat::left_subtree_len(node.end - node.start);
                return Err([node.start..middle, middle..node.end]);
            }
            Some(_) => {}
        }
        let (mut pieces, mut at) = (Vec::new(), node.start);
        for part in parts {
            pieces.extend((at < part.start).then_some(Piece::Proof(at..part.start)));
            at = part.end;
            pieces.push(Piece::Clip(part));
        }
        pieces.extend((at < node.end).then_some(Piece::Proof(at..node.end)));
        Ok(pieces)
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEADER}\ntime {} {}", self.time_ms.start, self.time_ms.end)?;
        writeln!(f, "header {} {}", self.header_bytes, HEXLOWER.encode(&self.header_sha256))?;
        self.ranges.iter().try_for_each(|it| writeln!(f, "range {} {}", it.start, it.end))
    }
}

/// Verifies the clip at `path`. `recorded` is the hash of the layout in the entry of the copy.
pub(crate) fn verify(
    bag: &mut Bag<'_>,
    path: &str,
    item: &Item,
    recorded: Option<&str>,
) -> Result<Layout> {
    let beside = |name| format!("data/{}/{name}", item.evidence_id);
    let file = bag.read_text(&beside(LAYOUT), LAYOUT_BYTES_MAX)?;
    let layout = within(beside(LAYOUT), || {
        let is_recorded = recorded == Some(&HEXLOWER.encode(&Sha256::digest(&file)));
        ensure(is_recorded, "is not the clip that the last entry of the history records")?;
        Layout::parse(&file, item.size)
    })?;
    let proof = bag.read(&beside(PROOF), PROOF_BYTES_MAX)?;
    within(path, || {
        let clip = BufReader::with_capacity(128 << 10, bag.files.open(path).map_err(Invalid::new)?);
        let root = root(&layout, item.size, clip, &proof)?;
        ensure(root == item.content.blake3, "is not a part of the content that was sealed")
    })?;
    Ok(layout)
}

/// Checks the header, and returns the BLAKE3 hash that follows from the rest and the proof.
fn root(layout: &Layout, size: u64, mut clip: impl Read, mut proof: &[u8]) -> Result<Hash> {
    let header = bag::hash_file((&mut clip).take(layout.header_bytes), |_| {})?;
    let is_recorded = (header.size, header.sha256) == (layout.header_bytes, layout.header_sha256);
    ensure(is_recorded, "has another header than was recorded")?;
    let root = node(layout, 0..size, true, &mut clip, &mut proof)?;
    let is_complete = proof.is_empty() && clip.read(&mut [0]).map_err(Invalid::new)? == 0;
    ensure(is_complete, "or its proof has bytes after the end")?;
    Ok(root)
}

fn node(
    layout: &Layout,
    range: Range<u64>,
    is_root: bool,
    clip: &mut dyn Read,
    proof: &mut &[u8],
) -> Result<Hash> {
    let short = || Invalid::new("or its proof is too short");
    let pieces = match layout.split(range.clone()) {
        Ok(pieces) => pieces,
        Err([left, right]) => {
            let left = node(layout, left, false, clip, proof)?;
            let right = node(layout, right, false, clip, proof)?;
            return Ok(match is_root {
                true => hazmat::merge_subtrees_root(&left, &right, Mode::Hash).into(),
                false => hazmat::merge_subtrees_non_root(&left, &right, Mode::Hash),
            });
        }
    };
    let mut hasher = blake3::Hasher::new();
    hasher.set_input_offset(range.start);
    for piece in pieces {
        let (source, part): (&mut dyn Read, _) = match piece {
            Piece::Hash(_) => return text::hash(proof.split_off(..32).ok_or_else(short)?),
            Piece::Proof(part) => (proof, part),
            Piece::Clip(part) => (clip, part),
        };
        hasher.update_reader(source.take(part.end - part.start)).map_err(Invalid::new)?;
        if range.start + hasher.count() != part.end {
            return Err(short());
        }
    }
    Ok(if is_root { hasher.finalize().into() } else { hasher.finalize_non_root() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i7_any_ranges_lead_to_the_hash_of_the_whole_and_no_changed_byte_does() {
        let random = &mut fastrand::Rng::with_seed(1);
        for size in [1, 2, 1023, 1024, 1025, 2048, 3000, 70_000].repeat(30) {
            let content: Vec<u8> = (0..size).map(|_| random.u8(..)).collect();
            let mut bounds: Vec<_> =
                (0..random.usize(1..4) * 2).map(|_| random.u64(..=size)).collect();
            bounds.extend(random.bool().then_some([0, size]).into_iter().flatten());
            bounds.sort_unstable();
            let ranges = bounds.chunks(2).map(|it| it[0]..it[1]).filter(|it| !it.is_empty());
            let layout = Layout {
                time_ms: 0..1,
                header_bytes: 4,
                header_sha256: Sha256::digest("head").into(),
                ranges: ranges.collect(),
            };
            if layout.ranges.is_empty() {
                continue;
            }
            assert_eq!(Layout::parse(&layout.to_string(), size).as_ref(), Ok(&layout));
            let bytes = |it: &Range<u64>| &content[it.start as usize..it.end as usize];
            let (mut clip, mut proof) = (b"head".to_vec(), Vec::new());
            for piece in layout.pieces(size) {
                match piece {
                    Piece::Clip(it) => clip.extend(bytes(&it)),
                    Piece::Proof(it) => proof.extend(bytes(&it)),
                    Piece::Hash(it) => {
                        let mut hasher = blake3::Hasher::new();
                        hasher.set_input_offset(it.start).update(bytes(&it));
                        proof.extend(hasher.finalize_non_root());
                    }
                }
            }
            let whole = Ok(blake3::hash(&content).into());
            assert_eq!(root(&layout, size, &clip[..], &proof), whole, "{layout}");
            let mut files = [clip, proof];
            let file = &mut files[random.usize(..2)];
            match random.u8(..3) {
                0 if !file.is_empty() => file.truncate(file.len() - 1),
                1 if !file.is_empty() => *random.choice(file.iter_mut()).expect("a byte") ^= 1,
                _ => file.push(0),
            }
            assert_ne!(root(&layout, size, &files[0][..], &files[1]), whole, "{layout}");
        }
    }
}
