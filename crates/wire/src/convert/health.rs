//! Alarms, and the faults of disks and stations.

use custos_core::{
    health::{Alarm, AlarmKind, Suspicion, SuspicionKind},
    station::ProblemKind,
};

use crate::{FieldError, ProtoField, v1};

macro_rules! any_name_in_proto {
    ($($kind:ty),+) => {$(
        impl ProtoField<String> for $kind {
            fn to_proto(&self) -> String {
                self.to_string()
            }

            fn from_proto(name: String) -> Result<Self, FieldError> {
                Ok(Self::from_name(&name))
            }
        }
    )+};
}

any_name_in_proto!(AlarmKind, ProblemKind);

impl ProtoField<v1::ClusterAlarm> for Alarm {
    fn to_proto(&self) -> v1::ClusterAlarm {
        let Self { kind, severity, subject, message, .. } = self.clone();
        v1::ClusterAlarm { kind: kind.to_string(), is_error: severity.into(), subject, message }
    }

    fn from_proto(sent: v1::ClusterAlarm) -> Result<Self, FieldError> {
        let alarm = Self::new(AlarmKind::from_name(&sent.kind), sent.message);
        Ok(alarm.of(sent.subject).with_severity(sent.is_error.into()))
    }
}

/// All releases send the kind as the first words of the reason.
impl ProtoField<String> for Suspicion {
    fn to_proto(&self) -> String {
        self.to_string()
    }

    fn from_proto(reason: String) -> Result<Self, FieldError> {
        let read = |kind: &SuspicionKind| Some(Self::new(*kind, reason.strip_prefix(kind.name())?));
        Ok(SuspicionKind::ALL.iter().find_map(read).unwrap_or_else(|| reason.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alarm_of_a_newer_server_is_passed_on() {
        let [kind, subject, message] = ["later", "a", "b"].map(str::to_owned);
        let sent = v1::ClusterAlarm { kind, is_error: false, subject, message };
        assert_eq!(Alarm::from_proto(sent.clone()).expect("valid").to_proto(), sent);
    }

    #[test]
    fn the_released_reasons_of_suspect_disks_keep_their_kinds() {
        for (reason, kind) in [
            ("the ledger is behind: a", SuspicionKind::LedgerBehind),
            ("it is read-only: a", SuspicionKind::ReadOnly),
            ("it fails repeatedly (a); replace it", SuspicionKind::FailsRepeatedly),
            ("its bucket: it is read-only", SuspicionKind::Bucket),
            ("it is slow", SuspicionKind::Other),
        ] {
            let read = Suspicion::from_proto(reason.to_owned()).expect("valid");
            assert_eq!((read.kind(), read.to_proto().as_str()), (kind, reason));
        }
    }
}
