"""Cluster DNS: A records for Services and for the pods behind headless ones, over UDP."""

import socket
import struct
import time

from machine import DNS_ADDRESS, background

HEADER_SIZE = 12
TYPE_A = CLASS_IN = 1
AUTHORITATIVE_ANSWER = 0x8580
NO_SUCH_NAME = 3
NAME_IN_QUESTION = 0xC000 | HEADER_SIZE
TTL_SECONDS = 1


def records_of(services, slices):
    """Returns the addresses of each name."""
    records = {}
    for service in services:
        if (address := service["spec"].get("clusterIP", "None")) != "None":
            records["{name}.{namespace}.svc.cluster.local".format(**service["metadata"])] = {address}
    for part in slices:
        labels = part["metadata"].get("labels", {})
        if "service.kubernetes.io/headless" not in labels:
            continue
        name = f"{labels['kubernetes.io/service-name']}.{part['metadata']['namespace']}.svc.cluster.local"
        for endpoint in part.get("endpoints") or []:
            if endpoint["conditions"].get("ready", True):  # Always true under publishNotReadyAddresses.
                address = endpoint["addresses"][0]
                for owner in (name, f"{endpoint.get('hostname', address.replace('.', '-'))}.{name}"):
                    records.setdefault(owner, set()).add(address)
    return records


def answer(query, look_up):
    labels, at = [], HEADER_SIZE
    while length := query[at]:
        labels.append(query[at + 1:at + 1 + length].decode("latin-1").lower())
        at += 1 + length
    kind, _ = struct.unpack_from("!HH", query, at + 1)
    known = look_up(".".join(labels))
    record = struct.pack("!HHHIH", NAME_IN_QUESTION, TYPE_A, CLASS_IN, TTL_SECONDS, 4)
    answers = [record + socket.inet_aton(address) for address in known if kind == TYPE_A]
    header = struct.pack("!5H", AUTHORITATIVE_ANSWER | (0 if known else NO_SUCH_NAME), 1, len(answers), 0, 0)
    return query[:2] + header + query[HEADER_SIZE:at + 5] + b"".join(answers)


def start(api, cache_seconds):
    records, cache = {}, {}
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((DNS_ADDRESS, 53))

    def update(services, slices):
        nonlocal records
        records = records_of(services, slices)

    def look_up(name):
        """Like CoreDNS, this also caches that a name does not exist."""
        if name not in cache or cache[name][0] <= time.monotonic():
            cache[name] = time.monotonic() + cache_seconds, records.get(name, ())
        return cache[name][1]

    def serve():
        while True:
            query, client = server.recvfrom(4096)
            try:
                server.sendto(answer(query, look_up), client)
            except (IndexError, struct.error, OSError):
                pass  # The query is malformed, or a test has cut the client off.

    api.follow(update, "/api/v1/services", "/apis/discovery.k8s.io/v1/endpointslices")
    background(serve)
