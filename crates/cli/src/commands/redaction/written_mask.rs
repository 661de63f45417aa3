//! A mask as a script writes it. Its numbers can have fractions, and are rounded so that it hides more.

use custos_core::redaction::{KeyFrame, Mask, MaskKind, MaskReason, PictureSize};
use serde::{Deserialize, Deserializer, de::Error};

/// An error in its JSON names the field.
pub(super) struct WrittenMask(pub(super) Mask);

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mask")]
struct Fields {
    #[serde(default)]
    id: String,
    kind: MaskKind,
    reason: MaskReason,
    #[serde(default)]
    off: bool,
    #[serde(default)]
    start_ms: Amount,
    end_ms: Option<Amount>,
    picture: Option<Size>,
    #[serde(default)]
    key_frames: Vec<Place>,
    #[serde(default)]
    doubtful_ms: Vec<Amount>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a width and a height")]
struct Size {
    width: Amount,
    height: Amount,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a key frame")]
struct Place {
    #[serde(default)]
    at_ms: Amount,
    #[serde(deserialize_with = "number")]
    x: f64,
    #[serde(deserialize_with = "number")]
    y: f64,
    width: Amount,
    height: Amount,
}

/// A number that is not negative.
#[derive(Default)]
struct Amount(f64);

fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<f64, D::Error> {
    let number = serde_json::Number::deserialize(deserializer)?;
    number.as_f64().ok_or_else(|| Error::custom("is too large"))
}

impl<'de> Deserialize<'de> for Amount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match number(deserializer)? {
            value if value < 0.0 => Err(Error::custom(format!("is {value}; must not be negative"))),
            value => Ok(Self(value)),
        }
    }
}

/// A number that is too large becomes the largest of its type, which [`Mask::fault`] rejects.
impl<'de> Deserialize<'de> for WrittenMask {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Fields { id, kind, reason, off, start_ms, end_ms, picture, key_frames, doubtful_ms } =
            serde_path_to_error::deserialize(deserializer).map_err(D::Error::custom)?;
        Ok(Self(Mask {
            id,
            kind,
            reason,
            off,
            start_ms: start_ms.0.floor() as u64,
            end_ms: end_ms.map(|it| it.0.ceil() as u64),
            picture: picture.map(|it| PictureSize {
                width: it.width.0.round() as u32,
                height: it.height.0.round() as u32,
            }),
            key_frames: key_frames.into_iter().map(key_frame).collect(),
            doubtful_ms: doubtful_ms.iter().map(|it| it.0.round() as u64).collect(),
        }))
    }
}

fn key_frame(Place { at_ms, x, y, width, height }: Place) -> KeyFrame {
    let [(x, width), (y, height)] = [(x, width.0), (y, height.0)].map(|(start, length)| {
        // An empty rectangle stays a mistake.
        let covered = if length > 0.0 { (start + length).ceil() - start.floor() } else { 0.0 };
        (start.floor() as i32, covered as u32)
    });
    KeyFrame { at_ms: at_ms.0.round() as u64, x, y, width, height }
}
