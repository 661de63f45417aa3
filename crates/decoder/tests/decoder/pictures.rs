//! Posters and the tiles of sprites show the frames that they stand for.

use custos_testkit::short_or_long;

use crate::studio::*;

#[test]
fn a_poster_shows_an_early_key_frame_or_the_photo() {
    let studio = studio!();
    let files = [(studio.footage(H265, "h265.mp4"), 30), (camera_file("photo.jpg"), 0)];
    for (file, number) in files {
        let poster = open(&file).unwrap().poster(&control()).unwrap();
        assert_frame(
            &studio.filtered(&poster.jpeg, "null")[0],
            &studio.filtered(&file, "null"),
            number,
        );
    }
}

#[test]
fn each_tile_shows_its_time() {
    let studio = studio!();
    // They are made from all frames, from the key frames, and with a seek for each.
    let cases = [("160x90", 10, 12, 15, 1), ("640x360", 20, 5, 40, 40), ("160x90", 1, 950, 4, 4)];
    for (size, rate, seconds, key_distance, step) in cases.into_iter().take(short_or_long(2, 3)) {
        let options = format!(
            "-f lavfi -i testsrc2=s={size}:r={rate}:d={seconds} {H264} -preset ultrafast -g {key_distance}"
        );
        let file = studio.make(&options, "video.mp4");
        let sprite = open(&file).unwrap().sprite(&control()).unwrap();
        let (count, interval) = (sprite.tiles as usize, sprite.interval.as_secs() as usize);
        assert_eq!(count * interval, seconds);
        let grid = format!("untile={}x{}", sprite.columns, sprite.tiles.div_ceil(sprite.columns));
        let (tiles, reference) =
            (studio.filtered(&sprite.jpeg, &grid), studio.filtered(&file, "null"));
        for (number, tile) in tiles[..count].iter().enumerate() {
            assert_frame(tile, &reference, number * interval * rate / step * step);
        }
    }
}
