//! Converts Whisper from the files that its maker publishes to those that sherpa-onnx runs.
//!
//! The encoder turns a spectrogram of any length into keys and values for each layer of the decoder.
//! The decoder scores the next token. It also returns the attention of the heads that follow the
//! sound, from which the engine derives the time of each token.

use std::{collections::BTreeMap, f32::consts::SQRT_2, fs, path::Path};

use data_encoding::BASE64;
use serde::Deserialize;

use crate::{
    Result, invalid,
    onnx::{Element, Graph, Value, list, number},
    read_json,
    safetensors::Weights,
    unwritable,
};

pub(crate) const WEIGHTS: &str = "model.safetensors";
// These are the same in all sizes of Whisper.
const HEAD_WIDTH: usize = 64;
const SOUND_POSITIONS: usize = 1500;
const TEXT_POSITIONS: usize = 448;
const SPACE_TOKEN: usize = 220;
/// Added to a score, it rules the choice out.
const IMPOSSIBLE: f32 = -1e9;

/// From `config.json`.
#[derive(Deserialize)]
struct Sizes {
    #[serde(rename = "d_model")]
    width: usize,
    encoder_layers: usize,
    decoder_layers: usize,
    num_mel_bins: usize,
    vocab_size: usize,
}

/// From `generation_config.json`.
#[derive(Deserialize)]
struct Generation {
    decoder_start_token_id: usize,
    eos_token_id: usize,
    no_timestamps_token_id: usize,
    task_to_id: Tasks,
    lang_to_id: BTreeMap<String, usize>,
    /// Layer and head.
    alignment_heads: Vec<(usize, usize)>,
    /// The tokens that must not be written, such as those that begin a remark about a sound.
    suppress_tokens: Option<Vec<usize>>,
}

#[derive(Deserialize)]
struct Tasks {
    transcribe: usize,
    translate: usize,
}

pub(crate) fn convert(source: &Path, target: &Path) -> Result<()> {
    let weights = Weights::open(&source.join(WEIGHTS))?;
    let sizes: Sizes = read_json(&source.join("config.json"))?;
    if !sizes.width.is_multiple_of(HEAD_WIDTH) {
        return Err(invalid(source, format!("d_model must be a multiple of {HEAD_WIDTH}")));
    }
    let settings = source.join("generation_config.json");
    let generation: Generation = read_json(&settings)?;
    let (heads, languages) = (&generation.alignment_heads, &generation.lang_to_id);
    let exists =
        |it: &(usize, usize)| it.0 < sizes.decoder_layers && it.1 < sizes.width / HEAD_WIDTH;
    if heads.is_empty() || !heads.iter().all(exists) {
        return Err(invalid(&settings, "alignment_heads does not fit the model"));
    }
    if !languages.contains_key("<|en|>") || !languages.contains_key("<|zh|>") {
        return Err(invalid(&settings, "the model must know both English and Chinese"));
    }
    let suppressed = generation.suppress_tokens.as_deref().unwrap_or_default();
    if suppressed.iter().any(|it| *it >= sizes.vocab_size || *it == generation.eos_token_id) {
        return Err(invalid(&settings, "suppress_tokens does not fit the model"));
    }
    let tokens = tokens(&source.join("vocab.json"), generation.eos_token_id)?;
    fs::write(target.join("tokens.txt"), tokens).map_err(unwritable(target))?;
    let network = Network { graph: Graph::default(), weights, sizes };
    network.encoder()?;
    network.graph.write(&target.join("encoder.onnx"), metadata(&network.sizes, &generation))?;
    network.decoder(heads, suppressed)?;
    network.graph.write(&target.join("decoder.onnx"), Vec::new())
}

