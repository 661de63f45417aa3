//! References to cases, officers, recorders and units, and how their spellings are compared (ADR 41).

use std::fmt;

use crate::{
    Descriptor,
    named::named_enum,
    records::{EvidenceFilter, RecordKind},
    text::quoted,
};

/// Most references of one check.
pub const REFERENCES_MAX: usize = 100;
/// Most similar records that are named for one reference.
pub const SIMILAR_MAX: usize = 10;

const SPACES: [char; 3] = [' ', '\u{a0}', '\u{3000}'];
const DASHES: [char; 10] = ['-', '‐', '‑', '‒', '–', '—', '―', '−', '﹘', '﹣'];
/// Characters without a shape, which come along with copied text. They are in ascending order.
pub const INVISIBLE: &str = "\u{ad}\u{34f}\u{61c}\u{115f}\u{1160}\u{180e}\u{200b}\u{200c}\u{200d}\
    \u{200e}\u{200f}\u{202a}\u{202b}\u{202c}\u{202d}\u{202e}\u{2060}\u{2066}\u{2067}\u{2068}\
    \u{2069}\u{3164}\u{fe0e}\u{fe0f}\u{feff}\u{ffa0}";
/// Greek and Cyrillic capitals, and the Latin ones that have their shapes.
const SAME_SHAPES: [(&str, &str); 2] =
    [("ΑΒΕΖΗΙΚΜΝΟΡΤΥΧ", "ABEZHIKMNOPTYX"), ("АВЕКМНОРСТУХЅІЈ", "ABEKMHOPCTYXSIJ")];
/// Without their full-width forms. The first of each group stands for all.
const GROUPS: [&[char]; 4] =
    [&SPACES, &DASHES, &['(', '[', '【', '〔', '〖', '﹝'], &[')', ']', '】', '〕', '〗', '﹞']];
/// First and last capital of Latin-1, Greek and Cyrillic ranges, and the distance to the small letters.
/// The ledger decides by this table, so it must not change with the version of Unicode.
const CAPITALS: [(char, char, u32); 7] = [
    ('A', 'Z', 32),
    ('À', 'Ö', 32),
    ('Ø', 'Þ', 32),
    ('Α', 'Ρ', 32),
    ('Σ', 'Ω', 32),
    ('Ѐ', 'Џ', 80),
    ('А', 'Я', 32),
];
/// Distance from a character of ASCII to its full-width form.
const WIDE: u32 = 0xfee0;

/// Returns the same text for all spellings that differ only in letter case, width, kind of brackets
/// or dashes, alphabet of equal-looking letters, invisible characters and surrounding space.
#[must_use]
pub fn fold(text: &str) -> String {
    folded(text).collect()
}

/// Returns whether two texts are spellings of the same reference.
#[must_use]
pub fn is_alike(one: &str, other: &str) -> bool {
    folded(one).eq(folded(other))
}

pub(crate) fn is_invisible(c: char) -> bool {
    !c.is_ascii() && INVISIBLE.contains(c)
}

fn folded(text: &str) -> impl Iterator<Item = char> {
    let text = text.trim_matches(|c| SPACES.contains(&c) || is_invisible(c));
    text.chars().filter(|c| !is_invisible(*c)).map(fold_char)
}

fn same_shapes() -> impl Iterator<Item = (char, char)> {
    SAME_SHAPES.iter().flat_map(|(others, latin)| others.chars().zip(latin.chars()))
}

fn fold_char(c: char) -> char {
    let below = |c: char, distance| char::from_u32(u32::from(c).checked_sub(distance)?);
    let c = below(c, WIDE).filter(char::is_ascii_graphic).unwrap_or(c);
    let capital = CAPITALS.iter().find_map(|&(first, last, distance)| {
        below(c, distance).filter(|it| (first..=last).contains(it))
    });
    match capital.or_else(|| GROUPS.iter().find(|it| it.contains(&c)).map(|it| it[0])).unwrap_or(c)
    {
        c @ 'Α'..='Я' => same_shapes().find(|it| it.0 == c).map_or(c, |it| it.1),
        c => c,
    }
}

/// Returns all characters that [`fold`] treats like `c`.
#[must_use]
pub fn variants(c: char) -> Vec<char> {
    let c = fold_char(c);
    let above = |c: char, distance| char::from_u32(u32::from(c) + distance);
    let mut all = GROUPS.iter().find(|it| it[0] == c).map_or_else(|| vec![c], |it| it.to_vec());
    if c.is_ascii_uppercase() {
        all.extend(same_shapes().filter(|it| it.1 == c).map(|it| it.0));
    }
    let small = |c| above(c, CAPITALS.iter().find(|it| (it.0..=it.1).contains(&c))?.2);
    all.extend(all.clone().into_iter().filter_map(small));
    all.extend(
        all.clone().into_iter().filter(char::is_ascii_graphic).filter_map(|it| above(it, WIDE)),
    );
    all
}

