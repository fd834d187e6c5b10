load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The newer features of streams. If TORC_REDIS_SERVERS names a Redis 8.8, the test compares torc with it.
sh_test(
    name = "streams_test",
    size = "medium",
    srcs = ["streams.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/data/redis_files:servers.py",
        "//tests/cluster/router/payloads:samples.py",
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
