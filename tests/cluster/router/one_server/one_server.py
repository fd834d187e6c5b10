#!/usr/bin/python3 -B
"""On the ordinary port, the commands about connections and settings reach all routers."""

import signal
import threading
import time

from tests.cluster.lib import processes, talk
from tests.cluster.lib.talk import Client, expect, pairs
from tests.cluster.lib.waiting import wait_until

SECOND, THIRD = 202, 203


def start(cluster, place):
    settings = {**cluster.router_settings, "id": f"router{place}"}
    settings["resp.cluster_listen"] = f"{cluster.net}.{place}:{cluster.port + 1}"
    return talk.add_router(cluster, place, settings)


def connect(cluster, place=200, *login):
    return Client(talk.address(cluster, place), *login)


def kill_and_list_reach_all_routers(cluster, here, there):
    expect(here("ACL", "SETUSER", "shop", "on", ">leaked", "~*", "+@all", "-@admin"), "OK")
    thieves = [connect(cluster, place, "shop", "leaked") for place in (200, SECOND, SECOND)]
    expect(here("CLIENT", "LIST").count(" user=shop "), 3)
    assert thieves[1]("CLIENT", "KILL", "TYPE", "normal").startswith("-NOPERM")
    assert thieves[0]("CLIENT", "PAUSE", 9000).startswith("-NOPERM")
    expect([pairs(entry)["object"] for entry in there("ACL", "LOG")], ["client|pause", "client|kill"])
    expect(here("ACL", "LOG", "RESET"), "OK")
    expect(there("ACL", "LOG"), [])
    expect(here("CLIENT", "KILL", "USER", "shop"), 3)
    expect([thief.read() for thief in thieves], 3 * ["CLOSED"])


def the_cluster_port_stays_local(cluster, here, there):
    local = Client((f"{cluster.net}.{SECOND}", cluster.port + 1))
    expect(here("CLIENT", "SETNAME", "here"), "OK")
    assert "name=here" in there("CLIENT", "LIST") and "name=here" not in local("CLIENT", "LIST")
    expect(local("CONFIG", "SET", "acllog-max-len", 7), "OK")
    expect([client("CONFIG", "GET", "acllog-max-len")[1] for client in (here, there)], ["128", "7"])
    expect([client("CONFIG", "GET", "cluster-enabled")[1] for client in (there, local)], ["no", "yes"])
    assert f"maxclients:{here('CONFIG', 'GET', 'maxclients')[1]}\r\n" in here("INFO", "clients")
    expect(here("CONFIG", "GET", "port"), ["port", str(cluster.port)])


def nothing_changes_in_a_pause(cluster, here, there):
    def write():
        writer = connect(cluster, SECOND)
        while not stop.is_set():
            writer.all(*(["INCR", f"count{number % 4}"] for number in range(200)))

    stop, keys = threading.Event(), [f"count{number}" for number in range(4)]
    thread = threading.Thread(target=write, daemon=True)
    thread.start()
    for _ in range(5):
        before = here("MGET", *keys)
        wait_until(lambda before=before: here("MGET", *keys) != before, "the writer writes")
        expect(here("CLIENT", "PAUSE", 600000, "WRITE"), "OK")
        paused = here("MGET", *keys)
        time.sleep(0.05)
        expect(there("MGET", *keys), paused)
        expect(there("CLIENT", "UNPAUSE"), "OK")
    stop.set()
    thread.join()


def scripts_logs_and_monitors_are_shared(cluster, here, there):
    monitor = connect(cluster)
    expect(here("CONFIG", "SET", "busy-reply-threshold", 600000), "OK")
    expect(monitor("MONITOR"), "OK")
    there.send(["EVAL", "while true do end", 0])
    assert '"EVAL" "while true do end"' in monitor.read()
    wait_until(lambda: here("SCRIPT", "KILL") == "OK", "the script is killed")
    assert "killed" in there.read()
    assert any(entry[3][0] == "EVAL" for entry in here("SLOWLOG", "GET", -1))
    monitor.socket.shutdown(2)


def a_new_router_has_the_settings_and_the_pause(cluster, here, there):
    expect(here("CONFIG", "SET", "timeout", 900, "databases", 4), "OK")
    cluster.admin("config", "set", "databases", "8", "--yes", expect=0)
    wait_until(lambda: all(one("CONFIG", "GET", "databases")[1] == "8" for one in (here, there)), "it is replaced")
    expect(here("CLIENT", "PAUSE", 600000, "WRITE"), "OK")
    writer = Client(start(cluster, THIRD))
    third = connect(cluster, THIRD)
    wait_until(lambda: third("CONFIG", "GET", "timeout")[1] == "900", "the new router has the setting")
    expect(third("CONFIG", "GET", "databases")[1], "8")
    writer.send(["SET", "late", 1])
    wait_until(lambda: "blocked_clients:1" in third("INFO", "clients"), "the write waits")
    expect(there("GET", "late"), None)
    expect(there("CLIENT", "UNPAUSE"), "OK")
    expect(writer.read(), "OK")
    cluster.running[THIRD].terminate()
    expect(cluster.running.pop(THIRD).wait(), 0)
    expect(here("SLOWLOG", "RESET"), "OK")


def a_frozen_router_is_named(cluster, here, there):
    thief = connect(cluster, SECOND, "shop", "leaked")
    cluster.running[SECOND].send_signal(signal.SIGSTOP)
    reply = here("CLIENT", "KILL", "USER", "shop")
    cluster.running[SECOND].send_signal(signal.SIGCONT)
    assert reply.startswith(f"-ERR router router{SECOND} ({cluster.net}.{SECOND}:{cluster.port} on "), reply
    expect(thief.read(), "CLOSED")
    wait_until(lambda: here("CLIENT", "KILL", "USER", "shop") == 0, "the router answers again")


def all_cases(cluster):
    cluster.router_settings = {"request_timeout_ms": 30000}  # A busy machine must not look like a fault.
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create()
    here, there = connect(cluster), Client(start(cluster, SECOND))
    expect(there("CLIENT", "SETNAME", "there"), "OK")
    wait_until(lambda: "name=there" in here("CLIENT", "LIST"), "the routers have met")
    for case in (
        kill_and_list_reach_all_routers,
        the_cluster_port_stays_local,
        nothing_changes_in_a_pause,
        scripts_logs_and_monitors_are_shared,
        a_new_router_has_the_settings_and_the_pause,
        a_frozen_router_is_named,
    ):
        began = time.monotonic()
        case(cluster, here, there)
        print(f"{case.__name__}: passed in {time.monotonic() - began:.1f} s", flush=True)


processes.run(all_cases)
