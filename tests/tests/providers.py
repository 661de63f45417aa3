"""Tests the calls to other services: proxies, time-stamps, and the examples of docs/operating/sign-on.md. `production.py` has the arguments."""

import atexit
import hashlib
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from urllib.parse import parse_qs, urlencode, urlsplit

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from production import ROOT, console_port, custos, custos_program, custosd, expect, issue, port, run, serve, spare_ports, until
from providers_servers import (
    CLIENT_SECRET,
    REMOTE,
    Authority,
    Provider,
    Proxy,
    Refuser,
    base64url,
)
from time_stamp_authority import Signer, issuer, response, with_wrong_signature

AWS, WITNESS, TILES, CLOSED = (f"http://{REMOTE}:{it}" for it in spare_ports)
OBJECT_ID = "00000000-0000-4000-8000-000000000017"
for name in [it for it in os.environ if it.lower().endswith("_proxy")]:
    del os.environ[name]
os.environ |= dict(AWS_ENDPOINT_URL=AWS, AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test", AWS_REGION="us-east-1",
                   AWS_EC2_METADATA_DISABLED="true", VAULT_TOKEN="test", SSL_CERT_FILE="keys/ca.pem")
moto = [Path(sys.executable).parent / "moto_server", "-H", REMOTE, "-p", spare_ports[0]]
atexit.register(subprocess.Popen(moto, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).kill)

run(custos_program, "ca", "init", "--dir", "keys")
run(custos_program, "ca", "issue", "node", "--dir", "keys", "--role", "ledger,storage,gateway", "--host", "localhost", "--host", "127.0.0.1", "--host", REMOTE)
issue("dev", "developer")
PROXY = Proxy.start("127.0.0.1").replace("//", "//user:p%40ss@")
AUTHORITY, ISSUER = Authority.start(), Provider.start(certificate="keys/node")
root, servers = issuer(), []


def request(url: str, method: str = "GET", body: str = "") -> tuple[int, str]:
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc)
    connection.request(method, parts.path, body, {"accept": "application/json", "x-custos-csrf": "none"})
    found = connection.getresponse()
    return found.status, found.read().decode()


def restart(checkpoints: str = "", console: str = 'client_secret_file = "client-secret"') -> None:
    for server in servers:
        server.kill(), server.wait()
    Path("custosd.toml").write_text(f"""
        roles = ["ledger", "storage", "gateway"]
        development = true
        data_dir = "data"
        listen = "127.0.0.1:{port}"
        log_listen = "{TILES[7:]}"
        profile = "2+1"
        key_file = "kek"
        node.name = "node"
        disks = [{{ path = "disk-0" }}, {{ path = "disk-1" }}, {{ bucket = "s3" }}]
        buckets.s3 = {{ endpoint = "{AWS}", bucket = "footage", prefix = "disk", path_style = true, weight = 1 }}
        tls = {{ ca = "keys/ca.pem", certificate = "keys/node.pem", key = "keys/node.key.pem" }}
        [console]
        listen = "127.0.0.1:{console_port}"
        {console}
        [checkpoints]
        interval_seconds = 1
        time_stamp_url = "{AUTHORITY}"
        {checkpoints}
    """)
    servers[:] = [serve()]


def call_key_service(client: str, url: str, **variables: str) -> str:
    service = {"Vault": f"{url}/v1/transit/keys/k", "KMS": "arn:aws:kms:us-east-1:1:key/k"}[client]
    variables |= dict(VAULT_ADDR=url, AWS_ENDPOINT_URL=url, AWS_MAX_ATTEMPTS="1")
    return subprocess.run([custosd, "key", "new", "unused", "--service", service], env=os.environ | variables, capture_output=True, text=True).stderr


