//! Makes posters and sprites. They come from key frames, which cost little to decode.

use std::time::Duration;

use super::{Recording, nothing_decoded, probe::Video, settings};
use crate::{
    Control, Frames, Program,
    error::{Reason, Result},
};

const POSTER_SIDE_PIXELS: u32 = 480;
/// The first seconds often show the hand that switches the camera on.
const POSTER_TIME_MAX: Duration = Duration::from_secs(10);
const TILE_WIDTH: u32 = 160;
const TILE_HEIGHT: u32 = 90;
const TILE_PIXELS: usize = (TILE_WIDTH * TILE_HEIGHT) as usize;
const TILES_MAX: u32 = 100;
const COLUMNS: u32 = 10;
/// From this interval on, a run of ffmpeg for each tile costs less than decoding all key frames.
const SEEKING_INTERVAL_MIN: Duration = Duration::from_secs(10);
/// Up to this many pixels per second, all frames are decoded, and tiles show their exact times.
const EXACT_PIXEL_RATE_MAX: f64 = 3e6;
/// What the loop filter would smooth is too fine to show in a small picture.
const KEY_FRAMES: &str = "-skip_frame nokey -skip_loop_filter all";
const JPEG: &str = "-frames:v 1 -pix_fmt yuvj420p -c:v mjpeg -q:v 5 -f image2pipe";
const RAW: &str = "-pix_fmt yuv420p -f rawvideo";

/// A small picture that stands for a video or photo.
#[derive(Clone, Debug)]
pub struct Poster {
    /// At most 480 pixels wide and high.
    pub jpeg: Vec<u8>,
    /// The options of ffmpeg.
    pub settings: String,
}

/// A grid of small pictures for the timeline.
#[derive(Clone, Debug)]
pub struct Sprite {
    /// The tiles, row by row.
    pub jpeg: Vec<u8>,
    /// The options of ffmpeg.
    pub settings: String,
    /// Tile `n` shows the frame at `n` times this, or the key frame before it.
    pub interval: Duration,
    /// The number of tiles.
    pub tiles: u32,
    /// The number of tiles for which a row has room.
    pub columns: u32,
    /// In pixels.
    pub tile_width: u32,
    /// In pixels.
    pub tile_height: u32,
}

impl Recording {
    /// Makes a poster from an early frame.
    pub fn poster(&self, control: &Control) -> Result<Poster> {
        let scaling = fit(POSTER_SIDE_PIXELS, POSTER_SIDE_PIXELS);
        if self.probe.is_photo() {
            let (input, output) =
                ("-noautorotate", format!("{},{scaling} {JPEG}", self.upright_photo()?));
            let jpeg = self.picture(input, &output, control)?;
            return Ok(Poster { jpeg, settings: settings(input, &output) });
        }
        let video = self.video()?;
        let filters = self.for_screens(video, &scaling);
        // JPEG cannot name another matrix.
        let output = format!("-map 0:{} -vf setpts=N,{filters},format=rgb24 {JPEG}", video.index);
        let can_seek = self.probe.has_index() || self.probe.is_stream();
        let time =
            if can_seek { POSTER_TIME_MAX.min(self.probe.duration / 4) } else { Duration::ZERO };
        with_shortcut(&seek(time), |input| {
            let jpeg = self.picture(input, &output, control)?;
            Ok(Poster { jpeg, settings: settings(input, &output) })
        })
    }

