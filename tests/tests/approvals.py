"""Attacks the approvals of a cluster outside development mode. `production.py` has the arguments."""

import hashlib
import ssl
import threading

from production import *


def administrator_creates_two_accounts():
    change = custos("ann", f"person add {issue('eve', 'administrator')} --role administrator --unit city")["id"]
    key = custos("ann", "key add keys/eve.pem")["id"]
    rejected("another administrator must approve", "ann", f"approve {change} --yes")
    rejected("not registered", "eve", f"approve {change} {key} --yes")
    # She also runs the certificate authority.
    rejected("not registered", issue("bob", "administrator", "forged"), f"approve {change} --yes")
    rejected("does not exist", "ann", "person show eve", code=4)
    assert custos("bob", f"change reject {change} --reason unknown")["state"] == "rejected"
    rejected("add the entry first", "bob", f"approve {key} --yes")
    custos("ann", f"change reject {key} --reason withdrawn")


def gateway_invents_approvals():
    hold = custos("li", f"hold place --evidence {evidence} --reason other --text test")["id"]
    change = custos("ann", "unit add east --title East")
    commands = [
        ("wu", "unit-head", dict(release_hold=dict(hold=hold, reason="x"))),
        ("wu", "unit-head", dict(approve_grant=dict(grant="G1", reason="x"))),
        ("li", "custodian", dict(create_disposition=dict(evidence=[evidence], reason="x"))),
        ("wu", "unit-head", dict(approve_disposition=dict(disposition="D1", reason="x"))),
        ("wu", "unit-head", dict(execute_disposition=dict(disposition="D1"))),
        ("bob", "administrator", dict(approve_change=dict(change=change["id"], request=change["request"]))),
        ("bob", "administrator", dict(update_station=dict(station=dict(id="dock", org_unit="city")))),
        ("bob", "administrator", dict(revoke_key=dict(key="sha256:" + "0" * 64, reason="x"))),
        ("bob", "administrator", dict(confirm_clock=dict(reason="x"))),
        ("li", "custodian", dict(assign_evidence=dict(evidence=evidence, case="C-1", stage="STAGE_REVIEW"))),
        ("li", "custodian", dict(update_case=dict(case="C-1", add_officers=["chen"], reason="x"))),
    ]
    commands = [(name, role, dict(records=it)) for name, role, it in commands]
    evidence_id = uuid.UUID(evidence).bytes
    commands += [
        ("li", "custodian", dict(record_view=dict(evidence_id=evidence_id))),
        ("li", "custodian", dict(token=dict(create_sign_in_link=dict(id=os.urandom(16), valid_seconds=60)))),
        ("li", "custodian", dict(token=dict(create_link=dict(id=os.urandom(16), target=dict(evidence_id=evidence_id, purpose="x"))))),
        ("dock", "station", dict(abort_upload=dict(evidence_id=evidence_id))),
    ]
    for name, role, fields in commands:
        expect("is required", as_gateway(name, role, **fields))
        expect("is for another request", as_gateway(name, role, sign(name, view(evidence, purpose="other")), **fields))
        expect("not by the key of the actor", as_gateway(name, role, sign("node", {}), **fields))
        expect("not registered", as_gateway(name, role, sign("node", {}), key="node", **fields))
        expect("signature", as_gateway(name, "system", sign("node", {}), key="node", **fields))
        assert as_gateway(name, "system", key="node", **fields) != "accepted"
    expect("only in development mode", as_gateway("dev", "developer", **commands[0][2]))
    assert custos("li", f"hold show {hold}")["release_requested"] is None
    assert custos("ann", f"change show {change['id']}")["state"] == "pending"

    # The gateway shows the approver something else than was proposed.
    shown = dict(change=change["id"], request=change["request"].replace("East", "West"))
    signature = sign("bob", {"command": "approve_change", **shown})
    expect("is for another request", as_gateway("bob", "administrator", signature, **commands[5][2]))
    expect("is not that of", as_gateway("bob", "administrator", signature, records=dict(approve_change=shown)))

    # Control: the same command with the right signature.
    release = {"command": "release_hold", "hold": hold, "reason": "x"}
    expect("accepted", as_gateway("wu", "unit-head", sign("wu", release), **commands[0][2]))


