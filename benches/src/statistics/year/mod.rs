//! Generates a year of an agency, with the faults and changes that statistics must cope with.

mod backlog;

use std::{cell::RefCell, path::Path, sync::Arc, time::Instant};

use anyhow::{Context, Result};
use custos_core::{
    Actor, Descriptor, EvidenceId, EvidenceKind, Role, Rule, Stage, Timestamp,
    records::*,
    statistics::{Counts, Figure},
};
use custos_ledger::{Command, Envelope, Outcome, ViewRequest};
use custos_ports::{Clock, Ledger};
use fastrand::Rng;
use futures::{StreamExt, TryStreamExt, stream};

use crate::{
    args::StatisticsArgs,
    content::Content,
    ledger::{Commands, FILLERS, LocalLedger},
};

pub(super) const AGENCY: &str = "city";
const DISTRICTS: usize = 5;
const SQUADS: usize = 40;
const MINUTE_MS: i64 = 60_000;
const SEGMENT_MS: i64 = 5 * MINUTE_MS;
const SNAPSHOT_ENTRIES: u64 = 5000;

/// A clock that was set to a time at an instant.
struct SetClock(Timestamp, Instant);

impl Clock for SetClock {
    fn now(&self) -> Timestamp {
        self.0.plus_seconds(self.1.elapsed().as_secs())
    }
}

/// What is left for a later day.
#[derive(Clone)]
enum Pending {
    Decide(String),
    Archive(String),
    Close(String),
    Review(EvidenceId),
}

struct Day<'a> {
    ledger: LocalLedger,
    now: Timestamp,
    officers: usize,
    /// The last squad is merged into another one in the middle of the year.
    squads: usize,
    late_after_hours: i64,
    pending: &'a RefCell<Vec<Pending>>,
    /// Counts of the evidence that is not secret, from what was generated.
    expected: &'a RefCell<Counts>,
}

/// Fills the ledger in `dir` from `start` on. Returns the counts of evidence that it must have.
pub(super) async fn fill(
    dir: &Path,
    start: Timestamp,
    args: &StatisticsArgs,
    mut r: Rng,
) -> Result<Counts> {
    let (pending, expected) = (RefCell::default(), RefCell::default());
    let (days, officers) = (args.days as u32, args.officers as usize);
    let (has_backlog, mut to_dispose) = (args.generate.is_some(), Vec::new());
    for number in 0..days + u32::from(has_backlog) {
        let now = start.plus_days(if number < days { number * 365 / days } else { backlog::DAY });
        // Only a new leader takes a clock that has jumped.
        let ledger =
            LocalLedger::open_with(dir, SNAPSHOT_ENTRIES, Arc::new(SetClock(now, Instant::now())))
                .await?;
        let (squads, late_after_hours) =
            if number < days / 2 { (SQUADS, 24) } else { (SQUADS - 1, 12) };
        let day = Day {
            ledger,
            now,
            officers,
            squads,
            late_after_hours,
            pending: &pending,
            expected: &expected,
        };
        match number {
            0 => day.register().await?,
            _ => day.confirm_clock().await?,
        }
        if number == days / 2 {
            day.reorganize().await?;
        }
        day.submit(Actor::system(), Command::AdvanceClock).await?;
        if has_backlog && number == 0 {
            to_dispose = day.put_to_dispose(&mut r).await?;
        } else if number == days {
            day.leave_backlog(&to_dispose, &mut r).await?;
        }
        for _ in 0..officers.div_ceil(100) {
            let (officer, holder) = (r.usize(..officers), r.usize(..officers));
            day.execute(person(officer, r.usize(..day.squads))).await?;
            day.execute(recorder(officer, r.usize(..day.squads), holder)).await?;
        }
        let due: Vec<_> = pending.borrow_mut().extract_if(.., |_| r.u8(..4) > 0).collect();
        let due = stream::iter(due).map(|it| anyhow::Ok((it, r.fork())));
        due.try_for_each_concurrent(FILLERS, async |(it, r)| day.follow_up(it, r).await).await?;
        let events = stream::iter(0..args.recordings.div_ceil(args.days));
        let events = events.map(|it| anyhow::Ok((format!("{number}-{it}"), r.fork())));
        events.try_for_each_concurrent(FILLERS, async |(id, r)| day.event(id, r).await).await?;
        day.ledger.close().await;
    }
    Ok(expected.take())
}

