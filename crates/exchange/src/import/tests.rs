use custos_core::{
    Role, Stage, Timestamp,
    records::{
        Case, CaseState, CaseType, Classification, CreateCase, OrgUnit, Party, Person, Record,
        UpdateCase, UpdateOrgUnit, UpdatePerson,
    },
};
use proptest::{collection::vec, prelude::*};

use super::*;

fn plan(kind: ImportKind, text: &str) -> Plan {
    super::plan(kind, text.as_bytes(), None).expect("a table")
}

#[track_caller]
fn good(kind: ImportKind, text: &str) -> Vec<Planned> {
    let plan = plan(kind, text);
    assert_eq!(plan.faults, []);
    plan.commands
}

#[track_caller]
fn faults(kind: ImportKind, text: &str, expected: &[&str]) {
    let faults: Vec<String> = plan(kind, text).faults.iter().map(Fault::to_string).collect();
    assert_eq!(faults, expected);
}

fn text(value: &str) -> Option<String> {
    Some(value.to_owned())
}

fn org_unit(id: &str, title: &str, parent: Option<&str>) -> OrgUnit {
    OrgUnit {
        id: id.to_owned(),
        title: title.to_owned(),
        parent: parent.map(str::to_owned),
        active: true,
    }
}

#[test]
fn the_module_documentation_lists_the_columns() {
    let source = include_str!("mod.rs");
    for kind in ImportKind::ALL {
        let row = format!("//! | {kind} | {} |", names(kind.columns().iter().copied()));
        assert!(source.contains(&row), "{row}");
    }
}

#[test]
fn a_line_becomes_a_command() {
    let person = Person {
        id: "li.na".to_owned(),
        title: text("李娜"),
        role: Role::Officer,
        org_unit: "traffic".to_owned(),
        certificate_no: text("A-1"),
        clearance: Classification::Privacy,
        active: false,
    };
    let commands = good(
        ImportKind::Persons,
        "active,id,title,clearance,role,unit,certificate_no\n\
         FALSE, li.na ,李娜,privacy,officer,traffic,A-1\n",
    );
    assert_eq!(commands[0].command, UpdatePerson { person: person.clone() }.into());
    assert_eq!((commands[0].line, commands[0].id.as_str()), (2, "li.na"));

    let commands = good(
        ImportKind::Persons,
        "id,title,role,unit,certificate_no,clearance,active\nli.na,,auxiliary,traffic,,,\n",
    );
    let plain = Person {
        title: None,
        role: Role::Auxiliary,
        certificate_no: None,
        clearance: Classification::Ordinary,
        active: true,
        ..person
    };
    assert_eq!(commands[0].command, UpdatePerson { person: plain }.into());
}

const CASES: &str = "id,case_type,unit,title,location,officers,parties,custodian,classification\n";

fn create_case() -> CreateCase {
    CreateCase {
        case: "C-1".to_owned(),
        case_type: CaseType::Penalty,
        org_unit: "traffic".to_owned(),
        title: text("A \"quoted\", title"),
        location: None,
        officers: vec!["A-1".to_owned(), "A-2".to_owned()],
        parties: vec![
            Party { name: "Zhou".to_owned(), role: "respondent".to_owned() },
            Party { name: "a=b".to_owned(), role: "owner".to_owned() },
        ],
        custodian: "zhao.min".to_owned(),
        classification: Classification::Ordinary,
    }
}

const CASE: &str = "C-1,penalty,traffic,\"A \"\"quoted\"\", title\",,A-1; A-2,\
                    Zhou=respondent ; a=b = owner,zhao.min,\n";

#[test]
fn officers_and_parties_are_lists() {
    let commands = good(ImportKind::Cases, &format!("{CASES}{CASE}"));
    assert_eq!(commands[0].command, create_case().into());
}

#[test]
fn byte_order_marks_line_endings_and_empty_lines_are_ignored() {
    for end in ["\n", "\r\n", "\r"] {
        let text =
            format!("\u{feff}id,unit,active{end}{end}s-1,traffic,yes{end}, ,{end}s-2,,{end}");
        let plan = plan(ImportKind::Stations, &text);
        assert_eq!(plan.commands.len(), 1, "{end:?}");
        assert_eq!(plan.commands[0].line, 3, "{end:?}");
        assert_eq!(plan.faults[0].to_string(), "line 5: unit: is empty", "{end:?}");
    }
    assert_eq!(good(ImportKind::Stations, "id,unit,active\ns-1,traffic,no").len(), 1);
}

#[test]
fn every_invalid_cell_is_reported() {
    faults(
        ImportKind::Persons,
        "id,title,role,unit,certificate_no,clearance,active\n\
         a,,officer,,1,secret,maybe\n\
         b,,officer,x,2,,yes\n\
         ,,chief,x,,,\n\
         c,,officer,x\n\
         b,,officer,x,3,,yes\n",
        &[
            "line 2: unit: is empty",
            "line 2: clearance: \"secret\" is not one of ordinary, privacy, trade-secret, \
             state-secret",
            "line 2: active: \"maybe\" is not one of yes, no, true, false",
            "line 4: id: is empty",
            "line 4: role: \"chief\" is not one of developer, station, playback, system, officer, \
             auxiliary, custodian, unit-head, reviewer, auditor, administrator, integration, operator, backup",
            "line 5: has 4 cells, the header has 7",
            "line 6: id: b is already on line 3",
        ],
    );
}

