"""Runs the commands of a Markdown page as printed, and clients that must not fail meanwhile."""

import json
import os
import random
import re
import shutil
import subprocess
import threading
import time
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LONG = "CUSTOS_TEST_LONG" in os.environ
LIMIT_SECONDS = 900 if LONG else 400
STARTED = time.monotonic()
OPERATIONS = (
    "docs/operating/machines.md",
    "docs/operating/kubernetes.md",
    "docs/operating/operations.md",
    "docs/operating/disks.md",
    "docs/operating/monitoring.md",
    "docs/operating/backup-and-restore.md",
    "docs/operating/upgrade.md",
)


def say(text):
    print(f"[{time.monotonic() - STARTED:4.0f} s] {text}", flush=True)


def sh(script, code=0):
    """Runs commands with the exported variables and functions of the earlier ones. Returns their output."""
    script = f". ./shell-state\n{script}\ncode=$?; {{ export -p; declare -f; }} > shell-state; exit $code"
    Path("shell-state").touch()
    # Not a pipe, which a command in the background would keep open.
    with open("output", "w+") as output:
        command = ["timeout", "--foreground", str(LIMIT_SECONDS), "bash", "-euo", "pipefail", "-c", script]
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output).returncode
    text = Path("output").read_text()
    assert ended == code, f"exit code {ended} of\n{script}\n{text}"
    return text


def wait_for(what, check):
    end = time.monotonic() + LIMIT_SECONDS
    while not (found := check()):
        assert time.monotonic() < end, f"waited in vain for {what}"
        time.sleep(0.5)
    return found


class Page:
    def __init__(self, *paths: str):
        self.blocks, self.chapter, self.done = {}, {}, set()
        chapter = None
        text = "\n".join((ROOT / path).read_text() for path in paths or OPERATIONS)
        for level, title, code in re.findall(r"^(#+) ([^\n]*)|^```sh\n(.*?)^```", text, re.M | re.S):
            if level:
                section, chapter = title, title if level == "##" else chapter
            else:
                self.blocks.setdefault(section, []).append(code)
                self.chapter[section] = chapter
        shutil.copytree(ROOT / "deploy", "deploy")
        shutil.copy(ROOT / "README.md", ".")

    def run(self, *sections):
        """Returns the output of each block."""
        outputs = []
        for section in sections:
            say(section)
            outputs += [sh(block) for block in self.blocks[section]]
            self.done.add(section)
        return outputs

    def left(self):
        """Returns the sections with commands that did not run, and their chapters."""
        return {section: chapter for section, chapter in self.chapter.items() if section not in self.done}


class Client:
    """Uploads files and checks them later."""

    def __init__(self, endpoint, retry_for):
        sh(f"custos ca issue tester --dir keys --role station --endpoint {endpoint}")
        sh("custos station add tester --unit city; custos key add keys/tester.pem; custos --config keys/liu.yang.toml approve --all --yes")
        self.retry_for, self.files = retry_for, {}

    def run(self, *arguments):
        command = ["custos", "--config", "keys/tester.toml", "--connect-for", self.retry_for, *arguments]
        done = subprocess.run(command, capture_output=True, timeout=LIMIT_SECONDS)
        assert done.returncode == 0, f"{arguments}: {done.stderr.decode()}"
        return done.stdout

    def status(self):
        return json.loads(self.run("cluster", "status", "--json"))

    def put(self, size=200_000):
        content = os.urandom(size)
        Path("clip.mp4").write_bytes(content)
        evidence = json.loads(self.run("put", "clip.mp4", "--json", "--retry-for", self.retry_for))["evidence_id"]
        self.files[evidence] = content
        return evidence

    def check(self, items=None):
        for evidence in items or list(self.files)[:: 1 if LONG else 4]:
            assert self.run("get", evidence) == self.files[evidence], evidence

    def check_link(self, host):
        """Fetches evidence from the port of the console on `host`."""
        evidence = next(iter(self.files))
        url = json.loads(self.run("link", "create", evidence, "--purpose", "test", "--json"))["url"]
        sh(f"curl -sf --cacert keys/ca.pem --connect-to ::{host}: {url} -o linked")
        assert Path("linked").read_bytes() == self.files[evidence]

    @contextmanager
    def load(self):
        """Uploads and downloads until the block ends. No request may fail."""
        stop, failures, before = threading.Event(), [], len(self.files)

        def work():
            while not stop.wait(0.4 if LONG else 0.7):
                try:
                    self.put()
                    # Recent uploads are those that a restarted node has missed.
                    self.check([random.choice(list(self.files)[-20:])])
                except (AssertionError, subprocess.TimeoutExpired) as error:
                    failures.append(error)
                    say(f"failed: {error}")

        thread = threading.Thread(target=work)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
        say(f"{len(self.files) - before} uploads and as many downloads, {len(failures)} failures")
        assert len(self.files) > before and not failures, failures
