//! The health of stations: what an agent reports, and what the ledger makes of it.

use serde::Serialize;

use crate::{
    Timestamp,
    limits::{ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX},
    named::{named_enum, open_enum},
};

/// Most problems in one report.
pub const PROBLEMS_MAX: usize = 32;
pub const INTERVAL_SECONDS_DEFAULT: u32 = 60;
pub const INTERVAL_SECONDS_MAX: u32 = 3600;

open_enum!(
    /// The kinds of problems that Custos reports. Other agents can add their own.
    ProblemKind {
        CameraPulled = "camera-pulled",
        CardFull = "card-full",
        CardReadOnly = "card-read-only",
        /// The clock of a camera.
        ClockWrong = "clock-wrong",
        /// The cluster cannot return a file that it has sealed.
        EvidenceLost = "evidence-lost",
        FileGrowing = "file-growing",
        FootageHidden = "footage-hidden",
        GatewayUnreachable = "gateway-unreachable",
        /// The agent was killed, or its machine lost power.
        Interrupted = "interrupted",
        MountFailed = "mount-failed",
        NameCollision = "name-collision",
        /// The agent cannot tell whether files are still being written.
        NotDeleted = "not-deleted",
        NotUnderstood = "not-understood",
        RecorderUnregistered = "recorder-unregistered",
        Rejected = "rejected",
        RenewalFailed = "renewal-failed",
        SpaceLow = "space-low",
        SpoolFull = "spool-full",
        StationClockWrong = "station-clock-wrong",
        Unreadable = "unreadable",
        WrongReceipt = "wrong-receipt",
    }
);

/// Returns what a station signs with its join code to register the key with this ID.
#[must_use]
pub fn join_statement(key_id: &str) -> Vec<u8> {
    format!("custos station join\n{key_id}\n").into_bytes()
}

/// What a station says about itself. All times are by its own clock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct StationReport {
    pub version: String,
    /// When the report was sent.
    pub time: Option<Timestamp>,
    /// Until the next report; 0 for the default.
    pub interval_seconds: u32,
    /// Files that are not sealed yet.
    pub waiting_files: u64,
    pub waiting_bytes: u64,
    /// When the station first saw the oldest of them.
    pub oldest_waiting_since: Option<Timestamp>,
    /// Of the spool, or else of the state directory.
    pub free_bytes: Option<u64>,
    pub total_bytes: Option<u64>,
    /// Docked cameras.
    pub cameras: u32,
    /// The most important first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<StationProblem>,
    /// Problems that did not fit into the report.
    pub omitted_problems: u32,
}

impl StationReport {
    /// Shortens the report to the limits, so that no odd file name makes a station look silent.
    #[must_use]
    pub fn within_limits(mut self) -> Self {
        let shorten = |text: &mut String, bytes_max| {
            *text = text.replace(char::is_control, " ");
            text.truncate(text.floor_char_boundary(bytes_max));
        };
        // One problem of each kind stays, however many there are of another.
        if self.problems.len() > PROBLEMS_MAX {
            let mut kinds = std::collections::BTreeSet::new();
            let (first, further): (Vec<_>, _) =
                self.problems.into_iter().partition(|it| kinds.insert(it.kind.clone()));
            self.problems = [first, further].concat();
            let omitted = self.problems.drain(PROBLEMS_MAX..).count();
            self.omitted_problems =
                self.omitted_problems.saturating_add(omitted.try_into().unwrap_or(u32::MAX));
        }
        self.interval_seconds = self.interval_seconds.min(INTERVAL_SECONDS_MAX);
        shorten(&mut self.version, ID_BYTES_MAX);
        for problem in &mut self.problems {
            shorten(&mut problem.subject, TITLE_BYTES_MAX);
            shorten(&mut problem.detail, REASON_BYTES_MAX);
        }
        self
    }
}

/// Something at a station that an administrator should look at.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StationProblem {
    pub kind: ProblemKind,
    /// The camera or file.
    pub subject: String,
    pub detail: String,
    pub since: Option<Timestamp>,
}

impl StationProblem {
    pub fn new(
        kind: ProblemKind,
        subject: impl Into<String>,
        detail: impl Into<String>,
        since: Option<Timestamp>,
    ) -> Self {
        Self { kind, subject: subject.into(), detail: detail.into(), since }
    }
}

named_enum!(
    /// The most urgent first.
    #[derive(Default)]
    #[non_exhaustive]
    StationState {
        /// It has missed five reports.
        Silent = "silent",
        /// A file has waited for half of the time after which an upload is late.
        Behind = "behind",
        Problems = "problems",
        Ok = "ok",
        /// It has never reported.
        NoAgent = "no-agent",
        Inactive = "inactive",
        /// Only a later version knows it.
        #[default]
        Other = "other",
    }
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct StationStatus {
    pub id: String,
    /// `None` if the station is not registered.
    pub org_unit: Option<String>,
    pub state: StationState,
    /// Cluster time of the last report.
    pub reported_at: Option<Timestamp>,
    /// The last report, without its problems.
    pub report: Option<StationReport>,
    /// Positive if the station's clock was ahead of cluster time.
    pub clock_ahead_ms: Option<i64>,
    /// How long the oldest file had waited at the last report.
    pub oldest_waiting_seconds: Option<u64>,
    /// Those of the report, and those that the ledger has noticed.
    pub problems: Vec<StationProblem>,
}

impl StationStatus {
    /// Also counts the problems that did not fit into the report.
    #[must_use]
    pub fn problem_count(&self) -> u64 {
        self.problems.len() as u64
            + self.report.as_ref().map_or(0, |it| u64::from(it.omitted_problems))
    }
}
