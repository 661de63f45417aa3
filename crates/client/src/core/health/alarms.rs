//! Failures that the ledger or a gateway knows. The status, the console and the metrics all show each kind.

use super::{HealthIssue, Severity};
use crate::core::named::named_enum;

macro_rules! alarm_kinds {
    ($($(#[$doc:meta])* $name:ident = $text:literal, $severity:ident;)+) => {
        named_enum!(
            #[non_exhaustive]
            ClusterAlarmKind { $($(#[$doc])* $name = $text),+ }
        );

        impl ClusterAlarmKind {
            fn severity(self) -> Severity {
                match self { $(Self::$name => Severity::$severity),+ }
            }
        }
    };
}

alarm_kinds! {
    /// A witness has seen a custody log that the current one does not continue.
    WitnessSplit = "witness-split", Error;
    WitnessSilent = "witness-silent", Error;
    TimeStampSilent = "time-stamp-silent", Error;
    StationSilent = "station-silent", Notice;
    StationBehind = "station-behind", Notice;
    /// The backup that a gateway takes by itself has failed. Only that gateway reports it.
    BackupStale = "backup-stale", Error;
    /// A gateway cannot send its alarms. Only that gateway reports it.
    AlarmsUndelivered = "alarms-undelivered", Error;
}

/// A failure that lasts until its cause ends. Every role may read it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterAlarm {
    /// The name of a [`ClusterAlarmKind`]. A newer server can have others.
    pub kind: String,
    /// Otherwise it is a notice.
    pub is_error: bool,
    /// What has failed, such as the name of a witness.
    pub subject: String,
    /// One line for people, which names the subject.
    pub message: String,
}

impl ClusterAlarm {
    #[must_use]
    pub fn new(
        kind: ClusterAlarmKind,
        subject: impl Into<String>,
        message: impl Into<String>,
    ) -> Self {
        let is_error = kind.severity() == Severity::Error;
        Self { kind: kind.to_string(), is_error, subject: subject.into(), message: message.into() }
    }
}

impl From<ClusterAlarm> for HealthIssue {
    fn from(alarm: ClusterAlarm) -> Self {
        let kind = ClusterAlarmKind::from_name(&alarm.kind).map_or("alarm", ClusterAlarmKind::name);
        let severity = if alarm.is_error { Severity::Error } else { Severity::Notice };
        Self::new(severity, kind, alarm.message)
    }
}
