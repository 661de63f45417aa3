# shellcheck shell=sh
# What the .deb and the .rpm do besides copying files. A service that fails does not fail the package manager.

has_systemd() {
    [ -d /run/systemd/system ]
}

after_installation() {
    if has_systemd; then
        systemctl daemon-reload
        for unit in custosd custos-station; do
            systemctl try-restart $unit || echo "$unit did not start again. See: journalctl -u $unit" >&2
        done
    fi
    if [ ! -e /etc/custos/custosd.toml ]; then
        [ -e /etc/custos-station ] || echo "To set up a server on this machine, run as root: custosd init"
    elif ! has_systemd; then
        echo "Restart custosd to use the new version."
    elif ! systemctl --quiet is-enabled custosd; then
        echo "This machine has a server's configuration. To start it, run: systemctl enable --now custosd"
    fi
}

before_removal() {
    if has_systemd; then
        systemctl --quiet disable --now custosd custos-station custos-backup.timer || true
    fi
}

after_removal() {
    if has_systemd; then
        systemctl daemon-reload
    fi
    echo "Custos is removed. Its evidence, ledger, backups, keys and configuration are kept."
}