def gateway_names_other_evidence():
    """An uploader has the evidence ID from the gateway, so it also signs what it knows itself."""
    read_back = dict(record_view=dict(evidence_id=uuid.UUID(evidence).bytes, purpose="read back after the upload"))
    blake3 = custos("li", f"show {evidence}")["blake3"]
    for name, role, content, message in (("dock", "station", "0" * 64, "another request"), ("li", "custodian", blake3, "did not open"),
                                         ("dock", "station", blake3, "accepted")):
        signature = sign(name, view(evidence, purpose="read back after the upload", blake3=content))
        expect(message, as_gateway(name, role, signature, **read_back))

    # It lists the key of an administrator as that of an officer, and shows another key of a recorder.
    revoke = dict(key=custos("ann", "key show keys/bob.pem")["id"], holder="sun", reason="x")
    expect("is not a key of sun", as_gateway("ann", "administrator", sign("ann", {"command": "revoke_key", **revoke}), records=dict(revoke_key=revoke)))
    custos("li", f"recorder add R1 --unit city --signing-key {'ab' * 32}")
    rejected("together with other fields", "li", f"recorder set R1 --model X --signing-key {'cd' * 32}", code=2)
    custos("li", f"recorder set R1 --signing-key {'cd' * 32}")

    uploads, keys, finish = proto("v1.upload_service"), [os.urandom(32), os.urandom(32)], threading.Event()
    def start(key):
        yield uploads.UploadEvidenceRequest(start=dict(upload_key=key, descriptor=dict(kind="EVIDENCE_KIND_DOCUMENT"))).SerializeToString()
        finish.wait()
    streams = [channel("dock").stream_stream("/custos.v1.UploadService/UploadEvidence")(start(key)) for key in keys]
    victim = [uploads.UploadEvidenceResponse.FromString(next(it)).started.evidence for it in streams][0]
    for key, message in (keys[1], "another request"), (keys[0], "accepted"):
        signature = sign("dock", {"command": "abort_upload", "evidence": victim, "upload_key": key.hex()})
        expect(message, as_gateway("dock", "station", signature, abort_upload=dict(evidence_id=uuid.UUID(victim).bytes)))
    finish.set()

    signature = sign("li", {"command": "create_link", "evidence": evidence, "grant": None, "purpose": "mine", "valid_seconds": 0})
    link = dict(id=os.urandom(16), target=dict(evidence_id=uuid.UUID(evidence).bytes, purpose="invented"))
    expect("another request", as_gateway("li", "custodian", signature, token=dict(create_link=link)))


def replayed_signature():
    request = playback.StreamEvidenceRequest(evidence=evidence, end=1)
    stream = lambda signature: failure(call("li", "v1.PlaybackService/StreamEvidence", request, signature))
    signature = sign("li", view(evidence))
    expect("accepted", stream(signature))
    expect("was used before", stream(signature))
    # ECDSA has a second valid signature for the same text.
    text, raw = signature.rsplit(".", 1)
    raw, order = base64.urlsafe_b64decode(raw + "=="), 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
    twin = raw[:32] + (order - int.from_bytes(raw[32:], "big")).to_bytes(32, "big")
    expect("was used before", stream(f"{text}.{base64.urlsafe_b64encode(twin).rstrip(b'=').decode()}"))
    expect("has expired", stream(sign("li", view(evidence), exp=int(time.time()) - 3600)))
    expect("`aud`", stream(sign("li", view(evidence), aud="another.example/0123abcd")))
    expect("compact form", stream("x"))


