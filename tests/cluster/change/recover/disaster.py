"""A cluster that loses nodes for good, and clients that know afterwards which of their writes must be there."""

import collections
import contextlib
import itertools
import json
import shutil
import signal
import subprocess
import threading
import time
import uuid

import redis

from tests.cluster.lib import keyed, processes
from tests.cluster.lib.processes import ADMIN, SHARD
from tests.cluster.lib.waiting import wait_until

# The shortest silence of the lost nodes that `recover` accepts. Its default is a minute.
SILENCE = ["--silence", 3]
MARGIN_MS = 2000  # A shard's time is so much before its last write.


def listed(numbers):
    return ",".join(map(str, numbers))


class Cluster(keyed.KeyedCluster):
    def __init__(self):
        super().__init__()
        self.settings["memory"] = self.router_settings["memory"] = "256MiB"
        self.password, self.init_words, self.hosts = None, [], {}

    def admin(self, *words, **options):
        return super().admin(*words, *(self.init_words if words[0] == "init" else []), **options)

    def launch(self, key, program, settings, stderr):
        """Gives a node the host that `hosts` has for its place."""
        hosts = [{"host": host} for place, host in self.hosts.items() if self.at(place) == settings.get("listen")]
        super().launch(key, program, {**settings, **(hosts[0] if hosts else {})}, stderr)

    def client(self, place=200):
        return redis.Redis(host=f"{self.net}.{place}", port=self.port, password=self.password, socket_timeout=60)

    def words(self, *words):
        return [ADMIN, *map(str, words), "--nodes", ",".join(self.addresses())]

    def json(self, *words, expect=0):
        done = subprocess.run(self.words(*words, "--json"), env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)
        assert expect in (None, done.returncode), done
        return json.loads(done.stdout)

    def says(self, *words, expect=0):
        return self.admin(*words, expect=expect)[1]

    def voters(self):
        """Returns the nodes whose replicas run and vote, for each shard."""
        found = collections.defaultdict(set)
        for row in self.json("replica", "list")["replicas"]:
            if row["role"] != "learner" and row["state"] == "up":
                found[row["group"]].add(row["node"])
        return dict(found)

    def wipe(self, *nodes):
        """Kills the nodes, and takes their directories away. `start_old` brings one back."""
        self.stop(*nodes)
        for node in nodes:
            shutil.move(self.dir / f"data{node}", self.dir / f"copy{node}")

    def start_old(self, node, place=None):
        """Starts a fresh copy of the directory that a wiped node had, and returns the name of the process."""
        name = f"old{node}"
        shutil.rmtree(self.dir / name, ignore_errors=True)
        (self.dir / f"{name}.log").unlink(missing_ok=True)
        shutil.copytree(self.dir / f"copy{node}", self.dir / name)
        self.launch_node(name, place or node)
        return name

    def wait_retired(self, *names):
        for name in names:
            self.expect_exit(name, 1)
            assert "a recovery has left this node out" in self.log(name)

    def old_nodes_retire(self, *nodes):
        self.wait_retired(*[self.start_old(node) for node in nodes])

    def launch_node(self, name, place):
        settings = {"cluster": self.id, "dir": str(self.dir / name), "listen": self.at(place), **self.settings}
        self.launch(name, SHARD, settings, None)

    def start_new(self, name, place):
        """Starts a node that has no number yet."""
        words = [SHARD, "format", "--dir", self.dir / name, "--cluster", self.id, "--segment-size", "20971520"]
        subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
        self.places[name] = place
        self.launch_node(name, place)
        self.wait_logged(name, "event=started")

    def grow(self, *places):
        """Adds a new node at each place, and waits until every shard has three voters again."""
        for place in places:
            self.start_new(f"new{place}", place)
            said = self.says("node", "add", self.at(place), "--yes")
            added = next(row["node"] for row in self.json("node", "list")["nodes"] if row["address"] == self.at(place))
            assert any(added in nodes for nodes in self.voters().values()), f"node add has ended early: {said}"
        self.wait_whole()

    def wait_whole(self):
        wait_until(self.is_healthy, "the cluster is healthy")
        assert {len(nodes) for nodes in self.voters().values()} == {3}, self.voters()

    def plan(self, lost, *more):
        """Returns the plan or the refusal, once the lost nodes have been silent for long enough."""
        answer = {}

        def is_silent():
            nonlocal answer
            answer = self.json("recover", "--lost", listed(lost), *SILENCE, *more, expect=None)
            return answer.get("reason") != "heard"

        wait_until(is_silent, "the lost nodes count as silent")
        return answer

    def apply_words(self, plan, *more):
        assert plan.get("outcome") == "planned", plan
        return ["recover", "--lost", listed(plan["lost"]), *SILENCE, *more, "--apply", plan["plan"], "--yes"]

    def apply(self, plan, *more):
        report = self.json(*self.apply_words(plan, *more))
        assert report["outcome"] == "recovered" and report == self.json("recover", "--report"), report
        wait_until(self.serves, "all shards serve after the recovery")
        return report

    def recover(self, lost, *more):
        return self.apply(self.plan(lost, *more), *more)

    @contextlib.contextmanager
    def tool_stopped_when(self, condition, words):
        """Lets torc-admin run in short slices until the condition holds, and kills it after the block."""
        tool = subprocess.Popen(self.words(*words), env=self.env, stdout=subprocess.DEVNULL)
        try:
            deadline = time.monotonic() + 120
            while not condition():
                assert tool.poll() is None and time.monotonic() < deadline, f"{words}: {tool.returncode}"
                tool.send_signal(signal.SIGCONT)
                time.sleep(0.001)
                tool.send_signal(signal.SIGSTOP)
                time.sleep(0.002)
            yield
        finally:
            tool.kill()
            tool.wait()

    def check_requests(self):
        """Expiries need the nodes' time, and transactions need the shards to hear each other."""
        client, keys = self.client(), [f"several{i}" for i in range(20)]
        assert client.set("expires", 1, ex=1000) and 900 < client.ttl("expires") <= 1000
        assert client.mset(dict.fromkeys(keys, 1))
        with client.pipeline() as pipeline:
            pipeline.watch(*keys)
            pipeline.multi()
            for key in keys:
                pipeline.incr(key)
            assert pipeline.execute() == [2] * len(keys)

    def check_data(self):
        """Runs `verify` and a backup, which compare all rows with their sums."""
        verified = self.json("verify")
        assert verified["flaws"] == verified["uncompared"] == [], verified
        backup = self.dir / "backup"
        shutil.rmtree(backup, ignore_errors=True)
        self.says("backup", backup)


