//! Finds cases while a person types.

use std::cmp::Reverse;

use custos_core::{
    Actor,
    records::{CaseState, RecordKind},
    reference::ReferenceKind,
    search::{PHRASES_MAX, words},
    statistics::Dimension,
};
use custos_ledger::{
    KvRead,
    catalogue::{self, ReadScope, Reader, page_items},
    finding::{FindRecords, FoundRecords},
    references::registered,
};
use tantivy::Result;

use crate::{
    condition::{
        Condition::{self, All, Any},
        in_units_and_cleared, keywords, not,
    },
    document::{Number, Tag, Text, counted, holder},
    names::serial,
    text::Tokens,
    view::View,
};

/// The case whose ID is the text comes first. Those with whole words follow, and then those in which a
/// word only begins, each with the newest first. `kv` must be the state that the view reflects.
pub(crate) fn page(
    kv: &impl KvRead,
    (actor, reader, scope): (&Actor, &Reader<'_>, &ReadScope),
    query: &FindRecords,
    view: &View,
) -> Result<FoundRecords> {
    let ids = registered(kv, ReferenceKind::Case, &query.text);
    let named = || keywords(ids.iter().map(|it| Tag::CaseRecord.of(it)));
    let begun = words_of(&query.text).map(|it| Any(vec![has_word(it), has_beginning(it)]));
    let mut all = filters(actor, scope, query);
    all.extend([Any(vec![named(), All(begun.collect())]), in_units_and_cleared(scope)]);
    let (exact, whole) = (view.cases(&named())?, view.cases(&has_words(&query.text))?);
    let mut ranked = Vec::new();
    for (at, (part, docs)) in view.cases(&All(all))?.into_iter().enumerate() {
        ranked.extend(docs.ones().map(|doc| {
            let [opened, hash] = [Number::First, Number::Case].map(|it| part.number(it, doc));
            (Reverse((exact[at].1[doc], whole[at].1[doc], opened, hash)), at, doc)
        }));
    }
    let (total, end) = (ranked.len(), query.offset.saturating_add(page_items(query.limit)));
    if end < total {
        ranked.select_nth_unstable(end);
        ranked.truncate(end);
    }
    ranked.sort_unstable();
    let ids = ranked.iter().skip(query.offset).map(|(_, at, doc)| view.0[*at].case_id(*doc));
    let ids = ids.collect::<Result<Vec<_>>>()?;
    let found = ids.iter().filter_map(|id| catalogue::current(kv, RecordKind::Case, id));
    // The ledger checks again, so that a wrong index cannot disclose a case.
    Ok(query.page(total, found.filter(|it| reader.may_read(kv, &it.record))))
}

fn filters(actor: &Actor, scope: &ReadScope, query: &FindRecords) -> Vec<Condition> {
    let state = |it: CaseState| keywords([counted(Dimension::CaseState, it.name())]);
    let own = scope.certificate_no.iter().map(|it| Tag::Owner.of(it)).chain([holder(&actor.name)]);
    let all = [
        query.mine.then(|| keywords(own)),
        query.declassifying.then(|| keywords([Tag::Declassifying.of("")])),
        query.org_unit.as_ref().map(|it| keywords([Tag::Unit.of(it)])),
        query.case_type.map(|it| keywords([Tag::CaseType.of(it)])),
        query.case_state.map(state),
        query.active_only.then(|| not(state(CaseState::Archived))),
    ];
    all.into_iter().flatten().collect()
}

pub(crate) fn words_of(text: &str) -> impl Iterator<Item = &str> {
    let all = text.split_whitespace().flat_map(words);
    all.filter(|it| !Tokens::of([it]).is_empty()).take(PHRASES_MAX)
}

/// Each word is in the ID, title, location or parties of the case.
pub(crate) fn has_words(text: &str) -> Condition {
    All(words_of(text).map(has_word).collect())
}

fn has_word(word: &str) -> Condition {
    Any(vec![Condition::Phrase(Text::Case, Tokens::of([word])), keywords(serial(word))])
}

/// The case has the word except for the end of its last token, as `2026-0417` has `2026-04`.
fn has_beginning(word: &str) -> Condition {
    let Some((front, last)) = Tokens::of([word]).unfinished() else { return Any(Vec::new()) };
    let front = (!front.is_empty()).then_some(Condition::Phrase(Text::Case, front));
    All(front.into_iter().chain([Condition::Prefix(Text::Case, last)]).collect())
}
