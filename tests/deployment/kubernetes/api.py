"""A small client for the Kubernetes API."""

import http.client
import json
import ssl
import threading
import time
import urllib.request

from machine import background


class Api:
    def __init__(self, url, authority, certificate, key):
        self.url = url
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.load_verify_locations(authority)
        self.tls.load_cert_chain(certificate, key)

    def request(self, method, path, body=None):
        """Returns the response. Every failure, including an HTTP error status, is an OSError."""
        data = body and json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        return urllib.request.urlopen(request, context=self.tls)

    def get(self, path):
        return json.load(self.request("GET", path))

    def create(self, path, name, annotations=None, **fields):
        self.request("POST", path, {"metadata": {"name": name, "annotations": annotations}, **fields}).read()

    def follow(self, reconcile, *paths):
        """Calls `reconcile` with one list of objects for each path whenever any of them has changed."""
        lists, changed = {path: [] for path in paths}, threading.Event()

        def watch(path):
            while True:
                try:
                    for objects in self.states(path):
                        lists[path] = objects
                        changed.set()
                except (OSError, http.client.HTTPException):
                    time.sleep(1)  # Gives an overloaded server room before the next attempt.

        def react():
            while changed.wait():
                changed.clear()
                reconcile(*lists.values())

        for path in paths:
            background(watch, path)
        background(react)

    def states(self, path):
        """Yields the objects of a collection, now and after each change, until the server ends the watch."""
        listing = self.get(path)
        objects = {item["metadata"]["uid"]: item for item in listing["items"]}
        yield list(objects.values())
        with self.request("GET", f"{path}?watch=1&resourceVersion={listing['metadata']['resourceVersion']}") as lines:
            for event in map(json.loads, lines):
                if event["type"] == "ERROR":
                    return
                uid = event["object"]["metadata"]["uid"]
                objects[uid] = event["object"]
                if event["type"] == "DELETED":
                    del objects[uid]
                yield list(objects.values())
