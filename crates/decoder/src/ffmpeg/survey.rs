//! Reads all packets of a file with ffprobe, for its timeline, its duration and its irregularities.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use super::{Recording, probe::Line};
use crate::{
    Control,
    error::{Reason, Result},
    sandbox::append,
    timeline::{Packet, Survey, Timeline},
};

const PACKETS: &str = "packet=stream_index,pts_time,dts_time,duration_time,pos,flags";
/// A picture changes its size at a key frame.
const FRAMES: &str =
    ":frame=stream_index,width,height,channels -skip_frame nokey -skip_loop_filter all";
/// Picture and sound that are off by fewer seconds count as in step.
pub(super) const DRIFT_SECONDS_MAX: f64 = 0.1;
const PICTURE_STEP_SECONDS_MAX: f64 = 1.0;
const LENGTH_ERROR_MAX: Duration = Duration::from_secs(1);
/// A seek in a stream can land a little late.
const SEEK_MARGIN_SECONDS: f64 = 1.0;
const PENDING_BYTES_MAX: usize = 1 << 20;

/// A property of a file about which players and decoders disagree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Irregularity {
    /// The file's clock does not start at 0, or a track begins later than another.
    LateStart,
    /// The picture of a stream is interrupted.
    PictureGap,
    /// The sound is interrupted, or changes its format.
    UnevenSound,
    /// The clock of a stream jumps.
    ClockJump,
    /// There are several tracks of picture, or several of sound.
    SeveralTracks,
    /// The picture changes its size.
    SizeChange,
    /// The header states another duration than the content has.
    WrongLength,
}

impl Irregularity {
    /// Returns a name that never changes.
    pub fn code(self) -> &'static str {
        match self {
            Self::LateStart => "late-start",
            Self::PictureGap => "picture-gap",
            Self::UnevenSound => "uneven-sound",
            Self::ClockJump => "clock-jump",
            Self::SeveralTracks => "several-tracks",
            Self::SizeChange => "size-change",
            Self::WrongLength => "wrong-length",
        }
    }
}

/// What ffprobe finds in a whole file.
#[derive(Debug, Default)]
pub struct Examination {
    /// By the stamps of its packets. `None` if a track has none that can be believed.
    pub duration: Option<Duration>,
    /// Empty for an ordinary file.
    pub irregularities: BTreeSet<Irregularity>,
}

impl Recording {
    /// Settles the timeline and the duration. Only an index spares it from reading the whole file.
    pub(super) fn settle_time(&mut self, control: &Control) -> Result<()> {
        let probe = &self.probe;
        self.timeline = Arc::new(Timeline::starting_at(probe.start_seconds));
        // Some writers count the time before a late start as duration.
        let is_stated = !probe.duration.is_zero() && probe.start_seconds < DRIFT_SECONDS_MAX;
        if probe.is_photo() {
            self.probe.duration = Duration::ZERO;
        } else if probe.is_bare_sound() {
            self.probe.duration = self.count_samples(control)?;
        } else if !(probe.has_index() && is_stated) {
            let (timeline, duration, found) = self.survey("", control)?;
            self.probe.has_picture_gap = found.contains(&Irregularity::PictureGap);
            (self.timeline, self.probe.duration) = (Arc::new(timeline), duration);
        }
        Ok(())
    }

    /// Reads all packets, and decodes the sound and the key frames. It shares no decoder with
    /// [`Self::frames`] and [`Self::samples`], so it can check their results.
    pub fn examine(&self, control: &Control) -> Result<Examination> {
        if self.probe.is_photo() {
            return Ok(Examination::default());
        }
        let (_, duration, irregularities) = self.survey(FRAMES, control)?;
        let has_times = self.probe.sounds.iter().all(|it| it.has_times);
        Ok(Examination { duration: has_times.then_some(duration), irregularities })
    }

