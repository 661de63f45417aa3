//! The special cases of `docs/reference/statistics.md`. `tests/tests/evidence/statistics.rs` checks the formulas.

use custos_core::{records::*, statistics::*, *};
use custos_ledger::{Command, ViewRequest};
use custos_search::Commit;

use crate::world::{World, actor, developer, minute, video};

const MARCH: &str = "2026-03";

fn filter(period: &str, selectors: &[(Dimension, &str)]) -> StatisticsFilter {
    let period = RecordsPolicy::standard()
        .supervision
        .calendar()
        .parse(period, minute(0))
        .expect("a period");
    let selector = |(dimension, values): &(_, &str)| Selector {
        dimension: *dimension,
        values: values.split('|').map(Into::into).collect(),
    };
    StatisticsFilter { period, selectors: selectors.iter().map(selector).collect() }
}

fn custodian() -> Actor {
    actor("city", Role::Custodian)
}

fn by(officer: &str, start_minute: i64) -> Descriptor {
    Descriptor { officers: vec![officer.to_owned()], ..video(start_minute) }
}

impl World {
    /// Returns the figures. They are the same before and after a commit and after a rebuild, and each
    /// count of each row equals its list.
    fn figures(
        &mut self,
        reader: &Actor,
        filter: StatisticsFilter,
        group_by: Option<Dimension>,
    ) -> Statistics {
        let query = GetStatistics { filter, group_by };
        let found = self.index.statistics(reader, &query).expect("counted");
        self.update(Commit::Now);
        assert_eq!(self.index.statistics(reader, &query).expect("counted"), found);
        let rebuilt = tempfile::tempdir().expect("a directory");
        let rebuilt =
            custos_search::SearchIndex::new(rebuilt.path().join("index"), self.state.clone());
        while !rebuilt.update(Commit::WhenFull).expect("updated") {}
        assert_eq!(rebuilt.statistics(reader, &query).expect("counted"), found);
        let calendar = RecordsPolicy::standard().supervision.calendar();
        let rows = found.rows.iter().zip(group_by.into_iter().cycle());
        let rows = rows
            .map(|(row, by)| (query.filter.of_row(by, &row.key, calendar), row.counts, Some(by)));
        for (filter, counts, by) in rows.chain([(query.filter.clone(), found.total, None)]) {
            for figure in Figure::COUNTS
                .iter()
                .filter(|it| by.is_none_or(|by| by.applies_to(it.population())))
            {
                let (mut list, mut sum) = (
                    ListCounted { filter: filter.clone(), figure: *figure, after: None, limit: 2 },
                    0,
                );
                loop {
                    let page = self.index.counted(reader, &list).expect("listed");
                    sum += page.records.iter().map(|it| it.amount).sum::<u64>();
                    list.after = page.next;
                    if list.after.is_none() {
                        break;
                    }
                }
                assert_eq!(sum, counts[*figure], "{figure} of {filter:?}");
            }
        }
        found
    }

    fn total(&mut self, period: &str, selectors: &[(Dimension, &str)]) -> Counts {
        self.figures(&custodian(), filter(period, selectors), None).total
    }

    /// Returns the groups that have a count: `a=1 b=2`.
    fn rows(&mut self, filter: StatisticsFilter, by: Dimension, figure: Figure) -> String {
        let rows = self
            .figures(&custodian(), filter, Some(by))
            .rows
            .into_iter()
            .filter(|it| it.counts[figure] > 0);
        rows.map(|it| format!("{}={}", it.key, it.counts[figure])).collect::<Vec<_>>().join(" ")
    }

    fn upload(&mut self, station: &str, descriptor: Descriptor) -> EvidenceId {
        self.put_with(&actor(station, Role::Station), descriptor, |_| {}).expect("sealed")
    }

    fn officer(&mut self, name: &str, unit: &str) -> Actor {
        self.person(name, Role::Officer, unit, Classification::Ordinary)
    }

