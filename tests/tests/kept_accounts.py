"""Enrols and signs in at the console as a browser does. All credentials are constants, so that they fit the kept data of each release."""

import base64
import hashlib
import json
import time
from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import urlencode

from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.hashes import SHA1, SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.hazmat.primitives.twofactor.totp import TOTP

Fields = dict[str, str]

PASSWORD = "kept data of a release"
APP_SECRET = bytes([4] * 20)
APP_STEP_SECONDS = 30
APP = TOTP(APP_SECRET, 6, SHA1(), APP_STEP_SECONDS)
PASSKEY = ec.derive_private_key(5, ec.SECP256R1())
PASSKEY_ID = bytes([5] * 16)
# A passkey is bound to its origin, and the real port changes with each run.
PASSKEY_ORIGIN = "http://localhost:7480"
USER_PRESENT_AND_VERIFIED, HAS_CREDENTIAL = 0x05, 0x40


def point(key: ec.EllipticCurvePrivateKey) -> bytes:
    return bytes(key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint))


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def ceremony(kind: str, challenge: str, flags: int) -> tuple[bytes, bytes]:
    """Returns the client data and the authenticator data of WebAuthn."""
    client = json.dumps({"type": f"webauthn.{kind}", "challenge": challenge, "origin": PASSKEY_ORIGIN})
    return client.encode(), hashlib.sha256(b"localhost").digest() + bytes([flags]) + bytes(4)


def passkey_response(**members: bytes) -> str:
    return json.dumps({"rawId": base64url(PASSKEY_ID), "response": {name: base64url(it) for name, it in members.items()}})


def new_passkey(challenges: Fields) -> Fields:
    client, data = ceremony("create", challenges["register"], USER_PRESENT_AND_VERIFIED | HAS_CREDENTIAL)
    # Both are CBOR: a COSE key for ES256, and an attestation of the format "none".
    key = bytes.fromhex("a5010203262001215820") + point(PASSKEY)[1:33] + bytes.fromhex("225820") + point(PASSKEY)[33:]
    data += bytes(16) + len(PASSKEY_ID).to_bytes(2) + PASSKEY_ID + key
    attestation = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58" + bytes([len(data)]) + data
    return {"origin": PASSKEY_ORIGIN, "new_passkey": passkey_response(clientDataJSON=client, attestationObject=attestation)}


def passkey(challenges: Fields) -> Fields:
    client, data = ceremony("get", challenges["sign_in"], USER_PRESENT_AND_VERIFIED)
    signature = PASSKEY.sign(data + hashlib.sha256(client).digest(), ec.ECDSA(SHA256()))
    return {"passkey": passkey_response(clientDataJSON=client, authenticatorData=data, signature=signature)}


def new_password(_challenges: Fields) -> Fields:
    secret, code = base64.b32encode(APP_SECRET).decode(), APP.generate(time.time()).decode()
    return {"new_password": PASSWORD, "repeated": PASSWORD, "totp_secret": secret, "new_code": code}


def password(cluster_time: float) -> Fields:
    # The enrolment can have used up the current code, and the ledger accepts the next one too.
    return {"password": PASSWORD, "code": APP.generate(cluster_time + APP_STEP_SECONDS).decode()}


def account_page(port: str, path: str, credential: Callable[[Fields], Fields], **fields: str) -> str:
    """Starts a session with the form at `path`, and returns the page of its account."""
    key, now = ec.generate_private_key(ec.SECP256R1()), int(time.time() * 1000)
    r, s = utils.decode_dss_signature(key.sign(f"custos session {now}".encode(), ec.ECDSA(SHA256())))
    session = {"key": point(key).hex(), "proof": f"{now}.{r:064x}{s:064x}"}
    cookies = [f"custos-proof-{port}={session['proof']}"]

    def send(method: str, path: str, form: Fields) -> str:
        with closing(HTTPConnection("localhost", int(port), timeout=60)) as connection:
            connection.request(method, path, urlencode(form), {"x-custos-csrf": "1", "cookie": "; ".join(cookies)})
            response = connection.getresponse()
            text = response.read().decode()
        assert response.status == 200, f"{path}: {response.status} {text}"
        cookies.extend(it.split(";")[0] for it in response.headers.get_all("set-cookie", []))
        return text

    challenges = json.loads(send("POST", "/sign-in/challenges", session))
    send("POST", path, fields | session | credential(challenges) | {"time": challenges["time"]})
    return send("GET", "/account", {})
