"""Gives one table of time-stamps to all three verifiers. Arguments: custos, the directory with the modules that drive browsers."""

import base64
import hashlib
import io
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, replace
from pathlib import Path

from time_stamp_authority import (
    FOR_TIME_STAMPS,
    IS_ISSUER,
    PKCS,
    TIME_STAMPING,
    TRUE,
    Signer,
    der,
    extension,
    integer,
    issuer,
    oid,
    openssl,
    response,
    sequence,
    with_wrong_signature,
)

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "docs/verifiers"))
import verify  # noqa: E402 (it needs the path above)

CUSTOS, DRIVERS = sys.argv[1:]
GOLDEN = ROOT / "crates/verify/tests/golden"
STAMP = next(GOLDEN.glob("package/data/earlier/*.tsr"))
DIGEST = hashlib.sha256(STAMP.with_suffix(".checkpoint").read_bytes()).digest()
# A malformed time-stamp is invalid even without the certificates of authorities.
VALID, UNDECIDED, INVALID, MALFORMED = "valid", "undecided", "invalid", "malformed"


@dataclass
class Row:
    name: str
    verdict: str
    reason: str
    token: bytes
    roots: str


def row(name: str, verdict: str, signer: Signer, reason: str = "", *, trusted: list[Signer] | None = None, digest: bytes = DIGEST,
        change: Callable[[bytes], bytes] = bytes, **fields: object) -> Row:
    roots = "".join(it.pem for it in trusted or signer.chain()[-1:])
    return Row(name, verdict, reason, change(response(signer, digest, **fields)), roots)


root = issuer()
plain = Signer(root)


def backdated(token: bytes) -> bytes:
    return token.replace(b"20300102", b"20200102")


def algorithms() -> Iterator[Row]:
    pss, brainpool = ("RSA:2048", "sha256", 222), ("brainpoolP256r1", "sha256")
    for way in [("RSA:2048", "sha256"), ("RSA:2048", "sha512"), ("RSA:2048", "sha256", 32), pss, ("RSA:2048", "sha384", 0),
                ("RSA:2048", "sha512", 20, "sha256"), ("RSA-PSS:2050", "sha256", 32), ("P-256", "sha256"), ("P-384", "sha384"),
                ("P-521", "sha512"), brainpool, ("brainpoolP256r1", "sha512"), ("brainpoolP384r1", "sha256"),
                ("brainpoolP512r1", "sha512"), ("ED25519", "sha512")]:
        genuine = row(f"{way}", VALID, Signer(root, *way))
        yield genuine
        yield Row(f"{way}, wrong signature", INVALID, "no valid signature", with_wrong_signature(genuine.token), genuine.roots)
    for way in pss, brainpool:
        signer = Signer(issuer(None, *way))
        yield row(f"root with {way}", VALID, signer)
        yield row(f"other root with {way}", INVALID, signer, "not from a trusted", trusted=[issuer(None, *way, key_of="authority")])
        signer = Signer(root, *way)
        signer.sign = lambda _, sign=signer.sign: sign(b"something else")
        yield row(f"{way}, signature of something else", INVALID, signer, "no valid signature")
    for name, signature in ("zeros", sequence(integer(0), integer(0))), ("nothing", b""):
        signer = Signer(root, *brainpool)
        signer.sign = lambda _, signature=signature: signature
        yield row(f"{name} as signature", INVALID, signer, "no valid signature")
    signer = Signer(root, *pss)
    yield row("other salt than declared", INVALID, signer, "no valid signature", algorithm=replace(signer, salt=32).algorithm)
    yield row("only the type of the key", VALID, Signer(root, "RSA:2048", "sha384"), algorithm=sequence(oid(f"{PKCS}.1.1"), der(5)))
    for way in ("SM2", "sm3"), ("secp256k1", "sha256"), ("ED448", "sha512"), ("RSA:2048", "sha1"), ("RSA:1024", "sha256"):
        yield row(f"{way}", UNDECIDED, Signer(root, *way), "cannot check")
    yield row("root with SM2", UNDECIDED, Signer(issuer(None, "SM2", "sm3")), "cannot check the algorithm 1.2.156.10197.1.501")
    yield row("invented algorithm", UNDECIDED, plain, "cannot check the algorithm 1.2.3.4", algorithm=sequence(oid("1.2.3.4")))
    unknown = Signer(root, "secp256k1")
    yield row("unknown curve, backdated", INVALID, unknown, "changed after it was signed", change=backdated)
    yield row("unknown curve, other root", INVALID, unknown, "not from a trusted", trusted=[issuer(key_of="stranger")])