    fn issue(&mut self, id: &str, holder: Option<&str>) {
        let (id, org_unit, issued_to) = (id.into(), "traffic".into(), holder.map(Into::into));
        self.must(UpdateRecorder {
            recorder: Recorder {
                id,
                model: None,
                org_unit,
                signing_key: None,
                issued_to,
                active: true,
            },
        });
    }

    fn pass_days(&mut self, days: u32) {
        self.now = self.now.plus_days(days);
        self.submit(&Actor::system(), Command::AdvanceClock).expect("advanced");
        let auditor = self.person("auditor", Role::Auditor, "city", Classification::StateSecret);
        for person in [auditor, developer()] {
            self.execute(&person, ConfirmClock { reason: "test".into() }).expect("confirmed");
        }
    }

    pub(crate) fn change_policy(&mut self, change: impl FnOnce(&mut RecordsPolicy)) {
        let mut policy = RecordsPolicy::standard();
        change(&mut policy);
        let command = Command::Records {
            command: Box::new(UpdatePolicy { policy }.into()),
            expected_revision: Some(1),
        };
        self.submit(&developer(), command).expect("set");
    }

    fn find_fault(&mut self, evidence: EvidenceId) {
        let view = ViewRequest {
            evidence_id: evidence,
            start: 0,
            end: None,
            purpose: None,
            scope: GrantScope::View,
            grant: None,
        };
        self.submit(&developer(), Command::RecordView(view)).expect("viewed");
        let (tags, text) = (vec![ReviewTag::Misconduct], Some("rude".into()));
        self.must(CreateReview {
            evidence,
            tags,
            text,
            position_ms: None,
            responsible: None,
            due: None,
        });
    }
}

#[test]
fn r15_r8_faults_of_recordings_are_counted_until_the_missing_segment_arrives() {
    let mut world = World::new();
    let segment = |number: u64, start| Descriptor {
        recording: Some("R".into()),
        sequence: Some(number),
        notice_at_ms: None,
        ..video(start)
    };
    for (number, start) in [(1, -60), (4, -45), (5, -30)] {
        world.upload("traffic", segment(number, start));
    }
    let figures =
        [Figure::AudioVisual, Figure::MissingSegments, Figure::Gaps, Figure::MissingNotices];
    let counts = world.total(MARCH, &[]);
    assert_eq!(figures.map(|it| counts[it]), [3, 2, 2, 1]);
    assert_eq!(
        [Figure::UploadRate, Figure::Hours].map(|it| counts.value(it)),
        [Some(0.6), Some(0.25)]
    );
    world.upload("traffic", Descriptor { notice_at_ms: Some(0), ..segment(2, -55) });
    world.upload("traffic", segment(3, -50));
    let counts = world.total(MARCH, &[]);
    assert_eq!(figures.map(|it| counts[it]), [5, 0, 1, 0]);
    world.upload("traffic", segment(u64::MAX, -25));
    assert_eq!(world.total(MARCH, &[])[Figure::MissingSegments], 100);
}

#[test]
fn r15_a_period_without_data_has_counts_of_zero_and_no_rates() {
    let mut world = World::new();
    world.issue("BWC", None);
    world.upload("traffic", video(-10));
    for period in ["2026-02", "2026-04"] {
        let found = world.figures(&custodian(), filter(period, &[]), Some(Dimension::OrgUnit));
        assert_eq!(
            (found.total, found.total.score(&found.weights), found.rows),
            (Counts::default(), None, Vec::new())
        );
        assert!(Figure::RATES.iter().all(|it| found.total.value(*it).is_none()));
    }
    world.pass_days(40);
    assert_eq!(world.total("2026-04", &[]).value(Figure::RecorderUse), Some(0.0));
}

