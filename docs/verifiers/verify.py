#!/usr/bin/env python3
"""Verifies a Custos evidence package or receipt, as docs/formats/proof.md describes. Shares no code with Custos.

    verify.py PATH --keys KEYFILE [--witness VERIFIER-KEY]... [--tsa-ca PEMFILE] [--json]

Get the keys and certificates from a source that you trust, never from the package. The exit status is 0 if PATH
verifies, 1 if not, 2 for wrong usage, and 3 if a time-stamp cannot be checked and everything else verifies. Needs
Python 3.9 or later, and `openssl` for --tsa-ca. Large content files verify much faster if the module `blake3` is
installed.
"""
import argparse, base64, binascii, hashlib, json, os, re, stat, subprocess, sys, tempfile, uuid
from array import array
from collections import namedtuple
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from functools import lru_cache, partial, reduce
from hashlib import sha256, sha512
from itertools import chain, zip_longest
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Callable, Iterator, Optional

try:
    from blake3 import blake3 as native_blake3
except ImportError:
    native_blake3 = None

KIB, MIB, MAX_NOTE, MAX_LINE = 1 << 10, 1 << 20, 16 << 10, 256 << 10
EPOCH = datetime(1970, 1, 1)
SEALED, CLUSTER_CHANGED, NOTED, COPIED, TAKEN_OUT, READ_BACK = 3, 7, 19, 32, 33, 53  # actions
ASSIGNED, UPDATED, CLASSIFIED = 18, 20, 22  # the actions of changes, and their parameters:
CASE, STAGE, CLASSIFICATION, REQUESTED_CLASSIFICATION, VOLUME = 6, 9, 14, 16, 71
# commands with the action of a correction
NO_CORRECTIONS = "decline_hold", "dismiss_match", "reinspect", "reject_attribution", "request_attribution"
STAGES = dict(enumerate(["", *"initiation investigation review service archiving".split()]))
ROUTINES = dict(enumerate(["", *"licence penalty compulsion inspection expropriation fee mediation adjudication "
                                "information-disclosure complaint".split()]))
TIME, RECORDER_SIGNATURE, RECORDER_KEY, CLIP_LAYOUT = 61, 78, 79, 81  # parameters
INVENTORY, EVIDENCE, EXCLUDED_COUNT, MISSING = 52, 20, 26, 77  # the action of an inventory, and its parameters
ABSENT = {"withheld": "This is NOT the whole case. Items outside the exporter's clearance or grant",
          "reassigned": "Items that were moved from this case to another one",
          "destroyed": "Items of this case that were destroyed, or are being destroyed"}
RELATED = 21  # the action of a release, and its parameters:
COMMAND, TITLE, PERSON, PROFILE, BYTES, NAME, SOURCE, RECIPIENT, TAG = 1, 31, 32, 40, 42, 46, 58, 70, 74
MASK_TITLES = {"face": "Face", "area": "Part of the picture", "picture": "Whole picture", "mute": "Sound",
               "privacy": "Privacy of another person", "minor": "Protection of a minor",
               "witness": "Protection of a witness or informant", "trade-secret": "Trade secret",
               "state-secret": "State secret", "enforcement": "Confidential enforcement work"}
LEDGER_KEY, WITNESS_KEY = 1, 4  # key types

class Invalid(Exception):
    """The input does not verify. The message names the file and the fault."""

class Undecided(Invalid):
    """No check has failed, but one is not possible. The time-stamp can be genuine or false."""

def require(condition, fault):
    if not condition:
        raise Invalid(fault)

def escape(text):
    """Replaces control, bidirectional and other invisible characters with escape sequences."""
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in text)

@contextmanager
def within(place):
    """Adds the name of a file or line to the faults that occur in it."""
    try:
        yield
    except binascii.Error:
        raise Invalid(escape(f"{place}: malformed base64 value")) from None
    except (Invalid, OSError, ValueError, subprocess.TimeoutExpired) as error:  # ValueError: bad UTF-8, date or path.
        raise Invalid(escape(f"{place}: {getattr(error, 'strerror', None) or error}")) from None

# Ed25519 (RFC 8032). Points have the extended coordinates (X, Y, Z, T).
P, ORDER = 2**255 - 19, 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P

