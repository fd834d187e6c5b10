"""The cluster that run_script.c has started."""

import contextlib
import json
import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib.waiting import wait_until

PORT, DIR = int(os.environ["CLUSTER_PORT"]), os.environ["CLUSTER_DIR"]


def connect(db=0, **options):
    return redis.Redis(host="127.0.0.1", port=PORT, db=db, socket_timeout=30, **options)


def admin(*words, check=True):
    done = subprocess.run([os.environ["CLUSTER_ADMIN"], *words, "--dir", DIR], capture_output=True, text=True)
    assert done.returncode == 0 or not check, done
    return done


def admin_json(*words):
    return json.loads(admin(*words, "--json").stdout)


def problems():
    """Returns the code, node and group of each problem."""
    details = json.loads(admin("status", "--json", check=False).stdout)["problem_details"]
    return [(problem["code"], problem["node"], problem["group"]) for problem in details]


def wait_problem(code, node=None, group=None):
    wait_until(lambda: (code, node, group) in problems(), f"the problem {code} begins", 30)


def wait_problem_ends(code):
    wait_until(lambda: all(found != code for found, _, _ in problems()), f"the problem {code} ends", 30)


@contextlib.contextmanager
def repeating(*functions):
    """Each function runs again and again in a thread, with a client of its own."""
    over = threading.Event()

    def repeat(function):
        client = connect()
        while not over.is_set():
            function(client)

    with ThreadPoolExecutor(len(functions)) as pool:
        threads = [pool.submit(repeat, function) for function in functions]
        try:
            yield
        finally:
            over.set()
            for thread in threads:
                thread.result()
