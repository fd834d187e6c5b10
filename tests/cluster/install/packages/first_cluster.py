#!/usr/bin/python3
"""Types the commands of the manual in docs/run, on machines that have nothing but the packages."""

import hashlib
import os
import shutil
import socket
import ssl
import time
from pathlib import Path

import redis

import machines
import packaged
from machines import HOME, Load, Network, client
from packaged import succeeds
from tests.cluster.lib.manual import blocks_under, commands_under
from tests.cluster.lib.waiting import wait_until

PAGE = "docs/run/first-cluster.md"
NEW, SET_UP, INIT = commands_under(PAGE, "The three commands").splitlines()
SET_UP_AS_USER = commands_under("docs/reference/packages.md", "Without root, or in network namespaces")
SET_UP_AGAIN, REPLACE = blocks_under("docs/run/repair.md", "A wiped disk")[0].splitlines()
RESTART = blocks_under("docs/run/upgrading.md", "A rolling restart")[0]
HEALTHY = "until torc-admin status --check --profile prod >/dev/null; do sleep 0.2; done"


def boot_unpacked(network, folder, hosts):
    network.unpack(packaged.make(folder / "packages"))
    for host in hosts:
        network.boot(host)


def create(network):
    """No router serves a client without the password, before `init` or after it."""
    assert not succeeds(client("a").set, "greeting", "early")
    began = time.monotonic()
    network.type(INIT)
    for host in "abc":
        wait_until(lambda: succeeds(client(host).set, "greeting", host), f"{host} serves", pause_s=0.05)
    seconds = time.monotonic() - began
    print(f"all routers serve {seconds:.1f} s after `init` began")
    assert network.type(commands_under(PAGE, "5. Write a key")).endswith('OK\n"hello"\n')
    assert "NOAUTH" in network.type("redis-cli --tls --cacert prod/ca.crt -h b -p 7379 GET greeting")
    return seconds


def check_spread(network, node_count):
    status = network.admin("status")
    hosts = {node["node"]: node["address"].split(":")[1] for node in status["nodes"]}
    assert len(hosts) == node_count, hosts
    for group in status["groups"]:
        assert len({hosts[replica["node"]] for replica in group["replicas"]}) == len(group["replicas"]) == 3, group


def certificate_of(host):
    context = ssl.create_default_context(cafile=HOME / "prod/ca.crt")
    with context.wrap_socket(socket.create_connection((host, 7379)), server_hostname=host) as connection:
        return connection.getpeercert(binary_form=True)


def await_certificate(host):
    wanted = ssl.PEM_cert_to_DER_cert((HOME / "prod/tls.crt").read_text())
    wait_until(lambda: certificate_of(host) == wanted, f"{host} shows the new certificate")


def files_under(folder):
    return {path.name: (hashlib.sha256(path.read_bytes()).digest(), path.stat().st_mode)
            for path in folder.iterdir() if path.is_file() and path.suffix not in (".log", ".nodes", ".pid")}


# ---- As a user ----


def check_refusals(network):
    before = files_under(HOME / "torc-a")
    network.type("torc-admin cluster new other --hosts a,b,c; torc-admin cluster new far --hosts d,e")
    for command, reason in (
        (NEW, "has the files of a cluster already"),
        ("ssh a torc-setup --dir torc-a <other/invite", "belongs to another cluster"),
        ("ssh a torc-setup --dir second --port 7501 --data torc-a/node-1 <other/invite", "a node of another cluster"),
        ("ssh a torc-setup --dir second --nodes 0 <other/invite", "address already in use"),
        ("ssh a torc-setup --dir second <far/invite", "give --host NAME"),
        ("ssh b torc-setup --dir torc-a <prod/invite", "was set up for the host a"),
        ("ssh a torc-setup --dir torc-a <prod/invite-router", "for routers alone"),
        ("head -n 20 prod/invite | ssh a torc-setup --dir torc-a", "cut off"),
    ):
        assert reason in network.type(command, expect=2)
    assert "would write" in network.type("ssh a torc-setup --dir torc-a --nodes 2 --dry-run <prod/invite")
    assert files_under(HOME / "torc-a") == before and not os.listdir(HOME / "second")


