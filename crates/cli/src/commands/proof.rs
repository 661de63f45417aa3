//! Checks and shows inclusion proofs of the custody log.

use custos_core::{Blake3Hash, Checkpoint, CustodyEvent, EvidenceId, InclusionProof, Sha256Hash};
use custos_ledger::{CustodyLeaf, Subject, merkle};
use custos_verify::entry::Content;
use data_encoding::{BASE64, HEXLOWER};

use super::Session;
use crate::{
    error::{CliError, Result},
    printable,
    table::{self, Fields, joined},
};

/// Checks that a proven entry records an action on this evidence with these values, because a proof
/// of any other entry would verify as well.
pub(super) fn check_entry(
    proof: &InclusionProof,
    evidence_id: EvidenceId,
    action: CustodyEvent,
    expected: &[(&str, String)],
) -> Result<()> {
    let other = |reason| CliError::OtherEntry { evidence_id, index: proof.index.0, reason };
    let leaf = CustodyLeaf::decode(&proof.leaf).map_err(|error| other(error.to_string()))?;
    let index = ("index", proof.index.to_string());
    let action = ("action", action.to_string());
    let evidence = ("evidence", evidence_id.to_string());
    for (field, expected) in [index, action, evidence].iter().chain(expected) {
        let found = value(&leaf, field).unwrap_or_else(|| "missing".to_owned());
        if found != *expected {
            return Err(other(format!("its {field} is {found}; expected {expected}")));
        }
    }
    Ok(())
}

/// Returns what the seal of evidence must have if its content has these hashes.
pub(super) async fn content_commitment(
    session: &Session<'_>,
    evidence_id: EvidenceId,
    blake3: Blake3Hash,
    sha256: Sha256Hash,
) -> Result<String> {
    let salt = session.client.receipt(evidence_id, None).await?.1.content.salt;
    Ok(HEXLOWER.encode(&Content { salt, blake3: blake3.0, sha256: sha256.0 }.commitment()))
}

fn value(leaf: &CustodyLeaf, field: &str) -> Option<String> {
    let sealed = match &leaf.subject {
        Subject::Sealed(sealed) => Some(sealed),
        _ => None,
    };
    match field {
        "index" => Some(leaf.index.to_string()),
        "action" => Some(leaf.action.to_string()),
        "evidence" => leaf.evidence_id.map(|id| id.to_string()),
        "time" => Some(leaf.time.to_string()),
        "record" => leaf.record.clone(),
        "size" => sealed.map(|it| it.size.to_string()),
        "content" => sealed.map(|it| HEXLOWER.encode(&it.content_commitment)),
        _ => None,
    }
}

/// Returns the body of a C2SP checkpoint (c2sp.org/tlog-checkpoint).
fn checkpoint_body(checkpoint: &Checkpoint) -> [String; 3] {
    let origin = printable::line(&checkpoint.origin);
    [origin, checkpoint.size.to_string(), BASE64.encode(&checkpoint.root)]
}

/// Returns the lines of a proof after these fields about its entry.
pub(super) fn lines(mut fields: Fields, proof: &InclusionProof) -> Vec<String> {
    let path = proof.path.iter().map(|hash| HEXLOWER.encode(hash));
    let path = if proof.path.is_empty() { "(empty)".to_owned() } else { joined(path, "\n") };
    fields.extend([
        ("leaf hash", HEXLOWER.encode(&merkle::leaf_hash(&proof.leaf))),
        ("path", path),
        ("checkpoint", checkpoint_body(&proof.checkpoint).join("\n")),
        ("verified", "the entry is in the log of this checkpoint".to_owned()),
    ]);
    table::fields(&fields)
}

#[cfg(test)]
mod tests {
    use custos_core::{ErrorKind, LogIndex, Timestamp};
    use custos_ledger::SealedSubject;

    use super::*;

    #[test]
    fn i3_i4_a_proof_of_another_entry_is_rejected() {
        let evidence = EvidenceId::from_bytes([7; 16]);
        let mut sealed = SealedSubject {
            size: 5,
            content_commitment: [3; 32],
            retain_until: Timestamp::from_millis(1_000),
            sampling: None,
            durable_shards: 6,
            needed_shards: 4,
        };
        let leaf = CustodyLeaf {
            index: LogIndex(2),
            time: Timestamp::from_millis(1_000),
            action: CustodyEvent::Sealed,
            evidence_id: Some(evidence),
            record: Some("disposition/D1".to_owned()),
            subject: Subject::Sealed(sealed.clone()),
            private_commitment: [4; 32],
        };
        let expected = ["time", "record", "size", "content"]
            .map(|field| (field, value(&leaf, field).expect("has a value")));
        let check = |leaf: Vec<u8>| {
            let checkpoint = Checkpoint { origin: "log".to_owned(), size: 3, root: [0; 32] };
            let proof = InclusionProof { index: LogIndex(2), leaf, path: Vec::new(), checkpoint };
            check_entry(&proof, evidence, CustodyEvent::Sealed, &expected)
        };
        check(leaf.encode()).expect("the expected entry");
        sealed.content_commitment = [9; 32];
        for other in [
            CustodyLeaf { index: LogIndex(1), ..leaf.clone() },
            CustodyLeaf { evidence_id: Some(EvidenceId::from_bytes([8; 16])), ..leaf.clone() },
            CustodyLeaf { time: Timestamp::from_millis(1), ..leaf.clone() },
            CustodyLeaf { record: Some("disposition/D2".to_owned()), ..leaf.clone() },
            CustodyLeaf { subject: Subject::Sealed(sealed), ..leaf.clone() },
            CustodyLeaf { action: CustodyEvent::Viewed, subject: Subject::None, ..leaf.clone() },
        ] {
            let error = check(other.encode()).expect_err("another entry");
            assert_eq!(error.kind(), ErrorKind::Integrity, "{error}");
        }
        check(leaf.encode()[..3].to_vec()).expect_err("not an entry");
    }

    #[test]
    fn a_checkpoint_is_shown_as_its_c2sp_body() {
        let checkpoint = Checkpoint { origin: "custos.local/1".to_owned(), size: 3, root: [0; 32] };
        let root = format!("{}=", "A".repeat(43));
        assert_eq!(
            checkpoint_body(&checkpoint),
            ["custos.local/1".to_owned(), "3".to_owned(), root]
        );
    }
}
