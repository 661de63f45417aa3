"""Compares the station agent with `custos put`, and lets it drain a folder of many small files.

    CUSTOS_BIN_DIR=target/release python3 benches/station.py [--mib 2048] [--files 100000]

Each run has a new `custosd dev` on this machine. It fails if the agent misses one of its targets.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from pathlib import Path

PROGRAMS = Path(os.environ["CUSTOS_BIN_DIR"]).resolve()
os.environ["CUSTOS_MEDIA"] = "off"
CLIP = (Path(__file__).parent / "../crates/media/tests/files/clip.mp4").read_bytes()
MIB = 1 << 20
SHARE_OF_PUT_MIN = 0.9
MEMORY_MIB_MAX = 200
# The rate in the last third of the drain, as a share of that in the first.
SHARE_OF_START_MIN = 0.8


@dataclass
class Run:
    seconds: float
    processor_seconds: float
    memory_mib: float
    # When each file was reported as done.
    times: list[float]


def record(folder: Path, count: int, size: int) -> None:
    """Writes distinct videos of 20 cameras, in recordings of three segments."""
    folder.mkdir()
    filling = size - len(CLIP) - 8
    for number in range(count):
        recording, segment = divmod(number, 3)
        start = datetime(2026, 1, 1, tzinfo=UTC) + timedelta(minutes=recording, seconds=2 * segment)
        name = f"NOR_A{recording % 20:06}_110421_{start:%Y%m%d%H%M%S}_{segment + 1:04}.MP4"
        with (folder / name).open("wb") as file:
            file.write(CLIP + (filling + 8).to_bytes(4, "big") + b"free")
            file.writelines(os.urandom(min(MIB, filling - at)) for at in range(0, filling, MIB))
    subprocess.run(["sync", "--file-system", folder], check=True)


@contextmanager
def cluster() -> Iterator[Path]:
    """Starts a cluster, and yields a folder with the client configuration of a station."""
    with tempfile.TemporaryDirectory() as folder:
        serve = [f"{PROGRAMS}/custosd", "dev", f"--data={folder}/data", "--listen=127.0.0.1:0"]
        with subprocess.Popen(serve, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                if not server.stdout or not server.stdout.readline().startswith(b"ready"):
                    sys.exit("custosd has not started")
                for line in ["unit add city --title City", "station add dock --unit city --out dock.toml"]:
                    command = [f"{PROGRAMS}/custos", "--config=data/client.toml", *line.split()]
                    subprocess.run(command, cwd=folder, capture_output=True, check=True)
                yield Path(folder)
            finally:
                server.terminate()


def measure(folder: Path, arguments: list[str], done: bytes, count: int) -> Run:
    """Runs `custos`, which must print `count` lines that contain `done`."""
    command = [f"{PROGRAMS}/custos", "--config=dock.toml", *arguments]
    started, times, line = time.monotonic(), [], b""
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as client:
        for line in client.stdout or []:
            if done in line:
                times.append(time.monotonic() - started)
        _, status, usage = os.wait4(client.pid, 0)
    if status != 0 or len(times) != count:
        sys.exit(f"custos {arguments[0]} has finished {len(times)} of {count} files: {line.decode()}")
    return Run(time.monotonic() - started, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, times)


def put(files: Path, count: int, *options: str) -> Run:
    with cluster() as folder:
        described = ["--recorder=A000000", "--officer=110421", "--captured-at=2026-01-01T00:00:00Z"]
        names = sorted(str(it) for it in files.iterdir())
        return measure(folder, ["put", "--json", "--settle=0s", *described, *options, *names], b'"sealed_at"', count)


def agent(files: Path, count: int, *, deletes: bool) -> Run:
    with cluster() as folder:
        settings = f"state = 'state'\ndelete = {str(deletes).lower()}\n[[folder]]\npath = '{files}'\nsettle = '0s'\n"
        (folder / "station.toml").write_text(settings)
        done = b": deleted " if deletes else b": sealed "
        return measure(folder, ["station", "run", "station.toml", "--once"], done, count)


def compare(count: int, file_mib: int, rounds: int) -> Iterator[str]:
    """Prints the medians, and yields the targets that are missed."""
    runs: dict[str, list[Run]] = {"put": [], "put --receipt": [], "agent": []}
    with tempfile.TemporaryDirectory() as inputs:
        files = Path(inputs) / "files"
        record(files, count, file_mib * MIB)
        for _ in range(rounds):
            runs["put"].append(put(files, count))
            runs["put --receipt"].append(put(files, count, "--receipt=."))
            runs["agent"].append(agent(files, count, deletes=False))
        runs["agent, with read-back and wipe"] = [agent(files, count, deletes=True)]
    rates = {name: count * file_mib / statistics.median(it.seconds for it in some) for name, some in runs.items()}
    print(f"{count} files of {file_mib} MiB")
    for name, some in runs.items():
        memory, share = max(it.memory_mib for it in some), rates[name] / rates["put"]
        processor = statistics.median(it.processor_seconds for it in some)
        print(f"  {name:31} {rates[name]:7.1f} MiB/s {share:5.0%} {memory:5.0f} MiB {processor:6.2f} s of processor")
        if name.startswith("agent") and memory >= MEMORY_MIB_MAX:
            yield f"memory with files of {file_mib} MiB"
    if rates["agent"] < SHARE_OF_PUT_MIN * rates["put"]:
        yield f"throughput with files of {file_mib} MiB"


def drain(count: int) -> Iterator[str]:
    """Prints the rate of each ninth of the files, and yields the targets that are missed."""
    with tempfile.TemporaryDirectory() as inputs:
        files = Path(inputs) / "files"
        record(files, count, 8 << 10)
        run = agent(files, count, deletes=True)
        if any(files.iterdir()):
            yield "an empty folder"
    marks = [run.times[(count - 1) * ninth // 9] for ninth in range(10)]
    rates = " ".join(f"{count / 9 / (end - start):.0f}" for start, end in pairwise(marks))
    print(f"{count} files of 8 KiB, with read-back and wipe: {run.seconds:.1f} s, {run.memory_mib:.0f} MiB")
    print(f"  the first after {marks[0]:.1f} s; files per second in each ninth: {rates}")
    if run.memory_mib >= MEMORY_MIB_MAX:
        yield "memory with many files"
    if marks[3] - marks[0] < SHARE_OF_START_MIN * (marks[9] - marks[6]):
        yield "a steady rate"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=2048, help="data of each comparison; 0 skips them")
    parser.add_argument("--file-mib", type=int, nargs="+", default=[128, 4], help="file size of each comparison")
    parser.add_argument("--rounds", type=int, default=3, help="runs of which the median counts")
    parser.add_argument("--files", type=int, default=100_000, help="small files to drain; 0 skips this")
    options = parser.parse_args()
    if min(options.rounds, *options.file_mib) < 1 or 0 < options.files < 10:
        parser.error("--rounds and --file-mib must be at least 1, and --files at least 10")
    missed: list[str] = []
    for size in options.file_mib if options.mib > 0 else []:
        missed += compare(max(1, options.mib // size), size, options.rounds)
    if options.files > 0:
        missed += drain(options.files)
    if missed:
        sys.exit("missed: " + "; ".join(missed))


if __name__ == "__main__":
    main()
