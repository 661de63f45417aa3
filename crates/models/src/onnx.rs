//! Writes a graph in the format ONNX. The messages have only the fields that are needed for that.

use std::{cell::RefCell, fs, path::Path};

use prost::Message;

use crate::{Result, invalid, unwritable};

/// The operators that only ONNX Runtime has.
const RUNTIME_DOMAIN: &str = "com.microsoft";
const QUANTIZED_PRODUCT: &str = "MatMulNBits";
/// Weights that share a scale.
const BLOCK: usize = 64;
const FILE_BYTES_MAX: u64 = i32::MAX as u64;

#[derive(Message)]
struct ModelProto {
    #[prost(int64, tag = "1")]
    ir_version: i64,
    #[prost(message, optional, tag = "7")]
    graph: Option<GraphProto>,
    #[prost(message, repeated, tag = "8")]
    operator_sets: Vec<OperatorSet>,
    #[prost(btree_map = "string, string", tag = "14")]
    metadata: std::collections::BTreeMap<String, String>,
}

#[derive(Message)]
struct OperatorSet {
    #[prost(string, tag = "1")]
    domain: String,
    #[prost(int64, tag = "2")]
    version: i64,
}

#[derive(Message)]
struct GraphProto {
    #[prost(message, repeated, tag = "1")]
    nodes: Vec<Node>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(message, repeated, tag = "5")]
    constants: Vec<Tensor>,
    #[prost(message, repeated, tag = "11")]
    inputs: Vec<Port>,
    #[prost(message, repeated, tag = "12")]
    outputs: Vec<Port>,
}

#[derive(Message)]
struct Node {
    #[prost(string, repeated, tag = "1")]
    inputs: Vec<String>,
    #[prost(string, tag = "2")]
    output: String,
    #[prost(string, tag = "4")]
    operator: String,
    #[prost(message, repeated, tag = "5")]
    attributes: Vec<Attribute>,
    #[prost(string, tag = "7")]
    domain: String,
}

#[derive(Message)]
pub(crate) struct Attribute {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(int64, optional, tag = "3")]
    number: Option<i64>,
    #[prost(int64, repeated, tag = "8")]
    list: Vec<i64>,
    #[prost(int32, tag = "20")]
    kind: i32,
}

#[derive(Message)]
struct Tensor {
    #[prost(uint64, repeated, tag = "1")]
    shape: Vec<u64>,
    #[prost(int32, tag = "2")]
    element: i32,
    #[prost(string, tag = "8")]
    name: String,
    #[prost(bytes = "vec", tag = "9")]
    bytes: Vec<u8>,
}

#[derive(Message)]
struct Port {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(message, required, tag = "2")]
    kind: PortType,
}

#[derive(Message)]
struct PortType {
    #[prost(message, required, tag = "1")]
    tensor: TensorType,
}

#[derive(Message)]
struct TensorType {
    #[prost(int32, tag = "1")]
    element: i32,
}

#[derive(Clone, Copy)]
pub(crate) enum Element {
    Float = 1,
    Byte = 2,
    Integer = 7,
    Half = 10,
}

pub(crate) fn number(name: &str, value: i64) -> Attribute {
    Attribute { name: name.into(), number: Some(value), list: Vec::new(), kind: 2 }
}

pub(crate) fn list(name: &str, values: &[i64]) -> Attribute {
    Attribute { name: name.into(), number: None, list: values.into(), kind: 7 }
}

/// An input, a constant, or the result of an operator.
#[derive(Clone, Copy)]
pub(crate) enum Value {
    Input(&'static str),
    Constant(usize),
    Result(usize),
}

impl Value {
    fn name(&self) -> String {
        match self {
            Self::Input(name) => (*name).to_owned(),
            Self::Constant(number) => format!("c{number}"),
            Self::Result(number) => format!("n{number}"),
        }
    }
}

/// A graph under construction. Its methods take `&self`, so that calls can be nested like a formula.
#[derive(Default)]
pub(crate) struct Graph(RefCell<GraphProto>);

impl Graph {
    pub(crate) fn input(&self, name: &'static str, element: Element) -> Value {
        self.0.borrow_mut().inputs.push(port(name, element));
        Value::Input(name)
    }

    pub(crate) fn output(&self, name: &str, value: Value) {
        let (inputs, operator) = (vec![value.name()], "Identity".into());
        let mut graph = self.0.borrow_mut();
        graph.nodes.push(Node { inputs, operator, output: name.into(), ..Node::default() });
        graph.outputs.push(port(name, Element::Float));
    }

    pub(crate) fn op(&self, operator: &str, inputs: &[Value]) -> Value {
        self.op_with(operator, inputs, [])
    }

    pub(crate) fn op_with(
        &self,
        operator: &str,
        inputs: &[Value],
        attributes: impl Into<Vec<Attribute>>,
    ) -> Value {
        let nodes = &mut self.0.borrow_mut().nodes;
        let result = Value::Result(nodes.len());
        nodes.push(Node {
            inputs: inputs.iter().map(Value::name).collect(),
            output: result.name(),
            operator: operator.into(),
            attributes: attributes.into(),
            domain: if operator == QUANTIZED_PRODUCT { RUNTIME_DOMAIN } else { "" }.into(),
        });
        result
    }

