//! Uploads and views: open, seal, abort and record.

use custos_core::{
    Actor, Blake3Hash, Descriptor, EvidenceKind, PlacementGroupId, Role, Salt, SealedParts,
    Sha256Hash, Stage,
    limits::{EVIDENCE_BYTES_MAX, OPEN_UPLOADS_PER_ACTOR_MAX},
    records::IncompleteDescriptor,
};
use custos_ledger::Command;

use super::{long, scenarios};
use crate::{
    agency::{
        administrator, auditor, auxiliary, descriptor_of, east_officer, harbour_officer, officer,
        playback, reviewer, traffic_officer,
    },
    cluster_world::{
        admit, create, new_placement_group, register_node, retire, with_placement_group,
    },
    world::{
        World, abort, complete, developer, empty_parts, id, numbered, numbered_id, open,
        other_station, parts, seal, station, view,
    },
};

fn with_key(bytes: usize) -> Command {
    let mut command = open(1, complete());
    if let Command::OpenUpload { wrapped_key, .. } = &mut command {
        *wrapped_key = vec![0; bytes];
    }
    command
}

/// Opens upload 9 with the ID of another evidence item.
fn with_id(number: u8) -> Command {
    let mut command = open(9, complete());
    if let Command::OpenUpload { evidence_id, .. } = &mut command {
        *evidence_id = id(number);
    }
    command
}

fn open_in(number: u8, group: u32) -> Command {
    let mut command = open(number, complete());
    if let Command::OpenUpload { placement_group, .. } = &mut command {
        *placement_group = PlacementGroupId(group);
    }
    command
}

fn located(location: &str) -> Command {
    open(1, Descriptor { location: Some(location.to_owned()), ..complete() })
}

fn abort_because(reason: &str) -> Command {
    Command::AbortUpload { evidence_id: id(1), reason: reason.to_owned() }
}

fn view_because(purpose: Option<String>) -> Command {
    let mut command = view(1, 0, 1);
    if let Command::RecordView(request) = &mut command {
        request.purpose = purpose;
    }
    command
}

/// Opens upload 1 without a recorder, a location and a source.
fn incomplete(kind: EvidenceKind) -> Command {
    let whole = descriptor_of("C-1", Stage::Review);
    open(1, Descriptor { kind, recorder: None, location: None, source: None, ..whole })
}

