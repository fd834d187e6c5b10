#!/usr/bin/python3
"""Types the procedures of docs/run/keys.md while a client writes. Each case needs a cluster of its own."""

import atexit
import re
import shutil
import subprocess

import machines
from machines import Load
from tests.cluster.lib.manual import blocks_under, commands_under
from tests.cluster.lib.waiting import wait_until

PAGE = "docs/run/keys.md"

KEYS = ["cluster.key", "router.key", "admin.key"]
ROTATE = "torc-admin cluster rotate keys --profile prod --yes"


def add_shop(site):
    site.run("echo old-secret | torc-admin user set shop --password-file - --profile prod -- on '~*' +@all")


class Recorder:
    """Runs on the machine r, which is no machine of the cluster."""

    def __init__(self, site, key):
        self.site, self.log = site, site.dir / "recorder.log"
        site.run(f"mkdir -p r; cp {key} r/key; cp prod/cluster.yaml r")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                "torc-admin history record archive --cluster-file r/cluster.yaml --key-file r/key".split(),
                cwd=site.dir, env=site.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        atexit.register(self.stop)
        self.await_point()

    def newest(self):
        said = self.site.run("torc-admin history list archive", expect=None)
        return max(map(int, re.findall(r"point (\d+) \(", said)), default=0)

    def await_point(self):
        before = self.newest()
        wait_until(lambda: self.newest() > before, "the history has a new point")

    def stop(self):
        self.process.terminate()
        self.process.wait()


def replace_all(site, load, hosts, own_ca=""):
    """`own_ca` is what the clients have beside the profile's ca.crt."""
    site.run("mkdir -p r")
    text = site.type(blocks_under(PAGE, "Replacing the keys")[0].replace("a b d", " ".join(hosts)))
    assert "every node refuses the old ones" in text
    begin, finish = blocks_under(PAGE, "Replacing the clients' secrets")
    site.type(begin)
    assert site.admits(hosts[-1], **site.secrets("old")), "the old secrets work until --finish"
    assert "nothing was changed" in site.run(begin)
    new = site.secrets()
    load.give(password=new["password"], ssl_ca_data=own_ca + new["ssl_ca_data"])
    assert "shop" in site.type(f'hosts="{" ".join(hosts)}"\n{finish}')
    load.give(**site.secrets())
    load.check()


def check_old_secrets_are_refused(site, hosts):
    old, new = site.secrets("old"), site.secrets()
    name, password = (site.dir / "prod/passwords").read_text().split()
    for host in hosts:
        assert site.admits(host, **new) and site.admits(host, **{**new, "username": name, "password": password})
        wait_until(lambda: not site.admits(host, **{**new, "password": old["password"]}), "the password is refused")
        assert not site.admits(host, **{**new, "username": "shop", "password": "old-secret"})
        assert not site.admits(host, **{**new, "ssl_ca_data": old["ssl_ca_data"]})
    assert old["ssl_ca_data"] not in new["ssl_ca_data"]
    # One shell asks with all keys at once, since a refusal takes some seconds.
    said = site.run("".join(f"torc-admin node list --profile prod --key-file old/{key} >{key}.out 2>&1 &\n"
                            for key in KEYS) + "wait; cat *.key.out")
    assert said.count("does not admit this key") == len(KEYS), said
    for name in KEYS + ["tls.key", "ca.key"]:
        assert (site.dir / "old" / name).read_bytes() != (site.dir / "prod" / name).read_bytes()
    assert not list((site.dir / "prod").glob("rotation*"))
    assert sorted(key["name"] for key in site.admin("access list")["keys"]) == ["admin-2", "router-2"]


def a_lost_profile(site):
    add_shop(site)
    load = Load(site, "abc")
    (site.dir / "prod").rename(site.dir / "old")
    site.type(blocks_under(PAGE, "A lost profile")[0])
    replace_all(site, load, "abc", own_ca=site.secrets("old")["ssl_ca_data"])
    check_old_secrets_are_refused(site, "abc")
    # The profile does all that the old one did, but founds no second cluster.
    site.run("torc-admin cluster cert --profile prod --hosts d")
    assert "`init` is not needed" in site.run("torc-admin init --profile prod --yes", expect=2)


def a_lost_profile_after_a_grow(site):
    """The profile is rebuilt from a machine whose certificate lacks the new one."""
    add_shop(site)
    site.type(commands_under("docs/run/growing.md", "Adding machines"))
    load = Load(site, "abcd")
    (site.dir / "prod").rename(site.dir / "old")
    site.type(blocks_under(PAGE, "A lost profile")[0])
    replace_all(site, load, "abcd", own_ca=site.secrets("old")["ssl_ca_data"])
    check_old_secrets_are_refused(site, "abcd")


