"""Recomputes a sample from the public leaves of the custody log (docs/guides/supervision.md).

    custos log show --json | python3 recompute_sample.py S1
"""
import hashlib, json, sys

def varint(data, at):
    end = next(i for i in range(at, len(data)) if data[i] < 0x80) + 1
    return sum((byte & 0x7F) << 7 * i for i, byte in enumerate(data[at:end])), end

def fields(data):  # a protobuf message as {field number: [values]}
    found, at = {}, 0
    while at < len(data):
        key, at = varint(data, at)
        value, at = varint(data, at)
        if key & 7 == 2:
            value, at = data[at:at + value], at + value
        found.setdefault(key >> 3, []).append(value)
    return found

def one(message, number, default=0): return message.get(number, [default])[0]
def inner(message, number): return fields(one(message, number, b""))
def millis(time): return ((one(time, 1) + 2**63) % 2**64 - 2**63) * 1000 + one(time, 2) // 1_000_000
def sha256(data): return hashlib.sha256(data).digest()

def root(hashes):  # RFC 6962
    half = 1 << (len(hashes) - 1).bit_length() >> 1
    return sha256(b"\1" + root(hashes[:half]) + root(hashes[half:])) if half else hashes[0]

log = [bytes.fromhex(json.loads(line)["leaf"]) for line in sys.stdin]
leaves = [fields(leaf) for leaf in log]
name = b"sample/" + sys.argv[1].encode()
at = next(i for i, leaf in enumerate(leaves) if one(leaf, 8) == name and 9 in leaf)
seed, design = root([sha256(b"\0" + leaf) for leaf in log[:at + 1]]), inner(leaves[at], 9)
since, until = (millis(inner(inner(design, 2), end)) for end in (1, 2))
groups = {}
for leaf in leaves[:at]:
    unit = inner(inner(leaf, 7), 6)
    if one(design, 1) in unit.get(1, []) and since <= one(leaf, 3) < until:
        group = {1: None, 2: one(unit, 1), 3: one(unit, 2)}[one(design, 3)]
        lowest = min(sha256(seed + one(leaf, 5) + bytes([n])) for n in range(one(unit, 3)))
        groups.setdefault(group, []).append((lowest, one(leaf, 5)))
drawn = []
for items in groups.values():
    drawn += sorted(items)[:max(one(design, 5), -(-len(items) * one(design, 4) // 100))]
drawn = [evidence for _, evidence in sorted(drawn)]
print("seed", seed.hex(), *(evidence.hex() for evidence in drawn), sep="\n")
sys.exit(None if drawn == leaves[at + 1][10] else "the log lists another sample")
