//! Automatic findings, in a form that released clients and servers read too.

use custos_core::continuity::{Claim, Finding, FindingKind};

use crate::{FieldError, ProtoField, proto_field::text_in_proto, v1};

/// The general kinds, by their numbers in [`v1::FindingKind`] from 1 on.
#[rustfmt::skip]
const NUMBERED: [FindingKind; 15] = {
    use FindingKind::*;
    [Gap, Overlap, RepeatedNumber, MissingNumber, ClockJump, OutOfOrder, LateUpload, ClockOffset,
     NoCaptureTime, NoNumber, NoNotice, EqualContent, TwoPlaces, MediaMismatch, DamagedMedia]
};

/// How servers up to 0.2.0, which send no claim, begin the text of a mismatch.
const OLDER_CLAIMS: [(&str, Claim); 5] = [
    ("the media type says", Claim::MediaType),
    ("the file name says", Claim::FileName),
    ("the kind is", Claim::Kind),
    ("the capture is claimed at", Claim::CaptureTime),
    ("the capture is claimed to last", Claim::Duration),
];

text_in_proto!(FindingKind);

impl ProtoField<i32> for FindingKind {
    fn to_proto(&self) -> i32 {
        (1..).zip(NUMBERED).find(|row| row.1 == self.general()).map_or(0, |row| row.0)
    }

    fn from_proto(number: i32) -> Result<Self, FieldError> {
        match (1..).zip(NUMBERED).find(|row| row.0 == number) {
            Some((_, kind)) => Ok(kind),
            None if number == 0 => Err(FieldError::required()),
            None => Err(FieldError::new(format_args!("{number} is unknown"))),
        }
    }
}

impl ProtoField<v1::Finding> for Finding {
    fn to_proto(&self) -> v1::Finding {
        v1::Finding {
            kind: self.kind.to_proto(),
            evidence: self.evidence.to_proto(),
            previous_evidence: self.previous.to_proto(),
            duration_ms: self.duration_ms,
            first_number: self.first_number,
            last_number: self.last_number,
            text: self.general_text(),
            exact_kind: self.kind.to_proto(),
            claim: self.claim.map_or("", Claim::name).to_owned(),
        }
    }

    fn from_proto(sent: v1::Finding) -> Result<Self, FieldError> {
        let in_field = |field: &'static str| move |error: FieldError| error.in_field(field);
        let general = FindingKind::from_proto(sent.kind).map_err(in_field("kind"))?;
        let (exact, claim) = match sent.exact_kind.as_str() {
            "" => of_older_text(&sent.text),
            name => (FindingKind::from_name(name), Claim::from_name(&sent.claim)),
        };
        // A kind of a newer server counts as the general one, and its name stays in the text.
        let kind = exact.filter(|kind| kind.general() == general).unwrap_or(general);
        Ok(Self {
            kind,
            evidence: ProtoField::from_proto(sent.evidence).map_err(in_field("evidence"))?,
            previous: ProtoField::from_proto(sent.previous_evidence)
                .map_err(in_field("previous_evidence"))?,
            duration_ms: sent.duration_ms,
            first_number: sent.first_number,
            last_number: sent.last_number,
            claim,
            text: sent.text.strip_prefix(&format!("{kind}: ")).unwrap_or(&sent.text).to_owned(),
        })
    }
}

fn of_older_text(text: &str) -> (Option<FindingKind>, Option<Claim>) {
    let kind = text.split_once(": ").and_then(|(name, _)| FindingKind::from_name(name));
    (kind, OLDER_CLAIMS.iter().find(|row| text.starts_with(row.0)).map(|row| row.1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(kind: FindingKind, text: &str) -> Finding {
        Finding::new(kind, "0198c0de-0000-7000-8000-000000000001".parse().expect("an ID"), text)
    }

    #[test]
    fn each_finding_has_a_released_number_and_is_read_from_an_older_server() {
        let mismatches = OLDER_CLAIMS.map(|(text, claim)| Finding {
            claim: Some(claim),
            ..finding(FindingKind::MediaMismatch, text)
        });
        for found in FindingKind::ALL.iter().map(|kind| finding(*kind, "a: b")).chain(mismatches) {
            let mut sent: v1::Finding = found.to_proto();
            assert_eq!(format!("{:?}", sent.kind()), format!("{:?}", found.kind.general()));
            assert_eq!(Finding::from_proto(sent.clone()).as_ref(), Ok(&found));
            (sent.exact_kind, sent.claim) = Default::default();
            assert_eq!(Finding::from_proto(sent), Ok(found));
        }
    }

    #[test]
    fn an_unknown_kind_is_shown_under_the_general_one() {
        let found = finding(FindingKind::DamagedMedia, "later: words");
        let sent = v1::Finding { exact_kind: "later".to_owned(), ..found.to_proto() };
        assert_eq!(Finding::from_proto(sent), Ok(found));
    }
}
