#!/usr/bin/python3
"""Installs, upgrades and purges the packages, on a machine whose units torc-setup has started. It needs root.

All that happens in an overlay of this machine's files, so the machine itself does not change. The overlay has its own
mounts, processes and network, and systemctl.py stands in for systemd.
"""

import os
import shutil
import sys

import packaged
from packaged import run
from tests.cluster.lib.manual import blocks_under

ENTER = """
cd "$1"
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
mount -t proc proc root/proc
mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/run
mount -t tmpfs tmpfs root/etc/apt # Without sources, apt fetches nothing.
ip link set lo up
ip address add 10.0.0.1/32 dev lo
exec chroot root env -i PATH=/test:/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \\
    bash -euxo pipefail -c "$2"
"""

INSTALL = """
cd /test
apt-get install --yes --no-install-recommends ./old/*.deb
[[ -z $(find /etc/torc /var/lib/torc -mindepth 1) && -z $(find /etc/systemd -name 'torc-*') ]]
"""

SET_UP = """
mkdir -p /run/systemd/system
torc-admin cluster new prod --hosts 10.0.0.1
torc-setup --nodes 3 --data /srv/disk-1 --yes <prod/invite
[[ $(cd /etc/systemd/system/multi-user.target.wants; echo torc-*) == "$(echo torc-{node@{1,2,3},router@1}.service)" ]]
grep -x 'ReadWritePaths="-/srv/disk-1"' /etc/systemd/system/torc-node@1.service.d/torc-setup.conf
said=$(systemd-analyze verify --man=no torc-node@1.service 2>&1 || ! command -v systemd-analyze)
[[ $said != *torc* ]]
torc-admin init --profile prod --yes
"""

# The commands of docs/run/history.md go in the place of PAGE. A function plays systemctl.
HISTORY = """
line() { sed -n "s/^$1=//p" /lib/systemd/system/torc-recorder.service; }
systemctl() {
    [[ $* == "enable --now torc-recorder.service" ]]
    mapfile -t settings < <(grep '^[A-Z]' $(line EnvironmentFile | cut -c2-))
    runuser -u $(line User) -- env "${settings[@]}" sh -c "umask $(line UMask); $(line ExecStart)" &
    recorder=$!
}
PAGE
unset -f systemctl
for _ in {1..120}; do [[ $(torc-admin status --profile prod) != *"restorable from"* ]] || break; sleep 1; done
torc-admin history check $(line ReadWritePaths | cut -c2-)
runuser -u nobody -- test ! -r /var/backups/torc-history -a ! -r /etc/torc/recorder.env
torc-admin history stop --yes --profile prod
wait $recorder
"""

# The commands of docs/run/backups.md go in the place of PAGE. A function plays systemctl for a service that ends.
BACKUPS = """
line() { sed -n "s/^$1=//p" /lib/systemd/system/torc-backup.service; }
systemctl() {
    [[ $* != "enable --now torc-backup.timer" ]] || return 0
    [[ $* == "start torc-backup.service" ]]
    install -d -o $(line User) /var/lib/$(line StateDirectory)
    runuser -u $(line User) -- env $(line Environment) sh -c "umask $(line UMask); $(line ExecStart)"
}
mkdir -p /var/lib/prometheus/node-exporter
PAGE
for _ in {1..7}; do systemctl start torc-backup.service; done
unset -f systemctl
[[ $(ls /var/backups/torc | cut -c1-6 | xargs) == "$(echo 00000{2..8})" ]]
[[ $(line ReadWritePaths) == -/var/backups/torc ]]
runuser -u nobody -- grep -x 'torc_backup_timestamp_seconds{.*} [1-9][0-9]*' /var/lib/prometheus/node-exporter/*.prom
runuser -u nobody -- test ! -r /var/backups/torc -a ! -r /etc/torc/backup.key
runuser -u torc-backup -- test ! -r /etc/torc/cluster.key
"""

# These commands run while the cluster does.
AFTERWARDS = """
pids=$(for file in /run/torc-*.pid; do cat "$file"; echo; done)
client() { REDISCLI_AUTH=$(cat prod/password) redis-cli --tls --cacert prod/ca.crt -h 10.0.0.1 -p 7379 "$@"; }
unharmed() { kill -0 $pids; [[ $(client GET greeting) == hello ]]; }
for _ in {1..60}; do [[ $(client SET greeting hello) != OK ]] || break; sleep 1; done
unharmed
[[ $(stat -c %U /proc/$(cat /run/torc-node@1.pid)) == torc ]]
[[ $(stat -c %U /proc/$(cat /run/torc-router@1.pid)) == torc-router ]]
for denied in "torc-router /etc/torc/cluster.key" "torc-router /var/lib/torc/node-2" "torc /etc/torc/router.key" \\
    "torc /etc/torc/tls.key" "nobody /etc/torc/cluster.key"; do
    runuser -u ${denied% *} -- test -e ${denied#* } -a ! -r ${denied#* }
done

cc program.c -o program $(pkg-config --cflags --libs torc)
./program prod/cluster.yaml prod/router.key
[[ $(client GET from) == C ]]

said=$(torc-admin dev up --detach --no-load --port 8379)
[[ $said == *"torc-admin dev console"* && $said != *./dev* ]]
torc-admin dev down

kept() { find /etc/torc /var/backups/torc /var/lib/torc/node-*/super* -type f -exec stat -c '%n %U %a %i' {} + | sort; }
before=$(kept)
dpkg --install new/*.deb
[[ $(dpkg-query -W -f '${Version}' torc-server) == 2 ]]
unharmed
dpkg --purge torc-server torc-admin libtorc0 libtorc-dev
unharmed
[[ $(kept) == "$before" && ! -e /usr/bin/torc-shard && ! -e /lib/systemd/system/torc-node@.service ]]

dpkg --install new/*.deb
torc-setup restart --yes
torc-setup status
for pid in $pids; do [[ ! -e /proc/$pid/exe ]]; done
for _ in {1..60}; do [[ $(client GET greeting) != hello ]] || exit 0; sleep 1; done
exit 1
"""


def enter(folder, script):
    """Runs the script as root in the overlay. All processes that it leaves end with it."""
    return run("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--propagation", "private",
               "bash", "-euc", ENTER, "enter", folder, script)


def make_overlay(folder):
    """Returns the folder whose files the overlay has in place of the machine's."""
    packaged.need("unshare", "ip", "dpkg")
    if not packaged.has_overlays(folder):
        print("SKIPPED: it needs root, and a kernel that can mount an overlay of /")
        sys.exit(0)
    if os.path.exists("/etc/torc") or os.path.exists("/var/lib/torc"):
        print("SKIPPED: this machine has torc's packages, or what they left")
        sys.exit(0)
    return folder / "upper"


def life_of_the_packages(folder):
    test = make_overlay(folder) / "test"
    test.mkdir()
    packaged.make(test / "old", TORC_PACKAGE_VERSION="1")
    packaged.make(test / "new", TORC_PACKAGE_VERSION="2")
    shutil.copy(packaged.PROGRAM, test)
    shutil.copy(packaged.PROGRAM.parent / "systemctl.py", test / "systemctl")
    history = blocks_under("docs/run/history.md", "Turning it on")
    backups = blocks_under("docs/run/backups.md", "A backup every day")
    backups += blocks_under("docs/run/backups.md", "The age of the last backup")
    services = HISTORY.replace("PAGE", "".join(history)) + BACKUPS.replace("PAGE", "".join(backups))
    enter(folder, INSTALL + SET_UP + services + AFTERWARDS)


packaged.run_cases(life_of_the_packages)
