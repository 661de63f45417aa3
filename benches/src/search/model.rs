//! Generated records and searches, and the results that a scan of all records gives.

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, Role, Stage, Timestamp,
    records::{CaseType, Classification, CreateCase, Person},
    search::{SearchFilter, SortKey, TimeOfDay},
};
use fastrand::Rng;

/// Units below `CITY_UNITS` belong to the agency `city`, the others to `port`.
pub(super) const UNITS: usize = 20;
const CITY_UNITS: usize = 18;
pub(super) const ITEMS_PER_CASE: usize = 10;
const OFFICERS: usize = 2000;
const STATIONS: usize = 100;
const CLIP_MS: i64 = 300_000;
const DAY_MS: i64 = 86_400_000;
/// Captures are spread over 2025.
const FIRST_MS: i64 = 1_735_689_600_000;
const PERIOD_MS: i64 = 365 * DAY_MS;

/// Texts combine one part of each list. No English word is a part of another.
const AREAS: [&str; 12] = [
    "South", "North", "Harbour", "Century", "Lotus", "Willow", "南门", "北门", "人民", "中山",
    "解放", "南京",
];
const STREETS: [&str; 10] =
    ["Gate", "Avenue", "Market", "Bridge", "Square", "市场", "广场", "东路", "大街", "车站"];
const SUBJECTS: [&str; 10] = [
    "vendor",
    "truck",
    "restaurant",
    "tricycle",
    "builder",
    "摊贩",
    "货车",
    "餐馆",
    "工地",
    "门店",
];
const OFFENCES: [&str; 10] = [
    "blocks the pavement",
    "without a licence",
    "dumps waste",
    "noise at night",
    "refuses to leave",
    "占道经营",
    "无证经营",
    "倾倒垃圾",
    "夜间噪声",
    "拒绝离开",
];
const PLACES: usize = AREAS.len() * STREETS.len();
const TEXTS: usize = PLACES + SUBJECTS.len() * OFFENCES.len();

/// Returns a place, or from [`PLACES`] on, a matter.
fn text(number: usize) -> String {
    let (a, b) = match number.checked_sub(PLACES) {
        None => (AREAS[number / 10], STREETS[number % 10]),
        Some(number) => (SUBJECTS[number / 10], OFFENCES[number % 10]),
    };
    [a, if a.is_ascii() || b.is_ascii() { " " } else { "" }, b].concat()
}

pub(super) fn pick<T: Copy>(random: &mut Rng, items: &[T]) -> T {
    items[random.usize(..items.len())]
}

pub(super) fn agency(unit: usize) -> &'static str {
    if unit < CITY_UNITS { "city" } else { "port" }
}

/// One of ten is classified.
fn classification(random: &mut Rng) -> Classification {
    *Classification::ALL.get(random.usize(..30)).unwrap_or(&Classification::Ordinary)
}

#[derive(Clone, Copy)]
pub(super) struct Case {
    unit: usize,
    case_type: CaseType,
    title: usize,
    place: usize,
    officer: usize,
    pub(super) classification: Classification,
    pub(super) is_held: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Item {
    pub(super) id: EvidenceId,
    pub(super) station: Option<usize>,
    pub(super) classification: Classification,
    case: usize,
    sequence: usize,
    start_ms: i64,
    note: usize,
    kind: EvidenceKind,
}

#[derive(Clone, Copy)]
pub(super) struct Reader {
    pub(super) role: Role,
    pub(super) unit: usize,
    pub(super) clearance: Classification,
}

impl Reader {
    pub(super) fn person(self, number: usize) -> Person {
        let Self { role, unit, clearance } = self;
        let certificate_no = (role == Role::Officer).then(|| number.to_string());
        Person {
            id: format!("reader-{number}"),
            title: None,
            role,
            org_unit: unit.to_string(),
            certificate_no,
            clearance,
            active: true,
        }
    }
}

#[derive(Clone)]
pub(super) struct Model {
    pub(super) cases: Vec<Case>,
    pub(super) items: Vec<Item>,
    pub(super) readers: Vec<Reader>,
}

impl Model {
    pub(super) fn generate(r: &mut Rng, records: usize) -> Self {
        let case = |_| Case {
            unit: r.usize(..UNITS),
            case_type: pick(r, CaseType::ALL),
            title: r.usize(PLACES..TEXTS),
            place: r.usize(..PLACES),
            officer: r.usize(..OFFICERS),
            classification: classification(r),
            is_held: r.u32(..100) == 0,
        };
        let cases = (0..records.div_ceil(ITEMS_PER_CASE)).map(case).collect();
        let roles = [Role::Reviewer, Role::Officer, Role::Auxiliary, Role::Administrator];
        let readers = Classification::ALL
            .iter()
            .flat_map(|it| roles.map(|role| Reader { role, unit: 0, clearance: *it }));
        let mut model = Self { cases, items: Vec::new(), readers: readers.collect() };
        model.items = (0..records)
            .map(|it| model.item(r, it / ITEMS_PER_CASE, it % ITEMS_PER_CASE))
            .collect();
        model
    }

