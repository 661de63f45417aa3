"""Runs a command next to several empty Linux machines, each with a real systemd.

Usage, as root: python3 machines.py DIR NAME... -- COMMAND...

Each machine is a container on an overlay of the host's root file system, with three empty ext4 disks at
/srv/custos/disk-N. Its files are below DIR until the end of the run. COMMAND runs on `workstation`, which has the
caller's files and reaches the machines by name and with `ssh [root@]NAME COMMAND...`. The network has no way out.
The variable MACHINE_ROOT names another root file system for the machines.

The exit code is that of COMMAND, or 77 if this host cannot run the machines.
"""

import contextlib
import ctypes
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
PROGRAMS = "/lib/systemd/systemd dbus-daemon fsfreeze ip mkfs.ext4 mount nsenter pivot_root setpriv unshare".split()
NEW_MOUNT, NEW_CGROUP, NEW_UTS, NEW_PID, NEW_NET = 0x20000, 0x2000000, 0x4000000, 0x20000000, 0x40000000
EMPTY = "etc/systemd/system home root srv tmp var/log var/tmp".split()
# No namespace confines these capabilities.
CONFINE = "setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio,-syslog,-wake_alarm,-audit_control,-audit_read"

BOOT = f"""
cd root
mount -t proc proc proc
# systemd would otherwise adjust kernel settings that the host shares.
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
mkdir dev/pts run/lock run/old-root
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . run/old-root
umount --lazy /run/old-root
# As on a real machine, running services see disks that are mounted later.
mount --make-rshared /

# From here on, not even a symbolic link leads to the host's files.
rm -rf /lib/systemd/system/*.target.wants /lib/systemd/system-generators
rm -f /etc/fstab /etc/hostname /etc/hosts /etc/machine-id /etc/resolv.conf /var/lib/dbus/machine-id
echo "$1" > /etc/hostname
echo "$2" > /etc/hosts
systemd-id128 new > /etc/machine-id
systemctl --quiet --root=/ add-wants sysinit.target systemd-journald.service
systemctl --quiet --root=/ add-wants multi-user.target dbus.service
exec {CONFINE} env -i container=custos /lib/systemd/systemd --unit=multi-user.target
"""


def skip(reason):
    print(f"cannot run the machines: {reason}", file=sys.stderr)
    sys.exit(77)


def run(*words, check=True, **options):
    return subprocess.run(words, check=check, env={"PATH": PATH}, stdin=subprocess.DEVNULL, **options)


def unshare(namespaces):
    if ctypes.CDLL(None, use_errno=True).unshare(namespaces):
        skip(f"unshare: {os.strerror(ctypes.get_errno())}")


def wait_for(what, condition):
    deadline = time.monotonic() + 120
    while not (result := condition()):
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(0.05)
    return result


def boot(home, cgroup, number, hosts, disks):
    """Starts a machine, adds its mount points to `disks`, and returns the shell command that enters it."""
    for directory in (home / "root", home / "work", cgroup):
        directory.mkdir(parents=True)
    for name in EMPTY:
        (home / "upper" / name).mkdir(parents=True)
        shutil.copymode(f"/{name}", home / "upper" / name)
        os.setxattr(home / "upper" / name, "trusted.overlay.opaque", b"y")
    layers = f"lowerdir={os.environ.get('MACHINE_ROOT', '/')},upperdir=upper,workdir=work,redirect_dir=on"
    run("mount", "-t", "overlay", "-o", layers, "overlay", "root", cwd=home)
    for index in range(3):
        image, disk = home / f"disk-{index}.img", home / f"root/srv/custos/disk-{index}"
        image.touch()
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init,lazy_journal_init", image, "2G")
        run("mount", "-o", "loop,noinit_itable,X-mount.mkdir", image, disk)
        disks.append(disk)
    parent = subprocess.Popen(
        [*"unshare --fork --pid --mount --net --uts --ipc --cgroup sh -ec".split(), BOOT, "boot", home.name, hosts],
        cwd=home, env={"PATH": PATH}, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
        preexec_fn=lambda: (cgroup / "cgroup.procs").write_text("0"))
    wait_for(f"systemd on {home.name}", lambda: parent.poll() is not None or (cgroup / "init.scope").exists())
    if parent.poll() is not None:
        sys.exit(f"{home.name} did not boot")
    run(*f"ip link add port{number} up master switch type veth peer name eth0 netns {parent.pid}".split())
    enter = f"nsenter --target {parent.pid} -m -n -u -i -C --pid=/proc/{parent.pid}/ns/pid_for_children"
    run(*enter.split(), "sh", "-ec", f"ip address add 10.0.0.{number}/24 dev eth0; ip link set eth0 up")
    # systemd and journald cannot identify a process outside their control groups.
    return (f"echo 0 > {shlex.quote(str(cgroup))}/init.scope/cgroup.procs; exec env -i PATH={PATH} HOME=/root "
            f"USER=root LOGNAME=root {enter} {CONFINE} env --chdir=/root")


