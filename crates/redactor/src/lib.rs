//! The pixels and the sound of a redaction (ADR 59).
//!
//! Owns the proposals for faces, the rendering of a plan, and the comparison of a copy with its
//! original. Must not know evidence, the ledger or async code: every call blocks. Files are parsed only
//! by the confined children of `custos-decoder`.
//!
//! Start with [`render()`], then [`compare()`] and [`FaceDetector`].

mod compare;
mod faces;
mod footage;
mod label;
mod picture;
mod render;
mod sound;

pub use crate::{
    compare::{Comparison, Difference, DifferenceKind, compare, compare_files},
    faces::FaceDetector,
    label::find_font,
    render::{Rendered, render},
};

type Result<T> = std::result::Result<T, custos_decoder::DecodeError>;

/// What the steps of a redaction work on.
#[derive(Clone, Copy)]
pub struct Work<'a> {
    /// Encodes the results.
    pub ffmpeg: &'a custos_decoder::Ffmpeg,
    /// A video, sound recording or photo.
    pub original: &'a custos_decoder::Recording,
    /// The part of the original, and its masks.
    pub plan: &'a custos_core::redaction::Plan,
    /// Stops the work.
    pub control: &'a custos_decoder::Control,
    /// Is told how many percent are done.
    pub progress: &'a (dyn Fn(u32) + Sync),
}
