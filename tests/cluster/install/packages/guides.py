#!/usr/bin/python3
"""Types the guides of docs/run as they are printed, and compares what the commands print with what the pages show.

The machines have the names of the guides, and nothing but the packages. systemctl.py stands in for systemd, and a mock
for the bucket. The load balancer is a real HAProxy.
"""

import os
import re
import shlex
import signal
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import redis

import machines
import packaged
from machines import HOME, Load, Network, client
from packaged import succeeds
from tests.cluster.lib.manual import blocks_under, check_output, commands_under, steps_under
from tests.cluster.lib.mock_s3 import MockS3
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.worker import Worker

FIRST, GROWING, BACKUPS = "docs/run/first-cluster.md", "docs/run/growing.md", "docs/run/backups.md"
HISTORY, STANDBY = "docs/run/history.md", "docs/run/standby.md"
BALANCER = "db.example.org"
USERS = {f"user:{number}": f"{number:0200}" for number in range(4000)}


class Reader(Network):
    """An operator who follows the guides, on the test's own machine unless `on` names another one."""

    def __init__(self, folder, hosts):
        super().__init__(folder, overlays=True)
        self.exports = ""
        packages = packaged.make(folder / "packages")
        self.unpack(packages)
        self.boot(hosts[0])
        self.install(hosts[0], packages)
        self.type(f"ssh {hosts[0]} sh -c 'cat >/usr/bin/systemctl; chmod 755 /usr/bin/systemctl' "
                  f"<{packaged.PROGRAM.parent}/systemctl.py")
        for host in hosts[1:]:
            self.boot(host, like=hosts[0])
        self.type(f"for host in {' '.join(hosts)}; do ssh $host mkdir -p /run/systemd/system; done")

    def run(self, commands, on=None, expect=0):
        if on:
            commands = f"ssh {on} bash -eo pipefail -c {shlex.quote('cd /srv; ' + commands)}"
        return self.type(self.exports + commands, expect)

    def step(self, command, shown, **options):
        """A reader repeats `status` until the cluster has done what the page announces."""
        if command.startswith("torc-admin status"):
            wait_until(lambda: succeeds(lambda: not check_output(shown, self.run(command, **options))), command, 300, 2)
        else:
            check_output(shown, self.run(command, **options))

    def follow(self, page, heading, *replacements, **options):
        for command, shown in steps_under(page, heading):
            for old, new in replacements:
                command = command.replace(old, new)
            self.step(command, shown, **options)

    def copy(self, files, host):
        self.type(f"tar -c {files} | ssh {host} tar -C /srv -x")

    def wait_for(self, profile, text):
        self.step(f"torc-admin status --profile {profile}", text, expect=None)

    def create(self):
        self.follow(FIRST, "The three commands")
        for host in "abc":
            wait_until(lambda: succeeds(client(host).set, "greeting", "hello"), f"{host} serves")

    def create_new(self):
        """Makes the cluster `new` on the machine d."""
        self.type(commands_under(FIRST, "The three commands").replace("prod", "new").replace("a,b,c", "d")
                  .replace("a b c", "d"))


def write_users():
    wait_until(lambda: succeeds(client("a").mset, USERS), "the keys are written")


def has_users(server):
    return server.mget(list(USERS)) == [value.encode() for value in USERS.values()]


def first_cluster_and_growing(folder):
    with Reader(folder, "abcd") as reader:
        reader.create()
        reader.follow(FIRST, "Trying it")
        write_users()
        reader.follow("docs/run/sizing.md", "Rehearsing a failure", expect=3)
        load = Load("a")
        reader.follow(GROWING, "Adding machines")
        load.move("d")
        load.move("a")
        reader.follow(GROWING, "Taking nodes out")
        assert "//d:" not in reader.type("ssh a cat /etc/torc/cluster.yaml")
        reader.follow(GROWING, "Shards and rebalancing")
        reader.follow(GROWING, "Automatic balancing")
        reader.follow("docs/reference/balancing.md", "Removing shards", ("torc-admin", "TORC_PROFILE=prod torc-admin"),
                      (" 4", " 6"), (" 5", " 7"))
        load.check("b")
        assert not load.failures and has_users(client("c")), load.failures


