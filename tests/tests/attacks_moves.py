"""Attacks on slot moves. Repair is paused, so the receiving node has copied nothing."""

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from attacks_evidence import *

evidence = sealed_evidence()[0]
group_id = query(shard_policy=evidence.bytes).shard_policy.placement_group
current = lambda: cluster_map(to("ledger", "gateway"))
group = lambda: current().placement_groups[group_id]


def repair(who, actor="custos", **fields):
    return code(to("ledger", who), LEDGER + "Submit", submission((actor, "system"), repair=fields))


def node_of(disk_id):
    found = current()
    node_id = next(disk.node_id for disk in found.disks if disk.disk_id == disk_id)
    return next(node.name for node in found.nodes if node.node_id == node_id)


def copied(move, key):
    statement = b"copied\n" + move["to"] + struct.pack(">QQQ", move["placement_group"], move["slot"], move["epoch"])
    root = hashlib.sha256(b"\0" + statement).digest()
    return dict(id=move, signature=dict(root=root, signature=key.sign(b"custos storage node v1\n" + root), size=1))


def own_key(name):
    """Root on a storage node registers a key for it."""
    node, key = next(it for it in current().nodes if it.name == name), Ed25519PrivateKey.generate()
    fields = {it: getattr(node, it) for it in ("node_id", "name", "endpoint", "labels", "run")}
    request = submission((name, "system"), register_node=dict(fields, signing_key=key.public_key().public_bytes_raw()))
    for who in "gateway", "ledger":
        check(code(to("ledger", who), LEDGER + "Submit", request), "PERMISSION_DENIED")
    check(code(to("ledger", name), LEDGER + "Submit", request), "OK")
    return key


def planned(slot, disk):
    return {"moves": [{"placement_group": group_id, "slot": slot, "from": group().slots[slot], "to": disk, "reason": "MOVE_REASON_REBALANCE"}]}


def begin():
    """Begins to move slot 0. Returns the move and the receiving node."""
    slots = group().slots
    free = next(disk.disk_id for disk in current().disks if disk.disk_id not in slots)
    check(repair("gateway", begin_moves=planned(0, free)), "OK")
    return dict(placement_group=group_id, slot=0, to=free, epoch=group().moves[0].epoch), node_of(free)


def expect_old_copy_kept(old, receiver):
    response = call(to("g0", "developer"), "/custos.v1.CustodyLogService/GetCheckpoint", b"", custody.GetCheckpointResponse)
    index = response.checkpoint.size - 1
    found = [(disk, shard) for disk, shard in stored(evidence) if disk.target.disk_id == old]
    assert len(found) == 3, "two chunks and the manifest"
    for disk, shard in found:
        check(disk.remove(receiver, shard.key, shards.REMOVAL_MOVED, index), "PERMISSION_DENIED")
        check(disk.remove("gateway", shard.key, shards.REMOVAL_MOVED, index), "FAILED_PRECONDITION", "not authorized")
        disk.read("gateway", shard.key)
    expect_logged(evidence, "ShardService/Remove", f"custos://storage/{receiver}")


def false_copy():
    """A node claims to have copied what it has not, and others claim it in its name."""
    slots = list(group().slots)
    move, receiver = begin()
    check(repair("gateway", finish_moves=dict(moves=[move])), "FAILED_PRECONDITION", "is not copied")
    check(repair("gateway", begin_moves=planned(1, move["to"])), "FAILED_PRECONDITION", "has a slot")
    check(repair(receiver, report_copied=copied(move, Ed25519PrivateKey.generate())), "PERMISSION_DENIED", "signature")
    report = copied(move, own_key(receiver))
    for who in ("gateway", "ledger", node_of(slots[0])):
        check(repair(who, receiver, report_copied=report), "PERMISSION_DENIED")
    check(repair(receiver, report_copied=report), "OK")
    for name in command.Envelope().repair.DESCRIPTOR.fields_by_name:
        envelope = command.Envelope()
        check(repair(receiver, **{name: sample(getattr(envelope.repair, name))}), "PERMISSION_DENIED")
    check(repair(receiver, finish_moves=dict(moves=[move])), "PERMISSION_DENIED")
    deadline = time.monotonic() + 60
    while group().moves:
        assert time.monotonic() < deadline, "the move was not cancelled"
        time.sleep(0.2)
    assert list(group().slots) == slots, "the node has got the slot"


def early_deletion():
    """The receiver asks for the deletion of the old copy: during the move, and after a gateway has finished it unchecked."""
    old = group().slots[0]
    while group().slots[0] == old:  # The honest gateways can cancel the move first.
        move, receiver = begin()
        expect_old_copy_kept(old, receiver)
        check(repair(receiver, report_copied=copied(move, own_key(receiver))), "OK")
        check(repair("gateway", finish_moves=dict(moves=[move])), "OK")
    expect_old_copy_kept(old, receiver)
