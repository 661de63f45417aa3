//! Calls the handler of a command on records, under the rules of its declaration in
//! `core/src/records/command/`.

use std::{cell::Cell, ops::Deref};

use custos_core::{
    CustodyEvent, ErrorKind, EvidenceId, Parameters, Rejection, RejectionCode,
    records::{
        ClusterMode, Record, RecordKind, RecordName, RecordsCommand,
        rules::{Approval, Subject},
    },
};

use super::{
    checks::{CASE_BYTES_MAX, check_id},
    context::CommandContext,
};
use crate::{
    Kv, KvRead, Outcome,
    access::{changes, permissions::Permission},
    stored::{cluster, retention::clock::Clock},
};

/// Executes one kind of command.
#[diagnostic::on_unimplemented(note = "name its function in `handlers!`, in the file of its topic")]
pub(crate) trait Handler {
    fn handle(
        &self,
        kv: &mut impl Kv,
        context: &RecordsContext<'_>,
        clock: &mut Clock,
    ) -> Result<Outcome, Rejection>;
}

/// Names the function that executes each command. One that is marked `(clock)` also gets the clock.
macro_rules! handlers {
    ($($command:ident => $function:ident $(($clock:ident))?,)+) => {$(
        impl $crate::apply::dispatch::Handler for $command {
            fn handle(
                &self,
                kv: &mut impl $crate::Kv,
                context: &$crate::apply::dispatch::RecordsContext<'_>,
                _clock: &mut $crate::stored::retention::clock::Clock,
            ) -> Result<$crate::Outcome, custos_core::Rejection> {
                $(let $clock = _clock;)?
                $function(kv, context, $($clock,)? self)
            }
        }
    )+};
}
pub(crate) use handlers;

macro_rules! declared {
    ($($name:ident($permission:ident) $fields:tt)+) => {
        fn permission_of(command: &RecordsCommand) -> Permission {
            match command { $(RecordsCommand::$name(_) => Permission::$permission),+ }
        }

        impl Handler for RecordsCommand {
            fn handle(
                &self,
                kv: &mut impl Kv,
                context: &RecordsContext<'_>,
                clock: &mut Clock,
            ) -> Result<Outcome, Rejection> {
                match self { $(Self::$name(it) => Handler::handle(it, kv, context, clock)),+ }
            }
        }
    };
}
custos_core::with_commands!(declared);

/// The context of a command on records, with its declared permission and custody event.
pub(crate) struct RecordsContext<'a> {
    common: &'a CommandContext<'a>,
    permission: Permission,
    is_permitted: Cell<bool>,
    pub(crate) event: CustodyEvent,
}

impl<'a> Deref for RecordsContext<'a> {
    type Target = CommandContext<'a>;

    fn deref(&self) -> &Self::Target {
        self.common
    }
}

impl<'a> RecordsContext<'a> {
    fn new(common: &'a CommandContext<'a>, command: &RecordsCommand) -> Self {
        let (permission, event) = (permission_of(command), command.rules().event);
        Self { common, permission, is_permitted: Cell::new(false), event }
    }

    /// Checks the declared permission. Every handler calls this, because only it knows the unit.
    pub(crate) fn check_permission(
        &self,
        kv: &impl KvRead,
        org_unit: Option<&str>,
    ) -> Result<(), Rejection> {
        self.principal.check(kv, self.permission, org_unit)?;
        self.is_permitted.set(true);
        Ok(())
    }

    /// States that the actor is entitled in another way, for example as the holder of the record.
    pub(crate) fn waive_permission(&self) {
        self.is_permitted.set(true);
    }

    /// Enters the command in the custody log with its declared event, and saves the changed record.
    pub(crate) fn save(
        &self,
        kv: &mut impl Kv,
        parameters: Parameters,
        record: Record,
    ) -> Result<Outcome, Rejection> {
        self.save_as(kv, self.event, parameters, record)
    }
}

/// Calls the handler of a command that needs no approval, or has it.
pub(crate) fn dispatch(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    command: &RecordsCommand,
) -> Result<Outcome, Rejection> {
    let context = RecordsContext::new(context, command);
    let outcome = command.handle(kv, &context, clock)?;
    debug_assert!(context.is_permitted.get(), "{} has not checked its permission", command.name());
    Ok(outcome)
}

/// Executes a command. If it expects another revision than the current one, it is rejected for that
/// reason first, because the other reasons can follow from the change that the client does not know.
/// Exceptions are missing permissions, and records that do not exist or were destroyed.
pub(crate) fn execute(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    command: &RecordsCommand,
) -> Result<Outcome, Rejection> {
    if command.rules().approval != Approval::None && cluster::mode(kv) == ClusterMode::Production {
        return changes::propose(kv, &RecordsContext::new(context, command), clock, command);
    }
    let result = dispatch(kv, context, clock, command);
    if let Err(rejection) = &result
        && !matches!(rejection.kind(), ErrorKind::PermissionDenied | ErrorKind::NotFound)
        && rejection.code != RejectionCode::EvidenceDestroyed
    {
        let (_, evidence, record) = attempted(command);
        let metadata =
            evidence.map(|id| RecordName { kind: RecordKind::Evidence, id: id.to_string() });
        metadata.or(record).map_or(Ok(()), |name| context.check_revision(kv, &name))?;
    }
    result
}

/// Returns the name and the subject of a command, for the entry that records its rejection.
pub(crate) fn attempted(
    command: &RecordsCommand,
) -> (&'static str, Option<EvidenceId>, Option<RecordName>) {
    let Subject { evidence, record, .. } = command.rules().subject;
    // An invalid ID must not become part of a key.
    let record = record.filter(|(_, id)| check_id("id", id, CASE_BYTES_MAX).is_ok());
    (command.name(), evidence, record.map(|(kind, id)| RecordName { kind, id: id.to_owned() }))
}
