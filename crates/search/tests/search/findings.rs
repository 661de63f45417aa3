use std::collections::BTreeSet;

use custos_core::{
    continuity::FindingKind::{self, *},
    media::{Area, FileProperties, Format},
    records::*,
    search::{Search, SearchFilter},
    *,
};
use custos_search::Commit;

use crate::world::{World, actor, developer, video};

fn findings(world: &World, reader: &Actor) -> BTreeSet<(EvidenceId, FindingKind)> {
    let filter = SearchFilter { findings: FindingKind::all_general(), ..Default::default() };
    let results = world.search(reader, Search { filter, limit: 2, ..Default::default() });
    assert!(results.iter().all(|it| !it.findings.is_empty()));
    results.iter().flat_map(|it| &it.findings).map(|it| (it.evidence, it.kind.general())).collect()
}

fn segment(recording: &str, number: u64, start_minute: i64) -> Descriptor {
    Descriptor { recording: Some(recording.into()), sequence: Some(number), ..video(start_minute) }
}

fn at(officer: &str, location: &str, base: Descriptor) -> Descriptor {
    Descriptor { officers: vec![officer.into()], location: Some(location.into()), ..base }
}

fn named(file_name: &str, base: Descriptor) -> Descriptor {
    Descriptor { file_name: Some(file_name.into()), ..base }
}

fn copy(world: &mut World, case: &str, base: Descriptor) -> EvidenceId {
    world
        .put_with(&developer(), Descriptor { case: Some(case.into()), ..base }, |it| {
            it.blake3 = Blake3Hash([7; 32])
        })
        .expect("sealed")
}

/// Seals a file that agrees with its descriptor, except for `change`.
fn file(
    world: &mut World,
    base: Descriptor,
    change: impl FnOnce(&mut FileProperties),
) -> EvidenceId {
    let mut media = FileProperties {
        captured_at: base.captured_at,
        duration_ms: Some(299_500),
        video_codec: Some("h264".into()),
        ..FileProperties::of_format(Format::Mp4)
    };
    change(&mut media);
    let descriptor = if base.file_name.is_some() { base } else { named("a.MP4", base) };
    world.put_with(&developer(), descriptor, |it| it.media = Some(Box::new(media))).expect("sealed")
}

fn north(meters: i32) -> impl FnOnce(&mut FileProperties) {
    move |it| {
        it.area =
            Some(Area { south_e7: meters * 90, north_e7: meters * 90, west_e7: 1, east_e7: 1 })
    }
}

#[test]
fn r3_r5_r8_r32_planted_faults_are_all_found_and_clean_data_have_none() {
    let w = &mut World::new();
    // Each officer has two recorders, and moves on without a pause. Segments arrive in any order.
    let mut clean = Vec::new();
    for (officer, number) in (0..4).flat_map(|officer| (0..12).map(move |number| (officer, number)))
    {
        for (recorder, suffix) in ["", " Market"].into_iter().enumerate() {
            let base = segment(
                &format!("{officer}/{recorder}/{}", number / 4),
                number % 4,
                number as i64 * 5 - 600,
            );
            clean.push(at(&officer.to_string(), &format!("Gate {}{suffix}", number / 4), base));
        }
    }
    w.random.shuffle(&mut clean);
    for (count, descriptor) in clean.into_iter().enumerate() {
        file(w, descriptor, |_| {});
        w.update(if count % 40 == 0 { Commit::Now } else { Commit::WhenFull });
    }
    let copies = [(); 2].map(|()| copy(w, "A", video(-9)));
    copy(w, "B", Descriptor::of_kind(EvidenceKind::Document));
    let near = [("shop", 0), ("street", 300)]
        .map(|(name, meters)| file(w, at("gps", name, video(-9)), north(meters)));
    file(w, video(-9), |it| it.captured_at = video(-9).captured_until);
    for recording in ["gap", "overlap", "missing"] {
        w.put(segment(recording, 1, -60));
    }
    for location in ["South Gate Market", "Market, South Gate"] {
        w.put(at("8", location, video(-9)));
    }
    for location in ["南门市场", "南门农贸市场", "市场南门"] {
        w.put(at("7", location, video(-9)));
    }
    // Formats that are not parsed.
    w.put(named("a.dav", video(-9)));
    w.put(named("a.jpg", Descriptor::of_kind(EvidenceKind::Photo)));
    // This one lasts past midnight.
    let here = w.put(at("9", "南门", video(-722)));
    w.update(Commit::Now);
    assert_eq!(findings(w, &developer()), BTreeSet::new());

    let mut planted = BTreeSet::from([
        (w.put(segment("gap", 2, -50)), Gap),
        (w.put(segment("overlap", 2, -57)), Overlap),
        (w.put(segment("missing", 3, -50)), MissingNumber),
        (w.put(segment("late", 1, -2000)), LateUpload),
        (w.put(video(-2000)), LateUpload),
        (w.put(Descriptor { notice_at_ms: None, ..segment("silent", 1, -9) }), NoNotice),
        (w.put(Descriptor { notice_at_ms: None, ..video(-9) }), NoNotice),
        (copy(w, "B", video(-9)), EqualContent),
        (copy(w, "B", Descriptor::of_kind(EvidenceKind::Electronic)), EqualContent),
        (w.put(at("9", "北门", video(-720))), TwoPlaces),
        (
            file(w, Descriptor { captured_at: None, captured_until: None, ..video(-9) }, |it| {
                it.captured_at = video(-2000).captured_at
            }),
            LateUpload,
        ),
        (here, TwoPlaces),
        (file(w, video(-9), |it| it.incomplete = true), DamagedMedia),
        (file(w, Descriptor { captured_until: None, ..segment("gap", 3, -30) }, |_| {}), Gap),
        (file(w, at("gps", "shop", video(-9)), north(5000)), TwoPlaces),
        (w.put(Descriptor { media_type: Some("video/mp4".into()), ..video(-9) }), MediaMismatch),
        (file(w, video(-9), |it| it.container = Format::Avi), MediaMismatch),
        (file(w, named("a.pdf", video(-9)), |_| {}), MediaMismatch),
        (
            file(w, Descriptor { media_type: Some("image/jpeg".into()), ..video(-9) }, |_| {}),
            MediaMismatch,
        ),
        (w.put(named("a.jpg", video(-9))), MediaMismatch),
        (file(w, video(-9), |it| it.video_codec = None), MediaMismatch),
        (file(w, video(-9), |it| it.duration_ms = Some(200_000)), MediaMismatch),
        (file(w, video(-9), |it| it.captured_at = video(-99).captured_at), MediaMismatch),
    ]);
    planted.extend([copies.map(|it| (it, EqualContent)), near.map(|it| (it, TwoPlaces))].concat());
    for commit in [Commit::WhenFull, Commit::Now] {
        w.update(commit);
        assert_eq!(findings(w, &developer()), planted);
        assert_eq!(
            w.index.status().findings.iter().map(|it| it.1).sum::<u64>(),
            planted.len() as u64
        );
    }
}

