load("//tests/cluster:defs.bzl", "torc_python_test")

# The newer features of streams. If TORC_REDIS_SERVERS names a Redis 8.8, the test compares torc with it.
torc_python_test(
    name = "streams_test",
    script = "streams.py",
)
