"""Measures the share of reading media properties in a profile of uploads, for each format.

    CUSTOS_BIN_DIR=target/quick python3 benches/properties.py [FILE...]

It needs ffmpeg, perf and root. Nothing is played, so every read of a shard counts as reading properties.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

PROGRAMS = Path(os.environ["CUSTOS_BIN_DIR"]).resolve()
os.environ["CUSTOS_MEDIA"] = "off"
PERCENT_MAX = 3
UPLOADED_BYTES = 400 << 20
UPLOADS_MAX = 200
READING = re.compile(
    r"custos_media|custos_gateway::(upload::media|parser|playback)|::inspections|::zones"
    r"|custos_(shardstore|storage_node).*::read|pread"
)
FIX = "$GPRMC,080000,A,4830.000,N,00215.000,W,0.0,0.0,010326,,*08"
VIDEO = "-stream_loop 29 -i source.mp4"
# A minute at 4 Mbit/s, except for the short clips, the sound and the photo.
FORMATS = {
    "plain.mp4": f"{VIDEO} -c copy",
    "short.mp4": "-stream_loop 4 -i source.mp4 -c copy",
    "gps.mp4": f"{VIDEO} -i route.srt -c copy -c:s mov_text",
    "fragments.mp4": f"{VIDEO} -c copy -movflags frag_keyframe+empty_moov+skip_trailer",
    "live-gps.mkv": f"{VIDEO} -i route.srt -c copy -live 1",
    "plain.ts": f"{VIDEO} -c copy",
    "short.ts": "-stream_loop 4 -i source.mp4 -c copy",
    "program.vob": "-i plain.ts -c:v copy -c:a mp2",
    "sound.wav": f"{VIDEO} -vn",
    "photo.jpg": "-i source.mp4 -frames:v 1 -vf scale=2560:1440,noise=alls=20 -q:v 2",
}
# Ten minutes of AMR at 12.2 kbit/s, for which ffmpeg often has no encoder. Only the headers of the frames are real.
SPEECH, PAUSE = (b"\x3c" + bytes(31)) * 80, (b"\x44" + bytes(5) + b"\x7c" * 7) * 5
MEMOS = {"steady.amr": SPEECH * 375, "pauses.amr": (SPEECH + PAUSE) * 250}


def generate(folder: Path) -> list[Path]:
    cues = (f"{n + 1}\n00:00:{n:02},000 --> 00:00:{n:02},999\n{FIX}\n\n" for n in range(60))
    (folder / "route.srt").write_text("".join(cues))
    source = (
        "-f lavfi -i testsrc2=s=640x360:d=2,noise=alls=30:allf=t -f lavfi -i sine=d=2"
        " -preset ultrafast -g 25 -b:v 4M -maxrate 4M -bufsize 1M"
    )
    for name, options in {"source.mp4": source, **FORMATS}.items():
        subprocess.run(["ffmpeg", "-v", "fatal", *options.split(), name], cwd=folder, check=True)
    for name, frames in MEMOS.items():
        (folder / name).write_bytes(b"#!AMR\n" + frames)
    return [folder / name for name in [*FORMATS, *MEMOS]]


def profile(file: Path, folder: Path) -> list[str]:
    """Uploads copies of a file to a new server, and returns the stack of each of its samples."""
    count = max(1, min(UPLOADS_MAX, UPLOADED_BYTES // file.stat().st_size))
    copies = [shutil.copy(file, f"{folder}/{n}{file.suffix}") for n in range(count)]
    serve = [f"{PROGRAMS}/custosd", "dev", f"--data={folder}/data", "--listen=127.0.0.1:0"]
    put = [f"{PROGRAMS}/custos", f"--config={folder}/data/client.toml", "put", "--again", "--json"]
    with subprocess.Popen(serve, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
        try:
            if not server.stdout or not server.stdout.readline().startswith(b"ready"):
                sys.exit("custosd has not started")
            # The first use of the server's buffers would make uploads look more expensive than they are.
            subprocess.run([*put, *copies[: 1 + count // 3]], capture_output=True, check=True)
            record = f"perf record -N -m 64M -F 997 --call-graph dwarf,16384 -p {server.pid} -o perf.data --"
            done = subprocess.run([*record.split(), *put, *copies], cwd=folder, capture_output=True, check=False)
            if done.stdout.count(b'"sealed_at"') < count:
                sys.exit(done.stderr.decode())
        finally:
            server.terminate()
    script = ["perf", "script", "-i", "perf.data", "--no-inline", "-F", "ip,sym"]
    return subprocess.check_output(script, cwd=folder, text=True).strip().split("\n\n")


def main() -> None:
    shares = []
    with tempfile.TemporaryDirectory() as inputs:
        for file in [Path(name) for name in sys.argv[1:]] or generate(Path(inputs)):
            with tempfile.TemporaryDirectory() as folder:
                stacks = profile(file, Path(folder))
            if not any("custos_gateway" in stack for stack in stacks):
                sys.exit("the profile has no symbols of custosd")
            shares.append(100 * sum(bool(READING.search(stack)) for stack in stacks) / len(stacks))
            size = file.stat().st_size / (1 << 20)
            print(f"{file.name:16} {size:6.1f} MiB {shares[-1]:5.1f} % of {len(stacks)} samples", flush=True)
    if max(shares) > PERCENT_MAX:
        sys.exit(f"more than {PERCENT_MAX} %")


if __name__ == "__main__":
    main()