# `tags` has the tags of all keys that the same command wrote.
Write = collections.namedtuple("Write", "key tag tags sent_ms acknowledged_ms")


class Writers:
    """A thread for each tag writes new keys with that tag, and notes each write that is acknowledged."""

    def __init__(self, cluster, tag_count=None, transactions=False):
        """Without `tag_count`, each shard has one tag. With `transactions`, further threads write two tags at once."""
        self.cluster, self.writes, self.stopping = cluster, [], False
        self.vnodes, self.shards = {}, {}  # Each tag's vnode, and the shards that own it at some time.
        wanted = tag_count or len(cluster.status()["groups"]) - 1
        for tag in (f"tag{number}" for number in itertools.count()):
            place = cluster.json("key", tag)
            if tag_count or {place["group"]} not in self.shards.values():
                self.vnodes[tag], self.shards[tag] = place["vnode"], {place["group"]}
            if len(self.shards) == wanted:
                break
        tags = list(self.shards)
        jobs = [(tag,) for tag in tags] + (list(zip(tags[::2], tags[1::2])) if transactions else [])
        self.threads = [threading.Thread(target=self.work, args=[job], daemon=True) for job in jobs]

    def work(self, tags):
        client = self.cluster.client()
        while not self.stopping:
            keys, sent_ms = {tag: f"{{{tag}}}{uuid.uuid4()}" for tag in tags}, now_ms()
            with contextlib.suppress(redis.RedisError):
                client.mset({key: key for key in keys.values()})
                self.writes += [Write(key, tag, tags, sent_ms, now_ms()) for tag, key in keys.items()]
            time.sleep(0.002 * len(self.threads))

    def expect_moves(self, rebalance_plan):
        targets = {move["vnode"]: move["to"] for move in rebalance_plan["moving"]}
        for tag, vnode in self.vnodes.items():
            self.shards[tag] |= {targets[vnode]} if vnode in targets else set()

    def go_on(self, count=5, without=()):
        """Returns when each tag has further acknowledged writes, except for the tags of the shards `without`."""
        begin = len(self.writes)
        tags = [tag for tag, shards in self.shards.items() if shards.isdisjoint(without)]
        assert tags

        def have_written():
            counts = collections.Counter(write.tag for write in self.writes[begin:])
            return all(counts[tag] >= count for tag in tags)

        wait_until(have_written, "the writers go on")

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.go_on()
        return self

    def __exit__(self, *_):
        self.stopping = True
        for thread in self.threads:
            thread.join(70)

    def missing(self):
        pipeline = self.cluster.client().pipeline(transaction=False)
        writes = list(self.writes)
        for write in writes:
            pipeline.get(write.key)
        return [write for write, value in zip(writes, pipeline.execute()) if value != write.key.encode()]

    def check(self, report, disaster_ms):
        """Returns the lost writes. The report must allow each, and none may be younger than the disaster."""
        times, lost = times_of(report), self.missing()
        for write in lost:
            assert write.sent_ms < disaster_ms, f"{write} is lost, and was sent after the disaster at {disaster_ms}"
            forced = [times[shard] or 0 for tag in write.tags for shard in self.shards[tag] if shard in times]
            is_late = any(write.acknowledged_ms >= time_ms for time_ms in forced)
            assert is_late or self.vnodes[write.tag] in report["listed_vnodes"], f"{write} is lost despite {report}"
        print(f"{len(lost)} of {len(self.writes)} acknowledged writes are lost")
        return lost


def times_of(plan_or_report):
    """Returns the time of each forced shard that has keys."""
    return {row["group"]: row["time_ms"] for row in plan_or_report["groups"] if row["group"] != 0}


def now_ms():
    return time.time() * 1000


def run(*cases):
    processes.run(*cases, kind=Cluster)