#[test]
fn missing_unknown_and_duplicate_columns_are_reported() {
    let missing =
        r#"the column is missing; add it, or rename one of the unknown columns "Team", "activ""#;
    faults(
        ImportKind::Stations,
        "id,Team,ID,activ\ns-1,traffic,yes\n",
        &[
            r#"line 1: id: appears twice, as "id" and "ID""#,
            &format!("line 1: unit: {missing}"),
            &format!("line 1: active: {missing}"),
        ],
    );
    for empty in ["", "\u{feff}", "\n\n", ",,\n"] {
        let expected = "line 1: the file is empty; columns are id, unit, active";
        faults(ImportKind::Stations, empty, &[expected]);
    }
}

#[test]
fn invalid_lists_are_reported() {
    let line = |officers: &str, parties: &str| {
        format!("{CASES}C-1,penalty,traffic,,,{officers},{parties},zhao.min,\n")
    };
    let too_many = "line 2: officers: has 33 items; must have at most 32";
    faults(ImportKind::Cases, &line(&"A-1;".repeat(33), ";x=y"), &[too_many]);
    for party in ["Zhou", "=role", "Zhou="] {
        let expected =
            format!("line 2: parties: {party:?} is not name=role; separate parties by ;");
        faults(ImportKind::Cases, &line("", party), &[&expected]);
    }
}

#[test]
fn an_unclosed_quote_is_reported_at_its_start() {
    faults(
        ImportKind::Stations,
        "id,unit,active\ns-1,traffic,yes\ns-2,\"traffic,yes\ns-3,traffic,yes\n",
        &["line 3: has 2 cells, the header has 3; a quote may not be closed"],
    );
    faults(
        ImportKind::Stations,
        "id,unit,active\ns-1,traffic,\"yes\ns-2,traffic,yes\n",
        &["line 2: a quote is not closed"],
    );
}

#[test]
fn parents_are_created_first() {
    let commands = good(
        ImportKind::Units,
        "id,title,parent,active\nc,C,b,\nd,D,elsewhere,\nb,B,a,\na,A,,\ne,E,a,\n",
    );
    let ids: Vec<&str> = commands.iter().map(|it| it.id.as_str()).collect();
    assert_eq!(ids, ["a", "b", "c", "d", "e"]);
    assert_eq!(commands[2].line, 2);
    assert_eq!(commands[0].command, UpdateOrgUnit { org_unit: org_unit("a", "A", None) }.into());
}

#[test]
fn every_unit_of_a_cycle_is_reported() {
    faults(
        ImportKind::Units,
        "id,title,parent,active\na,A,b,\nb,B,c,\nc,C,b,\nd,D,d,\ne,E,,\n",
        &[
            "line 3: parent: is above itself: b is in c is in b",
            "line 4: parent: is above itself: c is in b is in c",
            "line 5: parent: is above itself: d is in d",
        ],
    );
}

#[test]
fn a_long_cycle_of_units_is_abbreviated() {
    let mut file = String::from("id,title,parent,active\n");
    for number in 0..10_000 {
        file += &format!("u{number},U,u{},\n", (number + 1) % 10_000);
    }
    let plan = plan(ImportKind::Units, &file);
    assert_eq!((plan.commands.len(), plan.faults.len()), (0, 10_000));
    assert_eq!(
        plan.faults[1].to_string(),
        "line 3: parent: is above itself: u1 is in u2 is in u3 is in … is in u0 is in u1"
    );
}

fn planned(command: impl Into<RecordsCommand>, id: &str) -> Planned {
    Planned { line: 7, id: id.to_owned(), command: command.into(), left_out: Vec::new() }
}

fn change(step: Step) -> (Vec<RecordsCommand>, Vec<&'static str>) {
    let Step::Change { commands, differences } = step else { panic!("{step:?}") };
    (commands, differences.iter().map(|it| it.column).collect())
}

#[test]
fn a_unit_changes_only_if_the_line_differs() {
    let row = planned(UpdateOrgUnit { org_unit: org_unit("a", "A", None) }, "a");
    assert_eq!(step(&row, None, "why"), Step::Add(row.command.clone().into()));
    assert_eq!(step(&row, Some(&Record::OrgUnit(org_unit("a", "A", None))), "why"), Step::Same);
    assert_eq!(
        change(step(
            &row,
            Some(&Record::OrgUnit(OrgUnit { active: false, ..org_unit("a", "B", None) })),
            "why"
        )),
        (vec![row.command.clone()], vec!["title", "active"])
    );
    let fault =
        FaultKind::Immutable.because("the parent is x, which cannot change").at(7, Some("parent"));
    assert_eq!(
        step(&row, Some(&Record::OrgUnit(org_unit("a", "A", Some("x")))), "why"),
        Step::Cannot(fault)
    );
}

