use super::*;

#[test]
fn a_frame_is_masked_wherever_the_mask_is_while_the_frame_is_shown() {
    let key = |at_ms, x| KeyFrame { at_ms, x, y: 10, width: 10, height: 10 };
    let mask = Mask {
        start_ms: 50,
        end_ms: Some(500),
        picture: Some(PictureSize { width: 100, height: 50 }),
        key_frames: vec![key(100, -5), key(200, 45), key(300, 0), key(400, 200)],
        ..Mask::new("plate", MaskKind::Area, MaskReason::Privacy)
    };
    let size = PictureSize { width: 200, height: 100 };
    for (from, to, expected) in [
        (0, 49, None),
        (0, 50, Some((0, 10))),
        (150, 150, Some((40, 60))),
        (150, 250, Some((40, 110))),
        (201, 201, Some((89, 110))),
        (400, 450, None),
        (501, 600, None),
    ] {
        let expected = expected.map(|(left, right)| Rectangle { left, top: 20, right, bottom: 40 });
        assert_eq!(mask.covers(from, to, size), expected, "{from} to {to}");
    }
    assert_eq!(Mask { off: true, ..mask }.covers(150, 150, size), None);
    assert_eq!(Mask::new("name", MaskKind::Mute, MaskReason::Witness).covers(0, 9, size), None);
}
