"""Keys and certificates, for the control plane and for pods."""

from datetime import datetime, timedelta, timezone

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

NEW_KEY = {
    "ECDSA": lambda: ec.generate_private_key(ec.SECP256R1()),
    "RSA": lambda: rsa.generate_private_key(65537, 2048),
}
KEY_ENCODINGS = {"PKCS1": PrivateFormat.TraditionalOpenSSL, "PKCS8": PrivateFormat.PKCS8}
# By the names that cert-manager gives them, in the order of their bits.
USAGES = ["digital signature", "content commitment", "key encipherment", "data encipherment", "key agreement",
          "cert sign", "crl sign", "encipher only", "decipher only"]
EXTENDED_USAGES = {"server auth": x509.OID_SERVER_AUTH, "client auth": x509.OID_CLIENT_AUTH}


def certify(key, subject, usages, names=(), issuer=None, lifetime=timedelta(days=365)):
    """Signs a certificate. `subject` lists (OID, value); `issuer` is (certificate, key), or None for a root."""
    subject = x509.Name([x509.NameAttribute(*part) for part in subject])
    issuer_name, signer = (issuer[0].subject, issuer[1]) if issuer else (subject, key)
    now = datetime.now(timezone.utc)
    builder = (
        x509.CertificateBuilder().subject_name(subject).issuer_name(issuer_name).public_key(key.public_key())
        .serial_number(x509.random_serial_number()).not_valid_before(now).not_valid_after(now + lifetime)
        .add_extension(x509.BasicConstraints(ca=issuer is None, path_length=None), critical=True)
    )
    if any(bits := [usage in usages for usage in USAGES]):
        builder = builder.add_extension(x509.KeyUsage(*bits), critical=True)
    if extended := [EXTENDED_USAGES[usage] for usage in usages if usage not in USAGES]:
        builder = builder.add_extension(x509.ExtendedKeyUsage(extended), critical=False)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=not subject)
    return builder.sign(signer, None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256())


def certificate_pem(certificate):
    return certificate.public_bytes(Encoding.PEM).decode()


def key_pem(key, encoding="PKCS1"):
    return key.private_bytes(Encoding.PEM, KEY_ENCODINGS[encoding], NoEncryption()).decode()
