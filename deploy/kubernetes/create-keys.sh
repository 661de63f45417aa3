#!/bin/sh
# Creates the keys and certificates that are missing in DIR, and stores those that pods need as Secrets.
set -eu
usage() {
    cat >&2 <<EOF
usage: $0 trial|production DIR

Environment: NAMESPACE (custos). For trial: STORAGE_PODS (16), the number of storage pods that get a
certificate, and GATEWAY_HOSTS, further names that clients use, separated by commas.
EOF
    exit 2
}
[ $# = 2 ] || usage
overlay=$1 dir=$2 namespace=${NAMESPACE:-custos}
case $overlay in trial | production) ;; *) usage ;; esac

# Keys of another directory would lock out a running cluster, and could make its evidence unreadable.
read_secret() { # SECRET FILE
    kubectl -n "$namespace" get secret "$1" --ignore-not-found -o go-template="{{index .data \"$2\"}}"
}
check() { # SECRET FILE
    stored=$(read_secret "$@")
    # `custosd key add` appends to the file.
    bytes=$(echo "$stored" | base64 -d | wc -c)
    if [ -n "$stored" ] && ! echo "$stored" | base64 -d | cmp -s -n "$bytes" - "$dir/$2"; then
        echo "error: $dir/$2 is missing or differs from the Secret $1; use the directory of this cluster" >&2
        exit 3
    fi
}
check custos-gateway-key gateway-key
check custos-backup-key backup-key
# The first line of a certificate has its serial number.
stored=$(read_secret custos-backup-client ca.pem)
if [ -n "$stored" ] && ! echo "$stored" | base64 -d | sed -n '/BEGIN/{n;p;}' | grep -qFf - "$dir/ca.pem"; then
    echo "error: $dir/ca.pem has another authority than the cluster; use the directory of this cluster" >&2
    exit 3
fi

apply() {
    kubectl -n "$namespace" create "$@" --dry-run=client -o yaml |
        kubectl apply --server-side --field-manager=custos-keys -f -
}
issue() { # NAME OPTION...
    [ -e "$dir/$1.pem" ] || custos ca issue "$@" --dir "$dir" >/dev/null
    names="$names $1"
}
store() { # SECRET OPTION...; with the certificates since the last call
    for name in $names; do
        set -- "$@" --from-file="$dir/$name.pem" --from-file="$dir/$name.key.pem"
    done
    apply secret generic "$@" --from-file="$dir/ca.pem"
    names=
}
issue_pods() { # ROLE COUNT
    for number in $(seq 0 $(($2 - 1))); do
        issue "custos-$1-$number" --role "$1" --host "custos-$1-$number.custos-$1.$namespace.svc"
    done
    store "custos-$1-certificates"
}

[ -e "$dir/ca.pem" ] || custos ca init --dir "$dir"
[ -e "$dir/gateway-key" ] || custosd key new "$dir/gateway-key"
[ -e "$dir/backup-key" ] || custosd key new "$dir/backup-key" --kind backup
[ -e "$dir/setup.pem" ] ||
    custos ca issue setup --dir "$dir" --role administrator --endpoint https://localhost:7400

names=
kubectl get namespace "$namespace" >/dev/null 2>&1 || kubectl create namespace "$namespace" --save-config
apply secret generic custos-gateway-key --from-file="$dir/gateway-key"
apply secret generic custos-backup-key --from-file="$dir/backup-key"
issue backup --role backup --endpoint "https://custos.$namespace.svc:7400"
store custos-backup-client --from-file="$dir/backup.toml"
issue custos-media --role media --host localhost
store custos-media-certificates
if [ "$overlay" = production ]; then
    apply secret tls custos-authority --cert="$dir/ca.pem" --key="$dir/ca.key.pem"
else
    issue_pods ledger 3
    # The pods of an earlier, higher STORAGE_PODS keep their certificates.
    count=${STORAGE_PODS:-16}
    while [ -e "$dir/custos-storage-$count.key.pem" ]; do count=$((count + 1)); done
    issue_pods storage "$count"
    if [ -n "${GATEWAY_HOSTS:-}" ] && [ -e "$dir/custos-gateway.pem" ]; then
        rm "$dir/custos-gateway.pem"
        echo "to use the new names, run: kubectl -n $namespace rollout restart deployment custos-gateway"
    fi
    issue custos-gateway --role gateway --host "custos.$namespace.svc,custos-gateway.$namespace.svc,localhost${GATEWAY_HOSTS:+,$GATEWAY_HOSTS}"
    store custos-gateway-certificates
fi
