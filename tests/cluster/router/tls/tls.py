#!/usr/bin/python3 -B
"""Clients of a real router over TLS."""

import os
import re
import signal
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import redis

from secured import Cluster
from tests.cluster.lib import processes, watched
from tests.cluster.lib.waiting import wait_until

VERSIONS = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
FULL = b"-ERR max number of clients reached\r\n"


def ping(client):
    client.sendall(b"PING\r\n")
    return client.recv(100) == b"+PONG\r\n"


def is_admitted(cluster, name=None, version=VERSIONS[1]):
    try:
        with cluster.connect(name, version) as client:
            return ping(client)
    except (ssl.SSLError, ConnectionError):
        return False


def rest_of(client):
    """Reads until the router closes the connection."""
    try:
        return client.makefile("rb").read()
    except ConnectionResetError:
        return b""


def commands_and_replies_pass(cluster):
    words = ["redis-cli", "--tls", "--cacert", cluster.dir / "ca.crt", "-h", cluster.tls[0], "-p", str(cluster.port)]
    assert subprocess.check_output([*words, "SET", "a", "b"]) == b"OK\n"
    client, plain = cluster.tls_client(), cluster.client()
    for size in 0, 16383, 16384, 70000, 262144, 8 << 20:
        value = os.urandom(size)
        assert client.set("large", value) and client.get("large") == value == plain.get("large"), size
    with client.pubsub(ignore_subscribe_messages=False) as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=60)["type"] == "subscribe"
        plain.publish("news", b"x" * 100000)
        assert subscriber.get_message(timeout=60)["data"] == b"x" * 100000
    for version in VERSIONS:
        with cluster.connect(version=version) as one:
            one.sendall(b"GET a\r\nQUIT\r\n")
            assert rest_of(one) == b"$1\r\nb\r\n+OK\r\n"
    assert client.config_get("tls-auth-clients") == {"tls-auth-clients": "no"}
    try:
        client.config_set("tls-cert-file", "other")
        raise AssertionError("CONFIG SET has changed a file")
    except redis.ResponseError as error:
        assert "immutable" in str(error)


def pipelines_pass(cluster):
    """The router pauses this client many times, and its last commands are followed by no further byte."""
    count, value = 20000, b"v" * 500
    cluster.client().set("value", value)
    with cluster.connect(receive_buffer=16384) as client:
        client.sendall(b"".join(b"GET value\r\nECHO %06d\r\n" % i for i in range(count)))
        replies = client.makefile("rb", buffering=1000)
        for i in range(count):
            expected = b"$500\r\n%s\r\n$6\r\n%06d\r\n" % (value, i)
            assert replies.read(len(expected)) == expected, i
    # A client that leaves in the middle of a large reply.
    with cluster.connect(receive_buffer=16384) as client:
        client.sendall(b"GET large\r\n")
        assert client.recv(1) == b"$"
    with cluster.connect() as client:
        client.sendall(b"CLIENT REPLY OFF\r\n" + b"INCR counter\r\n" * 5000)
    wait_until(lambda: cluster.client().get("counter") == b"5000", "commands of a client that has left are run")


def strangers_are_closed(cluster):
    with socket.create_connection(cluster.tls, 60) as plain:
        plain.sendall(b"SET a plain\r\n")
        assert rest_of(plain).startswith(b"-ERR this port speaks TLS")
    cluster.wait_logged("router", "event=tls_failed client=127.*does not speak TLS")
    with cluster.connect() as client:
        assert ping(client)
        os.write(client.fileno(), b"SET a plain\r\n")
        try:
            raise AssertionError(rest_of(client))
        except ssl.SSLError as error:
            assert "ALERT" in error.reason, error
    for size in 5, 100, 4000:
        with socket.create_connection(cluster.tls, 60) as noisy:
            noisy.sendall(b"\x16\x03\x01" + size.to_bytes(2, "big") + b"\x01" + os.urandom(size))
            noisy.shutdown(socket.SHUT_WR)
            rest_of(noisy)
    assert cluster.tls_client().get("a") == b"b" and cluster.metric('torc_tls_handshakes_total{outcome="failed"}') >= 4