def officer_joins_a_case():
    watch = f"get {evidence} --bytes 0-9 --scope view -o seen --force"
    custos("chen", "case update C-1 --add-officer chen --reason curious")
    rejected("alone", "chen", watch)
    custos("chen", "case open C-2 --case-type penalty --unit city --custodian li --officer chen")
    custos("chen", f"evidence assign {evidence} --case C-2 --stage initiation --reason curious")
    rejected("alone", "chen", watch)
    custos("li", f"evidence assign {evidence} --case C-1 --stage initiation --reason back")
    grant = custos("chen", "grant apply --scope view --case C-2 --purpose harmless")["id"]
    custos("chen", f"evidence assign {evidence} --case C-2 --stage initiation --reason curious")
    custos("wu", f"grant approve {grant} --reason", "it was empty a moment ago")
    rejected("before its holder assigned", "chen", f"{watch} --grant {grant}")
    custos("li", f"evidence assign {evidence} --case C-1 --stage initiation --reason back")
    rejected("alone", "chen", watch)
    custos("li", "case update C-1 --remove-officer chen --reason uninvited")
    custos("wu", "case update C-1 --add-officer chen --reason needed")
    custos("chen", watch)


def roles():
    custos("ops", "repair pause")
    custos("backup", "cluster backup --to backups")
    for who in "ops", "backup":
        rejected("may not", who, f"get {evidence} --scope view -o nothing")
        rejected("may not", who, f"show {evidence}")
        assert custos(who, "ls") is None
    rejected("not change it", "backup", "repair resume")
    rejected("not registered", issue("stranger", "operator"), "scrub pause")
    rejected("not registered", issue("other-dock", "station"), "put clip.mp4")


def browser():
    """A browser approves grants and views, but completes no release of a hold."""
    grant = custos("sun", f"grant apply --scope copy --evidence {evidence} --purpose hearing")["id"]
    hold = custos("li", f"hold place --evidence {evidence} --reason other --text test")["id"]
    release = ["release", dict(hold=hold, reason="x")]
    actions = ["approve", dict(grant=grant, reason="in the browser")], ["view", dict(evidence=evidence, purpose="x")], release, release
    arguments = custosd, custos_program, drivers, 0, 0, 0, custos("wu", "login")["url"], *map(json.dumps, actions)
    results = [json.loads(it) for it in run("node", ROOT / "tests/console/approve.mjs", *arguments).stdout.splitlines()]
    assert [it.get("code") for it in results] == [None, None, None, "SIGNATURE_REQUIRED"], results
    assert custos("li", f"hold show {hold}")["released"] is None
    assert custos("wu", f"approve {hold} --reason checked --yes")["released"]

    # A package has the signatures, and its verifier checks them.
    custos("sun", f"export {evidence} --grant {grant} -o package")
    Path("log-keys").write_text(run(custos_program, "--config", "keys/sun.toml", "log", "keys").stdout)
    lines = run(custos_program, "verify", "package", "--keys", "log-keys", "--history", "--json").stdout.splitlines()
    signed = {it["action"]: it["signed"] for it in map(json.loads, lines) if it.get("signed")}
    assert signed["grant-approved"]["request"]["reason"] == "in the browser", signed
    assert signed["hold-released"]["key"] == "sha256:" + hashlib.sha256(public_key("wu")).hexdigest(), signed
    importlib.import_module("verify").verify("package", Path("log-keys").read_text())


def revoked_key_on_an_open_stream():
    link = custos("li", f"link create {evidence} --purpose test")["url"]
    fetch = "curl", "-sf", "-r", "0-0", "-o", "linked", link
    run(*fetch)
    stream = call("li", "v1.PlaybackService/StreamEvidence", playback.StreamEvidenceRequest(evidence=evidence), sign("li", view(evidence)))
    next(stream)
    custos("ann", "key revoke keys/li.pem --reason stolen")
    # Reads slowly. The buffers of the connection hold a part of the evidence, but not all.
    expect("was revoked", failure(time.sleep(0.02) for _ in stream))
    run(*fetch, code=22)
    rejected("was revoked", "li", "cluster status")
    run(custos_program, "ca", "renew", "li", "--dir", "keys")
    rejected("was revoked", "li", "ls")
    rejected("was revoked; create a new one", "ann", "key add keys/li.pem")


