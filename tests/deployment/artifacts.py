"""Checks the rendered manifests, and the image in target/custos-image.tar."""

import hashlib
import os
import re
import tarfile
from pathlib import Path

import kubernetes_validate

from manual import Page, say, sh

page = Page("deploy/README.md")

schemas = Path(kubernetes_validate.__file__).with_name("kubernetes-json-schema")
versions = sorted(int(path.name.split(".")[1]) for path in schemas.glob("v1.*"))
for overlay in "trial", "production":
    assert sh(f"kubectl kustomize deploy/kubernetes/{overlay} > all.yaml") == ""
    for minor in versions[0], versions[-1]:
        report = sh(f"kubernetes-validate --strict -k 1.{minor} all.yaml")
        # It has no schemas of custom resources.
        assert set(re.findall(r"find schema for kind (\w+)", report)) <= {"Issuer", "PodMonitor", "PrometheusRule"}
        assert "ERROR" not in report and "passed for resource statefulset" in report, report
        say(f"{overlay} is valid for Kubernetes 1.{minor}")

digest = lambda path: hashlib.sha256(Path(path).read_bytes()).hexdigest()
sh('umask 077; mkdir copies; cp "$(command -v custosd)" "$(command -v custos)" copies')
sh("umask 077; custos-xtask image --binaries copies --output again.tar")
assert digest("again.tar") == digest("target/custos-image.tar")
with tarfile.open("again.tar") as archive:
    layer = tarfile.open(fileobj=archive.extractfile(max(archive, key=lambda it: it.size)))
    assert [it.name for it in layer if it.uid != 0 or it.mode & 0o6022] == ["./var/lib/custos"]

# The test has a mount namespace of its own, so these mounts hide the containers of the machine.
sh("mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/lib; mount -t tmpfs tmpfs /dev/shm")
Path("containers.conf").write_text("""
[containers]
default_ulimits = ["nofile=8192:8192", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
""")
os.environ["CONTAINERS_CONF"] = str(Path("containers.conf").resolve())
page.run("Deployment files")
assert sh("podman inspect custos --type container --format '{{.State.ExitCode}} {{.Config.User}}'") == "0 10001:10001\n"
sh("podman rm custos")
