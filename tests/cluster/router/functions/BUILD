load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Scripts and functions on two routers, beside Debian's Redis.
sh_test(
    name = "functions_test",
    size = "medium",
    srcs = ["functions.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/data/redis_files:servers.py",
        "//tests/cluster/router/payloads:samples.py",
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/released:backups",
    ],
    tags = ["process"],
)
