//! Searches a chain of certificates from the signer of a time-stamp to one that the user trusts.

use super::{Checked, NotVerified, all, certificate::Certificate};
use crate::Invalid;

/// Most issuers that one search tries. Certificates that sign each other form very many chains.
const ISSUERS_TRIED_MAX: usize = 32;

pub(super) fn verify<'a>(
    signer: &'a Certificate<'a>,
    enclosed: &'a [Certificate<'a>],
    roots: &'a [Certificate<'a>],
    time_ms: i64,
) -> Checked {
    let mut search = Search { enclosed, roots, time_ms, tried: 0 };
    let chain = if search.is_trusted(signer) { Ok(()) } else { search.above(&[signer]) };
    all([chain, signer.check_critical_extensions()])
}

struct Search<'a> {
    enclosed: &'a [Certificate<'a>],
    roots: &'a [Certificate<'a>],
    time_ms: i64,
    tried: usize,
}

impl<'a> Search<'a> {
    fn is_trusted(&self, certificate: &Certificate<'_>) -> bool {
        self.roots.iter().any(|it| it.whole == certificate.whole)
    }

    /// Returns the best result of all ways to continue a chain.
    fn above(&mut self, chain: &[&'a Certificate<'a>]) -> Checked {
        let last = chain[chain.len() - 1];
        let mut best = Err(Invalid::new("is not from a trusted authority").into());
        for issuer in self.roots.iter().chain(self.enclosed) {
            let is_new = chain.iter().all(|it| it.whole != issuer.whole);
            if issuer.subject != last.issuer || !is_new || self.tried == ISSUERS_TRIED_MAX {
                continue;
            }
            self.tried += 1;
            let signed = last.check_signed_by(issuer);
            if matches!(signed, Err(NotVerified::Invalid(_))) {
                continue;
            }
            let mut checks =
                vec![signed, issuer.check_time(self.time_ms), issuer.check_issues(chain)];
            if !self.is_trusted(issuer) {
                checks.extend([issuer.check_is_intermediate(), issuer.check_critical_extensions()]);
                checks.push(self.above(&[chain, &[issuer]].concat()));
            }
            match all(checks) {
                Ok(()) => return Ok(()),
                found if matches!(best, Err(NotVerified::Invalid(_))) => best = found,
                _ => {}
            }
        }
        best
    }
}
