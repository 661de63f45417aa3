"""Plays attackers who have the keys of one machine, over the real ports. Uses only the proto files of Custos.

Arguments: the attacks as [MODULE:]NAME,NAME, and a JSON file that describes the cluster (see attacks.rs).
"""

import faulthandler
import importlib
import json
import os
import socket
import sys
import time

import grpc

cluster = json.load(open(sys.argv[2]))
proto = lambda name: importlib.import_module(f"custos.{name}_pb2")
ledger, ledger_service = proto("internal.v1.ledger"), proto("internal.v1.ledger_service")
shards, raft_service = proto("internal.v1.shard_service"), proto("internal.v1.raft_service")
raft, command, playback = proto("internal.v1.raft"), proto("store.v1.command"), proto("v1.playback_service")
read = lambda path: open(path, "rb").read()

# What docs/reference/security.md says that the roles may do.
ALLOWED = {
    # An empty request is about placement group 0, in which every node has a slot. For ListAll, it is about all groups.
    "storage": {"LedgerService/Submit", "LedgerService/Query", "ShardService/GetStatus", "ShardService/Read", "ShardService/List",
                "ShardService/Prove"},
    "gateway": {f"{service}/*" for service in ("LedgerService", "ShardService")},
    "ledger": {"RaftService/*"},
}


def channel(address, who):
    tls = cluster["certificates"][who]
    credentials = grpc.ssl_channel_credentials(read(tls["ca"]), read(tls["key"]), read(tls["certificate"]))
    return grpc.secure_channel(address, credentials)


def call(connection, path, request=b"", response=bytes):
    """Calls any method, unary or streaming, and returns the last response."""
    encode = lambda it: it if isinstance(it, bytes) else it.SerializeToString()
    decode = bytes if response is bytes else response.FromString
    # grpc sends a stream from a thread of its own, which outlives a call that fails at once.
    kind, request = (connection.stream_stream, iter(request)) if isinstance(request, list) else (connection.unary_stream, request)
    method = kind(path, request_serializer=encode, response_deserializer=decode)
    return list(method(request, timeout=20))[-1]


def code(*arguments):
    try:
        call(*arguments)
    except grpc.RpcError as error:
        return error.code().name, error.details()
    except IndexError:  # a stream without a response
        pass
    return "OK", ""


def expect(wanted, *arguments):
    found, details = code(*arguments)
    assert found == wanted, f"{arguments[1]}: {found}, not {wanted}: {details}"


def every_internal_call():
    """No role may make a call that is not listed, and people may make none."""
    servers = {"LedgerService": "ledger", "ShardService": "s0"}
    for module in (ledger_service, shards):
        for service in module.DESCRIPTOR.services_by_name.values():
            for who in cluster["certificates"]:
                connection = channel(cluster["addresses"][servers[service.name]], who)
                for method in service.methods:
                    name = f"{service.name}/{method.name}"
                    allowed = ALLOWED.get(who, set())
                    found, details = code(connection, f"/{service.full_name}/{method.name}")
                    is_denied = found == "PERMISSION_DENIED" and "client_certificate" in details
                    is_allowed = name in allowed or f"{service.name}/*" in allowed
                    assert is_denied != is_allowed, f"{who} calls {name}: {found} {details}"


LENGTHS = {"upload_key": 32, "blake3": 32, "sha256": 32, "fingerprint": 32, "key_id": 8, "manifest_root": 32,
           "root": 32, "path": 32, "signing_key": 32, "package": 32, "layout_sha256": 32, "file_key": 32}
VALUES = {"role": "station", "data_shards": 4, "parity_shards": 2, "chunk_log2": 23, "origin": "custos.test/1",
          "identity": "custos://gateway/x", "feed": "evidence", "figure": "upload-rate",
          "screenshot": "018f0000-0000-7000-8000-000000000001"}


def sample(message):
    """Fills all fields, so that the ledger can decode the message."""
    for field in message.DESCRIPTOR.fields:
        if field.containing_oneof and len(field.containing_oneof.fields) > 1:
            continue
        if field.name == "scope" and field.type == field.TYPE_STRING:
            continue
        repeated = field.is_repeated
        if field.message_type:
            value = getattr(message, field.name)
            sample(value.add() if repeated else value)
            continue
        value = VALUES.get(field.name, {
            field.TYPE_BYTES: os.urandom(LENGTHS.get(field.name, 16)), field.TYPE_STRING: "x",
        }.get(field.type, 1))
        value = 1 if field.enum_type and field.name == "role" else value
        getattr(message, field.name).append(value) if repeated else setattr(message, field.name, value)
    return message


