use std::io;

use custos_core::derived::TEXT_BYTES_MAX;
use custos_decoder::{DecodeError, Reason};
use custos_wire::WireError;

pub(crate) const MISSING_MODEL: &str = "missing-model";

/// Why a job did not finish. The ledger stores it, so it must not quote the content.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) code: String,
    pub(crate) detail: String,
    /// Another attempt would fail in the same way.
    pub(crate) is_permanent: bool,
}

impl Failure {
    pub(crate) fn permanent(code: &str, detail: impl ToString) -> Self {
        Self { code: code.to_owned(), detail: one_line(&detail.to_string()), is_permanent: true }
    }

    pub(crate) fn transient(code: &str, detail: impl ToString) -> Self {
        Self { is_permanent: false, ..Self::permanent(code, detail) }
    }

    /// Returns whether an ffmpeg that does not work would give this failure for a healthy file.
    pub(crate) fn can_be_due_to_ffmpeg(&self) -> bool {
        use Reason::{Crashed, Damaged, OutOfMemory, Stalled, ToolFault, Unmappable};
        let reasons = [Crashed, Damaged, OutOfMemory, Stalled, ToolFault, Unmappable];
        reasons.iter().any(|it| it.code() == self.code)
    }

    /// Returns whether the machine is the cause, so that other jobs would fail too.
    pub(crate) fn lacks_tool(&self) -> bool {
        [MISSING_MODEL, Reason::MissingProgram.code(), Reason::Unconfined.code()]
            .contains(&&*self.code)
    }
}

/// Returns a text in a form that the ledger accepts.
pub(crate) fn one_line(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].replace(char::is_control, " ")
}

impl From<DecodeError> for Failure {
    fn from(DecodeError { reason, detail }: DecodeError) -> Self {
        Self { is_permanent: reason.is_permanent(), ..Self::permanent(reason.code(), detail) }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::transient("store", error)
    }
}

impl From<WireError> for Failure {
    fn from(error: WireError) -> Self {
        Self::transient("store", error)
    }
}
