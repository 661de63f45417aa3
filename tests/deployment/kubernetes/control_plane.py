"""Starts etcd, the API server, the controller manager and the scheduler."""

from ipaddress import ip_address

from cryptography import x509

import pki
from api import Api
from machine import API_SERVICE_ADDRESS, CONTROL_PLANE_ADDRESS, KUBECONFIG, SERVICE_NETWORK, STATE
from machine import daemon, wait_for, write

URL = f"https://{CONTROL_PLANE_ADDRESS}:6443"
AUTHORITY, CERTIFICATE, KEY = (f"{STATE}/pki/{name}" for name in ("ca.crt", "admin.crt", "admin.key"))
# Objects of these kinds can be applied, but nothing validates them and no operator acts on them.
CUSTOM_KINDS = {"cert-manager.io": ["Issuer", "Certificate"], "monitoring.coreos.com": ["PodMonitor", "PrometheusRule"]}


def write_credentials():
    """All components share the administrator's identity: only the rights of pods are under test."""
    authority_key, key = pki.NEW_KEY["ECDSA"](), pki.NEW_KEY["ECDSA"]()
    authority = pki.certify(authority_key, [(x509.OID_COMMON_NAME, "kubernetes")], ["cert sign"])
    subject = [(x509.OID_ORGANIZATION_NAME, "system:masters"), (x509.OID_COMMON_NAME, "admin")]
    names = [x509.IPAddress(ip_address(address)) for address in (CONTROL_PLANE_ADDRESS, API_SERVICE_ADDRESS)]
    names += [x509.DNSName(f"kubernetes.default{suffix}") for suffix in ("", ".svc", ".svc.cluster.local")]
    certificate = pki.certify(key, subject, ["server auth", "client auth"], names, (authority, authority_key))
    write(AUTHORITY, pki.certificate_pem(authority))
    write(CERTIFICATE, pki.certificate_pem(certificate))
    write(KEY, pki.key_pem(key), 0o600)
    write(KUBECONFIG, {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "test", "cluster": {"server": URL, "certificate-authority": AUTHORITY}}],
        "users": [{"name": "admin", "user": {"client-certificate": CERTIFICATE, "client-key": KEY}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
        "current-context": "test",
    }, 0o600)


def define_custom_kinds(api):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for group, kinds in CUSTOM_KINDS.items():
        for kind in kinds:
            plural = f"{kind.lower()}s"
            api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", f"{plural}.{group}", spec={
                "group": group,
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
            })


def start():
    """Returns a client once the API server is ready."""
    write_credentials()
    daemon("etcd", "etcd", "--data-dir", STATE / "etcd", "--unsafe-no-fsync", "--log-level=error")
    daemon("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--authorization-mode=RBAC",
           "--advertise-address", CONTROL_PLANE_ADDRESS, "--service-cluster-ip-range", SERVICE_NETWORK,
           "--client-ca-file", AUTHORITY, "--tls-cert-file", CERTIFICATE, "--tls-private-key-file", KEY,
           "--kubelet-client-certificate", CERTIFICATE, "--kubelet-client-key", KEY,
           "--kubelet-preferred-address-types=InternalIP", "--enable-priority-and-fairness=false",
           "--service-account-key-file", KEY, "--service-account-signing-key-file", KEY,
           "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
           "--feature-gates=PodTopologyLabelsAdmission=true")
    api = Api(URL, AUTHORITY, CERTIFICATE, KEY)
    wait_for("the API server", lambda: api.request("GET", "/readyz").read())
    define_custom_kinds(api)
    common = ["--kubeconfig", KUBECONFIG, "--leader-elect=false", "--secure-port=0"]
    daemon("scheduler", "kube-scheduler", *common)
    # On a busy machine a node that is slow to report is not a node that has failed.
    daemon("controller-manager", "kube-controller-manager", *common, "--node-monitor-grace-period=10m",
           "--root-ca-file", AUTHORITY, "--service-account-private-key-file", KEY, "--kube-api-qps=200",
           "--kube-api-burst=400", "--flex-volume-plugin-dir=/var/lib/volume-plugins")
    return api
