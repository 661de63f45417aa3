//! The rules of `docs/reference/approvals.md`, and the start of a rotation of the key-encryption key.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Actor, CustodyEvent,
    RejectionCode::{self, *},
    Role,
    records::ChangeState,
};

const RECOVERY_HOURS: i64 = 72;

#[derive(Debug, Clone)]
pub(super) enum Request {
    UpdatePerson {
        name: String,
        role: Role,
        active: bool,
    },
    /// The key of this actor.
    AddKey(Actor),
    RevokeKey {
        key: String,
        holder: Option<String>,
    },
    RecoverKey {
        is_vouched: bool,
    },
    /// Key-encryption keys are numbered from 1, and each is signed by the one before.
    RotateKek(u8),
    ApproveChange {
        index: usize,
        is_as_proposed: bool,
    },
    RejectChange {
        index: usize,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Signed {
    Correctly,
    Not,
    ByAnotherKey,
    ForAnotherRequest,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) holder: Option<(String, Role)>,
    pub(super) valid_from_hour: Option<i64>,
    pub(super) is_revoked: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Person {
    pub(super) role: Role,
    pub(super) active: bool,
    pub(super) revision: u32,
}

#[derive(Debug, Clone)]
pub(super) struct Change {
    request: Request,
    proposer: Actor,
    /// Of the changed person, at the time of the proposal.
    revision: Option<u32>,
    pub(super) state: ChangeState,
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) hour: i64,
    is_production: bool,
    pub(super) persons: BTreeMap<String, Person>,
    pub(super) keys: BTreeMap<String, Key>,
    pub(super) changes: Vec<Change>,
    pub(super) rotations: u8,
    pub(super) is_rotating: bool,
    /// The key that the only gateway reports, if it is running.
    pub(super) reported_kek: Option<u8>,
}

/// Code and field of a rejection.
pub(super) type Reason = (RejectionCode, &'static str);
/// The entries of an accepted request.
type Verdict = Result<Vec<CustodyEvent>, Reason>;

fn require(is_so: bool, code: RejectionCode, field: &'static str) -> Result<(), Reason> {
    if is_so { Ok(()) } else { Err((code, field)) }
}

impl Key {
    fn is_of(&self, actor: &Actor) -> bool {
        self.holder == Some((actor.name.clone(), actor.role))
    }
}

impl Model {
    pub(super) fn send(&mut self, actor: &Actor, request: &Request, signed: Signed) -> Verdict {
        if !matches!(request, Request::RecoverKey { .. }) {
            self.check_key(actor)?;
        }
        require(signed != Signed::Not, SignatureRequired, "signature")?;
        require(signed == Signed::Correctly, SignatureInvalid, "signature")?;
        if let Some(person) = self.persons.get(&actor.name) {
            require(person.role == actor.role, ActorNotRegistered, "actor")?;
            require(person.active, ActorInactive, "actor")?;
        } else {
            require(self.is_founder(actor), ActorNotRegistered, "actor")?;
        }
        let is_own = |key| self.keys.get(key).is_some_and(|it| it.is_of(actor));
        let revokes_own = matches!(request, Request::RevokeKey { key, .. } if is_own(key));
        require(actor.role == Role::Administrator || revokes_own, PermissionDenied, "role")?;

        match (request, self.is_production) {
            (Request::UpdatePerson { .. }, true) => {}
            (Request::AddKey(holder), true) => self.check_unused(holder)?,
            (Request::RotateKek(number), true) => self.check_next_kek(*number)?,
            _ => return self.execute(actor, request),
        }
        self.changes.push(Change {
            request: request.clone(),
            proposer: actor.clone(),
            revision: self.revision(request),
            state: ChangeState::Pending,
        });
        Ok(vec![CustodyEvent::ChangeProposed])
    }

    fn is_founder(&self, actor: &Actor) -> bool {
        !self.is_production && actor.role == Role::Administrator
    }

    pub(super) fn check_key(&self, actor: &Actor) -> Result<(), Reason> {
        let key = self.keys.get(&actor.key_id());
        require(key.is_none_or(|it| !it.is_revoked), KeyRevoked, "client_certificate")?;
        let counts = key.is_some_and(|it| it.is_of(actor) && it.valid_from_hour <= Some(self.hour));
        require(counts || self.is_founder(actor), KeyNotRegistered, "client_certificate")
    }

    fn check_unused(&self, holder: &Actor) -> Result<(), Reason> {
        require(!self.keys.contains_key(&holder.key_id()), AlreadyExists, "key")
    }

    fn check_next_kek(&self, number: u8) -> Result<(), Reason> {
        let is_next = number == self.rotations + 2 && self.reported_kek == Some(number);
        require(is_next && !self.is_rotating, InvalidState, "key")
    }

    fn revision(&self, request: &Request) -> Option<u32> {
        let Request::UpdatePerson { name, .. } = request else { return None };
        self.persons.get(name).map(|it| it.revision)
    }

    fn pending(&self, index: usize) -> Result<Change, Reason> {
        let change = self.changes.get(index).ok_or((NotFound, "change"))?;
        require(change.state == ChangeState::Pending, InvalidState, "change")?;
        Ok(change.clone())
    }

    fn register(&mut self, holder: &Actor, valid_from_hour: Option<i64>) -> Verdict {
        self.check_unused(holder)?;
        let person = self.persons.get(&holder.name);
        require(
            person.is_some_and(|it| it.active && it.role == holder.role),
            InvalidReference,
            "holder",
        )?;
        let (id, holder) = (holder.key_id(), Some((holder.name.clone(), holder.role)));
        self.keys.insert(id, Key { holder, valid_from_hour, is_revoked: false });
        Ok(vec![CustodyEvent::DirectoryChanged])
    }

    fn administrators_with_keys(&self) -> usize {
        let holders = self.keys.values().filter(|it| !it.is_revoked).flat_map(|it| &it.holder);
        holders.filter(|it| it.1 == Role::Administrator).collect::<BTreeSet<_>>().len()
    }

    fn execute(&mut self, actor: &Actor, request: &Request) -> Verdict {
        match request {
            Request::UpdatePerson { name, role, active } => {
                let is_own = *name == actor.name && self.persons.contains_key(name);
                require(self.is_production || !is_own, SelfApproval, "person")?;
                let revision = self.revision(request).unwrap_or(0) + 1;
                self.persons
                    .insert(name.clone(), Person { role: *role, active: *active, revision });
                let mut entries = vec![CustodyEvent::DirectoryChanged];
                for key in self.keys.values_mut().filter(|it| !it.is_revoked) {
                    if key.holder.iter().any(|it| it.0 == *name && (it.1 != *role || !active)) {
                        key.is_revoked = true;
                        entries.push(CustodyEvent::DirectoryChanged);
                    }
                }
                Ok(entries)
            }
            Request::AddKey(holder) => {
                let entries = self.register(holder, None)?;
                self.is_production |=
                    holder.role == Role::Administrator && self.administrators_with_keys() >= 2;
                Ok(entries)
            }
            Request::RevokeKey { key, holder } => {
                let found = self.keys.get(key);
                let name = found.and_then(|it| it.holder.clone()).map(|it| it.0);
                require(holder.is_none() || *holder == name, InvalidReference, "key")?;
                require(found.is_none_or(|it| !it.is_revoked), InvalidState, "key")?;
                self.keys.entry(key.clone()).or_default().is_revoked = true;
                Ok(vec![CustodyEvent::DirectoryChanged])
            }
            Request::RecoverKey { is_vouched } => {
                require(*is_vouched, PermissionDenied, "signature")?;
                self.register(actor, Some(self.hour + RECOVERY_HOURS))
            }
            Request::RotateKek(number) => {
                self.check_next_kek(*number)?;
                (self.rotations, self.is_rotating) = (self.rotations + 1, true);
                Ok(vec![CustodyEvent::ClusterChanged])
            }
            Request::ApproveChange { index, is_as_proposed } => {
                let change = self.pending(*index)?;
                require(change.proposer.name != actor.name, SelfApproval, "actor")?;
                require(*is_as_proposed, InvalidValue, "request")?;
                require(!self.keys[&change.proposer.key_id()].is_revoked, InvalidState, "change")?;
                require(
                    change.revision == self.revision(&change.request),
                    RevisionMismatch,
                    "etag",
                )?;
                let mut entries = self.execute(actor, &change.request)?;
                self.changes[*index].state = ChangeState::Approved;
                entries.push(CustodyEvent::ChangeApproved);
                Ok(entries)
            }
            Request::RejectChange { index } => {
                self.pending(*index)?;
                self.changes[*index].state = ChangeState::Rejected;
                Ok(vec![CustodyEvent::ChangeRejected])
            }
        }
    }
}