def serial(cluster):
    with cluster.connect() as client:
        return client.getpeercert()["serialNumber"]


def certificates_change_under_load(cluster, prometheus):
    def load():
        old, count = cluster.tls_client(), 0
        while not over:
            count += 1
            assert old.incr("load") == count and is_admitted(cluster)
            time.sleep(0.02)

    over, router = False, cluster.http("router")
    with ThreadPoolExecutor() as pool:
        loader = pool.submit(load)
        try:
            first = serial(cluster)
            cluster.issue("router", "ca", days=13)
            wait_until(lambda: serial(cluster) != first, "the new certificate is in force")
            assert abs(cluster.metric("torc_tls_expiry_timestamp_seconds") - time.time() - 13 * 86400) < 600
            second = serial(cluster)
            (cluster.dir / "router.key").write_bytes((cluster.dir / "ca.key").read_bytes())
            cluster.running["router"].send_signal(signal.SIGHUP)
            cluster.wait_logged("router", "event=tls_reload_failed .*is not the key of")
            alerts = ("TorcCertificateExpires", router), ("TorcCertificateNotLoaded", router)
            prometheus.wait_for(*alerts)
            assert serial(cluster) == second

            # Clients know only the root, so the router has to send the whole chain.
            cluster.issue("between", "ca", days=50)
            cluster.issue("next", "between", key=["-newkey", "rsa:2048"])
            with open(cluster.dir / "next.crt", "ab") as chain:
                chain.write((cluster.dir / "between.crt").read_bytes())
            for kind in "key", "crt":
                (cluster.dir / f"next.{kind}").rename(cluster.dir / f"router.{kind}")
            cluster.running["router"].send_signal(signal.SIGHUP)
            prometheus.wait_for_end(*alerts)
            assert serial(cluster) != second
            assert abs(cluster.metric("torc_tls_expiry_timestamp_seconds") - time.time() - 50 * 86400) < 600
        finally:
            over = True
        loader.result()
    assert "signal_ignored" not in cluster.log("router")


def idle_clients_are_closed(cluster):
    with cluster.connect() as subscriber:
        subscriber.sendall(b"SUBSCRIBE news\r\n")
        assert subscriber.recv(100).endswith(b":1\r\n")
        with cluster.connect() as idle:
            began = time.monotonic()
            idle.sendall(b"CONFIG SET timeout 1\r\n")
            assert rest_of(idle) == b"+OK\r\n" and time.monotonic() - began >= 1
        subscriber.sendall(b"PING\r\n")
        assert b"pong" in subscriber.recv(100)


def a_full_router_pages(cluster, prometheus):
    with cluster.connect() as client:
        assert ping(client)
        cluster.admin("config", "set", "clients_max=1", "--yes", expect=0)
        prometheus.wait_for(("TorcRouterRefusesClients", cluster.http("router")))
    cluster.admin("config", "unset", "clients_max", "--yes", expect=0)


