"""Gives unusual Ed25519 signatures to all three verifiers. Libraries disagree on many of them.

Arguments: `custos`, and the directory with the modules that drive browsers.
The working directory keeps the file `keys`, and the receipts `valid-*` and `invalid-*`.
"""

import json
import os
import shutil
import subprocess
import sys
from base64 import b64encode
from hashlib import sha256, sha512
from itertools import count
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "docs/verifiers"))
from verify import BASE, NEUTRAL, ORDER, P, point_add, point_decode  # noqa: E402

CUSTOS, DRIVERS = sys.argv[1:]
IS_LONG = "CUSTOS_TEST_LONG" in os.environ
GOLDEN = ROOT / "crates/verify/tests/golden"
HEAD = (GOLDEN / "receipt").read_text().split("\n\n")[0] + "\n"
CHECKPOINT = "".join(HEAD.splitlines(keepends=True)[-3:])
SECRET, SIGN_BIT = 1234567, 1 << 255


def times(number, point):
    total = NEUTRAL
    for bit in f"{number:b}":
        total = point_add(point_add(total, total), point if bit == "1" else NEUTRAL)
    return total


def little(number):
    return number.to_bytes(32, "little")


def encode(point):
    x, y = (it * pow(point[2], -1, P) % P for it in point[:2])
    return little(y | (x & 1) * SIGN_BIT)


def challenge(r, key, text):
    return int.from_bytes(sha512(r + key + text.encode()).digest(), "little") % ORDER


def sign(key, text=CHECKPOINT, secret=SECRET, shift=NEUTRAL, remainder=0, excess=0):
    """Adds `shift` to R, and `excess` to S. With the `remainder` 0 of k modulo 8, a part of small order in the key has no effect."""
    for nonce in count(1):
        r = encode(point_add(times(nonce, BASE), shift))
        k = challenge(r, key, text)
        if k % 8 == remainder:
            return r + little((nonce + k * secret) % ORDER + excess)


def with_neutral_r(r):
    return r + little(challenge(r, KEY, CHECKPOINT) * SECRET % ORDER)


def key_and_line(key, signature=b"", kind=b"\x01"):
    key_id = sha256(b"signer\n" + kind + key).digest()[:4]
    return f"signer+{key_id.hex()}+{b64encode(kind + key).decode()}", f"— signer {b64encode(key_id + signature).decode()}\n"


def key_set(place, key):
    return f"custos key set v1\norigin {CHECKPOINT.split()[0]}\n{place}\nkey {key_and_line(key)[0]}\n"


def receipt(key, signature):
    """The trusted key hands over to `key`, which signs the checkpoint."""
    second = key_set(f"number 2\nprevious {b64encode(sha256(TRUSTED.encode()).digest()).decode()}", key)
    return f"{HEAD}\n{key_and_line(key, signature)[1]}{second}\n{key_and_line(KEY, sign(KEY, second))[1]}"


def cosigned_package(seconds):
    package = Path(shutil.copytree(GOLDEN / "package", f"cosigned-{seconds}"))
    for path in package.glob("data/earlier/*.checkpoint"):
        text = path.read_text().split("\n\n")[0] + "\n"
        signature = seconds.to_bytes(8, "big") + sign(KEY, f"cosignature/v1\ntime {seconds}\n{text}")
        path.write_text(path.read_text() + key_and_line(KEY, signature, b"\x04")[1])
        path.with_suffix(".tsr").unlink(missing_ok=True)
    for manifest in package / "manifest-sha256.txt", package / "tagmanifest-sha256.txt":
        names = [line[66:] for line in manifest.read_text().splitlines() if not line.endswith(".tsr")]
        manifest.write_text("".join(f"{sha256((package / it).read_bytes()).hexdigest()}  {it}\n" for it in names))
    return package


def verdict(invalid_code, *command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return {0: "valid", invalid_code: "invalid"}.get(done.returncode, done.stderr)


def compare(expected, page, *arguments):
    command = ["verify"] if Path(arguments[0]).is_dir() else ["receipt", "verify"]
    verdicts = {
        "custos": verdict(5, CUSTOS, *command, *arguments),
        "verify.py": verdict(1, sys.executable, ROOT / "docs/verifiers/verify.py", *arguments),
        "verify.html": page,
    }
    return [f"{arguments[0]}: {name} says {it}" for name, it in verdicts.items() if it != expected]


small_points = (times(ORDER, it) for y in count(2) if (it := point_decode(little(y))))
OF_ORDER_8 = next(it for it in small_points if encode(times(4, it)) != encode(NEUTRAL))
KEY, MIXED = (encode(point_add(times(SECRET, BASE), it)) for it in (NEUTRAL, OF_ORDER_8))
TRUSTED = key_set("number 1", KEY)
small_keys = [encode(times(it, OF_ORDER_8)) for it in range(8)]
small_keys += map(little, [P, P + 1, P | SIGN_BIT, P + 1 | SIGN_BIT, 1 | SIGN_BIT, P - 1 | SIGN_BIT])
table = {
    "valid-plain": (KEY, sign(KEY)),
    "valid-neutral-r": (KEY, with_neutral_r(little(1))),
    "valid-mixed-key": (MIXED, sign(MIXED)),
    "valid-mixed-key-and-r": (MIXED, sign(MIXED, shift=OF_ORDER_8, remainder=7)),
    "invalid-other-text": (KEY, sign(KEY, "other")),
    "invalid-large-s": (KEY, sign(KEY, excess=ORDER)),
    "invalid-large-y-of-r": (KEY, with_neutral_r(little(P + 1))),
    "invalid-negative-zero-in-r": (KEY, with_neutral_r(little(1 | SIGN_BIT))),
    "invalid-r-needs-cofactor": (KEY, sign(KEY, shift=OF_ORDER_8)),
    "invalid-key-needs-cofactor": (MIXED, sign(MIXED, remainder=1)),
    "invalid-key-off-curve": (little(2), sign(little(2))),
    **{f"invalid-small-key-{it.hex()}": (it, sign(it, secret=0)) for it in (small_keys if IS_LONG else small_keys[:2])},
}
Path("keys").write_text(TRUSTED)
for name, row in table.items():
    Path(name).write_text(receipt(*row))
pages = json.loads(subprocess.check_output(["node", ROOT / "tests/console/verdicts.mjs", DRIVERS, "keys", *table]))
faults = []
for name, page in zip(table, pages, strict=True):
    assert page["state"] == "valid" or "Too few trusted keys" in page["text"], page
    faults += compare(name.split("-")[0], page["state"], name, "--keys", "keys")

if IS_LONG:
    witness = key_and_line(KEY, kind=b"\x04")[0]
    for expected, package in ("valid", cosigned_package(2**63 - 1)), ("invalid", cosigned_package(2**63)):
        page = verdict(1, "node", ROOT / "tests/console/verifier.mjs", GOLDEN / "keys", package, DRIVERS, witness)
        faults += compare(expected, page, package, "--keys", GOLDEN / "keys", "--witness", witness)
assert not faults, "\n".join(faults)