def revocation_list():
    stream = call("chen", "v1.PlaybackService/StreamEvidence", playback.StreamEvidenceRequest(evidence=evidence), sign("chen", view(evidence)))
    next(stream)
    without = Path("keys/crl.pem").read_text()
    log = lambda text: Path("custosd.log").read_text().count(text)
    def change(text, action):
        before, deadline = log(text), time.monotonic() + 60
        action()
        while log(text) == before:
            assert time.monotonic() < deadline, f"waited in vain for {text}"
            time.sleep(0.1)
    change("certificates reloaded", lambda: run(custos_program, "ca", "revoke", "chen", "--dir", "keys"))
    assert failure(stream) != "accepted"
    run("openssl", "crl", "-in", "keys/crl.pem", "-CAfile", "keys/ca.pem", "-noout")
    lists = Path("keys/crl.pem").read_text()
    change("keeping the previous", lambda: Path("keys/crl.pem").write_text(without + lists))
    rejected("Revoked", "chen", "ls")
    custos("sun", "ls")
    Path("keys/crl.pem").write_text(lists)


def approvals_of_a_stolen_key():
    global contested
    hold = contested = custos("sun", f"hold place --evidence {evidence} --reason litigation")["id"]
    grant = custos("sun", f"grant apply --scope view --evidence {evidence} --purpose hearing")["id"]
    custos("wu", f"approve {hold} --reason thief --yes")
    custos("wu", f"grant approve {grant} --reason thief")
    rejected("does not exist", "ann", f"key revoke sha256:{'0' * 64} --reason typo", code=4)
    custos("ann", "key revoke --holder wu --reason stolen")
    assert custos("zheng", f"approve {hold} --reason second --yes")["released"] is None
    rejected("has had a key revoked", "sun", f"get {evidence} --grant {grant} --scope view --bytes 0-9 -o granted")


def reactivation_and_renewal():
    change = custos("ann", "person set zhao --clearance privacy")["id"]
    rejected('clearance: "ordinary" → "privacy"', "bob", f"approve {change}", code=2)
    for active in "false", "true":
        custos("bob", "approve --yes", custos("ann", f"person set zhao --active {active}")["id"])
    rejected("was revoked", "zhao", "ls")
    custos("ann", "unit add north --title North")
    rejected("change reject", "bob", "approve --all --yes")
    custos("ann", "unit show north")
    # The first request to release this hold is that of the auditor, who then leaves.
    custos("bob", "approve --yes", custos("ann", "person set zheng --active false")["id"])
    run(custos_program, "ca", "renew", "wu", "--dir", "keys", "--new-key")
    custos("bob", "approve --yes", custos("ann", "key add keys/wu.pem")["id"])
    assert custos("wu", f"approve {contested} --reason second --yes")["released"] is None
    run(custos_program, "ca", "renew", "sun", "--dir", "keys")
    custos("sun", "ls")


def certificates_in_the_log():
    """The authority tells nobody of a second certificate for an administrator."""
    rejected("not registered", issue("ann", "administrator", "secret"), "change ls")
    holders = {"secret/ann": "ann (administrator)", "sun": "sun (", "node": "custos://ledger/node custos://storage/node"}
    for who, holder in holders.items():
        fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(Path(f"keys/{who}.pem").read_text())).hexdigest()
        log = lambda: run(custos_program, "--config", "keys/wu.toml", "--json", "log", "show").stdout.splitlines()
        [entry] = until(lambda: [it for it in log() if fingerprint in it])
        expect(holder, entry)
        expect(hashlib.sha256(public_key(who)).hexdigest(), entry)


