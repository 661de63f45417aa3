//! Recognizes a face detector by its outputs, and lets it take pictures of any size.

use std::{fs, path::Path};

use prost::Message;

use crate::{Format, Result, invalid};

/// The name of an installed face detector, be it imported or part of the engines.
pub const FACE_DETECTOR_FILE: &str = "face_detector.onnx";
const FILE_BYTES_MAX: u64 = 128 << 20;
/// Only scores and boxes. The landmarks of a face are never read.
const OUTPUTS: [(Format, &[&str]); 2] = [
    (Format::Centerface, &["537", "538", "539"]),
    (
        Format::Yunet,
        &["cls_8", "obj_8", "bbox_8", "cls_16", "obj_16", "bbox_16", "cls_32", "obj_32", "bbox_32"],
    ),
];
/// The encoded type of a tensor of floats with any shape, and with the shape `[1, 3, ?, ?]`.
const ANY_FLOATS: &[u8] = &[10, 2, 8, 1];
const ANY_PICTURE: &[u8] = &[10, 16, 8, 1, 18, 12, 10, 2, 8, 1, 10, 2, 8, 3, 10, 0, 10, 0];

/// Unlike those of `onnx.rs`, these messages pass nodes and weights on as they are.
#[derive(Message)]
struct ModelProto {
    #[prost(int64, tag = "1")]
    ir_version: i64,
    #[prost(message, required, tag = "7")]
    graph: GraphProto,
    #[prost(bytes = "vec", repeated, tag = "8")]
    operator_sets: Vec<Vec<u8>>,
}

#[derive(Message)]
struct GraphProto {
    #[prost(bytes = "vec", repeated, tag = "1")]
    nodes: Vec<Vec<u8>>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(bytes = "vec", repeated, tag = "5")]
    constants: Vec<Vec<u8>>,
    #[prost(message, repeated, tag = "11")]
    inputs: Vec<Port>,
    #[prost(message, repeated, tag = "12")]
    outputs: Vec<Port>,
}

#[derive(Message)]
struct Port {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bytes = "vec", tag = "2")]
    kind: Vec<u8>,
}

/// A face detector that is ready to run.
pub struct FaceModel {
    /// [`Format::Centerface`] or [`Format::Yunet`].
    pub format: Format,
    /// The network.
    pub onnx: Vec<u8>,
    /// The name of its input.
    pub input: String,
    /// The names of its outputs.
    pub outputs: &'static [&'static str],
}

impl FaceModel {
    /// Reads a file as its maker has published it.
    ///
    /// # Errors
    /// It cannot be read, or is no known kind of face detector.
    pub fn read(path: &Path) -> Result<Self> {
        let unknown = || invalid(path, "is no face detector; expected YuNet or CenterFace as ONNX");
        let file = fs::metadata(path).map_err(|it| invalid(path, it))?;
        if !file.is_file() || file.len() > FILE_BYTES_MAX {
            return Err(unknown());
        }
        let bytes = fs::read(path).map_err(|it| invalid(path, it))?;
        let model = ModelProto::decode(&*bytes).ok().filter(|it| !it.operator_sets.is_empty());
        let mut model = model.ok_or_else(|| invalid(path, "is no ONNX model, or is cut off"))?;
        let graph = &mut model.graph;
        let is_output = |name: &&str| graph.outputs.iter().any(|it| it.name == *name);
        let known = OUTPUTS.into_iter().find(|(_, names)| names.iter().all(is_output));
        let (format, outputs) = known.ok_or_else(unknown)?;
        let input = graph.inputs.first().ok_or_else(unknown)?.name.clone();
        let port = |name: &str, kind: &[u8]| Port { name: name.into(), kind: kind.into() };
        // CenterFace also lists its weights as inputs, which keeps the runtime from optimizing it.
        graph.inputs = vec![port(&input, ANY_PICTURE)];
        graph.outputs = outputs.iter().map(|it| port(it, ANY_FLOATS)).collect();
        Ok(Self { format, onnx: model.encode_to_vec(), input, outputs })
    }
}