#[test]
fn r19_a_finding_does_not_reveal_other_evidence_and_ends_with_its_cause() {
    let w = &mut World::new();
    let reader = w.person("r", Role::Reviewer, "city", Classification::Ordinary);
    let open = copy(w, "A", at("1", "market", video(-9)));
    let secret = copy(
        w,
        "B",
        Descriptor {
            classification: Some(Classification::Privacy),
            ..at("1", "embassy", video(-9))
        },
    );
    assert_eq!((findings(w, &developer()).len(), findings(w, &reader).len()), (4, 0));
    assert_eq!(w.search(&reader, Search::default())[0].findings, []);
    w.update(Commit::Now);
    let descriptor = Descriptor { case: Some("A".into()), ..at("2", "market", video(-9)) };
    w.must(UpdateEvidence { evidence: open, descriptor, reason: "wrong officer".into() });
    assert_eq!(findings(w, &developer()), [(open, EqualContent), (secret, EqualContent)].into());
    w.destroy(secret);
    assert_eq!(findings(w, &developer()), BTreeSet::new());
}

#[test]
fn r32_one_copy_in_another_case_is_found_among_many_in_one_case() {
    for commit in [Commit::WhenFull, Commit::Now] {
        let w = &mut World::new();
        let mut all = [(); 70].map(|()| copy(w, "A", video(-9))).to_vec();
        w.update(commit);
        all.push(copy(w, "A", video(-9)));
        assert!(findings(w, &developer()).is_empty());
        for case in ["B", "A", "A"] {
            all.push(copy(w, case, video(-9)));
            assert_eq!(
                findings(w, &developer()),
                all.iter().map(|it| (*it, EqualContent)).collect()
            );
            w.update(commit);
        }
    }
}

#[test]
fn r19_r32_hidden_copies_do_not_displace_readable_ones() {
    let w = &mut World::new();
    let reader = w.person("r", Role::Reviewer, "city", Classification::Ordinary);
    let originals = [(); 40].map(|()| copy(w, "A", video(-9)));
    for _ in 0..100 {
        copy(w, "B", Descriptor { classification: Some(Classification::Privacy), ..video(-9) });
    }
    w.update(Commit::Now);
    let all = originals.into_iter().chain([copy(w, "C", video(-9))]);
    assert_eq!(findings(w, &reader), all.map(|it| (it, EqualContent)).collect());
}

#[test]
fn r5_r32_neither_another_agency_nor_another_kind_hides_a_finding() {
    let w = &mut World::new();
    let [_, after_gap, _] = [("traffic", 1, -60), ("market", 3, -50), ("port", 2, -55)].map(
        |(station, number, start)| {
            w.put_with(&actor(station, Role::Station), segment("R", number, start), |_| {})
                .expect("sealed")
        },
    );
    let original = copy(w, "A", video(-9));
    let renamed =
        Descriptor { case: Some("B".into()), ..Descriptor::of_kind(EvidenceKind::Document) };
    let media = Some(Box::new(FileProperties::of_format(Format::Mp4)));
    let renamed = w
        .put_with(&developer(), renamed, |it| (it.blake3, it.media) = (Blake3Hash([7; 32]), media))
        .expect("sealed");
    assert_eq!(
        findings(w, &developer()),
        [(after_gap, MissingNumber), (original, EqualContent), (renamed, EqualContent)].into()
    );
}
