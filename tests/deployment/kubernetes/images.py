"""Puts container images on the nodes, which cannot pull any."""

import hashlib
import io
import json
import os
import shutil
import tarfile
from pathlib import Path

from machine import run, spawn, wait_for, write

BUSYBOX = "localhost/busybox:test"


def busybox_archive():
    """Builds an image from the statically linked busybox. By default it sleeps, so it is the pause image too."""
    root = Path("/run/busybox")
    run("mkdir", "-p", "-m", "755", root, root / "bin")
    run("mkdir", "-m", "1777", root / "tmp")
    shutil.copy(shutil.which("busybox"), root / "bin")
    for applet in set(run("busybox", "--list").split()) - {"busybox"}:
        (root / "bin" / applet).symlink_to("busybox")
    layer = Path(shutil.make_archive("/run/busybox-layer", "tar", root)).read_bytes()
    config = {
        "os": "linux",
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
        "config": {"Env": ["PATH=/bin"], "Cmd": ["sh", "-c", "trap exit TERM; sleep 1000d & wait"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [BUSYBOX], "Layers": ["layer.tar"]}]
    files = {"layer.tar": layer, "config.json": json.dumps(config).encode(),
             "manifest.json": json.dumps(manifest).encode()}
    with tarfile.open("/run/busybox.tar", "w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return archive.name


def install(archives, nodes):
    """Unpacks the archives once, and gives each node hard links to the result."""
    root, socket = Path("/run/images/original"), Path("/run/import/socket")
    config = write("/run/import/config.toml", """version = 2
        disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]""")
    containerd = spawn("import", "containerd", "-c", config, "--root", root, "--state", socket.parent, "-a", socket)
    wait_for("containerd", socket.exists)
    for archive in (busybox_archive(), *archives):
        run("ctr", "--address", socket, "--namespace=k8s.io", "images", "import", archive)
    containerd.terminate()
    containerd.wait()
    for node in nodes:
        run("cp", "--archive", "--link", root, node.images)
        for database in root.glob("*/*.db"):  # These are the only files that change in place.
            run("cp", "--remove-destination", database, node.images / database.relative_to(root))