def stop(disks):
    with contextlib.suppress(ProcessLookupError):
        os.kill(-1, signal.SIGKILL)  # This reaches only the private pid namespace.
    # A process that writes to a frozen file system cannot die, and the loop device would stay in use.
    for disk in disks:
        run("fsfreeze", "--unfreeze", disk, check=False, stderr=subprocess.DEVNULL)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()


def supervise(directory, names, command, lifeline, cleanup):
    """Runs as process 1 of the workstation until the command ends or `lifeline` is closed."""
    assert os.getpid() == 1
    os.setsid()  # The cleanup must survive a signal to the caller's process group.
    umask = os.umask(0o022)
    unshare(NEW_MOUNT | NEW_CGROUP | NEW_UTS | NEW_NET)
    run("sh", "-ec", """mount --make-rprivate /; mount -t proc proc /proc; echo workstation > /proc/sys/kernel/hostname
        ip link set lo up; ip link add switch address 02:00:00:00:00:01 up type bridge
        ip address add 10.0.0.1/24 dev switch""")
    directory.mkdir(parents=True, exist_ok=True)
    base = Path(tempfile.mkdtemp(prefix="machines-", dir=directory))
    # One mount above all others lets one command detach them. If that fails, nothing is deleted.
    run("mount", "--bind", base, base)
    cleanup.callback(run, "sh", "-ec", 'umount --lazy "$0"; rm -rf --one-file-system "$0"', base)
    # systemd needs no controllers, so version 2 works even if the host has given them all to version 1.
    run("mount", "-t", "cgroup2", "-o", "X-mount.mkdir", "cgroup2", base / "cgroup")
    cgroup = Path(tempfile.mkdtemp(prefix="machines-", dir=base / "cgroup"))
    cleanup.callback(run, "find", cgroup, "-type", "d", "-delete")
    disks = []
    cleanup.callback(stop, disks)

    numbers = {name: number for number, name in enumerate(["workstation", *names], 1)}
    hosts = "127.0.0.1 localhost\n" + "".join(f"10.0.0.{number} {name}\n" for name, number in numbers.items())
    (base / "hosts").write_text(hosts)
    run("mount", "--bind", base / "hosts", "/etc/hosts")
    script = "#!/bin/sh\nname=${1#root@}\nshift\numask 022\ncase $name in\n"
    for name in names:
        enter = boot(base / "machines" / name, cgroup / name, numbers[name], hosts, disks)
        script += f'{name}) {enter} sh -c "$*";;\n'
    ssh = base / "bin/ssh"
    ssh.parent.mkdir()
    ssh.write_text(script + 'esac\necho "ssh: unknown machine $name" >&2\nexit 255\n')
    ssh.chmod(0o755)
    for name in names:
        probe = "systemctl --quiet is-active multi-user.target 2> /dev/null"
        wait_for(f"{name} to boot", lambda: run(ssh, name, probe, check=False).returncode == 0)

    environment = os.environ | {"PATH": f"{ssh.parent}:{os.environ.get('PATH', PATH)}"}
    process = subprocess.Popen(command, env=environment, umask=umask)
    while not select.select([lifeline], [], [], 0.05)[0]:
        pid, status = os.waitpid(-1, os.WNOHANG)  # Process 1 also has to collect orphans.
        if pid == process.pid:
            return exit_code(status)
    return 1


def exit_code(status):
    return os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status)


def main():
    split = sys.argv.index("--") if "--" in sys.argv else 0
    names, command = sys.argv[2:split], sys.argv[split + 1:]
    if not (names and command and all(re.fullmatch(r"[a-z0-9][a-z0-9.-]*", name) for name in names)):
        sys.exit(__doc__)
    if os.geteuid() != 0:
        skip("not root")
    if missing := [program for program in PROGRAMS if not shutil.which(program, path=PATH)]:
        skip(f"missing {', '.join(missing)}")
    if not os.path.exists("/dev/loop-control"):
        skip("no loop devices")
    # However this process ends, even by SIGKILL, its end of the pipe closes and the child cleans up.
    lifeline, held = os.pipe()
    unshare(NEW_PID)
    if child := os.fork():
        return exit_code(os.waitpid(child, 0)[1])
    os.close(held)
    with contextlib.ExitStack() as cleanup:
        return supervise(Path(sys.argv[1]).resolve(), names, command, lifeline, cleanup)


if __name__ == "__main__":
    sys.exit(main())