/// Returns a line for each token of text, with its bytes in Base64 and its number.
fn tokens(path: &Path, count: usize) -> Result<String> {
    // The vocabulary writes the bytes that are not printable as the characters from U+0100 on.
    let hidden: Vec<u8> = (0..=32).chain(127..=160).chain([173]).collect();
    let byte = |c: char| u8::try_from(c).ok().or_else(|| hidden.get(c as usize - 256).copied());
    let vocabulary: BTreeMap<String, usize> = read_json(path)?;
    let lines = vocabulary.iter().filter(|it| *it.1 < count).map(|(token, number)| {
        let bytes: Vec<u8> = token.chars().map(byte).collect::<Option<_>>()?;
        Some(format!("{} {number}\n", BASE64.encode(&bytes)))
    });
    let lines = lines.collect::<Option<Vec<_>>>().filter(|it| it.len() == count);
    lines.map(|it| it.concat()).ok_or_else(|| invalid(path, "is not the vocabulary of this model"))
}

fn metadata(sizes: &Sizes, generation: &Generation) -> Vec<(&'static str, String)> {
    let (start, languages) = (generation.decoder_start_token_id, &generation.lang_to_id);
    let Tasks { transcribe, translate } = generation.task_to_id;
    let numbers = [
        ("n_mels", sizes.num_mel_bins),
        ("n_text_layer", sizes.decoder_layers),
        ("n_text_ctx", TEXT_POSITIONS),
        ("n_text_state", sizes.width),
        ("n_vocab", sizes.vocab_size),
        ("n_alignment_heads", generation.alignment_heads.len()),
        ("sot", start),
        ("eot", generation.eos_token_id),
        ("blank_id", SPACE_TOKEN),
        ("transcribe", transcribe),
        ("translate", translate),
        ("is_multilingual", 1),
        ("no_timestamps", generation.no_timestamps_token_id),
        ("no_speech", generation.no_timestamps_token_id.saturating_sub(1)),
    ];
    let (english, chinese) = (languages["<|en|>"], languages["<|zh|>"]);
    let texts = [
        ("model_type", "whisper-custos".to_owned()),
        ("sot_sequence", format!("{start},{english},{transcribe}")),
        // The engine chooses among these, so that it takes no short utterance for a third language.
        ("all_language_tokens", format!("{english},{chinese}")),
        ("all_language_codes", "en,zh".to_owned()),
    ];
    numbers.into_iter().map(|(key, it)| (key, it.to_string())).chain(texts).collect()
}

struct Network {
    graph: Graph,
    weights: Weights,
    sizes: Sizes,
}

impl Network {
    fn encoder(&self) -> Result<()> {
        let (g, width) = (&self.graph, self.sizes.width);
        let mut x = g.input("mel", Element::Float);
        for (stride, inputs) in [(1, self.sizes.num_mel_bins), (2, width)] {
            let kernel =
                self.constant(&format!("encoder.conv{stride}.weight"), &[width, inputs, 3])?;
            let bias = self.constant(&format!("encoder.conv{stride}.bias"), &[width])?;
            let settings = [list("pads", &[1, 1]), list("strides", &[stride])];
            x = self.gelu(g.op_with("Conv", &[x, kernel, bias], settings));
        }
        x = g.transpose(x, &[0, 2, 1]);
        let positions =
            self.constant("encoder.embed_positions.weight", &[SOUND_POSITIONS, width])?;
        x = g.op("Add", &[x, g.op("Slice", &[positions, g.integers(&[0]), self.length(x)])]);
        for layer in 0..self.sizes.encoder_layers {
            let name = format!("encoder.layers.{layer}.self_attn");
            let normal = self.normalized(x, &format!("{name}_layer_norm"))?;
            let (change, _) =
                self.attention(normal, self.keys_and_values(normal, &name)?, &name, None)?;
            x = self.feed_forward(g.op("Add", &[x, change]), &format!("encoder.layers.{layer}"))?;
        }
        x = self.normalized(x, "encoder.layer_norm")?;
        let layers = (0..self.sizes.decoder_layers)
            .map(|layer| self.keys_and_values(x, &format!("decoder.layers.{layer}.encoder_attn")));
        self.output_layers(["n_layer_cross_k", "n_layer_cross_v"], layers.collect::<Result<_>>()?);
        Ok(())
    }