    pub(super) fn item(&self, r: &mut Rng, case: usize, sequence: usize) -> Item {
        let start_ms = FIRST_MS
            + PERIOD_MS / self.cases.len() as i64 * case as i64
            + sequence as i64 * CLIP_MS;
        Item {
            id: EvidenceId::from_parts(
                Timestamp::from_millis(start_ms),
                std::array::from_fn(|_| r.u8(..)),
            ),
            station: Some(case % STATIONS),
            classification: classification(r),
            case,
            sequence,
            start_ms,
            note: r.usize(PLACES..TEXTS),
            kind: if r.u32(..10) == 0 { EvidenceKind::Audio } else { EvidenceKind::Video },
        }
    }

    pub(super) fn create_case(&self, number: usize) -> CreateCase {
        let Case { unit, case_type, title, classification, .. } = self.cases[number];
        CreateCase {
            case: number.to_string(),
            case_type,
            org_unit: unit.to_string(),
            title: Some(text(title)),
            location: None,
            officers: Vec::new(),
            parties: Vec::new(),
            custodian: agency(unit).into(),
            classification,
        }
    }

    pub(super) fn descriptor(&self, item: &Item) -> Descriptor {
        let case = self.cases[item.case];
        Descriptor {
            captured_at: Some(Timestamp::from_millis(item.start_ms)),
            captured_until: Some(Timestamp::from_millis(item.start_ms + CLIP_MS)),
            recorder: Some(case.officer.to_string()),
            officers: [case.officer, case.officer ^ 1].map(|it| it.to_string()).into(),
            case: Some(item.case.to_string()),
            stage: Some(Stage::Investigation),
            location: Some(format!("{} {}", text(case.place), item.case % 500)),
            note: Some(text(item.note)),
            file_name: Some(format!("VID_{}.mp4", item.start_ms)),
            recording: Some(format!("R-{}", item.case)),
            sequence: Some(item.sequence as u64),
            notice_at_ms: Some(0),
            classification: Some(item.classification),
            ..Descriptor::of_kind(item.kind)
        }
    }

