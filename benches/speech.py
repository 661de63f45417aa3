"""Measures the errors and the cost of transcripts, on recorded speech with known words.

    CUSTOS_BIN_DIR=target/release python3 benches/speech.py MODELS LIST...

MODELS is a folder that `custos model` has filled. A LIST has a line `NAME WORDS` or `<s> WORDS </s> (NAME)`
for each file NAME.wav beside it. English is counted in words, and Chinese in characters.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import wave
from collections.abc import Iterator
from pathlib import Path
from typing import Any

PROGRAMS = Path(os.environ["CUSTOS_BIN_DIR"]).resolve()
PAUSE_SECONDS = 2
START_SECONDS_MAX = 300


def references(listing: Path) -> Iterator[tuple[Path, str]]:
    for line in filter(str.strip, listing.read_text().splitlines()):
        sphinx = re.fullmatch(r"<s>(.*)</s> \((.*)\)", line.strip())
        name, words = (sphinx[2], sphinx[1]) if sphinx else line.split(maxsplit=1)
        yield listing.with_name(f"{name}.wav"), words


def join(clips: list[Path], joined: Path) -> float:
    """Writes one recording with a pause after each clip, and returns the seconds of the clips."""
    seconds = 0.0
    with wave.open(str(joined), "wb") as output:
        for number, clip in enumerate(clips):
            with wave.open(str(clip)) as source:
                if number == 0:
                    output.setparams(source.getparams())
                frames_per_second = source.getframerate()
                pause = PAUSE_SECONDS * frames_per_second * source.getsampwidth() * source.getnchannels()
                output.writeframes(source.readframes(source.getnframes()) + bytes(pause))
                seconds += source.getnframes() / frames_per_second
    return seconds


def tokens(text: str) -> list[str]:
    return re.findall(r"[a-z0-9']+|[^\W_]", text.lower())


def edit_distance(expected: list[str], heard: list[str]) -> int:
    row = list(range(len(heard) + 1))
    for count, token in enumerate(expected, 1):
        above, row = row, [count]
        for at, other in enumerate(heard):
            row.append(min(above[at] + (token != other), above[at + 1] + 1, row[at] + 1))
    return row[-1]


def seconds_of_children(pid: int) -> float:
    """Returns the processor time of the decoders and models that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def measure(folder: Path, server: int, listing: Path) -> None:
    def custos(*arguments: str) -> list[dict[str, Any]]:
        command = [f"{PROGRAMS}/custos", "--config=data/client.toml", "--json", "--quiet", *arguments]
        output = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, check=True).stdout
        return [json.loads(line) for line in output.splitlines()]

    deadline = time.monotonic() + START_SECONDS_MAX
    while all(it["problems"] for it in custos("cluster", "status")[0]["media"]["workers"]):
        if time.monotonic() > deadline:
            sys.exit(f"the worker cannot transcribe: {custos('cluster', 'status')[0]['media']}")
        time.sleep(1)
    known = list(references(listing))
    seconds = join([clip for clip, _ in known], folder / "speech.wav")
    before = seconds_of_children(server)
    evidence = custos("put", "--settle=0s", "speech.wav")[0]["evidence_id"]
    custos("derived", "make", evidence, "transcript", "--wait")
    cost = (seconds_of_children(server) - before) * 60 / seconds
    heard = " ".join(line["text"] for line in custos("transcript", "show", evidence))
    expected = tokens(" ".join(words for _, words in known))
    errors = edit_distance(expected, tokens(heard))
    print(f"{listing}: {errors} errors in {len(expected)} ({errors / len(expected):.0%}); {cost:.0f} CPU-s per minute")
    print(f"  {heard}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("models", type=Path)
    parser.add_argument("lists", type=Path, nargs="+")
    options = parser.parse_args()
    environment = {**os.environ, "CUSTOS_MEDIA": "on", "CUSTOS_MODELS_DIR": str(options.models.resolve())}
    with tempfile.TemporaryDirectory() as folder:
        serve = [f"{PROGRAMS}/custosd", "dev", f"--data={folder}/data", "--listen=127.0.0.1:0", "--console=127.0.0.1:0"]
        with subprocess.Popen(serve, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                if not server.stdout or not server.stdout.readline().startswith(b"ready"):
                    sys.exit("custosd has not started")
                for listing in options.lists:
                    measure(Path(folder), server.pid, listing)
            finally:
                server.terminate()


if __name__ == "__main__":
    main()
