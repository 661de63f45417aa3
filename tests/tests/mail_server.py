"""Runs several kinds of the SMTP server aiosmtpd, and the stand-ins of web_services.py, on free loopback ports.

Usage: mail_server.py CERTIFICATE KEY DIR. Prints a line of JSON with the ports, and then one for each message.
Self-signed certificates go into DIR.
"""

import asyncio
import datetime
import email
import email.policy
import http.server
import pathlib
import ssl
import sys
import threading

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from web_services import ACCESS_TOKEN, WebServices, emit


class Mailbox:
    async def handle_DATA(self, _server: SMTP, session: Session, envelope: Envelope) -> str:
        if "gone@agency.example" in envelope.rcpt_tos:
            return "550 no such mailbox"
        mail = email.message_from_bytes(envelope.original_content, policy=email.policy.default)
        emit({"to": envelope.rcpt_tos[0], "subject": mail["Subject"], "text": mail.get_content(), "hello": session.host_name})
        return "250 OK"

    async def auth_XOAUTH2(self, server: SMTP, _arguments: list[str]) -> AuthResult:
        expected = f"user=custos\x01auth=Bearer {ACCESS_TOKEN}\x01\x01".encode()
        return AuthResult(success=await server.challenge_auth("") == expected, handled=False)


class Chinese(SMTP):
    """Refuses a password, and accepts a mail, in GBK."""

    async def push(self, status: str | bytes) -> None:
        words = "535 请使用授权码登录" if status[:3] == "535" else "250 已接收" if status == "250 OK" else None
        await super().push(words.encode("gbk") if words else status)


class Strict(SMTP):
    async def smtp_RCPT(self, argument: str) -> None:
        if self.session.host_name.endswith(".agency.example"):
            await super().smtp_RCPT(argument)
        else:
            await self.push("504 5.5.2 Helo command rejected")


def authenticate(_server: SMTP, _session: object, _envelope: Envelope, _method: str, login: LoginPassword) -> AuthResult:
    return AuthResult(success=(login.login, login.password) == (b"custos", b"test password"), handled=False)


def self_signed(file: str, key: rsa.RSAPrivateKey, days_left: int) -> ssl.SSLContext:
    """As from `openssl req -x509`: marked as an authority, and with only a common name."""
    name, now = x509.Name.from_rfc4514_string("CN=localhost"), datetime.datetime.now(datetime.UTC)
    dates = [now + datetime.timedelta(days) for days in (-30, days_left)]
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), *dates)
    certificate = builder.add_extension(x509.BasicConstraints(True, None), True).sign(key, hashes.SHA256())
    path = pathlib.Path(sys.argv[3], file)
    path.write_bytes(certificate.public_bytes(Encoding.PEM))
    path.with_suffix(".key").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(path, path.with_suffix(".key"))
    return tls


async def serve(wrapper: ssl.SSLContext | None, kind: type[SMTP] = SMTP, **options: object) -> int:
    if wrapper:
        options.update(auth_require_tls=False, auth_required=True)
    elif "tls_context" in options:
        options.update(require_starttls=True, auth_required=True)
    server = await asyncio.get_running_loop().create_server(
        lambda: kind(Mailbox(), hostname="localhost", authenticator=authenticate, **options), "127.0.0.1", 0, ssl=wrapper
    )
    return server.sockets[0].getsockname()[1]


async def main() -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[1:3])
    key = rsa.generate_private_key(65537, 2048)
    old = self_signed("old.pem", key, 30)
    old.maximum_version = ssl.TLSVersion.TLSv1_2
    old.set_ciphers("AES128-SHA")

    web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), WebServices)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    emit(
        {
            "smtp+plain": await serve(None),
            "smtp": await serve(None, tls_context=tls),
            "smtps": await serve(tls),
            "smtps self-signed": await serve(self_signed("self-signed.pem", key, 30)),
            "smtps expired": await serve(self_signed("expired.pem", key, -1)),
            "smtps old": await serve(old),
            "smtp old": await serve(None, tls_context=old),
            "smtp oauth": await serve(None, tls_context=tls, auth_exclude_mechanism=["PLAIN", "LOGIN"]),
            "smtps gbk": await serve(tls, Chinese, auth_exclude_mechanism=["PLAIN"]),
            "smtps strict": await serve(tls, Strict),
            "http": web.server_port,
        }
    )
    await asyncio.Event().wait()


asyncio.run(main())
