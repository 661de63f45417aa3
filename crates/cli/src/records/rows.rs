use custos_core::Timestamp;
use custos_core::media::Position;
use custos_core::records::{Record, Revision};

use super::state::{granted, held, state_at};
use crate::table::{OrDash, Row, joined, left, right};

/// Returns the row of a record. The first cell is its ID.
pub(crate) fn row(record: &Record) -> Row {
    row_at(record, None)
}

/// Returns the row with the state that the record has at this time.
pub(crate) fn row_at(record: &Record, now: Option<Timestamp>) -> Row {
    row_in_state(record, &state_at(record, now))
}

/// Like [`row`], with a state that the record alone does not tell.
pub(crate) fn row_in_state(record: &Record, state: &str) -> Row {
    let state = left("STATE", state);
    match record {
        Record::OrgUnit(it) => vec![
            left("UNIT", &it.id),
            left("PARENT", it.parent.or_dash()),
            left("TITLE", &it.title),
            state,
        ],
        Record::Person(it) => vec![
            left("PERSON", &it.id),
            left("ROLE", it.role),
            left("UNIT", &it.org_unit),
            left("CERTIFICATE", it.certificate_no.or_dash()),
            left("CLEARANCE", it.clearance),
            left("ACTIVE", if it.active { "yes" } else { "no" }),
            left("TITLE", it.title.or_dash()),
        ],
        Record::Recorder(it) => vec![
            left("RECORDER", &it.id),
            left("UNIT", &it.org_unit),
            left("MODEL", it.model.or_dash()),
            state,
        ],
        Record::Station(it) => vec![left("STATION", &it.id), state],
        Record::Case(it) => vec![
            left("CASE", &it.id),
            left("CASE TYPE", it.case_type),
            left("UNIT", &it.org_unit),
            left("CUSTODIAN", &it.custodian),
            left("CLASSIFICATION", it.classification),
            state,
            left("TITLE", it.title.or_dash()),
        ],
        Record::Evidence(it) => vec![
            left("EVIDENCE", &it.id),
            left("UNIT", it.org_unit.or_dash()),
            left("CASE", it.case.or_dash()),
            left("STAGE", it.stage.or_dash()),
            left("CLASSIFICATION", it.classification),
            left("RETAIN UNTIL", it.retain_until),
        ],
        Record::Note(it) => vec![
            left("NOTE", &it.id),
            left("AUTHOR", &it.author),
            left("AT", it.position_ms.map(Position).or_dash()),
            left("SUPERSEDES", it.supersedes.or_dash()),
            left("TEXT", &it.text),
        ],
        Record::Relation(it) => vec![
            left("EVIDENCE", it.evidence),
            left("RELATION", it.kind),
            left("TO", it.related_evidence),
        ],
        Record::MediaCopy(it) => vec![
            left("COPY", &it.id),
            left("EVIDENCE", it.evidence),
            left("MEDIUM", &it.medium),
            left("LOCATION", &it.location),
            left("CREATED BY", &it.created.actor),
            left("CREATED AT", it.created.at),
        ],
        Record::Hold(it) => vec![
            left("HOLD", &it.id),
            left("REASON", it.reason),
            left("PLACED BY", &it.placed.actor),
            state,
            left("COVERS", held(&it.target)),
        ],
        Record::Grant(it) => vec![
            left("GRANT", &it.id),
            left("SCOPE", it.scope),
            left("HOLDER", &it.holder),
            left("FOR", it.external_party.as_ref().map(|party| &party.name).or_dash()),
            state,
            left("COVERS", granted(it)),
            left("PURPOSE", &it.purpose),
        ],
        Record::Disposition(it) => vec![
            left("DISPOSITION", &it.id),
            left("UNIT", it.org_unit.or_dash()),
            left("ITEMS", it.evidence.len()),
            left("PROPOSED BY", &it.proposed.actor),
            state,
        ],
        Record::Sample(it) => vec![
            left("SAMPLE", &it.id),
            left("UNIT", &it.design.org_unit),
            left("SINCE", it.design.period.since),
            left("UNTIL", it.design.period.until),
            left("DRAWN BY", &it.drawn_by),
            state,
        ],
        Record::Review(it) => vec![
            left("REVIEW", &it.id),
            left("REVIEWER", &it.reviewer),
            left("TAGS", joined(&it.tags, ", ")),
            left("FINDING", it.finding.or_dash()),
            left("TEXT", it.text.or_dash()),
        ],
        Record::Finding(it) => vec![
            left("FINDING", &it.id),
            left("UNIT", &it.org_unit),
            left("RULE", it.rule),
            state,
            left("TEXT", &it.opened.reason),
        ],
        Record::Key(it) => {
            vec![
                left("KEY", &it.id),
                left("HOLDER", &it.holder),
                left("ROLE", it.role.or_dash()),
                state,
            ]
        }
        Record::Change(it) => vec![
            left("CHANGE", &it.id),
            left("PROPOSED BY", &it.proposed.actor),
            left("STATE", it.state),
            left("REQUEST", &it.request),
        ],
        Record::Policy(_) => vec![left("POLICY", record.id()), state],
    }
}

/// Returns the row of a revision in the history of a record.
pub(crate) fn history_row(revision: &Revision) -> Row {
    let mut cells = vec![
        right("VERSION", revision.version),
        left("CHANGED AT", revision.changed_at),
        left("BY", &revision.changed_by),
        right("ENTRY", revision.log_index),
    ];
    cells.extend(row(&revision.record).into_iter().skip(1));
    cells
}
