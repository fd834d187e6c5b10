load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The gets of RocksDB for a new key in a first load, an import and a restore.
sh_test(
    name = "gets_test",
    size = "medium",
    srcs = ["gets.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/payloads:samples.py",
        "//tests/cluster/redis_files:servers.py",
        "//tests/cluster/users:talk.py",
    ],
    tags = ["process"],
)