/// Returns one of 1,000 names of three characters.
fn name(number: usize) -> String {
    let parts =
        [("王李张刘陈杨黄赵周吴", 1), ("建志晓文海永国小春明", 10), ("伟芳敏静强磊军洋勇艳", 100)];
    parts.iter().filter_map(|(all, place)| all.chars().nth(number / place % 10)).collect()
}

fn person(number: usize, squad: usize) -> UpdatePerson {
    let person = Person {
        id: format!("officer-{number}"),
        title: Some(name(number)),
        role: Role::Officer,
        org_unit: format!("squad-{squad}"),
        certificate_no: Some(number.to_string()),
        clearance: Classification::StateSecret,
        active: true,
    };
    UpdatePerson { person }
}

fn recorder(number: usize, squad: usize, holder: usize) -> UpdateRecorder {
    let (id, org_unit) = (format!("BWC-{number}"), format!("squad-{squad}"));
    let issued_to = Some(format!("officer-{holder}"));
    UpdateRecorder {
        recorder: Recorder {
            id,
            model: None,
            org_unit,
            signing_key: None,
            issued_to,
            active: true,
        },
    }
}

fn unit(id: String, parent: Option<String>, active: bool) -> UpdateOrgUnit {
    UpdateOrgUnit { org_unit: OrgUnit { title: id.clone(), id, parent, active } }
}

fn squad(number: usize, active: bool) -> UpdateOrgUnit {
    unit(format!("squad-{number}"), Some(format!("district-{}", number % DISTRICTS)), active)
}

fn actor(name: &str, role: Role) -> Actor {
    Actor { name: name.to_owned(), role, ..Actor::system() }
}

