//! Finds the samples of GPS tracks through the sample tables or the Novatek index, and the
//! positions that no table names.

use std::collections::BTreeSet;

use memchr::memmem;

use super::{Track, child, next_box, value};
use crate::Properties;
use crate::fields::be;
use crate::gps::dashcam;
use crate::reader::{FIELD_BYTES_MAX, READ_BYTES_MAX, Reader, Span};
use crate::{BLOCK_BYTES, gps};

/// CAMM mixes positions with many sensor readings. Only positions have these sizes.
pub(super) const CAMM_POSITION_BYTES: [u64; 2] = [28, 60];
const CAMM_SEARCH_SAMPLES: u64 = 2048;
/// A text track can also have many sensor readings between its positions. A sample with a sentence
/// is at least this much longer than they are.
const SENTENCE_BYTES_MIN: u64 = 32;
const TEXT_SEARCH_SAMPLES: u64 = 64;
/// Boxes at the top of a file that are searched for a log.
const TOP_BOXES_MAX: usize = 16;
/// Chunks of each track that are examined to learn whether there are positions between them.
const FIRST_CHUNKS: usize = 128;
/// Chunks of all tracks that are examined if there are.
const CHUNKS_MAX: usize = 1 << 18;
/// A box with a position is padded to at least this size.
const GAP_BYTES_MIN: u64 = 4096;
const BOXES_PER_GAP_MAX: usize = 8;

pub(super) fn sample(
    file: &mut Reader,
    info: &mut Properties,
    tracks: &[Track],
    novatek: Option<Span>,
) -> Option<()> {
    let tracks = tracks.iter().filter_map(|track| Some((track, track.gps?)));
    let sources = tracks.clone().count() + novatek.iter().len();
    if let Some(index) = novatek {
        // After a header of 8 bytes, each entry holds an offset and a size.
        let count = (index.end - index.start).saturating_sub(8) / 8;
        let is_each_second = info.duration_ms.is_some_and(|ms| count.abs_diff(ms / 1000) <= 2);
        file.sample(count, sources, |file, number| {
            info.route.set_offset(is_each_second.then_some(number), 1);
            let entry = file.read(&(index.start + 8 + 8 * number..index.end), 8)?;
            let start = be(&entry, 0, 4)?;
            dashcam::free_box(
                info,
                &file.read(&(start..start + be(&entry, 4, 4)?), FIELD_BYTES_MAX)?,
            );
            Some(())
        });
    }
    for (track, decoder) in tracks {
        if !file.has_reserve() {
            break;
        }
        let Some(table) = Table::read(file, &track.sample_table, READ_BYTES_MAX) else { continue };
        let times =
            child(file, &track.sample_table, b"stts").and_then(|it| file.read(&it, BLOCK_BYTES));
        let mut seen = BTreeSet::new();
        file.sample(table.count, sources, |file, index| {
            let nearest = match &track.format {
                b"camm" => table.nearest(file, index, CAMM_SEARCH_SAMPLES, |size| {
                    CAMM_POSITION_BYTES.contains(&size)
                }),
                b"text" | b"tx3g" => table.nearest_sentence(file, index),
                _ => None,
            };
            let index = nearest.unwrap_or(index);
            if !seen.insert(index) {
                return Some(());
            }
            let span = table.locate(file, index)?;
            info.route
                .set_offset(times.as_ref().and_then(|it| ticks_before(it, index)), track.timescale);
            decoder(info, &file.read(&span, BLOCK_BYTES)?);
            Some(())
        });
    }
    Some(())
}

/// Adds up the durations of the first `count` samples in an `stts` box.
fn ticks_before(table: &[u8], mut count: u64) -> Option<u64> {
    let mut ticks = 0u64;
    for entry in table.get(8..)?.chunks_exact(8) {
        let taken = be(entry, 0, 4)?.min(count);
        (ticks, count) = (ticks.checked_add(taken * be(entry, 4, 4)?)?, count - taken);
        if count == 0 {
            return Some(ticks);
        }
    }
    None
}

