//! Transcripts: their stored format, corrections, the search in them and its index (ADR 56).
//!
//! Must not know the ledger, permissions, or how speech is recognized. Start at [`Transcript`]. A
//! search asks the [`TranscriptIndex`] for candidates, and [`Phrases`] for the moments in each.

mod index;
mod notice;
mod phrases;
mod tokens;
mod transcript;

pub use index::{Entry, IndexError, Progress, TranscriptIndex};
pub use phrases::{Moment, Phrases};
pub use tokens::simplified;
pub use transcript::{Correction, Line, Transcript, UnreadableTranscript, Word};