def check_later_runs(network):
    """A renewed certificate, a further router and an edited file, without a restart."""
    with open(HOME / "torc-a/node-1.yaml", "a") as settings:
        settings.write("log.level: debug\n")
    before = network.servers("a")
    network.type("cp -p prod/invite old; torc-admin cluster cert --profile prod")
    said = network.type(r"(printf '\xef\xbb\xbf'; sed 's/$/\r/' prod/invite) |"
                        "ssh a torc-setup --dir torc-a --routers 2 --memory 768MiB")
    assert "kept /run/home/torc-a/node-1.yaml" in said and "started router-2" in said
    assert "log.level" in (HOME / "torc-a/node-1.yaml").read_text() and set(before) < set(network.servers("a"))
    assert "newer invite" in network.type("ssh a torc-setup --dir torc-a old", expect=2)
    routers = set()

    def both_answer():
        routers.add(client("a").info("server")["process_id"])
        return len(routers) == 2

    # The new router listens a moment before it knows the users, and answers LOADING until then.
    wait_until(lambda: succeeds(both_answer), "both get clients")
    network.type("ssh a torc-setup stop router-2 --dir torc-a")
    await_certificate("a")
    assert "stopped" in network.type("ssh a torc-setup status --dir torc-a", expect=3)


def as_a_user(folder):
    with Network(folder, overlays=False) as network:
        boot_unpacked(network, folder, "abc")
        said = network.type(NEW) + network.type(SET_UP_AS_USER)
        create(network)
        load = Load("b")
        for pid in network.servers("a") if network.user else []:
            assert Path(f"/proc/{pid}").stat().st_uid == machines.NOBODY
        check_refusals(network)
        check_later_runs(network)
        network.type("ssh c torc-setup stop --dir torc-c; rm -r torc-c/node-1/*")
        assert not network.servers("c")
        assert "torc-admin replace c --with tcp://c:7401" in network.type("ssh c torc-setup --dir torc-c prod/invite")
        network.type(REPLACE)
        network.type(f"{HEALTHY}; ssh a torc-setup restart --dir torc-a")
        load.check("c")
        said += "".join(path.read_text() for path in HOME.glob("torc-*/*.log"))
        for name in ("password", "cluster.key", "router.key"):
            assert (HOME / "prod" / name).read_text().strip()[-64:] not in said


# ---- Killed at each step ----


def killing(call, count):
    """The words before a program that kill it when it begins that system call for the count-th time."""
    return f"strace -qq -o /dev/null -e 'trace=/^{call}' -e 'inject=/^{call}:signal=KILL:when={count}'"


def each_kill(network, calls, command, counts=range(1, 1000)):
    """Yields after each killed run, until the command gets through all of these system calls."""
    for call in calls:
        for count in counts:
            said = network.type(command.replace("KILLING", killing(call, count)), expect=None)
            if network.status == 0:
                assert count > 1, f"it makes no call {call}"
            else:
                assert network.status in (137, -9) or "cannot be formatted" in said
            is_last = network.status == 0
            yield
            if is_last:
                break


def killed_at_each_step(folder):
    packaged.need("strace")
    with Network(folder, overlays=False) as network:
        boot_unpacked(network, folder, "abc")
        for _ in each_kill(network, ["fsync"], f"rm -rf prod; {network.user} KILLING {NEW}"):
            network.type(f"[[ -e prod ]] || {NEW}; ssh a torc-setup --dry-run --dir torc-a <prod/invite")
        set_up = "torc-setup --dir torc-a <prod/invite"
        network.type(f"ssh a {set_up}")
        wanted = files_under(HOME / "torc-a")

        def check_and_wipe():
            network.type(f"ssh a {set_up}; ssh a torc-setup status --dir torc-a")
            found = files_under(HOME / "torc-a")
            assert {name: found[name] for name in wanted} == wanted and len(network.servers("a")) == 2
            network.type("ssh a torc-setup stop --dir torc-a; rm -r torc-a")

        check_and_wipe()
        for _ in each_kill(network, ["rename", "mkdir", "clone"], f"ssh a KILLING {set_up}"):
            check_and_wipe()
        # While a child formats, and while a node starts.
        for _ in each_kill(network, ["wait4", "p?poll"], f"ssh a KILLING {set_up}", counts=[1]):
            check_and_wipe()
        # torc-setup finds this script in place of torc-shard.
        (HOME / "killer").mkdir()
        (HOME / "killer/torc-shard").write_text(
            '#!/bin/sh\n[ "$1" = format ] || KILL=\nexec $KILL /run/home/unpacked/usr/bin/torc-shard "$@"\n')
        (HOME / "killer/torc-shard").chmod(0o755)
        killer = f'ssh a env TORC_BIN_DIR={HOME}/killer KILL="$(echo KILLING)" {set_up}'
        for _ in each_kill(network, ["fsync", "fdatasync"], killer):
            check_and_wipe()
        network.type(SET_UP_AS_USER)
        sparse = sorted({round(1.4 ** power) for power in range(30)})
        # Each run of `init` goes on from what the killed ones have left.
        for _ in each_kill(network, ["write"], f"{network.user} KILLING {INIT} --yes", sparse):
            stranger = redis.Redis("a", 7379, ssl=True, ssl_ca_certs=str(HOME / "prod/ca.crt"))
            assert not succeeds(stranger.get, "greeting")
        network.type(f"{INIT}; {HEALTHY}")
        for host in "abc":
            wait_until(lambda: succeeds(client(host).set, "greeting", host), f"{host} serves")
        check_spread(network, 3)


