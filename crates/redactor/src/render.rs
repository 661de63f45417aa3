//! Makes a redacted copy.
//!
//! Decoders deliver raw frames and samples, the masks overwrite them here, and an encoder gets the
//! result. The encoder cannot read the original, so no tag, track or hidden pixel can reach the copy.

use std::{io::Write, path::Path, time::Duration};

use custos_core::redaction::{Mask, MaskKind, PictureSize};
use custos_decoder::{DecodeError, Feed, FrameFormat, Piece, Reason};

use crate::{
    Result, Work,
    footage::{END_TOLERANCE, Footage},
    label,
    picture::Picture,
    sound::Sound,
};

/// What kind of file a copy is.
#[derive(Debug)]
pub struct Rendered {
    /// `video/mp4`, `audio/mp4` or `image/png`.
    pub media_type: &'static str,
    /// The options of the encoder. They have no text of the plan.
    pub settings: String,
}

/// Writes the copy. Only a label needs the `font`. After an error, the output must be discarded.
pub fn render(work: Work, font: Option<&Path>, output: &mut dyn Write) -> Result<Rendered> {
    let Work { ffmpeg, original, plan, control, .. } = work;
    work.check_span()?;
    let video = original.probe().video.as_ref();
    let pictures = video.map(|_| Pictures::open(work, font)).transpose()?;
    check_masks(work, pictures.as_ref().map(|it| it.footage.shape.size()))?;
    let pictures = match pictures {
        Some(photo) if original.probe().is_photo() => return write_photo(work, photo, output),
        others => others,
    };
    let media_type = if pictures.is_some() { "video/mp4" } else { "audio/mp4" };
    let mut feed = Feed::default();
    if let Some(mut pictures) = pictures
        && let Some(format) = pictures.format()
    {
        feed =
            feed.with_frames(format, move || Ok(pictures.read()?.map(|(at, it)| (at, it.bytes))));
    }
    if let Some(format) = original.sound_format() {
        let mut sound = Sound::open(original, format, plan, control)?;
        feed = feed.with_sound(format, move || sound.read());
    }
    let settings = ffmpeg.encode(feed, control, &mut |piece| {
        if let Piece::Fragment { start, .. } = piece {
            work.advance(start);
        }
        output.write_all(piece.bytes())
    })?;
    Ok(Rendered { media_type, settings })
}

/// A mask that hides nothing is a mistake, such as a wrong unit, and leaves something else uncovered.
fn check_masks(work: Work, size: Option<PictureSize>) -> Result<()> {
    let probe = work.original.probe();
    let end = if probe.is_photo() { Duration::ZERO } else { probe.duration + END_TOLERANCE };
    let end_ms = end.as_millis() as u64;
    for mask @ Mask { kind, start_ms, .. } in work.plan.masks.iter().filter(|it| !it.off) {
        let fault = match size {
            _ if *start_ms > end_ms => "is after the end of the original".to_owned(),
            _ if *kind == MaskKind::Mute && work.original.sound_format().is_some() => continue,
            _ if *kind == MaskKind::Mute => "needs sound, but the original has none".to_owned(),
            None => "needs a picture, but the original has only sound".to_owned(),
            Some(size) if mask.covers(0, end_ms, size).is_some() => continue,
            Some(size) => {
                let PictureSize { width, height } = mask.picture.unwrap_or(size);
                format!("is never inside the picture of {width} by {height} pixels")
            }
        };
        let detail = format!("the {kind} mask that starts at {start_ms} ms {fault}");
        return Err(DecodeError::new(Reason::MaskOutside, detail));
    }
    Ok(())
}

/// The pictures of the copy.
struct Pictures<'a> {
    footage: Footage,
    masks: &'a [Mask],
    strip: Option<Picture>,
}

impl<'a> Pictures<'a> {
    fn open(work: Work<'a>, font: Option<&Path>) -> Result<Self> {
        let footage = Footage::open(work.original, work.span(), work.control)?;
        let strip = label::draw(work, font, &footage.shape)?;
        Ok(Self { footage, masks: &work.plan.masks, strip })
    }

    fn format(&self) -> Option<FrameFormat> {
        let (mut format, [width, height]) =
            (self.footage.format()?, self.footage.shape.padded_size());
        format.width = width as u32;
        format.height = (height + self.strip.as_ref().map_or(0, |it| it.height)) as u32;
        Some(format)
    }

    fn read(&mut self) -> Result<Option<(Duration, Picture)>> {
        let Some(mut shot) = self.footage.read()? else { return Ok(None) };
        shot.hide(self.masks);
        Ok(Some((shot.time, shot.picture.extended(self.strip.as_ref()))))
    }
}

fn write_photo(work: Work, mut photo: Pictures, output: &mut dyn Write) -> Result<Rendered> {
    let (_, Picture { width, height, bytes, .. }) = photo.read()?.expect("footage has a shot");
    output.write_all(&work.ffmpeg.png([width, height], bytes, work.control)?).map_err(|error| {
        DecodeError::new(Reason::OutputFailed, format!("cannot deliver the output: {error}"))
    })?;
    Ok(Rendered { media_type: "image/png", settings: "-pix_fmt rgb24 -c:v png".to_owned() })
}