def backups(folder):
    with Reader(folder, "abcd") as reader:
        reader.create()
        write_users()
        client("a").delete("user:42")
        client("a").hset("user:42", mapping={"name": "Grace", "mail": "grace@example.org", "city": "Arlington"})
        client("a").set("user:47", "Ada")
        reader.step(*steps_under(BACKUPS, "Taking a backup")[0])
        client("a").hdel("user:42", "mail")
        client("a").set("user:47", "oops")
        reader.follow(BACKUPS, "Somebody overwrote data")
        assert client("a").get("user:47") == b"Ada" and client("a").hlen("user:42") == 3
        write_users()
        reader.type("rm -r monday; torc-admin backup monday --profile prod")
        client("a").delete(*list(USERS)[:100])
        reader.follow(BACKUPS, "Somebody deleted data")
        assert has_users(client("a"))
        reader.create_new()
        reader.follow(BACKUPS, "Restore")
        wait_until(lambda: succeeds(has_users, client("d", "new")), "the new cluster has the keys")


def wait_for_point(reader):
    now_ms = time.time() * 1000
    wait_until(lambda: (reader.admin("status")["history"]["point_ms"] or 0) > now_ms, "a new point", 300, 1)


def point_in_time_recovery(folder):
    counters = [f"visits:page {number}" for number in range(4)]
    with Reader(folder, [*"abcd", "ops1"]) as reader:
        reader.create()
        reader.create_new()
        write_users()
        client("a").mset(dict.fromkeys(counters, 500))
        reader.copy("prod new", "ops1")
        reader.follow(HISTORY, "Turning it on", on="ops1")
        wait_for_point(reader)
        # As for any real history, the list then has a row for each period, and not for each point.
        wait_until(lambda: reader.admin("status")["history"]["point"] > 15, "enough points", 300, 1)
        client("a").flushall()
        client("a").mset(dict.fromkeys(counters[:2], 7))
        wait_for_point(reader)
        [(listing, shown)] = steps_under(HISTORY, "2. Find the last good point")
        check_output(shown, said := reader.run(listing, on="ops1"))
        point = re.search(r"--point \d+", commands_under(HISTORY, "3. Copy that point"))[0]
        reader.follow(HISTORY, "3. Copy that point", (point, re.findall(r"--point \d+", said)[-1]), on="ops1")
        merging = steps_under("docs/reference/history.md", "Merging keys that were created again")
        reader.step(*map("\n".join, zip(*merging)), on="ops1")  # The commands share variables.
        reader.follow(HISTORY, "5. Bring back the missing keys", on="ops1")
        assert has_users(client("b")) and client("b").mget(counters) == [b"507", b"507", b"500", b"500"]
        assert list(client("b").info("keyspace")) == ["db0"]
        wait_for_point(reader)
        reader.follow(HISTORY, "Restoring into a new cluster", on="ops1")
        wait_until(lambda: succeeds(has_users, client("d", "new")), "the new cluster has the keys")
        reader.follow(HISTORY, "Turning it off", on="ops1")
        wait_until(lambda: not reader.servers("ops1"), "the recorder exits")


class Bucket(MockS3):
    bucket = "backups"

    def server_bind(self):
        self.server_address = machines.OWN_ADDRESS, 0
        super().server_bind()

    def settings(self):
        return (f"AWS_ENDPOINT_URL=http://{machines.OWN_ADDRESS}:{self.server_port}\n"
                f"AWS_ACCESS_KEY_ID={self.key_id}\nAWS_SECRET_ACCESS_KEY={self.secret}\n")


class Application(Worker):
    """Writes through the load balancer, with the first site's secrets. It repeats a write that has failed."""

    def __init__(self):
        super().__init__()
        self.client, self.count = client(BALANCER), 0
        self.start()

    def run(self):
        while not self.stops:
            try:
                self.count += self.client.set(f"key:{self.count}", self.count)
            except redis.RedisError:
                pass
            time.sleep(0.05)

    def check(self, host, lost=range(0)):
        """The site of this host must get new writes, and have all acknowledged ones that are not `lost`."""
        before = self.count
        wait_until(lambda: self.count > before + 5, "the application writes")
        numbers = [number for number in range(self.count) if number not in lost]
        assert client(host).mget([f"key:{number}" for number in numbers]) == [b"%d" % number for number in numbers]


def is_ready(host):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{host}:9379/readyz").status
    except OSError:
        return False


