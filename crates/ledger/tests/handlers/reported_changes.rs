//! A package reports a change only after a real one, and after each. The records of the ledger say
//! what has really changed, while the verifiers see only its log.

use std::collections::BTreeSet;

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceKind, LogIndex, Stage, Timestamp,
    details::DescriptorDetails,
    filing::DispatchLine,
    media::{FileProperties, Format},
    records::*,
};
use custos_ledger::{
    Command, Envelope, GetCheckpoint, GetEvidence, ListEntries, MemoryKv, ReadAs, ViewRequest,
    details::GetDetails, filing::attributed, holdings::Written, maintenance::PROTOCOL_NEWEST,
};
use custos_verify::entry::action;
use custos_wire::statement::REINSPECTION;

use crate::{
    agency::*,
    every_command::one_of_each,
    examples::{self, evidence},
    packages::{Package, changes_in_scripts, sealed_parts},
    world::{START_MS, World, ask, developer, open, other_station, policy, station, try_ask},
};

/// The actions that verifiers examine.
const EXAMINED: [CustodyEvent; 3] =
    [CustodyEvent::Assigned, CustodyEvent::EvidenceUpdated, CustodyEvent::Classified];

/// Checks each command of the other tests too, where the example of a command can be rejected: only
/// a command that declares an examined action enters one, unless it lets a dispatch rule file an item.
pub(crate) fn check_declared(before: &MemoryKv, after: &MemoryKv, envelope: &Envelope) {
    let Ok(checkpoint) = try_ask(before, GetCheckpoint) else { return };
    let declared = match &envelope.command {
        Command::Records { command, .. } => Some(command.rules().event.action()),
        _ => None,
    };
    let from = LogIndex(checkpoint.size);
    for entry in
        ask(after, ListEntries { from, limit: 1000, evidence_id: None, record: None }).items
    {
        let is_by_rule = entry.action == CustodyEvent::Assigned
            && entry.parameters.0.iter().any(|it| it.0 == custos_core::ParameterKey::Rule);
        let is_declared = declared == Some(entry.action) || is_by_rule;
        assert!(is_declared || !EXAMINED.contains(&entry.action), "{entry:?}");
    }
}

/// What the records say about the item. Until it is filed, the statements of its uploader count.
struct Facts {
    case: Option<String>,
    stage: Option<Stage>,
    volume: Option<String>,
    description: (Descriptor, Vec<DescriptorDetails>, Option<String>),
    classification: Classification,
}

impl Facts {
    fn of(agency: &Agency) -> Self {
        let stated = ask(&agency.kv, GetEvidence(evidence())).expect("sealed").descriptor;
        // An item without a unit has no record until it is filed.
        let found = agency.record(RecordKind::Evidence, &evidence().to_string()).map(metadata_of);
        let (case, stage, volume, descriptor, classification) = found
            .map_or((None, None, None, None, Classification::Ordinary), |it| {
                (it.case, it.stage, it.volume, it.descriptor, it.classification)
            });
        let query = GetDetails(vec![evidence()]);
        let details = ask(&agency.kv, ReadAs { reader: developer(), query });
        let holder = attributed(&agency.kv, evidence()).map(|it| it.0);
        Self {
            case: case.or(stated.case.clone().filter(|_| volume.is_none())),
            stage: stage.or(stated.stage),
            volume,
            description: (descriptor.unwrap_or(stated), details, holder),
            classification,
        }
    }

    fn change_to(&self, new: &Self) -> Option<&'static str> {
        let differences = [
            ("case", self.case.is_some() && self.case != new.case),
            ("stage or volume", self.stage.is_some() && self.stage != new.stage),
            ("stage or volume", self.volume.is_some() && self.volume != new.volume),
            ("description", self.description != new.description),
            ("classification", self.classification != new.classification),
        ];
        differences.into_iter().find(|it| it.1).map(|it| it.0)
    }
}

/// One item, and the real changes since its seal.
struct Story {
    agency: Agency,
    changes: Vec<&'static str>,
}

fn minute(number: i64) -> Timestamp {
    Timestamp::from_millis(START_MS + number * 60_000)
}

fn recording() -> Descriptor {
    Descriptor {
        recorder: Some(RECORDER.to_owned()),
        captured_at: Some(minute(10)),
        captured_until: Some(minute(11)),
        ..Descriptor::of_kind(EvidenceKind::Video)
    }
}

