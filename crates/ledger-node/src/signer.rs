//! Decides what one member signs (ADR 25). It relies only on its own state and its own files, so a
//! member that lies cannot make it sign anything false.

use std::{collections::BTreeMap, io, path::Path};

use custos_ledger::{
    KvRead,
    proofs::{LogState, checkpoint_at},
};
use custos_verify::{
    key_set::KeySet,
    note::{Checkpoint, KeyType, SigningKey, VerifierKey},
};
use tracing::warn;

use crate::signing_files::{Signed, SigningFiles};

/// The name of a member without a Raft group.
pub const SOLE_MEMBER_NAME: &str = "ledger";
/// Most remembered keys or checkpoints of other members, which have distinct certificates.
const INTRODUCED_MAX: usize = 64;
/// Most changes of the key of one member until a restart. Each change makes a key set, and their
/// number is limited.
const KEY_CHANGES_MAX: u32 = 8;

/// The signing key of a member, and what it has signed.
pub struct Signer {
    key: SigningKey,
    name: String,
    recovery: Option<VerifierKey>,
    files: SigningFiles,
    /// Keys that members have presented themselves, and how often they have changed them, by the
    /// names in their certificates.
    introduced: BTreeMap<String, ([u8; 32], u32)>,
    /// What other members say that they have signed, until it is found in the own log.
    heard: BTreeMap<String, Checkpoint>,
}

/// Why a member does not sign.
#[derive(Debug, thiserror::Error)]
pub enum NotSigned {
    #[error("the text is neither a checkpoint of this member's log nor its next key set")]
    Differs,
    #[error("the key set does not have this member's key")]
    NotAMember,
    #[error("the log of this member does not continue the {0} entries that it has signed")]
    Contradicts(u64),
    #[error("{0} has signed a checkpoint of {1} entries that the log of this member does not have")]
    OtherLog(String, u64),
    #[error("cannot record the signature: {0}")]
    Io(#[from] io::Error),
}

impl Signer {
    /// Opens the key in the directory of a ledger, or creates it with the secret `seed`. A restored
    /// or emptied directory therefore has a new key. Blocks the thread.
    ///
    /// # Errors
    /// The files cannot be written or are damaged.
    pub fn open(
        dir: &Path,
        name: &str,
        recovery: Option<VerifierKey>,
        seed: [u8; 32],
    ) -> io::Result<Self> {
        let files = SigningFiles::open(dir, seed)?;
        let (key, name) = (files.key(), name.to_owned());
        Ok(Self {
            introduced: BTreeMap::from([(name.clone(), (key.public(), 0))]),
            heard: BTreeMap::new(),
            key,
            name,
            recovery,
            files,
        })
    }

    /// Looks for damage in the files that [`open`](Self::open) reads. Blocks the thread.
    ///
    /// # Errors
    /// Damage has the kind `InvalidData`, and its message names the file.
    pub fn check(dir: &Path) -> io::Result<()> {
        SigningFiles::read(dir).map(drop)
    }

    /// Writes damaged files again from memory. Blocks the thread.
    pub(crate) fn repair_files(&self) -> io::Result<()> {
        self.files.repair()
    }

    /// Returns the public key.
    #[must_use]
    pub fn public_key(&self) -> [u8; 32] {
        self.key.public()
    }

    /// Notes the key that the holder of the certificate for `name` has presented.
    pub fn introduce(&mut self, name: &str, public: [u8; 32]) {
        let has_room = self.introduced.len() < INTRODUCED_MAX || self.introduced.contains_key(name);
        if name == self.name || !has_room {
            return;
        }
        let (known, changes) = self.introduced.entry(name.to_owned()).or_insert((public, 0));
        if *known != public && *changes < KEY_CHANGES_MAX {
            (*known, *changes) = (public, *changes + 1);
            if *changes == KEY_CHANGES_MAX {
                warn!(member = name, "a member changes its key often; ignoring further changes");
            }
        }
    }

    /// Returns the largest checkpoint that it has signed, if any. `origin` is that of its log.
    #[must_use]
    pub fn signed(&self, origin: &str) -> Option<Checkpoint> {
        let (size, root) = self.files.signed();
        (size > 0).then(|| Checkpoint { origin: origin.to_owned(), size, root })
    }

