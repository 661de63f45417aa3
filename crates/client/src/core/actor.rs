use crate::core::named::named_enum;

named_enum!(
    /// Role of a person or service: the `OU` of the certificate subject.
    Role {
        /// A user with all permissions of a person, only in development mode.
        Developer = "developer",
        /// A collection station, which uploads evidence from recorders.
        Station = "station",
        /// A service that streams evidence to players.
        Playback = "playback",
        /// Custos itself.
        System = "system",
        /// 执法人员: an officer with a law-enforcement certificate.
        Officer = "officer",
        /// 辅助人员: assists with recording but never signs (rule R7).
        Auxiliary = "auxiliary",
        /// Responsible for filing, retention and use of evidence (rule R26).
        Custodian = "custodian",
        /// Head of a unit, who approves copies (rule R18).
        UnitHead = "unit-head",
        /// Reviews recordings for completeness and lawful conduct (rule R16).
        Reviewer = "reviewer",
        /// Audits the store and its users.
        Auditor = "auditor",
        /// Operates the cluster and the directory; has no access to evidence.
        Administrator = "administrator",
        /// Another system that reads and watches records (rule R24). It is registered like a person.
        Integration = "integration",
        /// Operates disks, nodes, scrub and repair; has no access to records.
        Operator = "operator",
        /// Takes backups of the ledger; has no access to records.
        Backup = "backup",
    }
);

impl Role {
    /// Whether the actor must be registered as a person.
    #[must_use]
    pub fn is_person(self) -> bool {
        !matches!(
            self,
            Self::Developer
                | Self::Station
                | Self::Playback
                | Self::System
                | Self::Operator
                | Self::Backup
        )
    }

    /// Whether it may change disks, nodes and the members of the ledger.
    #[must_use]
    pub fn operates_cluster(self) -> bool {
        matches!(self, Self::Developer | Self::Administrator | Self::Operator)
    }
}

/// The person or service that executes a command, as identified by its client certificate (rule
/// R26).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Actor {
    /// Common name of the certificate's subject, at most 64 bytes.
    pub name: String,
    /// Organisational unit of the certificate's subject.
    pub role: Role,
    /// SHA-256 of the public key of the certificate or session, as a `SubjectPublicKeyInfo`.
    pub fingerprint: [u8; 32],
}

impl Actor {
    /// Returns the ID of the actor's key.
    #[must_use]
    pub fn key_id(&self) -> String {
        crate::core::records::Key::id_of(self.fingerprint)
    }

    /// The actor of commands that Custos executes itself.
    #[must_use]
    pub fn system() -> Self {
        Self { name: "custosd".to_owned(), role: Role::System, fingerprint: [0; 32] }
    }
}
