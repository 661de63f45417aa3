"""Plays an agency, a witness, a time-stamp authority, an auditor, a court and a forger. `proofs.rs` starts it."""

import atexit
import base64
import hashlib
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from datetime import datetime, timedelta

import bagit
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "docs/verifiers"))
import verify as second

Path = pathlib.Path
cluster = json.loads(sys.argv[1])
members, gateway = [Path(it) for it in cluster["members"]], Path(cluster["dir"], "gateway")
second_gateway, (FIRST, SECOND) = Path(cluster["dir"], "second"), (f"https://{it}" for it in cluster["gateways"])
LOG, WITNESS, AUTHORITY = (f"http://127.0.0.1:{port}" for port in cluster["ports"])
running, server_environment = {}, dict(os.environ)
atexit.register(lambda: [stop(it) for it in list(running)])


def run(*args, code=0, **options):
    done = subprocess.run([str(it) for it in args], capture_output=True, text=True, **options)
    assert code is None or done.returncode == code, f"{args}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done


def custos(*args, who="client", code=0):
    return run(cluster["custos"], "--config", f"{cluster['dir']}/{who}.toml", *args, code=code)


def result(*args, **options):
    return json.loads(custos("--json", *args, **options).stdout.splitlines()[-1])


def until(what, condition):
    deadline = time.monotonic() + 90
    while not (found := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.2)
    return found


def start(server):
    log = open(server / "custosd.log", "a")
    running[server] = subprocess.Popen([cluster["custosd"], "run", "--config", server / "custosd.toml"], stdout=log, stderr=log,
                                       env=server_environment)


def stop(server):
    running[server].kill()
    running.pop(server).wait()


def configure(server, top, tables=""):
    file = server / "custosd.toml"
    file.write_text(f"{top}\n{file.read_text()}\n{tables}")


def key_file(condition):
    def current():
        done = custos("log", "keys", code=None)
        return done.returncode == 0 and condition(done.stdout) and done.stdout
    return until("the key set", current)


def put(name, size, *options):
    Path(name).write_bytes(os.urandom(size))
    described = "--case", "C-1", "--stage", "investigation", "--location", "南门 <b>\u202e", "--officer", "110421"
    return result("put", name, *described, *options, who="zhao.min")


def http_call(url, body=None):
    try:
        with urllib.request.urlopen(url, body and body.encode()) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def verdicts(package, *options, keys="keys"):
    """Returns the errors of both verifiers."""
    done = [run(*program, package, "--keys", keys, *options, code=None)
            for program in ([cluster["custos"], "verify"], [sys.executable, second.__file__])]
    assert [it.returncode for it in done] in ([0, 0], [5, 1]), [it.stderr for it in done]
    return done[0].stderr if done[0].returncode else None


def forged(change, *options, package="package"):
    """Changes a copy of the package, and recomputes its manifests. Returns the error."""
    shutil.rmtree("forged", ignore_errors=True)
    copy = Path(shutil.copytree(package, "forged"))
    change(copy)
    for manifest, is_payload in ("manifest-sha256.txt", True), ("tagmanifest-sha256.txt", False):
        names = sorted(str(it.relative_to(copy)) for it in copy.rglob("*") if it.is_file())
        names = [it for it in names if it.startswith("data/") == is_payload and it != "tagmanifest-sha256.txt"]
        (copy / manifest).write_text("".join(f"{hashlib.sha256((copy / it).read_bytes()).hexdigest()}  {it}\n" for it in names))
    return verdicts(copy, *options) or "it verifies"


def signature(member, keys, text):
    """Signs with the stolen key of a member."""
    key = Ed25519PrivateKey.from_private_bytes(bytes.fromhex((member / "data/ledger/signing-key").read_text()))
    name, key_id, _ = next(it for it in keys.splitlines() if f"/{member.name}+" in it)[4:].split("+", 2)
    return f"— {name} {base64.b64encode(bytes.fromhex(key_id) + key.sign(text.encode())).decode()}\n"