impl Story {
    fn new(protocol: u32, uploader: &Actor, descriptor: Descriptor) -> Self {
        let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
        // The examples of commands name the first one.
        agency.create_case("case");
        agency.create_case("other");
        agency.move_clock(minute(30));
        let (mut opening, mut details) = (open(200, descriptor), DescriptorDetails::default());
        if let Command::OpenUpload { evidence_id, .. } = &mut opening {
            *evidence_id = evidence();
        }
        details.important = true;
        let written = Written { details: Some(details.into()), ..Written::default() };
        let seal = Command::Seal { evidence_id: evidence(), parts: sealed_parts(), written };
        for command in [opening, seal] {
            agency.execute(uploader, command).expect("accepted");
        }
        Self { agency, changes: Vec::new() }
    }

    fn attempt(&mut self, actor: &Actor, command: Command) -> Result<(), custos_core::Rejection> {
        let before = Facts::of(&self.agency);
        let result = self.agency.execute(actor, command).map(drop);
        self.changes.extend(before.change_to(&Facts::of(&self.agency)));
        result
    }

    fn by(mut self, actor: &Actor, command: impl Into<RecordsCommand>) -> Self {
        self.attempt(actor, records(command)).expect("accepted");
        self
    }

    fn then(self, command: impl Into<RecordsCommand>) -> Self {
        self.by(&custodian(), command)
    }

    fn reinspected(mut self) -> Self {
        let (purpose, scope) = (Some(REINSPECTION.to_owned()), GrantScope::View);
        let view = ViewRequest {
            evidence_id: evidence(),
            start: 0,
            end: None,
            purpose,
            scope,
            grant: None,
        };
        self.attempt(&custodian(), Command::RecordView(view)).expect("permitted");
        let view = self.agency.last_entry().index;
        let properties = Some(FileProperties::of_format(Format::Mp4));
        self.then(RecordInspection { evidence: evidence(), view, properties, reason: None })
    }

    fn package(&mut self) -> Package {
        Package::of(&mut self.agency, evidence(), |_| false)
    }
}

fn dispatch(case: &str) -> CreateDispatchRules {
    let (officer, case, from, until) =
        ("310115-0001".to_owned(), case.to_owned(), minute(5), minute(20));
    let lines = vec![DispatchLine { officer, from, until, case, stage: None, reference: None }];
    CreateDispatchRules { lines, source: None }
}

/// Returns each way to an examined entry, with the number of its real changes.
fn stories(protocol: u32) -> Vec<(&'static str, usize, Story)> {
    use {CaseType::*, Classification::*, Stage::*};
    let (evidence, reason) = (evidence(), || "command decline_hold".to_owned());
    let sealed = |descriptor| Story::new(protocol, &station(), descriptor);
    let unfiled = || sealed(recording());
    let naming = |case| sealed(descriptor_of(case, Investigation));
    let routine =
        Descriptor { routine: Some(Inspection), ..Descriptor::of_kind(EvidenceKind::Video) };
    let unowned = Story::new(protocol, &other_station(), routine.clone());
    let file = |case, stage| reassign(evidence, case, stage);
    let volume = |routine| AssignVolume { evidence, routine };
    let decline = || DeclineHold { evidence, reason: reason() };
    let dismiss = DismissMatch { evidence, reason: reason() };
    let correct = describe(evidence, Descriptor { location: Some("Gate".into()), ..recording() });
    let others_present = vec!["a witness".to_owned()];
    let details =
        UpdateEvidenceDetails { evidence, others_present, position: None, reason: reason() };
    let private = || sealed(Descriptor { classification: Some(Privacy), ..recording() });
    let lower = || classify(evidence, Ordinary);
    let late = || naming("late").then(new_case("late"));
    let filed = || unfiled().then(file("case", Investigation));
    vec![
        ("first filing", 0, filed().then(classify_case("other", Privacy))),
        ("first volume", 0, unfiled().then(volume(Inspection))),
        ("stated volume", 0, unowned.then(volume(Inspection))),
        ("stated case", 0, late().then(file("late", Investigation))),
        ("filed by a rule", 0, unfiled().then(dispatch("case"))),
        ("rule, then other stage", 1, unfiled().then(dispatch("case")).then(file("case", Review))),
        ("dismissed", 0, unfiled().then(dispatch("case")).then(dispatch("other")).then(dismiss)),
        ("declined and read again", 0, unfiled().then(decline()).reinspected()),
        ("lowering requested", 0, private().then(lower())),
        ("lowered", 1, private().then(lower()).by(&head(), lower())),
        ("raised", 1, unfiled().then(classify(evidence, Privacy))),
        ("corrected", 2, unfiled().then(correct).then(decline()).then(details)),
        ("moved", 1, naming("case").then(file("other", Investigation))),
        ("moved and back", 2, filed().then(file("other", Review)).then(file("case", Review))),
        ("other stage", 1, filed().then(file("case", Review))),
        ("not the stated case", 1, naming("late").then(file("case", Investigation))),
        ("not the stated stage", 1, late().then(file("late", Review))),
        ("volume in place of a case", 1, naming("late").then(volume(Inspection))),
        ("out of volumes", 2, sealed(routine).then(volume(Licence)).then(file("case", Review))),
    ]
}

