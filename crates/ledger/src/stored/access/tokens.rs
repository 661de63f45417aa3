//! Tokens.
//!
//! - `0x80 ‖ ID` → `Token`.
//! - `0x81 ‖ name of the owner ‖ 0x00 ‖ class (u8) ‖ expiry (i64) ‖ ID` → empty.

use custos_core::{Timestamp, TokenId};

use crate::{
    Kv, KvRead, proto,
    stored::{load_all, load_message, prefix, save_message, scan_after},
    tokens::{Token, TokenKind},
};

/// Each owner has a limit for each class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TokenClass {
    SignInLink = 0,
    Session = 1,
    SessionLink = 2,
    BearerLink = 3,
}

impl TokenClass {
    pub(crate) fn of(token: &Token) -> Self {
        match &token.kind {
            TokenKind::SignInLink(_) => Self::SignInLink,
            TokenKind::Session(_) => Self::Session,
            TokenKind::Link(link) if link.target.session.is_some() => Self::SessionLink,
            TokenKind::Link(_) => Self::BearerLink,
        }
    }
}

pub(crate) fn load(kv: &impl KvRead, id: TokenId) -> Option<Token> {
    load_message::<proto::Token, _>(kv, &key(id))
}

pub(crate) fn all(kv: &impl KvRead) -> Vec<Token> {
    load_all::<proto::Token, _>(kv, prefix::TOKEN)
}

/// Saves a token. To change its owner, class or expiry, delete it first.
pub(crate) fn save(kv: &mut impl Kv, token: &Token) {
    save_message::<proto::Token>(kv, &key(token.id), token);
    kv.put(&owner_key(token), Vec::new());
}

pub(crate) fn delete(kv: &mut impl Kv, id: TokenId) {
    if let Some(token) = load(kv, id) {
        kv.delete(&key(id));
        kv.delete(&owner_key(&token));
    }
}

/// Returns expiry and ID of the tokens of an owner, earliest first.
pub(crate) fn of_owner(
    kv: &impl KvRead,
    name: &str,
    class: TokenClass,
) -> Vec<(Timestamp, TokenId)> {
    let item = |(key, _): (Vec<u8>, _)| {
        let (rest, id) = key.split_last_chunk().expect("the key ends with an ID");
        let expiry = i64::from_be_bytes(*rest.last_chunk().expect("the key has a time"));
        (Timestamp::from_millis(expiry), TokenId(*id))
    };
    scan_after(kv, &owner_prefix(name, class), None, usize::MAX).into_iter().map(item).collect()
}

fn key(id: TokenId) -> Vec<u8> {
    [&[prefix::TOKEN][..], id.as_bytes()].concat()
}

fn owner_prefix(name: &str, class: TokenClass) -> Vec<u8> {
    [&[prefix::TOKEN_OF_OWNER], name.as_bytes(), &[0, class as u8]].concat()
}

fn owner_key(token: &Token) -> Vec<u8> {
    let prefix = owner_prefix(&token.owner.name, TokenClass::of(token));
    [&prefix[..], &token.expires_at.as_millis().to_be_bytes(), token.id.as_bytes()].concat()
}