    /// Returns a random filter, and the name of its type.
    pub(super) fn filter(&self, r: &mut Rng) -> (&'static str, SearchFilter) {
        let number = r.usize(..self.cases.len());
        let (case, mut it) = (self.cases[number], SearchFilter::default());
        let day = Timestamp::from_millis(FIRST_MS + r.i64(0..PERIOD_MS));
        let words = [&AREAS[..], &STREETS, &SUBJECTS, &OFFENCES, &["门", "场", "经营"]].concat();
        let some = |number: usize| Some(number.to_string());
        let name = match r.u32(..12) {
            0 => "no filter",
            1 => {
                it.text = vec![pick(r, &words).into()];
                "word"
            }
            2 => {
                it.text = vec![text(r.usize(..TEXTS))];
                "phrase"
            }
            3 => {
                it.text = vec![text(case.place), pick(r, &words).into()];
                "phrase and word"
            }
            4 => {
                (it.text, it.officer, it.since) =
                    (vec![text(case.place)], some(case.officer), Some(day));
                "phrase, officer, since"
            }
            5 => {
                (it.since, it.until) = (Some(day), Some(day.plus_days(7)));
                "week"
            }
            6 => {
                (it.org_unit, it.case_type) = (some(case.unit), Some(case.case_type));
                "unit and case type"
            }
            7 => {
                (it.case, it.recorder) = (some(number), some(case.officer));
                "case and recorder"
            }
            8 => {
                (it.station, it.kind) =
                    (Some(format!("bench-{}", number % STATIONS)), Some(EvidenceKind::Audio));
                "station and kind"
            }
            9 => {
                it.classification = Some(pick(r, Classification::ALL));
                "classification"
            }
            10 => {
                it.held = Some(r.bool());
                "hold"
            }
            _ => {
                let from_minute = r.u32(..1300);
                it.time_of_day = Some(TimeOfDay {
                    from_minute,
                    until_minute: from_minute + 120,
                    utc_offset_minutes: 0,
                });
                it.location = Some(pick(r, &AREAS).into());
                "place and time of day"
            }
        };
        (name, it)
    }

    /// Returns all results, newest first.
    pub(super) fn scan(&self, reader_number: usize, filter: &SearchFilter) -> Vec<SortKey> {
        let reader = self.readers[reader_number];
        let containing =
            |term: &String| -> Vec<bool> { (0..TEXTS).map(|it| text(it).contains(term)).collect() };
        let (terms, location): (Vec<_>, _) = (
            filter.text.iter().map(containing).collect(),
            filter.location.as_ref().map(containing),
        );
        let [officer, recorder, station, unit, case_id] =
            [&filter.officer, &filter.recorder, &filter.station, &filter.org_unit, &filter.case]
                .map(|it| {
                    it.as_ref().and_then(|it| it.trim_start_matches("bench-").parse::<usize>().ok())
                });
        let matches = |item: &&Item| {
            let case = &self.cases[item.case];
            let is_in_scope = match reader.role {
                Role::Administrator => true,
                Role::Auxiliary => case.unit == reader.unit,
                _ => agency(case.unit) == agency(reader.unit),
            };
            let reads_case = is_in_scope && case.classification <= reader.clearance;
            let classification = item.classification.max(case.classification);
            let minutes = [item.start_ms, item.start_ms + CLIP_MS - 1]
                .map(|ms| (ms % DAY_MS / 60_000) as u32);
            (is_in_scope || (reader.role == Role::Officer && case.officer / 2 == reader_number / 2))
                && classification <= reader.clearance
                && terms
                    .iter()
                    .all(|has| has[case.place] || has[item.note] || (reads_case && has[case.title]))
                && location.as_ref().is_none_or(|has| has[case.place])
                && filter.since.is_none_or(|it| item.start_ms + CLIP_MS > it.as_millis())
                && filter.until.is_none_or(|it| item.start_ms < it.as_millis())
                && filter.time_of_day.is_none_or(|it| {
                    minutes.iter().any(|at| (it.from_minute..it.until_minute).contains(at))
                })
                && officer.is_none_or(|it| it / 2 == case.officer / 2)
                && recorder.is_none_or(|it| it == case.officer)
                && station.is_none_or(|it| Some(it) == item.station)
                && unit.is_none_or(|it| it == case.unit)
                && case_id.is_none_or(|it| it == item.case)
                && filter.case_type.is_none_or(|it| reads_case && it == case.case_type)
                && filter.kind.is_none_or(|it| it == item.kind)
                && filter.classification.is_none_or(|it| it == classification)
                && filter.held.is_none_or(|it| it == (case.is_held && is_in_scope))
        };
        let key = |it: &Item| SortKey {
            captured_at: Timestamp::from_millis(it.start_ms),
            evidence: it.id,
        };
        let mut found: Vec<_> = self.items.iter().filter(matches).map(key).collect();
        found.sort();
        found.reverse();
        found
    }
}
