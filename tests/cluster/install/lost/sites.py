#!/usr/bin/python3
"""Types the commands of docs/run/standby.md that need no root, while a client with TLS and fixed settings writes.

The site prod is the machine a, and dr is b. The address d belongs to a load balancer, which asks the routers' /readyz.
../packages/guides.py types the whole runbook, with its units and HAProxy.
"""

import json
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.request

import redis

from machines import Site
from tests.cluster.lib.manual import commands_under
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.worker import Worker

PAGE = "docs/run/standby.md"
CREATING = "2. Create the second cluster"
DISTRUST = "trust this standby"


class Balancer(threading.Thread):
    def __init__(self, site):
        super().__init__(daemon=True)
        self.site, self.port = site, site.port + 10
        self.listener = socket.create_server((site.hosts["d"], self.port))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.start()

    def is_ready(self, host):
        try:
            return self.opener.open(f"http://{host}:{self.port + 2000}/readyz", timeout=10).close() is None
        except OSError:
            return False

    def relay(self, client):
        host = next(filter(self.is_ready, map(self.site.hosts.get, "ab")), None)
        try:
            with client, socket.create_connection((host or self.site.hosts["a"], self.port)) as router:
                while True:
                    for end in select.select([client, router], [], [])[0]:
                        if not (chunk := end.recv(65536)):
                            return
                        (router if end is client else client).sendall(chunk)
        except OSError:
            pass

    def run(self):
        while True:
            threading.Thread(target=self.relay, args=[self.listener.accept()[0]], daemon=True).start()


class Application(Worker):
    """Has the first site's secrets for all its life. After an error it connects again, and repeats the write."""

    def __init__(self, site):
        super().__init__()
        self.client, self.count, self.errors = site.client("d", **site.secrets()), 0, []
        self.start()

    def run(self):
        while not self.stops:
            try:
                self.client.set(f"key:{self.count}", self.count)
                self.count += 1
            except redis.RedisError as error:
                self.errors.append(error)
                self.client.connection_pool.disconnect()
            time.sleep(0.05)

    def wait_for_writes(self):
        before = self.count
        wait_until(lambda: self.count > before + 2, "the client writes")
        assert not any(re.search("certificate|password", str(error), re.I) for error in self.errors), self.errors
        return self.count


class Sites(Site):
    def __init__(self):
        super().__init__()
        self.services = []

    def block(self, heading, page=PAGE):
        """The load balancer is on loopback, so the routers need not open their health checks to other machines."""
        text = re.sub(r".*(systemctl|metrics=on).*\n", "", commands_under(page, heading))
        text = text.replace("s3://backups/", f"{self.dir}/archive-")
        return text.replace("x,y,z", f"b --port {self.port}").replace("x y z", "b").replace("db.example.org", "d")

    def create(self):
        self.run(f"torc-admin cluster new prod --hosts a --port {self.port} --names d\n"
                 "ssh a sudo torc-setup <prod/invite; torc-admin init --yes --profile prod")

    def serve(self, lines):
        for line in lines:
            words = line.partition("#")[0].split()
            with open(self.dir / "services.log", "a") as log:
                self.services.append(subprocess.Popen(words, cwd=self.dir, env={**self.env, "TMPDIR": str(self.dir)},
                                                      stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def start_services(self):
        self.serve(self.block("The services", "docs/reference/history.md").splitlines())

    def status(self, profile):
        return json.loads(self.run(f"torc-admin status --json --profile {profile} 2>/dev/null", expect=None))

    def wait_for_point(self, standby):
        now_ms = time.time() * 1000
        wait_until(lambda: (state := self.status(standby)["standby"]) and state["promotable"] and
                   state["point_ms"] > now_ms, f"{standby} has a new point")

    def distrust(self, profile):
        return [note for note in self.status(profile)["notes"] if DISTRUST in note]

    def alone(self, profile):
        """Returns a copy of the profile that has no other beside it, as on a machine of its site."""
        shutil.copytree(self.dir / profile, self.dir / "alone" / profile, dirs_exist_ok=True)
        return f"alone/{profile}"

    def has_keys(self, host, count):
        with self.client(host, **self.secrets()) as client:
            return client.mget([f"key:{n}" for n in range(count)]) == [b"%d" % n for n in range(count)]


def switch(site, application):
    application.wait_for_writes()
    said = site.type(site.block("Switching on purpose"))
    services = re.findall(r"torc-admin (?:history record|standby follow) \S+ --profile \w+", said)
    assert DISTRUST not in said and len(services) == 2
    assert site.has_keys("b", application.wait_for_writes())
    return services


def a_client_follows_a_switch_and_a_promotion(site):
    site.type(site.block(CREATING))
    for name in "cluster.key", "router.key", "admin.key", "tls.key":
        assert (site.dir / "prod" / name).read_bytes() != (site.dir / "dr" / name).read_bytes()
    site.start_services()
    site.wait_for_point("dr")
    assert not site.distrust("dr") and not site.distrust(site.alone("dr"))
    application = Application(site)
    site.serve(switch(site, application))

    # The site that has made the CA is the standby now.
    count = application.wait_for_writes()
    site.wait_for_point("prod")
    shutil.rmtree(site.dir / "alone")
    assert not site.distrust("prod") and not site.distrust(site.alone("prod"))
    site.kill("b")
    site.services[2].kill()
    assert DISTRUST not in site.type(site.block("2. Promote the standby").replace("dr", "prod"))
    application.wait_for_writes()
    assert site.has_keys("a", count)


def the_advice_repairs_an_older_pair(site):
    site.type(site.block(CREATING).replace(" --standby-of prod", ""))
    site.start_services()
    site.wait_for_point("dr")
    [note] = site.distrust("dr")
    for command in "promote --profile dr", "switch --from prod --to dr":
        assert note[1:] in site.run(f"torc-admin standby {command} --dry-run")
        assert note[1:] in site.run(f"torc-admin standby {command} --dry-run --json 2>/dev/null")
    assert "SOURCE" in site.distrust(site.alone("dr"))[0]
    wait_until(lambda: site.status("dr")["health"] == "healthy", "the note is no problem")

    said = site.type(re.search("`(.*)`", note)[1])
    assert "another certificate" in site.distrust("dr")[0]
    site.type("\n".join(re.findall("^  (ssh .*)", said, re.M)))
    wait_until(lambda: not site.distrust("dr"), "the router has the certificate")
    site.serve(switch(site, Application(site)))
    site.wait_for_point("prod")

    # The second site can replace the common CA, and the first one must then follow.
    rotate = "torc-admin cluster rotate clients --yes --profile dr"
    said = site.run(f"{rotate}\n{rotate} --finish\nssh b sudo torc-setup --yes <dr/invite\n{rotate}")
    fix = "`torc-admin cluster cert --profile prod --standby-of dr`"
    assert fix in said and fix in site.distrust("prod")[0]
    site.type(fix.strip("`") + "\nssh a sudo torc-setup --yes <prod/invite")
    wait_until(lambda: not site.distrust("prod"), "the first site has the new CA")


def main():
    site = Sites()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        site.create()
        Balancer(site)
        globals()[sys.argv[1]](site)
    except BaseException:
        for log in sorted([*site.dir.glob("127.*/*.log"), *site.dir.glob("*.log")]):
            print(f"--- {log}", *log.read_text(errors="replace").splitlines()[-10:], sep="\n")
        raise
    finally:
        for service in site.services:
            service.kill()
            service.wait()
        for host in "ab":
            site.kill(host)
        shutil.rmtree(site.dir)


main()
