#!/usr/bin/python3
"""Runs the packages' units under a real systemd, on two machines that systemd-nspawn boots.

One machine has a cluster, its recorder and the backup timer. The other has a standby. Each has a private network, and
they share only the folder of the history.
"""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

import systems
from tests.cluster.install.packages import packaged
from tests.cluster.install.packages.packaged import run
from tests.cluster.lib.manual import blocks_under
from tests.cluster.lib.waiting import wait_until

ARCHIVE = "/var/backups/torc-history"
PRELUDE = """
cd /srv
client() { REDISCLI_AUTH=$(<prod/password) redis-cli --tls --cacert prod/ca.crt -h db -p 7379 "$@"; }
property() { systemctl show --value --property "$2" "$1"; }
"""
CONNECT = "ip address add 10.0.0.1/32 dev lo; echo '10.0.0.1 db' >>/etc/hosts"


@contextlib.contextmanager
def control_groups():
    """Yields a new group below this process's own, in each hierarchy in which systemd tracks its processes."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    top, name = Path("/sys/fs/cgroup"), f"torc-test-{os.urandom(4).hex()}"
    mounts = {"": top} if (top / "cgroup.procs").exists() else {"": top / "unified", "name=systemd": top / "systemd"}
    groups = [mount / own[key][1:] / name for key, mount in mounts.items() if mount.exists()]
    try:
        for group in groups:
            group.mkdir()
        yield groups
    finally:
        for group in groups:
            for path, _, _ in os.walk(group, topdown=False):
                os.rmdir(path)


class Machine:
    def __init__(self, root):
        self.root, self.pid = root, None

    def words(self, script):
        return ["nsenter", f"--target={self.pid}", "--all", "env", "-i", f"PATH={systems.PATH}",
                "bash", "-euo", "pipefail", "-c", PRELUDE + script]

    def __call__(self, script):
        return run(*self.words(script)).strip()

    def wait(self, script, every_s=0.5):
        wait_until(lambda: subprocess.run(self.words(script), capture_output=True).returncode == 0, script, 120,
                   every_s)

    def wait_logged(self, unit, priority, pattern):
        self.wait(f"journalctl -o cat -u {unit} -p {priority}..{priority} | grep -E '{pattern}'")

    def find_systemd(self, nspawn):
        assert nspawn.poll() is None, "systemd-nspawn has exited"
        self.pid = subprocess.getoutput(f"pgrep --parent {nspawn.pid} --exact systemd")
        return self.pid

    @contextlib.contextmanager
    def booted(self):
        with control_groups() as groups:
            nspawn = subprocess.Popen(
                ["systemd-nspawn", "--quiet", "--boot", "--register=no", "--keep-unit", "--console=pipe",
                 "--private-network", "--link-journal=no", f"--directory={self.root}",
                 f"--bind={self.root.parent}/history:{ARCHIVE}"],
                stdin=subprocess.DEVNULL,
                preexec_fn=lambda: [(group / "cgroup.procs").write_text("0") for group in groups])
            try:
                wait_until(lambda: self.find_systemd(nspawn), "systemd runs")
                self.wait("systemctl is-active multi-user.target")
                yield
            except BaseException:
                subprocess.run(self.words("journalctl --no-pager -n 60"))
                raise
            finally:
                nspawn.send_signal(signal.SIGTERM)  # The machine shuts down in order.
                nspawn.wait(300)

    def set_up(self):
        self(f"""{CONNECT}
            torc-admin cluster new prod --hosts db
            torc-setup --nodes 3 --memory 2GiB --listen 10.0.0.1 --cluster-port 7380 <prod/invite
            torc-admin init --profile prod --yes""")


def start_services(source, standby):
    source("".join(blocks_under("docs/run/history.md", "Turning it on")))
    source.wait("torc-admin status --profile prod | grep 'restorable from'")
    source("".join(blocks_under("docs/run/backups.md", "A backup every day")))
    standby(f"""torc-admin access add standby --role admin --file /etc/torc/standby.key --profile prod
        chown torc-backup /etc/torc/standby.key
        printf '%s\\n' ARCHIVE={ARCHIVE} OPTIONS=--keep-users >/etc/torc/standby.env
        systemctl enable --now torc-standby""")
    standby.wait("torc-admin standby verify --profile prod")


def check_restarts(machine, *units):
    """systemd confines each process, and restarts it after a crash."""
    for unit in units:
        machine(f"""pid=$(property {unit} MainPID)
            [[ $(stat -c %U /proc/$pid) == torc* ]]
            nsenter --target $pid --mount test ! -w /etc/torc
            kill -9 $pid""")
        machine.wait(f"[[ $(property {unit} NRestarts) == 1 ]]; systemctl is-active {unit}")
        machine.wait_logged(unit, "info", "^ts=.* level=info event=started")


def check_reload(machine):
    """The files are unchanged, so only the signal makes the router load them."""
    loads = "journalctl _PID=$(property torc-router@1 MainPID) | grep -c event=tls_loaded"
    before = machine(loads)
    machine("systemctl reload torc-router@1")
    machine.wait(f"(($({loads}) > {before}))")


def check_journal(machine):
    """Warnings and errors have their priority. systemd does not restart a node whose settings are wrong."""
    machine("systemctl kill --signal HUP torc-node@1")
    machine.wait_logged("torc-node@1", "warning", "^ts=.* event=signal_ignored")
    machine("echo 'colour: blue' >/etc/torc/node-9.yaml; ! systemctl start torc-node@9")
    machine.wait_logged("torc-node@9", "err", "colour")
    machine("systemctl is-failed torc-node@9; rm /etc/torc/node-9.yaml")
    assert "level=info" not in machine("journalctl -p warning")


def prepare_late_addresses(machine):
    """Two processes get a second address. The timer's stamp makes the next boot catch up on a backup."""
    machine("""sed -i '/ db$/d' /etc/hosts
        for process in node-3:9403 router-1:9379; do
            file=/etc/torc/${process%:*}.yaml
            sed -i '/^http\\./d' $file
            printf '%s\\n' "http.listen: '[fd00::1]:${process#*:}'" 'http.remote: true' >>$file
        done
        mkdir /etc/systemd/system/torc-backup.service.d
        printf '%s\\n' [Service] RestartSec=5 >/etc/systemd/system/torc-backup.service.d/sooner.conf
        touch -d '2 days ago' /var/lib/systemd/timers/stamp-torc-backup.timer""")


