//! Makes footage in which the face of `carphone_pristine.mp4` moves at known places and sizes.

use std::{array, io::Write, process::Stdio};

use crate::studio::{CARPHONE, Studio};

/// Left, top, right and bottom.
pub(crate) type Edges = [f64; 4];
/// Returns the middle and the height of a face at a second. A height of 0 means that it is absent.
pub(crate) type Walk<'a> = &'a dyn Fn(f64) -> [f64; 3];

pub(crate) const CARPHONE_SIZE: [usize; 2] = [176, 144];
pub(crate) const CARPHONE_RATE: f64 = 30.0 / 1.001;
pub(crate) const CARPHONE_FRAMES: usize = 120;
/// From cheek to cheek and from hairline to chin, in every tenth frame. They are model-labelled from
/// enlarged frames with a grid, without any face detector.
const CARPHONE_FACES: [[u8; 4]; 13] = [
    [67, 38, 111, 101],
    [63, 36, 106, 99],
    [65, 34, 111, 98],
    [58, 40, 104, 102],
    [53, 40, 99, 106],
    [51, 38, 99, 104],
    [57, 32, 102, 102],
    [56, 28, 102, 99],
    [44, 28, 94, 92],
    [40, 39, 87, 102],
    [42, 37, 89, 102],
    [44, 36, 92, 105],
    [48, 30, 95, 99],
];
/// Half the width and height of what is cut out around the face, in pixels of the clip.
const HEAD: [f64; 2] = [38.0, 54.0];
pub(crate) const RATE: f64 = 25.0;
/// The times around a frame that its exposure of 10 ms has.
const EXPOSURE: [f64; 4] = [-0.00375, -0.00125, 0.00125, 0.00375];

pub(crate) fn carphone_face(frame: usize) -> Edges {
    let [before, after] = [0, 1].map(|it| CARPHONE_FACES[frame / 10 + it].map(f64::from));
    array::from_fn(|it| before[it] + (after[it] - before[it]) * (frame % 10) as f64 / 10.0)
}

#[derive(Clone, Copy)]
pub(crate) struct Scene<'a> {
    pub(crate) size: [usize; 2],
    pub(crate) seconds: f64,
    /// The later ones are in front.
    pub(crate) people: &'a [Walk<'a>],
    /// By how many pixels the camera swings to each side.
    pub(crate) shake: f64,
    pub(crate) filter: &'a str,
}

impl<'a> Scene<'a> {
    pub(crate) fn new(size: [usize; 2], seconds: f64, people: &'a [Walk<'a>]) -> Self {
        Self { size, seconds, people, shake: 0.0, filter: "null" }
    }

    /// Writes `scene.mp4`, with a street as its background. Returns each person's face in each frame.
    pub(crate) fn film(&self, studio: &Studio) -> Vec<Vec<Edges>> {
        let ([width, height], raw) = (self.size, "-pix_fmt rgb24 -f rawvideo");
        let size = format!("-s {width}x{height}");
        let clip = studio.ffmpeg(&format!("-i {CARPHONE} {raw} -"));
        let clip = Vec::from_iter(clip.as_chunks().0.chunks(CARPHONE_SIZE.iter().product()));
        let street =
            studio.ffmpeg(&format!("-ss 6 -i footage/bikes.mp4 -frames:v 1 {size} {raw} -"));
        let options = format!(
            "-y {raw} {size} -r {RATE} -i - -vf format=yuv420p,{} -preset ultrafast scene.mp4",
            self.filter
        );
        let mut encoder = studio.command("ffmpeg", &options).stdin(Stdio::piped()).spawn().unwrap();
        let mut faces = vec![Vec::new(); self.people.len()];
        for number in 0..(self.seconds * RATE) as usize {
            let second = number as f64 / RATE;
            let exposure: &[f64] = if self.shake > 0.0 { &EXPOSURE } else { &[0.0] };
            let mut sum = vec![0; street.len()];
            for offset in exposure {
                let frame = self.frame(street.as_chunks().0, &clip, number, second + offset);
                sum.iter_mut().zip(frame.as_flattened()).for_each(|(a, b)| *a += u16::from(*b));
            }
            let frame = Vec::from_iter(sum.iter().map(|it| (it >> exposure.len().ilog2()) as u8));
            encoder.stdin.as_mut().unwrap().write_all(&frame).unwrap();
            for (person, faces) in faces.iter_mut().enumerate() {
                faces.push(self.place(person, number, second).1);
            }
        }
        assert!(encoder.wait().unwrap().success());
        faces
    }

    /// Steps of 2 Hz and a tremor of 5 to 7 Hz.
    fn swing(&self, second: f64) -> [f64; 2] {
        [[11.0, 33.0], [13.0, 43.0]].map(|[slow, fast]| {
            self.shake * (0.7 * (slow * second).sin() + 0.3 * (fast * second).sin())
        })
    }

    /// Returns the frame of the clip, which runs forwards and backwards, and where its face goes.
    fn place(&self, person: usize, number: usize, second: f64) -> (usize, Edges) {
        let last = CARPHONE_FRAMES - 1;
        let source = last - ((number + 45 * person) % (2 * last)).abs_diff(last);
        let ([x, y, height], swing) = (self.people[person](second), self.swing(second));
        let ([left, top, right, bottom], x, y) =
            (carphone_face(source), x + swing[0], y + swing[1]);
        let width = height * (right - left) / (bottom - top);
        (source, [x - width / 2.0, y - height / 2.0, x + width / 2.0, y + height / 2.0])
    }

    fn frame(
        &self,
        street: &[[u8; 3]],
        clip: &[&[[u8; 3]]],
        number: usize,
        second: f64,
    ) -> Vec<[u8; 3]> {
        let (mut frame, [across, down]) =
            (street.to_vec(), self.swing(second).map(|it| it as isize));
        let shift = across + down * self.size[0] as isize;
        frame.rotate_right(shift.rem_euclid(street.len() as isize) as usize);
        for person in 0..self.people.len() {
            let (source, to) = self.place(person, number, second);
            self.paste(&mut frame, clip[source], carphone_face(source), to);
        }
        frame
    }

    fn paste(&self, frame: &mut [[u8; 3]], source: &[[u8; 3]], from: Edges, to: Edges) {
        let scale = (to[3] - to[1]) / (from[3] - from[1]);
        let pixels = |axis: usize| {
            let (middle, half) = ((to[axis] + to[axis + 2]) / 2.0, HEAD[axis] * scale);
            (middle - half) as usize..self.size[axis].min((middle + half) as usize)
        };
        let samples = |axis: usize, pixel: usize| {
            let middle = from[axis] + (pixel as f64 + 0.5 - to[axis]) / scale;
            [-0.33, 0.0, 0.33].map(|it| (middle + it / scale.min(1.0)) as usize)
        };
        for (x, y) in pixels(1).flat_map(|y| pixels(0).map(move |x| (x, y))) {
            let around =
                samples(1, y).map(|y| samples(0, x).map(|x| source[y * CARPHONE_SIZE[0] + x]));
            let sum = |colour: usize| {
                around.as_flattened().iter().map(|it| u16::from(it[colour])).sum::<u16>()
            };
            frame[y * self.size[0] + x] = array::from_fn(|colour| (sum(colour) / 9) as u8);
        }
    }
}