    fn survey(
        &self,
        further: &str,
        control: &Control,
    ) -> Result<(Timeline, Duration, BTreeSet<Irregularity>)> {
        use Irregularity::*;
        let probe = &self.probe;
        let mut survey = if probe.has_index() { Survey::default() } else { Survey::of_stream() };
        let (mut found, mut shapes, mut lengths) =
            (BTreeSet::new(), BTreeMap::new(), BTreeMap::new());
        let mut extents = BTreeMap::new();
        self.lines(&format!("-show_entries {PACKETS}{further}"), control, |line| {
            let picture =
                line.number("stream_index").filter(|it| probe.picture_tracks.contains(it));
            if let Some((track, offset)) = picture.zip(line.number("pos")) {
                extents.entry(track).or_insert([offset; 2])[1] = offset;
            }
            let Some(packet @ Packet { track, is_picture, length, .. }) = self.packet(line) else {
                return Ok(());
            };
            if line.0.starts_with("frame|") {
                let shape = ["width", "height", "channels"].map(|it| line.number::<u32>(it));
                let has_changed = shapes.insert(track, shape).is_some_and(|it| it != shape);
                found.extend(has_changed.then_some(if is_picture {
                    SizeChange
                } else {
                    UnevenSound
                }));
            } else if is_picture {
                let has_gap = survey.add(packet)? > PICTURE_STEP_SECONDS_MAX && probe.is_stream();
                found.extend(has_gap.then_some(PictureGap));
            } else {
                // MP4 states a gap as one long packet.
                let excess = lengths.insert(track, length).map_or(0.0, |before| length - before);
                let is_uneven = survey.add(packet)?.abs().max(excess) > DRIFT_SECONDS_MAX;
                found.extend(is_uneven.then_some(UnevenSound));
            }
            Ok(())
        })?;
        self.check_one_recording(&extents)?;
        let stated_origin = (!probe.is_stream()).then_some(probe.start_seconds);
        let all = survey.finish(stated_origin);
        let duration = Duration::try_from_secs_f64(all.duration).unwrap_or_default();
        let real = if probe.is_bare_sound() { probe.duration } else { duration };
        let of_file = [
            (LateStart, all.latest_start.max(stated_origin.unwrap_or(0.0)) > DRIFT_SECONDS_MAX),
            (ClockJump, all.timeline.has_jumps),
            (SeveralTracks, probe.picture_tracks.len().max(probe.sounds.len()) > 1),
            (
                WrongLength,
                probe.stated_duration.is_some_and(|it| it.abs_diff(real) > LENGTH_ERROR_MAX),
            ),
        ];
        found.extend(of_file.into_iter().filter(|it| it.1).map(|it| it.0));
        Ok((all.timeline, duration, found))
    }

    /// Takes the offsets of the first and the last packet of each picture track. In joined streams, these
    /// tracks can follow each other, so that the chosen one has only a part of the recording.
    fn check_one_recording(&self, extents: &BTreeMap<u32, [u64; 2]>) -> Result<()> {
        let follows = |[first, _]: &[u64; 2]| extents.values().any(|[_, last]| last < first);
        match self.probe.is_stream() && extents.values().any(follows) {
            true => Err(Reason::Unmappable.because(
                "the picture goes on in another track, as in recordings that were joined; upload each of them",
            )),
            false => Ok(()),
        }
    }

    /// Returns `None` for a track that is not used, and for a packet that an edit list leaves out.
    fn packet(&self, line: Line) -> Option<Packet> {
        let (probe, track, flags) = (&self.probe, line.number("stream_index")?, line.text("flags"));
        let video = probe.video.as_ref().filter(|it| it.index == track);
        let mut sounds = probe.sounds.iter().filter(|it| it.has_times || probe.is_bare_sound());
        if video.is_none() && !sounds.any(|it| it.index == track) || flags.contains('D') {
            return None;
        }
        let [decoded, shown] = ["dts_time", "pts_time"].map(|it| line.seconds(it));
        // ffprobe guesses the stamps of all but the first packet of a unit, which have no position.
        let is_stamped = !probe.is_mpeg_stream() || line.number::<u64>("pos").is_some();
        // Some formats give each frame only one tick.
        let shortest = video.map_or(0.0, |it| f64::from(it.whole_rate).recip());
        Some(Packet {
            track,
            is_picture: video.is_some(),
            is_key: flags.starts_with('K') && video.is_some() == probe.video.is_some(),
            stamps: decoded.or(shown).zip(shown.or(decoded)).filter(|_| is_stamped).map(Into::into),
            length: line.seconds("duration_time").unwrap_or(0.0).max(shortest),
        })
    }

    /// Returns the options of a seek after which ffmpeg decodes all from `time` on, if there is one.
    pub(super) fn seek_before(&self, time: Duration) -> Option<String> {
        let probe = &self.probe;
        // The frames just before a key frame can be stored after it, and are lost in a seek to it.
        let early = (time.as_secs_f64() - SEEK_MARGIN_SECONDS).floor();
        let clock = match probe.is_stream() {
            true => self.timeline.key_before(early)? - SEEK_MARGIN_SECONDS,
            false => probe.has_index().then_some(self.timeline.origin + early)?,
        };
        let can_seek = clock > self.timeline.origin && probe.sounds.iter().all(|it| it.has_times);
        can_seek.then(|| format!("-noaccurate_seek -seek_timestamp 1 -ss {clock:.3}"))
    }

    fn lines(
        &self,
        question: &str,
        control: &Control,
        mut visit: impl FnMut(Line) -> Result<()>,
    ) -> Result<()> {
        let program = self.program(&self.tool.ffprobe, &format!("-of compact {question}"));
        let mut pending = Vec::new();
        self.tool.sandbox.stream(program, control, &mut |bytes| {
            append(&mut pending, bytes, PENDING_BYTES_MAX)?;
            let end = memchr::memrchr(b'\n', &pending).unwrap_or(0);
            String::from_utf8_lossy(&pending[..end]).lines().map(Line).try_for_each(&mut visit)?;
            pending.drain(..end);
            Ok(())
        })?;
        Ok(())
    }
}
