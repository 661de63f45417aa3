//! The name of the agency, for what leaves it: links, packages and certificates.

use custos_core::{
    Actor,
    records::{OrgUnit, Record, RecordKind, RecordName},
};

use crate::{Console, failure::Failure};

impl Console {
    /// Returns the name of the agency of a unit, or else of a person. It is empty if there is none.
    pub(crate) async fn agency_name(
        &self,
        org_unit: Option<&str>,
        person: &str,
    ) -> Result<String, Failure> {
        let unit = |id| RecordName { kind: RecordKind::OrgUnit, id };
        let person = RecordName { kind: RecordKind::Person, id: person.to_owned() };
        let mut name = org_unit.map_or(person, |id| unit(id.to_owned()));
        loop {
            // An external party may read no records.
            name = match self.gateway.read_as(&Actor::system(), name).await?.map(|it| it.record) {
                Some(Record::Person(it)) => unit(it.org_unit),
                Some(Record::OrgUnit(OrgUnit { parent: Some(parent), .. })) => unit(parent),
                Some(Record::OrgUnit(it)) => return Ok(it.title),
                _ => return Ok(String::new()),
            };
        }
    }
}