def check_late_addresses(machine):
    """The machine has booted without its addresses and its name. By default systemd gives up after five starts."""
    for unit in "torc-node@1", "torc-router@1":
        machine.wait(f"(($(property {unit} NRestarts) > 5))")
        machine.wait_logged(unit, "err", "event=listen_failed.*10.0.0.1")
    machine.wait_logged("torc-backup", "err", "^torc-admin: ")
    machine(CONNECT)
    for unit in "torc-node@3", "torc-router@1":
        machine.wait_logged(unit, "err", "event=listen_failed.*fd00::1")
    machine("ip address add fd00::1/128 dev lo")
    for unit in "torc-node@1", "torc-node@2", "torc-node@3", "torc-router@1", "torc-recorder":
        machine.wait(f"systemctl is-active {unit}")
    machine.wait("[[ $(client GET greeting) == hello ]]")
    machine.wait("ls -d /var/backups/torc/000002*")


def check_promotion(source, standby):
    """A write reaches the standby after both boots. Services whose work is done stay down."""
    standby(CONNECT)
    source.wait("[[ $(client SET greeting again) == OK ]]")
    # The loader gives way to `pause` until that command has been silent for 5 s, so quicker tries would starve it.
    standby.wait("""torc-admin standby pause --yes --profile prod
        value=$(client GET greeting || true)
        torc-admin standby resume --yes --profile prod
        [[ $value == again ]]""", every_s=10)
    standby("torc-admin standby promote --profile prod --yes")
    standby.wait("[[ $(property torc-standby ActiveState) == inactive && $(client GET greeting) == again ]]")
    source("torc-admin history stop --yes --profile prod")
    source.wait("[[ $(property torc-recorder ActiveState) == inactive ]]")


def life_of_two_machines(folder):
    packages = packaged.make(folder / "packages")
    source, standby = Machine(folder / "source"), Machine(folder / "standby")
    systems.make(systems.own_release(), source.root, "--include=systemd-sysv,iproute2,redis-tools",
                 f"--customize-hook=copy-in {packages['torc-server']} {packages['torc-admin']} /srv",
                 "--customize-hook=chroot \"$1\" sh -c 'apt-get -qq install --no-install-recommends /srv/*.deb'")
    run("cp", "-a", source.root, standby.root)
    (folder / "history").mkdir()
    run("mount", "-t", "tmpfs", "tmpfs", "/run")  # systemd-nspawn leaves files there.
    with source.booted(), standby.booted():
        source.set_up()
        standby.set_up()
        source.wait("[[ $(client SET greeting hello) == OK ]]")
        start_services(source, standby)
        check_restarts(source, "torc-node@2", "torc-router@1", "torc-recorder")
        check_restarts(standby, "torc-standby")
        check_reload(source)
        check_journal(source)
        prepare_late_addresses(source)
    with source.booted(), standby.booted():
        check_late_addresses(source)
        check_promotion(source, standby)


systems.begin("systemd-nspawn", "pgrep")
packaged.run_cases(life_of_two_machines)
