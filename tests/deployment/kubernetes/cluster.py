"""Runs a command against a real Kubernetes cluster of several nodes on this machine, then removes the cluster.

    cluster.py DIR [--nodes N] [--image ARCHIVE.tar]... -- COMMAND...

COMMAND runs beside the control plane, outside any pod, with KUBECONFIG set and with cluster DNS, pods and Services in
reach. The exit status is COMMAND's, or 77 if this machine cannot run a cluster. DIR must be new or empty:

    DIR/enter COMMAND...            runs another command in the same place, for debugging
    DIR/logs/                       the logs of the cluster's components
    DIR/node-N/log/pods/            the logs of the containers
    DIR/volumes/NAME                the file system of the PersistentVolume NAME

All of it lives in private namespaces that have no route to the outside and end when this process does.
"""

import argparse
import importlib.util
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True  # Keeps the source tree clean, so it must precede the imports from there.

import images
import machine
import nodes

CANNOT_RUN = 77
PROGRAMS = """etcd kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl containerd ctr runc
    busybox ip nft mkfs.ext4 mount nsenter setpriv unshare""".split()


def obstacle():
    """Returns the reason why this machine cannot run a cluster, if there is one."""
    if sys.platform != "linux" or os.geteuid() != 0:
        return "it takes root on Linux"
    missing = [name for name in PROGRAMS if not shutil.which(name)]
    missing += [f"Python module {name}" for name in ("cryptography", "grpc") if not importlib.util.find_spec(name)]
    missing += [] if nodes.cni_directory() else ["CNI plugins"]
    missing += [] if os.path.exists("/dev/loop-control") else ["loop devices"]
    if missing:
        return "missing " + ", ".join(missing)
    if subprocess.run([*machine.UNSHARE, "nft", "add table ip probe"], capture_output=True).returncode:
        return "namespaces or nftables are not available"
    if not all(os.access(group.parent, os.W_OK) for group in machine.cgroups("probe")):
        return "cgroups are read-only"
    return None


def start(arguments):
    """Starts the cluster and returns when it can run pods."""
    # These need packages whose absence `obstacle` has to be able to report.
    import certificate_driver
    import cluster_dns
    import control_plane
    import network_policy
    import volumes

    machine.isolate(arguments.directory, needed=[*arguments.image, __file__, ".", *os.get_exec_path()])
    members = [nodes.Node(number) for number in range(1, arguments.nodes + 1)]
    volumes.share(arguments.directory / "volumes")
    nodes.connect(members)
    with ThreadPoolExecutor(len(members)) as pool:
        imported = pool.submit(images.install, arguments.image, members)
        api = control_plane.start()
        imported.result()
        cluster_dns.start(api, arguments.dns_cache)
        network_policy.start(api, members)
        volumes.start(api, arguments.directory / "volumes")
        certificate_driver.start(api, members)
        list(pool.map(lambda node: node.start(api, arguments.inside), members))
    nodes.wait_until_ready(api, members)
    certificate_driver.wait_until_registered(api, members)
    machine.wait_for("a service account", lambda: api.get("/api/v1/namespaces/default/serviceaccounts/default"))


def run_inside(arguments):
    """Runs the cluster and the command. There is nothing to tear down: the kernel does that on exit."""
    sys.excepthook = lambda _kind, error, _trace: machine.abort(error)
    threading.excepthook = lambda failure: machine.abort(failure.exc_value)
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    os.environ.update(machine.ENVIRONMENT, GRPC_ENABLE_FORK_SUPPORT="0")
    began = time.monotonic()
    start(arguments)
    print(f"Kubernetes is ready after {time.monotonic() - began:.0f} s in {arguments.directory}", file=sys.stderr)
    os._exit(machine.exit_status(subprocess.call(arguments.command)))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=lambda path: Path(path).resolve())
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--image", action="append", default=[], help="an OCI archive to put on every node")
    parser.add_argument("--dns-cache", type=int, default=0, help="seconds for which DNS gives old answers")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    # The command is split off by hand because argparse would drop a "--" within it.
    end = sys.argv.index("--") if "--" in sys.argv else len(sys.argv)
    arguments = parser.parse_args(sys.argv[1:end], argparse.Namespace(command=sys.argv[end + 1:]))
    if not arguments.command or arguments.nodes < 1:
        parser.error("a command after -- and at least one node are required")
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    if arguments.inside:
        run_inside(arguments)
    if reason := obstacle():
        print(f"cannot run Kubernetes: {reason}", file=sys.stderr)
        return CANNOT_RUN
    arguments.directory.mkdir(parents=True, exist_ok=True)
    if any(arguments.directory.iterdir()):
        parser.error(f"{arguments.directory} is not empty")
    name = f"kubernetes-{os.urandom(4).hex()}"
    return machine.contain(name, arguments.directory, [sys.executable, __file__, "--inside", name, *sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())
