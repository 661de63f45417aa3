//! Tells apart the causes of I/O errors, because only one of them says that a device is broken.

use std::io;

/// The cause of an I/O error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The process lacks file descriptors, memory or threads.
    Process,
    /// The file system lacks space or inodes, or a quota is used up.
    Space,
    /// The file system is mounted read-only.
    ReadOnly,
    /// Any other cause.
    Device,
}

/// Error numbers of Linux.
const CAUSES: [(i32, Fault); 7] = [
    (11, Fault::Process),  // EAGAIN
    (12, Fault::Process),  // ENOMEM
    (23, Fault::Process),  // ENFILE
    (24, Fault::Process),  // EMFILE
    (28, Fault::Space),    // ENOSPC
    (30, Fault::ReadOnly), // EROFS
    (122, Fault::Space),   // EDQUOT
];

impl Fault {
    #[must_use]
    pub fn of(error: &io::Error) -> Self {
        let is_cause = |number| match error.raw_os_error() {
            Some(own) => own == number,
            None => error.kind() == io::Error::from_raw_os_error(number).kind(),
        };
        Self::find(is_cause)
    }

    /// Classifies the error of a library that has the cause only in its message.
    #[must_use]
    pub fn of_message(message: &str) -> Self {
        Self::find(|number| {
            let text = io::Error::from_raw_os_error(number).to_string();
            message.contains(text.split(" (os error").next().unwrap_or(&text))
        })
    }

    fn find(is_cause: impl Fn(i32) -> bool) -> Self {
        CAUSES.iter().find(|(number, _)| is_cause(*number)).map_or(Self::Device, |it| it.1)
    }
}

/// Returns whether an error message names a cause that leaves stored data intact and can pass.
#[must_use]
pub fn names_shortage(message: &str) -> bool {
    Fault::of_message(message) != Fault::Device
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_and_their_messages_have_the_same_cause() {
        for (number, words, fault) in [
            (24, "Too many open files", Fault::Process),
            (12, "Cannot allocate memory", Fault::Process),
            (11, "Resource temporarily unavailable", Fault::Process),
            (28, "No space left on device", Fault::Space),
            (122, "Disk quota exceeded", Fault::Space),
            (30, "Read-only file system", Fault::ReadOnly),
            (5, "Input/output error", Fault::Device),
        ] {
            assert_eq!(Fault::of(&io::Error::from_raw_os_error(number)), fault, "{words}");
            assert_eq!(Fault::of_message(&format!("IO error: 7.log: {words}")), fault, "{words}");
        }
        assert_eq!(Fault::of(&io::ErrorKind::StorageFull.into()), Fault::Space);
        assert_eq!(Fault::of(&io::Error::other("a bad sector")), Fault::Device);
    }
}
