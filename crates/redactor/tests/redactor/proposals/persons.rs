//! Whole persons, and real footage with several people.

use custos_core::redaction::{Mask, MaskKind, Plan};
use custos_testkit::{is_long, short_or_long};

use super::{contains, pixels, place};
use crate::{scene::*, studio::*};

const CAMPUS_SIZE: [usize; 2] = [768, 576];
/// The middle and the size of each head in the frames 320, 360 … 680 of `vtest.avi`. They are
/// model-labelled from enlarged frames, without any detector. Tune nothing on this part of the clip.
const HEADS_WITH_FACES: [&[[u16; 3]]; 10] = [
    &[
        [216, 180, 11],
        [269, 202, 11],
        [316, 173, 11],
        [441, 154, 11],
        [611, 189, 12],
        [645, 191, 13],
    ],
    &[[377, 183, 11], [450, 249, 14], [554, 201, 13], [720, 245, 14], [747, 245, 15]],
    &[[291, 208, 13], [721, 309, 16]],
    &[[315, 209, 11], [507, 175, 11]],
    &[[482, 246, 14], [597, 257, 15]],
    &[[645, 279, 15], [529, 438, 22]],
    &[[91, 176, 11], [657, 314, 17], [191, 363, 19]],
    &[[692, 216, 13], [473, 311, 15], [655, 314, 17]],
    &[[129, 149, 11]],
    &[[182, 161, 11], [287, 164, 11], [524, 162, 10]],
];
const HEADS_FROM_BEHIND: [&[[u16; 3]]; 10] = [
    &[],
    &[[453, 186, 10]],
    &[[603, 145, 9]],
    &[[635, 264, 15]],
    &[[627, 275, 12]],
    &[[237, 184, 11], [505, 212, 11], [680, 217, 12], [517, 423, 23]],
    &[[391, 160, 9], [599, 164, 11], [214, 405, 26]],
    &[[195, 149, 9], [579, 206, 12], [303, 446, 28]],
    &[[182, 167, 11], [374, 165, 10], [662, 217, 11], [517, 254, 12], [357, 397, 25]],
    &[[397, 153, 11], [501, 175, 10], [462, 249, 13], [169, 341, 21]],
];

/// Returns the masks of the faces, and those of the persons after they are switched on.
fn everybody(studio: &Studio, name: &str, plan: &Plan) -> (Vec<Mask>, Vec<Mask>) {
    let masks = studio.propose_everybody(name, plan).tracks.into_iter().map(|it| it.mask);
    let (faces, persons): (Vec<_>, Vec<_>) = masks.partition(|it| it.kind == MaskKind::Face);
    assert!(persons.iter().all(|it| it.off && it.id.starts_with("person-")));
    (faces, persons.into_iter().map(|it| Mask { off: false, ..it }).collect())
}

#[test]
fn people_on_a_campus_are_covered_from_all_sides() {
    let (studio, (start_ms, end_ms, samples)) =
        (studio!(), short_or_long((51_000, 53_000, 5..6), (30_000, 70_000, 0..10)));
    let plan = Plan { start_ms, end_ms: Some(end_ms), ..Plan::default() };
    let (faces, persons) = everybody(&studio, "footage/vtest.avi", &plan);
    let all = [faces.clone(), persons].concat();
    let [_, (covered, area)] = [("faces", faces), ("everybody", all)].map(|(name, masks)| {
        let (mut hits, mut heads, mut area) = ([0; 2], [0; 2], 0.0);
        for sample in samples.clone() {
            let places =
                masks.iter().filter_map(|it| place(it, 320 + 40 * sample, 10.0, CAMPUS_SIZE));
            area += places.clone().map(pixels).sum::<f64>() / (768 * 576 * samples.len()) as f64;
            for (side, labels) in [HEADS_WITH_FACES, HEADS_FROM_BEHIND].iter().enumerate() {
                for [x, y, size] in labels[sample].iter().map(|it| it.map(f64::from)) {
                    let head = [x - size / 2.0, y - size / 2.0, x + size / 2.0, y + size / 2.0];
                    hits[side] += u32::from(places.clone().any(|it| contains(it, head)));
                    heads[side] += 1;
                }
            }
        }
        println!(
            "campus, {name}: {hits:?} of {heads:?}, {area:.3} of the picture, {} tracks",
            masks.len()
        );
        (f64::from(hits[0] + hits[1]) / f64::from(heads[0] + heads[1]), area)
    });
    assert!(covered >= 0.8 && area < 0.25);
}

#[test]
fn a_close_person_is_covered_and_a_tree_is_not() {
    let studio = studio!();
    let plan = Plan { end_ms: short_or_long(Some(700), None), ..Plan::default() };
    let [person] = everybody(&studio, CARPHONE, &plan).1.try_into().unwrap();
    let head_and_shoulders = [30.0, 20.0, 150.0, 144.0];
    assert!(contains(place(&person, 5, CARPHONE_RATE, CARPHONE_SIZE).unwrap(), head_and_shoulders));
    if is_long() {
        // Later, somebody reaches into the picture.
        let plan = Plan { end_ms: Some(20_000), ..plan };
        assert_eq!(everybody(&studio, "footage/tree.avi", &plan).1, []);
    }
}
