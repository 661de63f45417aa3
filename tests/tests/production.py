"""A cluster outside development mode, with an agency. Signatures follow docs/reference/approvals.md.

Arguments: custosd, custos, the directory with the modules that drive browsers, free ports.
"""

import atexit
import base64
import hashlib
import importlib
import json
import os
import subprocess
import sys
import time
import uuid
from pathlib import Path

import grpc
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

ROOT = Path(__file__).resolve().parents[2]
custosd, custos_program, drivers, port, console_port, *spare_ports = sys.argv[1:]
ADDRESS = f"localhost:{port}"


def run(*args, code=0):
    done = subprocess.run([str(it) for it in args], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=120)
    assert done.returncode == code, f"{args}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done


run(sys.executable, "-m", "grpc_tools.protoc", f"-I{ROOT}/proto", "--python_out=.", *ROOT.glob("proto/custos/**/*.proto"))
sys.path[:0] = [".", str(ROOT / "docs/verifiers")]
proto = lambda name: importlib.import_module(f"custos.{name}_pb2")
approval, playback, retention = (proto(f"v1.{it}_service") for it in ("approval", "playback", "retention"))
ledger_service, command = proto("internal.v1.ledger_service"), proto("store.v1.command")


def custos(who, text, *args):
    """Returns the last object that the command prints."""
    lines = run(custos_program, "--config", f"keys/{who}.toml", "--json", *text.split(), *args).stdout.splitlines()
    return json.loads(lines[-1]) if lines else None


def rejected(message, who, text, *args, code=3):
    error = run(custos_program, "--config", f"keys/{who}.toml", *text.split(), *args, code=code).stderr
    assert message in error, f"{text}: {error}"


def issue(name, role, file=None):
    """The authority issues any certificate. `file` names a second one for the same person."""
    directory = Path("keys", file or "")
    directory.mkdir(exist_ok=True)
    for it in ("ca.pem", "ca.key.pem") if file else ():
        (directory / it).symlink_to(f"../{it}")
    run(custos_program, "ca", "issue", name, "--dir", directory, "--role", role, "--endpoint", f"https://{ADDRESS}")
    return f"{file}/{name}" if file else name


def private_key(who):
    return serialization.load_pem_private_key(Path(f"keys/{who}.key.pem").read_bytes(), None)


def public_key(who):
    return private_key(who).public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)


def channel(who):
    files = [Path(f"keys/{it}.pem").read_bytes() for it in ("ca", f"{who}.key", who)]
    return grpc.secure_channel(ADDRESS, grpc.ssl_channel_credentials(*files), [("grpc.http2.bdp_probe", 0)])


def call(who, method, request, signature=None):
    metadata = [("custos-signature", signature)] if signature else []
    return channel(who).unary_stream(f"/custos.{method}")(request.SerializeToString(), metadata=metadata, timeout=60)


def failure(responses):
    try:
        list(responses)
    except grpc.RpcError as error:
        return error.details()
    return "accepted"


def sign(who, request, **claims):
    response = next(call("ann", "v1.ApprovalService/GetSigningContext", approval.GetSigningContextRequest()))
    context = approval.GetSigningContextResponse.FromString(response)
    encode = lambda it: base64.urlsafe_b64encode(it).rstrip(b"=").decode()
    header = {"alg": "ES256", "typ": "custos-approval+jwt", "spki": encode(public_key(who))}
    payload = {"aud": context.audience, "exp": context.time.seconds + 3600, "jti": str(uuid.uuid4()), "request": request} | claims
    text = ".".join(encode(json.dumps(it).encode()) for it in (header, payload))
    r, s = utils.decode_dss_signature(private_key(who).sign(text.encode(), ec.ECDSA(hashes.SHA256())))
    return f"{text}.{encode(r.to_bytes(32, 'big') + s.to_bytes(32, 'big'))}"


def as_gateway(name, role, signature=None, key=None, **fields):
    """Submits a command with the certificate of the gateway. Returns the error."""
    actor = dict(name=name, role=role, fingerprint=hashlib.sha256(public_key(key or name)).digest())
    envelope = command.Envelope(version=1, request_id=os.urandom(16), entry_salt=os.urandom(16), actor=actor, signature=signature, **fields)
    return failure(call("node", "internal.v1.LedgerService/Submit", ledger_service.SubmitRequest(envelope=envelope.SerializeToString())))


