"""Opens the data of releases, and upgrades a cluster under load. `tests/release/README.md` has the details.

Arguments: the test, custosd, custos, the directory of buf, six free ports.
"""

import atexit
import hashlib
import itertools
import json
import os
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

from kept_features import RECORDING, Features

ROOT = Path(__file__).resolve().parents[2]
RELEASE = ROOT / "tests/release"
# The version of each released commit, the oldest first.
VERSIONS = dict(it.split() for it in (RELEASE / "commit").read_text().splitlines())
NEWEST = list(VERSIONS.values())[-1]
test, custosd, custos_program, buf, *ports = sys.argv[1:]


def run(*args, code=0, **options):
    done = subprocess.run([str(it) for it in args], capture_output=True, text=True, stdin=subprocess.DEVNULL, **options)
    assert done.returncode == code, f"{args}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done


def custos(text, *args, who="dev"):
    return [json.loads(it) for it in run(custos_program, "--config", f"keys/{who}.toml", "--json", *text.split(), *args).stdout.splitlines()]


def until(condition):
    deadline = time.time() + 120
    while not condition():
        assert time.time() < deadline, "waited in vain"
        time.sleep(0.2)


def write_keys(file, kind, numbers):
    bodies = [f"custos {kind}, format 1\nid {f'{it:02}' * 8}\nkey {f'{it:02}' * 32}\n" for it in numbers]
    Path(file).write_text("".join(f"{it}check {hashlib.sha256(it.encode()).hexdigest()[:16]}\n" for it in bodies))
    os.chmod(file, 0o600)


