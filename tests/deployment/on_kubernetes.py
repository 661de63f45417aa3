"""Follows the operations guide on Kubernetes: `on_kubernetes.py SCENARIO`, under kubernetes/cluster.py."""

import json
import socket
import subprocess
import sys

from manual import LONG, ROOT, Client, Page, say, sh, wait_for

SERVERS = "--selector 'app.kubernetes.io/component in (ledger,storage,gateway)'"
page = Page()
if not LONG:
    # DNS has no cache in a short run, so pods need not wait for it. A long run changes nothing.
    sh("sed -i /initialDelaySeconds/d deploy/kubernetes/base/*.yaml")


def pods():
    return {pod["metadata"]["name"]: pod for pod in json.loads(sh(f"kubectl get pods {SERVERS} -o json"))["items"]}


def connect():
    page.run("Connect", "First people")
    return Client("https://custos.custos.svc:7400", retry_for="0s")


def expect_whole(client, nodes, origin=None):
    """Returns the status of a healthy cluster in which no container has crashed."""
    status = wait_for("health", lambda: (it := client.status())["healthy"] and it["fully_redundant"] and it)
    assert [member["vote"] for member in status["ledger_members"]] == ["voter"] * 3, status["ledger_members"]
    assert len(status["nodes"]) == nodes and origin in (None, status["origin"]), status
    for name, pod in pods().items():
        container = pod["status"]["containerStatuses"][0]
        assert container["restartCount"] == 0, (name, container)
    return status


def expect_isolation():
    """Only gateways accept outsiders, and other keys replace no Secret."""
    for pod, port in ("ledger-0.custos-ledger", 7400), ("ledger-0.custos-ledger", 7402), ("storage-0.custos-storage", 7400):
        with socket.socket() as connection:
            connection.settimeout(0.3)
            assert connection.connect_ex((f"custos-{pod}.custos.svc", port)) != 0, (pod, port)
    assert "use the directory of this cluster" in sh("deploy/kubernetes/create-keys.sh trial other", code=3)
    sh("custos ca init --dir other; cp keys/*-key other")
    assert "another authority" in sh("deploy/kubernetes/create-keys.sh trial other", code=3)


def first_starts(count=20):
    page.run("First cluster on Kubernetes")
    client = connect()
    origins = {client.status()["origin"]}
    for number in range(count):
        sh("kubectl delete statefulset,deployment,job,pvc --all --cascade=foreground")
        sh("kubectl apply -k deploy/kubernetes/trial; ready")
        setup = "custos --config keys/setup.toml"
        sh(f"{setup} unit add city --title City; {setup} station add tester --unit city; {setup} key add keys/tester.pem")
        origins.add(expect_whole(client, 3)["origin"])
        assert sh(f"kubectl logs {SERVERS} --tail -1").count("cluster initialized") == 1
        client.check([client.put()])
        say(f"first start {number + 1}")
    assert len(origins) == count + 1


def expect_media(client: Client) -> None:
    """Workers confine ffmpeg in their pods, and make a viewing copy and pictures."""
    page.run("Media workers")
    evidence = json.loads(client.run("put", ROOT / "crates/media/tests/cameras/hev1.mp4", "--json"))["evidence_id"]
    for job in "viewing-copy", "pictures":
        client.run("derived", "make", evidence, job, "--wait")
    assert b"sprite" in client.run("derived", "ls", evidence)
    assert "seccomp" in sh("kubectl logs deployment/custos-media")
    sh("kubectl scale deployment custos-media --replicas 0")


def trial():
    page.run("First cluster on Kubernetes")
    client = connect()
    client.put(9 << 20)
    status = expect_whole(client, 3)
    origin, running = status["origin"], pods()
    assert status["placement_groups"][0]["failure_domain"] == "zone"
    assert all(node["host"] == running[node["name"]]["spec"]["nodeName"] for node in status["nodes"])
    expect_isolation()
    client.check_link("custos.custos.svc")
    assert "needs 3 zones" in sh("custos node drain custos-storage-2", code=3)
    if not LONG:
        return client.check()

    expect_media(client)
    with client.load():
        page.run("Scale up")
        assert all(disk["slots"] > 0 for node in expect_whole(client, 5)["nodes"] for disk in node["disks"])
        page.run("Scale down", "Replace a storage volume", "Replace a ledger volume")
        sh("kubectl delete --wait=false pvc/data-custos-ledger-1 pod/custos-ledger-1; ready")
        sh("kubectl delete --wait=false pvc/{data,disk-0,disk-1}-custos-storage-2 pod/custos-storage-2; ready")
        assert 1 not in [member["id"] for member in expect_whole(client, 3, origin)["ledger_members"]]
        page.run("Upgrade pods")
    assert all(it["spec"]["containers"][0]["image"].endswith("0.3.1") or "deletionTimestamp" in it["metadata"] for it in pods().values())
    expect_whole(client, 3, origin)
    page.run("Stop and start")
    expect_whole(client, 3, origin)
    page.run("Back up in Kubernetes")
    assert "has a majority" in sh("deploy/kubernetes/restore.sh replace-ledger", code=3)
    sh("deploy/kubernetes/restore.sh replace-ledger no-such-backup", code=5)
    expect_whole(client, 3, origin)
    say("all ledger volumes are lost")
    sh("kubectl delete --wait=false pvc,pod --selector app.kubernetes.io/component=ledger")
    sh("ready")
    page.run("Restore in Kubernetes", "Confirm a restore")
    sh("ready")
    expect_whole(client, 3, origin)
    client.check()
    assert [section for section, chapter in page.left().items() if chapter == "Kubernetes"] == ["Production"]


def production():
    page.run("Production")
    client = connect()
    groups = expect_whole(client, 7)["placement_groups"][0]
    assert (groups["erasure_profile"], groups["failure_domain"]) == ("4+2", "host")
    expect_isolation()
    machines = lambda role: {it["spec"]["nodeName"] for name, it in pods().items() if role in name}
    assert len(machines("ledger")) == 3 and machines("ledger").isdisjoint(machines("gateway"))
    say("all roles roll at once to certificates that last a minute")
    with client.load():
        sh("kubectl kustomize deploy/kubernetes/production | sed s/2160h/60s/ | kubectl apply -f -; ready")
        for name in pods():
            wait_for("two renewals", lambda: sh(f"kubectl logs {name}").count("certificates reloaded") >= 2)
    expect_whole(client, 7)
    client.check()


try:
    {"trial": trial, "production": production, "first_starts": first_starts}[sys.argv[1]]()
    say("done")
except BaseException:
    subprocess.run("kubectl get pods,pvc -o wide; kubectl logs -l app.kubernetes.io/name=custos --prefix --tail 25", shell=True)
    raise
