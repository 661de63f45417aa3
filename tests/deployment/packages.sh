#!/usr/bin/env bash
# The scenarios of tests/tests/operations/packages.rs. Usage, in an empty directory: packages.sh FUNCTION [ARGUMENT...]
# Packages are installed only in other roots. The exit code is 77 if this host cannot provide one.
set -Eeuo pipefail
trap 'echo "packages.sh:$LINENO failed: $BASH_COMMAND" >&2' ERR

script=$(realpath "$0")
checkout=${script%/tests/*}
video=$CUSTOS_FOOTAGE_DIR/bikes.mp4
export CUSTOS_SETTLE=0s

isolated() {
    local unshare=(unshare --mount-proc --net --pid --kill-child)
    "${unshare[@]}" true || exit 77
    exec "${unshare[@]}" sh -ec 'ip link set lo up; bash "$@"' - "$script" "$@"
}

on_debian() {
    MACHINE_ROOT=$CUSTOS_DEBIAN_DIR exec python3 "${script%/*}/machines.py" machines custos-1 -- bash "$script" "$@"
}

office() {
    # shellcheck disable=SC2029 # The machine gets the expanded words.
    ssh custos-1 "set -e; export CUSTOS_SETTLE=0s CUSTOS_CONNECT_FOR=120s; $*"
}

eventually() {
    local deadline=$((SECONDS + 300))
    until "$@"; do
        [ $SECONDS -lt $deadline ]
        sleep 1
    done
}

unpack_archive() {
    mkdir -p "$1"
    tar -xzf "$CUSTOS_PACKAGE_DIR"/*.tar.gz -C "$1" --strip-components=1
}

# Starts a server, stores a video, and plays it through the client and over HTTP. The first argument is the directory of the
# programs, and the others are a command that runs one.
upload_and_play() {
    custos=("${@:2}" "$1/custos" --config data/client.toml --json)
    start_server "$@"
    cp "$video" video.mp4
    id=$("${custos[@]}" put video.mp4 | jq -er .evidence_id)
    play
}

play() {
    "${custos[@]}" get "$id" -o copy.mp4 --force | jq -e .verified
    cmp copy.mp4 "$video"
    local url
    url=$("${custos[@]}" link create "$id" --purpose review | jq -er .url)
    curl --fail --silent --show-error --noproxy '*' "$url" | cmp - "$video"
    kill "$server"
    wait "$server"
    trap - EXIT
}

start_server() {
    : >server.log
    "${@:2}" "$1/custosd" dev --data data --listen 127.0.0.1:0 >server.log 2>&1 &
    server=$!
    trap 'cat server.log; kill $server' EXIT
    eventually is_ready
}

is_ready() {
    kill -0 "$server" || exit 1
    grep -q '^console ' server.log
}

contents() {
    (cd "$CUSTOS_PACKAGE_DIR" && sha256sum --check SHA256SUMS && [ "$(wc -l <SHA256SUMS)" = 3 ])
    unpack_archive archive
    (cd archive && sha256sum --check --quiet share/custos/SHA256SUMS)
    dpkg-deb --extract "$CUSTOS_PACKAGE_DIR"/*.deb deb
    diff --recursive --exclude=SHA256SUMS --ignore-matching-lines='/bin/custos' archive deb/usr
    grep '^ExecStart=/usr/local/bin/custosd ' archive/lib/systemd/system/custosd.service
    rpm --dbpath "$PWD/rpm" -qp --queryformat '[%{FILEDIGESTS}  .%{FILENAMES}\n]' "$CUSTOS_PACKAGE_DIR"/*.rpm |
        grep -v '^ ' | sort | diff - <(cd deb && find . -type f -exec sha256sum {} + | sort)

    cd deb/usr/share
    ls custos/{verify.html,verify.py,approve.html} bash-completion/completions/custos{,d}
    grep -P '^reed-solomon-erasure\t.*\tMIT\t' custos/dependencies.tsv
    grep -q 'The LevelDB Authors' custos/dependency-licences.txt
    zcat man/man1/custos-hold-place.1.gz | groff -man -Tutf8 -P-cbou | grep -e --reason
    for page in man/man1/*; do zcat "$page" | groff -man -Tutf8 -z -ww 2>&1; done | diff /dev/null -
}

old_glibc() {
    mkdir bin dev proc tmp
    cp -a "$CUSTOS_GLIBC_DIR"/*-linux-gnu/sysroot/lib{,64} .
    cp "$CUSTOS_GLIBC_DIR"/*-linux-gnu/lib/libgcc_s.so.1 lib64
    cp -a /dev/null /dev/urandom dev
    mount -t proc proc proc
    chroot . /lib64/libc.so.6 | grep 'release version 2\.28\.'
    unpack_archive usr/local
    upload_and_play /usr/local/bin chroot .

    # The .rpm takes the same data over, and leaves it. This root has no packages that it could depend on.
    cp "$(command -v busybox)" bin/sh
    rpm --root "$PWD" --nodeps --install "$CUSTOS_PACKAGE_DIR"/*.rpm | grep 'custosd init'
    start_server /usr/bin chroot .
    play
    rpm --root "$PWD" --erase custos | grep 'are kept'
    [ ! -e usr/bin/custosd ]
}

old_processor() {
    unpack_archive .
    upload_and_play bin qemu-x86_64 -cpu "$1,check=off"
    # A program that had executed itself again would have left the emulator.
    grep 'parity: tables' server.log
    # Each processor reads the checksums of the other, and rebuilds the video from the parity.
    rm -r data/disks/{0,1}
    start_server bin
    play
    start_server bin qemu-x86_64 -cpu "$1,check=off"
    play
}

in_qemu() {
    [ -e /dev/fuse ] && losetup --find || exit 77
    if [ -z "${CUSTOS_PACKAGE_DIR:-}" ]; then
        "$XTASK" package --kind local --binaries "$CUSTOS_BIN_DIR" --output packages
    fi
    isolated dock_cameras
}

dock_cameras() {
    python3 -B "${script%/*}/dock.py" "${CUSTOS_PACKAGE_DIR:-packages}"/*.deb
}

from_git() {
    local command
    command=$(grep -m1 'cargo install --locked --git URL' "$checkout/README.md")
    # Cargo passes the variables of the checkout on to its tests.
    env -u ROCKSDB_LIB_DIR bash -c "${command/URL/\"\$0\"} \"\$@\"" "file://$checkout" \
        --root . --profile "$1" --message-format json-render-diagnostics >build.json
    # After a build of its own, it would link `static=rocksdb`.
    jq -es 'map(select(.reason == "build-script-executed" and (.package_id | contains("librocksdb-sys"))))
        | map(.linked_libs[0]) == ["dylib=rocksdb"]' build.json
    upload_and_play bin
}

# Runs the only two commands that an administrator types.
install_and_init() {
    office '! command -v cc && ! command -v gcc && ! command -v cargo'
    cat "$CUSTOS_PACKAGE_DIR"/*.deb | office 'cat >/tmp/custos.deb'
    trap 'office journalctl --unit custosd --lines 20 --output cat' EXIT
    office apt-get install --yes /tmp/custos.deb
    office custosd init --yes --host custos-1 | tee init.txt
    office 'systemctl is-enabled custosd; systemctl is-active custosd'
}

first_video() {
    install_and_init
    CUSTOS_WAIT_MS=120000 CUSTOS_LINK=$(tail -n1 init.txt) CUSTOS_VIDEO=$video node "$checkout/tests/console/first_steps.mjs"
    trap - EXIT
}

service_from_archive() {
    cat "$CUSTOS_PACKAGE_DIR"/*.tar.gz | office 'cat >custos-0.tar.gz'
    office "$(grep -o 'tar -xzf[^`]*' "$checkout/docs/start/install.md")"
    office custosd init --yes --host custos-1
    office 'systemctl is-active custosd; custos --config /etc/custos/admin/operator.toml cluster status'
}

upgrade_and_removal() {
    install_and_init
    office 'cat >video.mp4' <"$video"
    office 'export CUSTOS_CONFIG=/etc/custos/admin/setup.toml
        custos unit add city --title City
        custos person add li.na --role custodian --unit city
        custos ca issue li.na --dir custos-keep --role custodian --endpoint https://custos-1:7400
        custos key add custos-keep/li.na.pem
        echo "# edited" >>/etc/custos/custosd.toml'
    local client='custos --config custos-keep/li.na.toml' pid='systemctl show --property MainPID --value custosd' old
    id=$(office "$client --json put video.mp4" | jq -er .evidence_id)
    reads_back() { office "$client get $id --purpose review -o -" | cmp - "$video"; }
    reads_back
    # Lists owners, modes and contents.
    files() { office "find $* -printf '%p %u %m\n' -type f -exec sha256sum {} +" | sort; }
    local settings='/etc/custos /etc/systemd/system/custosd.service.d custos-keep'
    local everything="$settings /var/lib/custos* /srv/custos /var/backups/custos"
    files "$settings" >before

    unpack_archive .
    "$XTASK" package --binaries bin --revision 1000 --output next
    cat next/*.deb | office 'cat >/tmp/next.deb'
    old=$(office "$pid")
    office apt-get install --yes /tmp/next.deb
    office dpkg-query --show custos | grep -e '-1000$'
    [ "$(office "$pid")" != "$old" ]
    office systemctl is-enabled custosd
    eventually reads_back
    files "$settings" | diff before -

    old=$(office "$pid")
    office "apt-get remove --yes custos; test ! -e /proc/$old; test ! -e /usr/bin/custosd"
    files "$settings" | diff before -
    # The data no longer changes, now that the server has stopped.
    files "$everything" >before
    office 'apt-get install --yes /tmp/next.deb; apt-get purge --yes custos'
    files "$everything" | diff before -

    office 'apt-get install --yes /tmp/next.deb; systemctl enable --now custosd'
    eventually reads_back
    trap - EXIT
}

"$@"
