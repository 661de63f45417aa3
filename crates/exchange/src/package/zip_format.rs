//! The bytes of a ZIP file that can be both written and read as a stream (APPNOTE 6.3, section 4).
//!
//! The checksum and the size of a file follow its content. A reader of a stream, such as Java's
//! `ZipInputStream`, then finds the end of the content only if the method is Deflate. Footage does
//! not shrink, so all blocks are of Deflate's uncompressed kind, which the crate `zip` cannot write.

use std::{io, mem};

use bytes::BufMut;
use crc_fast::{CrcAlgorithm, Digest};

/// The content of each block but the last one of a file (RFC 1951, section 3.2.4).
const BLOCK_BYTES: usize = u16::MAX as usize;
const BLOCK_HEADER_BYTES: usize = 5;
/// In a field of 32 bits, this says that a field of ZIP64 has the value.
const IN_ZIP64: u64 = u32::MAX as u64;
const VERSION: u16 = 20;
const VERSION_ZIP64: u16 = 45;
const MADE_ON_UNIX: u16 = 3 << 8;
/// The sizes follow the content, and the name is UTF-8.
const FLAGS: u16 = (1 << 3) | (1 << 11);
const DEFLATE: u16 = 8;
const REGULAR_FILE: u32 = 0o100_644 << 16;

#[derive(Default)]
pub(super) struct Encoder {
    /// The time and the date of all files, in the format of MS-DOS.
    modified: [u16; 2],
    current: Option<Entry>,
    /// Content that does not fill a block yet.
    pending: Vec<u8>,
    output: Vec<u8>,
    /// Bytes that were returned before `output`.
    returned: u64,
    directory: Vec<u8>,
    entries: u64,
}

struct Entry {
    path: String,
    offset: u64,
    is_large: bool,
    size: u64,
    checksum: Digest,
}

fn encoded_size(size: u64) -> u64 {
    size + (size / BLOCK_BYTES as u64 + 1) * BLOCK_HEADER_BYTES as u64
}

/// Only a file that needs ZIP64 may have it: Java expects it by the size alone.
fn is_large(size: u64) -> bool {
    encoded_size(size) > IN_ZIP64
}

impl Encoder {
    pub(super) fn new(modified: [u16; 2]) -> Self {
        Self { modified, ..Self::default() }
    }

    /// Starts the next file. `size` may be 0 for a file that stays well below 4 GiB.
    pub(super) fn begin(&mut self, path: &str, size: u64) -> io::Result<()> {
        self.end_entry()?;
        u16::try_from(path.len()).map_err(|_| io::Error::other("the path exceeds 65,535 bytes"))?;
        let (offset, checksum) = (self.position(), Digest::new(CrcAlgorithm::Crc32IsoHdlc));
        let entry =
            Entry { path: path.to_owned(), offset, is_large: is_large(size), size: 0, checksum };
        let (size, extra) =
            if entry.is_large { (IN_ZIP64, zip64_field(&[0, 0])) } else { (0, Vec::new()) };
        let fields = self.common_fields(path, [0, size, size], &extra);
        self.output.extend([b"PK\x03\x04", &fields[..], path.as_bytes(), &extra].concat());
        self.current = Some(entry);
        Ok(())
    }

    /// Adds content to the current file, and returns the bytes that are ready.
    pub(super) fn append(&mut self, mut bytes: &[u8]) -> Vec<u8> {
        let entry = self.current.as_mut().expect("a file has begun");
        entry.size += bytes.len() as u64;
        entry.checksum.update(bytes);
        let blocks = (self.pending.len() + bytes.len()) / BLOCK_BYTES;
        self.output.reserve(blocks * (BLOCK_HEADER_BYTES + BLOCK_BYTES));
        while let Some((end, rest)) = bytes.split_at_checked(BLOCK_BYTES - self.pending.len()) {
            self.write_block(end);
            bytes = rest;
        }
        self.pending.extend_from_slice(bytes);
        self.returned = self.position();
        mem::take(&mut self.output)
    }

    /// Returns the remaining bytes, with the directory.
    pub(super) fn finish(mut self) -> io::Result<Vec<u8>> {
        self.end_entry()?;
        let (start, length) = (self.position(), self.directory.len() as u64);
        let Self { mut output, directory, entries, .. } = self;
        output.extend(directory);
        let short_count = u16::try_from(entries).unwrap_or(u16::MAX);
        if start.max(length) >= IN_ZIP64 || short_count == u16::MAX {
            output.put_slice(b"PK\x06\x06");
            output.put_u64_le(44); // The length of the rest of this record.
            output.put_u16_le(MADE_ON_UNIX | VERSION_ZIP64);
            output.put_u16_le(VERSION_ZIP64);
            output.put_bytes(0, 8); // The numbers of two disks.
            output.extend([entries, entries, length, start].map(u64::to_le_bytes).concat());
            output.put_slice(b"PK\x06\x07");
            output.put_u32_le(0); // The number of the disk.
            output.put_u64_le(start + length);
            output.put_u32_le(1); // The count of disks.
        }
        output.put_slice(b"PK\x05\x06");
        output.extend([0, 0, short_count, short_count].map(u16::to_le_bytes).concat());
        output.extend([length, start].map(short_field).concat());
        output.put_u16_le(0); // The length of the comment.
        Ok(output)
    }

