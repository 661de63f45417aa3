//! MPEG transport streams (H.222.0) and M2TS, which puts 4 bytes before each packet.
//!
//! The head gives the streams of the first program and the resolution. The [`timeline`] gives the
//! duration.

pub(crate) mod cutting;
pub(crate) mod scanner;
mod timeline;

use std::collections::BTreeMap;

use custos_core::media::{FileProperties, Format};
use mpeg2ts_reader::descriptor::{Descriptor, DescriptorError};
use mpeg2ts_reader::mpegts_crc;
use mpeg2ts_reader::packet::Packet;
use mpeg2ts_reader::pes::{PesContents, PesHeader, PtsDts};
use mpeg2ts_reader::psi::pmt::{PmtSection, StreamInfo};

use crate::Properties;
use crate::fields::be;
use crate::reader::{BLOCK, READ_BYTES_MAX, Reader};
use crate::scanner::{Scanner, Stream};
use crate::timeline::{SEARCH_BLOCKS_MAX, TICKS_PER_SECOND, TICKS_WRAP};
use crate::{codec, gps};

const M2TS_BYTES: usize = 192;
/// Random bytes look like this many packets, at any offset, with a probability below 2⁻³⁹.
const SYNC_PACKETS: usize = 6;
/// Longest part of a table or frame that is kept. With 8192 PIDs, the total is at most 8 MiB.
const UNIT_BYTES_MAX: usize = 1024;

/// Returns the distance between packets, if `head` is a transport stream. It can start within a
/// packet, because some recorders divide a stream into files by size.
pub(crate) fn stride(head: &[u8]) -> Option<usize> {
    [Packet::SIZE, M2TS_BYTES]
        .into_iter()
        .find(|&stride| (0..stride.min(head.len())).any(|at| starts_in_sync(&head[at..], stride)))
}

fn starts_in_sync(bytes: &[u8], stride: usize) -> bool {
    bytes.chunks_exact(stride).map_while(packet).nth(SYNC_PACKETS - 1).is_some()
}

fn packet(bytes: &[u8]) -> Option<Packet<'_>> {
    let bytes = bytes.last_chunk::<{ Packet::SIZE }>()?;
    // The library logs a warning for each adaptation field that leaves no room for the payload.
    let is_valid = matches!((bytes[3] >> 4 & 3, bytes[4]), (1 | 2, _) | (3, ..=182));
    Packet::try_new(bytes).filter(|_| is_valid)
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, scanner: &Scanner) -> Option<()> {
    let stride = stride(&file.read(&(0..file.size), (SYNC_PACKETS + 1) * M2TS_BYTES)?)?;
    file.incomplete |= !file.size.is_multiple_of(stride as u64);
    let mut codecs = FileProperties::of_format(Format::MpegTs);
    let mut program =
        find_unit(file, stride, SEARCH_BLOCKS_MAX, |_, unit| program(unit, &mut codecs, stride))?;
    (info.video_codec, info.audio_codec) = (codecs.video_codec, codecs.audio_codec);
    if let Some(name @ ("h264" | "hevc" | "mpeg1video" | "mpeg2video" | "mpeg4")) =
        info.video_codec.as_deref()
    {
        (info.width, info.height) = find_unit(file, stride, SEARCH_BLOCKS_MAX, |pid, unit| {
            (Some(pid) == program.video).then(|| codec::resolution(name, pes(unit)?.1))?
        })
        .unzip();
    }
    if matches!(info.audio_codec.as_deref(), None | Some("mp2"))
        && let Some((pid, name)) = find_audio(file, stride, &program)
    {
        info.audio_codec = Some(name.to_owned());
        program.audio = Some(pid);
        program.data.retain(|&other| other != pid);
    }
    info.duration_ms = program
        .video
        .into_iter()
        .chain(program.audio)
        .find_map(|pid| duration(file, scanner, stride, pid));
    if !program.data.is_empty() {
        file.sample(file.size.div_ceil(BLOCK), 1, |file, index| {
            let start = (index * BLOCK).next_multiple_of(stride as u64);
            let mut data = Vec::new();
            scan(file, stride, start, (index + 1) * BLOCK, |packet| {
                if program.data.contains(&packet.pid().into()) {
                    data.extend_from_slice(packet.payload().unwrap_or_default());
                }
            })?;
            gps::nmea(info, &data)
        });
    }
    let first_time = find_unit(file, stride, 1, |pid, unit| {
        pes(unit).filter(|_| Some(pid) == program.video).map(|it| it.0)
    });
    scanner::add_positions(scanner, file, info, first_time);
    Some(())
}

/// Visits the packets that lie between two offsets, each rounded down to a packet boundary.
fn scan(
    file: &mut Reader,
    stride: usize,
    start: u64,
    end: u64,
    mut visit: impl FnMut(Packet),
) -> Option<()> {
    let bytes = file.read(&(start - start % stride as u64..end), READ_BYTES_MAX)?;
    let mut rest = &bytes[..];
    while let Some(next) = rest.get(..stride) {
        if let Some(packet) = packet(next) {
            if !packet.transport_scrambling_control().is_scrambled() {
                visit(packet);
            }
            rest = &rest[stride..];
        } else {
            file.incomplete = true;
            let next = memchr::memchr_iter(Packet::SYNC_BYTE, &rest[stride - Packet::SIZE..])
                .find(|&at| starts_in_sync(&rest[at..], stride));
            rest = &rest[next.unwrap_or(rest.len())..];
        }
    }
    Some(())
}

