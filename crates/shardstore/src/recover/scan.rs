use std::io;

use crate::{
    DiskId,
    disk::{DiskFile, aligned::AlignedBuffer},
    engine::quarantine::UnknownBlocks,
    format::record::{BLOCK_BYTES, HEAD_BLOCKS_MAX, Location, RecordHead, bytes_of},
};

/// Size of sequential reads, for extents with small or damaged records.
const WINDOW_BYTES: usize = 256 << 10;

/// Most runs of unknown blocks that are listed per extent. All unknown blocks are counted.
const UNKNOWN_RUNS_MAX: usize = 1024;
/// A scan fails if more blocks than this are unreadable.
const UNREADABLE_BLOCKS_MAX: u32 = 64;

/// Start of a scan.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ScanStart {
    pub(crate) disk: DiskId,
    pub(crate) extent: u64,
    pub(crate) first_block: u32,
    /// Sequence number of the last record before `first_block`. Records up to this number are left
    /// over from an earlier use of the space.
    pub(crate) sequence_max: u64,
}

/// Result of a scan, besides the records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ScanEnd {
    /// The block after the last record.
    pub(crate) end_block: u32,
    pub(crate) sequence_max: u64,
    /// Number of blocks that are not empty and belong to no record.
    pub(crate) damaged_blocks: u64,
    /// These blocks, up to a limit.
    pub(crate) unknown: Vec<UnknownBlocks>,
    /// Number of unreadable blocks. They are also counted as damaged.
    pub(crate) unreadable_blocks: u32,
    /// The last record is not truncated, and only zeros follow it.
    pub(crate) tail_is_empty: bool,
}

impl ScanEnd {
    fn add_unknown(&mut self, extent: u64, block: u32, reason: String) {
        self.damaged_blocks += 1;
        self.tail_is_empty = false;
        if let Some(last) = self.unknown.last_mut()
            && last.first_block + last.blocks == block
        {
            last.blocks += 1;
        } else if self.unknown.len() < UNKNOWN_RUNS_MAX {
            self.unknown.push(UnknownBlocks { extent, first_block: block, blocks: 1, reason });
        }
    }
}

/// Passes the head of each record to `visit`, in order. Payloads are not read. Blocks without a
/// valid head are skipped one at a time, so that the records after them are found.
pub(crate) fn scan<E: From<io::Error>>(
    file: &dyn DiskFile,
    start: ScanStart,
    mut visit: impl FnMut(RecordHead) -> Result<(), E>,
) -> Result<ScanEnd, E> {
    let file_len = file.byte_len()?;
    let mut window = Window::new(file, file_len);
    let mut end = ScanEnd {
        end_block: start.first_block,
        sequence_max: start.sequence_max,
        damaged_blocks: 0,
        unknown: Vec::new(),
        unreadable_blocks: 0,
        tail_is_empty: true,
    };
    let mut block = start.first_block;
    while bytes_of(block) < file_len {
        let bytes = match window.at(block) {
            Ok(bytes) => bytes,
            Err(error) if end.unreadable_blocks < UNREADABLE_BLOCKS_MAX => {
                // A bad sector must not hide the records after it.
                end.unreadable_blocks += 1;
                end.add_unknown(start.extent, block, format!("it cannot be read: {error}"));
                let Some(next) = block.checked_add(1) else { break };
                block = next;
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        let head = match own_head(bytes, start, block, end.sequence_max) {
            Ok(head) => head,
            Err(reason) => {
                let first = &bytes[..bytes.len().min(BLOCK_BYTES)];
                let is_empty = first.len() == BLOCK_BYTES && first.iter().all(|byte| *byte == 0);
                let Some(next) = block.checked_add(1) else { break };
                if !is_empty {
                    end.add_unknown(start.extent, block, reason);
                    block = next;
                    continue;
                }
                match file.next_data(bytes_of(next))? {
                    Some(offset) => {
                        let data_block = u32::try_from(offset / BLOCK_BYTES as u64);
                        block = next.max(data_block.unwrap_or(u32::MAX));
                    }
                    None => break,
                }
                continue;
            }
        };
        let Some(next) = block.checked_add(head.total_blocks()) else { break };
        block = next;
        end.end_block = next;
        end.sequence_max = head.stamp.sequence;
        end.tail_is_empty = true;
        visit(head)?;
    }
    let end_offset = bytes_of(end.end_block);
    if end_offset > file_len || file_len % BLOCK_BYTES as u64 != 0 {
        end.tail_is_empty = false;
    }
    Ok(end)
}

/// Decodes the record head at `block` and checks that it belongs there.
fn own_head(
    bytes: &[u8],
    start: ScanStart,
    block: u32,
    sequence_max: u64,
) -> Result<RecordHead, String> {
    let head = RecordHead::decode(bytes).map_err(|error| error.to_string())?;
    if head.disk != start.disk {
        return Err(format!("it belongs to disk {}", head.disk));
    }
    if head.location != (Location { extent: start.extent, first_block: block }) {
        let Location { extent, first_block } = head.location;
        return Err(format!("it belongs to extent {extent}, block {first_block}"));
    }
    if head.stamp.sequence <= sequence_max {
        return Err("it is left over from an earlier use of the space".to_owned());
    }
    Ok(head)
}

struct Window<'a> {
    file: &'a dyn DiskFile,
    file_len: u64,
    buffer: AlignedBuffer,
    offset: u64,
    len: usize,
}

impl<'a> Window<'a> {
    fn new(file: &'a dyn DiskFile, file_len: u64) -> Self {
        Self { file, file_len, buffer: AlignedBuffer::new(WINDOW_BYTES), offset: 0, len: 0 }
    }

    /// The bytes from `block` on: at least the longest head, or the rest of the file.
    fn at(&mut self, block: u32) -> io::Result<&[u8]> {
        let needed = HEAD_BLOCKS_MAX * BLOCK_BYTES;
        let offset = bytes_of(block);
        let window_end = self.offset + self.len as u64;
        let left = self.file_len.saturating_sub(offset);
        let has =
            |offset: u64| offset >= self.offset && offset + left.min(needed as u64) <= window_end;
        if !has(offset) {
            // After a jump records are large, so only read a head.
            let is_near = offset < window_end + WINDOW_BYTES as u64 / 2;
            let wanted = if is_near { WINDOW_BYTES } else { needed };
            let wide = self.file.read_at(&mut self.buffer[..wanted], offset);
            // The unreadable block may be a later one, so retry with a smaller size.
            let read = wide.or_else(|_| self.file.read_at(&mut self.buffer[..needed], offset));
            self.len = 0;
            self.len =
                read.or_else(|_| self.file.read_at(&mut self.buffer[..BLOCK_BYTES], offset))?;
            self.offset = offset;
        }
        let from = usize::try_from(offset - self.offset).expect("within the window");
        Ok(&self.buffer[from..self.len.max(from)])
    }
}
