//! What storage nodes sign: the shards of an upload that are durable on a disk, and the end of a
//! move. The ledger accepts neither on the word of another node (invariants I1 and I8, ADR 27).

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ChunkIndex, ClusterMap, DiskId, DiskState, EvidenceId, ManifestRoot, PlacementGroupId,
    PlacementGroupRecord, ShardSlot,
    placement::may_acknowledge,
    repair::{MoveId, SlotSet},
};
use custos_verify::{
    merkle::{self, Hash, Levels},
    note::{SigningKey, is_signature},
};
use custos_wire::ProtoField;
use prost::Message;

use crate::{
    DecodeError,
    convert::decode,
    proto::{self, internal},
};

/// Most holdings of a seal.
pub const HOLDINGS_MAX: usize = 512;

const ROOT_PREFIX: &[u8] = b"custos storage node v1\n";

/// Who has written the shards of an upload, and who has signed for them.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Written {
    /// Name of the gateway. The ledger takes it from the certificate of a caller.
    pub gateway: String,
    /// At most [`HOLDINGS_MAX`].
    pub holdings: Vec<Holding>,
    /// What the gateway has read from the content, from version 2 of the protocols on.
    pub properties: Option<custos_core::media::FileProperties>,
    /// Whose evidence with the same content can take the place of the upload.
    pub merge: Option<crate::MergeScope>,
    /// Further claims of the uploader, from version 2 of the protocols on.
    pub details: Option<Box<custos_core::details::DescriptorDetails>>,
}

/// Asks a disk to sign for the shards of one slot that match a manifest.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are sufficient")]
pub struct HoldingRequest {
    pub placement_group: PlacementGroupId,
    pub evidence_id: EvidenceId,
    pub slot: ShardSlot,
    pub manifest: ManifestRoot,
}

/// The chunks of which a disk has the shard of one slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holding {
    /// The disk.
    pub disk: DiskId,
    /// The slot.
    pub slot: ShardSlot,
    /// Numbers of consecutive chunks that it lacks and has, in turn. A stored manifest follows the
    /// last chunk.
    pub runs: Vec<u32>,
    /// For [`HoldingRequest::statement`].
    pub signature: NodeSignature,
}

/// The signature of a node over a Merkle tree of statements, and the proof of one of them.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct NodeSignature {
    /// Root of the tree.
    pub root: Hash,
    /// Ed25519.
    pub signature: Vec<u8>,
    /// Position of the statement.
    pub index: u64,
    /// Number of statements.
    pub size: u64,
    /// Inclusion proof.
    pub path: Vec<Hash>,
}

/// The key of one process of a storage node. It is never stored.
pub struct NodeKey(SigningKey);

/// Verifies the signatures of one command, and the root of each batch only once.
#[derive(Default)]
pub struct Verifier(BTreeSet<([u8; 32], Hash)>);

/// What holdings show together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Coverage {
    /// Fewest shards of a chunk.
    pub shards: u32,
    /// Slots whose assigned disks have not signed for all chunks.
    pub incomplete: SlotSet,
    /// Most failure domains that a chunk lacks.
    pub missing: usize,
}

/// A chunk without enough shards for an acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "storage nodes have signed for {shards} shards of chunk {chunk}; it needs {needed}, in enough \
     failure domains"
)]
pub struct TooFewShards {
    chunk: ChunkIndex,
    shards: usize,
    needed: usize,
}

impl HoldingRequest {
    /// Returns what the node of `disk` signs.
    #[must_use]
    pub fn statement(&self, disk: DiskId, runs: &[u32]) -> Vec<u8> {
        let ManifestRoot { chunks, salt, digest, recovery_bytes } = self.manifest;
        let mut statement = [&b"holding\n"[..], &disk.0, self.evidence_id.as_bytes()].concat();
        statement.extend(salt.map_or([0; 16], |it| it.0));
        statement.extend(digest.0);
        let numbers = [self.placement_group.0, self.slot.0.into(), chunks, recovery_bytes];
        statement.extend(numbers.iter().chain(runs).flat_map(|it| it.to_be_bytes()));
        statement
    }

    /// Returns [`Holding::runs`] for chunks in ascending order.
    #[must_use]
    pub fn runs(&self, chunks: impl IntoIterator<Item = ChunkIndex>) -> Vec<u32> {
        let (mut runs, mut end) = (Vec::new(), 0);
        for chunk in chunks {
            let position = chunk.0.min(self.manifest.chunks);
            match runs.last_mut() {
                Some(held) if position == end => *held += 1,
                _ => runs.extend([position - end, 1]),
            }
            end = position + 1;
        }
        runs
    }

    /// Encodes it for a storage node.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        ProtoField::<internal::HoldingRequest>::to_proto(self).encode_to_vec()
    }

    /// # Errors
    /// The bytes are not a request.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<internal::HoldingRequest, _>("HoldingRequest", bytes)
    }
}

impl Holding {
    /// Returns whether the node of the disk has signed it with the key in `map`. `request` is for
    /// any slot.
    #[must_use]
    pub fn is_signed(
        &self,
        map: &ClusterMap,
        request: HoldingRequest,
        verifier: &mut Verifier,
    ) -> bool {
        let statement =
            HoldingRequest { slot: self.slot, ..request }.statement(self.disk, &self.runs);
        verifier.accepts(map, self.disk, &statement, &self.signature)
    }

    /// Returns whether the disk has the chunk at a position.
    #[must_use]
    pub fn has(&self, position: u32) -> bool {
        let passed = self.bounds().take_while(|bound| *bound <= u64::from(position));
        passed.count() % 2 == 1
    }

