//! Runs ffmpeg and other decoders as confined child processes.
//!
//! Owns the confinement (ADR 55), the arguments of ffmpeg, the time, picture and sound of a recording
//! (ADR 60), and the recovery of an MP4 without its index. Must not know evidence, keys, the ledger or
//! async code: the caller supplies a [`Source`], and every call blocks.
//!
//! The content is untrusted, and so is a child that has read any of it.
//!
//! Start with [`Sandbox`], then [`Ffmpeg`] and [`Recording`].

mod error;
mod exif;
mod ffmpeg;
mod heif;
mod matroska;
mod mp4;
mod recovery;
mod running;
mod sandbox;
mod source;
mod timeline;

pub use crate::{
    error::{DecodeError, Reason},
    exif::orientation,
    ffmpeg::{
        Ffmpeg, Recording,
        copies::{Method, PIECE_DURATION, Sink},
        encoding::STILL_MAX,
        feed::Feed,
        frames::{Frame, Frames},
        photo::Photo,
        pictures::{Poster, Sprite},
        pieces::{Piece, Splitter},
        probe::{Audio, Probe, Video},
        samples::Samples,
        survey::{Examination, Irregularity},
    },
    heif::{Heif, unpack_heif},
    matroska::{FrameFormat, FrameReader, SoundFormat},
    recovery::rebuild_index,
    running::Running,
    sandbox::{
        Confinement, Finished, Sandbox,
        program::{Control, Limits, Program},
    },
    source::{SOURCE_BLOCK_BYTES, Source},
};
