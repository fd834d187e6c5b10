#!/usr/bin/python3
"""The jobs of routers.py with redis-py's cluster client, with `redis-cli -c`, or with Celery through Sentinels."""

import itertools
import logging
import os
import shutil
import ssl
import subprocess
import sys
import time
from pathlib import Path

import redis
from redis.cluster import ClusterNode, RedisCluster

NAME, WORD = sys.argv[1:3]
NEWER = os.path.join(os.environ["TEST_TMPDIR"], "redis-py-7")  # routers.py makes it the PYTHONPATH of that client.
HOSTS, PORT = os.environ.get("JOBS_HOSTS", "").split(","), int(os.environ.get("JOBS_PORT", 0))
CA, PASSWORD = os.environ.get("JOBS_CA"), os.environ.get("JOBS_PASSWORD")
SECURE = {"ssl": True, "ssl_ca_certs": CA, "password": PASSWORD} if CA else {}
WAITING, WORKING = f"{{{NAME}}}:waiting", f"{{{NAME}}}:working"
AHEAD_MAX = 120  # So a worker's pause of ten seconds does not count as a pause of its producer.


def note(event, number):
    with open(os.environ["JOBS_JOURNAL"], "a") as journal:
        journal.write(f"{event} {number} {time.time()}\n")


def repeat(step, *arguments):
    while True:
        try:
            return step(*arguments)
        except Exception as error:  # Each library has errors of its own.
            print(repr(error), file=sys.stderr)
            time.sleep(0.1)


def add_all(add):
    """On a slow machine, the workers of Celery and redis-cli would never catch up with ten jobs a second."""
    for number in itertools.count(1):
        while number > Path(os.environ["JOBS_JOURNAL"]).read_text().count("done") + AHEAD_MAX:
            time.sleep(0.1)
        repeat(add, number)
        note("acknowledged", number)
        time.sleep(0.1)


def run_queue(call):
    """The keys of the jobs have slots of all routers. A job stays in a list until it is done."""
    def add(number):
        call("SET", f"{NAME}:{number}", number)
        call("LPUSH", WAITING, number)

    def work():
        number = call("LINDEX", WORKING, -1) or call("BLMOVE", WAITING, WORKING, "RIGHT", "LEFT", 1)
        if number:
            note("done", int(call("GET", f"{NAME}:{number}")))
            call("LREM", WORKING, 0, number)

    if WORD == "add":
        add_all(add)
    while True:
        repeat(work)


def with_redis_py():
    logging.disable()  # It logs each retry.
    clients = []

    def call(*words):
        if not clients:
            nodes = [ClusterNode(host, PORT) for host in HOSTS]
            clients.append(RedisCluster(startup_nodes=nodes, decode_responses=True, **SECURE))
        try:
            return clients[0].execute_command(*words)
        except redis.exceptions.RedisClusterException as error:
            # Version 4.3 cannot fetch the slots once a startup node has failed.
            if NAME == "redis-py" and "cannot pickle" in str(error):
                clients.clear()
            raise

    run_queue(call)


def with_redis_cli():
    """It knows one address, so the caller turns to the next."""
    def call(*words):
        secure = ["--tls", "--cacert", CA, "--no-auth-warning", "-a", PASSWORD] if CA else []
        done = subprocess.run(["redis-cli", "-c", "-e", "-h", HOSTS[0], "-p", str(PORT), *secure, *map(str, words)],
                              stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            HOSTS.append(HOSTS.pop(0))
        done.check_returncode()
        return done.stdout.strip()

    run_queue(call)


def delay_celerys_copy():
    """After a BRPOP the worker stores a copy of the job, and drops the job if that fails. With this delay, most kills
    come between the two requests."""
    from kombu.transport.redis import QoS
    append = QoS.append

    def store(self, message, tag):
        time.sleep(0.08)
        return append(self, message, tag)

    QoS.append = store


def with_celery():
    import celery
    login = f":{PASSWORD}@" if CA else ""
    app = celery.Celery("jobs", broker=";".join(f"sentinel://{login}{host}:{PORT}" for host in HOSTS))
    app.conf.broker_transport_options = {"master_name": "mymaster", "sentinel_kwargs": SECURE, "visibility_timeout": 5}
    app.conf.task_acks_late = True
    if CA:
        app.conf.broker_use_ssl = {"ssl_ca_certs": CA, "ssl_cert_reqs": ssl.CERT_REQUIRED}

    @app.task(name="job")
    def job(number):
        note("done", number)

    if WORD == "add":
        add_all(job.delay)
    if "JOBS_SLOW_COPY" in os.environ:
        delay_celerys_copy()
    app.worker_main(["worker", "--concurrency", "2"])


def install_newer():
    micromamba = shutil.which("micromamba", path=f"{os.environ['PATH']}:/usr/local/bin")
    install = ["create", "--yes", "--quiet", "--no-deps", "--prefix", NEWER, "--root-prefix", f"{NEWER}-root",
               "--override-channels", "--channel", "conda-forge", "redis-py=7"]
    if micromamba is None or subprocess.run([micromamba, *install]).returncode != 0:
        print("SKIPPED: redis-py 7 comes from conda-forge, and needs micromamba")
    else:
        subprocess.run([sys.argv[0], NAME, "version"], check=True)


if WORD == "version":
    assert redis.VERSION[0] == 7, "Python has found another redis-py"
    print("redis-py", redis.__version__)
elif WORD != "check":
    {"redis-py": with_redis_py, "redis-py-7": with_redis_py, "redis-cli": with_redis_cli, "celery": with_celery}[NAME]()
elif NAME == "redis-py-7":
    install_newer()
elif NAME == "redis-py":
    print("redis-py", redis.__version__)
elif NAME == "redis-cli":
    subprocess.run(["redis-cli", "--version"], check=True)
else:
    try:
        print("Celery", __import__("celery").__version__)
    except ImportError:
        print("SKIPPED: it needs the Debian package python3-celery")
