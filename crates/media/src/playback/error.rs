//! Why a clip cannot be cut.

use std::fmt;

use custos_core::media::Position;

/// Why a clip cannot be cut. The text continues a sentence that starts with "the clip". Times are
/// milliseconds from the start of the recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClipError {
    /// The file is not MP4, MOV, Matroska, WebM or MPEG-TS.
    Format,
    /// The file uses the named feature of its format.
    Unsupported(&'static str),
    /// An MP4 file has no `moov` box.
    NoIndex,
    /// The structure of the file is invalid.
    Damaged,
    /// The index names bytes after the end of the file.
    CutOff,
    /// The recording ends at this time.
    AfterEnd(u64),
    /// The marked time has no frame of the main track.
    NoFrames,
    /// A decoder has no frame at which it can start.
    NoKeyFrame,
    /// The frames that the file offers as starts need earlier ones, and no key frame is near.
    GradualRefresh,
    /// The tracks of pictures have no place near the mark at which all of them can start.
    SeveralPictures,
    /// The edit list has a cut or pause at this time that players treat differently.
    Edit(u64),
    /// The times of the frames jump at this time, in a way that the cutter cannot follow.
    ClockJump(u64),
    /// The bytes of the clip lie between too many bytes of other times.
    Interleaving,
    /// The picture or the sound of the clip has more than this number of frames.
    TooLong(usize),
    /// Finding the clip exceeds a limit on reading or memory.
    Limit,
}

impl fmt::Display for ClipError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cause = match *self {
            Self::AfterEnd(end) => {
                return write!(f, "starts after the end of the recording, {}", Position(end));
            }
            Self::NoFrames => return f.write_str("marks a time in which the file has no frames"),
            Self::Edit(at) => {
                return write!(
                    f,
                    "spans a cut or pause in the file's edit list at {}, where some players would \
                     show other frames; apply for one clip before that time and one after it",
                    Position(at)
                );
            }
            Self::TooLong(frames) => {
                return write!(
                    f,
                    "has more than {frames} frames of picture or sound, which is about an hour; \
                     apply for shorter clips"
                );
            }
            Self::Format => "the file is not MP4, MOV, Matroska, WebM or MPEG-TS",
            Self::Unsupported(feature) => &format!("the file has {feature}"),
            Self::NoIndex => "the file has no index, as happens when a recorder loses power",
            Self::Damaged => "the structure of the file is damaged",
            Self::CutOff => "the file is cut off, and lacks frames of that time",
            Self::NoKeyFrame => "no key frame precedes that time",
            Self::GradualRefresh => {
                "the picture is renewed gradually (intra refresh), and has no complete key frame \
                 in the ten seconds before that time"
            }
            Self::SeveralPictures => {
                "the file has several pictures whose key frames are too far from each other"
            }
            Self::ClockJump(at) => &format!("the file's clock jumps at {}", Position(at)),
            Self::Interleaving => "the file stores picture and sound of that time too far apart",
            Self::Limit => "finding its frames needs more than 2 GiB of reads or too much memory",
        };
        write!(f, "cannot be cut, because {cause}; apply for the whole evidence instead")
    }
}

impl std::error::Error for ClipError {}
