//! Faces that are turned, in profile or cut by the edge, and footage with cuts and flashes.

use std::f64::consts::PI;

use custos_core::redaction::Plan;
use custos_testkit::{is_long, short_or_long};
use data_encoding::BASE64;

use super::{Score, three_people};
use crate::{scene::*, studio::*};

/// Scores the real clip after a filter, which takes the face of each frame to `moved`.
fn filtered(
    studio: &Studio,
    filter: &str,
    size: [usize; 2],
    moved: impl Fn(usize, Edges) -> Edges,
) -> Score {
    let frames = short_or_long(15, CARPHONE_FRAMES);
    studio.ffmpeg(&format!(
        "-i {CARPHONE} -frames:v {frames} -vf {filter} -preset veryfast clip.mp4"
    ));
    let faces = Vec::from_iter((0..frames).map(|it| moved(it, carphone_face(it))));
    Score::new(filter, &studio.masks("clip.mp4"), &[faces], CARPHONE_RATE, size)
}

#[test]
fn a_turned_face_gets_one_track() {
    let studio = studio!();
    for score in [
        filtered(&studio, "transpose=1", [144, 176], |_, [l, t, r, b]| {
            [144.0 - b, l, 144.0 - t, r]
        }),
        filtered(&studio, "transpose=2", [144, 176], |_, [l, t, r, b]| {
            [t, 176.0 - r, b, 176.0 - l]
        }),
        filtered(&studio, "vflip", CARPHONE_SIZE, |_, [l, t, r, b]| [l, 144.0 - b, r, 144.0 - t]),
    ] {
        score.check();
        assert!(score.tracks_per_face <= 1.0);
    }
}

#[test]
fn a_camera_can_roll_over_and_lie_on_its_side() {
    let studio = studio!();
    let rolled = |frame: usize, [left, top, right, bottom]: Edges| {
        let (sin, cos) = (frame as f64 * PI / 30.0).sin_cos();
        let (x, y) = (left.midpoint(right) - 88.0, top.midpoint(bottom) - 72.0);
        let (x, y) = (88.0 + x * cos - y * sin, 72.0 + x * sin + y * cos);
        // A face is an oval.
        let (a, b) = ((right - left) / 2.0, (bottom - top) / 2.0);
        let (across, down) = ((a * cos).hypot(b * sin), (a * sin).hypot(b * cos));
        [x - across, y - down, x + across, y + down]
    };
    filtered(&studio, "rotate=n*PI/30", CARPHONE_SIZE, rolled).check();
    if is_long() {
        let film = |it: Scene| Scene { filter: "transpose=1", ..it }.film(&studio);
        let mut people = three_people([1280, 720], 10.0, film);
        for it in people.iter_mut().flatten() {
            *it = [720.0 - it[3], it[0], 720.0 - it[1], it[2]];
        }
        Score::new("three people, turned", &studio.masks("scene.mp4"), &people, RATE, [720, 1280])
            .check();
    }
}

#[test]
fn a_face_that_stays_cut_by_an_edge_is_covered() {
    let (studio, seconds) = (studio!(), short_or_long(0.4, 4.0));
    // Of each face, 55 % are in the picture.
    let places = [[3.0, 150.0], [509.0, 130.0], [180.0, 4.0], [330.0, 284.0]];
    let [a, b, c, d] = places.map(|[x, y]| move |_| [x, y, 80.0]);
    Score::of("cut by the edges", &studio, Scene::new([512, 288], seconds, &[&a, &b, &c, &d]))
        .check();
}

#[test]
fn a_close_profile_is_covered() {
    let (studio, frames) = (studio!(), short_or_long(5, 25));
    // The camera passes over one frame of the cyclist, which is enlarged eight times.
    let filter = "trim=start_frame=80:end_frame=81,crop=96:46:390:48,scale=768:368,\
                  loop=-1:1,setpts=N/25/TB,crop=640:360:4*n:0";
    studio.ffmpeg(&format!(
        "-i footage/bikes.mp4 -vf {filter} -frames:v {frames} -preset veryfast clip.mp4"
    ));
    let faces =
        (0..frames).map(|it| f64::from(4 * it)).map(|it| [256.0 - it, 112.0, 432.0 - it, 320.0]);
    Score::new("close profile", &studio.masks("clip.mp4"), &[faces.collect()], RATE, [640, 360])
        .check();
}

#[test]
fn a_track_ends_at_a_cut() {
    let studio = studio!();
    // The face of the second man is where that of the first one was.
    let filter = "[0]fps=25,trim=end_frame=15,crop=176:110:0:30,setsar=1[first];\
                  [1]trim=start_frame=31:end_frame=37,setpts=PTS-STARTPTS,crop=220:138:200:0,scale=176:110,setsar=1[second];\
                  [first][second]concat";
    studio.ffmpeg(&format!("-i {CARPHONE} -i footage/bikes.mp4 -filter_complex {filter} clip.mp4"));
    let times = Vec::from_iter(studio.masks("clip.mp4").iter().map(|it| (it.start_ms, it.end_ms)));
    assert_eq!(times, [(0, Some(599)), (600, None)]);
}

#[test]
fn a_flash_uncovers_nobody() {
    let filter = "lutyuv=y=235:u=128:v=128:enable='between(n,6,8)'";
    assert!(filtered(&studio!(), filter, CARPHONE_SIZE, |_, face| face).covered >= 1.0);
}

#[test]
fn the_pictures_of_a_track_are_upright_and_from_its_whole_time() {
    let studio = studio!();
    let filter = "hue=s=0:enable='gt(t,1)',transpose=1";
    studio.ffmpeg(&format!("-i {CARPHONE} -t 2 -vf {filter} -preset veryfast clip.mp4"));
    let [track] = studio.propose("clip.mp4", &Plan::default()).tracks.try_into().unwrap();
    studio.write("strip.jpg", &BASE64.decode(track.jpeg_base64.as_bytes()).unwrap());
    let faces = Vec::from_iter(studio.masks("strip.jpg").iter().map(|it| it.key_frames[0]));
    assert!(faces.len() == 4 && faces.iter().all(|it| it.height > it.width), "{faces:?}");
    let [first, last] = [32, 320].map(|x| {
        let skin = studio.ffmpeg(&format!(
            "-i strip.jpg -vf crop=32:32:{x}:32 -s 2x2 -pix_fmt rgb24 -f rawvideo -"
        ));
        skin[0].abs_diff(skin[2])
    });
    assert!(first > 15 && last < 5, "the colours are {first} and {last}");
}
