//! Runs the real ffmpeg in the sandbox, and compares its results with those of a plain ffmpeg.

/// Returns the [`Studio`](studio::Studio), or skips the test.
macro_rules! studio {
    () => {
        match custos_decoder::Ffmpeg::is_installed() {
            true => crate::studio::Studio::new(),
            false => return custos_testkit::skip("ffmpeg is not installed"),
        }
    };
}

mod bad_input;
mod confinement;
mod copies;
mod pictures;
mod priority;
mod recovery;
mod studio;
