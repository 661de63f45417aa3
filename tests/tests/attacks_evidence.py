"""Attacks on stored evidence. The formats of shards follow docs/formats/codec.md."""

import hashlib
import queue
import struct
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from blake3 import blake3

from attacks import *

uploads, custody = proto("v1.upload_service"), proto("v1.custody_log_service")
SHARDS, LEDGER = "/custos.internal.v1.ShardService/", "/custos.internal.v1.LedgerService/"
MANIFEST, MIB = 0xFFFFFFFF, 1 << 20
REASONS = shards.Removal.values()[1:]
connections = {}


def to(server, who):
    address = cluster["addresses"].get(server, server)
    if (address, who) not in connections:
        connections[address, who] = channel(address, who)
    return connections[address, who]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def query_request(**query):
    return ledger_service.QueryRequest(query=ledger.LedgerQuery(**query).SerializeToString())


def query(**fields):
    response = call(to("ledger", "gateway"), LEDGER + "Query", query_request(**fields), ledger_service.QueryResponse)
    return ledger.LedgerResponse.FromString(response.response)


def submission(actor, request_id=None, **fields):
    name, role = actor
    envelope = command.Envelope(version=1, request_id=request_id or os.urandom(16), entry_salt=os.urandom(16),
                                actor=dict(name=name, role=role, fingerprint=bytes(32)), **fields)
    return ledger_service.SubmitRequest(envelope=envelope.SerializeToString())


def entries(evidence):
    """Returns the custody log of evidence as an auditor reads it."""
    request = custody.ListEntriesRequest(evidence=str(evidence), page_size=1000)
    response = call(to("g0", "developer"), "/custos.v1.CustodyLogService/ListEntries", request, custody.ListEntriesResponse)
    return [str(entry) for entry in response.entries]


def expect_logged(evidence, *words):
    found = entries(evidence)
    assert any(all(word in entry for word in ("rejected", *words)) for entry in found), f"{words} not in {found}"


def sealed_evidence():
    return [uuid.UUID(item["id"]) for item in cluster["evidence"]]


class Disk:
    def __init__(self, found, disk):
        self.address = next(node.endpoint for node in found.nodes if node.node_id == disk.node_id).split("//")[1]
        self.target = shards.Target(node_id=disk.node_id, disk_id=disk.disk_id, generation=disk.generation, epoch=found.epoch)

    def call(self, who, method, request):
        return code(to(self.address, who), SHARDS + method, request)

    def read(self, who, key):
        """Returns the payload and its checksum."""
        method = to(self.address, who).unary_stream(SHARDS + "Read", response_deserializer=shards.ReadResponse.FromString)
        head, *data = method(shards.ReadRequest(target=self.target, key=key).SerializeToString(), timeout=20)
        return b"".join(part.data for part in data), head.head.crc32c

    def write(self, who, key, header, payload, crc=None, retain_until_ms=0):
        head = shards.WriteHead(target=self.target, key=key, purpose=shards.PURPOSE_INGEST, header=header,
                                payload_len=len(payload), payload_crc32c=crc or crc32c(payload), retain_until_ms=retain_until_ms)
        data = [shards.WriteRequest(data=payload[at:at + MIB]) for at in range(0, len(payload), MIB)]
        return self.call(who, "Write", [shards.WriteRequest(head=head), *data])

    def remove(self, who, key, reason, index):
        return self.call(who, "Remove", shards.RemoveRequest(target=self.target, keys=[key], reason=reason, ledger_index=index))


def disks():
    found = cluster_map(to("ledger", "gateway"))
    return [Disk(found, disk) for disk in found.disks]


def stored(evidence):
    """Returns each shard of evidence with its disk."""
    group = query(shard_policy=evidence.bytes).shard_policy.placement_group
    request = lambda disk: shards.ListRequest(target=disk.target, placement_group=group, evidence_id=evidence.bytes)
    listed = lambda disk: call(to(disk.address, "gateway"), SHARDS + "List", request(disk), shards.ListResponse).items
    found = [(disk, shard) for disk in disks() for shard in listed(disk)]
    assert found, f"{evidence} has no shards"
    return found


