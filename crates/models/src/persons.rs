//! Converts the detector of persons from the format of TensorFlow Lite, in which its maker publishes it.
//!
//! It is the object detector of MediaPipe Objectron: an SSD on MobileNetV2 for 23 kinds of things, of
//! which only persons are read.

use std::{collections::HashMap, fs, path::Path};

use crate::{
    ModelError, Result,
    flatbuffer::Table,
    invalid,
    onnx::{Element, Graph, Value, list, number},
    sha256,
};

/// The name of the detector in the folder of the engines.
pub const PERSON_DETECTOR_FILE: &str = "person_detector.tflite";
const PERSON_CLASS: usize = 4;

// The operators of the format that the model uses.
const ADD: u8 = 0;
const CONCATENATION: u8 = 2;
const CONVOLUTION: u8 = 3;
const DEPTHWISE_CONVOLUTION: u8 = 4;
const DEQUANTIZE: u8 = 6;
const RESHAPE: u8 = 22;

/// A detector of persons that is ready to run.
pub struct PersonModel {
    /// The network.
    pub onnx: Vec<u8>,
}

impl PersonModel {
    /// The checksum of the only file that is understood.
    pub const SHA256: &str = "d0a5255bf8c4f5a0bc4240741a76c41d5e939f7655078f945f50ab53a9375da6";
    /// The width and height of its picture.
    pub const SIDE_PIXELS: usize = 300;
    /// Takes planes of red, green and blue, from 0 to 255.
    pub const INPUT: &str = "picture";
    /// Have one score and four offsets for each anchor.
    pub const OUTPUTS: &[&str] = &["scores", "boxes"];

    /// Reads the file as its maker has published it.
    ///
    /// # Errors
    /// It cannot be read, or is another file.
    pub fn read(path: &Path) -> Result<Self> {
        if sha256(path)? != Self::SHA256 {
            return Err(ModelError::Damaged(path.to_owned(), Self::SHA256.to_owned()));
        }
        let bytes = fs::read(path).map_err(|it| invalid(path, it))?;
        let graph = convert(&bytes).ok_or_else(|| invalid(path, "is no detector of persons"))?;
        Ok(Self { onnx: graph.into_bytes() })
    }
}

struct Tensor<'a> {
    shape: Vec<usize>,
    /// Floats of 16 bits, if it has weights.
    bytes: &'a [u8],
}

/// Pictures have their channels last in the file, and first in ONNX. The numbers of the fields are
/// those of `schema.fbs` in TensorFlow Lite.
fn convert(bytes: &[u8]) -> Option<Graph> {
    let (model, graph) = (Table::root(bytes)?, Graph::default());
    let (kinds, network, buffers) =
        (model.tables(1)?, *model.tables(2)?.first()?, model.tables(4)?);
    let tensors = network.tables(0)?;
    let tensor = |index: usize| {
        let table = tensors.get(index)?;
        let bytes = buffers.get(table.number(2))?.bytes(0).unwrap_or_default();
        Some(Tensor { shape: table.numbers(0)?, bytes })
    };
    let mut values = HashMap::from([(*network.numbers(1)?.first()?, picture(&graph))]);
    let mut convolved = Vec::new();
    for operator in network.tables(3)? {
        let (from, to) = (operator.numbers(1)?, *operator.numbers(2)?.first()?);
        let inputs = Vec::from_iter(from.iter().filter_map(|it| values.get(it).copied()));
        let (source, shape) = (tensor(*from.first()?)?, tensor(to)?.shape);
        let value = match kinds.get(operator.number(0))?.byte(0) {
            DEQUANTIZE => graph.halves(&source.shape, source.bytes),
            ADD => graph.op("Add", &inputs),
            CONCATENATION => graph.concat(1, &inputs),
            RESHAPE => {
                let axes = if convolved.contains(&from[0]) { [0, 2, 3, 1] } else { [0, 1, 2, 3] };
                graph.op(
                    "Reshape",
                    &[graph.transpose(*inputs.first()?, &axes), graph.integers(&shape)],
                )
            }
            kind @ (CONVOLUTION | DEPTHWISE_CONVOLUTION) => {
                convolved.push(to);
                let shapes = [&source.shape[..], &tensor(*from.get(1)?)?.shape, &shape];
                convolution(&graph, kind, operator.table(4)?, &inputs, shapes)?
            }
            _ => return None,
        };
        values.insert(to, value);
    }
    let [boxes, classes] = network.numbers(2)?[..] else { return None };
    let person = [*values.get(&classes)?, graph.integer(PERSON_CLASS)];
    let scores = graph.op("Sigmoid", &[graph.op_with("Gather", &person, [number("axis", 2)])]);
    graph.output(PersonModel::OUTPUTS[0], scores);
    graph.output(PersonModel::OUTPUTS[1], *values.get(&boxes)?);
    Some(graph)
}

/// Returns the input with levels from -1 to 1. A known shape lets the runtime optimize more.
fn picture(graph: &Graph) -> Value {
    let shape = graph.integers(&[1, 3, PersonModel::SIDE_PIXELS, PersonModel::SIDE_PIXELS]);
    let levels = graph.op("Reshape", &[graph.input(PersonModel::INPUT, Element::Float), shape]);
    graph.op("Sub", &[graph.op("Div", &[levels, graph.float(127.5)]), graph.float(1.0)])
}

/// The shapes are those of the input, the weights and the result. The only activation is ReLU6.
fn convolution(
    graph: &Graph,
    kind: u8,
    options: Table,
    inputs: &[Value],
    shapes: [&[usize]; 3],
) -> Option<Value> {
    let [picture, weights, bias] = *inputs else { return None };
    let [&[_, side, _, channels], &[_, kernel, ..], &[_, new_side, ..]] = shapes else {
        return None;
    };
    let (axes, groups, activation) = match kind {
        CONVOLUTION => ([0, 3, 1, 2], 1, options.byte(3)),
        _ => ([3, 0, 1, 2], channels, options.byte(4)),
    };
    let stride = options.number(1);
    let padding = (new_side * stride + kernel).saturating_sub(side + stride) as i64;
    let (before, after) = (padding / 2, padding - padding / 2);
    let attributes = [
        list("strides", &[stride as i64; 2]),
        list("pads", &[before, before, after, after]),
        number("group", groups as i64),
    ];
    let sums = graph.op_with("Conv", &[picture, graph.transpose(weights, &axes), bias], attributes);
    Some(match activation {
        0 => sums,
        _ => graph.op("Clip", &[sums, graph.float(0.0), graph.float(6.0)]),
    })
}