/// Passes the starts of tables and frames from the head to `accept` until it returns a value.
fn find_unit<T>(
    file: &mut Reader,
    stride: usize,
    blocks_max: u64,
    mut accept: impl FnMut(u16, &[u8]) -> Option<T>,
) -> Option<T> {
    let mut units = BTreeMap::<u16, Vec<u8>>::new();
    (0..file.size.div_ceil(BLOCK).min(blocks_max)).find_map(|index| {
        let mut found = None;
        scan(file, stride, index * BLOCK, (index + 1) * BLOCK, |packet| {
            let (None, Some(payload)) = (&found, packet.payload()) else { return };
            let pid = packet.pid().into();
            if packet.payload_unit_start_indicator() {
                units.insert(pid, Vec::with_capacity(UNIT_BYTES_MAX));
            }
            if let Some(unit) = units.get_mut(&pid)
                && unit.len() < UNIT_BYTES_MAX
            {
                unit.extend_from_slice(&payload[..payload.len().min(UNIT_BYTES_MAX - unit.len())]);
                found = accept(pid, unit);
            }
        })?;
        found
    })
}

/// Packet IDs (PIDs) of the streams.
#[derive(Default)]
struct Program {
    video: Option<u16>,
    audio: Option<u16>,
    data: Vec<u16>,
}

/// Reads a program map table, which its table ID and checksum identify.
fn program(unit: &[u8], info: &mut FileProperties, stride: usize) -> Option<Program> {
    let section @ [2, ..] = unit.get(1 + usize::from(*unit.first()?)..)? else { return None };
    let length = 3 + (be(section, 1, 2)? & 0xfff) as usize;
    let section = section.get(..length).filter(|section| mpegts_crc::sum32(section) == 0)?;
    let table = PmtSection::from_bytes(section.get(8..length.checked_sub(4)?)?).ok()?;
    let mut program = Program::default();
    for stream in table.streams() {
        let pid = stream.elementary_pid().into();
        if let Some(name) = video_name(&stream) {
            program.video.get_or_insert(pid);
            info.video_codec.get_or_insert(name.to_owned());
        } else if let Some(name) = audio_name(&stream, stride) {
            program.audio.get_or_insert(pid);
            info.audio_codec.get_or_insert(name.to_owned());
        } else {
            program.data.push(pid);
        }
    }
    Some(program)
}

fn video_name(stream: &StreamInfo) -> Option<&'static str> {
    Some(match stream.stream_type().0 {
        0x01 => "mpeg1video",
        0x02 => "mpeg2video",
        0x10 => "mpeg4",
        0x1b => "h264",
        0x24 => "hevc",
        0x33 => "vvc",
        0xea => "vc1",
        _ => return None,
    })
}

fn audio_name(stream: &StreamInfo, stride: usize) -> Option<&'static str> {
    Some(match (stream.stream_type().0, stride) {
        (0x03 | 0x04, _) => "mp2",
        (0x0f, _) => "aac",
        (0x11, _) => "aac_latm",
        (0x81, _) => "ac3",
        (0x87, _) | (0x84, M2TS_BYTES) => "eac3",
        (0x80, M2TS_BYTES) => "pcm_bluray",
        (0x82 | 0x85 | 0x86, M2TS_BYTES) => "dts",
        _ => stream.descriptors().flatten().find_map(|AudioDescriptor(name)| name)?,
    })
}

/// Names audio by its first frame. MP2 and MP3 share a stream type, and some writers declare audio
/// as private data.
fn find_audio(file: &mut Reader, stride: usize, program: &Program) -> Option<(u16, &'static str)> {
    const BLOCKS_MAX: u64 = 8;
    let pids = if program.audio.is_some() { program.audio.as_slice() } else { &program.data };
    pids.first()?;
    find_unit(file, stride, BLOCKS_MAX, |pid, unit| {
        let ([0, 0, 1, 0xc0..0xe0, ..], true) = (unit, pids.contains(&pid)) else { return None };
        let name = codec::audio_stream_name(pes(unit)?.1.get(..2)?);
        Some((pid, name.or(program.audio.is_none().then_some("unknown"))?))
    })
}

/// The audio codec that a DVB or registration descriptor names.
struct AudioDescriptor(Option<&'static str>);

impl Descriptor<'_> for AudioDescriptor {
    fn from_bytes(bytes: &[u8]) -> Result<Self, DescriptorError> {
        Ok(Self(match bytes {
            [0x6a, ..] | b"\x05\x04AC-3" => Some("ac3"),
            [0x7a, ..] | b"\x05\x04EAC3" => Some("eac3"),
            b"\x05\x04Opus" => Some("opus"),
            _ => None,
        }))
    }
}

/// Returns the decoding time and the payload of a PES packet.
fn pes(unit: &[u8]) -> Option<(u64, &[u8])> {
    let [0, 0, 1, _, _, _, 0x80..0xc0, ..] = unit else { return None };
    let PesContents::Parsed(Some(contents)) = PesHeader::from_bytes(unit)?.contents() else {
        return None;
    };
    match contents.pts_dts().ok()? {
        PtsDts::PtsOnly(time) | PtsDts::Both { dts: time, .. } => {
            Some((time.ok()?.value(), contents.payload()))
        }
        _ => None,
    }
}

fn duration(file: &mut Reader, scanner: &Scanner, stride: usize, pid: u16) -> Option<u64> {
    if let Some(Stream::Transport(packets)) = scanner.of_whole(file.size)
        && let Some(ms) = packets.duration_ms(pid)
    {
        return Some(ms);
    }
    timeline::Timeline::read(file, stride, pid)?.duration_ms()
}
