//! The paths and contents of c2sp.org/tlog-tiles.

use std::fmt;

use crate::{Invalid, Result, text};

/// Hashes or entries of a full tile.
pub const TILE_WIDTH: u64 = 256;

/// A part of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tile {
    /// The tile has hashes of subtrees with 256^level leaves, or entries if `None`.
    pub level: Option<u8>,
    /// Position in its level.
    pub index: u64,
    /// 1 to 256.
    pub width: u64,
}

impl Tile {
    /// Parses a path such as `tile/0/x001/234.p/7`.
    #[must_use]
    pub fn parse(path: &str) -> Option<Self> {
        let (level, rest) = path.strip_prefix("tile/")?.split_once('/')?;
        let (index, width) = rest.split_once(".p/").unwrap_or((rest, "256"));
        let tile = Self {
            level: if level == "entries" { None } else { Some(level.parse().ok()?) },
            index: index.replace(['x', '/'], "").parse().ok()?,
            width: text::number(width).ok().filter(|it| (1..=TILE_WIDTH).contains(it))?,
        };
        (tile.to_string() == path).then_some(tile)
    }
}

impl fmt::Display for Tile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut index = format!("{:03}", self.index % 1000);
        let mut rest = self.index / 1000;
        while rest > 0 {
            index = format!("x{:03}/{index}", rest % 1000);
            rest /= 1000;
        }
        let level = self.level.map_or_else(|| "entries".to_owned(), |it| it.to_string());
        write!(f, "tile/{level}/{index}")?;
        if self.width < TILE_WIDTH { write!(f, ".p/{}", self.width) } else { Ok(()) }
    }
}

/// Splits a tile of entries.
///
/// # Errors
/// It does not have exactly `width` entries.
pub fn entries(mut bundle: &[u8], width: u64) -> Result<Vec<&[u8]>> {
    let mut next = || {
        let len = u16::from_be_bytes(bundle.split_off(..2)?.try_into().ok()?);
        bundle.split_off(..usize::from(len))
    };
    let entries = (0..width).map(|_| next()).collect::<Option<Vec<_>>>();
    let entries = entries.filter(|_| bundle.is_empty());
    entries.ok_or_else(|| Invalid(format!("does not have {width} entries")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tile_has_one_path() {
        let tile = Tile { level: Some(1), index: 1_234_067, width: 8 };
        assert_eq!(Tile::parse("tile/1/x001/x234/067.p/8"), Some(tile));
        let entries = Tile { level: None, index: 0, width: 256 };
        assert_eq!(Tile::parse("tile/entries/000"), Some(entries));
        for path in
            ["tile/0/0", "tile/0/x000/001", "tile/0/000.p/256", "tile/0/000.p/0", "tile/00/000"]
        {
            assert_eq!(Tile::parse(path), None, "{path}");
        }
    }
}
