//! What the status, the console, the metrics and the messages to administrators report.

use serde::{Deserialize, Serialize};

use super::AlarmKind;
use crate::{DiskId, DiskStatus, NodeStatus};

/// Whether an administrator must act. It is stored and sent as the flag `is_error`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "bool", into = "bool")]
pub enum Severity {
    /// Something does not work.
    Error,
    /// Everything works.
    Notice,
}

impl Severity {
    #[must_use]
    pub fn name(self) -> &'static str {
        if self == Self::Error { "error" } else { "notice" }
    }
}

impl From<bool> for Severity {
    fn from(is_error: bool) -> Self {
        if is_error { Self::Error } else { Self::Notice }
    }
}

impl From<Severity> for bool {
    fn from(severity: Severity) -> Self {
        severity == Severity::Error
    }
}

/// A deviation from a healthy cluster that lasts until its cause ends. Every role may read it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alarm {
    pub kind: AlarmKind,
    #[serde(rename = "is_error")]
    pub severity: Severity,
    /// Identifies the disk, node, station or witness; empty for the whole cluster.
    pub subject: String,
    #[serde(default)]
    pub parameters: AlarmParameters,
    /// One English line for people, which names the subject.
    pub message: String,
}

/// What the program that has raised an alarm knows about it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmParameters {
    pub node: Option<String>,
    pub disk: Option<DiskId>,
    /// How people know the subject: `NODE/DISK`, or the path of a volume.
    pub name: Option<String>,
    /// Of a message that was not delivered.
    pub recipient: Option<String>,
    pub free_bytes: Option<u64>,
    pub used_percent: Option<u64>,
    pub days_left: Option<u64>,
}

impl Alarm {
    /// Creates an alarm of the whole cluster, with the usual severity of its kind.
    pub fn new(kind: AlarmKind, message: impl Into<String>) -> Self {
        let (subject, parameters) = Default::default();
        Self { severity: kind.severity(), kind, subject, parameters, message: message.into() }
    }

    #[must_use]
    pub fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    #[must_use]
    pub fn of(self, subject: impl Into<String>) -> Self {
        Self { subject: subject.into(), ..self }
    }

    pub(super) fn of_node(mut self, name: &str) -> Self {
        self.parameters.node = Some(name.to_owned());
        self.of(name)
    }

    #[must_use]
    pub fn of_disk(mut self, node: &NodeStatus, disk: &DiskStatus) -> Self {
        self.parameters.disk = Some(disk.id);
        self.parameters.name = Some(format!("{}/{}", node.name, disk.name));
        self.of_node(&node.name).of(disk.id.to_string())
    }

    #[must_use]
    pub fn subject_name(&self) -> &str {
        self.parameters.name.as_ref().unwrap_or(&self.subject)
    }

    /// The figures of an alarm can change while the problem stays the same.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.kind, &self.subject) == (&other.kind, &other.subject)
    }
}
