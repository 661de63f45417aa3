"""Processes, namespaces and cgroups: what keeps the cluster apart from the machine that it runs on."""

import json
import os
import shlex
import subprocess
import threading
import time
import traceback
from pathlib import Path

# The cluster's directory is also mounted here, because the path of a Unix socket has to be short.
STATE = Path("/run/cluster")
KUBECONFIG = STATE / "kubeconfig"
ENVIRONMENT = {"KUBECONFIG": str(KUBECONFIG), "KUBECACHEDIR": "/run/kubectl"}
CGROUPS = Path("/sys/fs/cgroup")
UNSHARE = ["unshare", "--pid", "--kill-child", "--mount-proc", "--net", "--uts", "--ipc"]

CONTROL_PLANE_ADDRESS = "10.200.0.1"
DNS_ADDRESS = "10.200.0.2"
API_SERVICE_ADDRESS = "10.96.0.1"
SERVICE_NETWORK = "10.96.0.0/16"


def run(*command, stdin=""):
    """Runs a command that has to succeed, and returns its output."""
    result = subprocess.run(command, input=stdin, text=True, capture_output=True)
    if result.returncode:
        raise RuntimeError(f"{' '.join(map(str, command))}: {result.stderr}")
    return result.stdout


def write(path, content, mode=0o644):
    """Writes text as it is and anything else as JSON, and returns the path."""
    path = Path(path)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch(mode)
    path.write_text(content if isinstance(content, str) else json.dumps(content, indent=2))
    return path


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def spawn(name, *command):
    with open(STATE / "logs" / f"{name}.log", "ab") as log:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)


def daemon(name, *command):
    """Starts a component. Its end is the cluster's end, which is easier to diagnose than a test that hangs."""
    process = spawn(name, *command)
    background(lambda: abort(RuntimeError(f"{name} ended with status {process.wait()}; see logs/{name}.log")))


def abort(error):
    traceback.print_exception(error)
    os._exit(1)


def wait_for(what, condition, seconds=300):
    """Waits until the condition holds. An OSError means that it does not hold yet."""
    deadline, last_error = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError as error:
            last_error = error
        time.sleep(0.2)
    raise TimeoutError(f"gave up waiting for {what}") from last_error


def exit_status(returncode):
    return returncode if returncode >= 0 else 128 - returncode


def cgroup_v1_hierarchies():
    """Returns the mount point, the controllers and this process's group for each hierarchy."""
    rows = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    found = [(CGROUPS / names.removeprefix("name="), names, group[1:]) for _, names, group in rows if names]
    return [hierarchy for hierarchy in found if hierarchy[0].exists()]


def cgroups(name):
    """Returns the directories of a cgroup. Version 2 gives no controllers to the children of a group in use."""
    return [mount / group / name for mount, _, group in cgroup_v1_hierarchies()] or [CGROUPS / name]


def create_cgroup(name):
    """Creates a cgroup and returns the commands by which a shell joins it."""
    join = ""
    for group in cgroups(name):
        group.mkdir()
        for setting in ("cpuset.cpus", "cpuset.mems"):
            if (group.parent / setting).exists():
                (group / setting).write_text((group.parent / setting).read_text())
        join += f"echo $$ > {shlex.quote(str(group))}/cgroup.procs\n"
    return join


def cgroup_mounts():
    """Returns shell commands that mount the cgroups of a new cgroup namespace."""
    if not cgroup_v1_hierarchies():
        return f"mount -t cgroup2 none {CGROUPS}; mkdir {CGROUPS}/node; echo $$ > {CGROUPS}/node/cgroup.procs"
    mounts = [f"mount --mkdir -t cgroup -o {names} cgroup {mount}" for mount, names, _ in cgroup_v1_hierarchies()]
    return "\n".join([f"mount -t tmpfs tmpfs {CGROUPS}", *mounts])


def remove_cgroups(name):
    for prefix in cgroups(name):
        for group in prefix.parent.glob(f"{name}-*"):
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)
    return True


def contain(name, directory, command):
    """Runs a command in namespaces that end with this process, then removes the cgroups called NAME-*."""
    # Cgroups outlive namespaces. Another process removes them, so that it happens even after SIGKILL.
    ended, alive = os.pipe()
    if (cleaner := os.fork()) == 0:
        os.setsid()
        os.close(alive)
        os.read(ended, 1)
        (directory / "enter").unlink(missing_ok=True)
        wait_for("the cgroups to empty", lambda: remove_cgroups(name))
        os._exit(0)
    init = ["sh", "-c", '"$@"; exit $?', "init"]  # A waiting shell reaps the orphans that process 1 inherits.
    process = subprocess.Popen(["setpriv", "--pdeathsig=KILL", *UNSHARE, *init, *command], pass_fds=[alive])
    variables = shlex.join(f"{key}={value}" for key, value in {**ENVIRONMENT, "PATH": os.environ["PATH"]}.items())
    write(directory / "enter", f"""#!/bin/sh
exec nsenter --target {process.pid} --mount --net --uts --ipc --pid=/proc/{process.pid}/ns/pid_for_children \\
    env --chdir="$PWD" no_proxy='*' NO_PROXY='*' {variables} "$@"
""", 0o755)
    process.wait()
    os.close(alive)
    os.waitpid(cleaner, 0)
    return exit_status(process.returncode)


def isolate(directory, needed):
    """Covers everything of the host's that Kubernetes would change. `needed` lists paths that must stay visible."""
    # The copies of other tests' mounts in this namespace would keep their disks and networks alive.
    needed = [Path(path).resolve() for path in (directory, *needed)]
    for line in reversed(Path("/proc/mounts").read_text().splitlines()):
        source, target = line.split()[:2]
        if source.startswith(("/dev/loop", "nsfs")) and not any(path.is_relative_to(target) for path in needed):
            subprocess.run(["umount", "--lazy", "--no-mtab", target], capture_output=True)
    run("sh", "-ec", f"""
        for path in /run /var/lib /var/log; do mount --no-mtab -t tmpfs -o mode=755 tmpfs $path; done
        for path in /proc/sys/vm /proc/sys/kernel /proc/sys/fs /sys/module; do mount --bind -o ro $path $path; done
        mkdir {STATE} /run/etc /run/etc-work "$0/logs"
        mount --bind "$0" {STATE}
        mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work overlay /etc
        rm -f /etc/resolv.conf /etc/hosts /etc/machine-id
    """, directory)
    write("/etc/resolv.conf", f"nameserver {DNS_ADDRESS}\nsearch svc.cluster.local cluster.local\noptions ndots:5\n")
    write("/etc/hosts", f"127.0.0.1 localhost {os.uname().nodename}\n")
    write("/etc/machine-id", os.urandom(16).hex())