def both_http_clients_choose_alike() -> None:
    """Vault stands for the client of Custos, and KMS for that of the AWS SDK."""
    remote, local = Refuser.start(certificate="keys/node"), Refuser.start("127.0.0.1")
    for url, variables, is_proxied in [
        (remote, {}, False),
        (remote, dict(HTTPS_PROXY=PROXY), True),
        (remote, dict(https_proxy=PROXY[7:], no_proxy="other.example"), True),
        (remote, dict(ALL_PROXY=PROXY), True),
        (remote, dict(HTTP_PROXY=PROXY), False),
        (remote, dict(HTTPS_PROXY=PROXY, NO_PROXY="other.example, 127.0.0.0/24"), False),
        (remote, dict(HTTPS_PROXY=PROXY, NO_PROXY="*"), False),
        (local, dict(HTTP_PROXY=PROXY), False),
        (local.replace("127.0.0.1", "localhost"), dict(ALL_PROXY=PROXY), False),
    ]:
        for client in "Vault", "KMS":
            Proxy.asked.clear(), Proxy.forwarded.clear()
            expect("reached the service", call_key_service(client, url, **variables))
            assert bool(Proxy.asked) == bool(Proxy.forwarded) == is_proxied, (client, url, variables)
    for failing in CLOSED, PROXY.replace("p%40ss", "wrong"):
        expect("reached the service", call_key_service("Vault", remote, HTTPS_PROXY=failing))
        assert "reached the service" not in call_key_service("KMS", remote, HTTPS_PROXY=failing)
    error = call_key_service("Vault", CLOSED.replace("http", "https"), HTTPS_PROXY=PROXY)
    assert "through the proxy http://127.0.0.1" in error and "without it" in error and "user" not in error, error


def start_behind_the_proxy() -> None:
    def listens() -> bool:
        with socket.socket() as it:
            return it.connect_ex((REMOTE, int(spare_ports[0]))) == 0
    until(listens)
    assert request(f"{AWS}/footage", "PUT")[0] == 200
    os.environ.update(HTTP_PROXY=PROXY, HTTPS_PROXY=PROXY)
    Path("client-secret").write_text(CLIENT_SECRET)
    restart()
    custos("dev", "unit add city --title City")
    for person in "li", OBJECT_ID, "li@agency.example":
        custos("dev", f"person add {person} --role custodian --unit city")
    use_example("Keycloak")
    Path("log.keys").write_text(run(custos_program, "--config", "keys/dev.toml", "log", "keys").stdout)


def verdict_after(first: Callable[[bytes], bytes], warning: str) -> int:
    """The authority uses `first` for a new item until the ledger rejects that. Returns the exit code of `custos verify`."""
    Authority.stamp = None
    Path("clip.mp4").write_bytes(os.urandom(100))
    evidence = custos("dev", "put clip.mp4")["evidence_id"]
    Authority.stamp = first
    until(lambda: warning in Path("custosd.log").read_text())
    if "not stored" in warning:
        Authority.stamp = lambda digest: response(Signer(root, "brainpoolP256r1"), digest)

    def has_time_stamp() -> bool:
        shutil.rmtree("package", ignore_errors=True)
        custos("dev", f"export {evidence} -o package")
        return any(Path("package").rglob("*.tsr"))
    until(has_time_stamp)
    Path("roots.pem").write_text(root.pem)
    return subprocess.run([custos_program, "-q", "verify", "package", "--keys", "log.keys", "--tsa-ca", "roots.pem"], stdout=subprocess.DEVNULL).returncode


def damaged_time_stamps_are_not_stored() -> None:
    assert verdict_after(lambda it: with_wrong_signature(response(Signer(root), it)), "not stored: has no valid signature") == 0
    assert verdict_after(lambda it: response(Signer(root, "SM2", "sm3"), it), "storing a time-stamp that") == 3


def use_example(heading: str, old: str = "", new: str = "") -> None:
    section = (ROOT / "docs/operating/sign-on.md").read_text().split(f"## {heading}\n")[1]
    example = re.sub('issuer = ".*"', f'issuer = "{ISSUER}"', section.split("```toml")[1].split("```")[0])
    Path("policy.toml").write_text((ROOT / "docs/examples/policy.toml").read_text() + example.replace(old, new))
    custos("dev", "policy set policy.toml")


def scopes() -> list[str]:
    url = f"http://localhost:{console_port}/sign-on"
    until(lambda: request(url)[0] == 200)
    return parse_qs(urlsplit(json.loads(request(url)[1])["url"]).query)["scope"][0].split()


