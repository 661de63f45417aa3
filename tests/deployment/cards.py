"""Images of memory cards. mtools and FUSE fill and read them, so they share no code with the drivers of the guest's kernel."""

import contextlib
import itertools
import os
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

SIZE, SECTOR = 272 << 20, 512
NUMBERS = itertools.count()


def run(*words):
    ended = subprocess.run(words, capture_output=True, check=False, env=os.environ | {"LC_ALL": "C.UTF-8", "MTOOLS_SKIP_CHECK": "1"})
    assert ended.returncode == 0, ended
    return ended.stdout


class Card:
    def __init__(self, file_system, files, *, partitioned=True):
        """`file_system` is `vfat` or `exfat`, and `files` maps paths to contents."""
        self.file_system, self.recorded = file_system, files
        self.image, self.start = f"card-{next(NUMBERS)}.img", 1 << 20 if partitioned else 0
        with open(self.image, "wb") as image:
            image.truncate(self.start + SIZE)
            if partitioned:
                kind = {"vfat": 0x0C, "exfat": 0x07}[file_system]
                image.write(struct.pack("<446x4xB3xII48xH", kind, self.start // SECTOR, SIZE // SECTOR, 0xAA55))
        with self.device() as device, tempfile.TemporaryDirectory(dir=".") as folder:
            for name, content in files.items():
                Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                Path(folder, name).write_bytes(content)
            if file_system == "vfat":
                run("mkfs.vfat", "-F32", "-s8", device)
                run("mcopy", "-s", "-i", device, *Path(folder).iterdir(), "::")
            else:
                run("mkfs.exfat", device)
                with mounted(device, "rw") as root:
                    run("cp", "-RT", folder, root)
        os.utime(self.image, (0, 0))

    @contextlib.contextmanager
    def device(self, *options):
        device = run("losetup", "--find", "--show", f"--offset={self.start}", *options, self.image).decode().strip()
        try:
            yield device
        finally:
            run("losetup", "--detach", device)

    def files(self):
        with self.device("--read-only") as device, tempfile.TemporaryDirectory(dir=".") as folder:
            if self.file_system == "vfat":
                run("mcopy", "-s", "-i", device, "::*", folder)
            else:
                with mounted(device, "ro") as root:
                    shutil.copytree(root, folder, dirs_exist_ok=True)
            return {str(it.relative_to(folder)): it.read_bytes() for it in Path(folder).rglob("*") if it.is_file()}

    def was_written(self):
        return os.stat(self.image).st_mtime_ns != 0

    def expect_clean(self):
        with self.device("--read-only") as device, open(device, "rb") as volume:
            run(f"fsck.{self.file_system}", "-n", device)
            # fsck.exfat does not report this mark.
            offset, mask = {"vfat": (65, 1), "exfat": (106, 2)}[self.file_system]
            assert not volume.read(SECTOR)[offset] & mask, "the card is marked as in use"

    def overwrite(self, offset, content):
        with open(self.image, "r+b") as image:
            os.pwrite(image.fileno(), content, self.start + offset)


@contextlib.contextmanager
def mounted(device, mode):
    with tempfile.TemporaryDirectory(dir=".") as root:
        run("mount.exfat-fuse", "-o", mode, device, root)
        try:
            yield root
        finally:
            run("umount", root)
