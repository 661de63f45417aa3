"""A proxy, a time-stamp authority and a provider of single sign-on for `providers.py`, each in a thread."""

import base64
import json
import select
import socket
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote_plus, urlsplit

from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.hashes import SHA256

# A loopback address that Custos does not exempt from proxies.
REMOTE = "127.0.0.2"
CLIENT_SECRET = "a~b+c%d:e"


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Handler(BaseHTTPRequestHandler):
    @classmethod
    def start(cls, host: str = REMOTE, certificate: str = "") -> str:
        """Returns the URL."""
        server = ThreadingHTTPServer((host, 0), cls)
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{certificate}.pem", f"{certificate}.key.pem")
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"{'https' if certificate else 'http'}://{host}:{server.server_port}"

    def body(self) -> bytes:
        return self.rfile.read(int(self.headers["Content-Length"]))

    def respond(self, status: int, body: bytes | dict[str, object]) -> None:
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        pass


class Proxy(Handler):
    """Requires a password, and connects only to `REMOTE`."""

    rbufsize = 0
    asked: list[str] = []
    forwarded: list[str] = []

    def do_CONNECT(self) -> None:
        self.asked.append(self.path)
        url = urlsplit(f"//{self.path}" if self.command == "CONNECT" else self.path)
        if self.headers["Proxy-Authorization"] != f"Basic {base64.b64encode(b'user:p@ss').decode()}":
            return self.respond(407, b"")
        if url.hostname != REMOTE:
            return self.respond(403, b"")
        with suppress(OSError), socket.create_connection((REMOTE, url.port)) as service:
            self.forwarded.append(self.path)
            if self.command == "CONNECT":
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            else:
                headers = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items() if name.lower() != "proxy-authorization")
                service.sendall(f"{self.command} {self.path.split(url.netloc, 1)[1]} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n".encode())
            other = {service: self.connection, self.connection: service}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                other[ready].sendall(data)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = do_CONNECT


class Refuser(Handler):
    def do_POST(self) -> None:
        self.body()
        self.respond(400, {"__type": "Refused", "message": "reached the service"})


class Authority(Handler):
    stamp: Callable[[bytes], bytes] | None = None

    def do_POST(self) -> None:
        digest, stamp = self.body()[-35:-3], Authority.stamp
        self.respond(200 if stamp else 404, stamp(digest) if stamp else b"")


class Provider(Handler):
    """Exchanges any authorization code for an ID token with `claims`."""

    claims: dict[str, object] = {}
    key = rsa.generate_private_key(65537, 2048)
    # Where the client must name itself. Okta rejects a request with both.
    places = {"header"}

    def do_GET(self) -> None:
        issuer = f"https://{self.headers['Host']}"
        modulus = base64url(self.key.public_key().public_numbers().n.to_bytes(256, "big"))
        endpoints = {it: f"{issuer}/{it}" for it in ("authorization_endpoint", "token_endpoint", "jwks_uri")}
        keys = {"keys": [{"kty": "RSA", "use": "sig", "kid": "1", "n": modulus, "e": "AQAB"}]}
        self.respond(200, keys if self.path == "/jwks_uri" else {"issuer": issuer, **endpoints})

    def do_POST(self) -> None:
        assert "Proxy-Authorization" not in self.headers
        form, basic = dict(parse_qsl(self.body().decode())), self.headers.get("Authorization", "")
        if {place for place, has in (("header", basic), ("body", form.get("client_id"))) if has} != self.places:
            return self.respond(401, {"error": "invalid_request", "error_description": f"name the client in {self.places}"})
        client, secret = map(unquote_plus, base64.b64decode(basic[6:]).decode().split(":")) if basic else (form["client_id"], CLIENT_SECRET)
        if secret != CLIENT_SECRET:
            return self.respond(401, {"error": "invalid_client", "error_description": "The secret has expired.\r\nTrace ID: 1"})
        now = int(time.time())
        claims = {"iss": f"https://{self.headers['Host']}", "aud": client, "sub": "17", "iat": now, "exp": now + 3600} | self.claims
        signed = ".".join(base64url(json.dumps(it).encode()) for it in ({"alg": "RS256", "kid": "1"}, claims))
        self.respond(200, {"id_token": f"{signed}.{base64url(self.key.sign(signed.encode(), padding.PKCS1v15(), SHA256()))}"})
