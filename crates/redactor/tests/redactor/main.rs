//! Runs the real detector and the real ffmpeg. `docs/reference/redaction-accuracy.md` describes the method.

/// Returns the [`Studio`](studio::Studio), or skips the test.
macro_rules! studio {
    () => {
        match crate::studio::Studio::new() {
            Some(studio) => studio,
            None => return custos_testkit::skip("ffmpeg, the engines or the footage is missing"),
        }
    };
}

mod builds;
mod comparison;
mod proposals;
mod rendering;
mod scene;
mod studio;
mod timeline;
