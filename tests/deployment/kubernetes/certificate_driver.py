"""A stand-in for cert-manager's CSI driver: gives each pod a certificate from a CA Issuer, and renews it."""

import base64
import os
import re
import shutil
import sys
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path
from string import Template

import grpc
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

import pki
from machine import background, wait_for, write

NAME = "csi.cert-manager.io"
FROM_KUBELET = "csi.storage.k8s.io/"
VARIABLES = {"POD_NAME": "pod.name", "POD_NAMESPACE": "pod.namespace", "POD_UID": "pod.uid",
             "SERVICE_ACCOUNT_NAME": "serviceAccount.name"}
DEFAULTS = {
    "issuer-name": "", "issuer-kind": "Issuer", "issuer-group": "cert-manager.io", "common-name": "",
    "organizationalunits": "", "dns-names": "", "uri-sans": "", "key-usages": "digital signature,key encipherment",
    "duration": "2160h", "renew-before": "", "fs-group": "0", "key-algorithm": "RSA", "key-encoding": "PKCS1",
}
RETRY_SECONDS = 5


def seconds(duration):
    part = r"([\d.]+)([hms])"
    if not re.fullmatch(f"({part})+", duration):
        raise ValueError(f"invalid duration {duration!r}")
    return sum(float(count) * {"h": 3600, "m": 60, "s": 1}[unit] for count, unit in re.findall(part, duration))


class Volume:
    def __init__(self, api, path, context):
        self.api, self.path = api, path
        self.lock, self.removed = threading.Lock(), threading.Event()
        known = {f"{NAME}/{key}" for key in DEFAULTS}
        if unknown := [key for key in context if key not in known and not key.startswith(FROM_KUBELET)]:
            raise ValueError(f"unknown attributes {unknown}")
        self.variables = {variable: context[FROM_KUBELET + key] for variable, key in VARIABLES.items()}
        self.settings = {key: context.get(f"{NAME}/{key}", default) for key, default in DEFAULTS.items()}
        if not self.settings["issuer-name"] or self.settings["issuer-kind"] != "Issuer":
            raise ValueError("issuer-name has to name an Issuer")
        self.lifetime = seconds(self.settings["duration"])
        self.renew_after = self.lifetime - seconds(self.settings["renew-before"] or f"{self.lifetime / 3}s")
        if self.renew_after <= 0:
            raise ValueError("renew-before has to be less than duration")

    def values(self, key):
        text = Template(self.settings[key]).substitute(self.variables)
        return [value.strip() for value in ([text] if key == "common-name" else text.split(",")) if value.strip()]

    def issue(self):
        """Returns the text of each file."""
        namespace = f"v1/namespaces/{self.variables['POD_NAMESPACE']}"
        issuer = self.api.get("/apis/{issuer-group}/{}/issuers/{issuer-name}".format(namespace, **self.settings))
        secret = self.api.get(f"/api/{namespace}/secrets/{issuer['spec']['ca']['secretName']}")["data"]
        chain = x509.load_pem_x509_certificates(base64.b64decode(secret["tls.crt"]))
        signer = chain[0], load_pem_private_key(base64.b64decode(secret["tls.key"]), None)
        subject = [(x509.OID_ORGANIZATIONAL_UNIT_NAME, unit) for unit in self.values("organizationalunits")]
        subject += [(x509.OID_COMMON_NAME, name) for name in self.values("common-name")]
        names = [x509.DNSName(name) for name in self.values("dns-names")]
        names += [x509.UniformResourceIdentifier(uri) for uri in self.values("uri-sans")]
        key = pki.NEW_KEY[self.settings["key-algorithm"]]()
        leaf = pki.certify(key, subject, self.values("key-usages"), names, signer, timedelta(seconds=self.lifetime))
        intermediates = [link for link in chain if link.subject != link.issuer]
        return {
            "tls.crt": "".join(map(pki.certificate_pem, [leaf, *intermediates])),
            "tls.key": pki.key_pem(key, self.settings["key-encoding"]),
            "ca.crt": pki.certificate_pem(chain[-1]),
        }

    def refresh(self):
        """Replaces all the files in one step, as the kubelet does for a Secret."""
        version, current = self.path / f"..{time.time_ns()}", self.path / "..data"
        for name, text in self.issue().items():
            os.chown(write(version / name, text, 0o440), 0, int(self.settings["fs-group"]))
            if not (self.path / name).is_symlink():
                (self.path / name).symlink_to(f"..data/{name}")
        previous = current.resolve() if current.exists() else None
        (self.path / "..data_tmp").symlink_to(version.name)
        (self.path / "..data_tmp").replace(current)
        if previous:
            shutil.rmtree(previous)

    def keep_fresh(self):
        delay = self.renew_after
        while not self.removed.wait(delay):
            try:
                with self.lock:
                    if not self.removed.is_set():
                        self.refresh()
                delay = self.renew_after
            except (OSError, KeyError, ValueError) as error:
                print(f"cannot renew the certificate of {self.variables['POD_NAME']}: {error!r}", file=sys.stderr)
                delay = RETRY_SECONDS

    def remove(self):
        with self.lock:
            self.removed.set()
            shutil.rmtree(self.path, ignore_errors=True)


