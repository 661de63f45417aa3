//! The figures of supervision (rules R15, R17, R25). `docs/reference/statistics.md` has their formulas.

mod figure;

use std::ops::{AddAssign, Index, IndexMut};

use serde::Serialize;

pub use self::figure::{Figure, Population};
use crate::{
    Calendar, EvidenceSummary, Period, Rejection, RejectionCode, Rule, Timestamp,
    continuity::Finding,
    limits::DESCRIPTOR_NAME_BYTES_MAX,
    named::named_enum,
    records::{AssessmentWeight, CaseState, MissingItem, Revision},
};

/// Most selectors of a filter, and most values of a selector.
const SELECTORS_MAX: usize = 16;
const HOUR_MS: f64 = 3_600_000.0;

/// Formats a ratio with one decimal. Only 0 and 1 are shown as `0.0` and `100.0`.
#[must_use]
pub fn percent(ratio: f64) -> String {
    let is_between = ratio > 0.0 && ratio < 1.0;
    format!("{:.1}", 100.0 * if is_between { ratio.clamp(0.001, 0.999) } else { ratio })
}

named_enum!(
    /// A property by which records are selected or grouped.
    Dimension {
        /// A record counts for its unit and for the units above it.
        OrgUnit = "unit",
        /// A record counts for each of its officers, by certificate number.
        Officer = "officer",
        Recorder = "recorder",
        Station = "station",
        CaseType = "case-type",
        CaseState = "case-state",
        Stage = "stage",
        Volume = "volume",
        Day = "day",
        Month = "month",
    }
);

impl Dimension {
    #[must_use]
    pub fn is_time(self) -> bool {
        matches!(self, Self::Day | Self::Month)
    }

    /// Whether records of this kind have the property. Others are neither selected nor grouped.
    #[must_use]
    pub fn applies_to(self, population: Population) -> bool {
        use Population::{CasesDue, CasesOpened, Evidence, Recorders};
        match self {
            Self::OrgUnit | Self::Officer => true,
            Self::Recorder => matches!(population, Evidence | Recorders),
            Self::Station | Self::Volume => population == Evidence,
            Self::CaseType | Self::Stage => matches!(population, Evidence | CasesOpened | CasesDue),
            Self::CaseState => matches!(population, CasesOpened | CasesDue),
            Self::Day | Self::Month => population != Recorders,
        }
    }
}

/// Selects records that have one of the values. An empty text selects those without a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Selector {
    pub dimension: Dimension,
    pub values: Vec<String>,
}

impl Selector {
    pub fn new(dimension: Dimension, value: impl ToString) -> Self {
        Self { dimension, values: vec![value.to_string()] }
    }
}

/// Selects the records of a period that match all selectors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StatisticsFilter {
    #[serde(flatten)]
    pub period: Period,
    pub selectors: Vec<Selector>,
}

impl StatisticsFilter {
    /// Selects records of all times.
    pub fn ever(selectors: impl IntoIterator<Item = Selector>) -> Self {
        // The end is that of `google.protobuf.Timestamp`.
        let [since, until] = [0, 253_402_300_799_000].map(Timestamp::from_millis);
        Self { period: Period { since, until }, selectors: selectors.into_iter().collect() }
    }

    /// Selects the cases whose file can still be completed.
    #[must_use]
    pub fn of_pending_cases(org_unit: Option<String>) -> Self {
        let values = [CaseState::Open, CaseState::Closed].map(|it| it.to_string()).to_vec();
        let unit = org_unit.map(|it| Selector::new(Dimension::OrgUnit, it));
        Self::ever(unit.into_iter().chain([Selector { dimension: Dimension::CaseState, values }]))
    }

    /// Checks lengths, counts and ranges.
    ///
    /// # Errors
    /// A rejection of kind `Invalid` that names the field.
    pub fn check(&self) -> Result<(), Rejection> {
        let reject = |code, field: &str, reason: String| {
            Err(Rejection::new(code, Rule::R15, format!("filter.{field}"), reason))
        };
        let Period { since, until } = self.period;
        if until <= since {
            let reason = format!("is {until}; must be after {since}");
            return reject(RejectionCode::OutOfRange, "period.until", reason);
        }
        for Selector { dimension, values } in &self.selectors {
            let (code, reason) = if self.selectors.len().max(values.len()) > SELECTORS_MAX {
                let reason =
                    format!("must have at most {SELECTORS_MAX} items, with as many values");
                (RejectionCode::TooManyItems, reason)
            } else if values.is_empty() {
                (RejectionCode::FieldRequired, format!("has no value for {dimension}"))
            } else if values.iter().any(|it| it.len() > DESCRIPTOR_NAME_BYTES_MAX) {
                let reason = format!("has a value of more than {DESCRIPTOR_NAME_BYTES_MAX} bytes");
                (RejectionCode::FieldTooLong, reason)
            } else if dimension.is_time() {
                (
                    RejectionCode::InvalidValue,
                    format!("cannot select a {dimension}; use the period"),
                )
            } else {
                continue;
            };
            return reject(code, "selectors", reason);
        }
        Ok(())
    }

    /// Whether the filter can select records of this kind.
    #[must_use]
    pub fn applies_to(&self, population: Population) -> bool {
        self.selectors.iter().all(|it| it.dimension.applies_to(population))
    }

    /// Returns the filter for one row of a grouped result.
    #[must_use]
    pub fn of_row(&self, dimension: Dimension, key: &str, calendar: Calendar) -> Self {
        let mut filter = self.clone();
        let Period { since, until } = &mut filter.period;
        match calendar.parse(key, *since) {
            Ok(row) if dimension.is_time() => {
                (*since, *until) = (row.since.max(*since), row.until.min(*until))
            }
            _ => filter.selectors.push(Selector::new(dimension, key)),
        }
        filter
    }
}

