"""Runs the SMTP server aiosmtpd and a receiver of webhooks on free loopback ports.

Usage: mail_server.py CERTIFICATE KEY. Prints a line of JSON with the ports, and then one for each message.
"""

import asyncio
import email
import email.policy
import http.server
import json
import os
import ssl
import sys
import threading

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword


def emit(value: object) -> None:
    os.write(1, (json.dumps(value) + "\n").encode())


class Mailbox:
    async def handle_DATA(self, _server: SMTP, _session: object, envelope: Envelope) -> str:
        if "gone@agency.example" in envelope.rcpt_tos:
            return "550 no such mailbox"
        mail = email.message_from_bytes(envelope.original_content, policy=email.policy.default)
        emit({"to": envelope.rcpt_tos[0], "subject": mail["Subject"], "text": mail.get_content()})
        return "250 OK"


def authenticate(_server: SMTP, _session: object, _envelope: Envelope, _method: str, login: LoginPassword) -> AuthResult:
    return AuthResult(success=(login.login, login.password) == (b"custos", b"test password"), handled=False)


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/secret":
            emit({"to": "webhook", **body})
        self.send_response(204 if self.path == "/secret" else 404)
        self.end_headers()


async def main() -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[1:])

    async def serve(wrapper: ssl.SSLContext | None, **options: object) -> int:
        server = await asyncio.get_running_loop().create_server(
            lambda: SMTP(Mailbox(), hostname="localhost", authenticator=authenticate, **options), "127.0.0.1", 0, ssl=wrapper
        )
        return server.sockets[0].getsockname()[1]

    web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    emit(
        {
            "smtp+plain": await serve(None),
            "smtp": await serve(None, tls_context=tls, require_starttls=True, auth_required=True),
            "smtps": await serve(tls, auth_require_tls=False, auth_required=True),
            "http": web.server_port,
        }
    )
    await asyncio.Event().wait()


asyncio.run(main())
