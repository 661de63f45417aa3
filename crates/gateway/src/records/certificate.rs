use custos_core::{
    Actor, Rejection, RejectionCode, Role, Rule,
    records::{AddKey, Key, Record, RecordKind, RecordName},
};
use custos_ledger::Command;

use crate::{Gateway, GatewayError};

/// Longest certificate signing request: several times the size of an RSA-4096 request.
const REQUEST_BYTES_MAX: usize = 16 << 10;

/// A client certificate that the cluster's authority has signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedCertificate {
    /// The certificate in PEM.
    pub certificate_pem: String,
    /// The certificate of the authority in PEM.
    pub ca_pem: String,
    /// SHA-256 of the certified `SubjectPublicKeyInfo`.
    pub fingerprint: [u8; 32],
}

/// The certificate authority of a cluster.
pub trait CertificateAuthority: Send + Sync {
    /// Signs a client certificate with common name `name` and organizational unit `role`. Uses only
    /// the public key of the certificate signing request (RFC 2986, PEM).
    ///
    /// # Errors
    /// The reason if the request is invalid.
    fn sign(&self, request_pem: &str, name: &str, role: Role) -> Result<SignedCertificate, String>;
}

impl Gateway {
    /// Issues a client certificate for an active person or station in the directory, and
    /// registers its key.
    ///
    /// # Errors
    /// If the actor may not issue certificates, the directory has no such active entry, the cluster
    /// has no certificate authority, or the request is invalid.
    pub async fn issue_certificate(
        &self,
        actor: &Actor,
        name: &str,
        request_pem: &str,
    ) -> Result<SignedCertificate, GatewayError> {
        check_permission(actor)?;
        let role = self.role_in_directory(actor, name).await?;
        let Some(authority) = &self.inner.deps.authority else {
            let reason = format!(
                "this cluster has no certificate authority; sign the certificate with your own, \
                 with CN {name} and OU {role}"
            );
            let code = RejectionCode::InvalidState;
            return Err(Rejection::new(code, Rule::R26, "certificate", reason).into());
        };
        if request_pem.len() > REQUEST_BYTES_MAX {
            let reason = format!("{} bytes; limit is {REQUEST_BYTES_MAX}", request_pem.len());
            let code = RejectionCode::FieldTooLong;
            return Err(Rejection::new(code, Rule::I10, "request_pem", reason).into());
        }
        let signed = authority.sign(request_pem, name, role).map_err(|reason| {
            Rejection::new(RejectionCode::InvalidValue, Rule::R26, "request_pem", reason)
        })?;
        let key = AddKey { key: Key::id_of(signed.fingerprint), holder: name.to_owned(), role };
        let command = Command::Records { command: Box::new(key.into()), expected_revision: None };
        self.submit(actor, command).await?;
        Ok(signed)
    }

    /// Returns the role of an active person or station.
    async fn role_in_directory(&self, actor: &Actor, name: &str) -> Result<Role, GatewayError> {
        if name.is_empty() {
            return Err(super::no_record("name", name).into());
        }
        for kind in [RecordKind::Person, RecordKind::Station] {
            let found = self.read_as(actor, RecordName { kind, id: name.to_owned() }).await?;
            let (role, active) = match found.map(|it| it.record) {
                Some(Record::Person(person)) => (person.role, person.active),
                Some(Record::Station(station)) => (Role::Station, station.active),
                Some(_) => return Err(GatewayError::unexpected("a directory query")),
                None => continue,
            };
            if active {
                return Ok(role);
            }
            let reason = format!("{name} is not active");
            let code = RejectionCode::RecordInactive;
            return Err(Rejection::new(code, Rule::R26, "name", reason).into());
        }
        let reason = format!("there is no person or station {name}");
        Err(Rejection::new(RejectionCode::NotFound, Rule::R26, "name", reason).into())
    }
}

fn check_permission(actor: &Actor) -> Result<(), Rejection> {
    match actor.role {
        Role::Administrator | Role::Developer => Ok(()),
        role => {
            let reason = format!("{role} may not issue certificates");
            Err(Rejection::new(RejectionCode::PermissionDenied, Rule::R23, "role", reason))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r23_only_administrators_and_developers_may_issue_certificates() {
        for role in Role::ALL {
            let expected = matches!(role, Role::Administrator | Role::Developer);
            let checked = check_permission(&Actor { role: *role, ..Actor::system() });
            assert_eq!(checked.is_ok(), expected, "{role}");
        }
    }
}
