load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "beside_redis_test",
    script = "beside_redis.py",
)
