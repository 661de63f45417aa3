//! Queries on the standing of grants.

use custos_core::records::RecordsCommand;
use custos_wire::{FieldError, ProtoField, proto_message, proto_oneof};

use super::{field, required};
use crate::{
    proto::{self, internal},
    standing::{
        Consequences, GetConsequences, GivenUp, JudgeGrants, NamedGrants, Obstacle, Selection,
        Standing, WaitingGrants,
    },
};

proto_message!(JudgeGrants => internal::StandingsQuery {} required { selection }
    renamed { now as now_ms });
proto_oneof!(Selection => internal::standings_query::Selection { Named, OfEvidence, Waiting });
proto_message!(NamedGrants => internal::NamedGrants { ids, evidence });
proto_message!(WaitingGrants => internal::Nothing {});
proto_message!(Standing => internal::Standing {
    obstacle, is_partial, classification, org_unit, given_up,
} required { grant });
proto_message!(GivenUp => internal::GivenUp { reason } required { redaction });
proto_message!(Consequences => internal::Consequences {
    replaces_account, grants, links, standings,
});

impl ProtoField<String> for Obstacle {
    fn to_proto(&self) -> String {
        self.name().to_owned()
    }

    fn from_proto(name: String) -> Result<Self, FieldError> {
        let found = Self::ALL.iter().find(|it| it.name() == name);
        found.copied().ok_or_else(|| FieldError::new("is unknown"))
    }
}

impl ProtoField<internal::ConsequencesQuery> for GetConsequences {
    fn to_proto(&self) -> internal::ConsequencesQuery {
        let sent = |it: &RecordsCommand| proto::RecordsCommand {
            command: Some(it.to_proto()),
            expected_revision: None,
        };
        let commands = self.commands.iter().map(sent).collect();
        internal::ConsequencesQuery { commands, now_ms: self.now.to_proto() }
    }

    fn from_proto(sent: internal::ConsequencesQuery) -> Result<Self, FieldError> {
        let commands = sent.commands.into_iter().map(|it| required("commands", it.command));
        Ok(Self { commands: commands.collect::<Result<_, _>>()?, now: field("now", sent.now_ms)? })
    }
}
