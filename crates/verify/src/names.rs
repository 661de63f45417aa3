//! Names of the numbers in entries.

use crate::{
    changes::is_only_requested,
    entry::{Entry, action},
    protobuf::{Message, Value},
    text::format_time,
};

// Each list starts with number 1.
const ACTIONS: &str = "\
    genesis upload-opened sealed upload-aborted viewed rejected cluster-changed damage-found \
    damage-repaired directory-changed policy-set clock-confirmed case-opened case-changed \
    case-closed case-archived case-reopened assigned noted evidence-updated related classified \
    retention-extended copy-registered hold-placed hold-release-requested hold-released \
    grant-requested grant-approved grant-denied grant-revoked copied taken-out \
    disposition-proposed disposition-approved disposition-cancelled disposition-executed \
    destroyed watch-opened signed-in signed-out link-created link-revoked legal-review-recorded \
    sample-ordered sample-drawn reviewed finding-opened finding-answered finding-escalated \
    finding-closed records-exported read-back change-proposed change-approved change-rejected";
const PARAMETERS: &str = "\
    command code rule reason purpose case previous-case case-type stage previous-stage \
    missing-stage missing-audio-visual overdue-since classification previous-classification \
    requested-classification requested-by supersedes relation evidence until previous-until \
    medium location count excluded-count log-index scope hold-reason org-unit title person role \
    clearance holder active revision origin kind profile placement-group bytes missing-shards \
    range disk name weight node previous-node endpoint zone rack host failure-domain key-id \
    member removed-member source chunk slot time previous-time compliance-time approvals caller \
    previous-disk bytes-per-second delay-seconds link recipient volume major opinion tag since \
    selector missing \
    recorder-signature recorder-key gateway clip-layout package delivered issuer certificate";
const DESCRIPTOR_FIELDS: &str = "\
    kind captured-at recorder officers case stage location note file-name media-type \
    captured-until recording sequence notice-at-ms device-ahead-ms station-at classification \
    source document signed-by landmark recipient consent screenshot routine recorder-signature";
const KINDS: &str = "video audio photo document electronic";
const STAGES: &str = "initiation investigation review service archiving";
const CLASSIFICATIONS: &str = "ordinary privacy trade-secret state-secret";
const CASE_TYPES: &str = "\
    licence penalty compulsion inspection expropriation fee mediation adjudication \
    information-disclosure complaint";

fn name(list: &str, number: u64) -> String {
    let found = list.split(' ').zip(1..).find(|(_, at)| *at == number);
    found.map_or_else(|| format!("number-{number}"), |(name, _)| name.to_owned())
}

/// Returns the name of an action.
#[must_use]
pub fn action(number: u64) -> String {
    name(ACTIONS, number)
}

/// Names what an entry records. That is its action, unless the action would claim something that
/// has not happened.
#[must_use]
pub fn event(Entry { leaf, private }: &Entry) -> String {
    let command = private.as_ref().and_then(|it| it.parameter("command"));
    let name = match (leaf.action, command) {
        (action::UPDATED, Some("decline_hold")) => "hold-declined",
        (action::UPDATED, Some("dismiss_match")) => "match-dismissed",
        (action::UPDATED, Some("reinspect")) => "properties-read",
        (action::UPDATED, Some("request_attribution")) => "attribution-requested",
        (action::UPDATED, Some("reject_attribution")) => "attribution-rejected",
        (action::UPDATED, Some("confirm_attribution")) => "attribution-confirmed",
        (action::UPDATED, Some("correct_attribution")) => "attribution-corrected",
        (action::HOLD_PLACED, Some("review_hold")) => "hold-reviewed",
        (action::CASE_CHANGED, Some("withdraw_dispatch_rule")) => "dispatch-rule-withdrawn",
        (action::GRANT_REQUESTED, Some("record_grant_arrival")) => "arrival-recorded",
        (action::GRANT_APPROVED, Some("include_notes")) => "notes-chosen",
        (action::CLASSIFIED, _) if private.as_ref().is_some_and(is_only_requested) => {
            "declassification-requested"
        }
        _ => return action(leaf.action),
    };
    name.to_owned()
}

/// Returns the name of a parameter.
#[must_use]
pub fn parameter(number: u64) -> String {
    name(PARAMETERS, number)
}

/// Returns the names and values of the fields of a descriptor.
pub(crate) fn descriptor(message: Message<'_>) -> Vec<(String, String)> {
    let value = |field, value| match (field, value) {
        (1, Value::Number(it)) => name(KINDS, it),
        (6, Value::Number(it)) => name(STAGES, it),
        (17, Value::Number(it)) => name(CLASSIFICATIONS, it),
        (25, Value::Number(it)) => name(CASE_TYPES, it),
        (15, Value::Number(it)) => it.cast_signed().to_string(),
        (_, Value::Number(it)) => it.to_string(),
        (2 | 11 | 16, Value::Bytes(it)) => {
            let time = Message::parse(it).unwrap_or_default();
            let [seconds, nanos] = [1, 2].map(|field| time.number(field).cast_signed());
            format_time(seconds.saturating_mul(1000).saturating_add(nanos / 1_000_000))
        }
        (_, Value::Bytes(it)) => String::from_utf8_lossy(it).into_owned(),
    };
    let fields = message.fields();
    fields.map(|(field, it)| (name(DESCRIPTOR_FIELDS, field), value(field, it))).collect()
}