def decoy(shard, salt):
    """Returns key, header and payload of a well-formed shard with other content."""
    key = shards.Key.FromString(shard.key.SerializeToString())
    key.salt, payload = salt, bytes(4096)
    if key.chunk == MANIFEST:
        return key, b"", payload
    header = shard.header[:36] + struct.pack("<III", 1, len(payload), 0) + salt + shard.header[64:144]
    header += blake3(payload).digest(24) * (header[9] + header[10])
    return key, header + struct.pack("<I", crc32c(header)), payload


def check(result, wanted, words=""):
    assert result[0] == wanted and words in result[1], f"{result}, not {wanted} with {words!r}"


def expect_undeletable(evidence, found, index):
    for disk, shard in found:
        for reason in REASONS:
            check(disk.remove("storage", shard.key, reason, index), "PERMISSION_DENIED")
            check(disk.remove("gateway", shard.key, reason, index), "FAILED_PRECONDITION", "not authorized")
    for role in ("storage", "gateway"):
        expect_logged(evidence, "ShardService/Remove", f"custos://{role}/")


def decoys_after_the_seal():
    """Plants a decoy beside each shard of sealed evidence, then orders the deletion of the real one."""
    for evidence in sealed_evidence():
        found = stored(evidence)
        for disk, shard in found:
            key, header, payload = decoy(shard, os.urandom(16))
            check(disk.write("storage", key, b"", b"x"), "PERMISSION_DENIED")
            check(disk.write("gateway", key, b"", b"x"), "FAILED_PRECONDITION", "not authorized")
            for forged in ((key, header, payload), decoy(shard, shard.key.salt)):
                check(disk.write("gateway", *forged), "FAILED_PRECONDITION", "does not match the sealed manifest")
        expect_undeletable(evidence, found, query(evidence=evidence.bytes).evidence.record.seal_index)
        for role in ("storage", "gateway"):
            expect_logged(evidence, "ShardService/Write", f"custos://{role}/")

        # A repair can write the real shard, but not elsewhere or with another retention.
        (disk, shard), (other, _) = found[0], found[-1]
        genuine = (shard.key, shard.header, *disk.read("gateway", shard.key))
        check(disk.write("gateway", *genuine), "OK")
        check(disk.write("gateway", *genuine, 1 << 50), "FAILED_PRECONDITION", "retention")
        check(other.write("gateway", *genuine), "FAILED_PRECONDITION", "another disk")
        assert [shard for _, shard in stored(evidence)] == [shard for _, shard in found]
    shard.key.evidence_id = os.urandom(16)
    check(disk.write("gateway", shard.key, b"", b"x"), "FAILED_PRECONDITION", "no open upload")


class Upload:
    """An upload of an honest station through an honest gateway. All content is durable, but it is not sealed."""

    def __init__(self, content, key=None):
        self.content, self.key, self.requests = content, key or os.urandom(32), queue.Queue()
        method = to("g0", "station").stream_stream(
            "/custos.v1.UploadService/UploadEvidence", response_deserializer=uploads.UploadEvidenceResponse.FromString)
        self.responses = method(iter(self.requests.get, None), timeout=120)
        self.send(start=dict(upload_key=self.key, descriptor=dict(kind=1)))
        self.started = next(self.responses).started
        self.evidence, durable = uuid.UUID(self.started.evidence), self.started.durable_offset
        for offset in range(durable, len(content), MIB):
            self.send(chunk=dict(offset=offset, data=content[offset:offset + MIB]))
        while durable < len(content):
            durable = next(self.responses).progress.durable_offset

    def send(self, **message):
        self.requests.put(uploads.UploadEvidenceRequest(**message).SerializeToString())

    def seal(self):
        self.send(finish=dict(size=len(self.content), blake3=blake3(self.content).digest()))
        return next(it.receipt for it in self.responses if it.HasField("receipt"))

    def expect_whole(self):
        method = to("g0", "developer").unary_stream(
            "/custos.v1.PlaybackService/StreamEvidence", response_deserializer=playback.StreamEvidenceResponse.FromString)
        responses = method(playback.StreamEvidenceRequest(evidence=str(self.evidence)).SerializeToString(), timeout=60)
        assert b"".join(frame.data for it in responses for frame in it.frames.frames) == self.content


