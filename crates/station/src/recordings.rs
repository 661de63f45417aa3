//! Joins consecutive files to recordings.
//!
//! The place of a file depends only on the files before it. A camera is wiped from the end of a
//! recording, so what remains after an interruption is described alike at every station. The exception is
//! the hour that occurs twice, which `summer_time` also decides by later files.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use jiff::{
    SignedDuration,
    civil::DateTime,
    tz::{Offset, TimeZone},
};

use crate::{
    local::names::readable_path,
    pattern::Field,
    profile::{Profile, Profiles},
    scan::Found,
    summer_time::{self, Clock, moment},
};

/// Names have whole seconds, and some cameras repeat a few seconds in the next file.
pub(crate) const TOLERANCE_MS: i128 = 5000;
/// Longest segment that is assumed if a file does not tell its duration.
pub(crate) const UNKNOWN_DURATION_MS_MAX: i128 = 15 * 60_000;
/// Without a counter, only a pause as long as a segment of at least this length is a missing file.
const FULL_SEGMENT_MS_MIN: i128 = 55_000;
/// Most files in a row that are assumed to be missing.
const MISSING_MAX: u64 = 8;
const SEGMENTS_MAX: usize = 1000;

/// Files that are wiped together: the segments of a recording or a single file, and then sidecars.
#[derive(Debug)]
pub(crate) struct Recording {
    pub(crate) files: Vec<Member>,
}

impl Recording {
    pub(crate) fn is_important(&self) -> bool {
        self.files.iter().any(|it| it.is_important)
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.files.iter().map(|it| it.found.stamp.size).sum()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Single,
    Segment {
        sequence: u64,
    },
    /// With the position of the file that it belongs to.
    Sidecar {
        of: Option<u32>,
    },
}

/// What the files of one recording have in common.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stream {
    pub(crate) recorder: Option<Box<str>>,
    pub(crate) officer: Option<Box<str>>,
    pub(crate) recording: Option<Box<str>>,
    pub(crate) channel: Option<Box<str>>,
    /// Only if the name has no recorder: one source can have the folders of several cameras.
    folder: Option<Box<str>>,
    kind: &'static str,
}

impl Stream {
    /// Returns what the files of one counter have in common, whatever their kind is.
    pub(crate) fn counted(&self) -> [Option<&str>; 5] {
        [&self.recorder, &self.officer, &self.recording, &self.channel, &self.folder]
            .map(|it| it.as_deref())
    }

    /// Cameras write zeros until an officer is entered.
    pub(crate) fn entered_officer(&self) -> Option<&str> {
        self.officer.as_deref().filter(|it| it.contains(|it| it != '0'))
    }
}

/// A file, and what its name says.
#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) found: Found,
    pub(crate) part: Part,
    pub(crate) profile: Option<Arc<Profile>>,
    pub(crate) stream: Arc<Stream>,
    /// Start of the capture by the camera's clock.
    pub(crate) start: Option<DateTime>,
    pub(crate) clock: Clock,
    /// The name has a time that does not exist.
    pub(crate) has_invalid_time: bool,
    pub(crate) is_important: bool,
    pub(crate) counter: Option<u32>,
}

impl Member {
    fn new(found: Found, profiles: &Profiles) -> Self {
        let path = readable_path(&found.path);
        let (profile, fields) = profiles.understand(&path).unzip();
        let fields = fields.unwrap_or_default();
        let [recorder, officer, recording, channel] =
            [Field::Recorder, Field::Officer, Field::Recording, Field::Channel]
                .map(|it| fields.text(it).map(Box::from));
        let is_anonymous = recorder.is_none() && officer.is_none();
        let folder = is_anonymous.then(|| fields.folder.into());
        let kind = found.kind.name();
        let zone = profile.and_then(|it| it.zone.as_ref());
        Self {
            found,
            part: if profiles.is_sidecar(&path) {
                Part::Sidecar { of: None }
            } else {
                Part::Single
            },
            profile: profile.cloned(),
            stream: Arc::new(Stream { recorder, officer, recording, channel, folder, kind }),
            start: fields.time(),
            clock: zone
                .zip(fields.time())
                .map_or(Clock::Unzoned, |(zone, it)| Clock::new(&zone.0, it)),
            has_invalid_time: fields.text(Field::Year).is_some() && fields.time().is_none(),
            is_important: profile.is_some_and(|it| it.is_important(&path)),
            counter: fields.number(Field::Sequence),
        }
    }

