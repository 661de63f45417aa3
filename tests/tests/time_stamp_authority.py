"""Makes certificates and RFC 3161 responses, right and wrong ones, byte by byte. `openssl` makes keys and signatures."""

from __future__ import annotations

import hashlib
import os
import ssl
import subprocess
from dataclasses import dataclass, field
from functools import cache, cached_property
from pathlib import Path

PKCS = "1.2.840.113549.1"
TST_INFO, TIME_STAMPING = f"{PKCS}.9.16.1.4", "1.3.6.1.5.5.7.3.8"
# For each hash: its own identifier, that with RSA, and that with a curve.
HASHES = {
    "sha1": ("1.3.14.3.2.26", f"{PKCS}.1.5", "1.2.840.10045.4.1"),
    "sha256": ("2.16.840.1.101.3.4.2.1", f"{PKCS}.1.11", "1.2.840.10045.4.3.2"),
    "sha384": ("2.16.840.1.101.3.4.2.2", f"{PKCS}.1.12", "1.2.840.10045.4.3.3"),
    "sha512": ("2.16.840.1.101.3.4.2.3", f"{PKCS}.1.13", "1.2.840.10045.4.3.4"),
    "sm3": ("1.2.156.10197.1.401", "1.2.156.10197.1.504", "1.2.156.10197.1.501"),
}
EDWARDS = {"ED25519": "1.3.101.112", "ED448": "1.3.101.113"}
TRUE = b"\x01\x01\xff"


def openssl(*args: str) -> bytes:
    done = subprocess.run(["openssl", *args], capture_output=True)
    assert done.returncode == 0, f"{args}: {done.stderr.decode()}"
    return done.stdout


def der(tag: int, *parts: bytes) -> bytes:
    size = sum(map(len, parts))
    length = [size] if size < 128 else [0x81, size] if size < 256 else [0x82, *divmod(size, 256)]
    return bytes([tag, *length]) + b"".join(parts)


def sequence(*parts: bytes) -> bytes:
    return der(0x30, *parts)


