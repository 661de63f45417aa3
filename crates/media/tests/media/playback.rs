//! Clips, playlists and tracks. `tests/console/formats.mjs` plays them in real players.

mod cameras;
mod generated;
mod player;
mod tracks;

use std::ops::Range;

use custos_core::media::{FileProperties, Format};
use custos_media::{ClipError, ClipFile, clip, gps_track, playlist};

use crate::{PANICKED, ROUTE, blocks, check, fixture};

fn cut(bytes: &[u8], ms: Range<u64>) -> Result<ClipFile, ClipError> {
    clip(bytes.len() as u64, &ms, &mut blocks(bytes))
}

/// Returns the file that a link delivers.
fn assembled(clip: &ClipFile, bytes: &[u8]) -> Vec<u8> {
    let media = clip.media.iter().flat_map(|it| &bytes[it.start as usize..it.end as usize]);
    clip.header.iter().chain(media).copied().collect()
}

/// Asserts what holds for any input.
pub(crate) fn check_any(bytes: &[u8], info: &FileProperties, start_ms: u64) {
    let size = bytes.len() as u64;
    let memory = allocation_counter::measure(|| {
        if let Ok(clip) = clip(size, &(start_ms..start_ms + 500), &mut blocks(bytes)) {
            assert!(
                clip.media.iter().chain(&clip.index).all(|it| it.start <= it.end && it.end <= size)
            );
        }
        if let Some(playlist) = playlist(info.container, size, &mut blocks(bytes)) {
            assert!(playlist.boundaries.is_sorted_by(|a, b| a.0 < b.0 && a.1 < b.1 && b.0 <= size));
        }
        gps_track(size, &mut blocks(bytes));
    });
    assert!(!PANICKED.get(), "a parser panicked");
    assert!(memory.bytes_max < 64 << 20, "{memory:?}");
}

#[test]
fn a_clip_starts_at_the_preceding_key_frame_and_lacks_the_earlier_media() {
    for name in ["clip.mp4", "clip.mov", "fragments.mp4", "route-fragments.mp4", "clip.ts"] {
        let bytes = fixture(name);
        let [first, second] = [0..500, 1300..1700].map(|ms| cut(&bytes, ms).expect(name));
        // The sound of a stream is in packets of several frames.
        let end = if name == "clip.ts" { 800 } else { 600 };
        assert_eq!((first.covered_ms, second.covered_ms.clone()), (0..end, 1000..1800), "{name}");
        assert!(first.media[0].end <= second.media[0].start, "{name}");
        let info = check(&assembled(&second, &bytes)).expect(name);
        assert_eq!(
            (info.duration_ms, info.width, info.incomplete),
            (Some(800), Some(64), false),
            "{name}"
        );
        assert!(info.area.is_none(), "{name}: a clip does not tell the place");
    }
}

#[test]
fn no_clip_is_made_after_the_end_or_without_an_index() {
    for name in ["clip.mp4", "fragments.mp4", "clip.ts", "clip.mkv"] {
        assert!(cut(&fixture(name), 1900..u64::MAX / 2000).is_ok(), "{name}");
        let late = cut(&fixture(name), 2200..3000);
        assert!(matches!(late, Err(ClipError::AfterEnd(2000..2200))), "{name}: {late:?}");
    }
    assert_eq!(cut(&fixture("clip.avi"), 0..1000), Err(ClipError::Format));
    assert_eq!(cut(&fixture("clip.mp4")[..3000], 0..1000), Err(ClipError::NoIndex));
}

#[test]
fn only_streams_without_an_index_have_a_playlist() {
    let of = |container, bytes: &[u8]| playlist(container, bytes.len() as u64, &mut blocks(bytes));
    let stream = fixture("clip.ts");
    let boundaries = of(Format::MpegTs, &stream).expect("a playlist").boundaries;
    assert_eq!(boundaries, [(188, 0), (stream.len() as u64, 2000)]);
    assert_eq!(of(Format::Mp4, &fixture("clip.mp4")), None);
    assert_eq!(of(Format::Mp4, &fixture("fragments.mp4")), None, "its offsets are absolute");
}

#[test]
fn a_track_is_in_the_order_of_recording() {
    for name in ["route.mp4", "route.mkv", "route-fragments.mp4", "route.ts"] {
        let bytes = fixture(name);
        let expected = [[ROUTE.south_e7, ROUTE.west_e7], [ROUTE.north_e7, ROUTE.east_e7]];
        assert_eq!(gps_track(bytes.len() as u64, &mut blocks(&bytes)), expected, "{name}");
    }
}