# ---- As root, with installed packages ----


def check_users(network, host):
    """The processes have the packages' users, and each secret is for one of these alone."""
    names = [network.type(f"ssh {host} stat -c %U /proc/{pid}").strip() for pid in network.servers(host)]
    assert sorted(names) == ["torc", "torc", "torc-router", "torc-router"], names
    said = network.type(f"ssh {host} sh -c 'cd /etc/torc; stat -c \"%n %U %a\" *.key /var/lib/torc/node-2'")
    assert said.splitlines() == ["cluster.key torc 600", "router.key torc-router 600", "tls.key torc-router 600",
                                 "/var/lib/torc/node-2 torc 700"]


def replace_machine(network, packages):
    lost = [node for node in network.admin("status")["nodes"] if "//c:" in node["address"]]
    network.destroy("c")
    network.boot("c")
    network.install("c", packages)
    network.type(SET_UP_AGAIN.replace("<", "--nodes 2 --routers 2 <"))
    for node in lost:
        network.type(REPLACE.replace(" 3 ", f" {node['node']} ").replace("7401", node["address"].split(":")[2]))
    network.type(HEALTHY)


def restart_each(network, load, hosts, prepare):
    """The client leaves a machine before its turn, as a load balancer would have it do."""
    for host in hosts:
        load.move("b" if host == "a" else "a")
        prepare(host)
        before = network.servers(host)
        network.type(RESTART.replace("a b c", host) + HEALTHY)
        after = network.servers(host)
        assert len(after) == len(before) and not set(after) & set(before)
        assert all(os.readlink(f"/proc/{pid}/exe").endswith(("/torc-shard", "/torc-router")) for pid in after)


def rotate_key(network, load, hosts):
    """Takes the steps of docs/run/keys.md by hand, and lets invites carry the files."""
    invite = ("; torc-admin cluster invite --profile prod; "
              f"for host in {' '.join(hosts)}; do ssh $host sudo torc-setup <prod/invite; done\n")
    add = 'echo "  - $(torc-admin cluster keygen prod/next.key)" >>prod/cluster.yaml' + invite
    swap = "mv prod/cluster.key prod/old.key; mv prod/next.key prod/cluster.key" + invite
    remove = 'sed -i "/$(torc-admin cluster keygen prod/old.key)/d" prod/cluster.yaml; rm prod/old.key' + invite
    shutil.copy(HOME / "prod/cluster.key", HOME / "old.key")
    network.type(add)
    assert "torc-setup restart" in network.type(swap)
    restart_each(network, load, hosts, lambda host: None)
    network.type(remove + HEALTHY)
    old_key = "torc-admin status --profile prod --key-file old.key"
    wait_until(lambda: "does not admit this key" in network.type(old_key, expect=None), "the old key is refused")


def life_of_a_cluster(folder):
    with Network(folder, overlays=True) as network:
        old, new = (packaged.make(folder / version, TORC_PACKAGE_VERSION=version) for version in "12")
        network.unpack(old)
        for host in "abcde":
            network.boot(host)
            network.install(host, old)
        network.type(f"{NEW}; {SET_UP}; {SET_UP.replace('<', '--nodes 2 --routers 2 <')}")
        network.type("for host in a b c; do ssh $host sudo torc-setup restart; done")
        assert create(network) < 10
        check_users(network, "a")
        check_spread(network, 6)
        load = Load("a")
        network.type(commands_under("docs/run/growing.md", "Adding machines") + HEALTHY)
        check_spread(network, 7)
        load.move("d")
        network.type(commands_under("docs/reference/packages.md", "Machines with only routers"))
        network.type("ssh e test ! -e /etc/torc/cluster.key")
        load.move("e")
        assert not load.failures, load.failures
        replace_machine(network, old)
        check_spread(network, 7)
        load.move("c")
        failures = list(load.failures)
        restart_each(network, load, "abcde", lambda host: network.install(host, new))
        assert network.type("ssh c dpkg-query -W -f '${Version}' torc-server") == "2"
        network.type("ssh e sudo torc-setup stop")
        rotate_key(network, load, "abcd")
        await_certificate("a")
        load.check("c")
        assert load.failures == failures, load.failures


os.environ["PATH"] += ":/usr/sbin:/sbin"
machines.isolate()
packaged.run_cases(as_a_user, killed_at_each_step, life_of_a_cluster)