    /// Returns the number of the first segment of this file's recording.
    pub(crate) fn first_sequence(&self) -> u64 {
        let profile = self.profile.as_ref().filter(|_| self.stream.recording.is_some());
        profile.map_or(1, |it| it.first_sequence())
    }

    /// Returns the number that the camera has given the file within a recording that it has named.
    pub(crate) fn stated_sequence(&self) -> Option<u64> {
        self.counter.filter(|_| self.stream.recording.is_some()).map(u64::from)
    }

    /// Returns the start in milliseconds, which a change of the clocks does not disturb.
    fn moment(&self) -> Option<i128> {
        Some(moment(self.start?, self.clock.offset().unwrap_or(Offset::UTC)))
    }

    /// Returns the moment just before the change that skips the time of this file.
    fn before_change(&self) -> Option<i128> {
        let Clock::Skipped(_) = self.clock else { return None };
        let zone = &self.profile.as_ref()?.zone.as_ref()?.0;
        let earlier = zone.to_ambiguous_timestamp(self.start?).earlier().ok()?;
        Some(i128::from(zone.following(earlier).next()?.timestamp().as_millisecond()) - 1)
    }

    /// `zone` applies if none is configured.
    pub(crate) fn captured_at(&self, zone: &TimeZone) -> Option<jiff::Timestamp> {
        match self.clock.offset() {
            Some(offset) => offset.to_timestamp(self.start?).ok(),
            None => zone.to_timestamp(self.start?).ok(),
        }
    }

    fn end(&self) -> Option<DateTime> {
        let duration = SignedDuration::from_millis(self.found.duration_ms?.into());
        self.start?.checked_add(duration).ok()
    }
}

/// Returns the recordings of these files, oldest first.
pub(crate) fn join(files: impl Iterator<Item = Found>, profiles: &Profiles) -> Vec<Recording> {
    let mut streams: BTreeMap<Arc<Stream>, Vec<Member>> = BTreeMap::new();
    let (mut recordings, mut sidecars) = (Vec::new(), Vec::new());
    for mut file in files.map(|it| Member::new(it, profiles)) {
        let stream = streams.entry(file.stream.clone());
        file.stream = stream.key().clone();
        let segments = stream.or_default();
        let has_order = file.start.is_some() || file.stream.recording.is_some();
        match file.part {
            Part::Sidecar { .. } => sidecars.push(file),
            _ if has_order && file.found.kind.is_audio_visual() => segments.push(file),
            _ => recordings.push(Recording { files: vec![file] }),
        }
    }
    let singles = recordings.iter_mut().flat_map(|it| &mut it.files);
    summer_time::decide(streams.values_mut().flatten().chain(singles));
    streams.into_values().for_each(|it| divide(it, &mut recordings));
    attach(sidecars, &mut recordings);
    recordings.sort_unstable_by(|one, other| order(&one.files[0]).cmp(&order(&other.files[0])));
    recordings
}

fn order(file: &Member) -> impl Ord {
    (file.before_change().or(file.moment()), file.start, file.counter, file.found.path.as_os_str())
}