def encodings() -> Iterator[Row]:
    """Yields signatures with the right numbers in a wrong encoding."""
    def rewritten(change: Callable[[bytes], bytes], *way: str | int) -> Signer:
        signer = Signer(root, *way)
        signer.sign = lambda message, sign=signer.sign: change(sign(message))
        return signer

    def numbers(signature: bytes) -> tuple[bytes, bytes]:
        pair = signature[3 if signature[1] == 0x81 else 2:]
        return pair[2:2 + pair[1]], pair[4 + pair[1]:]

    forms: dict[str, Callable[[bytes, bytes], bytes]] = {
        "DER": lambda r, s: sequence(der(2, r), der(2, s)),
        "a byte after the pair": lambda r, s: sequence(der(2, r), der(2, s)) + b"\0",
        "a third number": lambda r, s: sequence(der(2, r), der(2, s), integer(1)),
        "a zero before r": lambda r, s: sequence(der(2, b"\0", r), der(2, s)),
        "a zero before s": lambda r, s: sequence(der(2, r), der(2, b"\0", s)),
        "a long length": lambda r, s: sequence(bytes([2, 0x81, len(r)]) + r, der(2, s)),
    }
    for curve in "brainpoolP256r1", "brainpoolP512r1", "P-256":
        for name, form in forms.items():
            verdict, reason = (VALID, "") if name == "DER" else (INVALID, "no valid signature")
            yield row(f"{curve} with {name}", verdict, rewritten(lambda it, form=form: form(*numbers(it)), curve), reason)
    for name, change in ("before", lambda it: b"\0" + it), ("after", lambda it: it + b"\0"):
        yield row(f"RSA-PSS with a zero {name} it", INVALID, rewritten(change, "RSA:2048", "sha256", 222), "no valid signature")


