//! Commands and queries of accounts.

use custos_core::records::ConfirmEnrolment;
use custos_wire::{proto_message, proto_oneof};

use crate::{
    accounts::{
        AccountCommand, AccountPage, Authenticate, Browser, ChangeCredentials, CredentialChange,
        Enrol, GetInvitation, Invited, ListAccounts, NewCredential, NewPasskey, NewPassword,
        PasswordProof, Proof,
    },
    proto::{self, internal},
    tokens::Account,
};

proto_message!(ConfirmEnrolment => proto::ConfirmEnrolment { key, check_code } required { person });

proto_message!(Account => proto::AccountCommand {} required { browser, command });
proto_message!(Browser => proto::Browser {
    session, key, address,
} renamed { challenged_at as challenged_at_ms });
proto_oneof!(AccountCommand => proto::account_command::Command {
    Enrol, Authenticate, ChangeCredentials,
});
proto_message!(Enrol => proto::Enrol { secret, name, title } required { credential });
proto_oneof!(NewCredential => proto::enrol::Credential { Passkey, Password });
proto_message!(NewPasskey => proto::NewPasskey { origin, response });
proto_message!(NewPassword => proto::NewPassword { verifier, totp_secret, code });
proto_message!(PasswordProof => proto::PasswordProof { person, signature, code });
proto_message!(Authenticate => proto::Authenticate {} required { proof });
proto_oneof!(Proof => proto::authenticate::Proof { Passkey, Password });
proto_message!(ChangeCredentials => proto::ChangeCredentials {} required { proof, change });
proto_oneof!(Proof => proto::change_credentials::Proof { Passkey, Password });
proto_oneof!(CredentialChange => proto::change_credentials::Change {
    AddPasskey, SetPassword, Remove,
});

proto_message!(GetInvitation => internal::InvitationQuery { id } renamed { now as now_ms });
proto_message!(Invited => internal::Invited { is_open, person });
proto_message!(ListAccounts => internal::AccountsQuery { own, names, invited, after, limit });
proto_message!(AccountPage => internal::AccountPage { accounts, next });