    pub(crate) fn concat(&self, axis: i64, parts: &[Value]) -> Value {
        self.op_with("Concat", parts, [number("axis", axis)])
    }

    pub(crate) fn transpose(&self, value: Value, axes: &[i64]) -> Value {
        self.op_with("Transpose", &[value], [list("perm", axes)])
    }

    pub(crate) fn floats(&self, shape: &[usize], values: &[f32]) -> Value {
        let bytes: Vec<_> = values.iter().map(|it| it.to_le_bytes()).collect();
        self.constant(Element::Float, shape, bytes.into_flattened())
    }

    /// Returns floats that are stored with 16 bits.
    pub(crate) fn halves(&self, shape: &[usize], bytes: &[u8]) -> Value {
        let stored = self.constant(Element::Half, shape, bytes.into());
        self.op_with("Cast", &[stored], [number("to", Element::Float as i64)])
    }

    pub(crate) fn float(&self, value: f32) -> Value {
        self.floats(&[], &[value])
    }

    pub(crate) fn integers(&self, values: &[usize]) -> Value {
        let bytes = values.iter().flat_map(|it| (*it as u64).to_le_bytes());
        self.constant(Element::Integer, &[values.len()], bytes.collect())
    }

    pub(crate) fn integer(&self, value: usize) -> Value {
        self.constant(Element::Integer, &[], (value as u64).to_le_bytes().into())
    }

    /// Multiplies by a matrix that has one row for each of the `outputs`, and is stored with 8 bits
    /// for a weight. The length of a row must be a multiple of [`BLOCK`].
    pub(crate) fn quantized_product(&self, x: Value, matrix: &[f32], outputs: usize) -> Value {
        let inputs = matrix.len() / outputs;
        let (mut bytes, mut scales) = (Vec::with_capacity(matrix.len()), Vec::new());
        for block in matrix.chunks(BLOCK) {
            let scale = block.iter().fold(1e-9, |max: f32, it| max.max(it.abs())) / 127.0;
            bytes.extend(block.iter().map(|weight| (weight / scale + 128.5) as u8));
            scales.push(scale);
        }
        let bytes = self.constant(Element::Byte, &[outputs, inputs / BLOCK, BLOCK], bytes);
        let scales = self.floats(&[outputs, inputs / BLOCK], &scales);
        // Level 4 computes with integers.
        let settings = [
            ("K", inputs),
            ("N", outputs),
            ("bits", 8),
            ("block_size", BLOCK),
            ("accuracy_level", 4),
        ];
        self.op_with(
            QUANTIZED_PRODUCT,
            &[x, bytes, scales],
            settings.map(|(name, it)| number(name, it as i64)),
        )
    }

    fn constant(&self, element: Element, shape: &[usize], bytes: Vec<u8>) -> Value {
        let constants = &mut self.0.borrow_mut().constants;
        let value = Value::Constant(constants.len());
        let shape = shape.iter().map(|it| *it as u64).collect();
        constants.push(Tensor { shape, element: element as i32, name: value.name(), bytes });
        value
    }

    fn take_model(&self, metadata: Vec<(&str, String)>) -> ModelProto {
        let set = |(domain, version): (&str, _)| OperatorSet { domain: domain.into(), version };
        ModelProto {
            ir_version: 8,
            graph: Some(GraphProto { name: "main".into(), ..self.0.take() }),
            operator_sets: [("", 17), (RUNTIME_DOMAIN, 1)].map(set).into(),
            metadata: metadata.into_iter().map(|(key, value)| (key.into(), value)).collect(),
        }
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.take_model(Vec::new()).encode_to_vec()
    }

    /// Writes the graph to a file, and empties it.
    pub(crate) fn write(&self, path: &Path, metadata: Vec<(&str, String)>) -> Result<()> {
        let model = self.take_model(metadata);
        if model.encoded_len() as u64 > FILE_BYTES_MAX {
            return Err(invalid(
                path,
                "would exceed the 2 GiB of an ONNX file; use a smaller model",
            ));
        }
        fs::write(path, model.encode_to_vec()).map_err(unwritable(path))
    }
}

fn port(name: &str, element: Element) -> Port {
    Port { name: name.into(), kind: PortType { tensor: TensorType { element: element as i32 } } }
}

/// Checks that a file is a whole ONNX model.
pub(crate) fn check(path: &Path) -> Result<()> {
    let fits = fs::metadata(path).is_ok_and(|it| it.is_file() && it.len() <= FILE_BYTES_MAX);
    let bytes = if fits { fs::read(path).map_err(|it| invalid(path, it))? } else { Vec::new() };
    match ModelProto::decode(&*bytes) {
        Ok(ModelProto { graph: Some(_), .. }) => Ok(()),
        _ => Err(invalid(path, "is no ONNX model, or is cut off")),
    }
}