/// The camera of the first officer has the number of the second.
fn attributions() -> [(&'static str, usize, Story); 3] {
    let (evidence, reason) = (evidence(), || "command request_attribution".to_owned());
    let to = |it: Actor| AttributeEvidence { evidence, person: it.name, reason: reason() };
    let named = Descriptor { officers: vec!["310115-0002".to_owned()], ..recording() };
    let requested = |it| Story::new(PROTOCOL_NEWEST, &station(), named.clone()).then(to(it));
    let rejection = RejectAttribution { evidence, reason: reason() };
    [
        ("attribution rejected", 0, requested(officer()).then(rejection)),
        ("attribution confirmed", 1, requested(officer()).by(&head(), to(officer()))),
        ("attribution corrected", 1, requested(second_officer()).by(&head(), to(second_officer()))),
    ]
}

#[test]
fn i7_after_every_command_all_verifiers_report_exactly_the_real_changes() {
    let (mut packages, mut accepted) = (Vec::new(), BTreeSet::new());
    for (name, count, mut story) in stories(PROTOCOL_NEWEST).into_iter().chain(attributions()) {
        assert_eq!(story.changes.len(), count, "{name}");
        for (_, envelope) in &story.agency.history {
            if let Command::Records { command, .. } = &envelope.command {
                accepted.insert(command.name());
            }
        }
        packages.push((name.to_owned(), story.package(), story.changes));
    }
    for (method, command) in examples::on_records() {
        let is_examined = EXAMINED.contains(&command.rules().event.action());
        assert!(!is_examined || accepted.contains(command.name()), "add a story with {method}");
    }

    // Whoever withholds the details of harmless entries only gets more cautions.
    let mut story = Story::new(PROTOCOL_NEWEST, &station(), recording())
        .then(assign(evidence(), "case", Stage::Review))
        .then(classify(evidence(), Classification::Privacy))
        .reinspected();
    let hidden = Package::of(&mut story.agency, evidence(), |it| it.action != action::SEALED);
    packages.push(("withheld".to_owned(), hidden, vec!["case", "classification", "description"]));
    let in_short_run = packages.len();

    let mut story = Story::new(PROTOCOL_NEWEST, &station(), recording());
    let start = story.agency.kv.clone();
    for (path, Envelope { actor, mut command, .. }) in one_of_each() {
        if let Command::Records { expected_revision, .. } = &mut command {
            *expected_revision = None;
        }
        story.agency.kv.clone_from(&start);
        let is_restore = matches!(command, Command::RestoreLedger { .. });
        // A rejection is an entry too.
        if story.attempt(&actor, command).is_ok() && is_restore {
            for person in [auditor(), administrator()] {
                story.agency.confirm_clock(&person).expect("confirmed");
            }
        }
        let (package, changes) = (story.package(), std::mem::take(&mut story.changes));
        // A restored ledger has another key file.
        match is_restore {
            true => assert_eq!(package.changes(), changes.len()),
            false => packages.push((path, package, changes)),
        }
    }

    let wrong = packages.iter().filter(|it| it.1.changes() != it.2.len());
    assert_eq!(Vec::from_iter(wrong.map(|it| &it.0)), [""; 0]);
    packages.truncate(custos_testkit::short_or_long(in_short_run, packages.len()));
    let all = Vec::from_iter(packages.iter().map(|it| &it.1));
    let Some([python, browser]) = changes_in_scripts(&all) else { return };
    for (at, (name, _, mut real)) in packages.into_iter().enumerate() {
        real.sort_unstable();
        assert_eq!(python[at], real, "verify.py: {name}");
        assert_eq!(browser[at], real, "verify.html: {name}");
    }
}

#[test]
fn i7_entries_of_protocol_2_are_judged_alike_and_withholding_one_hides_no_change() {
    for (name, count, mut story) in stories(2) {
        assert_eq!(story.package().changes(), count, "{name}");
        let log = story.agency.entries(LogIndex(0), 1000, Some(evidence()), None).0;
        let examined = Vec::from_iter(log.iter().filter(|it| EXAMINED.contains(&it.action)));
        assert!(!examined.is_empty(), "{name}");
        for entry in examined {
            let hidden = Package::of(&mut story.agency, evidence(), |it| it.index == entry.index.0);
            assert!(hidden.changes() >= count.max(1), "{name}: {entry:?}");
        }
    }
}