def certificates() -> Iterator[Row]:
    def having(*extensions: bytes) -> Signer:
        return Signer(root, extensions=extensions)

    def below(*extensions: bytes) -> Signer:
        return Signer(issuer(root, extensions=extensions))

    def only_names(name: bytes) -> bytes:
        return extension(30, sequence(der(0xA0, sequence(name))))

    policies, for_servers = extension(32, sequence(sequence(oid("1.2.3")))), oid("1.3.6.1.5.5.7.3.1")
    encrypts, last_issuer = extension(15, der(3, b"\5\x20")), extension(19, sequence(TRUE, integer(0)))
    yield row("critical policies", VALID, having(FOR_TIME_STAMPS, policies))
    yield row("issuer with critical policies", VALID, below(last_issuer, policies, FOR_TIME_STAMPS))
    yield row("non-repudiation", VALID, having(FOR_TIME_STAMPS, extension(15, der(3, b"\6\x40"))))
    yield row("expired since", VALID, Signer(root, years=(2001, 2003)), time=b"20020101000000Z")
    yield row("root of version 1", VALID, Signer(issuer(extensions=())))
    yield row("renewed root", VALID, plain, trusted=[issuer(key_of="stranger"), issuer(years=(2001, 2002)), root])
    yield row("trusted signer", VALID, plain, trusted=[plain])
    yield row("trusted intermediate", VALID, signer := below(IS_ISSUER), trusted=[signer.issuer])
    yield row("missing intermediate", INVALID, signer, "not from a trusted", enclosed=[signer])
    yield row("signer only in the file", VALID, plain, enclosed=[], trusted=[root, plain])
    yield row("signer by key ID", VALID, having(FOR_TIME_STAMPS, extension(14, der(4, b"id"), False)), signer_id=der(0x80, b"id"))
    yield row("constraints on hosts", VALID, below(IS_ISSUER, only_names(der(0x82, b"tsa.example"))))
    yield row("constraints on subjects", UNDECIDED, below(IS_ISSUER, only_names(der(0xA4, root.subject))), "name constraints")
    yield row("no certificates", UNDECIDED, plain, "without the certificate", enclosed=[])
    yield row("unknown extension", UNDECIDED, having(FOR_TIME_STAMPS, extension(99, der(5))), "extension 2.5.29.99")
    yield row("issuer with unknown extension", UNDECIDED, below(IS_ISSUER, extension(99, der(5))), "extension 2.5.29.99")
    yield row("purpose not critical", UNDECIDED, having(extension(37, sequence(oid(TIME_STAMPING)), False)), "RFC 3161")
    yield row("two purposes", UNDECIDED, having(extension(37, sequence(oid(TIME_STAMPING), for_servers))), "RFC 3161")
    yield row("no purpose", INVALID, having(policies), "another purpose")
    yield row("other purpose", INVALID, having(extension(37, sequence(for_servers))), "another purpose")
    yield row("key for encryption", INVALID, having(FOR_TIME_STAMPS, encrypts), "another purpose")
    yield row("expired", INVALID, Signer(root, years=(2001, 2029)), "had expired")
    yield row("not valid yet", INVALID, Signer(root, years=(2031, 2060)), "had expired")
    yield row("expired issuer", INVALID, Signer(issuer(root, years=(2001, 2029))), "had expired")
    yield row("expired root", INVALID, Signer(issuer(years=(2001, 2029))), "had expired")
    yield row("other root", INVALID, plain, "not from a trusted", trusted=[issuer(key_of="stranger")])
    yield row("roots that sign each other", INVALID, plain, "not from a trusted", trusted=[issuer(name="stranger")],
              enclosed=[plain, *(issuer() for _ in range(12))])
    yield row("issuer without constraints", INVALID, below(policies), "may not issue")
    yield row("issuer named as the root", INVALID, Signer(issuer(root, name="root", key_of="stranger", extensions=())), "may not issue")
    yield row("issuer that is none", INVALID, below(extension(19, sequence())), "may not issue")
    yield row("issuer for encryption", INVALID, below(IS_ISSUER, encrypts), "may not issue")
    yield row("issuer for servers", INVALID, below(IS_ISSUER, extension(37, sequence(for_servers))), "may not issue")
    yield row("chain too long", INVALID, Signer(issuer(issuer(root, extensions=(last_issuer,)))), "may not issue")


def tokens() -> Iterator[Row]:
    yield Row("made by openssl ts", VALID, "", STAMP.read_bytes(), (GOLDEN / "authority.pem").read_text())
    yield row("fraction of a second", VALID, plain, time=b"20300102030405.25Z")
    yield row("leap second", VALID, plain, time=b"20161231235960Z")
    yield row("granted with changes", VALID, plain, status=1)
    yield row("final line break", VALID, plain, change=lambda it: it + b"\r\n")
    yield row("long form of a length", VALID, plain, change=lambda it: sequence(b"\x30\x81" + it[5:]))
    for name in "sha1", "sha512":
        yield row(f"certificate named with {name}", VALID, plain, names_with=name)
    yield row("certificate not named", UNDECIDED, plain, "does not name its certificate", names_with=None)
    yield row("other certificate named", INVALID, plain, "another certificate", names=Signer(root))
    yield row("backdated", INVALID, plain, "changed after it was signed", change=backdated)
    yield row("version 2", INVALID, plain, "not a time-stamp", version=2)
    yield row("other content", INVALID, plain, "not a time-stamp", content_type=f"{PKCS}.7.1")
    yield row("other hash", MALFORMED, plain, digest=bytes(32))
    yield row("rejection", MALFORMED, plain, status=2)
    yield row("no signer", MALFORMED, plain, signers=0)
    yield row("30 February", MALFORMED, plain, time=b"20300230030405Z")
    yield row("local time", MALFORMED, plain, time=b"20300102030405+0800")
    yield row("truncated", MALFORMED, plain, change=lambda it: it[:-1])
    yield row("empty", MALFORMED, plain, change=lambda _: b"")