fn case() -> Case {
    let open = create_case();
    Case {
        id: open.case,
        case_type: open.case_type,
        org_unit: open.org_unit,
        title: open.title,
        location: open.location,
        officers: open.officers,
        parties: open.parties,
        custodian: open.custodian,
        classification: open.classification,
        requested_classification: None,
        classification_request: None,
        stage: Stage::Review,
        state: CaseState::Open,
        opened_at: Timestamp::from_millis(1),
        closed_at: None,
        archive_due: None,
        archived_at: None,
        major: None,
        legal_review: None,
        archived_without: Vec::new(),
        reason: None,
    }
}

#[test]
fn a_case_changes_only_where_the_line_differs() {
    let mut row = create_case();
    row.officers.reverse();
    let same = step(&planned(row.clone(), "C-1"), Some(&Record::Case(case())), "why");
    assert_eq!(same, Step::Same);

    row.location = text("Ring road");
    row.officers = vec!["A-2".to_owned(), "A-3".to_owned()];
    row.parties.push(Party { name: "Wu".to_owned(), role: "witness".to_owned() });
    let update = UpdateCase {
        case: "C-1".to_owned(),
        title: None,
        location: text("Ring road"),
        custodian: None,
        add_officers: vec!["A-3".to_owned()],
        remove_officers: vec!["A-1".to_owned()],
        add_parties: vec![Party { name: "Wu".to_owned(), role: "witness".to_owned() }],
        reason: "why".to_owned(),
    };
    assert_eq!(
        change(step(&planned(row, "C-1"), Some(&Record::Case(case())), "why")),
        (vec![update.into()], vec!["location", "officers", "parties"])
    );
}

#[test]
fn columns_of_a_case_that_cannot_change_are_reported() {
    let cannot = |change: fn(&mut CreateCase)| {
        let mut row = create_case();
        change(&mut row);
        match step(&planned(row, "C-1"), Some(&Record::Case(case())), "why") {
            Step::Cannot(fault) => fault.to_string(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(
        cannot(|row| row.org_unit = "other".to_owned()),
        "line 7: unit: the case is traffic, which an import cannot change"
    );
    assert_eq!(
        cannot(|row| row.title = None),
        "line 7: title: the case has one, which cannot be removed"
    );
    assert_eq!(
        cannot(|row| row.parties.clear()),
        "line 7: parties: is empty, but the case has parties"
    );
}

/// Returns a text as a quoted cell.
fn quoted(cell: &str) -> String {
    format!("\"{}\"", cell.replace('"', "\"\""))
}

prop_compose! {
    /// Generates units in random order. The parent of each has a lower number.
    fn units()(
        titles_and_parents in vec(("[^\\p{C}\\p{Z}#=]([^\\p{Cc}\u{a0}]{0,8}[^\\p{C}\\p{Z}])?", any::<prop::sample::Index>()), 1..30),
    )(
        units in Just(
            titles_and_parents.iter()
                .enumerate()
                .map(|(number, (title, parent))| {
                    let parent = (number > 0).then(|| format!("u{}", parent.index(number)));
                    org_unit(&format!("u{number}"), title, parent.as_deref())
                })
                .collect::<Vec<_>>(),
        ).prop_shuffle(),
    ) -> Vec<OrgUnit> {
        units
    }
}

proptest! {
    #[test]
    fn every_unit_is_planned_once_with_parents_first(units in units()) {
        let mut file = String::from("\u{feff}id,title,parent,active\n");
        for org_unit in &units {
            let parent = org_unit.parent.clone().unwrap_or_default();
            file += &format!("{},{},{parent},yes\n", org_unit.id, quoted(&org_unit.title));
        }
        let commands = good(ImportKind::Units, &file);
        prop_assert_eq!(commands.len(), units.len());
        let mut seen = std::collections::HashSet::new();
        for planned in &commands {
            let RecordsCommand::UpdateOrgUnit(UpdateOrgUnit { org_unit }) = &planned.command else { panic!("a unit") };
            prop_assert_eq!(org_unit, &units[usize::try_from(planned.line).unwrap() - 2]);
            prop_assert!(org_unit.parent.as_ref().is_none_or(|parent| seen.contains(parent)));
            prop_assert!(seen.insert(org_unit.id.clone()));
        }
    }

    #[test]
    fn any_text_is_planned_or_has_faults_on_existing_lines(
        kind in prop::sample::select(ImportKind::ALL),
        lines in vec("([a-z0-9;=\" \r\u{feff}漢-]{0,6},){0,8}[a-z\"]{0,3}", 0..12),
        header in any::<bool>(),
    ) {
        let mut file = if header { kind.columns().join(",") + "\n" } else { String::new() };
        file += &lines.join("\n");
        let count = u64::try_from(file.split(['\n', '\r']).count()).unwrap();
        let plan = plan(kind, &file);
        prop_assert!(plan.faults.is_sorted_by_key(|fault| fault.line));
        for fault in &plan.faults {
            prop_assert!((1..=count).contains(&fault.line), "{}", fault);
            prop_assert!(!fault.to_string().contains(char::is_control), "{:?}", fault);
        }
    }
}