def encode(*strings):
    """Returns a protobuf message whose fields 1, 2 and so on are these strings, each of less than 128 bytes."""
    return b"".join(bytes([number << 3 | 2, len(text)]) + text.encode() for number, text in enumerate(strings, 1))


def decode(message):
    """Returns the values of a protobuf message by field number. So few are needed that generated code would not pay."""
    stream, fields = iter(message), defaultdict(list)

    def varint():
        byte = next(stream, 0)
        return byte if byte < 128 else byte - 128 + (varint() << 7)

    while tag := varint():
        value = varint()
        fields[tag >> 3].append(bytes(next(stream) for _ in range(value)) if tag & 7 == 2 else value)
    return fields


class Driver(grpc.GenericRpcHandler):
    """The kubelet's plugin registration service and the CSI node service, on one socket."""

    def __init__(self, api, node):
        self.api, self.volumes = api, {}
        self.methods = {
            "GetInfo": lambda *_: encode("CSIPlugin", NAME, "", "1.0.0"),
            "NotifyRegistrationStatus": lambda *_: encode(),
            "NodeGetInfo": lambda *_: encode(node.name),
            "NodeGetCapabilities": lambda *_: encode(),
            "NodePublishVolume": self.publish,
            "NodeUnpublishVolume": self.unpublish,
        }

    def service(self, details):
        method = self.methods.get(details.method.rpartition("/")[2])
        return method and grpc.unary_unary_rpc_method_handler(method, decode)

    def publish(self, request, call):
        path, read_only = Path(request[4][0].decode()), any(request[6])
        context = {pair[1][0].decode(): b"".join(pair[2]).decode() for pair in map(decode, request[8])}
        if not read_only:
            call.abort(grpc.StatusCode.INVALID_ARGUMENT, "the volume has to set readOnly")
        if path not in self.volumes:
            try:
                volume = Volume(self.api, path, context)
                volume.refresh()
            except (OSError, KeyError, ValueError) as error:
                call.abort(grpc.StatusCode.INVALID_ARGUMENT, f"{error!r} {getattr(error, 'url', '')}")
            self.volumes[path] = volume
            background(volume.keep_fresh)
        return encode()

    def unpublish(self, request, _call):
        if volume := self.volumes.pop(Path(request[2][0].decode()), None):
            volume.remove()
        return encode()


def start(api, nodes):
    api.create("/apis/storage.k8s.io/v1/csidrivers", NAME,
               spec={"attachRequired": False, "podInfoOnMount": True, "volumeLifecycleModes": ["Ephemeral"]})
    for node in nodes:
        registry = node.directory / "kubelet/plugins_registry"
        registry.mkdir(parents=True)
        server = grpc.server(ThreadPoolExecutor(1), [Driver(api, node)])
        server.add_insecure_port(f"unix:{registry}/certificates.sock")
        server.start()
        background(lambda _server: threading.Event().wait(), server)  # A server stops when nothing refers to it.


def wait_until_registered(api, nodes):
    for node in nodes:
        path = f"/apis/storage.k8s.io/v1/csinodes/{node.name}"
        wait_for(f"the certificate driver on {node.name}", lambda: api.get(path)["spec"]["drivers"])