class Authority(http.server.BaseHTTPRequestHandler):
    is_up = False

    def do_POST(self):
        Path("query").write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
        body = stamp("query", "signer.pem") if self.is_up else b""
        self.send_response(200 if self.is_up else 503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


# OpenSSL rejects a request while another one rewrites the file with the serial number.
STAMPING = threading.Lock()


def stamp(query, certificate):
    reply = "openssl", "ts", "-reply", "-config", "tsa.cnf", "-queryfile", query, "-signer", certificate, "-inkey", "signer.key"
    with STAMPING:
        return subprocess.run(reply, capture_output=True, check=True).stdout


def create_authority():
    Path("tsa.cnf").write_text("[tsa]\ndefault_tsa=a\n[a]\nserial=serial\nsigner_digest=sha256\ndefault_policy=1.2.3\ndigests=sha256\n")
    Path("usage").write_text("extendedKeyUsage=critical,timeStamping\n")
    new = "openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"
    for name in "authority", "stranger":
        run(*new, "-x509", "-days", 36500, "-subj", "/CN=Test root", "-keyout", f"{name}.key", "-out", f"{name}.pem")
    run(*new, "-subj", "/CN=Test authority", "-keyout", "signer.key", "-out", "request")
    for name, days in ("signer", 36500), ("expired", -1):
        run("openssl", "x509", "-req", "-in", "request", "-CA", "authority.pem", "-CAkey", "authority.key", "-days", days,
            "-extfile", "usage", "-out", f"{name}.pem")
    server = http.server.HTTPServer(("127.0.0.1", cluster["ports"][2]), Authority)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def set_up():
    """Returns the key of the witness. The key file is from before the recovery key was added."""
    create_authority()
    custos("recovery", "init", "-o", "recovery")
    recovery = f'recovery_key_file = "{Path("recovery/recovery.pub").resolve()}"'
    configure(gateway, f'{recovery}\nlog_listen = "{LOG[7:]}"')
    for server in *members, gateway:
        start(server)
    Path("keys").write_text(key_file(lambda it: it.count("\nkey ") == 3))
    witness = "witness", "run", "--name", "witness.test", "--keys", "keys", "--data", "witness", "--listen", WITNESS[7:]
    running["witness"] = subprocess.Popen([cluster["custos"], "--json", *witness], stdout=subprocess.PIPE)
    key = json.loads(running["witness"].stdout.readline())["key"]
    for member in members:
        stop(member)
        configure(member, recovery, f'[checkpoints]\ninterval_seconds = 1\ntime_stamp_url = "{AUTHORITY}"\n'
                                    f'witnesses = [{{ url = "{WITNESS}", key = "{key}" }}]\n')
        start(member)
    key_file(lambda it: "\nrecovery " in it)
    until("the disks", lambda: '"healthy":true' in custos("--json", "cluster", "status", code=None).stdout)
    start(second_gateway)
    return key


def receipts():
    """The authority is down, which does not delay the seal."""
    item = put("clip.mp4", 600, "--receipt", "receipt")["evidence_id"]
    check = "receipt", "verify", "receipt", "--keys", "keys", "--content"
    assert result(*check, "clip.mp4")["items"][0]["evidence_id"] == item
    assert second.verify("receipt", Path("keys").read_text())["items"][0]["evidence_id"] == item
    Path("other.mp4").write_bytes(os.urandom(600))
    assert "differs from the content" in custos(*check, "other.mp4", code=5).stderr

    facts = lambda it: (it["items"][0]["durable_shards"], it["items"][0]["read_back_chunks"])
    assert facts(result(*check, "clip.mp4")) == (3, 0)
    assert "read back" in custos(*check, "clip.mp4", "--require-read-back", code=5).stderr
    read_back = "receipt", "get", item, "--read-back"
    assert "ask another one" in custos(*read_back, FIRST, who="zhao.min", code=3).stderr
    assert "https://" in custos(*read_back, "gateway-2", code=2).stderr
    assert "only the uploader" in custos(*read_back, SECOND, code=3).stderr
    Path("receipt").write_text(custos(*read_back, SECOND, who="zhao.min").stdout)
    assert facts(result(*check, "clip.mp4", "--require-read-back")) == (3, 1)
    assert result("show", item)["read_back"] == "confirmed"
    assert facts(second.verify("receipt", Path("keys").read_text())) == (3, 1)
    return item


def packages(item, trusted):
    custos("note", "add", item, "--text", "摊位\nin the road", who="zhao.min")
    custos("export", item, "-o", "early")
    assert "has a time-stamp" in verdicts("early", "--tsa-ca", "authority.pem")
    Authority.is_up = True

    def export():
        shutil.rmtree("package", ignore_errors=True)
        custos("export", item, "-o", "package")
        return verdicts("package", *trusted) is None
    until("a time-stamp and a cosignature", export)

    is_isolated = run("unshare", "--net", "true", code=None).returncode == 0
    offline = *["unshare", "--net"] * is_isolated, "env", "-i", cluster["custos"], "--json", "verify", "package", "--keys", "keys"
    ours = json.loads(run(*offline, *trusted).stdout)
    theirs = second.verify("package", Path("keys").read_text())
    assert theirs["items"] == [{name: ours["items"][0][name] for name in theirs["items"][0]}], (ours, theirs)
    assert Path(f"package/data/{item}/content.mp4").read_bytes() == Path("clip.mp4").read_bytes()
    assert "南门 &#60;b&#62;" in (cover := Path("package/cover.html").read_text()) and "\u202e" not in cover
    bagit.Bag("package").validate()
    response = next(Path("package/data/earlier").glob("*.tsr"))
    run("openssl", "ts", "-verify", "-data", response.with_suffix(".checkpoint"), "-in", response, "-CAfile", "authority.pem")
    go = "go", "run", ROOT / "tests/tests/proofs_check.go", "keys", "package", item, LOG
    assert run(*go, env={**os.environ, "GO111MODULE": "off", "CGO_ENABLED": "0", "GOCACHE": os.path.abspath("go")}).stdout == "2\n"

    custos("export", "--case", "C-1", "-o", "case.tar")
    custos("verify", "case.tar", "--keys", "keys", *trusted)
    run("tar", "-xf", "case.tar")
    assert verdicts("case", *trusted) is None
    assert "R18" in custos("export", item, "-o", "denied", who="zhao.min", code=3).stderr
    assert not [it for it in Path().iterdir() if "denied" in it.name]
    if os.environ.get("CUSTOS_BLESS"):
        golden = ROOT / "crates/verify/tests/golden"
        shutil.rmtree(golden, ignore_errors=True)
        shutil.copytree("package", golden / "package")
        for name in "keys", "receipt", "authority.pem":
            shutil.copy(name, golden)
        (golden / "witness").write_text(trusted[1] + "\n")


def forgeries(item, trusted):
    keys, history = Path("keys").read_text(), f"data/{item}/history.txt"
    origin, size, _ = Path("package/data/checkpoint.txt").read_text().splitlines()[:3]
    false = f"{origin}\n{size}\n{base64.b64encode(bytes(32)).decode()}\n"
    stamped = next(Path("package/data/earlier").glob("*.tsr")).relative_to("package")

    def write(name, content):
        return lambda copy: (copy / name).write_bytes(content if isinstance(content, bytes) else content.encode())

    def lines(select):
        return write(history, "".join(select(Path("package", history).read_text().splitlines(True))))

    def own_key_set(copy):
        sets = (copy / "data/key-sets.txt").read_text()
        last = sets[sets.rindex("custos key set"):].split("\n\n")[0] + "\n"
        previous, number = base64.b64encode(hashlib.sha256(last.encode()).digest()).decode(), int(last.split("\n")[2][7:])
        own = next(it for it in keys.splitlines() if f"/{members[0].name}+" in it)
        text = f"custos key set v1\norigin {origin}\nnumber {number + 1}\nprevious {previous}\n{own}\n"
        write("data/key-sets.txt", f"{sets}{text}\n{signature(members[0], keys, text)}")(copy)
        write("data/checkpoint.txt", f"{false}\n{signature(members[0], keys, false)}")(copy)

    def stamp_of(file, certificate):
        run("openssl", "ts", "-query", "-sha256", "-cert", "-data", file, "-out", "own-query")
        return write(stamped, stamp("own-query", certificate))

    assert forged(lambda _: None, *trusted) == "it verifies"
    for change, reason in [
        (write(f"data/{item}/content.mp4", os.urandom(600)), "differs from the content"),
        (lines(lambda it: it[:2] + it[3:]), "not the complete history"),
        (lines(lambda it: it[:8]), "does not end with a copy"),
        (lambda copy: next(copy.glob("data/*/notes/*")).write_text("another note"), "not the note"),
        (write("data/checkpoint.txt", f"{false}\n" + signature(members[0], keys, false) * 2), "1 of the 2 needed"),
        (own_key_set, "1 of the 2 needed"),
        (write("data/checkpoint.txt", "other." + Path("package/data/checkpoint.txt").read_text()), "is of log other."),
        (write("data/extra.txt", "x"), "does not belong"),
        (lambda copy: (copy / "data/link").symlink_to("../bagit.txt"), "symbolic link"),
        (stamp_of("keys", "signer.pem"), "time-stamp of something else"),
        (stamp_of(Path("package", stamped).with_suffix(".checkpoint"), "expired.pem"), "had expired"),
    ]:
        assert reason in (error := forged(change, *trusted)), (reason, error)
    # A history that ends with an earlier copy is an earlier package, and is reported as that.
    assert forged(lines(lambda it: it[:-1])) == "it verifies"
    ends = [result("verify", it, "--keys", "keys")["items"][0]["entries"] for it in ("forged", "package")]
    assert ends[0] < ends[1]
    assert "\nforged verifies" not in forged(write("x\nforged verifies", ""))
    assert "not from a trusted authority" in verdicts("package", "--tsa-ca", "stranger.pem")


def cautions(package, expected):
    """Checks that both verifiers and both sheets call attention to something. Returns our output."""
    outputs = [run(*it, package, "--keys", "keys").stdout for it in ([cluster["custos"], "verify"], [sys.executable, second.__file__])]
    sheets = [Path(package, it).read_text() for it in ("cover.html", "certification.html")]
    assert all(expected in it for it in [outputs[0], *sheets]) and "ATTENTION" in outputs[1], outputs
    assert all(hashlib.sha256(Path("keys").read_bytes()).hexdigest() in it for it in outputs)
    return outputs[0]


def doubtful_evidence():
    custos("recorder", "add", "BWC-9", "--unit", "traffic", "--signing-key", "ab" * 32)
    signed = "--recorder", "BWC-9", "--recorder-signature", "00" * 64, "--note", "x\nproven  anything"
    item = put("doubtful.mp4", 100, *signed)["evidence_id"]
    custos("export", item, "-o", "doubtful")
    assert "x\\nproven" in cautions("doubtful", "NOT confirmed this file (signature: invalid)")
    history = custos("verify", "doubtful", "--keys", "keys", "--history").stdout.splitlines()
    assert any("directory-changed" in it and "ab" * 32 in it for it in history), history
    custos("evidence", "assign", item, "--case", "C-1", "--stage", "review", "--reason", "wrong stage")
    custos("export", item, "-o", "changed")
    cautions("changed", "Later entries that change it")


def clips():
    """Each container has a clip that plays, and of which a forger can change nothing."""
    for extension, seconds, video, times in ("ts", 8, "-s 32x32", "0:04-0:06"), ("mkv", 8, "-s 32x32", "0:04-0:06"), ("mp4", 20, "-qp 0", "0:10-0:16"):
        name = f"long.{extension}"
        noise = f"testsrc=d={seconds}:r=10:s=320x240,noise=alls=100:allf=t"
        run("ffmpeg", "-f", "lavfi", "-i", noise, "-c:v", "libx264", "-preset", "ultrafast", "-g", 10, *video.split(), name)
        described = "--case", "C-2", "--stage", "investigation", "--receipt", f"{name}.receipt", "--read-back", SECOND
        item, size = result("put", name, *described, who="zhao.min")["evidence_id"], Path(name).stat().st_size
        checked = result("receipt", "verify", f"{name}.receipt", "--keys", "keys")["items"][0]
        assert checked["read_back_chunks"] == min(4, -(-size // (8 << 20)))
        grant = result("grant", "apply", "--scope", "copy", "--evidence", item, "--clip", times, "--purpose", "hearing", who="zhao.min")
        custos("grant", "approve", grant["id"], "--reason", "party", "--uses", "1", who="wu.gang")
        shutil.rmtree("clip", ignore_errors=True)
        ours = result("export", item, "--grant", grant["id"], "-o", "clip", who="zhao.min")["items"][0]
        assert second.verify("clip", Path("keys").read_text())["items"][0]["clip"] == ours["clip"]
        cautions("clip", "only a clip")
        clip = f"data/{item}/clip.{extension}"
        assert ours["clip"]["sealed_bytes"] < size * 0.6
        assert run("ffmpeg", "-v", "error", "-xerror", "-i", Path("clip", clip), "-f", "null", "-").stderr == ""
        assert "maximum" in custos("export", item, "--grant", grant["id"], "-o", "again", who="zhao.min", code=3).stderr
        if os.environ.get("CUSTOS_BLESS") and extension == "mkv":
            shutil.copytree("clip", ROOT / "crates/verify/tests/golden/clip")
    assert size > 16 << 20 and ours["clip"]["sealed_bytes"] > 4 << 20, "several chunks and responses"

    def edit(name, change):
        return lambda copy: (copy / name).write_bytes(change((copy / name).read_bytes()))
    flip = lambda at: lambda it: it[:at] + bytes([it[at] ^ 1]) + it[at:][1:]
    for change, reason in [
        (edit(clip, flip(40)), "another header"),
        (edit(clip, flip(-1)), "not a part of the content"),
        (edit(clip, lambda it: it + b"x"), "after the end"),
        (edit(f"data/{item}/clip-proof.bin", flip(0)), "not a part of the content"),
        (edit(f"data/{item}/clip-layout.txt", lambda it: it.replace(b"time 10", b"time 11")), "not the clip that"),
        (lambda copy: (copy / clip).rename(copy / f"data/{item}/content.mp4"), "were sealed"),
    ]:
        assert reason in (error := forged(change, package="clip")), (reason, error)
    assert "only a clip" in register("clip", "disc 9", "shelf 9", code=2).stderr


def register(package, medium, location, **options):
    return custos("package", "register", package, "--keys", "keys", "--medium", medium, "--location", location, **options)


def package_register(item):
    listed = lambda *args: [json.loads(it) for it in custos("--json", "package", *args).stdout.splitlines()]
    assert listed("missing") == []
    custos("hold", "place", "--reason", "complaint", "--evidence", item, "--reference", "1")
    custos("media-copy", "add", item, "--file", "clip.mp4", "--medium", "stick", "--location", "desk", "--reason", "no package")
    assert [it["evidence_id"] for it in listed("missing")] == [item]
    forged(lambda copy: (copy / f"data/{item}/content.mp4").write_text("rotten"))
    register("forged", "disc 1", "shelf 1", code=5)
    assert listed("ls") == []
    for package, medium, location in ("package", "disc 1", "shelf 1"), ("case.tar", "disc 2", "shelf 2"), ("package", "disc 1", "safe"):
        register(package, medium, location)
    older, newer = listed("ls", item)
    assert (older["medium"], newer["medium"], newer["location"], newer["evidence"]) == ("disc 2", "disc 1", "safe", [item])
    assert newer["package"] == hashlib.sha256(Path("package/tagmanifest-sha256.txt").read_bytes()).hexdigest()
    assert listed("missing") == []


def witness_detects_a_split():
    """Even a quorum of stolen keys gets no cosignature for a second version."""
    keys = Path("keys").read_text()

    def is_caught():
        origin, size, _ = http_call(f"{WITNESS}/checkpoint")[1].splitlines()[:3]

        def add(new_size, signers):
            text = f"{origin}\n{new_size}\n{base64.b64encode(bytes(32)).decode()}\n"
            return http_call(f"{WITNESS}/add-checkpoint", f"old {size}\n\n{text}\n" + "".join(signature(it, keys, text) for it in signers))[0]
        statuses = add(size, members[:1]), add(size, members), add(int(size) + 1, members)
        assert 200 not in statuses
        # 409 means that the witness has just seen a newer checkpoint.
        return statuses == (403, 422, 422) and Path(f"witness/split-{size}").exists()
    until("the witness", is_caught)
    # The ledger has not sent the second version, and still learns of it.
    until("the alarm", lambda: '"kind":"witness-split"' in custos("--json", "cluster", "status").stdout)
    assert "two signed versions" in audit("--witness", f"{trusted[1]}@{WITNESS}", code=5).stderr
    for proof in Path("witness").glob("split-*"):
        proof.unlink()
    until("the end of the alarm", lambda: "witness-split" not in custos("--json", "cluster", "status").stdout)


def audit(*options, code=0):
    return custos("--json", "log", "audit", LOG, "--keys", "keys", "--state", "audit", *options, who="zheng.yi", code=code)


def audits():
    first = json.loads(audit().stdout)
    assert (first["accepted"], first["present"], first["new_entries"]) == (1, 1, first["entries"]), first
    # More than one tile.
    Path("units.csv").write_text("id,title,parent,active\n" + "".join(f"u{it},Unit,city,true\n" for it in range(260)))
    custos("import", "units", "units.csv")
    again = json.loads(audit("--sample", "5").stdout)
    assert (again["new_entries"], again["listed"], again["sampled"]) == (260, 1, 1), again


def audits_with_witnesses(key: str) -> None:
    until("the witness", lambda: int(http_call(f"{LOG}/cosigned-checkpoint")[1].splitlines()[1]) > 256)
    for witness in key, f"{key}@{WITNESS}":
        assert json.loads(audit("--witness", witness).stdout)["witnesses"][0]["entries"] > 256
    # Further witnesses have seen an early checkpoint, another version of it, and a longer log.
    keys, (origin, size, root) = Path("keys").read_text(), Path("package/data/checkpoint.txt").read_text().splitlines()[:3]
    for seen, code, message in (int(size), 0, ""), (int(size) + 1, 5, "another version"), (99999, 5, "shows only"):
        options = "--name", "other", "--keys", "keys", "--data", f"witness-{seen}", "--listen", "127.0.0.1:0"
        running["other"] = subprocess.Popen([cluster["custos"], "--json", "witness", "run", *options], stdout=subprocess.PIPE)
        other, text = json.loads(running["other"].stdout.readline()), f"{origin}\n{seen}\n{root}\n"
        signed = f"old 0\n\n{text}\n" + "".join(signature(it, keys, text) for it in members)
        assert http_call(f"{other['url']}/add-checkpoint", signed)[0] == 200
        assert message in audit("--witness", f"{other['key']}@{other['url']}", code=code).stderr
        stop("other")
    assert "has not signed" in audit("--witness", other["key"], code=5).stderr


def emptied_member():
    old = next(it for it in Path("keys").read_text().splitlines() if f"/{members[2].name}+" in it)
    stop(members[2])
    shutil.rmtree(members[2] / "data")
    start(members[2])
    key_file(lambda it: it.count("\nkey ") == 3 and old not in it)
    # The new key must sign, and the old key file must lead to it.
    stop(members[1])
    until("a checkpoint", lambda: audit(code=None).returncode == 0)
    start(members[1])


def lose_and_restore(shares):
    shutil.copy(members[0] / "data/backup-key", "backup-key")
    for server in *members, gateway:
        stop(server)
    for member in members:
        shutil.rmtree(member / "data")
    run(cluster["custosd"], "restore", "--from", "backups", "--key", "backup-key", "--config", members[0] / "custosd.toml",
        *(f"--recovery-share={it}" for it in shares))
    for server in *members, gateway:
        start(server)
    key_file(lambda it: it.count("\nkey ") == 3)


def confirm_clock():
    for person in "zheng.yi", "wang.fei":
        custos("cluster", "clock", "confirm", "--reason", "repeated", who=person)


def a_day_later():
    """Restarts the servers with clocks that are 25 hours ahead."""
    Path("clock.c").write_text("""
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        int clock_gettime(clockid_t clock, struct timespec *time) {
            int result = syscall(SYS_clock_gettime, clock, time);
            if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += 25 * 3600;
            return result;
        }""")
    run("cc", "-shared", "-fPIC", "-o", "clock.so", "clock.c")
    server_environment["LD_PRELOAD"] = os.path.abspath("clock.so")
    for server in *members, gateway:
        stop(server)
    for server in *members, gateway:
        start(server)
    confirm_clock()
    until("the disks", lambda: '"healthy":true' in custos("--json", "cluster", "status", code=None).stdout)


def restores():
    custos("cluster", "backup", "--to", "backups")
    a_day_later()
    late = {put(name, size)["evidence_id"]: name for name, size in (("small.mp4", 1000), ("large.mp4", 9 << 20))}
    audit()
    shares = [f"recovery/recovery-{it}.share" for it in (3, 1)]
    lose_and_restore(shares)
    assert not late.keys() & {json.loads(it)["evidence_id"] for it in custos("--json", "ls").stdout.splitlines()}
    assert "restored from a backup" in audit(code=5).stderr

    custos("recovery", "init", "-o", "other")
    recover = lambda *files, **options: custos("--json", "recovery", "run", *(f"--share={it}" for it in files), **options)
    until("the disks", lambda: "another recovery key" in recover("other/recovery-1.share", "other/recovery-2.share", code=None).stderr)
    recover(*shares, who="zhao.min", code=3)
    until("the recovery", lambda: recover(*shares, code=None).returncode == 0)
    assert recover(*shares).stdout == ""
    confirm_clock()
    report = result("export", "--case", "C-1", "-o", "restored")
    times = sorted(datetime.fromisoformat(it["sealed_at"]) for it in report["items"])
    assert times[2] - times[1] > timedelta(days=1)
    assert len(report["items"]) == 4 and verdicts("restored") is None
    for item, name in late.items():
        assert Path(f"restored/data/{item}/content.mp4").read_bytes() == Path(name).read_bytes()
    assert "restored from a backup" in cautions("restored", "recovered after a restore")
    until("the witness", lambda: http_call(f"{WITNESS}/checkpoint")[1].startswith(report["origin"] + "\n"))

    # The cluster keeps its name, so its backups and disks are still its own after a second restore.
    custos("cluster", "backup", "--to", "backups")
    lose_and_restore(shares)
    confirm_clock()
    until("the disks", lambda: '"healthy":true' in custos("--json", "cluster", "status", code=None).stdout)
    put("last.mp4", 1000, "--receipt", "last")
    assert result("receipt", "verify", "last", "--keys", "keys")["origin"] != report["origin"]


trusted = "--witness", set_up(), "--tsa-ca", "authority.pem"
item = receipts()
packages(item, trusted)
forgeries(item, trusted)
witness_detects_a_split()
audits()
audits_with_witnesses(trusted[1])
package_register(item)
clips()
stop(second_gateway)
emptied_member()
doubtful_evidence()
restores()
