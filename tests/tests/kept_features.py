"""What the kept data has since release 0.2.0: accounts, derived files, a redaction and the spool of a station. `upgrade.py` uses this."""

import hashlib
import json
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

import kept_accounts as accounts

RECORDING = "recording.avi"
# What the programs of the release have reported.
EXPECTED = Path("n0/expected.json")
MASKS = [
    {"kind": "area", "reason": "privacy", "key_frames": [{"at_ms": 0, "x": 16, "y": 16, "width": 48, "height": 32}]},
    {"kind": "mute", "reason": "witness", "start_ms": 200, "end_ms": 600},
]
# The name, size and time of capture of each file. The first one needs two blocks in the spool.
SPOOLED = [
    ("NOR_A000042_110421_20260301083000_0007.MP4", 66_000, "2026-03-01T00:30:00"),
    ("NOR_A000042_110421_20260301093000_0008.MP4", 3_000, "2026-03-01T01:30:00"),
]
STATION = """
state = "n0/station"
zone = "+08:00"
spool = { path = "n0/spool", size = "1MiB", key = "spool-key" }
folder = [{ path = "camera", settle = "0s" }]
"""


def generated(name: str, size: int) -> bytes:
    return hashlib.shake_128(name.encode()).digest(size)


def assert_kept(old: Any, new: Any, place: str) -> None:
    """A later release may add fields, but must report the earlier ones unchanged."""
    if isinstance(old, dict):
        for key, value in old.items():
            assert key in new, f"{place}.{key} is missing"
            assert_kept(value, new[key], f"{place}.{key}")
    elif isinstance(old, list):
        assert len(old) == len(new), f"{place} was {old}, and is {new}"
        for index, value in enumerate(old):
            assert_kept(value, new[index], f"{place}[{index}]")
    else:
        assert old == new, f"{place} was {old}, and is {new}"


@dataclass
class Features:
    """Works on the cluster in the current directory, with `run` and `custos` of `upgrade.py`."""

    run: Callable[..., Any]
    custos: Callable[..., Any]
    program: str
    port: str
    console_port: str

    def console(self) -> str:
        return f'console = {{ listen = "127.0.0.1:{self.console_port}" }}\n'

    def write(self) -> None:
        """Needs a running server with a console and a media worker."""
        for name, credential in ("with.password", accounts.new_password), ("with.passkey", accounts.new_passkey):
            link = self.custos(f"person invite {name} --role custodian --unit city")[0]["url"]
            accounts.account_page(self.console_port, "/invitation/enrol", credential, secret=link.split("#")[1])
        self.custos("station add dock --unit city")
        self.custos("person add head --role unit-head --unit city")
        self.issue("li", "custodian")
        self.issue("head", "unit-head")
        sources = "-f lavfi -i testsrc=size=160x96:rate=5 -f lavfi -i sine=sample_rate=8000"
        self.run("ffmpeg", *sources.split(), *"-t 1 -c:v mpeg4 -c:a pcm_alaw".split(), RECORDING)
        original = self.custos(f"put {RECORDING} --settle 0s", who="li")[0]["evidence_id"]
        for job in "viewing-copy", "pictures":
            self.custos(f"derived make {original} {job} --wait")
        self.redact(original)
        EXPECTED.write_text(json.dumps(self.report(original), indent=1))

    def redact(self, original: str) -> None:
        Path("masks.json").write_text(json.dumps(MASKS))
        self.custos(f"grant apply --scope copy --evidence {original} --purpose kept --for party --relationship respondent", who="li")
        for step in f"start {original} --grant G1", "set RD1 masks.json", "render RD1 --wait", "submit RD1":
            self.custos(f"redaction {step}", who="li")
        copy = self.custos("redaction show RD1")[0]["copy"]["id"]
        self.custos(f"get {copy} --scope view -o watched.mp4", who="head")
        self.custos("redaction release RD1 --reason kept", who="head")

    def write_spool(self) -> None:
        """The server must be stopped, so that the agent can upload nothing."""
        self.set_up_station()
        for name, size, _ in SPOOLED:
            Path("camera", name).write_bytes(generated(name, size))
        self.run_station("--connect-for", "1s", code=6)
        assert len(list(Path("n0/spool").glob("*.entry"))) == len(SPOOLED)

    def check(self, original: str) -> None:
        """Needs a server without a media worker, which could make a lost file again."""
        assert_kept(json.loads(EXPECTED.read_text()), self.report(original), "report")
        # Codes follow cluster time, which differs from the clock after a long pause. The report has just made an entry.
        now = datetime.fromisoformat(self.custos("log show")[-1]["time"]).timestamp()
        for name, credential in ("with.password", lambda _: accounts.password(now)), ("with.passkey", accounts.passkey):
            assert name in accounts.account_page(self.console_port, "/sign-in/account", credential, id=name)
        self.check_spool()

    def check_spool(self) -> None:
        """The folder of the camera is empty, so only the spool has the files."""
        self.set_up_station()
        self.run_station(code=0)
        items = {it["descriptor"]["file_name"]: it for it in self.custos("ls")}
        for name, size, captured in SPOOLED:
            assert self.download(items[name]["evidence_id"]) == generated(name, size)
            assert items[name]["descriptor"]["captured_at"].startswith(captured), items[name]
        assert not list(Path("n0/spool").glob("*.content"))

    def report(self, original: str) -> dict[str, Any]:
        """Reads the recording and all that was made from it. The `application` of the redaction is its grant."""
        files = self.custos(f"derived ls {original}")[0]["files"]
        redaction = self.custos("redaction show RD1")[0]
        assert {it["kind"] for it in files} >= {"viewing-copy", "poster", "sprite", "redacted-copy"}, files
        assert redaction["state"] == "released", redaction
        contents = [original, *(it["id"] for it in files)]
        return {
            "files": files,
            "sha256": {it: hashlib.sha256(self.download(it)).hexdigest() for it in contents},
            "redaction": {it: redaction[it] for it in ("application", "copy", "editors", "masks", "original", "release_index", "released")},
        }

    def download(self, item: str) -> bytes:
        self.custos(f"get {item} --force -o seen")
        return Path("seen").read_bytes()

    def issue(self, name: str, role: str) -> None:
        self.run(self.program, "ca", "issue", name, "--dir", "keys", "--role", role, "--endpoint", f"https://localhost:{self.port}")

    def set_up_station(self) -> None:
        self.issue("dock", "station")
        for folder in "camera", "n0/station":
            Path(folder).mkdir(exist_ok=True)
        Path("station.toml").write_text(STATION)
        Path("spool-key").write_bytes(bytes([6] * 32))
        Path("n0/station/salt").write_bytes(bytes([7] * 32))

    def run_station(self, *options: str, code: int) -> None:
        self.run(self.program, "--config", "keys/dock.toml", *options, "station", "run", "station.toml", "--once", code=code, timeout=120)
