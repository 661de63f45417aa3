//! Rejected commands by subject. Each scenario is a test: a table of commands in the order in which
//! they are sent, with their senders and the code, rule and field of each rejection.

mod case_files;
mod cases;
mod cluster;
mod directory;
mod dispositions;
mod evidence;
mod grants;
mod holds;
mod policy;
mod restore;
mod revisions;
mod supervision;
mod uploads;
mod views;

use custos_core::{
    Actor, CustodyEvent, LogIndex, Rejection, RejectionCode, Rule, Stage,
    records::{
        GrantScope, OrgUnit, Person, Recorder, RecordsCommand, Station, UpdateOrgUnit,
        UpdatePerson, UpdateRecorder, UpdateStation,
    },
};
use custos_ledger::{Command, Outcome, ViewRequest};

use crate::{
    agency::{Agency, UNITS, expecting, org_unit, person, records, without_log},
    world::World,
};

/// Turns each scenario into a test. It begins with a new agency, or with the given world. Steps:
///
/// - `sender | sender: command, command => done;`
/// - `sender | sender: command, command => Code Rule field;`
/// - `sender: |text| command => line 512 field;`: the text is one line of 1 to 512 bytes.
/// - `do expression;`, `let name = value;` and `for name in values { steps }`.
macro_rules! scenarios {
    ($(fn $name:ident($world:ident $(= $begun:expr)?) { $($steps:tt)* })+) => {$(
        #[test]
        fn $name() {
            let mut $world = $crate::rejections::begun!($($begun)?);
            $crate::rejections::steps!($world; $($steps)*);
        }
    )+};
}

macro_rules! begun {
    () => {
        $crate::agency::Agency::new()
    };
    ($begun:expr) => {
        $begun
    };
}

macro_rules! steps {
    ($world:ident;) => {};
    ($world:ident; let $name:ident = $value:expr; $($rest:tt)*) => {
        let $name = $value;
        $crate::rejections::steps!($world; $($rest)*);
    };
    ($world:ident; do $action:expr; $($rest:tt)*) => {
        $action;
        $crate::rejections::steps!($world; $($rest)*);
    };
    ($world:ident; for $item:ident in $items:tt { $($body:tt)* } $($rest:tt)*) => {
        for $item in $items {
            $crate::rejections::steps!($world; $($body)*);
        }
        $crate::rejections::steps!($world; $($rest)*);
    };
    ($world:ident; $($sender:ident)|+: $($command:expr),+ => done; $($rest:tt)*) => {
        let commands = [$($world.command($command)),+];
        $crate::rejections::Scene::send(&mut $world, &[$($sender()),+], &commands, None);
        $crate::rejections::steps!($world; $($rest)*);
    };
    (
        $world:ident;
        $sender:ident: $($command:expr),+ => line $max:literal $field:ident;
        $($rest:tt)*
    ) => {
        for (text, code, rule) in $crate::rejections::bad_lines($max) {
            let commands = [$($world.command($crate::rejections::made($command, &text))),+];
            let expected = (&[code][..], rule, stringify!($field));
            $crate::rejections::Scene::send(&mut $world, &[$sender()], &commands, Some(expected));
        }
        $crate::rejections::steps!($world; $($rest)*);
    };
    (
        $world:ident;
        $($sender:ident)|+: $($command:expr),+ => $($code:ident)|+ $rule:ident $field:ident;
        $($rest:tt)*
    ) => {
        let commands = [$($world.command($command)),+];
        let codes = [$(custos_core::RejectionCode::$code),+];
        let expected = (&codes[..], custos_core::Rule::$rule, stringify!($field));
        $crate::rejections::Scene::send(&mut $world, &[$($sender()),+], &commands, Some(expected));
        $crate::rejections::steps!($world; $($rest)*);
    };
}
use {begun, scenarios, steps};

/// Texts that are not one line of 1 to `max` bytes, with the code and rule of their rejection.
fn bad_lines(max: usize) -> [(String, RejectionCode, Rule); 4] {
    [
        (String::new(), RejectionCode::FieldRequired, Rule::R26),
        (" ".to_owned(), RejectionCode::FieldRequired, Rule::R26),
        ("two\nlines".to_owned(), RejectionCode::InvalidValue, Rule::R26),
        (long(max + 1), RejectionCode::FieldTooLong, Rule::I10),
    ]
}

fn made<C>(make: impl FnOnce(String) -> C, text: &str) -> C {
    make(text.to_owned())
}

/// The world of a scenario.
trait Scene {
    /// Sends a command that must be accepted.
    fn accept(&mut self, sender: &Actor, command: Command);

