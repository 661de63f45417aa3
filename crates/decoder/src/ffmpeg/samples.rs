//! The one sound of a recording: all its tracks together, with silence in their gaps (ADR 60). The
//! number of a sample tells its time.

use std::{io, time::Duration};

use super::{Ffmpeg, Recording, probe::Audio, survey::DRIFT_SECONDS_MAX};
use crate::{
    Control, FrameReader, SoundFormat,
    error::{DecodeError, Reason, Result},
    timeline::{Follower, WRAP_MICROS},
};

const SAMPLE_RATES: [u32; 2] = [1000, 384_000];
const SPEECH: SoundFormat = SoundFormat { rate: 16_000, channels: 1 };
/// Tracks and channels are mixed in blocks of 40 ms.
const BLOCKS_PER_SECOND: u32 = 25;
/// A rebuilt index knows the time of a piece of sound only from the frames around it.
const RECONSTRUCTED_DRIFT_SECONDS_MAX: f64 = 2.0;
/// Two signals cancel each other if their difference has this many times the power of their sum.
const CANCELLING_FACTOR: i64 = 8;

/// The sound from some time on.
pub struct Samples {
    tool: Ffmpeg,
    format: SoundFormat,
    tracks: Vec<Track>,
    /// Samples of one channel that were mixed.
    count: u64,
    mixed: Vec<u8>,
}

impl Samples {
    /// Returns fewer than `length` bytes only at the end of the sound.
    pub fn read(&mut self, length: usize) -> Result<Vec<u8>> {
        while self.mixed.len() < length {
            let block = self.block()?;
            if block.is_empty() {
                break;
            }
            self.mixed.extend(block.into_iter().flat_map(i16::to_le_bytes));
        }
        Ok(self.mixed.drain(..length.min(self.mixed.len())).collect())
    }

    fn block(&mut self) -> Result<Vec<i16>> {
        let length = self.format.rate / BLOCKS_PER_SECOND;
        self.count += u64::from(length);
        self.tool.check_duration(Duration::from_secs(self.count) / self.format.rate)?;
        let tracks = self.tracks.iter_mut().map(|it| it.read(length as usize));
        let stereo = mix(tracks.collect::<Result<_>>()?);
        let channel = |first| stereo.iter().skip(first).step_by(2).copied().collect();
        Ok(if self.format.channels == 1 { mix(vec![channel(0), channel(1)]) } else { stereo })
    }
}

/// Returns the mean. A signal that would cancel the others, as that of a microphone with swapped wires
/// does, is inverted first.
fn mix(mut signals: Vec<Vec<i16>>) -> Vec<i16> {
    if signals.iter().all(|it| *it == signals[0]) {
        return signals.pop().unwrap_or_default();
    }
    let mut sums = vec![0_i64; signals.iter().map(Vec::len).max().unwrap_or(0)];
    for signal in &signals {
        let power = |sign: i64| -> i64 {
            sums.iter().zip(signal).map(|(sum, it)| (sum + sign * i64::from(*it)).pow(2)).sum()
        };
        let sign = if power(-1) > CANCELLING_FACTOR * power(1) { -1 } else { 1 };
        sums.iter_mut().zip(signal).for_each(|(sum, it)| *sum += sign * i64::from(*it));
    }
    sums.into_iter().map(|it| (it / signals.len() as i64) as i16).collect()
}

/// One track in stereo. Positions count the samples of one channel from time 0.
struct Track {
    reader: FrameReader,
    /// `None` if the file has no stamps that can be believed.
    follower: Option<Follower>,
    rate: f64,
    /// A block follows the one before it unless its stamp is off by more.
    drift_max: i64,
    block: Vec<u8>,
    block_start: i64,
    /// The block after it, with its stamp.
    ahead: Option<(u64, Vec<u8>)>,
    has_begun: bool,
    position: i64,
}

impl Track {
    const PAIR_BYTES: usize = 2 * size_of::<i16>();

    fn read(&mut self, length: usize) -> Result<Vec<i16>> {
        let (mut samples, end) = (Vec::with_capacity(2 * length), self.position + length as i64);
        while self.position < end {
            if self.position < self.block_start {
                let count = self.block_start.min(end) - self.position;
                samples.resize(samples.len() + 2 * count as usize, 0);
                self.position += count;
            } else if self.position < self.block_end() {
                let until = self.block_end().min(end);
                let [from, to] =
                    [self.position, until].map(|it| 2 * (it - self.block_start) as usize);
                samples.extend(
                    self.block.as_chunks().0[from..to].iter().map(|it| i16::from_le_bytes(*it)),
                );
                self.position = until;
            } else if !self.decode()? {
                break;
            }
        }
        Ok(samples)
    }

    fn block_end(&self) -> i64 {
        self.block_start + (self.block.len() / Self::PAIR_BYTES) as i64
    }

