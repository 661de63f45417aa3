"""The default StorageClass, and a provisioner that gives each claim an ext4 file system on its pod's node."""

from urllib.error import HTTPError

from machine import run

PROVISIONER = "custos.test/local"
VOLUMES = "/api/v1/persistentvolumes"
REAL_SIZE = "4G"  # Sparse, and the same whatever is claimed.


def share(directory):
    """Makes later mounts in the directory appear on the nodes. This has to precede their start."""
    directory.mkdir()
    run("mount", "--bind", "--make-shared", directory, directory)


def provision(api, claim, node, path):
    image = path.with_suffix(".img")
    run("mkfs.ext4", "-q", "-m0", "-E", "lazy_itable_init,lazy_journal_init", image, REAL_SIZE)
    run("mount", "--mkdir", "-o", "loop,noinit_itable", image, path)
    image.unlink()  # The space and the loop device are now freed with the last mount, however the cluster ends.
    on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    api.create(VOLUMES, path.name, {"pv.kubernetes.io/provisioned-by": PROVISIONER}, spec={
        "local": {"path": str(path)},
        "capacity": claim["spec"]["resources"]["requests"],
        "accessModes": claim["spec"]["accessModes"],
        "storageClassName": claim["spec"]["storageClassName"],
        "claimRef": {key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
        "persistentVolumeReclaimPolicy": "Delete",
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
    })


def delete(api, path):
    run("umount", "--lazy", path)
    try:
        api.request("DELETE", f"{VOLUMES}/{path.name}").read()
    except HTTPError as error:
        if error.code != 404:  # A test may have deleted it first.
            raise


def start(api, directory):
    def reconcile(claims, volumes):
        for claim in claims:
            notes, path = claim["metadata"].get("annotations", {}), directory / f"pvc-{claim['metadata']['uid']}"
            node = notes.get("volume.kubernetes.io/selected-node")
            if node and notes.get("volume.kubernetes.io/storage-provisioner") == PROVISIONER and not path.exists():
                provision(api, claim, node, path)
        for volume in volumes:
            path = directory / volume["metadata"]["name"]
            state = volume["status"].get("phase"), volume["spec"]["persistentVolumeReclaimPolicy"]
            if state == ("Released", "Delete") and path.is_mount():
                delete(api, path)

    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    api.create("/apis/storage.k8s.io/v1/storageclasses", "local", default,
               provisioner=PROVISIONER, volumeBindingMode="WaitForFirstConsumer")
    api.follow(reconcile, "/api/v1/persistentvolumeclaims", VOLUMES)
