use std::path::Path;

use custos_core::{ChunkIndex, DiskId, PlacementGroupId, Salt, ShardKey, ShardSlot, Timestamp};
use custos_fsutil::{Readers, read_small, write_atomically};
use serde_json::{Value, json};

use super::ScrubSettings;
use crate::node_folder::parse_versioned;

const FORMAT: &str = "custos-scrub";
const DAY_MS: i64 = 86_400_000;

/// Scrub progress of a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScrubProgress {
    /// Start of the current or the last pass.
    pub pass_started: Option<Timestamp>,
    /// End of the last complete pass.
    pub pass_ended: Option<Timestamp>,
    /// Whether a pass is in progress.
    pub in_pass: bool,
    /// The last verified shard of this pass.
    pub after: Option<ShardKey>,
    /// Shards verified in this pass.
    pub shards_checked: u64,
    /// Payload bytes verified in this pass.
    pub bytes_checked: u64,
    /// Damaged shards found in this pass.
    pub damaged: u64,
    /// Damaged shards found in all passes.
    pub damaged_ever: u64,
    /// Damaged shards that the ledger refused to record, in all passes.
    pub unrecorded_ever: u64,
    /// Payload bytes that this pass has downloaded from a bucket.
    pub downloaded: u64,
    /// The first shard that this pass downloads. Earlier passes have downloaded those before it.
    pub download_from: Option<ShardKey>,
    /// The first shard for which the budget of this pass did not suffice.
    pub deferred_from: Option<ShardKey>,
}

/// The next action of the scrubber.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    /// Start a new pass.
    Begin,
    /// Continue the current pass.
    GoOn,
    /// Wait for this many milliseconds.
    WaitMillis(u64),
}

impl ScrubProgress {
    pub(crate) fn next(&self, now: Timestamp, settings: ScrubSettings) -> Next {
        if self.in_pass {
            return Next::GoOn;
        }
        let Some(started) = self.pass_started else { return Next::Begin };
        let due = started.as_millis().saturating_add(i64::from(settings.period_days) * DAY_MS);
        match due.saturating_sub(now.as_millis()) {
            ..=0 => Next::Begin,
            left => Next::WaitMillis(u64::try_from(left).expect("positive")),
        }
    }

    pub(crate) fn begin(&mut self, now: Timestamp) {
        *self = Self {
            pass_started: Some(now),
            in_pass: true,
            pass_ended: self.pass_ended,
            damaged_ever: self.damaged_ever,
            unrecorded_ever: self.unrecorded_ever,
            download_from: self.deferred_from.or(self.download_from),
            ..Self::default()
        };
    }

    /// Whether this pass downloads a shard. Remembers where the budget has ended.
    pub(crate) fn may_download(&mut self, key: ShardKey, budget: u64) -> bool {
        if self.downloaded >= budget {
            self.deferred_from.get_or_insert(key);
        }
        self.deferred_from.is_none() && self.download_from <= Some(key)
    }

    pub(crate) fn checked(&mut self, key: ShardKey, bytes: u64) {
        self.after = Some(key);
        self.shards_checked += 1;
        self.bytes_checked += bytes;
    }

    pub(crate) fn end(&mut self, now: Timestamp) {
        self.in_pass = false;
        self.after = None;
        self.download_from = self.deferred_from.take();
        self.pass_ended = Some(now);
    }

    /// Verified share of `shards`, in permille.
    #[must_use]
    pub fn permille(&self, shards: u64) -> u32 {
        if !self.in_pass {
            return if self.pass_ended.is_some() { 1000 } else { 0 };
        }
        let share = self.shards_checked.saturating_mul(1000) / shards.max(1);
        u32::try_from(share.min(1000)).expect("at most 1000")
    }

    /// Loads the progress of `disk`. If the file is missing, damaged or belongs to another disk,
    /// the scrub starts over. Blocks the thread.
    pub(crate) fn load(file: &Path, disk: DiskId) -> Self {
        let read = match read_small(file) {
            Ok(None) => return Self::default(),
            Ok(Some(text)) => parse(&text, disk),
            Err(error) => Err(error.to_string()),
        };
        read.unwrap_or_else(|reason| {
            tracing::warn!(file = %file.display(), reason, "the scrub starts over");
            Self::default()
        })
    }

    /// Durable on return; blocks the thread.
    pub(crate) fn save(&self, file: &Path, disk: DiskId) -> std::io::Result<()> {
        write_atomically(file, self.render(disk).as_bytes(), Readers::Everyone)
    }

    fn render(&self, disk: DiskId) -> String {
        let millis = |time: Option<Timestamp>| time.map(Timestamp::as_millis);
        let key = |key: ShardKey| {
            json!({
                "chunk": key.chunk.0,
                "evidence_id": key.evidence_id.to_string(),
                "salt": key.salt.to_string(),
                "slot": key.slot.0,
                "placement_group": key.placement_group.0,
            })
        };
        let mut value = json!({
            "after": self.after.map(key),
            "bytes_checked": self.bytes_checked,
            "damaged": self.damaged,
            "damaged_ever": self.damaged_ever,
            "disk_id": disk.to_string(),
            "format": FORMAT,
            "in_pass": self.in_pass,
            "pass_ended_ms": millis(self.pass_ended),
            "pass_started_ms": millis(self.pass_started),
            "shards_checked": self.shards_checked,
            "unrecorded_ever": self.unrecorded_ever,
            "version": 1,
        });
        if self.downloaded > 0 || self.download_from.is_some() {
            value["downloaded"] = json!(self.downloaded);
            value["download_from"] = json!(self.download_from.map(key));
            value["deferred_from"] = json!(self.deferred_from.map(key));
        }
        format!("{value:#}\n")
    }
}

