//! Proposals cover the faces, and little else. The tests print the figures of the documentation.

mod body_camera;
mod persons;

use custos_core::redaction::{Mask, PictureSize, Plan, Rectangle};
use custos_testkit::{is_long, short_or_long};
use data_encoding::BASE64;

use crate::{scene::*, studio::*};

fn edges(it: Rectangle) -> Edges {
    [it.left, it.top, it.right, it.bottom].map(f64::from)
}

fn pixels([left, top, right, bottom]: Edges) -> f64 {
    (right - left) * (bottom - top)
}

fn contains(mask: Edges, face: Edges) -> bool {
    mask[0] <= face[0] && mask[1] <= face[1] && mask[2] >= face[2] && mask[3] >= face[3]
}

fn place(mask: &Mask, frame: usize, rate: f64, size: [usize; 2]) -> Option<Edges> {
    let [from, to] = [frame, frame + 1].map(|it| it as f64 * 1e3 / rate);
    let [width, height] = size.map(|it| it as u32);
    mask.covers(from as u64, to.ceil() as u64 - 1, PictureSize { width, height }).map(edges)
}

#[derive(Debug)]
struct Score {
    covered: f64,
    area_ratio: f64,
    tracks_per_face: f64,
}

impl Score {
    /// A face is visible if half of it is in the picture, and covered if one mask has all of that.
    fn new(name: &str, masks: &[Mask], people: &[Vec<Edges>], rate: f64, size: [usize; 2]) -> Self {
        let (mut visible, mut missed, mut face_pixels, mut mask_pixels) =
            (0, vec![0_u32; people.len()], 0.0, 0.0);
        for frame in 0..people[0].len() {
            let places = Vec::from_iter(masks.iter().filter_map(|it| place(it, frame, rate, size)));
            mask_pixels += places.iter().copied().map(pixels).sum::<f64>();
            for (person, whole) in people.iter().map(|it| it[frame]).enumerate() {
                let face = std::array::from_fn(|it| whole[it].clamp(0.0, size[it % 2] as f64));
                face_pixels += pixels(face);
                if pixels(face) > pixels(whole) / 2.0 {
                    visible += 1;
                    missed[person] += u32::from(!places.iter().any(|it| contains(*it, face)));
                }
            }
        }
        let score = Self {
            covered: 1.0 - f64::from(missed.iter().sum::<u32>()) / f64::from(visible),
            area_ratio: mask_pixels / face_pixels,
            tracks_per_face: masks.len() as f64 / people.len() as f64,
        };
        println!("{name}: {visible} faces, {score:.3?}; missed frames of each person: {missed:?}");
        for Mask { id, start_ms, end_ms, key_frames, doubtful_ms, .. } in masks {
            let (count, first) = (key_frames.len(), key_frames[0]);
            println!(
                "  {id}: {start_ms} to {end_ms:?}, {count} from {first:?}, doubts {doubtful_ms:?}"
            );
        }
        score
    }

    fn of(name: &str, studio: &Studio, scene: Scene) -> Self {
        let people = scene.film(studio);
        Self::new(name, &studio.masks("scene.mp4"), &people, RATE, scene.size)
    }

    #[track_caller]
    fn check(&self) {
        let is_good = self.covered >= 0.99 && self.area_ratio <= 6.0 && self.tracks_per_face <= 3.0;
        assert!(is_good, "{self:?}");
    }
}

/// One stays at 20 pixels, one comes closer, and one walks in at the left and out at the right.
fn three_people<T>(size: [usize; 2], seconds: f64, with: impl FnOnce(Scene) -> T) -> T {
    let [w, h] = size.map(|it| it as f64);
    let far = |t: f64| [w * (0.2 + 0.1 * t.sin()), h * (0.3 + 0.1 * (2.0 * t).cos()), 20.0];
    let nearing = |t: f64| [w * (0.7 + 0.1 * t.cos()), h * 0.3, 20.0 + 0.3 * h * t / seconds];
    let passing = |t: f64| [w * (1.3 * t / seconds - 0.15), h * 0.8 + 4.0 * (9.0 * t).sin(), 44.0];
    with(Scene::new(size, seconds, &[&far, &nearing, &passing]))
}

#[test]
fn the_real_clip_is_covered() {
    let masks = studio!().masks(CARPHONE);
    let faces = [Vec::from_iter((0..CARPHONE_FRAMES).map(carphone_face))];
    Score::new("carphone", &masks, &faces, CARPHONE_RATE, CARPHONE_SIZE).check();
    assert!(masks[0].key_frames.len() < 12 && masks[0].picture.is_some());
}

#[test]
fn moving_faces_are_covered() {
    let (studio, (size, seconds)) =
        (studio!(), short_or_long(([768, 432], 2.4), ([1280, 720], 10.0)));
    three_people(size, seconds, |it| Score::of("three people", &studio, it)).check();
}

