//! Turns a password into a signing key. So the slow hash runs on the gateway, the ledger only checks a
//! signature, and no command has a value that would work a second time (ADR 52).

use std::collections::BTreeSet;

use argon2::{Algorithm, Argon2, Params, Version};
use custos_gateway::Gateway;
use custos_verify::note::SigningKey;
use tokio::{sync::Semaphore, task::spawn_blocking};
use unicode_normalization::UnicodeNormalization;

use crate::failure::Failure;

const CHARS: std::ops::RangeInclusive<usize> = 12..=256;
const DIFFERENT_CHARS_MIN: usize = 6;
/// What people try first. It does not count for the different characters.
const COMMON: [&str; 8] =
    ["1234567890", "123456789", "123456", "password", "qwertyuiop", "qwerty", "abcdef", "custos"];
/// Stored verifiers depend on both.
const MEMORY_KIB: u32 = 19 << 10;
const PASSES: u32 = 2;

/// Limits the memory and the processors that hashes take from playback.
static HASHES: Semaphore = Semaphore::const_new(2);

pub(super) async fn key(
    gateway: &Gateway,
    name: &str,
    password: &str,
) -> Result<SigningKey, Failure> {
    let (salt, password) = (gateway.password_salt(name).await?, password.to_owned());
    let permit = HASHES.acquire().await;
    let hashed = spawn_blocking(move || (seed(&password, &salt), permit).0);
    Ok(SigningKey::new(&hashed.await.expect("hashing does not panic")))
}

/// Input methods type the same characters in several forms.
fn normalized(password: &str) -> String {
    password.nfkc().collect()
}

fn seed(password: &str, salt: &[u8; 32]) -> [u8; 32] {
    let params = Params::new(MEMORY_KIB, PASSES, 1, None).expect("they are valid");
    let (argon2, mut seed) = (Argon2::new(Algorithm::Argon2id, Version::V0x13, params), [0; 32]);
    argon2
        .hash_password_into(normalized(password).as_bytes(), salt, &mut seed)
        .expect("the lengths are valid");
    seed
}

/// Rejects a new password that is mistyped or easy to guess.
pub(super) fn check(password: &str, repeated: &str, name: &str) -> Result<(), Failure> {
    let password = normalized(password);
    let rest = password.to_lowercase().replace(&name.to_lowercase(), "");
    let rest = COMMON.iter().fold(rest, |rest, common| rest.replace(common, ""));
    let (field, id) = if !CHARS.contains(&password.chars().count()) {
        ("new_password", "password-wrong-length")
    } else if rest.chars().collect::<BTreeSet<_>>().len() < DIFFERENT_CHARS_MIN {
        ("new_password", "password-guessable")
    } else if password != normalized(repeated) {
        ("repeated", "password-mistyped")
    } else {
        return Ok(());
    };
    Err(Failure::said(field, id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_keeps_its_key_in_all_versions_and_input_methods() {
        for typed in ["river lamp 42 tea", "ｒｉｖｅｒ　lamp ４２ tea"] {
            let seed = data_encoding::HEXLOWER.encode(&seed(typed, &[b's'; 32]));
            assert_eq!(seed, "7cdaf5ff7ce0f281f2228e4edc3d29f4886019b163adbbab2940b79431651158");
        }
    }

    #[test]
    fn weak_and_mistyped_passwords_are_rejected() {
        for weak in ["river lamp", "aaaabbbbcccc", "Zhao.Min2026", "Password123456!"] {
            assert!(check(weak, weak, "zhao.min").is_err(), "{weak}");
        }
        assert!(check("river lamp 42 tea", "river lamp 42 tee", "zhao.min").is_err());
        assert!(check("river lamp 42 tea", "river lamp 42 tea", "zhao.min").is_ok());
    }
}