def clients_are_served(cluster):
    prometheus = watched.Prometheus(cluster, {"torc": [cluster.http("router")]})
    cluster.create(count=1, shards=2)
    cluster.wait_logged("router", f"event=tls_started tls={cluster.tls[0]}:")
    cluster.wait_logged("router", "event=tls_loaded expires=2")
    began, slow = time.monotonic(), [socket.create_connection(cluster.tls, 60) for _ in range(2)]
    slow[0].sendall(b"\x16\x03")
    commands_and_replies_pass(cluster)
    pipelines_pass(cluster)
    strangers_are_closed(cluster)
    wait_until(lambda: watched.get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    certificates_change_under_load(cluster, prometheus)
    a_full_router_pages(cluster, prometheus)
    idle_clients_are_closed(cluster)
    assert [rest_of(one) for one in slow] == [b"", b""] and time.monotonic() - began > 9
    with socket.create_connection(cluster.tls), cluster.connect():
        assert cluster.stop("router", number=signal.SIGTERM) == [0]


def certificates_admit_clients(cluster):
    cluster.issue("client", "ca")
    cluster.issue("other")
    cluster.issue("stranger", "other")
    for mode, admitted in ("optional", [True, True, False]), ("yes", [False, True, False]):
        cluster.start_alone(**{"tls-auth-clients": mode, "resp.listen": ""})
        for version in VERSIONS:
            assert [is_admitted(cluster, name, version) for name in (None, "client", "stranger")] == admitted
        assert not cluster.listens(200)
        cluster.wait_logged("router", "event=tls_failed .*unable to get local issuer")
        if mode == "optional":
            cluster.stop("router")
    with open(cluster.dir / "ca.crt", "ab") as authorities:
        authorities.write((cluster.dir / "other.crt").read_bytes())
    cluster.running["router"].send_signal(signal.SIGHUP)
    wait_until(lambda: is_admitted(cluster, "stranger"), "the new authority counts")


def other_machines_need_a_password(cluster):
    """The router takes every address but 127.0.0.1 for another machine."""
    def answer(name=None):
        with cluster.connect(name, source=f"{cluster.net}.77") as client:
            try:
                client.sendall(b"PING\r\n")
            except (ssl.SSLError, ConnectionError):
                pass
            return client.recv(1000).split()[0]

    cluster.issue("client", "ca")
    cluster.start_alone(**{"tls-auth-clients": "optional"})
    assert answer() == b"-LOADING"
    cluster.stop("router")
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1, shards=1)
    assert answer() == b"-DENIED" and answer("client") == b"+PONG"
    cluster.wait_logged("router", "event=tls_failed .*another machine")
    owner = cluster.tls_client()
    assert owner.config_set("requirepass", "secret") and answer() == b"-NOAUTH"
    assert owner.config_set("requirepass", "") and answer() == b"-DENIED"
    cluster.stop("router")
    cluster.start_alone(insecure=True)
    wait_until(lambda: answer() == b"+PONG", "an insecure router lets everybody in")


def limits_hold(cluster):
    cluster.start_alone(clients_max=2)
    clients = [cluster.connect() for _ in range(2)]
    assert all(map(ping, clients)) and rest_of(cluster.connect()) == FULL
    silent = [socket.create_connection(cluster.tls, 60) for _ in range(9)]
    cluster.wait_logged("router", "event=tls_failed .*the oldest handshake")
    assert rest_of(silent[0]) == b""
    cluster.stop("router")

    cluster.start_alone(clients_max=100, clients_size_max="1MiB")
    clients = [cluster.connect() for _ in range(12)]
    assert all(map(ping, clients)) and rest_of(cluster.connect()) == FULL
    cluster.wait_logged("router", "event=tls_full clients=12")
    assert cluster.metric('torc_memory_bytes{part="clients"}') >= 12 * 40960 and cluster.client().ping()
    clients.pop().close()
    wait_until(lambda: is_admitted(cluster), "there is room again")


