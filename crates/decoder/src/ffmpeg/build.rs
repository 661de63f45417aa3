//! What differs between the versions and builds of ffmpeg.

use std::collections::BTreeSet;

use crate::{
    error::{Reason, Result},
    timeline::WRAP_MICROS,
};

/// The versions of libavcodec in ffmpeg 4.4 and 5.1. A build from git has no number of its own.
const WITH_SETTS: [u32; 2] = [58, 134];
const WITH_FPS_MODE: [u32; 2] = [59, 37];

/// What `ffmpeg -codecs` says.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Build {
    pub(super) version: String,
    library: [u32; 2],
    /// Whether it has the filter `zscale`.
    pub(super) can_map_tones: bool,
    has_x264: bool,
    /// The codecs that it can name, but not decode.
    undecodable: BTreeSet<String>,
}

impl Build {
    pub(super) fn parse(banner: &str, codecs: &str) -> Option<Self> {
        let version = banner.split_once("ffmpeg version ")?.1.split_whitespace().next()?;
        let library = banner.lines().find_map(|it| it.trim().strip_prefix("libavcodec "))?;
        let mut numbers = library.split('.').map(|it| it.trim().parse().ok());
        let undecodable = codecs.lines().filter_map(|it| it.strip_prefix(" .")?.split(' ').nth(1));
        Some(Self {
            version: format!("ffmpeg {version}"),
            library: [numbers.next()??, numbers.next()??],
            can_map_tones: banner.contains("--enable-libzimg"),
            has_x264: codecs.split([' ', ')']).any(|it| it == "libx264"),
            undecodable: undecodable.map(str::to_owned).collect(),
        })
    }

    pub(super) fn check_decoder(&self, codec: &str) -> Result<()> {
        if self.undecodable.contains(codec) { self.lacks("decoder", codec) } else { Ok(()) }
    }

    pub(super) fn check_encoder(&self) -> Result<()> {
        if self.has_x264 { Ok(()) } else { self.lacks("encoder", "libx264") }
    }

    /// ffmpeg reports success also where it has stopped at a part of the file that it cannot read, as
    /// version 9 does where an Ogg file changes its sample rate.
    pub(super) fn check_end(&self, messages: &str) -> Result<()> {
        if messages.contains("Error during demuxing: Not yet implemented") {
            let version = &self.version;
            return Err(Reason::ToolFault.because(format!(
                "{version} cannot read this file to its end; another version may"
            )));
        }
        Ok(())
    }

    fn lacks(&self, part: &str, name: &str) -> Result<()> {
        let version = &self.version;
        Err(Reason::ToolFault
            .because(format!("{version} lacks the {part} {name}; install a build that has it")))
    }

    /// Whether it has the filter `setts`.
    pub(super) fn can_set_stamps(&self) -> bool {
        self.library >= WITH_SETTS
    }

    /// Returns the option with which no frame is repeated or dropped.
    pub(super) fn keep_frame_times(&self) -> &'static str {
        if self.library >= WITH_FPS_MODE { "-fps_mode passthrough" } else { "-vsync passthrough" }
    }

    /// Returns the options that get stamps through the muxer, which takes no negative ones, and no
    /// stamps of decoding that go back.
    pub(super) fn pass_stamps(&self) -> String {
        // In 4.4, the expression can have neither a comma nor the previous stamp.
        let shift = match self.can_set_stamps() {
            true => format!("-bsf setts=dts=N:pts=PTS-{WRAP_MICROS}*(floor(PTS/{WRAP_MICROS})-1)"),
            false => format!("-output_ts_offset {WRAP_MICROS}ms"),
        };
        // Versions differ in whether `setts` counts in the units of the encoder or of the muxer.
        format!("-enc_time_base 1/1000 {shift}")
    }
}
