//! Reads values as people type them, also with a Chinese input method.

use super::quoted;
use crate::records::Party;

const SEMICOLONS: [char; 4] = [';', '；', '\n', '\r'];
const COMMAS: [char; 3] = [',', '，', '、'];
const EQUALS: [char; 2] = ['=', '＝'];
/// What follows a comma within one name.
const NAME_ENDINGS: [&str; 8] = ["co", "corp", "inc", "jr", "limited", "llc", "ltd", "sr"];

/// Replaces full-width letters, digits, punctuation and spaces by those of ASCII.
#[must_use]
pub fn narrow(text: &str) -> String {
    let narrowed = |c: char| match c {
        '！'..='～' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
        '\u{3000}' => ' ',
        _ => c,
    };
    text.chars().map(narrowed).collect()
}

/// Splits a list at semicolons, commas and line ends. Entries are trimmed and never empty.
pub fn split_list(text: &str) -> impl Iterator<Item = &str> {
    let entries = text.split(SEMICOLONS).flat_map(|part| part.split(COMMAS));
    entries.map(str::trim).filter(|entry| !entry.is_empty())
}

/// An entry of a list that is not exactly one party.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{} is not name=role; separate parties by ;", quoted(.0))]
pub struct NotAParty(pub String);

/// Parses a list of `name=role`. Names and roles can have commas, so a comma separates two parties
/// only if it is the only one between their `=`.
///
/// # Errors
/// An entry lacks its name or role, or can be read in several ways.
pub fn split_parties(text: &str) -> Result<Vec<Party>, NotAParty> {
    let mut parties = Vec::new();
    for entry in text.split(SEMICOLONS).map(str::trim).filter(|entry| !entry.is_empty()) {
        let invalid = || NotAParty(entry.to_owned());
        let pieces = between_equals(entry.trim_end_matches(COMMAS));
        let [first, between @ .., last] = &pieces[..] else { return Err(invalid()) };
        let mut words = vec![*first];
        for piece in between {
            let halves = piece.split_once(COMMAS).filter(|(_, name)| !name.contains(COMMAS));
            words.extend(<[&str; 2]>::from(halves.ok_or_else(invalid)?));
        }
        words.push(last);
        for pair in words.as_chunks::<2>().0 {
            let [name, role] = pair.map(|word| word.trim().to_owned());
            if name.is_empty() || role.is_empty() {
                return Err(invalid());
            }
            parties.push(Party { name, role });
        }
    }
    Ok(parties)
}

/// Returns a warning if the name or role of a party looks like a list. Only a person can tell,
/// because the name of a company can have the same characters.
#[must_use]
pub fn doubt_of_party(Party { name, role }: &Party) -> Option<String> {
    let is_ending =
        |part: &str| NAME_ENDINGS.contains(&&*part.trim_end_matches('.').to_lowercase());
    let is_chinese =
        |word: &&str| word.chars().count() > 1 && word.chars().all(|c| matches!(c, '一'..='鿿'));
    let is_list = |text: &str| {
        split_list(text).skip(1).any(|it| !is_ending(it))
            || narrow(text).split([' ', '/', '|', '&', '+']).filter(is_chinese).count() > 1
    };
    (is_list(name) || is_list(role)).then(|| {
        let party = quoted(&format!("{name}={role}"));
        format!("{party} is read as one party; for several, write name=role; name=role")
    })
}

/// Splits at `=`, except within a name such as `E=mc2`, where no second party can start.
fn between_equals(entry: &str) -> Vec<&str> {
    let (mut pieces, mut start) = (Vec::new(), 0);
    for (at, equals) in entry.match_indices(EQUALS) {
        let next = entry[at + equals.len()..].split_once(EQUALS);
        if !next.is_some_and(|(word, _)| word.trim().bytes().all(|it| it.is_ascii_alphanumeric())) {
            pieces.push(&entry[start..at]);
            start = at + equals.len();
        }
    }
    pieces.push(&entry[start..]);
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_have_any_usual_separator() {
        assert!(split_list("a; b；c,d，e、f\ng;").eq(["a", "b", "c", "d", "e", "f", "g"]));
        assert_eq!(narrow("ＬＨ－０８：３０\u{3000}号"), "LH-08:30 号");
    }

    #[test]
    fn parties_are_separated_or_rejected_but_never_joined() {
        let read = |text: &str| {
            let parties = split_parties(text).ok()?.into_iter();
            Some(parties.map(|it| format!("{}/{}", it.name, it.role)).collect::<Vec<_>>().join("|"))
        };
        for separator in [";", "；", "、", ", ", "，", "\n"] {
            let found = read(&format!("王大伟=当事人{separator}李小梅＝证人{separator}"));
            assert_eq!(found.as_deref(), Some("王大伟/当事人|李小梅/证人"));
        }
        assert_eq!(read("Acme, Inc.=owner").as_deref(), Some("Acme, Inc./owner"));
        for unclear in ["a", "a=", "=x", "a=x b=y", "a=x, Acme, Inc.=y"] {
            assert_eq!(read(unclear), None, "{unclear}");
        }
    }

    #[test]
    fn a_party_that_looks_like_several_gets_a_warning() {
        let doubt = |text: &str| doubt_of_party(&split_parties(text).expect("valid")[0]);
        for separator in ["、", "，", ",", " ", "／"] {
            for text in ["王大伟_李小梅=证人", "王大伟=证人_李小梅"] {
                assert!(doubt(&text.replace('_', separator)).is_some(), "{text} {separator}");
            }
        }
        assert!(doubt("Wei Ming, Li Na=witness").is_some());
        for text in ["Acme Co., Ltd.=owner", "Wei Ming=car owner", "唐 一=证人"] {
            assert_eq!(doubt(text), None);
        }
    }
}
