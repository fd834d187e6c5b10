load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Scripts and functions on two routers, beside Debian's Redis.
sh_test(
    name = "functions_test",
    size = "medium",
    srcs = ["functions.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/payloads:samples.py",
        "//tests/cluster/redis_files:servers.py",
        "//tests/cluster/users:talk.py",
        "//tests/released:backups",
    ],
    tags = ["process"],
)