def readiness_follows_new_clients(cluster):
    def expect(text):
        wait_until(lambda: text in watched.get(cluster.http("router"), "/readyz")[1], f"/readyz says {text}")
        assert cluster.metric("torc_refuses_clients") == (text != "ok")

    def restart(**settings):
        cluster.stop("router")
        cluster.router_settings.update(settings)
        cluster.start_router([cluster.at(1)])

    far = f"{cluster.net}.77"
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1, shards=1)
    restart(**{"resp.tls_listen": "0.0.0.0:*"})
    expect("refuses new clients: it knows no password")
    cluster.wait_problem("router_locks_out")
    assert cluster.client().config_set("requirepass", "secret")
    expect("ok")
    cluster.wait_problem_ends("router_locks_out")
    assert redis.Redis(f"{cluster.net}.200", cluster.port, password="secret").config_set("requirepass", "")

    # One of 16 connections is kept for the router's own machine.
    restart(clients_max=16, insecure=True, **{"resp.tls_listen": f"{cluster.tls[0]}:{cluster.port}"})
    expect("ok")
    clients = [cluster.connect(source=far) for _ in range(15)]
    assert all(map(ping, clients)) and rest_of(cluster.connect(source=far)) == FULL
    expect("refuses new clients: its connections have reached clients_max")
    cluster.wait_problem("router_full")
    with cluster.connect(source=cluster.tls[0]) as operator:
        operator.sendall(b"INFO stats\r\nQUIT\r\n")
        assert b"rejected_connections:1\r\n" in rest_of(operator)
    clients.pop().close()
    expect("ok")
    cluster.wait_problem_ends("router_full")

    restart(clients_max=100, clients_size_max="1MiB")
    expect("ok")
    clients = [cluster.connect() for _ in range(12)]
    expect("refuses new clients: TLS clients have taken")

    cluster.openssl("x509", "-in", "router.crt", "-key", "router.key", "-days", "-1", "-out", "expired.crt")
    (cluster.dir / "router.crt").rename(cluster.dir / "valid.crt")
    (cluster.dir / "expired.crt").rename(cluster.dir / "router.crt")
    restart()
    expect("refuses new clients: the certificate in tls-cert-file has expired")
    (cluster.dir / "valid.crt").rename(cluster.dir / "router.crt")
    cluster.running["router"].send_signal(signal.SIGHUP)
    expect("ok")


def wrong_settings_are_explained(cluster):
    def check(status, pattern, **changes):
        settings = {"cluster": cluster.id, "seeds": cluster.at(1), **cluster.router_settings, **changes}
        words = [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]
        done = subprocess.run([processes.ROUTER, *words, "--check-config"], cwd=cluster.dir, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
        assert done.returncode == status and re.search(pattern, done.stdout), done.stdout

    cluster.openssl("pkey", "-in", "router.key", "-out", "locked.key", "-aes128", "-passout", "pass:secret")
    cluster.issue("weak", "ca", key=["-newkey", "rsa:1024"])
    cluster.openssl("x509", "-in", "router.crt", "-key", "router.key", "-days", "-1", "-out", "expired.crt")
    check(2, "tls-cert-file missing cannot be read: No such file", **{"tls-cert-file": "missing"})
    check(2, "tls-key-file locked.key is encrypted", **{"tls-key-file": "locked.key"})
    check(2, "tls-key-file ca.key is not the key of", **{"tls-key-file": "ca.key"})
    check(2, "weak.crt is refused .*too small", **{"tls-cert-file": "weak.crt", "tls-key-file": "weak.key"})
    check(2, "needs the settings tls-cert-file and tls-key-file", **{"tls-key-file": ""})
    check(2, "needs tls-ca-cert-file", **{"tls-auth-clients": "yes", "tls-ca-cert-file": ""})
    check(2, "unless resp.tls_listen is set", **{"resp.listen": "", "resp.tls_listen": ""})
    check(2, "resp.tls_listen .*must be an address", **{"resp.tls_listen": "localhost:1"})
    check(2, "other machines.*use resp.tls_listen", **{"resp.listen": "0.0.0.0:1"})
    check(0, "", **{"resp.tls_listen": "0.0.0.0:1"})
    check(0, "has no effect", **{"resp.tls_listen": ""})
    check(0, "has expired at", **{"tls-cert-file": "expired.crt"})

    # An expired certificate does not replace a valid one.
    cluster.start_alone()
    (cluster.dir / "expired.crt").rename(cluster.dir / "router.crt")
    cluster.running["router"].send_signal(signal.SIGHUP)
    cluster.wait_logged("router", "event=tls_reload_failed .*has expired")
    assert is_admitted(cluster)


processes.run(clients_are_served, certificates_admit_clients, other_machines_need_a_password, limits_hold,
              readiness_follows_new_clients, wrong_settings_are_explained, kind=Cluster)