/// Looks for a log of NMEA sentences beside the media `data`, and else for positions within it.
pub(super) fn search(
    file: &mut Reader,
    info: &mut Properties,
    tracks: &[Track],
    data: &Span,
) -> Option<()> {
    let mut rest = 0..file.size;
    for _ in 0..TOP_BOXES_MAX {
        let Some((kind, body)) = next_box(file, &mut rest) else { break };
        let log = match &kind {
            b"free" | b"skip" => child(file, &body, b"gps "),
            b"gps " | b"udat" => Some(body),
            _ => None,
        };
        if let Some(log) = log {
            gps::sample_log(file, info, &log);
            return Some(());
        }
    }
    if tracks.iter().any(|it| it.gps.is_some()) {
        return None;
    }
    // An ordinary file has no gaps, so none of its media data is read.
    let mut first = gaps(file, tracks, data, FIRST_CHUNKS)?;
    first.sort_by_key(|it| std::cmp::Reverse(it.end - it.start));
    first.iter().take(2).find_map(|gap| boxes_in(file, &mut Properties::default(), gap))?;
    let all = gaps(file, tracks, data, CHUNKS_MAX / tracks.len().max(1))?;
    file.sample(all.len() as u64, 1, |file, index| boxes_in(file, info, &all[index as usize]));
    Some(())
}

/// Returns the parts of `data` that belong to no track, as far as the first chunks show them.
fn gaps(file: &mut Reader, tracks: &[Track], data: &Span, chunks_max: usize) -> Option<Vec<Span>> {
    let (mut chunks, mut end) = (Vec::new(), data.end);
    for track in tracks {
        file.has_reserve().then_some(())?;
        let mut table = Table::read(file, &track.sample_table, 8 + 12 * chunks_max)?;
        if table.common_size == 1 {
            // QuickTime counts the samples of PCM. Their size follows from channels and bits.
            let description = value(file, &track.sample_table, b"stsd")?;
            table.common_size = be(&description, 32, 2)? * be(&description, 34, 2)? / 8;
        }
        let own = table.chunks(file, chunks_max)?;
        if own.len() == chunks_max {
            end = end.min(own.last()?.end);
        }
        chunks.extend(own);
    }
    chunks.retain(|it| it.start < end);
    chunks.push(end..end);
    chunks.sort_unstable_by_key(|it| it.start);
    let gaps = chunks.windows(2).map(|pair| pair[0].end..pair[1].start);
    Some(gaps.filter(|it| it.end.saturating_sub(it.start) >= GAP_BYTES_MIN).collect())
}

/// Decodes the boxes with positions in a gap. Returns `None` if it has none.
fn boxes_in(file: &mut Reader, info: &mut Properties, gap: &Span) -> Option<()> {
    let at = [FIELD_BYTES_MAX, BLOCK_BYTES]
        .into_iter()
        .find_map(|length| memmem::find(file.read(gap, length)?.get(4..)?, dashcam::BOX_MARKER))?;
    let mut rest = gap.start + at as u64..gap.end;
    for _ in 0..BOXES_PER_GAP_MAX {
        dashcam::free_box(info, &file.read(&rest, FIELD_BYTES_MAX)?);
        if next_box(file, &mut rest).is_none() {
            break;
        }
    }
    Some(())
}

/// Consecutive chunks with the same number of samples.
struct Run {
    first_sample: u64,
    first_chunk: u64,
    samples_per_chunk: u64,
}

struct Table {
    count: u64,
    /// Size of every sample, or 0 if `sizes` lists them.
    common_size: u64,
    sizes: Span,
    offsets: Span,
    offset_bytes: usize,
    runs: Vec<Run>,
}

impl Table {
    fn read(file: &mut Reader, parent: &Span, run_bytes_max: usize) -> Option<Self> {
        let sizes = child(file, parent, b"stsz")?;
        let header = file.read(&sizes, 12)?;
        let (common_size, mut count) = (be(&header, 4, 4)?, be(&header, 8, 4)?);
        let (offsets, offset_bytes) = match child(file, parent, b"stco") {
            Some(offsets) => (offsets, 4),
            None => (child(file, parent, b"co64")?, 8),
        };
        let entries =
            child(file, parent, b"stsc").and_then(|body| file.read(&body, run_bytes_max))?;
        let mut runs = Vec::<Run>::new();
        for entry in entries.get(8..)?.chunks_exact(12).take(be(&entries, 4, 4)? as usize) {
            let first_chunk = file.require(be(entry, 0, 4)?.checked_sub(1))?;
            let first_sample = file.require(runs.last().map_or(Some(0), |run| {
                let chunks = first_chunk.checked_sub(run.first_chunk)?;
                run.first_sample.checked_add(chunks * run.samples_per_chunk)
            }))?;
            runs.push(Run { first_sample, first_chunk, samples_per_chunk: be(entry, 4, 4)? });
        }
        if entries.len() == READ_BYTES_MAX {
            file.incomplete = true;
            count = count.min(runs.last()?.first_sample);
        }
        Some(Self { count, common_size, sizes, offsets, offset_bytes, runs })
    }

