//! Turns any bytes into input for the verifier. Most changes of a package end at a signature, so
//! this also plays a ledger that signs whatever it is given.

pub(crate) mod package;

use std::{fs, sync::LazyLock};

use custos_verify::{
    Result,
    entry::{Entry, HistoryDigest, Leaf, private_commitment},
    key_set::KeySet,
    merkle::{self, Levels},
    note::{Checkpoint, KeyType, SigningKey},
    package::{CHECKPOINT, KEY_SETS, Trusted},
    receipt,
    report::Report,
};
use data_encoding::{BASE64, HEXLOWER};
use sha2::{Digest, Sha256};

use self::package::{Package, golden, trusted};

/// Separates the pieces of an input.
const SEPARATOR: &[u8] = b"\xff\x00\xfe\x01";
/// First bytes of an input. Lower ones select a file of the golden package to replace.
const SIGNED_PACKAGE: u8 = 253;
const SIGNED_CLIP: u8 = 254;
const RECEIPT: u8 = 255;

static GOLDEN: LazyLock<(Package, Package, Trusted)> =
    LazyLock::new(|| (Package::golden(), Package::read("clip"), trusted()));

/// Returns valid inputs of each kind.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let (package, clip, _) = &*GOLDEN;
    let signed = |it| pieces_of(it).join(SEPARATOR);
    let others = [
        (SIGNED_PACKAGE, signed(package)),
        (SIGNED_CLIP, signed(clip)),
        (RECEIPT, fs::read(golden("receipt")).expect("read")),
    ];
    let files = (0..).zip(package.0.values().cloned());
    files.chain(others).map(|(kind, bytes)| [vec![kind], bytes].concat()).collect()
}

/// Returns whether the input verifies. Panics if that needs too much memory.
pub(crate) fn verify(input: &[u8]) -> bool {
    let ((package, clip, trusted), Some((kind, rest))) = (&*GOLDEN, input.split_first()) else {
        return false;
    };
    let result = match *kind {
        RECEIPT => receipt::verify(rest, &trusted.keys),
        SIGNED_CLIP => verify_signed(clip, &split(rest)),
        SIGNED_PACKAGE => verify_signed(package, &split(rest)),
        file => {
            let mut changed = package.clone();
            let path = package.0.keys().cycle().nth(file.into()).expect("has files");
            changed.0.insert(path.clone(), rest.to_vec());
            if !path.contains("manifest") {
                changed = changed.with_new_manifests();
            }
            changed.verify(trusted)
        }
    };
    result.is_ok_and(|report| {
        let item = &report.items[0];
        let cautions = item.cautions().iter().map(ToString::to_string).collect();
        let lines = [report.not_proven(), item.proven(), item.not_proven(), cautions].concat();
        !report.proven().is_empty() && !lines.is_empty()
    })
}

fn split(mut input: &[u8]) -> Vec<Vec<u8>> {
    let mut pieces = Vec::new();
    while let Some(at) = input.windows(SEPARATOR.len()).position(|it| it == SEPARATOR) {
        pieces.push(input[..at].to_vec());
        input = &input[at + SEPARATOR.len()..];
    }
    pieces.push(input.to_vec());
    pieces
}

/// Returns layout and proof of a clip, and then leaf and body of each entry.
pub(crate) fn pieces_of(package: &Package) -> Vec<Vec<u8>> {
    let file =
        |name| package.0.iter().find(|(path, _)| path.ends_with(name)).map(|it| it.1.clone());
    let history = String::from_utf8(file("history.txt").expect("has one")).expect("text");
    let entries = history.lines().skip(2).flat_map(|line| {
        let [leaf, private] = [1, 2]
            .map(|it| line.split(' ').nth(it).and_then(|it| BASE64.decode(it.as_bytes()).ok()));
        [leaf.expect("a leaf"), private.map_or(Vec::new(), |it| it[16..].to_vec())]
    });
    let clip = ["clip-layout.txt", "clip-proof.bin"].map(|it| file(it).unwrap_or_default());
    clip.into_iter().chain(entries).collect()
}

fn varint(mut value: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    [bytes, vec![value as u8]].concat()
}

/// Encodes a protobuf field. The verifier reads the first one with a number.
pub(crate) fn number(field: u64, value: u64) -> Vec<u8> {
    [varint(field << 3), varint(value)].concat()
}

pub(crate) fn bytes(field: u64, value: &[u8]) -> Vec<u8> {
    [&varint(field << 3 | 2), &varint(value.len() as u64), value].concat()
}

/// Verifies `golden` with a log that consists of [`pieces_of`], with correct indexes, commitments,
/// proofs and signatures.
pub(crate) fn verify_signed(golden: &Package, pieces: &[Vec<u8>]) -> Result<Report> {
    let mut package = golden.clone();
    package.0.retain(|path, _| !path.contains("earlier/"));
    let piece = |at: usize| pieces.get(at).cloned().unwrap_or_default();
    for (at, name) in ["clip-layout.txt", "clip-proof.bin"].into_iter().enumerate() {
        package.0.iter_mut().filter(|it| it.0.ends_with(name)).for_each(|it| *it.1 = piece(at));
    }
    let size = (pieces.len() as u64 / 2).max(2) - 1;
    let (mut entries, mut history) = (Vec::new(), HistoryDigest::default());
    for index in 0..size {
        let [mut leaf, mut body] = [2, 3].map(|it| piece(2 * index as usize + it));
        if index == size - 1 {
            let committed = [number(1, index), bytes(2, &history.clone().finish())].concat();
            let layout = HEXLOWER.encode(&Sha256::digest(piece(0)));
            leaf.splice(..0, bytes(11, &committed));
            body.splice(..0, bytes(3, &[number(1, 81), bytes(2, layout.as_bytes())].concat()));
        }
        history.push(index);
        let private = [vec![0; 16], body].concat();
        let commitment = bytes(15, &private_commitment(&private));
        let note = Leaf::parse(&leaf).ok().map(|it| format!("notes/{}.txt", it.index));
        if let Some(old) = note.and_then(|it| golden.0.keys().find(|path| path.ends_with(&it))) {
            let new = format!("{}/{index}.txt", old.rsplit_once('/').expect("a path").0);
            package.0.remove(old);
            package.0.insert(new, golden.0[old].clone());
        }
        entries.push(([number(1, 1), number(2, index), commitment, leaf].concat(), private));
    }

    let tree: Levels = entries.iter().map(|(leaf, _)| leaf).collect();
    let file = package.0.get_mut(&golden.path("history.txt")).expect("exists");
    *file = file.split_inclusive(|it| *it == b'\n').take(2).flatten().copied().collect();
    for ((leaf, private), index) in entries.iter().zip(0..) {
        let path = merkle::prove_inclusion(&tree, index, size);
        file.extend(Entry::format(leaf, Some(private), &path).bytes());
    }

    let (key, origin) = (SigningKey::new(&[1; 32]), "log".to_owned());
    let checkpoint = Checkpoint { origin: origin.clone(), size, root: merkle::root(&tree, size) };
    let keys = vec![key.verifier_key("member", KeyType::Note)];
    let keys = KeySet { origin, number: 1, previous: None, restored: None, recovery: None, keys };
    for (path, text) in [(CHECKPOINT, checkpoint.to_string()), (KEY_SETS, keys.to_string())] {
        package.0.insert(path.to_owned(), format!("{text}\n{}", key.sign("member", &text)).into());
    }
    package.with_new_manifests().verify(&Trusted { keys, witnesses: Vec::new(), authorities: None })
}