def sign_in(**claims: object) -> str:
    """Does what the browser does when it returns from the provider."""
    key, now = ec.generate_private_key(ec.SECP256R1()), int(time.time() * 1000)
    public = key.public_key().public_bytes(serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
    r, s = utils.decode_dss_signature(key.sign(f"custos session {now}".encode(), ec.ECDSA(hashes.SHA256())))
    Provider.claims = dict(nonce=base64url(hashlib.sha256(public).digest()), preferred_username="li") | claims
    form = dict(code="code", verifier="verifier", key=public.hex(), proof=f"{now}.{r:064x}{s:064x}")
    status, body = request(f"http://localhost:{console_port}/sign-in", "POST", urlencode(form))
    return "a new session" if status == 200 else body


def keycloak() -> None:
    assert scopes() == ["openid", "profile"]
    expect("a new session", sign_in(azp="custos", typ="ID", groups=["/staff", "/records-office"]))
    expect("sends `/other/records-office`, but the policy has `/records-office`", sign_in(groups=["/other/records-office"]))
    expect("does not add the claim to the ID token", sign_in())
    use_example("Keycloak", '"/', '"')
    expect("sends `/records-office`, but the policy has `records-office`", sign_in(groups=["/records-office"]))
    use_example("Keycloak", '"groups"', '"realm_access.roles"')
    expect("is nested", sign_in(realm_access=dict(roles=["/records-office"])))


def entra_id() -> None:
    claims = dict(oid=OBJECT_ID, ver="2.0", iat=int(time.time()) - 300, nbf=int(time.time()) - 300)
    overage = dict(_claim_names=dict(groups="src1"), _claim_sources=dict(src1=dict(endpoint=CLOSED)))
    groups = [str(uuid.uuid4()) for _ in range(200)]
    use_example("Microsoft Entra ID")
    expect("a new session", sign_in(**claims, **overage, roles=["Custos.Custodian"]))
    use_example("Microsoft Entra ID", '"roles"\nroles = {', f'"groups"\nroles = {{ {groups[-1]} = "custodian",')
    expect("a new session", sign_in(**claims, groups=groups))
    expect(f"sends `{groups[0]}`", sign_in(**claims, groups=groups[:-1]))
    expect("group overage", sign_in(**claims, **overage))
    expect("group overage", sign_in(**claims, hasgroups=True))


def okta() -> None:
    claims = dict(preferred_username="li@agency.example", groups=["Everyone", "custos-records"])
    use_example("Okta", '["profile"', '["openid", "profile"')
    expect("a new session", sign_in(**claims))
    assert scopes() == ["openid", "profile"]
    Path("client-secret").write_text("old")
    expect("invalid_client: The secret has expired.", sign_in(**claims))
    Path("client-secret").write_text(CLIENT_SECRET)
    Provider.places = {"header", "body"}
    expect("a new session", sign_in(**claims))


def with_roots_a_witness_and_no_client_secret() -> None:
    command = "--json", "witness", "run", "--name", "witness.test", "--keys", "log.keys", "--data", "witness", "--listen", WITNESS[7:]
    witness = subprocess.Popen([custos_program, *command], stdout=subprocess.PIPE)
    atexit.register(witness.kill)
    key = json.loads(witness.stdout.readline())["key"]
    restart(f'time_stamp_ca_file = "roots.pem"\nwitnesses = [{{ url = "{WITNESS}", key = "{key}" }}]', console="")
    assert verdict_after(lambda it: response(Signer(issuer(key_of="stranger")), it), "not stored: is not from a trusted") == 0
    Provider.places = {"body"}
    expect("a new session", sign_in(groups=["custos-records"]))
    Path("wrong.toml").write_text(Path("custosd.toml").read_text().replace("roots.pem", "log.keys"))
    expect("has no certificate in PEM", run(custosd, "run", "--config", "wrong.toml", code=2).stderr)


def every_service_was_called_through_the_proxy() -> None:
    audit = f"log audit {TILES} --keys log.keys --state audit.state"
    custos("dev", "cluster backup --to s3://footage/backups")
    custos("dev", audit)
    for url in f"{AWS}/footage/disk", f"{AWS}/footage/backups", AUTHORITY, WITNESS, TILES, ISSUER[8:]:
        assert any(it.startswith(url) for it in Proxy.forwarded), url
    assert not any(it.endswith(f":{port}") for it in Proxy.asked), "gRPC is direct"
    os.environ["HTTP_PROXY"] = PROXY.replace("p%40ss", "wrong")
    custos("dev", audit)
    os.environ["NO_PROXY"] = "*"
    custos("dev", "cluster backup ls --from s3://footage/backups")


for step in (both_http_clients_choose_alike, start_behind_the_proxy, damaged_time_stamps_are_not_stored, keycloak, entra_id, okta,
             with_roots_a_witness_and_no_client_secret, every_service_was_called_through_the_proxy):
    began = time.time()
    step()
    print(f"ok {step.__name__} ({time.time() - began:.1f} s)", flush=True)
