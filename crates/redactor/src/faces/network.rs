//! Runs a model in a confined child (`runner.c`), and reads faces or persons from its outputs.

use std::{
    fs::File,
    io::{self, PipeWriter, Write},
    os::fd::AsRawFd,
    time::Duration,
};

use custos_decoder::{Control, DecodeError, Limits, Program, Reason, Running};
use custos_models::{FaceModel, Format, PersonModel};
use rustix::fs::{MemfdFlags, memfd_create};

use super::{
    FaceDetector,
    area::Area,
    detection::{Detection, HINT, LIKELY, Subject, distinct},
};
use crate::{Result, picture::Picture};

const RUNNER: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/runner"));
/// The sides of a picture must be multiples of this.
pub(super) const GRID_PIXELS: usize = 32;
/// It also waits for the decoder. Only the length of the recording limits its whole time.
const STALL: Duration = Duration::from_mins(10);
/// The detector of persons gives lower scores than CenterFace, most of all for close people. These
/// factors, for a tiny person and for one as high as the picture, make them comparable.
const PERSON_SCORE_FACTORS: [f32; 2] = [1.4, 1.9];

/// The meaning of the outputs of a model.
#[derive(Clone, Copy)]
enum Layout {
    Centerface,
    Yunet,
    Persons,
}

pub(super) struct Network {
    layout: Layout,
    /// It is dropped first, which ends the child.
    pictures: PipeWriter,
    answers: Running,
    _runner: File,
}

impl Network {
    pub(super) fn for_faces(detector: &FaceDetector, control: &Control) -> Result<Self> {
        let FaceModel { format, onnx, input, outputs } = &detector.faces;
        let layout = if *format == Format::Yunet { Layout::Yunet } else { Layout::Centerface };
        Self::start(detector, layout, onnx, (input, outputs), control)
    }

    pub(super) fn for_persons(detector: &FaceDetector, control: &Control) -> Result<Option<Self>> {
        let ports = (PersonModel::INPUT, PersonModel::OUTPUTS);
        let start =
            |it: &PersonModel| Self::start(detector, Layout::Persons, &it.onnx, ports, control);
        detector.persons.as_ref().map(start).transpose()
    }

    fn start(
        FaceDetector { sandbox, engines, .. }: &FaceDetector,
        layout: Layout,
        onnx: &[u8],
        (input, outputs): (&str, &[&str]),
        control: &Control,
    ) -> Result<Self> {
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
            .with_valid_input()
            .env("LD_LIBRARY_PATH", engines)
            .input("model", onnx.to_vec())
            .pipe("pictures", reader)
            .args(["model", "pictures"].map(Program::path))
            .arg(input)
            .args(outputs);
        let answers = sandbox.start(program, control)?;
        Ok(Self { layout, pictures, answers, _runner: runner })
    }

    pub(super) fn subject(&self) -> Subject {
        match self.layout {
            Layout::Centerface | Layout::Yunet => Subject::Face,
            Layout::Persons => Subject::Person,
        }
    }

    /// Returns all that is at least a [`HINT`] in an RGB picture.
    pub(super) fn detect(&mut self, picture: &Picture) -> Result<Vec<Detection>> {
        let mut found = match self.layout {
            Layout::Centerface => self.centerface(picture),
            Layout::Yunet => self.yunet(picture),
            Layout::Persons => self.persons(picture),
        }?;
        // This also drops what is no number.
        let most = 2.0 * picture.width.max(picture.height) as f32;
        found.retain(|Detection { area, .. }| {
            [area.width, area.height].iter().all(|it| (2.0..most).contains(it))
                && [area.x, area.y].iter().all(|it| it.abs() < most)
        });
        Ok(distinct(found))
    }

    fn centerface(&mut self, picture: &Picture) -> Result<Vec<Detection>> {
        const STRIDE: usize = 4;
        self.send(picture, [0, 1, 2]);
        let columns = picture.width / STRIDE;
        let cells = columns * picture.height / STRIDE;
        let scores = self.receive(cells)?;
        let (sizes, offsets) = (self.receive(2 * cells)?, self.receive(2 * cells)?);
        let faces = (0..cells).filter(|at| scores[*at] >= HINT).map(|at| {
            let place =
                [offsets[cells + at] + 0.5, offsets[at] + 0.5, sizes[cells + at], sizes[at]];
            Detection::new(Subject::Face, in_cell(at, columns, STRIDE, place), scores[at])
        });
        Ok(faces.collect())
    }

    fn yunet(&mut self, picture: &Picture) -> Result<Vec<Detection>> {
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
                    faces.push(Detection::new(
                        Subject::Face,
                        in_cell(at, columns, stride, *place),
                        score,
                    ));
                }
            }
        }
        Ok(faces)
    }

    fn persons(&mut self, picture: &Picture) -> Result<Vec<Detection>> {
        self.send(picture, [0, 1, 2]);
        let anchors = anchors();
        let (scores, boxes) = (self.receive(anchors.len())?, self.receive(4 * anchors.len())?);
        let areas =
            anchors.iter().zip(boxes.as_chunks().0).map(|(anchor, [y, x, height, width])| Area {
                x: anchor.x + anchor.width * x / 10.0,
                y: anchor.y + anchor.height * y / 10.0,
                width: anchor.width * (width / 5.0).exp(),
                height: anchor.height * (height / 5.0).exp(),
            });
        let all = areas.zip(scores).map(|(area, score)| {
            let [far, close] = PERSON_SCORE_FACTORS;
            let factor = far + (close - far) * area.height / picture.height as f32;
            Detection::new(Subject::Person, area, (factor * score).clamp(0.0, 1.0))
        });
        Ok(all.filter(|it| it.score >= LIKELY).collect())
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

/// Returns the boxes to which the outputs of an SSD are relative: several shapes for each cell of six grids.
fn anchors() -> Vec<Area> {
    const SCALES: [f32; 7] = [0.2, 0.35, 0.5, 0.65, 0.8, 0.95, 1.0];
    let (side, mut anchors) = (PersonModel::SIDE_PIXELS as f32, Vec::new());
    for (grid, &[scale, next]) in SCALES.array_windows().enumerate() {
        let mut shapes = Vec::from([1.0_f32, 2.0, 0.5, 3.0, 1.0 / 3.0].map(|it| (scale, it)));
        shapes.push(((scale * next).sqrt(), 1.0));
        if grid == 0 {
            shapes = vec![(0.1, 1.0), shapes[1], shapes[2]];
        }
        let columns = PersonModel::SIDE_PIXELS.div_ceil(16 << grid);
        for cell in 0..columns * columns {
            let [x, y] = [cell % columns, cell / columns]
                .map(|it| side * (it as f32 + 0.5) / columns as f32);
            anchors.extend(shapes.iter().map(|(scale, ratio)| Area {
                x,
                y,
                width: side * scale * ratio.sqrt(),
                height: side * scale / ratio.sqrt(),
            }));
        }
    }
    anchors
}

/// Both face detectors give the offset of a face from its cell and the logarithm of its size, in cells.
fn in_cell(cell: usize, columns: usize, stride: usize, [x, y, width, height]: [f32; 4]) -> Area {
    let (column, row) = ((cell % columns) as f32, (cell / columns) as f32);
    let [x, y, width, height] =
        [column + x, row + y, width.exp(), height.exp()].map(|it| it * stride as f32);
    Area { x, y, width, height }
}
