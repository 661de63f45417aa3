//! Why a decoder has given no result.

use std::io;

pub(crate) type Result<T> = std::result::Result<T, DecodeError>;

/// A failure with its reason.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct DecodeError {
    /// Decides what users are told, and whether the work is tried again.
    pub reason: Reason,
    /// Never quotes the child, whose messages can disclose content.
    pub detail: String,
}

impl DecodeError {
    /// Describes a failure.
    pub fn new(reason: Reason, detail: impl Into<String>) -> Self {
        Self { reason, detail: detail.into() }
    }

    pub(crate) fn system(error: impl Into<io::Error>) -> Self {
        Self::new(Reason::System, format!("cannot run the decoder: {}", error.into()))
    }

    pub(crate) fn output(error: io::Error) -> Self {
        Self::new(Reason::OutputFailed, format!("cannot deliver the output: {error}"))
    }
}

/// The kind of a [`DecodeError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// The program is not installed, cannot start, or fails on every file.
    MissingProgram,
    /// The program cannot be confined on this machine.
    Unconfined,
    /// The program lacks a part that this work needs, or fails on input that Custos has made.
    ToolFault,
    /// The file is in no format that can be decoded.
    Unrecognized,
    /// The decoder has rejected the content.
    Damaged,
    /// An MP4 lacks its index. [`crate::Ffmpeg::recover`] can help.
    NoIndex,
    /// The index cannot be rebuilt with this healthy file.
    Unrecoverable,
    /// Picture and sound cannot be put on one timeline.
    Unmappable,
    /// The file has no picture.
    NoPicture,
    /// The file has no sound.
    NoSound,
    /// The picture or the output is larger than the limit.
    TooLarge,
    /// The recording is longer than the limit.
    TooLong,
    /// The time is not in the recording.
    OutOfRange,
    /// A mask would hide nothing.
    MaskOutside,
    /// A label cannot be drawn.
    MissingFont,
    /// The masks for all faces would exceed the limits of a redaction.
    TooManyFaces,
    /// The decoder has crashed.
    Crashed,
    /// The decoder has made no progress, or has used up its processor time.
    Stalled,
    /// The decoder needs more memory than it may have.
    OutOfMemory,
    /// The original could not be read.
    SourceFailed,
    /// The caller did not take the output.
    OutputFailed,
    /// The caller has cancelled the work.
    Cancelled,
    /// The operating system has refused something, or has ended the decoder.
    System,
}

impl Reason {
    /// Returns a name that never changes.
    pub fn code(self) -> &'static str {
        match self {
            Self::MissingProgram => "missing-program",
            Self::Unconfined => "unconfined",
            Self::ToolFault => "tool-fault",
            Self::Unrecognized => "unrecognized",
            Self::Damaged => "damaged",
            Self::NoIndex => "no-index",
            Self::Unrecoverable => "unrecoverable",
            Self::Unmappable => "unmappable",
            Self::NoPicture => "no-picture",
            Self::NoSound => "no-sound",
            Self::TooLarge => "too-large",
            Self::TooLong => "too-long",
            Self::OutOfRange => "out-of-range",
            Self::MaskOutside => "mask-outside",
            Self::MissingFont => "missing-font",
            Self::TooManyFaces => "too-many-faces",
            Self::Crashed => "crashed",
            Self::Stalled => "stalled",
            Self::OutOfMemory => "out-of-memory",
            Self::SourceFailed => "source-failed",
            Self::OutputFailed => "output-failed",
            Self::Cancelled => "cancelled",
            Self::System => "system",
        }
    }

    /// Whether the file is the cause, so that another attempt would end the same way.
    pub fn is_permanent(self) -> bool {
        !matches!(
            self,
            Self::MissingProgram
                | Self::Unconfined
                | Self::ToolFault
                | Self::SourceFailed
                | Self::OutputFailed
                | Self::Cancelled
                | Self::System
        )
    }

    pub(crate) fn because(self, detail: impl Into<String>) -> DecodeError {
        DecodeError::new(self, detail)
    }
}