#[test]
fn difficult_footage_is_covered() {
    let studio = studio!();
    let close = |t: f64| [640.0 + 200.0 * t.sin(), 360.0, 700.0 - 100.0 * t];
    let scene =
        Scene { people: &[&close], ..Scene::new([1280, 720], short_or_long(0.12, 4.0), &[]) };
    Score::of("close", &studio, scene).check();
    if !is_long() {
        return;
    }
    let full = three_people([1920, 1080], 4.0, |it| Score::of("1080p", &studio, it));
    let filter = "lutyuv=y=16+(val-16)/5:u=128+(val-128)/5:v=128+(val-128)/5,noise=c0s=6:c0f=t";
    let [dark, shaky, both] =
        [("dark", filter, 0.0), ("shaky", "null", 30.0), ("dark and shaky", filter, 30.0)].map(
            |(name, filter, shake)| {
                three_people([1280, 720], 10.0, |it| {
                    Score::of(name, &studio, Scene { filter, shake, ..it })
                })
            },
        );
    full.check();
    for score in [dark, shaky, both] {
        assert!(score.covered > 0.9 && score.area_ratio <= 6.0, "{score:?}");
    }
}

#[test]
fn footage_without_faces_gives_no_track() {
    let studio = studio!();
    let street =
        Plan { start_ms: 5600, end_ms: short_or_long(Some(8000), None), ..Plan::default() };
    assert_eq!(studio.propose("footage/bikes.mp4", &street).tracks, []);
    if is_long() {
        assert_eq!(studio.masks("footage/tree.avi"), []);
        for pattern in ["testsrc", "testsrc2", "mandelbrot", "color=gray,noise=alls=60:allf=t"] {
            studio.ffmpeg(&format!("-f lavfi -i {pattern} -t 10 -preset ultrafast pattern.mp4"));
            assert_eq!(studio.masks("pattern.mp4"), [], "{pattern}");
        }
    }
}

#[test]
fn a_mask_starts_early_bridges_a_gap_and_ends_late() {
    let studio = studio!();
    let is_there = |t: f64| (0.51..1.01).contains(&t) || (1.51..2.01).contains(&t);
    let walk = |t: f64| [70.0 + 30.0 * t, 64.0, if is_there(t) { 40.0 } else { 0.0 }];
    Scene::new([224, 128], 2.6, &[&walk]).film(&studio);
    let [mask] = studio.masks("scene.mp4").try_into().unwrap();
    assert!((200..400).contains(&mask.start_ms) && (2200..2400).contains(&mask.end_ms.unwrap()));
    assert!(contains(place(&mask, 31, RATE, [224, 128]).unwrap(), [92.0, 44.0, 122.0, 84.0]));
    assert_eq!(mask.doubtful_ms, [1040]);
}

#[test]
fn no_track_passes_from_one_person_to_another() {
    let studio = studio!();
    let crossing = |t: f64| 100.0 * (t - 1.2);
    // By their places alone, people who turn back look like people who cross.
    let turning = |t: f64| crossing(t).abs();
    let ways: [&dyn Fn(f64) -> f64; 2] = [&turning, &crossing];
    for way in &ways[..short_or_long(1, 2)] {
        let (size, walks) =
            ([320, 128], [1.0, -1.0].map(|side| move |t| [160.0 + side * way(t), 64.0, 40.0]));
        let people = Scene::new(size, 2.4, &[&walks[0], &walks[1]]).film(&studio);
        let masks = studio.masks("scene.mp4");
        Score::new("two who meet", &masks, &people, RATE, size).check();
        let hides = |mask: &Mask, person: usize, frame: usize| {
            place(mask, frame, RATE, size).is_some_and(|it| contains(it, people[person][frame]))
        };
        for (shown, other) in [(0, 1), (1, 0)] {
            let kept = Vec::from_iter(
                masks.iter().filter(|it| !hides(it, shown, 0) && !hides(it, shown, 59)),
            );
            let bare =
                Vec::from_iter((0..60).filter(|at| !kept.iter().any(|it| hides(it, other, *at))));
            assert_eq!(bare, [0; 0], "person {other} is uncovered");
        }
    }
}

#[test]
fn a_photo_is_searched_upright() {
    let studio = studio!();
    studio.ffmpeg(&format!("-i {CARPHONE} -frames:v 1 -vf transpose=cclock -q:v 2 photo.jpg"));
    studio.orient("photo.jpg", 6);
    let [track] = studio.propose("photo.jpg", &Plan::default()).tracks.try_into().unwrap();
    Score::new("photo", &[track.mask], &[vec![carphone_face(0)]], RATE, CARPHONE_SIZE).check();
    studio.write("portrait.jpg", &BASE64.decode(track.jpeg_base64.as_bytes()).unwrap());
    assert_eq!(studio.masks("portrait.jpg").len(), 1);
}
