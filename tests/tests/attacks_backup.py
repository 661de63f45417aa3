"""Root on a gateway, who has its certificate and its key file, reads and forges backups of the ledger."""

import hashlib
import subprocess
import tempfile
from pathlib import Path

from blake3 import blake3

from attacks import *
from attacks_lockout import connect, put

BACKUP_KEY = Path(cluster["ledger_dir"], "backup-key")
PIECE_BYTES = (512 << 10) + 48
key_field = lambda path, name: dict(line.split(" ", 1) for line in read(path).decode().splitlines())[name]


def take_backup():
    """Returns the head of a backup, and its files by name."""
    connection = connect("ledger", "gateway")
    method = connection.unary_stream("/custos.internal.v1.LedgerService/Backup", None, ledger_service.BackupResponse.FromString)
    first, *parts = [response.part for response in method(b"", timeout=20)]
    files = {}
    for part in parts:
        if part.HasField("file"):
            name = part.file.name
        files[name] = files.get(name, b"") + part.data.data
    return first.head, files


def restore(head, files, key=BACKUP_KEY, exit_code=0, message=""):
    """Writes a backup with valid hashes (docs/formats/backup.md) and restores it. Returns the data directory."""
    location = Path(tempfile.mkdtemp(dir=cluster["scratch"]))
    for folder in ("files", "backups"):
        (location / folder).mkdir()
    taken = head.created_at.ToDatetime().isoformat(timespec="milliseconds") + "Z"
    text = (f"custos ledger backup, format 1\ncluster {head.origin}\ntaken {taken}\nby {head.member}\n"
            f"log {head.log_term} {head.log_node} {head.log_index}\ncustody {head.custody_size} {head.custody_root.hex()}\n")
    for name, content in files.items():
        digest = blake3(content).hexdigest()
        (location / "files" / digest).write_bytes(content)
        text += f"file {len(content)} {digest} {name}\n"
    manifest = location / "backups" / f"{taken.replace(':', '')}-{head.log_index}.manifest"
    manifest.write_text(f"{text}check {blake3(text.encode()).hexdigest()}\n")
    data = location / "data"
    arguments = ["restore", "--from", location, "--data", data, *(["--key", key] if key else [])]
    run = subprocess.run([cluster["custosd"], *arguments], capture_output=True, text=True, timeout=60)
    assert run.returncode == exit_code and message in run.stderr, f"not {message!r}: {run}"
    assert exit_code == 0 or {it.name for it in data.glob("*")} <= {"lock"}
    return data


def read_backup():
    case = os.urandom(12).hex()
    put("developer", b"footage", case=case)
    head, files = take_backup()
    # Each wrapped key starts with its version and the ID of the gateway's key.
    for secret in (case.encode(), b"\x01" + bytes.fromhex(key_field(cluster["gateway_key"], "id"))):
        assert not any(secret in content for content in files.values()), f"the backup shows {secret}"
        # Control: the search finds it in the same tables of the ledger, so compression does not hide it.
        tables = [it for it in Path(cluster["ledger_dir"]).glob("ledger/state/*/*.sst") if it.name in files]
        assert any(secret in read(table) for table in tables), f"the ledger does not show {secret}"

    restore(head, files)
    restore(head, files, None, 2, "with --key")
    restore(head, files, "missing", 2, "missing does not exist")
    restore(head, files, cluster["gateway_key"], 5, "not a backup key")
    disguised = Path(cluster["scratch"], "disguised-key")
    disguised.touch(0o600)
    for key_id, message in (("0" * 16, "is encrypted with key"), (files["SIGNATURE"][:8].hex(), "no valid signature")):
        text = f"custos backup key, format 1\nid {key_id}\nkey {key_field(cluster['gateway_key'], 'key')}\n"
        disguised.write_text(f"{text}check {hashlib.sha256(text.encode()).hexdigest()[:16]}\n")
        restore(head, files, disguised, 5, message)


def forge_backup():
    old_head, old = take_backup()
    # Enough records for a table of more than one piece.
    for _ in range(60):
        put("developer", b"", note=os.urandom(2000).hex())
    head, files = take_backup()
    restore(head, files)
    table = max(files, key=lambda name: len(files[name]))
    content = files[table]
    assert len(content) > PIECE_BYTES, f"{table} has {len(content)} bytes"
    without = lambda name: {key: value for key, value in files.items() if key != name}
    for forged in (
        {**files, table: bytes([content[0] ^ 1]) + content[1:]},
        {**files, table: content[:PIECE_BYTES]},
        {**files, table: content[:PIECE_BYTES] + content},
        {**files, **{name: old[name] for name in old if name.startswith("MANIFEST") and name in files}},
        {**files, "SIGNATURE": old["SIGNATURE"]},
        {name.replace(table, "999999.sst"): value for name, value in files.items()},
        {"999999.log": content, **files},
        without(table),
        without("SIGNATURE"),
        old,
    ):
        restore(head, forged, BACKUP_KEY, 5, "no valid signature")
    # An old backup cannot pose as the newest one.
    old_head.created_at.seconds += 3600
    restore(old_head, old, BACKUP_KEY, 5, "no valid signature")
