//! What people type in place of an ID: the name of a person, or the number in a serial number.

use custos_core::{
    Actor, Role,
    records::{Person, Record, RecordKind},
    reference::{fold, fold_name},
    statistics::Dimension,
};
use custos_ledger::{
    KvRead,
    catalogue::{self, Reader},
};

use crate::{
    document::{Tag, counted, holder, uploader},
    text::Tokens,
};

/// Returns the keyword of the IDs that contain a number, if the text is one.
pub(crate) fn serial(text: &str) -> Option<String> {
    let digits = fold(text.trim_start_matches('第').trim_end_matches('号'));
    let is_number = digits.bytes().all(|it| it.is_ascii_digit());
    is_number.then(|| Tag::Serial.of(digits.trim_start_matches('0')))
}

/// Returns the keywords of what a person has uploaded, has recorded, or is named in.
pub(crate) fn evidence_of(person: &str, certificate_no: Option<&str>) -> Vec<String> {
    // The person can have had another role.
    let roles = [Role::Officer, Role::Auxiliary, Role::Custodian, Role::UnitHead, Role::Developer];
    let as_role = |role| uploader(&Actor { name: person.to_owned(), role, fingerprint: [0; 32] });
    let mut keywords = Vec::from(roles.map(as_role));
    keywords.push(holder(person));
    if let Some(number) = certificate_no {
        keywords.extend(Tag::Officer.alike(number));
        keywords.push(counted(Dimension::Officer, number));
    }
    keywords
}

/// Returns the keywords of the holder of a certificate number, if the reader may know who that is.
pub(crate) fn of_officer(kv: &impl KvRead, reader: &Reader<'_>, number: &str) -> Vec<String> {
    let person = catalogue::holder_of(kv, number)
        .and_then(|id| catalogue::current(kv, RecordKind::Person, &id))
        .filter(|it| reader.may_read(kv, &it.record));
    let own = person.map(|it| evidence_of(it.record.id(), None)).unwrap_or_default();
    own.into_iter().chain([counted(Dimension::Officer, number)]).collect()
}

/// Returns for each phrase the keywords of the persons and numbers that it can mean.
pub(crate) fn of_phrases(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    phrases: &[String],
) -> Vec<Vec<String>> {
    let numbers = |it: &String| [of_officer(kv, reader, it), Vec::from_iter(serial(it))].concat();
    let mut found: Vec<_> = phrases.iter().map(numbers).collect();
    // One character is in too many names.
    let mut sought: Vec<_> = (phrases.iter().zip(&mut found))
        .filter(|(phrase, _)| phrase.matches(char::is_alphabetic).count() > 1)
        .map(|(phrase, keywords)| (fold_name(phrase), Tokens::of([phrase]), keywords))
        .collect();
    if sought.is_empty() {
        return found;
    }
    for revision in reader.directory(kv, RecordKind::Person) {
        let Record::Person(Person { id, title, certificate_no, .. }) = revision.record else {
            continue;
        };
        let [user, name] = [&id, title.as_ref().unwrap_or(&id)].map(|it| fold_name(it));
        for (folded, tokens, keywords) in &mut sought {
            // Tokens cost much more than the search for a substring.
            let is_part = name.contains(folded.as_str()) && Tokens::of(&title).contains(tokens);
            if is_part || user == *folded || name == *folded {
                keywords.extend(evidence_of(&id, certificate_no.as_deref()));
            }
        }
    }
    found
}
