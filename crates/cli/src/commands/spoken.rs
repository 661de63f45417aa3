//! The part of `custos find` that searches transcripts.

use std::collections::VecDeque;

use custos_core::{EvidenceId, Timestamp, search::SearchResult};
use custos_gateway_client::ClientError;
use custos_wire::{
    ProtoField,
    v1::{SearchEvidenceRequest, SearchTranscriptsRequest, SpokenMoment},
};
use serde::Serialize;

use super::{Session, find, transcript::second};
use crate::table::{OrDash, Row, joined, left};

/// Positions of one item that a table shows.
const SHOWN_MOMENTS_MAX: usize = 3;

/// A result, and where the words are spoken in it, if they are.
pub(super) struct Found {
    result: SearchResult,
    moments: Vec<Moment>,
}

#[derive(Serialize)]
struct Moment {
    at_ms: u64,
    text: String,
    url: Option<String>,
}

#[derive(Serialize)]
pub(super) struct FoundObject {
    #[serde(flatten)]
    result: find::ResultObject,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    spoken: Vec<Moment>,
}

impl Found {
    pub(super) fn object(self) -> FoundObject {
        FoundObject { result: find::object(self.result), spoken: self.moments }
    }

    pub(super) fn row(&self) -> Row {
        find::row(&self.result)
    }

    pub(super) fn row_with_speech(&self) -> Row {
        let shown = self.moments.iter().take(SHOWN_MOMENTS_MAX).map(|it| second(it.at_ms));
        let more = if self.moments.len() > SHOWN_MOMENTS_MAX { ",..." } else { "" };
        let mut row = self.row();
        row.push(left("SPOKEN AT", joined(shown, ",") + more));
        row.push(left("TRANSCRIPT", self.moments.first().map(|it| &it.text).or_dash()));
        row
    }
}

/// The results with spoken words that are not printed yet.
#[derive(Default)]
pub(super) struct Spoken {
    results: VecDeque<Found>,
    oldest_first: bool,
}

impl Spoken {
    pub(super) async fn search(
        session: &Session<'_>,
        mut search: SearchEvidenceRequest,
        limit: Option<u64>,
    ) -> Result<Self, ClientError> {
        let (mut results, mut is_incomplete) = (VecDeque::new(), false);
        loop {
            let request = SearchTranscriptsRequest { search: Some(search.clone()) };
            let page = session.client.call(request).await?;
            for found in page.results {
                let result = SearchResult::from_proto(found.result.unwrap_or_default());
                let moment = |SpokenMoment { at_ms, text, url }| Moment { at_ms, text, url };
                results.push_back(Found {
                    result: result?,
                    moments: found.moments.into_iter().map(moment).collect(),
                });
            }
            is_incomplete |= page.incomplete;
            search.page_token = page.next_page_token;
            if search.page_token.is_empty() || limit.is_some_and(|it| results.len() as u64 >= it) {
                break;
            }
        }
        if is_incomplete {
            session
                .console
                .warn("some transcripts cannot be searched yet, so results can be missing");
        }
        Ok(Self { results, oldest_first: search.oldest_first })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    /// Returns a page of other results together with those that belong between them.
    pub(super) fn merge(&mut self, page: impl Iterator<Item = SearchResult>) -> Vec<Found> {
        let mut merged = Vec::new();
        for result in page {
            let (own, oldest_first) = (key(&result), self.oldest_first);
            let precedes = |it: &mut Found| {
                if oldest_first { key(&it.result) < own } else { key(&it.result) > own }
            };
            merged.extend(std::iter::from_fn(|| self.results.pop_front_if(precedes)));
            let same = self.results.pop_front_if(|it| key(&it.result) == own);
            merged.push(same.unwrap_or(Found { result, moments: Vec::new() }));
        }
        merged
    }

    pub(super) fn rest(self) -> Vec<Found> {
        self.results.into()
    }
}

fn key(result: &SearchResult) -> (Timestamp, EvidenceId) {
    (result.captured_at, result.evidence.evidence_id)
}
