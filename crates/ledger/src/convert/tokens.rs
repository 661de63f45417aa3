//! State, commands and queries of tokens.

use custos_wire::{proto_message, proto_oneof};

use crate::{
    proto::{self, internal},
    tokens::{
        Admission, CreateLink, CreateSignInLink, EndSignOn, GetPermissions, GetToken, Link,
        LinkTarget, OpenLink, Permission, RenewSession, RevokeLink, Session, SignIn, SignInLink,
        SignOn, SignOut, Token, TokenAccess, TokenCommand, TokenKind, Visitor,
    },
};

proto_message!(Token => proto::Token {
    id,
} required { owner, kind } renamed { expires_at as expires_at_ms });
proto_oneof!(TokenKind => proto::token::Kind { SignInLink, Session, Link });
proto_message!(SignInLink => proto::SignInLink {});
proto_message!(Session => proto::Session { key } renamed { active_at as active_at_ms });
proto_message!(Link => proto::Link { log_index, wrong_codes, last_wrong_code, admissions }
    required { target });
proto_message!(Admission => proto::Admission { visitor } renamed { at as at_ms });
proto_message!(Visitor => proto::Visitor { id, address, starts_over });
proto_message!(LinkTarget => proto::LinkTarget {
    evidence_id, range, purpose, grant, session, code,
});

proto_oneof!(TokenCommand => proto::token_command::Command {
    CreateSignInLink, SignIn, RenewSession, SignOut, CreateLink, OpenLink, RevokeLink, SignOn,
    EndSignOn, Account,
});
proto_message!(SignOn => proto::SignOn { id_token, session, key });
proto_message!(EndSignOn => proto::EndSignOn { logout_token });
proto_message!(CreateSignInLink => proto::CreateSignInLink { id, valid_seconds });
proto_message!(SignIn => proto::SignIn { link, session, key });
proto_message!(RenewSession => proto::RenewSession { session });
proto_message!(SignOut => proto::SignOut { session });
proto_message!(CreateLink => proto::CreateLink { id, valid_seconds } required { target });
proto_message!(OpenLink => proto::OpenLink { link, code, visitor });
proto_message!(RevokeLink => proto::RevokeLink { link });

proto_message!(GetToken => internal::TokenQuery { secret } renamed { now as now_ms });
proto_message!(TokenAccess => internal::TokenAccess { session, grant, view, derivatives, derived }
    required { token });
proto_message!(GetPermissions => internal::PermissionsQuery { org_unit, evidence_id });

/// Leaves out the names that this version does not know.
pub(super) fn permissions_of(names: &[String]) -> Vec<Permission> {
    let named = |name: &String| Permission::ALL.iter().find(|it| format!("{it:?}") == *name);
    names.iter().filter_map(named).copied().collect()
}
