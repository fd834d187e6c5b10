load("//tests/cluster:defs.bzl", "torc_python_test")

# DUMP and RESTORE between a cluster and redis-server.
torc_python_test(
    name = "payloads_test",
    script = "payloads.py",
)
