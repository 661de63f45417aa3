"""A Debian in qemu, with a shell and four USB ports. `crates/xtask/src/guest.sh` installs it."""

import itertools
import json
import os
import socket
import subprocess
from pathlib import Path

PATIENCE = 600
# At this address the guest reaches the loopback of the test's network namespace.
HOST = "10.0.2.2"
STATUS_PORT = 7410


class Guest:
    def __init__(self, package):
        """Boots the machine, and copies a package to `custos.deb` in it."""
        folder = Path(os.environ["CUSTOS_GUEST_DIR"])
        root = folder / "root"
        libraries = root / "usr/lib/x86_64-linux-gnu"
        (monitor, their_monitor), (shell, their_shell) = socket.socketpair(), socket.socketpair()
        options = f"""-nodefaults -display none -no-reboot -accel tcg -cpu Westmere -m 3G -serial file:console.log
            -chardev socket,id=monitor,fd={their_monitor.fileno()} -mon monitor,mode=control
            -chardev socket,id=shell,fd={their_shell.fileno()} -device virtio-serial -device virtserialport,chardev=shell,name=shell
            -netdev user,id=net,ipv6=off,hostfwd=tcp:127.0.0.1:{STATUS_PORT}-:{STATUS_PORT} -device virtio-net,netdev=net,romfile=
            -device virtio-rng -device qemu-xhci"""
        self.qemu = subprocess.Popen(
            [libraries / "ld-linux-x86-64.so.2", "--library-path", libraries, root / "usr/bin/qemu-system-x86_64", *options.split()]
            + ["-L", root / "usr/share/qemu", "-L", root / "usr/share/seabios", "-kernel", root / "vmlinuz", "-initrd", root / "initrd.img"]
            + ["-append", "root=/dev/vda rw console=ttyS0 quiet panic=-1 no_timer_check net.ifnames=0 mitigations=off cryptomgr.notests"]
            + ["-drive", f"file={folder}/disk.img,format=raw,if=virtio,snapshot=on"]
            + ["-drive", f"file={package},format=raw,if=virtio,readonly=on"],
            pass_fds=[their_monitor.fileno(), their_shell.fileno()],
            env={"QEMU_MODULE_DIR": libraries / "qemu", "TMPDIR": Path.cwd()},
        )
        for ours, theirs in (monitor, their_monitor), (shell, their_shell):
            ours.settimeout(PATIENCE)
            theirs.close()
        self.monitor, self.shell = monitor.makefile("rw"), shell.makefile("rw", encoding="utf-8", errors="replace")
        self.numbers, self.plugged = itertools.count(), []
        self.control("qmp_capabilities")
        self.read_output("booting")
        self.run("udevadm settle; ip address add 10.0.2.15/24 dev eth0; ip link set eth0 up")
        self.run(f"head -c {os.path.getsize(package)} /dev/vdb >custos.deb")

    def control(self, command, /, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.monitor, flush=True)
        for reply in map(json.loads, self.monitor):
            assert "error" not in reply, (command, reply)
            if "return" in reply:
                return reply["return"]
        raise EOFError("qemu has ended")

    def run(self, line):
        print(line, file=self.shell, flush=True)
        return self.read_output(line)

    def read_output(self, what):
        output = ""
        for line in self.shell:
            text, end, code = line.partition("\0")
            output += text
            if end:
                assert int(code) == 0, f"{what}: exit code {code}{output}"
                return output
        raise EOFError(Path("console.log").read_text(errors="replace"))

    def write(self, path, text):
        escaped = "".join(f"\\{byte:03o}" for byte in text.encode())
        self.run(f"mkdir -p {Path(path).parent}; printf '{escaped}' >{path}")


class Drive:
    """A USB mass storage device with a card, from being plugged in until it is pulled out."""

    def __init__(self, guest, card, *, port=1, serial="A000042", product="Body Camera", locked=False, **limits):
        """`limits` slow it down: `bps_rd` is in bytes read, and `iops_wr` in writes, for each second."""
        self.guest, self.id = guest, f"drive{next(guest.numbers)}"
        self.disk = f"{self.id}-disk"
        guest.control("device_add", driver="usb-bot", id=self.id, port=str(port), serial=serial)
        medium = self.medium(card, locked)
        guest.control("device_add", driver="scsi-hd", id=self.disk, bus=f"{self.id}.0", drive=medium, product=product, removable=True)
        self.limit(**limits)
        guest.control("qom-set", path=self.id, property="attached", value=True)
        guest.plugged.append(self)

    def medium(self, card, locked=False):
        name = f"card{next(self.guest.numbers)}"
        self.guest.control("blockdev-add", driver="file", filename=card.image, locking="off", **{"node-name": name, "read-only": locked})
        return name

    def limit(self, **limits):
        unlimited = dict.fromkeys(["bps", "bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"], 0)
        self.guest.control("block_set_io_throttle", id=self.disk, **unlimited | limits)

    def bytes_read(self):
        return next(it["stats"]["rd_bytes"] for it in self.guest.control("query-blockstats") if it.get("qdev") == self.disk)

    def exchange(self, card):
        """Puts another card in, so quickly that the guest never sees the drive empty."""
        self.guest.control("stop")
        self.guest.control("eject", id=self.disk, force=True)
        self.guest.control("blockdev-insert-medium", id=self.disk, **{"node-name": self.medium(card)})
        self.guest.control("blockdev-close-tray", id=self.disk)
        self.guest.control("cont")

    def pull(self):
        self.guest.control("device_del", id=self.id)
        self.guest.plugged.remove(self)
