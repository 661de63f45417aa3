"""The nodes, each a containerd, a kubelet and a kube-proxy in namespaces of its own, and the network between them."""

import re
from pathlib import Path

import machine
from images import BUSYBOX
from machine import CONTROL_PLANE_ADDRESS, DNS_ADDRESS, KUBECONFIG, STATE, daemon, run, wait_for, write

# What each node claims to have, so that manifests with production-sized requests can be scheduled unchanged.
CPUS = 64
MEMORY_GIB = 256

CNI_PLUGINS = Path("/run/cni-plugins")
# The kubelet insists on setting these for the whole machine, so it is given ordinary files in their place.
HOST_SYSCTLS = ("vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops "
                "kernel/keys/root_maxkeys kernel/keys/root_maxbytes")
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"x509": {"clientCAFile": f"{STATE}/pki/ca.crt"}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "tlsCertFile": f"{STATE}/pki/admin.crt",
    "tlsPrivateKeyFile": f"{STATE}/pki/admin.key",
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
    "clusterDNS": [DNS_ADDRESS],
    "clusterDomain": "cluster.local",
    "resolvConf": "",
    "volumePluginDir": "/var/lib/volume-plugins",
    "featureGates": {"KubeletCrashLoopBackOffMax": True},
    "crashLoopBackOff": {"maxContainerRestartPeriod": "2s"},
    "syncFrequency": "3s",  # Bounds how long a changed ConfigMap or Secret takes to reach a pod.
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "cpuCFSQuota": False,
    "failSwapOn": False,
    "failCgroupV1": False,
    "oomScoreAdj": 0,
    "makeIPTablesUtilChains": False,
    "evictionHard": {"memory.available": "0%"},
    "imageGCHighThresholdPercent": 100,
}


def cni_directory():
    places = map(Path, ("/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin"))
    return next((place for place in places if (place / "ptp").exists()), None)


class Node:
    def __init__(self, number):
        self.name = f"node-{number}"
        self.zone = f"zone-{'abc'[(number - 1) % 3]}"
        self.address = f"10.200.0.{10 + number}"
        self.pod_network = f"10.244.{number}.0/24"
        self.directory = STATE / self.name
        # In memory, because unmounting a container's overlay flushes the whole file system beneath it.
        self.images = Path("/run/images") / self.name
        self.in_network = ["nsenter", f"--net=/run/netns/{self.name}"]

    def start(self, api, cluster):
        containerd_log = STATE / "logs" / f"{self.name}-containerd.log"
        script = write(self.directory / "start.sh", f"""
            busybox hostname {self.name}
            mkdir -p {self.directory}/log
            mount --bind {self.directory}/log /var/log
            for path in /var/lib /run/containerd /run/netns; do mount --mkdir -t tmpfs tmpfs $path; done
            umount --lazy /sys
            mount -t sysfs -o ro sysfs /sys
            {machine.cgroup_mounts()}
            mount --bind {self.describe_processors()} /sys/devices/system
            mount --bind {self.describe_memory()} /proc/meminfo
            for name in {HOST_SYSCTLS}; do
                install -D /proc/sys/$name /var/lib/sysctl/$name
                mount --bind /var/lib/sysctl/$name /proc/sys/$name
            done
            mount --make-rshared /
            containerd --config {self.configure_containerd()} > {containerd_log} 2>&1 &
            until grep -qs 'Start streaming server' {containerd_log}; do kill -0 $!; sleep 0.2; done
            exec kubelet --config {write(self.directory / "kubelet.json", KUBELET)} --kubeconfig {KUBECONFIG} \\
                --root-dir {self.directory}/kubelet --node-ip {self.address} --housekeeping-interval 1m \\
                --node-labels topology.kubernetes.io/zone={self.zone}
        """)
        join = machine.create_cgroup(f"{cluster}-{self.name}")
        daemon(f"{self.name}-kubelet", *self.in_network, "sh", "-ec",
               f"{join} exec unshare --cgroup --uts --mount --propagation slave sh -e {script}")
        wait_for(f"{self.name} to register", lambda: api.get(f"/api/v1/nodes/{self.name}"))
        start_proxy(self.name, self, self.in_network)

    def describe_processors(self):
        root = Path("/run/hardware") / self.name
        write(root / "cpu/online", f"0-{CPUS - 1}\n")
        for cpu in range(CPUS):
            write(root / f"cpu/cpu{cpu}/topology/core_id", f"{cpu}\n")
            write(root / f"cpu/cpu{cpu}/topology/physical_package_id", "0\n")
        return root

    def describe_memory(self):
        text = re.sub(r"MemTotal:.*", f"MemTotal: {MEMORY_GIB << 20} kB", Path("/proc/meminfo").read_text())
        return write(self.directory / "meminfo", text)

    def configure_containerd(self):
        # Without a bridge, even traffic between the pods of one node is routed, and so meets the network policies.
        addresses = {"type": "host-local", "subnet": self.pod_network, "routes": [{"dst": "0.0.0.0/0"}]}
        plugins = [{"type": "ptp", "ipam": addresses}, {"type": "network-policy"}]
        write(self.directory / "cni/pods.conflist", {"cniVersion": "0.4.0", "name": "pods", "plugins": plugins})
        return write(self.directory / "containerd.toml", f"""
            version = 2
            root = "{self.images}"
            disabled_plugins = ["io.containerd.internal.v1.opt"]
            [plugins."io.containerd.grpc.v1.cri"]
            sandbox_image = "{BUSYBOX}"
            restrict_oom_score_adj = true
            disable_apparmor = true  # It would load a profile into the host's kernel.
            stats_collect_period = 600
            [plugins."io.containerd.grpc.v1.cri".cni]
            bin_dir = "{CNI_PLUGINS}"
            conf_dir = "{self.directory}/cni"
        """)


