//! Converts the names of files to text.

use std::path::{self, Path};

use custos_core::{limits, text};

/// Converts a file name to one that a descriptor accepts, because a name must not prevent an
/// upload.
pub fn valid_name(name: &str) -> String {
    let mut valid = name.replace(|c: char| c.is_control() || c == '\\', "\u{fffd}");
    valid.truncate(valid.floor_char_boundary(limits::DESCRIPTOR_NAME_BYTES_MAX));
    valid
}

/// Decodes a name in UTF-8 or GB18030. Other bytes become `%XX`, so that different names stay so.
pub fn readable_name(name: &[u8]) -> String {
    let chinese = str::from_utf8(name).err().and_then(|_| text::decode_gb18030(name));
    chinese.unwrap_or_else(|| {
        let mut escaped = String::new();
        for chunk in name.utf8_chunks() {
            escaped.push_str(chunk.valid());
            escaped.extend(chunk.invalid().iter().map(|byte| format!("%{byte:02X}")));
        }
        escaped
    })
}

/// Decodes each part of a path by itself, because a card can be mounted below a name in UTF-8.
pub fn readable_path(path: &Path) -> String {
    let names = path.as_os_str().as_encoded_bytes().split(|it| path::is_separator(char::from(*it)));
    names.map(readable_name).collect::<Vec<_>>().join("/")
}
