"""Measures the processor time of proposals and rendering, on 720p footage with three faces.

    CUSTOS_BIN_DIR=target/release CUSTOS_ENGINES_DIR=target/tools/speech/engines python3 benches/redaction.py

It counts the whole server with its decoders. With CUSTOS_MODELS_DIR, it measures an imported detector.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

PROGRAMS = Path(os.environ["CUSTOS_BIN_DIR"]).resolve()
FOOTAGE = Path(os.environ.get("CUSTOS_FOOTAGE_DIR", "target/footage")).resolve()
FFMPEG = ["ffmpeg", "-nostdin", "-v", "error"]
START_SECONDS_MAX = 120
TARGET_SECONDS = 150
# A street, and three heads in front of it, with the shake and the noise of a body camera.
SCENE = """
    [0]trim=start=5.6,setpts=PTS-STARTPTS,loop=-1:110,scale=1344:756,setsar=1[street];
    [1]fps=25,crop=96:120:30:6,loop=-1:100,split=3[a][b][c];
    [b]hflip,scale=240:300[near]; [c]scale=48:60[far];
    [street][a]overlay='200+90*sin(t)':300[one];
    [one][near]overlay='520+60*cos(t)':200[two];
    [two][far]overlay='1000+90*sin(t/2)':350,crop=1280:720:'32+20*sin(7*t)':'18+12*sin(11*t)',
    {light},noise=alls=6:allf=t
"""
DARK = "lutyuv=y=16+(val-16)/5:u=128+(val-128)/5:v=128+(val-128)/5"


def film(path: Path, seconds: int, light: str) -> None:
    scene = SCENE.format(light=light)
    inputs = ["-i", f"{FOOTAGE}/bikes.mp4", "-i", f"{FOOTAGE}/carphone_pristine.mp4", "-f", "lavfi", "-i", "anoisesrc"]
    coding = "-c:v libx265 -x265-params log-level=none -preset ultrafast -b:v 2M -g 50 -c:a aac"
    command = [*FFMPEG, *inputs, "-filter_complex", scene, "-t", str(seconds), *coding.split(), str(path)]
    subprocess.run(command, check=True)


def processor_seconds(pid: int) -> float:
    """Returns the time of a process, and of its children that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def decoding_seconds(clip: Path) -> float:
    before = processor_seconds(os.getpid())
    subprocess.run([*FFMPEG, "-threads", "1", "-i", str(clip), "-f", "null", "-"], check=True)
    return processor_seconds(os.getpid()) - before


def redaction_seconds(clip: Path, server: int) -> tuple[float, float]:
    """Returns the costs of the proposals and of the rendering."""

    def custos(*arguments: str) -> list[dict[str, Any]]:
        command = [f"{PROGRAMS}/custos", "--config=data/client.toml", "--json", "--quiet", *arguments]
        output = subprocess.run(command, cwd=clip.parent, stdout=subprocess.PIPE, check=True).stdout
        return [json.loads(line) for line in output.splitlines()]

    deadline = time.monotonic() + START_SECONDS_MAX
    while not any("detection" in it["kinds"] for it in custos("cluster", "status")[0]["media"]["workers"]):
        if time.monotonic() > deadline:
            sys.exit(f"the worker cannot detect faces: {custos('cluster', 'status')[0]['media']}")
        time.sleep(1)
    evidence = custos("put", "--settle=0s", clip.name)[0]["evidence_id"]
    custos("derived", "make", evidence, "pictures", "--wait")
    started = processor_seconds(server)
    masks = custos("redaction", "propose", evidence)
    proposed = processor_seconds(server)
    clip.with_name("masks.json").write_text(json.dumps(masks))
    custos("redaction", "set", evidence, "masks.json", "--label=张伟")
    copy = custos("redaction", "render", evidence, "--wait")[0]["copy"]
    print(f"{len(masks)} face tracks with {sum(len(it['key_frames']) for it in masks)} key frames")
    print(f"the original has {clip.stat().st_size} bytes, and the copy {copy['size']}")
    return proposed - started, processor_seconds(server) - proposed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=20, help="length of the footage")
    parser.add_argument("--dark", action="store_true", help="a fifth of the brightness, with the same noise")
    options = parser.parse_args()
    seconds = options.seconds
    with tempfile.TemporaryDirectory() as folder:
        clip = Path(folder, "clip.mp4")
        film(clip, seconds, DARK if options.dark else "null")
        environment = {"CUSTOS_MODELS_DIR": folder, **os.environ, "CUSTOS_MEDIA": "on"}
        serve = [f"{PROGRAMS}/custosd", "dev", f"--data={folder}/data", "--listen=127.0.0.1:0", "--console=127.0.0.1:0"]
        with subprocess.Popen(serve, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                if not server.stdout or not server.stdout.readline().startswith(b"ready"):
                    sys.exit("custosd has not started")
                costs = (*redaction_seconds(clip, server.pid), decoding_seconds(clip))
            finally:
                server.terminate()
    proposals, rendering, decoding = (it * 60 / seconds for it in costs)
    both = proposals + rendering
    print(f"CPU-s per minute: proposals {proposals:.1f}, rendering {rendering:.1f}, decoding alone {decoding:.1f}")
    print(f"together {both:.1f}, or {both / decoding:.1f} times decoding (target: {TARGET_SECONDS} on a 2 GHz Xeon)")


if __name__ == "__main__":
    main()