def point_add(p, q):
    a, b = (p[1] - p[0]) * (q[1] - q[0]) % P, (p[1] + p[0]) * (q[1] + q[0]) % P
    c, d = 2 * D * p[3] * q[3] % P, 2 * p[2] * q[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % P, g * h % P, f * g % P, e * h % P

def point_decode(encoded):
    sign, y = divmod(int.from_bytes(encoded, "little"), 1 << 255)
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    x = x if x * x % P == square else x * pow(2, (P - 1) // 4, P) % P
    if y >= P or x * x % P != square or (x == 0 and sign):
        return None  # Not the canonical encoding of a point.
    x = x if x & 1 == sign else P - x
    return x, y, 1, x * y % P

NEUTRAL, BASE = (0, 1, 1, 0), point_decode((4 * pow(5, -1, P) % P).to_bytes(32, "little"))

@lru_cache(maxsize=256)
def ed25519_verify(public, message, signature):
    """Checks R = [S]B - [k]A. Keys of small order are refused, because anybody can sign for them."""
    key, s = point_decode(public), int.from_bytes(signature[32:], "little")
    if len(signature) != 64 or key is None or s >= ORDER or reduce(point_add, [key] * 8)[0] == 0:
        return False
    k = int.from_bytes(sha512(signature[:32] + public + message).digest(), "little") % ORDER
    negated = (P - key[0], key[1], 1, P - key[3])
    addends, total = (NEUTRAL, BASE, negated, point_add(BASE, negated)), NEUTRAL
    for bit in range(252, -1, -1):
        total = point_add(point_add(total, total), addends[(s >> bit & 1) + 2 * (k >> bit & 1)])
    x, y = (value * pow(total[2], -1, P) % P for value in total[:2])
    return (y | (x & 1) << 255).to_bytes(32, "little") == signature[:32]

# BLAKE3. For speed, many nodes of the tree are hashed at once: each integer holds one 32-bit word of every node,
# in lanes of 64 bits. `ones` has the value 1 in each lane.
IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
MIXES = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
         (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8

def blake3_compress(v, message, mask):
    for _ in range(7):
        words = iter(message)
        for a, b, c, d in MIXES:
            for first, second in (16, 12), (8, 7):
                v[a] = (v[a] + v[b] + next(words)) & mask
                x = v[d] ^ v[a]
                v[d] = (x | x << 32) >> first & mask
                v[c] = (v[c] + v[d]) & mask
                x = v[b] ^ v[c]
                v[b] = (x | x << 32) >> second & mask
        message = [message[i] for i in PERMUTATION]
    return [v[i] ^ v[i + 8] for i in range(8)]

@lru_cache(maxsize=64)
def blake3_nodes(data, count, chunk, root):
    """Hashes `count` nodes of equal length: chunks from number `chunk` on, or parents if `chunk` is None."""
    length, blocks = len(data) // count, max(1, (len(data) // count + 63) // 64)
    words, lanes = array("I", data.ljust(count * blocks * 64, b"\0")), array("I", bytes(8 * count))
    ones = int.from_bytes(b"\1\0\0\0\0\0\0\0" * count, "little")
    mask, state = 0xFFFFFFFF * ones, [word * ones for word in IV]
    counters = 0 if chunk is None else sum((chunk + i) << 64 * i for i in range(count))
    for block in range(blocks):
        message, last = [], block == blocks - 1
        for i in range(16):
            lanes[::2] = words[16 * block + i::16 * blocks]
            message.append(int.from_bytes(lanes.tobytes(), "little"))
        flags = (PARENT if chunk is None else CHUNK_START * (block == 0) + CHUNK_END * last) + ROOT * (root and last)
        rest = [counters & mask, counters >> 32 & mask, min(64, length - 64 * block) * ones, flags * ones]
        state = blake3_compress(state + [word * ones for word in IV[:4]] + rest, message, mask)
    output = array("I", bytes(32 * count))
    for i, word in enumerate(state):
        output[i::8] = array("I", word.to_bytes(8 * count, "little"))[::2]
    return output.tobytes()

def blake3_tree(start, end, ranges, read, proof, root=False):
    """Hashes the content from `start` to `end`. `read` gives the bytes in the ranges, and `proof` all the rest."""
    size, parts = end - start, [(max(a, start), min(b, end)) for a, b in ranges if a < end and b > start]
    if not parts and not root:
        return proof(32)
    if size <= KIB:
        data = b""
        for a, b in parts + [(end, end)]:
            data += proof(a - start - len(data)) + read(b - a)
        return blake3_nodes(data, 1, start // KIB, root)
    if parts == [(start, end)] and size <= MIB and size & size - 1 == 0:  # All chunks of a full tree at once.
        level = blake3_nodes(read(size), size // KIB, start // KIB, False)
    else:
        middle = start + (1 << (size - 1).bit_length() - 1)
        level = blake3_tree(start, middle, parts, read, proof) + blake3_tree(middle, end, parts, read, proof)
    while len(level) > 32:
        level = blake3_nodes(level, len(level) // 64, None, root and len(level) == 64)
    return level

def blake3_digest(file):
    if native_blake3 is None:
        return blake3_tree(0, file.size, [(0, file.size)], file.take, lambda size: b"", root=True)
    state = native_blake3()
    for piece in iter(lambda: file.read(MIB), b""):
        state.update(piece)
    return state.digest()

# Files and spelling.
class Reader:
    """Reads a regular file once, and computes the SHA-256 of exactly the bytes that were read."""

    def __init__(self, file, size):
        self.file, self.size, self.hash = file, size, sha256()

    def consume(self, data):
        require(self.file.tell() <= self.size, "the file has grown while it was read")
        self.hash.update(data)
        return data

    def read(self, size):
        return self.consume(self.file.read(min(size, self.size + 1)))

    def take(self, size):
        require(len(data := self.read(size)) == size, "the file is too short")
        return data

    def lines(self):
        return map(parse_line, iter(lambda: self.consume(self.file.readline(MAX_LINE + 1)), b""))

    def digest(self):
        while self.read(MIB):
            pass
        return self.hash.digest()

@contextmanager
def open_file(path, limit=None):
    before = os.lstat(path)
    require(stat.S_ISREG(before.st_mode), "not a regular file (symbolic links are not followed)")
    flags = sum(getattr(os, name, 0) for name in ("O_NOFOLLOW", "O_NONBLOCK", "O_BINARY"))
    with open(os.open(path, os.O_RDONLY | flags), "rb") as file:
        require(os.path.samestat(before, os.fstat(file.fileno())), "the file was replaced while it was opened")
        require(limit is None or before.st_size <= limit, f"the file has more than {limit} bytes")
        yield Reader(file, before.st_size)

def as_written(data: bytes) -> bytes:
    """Undoes what editors and mail programs do to a key file, a receipt or certificates."""
    utf16 = "utf-16-le" if data[:2] == b"\xff\xfe" or data[1:2] == b"\0" else "utf-16-be"
    try:
        text = data.decode(utf16 if b"\0" in data[:4] else "utf-8").replace("\xa0", " ")
    except UnicodeDecodeError:
        text = data.decode("gb18030", "surrogateescape")
    padding = " \t\r\n\x1a\u3000\ufeff"
    lines = (line for ended in text.strip(padding).split("\n") for line in ended.rstrip("\r").split("\r"))
    return "".join(line.strip(padding) + "\n" for line in lines).encode(errors="surrogateescape")

def parse_line(raw):
    require(len(raw) <= MAX_LINE, "a line is too long")
    require(re.fullmatch(rb"[^\x00-\x1f]*\n", raw), "a line has a control character or no line feed")
    return raw[:-1].decode()

def parse_fields(line, keyword, count):
    fields = line.split(" ", count + 1)
    require(fields[0] == keyword and len(fields) == count + 1, f"expected a line '{keyword}' with {count} field(s)")
    return fields[1:]

def parse_number(text, least=0):
    require(re.fullmatch("0|[1-9][0-9]{0,18}", text) and least <= int(text) < 1 << 63, "malformed number")
    return int(text)

def parse_origin(text):
    require(re.fullmatch(r"[^\s+]+", text), "malformed origin")
    return text

def parse_name(text):
    require(re.fullmatch(r"[^\s+\x00-\x1f\x7f-\x9f]+", text), "malformed name")
    return text

def parse_hex(text, size):
    require(len(text) == 2 * size and re.fullmatch("[0-9a-f]*", text), "malformed hexadecimal value")
    return bytes.fromhex(text)

def parse_base64(text, size=None):
    data = base64.b64decode(text)
    require(data and base64.b64encode(data).decode() == text and size in (None, len(data)), "malformed base64 value")
    return data

class Message:
    """A protobuf message. A field that is read as a single value must not occur twice."""

    def __init__(self, data):
        self.data, self.at, self.fields = data, 0, {}
        while self.at < len(data):
            number, wire_type = divmod(self.varint(), 8)
            require(0 < number < 1 << 29 and wire_type in (0, 2), "malformed protobuf tag")
            value = self.varint()
            if wire_type == 2:
                require(value <= len(data) - self.at, "truncated protobuf field")
                value, self.at = data[self.at:self.at + value], self.at + value
            if number < 32:  # No higher field is needed.
                self.fields.setdefault(number, []).append(value)

    def varint(self):
        value = 0
        for i, byte in enumerate(self.data[self.at:self.at + 10]):
            value |= (byte & 0x7F) << 7 * i
            if byte < 0x80 and value < 1 << 64:
                self.at += i + 1
                return value
        raise Invalid("malformed protobuf number")

    def repeated(self, number, kind):
        values = self.fields.get(number, [])
        require(all(isinstance(value, kind) for value in values), f"protobuf field {number} has the wrong type")
        return values

    def get(self, number, kind):
        """Returns a field of the type `int` or `bytes`; an absent one is 0 or empty."""
        values = self.repeated(number, kind)
        require(len(values) <= 1, f"protobuf field {number} occurs twice")
        return values[0] if values else kind()

    def int64(self, number):
        return (self.get(number, int) ^ 1 << 63) - (1 << 63)

    def child(self, number):
        return Message(self.get(number, bytes))

# Notes, checkpoints and key sets.
Key = namedtuple("Key", "name id public")
Note = namedtuple("Note", "lines text signatures")
Checkpoint = namedtuple("Checkpoint", "origin size root note")
KeySet = namedtuple("KeySet", "origin number previous restored recovery keys hash")  # `recovery` lists 0 or 1 key.
Restore = namedtuple("Restore", "time origin size root")
KEY_SET_HEADER = "custos key set v1"

def parse_key(text, key_type):
    parts = text.split("+", 2)
    require(len(parts) == 3, "malformed verifier key")
    name, key_id, typed = parse_name(parts[0]), parse_hex(parts[1], 4), parse_base64(parts[2], 33)
    require(typed[0] == key_type, f"the verifier key does not have the type {key_type:02x}")
    require(sha256(name.encode() + b"\n" + typed).digest()[:4] == key_id, "the verifier key has a wrong key ID")
    return Key(name, key_id, typed[1:])

def parse_note(lines):
    require("" in lines[1:], "a note lacks its text or the empty line")
    end, signatures = lines.index(""), {}
    require(1 <= len(lines) - end - 1 <= 64, "a note must have 1 to 64 signature lines")
    for line in lines[end + 1:]:
        name, encoded = parse_fields(line, "\u2014", 2)
        data = parse_base64(encoded)
        require(len(data) > 4, "a signature line is too short")
        signatures.setdefault((parse_name(name), data[:4]), data[4:])  # Only the first line of a key counts.
    return Note(lines[:end], "\n".join(lines[:end]).encode() + b"\n", signatures)

def split_notes(lines):
    """Yields consecutive notes. The first line of a key set starts the next one."""
    current, size = [], 0
    for line in lines:
        if line == KEY_SET_HEADER and current:
            yield parse_note(current)
            current, size = [], 0
        current.append(line)
        size += len(line.encode()) + 1
        require(size <= MAX_NOTE, "a note has more than 16 KiB")
    yield parse_note(current)

def count_signers(keys, note):
    signatures = ((key.public, note.signatures.get((key.name, key.id), b"")) for key in keys)
    return sum(ed25519_verify(public, note.text, signature) for public, signature in signatures)

def has_quorum(keys, note):
    return count_signers(keys, note) > len(keys) // 2

def cosigned_at(key, note):
    """Returns the time in seconds at which the witness has signed the note, or None."""
    signature = note.signatures.get((key.name, key.id), b"")
    seconds = int.from_bytes(signature[:8], "big")
    message = b"cosignature/v1\ntime %d\n" % seconds + note.text
    return seconds if seconds < 1 << 63 and ed25519_verify(key.public, message, signature[8:]) else None

def parse_checkpoint(note):
    require(len(note.lines) == 3, "the text of a checkpoint must have three lines")
    origin, size, root = note.lines
    return Checkpoint(parse_origin(origin), parse_number(size, 1), parse_base64(root, 32), note)

def parse_key_set(lines):
    require(lines[:1] == [KEY_SET_HEADER] and len(lines) >= 4, "not a key set")
    origin = parse_origin(*parse_fields(lines[1], "origin", 1))
    number = parse_number(*parse_fields(lines[2], "number", 1), least=1)
    rest, previous, restored, recovery = lines[3:], None, None, []
    if number != 1:
        previous = parse_base64(*parse_fields(rest.pop(0), "previous", 1), size=32)
    if rest and rest[0].startswith("restored "):
        time, old, size, root = parse_fields(rest.pop(0), "restored", 4)
        restored = Restore(parse_number(time), parse_origin(old), parse_number(size, 1), parse_base64(root, 32))
    if rest and rest[0].startswith("recovery "):
        recovery = [parse_key(*parse_fields(rest.pop(0), "recovery", 1), LEDGER_KEY)]
    require(1 <= len(rest) <= 9, "a key set must have 1 to 9 keys")
    keys = [parse_key(*parse_fields(line, "key", 1), LEDGER_KEY) for line in rest]
    require(all(a.name.encode() < b.name.encode() for a, b in zip(keys, keys[1:])), "key names do not ascend")
    require(len({key.public for key in keys}) == len(keys), "a key set has the same public key twice")
    return KeySet(origin, number, previous, restored, recovery, keys, sha256("\n".join(lines + [""]).encode()).digest())

def follow_key_sets(trusted, notes, report):
    single, count = len(trusted.keys) == 1, 0
    for count, note in enumerate(notes, 1):
        require(count <= 1024, "more than 1,024 key sets")
        new = parse_key_set(note.lines)
        continues = (new.previous == trusted.hash and new.number == trusted.number + 1
                     and new.origin == trusted.origin and new.restored == trusted.restored)
        restores = new.restored and (not trusted.restored or new.restored.time > trusted.restored.time)
        if (continues and has_quorum(trusted.keys, note)) or (restores and has_quorum(trusted.recovery, note)):
            trusted, single = new, single or len(new.keys) == 1
    require(count, "the list of key sets is missing")
    if single:
        report.warnings.append("A trusted key set had a single key: one machine could have made the checkpoint.")
    if trusted.restored:
        report.warnings.append(f"The ledger was restored at {show_time(trusted.restored.time)}, on the authority of "
                               f"one recovery key. Entries of the old log {trusted.restored.origin} can be missing.")
    return trusted

def accept_checkpoint(note, trusted, report):
    checkpoint = parse_checkpoint(note)
    require(checkpoint.origin == trusted.origin, "the checkpoint is not that of the log in the trusted key set")
    require(has_quorum(trusted.keys, note), f"no quorum of key set {trusted.number} has signed the checkpoint")
    report.trust.append(f"Keys that have signed the checkpoint: {count_signers(trusted.keys, note)} of "
                        f"{len(trusted.keys)} (key set {trusted.number})")
    return checkpoint

# Merkle proofs (RFC 9162 sections 2.1.3.2 and 2.1.4.2).
def parse_path(text):
    data = b"" if text == "-" else parse_base64(text)
    require(len(data) % 32 == 0, "a proof does not consist of whole hashes")
    return [data[i:i + 32] for i in range(0, len(data), 32)]

def climb(index, last, value, path):
    """Climbs from node `index` of 0 to `last`. Returns the root, and that of the tree that ends with the node."""
    smaller = value
    for sibling in path:
        require(last > 0, "the proof is too long")
        if index & 1 or index == last:
            value, smaller = sha256(b"\1" + sibling + value).digest(), sha256(b"\1" + sibling + smaller).digest()
            while not index & 1:
                index, last = index >> 1, last >> 1
        else:
            value = sha256(b"\1" + value + sibling).digest()
        index, last = index >> 1, last >> 1
    require(last == 0, "the proof is too short")
    return value, smaller

def check_consistency(old, new, path):
    require(old.size <= new.size, "the earlier checkpoint is larger than the checkpoint")
    index, last = old.size - 1, new.size - 1
    while index & 1:
        index, last = index >> 1, last >> 1
    path = [old.root] + path if index == 0 or old.size == new.size else path
    require(path == [new.root] if old.size == new.size else
            path and climb(index, last, path[0], path[1:]) == (new.root, old.root), "the proof does not verify")

# Entries.
Entry = namedtuple("Entry", "index action evidence leaf body")  # `body` is None if it is withheld.

def parse_content(line):
    return [parse_hex(field, 32) for field in parse_fields(line, "content", 3)]  # salt, BLAKE3, SHA-256

def check_entry(line, checkpoint):
    encoded, private, path = parse_fields(line, "entry", 3)
    leaf, body = Message(parse_base64(encoded)), None
    index, evidence = leaf.get(2, int), leaf.get(5, bytes)
    require(leaf.get(1, int) == 1, "the leaf does not have version 1")
    require(index < checkpoint.size, "the entry is beyond the checkpoint")
    root, _ = climb(index, checkpoint.size - 1, sha256(b"\0" + leaf.data).digest(), parse_path(path))
    require(root == checkpoint.root, "the inclusion proof does not verify")
    require(len(evidence) in (0, 16), "the evidence ID does not have 16 bytes")
    if private != "-":
        data = parse_base64(private)
        require(len(data) >= 16 and sha256(b"\2" + data).digest() == leaf.get(15, bytes),
                "the private part does not match its commitment")
        body = Message(data[16:])
    return Entry(index, leaf.get(4, int), str(uuid.UUID(bytes=evidence)) if evidence else None, leaf, body)

def parameters(entry, key):
    messages = map(Message, entry.body.repeated(3, bytes) if entry.body else [])
    return [message.get(2, bytes) for message in messages if message.get(1, int) == key]

def texts(entry: Entry, key: int, start: str = "") -> list[str]:
    """Returns what follows `start` in the values of a parameter."""
    decoded = (value.decode(errors="replace") for value in parameters(entry, key))
    return [text[len(start):] for text in decoded if text.startswith(start)]

def check_seal(seal, read_back, content, entries, withheld):
    sealed = seal.leaf.child(7)
    require(sha256(b"\7" + b"".join(content)).digest() == sealed.get(2, bytes),
            "the content line does not match the commitment in the seal")
    return {"evidence_id": seal.evidence, "size": sealed.get(1, int), "blake3": content[1].hex(),
            "sha256": content[2].hex(), "seal_index": seal.index, "entries": entries, "withheld": withheld,
            "durable_shards": sealed.get(7, int), "read_back_chunks": read_back.leaf.get(12, int) if read_back else 0,
            "clip": None}

# Time-stamps (RFC 3161). `openssl` verifies single signatures only, because its own verdict on a time-stamp depends
# on its version, and does not tell an unknown algorithm from a false signature.
BOOLEAN, INTEGER, BITS, OCTETS, OID, UTC_TIME, GENERALIZED_TIME = 0x01, 0x02, 0x03, 0x04, 0x06, 0x17, 0x18
SEQUENCE, SET, EXPLICIT, DIRECTORY_NAME = 0x30, 0x31, 0xA0, 0xA4
PKCS, NIST, MALFORMED = "1.2.840.113549.1", "2.16.840.1.101.3.4", "malformed time-stamp"
OID_SIGNED_DATA, OID_TST_INFO = bytes.fromhex("2a864886f70d010702"), bytes.fromhex("2a864886f70d0109100104")
CONTENT_TYPE, MESSAGE_DIGEST = f"{PKCS}.9.3", f"{PKCS}.9.4"
SIGNING_CERTIFICATES = {f"{PKCS}.9.16.2.47": "sha256", f"{PKCS}.9.16.2.12": "sha1"}  # attributes, and their hash
RSA, MGF1, RSA_PSS, EC = f"{PKCS}.1.1", f"{PKCS}.1.8", f"{PKCS}.1.10", "1.2.840.10045.2.1"
SHA2 = ("sha256", "sha384", "sha512")
HASHES = {f"{NIST}.2.{arc}": name for arc, name in enumerate(SHA2, 1)}
SIGNATURES = {RSA: {f"{PKCS}.1.{arc}": name for arc, name in enumerate(SHA2, 11)},
              EC: {f"1.2.840.10045.4.3.{arc}": name for arc, name in enumerate(SHA2, 2)}}
PURE_SIGNATURES = ("1.3.101.112", f"{NIST}.3.17", f"{NIST}.3.18", f"{NIST}.3.19")  # Ed25519 and ML-DSA
NIST_CURVES = ("1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35")
BRAINPOOL_CURVES = tuple(f"1.3.36.3.3.2.8.1.1.{arc}" for arc in (7, 11, 13))
KNOWN_EXTENSIONS = [f"2.5.29.{arc}" for arc in (14, 15, 17, 19, 30, 37, 31, 32, 33, 54)]
KEY_ID, KEY_USAGE, OTHER_NAMES, BASIC_CONSTRAINTS, NAME_CONSTRAINTS, PURPOSES = KNOWN_EXTENSIONS[:6]
TIME_STAMPING, ANY_PURPOSE, SIGNS_DATA, SIGNS_CERTIFICATES = "1.3.6.1.5.5.7.3.8", "2.5.29.37.0", 0xC0, 0x04

class Der:
    """Consecutive values, which reading removes from `data`. `whole` is the value that contains them."""

    def __init__(self, data: bytes, whole: bytes = b"") -> None:
        self.data, self.whole = data, whole

    def __iter__(self) -> Iterator["Der"]:
        rest = Der(self.data)
        with suppress(Invalid):
            while True:
                yield rest.take()

    def take(self, tag: Optional[int] = None) -> "Der":
        data = self.data
        require(len(data) >= 2 and tag in (None, data[0]) and data[1] != 0x80 and data[1] <= 0x82, MALFORMED)
        start = 2 + max(data[1] - 0x80, 0)
        end = start + int.from_bytes(data[2:start] or data[1:2], "big")
        require(end <= len(data), "truncated time-stamp")
        self.data = data[end:]
        return Der(data[start:end], data[:end])

    def optional(self, tag: int) -> Optional["Der"]:
        return self.take() if self.data[:1] == bytes([tag]) else None

    def skip(self, *tags: int) -> "Der":
        for tag in tags:
            self.take(tag)
        return self

    def number(self) -> int:
        return int.from_bytes(self.take(INTEGER).data, "big")

    def flag(self) -> bool:
        value = self.optional(BOOLEAN)
        return value is not None and value.data != b"\0"

    def oid(self) -> str:
        data = self.take(OID).data
        require(1 <= len(data) <= 64, MALFORMED)
        both, *arcs = (reduce(lambda total, byte: total << 7 | byte & 0x7F, arc, 0)
                       for arc in re.findall(rb"[\x80-\xff]*.", data, re.DOTALL))
        first = min(both // 40, 2)
        return ".".join(map(str, [first, both - 40 * first, *arcs]))

def can_check(condition: object, what: str) -> None:
    if not condition:
        raise Undecided(f"cannot check {what}")

def check_all(*checks: Callable[[], object]) -> None:
    """A check that is not possible never hides one that fails."""
    undecided = None
    for check in checks:
        try:
            check()
        except Undecided as error:
            undecided = undecided or error
    if undecided:
        raise undecided

def hash_named(oid: str, known: dict[str, str] = HASHES) -> str:
    can_check(oid in known, f"the algorithm {oid}")
    return known[oid]

def pss_options(fields: Der) -> dict[str, object]:
    named, mask, salt = (fields.optional(EXPLICIT + number) for number in range(3))
    can_check(named and mask, "the algorithm RSA-PSS with SHA-1")
    mask = mask.take(SEQUENCE)
    can_check(mask.oid() == MGF1, "the algorithm RSA-PSS without MGF1")
    return {"digest": hash_named(named.take(SEQUENCE).oid()), "rsa_padding_mode": "pss",
            "rsa_mgf1_md": hash_named(mask.take(SEQUENCE).oid()), "rsa_pss_saltlen": salt.number() if salt else 20}

@lru_cache(maxsize=256)
def check_signature(key: bytes, algorithm: bytes, message: bytes, signature: bytes, cms_hash: str = "") -> None:
    """In CMS, `algorithm` can name just the type of the key, and `cms_hash` then applies."""
    fields, parameters, options = Der(key).take(), Der(algorithm), {}
    kind, public = fields.take(SEQUENCE), fields.take(BITS).data[1:]
    key_type, name = kind.oid(), parameters.oid()
    if key_type in (RSA, RSA_PSS):
        numbers = Der(public).take(SEQUENCE)
        bits, exponent = numbers.number().bit_length(), numbers.number().bit_length()
        can_check(2048 <= bits <= 8192 and 2 <= exponent <= 33,
                  f"an RSA key of {bits} bits with an exponent of {exponent} bits")
    if key_type in (RSA, RSA_PSS) and name == RSA_PSS:
        options = pss_options(parameters.take(SEQUENCE))
    elif key_type in SIGNATURES:
        is_bare = cms_hash and name == key_type
        options = {"digest": hash_named(cms_hash) if is_bare else hash_named(name, SIGNATURES[key_type])}
    else:
        can_check(name == key_type and name in PURE_SIGNATURES, f"the algorithm {name}")
    if key_type == EC:
        can_check(kind.data[:1] == bytes([OID]), "a curve without a name")
        can_check((curve := kind.oid()) in NIST_CURVES + BRAINPOOL_CURVES, f"the algorithm {curve}")
        can_check(curve in NIST_CURVES or public[:1] == b"\4", "a compressed Brainpool key")
    command = "openssl pkeyutl -verify -pubin -keyform DER -inkey key -in message -sigfile signature".split()
    command += [word for option, value in options.items() for word in ("-pkeyopt", f"{option}:{value}")] or ["-rawin"]
    message = hashlib.new(options["digest"], message).digest() if options else message
    try:
        with tempfile.TemporaryDirectory() as directory:
            for file, data in ("key", key), ("message", message), ("signature", signature):
                Path(directory, file).write_bytes(data)
            run = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, timeout=60)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Undecided(f"cannot check signatures without openssl ({error})") from None
    require(signature and b"Signature Verification Failure" not in run.stdout, "has no valid signature")
    can_check(b"Signature Verified Successfully" in run.stdout, f"the algorithm {name} with this openssl")

class Certificate:
    """An X.509 certificate (RFC 5280)."""

    def __init__(self, whole: bytes) -> None:
        outer = Der(whole).take(SEQUENCE)
        fields = outer.take(SEQUENCE)
        self.whole, self.signed, self.signature = whole, fields.whole, outer.skip(SEQUENCE).take(BITS).data[1:]
        fields.optional(EXPLICIT)
        self.serial = fields.take(INTEGER).data
        self.algorithm, self.issuer, times, self.subject = (fields.take(SEQUENCE).data for _ in range(4))
        self.key, self.validity, self.extensions, self.critical = fields.take(SEQUENCE).whole, [], {}, []
        for time in Der(times):
            century = b"" if time.whole[0] != UTC_TIME else b"19" if time.data >= b"5" else b"20"
            self.validity.append(century + time.data)
        require(len(self.validity) == 2 and all(re.fullmatch(rb"\d{14}Z", it) for it in self.validity), MALFORMED)
        listed = next((it.take(SEQUENCE) for it in fields if it.whole[0] == EXPLICIT + 3), Der(b""))
        while listed.data:
            extension = listed.take(SEQUENCE)
            require((oid := extension.oid()) not in self.extensions, MALFORMED)
            self.critical += [oid] if extension.flag() else []
            self.extensions[oid] = extension.take(OCTETS).data

    def extension(self, oid: str, tag: int = SEQUENCE) -> Der:
        return Der(self.extensions[oid]).take(tag) if oid in self.extensions else Der(b"")

    def purposes(self) -> list[str]:
        return [Der(it.whole).oid() for it in self.extension(PURPOSES)]

    def allows(self, usage: int) -> bool:
        return KEY_USAGE not in self.extensions or any(it & usage for it in self.extension(KEY_USAGE, BITS).data[1:2])

    def has_id(self, signer: Der) -> bool:
        if signer.whole[0] == SEQUENCE:
            return [it.data for it in signer] == [self.issuer, self.serial]
        return KEY_ID in self.extensions and self.extension(KEY_ID, OCTETS).data == signer.data

    def check_time(self, time: bytes) -> None:
        start, end = self.validity
        require(start <= time <= end, "its certificate had expired or was not valid yet at its time")

    def check_critical_extensions(self) -> None:
        for oid in self.critical:
            can_check(oid in KNOWN_EXTENSIONS, f"the critical extension {oid}")

    def check_stamps_time(self) -> None:
        require(TIME_STAMPING in self.purposes() and self.allows(SIGNS_DATA),
                "is signed with a certificate for another purpose")
        can_check(len(self.purposes()) == 1 and PURPOSES in self.critical,
                  "a certificate that is not for time-stamps only, as RFC 3161 requires")

    def check_issues(self, below: list["Certificate"], is_trusted: bool) -> None:
        """`below` starts with the signer of the time-stamp."""
        if BASIC_CONSTRAINTS in self.extensions:
            fields, between = self.extension(BASIC_CONSTRAINTS), sum(it.subject != it.issuer for it in below[1:])
            is_issuer = fields.flag() and (not fields.data or between <= fields.number())
        else:
            is_issuer = is_trusted and self.subject == self.issuer
        has_purpose = is_trusted or not self.purposes() or {TIME_STAMPING, ANY_PURPOSE} & set(self.purposes())
        require(is_issuer and has_purpose and self.allows(SIGNS_CERTIFICATES),
                "has a certificate whose issuer may not issue it")
        for tag in (tag for trees in self.extension(NAME_CONSTRAINTS) for tree in trees for tag in tree.data[:1]):
            kinds = [name.whole[0] for it in below for name in it.extension(OTHER_NAMES)]
            can_check(tag not in (DIRECTORY_NAME, *kinds), "the name constraints of a certificate")

def parse_authorities(pem: bytes) -> list[Certificate]:
    blocks = re.findall(rb"-----BEGIN (?:TRUSTED )?CERTIFICATE-----([^-]*)-----END", pem)
    require(blocks, "has no certificate in PEM")
    return [Certificate(Der(base64.b64decode(block)).take().whole) for block in blocks]

def check_chain(signer: Certificate, enclosed: list[Certificate], roots: list[Certificate], time: bytes) -> None:
    """Succeeds if any chain leads to one of the roots. It tries at most 32 issuers."""
    trusted, attempts = {it.whole for it in roots}, iter(range(32))

    def check_above(below: list[Certificate]) -> None:
        last, best = below[-1], Invalid("is not from a trusted authority")
        if last.whole in trusted:
            return
        issuers = [it for it in roots + enclosed if it.subject == last.issuer and all(it.whole != b.whole for b in below)]
        for issuer, _ in zip(issuers, attempts):
            signature, is_trusted = (issuer.key, last.algorithm, last.signed, last.signature), issuer.whole in trusted
            try:
                with suppress(Undecided):
                    check_signature(*signature)
            except Invalid:
                continue
            try:
                return check_all(lambda: check_signature(*signature), lambda: check_above([*below, issuer]),
                                 lambda: issuer.check_time(time), lambda: issuer.check_issues(below, is_trusted),
                                 lambda: is_trusted or issuer.check_critical_extensions())
            except Invalid as error:
                best = best if isinstance(best, Undecided) else error
        raise best

    check_all(lambda: check_above([signer]), signer.check_critical_extensions)

def parse_time_stamp(data: bytes, digest: bytes) -> SimpleNamespace:
    """Checks status and imprint, but not the signature. `seconds` is genTime in whole seconds."""
    response = Der(data).take(SEQUENCE)
    require(response.take(SEQUENCE).take(INTEGER).data in (b"\0", b"\1"), "the time-stamp was not granted")
    token = response.take(SEQUENCE)
    outer_type, signed = token.take(OID).data, token.take(EXPLICIT).take(SEQUENCE)
    content = signed.skip(INTEGER, SET).take(SEQUENCE)
    inner_type, info = content.take(OID).data, content.take(EXPLICIT).take(OCTETS).data
    certificates, _ = signed.optional(EXPLICIT) or [], signed.optional(EXPLICIT + 1)
    signer, fields = signed.take(SET).take(SEQUENCE), Der(info).take(SEQUENCE)
    version, imprint = fields.take(INTEGER).data, fields.skip(OID).take(SEQUENCE)
    require(imprint.take(SEQUENCE).take(OID).data.hex() == "608648016503040201" and imprint.take(OCTETS).data == digest,
            "the imprint is not the SHA-256 of the checkpoint")
    time = fields.skip(INTEGER).take(GENERALIZED_TIME).data
    match = re.fullmatch(rb"(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)([0-5]\d|60).*Z", time, re.DOTALL)
    require(match, "malformed time in the time-stamp")
    *minute, second = map(int, match.groups())
    return SimpleNamespace(seconds=(datetime(*minute, min(second, 59)) - EPOCH) // timedelta(seconds=1),
                           time=time[:14] + b"Z", kind=(outer_type, inner_type, version), info=info, signer=signer,
                           certificates=list(certificates)[:16])

def check_time_stamp_signature(stamp: SimpleNamespace, roots: list[Certificate]) -> None:
    require(stamp.kind == (OID_SIGNED_DATA, OID_TST_INFO, b"\1"), "is not a time-stamp of RFC 3161")
    signer, enclosed, attributes = stamp.signer.skip(INTEGER), [], {}
    signer_id, hash_oid, listed = signer.take(), signer.take(SEQUENCE).oid(), signer.take(EXPLICIT)
    algorithm, signature = signer.take(SEQUENCE).data, signer.take(OCTETS).data
    for attribute in listed:
        attributes.setdefault(attribute.oid(), attribute.take(SET))
    for certificate in stamp.certificates:
        with suppress(Invalid):
            enclosed.append(Certificate(certificate.whole))
    own = next((it for it in enclosed + roots if it.has_id(signer_id)), None)

    def check_content() -> None:
        require(CONTENT_TYPE in attributes and MESSAGE_DIGEST in attributes, MALFORMED)
        kind, digest = attributes[CONTENT_TYPE].take(OID).data, attributes[MESSAGE_DIGEST].take(OCTETS).data
        require(kind == OID_TST_INFO and digest == hashlib.new(hash_named(hash_oid), stamp.info).digest(),
                "was changed after it was signed")

    def check_names_certificate() -> None:
        oid = next((it for it in SIGNING_CERTIFICATES if it in attributes), None)
        can_check(oid, "a time-stamp that does not name its certificate as RFC 3161 requires")
        first = attributes[oid].take(SEQUENCE).take(SEQUENCE).take(SEQUENCE)
        name = hash_named(named.oid()) if (named := first.optional(SEQUENCE)) else SIGNING_CERTIFICATES[oid]
        require(first.take(OCTETS).data == hashlib.new(name, own.whole).digest(), "was signed with another certificate")

    def check_signer() -> None:
        can_check(own, "a time-stamp without the certificate of its signer")
        signed = bytes([SET]) + listed.whole[1:]  # The attributes are signed with the tag of a set.
        check_all(lambda: check_signature(own.key, algorithm, signed, signature, hash_oid), check_names_certificate,
                  lambda: own.check_time(stamp.time), own.check_stamps_time,
                  lambda: check_chain(own, enclosed, roots, stamp.time))

    check_all(check_content, check_signer)

# Descriptions for people. They do not affect the verdict.
CAPTURE_TIMES = {2: "start of capture", 11: "end of capture"}
DESCRIPTOR_TEXTS = {5: "case", 4: "officers", 3: "recorder", 7: "location", 9: "file name", 10: "media type"}

def show_time(milliseconds):
    try:
        return (EPOCH + timedelta(milliseconds=milliseconds)).isoformat(" ", "seconds") + " UTC"
    except OverflowError:
        return f"{milliseconds} ms after 1970"

def show_entry_time(entry: Entry, content_salt: bytes = b"") -> str:
    """Prefers the corrected time, which a seal has in the salt of its content, and other entries in a parameter."""
    public, corrected = entry.leaf.int64(3), -1
    if content_salt.startswith(b"settime:"):
        corrected = int.from_bytes(content_salt[8:16], "big")
    with suppress(Invalid, ValueError):
        for value in parameters(entry, TIME):
            time = datetime.strptime(value[:29].decode(), "corrected %Y-%m-%dT%H:%M:%S")
            corrected = (time - EPOCH) // timedelta(milliseconds=1)
    if 0 <= corrected < public:
        return f"{show_time(corrected)} (corrected from {show_time(public)})"
    return show_time(public)

def show_text(data):
    return repr(data[:256].decode(errors="replace")) + ("..." if len(data) > 256 else "")

def cautions(item, seal, resealed, changes, read_back):
    """Yields what needs attention in a valid item. `changes` has the indexes of later entries by what they change."""
    if item["clip"]:
        yield ("This is a clip, only a part of the recording: from {start_ms} ms to {end_ms} ms. {sealed_bytes} of "
               "its bytes are proven to be sealed content. Its header of {header_bytes} bytes and the times are those "
               "that the gateway has recorded, and not sealed content. The SHA-256 of the content was not checked."
               ).format_map(item["clip"])
    states, keys = parameters(seal, RECORDER_SIGNATURE), parameters(seal, RECORDER_KEY)
    if any(state != b"valid" for state in states):
        yield (f"The signature of the recorder was NOT valid at the upload: {show_text(b', '.join(states))}."
               + (f" Key of the recorder in the register: {show_text(b', '.join(keys))}." if keys else ""))
    for subject, indexes in changes.items():
        yield (f"The {subject} was changed after the seal: {len(indexes)} time(s), last in entry "
               f"{indexes[-1]}. The seal has that of the upload.")
    if resealed:
        yield "Recovered after a restore. Earlier entries are lost; only a gateway vouches for its origin."
    if read_back and not item["read_back_chunks"]:
        yield "A read-back has FAILED: a gateway has reported that the stored shards do not have the sealed content."

def report_item(item, seal, content_salt, report, resealed=False, changes=None, read_back=None):
    """Adds an item to the report. Its cautions stand next to it, and again among the warnings."""
    sentences = list(cautions(item, seal, resealed, changes or {}, read_back))
    report.items.append(item)
    report.details += ["", f"Evidence {seal.evidence}", *(f"  ATTENTION: {sentence}" for sentence in sentences)]
    report.details += describe(item, seal, content_salt)
    report.warnings += [f"Evidence {seal.evidence}: {sentence}" for sentence in sentences]

def describe(item, seal, content_salt):
    yield from (f"  {name}: {item[name]}" for name in ("size", "blake3", "sha256"))
    try:
        yield f"  sealed: entry {seal.index}, at {show_entry_time(seal, content_salt)} by the clock of the ledger"
        yield f"  retention at sealing: until {show_time(seal.leaf.child(7).int64(5))}"
        if seal.body:
            yield f"  sealed by: {show_text(seal.body.child(1).get(1, bytes))}"
            yield "  description at the upload (later changes are not applied):"
            claims = seal.body.child(4)
            yield from (f"    claimed {label}: {show_time(1000 * claims.child(number).int64(1))}"
                        for number, label in CAPTURE_TIMES.items() if number in claims.fields)
            yield from (f"    claimed {label}: {show_text(b', '.join(claims.repeated(number, bytes)))}"
                        for number, label in DESCRIPTOR_TEXTS.items() if number in claims.fields)
    except Invalid as error:
        yield f"  further details cannot be decoded: {error}"

def show_span(span: dict[str, Any]) -> str:
    times = span["start_ms"], span["end_ms"]
    shown = ("the end" if ms is None else f"{ms // 60000}:{ms // 1000 % 60:02}.{ms % 1000:03}" for ms in times)
    return "all of it" if times == (0, None) else " to ".join(shown)

def describe_redacted_copy(copy: dict[str, Any]) -> Iterator[str]:
    yield from ("", f"Redacted copy {copy['id']} ({copy['redaction']})")
    yield from (f"  {name}: {copy[name]}" for name in ("path", "size", "sha256"))
    yield from (f"  {name.replace('_', ' ')} of the original: {value}" for name, value in copy["original"].items())
    yield f"  copied part of the original: {show_span(copy)}"
    yield f"  redacted by: {', '.join(map(repr, copy['editors']))}"
    yield from (f"  {name.replace('_', ' ')}: {copy[name]!r}"
                for name in ("released_by", "recipient", "label", "software", "settings") if copy[name])
    yield "  withheld (what; time in the copy; why):" if copy["withheld"] else "  Nothing in it is masked or muted."
    for mask in copy["withheld"]:
        what, why = (MASK_TITLES.get(mask[key], mask[key]) for key in ("kind", "reason"))
        yield f"    {what}; {show_span(mask)}; {why}"

# Packages and receipts.
BAGIT = b"BagIt-Version: 1.0\nTag-File-Character-Encoding: UTF-8\n"
FOR_PEOPLE = ("bag-info.txt", "README.txt", "cover.html", "certification.html")
MANIFEST, TAG_MANIFEST = "manifest-sha256.txt", "tagmanifest-sha256.txt"
FIXED_FILES = ("bagit.txt", MANIFEST, TAG_MANIFEST, "data/checkpoint.txt", "data/key-sets.txt") + FOR_PEOPLE
ITEM_FILE = re.compile(r"data/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/"
                       r"(?:(content|clip)\.[a-z0-9]{1,8}|clip-layout\.txt|clip-proof\.bin|history\.txt|"
                       r"notes/(?:0|[1-9][0-9]{0,18})\.txt)")
RELEASE, MASKS = "data/release.txt", "data/masks.json"
REDACTED_FILE = re.compile(r"data/(?:release\.txt|masks\.json|(redacted-copy)\.[a-z0-9]{1,8})")
EARLIER_FILE = re.compile(r"data/earlier/([1-9][0-9]{0,18})\.(?:checkpoint|consistency|tsr)")
ADDED_FILE = re.compile(r"\.DS_Store|__MACOSX|Thumbs\.db|desktop\.ini|\.directory|\._.*", re.IGNORECASE)
COMPRESSED = (b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!", b"\xfd7zX", b"\x28\xb5\x2f\xfd")

class Bag:
    """The files of a package. `open` checks a file against its manifest and removes it from `unread`."""

    def __init__(self, root):
        self.root, self.unread, self.digests = root, set(), {}
        if not os.path.lexists(os.path.join(root, "bagit.txt")):
            with within(root):
                inner = next((it.parent for depth in (1, 2, 3) for it in Path(root).glob("*/" * depth + "bagit.txt")), None)
                raise Invalid(f"is not a package, but contains one; verify {inner}" if inner else
                              "has no file bagit.txt, so it is not a package")
        pending, count = [("", "")], 0
        while pending:
            prefix = "".join(pending.pop())
            with within(prefix or root), os.scandir(os.path.join(root, prefix)) as children:
                for child in children:
                    count, name = count + 1, prefix + child.name
                    require(count <= 20000, "the package has more than 20,000 files and directories")
                    require(not ADDED_FILE.fullmatch(child.name), f"{name} was added by the computer that opened or copied "
                            "the package; delete it and other such files, which can be hidden, and verify again")
                    if child.is_dir(follow_symlinks=False):
                        pending.append((prefix, child.name + "/"))
                        continue
                    require(child.is_file(follow_symlinks=False), f"{name} is not a regular file")
                    require(name in FIXED_FILES or any(it.fullmatch(name) for it in (ITEM_FILE, EARLIER_FILE, REDACTED_FILE)),
                            f"{name} does not belong in a package")
                    self.unread.add(name)
        payload = {name for name in self.unread if name.startswith("data/")}
        for manifest, names in (TAG_MANIFEST, self.unread - payload - {TAG_MANIFEST}), (MANIFEST, payload):
            with self.open(manifest, 4 * MIB) as file:
                for name, line in zip_longest(sorted(names), file.lines(), fillvalue=""):
                    digest, _, listed = line.partition("  ")
                    require(name and listed == name, f"it lists '{listed[:200]}' where the package has '{name}'")
                    self.digests[name] = parse_hex(digest, 32)

    @contextmanager
    def open(self, name, limit=None):
        require(name in self.unread, f"{name}: the file is missing")
        self.unread.remove(name)
        with within(name), open_file(os.path.join(self.root, name), limit) as file:
            yield file
            require(name == TAG_MANIFEST or file.digest() == self.digests[name], "the file differs from its manifest")

def check_clip(bag, name, item, copy):
    """Checks the clip in the file `name` against the seal and the entry of its copy. Returns its description."""
    with bag.open(f"data/{item['evidence_id']}/clip-layout.txt", 64 * KIB) as file:
        lines = list(file.lines())
        require(parameters(copy, CLIP_LAYOUT)[:1] == [file.digest().hex().encode()],
                "the last entry of the history has no private part that records this layout")
        require(4 <= len(lines) <= 259 and lines[0] == "custos clip v1", "not a layout with 1 to 256 ranges")
        start, end = map(parse_number, parse_fields(lines[1], "time", 2))
        require(start < end, "the clip does not end after its start")
        length, digest = parse_fields(lines[2], "header", 2)
        length, digest = parse_number(length), parse_hex(digest, 32)
        ranges = [tuple(map(parse_number, parse_fields(line, "range", 2))) for line in lines[3:]]
        require(all(a < b <= limit for (a, b), (limit, _) in zip(ranges, ranges[1:] + [(item["size"], None)])),
                "a range is empty, out of order, or beyond the sealed size")
    with bag.open(name) as clip:
        require(clip.size == length + sum(b - a for a, b in ranges), "the clip does not have the size in its layout")
        for at in range(0, length, MIB):
            clip.take(min(MIB, length - at))
        require(clip.hash.digest() == digest, "the header is not the one in the layout")
        with bag.open(f"data/{item['evidence_id']}/clip-proof.bin", 2 * MIB) as proof:
            root = blake3_tree(0, item["size"], ranges, clip.take, proof.take, root=True)
            require(not proof.read(1), "the file is too long")
        require(root.hex() == item["blake3"], "the clip and its proof do not lead to the sealed BLAKE3")
    return {"start_ms": start, "end_ms": end, "header_bytes": length, "sealed_bytes": clip.size - length}

def stated_place(seal: Entry) -> dict[str, Any]:
    """Returns where the uploader has put the evidence. Of a volume, UNIT/ROUTINE/PERIOD, that is only the routine."""
    stated = seal.body.child(4) if seal.body else Message(b"")
    return {"case": stated.get(5, bytes).decode(errors="replace"), "stage": STAGES.get(stated.get(6, int), "?"),
            "volume": ROUTINES.get(stated.get(25, int), "?"), "unknown": False}

def changed_by(entry: Entry, place: dict[str, Any]) -> str:
    """Names what an entry after the seal changes, and updates `place`. Only its private part can show that it is nothing."""
    def value(key: int) -> str:
        return "".join(texts(entry, key)[:1])

    if entry.action == UPDATED:
        return "" if value(COMMAND) in NO_CORRECTIONS else "description"
    if entry.action == CLASSIFIED:
        return "" if value(REQUESTED_CLASSIFICATION) and not value(CLASSIFICATION) else "classification"
    old, routine = dict(place), "".join(value(VOLUME).split("/")[-2:-1])
    place.update(case=value(CASE), stage=value(STAGE) or old["stage"], volume=value(VOLUME),
                 unknown=old["unknown"] or not entry.body)
    if place["unknown"] or old["case"] not in ("", place["case"]):
        return "case"
    return "" if old["stage"] in ("", place["stage"]) and old["volume"] in ("", routine) else "stage or volume"

def check_item(bag, evidence, content_names, checkpoint, report):
    seal, last, count, withheld, notes, indexes = None, None, 0, 0, {}, sha256(b"\x08")
    resealed, changes, read_back, is_listed, place = False, {}, None, False, {}
    with bag.open(f"data/{evidence}/history.txt") as file:
        lines = file.lines()
        require(next(lines, "") == "custos history v1", "not a history")
        content = parse_content(next(lines, ""))
        for count, line in enumerate(lines, 1):
            with within(f"line {count + 2}"):
                require(count <= 100001, "more than 100,001 entries")
                entry = check_entry(line, checkpoint)
                if last:
                    require(entry.index > last.index, "the indexes do not ascend")
                    indexes.update(last.index.to_bytes(8, "big"))
                previous, last, withheld = last, entry, withheld + (entry.body is None)
                if entry.action == INVENTORY:
                    require(entry.body, "the private part of the inventory of the case was removed")
                    require((report.inventory or entry).index == entry.index, "this is another package's inventory")
                    report.inventory, is_listed = entry, True
                action = entry.action if entry.evidence == evidence else None
                if seal and action in (ASSIGNED, UPDATED, CLASSIFIED):
                    if subject := changed_by(entry, place):
                        changes.setdefault(subject, []).append(entry.index)
                if action == SEALED:
                    require(seal is None, "the evidence is sealed twice")
                    seal, place = entry, stated_place(entry)
                    resealed = previous and previous[:3] == (seal.index - 1, CLUSTER_CHANGED, evidence)
                read_back = entry if action == READ_BACK else read_back
                if action == NOTED and entry.body:
                    name, digest = f"data/{evidence}/notes/{entry.index}.txt", entry.body.get(5, bytes)
                    require(name in bag.unread and len(digest) == 32, f"{name} or its SHA-256 is missing")
                    notes[name] = digest
        require(seal and seal.body, "the seal or its private part is missing")
        require(last.action in (COPIED, TAKEN_OUT) and last.evidence == evidence and 11 in last.leaf.fields,
                "the last entry does not record a copy of this evidence with its history")
        history = last.leaf.child(11)
        require(history.get(1, int) == count - 1 and history.get(2, bytes) == indexes.digest(),
                "the entries are not those that the last entry lists")
        item, copied_at = check_seal(seal, read_back, content, count, withheld), show_entry_time(last)
    if is_listed:
        report.copies[evidence] = last.index, copied_at
    for name, digest in notes.items():
        with bag.open(name) as file:
            require(file.digest() == digest, "the note is not the one that its entry has added")
    require(len(content_names) == 1, f"data/{evidence}: there must be exactly one content file or one clip")
    if "/clip." in content_names[0]:
        item["clip"] = check_clip(bag, content_names[0], item, last)
    else:
        with bag.open(content_names[0]) as file:
            require(file.size == item["size"], "the content does not have the sealed size")
            require(blake3_digest(file) == content[1], "the content does not have the sealed BLAKE3")
            require(file.digest() == content[2], "the content does not have the sealed SHA-256")
    with within(f"data/{evidence}/history.txt"):
        report_item(item, seal, content[0], report, resealed, changes, read_back)
    report.details += [f"  copied: entry {last.index}, at {copied_at}",
                       f"  read back by another gateway: {item['read_back_chunks']} chunk(s)",
                       f"  history: {count} entries, {withheld} private parts withheld, {len(notes)} notes (not shown)"]

def check_inventory(entry: Entry, report: SimpleNamespace) -> None:
    """Checks that the package has each item that the inventory of its case lists."""
    values = partial(texts, entry)
    kind, _, case = entry.body.get(2, bytes).decode(errors="replace").partition("/")
    require(kind == "case", "it names no case")
    included, (last, time) = values(EVIDENCE), max(report.copies.values())
    for evidence in included:
        require(evidence in report.copies, escape(f"it lists evidence {evidence}, which was removed or replaced"))
    report.case = {"id": case, "index": entry.index, "last_index": last, "included": included}
    lines = ["", f"Case {case!r}", f"  in this package: {len(included)}"]
    for reason, caution in ABSENT.items():
        count, named = parse_number([*values(EXCLUDED_COUNT, f"{reason} "), ""][0]), values(MISSING, f"{reason} ")
        report.case[reason] = {"count": count, "named": named}
        lines += [f"  {reason}: {count}", *(f"    {evidence}" for evidence in named)]
        report.warnings += [f"{caution}: {count}."] if count else []
    report.details[:0] = lines
    report.proven.append(f"The numbers of the case cover all evidence that it had up to entry {last}, at {time}. "
                         "No item was removed from the package.")

def check_items(bag: Bag, checkpoint: Checkpoint, report: SimpleNamespace) -> None:
    contents: dict[str, list[str]] = {}
    for match in filter(None, map(ITEM_FILE.fullmatch, bag.unread)):
        contents.setdefault(match[1], []).extend([match[0]] if match[2] else [])
    require(1 <= len(contents) <= 1000, "data: a package must have 1 to 1,000 evidence items")
    report.proven += ["Each content file has the sealed bytes, and each clip has a part of them after its header.",
                      "Each history is unchanged and whole up to its copy."]
    for evidence in sorted(contents):
        check_item(bag, evidence, contents[evidence], checkpoint, report)
    if report.inventory:
        with within(f"entry {report.inventory.index}, the inventory of the case"):
            check_inventory(report.inventory, report)
    report.unproven += ["Anything after the copy entry that ends each history.",
                        "That all that was recorded was uploaded and filed under this case." if report.case else
                        "That the package has all evidence of a case. Whole items can have been removed."]

def parse_masks(data: bytes) -> dict[str, Any]:
    """Returns the copied part of the original, the label, and the masks with their times in the copy."""
    fault = "not a list of masks"

    def span(it: Any) -> tuple[int, Optional[int]]:
        require(isinstance(it, dict), fault)
        start, end = it.get("start_ms"), it.get("end_ms")
        require(all(type(ms) is int and 0 <= ms < 1 << 53 for ms in (start, 0 if end is None else end)), fault)
        return start, end

    plan, withheld = json.loads(data.decode()), []
    (first, last), masks, label = span(plan), plan.get("masks"), plan.get("label")
    require(isinstance(masks, list) and len(masks) <= 2000 and (label is None or isinstance(label, str)), fault)
    for mask in masks:
        start, end = span(mask)
        require(isinstance(mask.get("kind"), str) and isinstance(mask.get("reason"), str), fault)
        end = None if end is None or (last is not None and end >= last) else max(end - first, 0)
        withheld.append({"kind": mask["kind"], "reason": mask["reason"], "start_ms": max(start - first, 0), "end_ms": end})
    return {"start_ms": first, "end_ms": last, "label": label, "withheld": withheld}

def check_redacted_copy(bag: Bag, checkpoint: Checkpoint, report: SimpleNamespace) -> None:
    """Checks that the log has released this copy with these masks, for the sealed original."""
    def single(key: int, start: str = "") -> str:
        found = texts(release, key, start)
        require(len(found) == 1, f"the release does not have exactly one parameter {key} {start}")
        return found[0]

    paths = (match[0] for match in map(REDACTED_FILE.fullmatch, bag.unread) if match and match[1])
    path = min(paths, default="data/redacted-copy.*")
    with bag.open(RELEASE, 3 * MAX_LINE) as file:
        lines = list(file.lines())
        require(len(lines) == 4 and lines[0] == "custos release v1", "does not have exactly a seal and a release")
        content, (seal, release) = parse_content(lines[1]), (check_entry(line, checkpoint) for line in lines[2:])
        require(seal.action == SEALED and seal.evidence, "the first entry does not seal evidence")
        original = check_seal(seal, None, content, 1, 1)
        require(release.body, "the private part of the release is withheld")
        require(release.action == RELATED and texts(release, COMMAND)[:1] == ["release_redaction"],
                "the second entry is not the release of a redacted copy")
        require(release.evidence == seal.evidence and release.index > seal.index
                and single(SOURCE, "blake3:") == original["blake3"], "it releases a copy of another original")
        require(texts(release, PERSON), "the release names no editor")
        name, role = (release.body.child(1).get(number, bytes).decode(errors="replace") for number in (1, 2))
        masks_hash, copy = single(TAG, "masks:"), {
            "id": single(EVIDENCE), "path": path, "size": parse_number(single(BYTES)),
            "blake3": single(TAG, "blake3:"), "sha256": single(TAG, "sha256:"),
            "original": {key: original[key] for key in ("evidence_id", "size", "blake3", "sha256", "seal_index")},
            "redaction": single(TITLE), "release_index": release.index, "released_by": f"{name} ({role})",
            "editors": texts(release, PERSON), "recipient": next(iter(texts(release, RECIPIENT)), None),
            "software": single(NAME), "settings": next(iter(texts(release, PROFILE)), None)}
    with bag.open(path) as file:
        require(file.size == copy["size"] and blake3_digest(file).hex() == copy["blake3"]
                and file.digest().hex() == copy["sha256"], "is not the copy that was released")
    with bag.open(MASKS, 4 * MIB) as file:
        data = file.read(file.size)
        require(file.digest().hex() == masks_hash, "has other masks or reasons than were released")
        report.redacted_copy = copy | parse_masks(data)
    report.details += describe_redacted_copy(report.redacted_copy)
    report.warnings.append("This is a REDACTED COPY, not the original.")
    report.proven += [f"The file and its masks were released in entry {release.index}, at {show_entry_time(release)}.",
                      "That entry names these people, this software, and the original that was sealed in entry "
                      f"{seal.index}, at {show_entry_time(seal, content[0])}."]
    report.unproven += ["That the copy differs from the original only inside the masks. Whoever has the original can "
                        "check that with `custos redaction compare`.", "That the reasons justify the masks.",
                        "The description and the history of the original, or what happened after the release."]

def check_earlier(bag, checkpoint, witnesses, authorities, report):
    """Checks the earlier checkpoints, and that the witnesses and time-stamps cover all items."""
    sizes = sorted({int(match[1]) for match in map(EARLIER_FILE.fullmatch, bag.unread) if match})
    require(len(sizes) <= 2000, "data/earlier: more than 2,000 earlier checkpoints")
    cosigned, stamped = {key: [] for key in witnesses}, []  # Each list has pairs of seconds and size.
    for size in sizes:
        with bag.open(f"data/earlier/{size}.checkpoint", MAX_NOTE) as file:
            old, digest = parse_checkpoint(parse_note(list(file.lines()))), file.digest()
            require(old.size == size, "the size is not the one in the file name")
        with bag.open(f"data/earlier/{size}.consistency", MAX_NOTE) as file:
            check_consistency(old, checkpoint, parse_path(parse_line(file.read(file.size))))
        for key, times in cosigned.items() if old.origin == checkpoint.origin else ():
            times += [(seconds, size) for seconds in [cosigned_at(key, old.note)] if seconds is not None]
        if f"data/earlier/{size}.tsr" in bag.unread:
            with bag.open(f"data/earlier/{size}.tsr", 32 * KIB) as file:
                stamp = parse_time_stamp(file.read(file.size), digest)
                stamped.append((stamp.seconds, size))
                if authorities is not None:
                    try:
                        check_time_stamp_signature(stamp, authorities)
                    except Undecided as error:
                        report.undecided.append(f"data/earlier/{size}.tsr: {error}")
    sources = [(f"the witness {key.name}", times) for key, times in cosigned.items()]
    events = [(item["evidence_id"], "sealed", item["seal_index"]) for item in report.items]
    if copy := report.redacted_copy:
        events = [("the redacted copy", "released", copy["release_index"]),
                  ("its original", "sealed", copy["original"]["seal_index"])]
    for source, times in sources + ([] if authorities is None else [("a time-stamp authority", stamped)]):
        for evidence, event, index in events:
            covering = [seconds for seconds, size in times if size > index]
            require(covering, escape(f"data/earlier: no checkpoint that {source} has signed covers {evidence}"))
            report.proven.append(f"By {show_time(1000 * min(covering))}, {evidence} was {event}, according to {source}.")
    if stamped and authorities is None:
        report.unproven.append(f"The times in {len(stamped)} time-stamp(s): without --tsa-ca they are unchecked.")

def check_package(path, trusted, witnesses, authorities, report):
    bag = Bag(path)
    for name in ("bagit.txt", *FOR_PEOPLE):
        with bag.open(name) as file:
            require(name in FOR_PEOPLE or file.read(KIB) == BAGIT, "not the declaration of a BagIt 1.0 bag")
    with bag.open("data/key-sets.txt", 4 * MIB) as file:
        trusted = follow_key_sets(trusted, split_notes(file.lines()), report)
    with bag.open("data/checkpoint.txt", MAX_NOTE) as file:
        checkpoint = accept_checkpoint(parse_note(list(file.lines())), trusted, report)
    (check_redacted_copy if RELEASE in bag.unread else check_items)(bag, checkpoint, report)
    check_earlier(bag, checkpoint, witnesses, authorities, report)
    require(not bag.unread, f"{min(bag.unread, default='')}: it " + ("does not belong to a redacted copy"
            if report.redacted_copy else "belongs to no clip and no entry with a private part"))
    report.unproven += [f"The cover sheet and the like ({', '.join(FOR_PEOPLE)}), and file extensions."]
    return checkpoint

def check_receipt(path, trusted, witnesses, authorities, report):
    with within(path), open_file(path) as file:
        head = file.read(KIB)
        require(not head.startswith(COMPRESSED), "is a compressed archive; extract it first and verify the folder")
        require(head.startswith(b"custos receipt v1\n") or not (path.endswith(".tar") or head[257:262] == b"ustar"),
                "this is an archive. Extract it first and verify the folder, or use `custos verify`")
    with within(path), open_file(path, 4 * MIB) as file:
        lines = map(parse_line, as_written(file.read(file.size)).splitlines(keepends=True))
        require(next(lines, "") == "custos receipt v1", "not a receipt")
        content, first, second = parse_content(next(lines, "")), next(lines, ""), next(lines, "")
        has_second = second.startswith("entry ")  # A checkpoint cannot start so, because an origin has no space.
        notes = split_notes(lines if has_second else chain([second], lines))
        checkpoint = accept_checkpoint(next(notes), follow_key_sets(trusted, notes, report), report)
        seal, back = check_entry(first, checkpoint), has_second and check_entry(second, checkpoint)
        require(seal.action == SEALED and seal.evidence, "the entry is not the seal of evidence")
        require(not back or (back.action == READ_BACK and back.evidence == seal.evidence and back.index > seal.index),
                "the second entry is not a read-back of this evidence after its seal")
        bodies = [entry.body for entry in (seal, back) if entry]
        item, needed = check_seal(seal, back, content, len(bodies), bodies.count(None)), seal.leaf.child(7).get(8, int)
        report_item(item, seal, content[0], report)
        require(not witnesses and authorities is None, "a receipt has no earlier checkpoints for --witness or --tsa-ca")
    report.proven.append("Content with the size and the two hashes above was sealed under this evidence ID.")
    if item["size"]:
        shards, chunks = item["durable_shards"], item["read_back_chunks"]
        (report.proven if shards else report.unproven).append(
            f"Storage nodes have signed for at least {shards} shard(s) of each chunk; {needed} are needed to read it."
            if shards else "That anything was stored: the seal has no durable shards.")
        (report.proven if chunks else report.unproven).append(
            f"Another gateway has read {chunks} chunk(s) back, and found the sealed bytes." if chunks else
            "That the shards have this content: only the gateway that received it has confirmed that.")
    report.unproven += ["That a file is this content: compare both hashes yourself.", "Anything after these entries."]
    return checkpoint

def examine(path, keys_text, witnesses, tsa_ca):
    report = SimpleNamespace(trust=[], items=[], details=[], proven=[], unproven=[], warnings=[], undecided=[],
                             inventory=None, copies={}, case=None, redacted_copy=None)
    authorities = None
    with within("key file"):
        data = as_written(keys_text.encode() if isinstance(keys_text, str) else keys_text)
        trusted = parse_key_set([parse_line(line) for line in data.splitlines(keepends=True)])
    report.trust.append(f"SHA-256 of the key file: {sha256(data).hexdigest()}")
    with within("witness key"):
        witnesses = [parse_key(parse_line(key.encode() + b"\n"), WITNESS_KEY) for key in witnesses]
    if tsa_ca is not None:
        with within(tsa_ca), open_file(tsa_ca, 4 * MIB) as file:
            authorities = parse_authorities(as_written(file.read(file.size)))
    path = path and str(Path(path))  # Removes a final slash, which would make the system follow a symbolic link.
    check = check_package if os.path.isdir(path) and not os.path.islink(path) else check_receipt
    report.proven.append("A quorum of the trusted ledger keys has signed a log that contains these entries.")
    checkpoint = check(path, trusted, witnesses, authorities, report)
    if report.undecided:
        raise Undecided(report.undecided[0])
    if withheld := sum(item["withheld"] for item in report.items):
        report.unproven.append(f"What {withheld} withheld private part(s) say. They can include the texts of notes and "
                               "corrections. Any holder of this copy can have removed them.")
    if not witnesses:
        report.unproven.append("That the ledger has shown the same log to everybody: no witness was checked.")
    report.unproven += ["That the content shows the truth, or what happened to it before it was sealed.",
                        "That the claims of the uploader are true, or that the clock of the ledger was right.",
                        "That the keys were still in use and secret when they signed. Use a recent key file."]
    return {"origin": checkpoint.origin, "size": checkpoint.size, "items": report.items, "case": report.case,
            "redacted_copy": report.redacted_copy}, report

def verify(path, keys_text, witnesses=(), tsa_ca=None):
    """Returns what --json prints, or raises Invalid. `keys_text` is the text of the key file, `tsa_ca` a path."""
    return examine(path, keys_text, witnesses, tsa_ca)[0]

def main():
    parser = argparse.ArgumentParser(description="Verifies a Custos evidence package or receipt.")
    parser.add_argument("path", metavar="PATH", help="package directory or receipt file")
    parser.add_argument("--keys", metavar="KEYFILE", required=True, help="trusted key set of the ledger")
    parser.add_argument("--witness", metavar="VERIFIER-KEY", action="append", default=[], help="require this witness")
    parser.add_argument("--tsa-ca", metavar="PEMFILE", help="require time-stamps that lead to these certificates")
    parser.add_argument("--json", action="store_true", help="print JSON; all other text goes to standard error")
    parser.error = lambda message: parser.exit(2, f"{parser.format_usage()}{escape(message)}\n")
    options = parser.parse_args()
    try:
        with within(options.keys), open_file(options.keys, MAX_NOTE) as file:
            keys_text = file.read(file.size)
        result, report = examine(options.path, keys_text, options.witness, options.tsa_ca)
        kind = " as a redacted copy" if report.redacted_copy else ""
        lines = [f"VERIFIED{kind}: log {result['origin']}, checkpoint of {result['size']} entries", *report.trust]
        lines += report.details
        for title, sentences in ("Proven", report.proven), ("NOT proven", report.unproven):
            lines += ["", f"{title}:", *(f"  - {sentence}" for sentence in sentences)]
        sys.stdout.reconfigure(errors="backslashreplace")
        try:
            for line in [json.dumps(result)] if options.json else lines:
                print(escape(line), flush=True)
            for line in (report.trust if options.json else []) + [f"WARNING: {warning}" for warning in report.warnings]:
                print(escape(line), file=sys.stderr if options.json else sys.stdout, flush=True)
        except BrokenPipeError:  # The reader, such as `head`, wants no more lines.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except Undecided as error:
        print(escape(f"UNDECIDED: {error}. This is no sign of forgery, but the time is not proven. Everything else "
                     "verifies; run without --tsa-ca to see it."), file=sys.stderr)
        return 3
    except (Exception, KeyboardInterrupt) as error:
        print(escape(f"NOT VERIFIED: {error if isinstance(error, Invalid) else repr(error)}"), file=sys.stderr)
        return 1

if __name__ == "__main__":
    sys.exit(main())