    fn decoder(&self, alignment_heads: &[(usize, usize)], suppressed: &[usize]) -> Result<()> {
        let (g, Sizes { width, vocab_size, .. }) = (&self.graph, &self.sizes);
        let floats = |name| g.input(name, Element::Float);
        // The engine passes the inputs, and takes the outputs, in their order.
        let tokens = g.input("tokens", Element::Integer);
        let caches = ["in_n_layer_self_k_cache", "in_n_layer_self_v_cache"].map(floats);
        let sound = ["n_layer_cross_k", "n_layer_cross_v"].map(floats);
        let start = g.input("offset", Element::Integer);
        let (end, zero) = (g.op("Add", &[start, self.length(tokens)]), g.integers(&[0]));

        let shape = [*vocab_size, *width];
        let embedding = self.weights.read("model.decoder.embed_tokens.weight", &shape)?;
        let positions =
            self.constant("decoder.embed_positions.weight", &[TEXT_POSITIONS, *width])?;
        let embedded = g.op("Gather", &[g.floats(&shape, &embedding), tokens]);
        let mut x = g.op("Add", &[embedded, g.op("Slice", &[positions, start, end])]);
        let mask = self.causal_mask(start, end);
        let unused = g.op("Sub", &[g.integers(&[TEXT_POSITIONS]), end]);
        let padding = g.concat(0, &[g.integers(&[0; 4]), unused, zero]);

        let (mut new_caches, mut alignment) = (Vec::new(), Vec::new());
        for layer in 0..self.sizes.decoder_layers {
            let name = format!("decoder.layers.{layer}.self_attn");
            let normal = self.normalized(x, &format!("{name}_layer_norm"))?;
            let new = self.keys_and_values(normal, &name)?;
            let (from, to) =
                (g.integers(&[layer, 0]), g.concat(0, &[g.integers(&[layer + 1]), start]));
            let text = [0, 1].map(|part| {
                let cached = g.op("Slice", &[caches[part], from, to, g.integers(&[0, 2])]);
                g.concat(1, &[g.op("Squeeze", &[cached, zero]), new[part]])
            });
            new_caches.push(text.map(|it| g.op("Pad", &[it, padding])));
            x = g.op("Add", &[x, self.attention(normal, text, &name, Some(mask))?.0]);

            let name = format!("decoder.layers.{layer}.encoder_attn");
            let normal = self.normalized(x, &format!("{name}_layer_norm"))?;
            let sound = sound.map(|it| g.op("Gather", &[it, g.integer(layer)]));
            let (change, shares) = self.attention(normal, sound, &name, None)?;
            for (_, head) in alignment_heads.iter().filter(|it| it.0 == layer) {
                alignment.push(g.op_with(
                    "Gather",
                    &[shares, g.integers(&[*head])],
                    [number("axis", 1)],
                ));
            }
            x = self.feed_forward(g.op("Add", &[x, change]), &format!("decoder.layers.{layer}"))?;
        }
        x = self.normalized(x, "decoder.layer_norm")?;
        // The engine takes the token with the best score, and suppresses none itself.
        let mut penalties = vec![0.0; *vocab_size];
        suppressed.iter().for_each(|it| penalties[*it] = IMPOSSIBLE);
        let scores = g.quantized_product(x, &embedding, *vocab_size);
        g.output("logits", g.op("Add", &[scores, g.floats(&[*vocab_size], &penalties)]));
        self.output_layers(["out_n_layer_self_k_cache", "out_n_layer_self_v_cache"], new_caches);
        g.output("cross_attention_weights", g.concat(1, &alignment));
        Ok(())
    }

    /// Keeps each of the tokens `start..end` from attending to later ones.
    fn causal_mask(&self, start: Value, end: Value) -> Value {
        let (g, side) = (&self.graph, TEXT_POSITIONS);
        let cells = (0..side * side).map(|at| if at % side > at / side { IMPOSSIBLE } else { 0.0 });
        let whole = g.floats(&[side, side], &Vec::from_iter(cells));
        g.op("Slice", &[whole, g.concat(0, &[start, g.integers(&[0])]), g.concat(0, &[end, end])])
    }

