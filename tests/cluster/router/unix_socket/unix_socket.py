#!/usr/bin/env python3
"""A router that listens on a Unix socket: its clients, the socket's file, and wrong settings."""

import contextlib
import os
import signal
import socket
import stat
from pathlib import Path

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until


@contextlib.contextmanager
def new_folder(cluster):
    """The path of TEST_TMPDIR may be too long for a socket, so this names the folder by a descriptor."""
    (cluster.dir / "sockets").mkdir()
    descriptor = os.open(cluster.dir / "sockets", os.O_RDONLY)
    yield f"/proc/{os.getpid()}/fd/{descriptor}"
    os.close(descriptor)


def start(cluster, key, path, **more):
    settings = {"cluster": cluster.id, "id": key, "seeds": [cluster.at(1)], "resp.listen": "", "unixsocket": str(path)}
    cluster.launch(key, processes.ROUTER, {**settings, **more}, None)


def client_of(path):
    return redis.Redis(unix_socket_path=str(path), socket_timeout=30, decode_responses=True)


def answers(path):
    try:
        return client_of(path).ping()
    except redis.RedisError:
        return False


def expect_refusal(cluster, path, status, words, **more):
    start(cluster, "refused", path, **more)
    cluster.expect_exit("refused", status)
    assert words in " ".join(cluster.log("refused").split()), cluster.log("refused")
    (cluster.dir / "refused.log").unlink()


def clients_are_served(cluster, path):
    client = client_of(path)
    large = "x" * (3 << 20)
    assert client.set("large", large)
    expect(cluster.client().strlen("large"), len(large))
    expect(client.get("large"), large)
    own = client.client_info()
    expect((own["addr"], own["laddr"], own["flags"]), (f"{path}:0", f"{path}:0", "U"))
    expect(client.info("server")["tcp_port"], 0)
    wait_until(lambda: str(path) in [router["address"] for router in cluster.status()["routers"]], "status shows it")

    with socket.socket(socket.AF_UNIX) as leaving:
        leaving.connect(str(path))
        leaving.sendall(b"INCR counter\r\n" * 5000)
    wait_until(lambda: client.get("counter") == "5000", "the commands of a client that has closed are run")


def serves_and_keeps_its_file(cluster):
    cluster.create(count=1, shards=1)
    with new_folder(cluster) as folder:
        path = Path(folder) / ("s" * (106 - len(folder)))
        start(cluster, "first", path)
        wait_until(lambda: answers(path), "the router answers")
        expect(stat.S_IMODE(path.stat().st_mode), 0o600)
        clients_are_served(cluster, path)

        expect_refusal(cluster, path, 1, "another process listens there")
        assert answers(path)

        cluster.stop("first")
        assert path.is_socket()
        start(cluster, "second", path, **{"unixsocketperm": "0666", "resp.listen": f"{cluster.net}.201:{cluster.port}"})
        wait_until(lambda: answers(path), "a router replaces the socket of one that has crashed")
        expect(stat.S_IMODE(path.stat().st_mode), 0o666)
        assert cluster.listens(201)

        path.unlink()
        start(cluster, "third", path)
        wait_until(lambda: answers(path), "the next router answers")
        expect(cluster.stop("second", number=signal.SIGTERM), [0])
        assert answers(path), "a router has removed the socket of another one"
        expect(cluster.stop("third", number=signal.SIGTERM), [0])
        assert not path.exists()


def refuses_wrong_settings(cluster):
    with new_folder(cluster) as name:
        folder = Path(name)
        (folder / "file").write_text("kept")
        (folder / "link").symlink_to("file")
        for taken in "file", "link":
            expect_refusal(cluster, folder / taken, 1, "a file that is no socket")
            expect((folder / taken).read_text(), "kept")
        expect_refusal(cluster, folder / "missing/socket", 1, "its directory does not exist")
        for path in "relative", f"{folder}/", folder / "a b", folder / ("s" * (107 - len(name))):
            expect_refusal(cluster, path, 2, "an absolute path of at most 107 bytes")
        for mode in "", "66", "680", "1777", "rw":
            expect_refusal(cluster, folder / "socket", 2, "three octal digits", unixsocketperm=mode)
        expect_refusal(cluster, folder / "socket", 2, "needs resp.listen or resp.tls_listen",
                       **{"resp.cluster_listen": f"{cluster.net}.210:{cluster.port}"})
        expect(sorted(file.name for file in folder.iterdir()), ["file", "link"])


if __name__ == "__main__":
    processes.run(serves_and_keeps_its_file, refuses_wrong_settings)