def package_with(token: bytes, name: str) -> Path:
    package = shutil.copytree(GOLDEN / "package", Path(name))
    (package / "data/earlier" / STAMP.name).write_bytes(token)
    for manifest in package / "manifest-sha256.txt", package / "tagmanifest-sha256.txt":
        files = [line.split()[1] for line in manifest.read_text().splitlines()]
        manifest.write_text("".join(f"{hashlib.sha256((package / it).read_bytes()).hexdigest()}  {it}\n" for it in files))
    return package


def verdicts(package: Path, *options: str) -> Iterator[tuple[str, str | None, str]]:
    """Yields the name, the verdict and the message of both programs."""
    sys.argv[1:] = [str(package), "--keys", str(GOLDEN / "keys"), *options]
    done = subprocess.run([CUSTOS, "verify", *sys.argv[1:]], capture_output=True, text=True)
    yield "custos", {0: VALID, 3: UNDECIDED, 5: INVALID}.get(done.returncode), done.stderr
    with redirect_stdout(io.TextIOWrapper(io.BytesIO())), redirect_stderr(io.StringIO()) as errors:
        code = verify.main()
    yield "verify.py", {0: VALID, 3: UNDECIDED, 1: INVALID}.get(code), errors.getvalue()


def disagreements(it: Row, package: Path, page: dict[str, str] | None) -> Iterator[str]:
    Path("roots.pem").write_text(it.roots)
    with_roots, without = (INVALID, INVALID) if it.verdict == MALFORMED else (it.verdict, VALID)
    runs = [(["--tsa-ca", "roots.pem"], with_roots, it.reason)] + [([], without, "")] * bool(page)
    for options, expected, reason in runs:
        for program, verdict, message in verdicts(package, *options):
            if verdict != expected or reason not in message or ("NOT" in message) != (expected == INVALID):
                yield f"{it.name}: {program} {options} says {verdict}, expected {expected}: {message.strip()}"
    if page and (page["state"] != without or ("not checked who signed the time-stamps" in page["text"]) != (without == VALID)):
        yield f"{it.name}: verify.html says {page}"


def check_with_openssl(it: Row) -> None:
    """Shows that the table's own encoder makes time-stamps that others accept."""
    Path("roots.pem").write_text(it.roots)
    Path("token").write_bytes(it.token[len(b"\x30\x82..") + len(sequence(integer(0))):])
    openssl("cms", "-verify", "-inform", "DER", "-in", "token", "-CAfile", "roots.pem", "-purpose", "timestampsign")


table = list(algorithms())
for it in table:
    if it.verdict == VALID and "ED25519" not in it.name:  # CMS of OpenSSL 3.0 lacks it.
        check_with_openssl(it)
table += certificates()
table += encodings()
# Only --tsa-ca looks at algorithms and certificates, so the short run tries just some of them without it.
skipped = [] if os.environ.get("CUSTOS_TEST_LONG") else [number for number in range(len(table)) if number % 10]
table += tokens()
packages = [package_with(it.token, f"package-{number}") for number, it in enumerate(table)]
shown = [it for number, it in enumerate(packages) if number not in skipped]
output = subprocess.check_output(["node", ROOT / "tests/console/verdicts.mjs", DRIVERS, GOLDEN / "keys", *shown])
pages = dict(zip(shown, json.loads(output), strict=True))
found = [line for it, package in zip(table, packages, strict=True) for line in disagreements(it, package, pages.get(package))]
assert not found, "\n" + "\n".join(found)

# A time-stamp that cannot be checked hides no other fault.
Path("roots.pem").write_text(root.pem)
package = package_with(response(Signer(root, "SM2", "sm3"), DIGEST), "not-witnessed")
key = b"\4" + bytes(range(32))
witness = "w+" + hashlib.sha256(b"w\n" + key).hexdigest()[:8] + "+" + base64.b64encode(key).decode()
for program, verdict, message in verdicts(package, "--tsa-ca", "roots.pem", "--witness", witness):
    assert verdict == INVALID and "witness w" in message, f"{program}: {message}"

package = package_with(response(plain, DIGEST, time=b"20400101000000Z"), "without-openssl")
os.environ["PATH"] = str(package.resolve())
assert [verdict for _, verdict, _ in verdicts(package, "--tsa-ca", "roots.pem")] == [VALID, UNDECIDED]
print(f"all verifiers agree on {len(table)} time-stamps")
