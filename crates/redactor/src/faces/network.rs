//! Runs the model in a confined child (`runner.c`), and reads faces from its outputs.

use std::{
    fs::File,
    io::{self, PipeWriter, Write},
    os::fd::AsRawFd,
    time::Duration,
};

use custos_decoder::{Control, DecodeError, Limits, Program, Reason, Running};
use custos_models::Format;
use rustix::fs::{MemfdFlags, memfd_create};

use super::{FaceDetector, area::Area};
use crate::{Result, picture::Picture};

const RUNNER: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/runner"));
/// The sides of a picture must be multiples of this.
pub(super) const GRID_PIXELS: usize = 32;
/// It also waits for the decoder. Only the length of the recording limits its whole time.
const STALL: Duration = Duration::from_mins(10);
/// Two boxes of about the same size that overlap more show the same face.
const SAME_FACE_OVERLAP: f32 = 0.55;
const SAME_FACE_SIZE_RATIO: f32 = 2.5;

/// A place that deserves a closer look.
pub(super) const HINT: f32 = 0.15;
/// Enough to continue a track.
pub(super) const LIKELY: f32 = 0.3;
/// Enough to begin one.
pub(super) const PROMISING: f32 = 0.4;
/// A track is proposed only if it reaches this.
pub(super) const SURE: f32 = 0.5;

#[derive(Clone, Copy, Debug)]
pub(super) struct Face {
    pub(super) area: Area,
    /// From 0 to 1.
    pub(super) score: f32,
}

impl Face {
    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.area.overlap(other.area) > SAME_FACE_OVERLAP
            && self.area.size_ratio(other.area) < SAME_FACE_SIZE_RATIO
    }
}

/// Returns the best box of each face, the surest first.
pub(super) fn distinct(mut faces: Vec<Face>) -> Vec<Face> {
    faces.sort_by(|a, b| b.score.total_cmp(&a.score));
    let mut kept = Vec::new();
    for face in faces {
        if !kept.iter().any(|it| face.is_same(it)) {
            kept.push(face);
        }
    }
    kept
}

pub(super) struct Network {
    format: Format,
    /// It is dropped first, which ends the child.
    pictures: PipeWriter,
    answers: Running,
    _runner: File,
}

impl Network {
    pub(super) fn start(detector: &FaceDetector, control: &Control) -> Result<Self> {
        let FaceDetector { sandbox, engines, model } = detector;
        let prepare = || {
            let mut runner = File::from(memfd_create("custos-faces", MemfdFlags::CLOEXEC)?);
            runner.write_all(RUNNER)?;
            io::Result::Ok((runner, io::pipe()?))
        };
        let (runner, (reader, pictures)) = prepare().map_err(|error| {
            DecodeError::new(Reason::System, format!("cannot run the face detector: {error}"))
        })?;
        let program = Program::new(format!("/proc/self/fd/{}", runner.as_raw_fd()))
            .limits(Limits { processor_time: Duration::MAX, stall: STALL, ..Limits::default() })
            .env("LD_LIBRARY_PATH", engines)
            .input("model", model.onnx.clone())
            .pipe("pictures", reader)
            .args(["model", "pictures"].map(Program::path))
            .arg(&model.input)
            .args(model.outputs);
        let answers = sandbox.start(program, control)?;
        Ok(Self { format: model.format, pictures, answers, _runner: runner })
    }

    /// Returns all that is at least a [`HINT`] in an RGB picture.
    pub(super) fn detect(&mut self, picture: &Picture) -> Result<Vec<Face>> {
        let mut faces = match self.format {
            Format::Yunet => self.yunet(picture),
            _ => self.centerface(picture),
        }?;
        // This also drops what is no number.
        let most = 2.0 * picture.width.max(picture.height) as f32;
        faces.retain(|Face { area, .. }| {
            [area.width, area.height].iter().all(|it| (2.0..most).contains(it))
                && [area.x, area.y].iter().all(|it| it.abs() < most)
        });
        Ok(distinct(faces))
    }

    fn centerface(&mut self, picture: &Picture) -> Result<Vec<Face>> {
        const STRIDE: usize = 4;
        self.send(picture, [0, 1, 2]);
        let columns = picture.width / STRIDE;
        let cells = columns * picture.height / STRIDE;
        let scores = self.receive(cells)?;
        let (sizes, offsets) = (self.receive(2 * cells)?, self.receive(2 * cells)?);
        let faces = (0..cells).filter(|at| scores[*at] >= HINT).map(|at| {
            let place =
                [offsets[cells + at] + 0.5, offsets[at] + 0.5, sizes[cells + at], sizes[at]];
            Face { area: in_cell(at, columns, STRIDE, place), score: scores[at] }
        });
        Ok(faces.collect())
    }

    fn yunet(&mut self, picture: &Picture) -> Result<Vec<Face>> {
        self.send(picture, [2, 1, 0]);
        let mut faces = Vec::new();
        for stride in [8, 16, 32] {
            let columns = picture.width / stride;
            let cells = columns * picture.height / stride;
            let (classes, objects) = (self.receive(cells)?, self.receive(cells)?);
            for (at, place) in self.receive(4 * cells)?.as_chunks().0.iter().enumerate() {
                // The square of the usual score, which makes it comparable to that of CenterFace.
                let score = classes[at] * objects[at];
                if score >= HINT {
                    faces.push(Face { area: in_cell(at, columns, stride, *place), score });
                }
            }
        }
        Ok(faces)
    }

    /// If the child has ended, its answer tells why.
    fn send(&mut self, picture: &Picture, planes: [usize; 3]) {
        let size = [picture.width, picture.height].map(|it| (it as u32).to_ne_bytes());
        let pixels = picture.width * picture.height;
        let [a, b, c] = planes.map(|it| &picture.bytes[it * pixels..][..pixels]);
        let _ = self.pictures.write_all(&[size.as_flattened(), a, b, c].concat());
    }

    fn receive(&mut self, count: usize) -> Result<Vec<f32>> {
        if self.answers.read_exact(size_of::<usize>())? != count.to_ne_bytes() {
            let detail = "an output of the face detector has an unexpected size";
            return Err(DecodeError::new(Reason::Crashed, detail));
        }
        let bytes = self.answers.read_exact(count * size_of::<f32>())?;
        Ok(bytes.as_chunks().0.iter().map(|it| f32::from_ne_bytes(*it)).collect())
    }
}

/// Both models give the offset of a face from its cell and the logarithm of its size, in cells.
fn in_cell(cell: usize, columns: usize, stride: usize, [x, y, width, height]: [f32; 4]) -> Area {
    let (column, row) = ((cell % columns) as f32, (cell / columns) as f32);
    let [x, y, width, height] =
        [column + x, row + y, width.exp(), height.exp()].map(|it| it * stride as f32);
    Area { x, y, width, height }
}
