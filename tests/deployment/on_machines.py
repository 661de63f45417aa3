"""Follows the operations guide on machines with systemd, under machines.py."""

import os
import subprocess
import time

os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"

from collector import Collector
from manual import LONG, Client, Page, say, sh, wait_for

HOSTS = ["custos-1", "custos-2", "custos-3"]
page = Page()


def expect_healthy(client):
    return wait_for("health", lambda: (it := client.status())["healthy"] and it["fully_redundant"] and it)


def slow_upload(client):
    """Stalls one disk until an upload has waited for it. Returns that upload."""
    sh("ssh custos-3 fsfreeze --freeze /srv/custos/disk-1")
    for _ in range(100):
        started, evidence = time.monotonic(), client.put()
        # A gateway waits ten seconds before it writes to another disk.
        if time.monotonic() - started > 10:
            sh("ssh custos-3 fsfreeze --unfreeze /srv/custos/disk-1")
            return evidence
    raise AssertionError("no upload has waited for the disk")


def find_slow_disk(client, collector):
    query = lambda text: sh(f"promtool query instant http://localhost:9090 '{text}' || true")
    series = 'custos_gateway_shard_write_seconds_total{disk="custos-3/disk 1"}'
    wait_for("earlier writes", lambda: client.put() and "=>" in query(series))
    evidence, ended = slow_upload(client), time.monotonic()
    is_write = lambda span: span.get("evidence") == evidence and span.get("disk") == "custos-3/disk 1"
    write = wait_for("the span", lambda: next(filter(is_write, collector.spans), None))
    wait_for("the scrape", lambda: "=>" in query(series + " > 1"))
    sh(f"export ID={evidence}")
    for output in page.run("Find a slow disk"):
        print(output)
        assert "custos-3/disk 1" in output.splitlines()[0]
    say(f"found {time.monotonic() - ended:.0f} s after the upload")

    find = lambda key, value: wait_for(key, lambda: next((it for it in collector.spans if it.get(key) == value), None))
    call = find("parentSpanId", write["spanId"])
    served, root = find("parentSpanId", call["spanId"]), write
    while "parentSpanId" in root:
        root = find("spanId", root["parentSpanId"])
    for span, kind, host, method in [
        (root, "SERVER", "custos-1", "custos.v1.UploadService/UploadEvidence"),
        (call, "CLIENT", "custos-1", "custos.internal.v1.ShardService/Write"),
        (served, "SERVER", "custos-3", "custos.internal.v1.ShardService/Write"),
    ]:
        expected = {"name": method, "rpc.method": method, "rpc.system.name": "grpc", "rpc.response.status_code": "OK"}
        expected |= {"kind": f"SPAN_KIND_{kind}", "host.name": host, "service.name": "custosd", "traceId": write["traceId"]}
        assert span | expected == span, span
    for name, kind, unit in [
        ("rpc.server.call.duration", "histogram", "s"),
        ("custos.gateway.shard_write", "sum", "s"),
        ("custos.disk.free", "gauge", "By"),
        ("process.cpu.time", "sum", "s"),
    ]:
        metric = wait_for(name, lambda: collector.metrics.get(name))
        assert metric["unit"] == unit and metric[kind]["dataPoints"], metric


def change_under_load(client):
    with client.load():
        page.run("Add a disk", "Retire a disk", "Add a node")
        assert "gateway-key" not in sh("ssh store-4 find /etc/custos")
        sh("custos ca init --dir other; custos ca issue store-4 --dir other --role storage")
        assert "another authority" in sh("deploy/install.sh store-4 deploy/cluster/storage.toml other", code=3)
        page.run("Retire a node", "Renew a certificate")
        wait_for("the renewal", lambda: "certificates reloaded" in sh("ssh custos-2 journalctl -u custosd"))
        page.run("Replace a ledger member")


def check_installed_files(origin: str) -> None:
    assert origin in sh("ssh custos-1 cat /var/lib/custos-cluster/origin")
    sh("""sed '1i recovery_key_file = "/etc/custos/recovery.pub"' deploy/cluster/all-roles.toml > recovery.toml""")
    install = "deploy/install.sh custos-1 recovery.toml keys"
    assert "put recovery.pub into the key directory" in sh(install, code=2)
    sh(f"custos recovery init -o recovery && cp recovery/recovery.pub keys && {install}")
    sh("ssh custos-1 cat /etc/custos/recovery.pub | cmp - keys/recovery.pub")


def main():
    collector = Collector()
    page.run("First cluster on machines", "First people", "Prometheus")
    subprocess.Popen(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--log.level=error"])
    client = Client("https://custos-1:7400", retry_for="60s")
    client.put(9 << 20)
    client.check_link("custos-1")
    if LONG:
        change_under_load(client)
    check_installed_files(client.status()["origin"])
    for host in HOSTS:
        settings = "OTEL_EXPORTER_OTLP_ENDPOINT=http://workstation:4317 OTEL_METRIC_EXPORT_INTERVAL=3000"
        sh(f"printf '%s\\n' {settings} | ssh {host} tee /etc/custos/environment")
    page.run("Upgrade machines")
    find_slow_disk(client, collector)

    expect_healthy(client)
    if not LONG:
        return client.check()
    sh("ssh custos-2 'umount -l /srv/custos/disk-1 && mount --bind /srv/custos/disk-2 /srv/custos/disk-1'")
    wait_for("the failure", lambda: not client.status()["healthy"])
    page.run("Replace a disk")
    wait_for("the new disk", lambda: "extents" in sh("ssh custos-2 ls /srv/custos/disk-1"))
    origin = expect_healthy(client)["origin"]
    page.run("Rate", "Repair", "Back up from a machine")
    say("all data directories are lost, and the disks must not serve a second cluster")
    for command in "systemctl stop custosd; rm -r /var/lib/custos", "systemctl start custosd":
        sh("; ".join(f"ssh {host} '{command}'" for host in HOSTS))
    wait_for("the reason", lambda: "no new cluster is founded" in sh("ssh custos-1 journalctl -u custosd -n 5"))
    sh("export SHARES=")  # This cluster runs without a recovery key.
    page.run("Restore on machines", "Confirm a restore")
    assert expect_healthy(client)["origin"] == origin
    client.check()
    assert set(page.left().values()) == {"Kubernetes"}, page.left()


try:
    main()
    say("done")
except BaseException:
    subprocess.run("custos --config keys/wang.fei.toml cluster status", shell=True)
    for host in HOSTS:
        subprocess.run(["ssh", host, "journalctl -u custosd -n 30"])
    raise