scenarios! {
    fn r10_commands_need_a_cluster(world = World::new()) {
        station: open(1, complete()), seal(1, parts(1)), abort(1), view(1, 0, 0), admit(1),
            retire(1) => InvalidState R10 cluster;
        do assert!(world.kv.is_empty());
    }

    fn r26_i10_an_actor_needs_a_valid_name(world = World::begun()) {
        let nobody = || Actor { name: String::new(), ..station() };
        nobody: open(1, complete()) => FieldRequired R26 actor;
        let two_lines = || Actor { name: "a\nb".to_owned(), ..station() };
        two_lines: open(1, complete()) => InvalidValue R26 actor;
        let long_name = || Actor { name: long(65), ..station() };
        long_name: open(1, complete()), view(1, 0, 0) => FieldTooLong I10 actor;
        // The entry of the rejected view holds the first 64 bytes of the name.
        do assert_eq!(world.last_entry().actor, Some(format!("{} (station)", long(64))));
    }

    fn r26_an_upload_belongs_to_one_actor(world = World::begun()) {
        let namesake = || Actor { role: Role::Developer, ..station() };
        station: open(1, complete()) => done;
        other_station | namesake: open(1, complete()), seal(1, parts(1)), abort(1)
            => NotOwner R26 actor;
        let renewed = || Actor { fingerprint: [0xee; 32], ..station() };
        renewed: seal(1, parts(1)) => done;
        other_station | namesake: open(1, complete()) => NotOwner R26 actor;
        station: open(2, complete()), abort(2) => done;
        other_station: abort(2) => NotOwner R26 actor;
    }

    fn i3_the_descriptor_of_an_upload_cannot_change(world = World::begun()) {
        station: open(1, complete()) => done;
        station: located("elsewhere") => ImmutableField I3 descriptor;
        station: seal(1, parts(1)) => done;
        station: located("elsewhere") => ImmutableField I3 descriptor;
    }

    fn i3_upload_keys_and_evidence_ids_are_never_reused(world = World::begun()) {
        station: open(1, complete()), abort(1) => done;
        station: open(1, complete()) => UploadAborted I3 upload_key;
        station: open(2, complete()), open(3, complete()), seal(3, parts(1)) => done;
        station: with_id(1), with_id(2), with_id(3) => AlreadyExists I3 evidence;
    }

    fn i10_r10_upload_fields_have_limits(world = World::begun()) {
        station: located(&long(257)) => FieldTooLong I10 location;
        station: with_key(257) => FieldTooLong I10 wrapped_key;
        station: with_key(0) => FieldRequired R10 wrapped_key;
        station: with_key(256) => done;
    }

    fn i10_the_open_uploads_of_an_actor_are_limited(world = World::begun()) {
        let photo = |number| numbered(number, Descriptor::of_kind(EvidenceKind::Photo));
        let most = OPEN_UPLOADS_PER_ACTOR_MAX;
        do for number in 0..most {
            world.execute(&station(), photo(number)).expect("opened");
        };
        station: photo(most) => LimitExceeded I10 actor;
        // A repeated command and the upload of another actor do not count.
        station: photo(0) => done;
        other_station: open(0xff, complete()) => done;
        // An aborted or sealed upload frees one place, also when the command is repeated.
        let abort = Command::AbortUpload { evidence_id: numbered_id(5), reason: "x".to_owned() };
        station: abort.clone(), abort.clone(), photo(most) => done;
        station: photo(most + 1) => LimitExceeded I10 actor;
        let seal = Command::Seal { evidence_id: numbered_id(6), parts: parts(1), written: Default::default() };
        station: seal.clone(), seal.clone(), photo(most + 1) => done;
        station: photo(most + 2) => LimitExceeded I10 actor;
    }

    fn i1_an_upload_needs_a_placement_group_of_its_profile(world = with_placement_group()) {
        let small = custos_ledger::NewPlacementGroup {
            profile: custos_core::ErasureProfile::P2_1,
            ..new_placement_group(custos_core::FailureDomain::Host, &[1, 2, 3])
        };
        developer: create(&world, vec![small]) => done;
        station: open_in(1, 0) => done;
        station: open_in(2, 9), open_in(2, 1) => InvalidReference I1 placement_group;
        // An existing upload keeps its placement group.
        station: open_in(1, 9) => done;
    }

    fn i1_uploads_from_before_the_first_node_stay_valid(world = World::begun()) {
        station: open(1, complete()) => done;
        developer: register_node(1) => done;
        station: open(2, complete()) => InvalidReference I1 placement_group;
        station: open(1, complete()) => done;
    }

    fn r23_uploading_needs_a_role_and_scope(agency) {
        do agency.create_case("C-1");
        let of_case = || descriptor_of("C-1", Stage::Investigation);
        playback | reviewer | auditor | administrator: open(1, of_case()), open(1, complete())
            => PermissionDenied R23 role;
        harbour_officer: open(1, of_case()) => OutsideScope R23 case;
        traffic_officer | east_officer: open(1, of_case()) => OutsideScope R23 org_unit;
        officer: open(1, of_case()) => done;
        auxiliary: open(2, of_case()) => done;
        other_station: open(3, of_case()) => done;
    }

    fn r13_r1_an_upload_needs_an_open_case_and_a_stage_of_its_case_type(agency) {
        do agency.create_case("C-1");
        do agency.without_review();
        station: open(1, descriptor_of("C-1", Stage::Review)) => StageNotAllowed R1 stage;
        do agency.archive_case("C-1");
        station: open(1, descriptor_of("C-1", Stage::Investigation)) => CaseArchived R13 case;
    }

    fn r2_r4_each_evidence_kind_has_its_own_required_fields(agency) {
        station: incomplete(EvidenceKind::Video) => done;
        do agency.update_policy(|it| it.incomplete_descriptor = IncompleteDescriptor::Reject);
        // The upload exists, so the new policy does not apply to it.
        station: incomplete(EvidenceKind::Video) => done;
        do agency.execute(&station(), abort(1)).expect("aborted");
        let without = |number, kind| match incomplete(kind) {
            Command::OpenUpload { descriptor, .. } => open(number, descriptor),
            other => other,
        };
        station: without(2, EvidenceKind::Video), without(2, EvidenceKind::Audio)
            => FieldRequired R4 recorder;
        station: without(2, EvidenceKind::Photo) => FieldRequired R4 location;
        station: without(2, EvidenceKind::Electronic) => FieldRequired R4 source;
        station: without(2, EvidenceKind::Document), open(3, complete()) => done;
    }

    fn r5_a_sequence_number_needs_a_recording(world = World::begun()) {
        station: open(1, Descriptor { sequence: Some(3), ..complete() })
            => InvalidValue R5 sequence;
    }

    fn r6_hashes_and_salt_must_match_the_size(world = World::begun()) {
        station: open(1, complete()) => done;
        station: seal(1, SealedParts { blake3: Blake3Hash([1; 32]), ..empty_parts() })
            => InvalidValue R6 blake3;
        station: seal(1, SealedParts { sha256: Sha256Hash([1; 32]), ..empty_parts() })
            => InvalidValue R6 sha256;
        station: seal(1, SealedParts { head_salt: Some(Salt([1; 16])), ..empty_parts() })
            => InvalidValue R6 head_salt;
        station: seal(1, SealedParts { head_salt: None, ..parts(1) }) => FieldRequired R6 head_salt;
        station: seal(1, empty_parts()) => done;
    }

    fn i10_evidence_has_at_most_a_tebibyte(world = World::begun()) {
        station: open(1, complete()) => done;
        station: seal(1, parts(EVIDENCE_BYTES_MAX + 1)) => OutOfRange I10 size;
        station: seal(1, parts(EVIDENCE_BYTES_MAX)) => done;
    }

    fn i3_sealed_evidence_cannot_be_sealed_differently_or_aborted(world = World::begun()) {
        station: open(1, complete()), seal(1, parts(1)) => done;
        station: seal(1, parts(2)), seal(1, SealedParts { missing_shards: 1, ..parts(1) }),
            seal(1, SealedParts { blake3: Blake3Hash([0; 32]), ..parts(1) }),
            seal(1, SealedParts { sha256: Sha256Hash([0; 32]), ..parts(1) }),
            seal(1, SealedParts { head_salt: Some(Salt([0; 16])), ..parts(1) })
            => ImmutableField I3 parts;
        station | other_station | developer: abort(1) => InvalidState I3 evidence;
    }

    fn r6_i3_only_an_open_upload_can_be_sealed_or_aborted(world = World::begun()) {
        station: seal(1, parts(1)), abort(1) => NotFound R6 evidence;
        station: open(1, complete()), abort(1) => done;
        station: seal(1, parts(1)) => UploadAborted I3 evidence;
    }

    fn r26_i10_an_abort_reason_is_one_line_of_at_most_512_bytes(world = World::begun()) {
        station: open(1, complete()) => done;
        station: abort_because(&long(513)) => FieldTooLong I10 reason;
        station: abort_because("two\nlines") => InvalidValue R26 reason;
        station: abort_because(&long(512)) => done;
    }

    fn r6_only_sealed_evidence_can_be_viewed(world = World::begun()) {
        station: open(1, complete()), open(2, complete()), abort(2) => done;
        developer: view(1, 0, 0), view(2, 0, 0), view(3, 0, 0) => NotFound R6 evidence;
    }

    fn r6_r26_i10_a_view_needs_a_valid_range_and_purpose(world = World::begun()) {
        station: open(1, complete()), seal(1, parts(1000)) => done;
        developer: view(1, 0, 1001), view(1, 1001, 1001), view(1, 5, 4),
            view(1, u64::MAX, u64::MAX), view(1, 0, u64::MAX) => OutOfRange R6 range;
        developer: view_because(Some(long(513))) => FieldTooLong I10 purpose;
        developer: view_because(Some("two\nlines".to_owned())) => InvalidValue R26 purpose;
        developer: view(1, 0, 0), view(1, 0, 1000), view(1, 1000, 1000), view_because(None) => done;
    }
}