    /// Returns the positions at which it starts and stops to have chunks, in turn.
    fn bounds(&self) -> impl Iterator<Item = u64> {
        self.runs.as_chunks::<2>().0.as_flattened().iter().scan(0, |position, run| {
            *position += u64::from(*run);
            Some(*position)
        })
    }

    /// Encodes it as in a command.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        ProtoField::<proto::Holding>::to_proto(self).encode_to_vec()
    }

    /// # Errors
    /// The bytes are not a holding.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<proto::Holding, _>("Holding", bytes)
    }
}

/// Returns what a node signs when its disk has all shards of a moving slot.
#[must_use]
pub fn copied_statement(MoveId { placement_group, slot, to, epoch }: MoveId) -> Vec<u8> {
    let numbers = [placement_group.0.into(), slot.0.into(), epoch.0].map(u64::to_be_bytes);
    [&b"copied\n"[..], &to.0, numbers.as_flattened()].concat()
}

impl NodeKey {
    /// `seed` must be random.
    #[must_use]
    pub fn new(seed: &[u8; 32]) -> Self {
        Self(SigningKey::new(seed))
    }

    /// Returns the key to register.
    #[must_use]
    pub fn public(&self) -> [u8; 32] {
        self.0.public()
    }

    /// Signs one statement.
    #[must_use]
    pub fn sign(&self, statement: Vec<u8>) -> NodeSignature {
        self.sign_batch(&[statement]).remove(0)
    }

    /// Signs statements with one signature.
    #[must_use]
    pub fn sign_batch(&self, statements: &[Vec<u8>]) -> Vec<NodeSignature> {
        let tree = Levels::from_iter(statements);
        let size = statements.len() as u64;
        let root = merkle::root(&tree, size);
        let signature = self.0.signature(&[ROOT_PREFIX, &root].concat());
        let prove = |index| {
            let path = merkle::prove_inclusion(&tree, index, size);
            NodeSignature { root, signature: signature.clone(), index, size, path }
        };
        (0..size).map(prove).collect()
    }
}

impl Verifier {
    pub(crate) fn accepts(
        &mut self,
        map: &ClusterMap,
        disk: DiskId,
        statement: &[u8],
        by: &NodeSignature,
    ) -> bool {
        let disk = map.disk(disk).filter(|it| it.state == DiskState::InService);
        let Some(key) = disk.and_then(|it| map.node(it.node_id)?.signing_key) else { return false };
        let NodeSignature { root, signature, index, size, path } = by;
        merkle::verify_inclusion(statement, *index, *size, path, root).is_ok()
            && (self.0.contains(&(key, *root))
                || is_signature(&key, &[ROOT_PREFIX, root].concat(), signature)
                    && self.0.insert((key, *root)))
    }
}

impl Coverage {
    /// Counts the shards of each chunk, without checking signatures. `map` needs only the disks of
    /// the holdings, and their nodes.
    ///
    /// # Errors
    /// The first chunk that could not be acknowledged (invariant I1).
    pub fn of(
        map: &ClusterMap,
        group: &PlacementGroupRecord,
        manifest: ManifestRoot,
        holdings: &[Holding],
    ) -> Result<Self, TooFewShards> {
        let end = u64::from(manifest.chunks) + u64::from(manifest.is_stored());
        // The holdings that start or stop at each position. Assigned disks are counted first.
        let mut changes = BTreeMap::from([(0, Vec::new())]);
        for (number, holding) in holdings.iter().enumerate() {
            let Some(assigned) = group.disk(holding.slot) else { continue };
            for position in holding.bounds() {
                changes.entry(position).or_default().push((holding.disk != assigned, number));
            }
        }
        let (mut active, mut coverage) = (BTreeSet::new(), None::<Self>);
        for (position, changed) in changes.range(..end) {
            for holding in changed {
                if !active.remove(holding) {
                    active.insert(*holding);
                }
            }
            let found = Self::of_chunk(map, group, active.iter().map(|(_, it)| &holdings[*it]));
            let found = found.map_err(|shards| {
                let chunk = u32::try_from(*position).ok().filter(|it| *it < manifest.chunks);
                let chunk = chunk.map_or(ChunkIndex::MANIFEST, ChunkIndex);
                TooFewShards { chunk, shards, needed: group.profile.ack_quorum() }
            })?;
            coverage = Some(coverage.map_or(found, |it| Self {
                shards: it.shards.min(found.shards),
                incomplete: it.incomplete.union(found.incomplete),
                missing: it.missing.max(found.missing),
            }));
        }
        Ok(coverage.unwrap_or_default())
    }

    /// Counts one disk for each slot, and one slot for each disk. The error is that count.
    fn of_chunk<'a>(
        map: &ClusterMap,
        group: &PlacementGroupRecord,
        holdings: impl Iterator<Item = &'a Holding>,
    ) -> Result<Self, usize> {
        let mut disks = BTreeMap::new();
        for Holding { disk, slot, .. } in holdings {
            if !disks.values().any(|it| it == disk) {
                disks.entry(*slot).or_insert(*disk);
            }
        }
        let domains: Vec<_> = disks.values().map(|it| map.domain_of(*it, group.level)).collect();
        if !may_acknowledge(group.profile, &domains) {
            return Err(disks.len());
        }
        let elsewhere = group.assignments().filter(|(slot, disk)| disks.get(slot) != Some(disk));
        Ok(Self {
            shards: disks.len() as u32,
            incomplete: elsewhere.map(|(slot, _)| slot).collect(),
            missing: group.slots.len() - BTreeSet::from_iter(domains).len(),
        })
    }
}
