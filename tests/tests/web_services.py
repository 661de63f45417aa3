"""Stand-ins for chat robots, a token endpoint and a monitor, for mail_server.py.

Each robot checks the body, size and signature that its service documents, and refuses as that service does.
The token in the address selects its state: `plain`, `signed`, `busy`, or anything else for a deleted robot.
"""

import base64
import hmac
import http.server
import json
import os
import time
import urllib.parse

SECRET = "test secret"
ACCESS_TOKEN = "token" * 120


def emit(value):
    os.write(1, (json.dumps(value) + "\n").encode())


def signature(key, text):
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()


def dingtalk(token, query, body, size):
    millis = query.get("timestamp", "0")
    is_signed = query.get("sign") == signature(SECRET, f"{millis}\n{SECRET}") and abs(int(millis) / 1000 - time.time()) < 3600
    for is_refused, code, words in [
        (token == "busy", 410100, "send too fast"),
        (token not in ("plain", "signed"), 300005, "token is not exist"),
        (body.get("msgtype") != "text", 300001, "param error"),
        (token == "signed" and not is_signed, 310000, "sign not match"),
        (size > 20000, 460101, "message too long"),
    ]:
        if is_refused:
            return 200, {"errcode": code, "errmsg": words}
    emit({"to": "dingtalk", "text": body["text"]["content"]})
    return 200, {"errcode": 0, "errmsg": "ok"}


def wecom(token, body):
    if token != "plain":
        return 200, {"errcode": 45009 if token == "busy" else 93000, "errmsg": "refused"}
    if body.get("msgtype") != "text":
        return 200, {"errcode": 40008, "errmsg": "invalid message type"}
    emit({"to": "wecom", "text": body["text"]["content"].encode()[:2048].decode(errors="ignore")})
    return 200, {"errcode": 0, "errmsg": "ok"}


def feishu(token, body, size):
    seconds = body.get("timestamp", "0")
    is_signed = body.get("sign") == signature(f"{seconds}\n{SECRET}", "") and abs(int(seconds) - time.time()) < 3600
    for is_refused, code, words in [
        (token not in ("plain", "signed"), 19001, "access token invalid"),
        (body.get("msg_type") != "text" or size > 20000, 19002, "params error"),
        (token == "signed" and not is_signed, 19021, "sign match fail"),
    ]:
        if is_refused:
            return 200, {"code": code, "msg": words}
    emit({"to": "feishu", "text": body["content"]["text"]})
    return 200, {"code": 0, "msg": "success", "data": {}}


def slack(token, body):
    if token != "plain":
        return 404, "no_service"
    emit({"to": "slack", "text": body["text"]})
    return 200, "ok"


def teams(body):
    for attachment in body.get("attachments", []):
        card = attachment["content"]
        if (body["type"], attachment["contentType"], card["type"]) == ("message", "application/vnd.microsoft.card.adaptive", "AdaptiveCard"):
            text = "\n".join(run["text"] for block in card["body"] for run in block["inlines"])
            emit({"to": "teams", "text": text, "event": body.get("event")})


def issue_token(form):
    expected = {
        "grant_type": "client_credentials",
        "client_id": "application",
        "client_secret": "a&b =c",
        "scope": "https://outlook.office365.com/.default",
    }
    if form != expected:
        return 401, {"error": "invalid_client", "error_description": "AADSTS7000215: wrong secret\r\nTrace ID: 1"}
    return 200, {"token_type": "Bearer", "access_token": ACCESS_TOKEN}


def route(address, content):
    url = urllib.parse.urlsplit(address)
    if url.path == "/token":
        return issue_token(dict(urllib.parse.parse_qsl(content.decode())))
    query = {key: values[0] for key, values in urllib.parse.parse_qs(url.query).items()}
    body = json.loads(content)
    match url.path.split("/")[1:]:
        case ["secret"]:
            emit({"to": "webhook", **body})
            return 204, ""
        case ["tickets"]:
            return 200, {"code": 200, "msg": "created"}
        case ["robot", "send"]:
            return dingtalk(query["access_token"], query, body, len(content))
        case ["cgi-bin", "webhook", "send"] | ["forwarded"]:
            return wecom(query["key"], body)
        case ["open-apis", "bot", "v2", "hook", token]:
            return feishu(token, body, len(content))
        case ["services", token]:
            return slack(token, body)
        case ["webhookb2", "IncomingWebhook", "busy"]:
            return 200, "Microsoft Teams endpoint returned HTTP error 429"
        case ["webhookb2", "IncomingWebhook", "plain"]:
            teams(body)
            return 200, "1"
        case ["workflows", "plain", *_]:
            teams(body)
            return 202, ""
        case ["workflows", *_]:
            return 400, {"error": {"code": "WorkflowTriggerIsNotEnabled", "message": "the trigger is suspended"}}
        case ["firewall", *_]:
            return 200, f"<html>{address} is blocked</html>"
    return 404, f"cannot post to {address}"


class WebServices(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.answer(*route(self.path, self.rfile.read(int(self.headers["Content-Length"]))))

    def do_GET(self):
        if self.path == "/ping":
            emit({"to": "monitor"})
        replies = {"/ping": (202, ""), "/deleted": (200, "OK (not found)"), "/paused": (200, {"ok": False})}
        self.answer(*replies.get(self.path, (404, "")))

    def answer(self, status, reply):
        self.send_response(status)
        self.end_headers()
        self.wfile.write((reply if isinstance(reply, str) else json.dumps(reply)).encode())
