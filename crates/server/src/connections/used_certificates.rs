//! The certificates that this process has seen, until they are in the custody log. Authorities work
//! without the cluster, so the first use is the earliest time at which it can know a certificate.

use std::collections::{HashSet, VecDeque};

use aws_lc_rs::digest::{SHA256, digest};
use custos_core::{Sha256Hash, Timestamp};
use custos_ledger::maintenance::{CERTIFICATE_TEXT_BYTES_MAX, UsedCertificate};
use custos_remote::Caller;
use parking_lot::Mutex;
use x509_parser::{
    prelude::{FromDer, X509Certificate},
    time::ASN1Time,
};

/// Most certificates that wait, and most that are remembered.
const CERTIFICATES_MAX: usize = 8192;

#[derive(Default)]
pub(crate) struct UsedCertificates(Mutex<State>);

#[derive(Default)]
struct State {
    known: HashSet<Sha256Hash>,
    waiting: VecDeque<UsedCertificate>,
}

impl UsedCertificates {
    /// If too many wait, a later connection adds the certificate.
    pub(crate) fn add(&self, der: &[u8]) {
        let (fingerprint, mut state) = (sha256(der), self.0.lock());
        if state.known.contains(&fingerprint) || state.waiting.len() >= CERTIFICATES_MAX {
            return;
        }
        if state.known.len() >= CERTIFICATES_MAX {
            state.known.clear();
        }
        state.known.insert(fingerprint);
        state.waiting.extend(describe(der));
    }

    pub(crate) fn oldest(&self) -> Option<UsedCertificate> {
        self.0.lock().waiting.front().cloned()
    }

    pub(crate) fn remove_oldest(&self) {
        self.0.lock().waiting.pop_front();
    }
}

fn sha256(bytes: &[u8]) -> Sha256Hash {
    Sha256Hash(digest(&SHA256, bytes).as_ref().try_into().expect("SHA-256 gives 32 bytes"))
}

/// The ledger accepts the result, whatever the authority has put into the certificate.
fn describe(der: &[u8]) -> Option<UsedCertificate> {
    let (_, parsed) = X509Certificate::from_der(der).ok()?;
    let time = |it: ASN1Time| Timestamp::from_millis(it.timestamp().max(0) * 1000);
    let line = |text: String| {
        let text = text.replace(char::is_control, "\u{fffd}");
        text[..text.floor_char_boundary(CERTIFICATE_TEXT_BYTES_MAX)].to_owned()
    };
    let holder = Caller::of(Some(der)).description();
    Some(UsedCertificate {
        fingerprint: sha256(der),
        key: sha256(parsed.public_key().raw),
        holder: line(holder.unwrap_or_else(|| parsed.subject().to_string())),
        issuer: line(parsed.issuer().to_string()),
        valid_from: time(parsed.validity().not_before),
        valid_until: time(parsed.validity().not_after),
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn a_certificate_waits_once_and_cannot_avoid_its_entry_with_unusual_fields() {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, "档\n".repeat(300));
        params.not_before = date_time_ymd(1960, 1, 1);
        let certificate = params.self_signed(&KeyPair::generate().expect("a key")).expect("signed");
        let used = UsedCertificates::default();
        used.add(certificate.der());
        let found = used.oldest().expect("waits");
        for text in [found.holder, found.issuer] {
            assert!(text.len() <= CERTIFICATE_TEXT_BYTES_MAX && text.starts_with("CN=档\u{fffd}"));
        }
        assert_eq!(found.valid_from.as_millis(), 0);
        used.remove_oldest();
        used.add(certificate.der());
        assert_eq!(used.oldest(), None);
    }
}
