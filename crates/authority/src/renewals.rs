//! Certificates of a node that the authority signs in advance, so that the node can change to the
//! next one while the key of the authority is offline (ADR 51).

use std::path::{Path, PathBuf};

use custos_core::Timestamp;
use x509_parser::prelude::{Pem, X509Certificate};

/// Browsers accept at most 398 days from a public authority, and some limit private ones too.
pub(crate) const VALID_DAYS: u32 = 397;
/// A renewal has been valid for five weeks when it is first used, because clocks differ.
pub(crate) const INTERVAL_DAYS: u32 = 270;
/// A certificate is replaced this long before it expires.
const MARGIN_DAYS: u32 = 90;

/// Returns the file with the renewals of a certificate: `node.renewals.pem` for `node.pem`.
#[must_use]
pub fn renewals_path(certificate: &Path) -> PathBuf {
    certificate.with_extension("renewals.pem")
}

/// Returns the certificate to use now: `installed` until it is about to expire, and then one of
/// `renewals` with the same key and authority. All are in PEM.
#[must_use]
pub fn current_certificate<'a>(installed: &'a str, renewals: &'a str, now: Timestamp) -> &'a str {
    let origin =
        |it: &X509Certificate<'_>| (it.public_key().raw.to_vec(), it.issuer().as_raw().to_vec());
    let own = inspect(installed, origin);
    let mut latest = (now, installed);
    for pem in [installed].into_iter().chain(renewals.split_inclusive("END CERTIFICATE-----\n")) {
        match inspect(pem, |it| (Some(origin(it)) == own, validity(it))) {
            Some((true, (from, until))) if from <= now && until > latest.0 => latest = (until, pem),
            _ => {}
        }
        if latest.0 > now.plus_days(MARGIN_DAYS) {
            break;
        }
    }
    latest.1
}

/// Reads the first certificate of a PEM text.
pub(crate) fn inspect<T>(pem: &str, read: impl FnOnce(&X509Certificate<'_>) -> T) -> Option<T> {
    let pem = Pem::iter_from_buffer(pem.as_bytes()).next()?.ok()?;
    Some(read(&pem.parse_x509().ok()?))
}

pub(crate) fn validity(certificate: &X509Certificate<'_>) -> (Timestamp, Timestamp) {
    let times = [certificate.validity().not_before, certificate.validity().not_after];
    times.map(|it| Timestamp::from_millis(it.timestamp() * 1000)).into()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::Directory;

    #[test]
    fn a_server_has_a_valid_certificate_on_any_day_until_its_authority_expires() {
        let [keep, tls] = [(); 2].map(|()| tempfile::tempdir().expect("tempdir"));
        let ca = Directory { path: keep.path(), now: Timestamp::from_millis(1_800_000_000_000) };
        ca.init().expect("created");
        let install = || {
            ca.install_server("a", vec!["a.example".to_owned()], tls.path()).expect("installed");
            ["node.pem", "node.renewals.pem"]
                .map(|it| fs::read_to_string(tls.path().join(it)).expect(it))
        };
        let [installed, renewals] = install();
        for day in (0..3650).step_by(19) {
            let now = ca.now.plus_days(day);
            let current = current_certificate(&installed, &renewals, now);
            let (from, until) = inspect(current, validity).expect("a certificate");
            assert!(until >= ca.now.plus_days(3650.min(day + MARGIN_DAYS)), "day {day}");
            assert!(current == installed || from.plus_days(30) < now, "day {day}");
        }

        let ([with_new_key, _], late) = (install(), ca.now.plus_days(1000));
        for unusable in [&renewals, "", "junk"] {
            assert_eq!(current_certificate(&with_new_key, unusable, late), with_new_key);
        }
    }
}
