load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The gets of RocksDB for a new key in a first load, an import and a restore.
sh_test(
    name = "gets_test",
    size = "medium",
    srcs = ["gets.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/data/redis_files:servers.py",
        "//tests/cluster/router/payloads:samples.py",
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
