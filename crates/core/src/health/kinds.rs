//! The table of all alarms: name, usual severity, and the topic of its texts in `alarms.ftl`.

use super::Severity;
use crate::named::open_enum;

macro_rules! alarm_kinds {
    ($($(#[$group_doc:meta])* $group:ident {
        $($(#[$doc:meta])* $kind:ident = $name:literal, $severity:ident, $topic:literal;)+
    })+) => {
        open_enum!(AlarmKind { $($($(#[$doc])* $kind = $name,)+)+ });

        impl AlarmKind {
            $($(#[$group_doc])* pub const $group: &[Self] = &[$(Self::$kind),+];)+

            pub(super) fn severity(&self) -> Severity {
                match self { $($(Self::$kind => Severity::$severity,)+)+ _ => Severity::Error }
            }

            /// Returns the IDs of its headline and its advice in the catalogues.
            #[must_use]
            pub fn text_ids(&self) -> [String; 2] {
                let topic = match self { $($(Self::$kind => $topic,)+)+ _ => "storage" };
                [format!("alarm-{topic}"), format!("alarm-{topic}-advice")]
            }
        }
    };
}

alarm_kinds! {
    /// The ledger or a gateway raises these, and the metric `custos_alarms` counts them.
    REPORTED {
        /// A witness has seen a custody log that the current one does not continue.
        WitnessSplit = "witness-split", Error, "split";
        WitnessSilent = "witness-silent", Error, "endorser";
        TimeStampSilent = "time-stamp-silent", Error, "endorser";
        StationSilent = "station-silent", Notice, "station";
        StationBehind = "station-behind", Notice, "station";
        /// The backup that a gateway takes by itself has failed. Only that gateway reports it.
        BackupStale = "backup-stale", Error, "backup";
        /// A gateway cannot send its alarms. Only that gateway reports it.
        AlarmsUndelivered = "alarms-undelivered", Error, "delivery";
        /// Fewer than two administrators can approve changes.
        AdministratorsMissing = "administrators-missing", Error, "administrators";
    }
    /// The program that shows or sends these finds them itself, mostly in the status of the cluster.
    OBSERVED {
        ClockAhead = "clock-ahead", Error, "clock";
        ClockBehind = "clock-behind", Error, "clock";
        ClockUnconfirmed = "clock-unconfirmed", Error, "clock";
        RestoreUnconfirmed = "restore-unconfirmed", Error, "restore";
        Unreadable = "unreadable", Error, "unreadable";
        LastFailure = "last-failure", Error, "last-failure";
        Outage = "outage", Error, "storage";
        NoProgress = "no-progress", Error, "storage";
        NoSpace = "no-space", Error, "repair-space";
        RepairPaused = "repair-paused", Notice, "paused";
        Damage = "damage", Error, "disk";
        NoNodes = "no-nodes", Error, "storage";
        NoPlacementGroups = "no-placement-groups", Error, "storage";
        NodeUnreachable = "node-unreachable", Error, "server";
        DiskErrors = "disk-errors", Notice, "disk";
        DiskFilling = "disk-filling", Notice, "disk-space";
        DiskFull = "disk-full", Error, "disk-space";
        DiskMissing = "disk-missing", Error, "disk-failed";
        DiskOffline = "disk-offline", Error, "disk-failed";
        DiskReadOnly = "disk-read-only", Error, "disk";
        DiskReleased = "disk-released", Error, "disk";
        DiskRemoved = "disk-removed", Error, "disk";
        DiskSuspect = "disk-suspect", Error, "disk";
        Quarantine = "quarantine", Notice, "disk";
        ScrubPaused = "scrub-paused", Notice, "paused";
        SharedFileSystem = "shared-file-system", Notice, "shared-device";
        LedgerBehind = "ledger-behind", Error, "server";
        LedgerClock = "ledger-clock", Error, "clock";
        LedgerEven = "ledger-even", Error, "server";
        LedgerFilling = "ledger-filling", Notice, "ledger-space";
        LedgerLearner = "ledger-learner", Notice, "server";
        LedgerNoLeader = "ledger-no-leader", Error, "server";
        LedgerNoQuorum = "ledger-no-quorum", Error, "server";
        LedgerNoRedundancy = "ledger-no-redundancy", Error, "server";
        LedgerOutside = "ledger-outside", Error, "server";
        LedgerUnavailable = "ledger-unavailable", Error, "server";
        LedgerUnreachable = "ledger-unreachable", Error, "server";
        LogNotSigned = "log-not-signed", Error, "storage";
        CertificateExpiring = "certificate-expiring", Error, "certificate";
        KekNotRotated = "kek-not-rotated", Notice, "key";
        KekRotating = "kek-rotating", Notice, "key";
        KeyFileUnusable = "key-file-unusable", Error, "key";
        KeyRecovery = "key-recovery", Error, "key";
        SetupUnfinished = "setup-unfinished", Notice, "storage";
        QuotaNearlyUsed = "quota-nearly-used", Notice, "station";
        MediaIncomplete = "media-incomplete", Notice, "storage";
    }
}
