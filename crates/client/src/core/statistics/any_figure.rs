//! All figures, including those that are newer than [`Figure`].

use std::{fmt, str::FromStr};

use super::{COUNTS, Counts, Dimension, Figure, ListCounted, Population, StatisticsFilter};
use crate::core::{UnknownName, named::unknown_name};

/// A [`Figure`] or a newer count, with the same methods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum AnyFigure {
    Basic(Figure),
    /// Video and audio without a written note (rules R6, R17).
    MissingNotes,
}

impl AnyFigure {
    /// In the order in which they are shown: the counts, then the rates.
    pub const ALL: &[Self] = &{
        let (mut all, mut at) = ([Self::MissingNotes; Figure::ALL.len() + 1], 0);
        while at < Figure::ALL.len() {
            all[at + (at > Figure::MissingNotices as usize) as usize] =
                Self::Basic(Figure::ALL[at]);
            at += 1;
        }
        all
    };
    pub const COUNTS: &[Self] = Self::ALL.split_at(Self::ALL.len() - Figure::RATES.len()).0;
    pub const RATES: &[Self] = Self::ALL.split_at(Self::COUNTS.len()).1;

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Basic(it) => it.name(),
            Self::MissingNotes => "missing-notes",
        }
    }

    /// Returns a figure with the same records and the same unit.
    fn like(self) -> Figure {
        match self {
            Self::Basic(it) => it,
            Self::MissingNotes => Figure::AudioVisual,
        }
    }

    /// Returns a small number that differs for each count.
    #[must_use]
    pub fn slot(self) -> usize {
        match self {
            Self::Basic(it) => it.listed() as usize,
            Self::MissingNotes => COUNTS,
        }
    }

    #[must_use]
    pub fn sources(self) -> Option<[Figure; 2]> {
        self.like().sources()
    }

    #[must_use]
    pub fn listed(self) -> Self {
        self.sources().map_or(self, |[explaining, _]| explaining.into())
    }

    #[must_use]
    pub fn population(self) -> Population {
        self.like().population()
    }

    #[must_use]
    pub fn format(self, value: Option<f64>) -> String {
        self.like().format(value)
    }

    /// See [`Counts::value_by`].
    #[must_use]
    pub fn value(self, counts: &Counts, group_by: Option<Dimension>) -> Option<f64> {
        let value = counts.value_by(self.like(), group_by)?;
        Some(if let Self::Basic(_) = self { value } else { counts.get(self) as f64 })
    }
}

impl Counts {
    /// Returns a count, or the one that explains a rate.
    #[must_use]
    pub fn get(&self, figure: AnyFigure) -> u64 {
        self.0[figure.slot()]
    }

    /// Asks for each count.
    pub fn from_fn(count: impl Fn(AnyFigure) -> u64) -> Self {
        let mut counts = Self::default();
        AnyFigure::COUNTS.iter().for_each(|it| counts.0[it.slot()] = count(*it));
        counts
    }
}

impl From<Figure> for AnyFigure {
    fn from(figure: Figure) -> Self {
        Self::Basic(figure)
    }
}

impl fmt::Display for AnyFigure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for AnyFigure {
    type Err = UnknownName;

    fn from_str(text: &str) -> Result<Self, UnknownName> {
        let all = Self::ALL.iter().copied();
        all.clone()
            .find(|it| it.name() == text)
            .ok_or_else(|| unknown_name(text, all.map(Self::name)))
    }
}

/// [`ListCounted`] for every figure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListAnyCounted {
    pub filter: StatisticsFilter,
    pub figure: AnyFigure,
    pub after: Option<String>,
    pub limit: usize,
}

impl From<ListCounted> for ListAnyCounted {
    fn from(ListCounted { filter, figure, after, limit }: ListCounted) -> Self {
        Self { filter, figure: figure.into(), after, limit }
    }
}
