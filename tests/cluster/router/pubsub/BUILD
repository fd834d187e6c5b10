load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "pubsub_test",
    deps = [
        "//tests/cluster/lib:beside",
        "//tests/cluster/lib:redis",
    ],
)