def integer(value: int) -> bytes:
    return der(2, value.to_bytes(value.bit_length() // 8 + 1, "big"))


def oid(text: str) -> bytes:
    first, second, *rest = map(int, text.split("."))
    return der(6, bytes(arc >> shift & 127 | (128 if shift else 0)
                        for arc in (40 * first + second, *rest) for shift in (21, 14, 7, 0) if arc >> shift or not shift))


def extension(arc: int, value: bytes, critical: bool = True) -> bytes:
    return sequence(oid(f"2.5.29.{arc}"), TRUE * critical, der(4, value))


IS_ISSUER, FOR_TIME_STAMPS = extension(19, sequence(TRUE)), extension(37, sequence(oid(TIME_STAMPING)))


@cache
def key_pair(kind: str, owner: str) -> tuple[str, bytes]:
    """Returns the file of the private key, and the public key. `kind` is a curve, or such as `RSA:2048`."""
    file, (name, _, bits) = f"{owner}-{kind.replace(':', '-')}.key", kind.partition(":")
    options = [name, "-pkeyopt", f"rsa_keygen_bits:{bits}"] if bits else ["EC", "-pkeyopt", f"group:{kind}"]
    openssl("genpkey", "-out", file, "-algorithm", *([kind] if kind in (*EDWARDS, "SM2") else options))
    return file, openssl("pkey", "-in", file, "-pubout", "-outform", "DER")


@dataclass
class Signer:
    """A key with its certificate, and the way in which it signs."""

    issuer: Signer | None
    kind: str = "P-256"
    hash: str = "sha256"
    salt: int | None = None  # Selects RSA-PSS.
    mask_hash: str | None = None
    name: str = "authority"
    key_of: str | None = None
    extensions: tuple[bytes, ...] = (FOR_TIME_STAMPS,)
    years: tuple[int, int] = (1999, 2999)
    serial: bytes = field(init=False, default_factory=lambda: der(2, b"\1" + os.urandom(8)))

    @property
    def subject(self) -> bytes:
        return sequence(der(0x31, sequence(oid("2.5.4.3"), der(12, self.name.encode()))))

    @property
    def algorithm(self) -> bytes:
        if self.salt is not None:
            own, mask = (sequence(oid(HASHES[it][0]), der(5)) for it in (self.hash, self.mask_hash or self.hash))
            salt = der(0xA2, integer(self.salt)) * (self.salt != 20)
            return sequence(oid(f"{PKCS}.1.10"), sequence(der(0xA0, own), der(0xA1, sequence(oid(f"{PKCS}.1.8"), mask)), salt))
        if self.kind.startswith("RSA"):
            return sequence(oid(HASHES[self.hash][1]), der(5))
        return sequence(oid(EDWARDS.get(self.kind) or HASHES[self.hash][2]))

    @property
    def key(self) -> tuple[str, bytes]:
        return key_pair(self.kind, self.key_of or self.name)

    def sign(self, message: bytes) -> bytes:
        options = "" if self.kind in EDWARDS else f"-digest {self.hash}"
        if self.salt is not None:
            options += f" -pkeyopt rsa_padding_mode:pss -pkeyopt rsa_pss_saltlen:{self.salt} -pkeyopt rsa_mgf1_md:{self.mask_hash or self.hash}"
        Path("to-sign").write_bytes(message)
        return openssl("pkeyutl", "-sign", "-rawin", "-in", "to-sign", "-inkey", self.key[0], *options.split())

    @cached_property
    def certificate(self) -> bytes:
        issuer = self.issuer or self
        times = (der(0x17, b"%02d0101000000Z" % (it % 100)) if it < 2050 else der(0x18, b"%d0101000000Z" % it) for it in self.years)
        fields = [self.serial, issuer.algorithm, issuer.subject, sequence(*times), self.subject, self.key[1]]
        if self.extensions:
            fields = [der(0xA0, integer(2)), *fields, der(0xA3, sequence(*self.extensions))]
        return sequence(sequence(*fields), issuer.algorithm, der(3, b"\0", issuer.sign(sequence(*fields))))

    @property
    def pem(self) -> str:
        return ssl.DER_cert_to_PEM_cert(self.certificate)

    def chain(self) -> list[Signer]:
        return [self, *(self.issuer.chain() if self.issuer else [])]


def issuer(above: Signer | None = None, *args: str | int, **fields: object) -> Signer:
    return Signer(above, *args, **{"name": f"below-{above.name}" if above else "root", "extensions": (IS_ISSUER,)} | fields)


def response(signer: Signer, digest: bytes, *, time: bytes = b"20300102030405Z", status: int = 0, version: int = 1,
             content_type: str = TST_INFO, enclosed: list[Signer] | None = None, signer_id: bytes = b"", algorithm: bytes = b"",
             names: Signer | None = None, names_with: str | None = "sha256", signers: int = 1) -> bytes:
    """Returns a `TimeStampResp`. Its signed attributes have the hash `names_with` of the certificate of `names`."""
    imprint = sequence(sequence(oid(HASHES["sha256"][0]), der(5)), der(4, digest))
    info = sequence(integer(version), oid("1.2.3"), imprint, integer(7), der(0x18, time))
    values = {f"{PKCS}.9.3": oid(TST_INFO), f"{PKCS}.9.4": der(4, hashlib.new(signer.hash, info).digest())}
    if names_with:
        named = sequence(oid(HASHES[names_with][0])) * (names_with not in ("sha1", "sha256"))
        hashed = der(4, hashlib.new(names_with, (names or signer).certificate).digest())
        values[f"{PKCS}.9.16.2.{12 if names_with == 'sha1' else 47}"] = sequence(sequence(sequence(named, hashed)))
    attributes = sorted(sequence(oid(name), der(0x31, value)) for name, value in values.items())
    hash_id = sequence(oid(HASHES[signer.hash][0]))
    signed = sequence(integer(3 if signer_id else 1), signer_id or sequence((signer.issuer or signer).subject, signer.serial), hash_id,
                      der(0xA0, *attributes), algorithm or signer.algorithm, der(4, signer.sign(der(0x31, *attributes))))
    certificates = [it.certificate for it in (signer.chain()[::-1] if enclosed is None else enclosed)]
    data = sequence(integer(3), der(0x31, hash_id), sequence(oid(content_type), der(0xA0, der(4, info))),
                    der(0xA0, *certificates) * bool(certificates), der(0x31, signed * signers))
    return sequence(sequence(integer(status)), sequence(oid(f"{PKCS}.7.2"), der(0xA0, data)))


def with_wrong_signature(token: bytes) -> bytes:
    return token[:-9] + bytes([token[-9] ^ 1]) + token[-8:]
