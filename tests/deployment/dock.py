"""Usage, in an empty directory and a network namespace of its own: dock.py PACKAGE

Installs the package in a virtual machine, and docks cameras there. The server runs outside, except in the last scenario.
CUSTOS_SCENARIOS selects scenarios by parts of their names, separated by commas.
"""

import contextlib
import datetime
import http.client
import itertools
import json
import os
import random
import socket
import struct
import subprocess
import sys
import time
import traceback
from pathlib import Path

from cards import Card, run
from guest import HOST, PATIENCE, STATUS_PORT, Drive, Guest

PROGRAMS = Path(os.environ["CUSTOS_BIN_DIR"])
# It lasts two seconds.
CLIP = (Path(__file__).parents[2] / "crates/media/tests/files/clip.mp4").read_bytes()
DEVICES = "/dev/disk/by-path/*-usb-*"
SETTINGS = "/etc/custos-station/station.toml"
BOTH = ("vfat", "exfat")
NUMBERS = itertools.count(1)
SCENARIOS = []


def video(size=20_000):
    return CLIP + struct.pack(">I4s", size + 8, b"free") + random.Random(next(NUMBERS)).randbytes(size)


def recording(segments=1, size=20_000):
    start = datetime.datetime(2026, 3, 1) + datetime.timedelta(hours=next(NUMBERS))
    return {f"DCIM/NOR_A000042_110421_{start:%Y%m%d%H%M}{2 * it:02}_{it + 1:04}.MP4": video(size) for it in range(segments)}


def without_recorder():
    return {f"DCIM/100GOPRO/GX01{next(NUMBERS):04}.MP4": video()}


def wait_until(what, holds):
    deadline = time.monotonic() + PATIENCE
    while not holds():
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.5)


def custos(config, *words):
    return run(PROGRAMS / "custos", "--config", config, *words)


def start_server():
    """Returns the command with which a station joins."""
    assert [name for _, name in socket.if_nameindex()] == ["lo"], "the guest must have no way out"
    run("ip", "address", "add", HOST, "dev", "lo")
    os.environ.update(no_proxy="*", NO_PROXY="*", CUSTOS_CONNECT_FOR="120s", XDG_STATE_HOME=os.getcwd())
    keep = json.loads(run(PROGRAMS / "custosd", "init", "--yes", "--json", "--dir=server", f"--host={HOST}", "--service=none"))["keep"]
    os.symlink(keep, "keep")
    with open("server.log", "wb") as log:
        subprocess.Popen([PROGRAMS / "custosd", "run", "--config", "server/custosd.toml"], stdout=log, stderr=log)
    for line in (
        "unit add city --title City",
        "recorder add A000042 --unit city",
        "person add custodian --role custodian --unit city",
        f"ca issue custodian --dir keep --role custodian --endpoint https://{HOST}:7400",
        "key add keep/custodian.pem",
    ):
        custos("server/admin/setup.toml", *line.split())
    return json.loads(custos("server/admin/setup.toml", "--json", "station", "invite", "dock", "--unit=city"))["command"]


def items_of(path):
    items = map(json.loads, custos("keep/custodian.toml", "--json", "ls").splitlines())
    return [it for it in items if it["descriptor"]["file_name"] == Path(path).name]


def expect_stored(files, recorder="A000042"):
    for path, content in files.items():
        items = items_of(path)
        assert [it["descriptor"].get("recorder") for it in items] == [recorder], (path, items)
        assert custos("keep/custodian.toml", "get", items[0]["evidence_id"], "--purpose=review", "-o", "-") == content, path


def expect_wiped(card, recorder="A000042"):
    assert not card.files(), list(card.files())
    expect_stored(card.recorded, recorder)