def configure(count, extra=lambda number: "", roles=("ledger", "storage", "gateway")):
    write_keys("kek", "key-encryption key", [1, 2])
    write_keys("backup-key", "backup key", [3])
    run(custos_program, "ca", "init", "--dir", "keys")
    run(custos_program, "ca", "issue", "dev", "--dir", "keys", "--role", "developer", "--endpoint", f"https://localhost:{ports[0]}")
    for number, port in enumerate(ports[:count]):
        name = f"n{number}"
        run(custos_program, "ca", "issue", name, "--dir", "keys", "--role", "ledger,storage,gateway", "--host", "localhost", "--host", "127.0.0.1")
        Path(f"keys/at-{name}.toml").write_text(Path("keys/dev.toml").read_text().replace(ports[0], port))
        disks = json.dumps([f"{name}/disk-{it}" for it in range(3 // count)])
        Path(f"{name}.toml").write_text(f"""
            roles = {json.dumps(roles)}
            development = true
            data_dir = "{name}/data"
            listen = "127.0.0.1:{port}"
            profile = "2+1"
            expect_nodes = {count}
            key_file = "kek"
            backup_key_file = "backup-key"
            disks = {disks}
            node = {{ name = "{name}", host = "{name}" }}
            tls = {{ ca = "keys/ca.pem", certificate = "keys/{name}.pem", key = "keys/{name}.key.pem" }}
            {extra(number)}
        """)


def start(program, name):
    server = subprocess.Popen([program, "run", "--config", f"{name}.toml"], stdout=subprocess.PIPE, stderr=open(f"{name}.log", "a"))
    atexit.register(server.kill)
    return server


def ready(server):
    assert server.stdout.readline().startswith(b"ready"), "".join(it.read_text() for it in Path().glob("*.log"))
    return server


def stop(server):
    server.terminate()
    assert server.wait() == 0


def content(name):
    return hashlib.shake_128(name.encode()).digest(5000)


def put(name, *args, who="dev"):
    Path(name).write_bytes(content(name))
    return custos("put", name, *args, who=who)[0]["evidence_id"]


def check(evidence, name, who="dev"):
    custos(f"get {evidence} --force -o seen-{who}", who=who)
    assert Path(f"seen-{who}").read_bytes() == content(name)


features = Features(run, custos, custos_program, *ports[:2])


def write_data():
    """Writes the archive of the newest release. Nodes and workers record paths, so this uses a neutral directory."""
    archive = RELEASE / f"data-{NEWEST}.tar.gz"
    assert not archive.exists(), f"{archive} exists; add the new release to tests/release/commit first"
    os.environ.pop("CUSTOS_MEDIA", None)
    os.mkdir("/tmp/custos-release")
    atexit.register(shutil.rmtree, "/tmp/custos-release")
    os.chdir("/tmp/custos-release")
    worker = 'media = { models_dir = "models", engines_dir = "engines" }'
    configure(1, lambda _: features.console() + worker, roles=("ledger", "storage", "gateway", "media"))
    server = ready(start(custosd, "n0"))
    custos("unit add city --title City")
    custos("person add li --role custodian --unit city")
    for name in "zhao", "sun":
        custos(f"person add {name} --role officer --unit city --certificate-no {name}")
    custos("case open C-1 --case-type penalty --unit city --custodian li --officer zhao --officer sun")
    first = put("a.mp4", "--case", "C-1", "--stage", "initiation")
    custos(f"note add {first} --text kept")
    custos(f"hold place --evidence {first} --reason other --text kept")
    until(lambda: custos("kek status")[0]["gateways"][0]["next_fingerprint"])
    custos("kek rotate --reason kept", run(custosd, "key", "show", "kek").stdout.split()[-1])
    custos("kek status --wait")
    put("b.jpg")
    features.write()
    Path("n0/checkpoint.json").write_text(json.dumps(custos("log checkpoint")[0]))
    stop(server)
    features.write_spool()
    excluded = (f"--exclude={it}" for it in ("signing-key", "signed-checkpoint", "signing-state", "search", "LOG*", "OPTIONS-*", "disks.json", "salt"))
    run("tar", "--sparse", "--owner=0", "--group=0", *excluded, "-czf", archive, "n0")


def kept_data():
    home = Path.cwd()
    if os.environ.get("CUSTOS_RELEASE"):
        assert run(custosd, "--version").stdout.split()[1] == NEWEST, "add this release to tests/release/commit first"
        write_data()
        run(Path(buf, "buf"), "build", ROOT / "proto", "--exclude-source-info", "-o", RELEASE / "api.binpb")
    archives = {RELEASE / f"data-{it}.tar.gz": it for it in VERSIONS.values()}
    unmatched = set(archives) ^ set(RELEASE.glob("data-*.tar.gz"))
    assert not unmatched, f"each release needs an archive and a line in tests/release/commit: {[it.name for it in unmatched]}"
    for archive, version in archives.items():
        has_features = version != "0.1.0"
        (home / archive.name).mkdir()
        os.chdir(home / archive.name)
        run("tar", "-xzf", archive)
        configure(1, lambda _: features.console() if has_features else "")
        server = ready(start(custosd, "n0"))
        items = {it["descriptor"]["file_name"]: it["evidence_id"] for it in custos("ls")}
        recording = items.pop(RECORDING) if has_features else None
        assert sorted(items) == ["a.mp4", "b.jpg"]
        for name, evidence in [*items.items(), ("c.mp4", put("c.mp4"))]:
            check(evidence, name)
        assert [it["text"] for it in custos("hold ls") + custos(f"note ls {items['a.mp4']}")] == ["kept", "kept"]
        assert [it["custodian"] for it in custos("case ls")] == ["li"]
        assert [it["evidence_id"] for it in custos("find --case C-1")] == [items["a.mp4"]]
        assert len(custos("log show")) > json.loads(Path("n0/checkpoint.json").read_text())["size"]
        if has_features:
            features.check(recording)
        stop(server)


def build(name, commit):
    """Returns `custosd` of a commit."""
    target = Path(custosd).resolve().parents[1] / "upgrade"
    source = target / "source"
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    run("git", "-C", ROOT, "archive", "-o", target / "source.tar", commit)
    run("tar", "--touch", "-xf", target / "source.tar", "-C", source)
    run("cargo", "build", "--locked", "-p", "custos-server", "--target-dir", target, cwd=source, env=os.environ | {"CARGO_INCREMENTAL": "0"})
    return Path(shutil.copy(target / "debug/custosd", name)).resolve()


# For each version of the protocols after the first, a command that needs it.
COMMANDS = {2: "station zone dock +06:00", 3: "policy enable restrict_player_links"}


def check_commands(protocol: int) -> None:
    """An upgraded gateway passes on only what all members know."""
    for needed, line in COMMANDS.items():
        done = run(custos_program, "--config", "keys/at-n1.toml", *line.split(), code=0 if needed <= protocol else 2)
        assert needed <= protocol or "are upgraded" in done.stderr, done.stderr


def rolling_upgrade() -> None:
    home = Path.cwd()
    for commit in VERSIONS:
        (home / commit).mkdir()
        os.chdir(home / commit)
        upgrade_from(build("old", commit))


def upgrade_from(old: Path) -> None:
    new = custosd
    members = [f"https://localhost:{it}" for it in ports[3:]]
    configure(3, lambda it: f'raft = {{ name = "n{it}", listen = "127.0.0.1:{ports[3 + it]}", endpoint = "{members[it]}", members = {json.dumps(members)} }}')
    servers = [ready(it) for it in [start(old, f"n{it}") for it in range(3)]]
    first, newest = custos("cluster status")[0]["protocol"], max(COMMANDS)
    items, failures, done = [], [], threading.Event()

    def load(who):
        try:
            for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
                name = f"{who}-{number}.mp4"
                items.append((put(name, who=who), name))
                check(*items[number // 2], who=who)
        except BaseException as error:
            failures.append(error)

    def replace(number, program):
        stop(servers[number])
        servers[number] = ready(start(program, f"n{number}"))
        count = len(items)
        until(lambda: failures or len(items) > count + 20)
        return custos("cluster status")[0]["protocol"]

    threads = [threading.Thread(target=load, args=[f"at-n{it}"], daemon=True) for it in range(3)]
    [it.start() for it in threads]
    # One process is rolled back on the way.
    assert [replace(*it) for it in ((0, new), (1, new), (0, old), (2, new))] == [first] * 4
    custos("unit add city --title City")
    custos("station add dock --unit city")
    check_commands(first)
    replace(0, new)
    until(lambda: custos("cluster status")[0]["protocol"] == newest)
    check_commands(newest)
    done.set()
    [it.join() for it in threads]
    assert not failures, failures
    for item in items:
        check(*item)
    stop(servers[2])
    if first < newest:
        assert f"uses protocol {newest}" in run(old, "run", "--config", "n2.toml", code=2, timeout=120).stderr
    for server in servers[:2]:
        stop(server)
    print(f"{len(items)} uploads and downloads during the upgrade from protocol {first}")


globals()[test]()
