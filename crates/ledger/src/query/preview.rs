//! Tells what the commands of an import would do. It runs their real handlers on a state that is
//! then thrown away, so no rule has a second implementation.

use custos_core::{
    Actor, Rejection, RejectionDetail,
    records::{Record, RecordsCommand, RecordsPolicy},
};
use custos_wire::{
    FieldError, ProtoField, proto_message,
    v1::{self, import_command::Command as Sent},
};

use crate::{
    Command, Envelope, KvRead, Outcome,
    apply::{checks::check_count, context::CommandContext, dispatch, restore},
    kv::Overlay,
    stored::retention::clock,
};

/// Most commands of a preview.
pub const COMMANDS_MAX: usize = 1000;

/// Requests a verdict for each command. Each sees the effects of those before it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PreviewImport {
    /// Commands that `custos.v1.ImportCommand` can hold.
    pub commands: Vec<RecordsCommand>,
}

/// What a command would do.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Verdict {
    /// It would become a change that a second administrator must approve.
    pub proposed: bool,
    /// Why the command would be rejected, or the approval if it is proposed.
    pub rejection: Option<Rejection>,
}

/// The response to [`PreviewImport`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Preview {
    /// One for each command.
    pub verdicts: Vec<Verdict>,
}

pub(crate) fn respond(
    kv: &dyn KvRead,
    actor: &Actor,
    PreviewImport { commands }: &PreviewImport,
) -> Result<Preview, Rejection> {
    check_count("commands", commands.len(), COMMANDS_MAX)?;
    let Some(mut clock) = clock::load(&kv) else {
        let (code, rule) = (custos_core::RejectionCode::InvalidState, custos_core::Rule::R10);
        return Err(Rejection::new(code, rule, "cluster", "is not initialized"));
    };
    let [mut executed, mut approved] = [kv; 2].map(Overlay::new);
    let mut judge = |command: &RecordsCommand| {
        let envelope = Envelope {
            request_id: [0; 16],
            actor: actor.clone(),
            entry_salt: [0; 16],
            signature: None,
            command: Command::Records { command: command.clone().into(), expected_revision: None },
        };
        envelope.encode_checked()?;
        restore::check_confirmed(&executed, &clock, &envelope.command)?;
        let mut context = CommandContext::new(&executed, &envelope, &clock)?;
        let proposed = matches!(
            dispatch::execute(&mut executed, &context, &mut clock, command)?,
            Outcome::RecordsChanged { record: Some(it), .. } if matches!(it.record, Record::Change(_))
        );
        context.is_approved = true;
        let approval =
            proposed.then(|| dispatch::dispatch(&mut approved, &context, &mut clock, command));
        Ok(Verdict { proposed, rejection: approval.and_then(Result::err) })
    };
    let rejected = |rejection| Verdict { proposed: false, rejection: Some(rejection) };
    Ok(Preview { verdicts: commands.iter().map(|it| judge(it).unwrap_or_else(rejected)).collect() })
}

/// Checks the values of a policy that would replace the `current` one.
///
/// # Errors
/// The rejection that its command would get.
pub fn check_policy(policy: &RecordsPolicy, current: &RecordsPolicy) -> Result<(), Rejection> {
    crate::retention::policy::check(policy, current.min_retention_days)
}

macro_rules! import_commands {
    ($($name:ident),+) => {
        impl ProtoField<v1::PreviewImportRequest> for PreviewImport {
            fn to_proto(&self) -> v1::PreviewImportRequest {
                let sent = self.commands.iter().map(|command| match command {
                    $(RecordsCommand::$name(it) => Some(Sent::$name(it.to_proto())),)+
                    // The receiver rejects it.
                    _ => None,
                });
                let commands = sent.map(|command| v1::ImportCommand { command }).collect();
                v1::PreviewImportRequest { commands }
            }

            fn from_proto(sent: v1::PreviewImportRequest) -> Result<Self, FieldError> {
                let parsed = sent.commands.into_iter().map(|sent| match sent.command {
                    $(Some(Sent::$name(it)) => ProtoField::from_proto(it).map(RecordsCommand::$name),)+
                    None => Err(FieldError::required()),
                });
                let commands = parsed.collect::<Result<_, _>>();
                Ok(Self { commands: commands.map_err(|error| error.in_field("commands"))? })
            }
        }
    };
}
import_commands!(
    UpdateOrgUnit,
    UpdatePerson,
    UpdateRecorder,
    UpdateStation,
    CreateCase,
    UpdateCase,
    SetCaseParties
);

proto_message!(Preview => v1::PreviewImportResponse { verdicts });

impl ProtoField<v1::ImportVerdict> for Verdict {
    fn to_proto(&self) -> v1::ImportVerdict {
        let rejection = self.rejection.clone().map(|it| v1::ImportRejection {
            reason: it.code.to_string(),
            rule: it.rule.to_string(),
            field: it.field,
            message: it.reason,
            metadata: RejectionDetail::to_metadata(it.detail.as_deref()),
        });
        v1::ImportVerdict { proposed: self.proposed, rejection }
    }

    fn from_proto(sent: v1::ImportVerdict) -> Result<Self, FieldError> {
        let parse = |it: v1::ImportRejection| match (it.reason.parse(), it.rule.parse()) {
            (Ok(code), Ok(rule)) => {
                let detail = RejectionDetail::from_metadata(&it.metadata);
                Ok(Rejection { code, rule, field: it.field, reason: it.message, detail })
            }
            _ => Err(FieldError::new("has an unknown reason or rule").in_field("rejection")),
        };
        Ok(Self { proposed: sent.proposed, rejection: sent.rejection.map(parse).transpose()? })
    }
}
