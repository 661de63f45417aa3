use custos_core::ErrorKind;

/// Why bytes do not have the expected format. `what` names the format, such as `shard header`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    #[error("{what} has {found} bytes; must have {expected}")]
    Length { what: &'static str, expected: usize, found: usize },
    #[error("{what} has invalid magic bytes")]
    Magic { what: &'static str },
    #[error("{what} has version {found}; supported up to {known}")]
    Version { what: &'static str, found: u8, known: u8 },
    #[error("{what} has CRC-32C {stored:08x}; computed {computed:08x}")]
    Checksum { what: &'static str, stored: u32, computed: u32 },
    #[error("{what}: {field} has the invalid value {found}")]
    Field { what: &'static str, field: &'static str, found: String },
    #[error("{what} does not match its hash")]
    Hash { what: &'static str },
    /// The bytes are valid but belong to something else.
    #[error("{what}: {field} is {found}; expected {expected}")]
    Identity { what: &'static str, field: &'static str, expected: String, found: String },
}

impl FormatError {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        ErrorKind::Integrity
    }
}