    /// Sends a command that must be rejected, and checks that it changes no record.
    fn reject(&mut self, sender: &Actor, command: Command) -> Rejection;

    /// Sends each command as each sender.
    fn send(
        &mut self,
        senders: &[Actor],
        commands: &[Command],
        expected: Option<(&[RejectionCode], Rule, &str)>,
    ) {
        for sender in senders {
            for command in commands {
                let Some((codes, rule, field)) = expected else {
                    self.accept(sender, command.clone());
                    continue;
                };
                let found = self.reject(sender, command.clone());
                assert_eq!((found.rule, found.field.as_str()), (rule, field), "{found:?}");
                assert!(codes.contains(&found.code), "{found:?}");
            }
        }
    }
}

impl Scene for Agency {
    fn accept(&mut self, sender: &Actor, command: Command) {
        let Command::RecordView(ViewRequest { evidence_id, scope, ref grant, .. }) = command else {
            self.execute(sender, command).expect("must be accepted");
            return;
        };
        let record = grant.as_ref().map(|id| format!("grant/{id}"));
        let action = match scope {
            GrantScope::View => CustodyEvent::Viewed,
            GrantScope::Copy => CustodyEvent::Copied,
            GrantScope::Original => CustodyEvent::TakenOut,
        };
        let outcome = self.execute(sender, command);
        let entry = self.entry(LogIndex(self.checkpoint().size - 1));
        let Ok(Outcome::ViewRecorded(session)) = outcome else { panic!("{sender:?}: {outcome:?}") };
        assert_eq!((session.log_index, session.record.evidence_id), (entry.index, evidence_id));
        assert_eq!((entry.action, entry.evidence_id), (action, Some(evidence_id)));
        assert_eq!(entry.record, record);
    }

    fn reject(&mut self, sender: &Actor, command: Command) -> Rejection {
        self.rejection(sender, command)
    }
}

impl Scene for World {
    fn accept(&mut self, sender: &Actor, command: Command) {
        self.execute(sender, command).expect("must be accepted");
    }

    fn reject(&mut self, sender: &Actor, command: Command) -> Rejection {
        let before = without_log(&self.kv);
        let rejection = self.execute(sender, command).expect_err("must be rejected");
        assert_eq!(without_log(&self.kv), before, "a rejected command changes no record");
        rejection
    }
}

/// A command that can be sent to an agency.
trait ToCommand {
    fn to_command(self, agency: &Agency) -> Command;
}

impl ToCommand for Command {
    fn to_command(self, _: &Agency) -> Command {
        self
    }
}

impl ToCommand for RecordsCommand {
    fn to_command(self, agency: &Agency) -> Command {
        match self {
            Self::UpdatePolicy(_) => expecting(agency.policy().1, self),
            _ => records(self),
        }
    }
}

macro_rules! to_command {
    ($($kind:ident $permission:tt $fields:tt)+) => {$(
        impl ToCommand for custos_core::records::$kind {
            fn to_command(self, agency: &Agency) -> Command {
                RecordsCommand::from(self).to_command(agency)
            }
        }
    )+};
}
custos_core::with_commands!(to_command);

impl World {
    fn command(&self, command: Command) -> Command {
        command
    }
}

impl Agency {
    fn command(&self, command: impl ToCommand) -> Command {
        command.to_command(self)
    }

    /// Removes the stages review and service from penalty cases.
    fn without_review(&mut self) {
        let stages = vec![Stage::Initiation, Stage::Investigation, Stage::Archiving];
        self.update_policy(|policy| policy.case_types[0].stages = stages);
    }
}

/// A register entry.
trait Entry {
    /// Returns the command that stores the entry.
    fn save(self) -> RecordsCommand;
}

macro_rules! entries {
    ($($kind:ident => $command:ident { $field:ident }),+ $(,)?) => {$(
        impl Entry for $kind {
            fn save(self) -> RecordsCommand {
                $command { $field: self }.into()
            }
        }
    )+};
}

entries!(
    OrgUnit => UpdateOrgUnit { org_unit },
    Person => UpdatePerson { person },
    Recorder => UpdateRecorder { recorder },
    Station => UpdateStation { station },
);

/// Deactivates a unit.
fn close_unit(id: &str) -> RecordsCommand {
    let parent = UNITS.iter().find(|(unit, _)| *unit == id).expect("a unit of the agency").1;
    OrgUnit { active: false, ..org_unit(id, parent) }.save()
}

/// Deactivates a person.
fn dismiss(actor: fn() -> Actor) -> RecordsCommand {
    Person { active: false, ..person(&actor()) }.save()
}

fn system() -> Actor {
    Actor::system()
}

fn long(bytes: usize) -> String {
    "x".repeat(bytes)
}
