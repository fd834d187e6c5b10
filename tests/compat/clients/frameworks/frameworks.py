#!/usr/bin/python3
"""Debian's Python frameworks against a router or redis-server; ../conduct.c says how this is run."""

import concurrent.futures
import importlib.metadata
import os
import sys
from collections.abc import Callable
from typing import Any

PACKAGES = ("redis", "django", "django-redis", "limits", "cachelib", "flask-caching", "dogpile.cache", "rq")

try:
    import cachelib
    import django.conf
    import django.core.cache
    import django_redis
    import dogpile.cache
    import flask
    import flask_caching
    import limits
    import redis
    import rq
except ImportError:
    print("SKIPPED: it needs the Debian packages", *(f"python3-{name}" for name in PACKAGES))
    sys.exit(0)

URL = f"redis://127.0.0.1:{sys.argv[1]}/1"
if "CLIENT_USER" in os.environ:
    URL = URL.replace("redis://", "rediss://{CLIENT_USER}:{CLIENT_PASSWORD}@".format_map(os.environ))
    os.environ["SSL_CERT_FILE"] = os.environ["CLIENT_CA_FILE"]


def in_threads(count: int, function: Callable[[], Any]) -> list[Any]:
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(lambda _: function(), range(count)))


def django_cache() -> None:
    cache = django.core.cache.cache
    cache.set_many({"user:1": {"name": "a"}, "user:2": [2], "visits": 0}, timeout=100)
    assert cache.get_many(["user:1", "user:2", "user:3"]) == {"user:1": {"name": "a"}, "user:2": [2]}
    assert not cache.add("visits", 5) and cache.touch("visits", 500) and cache.ttl("visits") > 100
    assert sorted(in_threads(100, lambda: cache.incr("visits"))) == list(range(1, 101))
    assert cache.incr_version("visits") == 2 and cache.get("visits", version=2) == 100
    assert cache.delete_pattern("user:*") == 2
    with cache.lock("lock", timeout=60):
        assert not cache.lock("lock").acquire(blocking=False)
    cache.clear()
    assert django_redis.get_redis_connection().dbsize() == 0


def django_sessions() -> None:
    from django.contrib.sessions.backends.cache import SessionStore  # It needs the settings.
    session = SessionStore()
    session["user"] = 7
    session.save()
    old_key = session.session_key
    session.cycle_key()
    assert SessionStore(session.session_key)["user"] == 7 and not session.exists(old_key)


def limit_by(strategy: type[limits.strategies.RateLimiter]) -> None:
    storage = limits.storage.storage_from_string(URL)
    limiter, rate = strategy(storage), limits.parse("30/hour")
    assert sum(in_threads(100, lambda: limiter.hit(rate, "client"))) == 30
    assert storage.reset() == 1 and limiter.hit(rate, "client")


def limits_fixed_window() -> None:
    limit_by(limits.strategies.FixedWindowRateLimiter)


def limits_moving_window() -> None:
    limit_by(limits.strategies.MovingWindowRateLimiter)


def cachelib_cache() -> None:
    cache = cachelib.RedisCache(redis.from_url(URL), key_prefix="cache:")
    assert cache.set_many({"a": [1], "b": "two"}) and cache.get_many("a", "b", "c") == [[1], "two", None]
    assert not cache.add("a", 2) and cache.inc("n", 5) == 5 and cache.dec("n") == 4
    assert cache.clear() and not cache.has("a")


def flask_views() -> None:
    app = flask.Flask(__name__)
    cache = flask_caching.Cache(app, config={"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": URL})
    pages = iter(["first", "second"])
    app.add_url_rule("/", view_func=cache.cached(timeout=100)(lambda: next(pages)))
    assert [app.test_client().get("/").text for _ in range(2)] == ["first", "first"]
    assert cache.clear() and app.test_client().get("/").text == "second"


def dogpile_region() -> None:
    region = dogpile.cache.make_region().configure("dogpile.cache.redis", arguments={
        "url": URL, "distributed_lock": True, "thread_local_lock": False, "redis_expiration_time": 100})
    numbers = iter(range(20))
    assert in_threads(20, lambda: region.get_or_create("once", lambda: next(numbers))) == 20 * [0]
    region.set_multi({"a": 1, "b": 2})
    assert region.get_multi(["a", "b"]) == [1, 2]


def rq_queue() -> None:
    queue = rq.Queue(connection=redis.from_url(URL))
    job = queue.enqueue("math.sqrt", 4)
    assert [job.id] == queue.job_ids
    assert rq.SimpleWorker([queue], connection=queue.connection).work(burst=True, logging_level="WARNING")
    assert job.result == 2


def main() -> None:
    if sys.argv[1] == "check":
        return
    print(*(f"{name} {importlib.metadata.version(name)}" for name in PACKAGES), sep=", ")
    django.conf.settings.configure(
        SECRET_KEY="test", CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})
    db = redis.from_url(URL)
    for test in (django_cache, django_sessions, limits_fixed_window, limits_moving_window, cachelib_cache, flask_views,
                 dogpile_region, rq_queue):
        db.flushall()
        test()
        print(f"{test.__name__}: works")


main()
