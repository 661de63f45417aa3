#!/bin/sh
# Installs or updates Custos on a machine with systemd, and starts it unless it runs. It copies custosd
# and custos from PATH, the configuration, the certificate of HOST, and only the keys that its roles need.
set -eu
if [ $# != 3 ]; then
    echo "usage: $0 HOST CONFIGURATION_FILE KEY_DIR" >&2
    exit 2
fi
host=$1 config=$2 keys=$3

files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
mkdir "$files/keys" "$files/tls"
ln -s "$(realpath "$(command -v custosd)")" "$files/custosd"
ln -s "$(realpath "$(command -v custos)")" "$files/custos"
cp "$(dirname "$0")/custosd.service" "$files"
cp "$config" "$files/custosd.toml"
cp "$keys/ca.pem" "$files/tls"
cp "$keys/$host.pem" "$files/tls/node.pem"
cp "$keys/$host.key.pem" "$files/tls/node.key.pem"
if [ -e "$keys/$host.renewals.pem" ]; then cp "$keys/$host.renewals.pem" "$files/tls/node.renewals.pem"; fi
for file in station-issuer.pem station-issuer.key.pem; do
    if grep -q "^[^#]*/etc/custos/tls/$file" "$config"; then cp "$keys/$file" "$files/tls"; fi
done
for key in gateway-key backup-key; do
    if grep -q "^[^#]*/etc/custos/keys/$key" "$config"; then cp "$keys/$key" "$files/keys"; fi
done
if [ -e "$keys/recovery.pub" ]; then cp "$keys/recovery.pub" "$files"; fi
printf '[Service]\nEnvironment=CUSTOS_NAME=%s\n' "$host" >"$files/name.conf"

cat >"$files/run" <<'EOF'
for key in $(ls keys); do
    # `custosd key add` appends to the file.
    old=/etc/custos/keys/$key
    if [ -e "$old" ] && ! cmp -s -n "$(wc -c <"$old")" "keys/$key" "$old"; then
        echo "error: /etc/custos/keys/$key has another key; use the key directory of this cluster" >&2
        exit 3
    fi
done
# The first line of a certificate has its serial number.
if [ -e /etc/custos/tls/ca.pem ] && ! sed -n '/BEGIN/{n;p;}' /etc/custos/tls/ca.pem | grep -qFf - tls/ca.pem; then
    echo "error: /etc/custos/tls/ca.pem has another authority; use the key directory of this cluster" >&2
    exit 3
fi
if ! grep -q '^[^#]*/etc/custos/recovery\.pub' custosd.toml; then
    rm -f recovery.pub
elif [ ! -e recovery.pub ] && [ ! -e /etc/custos/recovery.pub ]; then
    echo "error: the configuration needs /etc/custos/recovery.pub; put recovery.pub into the key directory" >&2
    exit 2
fi
sed 's|/etc/custos/tls/|tls/|' custosd.toml >new.toml
(
    set -a
    eval "$(sed -n 's/^Environment=//p' name.conf)"
    [ ! -e /etc/custos/environment ] || . /etc/custos/environment
    ./custosd config check new.toml >/dev/null
)
id custos >/dev/null 2>&1 || useradd --system --home-dir /var/lib/custos --shell /usr/sbin/nologin custos
mkdir -p /srv/custos
find /srv/custos -maxdepth 1 -type d -exec chown custos: {} +
install -C custosd custos /usr/bin
install -D -m 0644 -t /etc/custos custosd.toml
[ ! -e recovery.pub ] || install -C -m 0644 recovery.pub /etc/custos
for file in $(find tls keys -type f); do install -C -D -o custos -m 0400 "$file" "/etc/custos/$file"; done
install -m 0644 custosd.service /etc/systemd/system
install -D -m 0644 -t /etc/systemd/system/custosd.service.d name.conf
systemctl daemon-reload
systemctl enable --quiet --now custosd || { journalctl -u custosd -n 5 -o cat >&2; exit 1; }
EOF
tar -C "$files" -chf - . |
    ssh "root@$host" 'dir=$(mktemp -d -p /root) && trap "rm -rf $dir" EXIT && cd $dir && tar -xof - && sh -eu run'
echo "installed on $host"