def dry_run_of_an_import() -> None:
    Path("units.csv").write_text("id,title,parent\ncoast,C,city\nharbour,H,coast\nlost,L,nowhere\n")
    shown = run(custos_program, "--config", "keys/ann.toml", "import", "units", "units.csv", "--dry-run").stdout
    assert "harbour: would be proposed\n" in shown and "lost: would be proposed, but its approval would fail" in shown, shown
    Path("twins.csv").write_text("id,role,unit,certificate_no\none,officer,city,77\ntwo,officer,city,77\n")
    shown = run(custos_program, "--config", "keys/ann.toml", "import", "persons", "twins.csv", "--dry-run").stdout
    assert "two: would be proposed, but its approval would fail" in shown, shown
    rejected("3 of 3 lines would be rejected", "ops", "import units units.csv --dry-run")


def policy_at_its_limits() -> None:
    def entries(form: str, count: int, length: int) -> str:
        return ", ".join(form.replace("@", f'"{it:x>{length}}"') for it in range(count))

    text = (ROOT / "docs/examples/policy.toml").read_text()
    text = text.replace("documents = [", "documents = [" + entries('{ stage = "review", name = @ }', 251, 64) + ",")
    text = text.replace("sample_weights = [", "sample_weights = [" + entries("{ weight = 2, reason = @ }", 62, 256) + ",")
    quotas, roles = entries("@ = 4294967295", 1000, 64), entries('@ = "administrator"', 256, 256)
    Path("large.toml").write_text(f"""{text}
        [quotas]
        stations = {{ {quotas} }}
        units = {{ {quotas} }}
        [sign_on]
        issuer = "https://{ADDRESS}"
        client_id = "custos"
        name_claim = "name"
        role_claim = "groups"
        scopes = [{entries("@", 256, 256)}]
        roles = {{ {roles} }}""")
    change = custos("ann", "policy set large.toml")
    rejected("at most 65536", "ops", "policy set large.toml", code=2)

    def signed_digest(request: dict[str, str]) -> str:
        text = json.dumps({"command": "approve_change", **request}, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
        return sign("ann", {"command": "approve_change", "request_sha256": hashlib.sha256(text.encode()).hexdigest()})

    right = dict(change=change["id"], request=change["request"])
    other, short = ({**right, "request": it} for it in (change["request"].replace("365", "366"), "{}"))
    for signed, sent, message in (right, right, "another administrator"), (other, right, "another request"), (short, short, "another request"):
        expect(message, as_gateway("ann", "administrator", signed_digest(signed), records=dict(approve_change=sent)))
    custos("bob", f"approve {change['id']} --yes")
    assert json.dumps(custos("ann", "policy show")).count("4294967295") == 2000


def lost_keys():
    proposed = custos("bob", "unit add west --title West")["id"]
    custos("bob", "key revoke keys/bob.pem --reason stolen")
    rejected("revoked now", "ann", f"approve {proposed} --yes")
    assert "administrators-missing" in issues()
    new = issue("bob", "administrator", "new")
    run(custos_program, "recovery", "init", "-o", "wrong")
    recover = lambda it: f"key recover --share {it}/recovery-1.share --share {it}/recovery-3.share --reason lost"
    rejected("recovery key of this cluster", new, recover("wrong"))
    key = custos(new, recover("recovery"))["id"]
    rejected("valid from", new, "change ls")
    assert "key-recovery" in issues()
    custos("ann", f"key revoke {key} --reason objection")
    assert "key-recovery" not in issues()


start()
evidence = setup()
for step in (administrator_creates_two_accounts, gateway_invents_approvals, gateway_names_other_evidence, replayed_signature,
             officer_joins_a_case, roles, browser, revoked_key_on_an_open_stream, revocation_list, approvals_of_a_stolen_key, reactivation_and_renewal,
             certificates_in_the_log, dry_run_of_an_import, policy_at_its_limits, lost_keys):
    step()
    print("ok", step.__name__, flush=True)
leave()