#[test]
fn r15_merged_units_and_officers_who_move_leave_their_records_where_they_were() {
    let mut world = World::new();
    world.officer("li", "market");
    world.upload("market", by("li", -20));
    world.officer("li", "traffic");
    let org_unit = OrgUnit {
        id: "market".into(),
        title: "merged".into(),
        parent: Some("city".into()),
        active: false,
    };
    world.must(UpdateOrgUnit { org_unit });
    for start in [-15, -10] {
        world.upload("traffic", by("li", start));
    }
    assert_eq!(
        world.rows(filter(MARCH, &[]), Dimension::OrgUnit, Figure::Items),
        "city=3 market=1 traffic=2"
    );
    let both = filter(MARCH, &[(Dimension::OrgUnit, "market|traffic")]);
    assert_eq!(world.rows(both.clone(), Dimension::OrgUnit, Figure::Items), "market=1 traffic=2");
    assert_eq!(world.rows(both, Dimension::Officer, Figure::Items), "li=3");
    assert_eq!(
        world.rows(
            filter(MARCH, &[(Dimension::OrgUnit, "market")]),
            Dimension::Officer,
            Figure::Items
        ),
        "li=1"
    );
}

#[test]
fn r17_a_recorder_in_three_hands_counts_for_its_holder_at_each_capture() {
    let mut world = World::new();
    for (holder, start) in [("a", 0), ("b", 20), ("c", 40)] {
        world.now = minute(start);
        world.officer(holder, "traffic");
        world.issue("BWC", Some(holder));
    }
    world.issue("spare", None);
    world.now = minute(55);
    let with_recorder = |descriptor| Descriptor { recorder: Some("BWC".into()), ..descriptor };
    for start in [-10, 5, 10, 25] {
        world.upload("traffic", with_recorder(video(start)));
    }
    // A correction adds an officer, and removes none.
    let evidence = world.upload("traffic", with_recorder(by("a", 45)));
    world.must(UpdateEvidence {
        evidence,
        descriptor: with_recorder(by("b", 45)),
        reason: "not me".into(),
    });
    world.pass_days(40);
    world.issue("BWC", Some("a"));
    assert_eq!(world.rows(filter(MARCH, &[]), Dimension::Officer, Figure::Items), "=1 a=3 b=2");
    assert_eq!(world.rows(filter(MARCH, &[]), Dimension::Officer, Figure::Recorders), "=1 c=1");
    assert_eq!(
        world.rows(filter(MARCH, &[]), Dimension::Recorder, Figure::SilentRecorders),
        "spare=1"
    );
}

#[test]
fn r3_r15_no_clock_of_a_device_moves_evidence_to_another_period() {
    let mut world = World::new();
    // 23:59 and 00:01 in China.
    for now in [239, 241] {
        world.now = minute(now);
        world.upload("traffic", video(-20_000_000));
    }
    world.upload("traffic", video(20_000_000));
    world.upload("traffic", Descriptor::of_kind(EvidenceKind::Video));
    // Neither does a leader whose clock is years ahead and unconfirmed.
    world.now = world.now.plus_days(3000);
    world.upload("traffic", video(235));
    let ever = || StatisticsFilter::ever([]);
    assert_eq!(world.rows(ever(), Dimension::Day, Figure::Items), "2026-03-01=1 2026-03-02=4");
    assert_eq!(world.rows(ever(), Dimension::Month, Figure::LateUploads), "2026-03=3");
}

