//! Tells the kind of evidence that a file is.

use std::{
    fs::File,
    io::{Read, Seek, SeekFrom},
    path::Path,
};

use custos_core::EvidenceKind;
use custos_media::BLOCK_BYTES;

/// Returns the kind of evidence that the content of a file shows, or else that its name indicates.
pub fn of_file(path: &Path) -> EvidenceKind {
    let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
    match (of_content(path), extension.to_str()) {
        // Scanners write TIFF.
        (Some(EvidenceKind::Photo), Some("tif" | "tiff")) => EvidenceKind::Document,
        (Some(kind), _) => kind,
        (None, Some("264" | "265" | "dav" | "mjpeg" | "mjpg")) => EvidenceKind::Video,
        (None, _) => of_name(path),
    }
}

/// Returns `None` also if the file cannot be read, which its upload reports.
fn of_content(path: &Path) -> Option<EvidenceKind> {
    // Opening a FIFO would block.
    let size = path.metadata().ok().filter(|it| it.is_file())?.len();
    let mut file = File::open(path).ok()?;
    let mut read_block = |number: u64| {
        file.seek(SeekFrom::Start(number.checked_mul(BLOCK_BYTES as u64)?)).ok()?;
        let mut block = Vec::with_capacity(BLOCK_BYTES);
        (&file).take(BLOCK_BYTES as u64).read_to_end(&mut block).ok().map(|_| block)
    };
    let head = read_block(0)?;
    let is_tiff = head.starts_with(b"II*\0") || head.starts_with(b"MM\0*");
    // The raw formats of cameras are TIFF as well, so only the name tells them from a scan.
    if is_tiff && of_name(path) == EvidenceKind::Photo {
        return Some(EvidenceKind::Photo);
    }
    if is_tiff || head.starts_with(b"%PDF-") || head.starts_with(br"{\rtf1") {
        return Some(EvidenceKind::Document);
    }
    custos_media::kind_of(size, &mut read_block)
}

/// Returns the kind that a file extension indicates. Upload keys depend on this table, so further
/// extensions belong in [`of_file`].
pub fn of_name(path: &Path) -> EvidenceKind {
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
            assert_eq!(of_name(Path::new(name)), kind, "{name}");
        }
    }
}