def connect(nodes):
    """Joins the control plane and the nodes by a bridge, with a route to each node's pods."""
    run("cp", "--recursive", "--symbolic-link", cni_directory(), CNI_PLUGINS)
    routes = {node: f"route add {node.pod_network} via {node.address}\n" for node in nodes}
    run("ip", "-batch", "-", stdin=f"""
        link set lo up
        link add cluster address 02:00:00:00:00:01 up type bridge
        address add {CONTROL_PLANE_ADDRESS}/24 dev cluster
        address add {DNS_ADDRESS}/24 dev cluster
        route add {machine.SERVICE_NETWORK} dev cluster
    """ + "".join(routes.values()))
    # Both settings belong to the network namespace. The first spares bridged packets this namespace's firewall.
    run("busybox", "sysctl", "-ew", "net.bridge.bridge-nf-call-iptables=0", "net.ipv4.ip_forward=1")
    for node in nodes:
        run("ip", "netns", "add", node.name)
        run(*f"ip link add {node.name} up master cluster type veth peer eth0 netns {node.name}".split())
        run(*node.in_network, "ip", "-batch", "-", stdin=f"""
            link set lo up
            link set eth0 up
            address add {node.address}/24 dev eth0
            route add default via {CONTROL_PLANE_ADDRESS}
            route add unreachable {node.pod_network}
        """ + "".join(route for other, route in routes.items() if other is not node))


def start_proxy(name, node, in_network):
    # The zeros keep kube-proxy away from the conntrack settings, some of which are the host's.
    daemon(f"{name}-proxy", *in_network, "kube-proxy", "--kubeconfig", KUBECONFIG, "--proxy-mode=nftables",
           "--hostname-override", node.name, "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
           "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0")
    wait_for(f"Services on {name}", lambda: machine.API_SERVICE_ADDRESS in run(*in_network, "nft", "list ruleset"))


def wait_until_ready(api, nodes):
    # The command needs Services too. A kube-proxy has to belong to a node, so this one borrows a name.
    start_proxy("control-plane", nodes[0], [])
    for node in nodes:
        wait_for(f"{node.name} to be ready", lambda: not api.get(f"/api/v1/nodes/{node.name}")["spec"].get("taints"))
