//! The conditions of a search on the wire, where they are spread over two messages.

use std::fmt::{self, Debug};

use custos_core::{
    continuity::FindingKind,
    search::{Search, SearchFilter},
};
use prost::Message;

use crate::{FieldError, ProtoField, v1};

/// The fields `filter` and `refinement` of a request.
type Sent = (Option<v1::SearchFilter>, Option<v1::SearchRefinement>);

macro_rules! conditions {
    (1: $($first:ident)+; 2: $($second:ident)+; $($protocol:literal: $($later:ident)*;)*) => {
        impl ProtoField<Sent> for SearchFilter {
            fn to_proto(&self) -> Sent {
                let (general, causes) = split_findings(self);
                let filter = v1::SearchFilter {
                    $($first: general.$first.to_proto(),)+
                    $($($later: self.$later.to_proto(),)*)*
                };
                let refinement = v1::SearchRefinement {
                    causes: causes.to_proto(),
                    $($second: self.$second.to_proto(),)+
                };
                (Some(filter), Some(refinement).filter(is_set))
            }

            fn from_proto((filter, refinement): Sent) -> Result<Self, FieldError> {
                let (filter, refinement) = (filter.unwrap_or_default(), refinement.unwrap_or_default());
                let mut all = Self {
                    $($first: parse("filter", stringify!($first), filter.$first)?,)+
                    $($second: parse("refinement", stringify!($second), refinement.$second)?,)+
                    $($($later: parse("filter", stringify!($later), filter.$later)?,)*)*
                };
                all.findings.append(&mut parse("refinement", "causes", refinement.causes)?);
                all.findings.sort_by_key(|kind| !kind.is_general());
                Ok(all)
            }
        }

        /// Returns the first version of the protocols in which no server ignores a condition.
        #[must_use]
        pub fn protocol(filter: &SearchFilter) -> u32 {
            let all = [
                (2, filter.findings.iter().any(|kind| !kind.is_general())),
                $((2, is_set(&filter.$second)),)+
                $($(($protocol, is_set(&filter.$later)),)*)*
            ];
            all.into_iter().filter_map(|(protocol, is_used)| is_used.then_some(protocol)).fold(1, u32::max)
        }

        fn describe(filter: &SearchFilter) -> [String; 2] {
            let (filter, causes) = split_findings(filter);
            let first = [$(format!("{}: {:?}", stringify!($first), filter.$first)),+];
            let mut second = vec![$(format!("{}: {:?}", stringify!($second), filter.$second)),+];
            second.insert(4, format!("causes: {causes:?}"));
            [first.join(", "), second.join(", ")]
        }
    };
}

// The conditions by the version of the protocols that has added them. Those of version 2 are in
// `SearchRefinement`, and all others in `SearchFilter`. A new one goes into the last row.
conditions! {
    1: text since until time_of_day officer recorder station location org_unit case case_type
       recording kind classification held hold findings evidence;
    2: stage volume media_type consent undescribed important mine unassigned expires_before
       expires_since declassifying lenient among;
    3: ;
}

/// The message `SearchFilter` can name only the general kinds of findings.
fn split_findings(filter: &SearchFilter) -> (SearchFilter, Vec<FindingKind>) {
    let (findings, causes) = filter.findings.iter().copied().partition(|kind| kind.is_general());
    (SearchFilter { findings, ..filter.clone() }, causes)
}

fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}

fn parse<M, T: ProtoField<M>>(message: &str, field: &str, value: M) -> Result<T, FieldError> {
    T::from_proto(value).map_err(|error| error.in_field(field).in_field(message))
}

/// Returns the request for the first page of a search.
#[must_use]
pub fn request(filter: &SearchFilter, page_size: u32) -> v1::SearchEvidenceRequest {
    let (filter, refinement) = filter.to_proto();
    v1::SearchEvidenceRequest { filter, refinement, page_size, ..Default::default() }
}

/// Returns the text to which the page tokens of a search are bound, as the releases with `protocol`
/// write it. So a client can turn a page on any gateway during an upgrade.
#[must_use]
pub fn identity(search: &Search, protocol: u32) -> impl Debug + Send + use<> {
    let ([first, second], order) = (describe(&search.filter), search.oldest_first);
    let plain = format!(
        "Search {{ filter: SearchFilter {{ {first} }}, oldest_first: {order}, after: None, limit: 0 }}"
    );
    let text = match protocol {
        1 => plain,
        2 => format!("RefinedSearch {{ search: {plain}, refinement: Refinement {{ {second} }} }}"),
        _ => format!("{order} {:?}", request(&search.filter, 0).encode_to_vec()),
    };
    fmt::from_fn(move |f| f.write_str(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn older_servers_get_the_conditions_and_page_tokens_that_they_know() {
        let mut search = Search::default();
        search.filter.findings.push(FindingKind::Gap);
        assert_eq!((protocol(&search.filter), search.filter.to_proto().1), (1, None));

        search.filter.findings.push(FindingKind::MissingEnd);
        assert_eq!(protocol(&search.filter), 2);
        assert_eq!(SearchFilter::from_proto(search.filter.to_proto()).as_ref(), Ok(&search.filter));
        assert_eq!(
            format!("{:?}", identity(&search, 2)),
            "RefinedSearch { search: Search { filter: SearchFilter { text: [], since: None, until: None, \
             time_of_day: None, officer: None, recorder: None, station: None, location: None, \
             org_unit: None, case: None, case_type: None, recording: None, kind: None, \
             classification: None, held: None, hold: None, findings: [Gap], evidence: None }, \
             oldest_first: false, after: None, limit: 0 }, refinement: Refinement { stage: None, \
             volume: None, media_type: None, consent: None, causes: [MissingEnd], undescribed: false, \
             important: false, mine: false, unassigned: false, expires_before: None, \
             expires_since: None, declassifying: false, lenient: false, among: [] } }"
        );
    }
}
