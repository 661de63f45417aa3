//! Tells the kind of evidence that a file is.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::Path,
};

use custos_core::EvidenceKind;
use custos_media::BLOCK_BYTES;
pub use custos_media::kind_of_name as of_name;

/// Returns the kind of evidence that the content of a file shows, or else that its name indicates.
pub fn of_file(path: &Path) -> EvidenceKind {
    let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
    match (of_content(path), extension.to_str()) {
        // Scanners write TIFF.
        (Some(EvidenceKind::Photo), Some("tif" | "tiff")) => EvidenceKind::Document,
        (Some(kind), _) => kind,
        (None, _) => custos_media::likely_kind(path),
    }
}

/// Returns `None` also if the file cannot be read, which its upload reports.
fn of_content(path: &Path) -> Option<EvidenceKind> {
    // Opening a FIFO would block.
    let size = path.metadata().ok().filter(|it| it.is_file())?.len();
    let file = File::open(path).ok()?;
    let mut read_block = |number| block_of(&file, number).ok();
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

/// Whether the content is video or audio, or the rest of a recording that was cut off.
pub(crate) fn is_recording(file: &File) -> io::Result<bool> {
    // RealMedia, Wave64 and AC-3. They are too short to decide the kind of evidence.
    const LIKELY_STARTS: [&[u8]; 3] = [b".RMF", b"riff\x2e\x91", b"\x0b\x77"];
    let (size, head) = (file.metadata()?.len(), block_of(file, 0)?);
    if LIKELY_STARTS.iter().any(|it| head.starts_with(it)) {
        return Ok(true);
    }
    let mut read_block = |number| block_of(file, number).ok();
    Ok(match custos_media::kind_of(size, &mut read_block) {
        Some(kind) => kind.is_audio_visual(),
        None => custos_media::inspect(size, &Default::default(), &mut read_block).is_some(),
    })
}

pub(crate) fn block_of(mut file: &File, number: u64) -> io::Result<Vec<u8>> {
    file.seek(SeekFrom::Start(number.saturating_mul(BLOCK_BYTES as u64)))?;
    let mut block = Vec::with_capacity(BLOCK_BYTES);
    file.take(BLOCK_BYTES as u64).read_to_end(&mut block).map(|_| block)
}