/// One number for each of [`Figure::COUNTS`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Counts([u64; Figure::COUNTS.len()]);

impl Index<Figure> for Counts {
    type Output = u64;

    fn index(&self, figure: Figure) -> &u64 {
        &self.0[figure.listed() as usize]
    }
}

impl IndexMut<Figure> for Counts {
    fn index_mut(&mut self, figure: Figure) -> &mut u64 {
        &mut self.0[figure.listed() as usize]
    }
}

impl AddAssign<&Self> for Counts {
    fn add_assign(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(sum, it)| *sum = sum.saturating_add(it));
    }
}

impl Counts {
    /// Asks for each count.
    pub fn from_fn(count: impl Fn(Figure) -> u64) -> Self {
        Self(std::array::from_fn(|at| count(Figure::COUNTS[at])))
    }

    #[must_use]
    pub fn with(mut self, figure: Figure, count: impl Into<u64>) -> Self {
        self[figure] = count.into();
        self
    }

    /// Returns a figure. A rate is between 0 and 1, and `None` if there is nothing to relate to.
    #[must_use]
    pub fn value(&self, figure: Figure) -> Option<f64> {
        let Some([part, base]) = figure.sources().map(|it| it.map(|it| self[it] as f64)) else {
            let unit = if figure == Figure::Hours { HOUR_MS } else { 1.0 };
            return Some(self[figure] as f64 / unit);
        };
        (base > 0.0).then(|| match figure {
            Figure::UploadRate => base / (base + part),
            Figure::ReviewRate => part / base,
            _ => (base - part) / base,
        })
    }

    /// Returns a figure of a group, or `None` if the groups do not have its records.
    #[must_use]
    pub fn value_by(&self, figure: Figure, group_by: Option<Dimension>) -> Option<f64> {
        self.value(figure).filter(|_| group_by.is_none_or(|it| it.applies_to(figure.population())))
    }

    /// Returns the weighted mean of the rates that have a value.
    #[must_use]
    pub fn score(&self, weights: &[AssessmentWeight]) -> Option<f64> {
        let rates =
            weights.iter().filter_map(|it| Some((self.value(it.figure)?, it.weight.into())));
        let (sum, total) = rates.fold((0.0, 0.0), |it, (rate, weight): (f64, f64)| {
            (it.0 + rate * weight, it.1 + weight)
        });
        (total > 0.0).then(|| sum / total)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetStatistics {
    pub filter: StatisticsFilter,
    pub group_by: Option<Dimension>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatisticsRow {
    /// Empty for the records without a value.
    pub key: String,
    /// Name of a unit or an officer.
    pub title: Option<String>,
    pub counts: Counts,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statistics {
    pub total: Counts,
    /// Sorted by key. Groups without records have no row.
    pub rows: Vec<StatisticsRow>,
    /// From the policy that was in force at the end of the period.
    pub weights: Vec<AssessmentWeight>,
    pub policy_revision: u32,
    /// The cluster time by which deadlines are judged.
    pub time: Timestamp,
    /// The figures reflect exactly this many entries of the custody log.
    pub log_size: u64,
}

impl Statistics {
    /// Returns zeros for a group without records.
    #[must_use]
    pub fn row(&self, key: &str) -> Counts {
        let found = self.rows.binary_search_by(|it| it.key.as_str().cmp(key));
        found.map_or_else(|_| Counts::default(), |at| self.rows[at].counts)
    }
}

/// Requests a page of the records behind a figure, oldest first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListCounted {
    pub filter: StatisticsFilter,
    pub figure: Figure,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// Page size; 0 for the default.
    pub limit: usize,
}

/// A record behind a figure, with the facts that the figures use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedRecord {
    /// Evidence metadata, a case, a recorder at the end of the period, or a finding.
    pub record: Revision,
    /// The time that puts it into the period.
    pub time: Timestamp,
    /// What it adds to the count.
    pub amount: u64,
    /// Its values of each dimension.
    pub keys: Vec<Selector>,
    pub evidence: Option<EvidenceSummary>,
    /// What Custos has found in the evidence.
    pub findings: Vec<Finding>,
    pub reviews: Vec<Revision>,
    /// What a case lacks in the stages that it has left. `note` for video or audio without one.
    pub missing: Vec<String>,
    /// For a case, the same as data.
    pub missing_items: Vec<MissingItem>,
}

impl CountedRecord {
    #[must_use]
    pub fn values(&self, dimension: Dimension) -> &[String] {
        self.keys.iter().find(|it| it.dimension == dimension).map_or(&[], |it| &it.values)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedPage {
    pub records: Vec<CountedRecord>,
    /// Start of the next page, if there can be one.
    pub next: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r17_rates_without_records_have_no_value_and_no_weight() {
        let weights =
            [(Figure::UploadRate, 1), (Figure::TimelinessRate, 3), (Figure::PassRate, 96)]
                .map(|(figure, weight)| AssessmentWeight { figure, weight });
        assert_eq!(Counts::default().score(&weights), None);
        let counts = Counts::default()
            .with(Figure::AudioVisual, 4u64)
            .with(Figure::MissingSegments, 4u64)
            .with(Figure::LateUploads, 1u64);
        assert_eq!(counts.value(Figure::PassRate), None);
        assert_eq!(counts.score(&weights), Some((0.5 + 3.0 * 0.75) / 4.0));
    }

    #[test]
    fn rounding_hides_no_fault() {
        assert_eq!([0.0, 1e-9, 0.99999, 1.0].map(percent), ["0.0", "0.1", "99.9", "100.0"]);
    }
}
