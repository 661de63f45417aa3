//! The kind of evidence that the name of a file indicates.

use std::path::Path;

use custos_core::EvidenceKind;

/// Returns the kind of a file whose content does not tell, or is not at hand.
#[must_use]
pub fn likely_kind(path: &Path) -> EvidenceKind {
    match path.extension().unwrap_or_default().to_ascii_lowercase().to_str() {
        Some("264" | "265" | "dav" | "mjpeg" | "mjpg") => EvidenceKind::Video,
        _ => kind_of_name(path),
    }
}

/// Returns the kind that a file extension indicates. Upload keys depend on this table, so further
/// extensions belong in [`likely_kind`].
#[must_use]
pub fn kind_of_name(path: &Path) -> EvidenceKind {
    let extension = path.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
    match extension.to_ascii_lowercase().as_str() {
        "3gp" | "asf" | "avi" | "flv" | "h264" | "h265" | "hevc" | "m2ts" | "m4v" | "mkv"
        | "mov" | "mp4" | "mpeg" | "mpg" | "mts" | "mxf" | "ogv" | "ts" | "vob" | "webm"
        | "wmv" => EvidenceKind::Video,
        "aac" | "aif" | "aiff" | "amr" | "flac" | "m4a" | "mp3" | "oga" | "ogg" | "opus"
        | "wav" | "wma" => EvidenceKind::Audio,
        "arw" | "avif" | "bmp" | "cr2" | "cr3" | "dng" | "gif" | "heic" | "heif" | "jpeg"
        | "jpg" | "nef" | "png" | "raw" | "webp" => EvidenceKind::Photo,
        "doc" | "docx" | "odt" | "ofd" | "pdf" | "rtf" | "tif" | "tiff" | "wps" => {
            EvidenceKind::Document
        }
        _ => EvidenceKind::Electronic,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_extension_determines_the_kind() {
        for (name, kind) in [
            ("CLIP.MP4", EvidenceKind::Video),
            ("a/b.c/call.wav", EvidenceKind::Audio),
            ("gate.jpeg", EvidenceKind::Photo),
            ("decision.pdf", EvidenceKind::Document),
            ("mail.eml", EvidenceKind::Electronic),
            ("mp4", EvidenceKind::Electronic),
            (".mp4", EvidenceKind::Electronic),
        ] {
            assert_eq!(kind_of_name(Path::new(name)), kind, "{name}");
        }
    }
}