def set_up_the_standby(reader, bucket):
    # The first site has had a history in a directory, and so has its backup key already.
    reader.copy("prod", "ops1")
    reader.follow(HISTORY, "Turning it on", on="ops1")
    reader.follow(HISTORY, "Turning it off", on="ops1")

    reader.follow(STANDBY, "1. Add the common name to the certificate")
    reader.follow(STANDBY, "2. Create the second cluster")
    wait_until(lambda: is_ready("x"), "the new cluster would get clients, as the page warns")
    (HOME / "s3.env").write_text(bucket.settings())
    reader.exports = "set -a; . ./s3.env; set +a\n"
    reader.copy("s3.env", "ops1")
    reader.copy("s3.env dr", "ops2")
    preparing = "3. Prepare the services at both sites"
    reader.follow(STANDBY, preparing, on="ops1")
    reader.follow(STANDBY, preparing, ("site=prod other=dr", "site=dr other=prod"), on="ops2")
    reader.follow(STANDBY, "4. Start the services")
    balancing = "5. Put both sites behind the load balancer"
    [settings] = blocks_under(STANDBY, balancing, "haproxy")
    reader.run(f"echo {shlex.quote(settings)} >/etc/haproxy/haproxy.cfg; systemctl restart haproxy", on=BALANCER)
    wait_until(lambda: all(succeeds(client(BALANCER).get, "greeting") for _ in range(6)), "only prod gets clients")
    reader.follow(STANDBY, balancing)


def wait_for_standby(reader, profile):
    now_ms = time.time() * 1000
    wait_until(lambda: reader.admin("status", profile)["standby"]["point_ms"] > now_ms, f"{profile} follows", 300, 1)


def lose_the_first_site(reader, application):
    """Returns the numbers of the writes that may be lost."""
    kept = application.count
    wait_for_standby(reader, "dr")
    for host in [*"abc", "ops1"]:
        for pid in reader.servers(host):
            os.kill(pid, signal.SIGKILL)
    reader.follow(STANDBY, "1. Take the lost site out of the load balancer", on=BALANCER)
    lost = range(kept, application.count)
    reader.follow(STANDBY, "2. Promote the standby")
    reader.follow(STANDBY, "3. Record the history of the new source")
    return lost


def bring_the_first_site_back(reader, application, lost):
    reader.type("for host in a b c; do ssh $host torc-setup start; done; ssh ops1 systemctl start torc-recorder")
    reader.wait_for("prod", "its own standby was promoted")
    wait_until(lambda: not is_ready("a"), "the old site takes no clients")
    application.check("x", lost)
    *stopping, following, enabling = steps_under(STANDBY, "1. Turn it into a standby")
    for step in stopping:
        reader.step(*step)
    with ThreadPoolExecutor() as pool:
        typed = pool.submit(reader.step, f"echo $$ >following.pid; exec {following[0]}", following[1])
        try:
            reader.wait_for("prod", "can be promoted")
        finally:
            os.kill(int((HOME / "following.pid").read_text()), signal.SIGINT)
        typed.result()
    reader.step(*enabling)
    wait_for_standby(reader, "prod")
    reader.follow(STANDBY, "2. Put it back into the load balancer", on=BALANCER)


def standby(folder):
    packaged.need("haproxy")
    with Reader(folder, [*"abcxyz", "ops1", "ops2", BALANCER]) as reader, Bucket() as bucket:
        reader.create()
        write_users()
        set_up_the_standby(reader, bucket)
        application = Application()
        application.check("a")
        reader.follow(STANDBY, "Testing it")
        reader.follow("docs/reference/history.md", "Reading from a standby")

        reader.follow(STANDBY, "Switching on purpose")
        application.check("x")
        reader.wait_for("prod", "can be promoted")
        reader.follow(STANDBY, "Switching back")
        application.check("a")
        reader.wait_for("dr", "can be promoted")

        lost = lose_the_first_site(reader, application)
        application.check("x", lost)
        bring_the_first_site_back(reader, application, lost)
        reader.follow(STANDBY, "Switching back")
        application.check("a", lost)
        assert has_users(client("a"))


os.environ["PATH"] += ":/usr/sbin:/sbin"
machines.isolate()
packaged.run_cases(first_cluster_and_growing, backups, point_in_time_recovery, standby)
