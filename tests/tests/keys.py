"""Rotates the key-encryption key under load, with key files that OpenBao and AWS KMS encrypt. Then it tests
quotas, grants for a range, and single sign-on. `production.py` has the arguments."""

import itertools
import shutil
import socket
import threading
import urllib.request

import boto3
from production import *

second_port, bao_port, kms_port, provider_port = spare_ports
TOOLS = Path(sys.executable).parent
VAULT = f"http://127.0.0.1:{bao_port}/v1/transit/keys/custos"
os.environ |= dict(VAULT_ADDR=f"http://127.0.0.1:{bao_port}", VAULT_TOKEN="root", AWS_ENDPOINT_URL=f"http://127.0.0.1:{kms_port}", AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test")


def listens(port):
    with socket.socket() as it:
        return it.connect_ex(("127.0.0.1", int(port))) == 0


def bao(path, **fields):
    request = urllib.request.Request(f"http://127.0.0.1:{bao_port}/v1/{path}", json.dumps(fields).encode(), {"X-Vault-Token": "root"})
    return urllib.request.urlopen(request).read()


def key(*args, code=0):
    done = run(custosd, "key", *args, code=code)
    return done.stdout + done.stderr


def approved(*command):
    custos("bob", "approve --yes", custos("ann", *command)["id"])


def key_services():
    """The first gateway has its file from OpenBao, the second one from AWS KMS."""
    global arn, kms, servers, evidence
    log = open("services.log", "w")
    # Otherwise it takes the next port, too.
    Path("bao.hcl").write_text("disable_clustering = true")
    for command in (
        [TOOLS / "bao", "server", "-config=bao.hcl", "-dev", "-dev-root-token-id=root", "-dev-no-store-token", f"-dev-listen-address=127.0.0.1:{bao_port}"],
        [TOOLS / "moto_server", "-H", "127.0.0.1", "-p", kms_port],
    ):
        atexit.register(subprocess.Popen(command, stdout=log, stderr=log).kill)
    until(lambda: listens(kms_port) and "Root Token" in Path("services.log").read_text())
    bao("sys/mounts/transit", type="transit")
    bao("transit/keys/custos")
    kms = boto3.client("kms", region_name="eu-west-1")
    arn = kms.create_key()["KeyMetadata"]["Arn"]

    key("new", "kek", "--service", VAULT)
    key("copy", "kek", "second-kek", "--service", arn)
    key("copy", "second-kek", "paper")
    secret = Path("paper").read_text().splitlines()[2].split()[1]
    assert all(secret not in Path(it).read_text() for it in ("kek", "second-kek"))
    assert len({key("show", it).splitlines()[0] for it in ("kek", "second-kek", "paper")}) == 1
    expect("never replaced", key("copy", "paper", "kek", code=2))
    expect("a key service is", key("new", "other", "--service", "http://vault.example/v1/transit/keys/x", code=2))
    expect("permission denied", subprocess.run([custosd, "key", "show", "kek"], env=os.environ | {"VAULT_TOKEN": "wrong"}, capture_output=True, text=True).stderr)
    expect("cannot encrypt", key("new", "other", "--service", arn[:-4] + "0000", code=3))
    assert not Path("other").exists()
    Path("lure").write_text(Path("kek").read_text().replace(bao_port, kms_port))
    os.chmod("lure", 0o600)
    expect("only to VAULT_ADDR", key("show", "lure", code=2))
    for it in [subprocess.Popen([custosd, "key", "add", "paper"], stdout=subprocess.DEVNULL) for _ in range(4)]:
        assert it.wait() == 0
    assert len(key("show", "paper").splitlines()) == 5

    servers = [start()]
    evidence = setup()
    run(custos_program, "ca", "issue", "second", "--dir", "keys", "--role", "gateway", "--host", "localhost")
    Path("second.toml").write_text(f"""
        roles = ["gateway"]
        data_dir = "second"
        listen = "127.0.0.1:{second_port}"
        ledger = ["https://{ADDRESS}"]
        profile = "2+1"
        key_file = "second-kek"
        tls = {{ ca = "keys/ca.pem", certificate = "keys/second.pem", key = "keys/second.key.pem" }}
    """)
    servers.append(serve("second"))
    Path("keys/dock2.toml").write_text(Path("keys/dock.toml").read_text().replace(port, second_port))


def next_keys():
    return {it["name"]: it["next_fingerprint"] for it in custos("ops", "kek status")["gateways"]}


def add_key():
    fingerprint = key("add", "kek").split("kek rotate ")[1].split()[0]
    until(lambda: next_keys() == {"node": fingerprint, "second": None})
    rejected("key file of second", "ann", f"kek rotate {fingerprint} --reason yearly")
    assert "kek-not-rotated" in issues()
    key("copy", "kek", "copied", "--service", arn)
    os.replace("copied", "second-kek")
    until(lambda: next_keys()["second"] == fingerprint)
    return fingerprint


def check(who, item):
    custos(who, f"get {item['evidence_id']} --scope view --expect-blake3 {item['blake3']} -o seen-{who} --force")


def rotation_under_load():
    global items
    Path("many").mkdir()
    for number in range(200):
        Path(f"many/{number}.jpg").write_bytes(os.urandom(100))
    output = run(custos_program, "--config", "keys/dock.toml", "--json", "put", *Path("many").iterdir()).stdout
    items, failures, stop = [json.loads(it) for it in output.splitlines()], [], threading.Event()

    def load(who, other):
        try:
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                Path(f"{who}.mp4").write_bytes(os.urandom(200_000))
                items.append(custos(who, f"put {who}.mp4 --retry-for 0s"))
                for item in items[-1], items[number % 200]:
                    custos(other, f"get {item['evidence_id']} --scope view --expect-blake3 {item['blake3']} -o seen-{who} --force")
        except BaseException as error:
            failures.append(error)

    threads = [threading.Thread(target=load, args=it, daemon=True) for it in (("dock", "dock2"), ("dock2", "dock"))]
    [it.start() for it in threads]
    shutil.copy("second-kek", "old-kek")
    fingerprint = add_key()
    rotate = dict(records=dict(rotate_kek=dict(key=fingerprint, reason="x")))
    expect("signature", as_gateway("ann", "administrator", **rotate))
    rejected("may not", "ops", f"kek rotate {fingerprint} --reason yearly")
    change = custos("ann", f"kek rotate {fingerprint} --reason yearly")["id"]
    rejected("another administrator", "ann", f"approve {change} --yes")
    assert len(custos("ops", "kek status")["keks"]) == 1
    custos("bob", f"approve {change} --yes")
    status = custos("ops", "kek status --wait")
    assert status["keks"][1]["fingerprint"] == fingerprint and status["rewrapped_keys"] > 200, status
    count = len(items)
    until(lambda: failures or len(items) > count + 6)
    stop.set()
    [it.join() for it in threads]
    assert not failures, failures
    assert all(it.poll() is None for it in servers)


def old_key_file():
    shutil.copy("second-kek", "new-kek")
    os.replace("old-kek", "second-kek")
    until(lambda: "key-file-unusable" in issues())
    check("dock2", items[0])
    servers[1].kill(), servers[1].wait()
    expect("lacks key", run(custosd, "run", "--config", "second.toml", code=5).stderr)
    os.replace("new-kek", "second-kek")
    servers[1] = serve("second")


def crash_during_a_rotation():
    bao("transit/keys/custos/rotate")
    approved(f"kek rotate {add_key()} --reason again")
    for it in servers:
        it.kill(), it.wait()
    servers[0] = serve()
    assert custos("ops", "kek status --wait")["rewrapped_keys"] == len(items) + 1
    for item in items[::20]:
        check("dock", item)
    status = custos("ops", "cluster status")
    assert [it["certificate_expires_at"] > it["time"] for it in status["keys"]["processes"]] == [True, True]


def restore_from_before_a_rotation():
    """The restored ledger must know the key of recovered evidence, or gateways could drop it."""
    custos("backup", "cluster backup --to backups")
    shutil.copy("data/backup-key", "backup-key")
    fingerprint = key("add", "kek").split("kek rotate ")[1].split()[0]
    # The second gateway still counts, so it needs the key, too.
    key("copy", "kek", "copied", "--service", arn)
    os.replace("copied", "second-kek")
    servers[1] = serve("second")
    until(lambda: set(next_keys().values()) == {fingerprint})
    approved(f"kek rotate {fingerprint} --reason lost")
    custos("ops", "kek status --wait")
    # The gateway has noticed the rotation, because it has completed it.
    servers[1].kill(), servers[1].wait()
    Path("late.mp4").write_bytes(os.urandom(1000))
    late = custos("dock", "put late.mp4")
    servers[0].kill(), servers[0].wait()
    shutil.rmtree("data")
    shares = [f"recovery/recovery-{it}.share" for it in (1, 2)]
    run(custosd, "restore", "--from", "backups", "--config", "custosd.toml", "--key", "backup-key", *(f"--recovery-share={it}" for it in shares))
    servers[:] = serve(), serve("second")
    recover = ("ann", f"recovery run --share {shares[0]} --share {shares[1]}")
    rejected("repeat the rotations", *recover, code=5)
    until(lambda: set(next_keys().values()) == {fingerprint})
    approved(f"kek rotate {fingerprint} --reason repeated")
    custos(*recover)
    for who in "ann", "zheng":
        custos(who, "cluster clock confirm --reason repeated")
    check("dock2", late)


def set_policy(text):
    Path("policy.toml").write_text((ROOT / "docs/examples/policy.toml").read_text() + text)
    approved("policy set policy.toml")


def quota():
    set_policy('[quotas.stations]\n"*" = 70\n')
    Path("long.mp4").write_bytes(os.urandom(1 << 20) * 130)
    rejected("station/dock has uploaded 64", "dock", "put long.mp4")
    assert "quota-nearly-used" in issues()
    set_policy("[quotas.units]\ncity = 1000\n")
    assert custos("dock", "put long.mp4")["size"] == 130 << 20
    # The upload has continued where it stopped.
    assert [(it["record"], it["bytes"] >> 20) for it in custos("ops", "cluster status")["quotas"]] == [("org-unit/city", 66)]
    # The quota has room for these files, but not for 64 open uploads.
    set_policy("[quotas.units]\ncity = 100\n")
    files = [Path(f"short-{it}.mp4") for it in range(64)]
    for it in files:
        it.write_bytes(os.urandom(1000))
    custos("dock", "put --jobs 64", *files)


def grant_for_a_range():
    start, end = 100_000, 200_000
    grant = custos("chen", f"grant apply --scope view --evidence {evidence} --bytes {start}-{end - 1} --purpose hearing")["id"]
    custos("wu", f"grant approve {grant} --reason hearing")
    content = Path("clip.mp4").read_bytes()
    custos("chen", f"get {evidence} --grant {grant} --scope view --bytes {start}-{end - 1} -o part")
    assert Path("part").read_bytes() == content[start:end]
    request = playback.StreamEvidenceRequest(evidence=evidence, start=start, end=end, grant=grant)
    sent = b"".join(call("chen", "v1.PlaybackService/StreamEvidence", request, sign("chen", view(evidence, grant=grant))))
    disclosed = [at for at in range(0, 1 << 19, 1024) if content[at : at + 1024] in sent]
    assert disclosed == list(range(99_328, 200_704, 1024))
    expect("delivered 99328-200703", run(custos_program, "--config", "keys/zheng.toml", "log", "show", evidence).stdout)


def single_sign_on():
    set_policy(f"""
        [sign_on]
        issuer = "http://127.0.0.1:{provider_port}"
        client_id = "custos"
        scopes = ["profile"]
        name_claim = "preferred_username"
        role_claim = "groups"
        roles = {{ records = "custodian", patrol = "officer" }}
    """)
    print(run("node", ROOT / "tests/console/sign_on.mjs", custosd, custos_program, drivers, port, console_port, provider_port).stdout)
    # Only the leader tells the ledger which keys the provider has.
    issuer = f"http://127.0.0.1:{provider_port}"
    provider = dict(issuer=issuer, authorization_endpoint=issuer, token_endpoint=issuer)
    expect("no node may do this", as_gateway("node", "system", maintenance=dict(publish_provider=provider)))


for step in (key_services, rotation_under_load, old_key_file, crash_during_a_rotation, quota, grant_for_a_range, single_sign_on, restore_from_before_a_rotation):
    began = time.time()
    step()
    print(f"ok {step.__name__} ({time.time() - began:.1f} s)", flush=True)
leave()