    fn output_layers(&self, names: [&str; 2], layers: Vec<[Value; 2]>) {
        let g = &self.graph;
        for (part, name) in names.into_iter().enumerate() {
            let parts = layers.iter().map(|it| g.op("Unsqueeze", &[it[part], g.integers(&[0])]));
            g.output(name, g.concat(0, &Vec::from_iter(parts)));
        }
    }

    /// Returns the result, and the share of each position in it.
    fn attention(
        &self,
        x: Value,
        [keys, values]: [Value; 2],
        name: &str,
        mask: Option<Value>,
    ) -> Result<(Value, Value)> {
        const BY_HEAD: [i64; 4] = [0, 2, 1, 3];
        let (g, width) = (&self.graph, self.sizes.width);
        let shape = g.integers(&[0, 0, width / HEAD_WIDTH, HEAD_WIDTH]);
        let heads = |x, axes: [i64; 4]| g.transpose(g.op("Reshape", &[x, shape]), &axes);
        let queries = self.linear(x, &format!("{name}.q_proj"), [width, width])?;
        let queries = g.op("Mul", &[queries, g.float((HEAD_WIDTH as f32).sqrt().recip())]);
        let scores = g.op("MatMul", &[heads(queries, BY_HEAD), heads(keys, [0, 2, 3, 1])]);
        let shares = g.op("Softmax", &[mask.map_or(scores, |it| g.op("Add", &[scores, it]))]);
        let mixed = g.transpose(g.op("MatMul", &[shares, heads(values, BY_HEAD)]), &BY_HEAD);
        let joined = g.op("Reshape", &[mixed, g.integers(&[0, 0, width])]);
        Ok((self.linear(joined, &format!("{name}.out_proj"), [width, width])?, shares))
    }

    fn keys_and_values(&self, x: Value, name: &str) -> Result<[Value; 2]> {
        let shape = [self.sizes.width; 2];
        let keys = self.product(x, &format!("{name}.k_proj"), shape)?;
        Ok([keys, self.linear(x, &format!("{name}.v_proj"), shape)?])
    }

    fn feed_forward(&self, x: Value, layer: &str) -> Result<Value> {
        let width = self.sizes.width;
        let normal = self.normalized(x, &format!("{layer}.final_layer_norm"))?;
        let hidden = self.gelu(self.linear(normal, &format!("{layer}.fc1"), [4 * width, width])?);
        let change = self.linear(hidden, &format!("{layer}.fc2"), [width, 4 * width])?;
        Ok(self.graph.op("Add", &[x, change]))
    }

    fn linear(&self, x: Value, name: &str, shape: [usize; 2]) -> Result<Value> {
        let bias = self.constant(&format!("{name}.bias"), &shape[..1])?;
        Ok(self.graph.op("Add", &[self.product(x, name, shape)?, bias]))
    }

    fn product(&self, x: Value, name: &str, shape: [usize; 2]) -> Result<Value> {
        let matrix = self.weights.read(&format!("model.{name}.weight"), &shape)?;
        Ok(self.graph.quantized_product(x, &matrix, shape[0]))
    }

    fn normalized(&self, x: Value, name: &str) -> Result<Value> {
        let part = |part| self.constant(&format!("{name}.{part}"), &[self.sizes.width]);
        Ok(self.graph.op("LayerNormalization", &[x, part("weight")?, part("bias")?]))
    }

    fn gelu(&self, x: Value) -> Value {
        let g = &self.graph;
        let gate = g.op("Add", &[g.op("Erf", &[g.op("Div", &[x, g.float(SQRT_2)])]), g.float(1.0)]);
        g.op("Mul", &[g.op("Mul", &[x, gate]), g.float(0.5)])
    }

    /// Returns the number of positions in a sequence.
    fn length(&self, x: Value) -> Value {
        self.graph.op_with("Shape", &[x], [number("start", 1), number("end", 2)])
    }

    fn constant(&self, name: &str, shape: &[usize]) -> Result<Value> {
        Ok(self.graph.floats(shape, &self.weights.read(&format!("model.{name}"), shape)?))
    }
}
