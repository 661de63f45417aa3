//! Accounts of the console.

use crate::{
    core::accounts::{AccountStatus, PasskeyStatus},
    wire::{proto_message, v1},
};

proto_message!(AccountStatus => v1::AccountStatus {
    key, passkeys, has_password, invited_until, change, failures,
} required { person });
proto_message!(PasskeyStatus => v1::PasskeyStatus { id, origin } required { added_at, used_at });
