use std::path::{Path, PathBuf};

use custos_core::DiskId;
use custos_fsutil::{Readers, read_small, write_atomically};
use serde_json::{Value, json};

use super::{Unreadable, VERSION, parse_versioned};
use crate::StartError;
use crate::disk::Mount;

const FORMAT: &str = "custos-node-disks";

/// Why a disk belongs to the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// It is configured.
    Configured,
    /// It was added at runtime.
    Added,
}

impl Origin {
    fn name(self) -> &'static str {
        match self {
            Self::Configured => "configured",
            Self::Added => "added",
        }
    }
}

/// The last disk at a location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Location {
    /// A directory or `s3://bucket/prefix`.
    pub(crate) location: String,
    pub(crate) disk_id: DiskId,
    pub(crate) origin: Origin,
    /// How a directory was mounted.
    pub(crate) mount: Mount,
}

impl Location {
    fn is_bucket(&self) -> bool {
        self.location.starts_with("s3://")
    }
}

/// The disks by location. They distinguish swapped, wiped or unmounted disks from new ones.
#[derive(Debug, Clone)]
pub(crate) struct Locations {
    file: PathBuf,
    items: Vec<Location>,
}

impl Locations {
    pub(super) fn load(file: &Path) -> Result<Self, StartError> {
        let found = read_small(file).map_err(StartError::io("read", file))?;
        let items = match found {
            None => Vec::new(),
            Some(text) => parse(&text).map_err(|unreadable| unreadable.at(file))?,
        };
        Ok(Self { file: file.to_owned(), items })
    }

    pub(crate) fn at(&self, location: &str) -> Option<&Location> {
        self.items.iter().find(|item| item.location == location)
    }

    /// The directories that disks of this node have or had.
    pub(crate) fn folders(&self) -> impl Iterator<Item = &Location> {
        self.items.iter().filter(|item| !item.is_bucket())
    }

    pub(crate) fn contains(&self, disk: DiskId) -> bool {
        self.items.iter().any(|item| item.disk_id == disk)
    }

    /// The bucket of a tiered disk.
    pub(crate) fn cold_location(&self, disk: DiskId, location: &str) -> Option<&str> {
        let cold = |item: &&Location| item.disk_id == disk && item.location != location;
        self.buckets().find(cold).map(|item| item.location.as_str())
    }

    /// The buckets that disks of this node have or had.
    pub(crate) fn buckets(&self) -> impl Iterator<Item = &Location> {
        self.items.iter().filter(|item| item.is_bucket())
    }

    /// Disks that were added at runtime.
    pub(crate) fn added(&self) -> impl Iterator<Item = &Location> {
        self.items.iter().filter(|item| item.origin == Origin::Added)
    }

    /// Records the disk at a location. If it comes from another directory, the disk that it
    /// displaces is expected there. Durable on return; blocks the thread.
    pub(crate) fn record(&mut self, location: Location) -> Result<(), StartError> {
        if self.at(&location.location) == Some(&location) {
            return Ok(());
        }
        let displaced = self.at(&location.location).filter(|it| !it.is_bucket());
        if let Some(displaced) = displaced.map(|it| it.disk_id) {
            let folders = self.items.iter_mut().filter(|it| !it.is_bucket());
            folders
                .filter(|it| it.disk_id == location.disk_id)
                .for_each(|it| it.disk_id = displaced);
        }
        self.items.retain(|item| item.location != location.location);
        self.items.push(location);
        self.save()
    }

    /// Forgets a location. Durable on return; blocks the thread.
    pub(crate) fn forget(&mut self, location: &str) -> Result<(), StartError> {
        if self.at(location).is_none() {
            return Ok(());
        }
        self.items.retain(|item| item.location != location);
        self.save()
    }

    fn save(&self) -> Result<(), StartError> {
        write_atomically(&self.file, render(&self.items).as_bytes(), Readers::Everyone)
            .map_err(StartError::io("write", &self.file))
    }
}

fn render(items: &[Location]) -> String {
    let disks: Vec<Value> = items
        .iter()
        .map(|item| {
            let mut disk = json!({
                "disk_id": item.disk_id.to_string(),
                "origin": item.origin.name(),
                "location": item.location,
                "mount_point": item.mount.mount_point,
                "exclusive": item.mount.is_exclusive,
                "mounted": item.mount.is_mounted,
                "depth": item.mount.depth,
            });
            disk.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
            disk
        })
        .collect();
    format!("{:#}\n", json!({ "disks": disks, "format": FORMAT, "version": VERSION }))
}

fn parse(text: &[u8]) -> Result<Vec<Location>, Unreadable> {
    let value = parse_versioned(text, FORMAT)?;
    let disks = value["disks"].as_array().ok_or("it has no list of disks")?;
    let location =
        |item| parse_location(item).ok_or_else(|| format!("invalid disk: {item}").into());
    disks.iter().map(location).collect()
}

fn parse_location(item: &Value) -> Option<Location> {
    let origin = match item["origin"].as_str()? {
        "configured" => Origin::Configured,
        "added" => Origin::Added,
        _ => return None,
    };
    // Release 0.1.0 has recorded only the mount point.
    let was_mount_point = (item["mount_point"] == item["location"]).then_some(true);
    Some(Location {
        location: item["location"].as_str()?.to_owned(),
        disk_id: item["disk_id"].as_str()?.parse().ok()?,
        origin,
        mount: Mount {
            mount_point: item["mount_point"].as_str().map(str::to_owned),
            is_exclusive: item["exclusive"].as_bool().or(was_mount_point),
            is_mounted: item["mounted"].as_bool(),
            depth: item["depth"].as_u64(),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locations_are_recorded_forgotten_and_loaded() {
        let dir = tempfile::tempdir().expect("tempdir");
        let file = dir.path().join("disks.json");
        let mut locations = Locations::load(&file).expect("none yet");
        let location = |text: &str, id, origin| Location {
            mount: Mount { is_exclusive: Some(false), depth: Some(2), ..Mount::default() },
            location: text.to_owned(),
            disk_id: DiskId([id; 16]),
            origin,
        };
        locations.record(location("/a", 1, Origin::Configured)).expect("recorded");
        locations.record(location("/b", 2, Origin::Added)).expect("recorded");
        locations.record(location("/b", 3, Origin::Added)).expect("replaced");
        locations.record(location("s3://c/d", 4, Origin::Added)).expect("recorded");
        locations.forget("/nothing").expect("fine");
        let mut read = Locations::load(&file).expect("read");
        assert_eq!(read.items, locations.items);
        assert_eq!(read.at("/b").map(|item| item.disk_id), Some(DiskId([3; 16])));
        assert_eq!(read.added().count(), 2);
        read.forget("/b").expect("forgotten");
        assert!(Locations::load(&file).expect("read").at("/b").is_none());
    }

    #[test]
    fn the_file_has_the_documented_format() {
        let text = "{\n  \"disks\": [\n    {\n      \"disk_id\": \
                    \"5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a\",\n      \"location\": \"/data/0\",\n      \
                    \"origin\": \"configured\"\n    }\n  ],\n  \"format\": \"custos-node-disks\",\n  \
                    \"version\": 1\n}\n";
        let items = parse(text.as_bytes()).expect("parsed");
        assert_eq!(render(&items), text);
        for wrong in ["{}", r#"{"format":"custos-node-disks","version":1,"disks":[{}]}"#] {
            assert!(parse(wrong.as_bytes()).is_err(), "{wrong}");
        }
    }
}
