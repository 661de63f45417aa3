"""One certificate, or none, tries to use up a server. An honest client uploads and downloads meanwhile."""

import ssl
import struct
import urllib.request

from blake3 import blake3

from attacks import *

uploads = proto("v1.upload_service")
UPLOAD, STREAM = "/custos.v1.UploadService/UploadEvidence", "/custos.v1.PlaybackService/StreamEvidence"
HEALTH = "/grpc.health.v1.Health/Check"
MIB = 1 << 20
DATA, HEADERS, RESET, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
connect = lambda server, who: channel(cluster["addresses"][server], who)


def tcp(server, source="127.0.0.1"):
    host, port = cluster["addresses"][server].rsplit(":", 1)
    connection = socket.create_connection((host, int(port)), timeout=20, source_address=(source, 0))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


class Http2:
    """A connection that can stop within a message, and that accepts only 64 KiB of responses."""

    def __init__(self, server, who, source="127.0.0.1"):
        tls = cluster["certificates"][who]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(tls["ca"])
        context.load_cert_chain(tls["certificate"], tls["key"])
        context.set_alpn_protocols(["h2"])
        self.socket = context.wrap_socket(tcp(server, source), server_hostname="127.0.0.1")
        self.reader = self.socket.makefile("rb")
        self.window, self.stream, self.ended = 65_535, -1, set()
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0)
        self.receive()

    def send(self, kind, flags, stream, payload=b""):
        self.socket.sendall(len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload)

    def receive(self):
        head = self.reader.read(9)
        if len(head) < 9:
            raise ConnectionResetError()
        kind, flags, stream = struct.unpack(">BBI", head[3:])
        payload = self.reader.read(int.from_bytes(head[:3], "big"))
        if kind in (SETTINGS, PING) and not flags:
            self.send(kind, 1, 0, payload if kind == PING else b"")
        elif kind == WINDOW_UPDATE and stream == 0:
            self.window += int.from_bytes(payload, "big")
        elif kind == RESET:
            self.ended.add(stream)

    def request(self, path, body, end=False):
        """Sends at most 4 MiB, the window of a stream."""
        self.stream += 2
        fields = {":method": "POST", ":scheme": "https", ":authority": "x", ":path": path, "content-type": "application/grpc"}
        text = lambda it: bytes([len(it)]) + it.encode()
        self.send(HEADERS, 4, self.stream, b"".join(b"\0" + text(name) + text(value) for name, value in fields.items()))
        for at in range(0, len(body), MIB):
            piece = body[at:at + MIB]
            while self.window < len(piece):
                self.receive()
            if self.stream in self.ended:
                return
            self.window -= len(piece)
            self.send(DATA, end and at + MIB >= len(body), self.stream, piece)


def framed(*messages):
    return b"".join(struct.pack(">BI", 0, it.ByteSize()) + it.SerializeToString() for it in messages)


def upload_messages(content, **descriptor):
    message = uploads.UploadEvidenceRequest
    return [message(start=dict(upload_key=os.urandom(32), descriptor=dict(kind=1, **descriptor))),
            *(message(chunk=dict(offset=at, data=content[at:at + MIB])) for at in range(0, len(content), MIB)),
            message(finish=dict(size=len(content), blake3=blake3(content).digest()))]


def exchange(who, path, requests, response, timeout):
    with connect("g0", who) as connection:
        method = connection.stream_stream(path, lambda it: it.SerializeToString(), response.FromString)
        return list(method(iter(requests), timeout=timeout))


def put(who, content, timeout=20, **descriptor):
    messages = upload_messages(content, **descriptor)
    return exchange(who, UPLOAD, messages, uploads.UploadEvidenceResponse, timeout)[-1].receipt.evidence


def get(who, evidence, timeout=20):
    request = playback.StreamEvidenceRequest(evidence=evidence)
    responses = exchange(who, STREAM, [request], playback.StreamEvidenceResponse, timeout)
    return b"".join(frame.data for response in responses for frame in response.frames.frames)


def honest_client():
    content = os.urandom(8 * MIB)
    assert get("developer", put("developer", content)) == content


def wait_for(wanted, attempt):
    """Repeats a call until it ends with the status `wanted`."""
    deadline = time.monotonic() + 20
    while True:
        try:
            attempt()
            found = "OK", ""
        except grpc.RpcError as error:
            found = error.code().name, error.details()
        if found[0] == wanted:
            return
        assert time.monotonic() < deadline, f"{found}, not {wanted}"


def silent_metrics_clients():
    silent = [tcp("metrics") for _ in range(400)]
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    assert b"custos_" in direct.open(f"http://{cluster['addresses']['metrics']}/metrics", timeout=5).read()
    silent[0].settimeout(5)
    assert silent[0].recv(1) == b"", "the server closes the oldest connection"
    honest_client()


def all_connections(server, who, limit, other):
    held = []
    try:
        while len(held) < 600:
            held.append(Http2(server, who, f"127.0.0.{1 + len(held) % 4}"))
    except (ConnectionError, ssl.SSLError):
        pass
    # The real owner of the certificate can have some connections too.
    assert limit - 4 <= len(held) <= limit, f"{who} has {len(held)} connections"
    Http2(server, other)
    honest_client()
    held.clear()
    wait_for("OK", lambda: call(connect(server, who), HEALTH))


def incomplete_messages(server, who):
    held = [Http2(server, who) for _ in range(3)]
    body = struct.pack(">BI", 0, 4 * MIB).ljust(4 * MIB, b"x")
    for connection in held:
        for _ in range(128):
            connection.request(HEALTH, body)
    assert 1 not in held[0].ended, "the server waits for the rest of the first message"

    def take_the_rest_and_call():
        """Calls of the certificate's owner can have left room for a small request, but not for a large one."""
        held[-1].request(HEALTH, b"")
        call(connect(server, who), HEALTH)

    wait_for("RESOURCE_EXHAUSTED", take_the_rest_and_call)
    honest_client()
    held.clear()
    del connection
    wait_for("OK", lambda: call(connect(server, who), HEALTH))


def unread_streams():
    """The streams need more buffers than the certificate has. They do not even lock out their own client."""
    content = os.urandom(8 * MIB)
    evidence = put("station", content)
    assert get("station", evidence) == content
    held = [Http2("g0", "station") for _ in range(2)]
    for connection in held * 100:
        connection.request(STREAM, framed(playback.StreamEvidenceRequest(evidence=evidence)), end=True)
    assert get("station", evidence) == content
    honest_client()


def idle_uploads():
    """Each upload holds the buffer of a chunk for one byte. They are more than the gateway has."""
    put("station", b"x")
    held = Http2("g0", "station")
    for _ in range(64):
        held.request(UPLOAD, framed(*upload_messages(b"x")[:-1]))
    wait_for("DEADLINE_EXCEEDED", lambda: put("station", b"x", timeout=2))
    honest_client()


def all_lockouts():
    silent_metrics_clients()
    all_connections("g0", "station", 96, other="developer")
    all_connections("ledger", "storage", 64, other="gateway")
    incomplete_messages("g0", "station")
    incomplete_messages("ledger", "storage")
    unread_streams()
    idle_uploads()
