//! What a station agent reads. Footage must never be rejected because of how it is described.

use std::{
    ffi::OsStr,
    fs,
    os::unix::ffi::OsStrExt,
    path::{Component, Path},
};

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use custos_core::{Descriptor, details::DescriptorDetails};
use custos_station::{Config, check, describe_axis_object};

use crate::read;

const FILES_MAX: usize = 8;
const PATH_BYTES_MAX: usize = 512;
const CAMERAS: [&str; 6] = [
    "NOR_A000042_110421_20260301083000_0007.MP4\nNOR_A000042_110421_20260301083500_0009_IMP.MP4",
    "110421@202603010830000007.WAV\nA42_11042120260301083000_0007.MP4\n执法.jpg",
    "2026-03-01/001/dav/08/08.30.00-08.35.00[R][0@0][0].mp4\nDPB30/E_VIDEO/20260301_083000.MOV",
    "GX010042.MP4\nGX030042.MP4\nGX030042.THM\nGOPR0043.MP4\nGP010043.MP4",
    "20260301_083000_EF.mp4\n20260301_083000_E.gps\nDCAM_A42_110421_19700101_000000.mp4",
    "Axon_Body_3_Video_2026-03-01_0830_X6030042.mp4",
];

fn expect_valid(descriptor: &Descriptor, details: &DescriptorDetails) {
    assert_eq!(descriptor.check().and(details.check(descriptor)), Ok(()), "{descriptor:?}");
}

/// Describes a camera with a file for each line of `names`. Returns whether a profile fits one.
fn describe(config: &[u8], names: &[u8]) -> bool {
    let folder = tempfile::tempdir().expect("created");
    let [file, camera] = ["station.toml", "camera"].map(|it| folder.path().join(it));
    fs::write(&file, config).and_then(|()| fs::create_dir(&camera)).expect("written");
    let Ok(config) = Config::load(&file) else { return false };
    let names = names.split(|it| *it == b'\n').filter(|it| (1..PATH_BYTES_MAX).contains(&it.len()));
    let paths = names.take(FILES_MAX).map(|it| Path::new(OsStr::from_bytes(it)));
    for path in paths.filter(|it| it.components().all(|it| matches!(it, Component::Normal(_)))) {
        let path = camera.join(path);
        // The file system rejects the names that no camera can have.
        let _rejected =
            fs::create_dir_all(path.with_file_name("")).and_then(|()| fs::write(path, ""));
    }
    let files = check(&camera, &config, None).expect("readable").files;
    for file in &files {
        expect_valid(&file.plan.descriptor(), &file.plan.details());
    }
    files.iter().any(|it| it.profile.is_some())
}

pub(crate) fn camera_names(input: &[u8]) -> bool {
    describe(b"zone = '-08:00'", input)
}

pub(crate) fn camera_names_seeds() -> Vec<Vec<u8>> {
    CAMERAS.map(Vec::from).into()
}

/// The configuration, with the patterns of its profiles.
pub(crate) fn station_config(input: &[u8]) -> bool {
    describe(input, CAMERAS[0].as_bytes())
}

pub(crate) fn station_config_seeds() -> Vec<Vec<u8>> {
    let example = String::from_utf8(read("deploy/station/station.toml")).expect("text");
    let options = example.split_inclusive('\n').filter(|it| !it.starts_with("# "));
    let axis = "[axis]\nurl = 'https://[::1]:7420'\ncategories = [{ id = '1', name = 'a' }]";
    let profile = "[[profile]]\nname = 'a'\nzone = 'UTC'\nfirst_sequence = 0\n\
                   files = ['*_{recording:7}_{officer}_??{YY}{MM}{DD}{hh}{mm}{ss}_{sequence}*']";
    vec![options.collect::<String>().replace('#', "").into(), axis.into(), profile.into()]
}

/// The lines are the path, the content, and the headers.
pub(crate) fn axis_object(input: &[u8]) -> bool {
    let mut lines = input.split(|it| *it == b'\n');
    let (Some(path), Some(content)) = (lines.next(), lines.next()) else { return false };
    let header = |line: &[u8]| {
        let (name, value) = line.split_at(line.iter().position(|it| *it == b':')?);
        HeaderName::from_bytes(name).ok().zip(HeaderValue::from_bytes(&value[1..]).ok())
    };
    let headers: HeaderMap = lines.filter_map(header).collect();
    let described = describe_axis_object(path, &headers, content);
    described.inspect(|(descriptor, details)| expect_valid(descriptor, details)).is_some()
}

pub(crate) fn axis_object_seeds() -> Vec<Vec<u8>> {
    let seeds = [
        "u_B8A4_20250417T083000Z/1.mp4\n\n<StartTime:1744878600\n<StopTime:1744878900\n\
         <TriggerOnLocation:31.2 121.4 5 1\n>StartTime:1744878610.5\n>StopTime:1744878700\n>UserID:110421",
        "r/bookmark_1\nnoted\n>StartTime:2025-04-17T08:30:00Z\n>EndTimeISO:2025-04-17T16:31:00+08:00\n\
         >CategoryName:%E6%A3%80\n>Tags:a:b;c:d\n>Location:-31.2,-121.4\n<BWCSerialNumber:B8A4",
        "RejectedContent_UnknownTime_1/1.mkv\n\n>RejectedContentOriginalContainer:u_B8A4_19700101T000000Z",
        "r/1.mkv\n\n<StartTime:1\n<StopTime:9\n>StartTime:2\n>StopTime:3",
    ];
    seeds
        .map(|it| it.replace('<', "X-Container-Meta-").replace('>', "X-Object-Meta-").into_bytes())
        .into()
}