class Dock:
    def __init__(self, guest):
        self.guest, self.joined, self.settings = guest, None, None

    def join(self, command):
        self.guest.run(f"{command} --devices '{DEVICES}'; systemctl enable custos-station")
        self.joined, self.settings = self.guest.run(f"cat {SETTINGS}"), None

    def configure(self, settings="delete = true"):
        """Restarts the agent, unless it runs with these settings and has no problem."""
        if settings != self.settings or self.status()["problems"]:
            self.guest.write(SETTINGS, self.joined.replace("delete = false", f"status = '0.0.0.0:{STATUS_PORT}'\n{settings}"))
            self.guest.run("systemctl restart custos-station")
            self.settings = settings
            wait_until("the agent", self.is_online)

    def is_online(self):
        try:
            return self.status()["online"]
        except OSError:
            self.guest.run("systemctl is-active custos-station")
            return False

    def status(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", STATUS_PORT, timeout=PATIENCE)) as connection:
            connection.request("GET", "/status.json")
            return json.load(connection.getresponse())

    def problems(self):
        return {it["kind"]: it["detail"] for it in self.status()["problems"]}

    def plug(self, card, **options):
        return Drive(self.guest, card, **options)

    def pull_all(self):
        for drive in list(self.guest.plugged):
            drive.pull()
        wait_until("an empty dock", lambda: not self.status()["cameras"])

    def finish(self, state="finished"):
        """Pulls the cameras out as soon as the screen shows a result for each."""

        def results():
            return [it["state"] for it in self.status()["cameras"] if it["state"] in ("finished", "failed")]

        wait_until("the cameras", lambda: len(results()) == len(self.guest.plugged))
        assert set(results()) == {state}, self.status()
        self.pull_all()

    def serve(self, card, state="finished", **options):
        self.plug(card, **options)
        self.finish(state)

    def begin_copy(self, file_system, **options):
        """Returns a card and its drive, of whose only file the agent has read a part."""
        card = Card(file_system, recording(size=6 << 20), **options)
        drive = self.plug(card, bps_rd=400_000)
        wait_until("the scan", lambda: any(it["files"] for it in self.status()["cameras"]))
        scanned = drive.bytes_read()
        wait_until("the copy", lambda: drive.bytes_read() > scanned + (1 << 20))
        return card, drive

    def wait_for_next_card(self, drive, card):
        sealed = self.status()["sealed"]
        drive.exchange(card)
        drive.limit()
        wait_until("the next card", lambda: self.status()["sealed"] > sealed)

    @contextlib.contextmanager
    def changed(self, change, undo):
        self.guest.run(change)
        try:
            yield
        finally:
            self.guest.run(undo)


def scenario(*cases):
    return lambda function: SCENARIOS.extend((function, it) for it in [[case] for case in cases] or [[]])


@scenario()
def four_cameras_are_wiped_and_clean(dock):
    dock.configure()
    files = [{path.replace("DCIM", "DCIM/执法 记录"): it for path, it in recording(2).items()} for _ in range(4)]
    cards = [Card(kind, files.pop(), partitioned=it) for kind in BOTH for it in (True, False)]
    for port, card in enumerate(cards, 1):
        dock.plug(card, port=port, serial=f"A00004{port}")
    dock.finish()
    assert not dock.problems(), dock.problems()
    for card in cards:
        expect_wiped(card)
        card.expect_clean()


@scenario(*BOTH)
def pulled_during_a_copy(dock, file_system):
    dock.configure()
    card, _ = dock.begin_copy(file_system)
    dock.pull_all()
    assert "camera-pulled" in dock.problems(), dock.problems()
    assert card.files() == card.recorded and not items_of(*card.recorded)
    dock.serve(card, port=2)
    expect_wiped(card)
    assert not dock.problems(), dock.problems()


@scenario(*BOTH)
def pulled_during_a_wipe(dock, file_system):
    dock.configure()
    card, deleted = Card(file_system, recording(8)), dock.status()["deleted"]
    dock.plug(card, iops_wr=1)
    wait_until("the wipe", lambda: dock.status()["deleted"] >= deleted + 2)
    dock.pull_all()
    assert "camera-pulled" in dock.problems(), dock.problems()
    left = card.files()
    assert 0 < len(left) <= 6 and left.items() <= card.recorded.items(), list(left)
    expect_stored(card.recorded)
    dock.serve(card)
    expect_wiped(card)
    assert not dock.problems(), dock.problems()


@scenario(*BOTH)
def exchanged_during_a_copy(dock, file_system):
    dock.configure()
    second = Card(file_system, recording(), partitioned=False)
    first, drive = dock.begin_copy(file_system, partitioned=False)
    dock.wait_for_next_card(drive, second)
    dock.finish()
    assert first.files() == first.recorded and not items_of(*first.recorded)
    expect_wiped(second)
    second.expect_clean()
    dock.serve(first)
    expect_wiped(first)


@scenario()
def a_restart_during_a_copy_leaves_the_card_clean(dock):
    dock.configure()
    card, drive = dock.begin_copy("vfat")
    dock.guest.run("systemctl restart custos-station")
    drive.limit()
    wait_until("the agent", dock.is_online)
    dock.finish()
    expect_wiped(card)
    card.expect_clean()


@scenario(*BOTH)
def the_next_card_is_noticed_without_diskseq(dock, file_system):
    dock.configure()
    first, second = (Card(file_system, recording(), partitioned=False) for _ in range(2))
    dock.guest.run("systemctl stop custos-station")
    drive = dock.plug(first)
    hide = "until [ -e /sys/block/sd?/diskseq ]; do sleep 1; done; mount --bind /dev/null /sys/block/sd?/diskseq"
    with dock.changed(f"{hide}; systemctl start custos-station", "umount /sys/block/sd?/diskseq"):
        wait_until("the first card", lambda: dock.is_online() and any(it["safe_to_remove"] for it in dock.status()["cameras"]))
        dock.wait_for_next_card(drive, second)
        wait_until("the wipe", lambda: any(it["safe_to_remove"] for it in dock.status()["cameras"]))
    dock.finish()
    for card in first, second:
        expect_wiped(card)
        card.expect_clean()


@scenario()
def a_card_reader_is_no_recorder(dock):
    dock.configure()
    in_camera, in_reader = Card("vfat", without_recorder()), Card("exfat", without_recorder())
    dock.plug(in_camera)
    dock.serve(in_reader, port=2, serial="000000001532", product="Card Reader")
    expect_wiped(in_camera)
    expect_wiped(in_reader, recorder=None)


@scenario()
def a_locked_card_is_uploaded_and_reported(dock):
    dock.configure()
    card = Card("vfat", recording())
    dock.serve(card, locked=True)
    assert list(dock.problems()) == ["card-read-only"], dock.problems()
    expect_stored(card.recorded)


@scenario()
def hidden_footage_is_uploaded_and_a_trash_is_reported(dock):
    dock.configure()
    hidden = {it: video() for it in ("DCIM/.pending-1798000000-VID.mp4", "LOST.DIR/48213", "DCIM/REC0001.TMP")}
    trash = {".Trashes/501/REC0003.MP4": video()}
    card = Card("exfat", hidden | trash)
    dock.serve(card, "failed")
    assert "footage-hidden" in dock.problems() and card.files() == trash, dock.problems()
    expect_stored(hidden)
    card.expect_clean()


@scenario()
def a_damaged_card_gets_the_error_of_its_own_file_system(dock):
    dock.configure()
    card = Card("vfat", recording())
    # The number of its allocation tables.
    card.overwrite(16, b"\0")
    dock.serve(card, "failed")
    assert "as vfat: " in dock.problems()["mount-failed"] and "exfat" not in dock.problems()["mount-failed"], dock.problems()


@scenario()
def a_kernel_without_exfat_uses_fuse_or_names_its_package(dock):
    dock.configure()
    card = Card("exfat", recording())
    with dock.changed("modprobe -r exfat; echo blacklist exfat >/etc/modprobe.d/old.conf", "rm /etc/modprobe.d/old.conf"):
        with dock.changed("mv /sbin/mount.exfat-fuse .", "mv mount.exfat-fuse /sbin"):
            dock.serve(card, "failed")
            assert "install the package exfat-fuse" in dock.problems()["mount-failed"], dock.problems()
        dock.serve(card)
        assert "exfat" not in dock.guest.run("cat /proc/filesystems")
    expect_wiped(card)
    card.expect_clean()


@scenario(*BOTH)
def a_card_that_is_only_read_is_never_written(dock, file_system):
    dock.configure("delete = false")
    card, _ = dock.begin_copy(file_system)
    dock.pull_all()
    card.expect_clean()
    dock.serve(card)
    expect_stored(card.recorded)
    assert not card.was_written()


@scenario()
def the_first_matching_table_names_the_recorder(dock):
    table = "[[disk]]\ndevices = '/dev/disk/by-path/*-usb-0:{}:*'\n{}\n".format
    dock.configure("delete = true\n" + table(1, "usb_serial = false") + table(2, "recorder = 'GOPRO-7'"))
    unnamed, named = (Card(it, without_recorder()) for it in BOTH)
    dock.plug(unnamed)
    dock.serve(named, port=2, serial="B17")
    assert not dock.problems(), dock.problems()
    expect_wiped(unnamed, recorder=None)
    expect_wiped(named, recorder="GOPRO-7")


def expect_hook_to_pass(dock, script):
    command = json.dumps(["sh", "-c", f"{script}; echo $? >/run/unlocked"])
    with dock.changed(": >/run/unlocked", "rm /run/unlocked"):
        dock.configure(f"delete = true\n[[unlock]]\ndevices = '{DEVICES}'\ncommand = {command}")
        card = Card("vfat", recording(), partitioned=False)
        dock.plug(card)
        wait_until("the hook", lambda: dock.guest.run("cat /run/unlocked"))
        assert dock.guest.run("cat /run/unlocked") == "0\n"
        dock.finish()
        expect_wiped(card)


@scenario()
def a_hook_can_send_a_command_of_the_maker(dock):
    # The emulated drive does not know the command, but this answer shows that it has arrived.
    expect_hook_to_pass(dock, 'sg_raw --readonly "$0" 06 00 00 00 00 00 2>&1 | grep "Illegal Request"')


@scenario()
def the_unit_works_with_the_lists_of_an_old_systemd(dock):
    file = "/run/systemd/system/custos-station.service.d/old.conf"
    dock.guest.write(file, "[Service]\nSystemCallFilter=~clone3 close_range epoll_pwait2 faccessat2 openat2 pidfd_open rseq statx\n")
    with dock.changed("systemctl daemon-reload", f"rm {file}; systemctl daemon-reload"):
        expect_hook_to_pass(dock, 'test -r "$0"')


@scenario()
def a_server_in_the_guest_seals_a_camera_and_is_backed_up(dock):
    guest, setup = dock.guest, "CUSTOS_CONNECT_FOR=120s custos --config /etc/custos/admin/setup.toml --json"
    guest.run("systemctl stop custos-station; rm -rf /etc/custos-station /var/lib/custos-station")
    guest.run(f"custosd init --yes --host dock; systemctl is-active custosd; {setup} unit add city --title City")
    dock.join(json.loads(guest.run(f"{setup} station invite dock --unit city 2>/dev/null"))["command"])
    dock.configure()
    card = Card("exfat", recording())
    dock.serve(card)
    assert not card.files()
    card.expect_clean()
    guest.run("cd /var/lib/custos-station; custos receipt verify receipts/*/*.receipt --keys custos.keys")

    guest.run("useradd --system custos-backup; install -d -o custos-backup /etc/custos-backup /srv/backup/custos")
    guest.run("custos ca issue backup --dir custos-keep --role backup --endpoint https://dock:7400")
    guest.run(f"{setup} key add custos-keep/backup.pem")
    guest.run("install -o custos-backup custos-keep/ca.pem custos-keep/backup.* /etc/custos-backup")
    guest.run("systemctl start custos-backup")


def run_scenarios(dock, selected):
    """Returns the names of those that have failed."""
    failed = []
    chosen = [it for it in SCENARIOS if any(part in it[0].__name__ for part in selected.split(","))]
    assert chosen, f"no scenario matches {selected}"
    for function, case in chosen:
        name = " ".join([function.__name__, *case])
        try:
            function(dock, *case)
            print("passed:", name, flush=True)
        except (AssertionError, KeyError, OSError):
            print("FAILED:", name, traceback.format_exc(), dock.guest.run("journalctl --no-pager --lines 30"), flush=True)
            failed.append(name)
            dock.settings = None
            for drive in list(dock.guest.plugged):
                drive.pull()
    return failed


def set_up(package):
    command = start_server()
    dock = Dock(Guest(package))
    # The guest converts no media. Other tests install the package with all its dependencies.
    print(dock.guest.run("uname -sr; dpkg --ignore-depends=ffmpeg --install custos.deb"), flush=True)
    dock.join(command)
    return dock


if __name__ == "__main__":
    # The server and qemu end with the namespace.
    failures = run_scenarios(set_up(sys.argv[1]), os.environ.get("CUSTOS_SCENARIOS", ""))
    assert not failures, failures
