//! A fuzz target for each parser of foreign bytes. A target panics if an input breaks a promise.
//!
//! The suite replays `corpus/` and mutates it at random. `cargo xtask fuzz` is guided by coverage.

mod accounts;
mod decoder;
mod files;
mod ledger;
mod media;
mod network;
mod station;
mod stored;
mod tables;
mod tls;

// Parts of programs and tests, which cannot be dependencies.
#[path = "../../../crates/ledger/tests/handlers/authenticator.rs"]
mod authenticator;
#[allow(dead_code)]
#[path = "../../../crates/verify/tests/hostile/mod.rs"]
mod hostile;
#[path = "../../../crates/console/src/range.rs"]
mod range;

use std::{
    fs,
    path::{Path, PathBuf},
};

use data_encoding::{BASE64, HEXLOWER};

/// Most memory that an input may need.
const MEMORY_BYTES_MAX: u64 = 64 << 20;

/// A parser, or several that share an input.
pub struct Target {
    /// Also the name of its corpus.
    pub name: &'static str,
    /// Returns valid inputs.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Returns whether the parser has accepted the input.
    parse: fn(&[u8]) -> bool,
}

macro_rules! targets {
    ($($module:ident::$name:ident, $seeds:expr;)+) => {
        /// All targets.
        pub const TARGETS: &[Target] =
            &[$(Target { name: stringify!($name), seeds: $seeds, parse: $module::$name }),+];
    };
}

targets! {
    network::grpc_body, network::grpc_body_seeds;
    network::request, network::request_seeds;
    network::certificate, network::certificate_seeds;
    network::token, network::token_seeds;
    network::text, network::text_seeds;
    network::witness, network::witness_seeds;
    tls::tls_handshake, tls::tls_handshake_seeds;
    tls::tls_records, tls::tls_records_seeds;
    ledger::command, ledger::command_seeds;
    ledger::query, ledger::query_seeds;
    ledger::response, ledger::response_seeds;
    accounts::passkey, accounts::passkey_seeds;
    files::container, files::container_seeds;
    media::asf, || media::seeds("recorder.asf");
    media::amr, || media::seeds("memo.amr");
    media::dav, || media::seeds("nvr_export.dav");
    media::heif, || media::seeds("photo.heic");
    media::jpeg, || media::seeds("photo.jpg");
    media::mpeg_ps, || media::seeds("nvr_program_stream.mp4");
    media::wav, || media::seeds("interview.wav");
    media::positions, media::positions_seeds;
    media::kind, media::kind_seeds;
    decoder::recovery, decoder::recovery_seeds;
    decoder::pieces, decoder::pieces_seeds;
    decoder::raw_frames, decoder::raw_frames_seeds;
    decoder::orientation, decoder::orientation_seeds;
    decoder::heif_tiles, decoder::heif_tiles_seeds;
    files::policy, files::policy_seeds;
    files::import, files::import_seeds;
    files::archive, files::archive_seeds;
    files::package, hostile::seeds;
    station::camera_names, station::camera_names_seeds;
    station::station_config, station::station_config_seeds;
    station::axis_object, station::axis_object_seeds;
    tables::dispatch_list, tables::dispatch_list_seeds;
    tables::archive_table, tables::archive_table_seeds;
    stored::backup_manifest, stored::backup_manifest_seeds;
    stored::shard, stored::shard_seeds;
}

impl Target {
    /// # Panics
    /// If there is no such target.
    #[must_use]
    pub fn named(name: &str) -> &'static Self {
        TARGETS.iter().find(|it| it.name == name).unwrap_or_else(|| panic!("no target {name}"))
    }

    /// Returns whether the parser accepts the input.
    ///
    /// # Panics
    /// If the input is a finding.
    pub fn run(&self, input: &[u8]) -> bool {
        let mut is_accepted = false;
        let memory = allocation_counter::measure(|| is_accepted = (self.parse)(input));
        assert!(memory.bytes_max < MEMORY_BYTES_MAX, "{memory:?}");
        is_accepted
    }

    /// Returns the inputs that fuzzing has found, and those that have caused a fault.
    #[must_use]
    pub fn corpus(&self) -> Vec<Vec<u8>> {
        let read = |kind| read_text(&format!("tests/fuzz/corpus/{}.{kind}", self.name));
        let text = ["inputs", "findings"].map(|kind| read(kind).unwrap_or_default()).concat();
        text.lines().map(|line| BASE64.decode(line.as_bytes()).expect("base64")).collect()
    }
}

fn path(in_repository: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(in_repository)
}

fn read_text(in_repository: &str) -> Option<String> {
    fs::read_to_string(path(in_repository)).ok()
}

fn read(in_repository: &str) -> Vec<u8> {
    fs::read(path(in_repository)).expect(in_repository)
}

fn hex(text: &str) -> Option<Vec<u8>> {
    HEXLOWER.decode(text.trim().as_bytes()).ok()
}

/// Returns an input whose first byte selects a parser.
fn selecting(parser: usize, bytes: &[u8]) -> Vec<u8> {
    [&[u8::try_from(parser).expect("few parsers")], bytes].concat()
}

/// Splits the result of [`selecting`].
fn select<'a, T>(parsers: &'a [T], input: &'a [u8]) -> (&'a T, &'a [u8]) {
    let (first, rest) = input.split_first().unwrap_or((&0, &[]));
    (&parsers[usize::from(*first) % parsers.len()], rest)
}
