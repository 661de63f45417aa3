//! The duration of a movie whose header states none.

use mp4_atom::{Mdhd, Tkhd};

use super::samples::{Movie, Track};
use super::{child, decode, value};
use crate::fields::{be, duration_ms};
use crate::reader::{READ_BYTES_MAX, Reader};

/// Returns that of the longest track of picture or sound. Writers pad other tracks.
pub(super) fn of_tracks(file: &mut Reader) -> Option<u64> {
    let movie = Movie::read(file)?;
    let tracks = movie.tracks.iter().filter(|it| it.is_video() || it.is_sound());
    tracks.filter_map(|it| of_track(file, &movie, it)).max()
}

fn of_track(file: &mut Reader, movie: &Movie, track: &Track) -> Option<u64> {
    let table = child(file, &track.stbl, b"stts")?;
    // Without samples in `moov`, only the fragments count.
    let count = be(&file.read(&table, 8)?, 4, 4).filter(|it| *it > 0)?;
    let stated =
        |ticks: u64, rate| duration_ms(ticks, rate).filter(|_| ticks != u64::from(u32::MAX));
    let edited = decode::<Tkhd>(&value(file, &track.trak, b"tkhd")?)?.duration;
    let whole = decode::<Mdhd>(&value(file, &track.mdia, b"mdhd")?)?.duration;
    stated(edited, movie.timescale).or(stated(whole, track.timescale)).or_else(|| {
        let entries = file.read_all(&(table.start + 8..table.end), 4 * READ_BYTES_MAX)?;
        let mut entries = entries.chunks_exact(8).take(count as usize);
        let ticks =
            entries.try_fold(0u64, |sum, it| sum.checked_add(be(it, 0, 4)? * be(it, 4, 4)?));
        duration_ms(ticks?, track.timescale)
    })
}
