//! Warns of references that name no record.

use std::collections::BTreeSet;

use custos_core::{
    ErrorKind,
    limits::DESCRIPTOR_NAME_BYTES_MAX,
    records::RecordsCommand,
    reference::{REFERENCES_MAX, Reference, ReferenceKind, UnknownReference},
};
use custos_gateway_client::ClientError;
use custos_wire::{ProtoField, v1::CheckReferencesRequest};

use super::Session;
use crate::printable;

impl Session<'_> {
    /// Warns of each reference that is not spelled as it is registered.
    pub(super) async fn warn_of_unknown(&self, references: Vec<Reference>) {
        self.warn_of(&references, |_| true).await;
    }

    /// For holds and searches, which accept every spelling.
    pub(super) async fn warn_of_unmatched(&self, references: Vec<Reference>) {
        self.warn_of(&references, |it| !it.is_spelling()).await;
    }

    /// Suggests IDs for the names in rejected commands. A rejection itself names only other spellings.
    pub(super) async fn suggest_ids(&self, rejected: &[&RecordsCommand]) {
        let (mut references, mut seen) =
            (Vec::from_iter(rejected.iter().flat_map(|it| references_of(it))), BTreeSet::new());
        references.retain(|it| {
            it.text.len() <= DESCRIPTOR_NAME_BYTES_MAX
                && seen.insert((it.kind.name(), it.text.clone()))
        });
        self.warn_of(&references, |it| !it.similar.is_empty() && !it.is_spelling()).await;
    }

    /// Never fails, because the check is only advice.
    async fn warn_of(&self, references: &[Reference], matters: fn(&UnknownReference) -> bool) {
        for references in references.chunks(REFERENCES_MAX) {
            match self.unknown(references).await {
                Ok(unknown) => {
                    for it in unknown.into_iter().filter(matters) {
                        self.console.warn(&printable::line(&it.to_string()));
                    }
                }
                Err(error) if error.kind().is_retryable() || error.kind() == ErrorKind::Invalid => {
                    return self.console.warn(&format!("the references were not checked: {error}"));
                }
                // The server is older, or the role may not ask.
                Err(_) => return,
            }
        }
    }

    async fn unknown(
        &self,
        references: &[Reference],
    ) -> Result<Vec<UnknownReference>, ClientError> {
        let request = CheckReferencesRequest { references: references.to_vec().to_proto() };
        Ok(ProtoField::from_proto(self.client.call(request).await?.unknown)?)
    }
}

/// Returns the units, persons and officers that a directory entry or a case refers to.
fn references_of(command: &RecordsCommand) -> Vec<Reference> {
    let (unit, person, officers): (_, _, &[String]) = match command {
        RecordsCommand::UpdateOrgUnit(it) => (it.org_unit.parent.as_ref(), None, &[]),
        RecordsCommand::UpdatePerson(it) => (Some(&it.person.org_unit), None, &[]),
        RecordsCommand::UpdateStation(it) => (Some(&it.station.org_unit), None, &[]),
        RecordsCommand::UpdateRecorder(it) => {
            (Some(&it.recorder.org_unit), it.recorder.issued_to.as_ref(), &[])
        }
        RecordsCommand::CreateCase(it) => (Some(&it.org_unit), Some(&it.custodian), &it.officers),
        RecordsCommand::UpdateCase(it) => (None, it.custodian.as_ref(), &it.add_officers),
        _ => return Vec::new(),
    };
    [
        Reference::some(ReferenceKind::OrgUnit, unit),
        Reference::some(ReferenceKind::Person, person),
        Reference::some(ReferenceKind::Officer, officers),
    ]
    .concat()
}
