#!/usr/bin/env python3
"""Two servers of Debian's nginx pass messages through Nchan. A third one deals their connections out to three routers.

Nchan has one connection for commands and one for messages, and works only if INFO names the same server on both.
"""

import concurrent.futures
import http.client
import os
import subprocess
from pathlib import Path

from tests.cluster.lib import processes
from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.talk import Client, add_router, address, expect
from tests.cluster.lib.waiting import wait_until

UNPACKED = Path(__file__).resolve().parents[4] / "tools/build/unpacked-nginx/usr"
BALANCER, PUBLISHING, SUBSCRIBING = 220, 221, 222
MESSAGE_COUNT = 20
# Nchan needs /var/lib/nginx, whatever its settings say. So the test gets an empty one that only it can see.
OWN_FOLDER = "mount -t tmpfs none /var/lib && mkdir /var/lib/nginx"


def start_nginx(cluster, place, module, section):
    config = cluster.dir / f"nginx{place}.conf"
    config.write_text(f"""
        load_module {UNPACKED}/lib/nginx/modules/ngx_{module}_module.so;
        user root; daemon off; master_process off; pid nginx{place}.pid; error_log stderr notice;
        events {{}}
        {section}""")
    with open(cluster.dir / f"nginx{place}.log", "wb") as log:
        words = [UNPACKED / "sbin/nginx", "-p", cluster.dir, "-c", config, "-e", "stderr"]
        cluster.running[f"nginx{place}"] = subprocess.Popen(words, stderr=log)
    wait_until(lambda: cluster.listens(place), "nginx listens")


def start_balancer(cluster, routers):
    servers = "".join("server %s:%d;" % router for router in routers)
    start_nginx(cluster, BALANCER, "stream", f"""stream {{
        upstream routers {{ {servers} }}
        server {{ listen {cluster.net}.{BALANCER}:{cluster.port}; proxy_pass routers; }} }}""")


def start_nchan(cluster, place):
    kinds = "client_body", "proxy", "fastcgi", "uwsgi", "scgi"
    folders = "".join(f"{kind}_temp_path {kind};" for kind in kinds)
    start_nginx(cluster, place, "nchan", f"""http {{
        access_log off; {folders}
        upstream torc {{ nchan_redis_server redis://{cluster.net}.{BALANCER}:{cluster.port}; }}
        server {{
            listen {cluster.net}.{place}:{cluster.port};
            location /publish {{
                nchan_publisher; nchan_channel_id $arg_channel; nchan_redis_pass torc; nchan_message_buffer_length 100;
            }}
            location /subscribe {{ nchan_subscriber; nchan_channel_id $arg_channel; nchan_redis_pass torc; }}
        }} }}""")
    # Nchan may never answer a request that arrives while it loads its scripts, and sends no command for it.
    wait_until(lambda: "upstream torc: ready" in (cluster.dir / f"nginx{place}.log").read_text(), "Nchan connects")


def ask(cluster, place, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection(*address(cluster, place), timeout=30)
    connection.request(method, path, body, headers or {})
    return connection.getresponse()


def read_events(response):
    lines = (line.decode().rstrip() for line in response)
    messages = (line.removeprefix("data: ") for line in lines if line.startswith("data: "))
    return [next(messages) for _ in range(MESSAGE_COUNT)]


def passes_messages_through_a_balancer(cluster):
    cluster.create(count=1)
    routers = [address(cluster), add_router(cluster, 201), add_router(cluster, 202)]
    start_balancer(cluster, routers)
    start_nchan(cluster, PUBLISHING)
    start_nchan(cluster, SUBSCRIBING)
    for router in routers:
        assert "connected_clients:1\r" not in Client(router)("INFO", "clients"), "a router has no connection of Nchan"

    def subscribe():
        return ask(cluster, SUBSCRIBING, "GET", "/subscribe?channel=news", headers={"Accept": "text/event-stream"})

    messages = [f"message {number}" for number in range(MESSAGE_COUNT)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        live = pool.submit(read_events, subscribe())
        wait_until(lambda: any("news" in name for name in Client(routers[0])("PUBSUB", "CHANNELS")), "Nchan subscribes")
        for message in messages:
            assert ask(cluster, PUBLISHING, "POST", "/publish?channel=news", message).status in (201, 202)
        expect(live.result(), messages)
    expect(read_events(subscribe()), messages)  # A later subscriber gets the stored messages.

    expect(ask(cluster, PUBLISHING, "DELETE", "/publish?channel=news").status, 200)
    expect(ask(cluster, PUBLISHING, "GET", "/publish?channel=news").status, 404)


if __name__ == "__main__":
    if not os.access(UNPACKED / "sbin/nginx", os.X_OK):
        print("SKIPPED: nginx is missing: ./dev deps unpacks it")
    else:
        enter_namespaces("--map-root-user --mount", OWN_FOLDER, "a mount namespace")
        subprocess.run(OWN_FOLDER, shell=True, check=True)
        processes.run(passes_messages_through_a_balancer)
