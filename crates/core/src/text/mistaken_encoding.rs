//! Finds short texts in GBK whose bytes happen to be valid UTF-8 too: 谢平 would be read as `лƽ`.

use super::decode_gb18030;

/// A word that can be read in both encodings.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TwoReadings {
    pub as_utf8: String,
    pub as_gbk: String,
    /// The whole text in GBK, if only that makes sense.
    pub corrected: Option<String>,
}

impl TwoReadings {
    /// Returns the most doubtful word of a text.
    #[must_use]
    pub fn find(bytes: &[u8]) -> Option<Self> {
        let utf8 = str::from_utf8(bytes).ok().filter(|it| !it.starts_with('\u{feff}'))?;
        let can_be_gbk = utf8.split(|c: char| c.is_ascii()).all(is_gb2312);
        // Not a Latin word with accents, and not Chinese in UTF-8.
        let is_doubtful = |word: &&str| {
            is_gb2312(word)
                && word.chars().count() > 1
                && word.chars().any(|c| c.len_utf8() == 2 && c != '·')
        };
        let words = utf8.split(|c: char| c.is_ascii() && !c.is_ascii_alphabetic());
        let mut words = words.filter(is_doubtful);
        let nonsense = words.clone().find(|word| !is_of_one_alphabet(word));
        let word = nonsense.or_else(|| words.next().filter(|_| can_be_gbk))?;
        Some(Self {
            as_utf8: word.to_owned(),
            as_gbk: decode_gb18030(word.as_bytes())?,
            corrected: nonsense.filter(|_| can_be_gbk).and_then(|_| decode_gb18030(bytes)),
        })
    }
}

fn is_gb2312(run: &str) -> bool {
    run.as_bytes().chunks(2).all(|pair| matches!(pair, [0xb0..=0xf7, 0xa1..=0xfe]))
}

fn is_of_one_alphabet(word: &str) -> bool {
    // Latin, Greek, Cyrillic, Armenian, Hebrew and Arabic.
    let starts = [0xc0, 0x370, 0x400, 0x530, 0x590, 0x600, 0x700];
    let has =
        |block: &[u32], c: char| (block[0]..block[1]).contains(&c.into()) && c.is_alphabetic();
    starts.windows(2).any(|block| word.chars().all(|c| has(block, c)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gbk_is_found_alone_and_beside_utf8() {
        let find =
            |text: &str| TwoReadings::find(text.as_bytes()).map(|it| (it.as_gbk, it.corrected));
        assert_eq!(find("лƽ.txt"), Some(("谢平".into(), Some("谢平.txt".into()))));
        assert_eq!(find("张三,лƽ"), Some(("谢平".into(), None)));
        for text in ["José", "张三", "Иван,дело", "买买提·艾力"] {
            assert_eq!(find(text), None, "{text}");
        }
    }
}