#[test]
fn r19_r15_figures_follow_clearance_agency_and_destruction() {
    let mut world = World::new();
    let (li, plain) = (
        world.officer("li", "traffic"),
        world.person("wu", Role::Reviewer, "city", Classification::Ordinary),
    );
    world.officer("ma", "traffic");
    world.case("C", "traffic", "a case", &["li"]);
    let first = world.upload("traffic", by("li", -30));
    world.upload("traffic", Descriptor { case: Some("C".into()), ..by("ma", -20) });
    world.upload("port", video(-10));
    world.find_fault(first);
    let counts = |world: &mut World, reader: &Actor| {
        let total = world.figures(reader, filter(MARCH, &[]), Some(Dimension::Officer)).total;
        [Figure::Items, Figure::FailedReviews, Figure::Cases, Figure::Findings].map(|it| total[it])
    };
    assert_eq!([&plain, &li].map(|it| counts(&mut world, it)), [[2, 1, 1, 1], [1, 1, 1, 1]]);
    world.classify_case("C", Classification::Privacy);
    assert_eq!(counts(&mut world, &plain), [1, 1, 0, 1]);
    world.must(ClassifyEvidence {
        evidence: first,
        classification: Classification::Privacy,
        reason: "test".into(),
    });
    assert_eq!(
        [&plain, &custodian()].map(|it| counts(&mut world, it)),
        [[0, 0, 0, 1], [2, 1, 1, 1]]
    );
    world.destroy(first);
    assert_eq!(
        [&plain, &custodian()].map(|it| counts(&mut world, it)),
        [[0, 0, 0, 1], [1, 0, 1, 1]]
    );

    let administrator =
        world.person("root", Role::Administrator, "city", Classification::StateSecret);
    for (reader, selector, expected) in [
        (&li, (Dimension::Officer, "ma"), "own statistics"),
        (&administrator, (Dimension::Officer, "ma"), "may not read statistics"),
        (&plain, (Dimension::OrgUnit, "port"), "in unit port"),
        (&plain, (Dimension::OrgUnit, "trafic"), "there is no org-unit"),
        (&plain, (Dimension::Stage, "trial"), "is not one of"),
    ] {
        let query = GetStatistics { filter: filter(MARCH, &[selector]), group_by: None };
        let error = world.index.statistics(reader, &query).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn r17_r29_a_new_policy_changes_neither_earlier_uploads_nor_archived_files_nor_earlier_weights() {
    let mut world = World::new();
    for name in ["a", "b"] {
        world.officer(name, "traffic");
    }
    for case in ["archived", "closed", "new"] {
        world.case(case, "traffic", "a case", &["a", "b"]);
    }
    for case in ["archived", "closed"] {
        world.must(CloseCase { case: case.into(), reason: "test".into() });
    }
    world.must(ArchiveCase { case: "archived".into(), override_reason: Some("test".into()) });
    world.upload("traffic", video(-600));
    let incomplete = |world: &mut World| {
        world.rows(filter(MARCH, &[]), Dimension::CaseState, Figure::IncompleteCases)
    };
    assert_eq!(incomplete(&mut world), "archived=1 closed=1");
    assert_eq!(world.total(MARCH, &[]).value(Figure::ArchiveRate), Some(1.0));

    world.pass_days(35);
    world.change_policy(|it| {
        it.late_after_hours = 1;
        it.supervision.assessment_weights.truncate(1);
        let only_archiving = |case_type: &CaseType| CaseTypePolicy {
            case_type: *case_type,
            stages: vec![Stage::Archiving],
            audio_visual: Vec::new(),
            retention_days: 0,
        };
        it.case_types = CaseType::ALL.iter().map(only_archiving).collect();
    });
    world.upload("traffic", video(35 * 1440 - 600));
    assert_eq!(incomplete(&mut world), "archived=1");
    assert_eq!(world.rows(filter("2026", &[]), Dimension::Month, Figure::LateUploads), "2026-04=1");
    assert_eq!(world.total(MARCH, &[]).value(Figure::ArchiveRate), Some(0.5));
    let weights =
        [MARCH, "2026"].map(|it| world.figures(&custodian(), filter(it, &[]), None).weights.len());
    assert_eq!(weights, [8, 1]);
}

#[test]
fn r17_i8_an_officer_neither_fills_a_gap_nor_blames_a_colleague_nor_hides_a_video() {
    let mut world = World::new();
    let [li, ma] = ["li", "ma"].map(|name| world.officer(name, "traffic"));
    let segment = |number, start| Descriptor {
        recording: Some("R".into()),
        sequence: Some(number),
        ..by("li", start)
    };
    world.upload("traffic", segment(1, -30));
    world.upload("traffic", segment(3, -20));
    world.upload("traffic", Descriptor { kind: EvidenceKind::Electronic, ..segment(2, -25) });
    for (uploader, descriptor) in
        [(&li, segment(2, -25)), (&ma, segment(9000, -15)), (&ma, by("li", -9000))]
    {
        world.put_with(uploader, descriptor, |_| {}).expect("sealed");
    }
    let disguised = Descriptor { kind: EvidenceKind::Document, ..by("9999", -9000) };
    let media = media::FileProperties {
        video_codec: Some("h264".into()),
        ..media::FileProperties::of_format(media::Format::Mp4)
    };
    world.put_with(&ma, disguised, |parts| parts.media = Some(Box::new(media))).expect("sealed");
    assert_eq!(world.rows(filter(MARCH, &[]), Dimension::Officer, Figure::MissingSegments), "li=1");
    assert_eq!(world.rows(filter(MARCH, &[]), Dimension::Officer, Figure::LateUploads), "ma=2");
    let (org_unit, since) = ("traffic".into(), minute(-1));
    world.now = minute(1);
    world.must(CreateSample {
        org_unit,
        since,
        until: None,
        per: SampleGroup::All,
        percent: Some(100),
        count: None,
    });
    let report = world.read(&custodian(), SampleName { sample: "S1".into() }).expect("drawn");
    assert_eq!(report.items.len(), 6);
}

#[test]
fn r5_r17_a_case_is_counted_anew_when_its_evidence_its_gaps_or_the_policy_change() {
    let mut world = World::new();
    let incomplete = |world: &mut World| world.total(MARCH, &[])[Figure::IncompleteCases];
    let reason = || "test".to_owned();
    let assign = |world: &mut World, evidence, case: &str| {
        let (case, stage) = (case.into(), Stage::Initiation);
        world.must(AssignEvidence { evidence, case, stage, reason: Some(reason()) });
    };
    let segment = |number, start| Descriptor {
        recording: Some("R".into()),
        sequence: Some(number),
        ..video(start)
    };
    world.officer("a", "traffic");
    world.officer("b", "traffic");
    for case in ["A", "B"] {
        world.case(case, "traffic", "Stall", &["a", "b"]);
    }
    world.must(ChangeCaseStage { case: "A".into(), stage: Stage::Investigation, reason: None });
    let first = world.upload("traffic", segment(1, -60));
    assign(&mut world, first, "A");
    assert_eq!(incomplete(&mut world), 1, "it lacks a document");
    world.change_policy(|it| it.case_files.documents.clear());
    assert_eq!(incomplete(&mut world), 0);
    for (case, expected) in [("B", 1), ("A", 0)] {
        assign(&mut world, first, case);
        assert_eq!(incomplete(&mut world), expected, "its only item is in {case}");
    }
    let outside = world.upload("traffic", segment(3, -50));
    assert_eq!(incomplete(&mut world), 1, "a gap follows its segment");
    world.must(CreateFinding {
        evidence: Some(outside),
        case: None,
        rule: Rule::R5,
        text: reason(),
        position_ms: None,
        responsible: Some("city".into()),
        due: None,
    });
    world.must(CloseFinding { finding: "F1".into(), reason: reason() });
    assert_eq!(incomplete(&mut world), 0, "the gap is explained");
}

#[test]
fn r16_r19_a_counted_finding_follows_its_deadline_and_the_later_case_of_its_evidence() {
    let mut world = World::new();
    let plain = world.person("wu", Role::Reviewer, "city", Classification::Ordinary);
    let counts = |world: &mut World| {
        let total = world.figures(&plain, filter(MARCH, &[]), Some(Dimension::OrgUnit)).total;
        [Figure::Findings, Figure::OverdueFindings].map(|it| total[it])
    };
    world.officer("li", "traffic");
    world.case("C", "traffic", "a case", &["li"]);
    let items = [-30, -20].map(|start| world.upload("traffic", by("li", start)));
    for evidence in items {
        world.find_fault(evidence);
    }
    assert_eq!(counts(&mut world), [2, 0]);
    world.must(CloseFinding { finding: "F1".into(), reason: "test".into() });
    let (case, stage) = ("C".into(), Stage::Initiation);
    world.must(AssignEvidence { evidence: items[1], case, stage, reason: Some("test".into()) });
    world.pass_days(100);
    assert_eq!(counts(&mut world), [2, 1]);
    world.classify_case("C", Classification::StateSecret);
    assert_eq!(counts(&mut world), [1, 0]);
}
