//! Finds the samples of GPS tracks through the sample tables or the Novatek index.

use super::{Track, child};
use crate::Properties;
use crate::fields::be;
use crate::reader::{FIELD_BYTES_MAX, READ_BYTES_MAX, Reader, Span};
use crate::{BLOCK_BYTES, gps};

/// CAMM mixes positions with many sensor readings. Only positions have these sizes.
pub(super) const CAMM_POSITION_BYTES: [u64; 2] = [28, 60];
const CAMM_SEARCH_SAMPLES: u64 = 2048;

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
        file.sample((index.end - index.start).saturating_sub(8) / 8, sources, |file, number| {
            let entry = file.read(&(index.start + 8 + 8 * number..index.end), 8)?;
            let start = be(&entry, 0, 4)?;
            gps::novatek(info, &file.read(&(start..start + be(&entry, 4, 4)?), FIELD_BYTES_MAX)?);
            Some(())
        });
    }
    for (track, decoder) in tracks {
        if !file.has_reserve() {
            break;
        }
        let Some(table) = Table::read(file, &track.sample_table) else { continue };
        file.sample(table.count, sources, |file, mut index| {
            if &track.format == b"camm" {
                index = table.nearest_camm_position(file, index).unwrap_or(index);
            }
            let span = table.locate(file, index)?;
            decoder(info, &file.read(&span, BLOCK_BYTES)?);
            Some(())
        });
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
    fn read(file: &mut Reader, parent: &Span) -> Option<Self> {
        let sizes = child(file, parent, b"stsz")?;
        let header = file.read(&sizes, 12)?;
        let (common_size, mut count) = (be(&header, 4, 4)?, be(&header, 8, 4)?);
        let (offsets, offset_bytes) = match child(file, parent, b"stco") {
            Some(offsets) => (offsets, 4),
            None => (child(file, parent, b"co64")?, 8),
        };
        let entries =
            child(file, parent, b"stsc").and_then(|body| file.read(&body, READ_BYTES_MAX))?;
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

    fn nearest_camm_position(&self, file: &mut Reader, index: u64) -> Option<u64> {
        let first = index.saturating_sub(CAMM_SEARCH_SAMPLES);
        let sizes =
            self.listed_sizes(file, first, (index + CAMM_SEARCH_SAMPLES).min(self.count - 1))?;
        let positions = (first..).zip(sizes).filter(|(_, size)| CAMM_POSITION_BYTES.contains(size));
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
