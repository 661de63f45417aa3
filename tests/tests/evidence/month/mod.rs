//! A month of an agency's work, once without faults and once with one fault of each kind (rule R23).
//! `cases.rs` does the daily work, `checks.rs` has the failed checks and the copies, and `court.rs`
//! the checks of outsiders.

mod cases;
mod checks;
mod court;

use std::{collections::BTreeSet, thread};

use custos_core::Timestamp;
use custos_testkit::short_or_long;
use custos_tests::{Agency, Cli, DevCluster, DevOptions, Scratch, SeededRandom, text};
use serde_json::Value;

/// Something that asks for attention: the work list, the ID of its subject, and the cause.
type Raised = [String; 3];

/// A server with the recommended settings, and the people who use it.
struct Month {
    cluster: DevCluster,
    agency: Agency,
    /// The station `dock-1`.
    station: Cli,
    random: SeededRandom,
    has_faults: bool,
    /// Cluster time at the start of this day's work.
    today: Timestamp,
    /// What the custodian must see at the end.
    expected: BTreeSet<Raised>,
    scratch: Scratch,
}

/// Runs a command whose arguments have no spaces.
#[track_caller]
fn run(cli: &Cli, line: &str) -> Value {
    cli.run_json(&Vec::from_iter(line.split_whitespace()))
}

fn time(object: &Value, field: &str) -> Timestamp {
    text(object, field).parse().expect("a time")
}

impl Month {
    fn begin(random: SeededRandom, has_faults: bool) -> Self {
        let scratch = Scratch::new(if has_faults { "faulty-month" } else { "sound-month" });
        let cluster =
            DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
        let agency = Agency::register(&cluster, &scratch);
        let config = scratch.path().join("dock-1.toml");
        let out = config.to_str().expect("UTF-8");
        agency.developer.run_json(&["station", "add", "dock-1", "--unit", "traffic", "--out", out]);
        run(&agency.developer, "policy enable --recommended");
        run(&agency.developer, "unit add market --title Markets --parent city");
        let today =
            time(&run(&agency.developer, "recorder add BWC-1 --unit traffic"), "changed_at");
        let station = Cli::new(config, scratch.path());
        Self {
            cluster,
            agency,
            station,
            random,
            has_faults,
            today,
            expected: BTreeSet::new(),
            scratch,
        }
    }

    fn move_to(&mut self, day: u32) {
        self.cluster.restart_ahead(day);
        self.agency.confirm_clock();
        self.today = time(&run(&self.agency.auditor, "cluster clock show"), "time");
    }

    fn expect(&mut self, list: &str, id: &str, cause: &str) {
        self.expected.insert([list, id, cause].map(str::to_owned));
    }

    /// Reads the work lists of a unit. Holds and applications are listed before they are due.
    fn raised(&self, person: &Cli, unit: &str) -> BTreeSet<Raised> {
        let mut all = BTreeSet::new();
        for task in person.run_json_lines(&["tasks", "--unit", unit, "--limit", "1000"]) {
            let list = text(&task, "list");
            let texts =
                |field| task[field].as_array().into_iter().flatten().filter_map(Value::as_str);
            let overdue =
                |field| Vec::from_iter((time(&task, field) < self.today).then_some("overdue"));
            let causes = match list {
                "findings" => vec![
                    text(&task, "text").split_once(": ").map_or(text(&task, "kind"), |it| it.0),
                ],
                "incomplete-cases" => {
                    texts("missing").filter_map(|it| it.split(':').next()).collect()
                }
                "holds-to-review" => overdue("review_at"),
                "grants-pending" => overdue("response_due"),
                _ if texts("causes").next().is_none() => vec![""],
                _ => texts("causes").collect(),
            };
            let id = text(&task, if list == "findings" { "evidence" } else { "id" });
            all.extend(causes.into_iter().map(|cause| [list, id, cause].map(str::to_owned)));
        }
        all
    }
}

fn work(random: SeededRandom, has_faults: bool) {
    let month = &mut Month::begin(random, has_faults);
    let days: Vec<u32> = (0..=30).step_by(short_or_long(15, 2)).collect();
    let mut plan = cases::Plan::draw(month, 2 * days.len());
    let planted = checks::begin(month);
    for day in days {
        if day > 0 {
            month.move_to(day);
        }
        plan.work_on_case(month);
        plan.work_on_case(month);
    }
    plan.end(month);
    checks::end(month, planted);

    let Agency { custodian, head, auditor, .. } = &month.agency;
    assert_eq!(month.expected.is_empty(), !has_faults);
    assert_eq!(month.raised(custodian, "traffic"), month.expected);
    assert_eq!(month.raised(head, "traffic"), month.expected);
    assert_eq!(month.raised(auditor, "market"), BTreeSet::new());
    court::end(month);
}

#[test]
fn r23_each_fault_of_a_month_reaches_a_person_and_a_sound_month_raises_nothing() {
    let random = SeededRandom::draw();
    thread::scope(|scope| {
        scope.spawn(|| work(random.clone(), false));
        work(random.clone(), true);
    });
}