def every_ledger_command():
    """A storage node submits commands only about itself, a gateway those of users, everybody else none."""
    not_of_users = {"init_cluster", "restore_ledger", "admit_ledger_member", "retire_ledger_member",  "register_node", "register_disks",
                    "publish_key_set", "publish_checkpoint", "publish_endorsement"}
    own = {"register_node", "register_disks", "report_damage", "report_repair"}
    for field in command.Envelope.DESCRIPTOR.oneofs_by_name["command"].fields:
        envelope = sample(command.Envelope())
        sample(getattr(envelope, field.name)).SetInParent()
        if field.name == "records":
            sample(envelope.records.create_case)
        if field.name == "repair":
            sample(envelope.repair.begin_moves)
        if field.name == "maintenance":
            envelope.maintenance.rewrap_keys.SetInParent()
        if field.name == "derived":
            sample(envelope.derived.abort_derived)
        if field.name == "recover_evidence":
            envelope.recover_evidence.origin.derivation.kind = "poster"
        if field.name == "token":
            sample(envelope.token.revoke_link)
        request = ledger_service.SubmitRequest(envelope=envelope.SerializeToString())
        for who in cluster["certificates"]:
            connection = channel(cluster["addresses"]["ledger"], who)
            found, details = code(connection, "/custos.internal.v1.LedgerService/Submit", request)
            is_allowed = field.name not in not_of_users if who == "gateway" else (who, field.name) == ("storage", "record_rejection")
            is_denied = found == "PERMISSION_DENIED" and "client_certificate" in details
            assert is_denied != is_allowed, f"{who} submits {field.name}: {found} {details}"
            if field.name in own and who == "storage":
                assert "another node" in details, details


def cluster_map(connection):
    query = ledger.LedgerQuery(cluster_map=0).SerializeToString()
    response = call(connection, "/custos.internal.v1.LedgerService/Query",
                    ledger_service.QueryRequest(query=query), ledger_service.QueryResponse)
    return ledger.LedgerResponse.FromString(response.response).cluster_map.map


def nodes_act_for_nobody():
    """A node cannot use the public API."""
    for who in ("storage", "gateway", "ledger"):
        connection = channel(cluster["addresses"]["g0"], who)
        request = playback.StreamEvidenceRequest(evidence=cluster["evidence"][0]["id"])
        expect("PERMISSION_DENIED", connection, "/custos.v1.PlaybackService/StreamEvidence", request)
        expect("PERMISSION_DENIED", connection, "/custos.v1.ClusterService/GetClusterStatus")


def silent_clients():
    """A thousand silent connections do not delay a client, also when new ones replace those that the server closes."""
    host, port = cluster["addresses"]["g0"].rsplit(":", 1)
    connect = lambda: socket.create_connection((host, int(port)), timeout=5)
    silent = [connect() for _ in range(1000)]
    for _ in range(10):
        started = time.monotonic()
        expect("OK", channel(cluster["addresses"]["g0"], "developer"), "/custos.v1.CustodyLogService/GetCheckpoint")
        # Without a budget for handshakes, this takes until the handshakes time out: 10 seconds.
        assert time.monotonic() - started < 5, "the client had to wait"
        silent = silent[100:] + [connect() for _ in range(100)]


def forged_raft_messages():
    """The members of the ledger accept messages only from the member that the certificate names."""
    address = cluster["addresses"]["raft"]
    vote = dict(term=1_000_000, node=1, committed=True)
    leader = raft.RaftRequest(version=1, origin=cluster["origin"], to=cluster["member"])
    leader.append.vote.MergeFrom(type(leader.append.vote)(**vote))
    snapshot = raft.RaftRequest(version=1, origin=cluster["origin"], to=cluster["member"])
    snapshot.snapshot_install.vote.MergeFrom(type(leader.append.vote)(**vote))
    snapshot.snapshot_install.snapshot_id = "forged"
    for who in cluster["certificates"]:
        for forged in (leader, snapshot):
            for sender in (1, 2, 3, 99):
                if sender == cluster["senders"].get(who):
                    continue  # its own messages
                setattr(forged, "from", sender)
                request = raft_service.CallRequest(body=forged.SerializeToString())
                found, details = code(channel(address, who), "/custos.internal.v1.RaftService/Call", request)
                assert found in ("PERMISSION_DENIED", "FAILED_PRECONDITION"), f"{who} as {sender}: {found} {details}"


if __name__ == "__main__":
    faulthandler.dump_traceback_later(600, exit=True)
    module, _, names = sys.argv[1].rpartition(":")
    for attack in names.split(","):
        getattr(importlib.import_module(module or "__main__"), attack)()
        print(attack, "failed, as it must", flush=True)
    # At a normal exit, the finalizers of grpc can wait for threads that the interpreter has stopped.
    os._exit(0)
