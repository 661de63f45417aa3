#!/bin/bash
# Runs `custosd init` as root on the machine `office` of machines.py, with programs from a home directory.
set -euo pipefail
ssh office install /dev/stdin custos <"$BINARIES/custos"
ssh office install /dev/stdin custosd <"$BINARIES/custosd"
ssh office 'cat >scenario && bash -euxo pipefail scenario' <<'END'
umask 077
status() { ./custos --config /etc/custos/admin/operator.toml cluster status --json; }
setup() { ./custos --config /etc/custos/admin/setup.toml "$@"; }
echo evidence >note.txt

# The defaults find the address and the three drives.
./custosd init --yes --console-port 443 --backup-to '/mnt/100% safe/custos' --data /mnt/records | tee report
grep -q 'any 1 of the 3 drives' report
systemctl is-enabled custosd
curl -sf --noproxy '*' --cacert /etc/custos/tls/ca.pem -o /dev/null "$(tail -n 1 report | grep ^https://10.0.0.2/)"
status | jq -e .healthy
setup unit add city --title City
setup station add dock --unit city
./custos ca issue dock --dir custos-keep --role station --endpoint https://office:7400
setup key add custos-keep/dock.pem
./custos --config custos-keep/dock.toml put note.txt --kind document

# A location that the service cannot reach is reported, and can be corrected.
mkdir /mnt/private
if ./custosd init --yes --backup-to /mnt/private/custos 2>error; then exit 1; fi
grep 'Permission denied' error
./custosd init --yes --backup-to '/mnt/100% safe/custos' >/dev/null

# The system drive is lost. The new system has another user ID and address, and does not use systemd.
systemctl disable --now custosd
rm -r /etc/custos /var/lib/custos* /mnt/records /etc/systemd/system/custosd.service*
userdel custos
useradd --system another
if ./custosd init --yes --keep new-keys 2>error; then exit 1; fi
grep -e --restore error
./custosd init --yes --restore custos-keep --host office --console-port 7480 --service background
[ "$(stat -c %U "/proc/$(cat /var/log/custos/custosd.pid)")" = custos ]
setup ls --json | jq -se 'length == 1'

./custosd init --yes --service systemd >/dev/null
systemctl is-active custosd
status | jq -e '[.health_issues[].kind | select(test("disk|node|backup"))] == []'
END
