//! The strip with the label. It is added below the picture, so that it covers nothing.

use std::path::{Path, PathBuf};

use custos_decoder::{DecodeError, Reason};

use crate::{Result, Work, picture::Picture};

const FONT: &str = "NotoSansCJK-Regular.ttc";
/// Where Debian and the RPM distributions have it.
const FONT_FOLDERS: [&str; 3] = [
    "/usr/share/fonts/opentype/noto",
    "/usr/share/fonts/google-noto-cjk",
    "/usr/share/fonts/google-noto-sans-cjk-fonts",
];
const FONT_PIXELS_MIN: usize = 14;
/// The shorter side of the picture has room for so many characters.
const CHARACTERS_PER_SIDE: usize = 26;

/// Returns the font for labels: that of the engines, or else that of the system.
pub fn find_font(engines: &Path) -> Option<PathBuf> {
    let folders = [engines].into_iter().chain(FONT_FOLDERS.map(Path::new));
    folders.map(|it| it.join(FONT)).find(|it| it.is_file())
}

/// It depends on no font. Released copies are compared with it, so it must not change.
pub(crate) struct Layout {
    lines: Vec<String>,
    font_pixels: usize,
    pub(crate) height: usize,
}

impl Layout {
    pub(crate) fn new(label: &str, above: &Picture) -> Self {
        let font_pixels =
            (above.width.min(above.height) / CHARACTERS_PER_SIDE).max(FONT_PIXELS_MIN);
        let characters = Vec::from_iter(label.chars());
        let lines = characters.chunks((above.width / font_pixels).max(1)).map(String::from_iter);
        let height = (lines.len() * font_pixels * 3 / 2).next_multiple_of(8);
        Self { lines: lines.collect(), font_pixels, height }
    }
}

/// Returns the strip, if the plan has a label.
pub(crate) fn draw(work: Work, font: Option<&Path>, above: &Picture) -> Result<Option<Picture>> {
    let Some(label) = &work.plan.label else { return Ok(None) };
    let font = font.ok_or_else(|| {
        let advice = "install the package custos-engines, or remove the label";
        DecodeError::new(Reason::MissingFont, format!("the label needs the font {FONT}: {advice}"))
    })?;
    let Layout { lines, font_pixels, height } = Layout::new(label, above);
    let size = [above.padded_size()[0], height];
    let drawn =
        work.ffmpeg.lettering(size, &lines.join("\n"), (font, font_pixels), work.control)?;
    Ok(Some(Picture::grey(size, above.colours, &drawn)))
}
