load("//tests/cluster:defs.bzl", "torc_python_test")

# The geo commands beside redis-server.
torc_python_test(
    name = "beside_redis_test",
    script = "beside_redis.py",
)