    fn position(&self) -> u64 {
        self.returned + self.output.len() as u64
    }

    /// Writes the pending content and `end`. A block that is not full is the last one.
    fn write_block(&mut self, end: &[u8]) {
        let length = (self.pending.len() + end.len()) as u16;
        self.output.put_u8((length < u16::MAX).into());
        self.output.put_u16_le(length);
        self.output.put_u16_le(!length);
        self.output.append(&mut self.pending);
        self.output.extend_from_slice(end);
    }

    fn end_entry(&mut self) -> io::Result<()> {
        let Some(entry) = self.current.take() else { return Ok(()) };
        let Entry { path, offset, size, .. } = entry;
        if is_large(size) != entry.is_large {
            return Err(io::Error::other(format!("{path} has an unexpected size of {size} bytes")));
        }
        self.write_block(&[]);
        let (checksum, encoded) = (entry.checksum.finalize(), encoded_size(size));
        self.output.put_slice(b"PK\x07\x08");
        self.output.extend(short_field(checksum));
        for value in [encoded, size] {
            self.output.put_uint_le(value, if entry.is_large { 8 } else { 4 });
        }

        let ([size, encoded, offset], extra) = match [size, encoded, offset] {
            values if encoded.max(offset) >= IN_ZIP64 => ([IN_ZIP64; 3], zip64_field(&values)),
            values => (values, Vec::new()),
        };
        let fields = self.common_fields(&path, [checksum, encoded, size], &extra);
        self.directory.put_slice(b"PK\x01\x02");
        self.directory.put_u16_le(MADE_ON_UNIX | VERSION_ZIP64);
        self.directory.extend(fields);
        self.directory.put_bytes(0, 6); // No comment, the first disk, binary content.
        self.directory.put_u32_le(REGULAR_FILE);
        self.directory.extend([&short_field(offset)[..], path.as_bytes(), &extra].concat());
        self.entries += 1;
        Ok(())
    }

    /// Returns the fields that the header of a file shares with its record in the directory.
    fn common_fields(&self, path: &str, checksum_and_sizes: [u64; 3], extra: &[u8]) -> Vec<u8> {
        let version = if extra.is_empty() { VERSION } else { VERSION_ZIP64 };
        let [time, date] = self.modified;
        let mut fields = [version, FLAGS, DEFLATE, time, date].map(u16::to_le_bytes).concat();
        fields.extend(checksum_and_sizes.map(short_field).concat());
        fields.put_u16_le(path.len() as u16);
        fields.put_u16_le(extra.len() as u16);
        fields
    }
}

fn short_field(value: u64) -> [u8; 4] {
    u32::try_from(value).unwrap_or(u32::MAX).to_le_bytes()
}

fn zip64_field(values: &[u64]) -> Vec<u8> {
    let mut field = [1, size_of_val(values) as u16].map(u16::to_le_bytes).concat();
    field.extend(values.iter().flat_map(|it| it.to_le_bytes()));
    field
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Seek, SeekFrom, Write};

    use zip::{CompressionMethod, ZipArchive};

    use super::*;

    #[test]
    fn files_around_the_size_of_a_block_read_back_also_beyond_4_gib() {
        let sizes = [0, 1, BLOCK_BYTES - 1, BLOCK_BYTES, BLOCK_BYTES + 1, 3 * BLOCK_BYTES];
        let content: Vec<u8> = (0..251).cycle().take(3 * BLOCK_BYTES).collect();
        for (start, part_bytes) in [(0, 1000), (0, 1 << 20), (IN_ZIP64 - 100, BLOCK_BYTES)] {
            // A hole stands for the earlier files.
            let mut file = tempfile::tempfile().expect("created");
            let returned = file.seek(SeekFrom::Start(start)).expect("moved");
            let mut encoder = Encoder { returned, ..Encoder::default() };
            for size in sizes {
                encoder.begin(&format!("证据/{size}"), 0).expect("begun");
                for part in content[..size].chunks(part_bytes) {
                    file.write_all(&encoder.append(part)).expect("written");
                }
            }
            file.write_all(&encoder.finish().expect("finished")).expect("written");
            let mut archive = ZipArchive::new(file).expect("a ZIP file");
            for size in sizes {
                let mut entry = archive.by_name(&format!("证据/{size}")).expect("listed");
                assert_eq!(entry.compression(), CompressionMethod::Deflated);
                let mut read = Vec::new();
                entry.read_to_end(&mut read).expect("its checksum is right");
                assert!(read == content[..size], "{size} bytes from {start} on");
            }
        }
    }

    #[test]
    fn a_file_that_needs_zip64_only_by_its_announcement_is_rejected() {
        let mut encoder = Encoder::default();
        encoder.begin("a", IN_ZIP64 - 1000).expect("begun");
        let error = encoder.finish().expect_err("rejected");
        assert_eq!(error.to_string(), "a has an unexpected size of 0 bytes");
    }
}