def a_stolen_machine(site):
    add_shop(site)
    shutil.copytree(site.dir / "prod", site.dir / "old")
    site.run("torc-admin node zone a east --profile prod; torc-admin node zone b west --profile prod\n"
             "torc-admin node zone c north --profile prod")
    site.kill("c")
    load = Load(site, "ab")
    said = site.type(blocks_under(PAGE, "A lost or stolen machine")[0])
    assert said.count("was on a dead machine") == 1 and f"router at {site.hosts['c']}:" in said
    wait_until(lambda: site.admin("status")["health"] == "healthy", "the cluster is healthy")
    assert len(site.admin("status")["routers"]) == 3
    zones = {node["host"]: node["zone"] for node in site.admin("status")["nodes"]}
    assert zones[site.hosts["d"]] == "north", zones
    site.run("torc-admin access add history --role backup --file history.key --profile prod")
    recorder = Recorder(site, "history.key")
    replace_all(site, load, "abd")
    recorder.await_point()
    site.run("cp old/cluster.yaml r")
    wait_until(lambda: "this process is locked out" in recorder.log.read_text(), "the recorder says why it fails")
    recorder.stop()
    site.run("torc-admin access revoke history --yes --profile prod")
    check_old_secrets_are_refused(site, "abd")


def steps_that_are_left_out(site):
    """The command refuses each step until all machines have followed the one before, and names what is missing."""
    def refuses(text):
        invite = (site.dir / "prod/invite").read_bytes()
        wait_until(lambda: text in (said := site.run(f"{ROTATE} --timeout 0", expect=3)) or print(said), text)
        assert (site.dir / "prod/invite").read_bytes() == invite

    def invite(hosts):
        site.run(f"for host in {hosts}; do ssh $host sudo torc-setup <prod/invite; done")

    load, c = Load(site, "abc"), f"{site.hosts['c']}:{site.port}"
    site.run("torc-admin cluster rotate keys --profile prod", expect=1)
    site.run("torc-admin cluster rotate clients --finish --yes --profile prod", expect=2)
    assert not list((site.dir / "prod").glob("rotation*"))
    recorder = Recorder(site, "prod/admin.key")
    shutil.copytree(site.dir / "prod", site.dir / "copy")
    site.run(ROTATE)
    # As if it had been killed just before its end.
    (site.dir / "prod/rotation-keys/step").unlink()
    site.run(ROTATE)
    assert len(site.admin("access list")["keys"]) == 4
    invite("a b")
    refuses(f"{c} does not admit the new cluster key")
    site.run(f"{ROTATE} --without c --without admin --dry-run")
    invite("c")
    refuses("(key 'admin') lacks the new cluster.yaml")
    site.run("cp prod/cluster.yaml r; torc-admin access add nightly --role backup --file nightly.key --profile prod")
    keys = site.admin("access list")["keys"]
    new = next(key["name"] for key in keys if key["role"] == "router" and key["name"] != "router")
    site.run(f"torc-admin access revoke {new} --yes --profile prod")
    said = site.run(ROTATE.replace(" --yes", ""), expect=1)
    assert "'nightly'" in said and "admits it again" in said, said
    site.run(ROTATE)
    invite("a b c")
    site.run("for host in a b; do ssh $host sudo torc-setup restart --wait; done")
    refuses(f"{c} still runs with the old cluster key")
    site.run("ssh c sudo torc-setup restart node-1 --wait")
    refuses("still runs with the old key 'router'")
    site.run("ssh c sudo torc-setup restart router-1 --wait")
    refuses("(key 'admin') still runs with that old key")
    recorder.stop()
    recorder = Recorder(site, "prod/admin.key")
    site.run(ROTATE)
    invite("a b")
    refuses(f"{c} does not refuse the old cluster key")
    invite("c")
    refuses("(key 'admin-2') still trusts the old cluster key")
    site.run("cp prod/cluster.yaml r")
    assert site.admin("cluster rotate keys")["done"]
    recorder.await_point()
    site.run("cp -a prod second; torc-admin cluster cert --profile second; torc-admin cluster cert --profile copy")
    assert "no router has" in site.run("torc-admin cluster rotate clients --profile second --yes --timeout 0", expect=3)
    assert "old copy" in site.run("ssh a sudo torc-setup --yes <copy/invite", expect=2)

    clients = "torc-admin cluster rotate clients --profile prod --yes"
    old = site.client("a", **site.secrets())
    assert old.ping()
    site.run(clients)
    load.give(**site.secrets())
    assert re.search(r"has \d connections? with an old password: default@127", site.run(clients))
    assert "default@127" in site.run(f"{clients} --finish")
    invite("a b")
    assert f"{site.hosts['c']}:{site.port + 10} still has another" in site.run(f"{clients} --timeout 2", expect=3)
    invite("c")
    assert "stay logged in" in site.run(clients.replace(" --yes", ""), expect=1)
    old.connection_pool.disconnect()
    wait_until(lambda: "are rotated" in site.run(clients.replace(" --yes", ""), expect=None), "the rotation ends")
    load.check()


machines.run(a_lost_profile, a_lost_profile_after_a_grow, a_stolen_machine, steps_that_are_left_out)
