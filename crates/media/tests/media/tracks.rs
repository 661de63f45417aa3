//! Files with several tracks of picture and sound.

use crate::{encode, properties};

#[test]
fn the_properties_are_those_of_the_tracks_that_players_choose() {
    let tracks = "-t 0.2 -map 0 -map 0 -map 1 -map 1 -c:v:0 mpeg4 -c:v:1 mjpeg -s:v:1 48x32 -c:a:0 aac -c:a:1 ac3";
    let (first, second) = (("mpeg4", 96, "aac"), ("mjpeg", 48, "ac3"));
    let cases = [
        (["0", "default"], second),
        (["default", "0"], first),
        (["default", "default"], first),
        (["0", "0"], first),
    ];
    for format in ["mp4", "mov -movflags frag_keyframe", "matroska"] {
        let outputs = cases.map(|([a, b], _)| {
            let marks =
                ["v", "a"].map(|it| format!("-disposition:{it}:0 {a} -disposition:{it}:1 {b}"));
            format!("{tracks} {} -f {format}", marks.join(" "))
        });
        let Some(files) = encode(&outputs) else { return };
        for ((marks, (picture, width, sound)), bytes) in cases.into_iter().zip(files) {
            let file = properties(&bytes).expect("recognized");
            let found = (file.video_codec.as_deref(), file.width, file.audio_codec.as_deref());
            assert_eq!(found, (Some(picture), Some(width), Some(sound)), "{format} {marks:?}");
        }
    }
}