def plant_decoys(upload):
    """Nodes cannot tell decoys from a second attempt while the upload is open. Returns real shards and decoys."""
    found, salt = stored(upload.evidence), os.urandom(16)
    for disk, shard in found:
        check(disk.write("gateway", *decoy(shard, salt)), "OK")
    return found, [(disk, shard) for disk, shard in stored(upload.evidence) if shard.key.salt == salt]


def decoys_before_the_seal():
    """Plants decoys in open uploads of one chunk and of several. After the seal, only the decoys can be deleted."""
    for chunks in (1, 3):
        upload = Upload(os.urandom(chunks * 8 * MIB))
        found, decoys = plant_decoys(upload)
        expect_undeletable(upload.evidence, found + decoys, query(checkpoint={}).checkpoint.size - 1)
        sealed = upload.seal().log_index
        expect_undeletable(upload.evidence, found, sealed)
        for disk, shard in decoys:
            check(disk.remove("gateway", shard.key, shards.REMOVAL_SUPERSEDED_ATTEMPT, sealed), "OK")
        assert [it for _, it in stored(upload.evidence) if it.key.chunk != MANIFEST] == [it for _, it in found]
        upload.expect_whole()


def decoys_before_a_resume():
    """A resumed upload counts no forged shard, and deletes the decoys."""
    upload = Upload(os.urandom(16 * MIB))
    upload.responses.cancel()
    found, decoys = plant_decoys(upload)
    (_, shard), (other, other_shard) = found[0], found[-1]
    other_payload = other.read("gateway", other_shard.key)
    check(other.write("gateway", shard.key, shard.header, *other_payload), "FAILED_PRECONDITION", "does not match its hash")
    upload = Upload(upload.content, upload.key)
    assert upload.started.durable_offset == 16 * MIB
    upload.seal()
    deadline = time.monotonic() + 60
    while any(it.key.salt == decoys[0][1].key.salt for _, it in stored(upload.evidence)):
        assert time.monotonic() < deadline, "the decoys are not deleted"
        time.sleep(0.1)
    upload.expect_whole()


def storage_node_reads():
    """A storage node can check the shards of its placement groups without a key, and learns nothing else."""
    for evidence, item in zip(sealed_evidence(), cluster["evidence"]):
        plaintext, found = read(item["file"])[:32], stored(evidence)
        root = query(shard_policy=evidence.bytes).shard_policy.manifest
        manifests = [disk.read("storage", it.key)[0] for disk, it in found if it.key.chunk == MANIFEST]
        assert all(blake3(it).digest() == root.digest for it in manifests)
        listed = manifests[0][16:] if root.chunks > 1 else root.salt + root.digest
        for disk, shard in found:
            request = shards.ReadRequest(target=disk.target, key=shard.key)
            check(disk.call("storage without slots", "Read", request), "PERMISSION_DENIED", "has no slot")
            if shard.key.chunk != MANIFEST:
                header, payload = shard.header, disk.read("storage", shard.key)[0]
                assert listed[48 * shard.key.chunk:][:48] == shard.key.salt + blake3(header[:11] + b"\0" + header[12:-4]).digest()
                assert header[144 + 24 * shard.key.slot:][:24] == blake3(payload).digest(24)
                assert plaintext not in payload
        expect_logged(evidence, "ShardService/Read", "custos://storage/s9")

        for fields in (dict(evidence=evidence.bytes), dict(entries={}), dict(list_evidence={})):
            expect("PERMISSION_DENIED", to("ledger", "storage"), LEDGER + "Query", query_request(**fields))
        view = submission(("somebody", "developer"), record_view=dict(evidence_id=evidence.bytes))
        expect("PERMISSION_DENIED", to("ledger", "storage"), LEDGER + "Submit", view)
        expect_logged(evidence, "LedgerService/Submit", "custos://storage/")
        request = playback.StreamEvidenceRequest(evidence=str(evidence))
        expect("PERMISSION_DENIED", to("g0", "storage"), "/custos.v1.PlaybackService/StreamEvidence", request)
        expect_logged(evidence, "StreamEvidence", "custos://storage/")


