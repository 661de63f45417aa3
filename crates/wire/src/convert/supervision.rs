//! Field lists of case files, samples, reviews, findings and statistics.

use custos_core::{CalendarUnit, Period, records::*, statistics::*};

use crate::{FieldError, ProtoField, proto_enum, proto_message, v1};

proto_enum!(CalendarUnit => v1::CalendarUnit { Day, Month, Quarter, Year });
proto_enum!(LegalOpinion => v1::LegalOpinion { Lawful, Unlawful });
proto_enum!(Requirement => v1::Requirement {
    Evidence, AudioVisual, Document, Signature, LegalReview, NoticeDetails,
});
proto_message!(LegalReview => v1::LegalReview { opinion } required { by });
proto_message!(MissingItem => v1::MissingItem { stage, requirement, names, evidence });
proto_message!(DocumentPolicy => v1::DocumentPolicy { name, stage, case_types, signed });
proto_message!(CaseFilePolicy => v1::CaseFilePolicy { documents, major_case_types, volume_period });
proto_message!(SampleWeight => v1::SampleWeight { case_type, stage, unassigned, weight, reason });
proto_message!(AssessmentWeight => v1::AssessmentWeight { figure, weight });
proto_message!(SupervisionPolicy => v1::SupervisionPolicy {
    utc_offset_minutes, sample_percent, sample_weights, review_own_unit, correction_days,
    assessment_weights,
});

proto_enum!(SampleGroup => v1::SampleGroup { All, OrgUnit, Officer });
proto_enum!(SampleItemState => v1::SampleItemState { Waiting, ForOthers, Passed, Faulty, Destroyed });
proto_enum!(ReviewTag => v1::ReviewTag {
    Interrupted, NoNotice, NoIdentification, TooFewOfficers, NoLandmark, PoorQuality, Misconduct, Other,
});
proto_message!(Period => v1::Period {} required { since, until });
proto_message!(SampleDesign => v1::SampleDesign { org_unit, per, percent, count } required { period });
proto_message!(Sample => v1::Sample {
    id, seed_size, seed, population, size, drawn_by, drawn_as,
} required { design } header { revision });
proto_message!(SampleName => v1::GetSampleReportRequest { sample });
proto_message!(SampleItem => v1::SampleItem { evidence, state });
proto_message!(SampleReport => v1::SampleReport { items } required { sample });
proto_message!(Review => v1::Review { id, evidence, reviewer, reviewed_as, tags, text, finding } header { revision });
proto_message!(ReviewFinding => v1::ReviewFinding {
    id, evidence, position_ms, case, org_unit, officers, classification, rule, tags, responsible, replies, escalated_to,
    escalate_at, closed,
} required { opened, due } header { revision });

proto_enum!(Dimension => v1::Dimension {
    OrgUnit, Officer, Recorder, Station, CaseType, CaseState, Stage, Volume, Day, Month,
});
proto_message!(Selector => v1::Selector { dimension, values });
proto_message!(StatisticsFilter => v1::StatisticsFilter { selectors } required { period });
proto_message!(GetStatistics => v1::GetStatisticsRequest { group_by } required { filter });
proto_message!(StatisticsRow => v1::StatisticsRow { key, title } renamed { counts as figures } header { score });
proto_message!(Statistics => v1::GetStatisticsResponse {
    total, rows, weights, policy_revision, log_size,
} required { time } header { score });
proto_message!(CountedRecord => v1::CountedRecord {
    amount, keys, evidence, findings, reviews, missing, missing_items,
} required { record, time });

/// Rates are computed from the counts, so they are not parsed.
impl ProtoField<Option<v1::Figures>> for Counts {
    fn to_proto(&self) -> Option<v1::Figures> {
        let counts = Figure::COUNTS.iter().filter(|it| self[**it] > 0);
        Some(v1::Figures {
            counts: counts.map(|it| (it.to_string(), self[*it])).collect(),
            rates: Default::default(),
        })
    }

    fn from_proto(message: Option<v1::Figures>) -> Result<Self, FieldError> {
        let sent = message.ok_or_else(FieldError::required)?.counts;
        Ok(Self::from_fn(|it| sent.get(it.name()).copied().unwrap_or(0)))
    }
}

impl From<&Statistics> for v1::GetStatisticsResponse {
    /// Adds the rates and scores, for clients in other languages.
    fn from(statistics: &Statistics) -> Self {
        let complete = |figures: &mut Option<v1::Figures>, counts: &Counts| {
            let rates =
                Figure::RATES.iter().filter_map(|it| Some((it.to_string(), counts.value(*it)?)));
            figures.get_or_insert_default().rates = rates.collect();
            counts.score(&statistics.weights)
        };
        let mut response: Self = statistics.to_proto();
        response.score = complete(&mut response.total, &statistics.total);
        for (sent, row) in response.rows.iter_mut().zip(&statistics.rows) {
            sent.score = complete(&mut sent.figures, &row.counts);
        }
        response
    }
}