/// Like [`fold`], but for the name of a person, in which spaces and punctuation do not matter.
#[must_use]
pub fn fold_name(name: &str) -> String {
    fold(name).to_uppercase().chars().filter(|it| it.is_alphanumeric()).collect()
}

named_enum!(
    /// What a reference names.
    ReferenceKind {
        Case = "case",
        /// By certificate number.
        Officer = "officer",
        Recorder = "recorder",
        OrgUnit = "unit",
        Station = "station",
        Person = "person",
    }
);

impl ReferenceKind {
    /// Returns the kind of record whose ID this is. A certificate number is not an ID.
    #[must_use]
    pub fn record_kind(self) -> Option<RecordKind> {
        match self {
            Self::Case => Some(RecordKind::Case),
            Self::Officer => None,
            Self::Recorder => Some(RecordKind::Recorder),
            Self::OrgUnit => Some(RecordKind::OrgUnit),
            Self::Station => Some(RecordKind::Station),
            Self::Person => Some(RecordKind::Person),
        }
    }
}

/// An ID or a certificate number, as somebody has typed it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    pub kind: ReferenceKind,
    pub text: String,
}

impl Reference {
    /// Returns a reference for each text of a list or an `Option`.
    pub fn some<'a>(kind: ReferenceKind, texts: impl IntoIterator<Item = &'a String>) -> Vec<Self> {
        texts.into_iter().map(|it| Self { kind, text: it.clone() }).collect()
    }

    #[must_use]
    pub fn all_of(descriptor: &Descriptor) -> Vec<Self> {
        [
            Self::some(ReferenceKind::Case, &descriptor.case),
            Self::some(ReferenceKind::Officer, &descriptor.officers),
            Self::some(ReferenceKind::Recorder, &descriptor.recorder),
        ]
        .concat()
    }

    /// Returns the references of a hold that need not be registered.
    #[must_use]
    pub fn of_target(target: &EvidenceFilter) -> Vec<Self> {
        [
            Self::some(ReferenceKind::Officer, &target.officer),
            Self::some(ReferenceKind::Recorder, &target.recorder),
        ]
        .concat()
    }
}

/// Asks which references name no record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckReferences {
    /// At most [`REFERENCES_MAX`].
    pub references: Vec<Reference>,
}

/// A reference that is not the registered spelling of any record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownReference {
    pub reference: Reference,
    /// At most [`SIMILAR_MAX`].
    pub similar: Vec<SimilarRecord>,
}

/// A record that a reference could mean.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SimilarRecord {
    /// The ID, or the certificate number of an officer.
    pub id: String,
    /// The name of a person, or the title of a unit that was given by its title.
    pub name: Option<String>,
}

impl UnknownReference {
    /// Whether it is another spelling of a record, which holds and searches accept.
    #[must_use]
    pub fn is_spelling(&self) -> bool {
        self.similar.iter().any(|it| is_alike(&it.id, &self.reference.text))
    }
}

/// Returns the end of a message that names similar records, or nothing.
pub fn suggestion(similar: &[impl fmt::Display]) -> String {
    let names: Vec<_> = similar.iter().map(ToString::to_string).collect();
    if names.is_empty() { String::new() } else { format!("; did you mean {}?", names.join(" or ")) }
}

impl fmt::Display for SimilarRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.id)?;
        self.name.iter().try_for_each(|name| write!(f, " ({name})"))
    }
}

impl fmt::Display for UnknownReference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (text, suggestion) = (quoted(&self.reference.text), suggestion(&self.similar));
        match self.reference.kind {
            ReferenceKind::Officer => {
                write!(f, "no officer has the certificate number {text}{suggestion}")
            }
            kind => write!(f, "there is no {kind} {text}{suggestion}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letter_case_width_brackets_and_surrounding_space_are_ignored() {
        for text in ["罚〔26〕a-1", "罚[26]A-1 ", "\u{3000}罚【２６】ａ－１", "罚（26］Ａ-1"]
        {
            assert_eq!(fold(text), "罚(26)A-1");
        }
        assert!(is_alike("дело-ёü", "ДЕЛО-ЁÜ"));
        for (one, other) in
            [("007711", "7711"), ("A-1", "A1"), ("A 1", "A1"), ("(1)", ")1("), ("O", "0")]
        {
            assert!(!is_alike(one, other), "{one}");
        }
    }

    #[test]
    fn variants_are_the_inverse_of_folding() {
        for c in '\0'..='\u{ffff}' {
            let all = variants(c);
            assert!(
                all.contains(&c) && all.iter().all(|it| fold_char(*it) == fold_char(c)),
                "{c:?}"
            );
        }
    }

    #[test]
    fn differences_that_a_reader_cannot_see_are_ignored() {
        for text in
            ["L\u{41d}-E1", "lh-\u{435}1", "L\u{397}–E1", "LH−E\u{ad}1", "\u{feff} LH—E1 \u{200b}"]
        {
            assert_eq!(fold(text), "LH-E1", "{text:?}");
        }
        assert!(!is_alike("Д-1", "D-1") && !is_alike("一1", "-1"));
        assert!(INVISIBLE.chars().is_sorted());
    }
}
