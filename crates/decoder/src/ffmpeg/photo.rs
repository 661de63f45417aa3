//! The one picture of a photo: upright, and laid on white.

use super::{Recording, frames::NEAREST};
use crate::{
    Control, SOURCE_BLOCK_BYTES, error::Result, matroska::side, orientation,
    running::invalid_output, source::Reader,
};

const PAM_HEADER_BYTES_MAX: usize = 256;
const VIEWING_CODEC: &str = "-pix_fmt yuvj444p -c:v mjpeg -q:v 2";

/// An upright photo.
pub struct Photo {
    /// In pixels.
    pub width: usize,
    /// In pixels.
    pub height: usize,
    /// The planes of red, green and blue.
    pub planes: Vec<u8>,
}

impl Recording {
    /// Decodes a photo.
    pub fn photo(&self, control: &Control) -> Result<Photo> {
        let output = format!("{} -frames:v 1 -c:v pam -f image2pipe", self.upright_photo()?);
        let mut file = self.start("-noautorotate".into(), output, control)?;
        let mut header = String::new();
        while !header.ends_with("ENDHDR\n") && header.len() < PAM_HEADER_BYTES_MAX {
            header.push(file.read_exact(1)?[0].into());
        }
        let field = |name| {
            let value = header.lines().find_map(|it| it.strip_prefix(name)?.parse().ok());
            side(value.ok_or_else(invalid_output)?)
        };
        let (width, height) = (field("WIDTH ")?, field("HEIGHT ")?);
        let rgba = file.read_exact(4 * width * height)?;
        // Transparent pixels have colours too, which nobody has seen.
        let mut planes = Vec::with_capacity(3 * width * height);
        for colour in 0..3 {
            let ink = |it: &[u8; 4]| u16::from(255 - it[colour]) * u16::from(it[3]) / 255;
            planes.extend(rgba.as_chunks().0.iter().map(|it| 255 - ink(it) as u8));
        }
        Ok(Photo { width, height, planes })
    }

    /// Returns [`Self::photo`] as a JPEG file, and the settings.
    pub fn photo_copy(&self, control: &Control) -> Result<(Vec<u8>, String)> {
        let Photo { width, height, planes } = self.photo(control)?;
        let jpeg = self.tool.stills([width, height], planes, VIEWING_CODEC, control)?;
        Ok((jpeg, format!("{} {VIEWING_CODEC}", self.upright_photo()?)))
    }

    /// Returns options that end with filters. They need the input option `-noautorotate`.
    pub(super) fn upright_photo(&self) -> Result<String> {
        let start = format!("-map 0:{} -vf scale={NEAREST}", self.video()?.index);
        if let Some(heif) = &self.probe.heif {
            return Ok(format!("{start}{},format=rgba,{}", heif.colours, heif.arrangement));
        }
        let turn = match orientation(&Reader::new(&*self.source).read(0, SOURCE_BLOCK_BYTES)?) {
            Some(2) => "hflip",
            Some(3) => "hflip,vflip",
            Some(4) => "vflip",
            Some(5) => "transpose=cclock_flip",
            Some(6) => "transpose=clock",
            Some(7) => "transpose=clock_flip",
            Some(8) => "transpose=cclock",
            _ => "null",
        };
        Ok(format!("{start},format=rgba,{turn}"))
    }
}
