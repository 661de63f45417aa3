//! Reads and writes text for people.

use super::records::Party;
use crate::bridge::to_inner;
pub use crate::shared::text::*;

/// Parses a list of `name=role`. Names and roles can have commas, so a comma separates two parties
/// only if it is the only one between their `=`.
///
/// # Errors
/// An entry lacks its name or role, or can be read in several ways.
pub fn split_parties(text: &str) -> Result<Vec<Party>, NotAParty> {
    let parties = custos_core::text::split_parties(text)?.into_iter();
    Ok(parties.map(|it| Party { name: it.name, role: it.role }).collect())
}

/// Returns a warning if the name or role of a party looks like a list. Only a person can tell,
/// because the name of a company can have the same characters.
#[must_use]
pub fn doubt_of_party(party: &Party) -> Option<String> {
    custos_core::text::doubt_of_party(&to_inner(party))
}
