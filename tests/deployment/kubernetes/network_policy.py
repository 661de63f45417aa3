"""Enforces NetworkPolicies with nftables.

The rules filter what a node forwards, after Service addresses have been translated. The kubelet's probes start on the
node, so they always pass. Connections that are already open survive a change of policy.
"""

import json
import socket
import threading
from collections import namedtuple

from machine import CONTROL_PLANE_ADDRESS, DNS_ADDRESS, STATE, background, run, write
from nodes import CNI_PLUGINS

Pod = namedtuple("Pod", "namespace labels address ports")
# Policies know the DNS server by the labels that it has in most clusters.
DNS = Pod("kube-system", {"k8s-app": "kube-dns"}, DNS_ADDRESS,
          [{"name": "dns", "protocol": "UDP", "containerPort": 53}])

# The API learns a pod's address only after its containers have started. This CNI plugin reports it earlier and waits
# for the rules, so that even the pod's first packet is judged correctly.
PLUGIN_PORT = 10300
PLUGIN = f"""#!/bin/sh
[ "$CNI_COMMAND" = ADD ] || exit 0
printf '%s\\n' "$CNI_ARGS" "$(cat)" | busybox nc {CONTROL_PLANE_ADDRESS} {PLUGIN_PORT}
"""


def selects(selector, labels):
    def holds(key, operator, values=()):
        among, exists = labels.get(key) in values, key in labels
        return {"In": among, "NotIn": not among, "Exists": exists, "DoesNotExist": not exists}[operator]

    return (selector.get("matchLabels", {}).items() <= labels.items()
            and all(holds(**expression) for expression in selector.get("matchExpressions", [])))


def peer_matches(peer, field, home, pods, namespaces):
    """Returns nftables expressions, any of which identifies the peer of a policy in the namespace `home`."""
    if block := peer.get("ipBlock"):
        exceptions = "".join(f" ip {field} != {network}" for network in block.get("except", []))
        return [] if ":" in block["cidr"] else [f"ip {field} {block['cidr']}{exceptions}"]
    within = [home]
    if "namespaceSelector" in peer:
        within = [name for name, labels in namespaces.items() if selects(peer["namespaceSelector"], labels)]
    found = [pod.address for pod in pods
             if pod.namespace in within and selects(peer.get("podSelector", {}), pod.labels)]
    return [f"ip {field} {{ {', '.join(found)} }}"] if found else []


def port_matches(port, pods):
    protocol, wanted = port["protocol"].lower(), port.get("port")
    if wanted is None:
        return [f"meta l4proto {protocol}"]
    if isinstance(wanted, int):
        return [f"{protocol} dport >= {wanted} {protocol} dport <= {port.get('endPort', wanted)}"]
    return [f"ip daddr {pod.address} {protocol} dport {own['containerPort']}" for pod in pods for own in pod.ports
            if (own.get("name"), own["protocol"]) == (wanted, port["protocol"])]


def chain(direction, policies, pods, namespaces):
    """Returns the chain for one direction. A packet has to be accepted by both."""
    near, far, key = {"Ingress": ("daddr", "saddr", "from"), "Egress": ("saddr", "daddr", "to")}[direction]
    accepts, drops = [], []
    for policy in policies:
        spec, scope = policy["spec"], (policy["metadata"]["namespace"], pods, namespaces)
        if direction not in spec["policyTypes"]:
            continue
        for subject in peer_matches({"podSelector": spec.get("podSelector", {})}, near, *scope):
            drops.append(f"{subject} counter drop")
            for rule in spec.get(direction.lower(), []):
                peers = ports = [""]
                if rule.get(key):
                    peers = [match for peer in rule[key] for match in peer_matches(peer, far, *scope)]
                if rule.get("ports"):
                    ports = [match for port in rule["ports"] for match in port_matches(port, pods)]
                accepts += [f"{subject} {peer} {port} accept" for peer in peers for port in ports]
    head = [f"chain {direction} {{", "type filter hook forward priority 0", "ct state established,related accept"]
    return "\n".join([*head, *accepts, *drops, "}\n"])


class Enforcer:
    def __init__(self, nodes):
        self.nodes = nodes
        self.changed = threading.Condition()
        self.policies, self.pods, self.namespaces = [], {}, {}
        self.owners = {}  # The UID of the pod that was last given each address.
        self.applied = None

    def update(self, policies, pods, namespaces):
        with self.changed:
            self.policies = policies
            self.pods = {pod["metadata"]["uid"]: pod for pod in pods}
            self.namespaces = {item["metadata"]["name"]: item["metadata"]["labels"] for item in namespaces}
            self.apply()
            self.changed.notify_all()

    def serve_plugin(self, server):
        while True:
            with server.accept()[0] as connection, connection.makefile() as lines, self.changed:
                try:
                    uid = dict(pair.split("=") for pair in lines.readline().strip().split(";"))["K8S_POD_UID"]
                    result = json.loads(lines.readline())["prevResult"]
                    self.owners[result["ips"][0]["address"].split("/")[0]] = uid
                    self.changed.wait_for(lambda: uid in self.pods, timeout=5)
                    self.apply()
                    connection.sendall(json.dumps(result).encode())
                except (ConnectionError, ValueError):
                    pass  # The plugin was killed because its pod is no longer wanted.

    def apply(self):
        pods = [DNS]
        for address, uid in self.owners.items():
            if pod := self.pods.get(uid):
                ports = [port for container in pod["spec"]["containers"] for port in container.get("ports", [])]
                pods.append(Pod(pod["metadata"]["namespace"], pod["metadata"].get("labels", {}), address, ports))
        chains = "".join(chain(direction, self.policies, pods, self.namespaces) for direction in ("Ingress", "Egress"))
        if chains != self.applied:
            rules = f"table ip policies\ndelete table ip policies\ntable ip policies {{\n{chains}}}\n"
            path = write(STATE / "policies.nft", rules)
            for node in self.nodes:
                run(*node.in_network, "nft", "--file", path)
            self.applied = chains


def start(api, nodes):
    enforcer = Enforcer(nodes)
    write(CNI_PLUGINS / "network-policy", PLUGIN, 0o755)
    background(enforcer.serve_plugin, socket.create_server((CONTROL_PLANE_ADDRESS, PLUGIN_PORT)))
    api.follow(enforcer.update, "/apis/networking.k8s.io/v1/networkpolicies", "/api/v1/pods", "/api/v1/namespaces")
