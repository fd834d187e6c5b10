load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

sh_test(
    name = "beside_redis_test",
    size = "medium",
    srcs = ["beside_redis.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/router/users:talk.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
