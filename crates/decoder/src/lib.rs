//! Runs ffmpeg and other decoders as confined child processes.
//!
//! Owns the confinement (ADR 55), the arguments of ffmpeg, and the recovery of an MP4 without its
//! index. Must not know evidence, keys, the ledger or async code: the caller supplies a [`Source`],
//! and every call blocks.
//!
//! The content is untrusted, and so is a child that has read any of it.
//!
//! Start with [`Sandbox`], then [`Ffmpeg`] and [`Recording`].

mod error;
mod exif;
mod ffmpeg;
mod matroska;
mod mp4;
mod recovery;
mod running;
mod sandbox;
mod source;

pub use crate::{
    error::{DecodeError, Reason},
    exif::orientation,
    ffmpeg::{
        Ffmpeg, Recording,
        copies::{Method, PIECE_DURATION, Sink},
        encoding::Feed,
        pictures::{Poster, Sprite},
        pieces::{Piece, Splitter},
        probe::{Audio, Probe, Video},
        raw::{Frame, Frames, Photo},
    },
    matroska::{FrameFormat, FrameReader, SoundFormat},
    recovery::rebuild_index,
    running::Running,
    sandbox::{
        Confinement, Finished, Sandbox,
        program::{Control, Limits, Program},
    },
    source::{SOURCE_BLOCK_BYTES, Source},
};
