load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The newer features of streams. If TORC_REDIS_SERVERS names a Redis 8.8, the test compares torc with it.
sh_test(
    name = "streams_test",
    size = "medium",
    srcs = ["streams.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/payloads:samples.py",
        "//tests/cluster/redis_files:servers.py",
        "//tests/cluster/users:talk.py",
    ],
    tags = ["process"],
)
