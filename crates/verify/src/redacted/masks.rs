//! Reads `masks.json` as a list of what a copy withholds, when and why.

use serde_json::Value;

use crate::{Invalid, Result};

const MASKS_MAX: usize = 2000;
/// Every JSON parser reads smaller numbers exactly.
const TIME_MS_LIMIT: u64 = 1 << 53;

/// The name of each kind and reason, and its English and Chinese title.
const TITLES: [[&str; 3]; 10] = [
    ["face", "Face", "人脸"],
    ["area", "Part of the picture", "局部画面"],
    ["picture", "Whole picture", "整个画面"],
    ["mute", "Sound", "声音"],
    ["privacy", "Privacy of another person", "他人个人隐私"],
    ["minor", "Protection of a minor", "保护未成年人"],
    ["witness", "Protection of a witness or informant", "保护证人或举报人"],
    ["trade-secret", "Trade secret", "商业秘密"],
    ["state-secret", "State secret", "国家秘密"],
    ["enforcement", "Confidential enforcement work", "执法工作秘密"],
];

/// The masks that were released.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Masks {
    /// The whole file, which also has the places of the masks.
    pub json: Vec<u8>,
    /// The part of the original that the copy has.
    pub part: Span,
    /// The text that is written into the picture.
    pub label: Option<String>,
    /// One for each mask.
    pub withheld: Vec<Withheld>,
}

/// What one mask hides.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Withheld {
    /// Such as `face` or `mute`.
    pub kind: String,
    /// Such as `privacy`.
    pub reason: String,
    /// Counted from the start of the copy.
    pub time: Span,
}

/// A period of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// Milliseconds.
    pub start_ms: u64,
    /// `None` is the end of the recording.
    pub end_ms: Option<u64>,
}

impl Masks {
    pub(super) fn parse(json: Vec<u8>) -> Result<Self> {
        Self::read(json).ok_or(Invalid::new("is not a list of masks"))
    }

    fn read(json: Vec<u8>) -> Option<Self> {
        let plan: Value = serde_json::from_slice(&json).ok()?;
        let text = |it: &Value| it.as_str().map(str::to_owned);
        let part = Span::read(&plan)?;
        let withheld = |mask: &Value| {
            let time = Span::read(mask)?.within(part);
            Some(Withheld { kind: text(&mask["kind"])?, reason: text(&mask["reason"])?, time })
        };
        let masks = plan["masks"].as_array().filter(|it| it.len() <= MASKS_MAX)?;
        let withheld = masks.iter().map(withheld).collect::<Option<_>>()?;
        let label = if plan["label"].is_null() { None } else { Some(text(&plan["label"])?) };
        Some(Self { json, part, label, withheld })
    }
}

impl Withheld {
    /// Returns what is hidden, in English and Chinese.
    #[must_use]
    pub fn what(&self) -> [&str; 2] {
        title(&self.kind)
    }

    /// Returns why it is hidden, in English and Chinese.
    #[must_use]
    pub fn why(&self) -> [&str; 2] {
        title(&self.reason)
    }
}

/// The name of a later version stands for itself.
fn title(name: &str) -> [&str; 2] {
    TITLES.iter().find(|it| it[0] == name).map_or([name; 2], |it| [it[1], it[2]])
}

impl Span {
    fn read(object: &Value) -> Option<Self> {
        let time = |name: &str| object[name].as_u64().filter(|it| *it < TIME_MS_LIMIT);
        let end_ms = if object["end_ms"].is_null() { None } else { Some(time("end_ms")?) };
        Some(Self { start_ms: time("start_ms")?, end_ms })
    }

    /// Cuts it to a part of the recording, and counts from the start of that.
    fn within(self, part: Self) -> Self {
        let shifted = |ms: u64| ms.saturating_sub(part.start_ms);
        let end_ms = self.end_ms.filter(|it| part.end_ms.is_none_or(|end| *it < end));
        Self { start_ms: shifted(self.start_ms), end_ms: end_ms.map(shifted) }
    }

    /// Returns it in English and Chinese. A photo has only the first form.
    #[must_use]
    pub fn title(self) -> [String; 2] {
        let clock = |ms: u64| format!("{}:{:02}.{:03}", ms / 60_000, ms / 1000 % 60, ms % 1000);
        match (clock(self.start_ms), self.end_ms.map(clock)) {
            (_, None) if self.start_ms == 0 => ["all of it", "全部"].map(str::to_owned),
            (start, None) => [format!("{start} to the end"), format!("{start} 至结尾")],
            (start, Some(end)) => [format!("{start} to {end}"), format!("{start} 至 {end}")],
        }
    }
}