fn parse(text: &[u8], disk: DiskId) -> Result<ScrubProgress, String> {
    let value = parse_versioned(text, FORMAT).map_err(|unreadable| unreadable.reason)?;
    if value["disk_id"].as_str() != Some(disk.to_string().as_str()) {
        return Err(format!("it does not belong to disk {disk}"));
    }
    let number = |name: &str| value[name].as_u64().ok_or_else(|| format!("it has no {name}"));
    let key = |name: &str| match &value[name] {
        Value::Null => Ok(None),
        key => parse_key(key).map(Some).ok_or_else(|| format!("invalid shard key: {key}")),
    };
    let time = |name: &str| value[name].as_i64().map(Timestamp::from_millis);
    Ok(ScrubProgress {
        pass_started: time("pass_started_ms"),
        pass_ended: time("pass_ended_ms"),
        in_pass: value["in_pass"].as_bool().ok_or("it has no in_pass")?,
        after: key("after")?,
        shards_checked: number("shards_checked")?,
        bytes_checked: number("bytes_checked")?,
        damaged: number("damaged")?,
        damaged_ever: number("damaged_ever")?,
        unrecorded_ever: number("unrecorded_ever")?,
        downloaded: number("downloaded").unwrap_or(0),
        download_from: key("download_from")?,
        deferred_from: key("deferred_from")?,
    })
}

fn parse_key(value: &Value) -> Option<ShardKey> {
    Some(ShardKey {
        placement_group: PlacementGroupId(u32::try_from(value["placement_group"].as_u64()?).ok()?),
        evidence_id: value["evidence_id"].as_str()?.parse().ok()?,
        chunk: ChunkIndex(u32::try_from(value["chunk"].as_u64()?).ok()?),
        slot: ShardSlot(u8::try_from(value["slot"].as_u64()?).ok()?),
        salt: value["salt"].as_str()?.parse::<Salt>().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use custos_core::EvidenceId;

    use super::*;

    const DISK: DiskId = DiskId([0x5a; 16]);

    fn key() -> ShardKey {
        ShardKey {
            placement_group: PlacementGroupId(7),
            evidence_id: EvidenceId::from_bytes([0x11; 16]),
            chunk: ChunkIndex::MANIFEST,
            slot: ShardSlot(3),
            salt: Salt([0x22; 16]),
        }
    }

    fn at(millis: i64) -> Timestamp {
        Timestamp::from_millis(millis)
    }

    #[test]
    fn a_pass_starts_one_period_after_the_previous_one() {
        let settings = ScrubSettings { period_days: 2, ..ScrubSettings::default() };
        let mut progress = ScrubProgress::default();
        assert_eq!(progress.next(at(5), settings), Next::Begin);
        progress.begin(at(5));
        progress.checked(key(), 100);
        progress.damaged_ever = 4;
        assert_eq!(progress.next(at(i64::MAX), settings), Next::GoOn);
        assert_eq!((progress.permille(4), progress.permille(0)), (250, 1000));
        progress.end(at(1000));
        assert_eq!(progress.next(at(1000), settings), Next::WaitMillis(2 * 86_400_000 - 995));
        assert_eq!(progress.next(at(5 + 2 * 86_400_000), settings), Next::Begin);
        progress.begin(at(9));
        assert_eq!((progress.shards_checked, progress.damaged_ever), (0, 4));
        assert_eq!(progress.pass_ended, Some(at(1000)));
    }

    #[test]
    fn passes_download_the_shards_of_a_bucket_in_turn() {
        let mut progress = ScrubProgress::default();
        for expected in [[0, 1], [2, 3], [0, 1]] {
            progress.begin(at(5));
            let downloads = (0..4).filter(|chunk| {
                progress = parse(progress.render(DISK).as_bytes(), DISK).expect("valid");
                let is_due =
                    progress.may_download(ShardKey { chunk: ChunkIndex(*chunk), ..key() }, 2);
                progress.downloaded += u64::from(is_due);
                is_due
            });
            assert_eq!(downloads.collect::<Vec<_>>(), expected);
            progress.end(at(6));
        }
    }

    #[test]
    fn the_cursor_is_restored_and_a_damaged_file_starts_over() {
        let dir = tempfile::tempdir().expect("tempdir");
        let file = dir.path().join("scrub.json");
        let mut progress = ScrubProgress::load(&file, DISK);
        assert_eq!(progress, ScrubProgress::default());
        progress.begin(at(5));
        progress.checked(key(), 100);
        progress.save(&file, DISK).expect("saved");
        assert_eq!(ScrubProgress::load(&file, DISK), progress);
        assert_eq!(ScrubProgress::load(&file, DiskId([1; 16])), ScrubProgress::default());
        let text = std::fs::read_to_string(&file).expect("read");
        for cut in 0..text.len() - 2 {
            std::fs::write(&file, &text[..cut]).expect("written");
            assert_eq!(ScrubProgress::load(&file, DISK), ScrubProgress::default(), "cut at {cut}");
        }
    }

    #[test]
    fn the_file_has_the_documented_format() {
        let text = r#"{
  "after": {
    "chunk": 4294967295,
    "evidence_id": "11111111-1111-1111-1111-111111111111",
    "placement_group": 7,
    "salt": "22222222222222222222222222222222",
    "slot": 3
  },
  "bytes_checked": 100,
  "damaged": 0,
  "damaged_ever": 0,
  "disk_id": "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a",
  "format": "custos-scrub",
  "in_pass": true,
  "pass_ended_ms": null,
  "pass_started_ms": 5,
  "shards_checked": 1,
  "unrecorded_ever": 0,
  "version": 1
}
"#;
        let progress = parse(text.as_bytes(), DISK).expect("parsed");
        assert_eq!(progress.after, Some(key()));
        assert_eq!(progress.render(DISK), text);
    }
}