/// Divides the files of one stream into recordings.
fn divide(mut files: Vec<Member>, recordings: &mut Vec<Recording>) {
    files.sort_unstable_by(|one, other| order(one).cmp(&order(other)));
    let (mut current, mut sequence): (Vec<Member>, u64) = (Vec::new(), 0);
    for mut file in files {
        let step = step(&current, &file, file.moment()).or_else(|| run_on(&current, &mut file));
        if let (Some(step), Some(previous)) = (step, current.last()) {
            sequence += step;
            // Some cameras put the start of the recording into the names of all its files.
            if file.moment() == current[0].moment() {
                file.start = previous.end().filter(|_| step == 1);
            }
        } else {
            close(&mut current, recordings);
            sequence = file.first_sequence();
        }
        sequence = file.stated_sequence().unwrap_or(sequence);
        file.part = Part::Segment { sequence };
        current.push(file);
    }
    close(&mut current, recordings);
}

fn close(current: &mut Vec<Member>, recordings: &mut Vec<Recording>) {
    if !current.is_empty() {
        // Leaves the spare capacity behind.
        let mut files = Vec::with_capacity(current.len());
        files.append(current);
        recordings.push(Recording { files });
    }
}

/// Continues a recording whose camera has not changed its clock together with its zone.
fn run_on(recording: &[Member], next: &mut Member) -> Option<u64> {
    let previous = recording.last().filter(|it| !it.clock.is_undecided())?;
    let offset = previous.clock.offset()?;
    // Without a counter, the files of the second hour can have replaced those of the first.
    let is_next = match previous.counter {
        Some(counter) => next.counter == Some(counter + 1),
        None => previous.clock.fault().is_some(),
    };
    let step = step(recording, next, Some(moment(next.start?, offset))).filter(|_| is_next)?;
    next.clock = Clock::Unchanged(offset);
    Some(step)
}

/// Returns by how many segments `next` follows a recording, or `None` if it starts another one.
fn step(recording: &[Member], next: &Member, start: Option<i128>) -> Option<u64> {
    let previous = recording.last()?;
    let counted = previous.counter.zip(next.counter).and_then(|(one, next)| next.checked_sub(one));
    let counted = counted.map(u64::from).filter(|it| (1..=MISSING_MAX + 1).contains(it));
    if next.stream.recording.is_some() {
        return counted.or(Some(1));
    }
    if recording.len() == SEGMENTS_MAX {
        return None;
    }
    if start == recording[0].moment() {
        return counted;
    }
    let distance = start? - previous.moment()?;
    let Some(duration) = previous.found.duration_ms.map(i128::from) else {
        return counted
            .filter(|it| (0..=i128::from(*it) * UNKNOWN_DURATION_MS_MAX).contains(&distance));
    };
    let error = |step: &u64| (distance - i128::from(*step) * duration).abs();
    let may_lack_one = next.counter.is_none() && duration >= FULL_SEGMENT_MS_MIN;
    // A photo also advances the counter, so the times decide whether a file is missing.
    let steps = 1..=counted.unwrap_or(if may_lack_one { 2 } else { 1 });
    steps.min_by_key(error).filter(|it| error(it) <= TOLERANCE_MS)
}

/// Identifies a segment of a recording that the camera has named.
fn named_segment(file: &Member) -> Option<impl Ord + use<>> {
    let sequence = file.stated_sequence()?;
    Some((file.stream.counted().map(|it| it.map(str::to_owned)), sequence))
}

