"""Plays root on member 3 of a ledger of three, and the holders of revoked certificates."""

import glob
import queue
import struct

from attacks import *

stored, admin = proto("store.v1.raft"), proto("v1.cluster_service")
RAFT = "/custos.internal.v1.RaftService/"
ME, VICTIMS = 3, (1, 2)
connections = {}


def connection(to, who):
    if (to, who) not in connections:
        connections[to, who] = channel(cluster["raft"][to - 1], str(who))
    return connections[to, who]


def message(to, sender, **request):
    return raft.RaftRequest(version=1, origin=cluster["origin"], to=to, **{"from": sender}, **request).SerializeToString()


def send(to, sender=ME, who=None, **request):
    """Sends a Raft message. Returns the response, or the text of the error."""
    request = raft_service.CallRequest(body=message(to, sender, **request))
    try:
        body = call(connection(to, who or sender), RAFT + "Call", request, raft_service.CallResponse).body
    except grpc.RpcError as error:
        return error.details()
    response = raft.RaftResponse.FromString(body)
    return str(response.failure) if response.HasField("failure") else response


def accepted(response):
    assert not isinstance(response, str), response
    return response


def rejected(reason, response):
    assert isinstance(response, str) and reason in response, f"not rejected with {reason!r}: {response}"


def next_vote(to, node=ME):
    return dict(term=accepted(send(to, status={})).status.term + 1000, node=node, committed=True)


def forwarded_restore():
    """A restore would retire all members."""
    envelope = sample(command.Envelope())
    sample(envelope.restore_ledger)
    for to in VICTIMS:
        rejected("cannot be forwarded", send(to, submit=envelope.SerializeToString()))


def foreign_votes():
    """A member cannot lead or stand for election in the name of another."""
    for kind in ("append", "vote", "snapshot_offer", "snapshot_install"):
        for node in VICTIMS:
            rejected(f"its vote names node {node}", send(1, **{kind: dict(vote=next_vote(1, node))}))
    accepted(send(1, vote=dict(vote=dict(term=0, node=ME))))


def forged_entries():
    """A member that claims to lead can neither replace committed entries nor commit garbage."""
    for to in VICTIMS:
        vote = next_vote(to)
        at = lambda index: dict(term=vote["term"], node=ME, index=index)
        append = lambda **fields: send(to, append=dict(vote=vote, **fields))
        accepted(append())
        last = accepted(send(to, pre_vote={})).pre_vote.last
        assert accepted(append(previous=last)).append.HasField("success")
        rejected("contradicts", append(previous=at(1), committed=at(1)))
        rejected("contradicts", append(entries=[dict(id=at(0), blank={})], committed=at(0)))
        new = at(last.index + 1)
        rejected("contradicts", append(previous=last, entries=[dict(id=new, blank={})], committed=at(1)))
        rejected("cannot decode entry", append(previous=last, entries=[dict(id=new, commands=b"\xff")], committed=new))
        rejected("not that of a leader", send(to, append=dict(vote=dict(next_vote(to), committed=False))))


def crc_of_byte(value):
    for _ in range(8):
        value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return value


CRC_TABLE = [crc_of_byte(value) for value in range(256)]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def sized(data):
    return bytes([len(data)] if len(data) < 128 else [len(data) & 127 | 128, len(data) >> 7]) + data


put = lambda key, value: b"\x01" + sized(key) + sized(value)
# Deletes the keys of the ledger by their first byte (docs/formats/ledger.md).
delete = lambda first, last: b"\x0f" + sized(bytes([1, first])) + sized(bytes([1, last + 1]))


def write_ahead_log(writes):
    """Returns a file with writes that RocksDB applies when it opens the database."""
    record = b"\x01" + struct.pack("<QI", 1 << 40, len(writes)) + b"".join(writes)
    crc = crc32c(record)
    return struct.pack("<IH", ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF, len(record) - 1) + record


def install(to, writes=(), index=100_000, name=None, replaced=None, pieces_from=ME):
    """Sends the real state of this member as a snapshot at `index`, with further writes."""
    vote = next_vote(to)
    last = stored.RaftLogId(term=vote["term"], node=ME, index=index)
    nodes = [dict(node=it.id, name=it.name, endpoint=it.endpoint) for it in send(to, peers={}).peers.peers]
    membership = stored.RaftStoredMembership(id=last, membership=dict(configs=[dict(nodes=[1, 2, 3])], nodes=nodes))
    marks = [put(b"\0applied", last.SerializeToString()), put(b"\0membership", membership.SerializeToString())]
    paths = [it for kind in ("CURRENT", "MANIFEST-*", "*.sst") for it in glob.glob(f"{cluster['data']}/ledger/state/gen-*/{kind}")]
    files = {os.path.basename(path): read(path) for path in paths}
    files = sorted({**files, "999999.log": write_ahead_log([*marks, *writes]), **(replaced or {})}.items())
    name = name or f"snap-{index:020}-{last.term}-{ME}"
    listed = [dict(name=file, bytes=len(data)) for file, data in files]
    body = stored.SnapshotManifest(id=name, last_applied=last, membership=membership, files=listed).SerializeToString()
    accepted(send(to, snapshot_offer=dict(vote=vote, manifest=b"CUSTSNAP" + struct.pack("<II", 1, crc32c(body)) + body)))
    for number, (_, data) in enumerate(files):
        response = send(to, pieces_from, snapshot_piece=dict(snapshot_id=name, file=number, data=data, crc32c=crc32c(data)))
        if isinstance(response, str):
            return response
    return send(to, snapshot_install=dict(vote=vote, snapshot_id=name))


