# shellcheck shell=sh
# Writes `root/` and its image `disk.img` into the directory $1: a Debian that boots in qemu, with a shell on a serial port.
# qemu itself is in `root/` too, because its package cannot be installed beside another version of qemu's tools.
set -eu
root=$1/root

# A short list of drivers starts much faster without KVM.
mkdir -p "$root/etc/initramfs-tools/conf.d" "$root/usr/share/initramfs-tools/modules.d"
echo MODULES=list >"$root/etc/initramfs-tools/conf.d/guest"
printf '%s\n' virtio_pci virtio_blk crc32c_generic ext4 >"$root/usr/share/initramfs-tools/modules.d/guest"
debootstrap --variant=minbase \
    --include=ca-certificates,dbus,exfat-fuse,iproute2,linux-image-amd64,qemu-system-x86,sg3-utils,systemd-sysv,udev,zstd \
    bookworm "$root"
rm "$root"/var/cache/apt/archives/*.deb

echo dock >"$root/etc/hostname"
echo '127.0.0.1 localhost dock' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
cat >"$root/usr/local/sbin/test-shell" <<'END'
#!/bin/sh
# Runs each line, and ends its output with a zero byte and its exit code.
until [ -e /dev/virtio-ports/shell ]; do sleep 1; done
exec <>/dev/virtio-ports/shell >&0 2>&1
while printf '\000%s\n' $? && read -r line; do
    (set -e; eval "$line") </dev/null
done
END
cat >"$root/etc/systemd/system/test-shell.service" <<'END'
[Service]
Environment=HOME=/root
WorkingDirectory=/root
ExecStart=/bin/sh /usr/local/sbin/test-shell
END
ln -s ../test-shell.service "$root/etc/systemd/system/multi-user.target.wants/"
rm -r "$root/etc/systemd/system/timers.target.wants"
mkfs.ext4 -q -d "$root" "$1/disk.img" 32G