    /// Notes what another member has signed of the same log.
    pub fn hear(&mut self, member: &str, signed: Checkpoint) {
        if self.heard.len() < INTRODUCED_MAX || self.heard.contains_key(member) {
            self.heard.insert(member.to_owned(), signed);
        }
    }

    /// Returns the checkpoints of others that it has not found in its log yet.
    #[must_use]
    pub fn heard(&self) -> Vec<(String, Checkpoint)> {
        self.heard.clone().into_iter().collect()
    }

    /// Checks that the log has the checkpoints from [`heard`](Self::heard). Otherwise no signature
    /// may leave this member: a leader that lies could have given it another log than the others.
    ///
    /// # Errors
    /// It lacks one.
    pub fn check_heard(
        &mut self,
        kv: &impl KvRead,
        heard: Vec<(String, Checkpoint)>,
    ) -> Result<(), NotSigned> {
        for (member, signed) in heard {
            if checkpoint_at(kv, signed.size)
                .is_none_or(|own| own.origin == signed.origin && own != signed)
            {
                return Err(NotSigned::OtherLog(member, signed.size));
            }
            self.heard.retain(|_, it| *it != signed);
        }
        Ok(())
    }

    /// Returns the key set that should follow the current one: a key for each of these voters. A
    /// machine has one certificate, so it cannot get a second key into it by inventing members.
    #[must_use]
    pub fn next_key_set(&self, state: &LogState, voters: &[String]) -> Option<KeySet> {
        let key_of = |voter: &String| {
            let name = format!("{}/{voter}", state.origin);
            let current = || state.keys.as_ref()?.keys.iter().find(|it| it.name == name);
            let introduced = self.introduced.get(voter).map(|(public, _)| *public);
            let public = introduced.or_else(|| Some(current()?.public))?;
            Some(VerifierKey { name, key_type: KeyType::Note, public })
        };
        let keys = voters.iter().filter_map(key_of).collect();
        // Parsing rejects equal names and equal keys.
        let next = state.next_key_set(keys, self.recovery.clone());
        next.filter(|it| KeySet::parse(&it.to_string()).is_ok())
    }

    /// Returns the signature line for the text of a checkpoint or key set. Blocks the thread.
    ///
    /// # Errors
    /// The member would not have written this text itself.
    pub fn sign(
        &mut self,
        kv: &impl KvRead,
        voters: &[String],
        text: &str,
    ) -> Result<String, NotSigned> {
        let state = LogState::read(kv);
        if let Some(size) = size_in(text) {
            let own = checkpoint_at(kv, size).filter(|it| it.to_string() == text);
            let own = own.ok_or(NotSigned::Differs)?;
            let name = self.name_in(state.keys.as_ref())?;
            self.record(kv, (own.size, own.root))?;
            return Ok(self.key.sign(name, text));
        }
        let next = self.next_key_set(&state, voters).filter(|it| it.to_string() == text);
        let next = next.ok_or(NotSigned::Differs)?;
        // So the others cannot shrink the set until one of them is its quorum.
        self.name_in(Some(&next))?;
        Ok(self.key.sign(self.name_in(Some(state.signers_of(&next)))?, text))
    }

    fn name_in<'a>(&self, set: Option<&'a KeySet>) -> Result<&'a str, NotSigned> {
        let own = set.and_then(|it| it.keys.iter().find(|it| it.public == self.key.public()));
        own.map(|it| it.name.as_str()).ok_or(NotSigned::NotAMember)
    }

    /// Checks that the log continues everything that was signed, and makes a larger checkpoint
    /// durable before its signature exists. Raft alone does not ensure this if the leader lies.
    fn record(&mut self, kv: &impl KvRead, checkpoint: Signed) -> Result<(), NotSigned> {
        let (size, root) = self.files.signed();
        if checkpoint_at(kv, size).is_none_or(|it| it.root != root) {
            return Err(NotSigned::Contradicts(size));
        }
        if checkpoint.0 > size {
            self.files.record(checkpoint)?;
        }
        Ok(())
    }
}

/// Returns the size if `text` can be a checkpoint.
pub(crate) fn size_in(text: &str) -> Option<u64> {
    text.lines().nth(1)?.parse().ok()
}