def forged_snapshots():
    """A complete snapshot in the member's own name must continue the state of the receiver."""
    for to in VICTIMS:
        # Everything, the origin, the key-encryption keys, the evidence, the data keys, the custody log, the records.
        for first, last in ((0x01, 0xFE), (0x01, 0x01), (0x0F, 0x0F), (0x10, 0x10), (0x13, 0x13), (0x30, 0x34), (0x70, 0x71)):
            # The key-encryption keys are checked first, and a data key with its evidence.
            key = {0xFE: 0x0F, 0x13: 0x10}.get(last, first)
            rejected(f"does not continue the state of this member: key {key:02x}", install(to, [delete(first, last)]))
    rejected("does not decode", install(1, [put(b"\x01\x02", b"\xff")]))
    rejected("open database", install(1, replaced={"CURRENT": b"garbage"}))
    rejected("its ID must be", install(1, name="../state"))
    rejected("contradicts", install(1, index=1))
    rejected("offer it again", install(1, pieces_from=2))
    # The control: the same snapshot without forged writes. An election can interrupt it.
    deadline = time.monotonic() + 30
    while isinstance(response := install(1), str) and time.monotonic() < deadline:
        rejected("while the snapshot was checked", response)
    assert accepted(response).snapshot_install.node == ME
    assert send(1, pre_vote={}).pre_vote.last.index >= 100_000


def administer(method, **request):
    request, response = getattr(admin, method + "Request")(**request), getattr(admin, method + "Response")
    return call(channel(cluster["gateway"], "developer"), f"/custos.v1.ClusterService/{method}", request, response)


def revoked_gateway():
    """All nodes that respond reject a certificate as soon as its revocation returns."""
    calls = [(channel(it, "gateway"), "/custos.internal.v1.LedgerService/ListMembers") for it in cluster["ledger"]]
    calls.append((channel(cluster["gateway"], "gateway"), "/custos.internal.v1.ShardService/GetStatus"))
    for it in calls:
        expect("OK", *it)
    response = administer("RevokeNode", node="gateway/g9", reason="stolen")
    for it in calls:
        rejected("was revoked", code(*it)[1])
    assert response.unconfirmed_nodes == ["ledger/ledger-2"], response


def revoked_on_storage_nodes():
    """The same for storage nodes in other processes than the gateway."""
    calls = [(channel(it, "gateway"), "/custos.internal.v1.ShardService/GetStatus") for it in cluster["storage"]]
    for it in calls:
        expect("OK", *it)
    response = administer("RevokeNode", node="gateway/g1", reason="stolen")
    for it in calls:
        rejected("was revoked", code(*it)[1])
    assert response.unconfirmed_nodes == ["storage/s0"], response
    # The gateway no longer calls a revoked storage node.
    assert "endpoint" not in "".join(node.unreachable for node in administer("GetClusterStatus").nodes)
    administer("RevokeNode", node="storage/s1", reason="stolen")
    assert "endpoint" in next(node for node in administer("GetClusterStatus").nodes if node.name == "s1").unreachable


def displaced_members():
    """A join replaces no other member, and no member that still responds."""
    join = raft_service.JoinRequest(token=os.urandom(16), name="ledger-1", endpoint="https://" + cluster["raft"][1])
    rejected("but the certificate is that of", code(connection(1, ME), RAFT + "Join", join)[1])
    rejected("still responds", code(connection(1, 2), RAFT + "Join", join)[1])
    join.name = "ledger-2"
    rejected("has this name", code(connection(1, ME), RAFT + "Join", join)[1])


def removed_member():
    """A removed member can neither use a stream that it has opened before, nor join again."""
    requests = queue.Queue()
    responses = connection(1, ME).stream_stream(RAFT + "Exchange")(iter(requests.get, None), timeout=60)

    def exchange():
        requests.put(raft_service.ExchangeRequest(body=message(1, ME, status={})).SerializeToString())
        return raft_service.ExchangeResponse.FromString(next(responses)).rejected

    assert not exchange()
    assert not administer("RemoveLedgerMember", member=ME, reason="stolen").unconfirmed_nodes
    rejected("was revoked", exchange())
    requests.put(None)
    join = raft_service.JoinRequest(token=os.urandom(16), name="ledger-2", endpoint="https://127.0.0.1:1")
    for to in VICTIMS:
        rejected("was revoked", code(connection(to, ME), RAFT + "Join", join)[1])


def replaced_member():
    """The old certificate cannot speak for the new member with the same name."""
    for to in VICTIMS:
        accepted(send(to, 4, status={}))
        rejected("was revoked", send(to, 4, who=ME, status={}))
