#!/bin/bash
# Restores a backup of the ledger. It can be repeated after an interruption.
set -euo pipefail
if [[ $# -gt 2 || ! ${1:-} =~ ^(check|replace-ledger)$ ]]; then
    cat >&2 <<EOF
usage: $0 check|replace-ledger [BACKUP]

check           Restore into a temporary directory, and change nothing.
replace-ledger  Check, then stop the ledger, DELETE ITS VOLUMES, restore, and restart all pods.

BACKUP is the name of a backup; the default is the newest. Environment: NAMESPACE (custos).
EOF
    exit 2
fi
backup=${2:-}
role=app.kubernetes.io/name=custos,app.kubernetes.io/component
k() { kubectl --namespace "${NAMESPACE:-custos}" "$@"; }

restore() { # JQ_FILTER_FOR_THE_POD
    k delete job restore --ignore-not-found --cascade=foreground
    k create job restore --from cronjob/custos-restore --dry-run=client -o json |
        jq --arg backup "$backup" "del(.metadata.ownerReferences) | .spec.template.spec |= ($1
            | if \$backup != \"\" then .containers[0].args = [\"--backup\", \$backup] else . end)" | k create -f -
    local state=
    until [[ $state =~ Complete|Failed ]]; do
        sleep 1
        state=$(k get job restore -o 'jsonpath={.status.conditions[*].type}')
    done
    k logs job/restore | sed '/^Views/d'
    k delete job restore --cascade=foreground
    [[ $state != *Failed* ]] || exit 5
}

restore '(.volumes[] | select(.name == "data")) = {name: "data", emptyDir: {}}'
if [[ $1 == check ]]; then
    echo "the backup can be restored; nothing was changed"
    exit
fi
if k get pods --selector "$role=ledger" -o json |
    jq -e '[.items[].status.containerStatuses[]? | select(.ready)] | length > 1' >/dev/null; then
    echo "error: the ledger has a majority; to replace it anyway, first run" \
        "kubectl scale statefulset custos-ledger --replicas 0" >&2
    exit 3
fi

k scale statefulset custos-ledger --replicas 0
k delete pvc --selector "$role=ledger"
k get statefulset custos-ledger -o json |
    jq '.spec | .volumeClaimTemplates[0] * {metadata: {name: "data-custos-ledger-0", labels: .selector.matchLabels}}' |
    k create -f -
restore .
# kubectl can wait forever for the deletion of a pod that is created again with the same name.
k delete pod --selector "$role=storage" --wait=false
k delete pod --selector "$role=gateway"
k scale statefulset custos-ledger --replicas 3
echo "restored; evidence cannot be viewed until two people confirm the restore (docs/operating/backup-and-restore.md)"