    /// Reads the listed sizes of the samples from `first` to `last`, inclusive.
    fn listed_sizes(&self, file: &mut Reader, first: u64, last: u64) -> Option<Vec<u64>> {
        let length = usize::try_from(4 * (last + 1 - first)).ok()?;
        let bytes = file.read(&(self.sizes.start + 12 + 4 * first..self.sizes.end), length)?;
        bytes.get(..length)?.chunks(4).map(|size| be(size, 0, 4)).collect()
    }

    /// Returns where the first chunks are.
    fn chunks(&self, file: &mut Reader, count_max: usize) -> Option<Vec<Span>> {
        let offsets =
            file.read(&(self.offsets.start + 8..self.offsets.end), count_max * self.offset_bytes)?;
        let first_sample = |chunk: u64| {
            let run =
                self.runs[..self.runs.partition_point(|it| it.first_chunk <= chunk)].last()?;
            Some(
                run.first_sample
                    .checked_add((chunk - run.first_chunk) * run.samples_per_chunk)?
                    .min(self.count),
            )
        };
        let offsets = offsets.chunks_exact(self.offset_bytes);
        let sizes = match first_sample(offsets.len() as u64) {
            Some(count @ 1..) if self.common_size == 0 => self.listed_sizes(file, 0, count - 1)?,
            _ => Vec::new(),
        };
        let span = |(chunk, offset): (u64, &[u8])| {
            let (from, to) = (first_sample(chunk)?, first_sample(chunk + 1)?);
            let length = match self.common_size {
                0 => sizes.get(from as usize..to as usize)?.iter().sum(),
                size => to.checked_sub(from)? * size,
            };
            let start = be(offset, 0, self.offset_bytes)?;
            Some(start..start.checked_add(length)?)
        };
        (0..).zip(offsets).map(span).collect()
    }

    fn nearest_sentence(&self, file: &mut Reader, index: u64) -> Option<u64> {
        let own = self.locate(file, index).and_then(|it| file.read(&it, BLOCK_BYTES))?;
        if gps::sentence_starts(&own).next().is_some() {
            return Some(index);
        }
        self.nearest(file, index, TEXT_SEARCH_SAMPLES, |size| {
            size >= own.len() as u64 + SENTENCE_BYTES_MIN
        })
    }

    /// Returns the nearest sample within `reach` whose size fits.
    fn nearest(
        &self,
        file: &mut Reader,
        index: u64,
        reach: u64,
        fits: impl Fn(u64) -> bool,
    ) -> Option<u64> {
        let first = index.saturating_sub(reach);
        let sizes = self.listed_sizes(file, first, (index + reach).min(self.count - 1))?;
        let positions = (first..).zip(sizes).filter(|(_, size)| fits(*size));
        positions.map(|(found, _)| found).min_by_key(|found| found.abs_diff(index))
    }

    fn locate(&self, file: &mut Reader, index: u64) -> Option<Span> {
        let run = self.runs[..self.runs.partition_point(|run| run.first_sample <= index)].last()?;
        let chunk =
            run.first_chunk + (index - run.first_sample).checked_div(run.samples_per_chunk)?;
        let earlier = (index - run.first_sample) % run.samples_per_chunk;
        let (skipped, size) = if self.common_size == 0 {
            let sizes = self.listed_sizes(file, index - earlier, index)?;
            sizes.split_last().map(|(&size, earlier)| (earlier.iter().sum(), size))?
        } else {
            (earlier * self.common_size, self.common_size)
        };
        let entry = self.offsets.start + 8 + chunk * self.offset_bytes as u64;
        let offset = file.read(&(entry..self.offsets.end), self.offset_bytes)?;
        let start = be(&offset, 0, self.offset_bytes)?.checked_add(skipped)?;
        Some(start..start.checked_add(size).filter(|&end| end <= file.size)?)
    }
}