/// Adds each sidecar to the recording of the first file whose path begins with its own stem, or else of
/// the segment that its name states.
fn attach(mut sidecars: Vec<Member>, recordings: &mut Vec<Recording>) {
    if sidecars.is_empty() {
        return;
    }
    let (mut places, mut segments) = (BTreeMap::<Arc<Path>, _>::new(), BTreeMap::new());
    for (number, recording) in recordings.iter().enumerate() {
        for (file, at) in recording.files.iter().zip(0..) {
            places.insert(file.found.path.clone(), (number, at));
            segments.extend(named_segment(file).map(|it| (it, (number, at))));
        }
    }
    sidecars.sort_unstable_by(|one, other| one.found.path.cmp(&other.found.path));
    for mut sidecar in sidecars {
        let stem: Arc<Path> = sidecar.found.path.with_extension("").into();
        let owner = places.range(stem.clone()..).next().filter(|(path, _)| {
            path.as_os_str().as_encoded_bytes().starts_with(stem.as_os_str().as_encoded_bytes())
        });
        sidecar.is_important = false;
        match owner.map(|it| it.1).or_else(|| segments.get(&named_segment(&sidecar)?)) {
            Some(&(number, at)) => {
                // It gets the time of its owner, so its own is in no doubt.
                sidecar.clock = Clock::Unzoned;
                sidecar.part = Part::Sidecar { of: Some(at) };
                recordings[number].files.push(sidecar);
            }
            None => recordings.push(Recording { files: vec![sidecar] }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Plan, local::kind};

    /// Each file lasts five minutes. `~` stands for the start of a name, up to the hour.
    fn joined(names: &[&str]) -> Vec<Recording> {
        let files = names.iter().rev().map(|name| {
            let name = name.replace('~', "NOR_A000042_110421_2026030108");
            let path: Arc<Path> = Path::new(&name).into();
            let (stamp, kind) = (Default::default(), kind::of_name(&path));
            Found { path, stamp, sample: [0; 16], kind, duration_ms: Some(300_000) }
        });
        join(files, &Profiles::select(&[], None).expect("all"))
    }

    #[test]
    fn r5_consecutive_files_are_joined_and_missing_ones_leave_a_gap() {
        for (names, expected) in [
            ("~0000_0007.MP4 ~0501_0008.MP4 ~3000_0009.MP4", "1 2 | 1"),
            ("~0000_0007.MP4 ~1000_0009.MP4", "1 3"),
            ("~0000_0007.MP4 ~1000_0008.MP4", "1 | 1"),
            ("~0000_0007.MP4 ~0200_0008.JPG ~0500_0009.MP4", "1 2 | single"),
            ("~0000_9999.MP4 ~0500_0001.MP4", "1 2"),
            ("~0000_0001.MP4 ~0000_0002.MP4 ~0000_0004.MP4", "1 2 4"),
            ("~0000_0001.MP4 NOR_B000042_110421_20260301080500_0002.MP4", "1 | 1"),
            ("GX020042.MP4 GX030042.MP4 GX030042.THM GX010043.MP4", "1 | 2 3 sidecar"),
            ("GOPR0042.MP4 GP010042.MP4", "0 1"),
            ("a/GX010042.MP4 b/GX020042.MP4", "1 | 2"),
            ("20260301_080000_NF.mp4 20260301_081000_EF.mp4 20260301_080000_N.gps", "1 3 sidecar"),
            ("20260301_080000_NF.mp4 20260301_080500_NR.mp4", "1 | 1"),
        ] {
            let part = |it: &Member| match it.part {
                Part::Single => "single".to_owned(),
                Part::Segment { sequence } => sequence.to_string(),
                Part::Sidecar { .. } => "sidecar".to_owned(),
            };
            let parts = |it: &Recording| Vec::from_iter(it.files.iter().map(part)).join(" ");
            let recordings = joined(&Vec::from_iter(names.split(' ')));
            assert_eq!(
                Vec::from_iter(recordings.iter().map(parts)).join(" | "),
                expected,
                "{names}"
            );
        }
    }

    #[test]
    fn a_partly_wiped_recording_keeps_its_descriptors() {
        let names = ["~0000_0007.MP4", "~0500_0008.MP4", "~1500_0010.MP4", "~0500_0008.gps"];
        let describe = |names| -> Vec<_> {
            let plans = Plan::all_of(&joined(names)[0], None, &TimeZone::UTC, None);
            plans.iter().map(Plan::descriptor).collect()
        };
        for kept in 1..names.len() {
            assert_eq!(describe(&names[..kept]), describe(&names)[..kept]);
        }
    }
}
