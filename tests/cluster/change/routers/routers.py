#!/usr/bin/python3 -B
"""`status`, the logs and the alerts tell which routers serve, and what has happened to the others."""

import json
import signal
import subprocess
import time

from tests.cluster.lib import keyed, processes, watched
from tests.cluster.lib.waiting import wait_until


class Cluster(keyed.KeyedCluster):
    def resp(self, place):
        return f"{self.net}.{place}:{self.port}"

    def routers(self):
        return {router["id"]: router for router in self.status()["routers"]}

    def wait_states(self, **states):
        def reached():
            return sorted((router["id"], router["state"]) for router in self.status()["routers"]) == [*states.items()]

        wait_until(reached, f"the routers are {states}")

    def start_second(self):
        settings = {"cluster": self.id, "seeds": self.addresses(), "resp.advertise": "kv.test:6379"}
        self.start_other_router("second", 201, id="r2", zone="east", **settings)


def routers_come_and_go(cluster):
    cluster.create(count=1, shards=1)
    cluster.start_second()
    cluster.wait_states(r1="serving", r2="serving")
    first, second = (cluster.routers()[name] for name in ("r1", "r2"))
    assert (first["address"], first["tls"], first["certificate_expires_ms"]) == (cluster.resp(200), False, None)
    assert (second["address"], second["zone"], second["clients"]) == ("kv.test:6379", "east", 0)
    assert first["version"] == cluster.status()["nodes"][0]["version"]
    client = cluster.client()

    def load_is_shown():
        for _ in range(20):
            client.ping()
        router = cluster.routers()["r1"]
        return (router["clients"] or 0) >= 1 and router["commands_per_s"] > 0

    wait_until(load_is_shown, "the router reports its client and its rate")
    assert "serves" in cluster.admin("router", "forget", "kv.test", expect=1)[1]

    cluster.running["second"].send_signal(signal.SIGSTOP)
    cluster.wait_problem("router_unreachable")
    cluster.wait_logged(1, 'event=router_unreachable .*router_id="r2"')
    cluster.running["second"].send_signal(signal.SIGCONT)
    cluster.wait_problem_ends("router_unreachable")
    cluster.wait_logged(1, "event=router_heard")

    # The new process replaces the entry of the crashed one.
    cluster.stop("second")
    cluster.start_second()
    wait_until(lambda: cluster.routers()["r2"]["instance"] != second["instance"], "the new process is listed")
    cluster.wait_states(r1="serving", r2="serving")
    assert cluster.stop("second", number=signal.SIGTERM) == [0]
    cluster.wait_states(r1="serving", r2="stopped")
    wait_until(cluster.is_healthy, "a stopped router is no problem")
    cluster.admin("router", "forget", "--dry-run", expect=0)
    forgotten = json.loads(cluster.admin("router", "forget", "kv.test:6379", "--json", "--yes", expect=0)[1])
    assert [router["id"] for router in forgotten["routers"]] == ["r2"] and not forgotten["expects_none"]
    cluster.wait_states(r1="serving")

    # The machine restarts, and its router does not.
    cluster.stop("router", 1)
    cluster.start(1, 1)
    cluster.wait_problem("no_router")
    cluster.admin("status", "--check", expect=1)
    cluster.admin("router", "forget", "--yes", expect=0)
    cluster.wait_problem_ends("no_router")


def a_revoked_key_and_an_old_certificate_are_problems(cluster):
    key, certificate = str(cluster.dir / "tls.key"), str(cluster.dir / "tls.crt")

    def issue(days):
        words = ["openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj", "/CN=torc", "-days", str(days)]
        subprocess.run([*words, "-keyout", key, "-out", certificate], check=True, capture_output=True)

    def readiness():
        return watched.get(cluster.resp(199), "/readyz")

    issue(13)
    cluster.router_settings.update({"resp.tls_listen": cluster.resp(202), "http.listen": cluster.resp(199)})
    cluster.router_settings.update({"tls-cert-file": certificate, "tls-key-file": key, "tls-auth-clients": "no"})
    cluster.create_keyed(count=1, shards=1)
    cluster.wait_states(r1="serving")
    cluster.wait_problem("certificate_expiring")
    router = cluster.routers()["r1"]
    assert (router["address"], router["tls"], router["key"]) == (cluster.resp(202), True, "router")
    assert abs(router["certificate_expires_ms"] / 1000 - time.time() - 13 * 86400) < 3600
    issue(90)
    cluster.wait_problem_ends("certificate_expiring")

    wait_until(lambda: readiness()[0] == 200, "the router is ready")
    cluster.admin("access", "revoke", "router", "--yes", expect=0)
    cluster.wait_problem("router_refused")
    cluster.wait_problem("no_router")
    wait_until(lambda: readiness()[0] == 503, "the router is not ready")
    assert "key" in readiness()[1]

    cluster.stop("router", number=signal.SIGTERM)
    cluster.router_settings["key_file"] = str(cluster.keys / "admin.key")
    cluster.start_router(cluster.addresses())
    cluster.wait_problem_ends("router_refused")
    wait_until(cluster.is_healthy, "the router serves with another key")


def a_router_outlives_its_seeds(cluster):
    def restart():
        cluster.stop("router")
        cluster.start_router([cluster.at(1)])

    file = cluster.dir / "known"
    cluster.router_settings["known_nodes_file"] = str(file)
    cluster.create(count=1, shards=1)
    cluster.start(2, 2)
    cluster.admin("replace", 1, "--with", cluster.at(2), "--yes", nodes=[cluster.at(1)], expect=0)
    wait_until(lambda: file.exists() and file.read_text() == f"{cluster.id}\n{cluster.at(2)}\n", "the file follows")
    cluster.stop(1)
    restart()
    wait_until(cluster.serves, "the router finds the new node")

    cluster.router_settings.update({"known_nodes_file": str(cluster.dir / "missing/known"), "seeds": [cluster.at(2)]})
    restart()
    cluster.wait_logged("router", "event=known_nodes_unsaved .*No such file")
    wait_until(cluster.serves, "the router serves without the file")


def a_lost_router_raises_alerts(cluster):
    cluster.settings["http.listen"] = cluster.resp(101)
    cluster.create(count=1, shards=1)
    cluster.wait_states(r1="serving")
    prometheus = watched.Prometheus(cluster, {"torc": [cluster.resp(101)]})
    wait_until(lambda: watched.get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    cluster.stop("router")
    alerts = [("TorcNoRouter", "torc"), ("TorcRouterNotServing", "torc")]
    prometheus.wait_for(*alerts)
    cluster.start_router(cluster.addresses())
    prometheus.wait_for_end(*alerts)


processes.run(
    routers_come_and_go, a_revoked_key_and_an_old_certificate_are_problems, a_router_outlives_its_seeds,
    a_lost_router_raises_alerts, kind=Cluster
)