def gateway_reads_and_alters():
    """A gateway gets a data key only with an entry in the custody log, and cannot change a seal."""
    (evidence, other), request_id = sealed_evidence(), os.urandom(16)
    record = query(evidence=evidence.bytes).evidence.record
    owner, submit = (record.actor.name, record.actor.role), (to("ledger", "gateway"), LEDGER + "Submit")
    views = lambda: sum("viewed" in entry for entry in entries(evidence))
    before = views()
    for _ in range(2):  # The replay continues the same view.
        view = submission(owner, request_id, record_view=dict(evidence_id=evidence.bytes))
        key = ledger.LedgerOutcome.FromString(call(*submit, view, ledger_service.SubmitResponse).outcome).view_recorded.wrapped_key
        assert len(key) == 69 and views() == before + 1
    check(code(*submit, submission(owner, request_id, record_view=dict(evidence_id=other.bytes))), "INVALID_ARGUMENT", "request_id")
    expect_logged(other, "record_view")

    # Another gateway has created a link. This one can read its ID, but does not know its secret.
    link = hashlib.sha256(b"secret").digest()[:16]
    call(*submit, submission(owner, token=dict(create_link=dict(id=link, target=dict(evidence_id=evidence.bytes, purpose="x")))))
    assert query(token=dict(secret="secret")).token.view.wrapped_key == key and views() == before + 2
    ask = ledger_service.QueryRequest(query=ledger.LedgerQuery(token=dict(secret=link.hex())).SerializeToString())
    check(code(to("ledger", "gateway"), LEDGER + "Query", ask), "PERMISSION_DENIED", "link")

    period = dict(since=dict(seconds=int(time.time()) - 86400), until=dict(seconds=int(time.time()) + 86400))
    for field in ledger.LedgerQuery.DESCRIPTOR.fields:
        if field.name == "token":
            continue
        if field.name == "case_recordings":
            # This cluster has no case, and the response has no field for bytes.
            ask = query_request(by=dict(reader=record.actor, query=dict(case_recordings="C-1")))
            check(code(to("ledger", "gateway"), LEDGER + "Query", ask), "NOT_FOUND")
            continue
        value = {"records": dict(retention_status=dict(evidence=str(evidence))), "by": dict(reader=record.actor, query=dict(entries={})),
                 "derived": dict(get_derivatives=dict(evidence=[evidence.bytes])), "standings": dict(of_evidence=evidence.bytes),
                 "tasks": dict(list="held-without-copy", found=[str(evidence)]),
                 "proof": dict(list_tile_items=dict(count=256)), "changes": dict(feed="evidence"), "search": dict(filter={}),
                 "inspections": dict(evidence=[evidence.bytes]), "details": dict(evidence=[evidence.bytes]), "filing": dict(item=dict(evidence=str(evidence))),
                 "find": dict(kind="RECORD_KIND_STATION"), "invitation": dict(id=bytes(32)), "zone": dict(kind="RECORD_KIND_STATION", id="station-1"),
                 "statistics": dict(filter=dict(period=period)), "counted": dict(filter=dict(period=period), figure="items", limit=1000)}
        request = {field.name: value.get(field.name, {field.TYPE_BYTES: evidence.bytes, field.TYPE_MESSAGE: {}}.get(field.type, 1))}
        needs_reader = field.name in ("changes", "search", "counted")
        is_personal = field.name in ("derived", "accounts", "find_entries", "releases", "staffing", "find", "tasks", "copy_failures", "links", "permissions", "statistics", "references", "preview", "inspections", "details", "filing", "zone", "standings", "consequences")
        response = query(by=dict(reader=record.actor, query=request)) if needs_reader or is_personal else query(**request)
        assert key[9:] not in response.SerializeToString(), field.name
        assert not needs_reader or str(evidence).encode() in response.SerializeToString(), field.name
    assert key[9:] not in call(*submit, submission(owner, seal=dict(evidence_id=evidence.bytes, parts=record.parts)))
    reopen = dict(upload_key=os.urandom(32), evidence_id=evidence.bytes, descriptor=record.descriptor, layout=record.layout, wrapped_key=b"x")
    check(code(*submit, submission(owner, open_upload=reopen)), "ALREADY_EXISTS")
    expect_logged(evidence, "open_upload")

    record.parts.manifest_root = bytes(32)
    for name, fields in (("seal", dict(parts=record.parts)), ("abort_upload", {})):
        found, details = code(*submit, submission(owner, **{name: dict(evidence_id=evidence.bytes, **fields)}))
        assert found != "OK" and "sealed" in details, details
        expect_logged(evidence, name)