    /// Makes a sprite of at most 100 tiles, which are at least a second apart.
    pub fn sprite(&self, control: &Control) -> Result<Sprite> {
        let video = self.video()?;
        let duration = self.probe.duration.as_secs_f64().max(1.0);
        let seconds = (duration / f64::from(TILES_MAX)).ceil();
        let (interval, tiles) =
            (Duration::from_secs_f64(seconds), (duration / seconds).ceil() as u32);
        let tile = format!("{},pad={TILE_WIDTH}:{TILE_HEIGHT}:-1:-1", fit(TILE_WIDTH, TILE_HEIGHT));
        let rows = tiles.div_ceil(COLUMNS);
        let grid = format!("tile={COLUMNS}x{rows}:nb_frames={tiles} {JPEG}");
        let filters = format!("-map 0:{} -vf {}", video.index, self.for_screens(video, &tile));
        let times = Vec::from_iter((0..tiles).map(|it| interval * it));
        let (pixels, input) = if interval >= SEEKING_INTERVAL_MIN && self.probe.has_index() {
            (self.sought_tiles(&times, &filters, control)?, format!("-ss N*{seconds}"))
        } else {
            let is_small =
                f64::from(video.width * video.height) * video.average_rate <= EXACT_PIXEL_RATE_MAX;
            with_shortcut(if is_small { "" } else { KEY_FRAMES }, |input| {
                let frames =
                    self.scaled_frames(Duration::ZERO..Duration::MAX, input, &tile, control)?;
                Ok((passing_tiles(&times, frames)?, input.to_owned()))
            })?
        };
        let jpeg = self.arrange(pixels, &grid, control)?;
        let settings = settings(&input, &format!("{filters},{grid}"));
        let (tile_width, tile_height) = (TILE_WIDTH, TILE_HEIGHT);
        Ok(Sprite { jpeg, settings, interval, tiles, columns: COLUMNS, tile_width, tile_height })
    }

    pub(super) fn video(&self) -> Result<&Video> {
        let video = self.probe.video.as_ref();
        let video = video.ok_or_else(|| Reason::NoPicture.because("the file has no picture"))?;
        self.tool.build.check_decoder(&video.codec).map(|()| video)
    }

    /// Returns the pixels of a tile for each time. A damaged place gives a black tile.
    fn sought_tiles(
        &self,
        times: &[Duration],
        filters: &str,
        control: &Control,
    ) -> Result<Vec<u8>> {
        let output = format!("{filters},setpts=N -frames:v 1 {RAW}");
        let (mut pixels, mut has_picture) = (Vec::new(), false);
        for &time in times {
            let mut tile = match self.picture(
                &format!("-skip_loop_filter all {}", seek(time)),
                &output,
                control,
            ) {
                Err(error) if error.reason == Reason::Damaged => Vec::new(),
                tile => tile?,
            };
            has_picture |= !tile.is_empty();
            tile.resize(tile.len().max(TILE_PIXELS), 16);
            tile.resize(TILE_PIXELS * 3 / 2, 128);
            pixels.append(&mut tile);
        }
        if has_picture { Ok(pixels) } else { Err(nothing_decoded()) }
    }

    fn arrange(&self, pixels: Vec<u8>, grid: &str, control: &Control) -> Result<Vec<u8>> {
        let input = format!("{RAW} -s {TILE_WIDTH}x{TILE_HEIGHT} -i {}", Program::path("tiles"));
        let options =
            format!("-nostdin -v error -filter_threads 1 {input} -vf {grid} -threads 1 pipe:1");
        let program =
            Program::new(&self.tool.ffmpeg).with_valid_input().args(options.split_whitespace());
        Ok(self.tool.sandbox.run(program.input("tiles", pixels), control)?.stdout)
    }
}

/// If the options of the `shortcut` find no frame, all frames are decoded.
fn with_shortcut<T>(shortcut: &str, make: impl Fn(&str) -> Result<T>) -> Result<T> {
    match make(shortcut) {
        Err(error) if error.reason == Reason::Damaged && !shortcut.is_empty() => make(""),
        made => made,
    }
}

/// Returns the pixels of the frame that is shown at each time.
fn passing_tiles(times: &[Duration], mut frames: Frames) -> Result<Vec<u8>> {
    let (mut pixels, mut shown, mut next) = (Vec::new(), Vec::new(), frames.read()?);
    for time in times {
        while let Some(frame) = next.take_if(|it| it.time <= *time) {
            (shown, next) = (frame.pixels, frames.read()?);
        }
        pixels.extend(shown.get(..TILE_PIXELS * 3 / 2).ok_or_else(nothing_decoded)?);
    }
    Ok(pixels)
}

/// Returns the options that start at the key frame before a time.
fn seek(time: Duration) -> String {
    match time.is_zero() {
        true => String::new(),
        false => format!("-noaccurate_seek -ss {:.3}", time.as_secs_f64()),
    }
}

/// Returns the filters that fit a picture into a box, with square pixels and even sides.
fn fit(width: u32, height: u32) -> String {
    format!(
        "scale=w='2*ceil(min({width},{height}*dar)/2-0.01)':\
         h='2*ceil(min({height},{width}/dar)/2-0.01)':flags=area,setsar=1"
    )
}