impl Day<'_> {
    async fn submit(&self, actor: Actor, command: Command) -> Result<Outcome> {
        let envelope = Envelope { actor, ..Commands::new(0, Content::random()?).envelope(command) };
        self.ledger.handle.submit(envelope.clone()).await.with_context(|| format!("{envelope:?}"))
    }

    async fn execute(&self, command: impl Into<RecordsCommand>) -> Result<Option<Record>> {
        self.execute_as(actor("generator", Role::Developer), command).await
    }

    async fn execute_as(
        &self,
        actor: Actor,
        command: impl Into<RecordsCommand>,
    ) -> Result<Option<Record>> {
        let command =
            Command::Records { command: Box::new(command.into()), expected_revision: None };
        match self.submit(actor, command).await? {
            Outcome::RecordsChanged { record, .. } => Ok(record.map(|it| it.record)),
            _ => Ok(None),
        }
    }

    async fn register(&self) -> Result<()> {
        self.execute(unit(AGENCY.into(), None, true)).await?;
        for number in 0..DISTRICTS {
            self.execute(unit(format!("district-{number}"), Some(AGENCY.into()), true)).await?;
        }
        for number in 0..SQUADS {
            self.execute(squad(number, true)).await?;
            let station = Station {
                id: format!("bench-{number}"),
                org_unit: format!("squad-{number}"),
                active: true,
            };
            self.execute(UpdateStation { station }).await?;
        }
        for role in [Role::Custodian, Role::Administrator] {
            let (id, org_unit) = (role.to_string(), AGENCY.into());
            let person = Person { id, role, org_unit, certificate_no: None, ..person(0, 0).person };
            self.execute(UpdatePerson { person }).await?;
        }
        let officers = stream::iter(0..self.officers).map(anyhow::Ok);
        let register = async |number| {
            self.execute(person(number, number % SQUADS)).await?;
            self.execute(recorder(number, number % SQUADS, number)).await.map(drop)
        };
        officers.try_for_each_concurrent(FILLERS, register).await
    }

    async fn confirm_clock(&self) -> Result<()> {
        let confirm = ConfirmClock { reason: "another generated day".into() };
        self.execute(confirm.clone()).await?;
        let command =
            Command::Records { command: Box::new(confirm.into()), expected_revision: None };
        self.submit(actor("administrator", Role::Administrator), command).await.map(drop)
    }

    async fn reorganize(&self) -> Result<()> {
        self.execute(squad(SQUADS - 1, false)).await?;
        let mut policy = RecordsPolicy { late_after_hours: 12, ..RecordsPolicy::standard() };
        policy.supervision.assessment_weights[0].weight = 40;
        let command = Command::Records {
            command: Box::new(UpdatePolicy { policy }.into()),
            expected_revision: Some(1),
        };
        self.submit(actor("generator", Role::Developer), command).await.map(drop)
    }

    async fn put(
        &self,
        station: usize,
        descriptor: Descriptor,
        counts: Counts,
        r: &mut Rng,
    ) -> Result<EvidenceId> {
        if descriptor.classification != Some(Classification::StateSecret) {
            *self.expected.borrow_mut() += &counts.with(Figure::Items, true);
        }
        let id = EvidenceId::from_parts(self.now, std::array::from_fn(|_| r.u8(..)));
        let mut commands = Commands::new(station, Content::random()?);
        self.ledger.handle.submit(commands.open_with(id, descriptor)).await?;
        self.ledger.seal(&mut commands, id).await?;
        Ok(id)
    }

    /// Files a document, except now and then.
    async fn file(&self, case: &str, stage: Stage, name: &str, r: &mut Rng) -> Result<()> {
        let document = Descriptor {
            case: Some(case.to_owned()),
            stage: Some(stage),
            document: Some(name.to_owned()),
            signed_by: (r.u8(..50) > 0).then(|| "the party".to_owned()),
            ..Descriptor::of_kind(EvidenceKind::Document)
        };
        if r.u8(..40) > 0 {
            self.put(0, document, Counts::default(), r).await?;
        }
        Ok(())
    }

    /// One recording, with or without a case.
    async fn event(&self, id: String, mut r: Rng) -> Result<()> {
        // The last recorders are never used.
        let first = r.usize(..(self.officers * 19 / 20).max(1));
        let officers = [first, (first + SQUADS) % self.officers].map(|it| it.to_string()).to_vec();
        let station = first % self.squads;
        let mut video = Descriptor {
            recorder: Some(format!("BWC-{first}")),
            officers: if r.u8(..20) == 0 { Vec::new() } else { officers.clone() },
            recording: Some(id.clone()),
            classification: (r.u8(..50) == 0).then_some(Classification::StateSecret),
            ..Descriptor::of_kind(EvidenceKind::Video)
        };
        match r.u8(..10) {
            0 => {}
            1..6 => video.routine = Some(CaseType::Inspection),
            _ => {
                self.open_case(&id, station, officers, &mut r).await?;
                (video.case, video.stage) = (Some(id), Some(Stage::Investigation));
            }
        }
        let is_unassigned = video.case.is_none() && video.routine.is_none();
        // In time, late by the second policy, late by both, and by a clock that was reset.
        let hours = [[3, 18, 50, 400_000][r.usize(..4)], 3][usize::from(r.u8(..5) > 0)];
        let mut ms = self.now.as_millis() - hours * 60 * MINUTE_MS;
        let (has_notice, mut sequence) = (r.u8(..10) > 0, 0);
        for segment in 0..r.u8(1..5) {
            let fault = if segment > 0 { r.u8(..30) } else { u8::MAX };
            let (missing, has_gap) = (if fault == 0 { r.u64(1..3) } else { 0 }, fault < 3);
            sequence += 1 + missing;
            ms += if has_gap { SEGMENT_MS } else { 0 };
            let length = r.i64(MINUTE_MS..SEGMENT_MS);
            let descriptor = Descriptor {
                sequence: Some(sequence),
                captured_at: Some(Timestamp::from_millis(ms)),
                captured_until: Some(Timestamp::from_millis(ms + length)),
                notice_at_ms: (segment == 0 && has_notice).then_some(4000),
                note: (segment == 0).then(|| "a patrol".to_owned()),
                ..video.clone()
            };
            ms += length;
            let counts = Counts::from_fn(|it| u64::from(it == Figure::MissingNotes && segment > 0))
                .with(Figure::AudioVisual, true)
                .with(Figure::Hours, length.unsigned_abs())
                .with(Figure::MissingSegments, missing)
                .with(Figure::Unassigned, is_unassigned)
                .with(Figure::LateUploads, hours > self.late_after_hours)
                .with(Figure::Gaps, has_gap)
                .with(Figure::MissingNotices, segment == 0 && !has_notice);
            let id = self.put(station, descriptor, counts, &mut r).await?;
            if r.u8(..15) == 0 {
                self.pending.borrow_mut().push(Pending::Review(id));
            }
        }
        Ok(())
    }

    async fn open_case(
        &self,
        id: &str,
        squad: usize,
        officers: Vec<String>,
        r: &mut Rng,
    ) -> Result<()> {
        let case = CreateCase {
            case: id.to_owned(),
            case_type: CaseType::ALL[r.usize(..4)],
            org_unit: format!("squad-{squad}"),
            title: Some(format!("{}占道经营案", name(r.usize(..)))),
            location: None,
            officers,
            parties: Vec::new(),
            custodian: "custodian".into(),
            classification: Classification::Ordinary,
        };
        self.execute(case).await?;
        self.file(id, Stage::Initiation, "acceptance-record", r).await?;
        self.execute(ChangeCaseStage {
            case: id.to_owned(),
            stage: Stage::Investigation,
            reason: None,
        })
        .await?;
        self.file(id, Stage::Investigation, "on-site-record", r).await?;
        self.pending.borrow_mut().push(Pending::Decide(id.to_owned()));
        Ok(())
    }

    async fn follow_up(&self, pending: Pending, mut r: Rng) -> Result<()> {
        let reason = || "generated".to_owned();
        let next = match pending {
            // Some take months.
            Pending::Archive(_) | Pending::Close(_) if r.u8(..3) == 0 => Some(pending),
            Pending::Decide(case) => {
                for (stage, name) in
                    [(Stage::Review, "decision"), (Stage::Service, "service-receipt")]
                {
                    self.execute(ChangeCaseStage { case: case.clone(), stage, reason: None })
                        .await?;
                    self.file(&case, stage, name, &mut r).await?;
                }
                self.execute(CloseCase { case: case.clone(), reason: reason() }).await?;
                if r.u8(..30) == 0 {
                    let finding = CreateFinding {
                        evidence: None,
                        case: Some(case.clone()),
                        rule: Rule::R29,
                        text: reason(),
                        position_ms: None,
                        responsible: None,
                        due: Some(self.now.plus_days(90)),
                    };
                    self.execute(finding).await?;
                }
                Some(Pending::Archive(case)).filter(|_| r.u8(..30) > 0)
            }
            Pending::Archive(case) => {
                self.file(&case, Stage::Archiving, "file-index", &mut r).await?;
                self.execute(ArchiveCase { case, override_reason: Some(reason()) }).await?;
                None
            }
            Pending::Review(evidence) => {
                let (scope, purpose) = (GrantScope::View, Some(reason()));
                let view = ViewRequest {
                    evidence_id: evidence,
                    start: 0,
                    end: None,
                    purpose,
                    scope,
                    grant: None,
                };
                self.submit(actor("generator", Role::Developer), Command::RecordView(view)).await?;
                let tags =
                    Vec::from_iter(r.choice(ReviewTag::ALL).copied().filter(|_| r.u8(..4) == 0));
                let responsible = tags.first().map(|_| "custodian".to_owned());
                let due = tags.first().map(|_| self.now.plus_days(r.u32(5..90)));
                let review = CreateReview {
                    evidence,
                    tags,
                    text: Some(reason()),
                    position_ms: None,
                    responsible,
                    due,
                };
                match self.execute(review).await? {
                    Some(Record::Review(it)) => it.finding.map(Pending::Close),
                    _ => None,
                }
            }
            Pending::Close(finding) => {
                self.execute(CloseFinding { finding, reason: reason() }).await.map(|_| None)?
            }
        };
        self.pending.borrow_mut().extend(next);
        Ok(())
    }
}