    fn decode(&mut self) -> Result<bool> {
        let next = self.ahead.take().map_or_else(|| self.reader.read_sound(), |it| Ok(Some(it)))?;
        let Some((stamp, block)) = next else { return Ok(false) };
        self.ahead = self.reader.read_sound()?;
        // Where the sample rate changes, ffmpeg can give one block a stamp that is far off.
        let is_confirmed = self.ahead.as_ref().is_none_or(|(later, _)| {
            let distance = (later.wrapping_sub(stamp) % WRAP_MICROS) as f64 / 1e6 * self.rate;
            distance as i64 <= (block.len() / Self::PAIR_BYTES) as i64 + self.drift_max
        });
        let follower = self.follower.as_mut().filter(|_| is_confirmed);
        let time = follower.map(|it| it.time(stamp)).transpose()?.flatten();
        let (stated, expected) = (time.map(|it| (it * self.rate).round() as i64), self.block_end());
        let in_step = match self.has_begun {
            true => -self.drift_max..=self.drift_max,
            // Containers round the start to a millisecond.
            false => 0..=self.rate as i64 / 1000,
        };
        self.block_start =
            stated.filter(|it| !in_step.contains(&(it - expected))).unwrap_or(expected);
        (self.block, self.has_begun) = (block, self.has_begun || time.is_some());
        Ok(true)
    }
}

impl Recording {
    /// Returns the format in which the best track begins.
    pub fn sound_format(&self) -> Option<SoundFormat> {
        let (sounds, [lowest, highest]) = (self.probe.sounds.iter(), SAMPLE_RATES);
        Some(SoundFormat {
            rate: sounds.clone().map(|it| it.rate).max()?.clamp(lowest, highest),
            channels: sounds.map(|it| it.channels).max()?.min(2),
        })
    }

    /// Starts to decode the sound at time 0.
    pub fn samples(&self, format: SoundFormat, control: &Control) -> Result<Samples> {
        self.samples_from(Duration::ZERO, format, control)
    }

    /// After a seek, sound whose stamps drift can differ by that drift from [`Self::samples`].
    pub(super) fn samples_from(
        &self,
        from: Duration,
        format: SoundFormat,
        control: &Control,
    ) -> Result<Samples> {
        if self.probe.sounds.is_empty() {
            return Err(Reason::NoSound.because("the file has no sound"));
        }
        let open = |audio| {
            let begin = |seek: &str| self.sound_track(audio, seek, from, format.rate, control);
            // ffmpeg fails if a track whose format it does not know has no packet after the seek.
            let sought = self.seek_before(from).and_then(|seek| {
                let mut track = begin(&seek).ok()?;
                track.decode().is_ok().then_some(track)
            });
            sought.map_or_else(|| begin(""), Ok)
        };
        let tracks = self.probe.sounds.iter().map(open).collect::<Result<_>>()?;
        Ok(Samples { tool: self.tool.clone(), format, tracks, count: 0, mixed: Vec::new() })
    }

    fn sound_track(
        &self,
        audio: &Audio,
        seek: &str,
        from: Duration,
        rate: u32,
        control: &Control,
    ) -> Result<Track> {
        // The stamps that ffmpeg guesses are wrong after a change of the sample rate.
        let stamps = if self.probe.is_mpeg_stream() { "-fflags +nofillin" } else { "" };
        // It would leave out a microphone whose channel it takes for that of a subwoofer.
        let output = format!(
            "-af aresample={rate}:lfe_mix_level=1,aformat=s16:{rate}:mono|stereo,\
             pan=stereo|FL=FL+FC|FR=FR+FC,asetpts=1000*PTS -c:a pcm_s16le -flush_packets 0"
        );
        let drift = match self.probe.is_reconstructed {
            true => RECONSTRUCTED_DRIFT_SECONDS_MAX,
            false => DRIFT_SECONDS_MAX,
        };
        let rate = f64::from(rate);
        Ok(Track {
            reader: self.decode_track(
                audio.index,
                &format!("{stamps} {seek}"),
                &output,
                control,
            )?,
            follower: audio.has_times.then(|| self.follow(audio.index)),
            rate,
            drift_max: (drift * rate) as i64,
            block: Vec::new(),
            block_start: 0,
            ahead: None,
            has_begun: false,
            position: (from.as_secs_f64() * rate).round() as i64,
        })
    }

    /// Delivers the sound at 16 kHz in one channel.
    pub fn sound(
        &self,
        control: &Control,
        sink: &mut dyn FnMut(&[i16]) -> io::Result<()>,
    ) -> Result<()> {
        let mut samples = self.samples(SPEECH, control)?;
        loop {
            match samples.block()? {
                block if block.is_empty() => return Ok(()),
                block => sink(&block).map_err(DecodeError::output)?,
            }
        }
    }

    /// Returns how long the sound lasts when it is decoded.
    pub(super) fn count_samples(&self, control: &Control) -> Result<Duration> {
        let mut count = 0;
        self.sound(control, &mut |it| {
            count += it.len() as u64;
            Ok(())
        })?;
        Ok(Duration::from_secs(count) / SPEECH.rate)
    }
}
