//! The sign-in of a controller. A token carries its expiry, so none is stored.

use std::time::Instant;

use custos_gateway_client::random_upload_key;

pub(super) const USER: &str = "axis";
pub(super) const LIFETIME_SECONDS: u64 = 15 * 60;

/// Secrets are compared as a `blake3::Hash`, which takes constant time.
pub(super) struct Tokens {
    key: blake3::Hash,
    /// Lost in a restart. The controller then signs in again.
    secret: [u8; 32],
    started: Instant,
}

impl Tokens {
    pub(super) fn new(key: &str) -> Self {
        Self {
            key: blake3::hash(key.as_bytes()),
            secret: random_upload_key().0,
            started: Instant::now(),
        }
    }

    /// Returns a token if user and key are right.
    pub(super) fn issue(&self, user: &str, key: &str) -> Option<String> {
        let is_right = user == USER && blake3::hash(key.as_bytes()) == self.key;
        is_right.then(|| self.token(self.started.elapsed().as_secs() + LIFETIME_SECONDS))
    }

    pub(super) fn accepts(&self, token: &str) -> bool {
        let expiry = token.split_once('.').and_then(|(expiry, _)| expiry.parse().ok());
        expiry.is_some_and(|expiry| {
            self.started.elapsed().as_secs() < expiry
                && blake3::hash(self.token(expiry).as_bytes()) == blake3::hash(token.as_bytes())
        })
    }

    fn token(&self, expiry: u64) -> String {
        format!("{expiry}.{}", blake3::keyed_hash(&self.secret, &expiry.to_le_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_needs_the_key_expires_and_cannot_be_extended() {
        let tokens = Tokens::new("key");
        assert_eq!((tokens.issue(USER, ""), tokens.issue("other", "key")), (None, None));
        let token = tokens.issue(USER, "key").expect("right");
        assert!(tokens.accepts(&token));
        for wrong in
            [String::new(), tokens.token(0), format!("9{token}"), Tokens::new("key").token(900)]
        {
            assert!(!tokens.accepts(&wrong), "{wrong}");
        }
    }
}