def expect(message, found):
    assert message in found, f"not {message!r}: {found}"


def view(evidence, **fields):
    return {"command": "view", "evidence": evidence, "scope": "view", "grant": None, "purpose": None} | fields


def serve(name="custosd", **environment):
    server = subprocess.Popen([custosd, "run", "--config", f"{name}.toml"], stdout=subprocess.PIPE, stderr=open(f"{name}.log", "a"), env=os.environ | environment)
    atexit.register(server.kill)
    assert server.stdout.readline().startswith(b"ready"), Path(f"{name}.log").read_text()
    return server


def until(condition):
    deadline = time.time() + 60
    while not (result := condition()):
        assert time.time() < deadline, "waited in vain"
        time.sleep(0.1)
    return result


def start():
    run(custos_program, "ca", "init", "--dir", "keys")
    run(custos_program, "ca", "issue", "node", "--dir", "keys", "--role", "ledger,storage,gateway", "--host", "localhost", "--host", "127.0.0.1")
    run(custos_program, "recovery", "init", "-o", "recovery")
    Path("custosd.toml").write_text(f"""
        roles = ["ledger", "storage", "gateway"]
        data_dir = "data"
        listen = "127.0.0.1:{port}"
        profile = "2+1"
        key_file = "kek"
        recovery_key_file = "recovery/recovery.pub"
        node.name = "node"
        disks = [{{ path = "disk-0" }}, {{ path = "disk-1" }}, {{ path = "disk-2" }}]
        tls = {{ ca = "keys/ca.pem", certificate = "keys/node.pem", key = "keys/node.key.pem", crl = "keys/crl.pem" }}
        console = {{ listen = "127.0.0.1:{console_port}", client_secret_file = "client-secret" }}
    """)
    return serve()


def leave() -> None:
    """Ends the servers and the script. At a normal exit, the finalizers of grpc can wait for threads that the interpreter has stopped."""
    atexit._run_exitfuncs()
    sys.stdout.flush()
    os._exit(0)


def issues(who="ann"):
    return [it["kind"] for it in custos(who, "cluster status")["health_issues"]]


def setup():
    """The first certificate acts alone until two administrators have keys."""
    rejected("only in development mode", issue("dev", "developer"), "unit add city --title City")
    issue("setup", "administrator")
    assert "setup-unfinished" in issues("setup")
    custos("setup", "unit add city --title City")
    for name in "ann", "bob":
        custos("setup", f"person add {issue(name, 'administrator')} --role administrator --unit city")
    custos("setup", "key add keys/ann.pem keys/bob.pem")
    assert "setup-unfinished" not in issues()
    rejected("not registered", "setup", "unit add other --title Other")

    people = ("li", "custodian"), ("wu", "unit-head"), ("zheng", "auditor"), ("zhao", "officer"), ("sun", "officer"), ("chen", "officer")
    rows = [f"{issue(name, role)},{role},city,{name * (role == 'officer')},,ordinary,true" for name, role in people]
    Path("people.csv").write_text("\n".join(["id,role,unit,certificate_no,title,clearance,active", *rows]))
    assert custos("ann", "import persons people.csv")["proposed"] == len(people)
    custos("ann", f"station add {issue('dock', 'station')} --unit city")
    services = "dock", issue("ops", "operator"), issue("backup", "backup")
    custos("ann", "key add", *(f"keys/{it}.pem" for it in (*dict(people), *services)))
    rejected("not registered", "li", "ls")
    rejected('"command": "add_key"', "bob", "approve --all", code=2)
    assert custos("bob", "approve --all --yes")["state"] == "approved"
    assert custos("ann", "change ls") is None

    custos("zhao", "case open C-1 --case-type penalty --unit city --custodian li --officer zhao --officer sun")
    Path("clip.mp4").write_bytes(os.urandom(48 << 20))
    evidence = custos("dock", "put clip.mp4 --case C-1 --stage initiation")["evidence_id"]
    custos("zhao", f"get {evidence} --bytes 0-9 --scope view -o seen --force")
    return evidence