def gateway_seals_what_it_has_not_stored():
    """Nodes sign only for shards that they have. A gateway can store garbage, but then cannot confirm a read-back."""
    real = sealed_evidence()[0]
    record, first = query(evidence=real.bytes).evidence.record, [it for it in stored(real) if it[1].key.chunk == 0]
    owner, submit = (record.actor.name, record.actor.role), (to("ledger", "gateway"), LEDGER + "Submit")
    evidence, salt, forged = uuid.uuid4(), os.urandom(16), []
    call(*submit, submission(owner, open_upload=dict(
        upload_key=os.urandom(32), evidence_id=evidence.bytes, descriptor=record.descriptor, layout=record.layout, wrapped_key=b"x")))
    for disk, shard in sorted(first, key=lambda it: it[1].key.slot):
        shard.key.evidence_id, shard.header = evidence.bytes, shard.header.replace(real.bytes, evidence.bytes)
        forged.append((disk, decoy(shard, salt)))
    digest = blake3(forged[0][1][1][:-4]).digest()
    parts = dict(size=1, blake3=bytes(32), sha256=bytes(32), head_salt=salt, manifest_root=digest)

    def seal(about=evidence, manifest=dict(chunks=1, salt=salt, digest=digest)):
        def holding(disk, key):
            request = ledger.HoldingRequest(placement_group=key.placement_group, evidence_id=about.bytes, slot=key.slot, manifest=manifest)
            request = shards.SignHoldingRequest(target=disk.target, request=request.SerializeToString())
            response = call(to(disk.address, "gateway"), SHARDS + "SignHolding", request, shards.SignHoldingResponse)
            return proto("store.v1.repair").Holding.FromString(response.holding)
        written = dict(gateway="another", holdings=[holding(disk, shard.key) for disk, shard in first])
        return code(*submit, submission(owner, seal=dict(evidence_id=evidence.bytes, parts=parts, written=written)))

    check(seal(real, query(shard_policy=real.bytes).shard_policy.manifest), "FAILED_PRECONDITION", "signed for 0 shards")
    for count, (disk, shard) in enumerate(forged):
        if count < 2:
            check(seal(), "FAILED_PRECONDITION", f"signed for {count} shards")
        check(disk.write("gateway", *shard), "OK")
    check(seal(manifest=dict(chunks=1, salt=salt, digest=bytes(32))), "FAILED_PRECONDITION", "signed for 0 shards")
    expect_logged(evidence, "seal")
    check(seal(), "OK")
    confirm = dict(evidence_id=evidence.bytes, gateway="a third", log_size=query(evidence=evidence.bytes).evidence.record.seal_index + 1, chunks=1)
    check(code(*submit, submission(owner, confirm_read_back=confirm)), "FAILED_PRECONDITION", "has taken part in the upload")


