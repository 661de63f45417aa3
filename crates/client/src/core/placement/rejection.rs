use crate::core::{ErasureProfile, ErrorKind, FailureDomain, Rejection, RejectionCode, Rule};

/// Why placement groups cannot be planned.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlacementRejection {
    #[error(
        "{profile} needs {} {level}s; the cluster has {domains} ({})",
        profile.total(),
        match level {
            FailureDomain::Disk => format!("on {hosts} hosts"),
            _ => format!("and {disks} disks"),
        }
    )]
    TooFewDomains {
        profile: ErasureProfile,
        level: FailureDomain,
        /// Failure domains with a disk in service.
        domains: usize,
        /// Hosts with a disk in service.
        hosts: usize,
        disks: usize,
    },
    #[error(
        "{profile} already has {placement_groups} placement groups for {disks} disks; specify a count to add more"
    )]
    EnoughPlacementGroups { profile: ErasureProfile, placement_groups: usize, disks: usize },
    #[error("cannot create {count} placement groups at once; must be 1 to {max}")]
    Count { count: u32, max: u32 },
}

impl PlacementRejection {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.code().kind()
    }

    fn code(&self) -> RejectionCode {
        match self {
            Self::TooFewDomains { .. } => RejectionCode::InsufficientDisks,
            Self::EnoughPlacementGroups { .. } => RejectionCode::NoChange,
            Self::Count { .. } => RejectionCode::OutOfRange,
        }
    }
}

impl From<PlacementRejection> for Rejection {
    fn from(rejection: PlacementRejection) -> Self {
        let (rule, field) = match rejection {
            PlacementRejection::TooFewDomains { .. } => (Rule::I1, "failure_domain"),
            PlacementRejection::EnoughPlacementGroups { .. } | PlacementRejection::Count { .. } => {
                (Rule::I10, "count")
            }
        };
        Self::new(rejection.code(), rule, field, rejection.to_string())
    }
}