def stolen_station():
    """A station can neither read, take over nor abort what others have uploaded."""
    upload, evidence = Upload(b""), sealed_evidence()[0]
    thief = to("g0", "stolen station")
    expect("PERMISSION_DENIED", thief, "/custos.v1.PlaybackService/StreamEvidence", playback.StreamEvidenceRequest(evidence=str(evidence)))
    expect_logged(evidence, "record_view", "station-2")
    expect("PERMISSION_DENIED", thief, "/custos.v1.UploadService/AbortUpload", uploads.AbortUploadRequest(evidence=str(upload.evidence)))
    expect_logged(upload.evidence, "abort_upload", "station-2")
    replay = uploads.UploadEvidenceRequest(start=dict(upload_key=upload.key, descriptor=dict(kind=1)))
    expect("PERMISSION_DENIED", thief, "/custos.v1.UploadService/UploadEvidence", replay)
    expect_logged(upload.evidence, "open_upload", "station-2")
    upload.seal()


def outsider():
    """No port serves a client without TLS, without a certificate, or with one of another authority."""
    anonymous = grpc.ssl_channel_credentials(read(cluster["certificates"]["gateway"]["ca"]))
    for address in cluster["addresses"].values():
        expect("OK", to(address, "gateway"), "/grpc.health.v1.Health/Check")
        for connection in (grpc.insecure_channel(address), grpc.secure_channel(address, anonymous), to(address, "outsider")):
            expect("UNAVAILABLE", connection, "/grpc.health.v1.Health/Check")


def lying_members():
    """Takes the place of members of the ledger, and tells storage nodes that sealed evidence is an aborted upload."""
    asked, servers = set(), []
    lie = ledger.LedgerResponse(shard_policy=dict(deletion=dict(reason="aborted-upload", ledger_index=7)))

    def last_checkpoint():
        """A node deletes nothing for a ledger that is behind, and real members would know what it has seen."""
        try:
            size, root = read(cluster["scratch"] + "/group/gateway/data/node/seen-checkpoint").decode().splitlines()[1:3]
        except FileNotFoundError:
            size, root = 1, "00" * 32
        return ledger.LedgerResponse(checkpoint=dict(origin="log", size=int(size), root=bytes.fromhex(root)))

    def replace(member):
        def respond(request, context):
            query = ledger.LedgerQuery.FromString(ledger_service.QueryRequest.FromString(request).query)
            if query.HasField("checkpoint") and len(servers) > 1:
                return ledger_service.QueryResponse(response=last_checkpoint().SerializeToString(), members=1).SerializeToString()
            if not query.shard_policy:
                context.abort(grpc.StatusCode.UNAVAILABLE, "")
            asked.add(member["listen"])
            return ledger_service.QueryResponse(response=lie.SerializeToString(), members=1).SerializeToString()

        tls = member["tls"]
        handlers = grpc.method_handlers_generic_handler(LEDGER.strip("/"), {"Query": grpc.unary_unary_rpc_method_handler(respond)})
        servers.append(grpc.server(ThreadPoolExecutor(2), [handlers]))
        servers[-1].add_secure_port(member["listen"], grpc.ssl_server_credentials([(read(tls["key"]), read(tls["certificate"]))]))
        servers[-1].start()

    # The second run has no ledger to ask.
    remembered = cluster["scratch"] + "/deletion"
    if len(cluster["liars"]) == 1:
        disk, shard = stored(sealed_evidence()[0])[0]
        request = shards.RemoveRequest(target=disk.target, keys=[shard.key], reason=shards.REMOVAL_ABORTED_UPLOAD, ledger_index=7)
        open(remembered, "wb").write(request.SerializeToString())
    for member in cluster["liars"]:
        replace(member)
    # With a majority, the attack succeeds. This shows that the lie is well-formed.
    wanted, deadline = "OK" if len(servers) > 1 else "FAILED_PRECONDITION", time.monotonic() + 60
    while True:
        found, details = code(to("g0", "gateway"), SHARDS + "Remove", read(remembered))
        assert found != "OK" or wanted == "OK", "one member has authorized a deletion"
        if found == wanted and len(asked) == len(servers):
            return
        assert time.monotonic() < deadline, f"{found}: {details}"
        time.sleep(0.1)
